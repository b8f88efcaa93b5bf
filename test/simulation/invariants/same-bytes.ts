import { crc32 } from 'node:zlib';
import { isOnlyOnDisk, type Entry } from '../../../src/raft/core/entry.ts';

const sums = new WeakMap<Entry, number>();

/** Stores the entry's checksum now, because a node reuses the memory of applied commands. */
export function remember(entry: Entry): void {
  if (!sums.has(entry) && !isOnlyOnDisk(entry)) sums.set(entry, crc32(entry.bytes));
}

/** Whether two entries have the same bytes. An entry that left memory before it was seen matches anything. */
export function sameBytes(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  remember(a);
  remember(b);
  const [one, other] = [sums.get(a), sums.get(b)];
  return one === undefined || other === undefined || one === other;
}
