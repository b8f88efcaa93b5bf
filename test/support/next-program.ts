/* Describes a made-up future release with another format for log batches, for upgrade tests. */

import { BatchFormats, FIRST_BATCH_FORMAT, type BatchFormat } from '../../src/raft/driver/command-batch.ts';
import type { SupportedVersions } from '../../src/raft/driver/versions.ts';

/** The future format has a different first byte, and this many more bytes at the end of its header. */
const EXTRA_BYTES = 8;
const NEXT_FORMAT: BatchFormat = {
  id: 200,
  encode: (...args) => {
    const { payload, bodyOffset, ...batch } = FIRST_BATCH_FORMAT.encode(...args);
    const written = Buffer.concat([
      payload.subarray(0, bodyOffset),
      Buffer.alloc(EXTRA_BYTES, 7),
      payload.subarray(bodyOffset),
    ]);
    written[0] = NEXT_FORMAT.id;
    return { ...batch, payload: written, bodyOffset: bodyOffset + EXTRA_BYTES, format: NEXT_FORMAT };
  },
  decode: (payload) => {
    const plain = Buffer.from(payload);
    plain[0] = FIRST_BATCH_FORMAT.id;
    const batch = FIRST_BATCH_FORMAT.decode(plain);
    return { ...batch, payload, bodyOffset: batch.bodyOffset + EXTRA_BYTES, format: NEXT_FORMAT };
  },
};

/**
 * Returns a program whose newest version is `version`. That version has the future batch format and its own
 * rules.
 */
export const programOf = (version: number): SupportedVersions => ({
  reads: { lowest: 1, highest: version },
  behaviour: version,
  batches: new BatchFormats(
    new Map([
      [1, FIRST_BATCH_FORMAT],
      [version, NEXT_FORMAT],
    ]),
  ),
});

/** The successor of a program that supports only version 1. */
export const NEXT_PROGRAM: SupportedVersions = programOf(2);
