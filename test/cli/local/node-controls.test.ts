/*
 * `NodeControls` carries out the buttons of the cluster page of `conclave up`. `cut-off` disconnects a node
 * from its peers by sending its process "off", and `bring-back` undoes any fault: it resumes, reconnects or
 * restarts the node.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { NodeControls } from '../../../src/cli/local/node-controls.ts';
import type { NodeProcess } from '../../../src/cli/local/local-cluster.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

const address = { host: '127.0.0.1', port: 1 };
const n1 = { id: nodeId('n1'), peer: address, client: address, http: address };

/** Records the signals and messages that it receives. */
class FakeProcess {
  readonly done: string[] = [];
  hasExited = false;
  readonly pid: number;

  constructor(pid: number) {
    this.pid = pid;
  }

  signal(signal: string): void {
    this.done.push(signal);
    if (signal === 'SIGKILL') this.hasExited = true;
  }

  send({ state }: { readonly state: string }): void {
    this.done.push(state);
  }
}

let nodeProcess: FakeProcess;
let stateInOtherTerminal: 'up' | 'down';
let controls: NodeControls;

beforeEach(() => {
  nodeProcess = new FakeProcess(1);
  stateInOtherTerminal = 'down';
  controls = new NodeControls({
    nodes: [n1],
    cluster: {
      process: () => nodeProcess as unknown as NodeProcess,
      start: () => {
        nodeProcess = new FakeProcess(nodeProcess.pid + 1);
        return nodeProcess as unknown as NodeProcess;
      },
    },
    isUp: async () => stateInOtherTerminal === 'up',
    report: () => undefined,
  });
});

/** Each node as "PID STATE". */
const states = () => controls.nodes.map(({ pid, state }) => `${pid} ${state}`);

describe('NodeControls', () => {
  it('pauses and resumes a node, and disconnects and reconnects it', async () => {
    for (const [action, state] of [
      ['pause', '1 paused'],
      ['bring-back', '1 running'],
      ['cut-off', '1 cut-off'],
      ['bring-back', '1 running'],
    ] as const) {
      expect(await controls.act('n1', action)).toEqual({ kind: 'done' });
      expect(states()).toEqual([state]);
    }
    expect(nodeProcess.done).toEqual(['SIGSTOP', 'SIGCONT', 'off', 'on']);
  });

  it('kills a paused node, and restarts it as a new process', async () => {
    await controls.act('n1', 'pause');
    const first = nodeProcess;
    await controls.act('n1', 'kill');
    expect(states()).toEqual(['1 ended']);
    expect(controls.hasKilled(first as unknown as NodeProcess)).toBe(true);
    expect(await controls.act('n1', 'pause')).toMatchObject({ kind: 'refused' });

    await controls.act('n1', 'bring-back');
    expect(states()).toEqual(['2 running']);
  });

  it('starts only one process for two concurrent restart requests', async () => {
    await controls.act('n1', 'kill');
    const answers = await Promise.all([controls.act('n1', 'bring-back'), controls.act('n1', 'bring-back')]);
    expect(answers.map(({ kind }) => kind)).toEqual(['done', 'refused']);
    expect(states()).toEqual(['2 running']);
  });

  it('refuses to restart a node that already runs in another terminal', async () => {
    await controls.act('n1', 'kill');
    stateInOtherTerminal = 'up';
    expect(await controls.act('n1', 'bring-back')).toEqual({
      kind: 'refused',
      why: 'n1 is already running in another terminal.',
    });
  });

  it('refuses to act on a node that it did not start', async () => {
    expect(await controls.act('n9', 'kill')).toMatchObject({ kind: 'refused' });
    expect(nodeProcess.done).toEqual([]);
  });

  it('resumes a paused node when faults are cleared for shutdown', async () => {
    await controls.act('n1', 'pause');
    controls.clearFaults();
    expect(nodeProcess.done).toEqual(['SIGSTOP', 'SIGCONT']);
  });
});
