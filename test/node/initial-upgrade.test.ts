/* The Raft node is a stub that always leads. A restart is a new `InitialUpgrade` on the same folder. */

import { describe, expect, it } from 'vitest';
import { DEFAULT_CONVERSATION_LIMITS } from '../../src/chat/state/conversation.ts';
import { FLOOR } from '../../src/chat/version-table.ts';
import { InitialUpgrade, type InitialUpgradeParts } from '../../src/node/initial-upgrade.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const IN_FILE = { ...DEFAULT_CONVERSATION_LIMITS, historyDays: 36_500 };
/** The newest version of the stub's release. */
const NEXT = FLOOR + 1;
const FINISHED = { rules: NEXT, whenFull: 'refuse', limits: IN_FILE };

function newCluster() {
  const folderPath = temporaryFolder();
  const state = { rules: FLOOR, whenFull: 'delete-oldest', limits: DEFAULT_CONVERSATION_LIMITS };

  /** Runs a node for a while. Only its first `commits` steps reach the log. */
  function run({
    isFirstStart = false,
    commits = Infinity,
    newest = NEXT,
    clusterId = 'a' as string | null,
    hasCaughtUp = true,
  }) {
    let commitsLeft = commits;
    const commit = (change: object, done: (answer: object) => void): void => {
      if (commitsLeft-- <= 0) return;
      Object.assign(state, change);
      done({ kind: 'done' });
    };
    const node = {
      core: { role: 'leader' },
      status: () => ({ clusterId, incarnation: hasCaughtUp ? 1 : null }),
      administer: (_request: object, done: () => void) => commit({ rules: newest }, done),
    };
    const machine = {
      newestBehaviour: newest,
      conversations: () => state,
      get rulesVersion() {
        return state.rules;
      },
      get whenFull() {
        return state.whenFull;
      },
    };
    const commands = {
      submit: ({ mode }: { mode: string }, done: () => void) => commit({ whenFull: mode }, done),
      limitConversations: (limits: object, done: () => void) => commit({ limits }, done),
    };

    const parts = {
      node,
      machine,
      commands,
      folderPath,
      limits: IN_FILE,
      whenFull: 'refuse',
      isSignUpSet: () => true,
    };
    const upgrade = new InitialUpgrade(parts as unknown as InitialUpgradeParts);
    if (isFirstStart) upgrade.onBootstrap(clusterId!);
    for (const nowMs of [0, 1_000, 2_000]) upgrade.poll(nowMs);
    return upgrade;
  }
  return { state, run };
}

describe('InitialUpgrade', () => {
  it('is under way at a node that has missed the bootstrap, until the rules are raised or it is late', () => {
    const { state, run } = newCluster();
    expect(run({}).isUnderWay(3_000)).toBe(false);

    const empty = run({ clusterId: null });
    expect([3_000, 40_000].map((nowMs) => empty.isUnderWay(nowMs))).toEqual([true, false]);
    state.rules = NEXT;
    expect(empty.isUnderWay(3_000)).toBe(false);
  });

  it.each([0, 1, 2, 3])('finishes after a restart if the leader died after %i steps', (commits) => {
    const { state, run } = newCluster();
    run({ isFirstStart: true, commits });
    run({});
    expect(state).toEqual(FINISHED);
  });

  it('waits until Raft has raised the cluster to the floor', () => {
    const { state, run } = newCluster();
    state.rules = 1;
    run({ isFirstStart: true });
    expect(state).toEqual({ rules: 1, whenFull: 'delete-oldest', limits: DEFAULT_CONVERSATION_LIMITS });

    state.rules = FLOOR;
    run({});
    expect(state).toEqual(FINISHED);
  });

  it('raises the version although an operator has already set the limits', () => {
    const { state, run } = newCluster();
    state.limits = IN_FILE;
    run({ isFirstStart: true });
    expect(state).toEqual({ ...FINISHED, whenFull: 'delete-oldest' });
  });

  it("keeps an operator's choice when a node returns that missed the end", () => {
    const { state, run } = newCluster();
    run({ isFirstStart: true, commits: 0 });
    Object.assign(state, FINISHED, { whenFull: 'delete-oldest' });
    run({});
    expect(state.whenFull).toBe('delete-oldest');
  });

  it.each([
    ['in a restored cluster', { clusterId: 'b' }],
    ['with a newer release', { newest: NEXT + 1 }],
    ['before the node has caught up', { hasCaughtUp: false }],
  ])('does not continue %s', (_, restart) => {
    const { state, run } = newCluster();
    run({ isFirstStart: true, commits: 0 });
    run(restart);
    expect(state.rules).toBe(FLOOR);
  });
});
