/*
 * When a node starts on a damaged data folder, the simulator calls `assertNothingDeleted` with the files as
 * they were before. These tests check that it notices lost log records.
 */

import { describe, expect, it } from 'vitest';
import { logIndex, term } from '../../../src/raft/core/ids.ts';
import {
  FOLDER_IDENTITY_BYTES,
  RECORDS_START,
  encodeHeader,
  encodeMark,
  markOffset,
  segmentFileName,
} from '../../../src/raft/storage/segments.ts';
import { assertNothingDeleted } from './damaged-folder-checks.ts';
import { SimDisk } from '../../../src/raft/testing/sim-disk.ts';

describe('assertNothingDeleted', () => {
  const name = segmentFileName(1);
  const identity = new Uint8Array(8).fill(7);
  const header = {
    identity,
    sequence: 1,
    folderId: new Uint8Array(FOLDER_IDENTITY_BYTES),
    firstIndex: logIndex(1),
    previousBatch: 0,
    previousTerm: term(0),
  };

  it.each([
    ['both marks can be read', 0],
    ['the newest mark cannot be read', 1],
  ])('detects that a segment lost its last batch when %s', (_, flippedBits) => {
    // A segment with two batches of 32 bytes. Each has a mark that records how far the log is durable.
    const before = new Uint8Array(RECORDS_START + 64);
    before.set(encodeHeader(header));
    before.fill(1, RECORDS_START);
    for (const batch of [1, 2]) {
      const position = RECORDS_START + 32 * batch;
      const mark = { counter: batch, position, sealed: false, term: term(1), index: logIndex(1), batch };
      before.set(encodeMark(identity, { ...mark, cutTo: 0 }), markOffset(batch));
    }

    // Corrupts the newest mark, unless `flippedBits` is 0.
    before[markOffset(2) + 30]! ^= flippedBits;

    // The disk after recovery holds only the first batch.
    const disk = Object.assign(Object.create(SimDisk.prototype) as SimDisk, {
      list: () => [name],
      readFile: () => before.slice(0, RECORDS_START + 32),
    });
    Object.defineProperty(disk, 'pending', { value: [] });

    expect(() => assertNothingDeleted('n1', new Map([[name, before]]), disk)).toThrowError(
      /is there no more/,
    );
  });
});
