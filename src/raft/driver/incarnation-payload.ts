/*
 * The payload of an `incarnation` log entry, and its encoding. An incarnation is one run of a node's process,
 * and such an entry records its start or its end.
 */

import { nodeId, type Incarnation, type NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import { checkFormat, writePrefix } from './payload-prefix.ts';

declare const nonceBrand: unique symbol;
/** 8 random bytes in hex that uniquely identify one process of a node. */
export type Nonce = string & { readonly [nonceBrand]: true };

/**
 * The nonce that marks an ended incarnation. It belongs to no process, and stays until the node's next
 * incarnation begins.
 */
export const ENDED = '0000000000000000' as Nonce;

export function nonceOf(bytes: Uint8Array): Nonce {
  return Buffer.from(bytes).toString('hex') as Nonce;
}

/**
 * Starts an incarnation with the process's own `nonce`, or ends one with `ENDED`. It takes effect only if
 * `replaces` is the node's current incarnation.
 */
export interface IncarnationPayload {
  readonly node: NodeId;
  readonly replaces: Incarnation;
  readonly nonce: Nonce;
}

/** Layout: format u8, node (u8 length, Latin-1), replaces u32, nonce (8 bytes). */
export function encodeIncarnation(incarnation: IncarnationPayload): Uint8Array {
  // 2 bytes precede the name, and `replaces` and the nonce take 12.
  const payload = Buffer.alloc(2 + incarnation.node.length + 12);
  const at = payload.writeUInt32LE(incarnation.replaces, writePrefix(payload, incarnation.node));
  payload.write(incarnation.nonce, at, 'hex');
  return payload;
}

/** Decodes the result of `encodeIncarnation`. Throws `CodecError`. */
export function decodeIncarnation(payload: Uint8Array): IncarnationPayload {
  checkFormat(payload, 'incarnation');
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  const nameLength = bytes[1] ?? 0;
  const nameEnd = 2 + nameLength;
  if (bytes.length !== nameEnd + 12) throw new CodecError('an incarnation payload has the wrong length');

  return {
    node: nodeId(bytes.toString('latin1', 2, nameEnd)),
    replaces: bytes.readUInt32LE(nameEnd),
    nonce: nonceOf(bytes.subarray(nameEnd + 4)),
  };
}
