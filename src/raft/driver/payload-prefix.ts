/*
 * The prefix with which the payloads of `commands` and `incarnation` log entries begin. Layout: format u8,
 * length of the node's name u8, the name in Latin-1.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import { nodeNameProblem } from './node-name.ts';

export const PAYLOAD_FORMAT = 1;

/** Throws `CodecError` if the payload has another format. */
export function checkFormat(payload: Uint8Array, entryKind: string): void {
  if (payload[0] !== PAYLOAD_FORMAT)
    throw new CodecError(
      `a ${entryKind} payload has format ${payload[0]}; this program reads format ${PAYLOAD_FORMAT}`,
    );
}

/** Writes the format and the node's name, and returns the offset after them. Throws `CodecError`. */
export function writePrefix(payload: Buffer, node: NodeId): number {
  const problem = nodeNameProblem(node);
  if (problem !== null) throw new CodecError(problem);
  payload[0] = PAYLOAD_FORMAT;
  payload[1] = node.length;
  return 2 + payload.write(node, 2, 'latin1');
}
