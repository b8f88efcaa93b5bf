import { readHeader } from '../../../src/raft/storage/segments.ts';
import { readSegment } from '../../../src/raft/storage/log-reader.ts';

/** The byte range of a batch in its log segment. */
export interface BatchRange {
  /** The batch's number. */
  readonly batch: number;
  readonly start: number;
  readonly end: number;
}

/** The complete batches of a segment, in order. Empty if its header is unreadable. */
export function batchesOf(segment: Uint8Array): readonly BatchRange[] {
  const found = readHeader(segment);
  if (found.kind !== 'header') return [];
  const { identity, previousBatch } = found.header;
  const batches: BatchRange[] = [];
  readSegment(segment, identity, previousBatch, ({ batch, start, end }) =>
    batches.push({ batch, start, end }),
  );
  return batches;
}
