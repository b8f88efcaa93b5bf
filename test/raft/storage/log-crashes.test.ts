/* Properties of a log that is interrupted at random. `log-crashes.ci.test.ts` tries more cases. */

import { describe, it } from 'vitest';
import { randomRuns } from '../../support/test-depth.ts';
import { assertRecovers, WRITES } from './random-crashes.ts';

describe('log recovery after a killed process', () => {
  it('restores every acknowledged batch, after any number of kills at any moment', async () => {
    await assertRecovers(WRITES, ['kill'], randomRuns(400));
  });
});

describe('log recovery after a power failure', () => {
  it('restores every acknowledged batch, whichever unsynced sectors survive', async () => {
    await assertRecovers(WRITES, ['kill', 'crash'], randomRuns(1_000));
  });

  it('keeps entries recovered after a kill, even if the power fails right after the restart', async () => {
    await assertRecovers(WRITES, ['kill, then crash'], randomRuns(200));
  });
});
