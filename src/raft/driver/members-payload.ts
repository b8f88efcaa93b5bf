/* The payload of a `members` log entry, which lists a cluster's nodes, and its encoding. */

import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import type { Member, Membership } from '../core/membership.ts';

/** A node and its addresses. Each is `host:port`, or empty if unknown. */
export interface MemberAddresses {
  /** Its name. */
  readonly id: NodeId;
  /** The address for other nodes. */
  readonly peer: string;
  /** The address for clients. */
  readonly client: string;
  /** The address for status and health checks. */
  readonly http: string;
}

/**
 * A member as recorded in the log. `folderId` identifies its data folder, and may be empty until an added
 * node first connects.
 */
export interface ClusterMember extends Member, MemberAddresses {
  /** True for a learner that becomes a voter once it has caught up (dissertation §4.2.1). */
  readonly promote: boolean;
  /** The member that is removed once this one votes. */
  readonly replaces: NodeId | null;
}

/**
 * The payload of a `members` entry, which lists the members and their folders. Every log begins with such an
 * entry.
 */
export interface MembersPayload extends Membership {
  readonly clusterId: string;
  readonly members: readonly ClusterMember[];
  /**
   * The folders of former members, oldest first; absent if there are none. Releases up to 0.8.1 ignore this
   * list, and drop it when they change the membership.
   */
  readonly retiredFolders?: readonly string[];
  /** The state machine's initial state. Empty except in the first entry. */
  readonly genesis: Uint8Array;
}

const MEMBERS_FORMAT = 2;
/** The JSON head follows the format byte and the u32 length. */
const HEAD_OFFSET = 5;

/** Builds a member for a new cluster's first entry, in which every node is a voter. */
export function initialMember(addresses: MemberAddresses, folderId: string): ClusterMember {
  return { ...addresses, folderId, role: 'voter', promote: false, replaces: null };
}

/**
 * Layout: format u8, head length u32, head as JSON, genesis. It is written rarely, so it need not be compact.
 */
export function encodeMembers({ clusterId, members, retiredFolders, genesis }: MembersPayload): Uint8Array {
  const head = Buffer.from(JSON.stringify({ clusterId, members, retiredFolders }), 'utf8');
  const payload = Buffer.alloc(HEAD_OFFSET + head.length + genesis.length);
  payload[0] = MEMBERS_FORMAT;
  payload.writeUInt32LE(head.length, 1);
  payload.set(head, HEAD_OFFSET);
  payload.set(genesis, HEAD_OFFSET + head.length);
  return payload;
}

/** Decodes the result of `encodeMembers`. Throws `CodecError`. */
export function decodeMembers(payload: Uint8Array): MembersPayload {
  const format = payload[0];
  if (format !== MEMBERS_FORMAT)
    throw new CodecError(
      `a members payload has format ${format}; this program reads format ${MEMBERS_FORMAT}`,
    );

  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  if (bytes.length < HEAD_OFFSET) throw new CodecError('a members payload is cut short');
  const headEnd = HEAD_OFFSET + bytes.readUInt32LE(1);
  if (headEnd > bytes.length) throw new CodecError('a members payload is cut short');

  const { clusterId, members, retiredFolders } = parseHead(bytes.toString('utf8', HEAD_OFFSET, headEnd));
  return {
    clusterId,
    members: members.map(parseMember),
    ...(retiredFolders.length > 0 && { retiredFolders }),
    genesis: payload.subarray(headEnd),
  };
}

interface Head {
  readonly clusterId: string;
  readonly members: readonly Readonly<Record<string, unknown>>[];
  readonly retiredFolders: readonly string[];
}

function parseHead(text: string): Head {
  let head: unknown;
  try {
    head = JSON.parse(text);
  } catch (cause) {
    throw new CodecError('a members payload is not readable', { cause });
  }

  const { clusterId, members, retiredFolders = [] } = (head ?? {}) as Readonly<Record<string, unknown>>;
  const isComplete = typeof clusterId === 'string' && Array.isArray(members) && members.every(isRecord);
  if (!isComplete) throw new CodecError('a members payload lacks its cluster or its members');

  if (!Array.isArray(retiredFolders) || !retiredFolders.every((id) => typeof id === 'string'))
    throw new CodecError('a members payload has an invalid list of retired folders');
  return { clusterId, members, retiredFolders };
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

function parseMember(fields: Readonly<Record<string, unknown>>): ClusterMember {
  const { id, folderId, role, promote, replaces } = fields;
  const hasValidRole = (role === 'voter' || role === 'learner') && typeof promote === 'boolean';
  if (typeof id !== 'string' || typeof folderId !== 'string' || !hasValidRole || !isNameOrNull(replaces))
    throw new CodecError('a members payload lacks its cluster or its members');

  return {
    id: nodeId(id),
    folderId,
    role,
    promote,
    replaces: replaces === null ? null : nodeId(replaces),
    peer: parseAddress(fields['peer']),
    client: parseAddress(fields['client']),
    http: parseAddress(fields['http']),
  };
}

const isNameOrNull = (value: unknown): value is string | null => value === null || typeof value === 'string';

function parseAddress(value: unknown): string {
  if (typeof value !== 'string')
    throw new CodecError('a members payload has an address that is not a string');
  return value;
}
