import { pino } from 'pino';
import { describe, expect, it } from 'vitest';
import { RaftLogLines } from '../../../src/node/monitoring/operator-log.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';

function newsWithLines(): { readonly news: RaftLogLines; readonly lines: readonly string[] } {
  const lines: string[] = [];
  const logger = pino({}, { write: (line) => lines.push((JSON.parse(line) as { msg: string }).msg) });
  return { news: new RaftLogLines(nodeId('n1'), logger), lines };
}

describe('the log of a node', () => {
  it('tells of a change once, and not again when the node starts anew and reads it', () => {
    const { news, lines } = newsWithLines();
    const added = { kind: 'member-added', node: nodeId('n4') } as const;
    news.onEvent(added);
    expect(lines).toEqual([]);
    news.onEvent({ kind: 'incarnation-began', incarnation: 2 });
    news.onEvent(added);
    expect(lines).toEqual(['n4 joined the cluster']);
  });

  it('names another node with a full disk; its own raises an alarm', () => {
    const { news, lines } = newsWithLines();
    for (const id of ['n1', 'n2']) news.onEvent({ kind: 'disk-room', node: nodeId(id), room: 'short' });
    expect(lines).toEqual(['the disk of n2 is full']);
  });

  it('warns once when there is no leader for longer than an election takes', () => {
    const { news, lines } = newsWithLines();
    const look = (leader: string | null, times: number): void => {
      for (let i = 0; i < times; i += 1) news.checkLeader(leader);
    };
    look(null, 4);
    look('n2', 1);
    look(null, 4);
    expect(lines).toEqual([]);
    look(null, 100);
    expect(lines).toEqual([expect.stringContaining('no leader for several seconds')]);
    look('n1', 1);
    look(null, 5);
    expect(lines).toHaveLength(2);
  });
});
