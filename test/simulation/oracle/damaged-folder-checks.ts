/*
 * Checks on a node that starts with a damaged data folder: it must delete nothing, and explain a refusal to
 * start.
 */

import { BrokenInvariant } from '../invariants/invariant.ts';
import {
  RECORDS_START,
  SECTOR_BYTES,
  markOffset,
  newestMark,
  readHeader,
  sequenceOf,
} from '../../../src/raft/storage/segments.ts';
import type { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

/** The contents of a disk by file name, without the trailing zeros of preallocated space. */
export type Contents = ReadonlyMap<string, Uint8Array>;

export function contentsOf(disk: SimDisk): Contents {
  return new Map(disk.list().map((name) => [name, withoutEnd(disk.readFile(name))]));
}

/** Asserts that a refusal to start is a deliberate error with a code, and states that nothing was changed. */
export function assertClearRefusal(id: string, error: unknown): void {
  const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const hasCode = error instanceof Error && 'code' in error && typeof error.code === 'string';
  if (!hasCode || !/nothing was changed/i.test(what))
    throw new BrokenInvariant(
      'A Clear Refusal',
      `${id} does not start, and does not say what to do: ${what}`,
      { cause: error },
    );
}

/** Asserts that a node that refused to start left its disk unchanged. */
export function assertNothingChanged(id: string, before: Contents, disk: SimDisk): void {
  const after = contentsOf(disk);
  const isSame =
    after.size === before.size && [...before].every(([name, bytes]) => isEqual(after.get(name), bytes));
  if (!isSame)
    throw new BrokenInvariant('Nothing Is Deleted', `${id} refuses to start, and has changed its disk`);
}

/** Files without acknowledged data, such as partial snapshots and preallocated segments. */
const DISPOSABLE_FILES = /part|spare|identity\.json|\.tmp/;

/**
 * Asserts that a node that started on a suspect folder kept all data, under the same name or in an `aside-`
 * file.
 */
export function assertNothingDeleted(id: string, before: Contents, disk: SimDisk): void {
  const removal = disk.pending.find(({ kind, file }) => kind === 'remove' && file.startsWith('aside-'));
  if (removal !== undefined)
    throw new BrokenInvariant(
      'Nothing Is Deleted',
      `${id} is about to delete ${removal.file}, which it has set aside`,
    );
  const after = [...contentsOf(disk)];
  for (const [name, bytes] of before) {
    const records = recordsOf(name, bytes);
    if (DISPOSABLE_FILES.test(name) || records.length === 0) continue;
    const isKept = after.some(([keptName, kept]) => {
      const isSameFile = keptName === name || (keptName.startsWith('aside-') && keptName.endsWith(name));
      // A file that was kept under its name may have been appended to since.
      return isSameFile && isEqual(behindMarks(name, kept).subarray(0, records.length), records);
    });
    if (!isKept)
      throw new BrokenInvariant(
        'Nothing Is Deleted',
        `${id} found its folder in doubt, and what ${name} held is there no more`,
      );
  }
}

/**
 * The bytes of a file that must be kept. For a log segment, these are the records up to its newest mark;
 * later ones were never acknowledged. If a mark is unreadable, it may be the newest, so all records count.
 */
function recordsOf(name: string, bytes: Uint8Array): Uint8Array {
  if (sequenceOf(name) === null) return bytes;
  const found = readHeader(bytes);
  const mark =
    found.kind === 'header' && SLOTS.every((slot) => isSoundSlot(bytes, slot, found.header.identity))
      ? newestMark(bytes, found.header.identity)
      : null;
  return bytes.subarray(Math.min(RECORDS_START, bytes.length), mark?.position);
}

const SLOTS = [markOffset(0), markOffset(1)] as const;

/** Whether the slot holds a valid mark or was never written. */
function isSoundSlot(bytes: Uint8Array, slot: number, identity: Uint8Array): boolean {
  const alone = new Uint8Array(RECORDS_START);
  const held = bytes.subarray(slot, Math.min(slot + SECTOR_BYTES, bytes.length));
  alone.set(held, slot);
  return held.every((byte) => byte === 0) || newestMark(alone, identity) !== null;
}

/** For a log segment, all bytes after its marks. For other files, all bytes. */
const behindMarks = (name: string, bytes: Uint8Array): Uint8Array =>
  sequenceOf(name) === null ? bytes : bytes.subarray(Math.min(RECORDS_START, bytes.length));

function withoutEnd(bytes: Uint8Array): Uint8Array {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end -= 1;
  return bytes.subarray(0, end);
}

const isEqual = (a: Uint8Array | undefined, b: Uint8Array): boolean =>
  a !== undefined && Buffer.compare(a, b) === 0;
