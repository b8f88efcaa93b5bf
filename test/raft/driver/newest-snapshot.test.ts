/* `metaOf(index, term)` builds the metadata of a snapshot that ends with that entry. */

import { expect, it } from 'vitest';
import { newestOf } from '../../../src/raft/driver/snapshots.ts';
import { metaOf } from '../storage/folder-fixture.ts';

it('newestOf returns the later of two received snapshots, or the only one', () => {
  const [first, second] = [metaOf(5, 2), metaOf(9, 2)];
  expect(newestOf(first, second)).toBe(second);
  expect(newestOf(second, second)).toBe(second);
  expect(newestOf(second, first)).toBe(second);
  expect(newestOf(first, null)).toBe(first);
});
