/*
 * Runs the example program, in which three replicas add numbers that sum to 55. `countTogether` returns each
 * replica's total.
 */

import { beforeEach, describe, expect, it } from 'vitest';
import { countTogether } from '../../../examples/replicated-counter.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

describe('the replicated counter example', () => {
  it('applies each command once on every replica, regardless of where it was proposed', async () => {
    expect(await countTogether(folder)).toEqual([55, 55, 55]);
  });

  it('continues from its stored value after all replicas restart', async () => {
    await countTogether(folder);
    expect(await countTogether(folder)).toEqual([110, 110, 110]);
  });
});
