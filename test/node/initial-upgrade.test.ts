/* The Raft node is a stub that always leads. A restart is a new `InitialUpgrade` on the same folder. */

import { describe, expect, it } from 'vitest';
import { FLOOR } from '../../src/chat/version-table.ts';
import { InitialUpgrade, type InitialUpgradeParts } from '../../src/node/initial-upgrade.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The newest version of the stub's release. */
const NEXT = FLOOR + 1;
const FINISHED = { rules: NEXT };

function newCluster() {
  const folderPath = temporaryFolder();
  const state = { rules: FLOOR };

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
      get rulesVersion() {
        return state.rules;
      },
    };

    const parts = { node, machine, folderPath };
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

  it.each([0, 1])('finishes after a restart if the leader died after %i steps', (commits) => {
    const { state, run } = newCluster();
    run({ isFirstStart: true, commits });
    run({});
    expect(state).toEqual(FINISHED);
  });

  it('waits until Raft has raised the cluster to the floor', () => {
    const { state, run } = newCluster();
    state.rules = 1;
    run({ isFirstStart: true });
    expect(state).toEqual({ rules: 1 });

    state.rules = FLOOR;
    run({});
    expect(state).toEqual(FINISHED);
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
