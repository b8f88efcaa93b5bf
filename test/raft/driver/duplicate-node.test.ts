import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import type { Greeting } from '../../../src/raft/driver/peers.ts';
import { bornLab, LAB_SETTINGS, type LabNode, type NodeLab } from './support/node-lab.ts';

const n3 = nodeId('n3');
const PATIENCE = 10 * LAB_SETTINGS.silenceTicks;

/** A running cluster of three; another process calls itself n3, with a folder of its own, and asks to be let in. */
function withStranger(): { lab: NodeLab; at: LabNode; comes: () => string } {
  const lab = bornLab(3);
  const at = lab.leader === lab.at(2) ? lab.at(0) : lab.leader!;
  const comes = (): string => {
    const known = at.node.greetingFor(n3);
    const greeting: Greeting = { ...known, from: n3, to: at.id, folderId: 'another', clusterId: null };
    const admission = at.node.admit(greeting);
    if (admission.kind === 'admitted') at.node.accepted(n3, greeting);
    return admission.kind === 'admitted' ? 'admitted' : admission.why;
  };
  return { lab, at, comes };
}

describe('a second process under the name of a member', () => {
  it('is turned away and told why, as long as the member is there', () => {
    const { lab, at, comes } = withStranger();
    for (let times = 0; times < 5; times += 1) {
      expect(comes()).toMatch(/another process runs as n3, with the data folder that the cluster knows/);
      lab.pass(LAB_SETTINGS.silenceTicks);
    }
    expect(at.node.snapshot().members.find(({ id }) => id === n3)?.folderId).toBe(lab.get(n3).folderId);
  });

  it('is told of once, and shown in the status for a while', () => {
    const { lab, at, comes } = withStranger();
    comes();
    comes();
    expect(at.events.filter(({ kind }) => kind === 'twins-seen')).toMatchObject([{ node: 'n3' }]);
    expect(at.node.snapshot().twins).toMatchObject([expect.stringMatching(/two processes run as n3/)]);
    lab.pass(PATIENCE);
    expect(at.node.snapshot().twins).toEqual([]);
  });

  it('takes its place once the member has gone', () => {
    const { lab, comes } = withStranger();
    lab.kill(lab.get(n3));
    expect(comes()).toBe('admitted');
  });

  it('is let in by a leader that has not heard the member for long, though its connection stands', () => {
    const { lab, at, comes } = withStranger();
    if (lab.leader !== at) return;
    lab.carries = ({ from }) => from !== n3;
    lab.pass(LAB_SETTINGS.silenceTicks - 1);
    expect(comes()).not.toBe('admitted');
    lab.pass(2);
    expect(comes()).toBe('admitted');
  });
});

describe('a second process on a copy of a member’s folder', () => {
  it('takes the place of the first one, which is then turned away: they do not take turns for ever', () => {
    const lab = bornLab(3);
    const at = lab.leader!;
    const twin = lab.nodes.find((node) => node !== at)!.id;
    const first = lab.get(twin).node.greetingFor(at.id);
    const second: Greeting = { ...first, process: 'f'.repeat(32) };
    const comes = (greeting: Greeting): string => {
      const admission = at.node.admit(greeting);
      if (admission.kind === 'admitted') at.node.accepted(twin, greeting);
      return admission.kind === 'admitted' ? 'admitted' : admission.why;
    };
    expect([comes(first), comes(second), comes(second)]).toEqual(['admitted', 'admitted', 'admitted']);
    expect(comes(first)).toMatch(/on a copy of the same data folder/);
    expect(comes(second)).toBe('admitted');
    expect(at.node.snapshot().twins).toMatchObject([expect.stringMatching(/on copies of one data folder/)]);
    lab.carries = ({ from }) => from !== twin;
    lab.pass(LAB_SETTINGS.silenceTicks);
    expect(comes(first), 'the other one is silent').toBe('admitted');
  });

  it('is none if the process was only started again', () => {
    const lab = bornLab(3);
    const restarted = lab.nodes.find((node) => node !== lab.leader)!;
    for (let n = 0; n < 5; n += 1) lab.restart(restarted);
    expect(lab.leader!.node.snapshot().twins).toEqual([]);
  });
});
