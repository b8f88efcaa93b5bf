/* What `status` says if n1 is alone in one cluster, and n2 and n3 form another, which n2 leads. */

import { describe, expect, it } from 'vitest';
import { judgeCluster, type Verdict } from '../../../src/cli/diagnose/cluster-health.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { up } from './node-answers.ts';

type Changes = Partial<NodeStatus>;

const CHAT = { accounts: 3, messages: 677 };
const EMPTY = { accounts: 0, messages: 0 };
const CATCHING_UP = { files: { count: 0, bytes: 0, missing: 0, isCatchingUp: true } };
const LEADERLESS = { role: 'pre-candidate', leader: null } as const;

const verdictOf = (alone: Changes, pair: Changes): Verdict =>
  judgeCluster([
    up('n1', { clusterId: 'aa', role: 'leader', leader: 'n1', ...alone }),
    up('n2', { role: 'leader', ...pair }),
    up('n3', pair),
  ]);

describe('the advice about two clusters', () => {
  it('prints the counts of both, and keeps the chat although the empty one has more nodes', () => {
    expect(verdictOf(CHAT, EMPTY).line).toBe(
      'there are 2 clusters, led by n1 and n2. Keep that of n1, which has 3 accounts and 677 messages, and change nothing there. ' +
        'That of n2 and n3 has 0 accounts and 0 messages. Back up the other (npx --no conclave backup n2.backup --ask ADDRESS). ' +
        'Then, on the machines of n2 and n3, stop the node, and move its data folder away. Start them only after that',
    );
  });

  it.each<[string, Changes, Changes, string]>([
    ['a stranger has signed up in the other', CHAT, { accounts: 1, messages: 1 }, 'n1,'],
    ['both have as many accounts', CHAT, { accounts: 3, messages: 0 }, 'n1,'],
    ['its node is still loading more', { ...CHAT, ...CATCHING_UP }, EMPTY, 'n1, which has at least 3'],
    ['it has no leader', { ...CHAT, ...LEADERLESS }, EMPTY, 'n1,'],
    ['it has more nodes too', EMPTY, CHAT, 'n2 and n3,'],
  ])('keeps the chat if %s', (_, alone, pair, kept) => {
    expect(verdictOf(alone, pair)).toMatchObject({
      healthy: false,
      line: expect.stringContaining(`Keep that of ${kept}`),
    });
  });

  it.each<[string, Changes, Changes]>([
    ['one has more accounts, and the other more messages', CHAT, { accounts: 9, messages: 0 }],
    ['a node has applied nothing yet', { ...EMPTY, appliedIndex: 0 }, EMPTY],
    ['a node without a leader has applied nothing', { ...EMPTY, ...LEADERLESS, appliedIndex: 0 }, EMPTY],
    ['the smaller one is still loading', { accounts: 1, messages: 5, ...CATCHING_UP }, CHAT],
    ['a node reports no counts', { accounts: undefined, messages: undefined } as unknown as Changes, EMPTY],
  ])('leaves the choice to the operator if %s', (_, alone, pair) => {
    const { line } = verdictOf(alone, pair);
    expect(line).toMatch(/That of n1 has .* That of n2 and n3 has .* Find out which has your chat/);
    expect(line).not.toContain('Keep');
  });

  it('does not wait for one cluster to copy the files of the other', () => {
    const files = { count: 0, bytes: 0, missing: 0 };
    const { copies } = verdictOf(
      { ...CHAT, appliedIndex: 121, files: { ...files, count: 1 } },
      { ...EMPTY, files },
    );
    expect(copies.lacking).toEqual([]);
  });

  it('is only a warning if a restore has left a node behind', () => {
    const { healthy, warnings } = verdictOf({ accounts: 4, messages: 900, ...LEADERLESS }, CHAT);
    expect(healthy).toBe(true);
    expect(warnings[0]).toContain('n1: 4 accounts and 900 messages; n2 and n3: 3 accounts and 677 messages');
  });
});
