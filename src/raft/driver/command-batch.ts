/*
 * The payload of a `commands` log entry, and its encoding. A node numbers its commands within an incarnation
 * (one run of its process), so that replicas can drop duplicates.
 */

import { nodeId, type Incarnation, type NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import { PAYLOAD_FORMAT, checkFormat, writePrefix } from './payload-prefix.ts';

/**
 * A batch of numbered commands of one node: the payload of a `commands` entry, and of a forwarded proposal.
 */
export interface CommandBatch {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** The number of the first command; the others follow without a gap. */
  readonly firstSeq: number;
  readonly count: number;
  readonly payload: Uint8Array;
  /**
   * The offset of the first command in `payload`. From there on, all formats store each command as u32 length
   * and bytes.
   */
  readonly bodyOffset: number;
  readonly format: BatchFormat;
}

/** An encoding of batches. A new format is written only after the cluster's version has been raised to it. */
export interface BatchFormat {
  /** The first byte of a payload of this format. */
  readonly id: number;
  /**
   * `body` holds `count` commands, each as u32 length and bytes, in any number of pieces. The pieces are
   * valid only during the call.
   */
  encode(
    node: NodeId,
    incarnation: Incarnation,
    firstSeq: number,
    count: number,
    body: readonly Uint8Array[],
  ): CommandBatch;
  /** Reads the header, which is everything before the commands. Throws `CodecError`. */
  decode(payload: Uint8Array): CommandBatch;
}

/**
 * Reads four bytes, little-endian. A `Buffer` or `DataView` for each batch would cost more than applying a
 * short command.
 */
const u32At = (bytes: Uint8Array, offset: number): number =>
  ((bytes[offset] ?? 0) |
    ((bytes[offset + 1] ?? 0) << 8) |
    ((bytes[offset + 2] ?? 0) << 16) |
    ((bytes[offset + 3] ?? 0) << 24)) >>>
  0;

/**
 * Layout: format u8, node (u8 length, Latin-1), incarnation u32, first number u64, count u32, then each
 * command (u32 length, bytes).
 */
export function encodeCommandBatch(
  node: NodeId,
  incarnation: Incarnation,
  firstSeq: number,
  count: number,
  body: readonly Uint8Array[],
): CommandBatch {
  // 2 bytes precede the name, and the three numbers after it take 16.
  const bodyOffset = 2 + node.length + 16;
  let size = bodyOffset;
  for (const piece of body) size += piece.length;
  const payload = Buffer.allocUnsafeSlow(size);

  let offset = payload.writeUInt32LE(incarnation, writePrefix(payload, node));
  offset = payload.writeBigUInt64LE(BigInt(firstSeq), offset);
  offset = payload.writeUInt32LE(count, offset);

  for (const piece of body) {
    payload.set(piece, offset);
    offset += piece.length;
  }

  return { node, incarnation, firstSeq, count, payload, bodyOffset, format: FIRST_BATCH_FORMAT };
}

/** Reads the head of a batch; the commands are read by `forEachCommand`. Throws `CodecError`. */
export function decodeCommandBatch(payload: Uint8Array): CommandBatch {
  // The layout is that of `encodeCommandBatch`. Byte 1 is the name's length, and 16 bytes follow the name.
  checkFormat(payload, 'commands');
  const nameEnd = 2 + (payload[1] ?? 0);
  const bodyOffset = nameEnd + 16;
  if (payload.length < bodyOffset) throw new CodecError('a commands payload is cut short');

  let name = '';
  for (let offset = 2; offset < nameEnd; offset += 1) name += String.fromCharCode(payload[offset] ?? 0);
  const node = nodeId(name);

  // After the name come 4 bytes of incarnation, 8 of the first number (low half first), and 4 of count.
  const incarnation = u32At(payload, nameEnd);
  const firstSeq = u32At(payload, nameEnd + 4) + u32At(payload, nameEnd + 8) * 2 ** 32;
  const count = u32At(payload, nameEnd + 12);
  if (!Number.isSafeInteger(firstSeq + count)) throw new CodecError('a command number is beyond 2^53 - 1');

  return { node, incarnation, firstSeq, count, payload, bodyOffset, format: FIRST_BATCH_FORMAT };
}

/** The format of version 1, with which every cluster starts. */
export const FIRST_BATCH_FORMAT: BatchFormat = {
  id: PAYLOAD_FORMAT,
  encode: encodeCommandBatch,
  decode: decodeCommandBatch,
};

/**
 * Throws `CodecError` unless the batch holds exactly the commands that its head announces. Reads only their
 * lengths.
 */
export function checkCommandBatch(batch: CommandBatch): void {
  const bytes = batch.payload;
  let offset = batch.bodyOffset;
  let commands = 0;
  for (; commands < batch.count && offset + 4 <= bytes.length; commands += 1)
    offset += 4 + u32At(bytes, offset);

  if (commands !== batch.count || offset !== bytes.length)
    throw new CodecError(`a commands payload does not hold its ${batch.count} commands`);
}

/** Receives a command's sequence number and its byte range in the batch's payload. */
type CommandVisitor = (seq: number, start: number, end: number) => void;

/** Calls `visit` with each command of the batch, in order. Throws `CodecError` if the batch is cut short. */
export function forEachCommand(batch: CommandBatch, visit: CommandVisitor): void {
  const bytes = batch.payload;
  let offset = batch.bodyOffset;
  for (let position = 0; position < batch.count; position += 1) {
    // Each command is its length in four bytes, and then its bytes.
    if (offset + 4 > bytes.length) throw new CodecError('a commands payload is cut short');
    const end = offset + 4 + u32At(bytes, offset);
    if (end > bytes.length) throw new CodecError('a commands payload is cut short');

    visit(batch.firstSeq + position, offset + 4, end);
    offset = end;
  }
}

/**
 * Returns the batch's commands from sequence number `from`, which must be in the batch. Throws `CodecError`
 * if the batch is cut short before it.
 */
export function trimCommandBatch(batch: CommandBatch, from: number): CommandBatch {
  // Skip the commands before `from`. Each is its length in four bytes, and then its bytes.
  const bytes = batch.payload;
  let offset = batch.bodyOffset;
  for (let seq = batch.firstSeq; seq < from; seq += 1) {
    if (offset + 4 > bytes.length) throw new CodecError('a commands payload is cut short');
    offset += 4 + u32At(bytes, offset);
  }

  const { node, incarnation, firstSeq, count, format } = batch;
  return format.encode(node, incarnation, from, firstSeq + count - from, [bytes.subarray(offset)]);
}

/** The batch formats that a release can read, and which one it writes in each cluster version. */
export class BatchFormats {
  readonly #byVersion: ReadonlyMap<number, BatchFormat>;

  /** `byVersion` maps a version to the format written from that version on. It must include version 1. */
  constructor(byVersion: ReadonlyMap<number, BatchFormat>) {
    this.#byVersion = byVersion;
  }

  /** The format to write while this version is in force. */
  writtenIn(version: number): BatchFormat {
    for (let v = version; v > 0; v -= 1) {
      const format = this.#byVersion.get(v);
      if (format !== undefined) return format;
    }
    return FIRST_BATCH_FORMAT;
  }

  /**
   * Reads the head of a batch in whatever format it is; the commands are read by `forEachCommand`. Throws
   * `CodecError`.
   */
  decode(payload: Uint8Array): CommandBatch {
    for (const format of this.#byVersion.values())
      if (format.id === payload[0]) return format.decode(payload);
    throw new CodecError(`a commands payload has the unknown format ${payload[0]}`);
  }
}
