import { describe, expect, it } from 'vitest';
import { decodeFrame, mayOvertake } from '../../../src/raft/driver/frames.ts';
import { LAB_SETTINGS, bornLab, type LabNode, type NodeLab } from './support/node-lab.ts';

const TICKS = 5 * LAB_SETTINGS.electionTicks;

/** Long frames fill these links for a while: only their bytes arrive. */
function passLongFrames(lab: NodeLab, links: readonly (readonly [from: LabNode, to: LabNode])[]): void {
  lab.carries = (frame) => !links.some(([from, to]) => from.id === frame.from && to.id === frame.to);
  for (let tick = 0; tick < TICKS; tick += 1) {
    for (const [from, to] of links) to.node.arriving(from.id);
    lab.pass(1);
  }
}

function threeNodes() {
  const lab = bornLab(3);
  const leader = lab.leader!;
  const roles = () =>
    lab.nodes.map(({ events }) => events.filter(({ kind }) => kind === 'role-changed').length);
  return { lab, leader, followers: lab.nodes.filter((node) => node !== leader), roles };
}

describe('a frame that takes longer than an election timeout', () => {
  it.each(['from the leader', 'to the leader'])('causes no election on its way %s', (way) => {
    const { lab, leader, followers, roles } = threeNodes();
    const before = roles();
    passLongFrames(
      lab,
      followers.map((node) => (way === 'from the leader' ? [leader, node] : [node, leader])),
    );
    expect(roles()).toEqual(before);
  });

  it('confirms no read', () => {
    const { lab, leader, followers } = threeNodes();
    leader.node.read();
    passLongFrames(
      lab,
      followers.map((node) => [leader, node]),
    );
    expect(leader.notes.safe).toEqual([]);
  });

  it('delays no election if it comes from another node than the leader', () => {
    const { lab, leader, followers } = threeNodes();
    lab.kill(leader);
    for (let tick = 0; tick < TICKS; tick += 1) {
      for (const to of followers) for (const from of followers) if (from !== to) to.node.arriving(from.id);
      lab.pass(1);
    }
    expect(lab.leader).toBeDefined();
  });

  it('holds up no read if copies of the short frames overtake it', () => {
    const { lab, leader, followers } = threeNodes();
    lab.carries = ({ bytes }) => mayOvertake(bytes);
    lab.submit(leader, new Uint8Array(100));
    for (const { node } of lab.nodes) node.read();
    lab.pass(2);
    expect([leader, ...followers].map(({ notes }) => notes.safe.length)).toEqual([1, 1, 1]);
    expect(leader.node.core!.commitIndex).toBeLessThan(leader.node.core!.log.lastIndex);
  });

  it('is preceded by heartbeats while the leader copies its command', () => {
    const { lab, leader, followers } = threeNodes();
    lab.pass(LAB_SETTINGS.heartbeatTicks);
    const kinds: string[] = [];
    lab.carries = ({ to, bytes }) => {
      const frame = decodeFrame(bytes);
      if (to === followers[0]!.id && frame.kind === 'raft') kinds.push(frame.message.kind);
      return false;
    };
    lab.submit(leader, new Uint8Array(8 << 20));
    lab.settle();
    expect(kinds).toEqual(['heartbeat', 'heartbeat', 'append-entries']);
  });
});
