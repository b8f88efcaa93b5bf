/* The schemas of admin requests about cluster members, and the reply to a request that fails its schema. */

import { z } from 'zod';
import { nodeId } from '../../../base/ordered-log.ts';
import { ADDRESS_PATTERN, addressRule, isWildcardHost, parseAddress } from '../../../config/address.ts';
import { NODE_ID_PATTERN } from '../../../config/cluster-schema.ts';
import type { AdminReply } from './admin-replies.ts';

/** The name of a node in a body or a path. */
export const NodeName = z
  .string({ error: 'must be the id of a node' })
  .regex(NODE_ID_PATTERN, { error: 'must be the id of a node: 1 to 16 of a-z, 0-9 and -' })
  .transform(nodeId);

const addressError = ({ input }: { readonly input?: unknown }): string =>
  addressRule(input, 'such as "192.0.2.14:7001"');
const address = z
  .string({ error: addressError })
  .regex(ADDRESS_PATTERN, { error: addressError })
  .refine((text) => (parseAddress(text)?.port ?? 0) > 0, {
    error: 'must be host:port with a nonzero port',
  });

/** An address at which other machines reach the node. */
const peerAddress = address.refine((text) => !isWildcardHost(parseAddress(text)?.host ?? ''), {
  error: 'must be a host that the other nodes can reach, not a wildcard address',
});

/**
 * A node to add, with the addresses of its peer, client and HTTP ports. `folderId` is the random ID of its
 * data folder. A node that joins by itself sends it here. Otherwise it is null, and the node reports it when
 * it first connects.
 */
export const NewMemberBody = z.strictObject({
  id: NodeName,
  peer: peerAddress,
  client: address,
  http: address,
  folderId: z
    .string()
    .regex(/^[0-9a-f]{32}$/, { error: 'must be 32 hex digits' })
    .nullable()
    .default(null),
});

/** The target of a leadership transfer. Null selects the first node that is up to date. */
export const TransferBody = z.strictObject({ to: NodeName.nullable().default(null) });

export const EmptyBody = z.strictObject({});

/** Formats a validation error as one line, such as `peer must be host:port; id: Invalid input`. */
export function explainBody(error: z.ZodError): string {
  return error.issues
    .map(({ path, message }) => {
      if (path.length === 0) return message;
      const field = path.map(String).join('.');
      return message.startsWith('must ') ? `${field} ${message}` : `${field}: ${message}`;
    })
    .join('; ');
}

export const badRequest = (error: z.ZodError): AdminReply => ({
  code: 'bad-request',
  message: `Invalid request: ${explainBody(error)}.`,
});
