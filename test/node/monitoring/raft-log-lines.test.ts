/* `RaftLogLines` writes Raft events to the operator's log of the node n1. */

import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { RaftLogLines } from '../../../src/node/monitoring/operator-log.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

function createLog(): { readonly raftLog: RaftLogLines; readonly lines: readonly string[] } {
  const lines: string[] = [];
  const logger = pino({}, { write: (line) => lines.push((JSON.parse(line) as { msg: string }).msg) });
  return { raftLog: new RaftLogLines(nodeId('n1'), logger), lines };
}

describe('RaftLogLines', () => {
  it('logs a membership change, but not while the log is replayed at startup', () => {
    const { raftLog, lines } = createLog();
    const added = { kind: 'member-added', node: nodeId('n4') } as const;
    raftLog.onEvent(added);
    expect(lines).toEqual([]);
    // This event marks the start of the node's current run, and so the end of the replay.
    raftLog.onEvent({ kind: 'incarnation-began', incarnation: 2 });
    raftLog.onEvent(added);
    expect(lines).toEqual(['n4 joined the cluster']);
  });

  it('logs a full disk of another node, but not its own', () => {
    const { raftLog, lines } = createLog();
    for (const id of ['n1', 'n2']) raftLog.onEvent({ kind: 'disk-room', node: nodeId(id), room: 'short' });
    expect(lines).toEqual(['the disk of n2 is full']);
  });

  it('warns once for each period without a leader that outlasts an election', () => {
    const { raftLog, lines } = createLog();
    // The node calls `checkLeader` once a second. The fifth call in a row without a leader warns.
    const checkLeader = (leader: string | null, times: number): void => {
      for (let i = 0; i < times; i += 1) raftLog.checkLeader(leader);
    };
    checkLeader(null, 4);
    checkLeader('n2', 1);
    checkLeader(null, 4);
    expect(lines).toEqual([]);
    checkLeader(null, 100);
    expect(lines).toEqual([expect.stringContaining('no leader for several seconds')]);
    checkLeader('n1', 1);
    checkLeader(null, 5);
    expect(lines).toHaveLength(2);
  });
});
