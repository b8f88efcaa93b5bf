/* What a node remembers about lost files, so that they don't hold up the replacement of a dead member. */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { FileKeeper, type FetchFailure } from '../../src/uploads/file-keeper.ts';

const FILES = ['a', 'b'];
/** Longer than any pause between two rounds. */
const ROUND_MS = 100_000;

/** The keeper of n1, which lacks both files. Each round has the answers of n2 and n3. */
function keeperAfter(...rounds: readonly (readonly FetchFailure[])[]): FileKeeper {
  const keeper = new FileKeeper(nodeId('n1'), () => undefined);
  keeper.setMembers(['n1', 'n2', 'n3'].map((id) => ({ id: nodeId(id), role: 'voter' })));
  keeper.setReferenced(FILES);

  for (const [round, answers] of rounds.entries()) {
    keeper.tick(round * ROUND_MS, true);
    for (const answer of answers) for (const id of FILES) keeper.onFetchFailed(id, answer, round * ROUND_MS);
  }
  return keeper;
}

describe('FileKeeper.beyondRepair', () => {
  it('keeps the files that no member could provide, after one of them has died', () => {
    expect(keeperAfter(['damaged', 'absent'], ['damaged', 'failed']).beyondRepair).toEqual(FILES);
  });

  it('needs all answers in one round, because a copy can move between two', () => {
    expect(keeperAfter(['failed', 'absent'], ['absent', 'failed']).beyondRepair).toEqual([]);
  });

  it.each(['interrupted', 'no-room'] as const)('is empty after a fetch ends with %s', (failure) => {
    expect(keeperAfter(['absent', 'absent'], [failure]).beyondRepair).toEqual([]);
  });

  it('forgets all files when one comes back, and only that file when one is deleted', () => {
    const restored = keeperAfter(['absent', 'absent']);
    restored.addHeld('a', 0, 0);
    expect(restored.beyondRepair).toEqual([]);

    const deleted = keeperAfter(['absent', 'absent']);
    deleted.discard('a');
    expect(deleted.beyondRepair).toEqual(['b']);
  });
});
