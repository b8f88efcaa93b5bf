import { crc32 } from 'node:zlib';
import { viewOf } from '../../../src/raft/codec/bytes.ts';

/**
 * Copies a file as a later release would write it: with this format version, and a valid checksum over the
 * version and the bytes `from` to `to`.
 */
const withVersion = (file: Uint8Array, version: number, from: number, to: number): Uint8Array => {
  const copy = Uint8Array.from(file);
  const view = viewOf(copy);
  view.setUint32(8, version, true);
  view.setUint32(12, crc32(copy.subarray(from, to), crc32(copy.subarray(8, 12))), true);
  return copy;
};

export const segmentOfVersion = (file: Uint8Array, version: number): Uint8Array =>
  withVersion(file, version, 16, 512);

export const snapshotOfVersion = (file: Uint8Array, version: number): Uint8Array =>
  withVersion(file, version, 20, 20 + viewOf(file).getUint32(16, true));
