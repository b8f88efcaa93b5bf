import { nodeId, type Incarnation, type NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import type { Member, Membership } from '../core/membership.ts';
import { nodeNameProblem } from './node-name.ts';
import type { Greeting, VersionRange } from './peers.ts';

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

/** A member as recorded in the log. The `folderId` of an added node may be empty until it first connects. */
export interface ClusterMember extends Member, MemberAddresses {
  /** True for a learner that becomes a voter once it has caught up (dissertation §4.2.1). */
  readonly promote: boolean;
  /** The member that is removed once this one votes. */
  readonly replaces: NodeId | null;
}

/** The payload of a `members` entry, which lists the members and their folders. Every log begins with such an entry. */
export interface MembersPayload extends Membership {
  readonly clusterId: string;
  readonly members: readonly ClusterMember[];
  /** The state machine's initial state. Empty except in the first entry. */
  readonly genesis: Uint8Array;
}

const MEMBERS_FORMAT = 2;
const HEAD_OFFSET = 5;

/** Builds a member for the founding entry, in which every node is a voter. */
export function foundingMember(addresses: MemberAddresses, folderId: string): ClusterMember {
  return { ...addresses, folderId, role: 'voter', promote: false, replaces: null };
}

/** Layout: format u8, head length u32, head as JSON, genesis. It is written rarely, so it need not be compact. */
export function encodeMembers({ clusterId, members, genesis }: MembersPayload): Uint8Array {
  const head = Buffer.from(JSON.stringify({ clusterId, members }), 'utf8');
  const payload = Buffer.alloc(HEAD_OFFSET + head.length + genesis.length);
  payload[0] = MEMBERS_FORMAT;
  payload.writeUInt32LE(head.length, 1);
  payload.set(head, HEAD_OFFSET);
  payload.set(genesis, HEAD_OFFSET + head.length);
  return payload;
}

/** Throws `CodecError`. */
export function decodeMembers(payload: Uint8Array): MembersPayload {
  const format = payload[0];
  if (format !== MEMBERS_FORMAT)
    throw new CodecError(
      `a members payload has format ${format}; this program reads format ${MEMBERS_FORMAT}`,
    );
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  const headEnd = bytes.length < HEAD_OFFSET ? Infinity : HEAD_OFFSET + bytes.readUInt32LE(1);
  if (headEnd > bytes.length) throw new CodecError('a members payload is cut short');
  const { clusterId, members } = parseHead(bytes.toString('utf8', HEAD_OFFSET, headEnd));
  return { clusterId, members: members.map(memberOf), genesis: payload.subarray(headEnd) };
}

interface Head {
  readonly clusterId: string;
  readonly members: readonly Readonly<Record<string, unknown>>[];
}

function parseHead(text: string): Head {
  let head: unknown;
  try {
    head = JSON.parse(text);
  } catch (cause) {
    throw new CodecError('a members payload is not readable', { cause });
  }
  const { clusterId, members } = (head ?? {}) as Readonly<Record<string, unknown>>;
  const complete = typeof clusterId === 'string' && Array.isArray(members) && members.every(isRecord);
  if (!complete) throw new CodecError('a members payload lacks its cluster or its members');
  return { clusterId, members };
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

function memberOf(fields: Readonly<Record<string, unknown>>): ClusterMember {
  const { id, folderId, role, promote, replaces } = fields;
  const known = (role === 'voter' || role === 'learner') && typeof promote === 'boolean';
  if (typeof id !== 'string' || typeof folderId !== 'string' || !known || !isNameOrNull(replaces))
    throw new CodecError('a members payload lacks its cluster or its members');
  return {
    id: nodeId(id),
    folderId,
    role,
    promote,
    replaces: replaces === null ? null : nodeId(replaces),
    peer: addressOf(fields['peer']),
    client: addressOf(fields['client']),
    http: addressOf(fields['http']),
  };
}

const isNameOrNull = (value: unknown): value is string | null => value === null || typeof value === 'string';

function addressOf(value: unknown): string {
  if (typeof value !== 'string')
    throw new CodecError('a members payload has an address that is not a string');
  return value;
}

declare const nonceBrand: unique symbol;
/** 8 random bytes in hex that uniquely identify one process of a node. */
export type Nonce = string & { readonly [nonceBrand]: true };

/** The nonce that marks an ended incarnation. It belongs to no process, and stays until the node's next incarnation begins. */
export const ENDED = '0000000000000000' as Nonce;

export function nonceOf(bytes: Uint8Array): Nonce {
  return Buffer.from(bytes).toString('hex') as Nonce;
}

/** A batch of numbered commands of one node: the payload of a `commands` entry, and of a forwarded proposal. */
export interface CommandBatch {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** The number of the first command; the others follow without a gap. */
  readonly firstSeq: number;
  readonly count: number;
  readonly payload: Uint8Array;
  /** The offset of the first command in `payload`. From there on, all formats store each command as u32 length and bytes. */
  readonly bodyOffset: number;
  readonly format: BatchFormat;
}

/** An encoding of batches. A new format is written only after the cluster's version has been raised to it. */
export interface BatchFormat {
  /** The first byte of a payload of this format. */
  readonly id: number;
  /** `body` holds `count` commands, each as u32 length and bytes, in any number of pieces. The pieces are valid only during the call. */
  encode(
    node: NodeId,
    incarnation: Incarnation,
    firstSeq: number,
    count: number,
    body: readonly Uint8Array[],
  ): CommandBatch;
  /** Reads the head. Throws `CodecError`. */
  decode(payload: Uint8Array): CommandBatch;
}

/** Starts an incarnation with the process's own `nonce`, or ends one with `ENDED`. It takes effect only if `replaces` is the node's current incarnation. */
export interface IncarnationPayload {
  readonly node: NodeId;
  readonly replaces: Incarnation;
  readonly nonce: Nonce;
}

const FORMAT = 1;

function checkFormat(payload: Uint8Array, what: string): void {
  if (payload[0] !== FORMAT)
    throw new CodecError(`a ${what} payload has format ${payload[0]}; this program reads format ${FORMAT}`);
}

/** Reads four bytes, little-endian. A `Buffer` or `DataView` for each batch would cost more than applying a short command. */
const u32At = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24)) >>>
  0;

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Writes the format and the node's name, and returns the offset after them. Throws `CodecError`. */
function writeHead(payload: Buffer, node: NodeId): number {
  const problem = nodeNameProblem(node);
  if (problem !== null) throw new CodecError(problem);
  payload[0] = FORMAT;
  payload[1] = node.length;
  return 2 + payload.write(node, 2, 'latin1');
}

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
  const bodyOffset = 2 + node.length + 16;
  let size = bodyOffset;
  for (const piece of body) size += piece.length;
  const payload = Buffer.allocUnsafeSlow(size);
  let at = payload.writeUInt32LE(incarnation, writeHead(payload, node));
  at = payload.writeBigUInt64LE(BigInt(firstSeq), at);
  at = payload.writeUInt32LE(count, at);
  for (const piece of body) {
    payload.set(piece, at);
    at += piece.length;
  }
  return { node, incarnation, firstSeq, count, payload, bodyOffset, format: FIRST_BATCH_FORMAT };
}

/** Reads the head of a batch; the commands are read by `forEachCommand`. Throws `CodecError`. */
export function decodeCommandBatch(payload: Uint8Array): CommandBatch {
  checkFormat(payload, 'commands');
  const nameEnd = 2 + (payload[1] ?? 0);
  const bodyOffset = nameEnd + 16;
  if (payload.length < bodyOffset) throw new CodecError('a commands payload is cut short');
  let name = '';
  for (let at = 2; at < nameEnd; at += 1) name += String.fromCharCode(payload[at] ?? 0);
  const node = nodeId(name);
  const incarnation = u32At(payload, nameEnd);
  const firstSeq = u32At(payload, nameEnd + 4) + u32At(payload, nameEnd + 8) * 2 ** 32;
  const count = u32At(payload, nameEnd + 12);
  if (!Number.isSafeInteger(firstSeq + count)) throw new CodecError('a command number is beyond 2^53 - 1');
  return { node, incarnation, firstSeq, count, payload, bodyOffset, format: FIRST_BATCH_FORMAT };
}

export const FIRST_BATCH_FORMAT: BatchFormat = {
  id: FORMAT,
  encode: encodeCommandBatch,
  decode: decodeCommandBatch,
};

/** Throws `CodecError` unless the batch holds exactly the commands that its head announces. Reads only their lengths. */
export function checkCommandBatch(batch: CommandBatch): void {
  const bytes = batch.payload;
  let at = batch.bodyOffset;
  let commands = 0;
  for (; commands < batch.count && at + 4 <= bytes.length; commands += 1) at += 4 + u32At(bytes, at);
  if (commands !== batch.count || at !== bytes.length)
    throw new CodecError(`a commands payload does not hold its ${batch.count} commands`);
}

/** Receives a command's sequence number and its byte range in the batch's payload. */
type CommandVisitor = (seq: number, start: number, end: number) => void;

/** Calls `visit` with each command of the batch, in order. Throws `CodecError` if the batch is cut short. */
export function forEachCommand(batch: CommandBatch, visit: CommandVisitor): void {
  const bytes = batch.payload;
  let at = batch.bodyOffset;
  for (let position = 0; position < batch.count; position += 1) {
    if (at + 4 > bytes.length) throw new CodecError('a commands payload is cut short');
    const end = at + 4 + u32At(bytes, at);
    if (end > bytes.length) throw new CodecError('a commands payload is cut short');
    visit(batch.firstSeq + position, at + 4, end);
    at = end;
  }
}

/** Returns the batch's commands from sequence number `from`, which must be in the batch. Throws `CodecError` if the batch is cut short before it. */
export function trimCommandBatch(batch: CommandBatch, from: number): CommandBatch {
  const bytes = batch.payload;
  let at = batch.bodyOffset;
  for (let seq = batch.firstSeq; seq < from; seq += 1) {
    if (at + 4 > bytes.length) throw new CodecError('a commands payload is cut short');
    at += 4 + u32At(bytes, at);
  }
  const { node, incarnation, firstSeq, count, format } = batch;
  return format.encode(node, incarnation, from, firstSeq + count - from, [bytes.subarray(at)]);
}

export function encodeIncarnation(incarnation: IncarnationPayload): Uint8Array {
  const payload = Buffer.alloc(2 + incarnation.node.length + 12);
  const at = payload.writeUInt32LE(incarnation.replaces, writeHead(payload, incarnation.node));
  payload.write(incarnation.nonce, at, 'hex');
  return payload;
}

/** Throws `CodecError`. */
export function decodeIncarnation(payload: Uint8Array): IncarnationPayload {
  checkFormat(payload, 'incarnation');
  const bytes = asBuffer(payload);
  const nameLength = bytes[1] ?? 0;
  if (bytes.length !== 2 + nameLength + 12)
    throw new CodecError('an incarnation payload has the wrong length');
  return {
    node: nodeId(bytes.toString('latin1', 2, 2 + nameLength)),
    replaces: bytes.readUInt32LE(2 + nameLength),
    nonce: nonceOf(bytes.subarray(6 + nameLength)),
  };
}

/** The batch formats that a program can read, and which one it writes in each cluster version. */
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

  /** Reads the head of a batch in whatever format it is; the commands are read by `forEachCommand`. Throws `CodecError`. */
  decode(payload: Uint8Array): CommandBatch {
    for (const format of this.#byVersion.values())
      if (format.id === payload[0]) return format.decode(payload);
    throw new CodecError(`a commands payload has the unknown format ${payload[0]}`);
  }
}

/** The cluster's format and rules versions. They are agreed in the log, and raised only when every member supports them. */
export interface Versions {
  /** The version in which entries' payloads are written. */
  readonly writes: number;
  /** The version of the state machine's rules. */
  readonly behaviour: number;
}

/** The versions that every cluster starts with. */
export const FIRST_VERSIONS: Versions = { writes: 1, behaviour: 1 };

const VERSIONS_FORMAT = 1;
const VERSIONS_BYTES = 9;

/** Layout: format u8, writes u32, behaviour u32. It must never change, because it determines how the rest of the log is read. */
export function encodeVersions({ writes, behaviour }: Versions): Uint8Array {
  const payload = Buffer.alloc(VERSIONS_BYTES);
  payload[0] = VERSIONS_FORMAT;
  payload.writeUInt32LE(writes, 1);
  payload.writeUInt32LE(behaviour, 5);
  return payload;
}

/** Throws `CodecError`. */
export function decodeVersions(payload: Uint8Array): Versions {
  const bytes = Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength);
  if (bytes.length !== VERSIONS_BYTES || bytes[0] !== VERSIONS_FORMAT)
    throw new CodecError(`a version payload of ${bytes.length} bytes and format ${bytes[0]} is not readable`);
  return { writes: bytes.readUInt32LE(1), behaviour: bytes.readUInt32LE(5) };
}

/** The versions that a release can read, and would raise a cluster to. */
export interface Program {
  /** The format versions that it can read, as announced in its greeting. It writes the version in force. */
  readonly reads: VersionRange;
  /** The newest rules version that it supports. It comes into force together with `reads.highest`. */
  readonly behaviour: number;
  readonly batches: BatchFormats;
}

/** The versions that this release supports. */
export const PROGRAM: Program = {
  reads: { lowest: 1, highest: 1 },
  behaviour: 1,
  batches: new BatchFormats(new Map([[1, FIRST_BATCH_FORMAT]])),
};

/** The cluster uses a version that this program cannot read. The node must stop rather than guess. */
export class VersionError extends Error {
  override readonly name = 'VersionError';
  readonly code = 'VERSION_NOT_READABLE';
}

/** Throws `VersionError` if the program cannot work in a cluster of these versions. */
export function assertReadable({ reads, behaviour }: Program, inForce: Versions): void {
  if (inForce.writes >= reads.lowest && inForce.writes <= reads.highest && inForce.behaviour <= behaviour)
    return;
  throw new VersionError(
    `The cluster writes version ${inForce.writes} (rules ${inForce.behaviour}); this program reads ${formatRange(reads)} ` +
      `(rules up to ${behaviour}). Nothing was changed. Upgrade this node to a release that reads version ${inForce.writes}, as the other nodes do.`,
  );
}

/** Formats a range as `version 1` or `versions 1 to 3`. */
export function formatRange({ lowest, highest }: VersionRange): string {
  return lowest === highest ? `version ${lowest}` : `versions ${lowest} to ${highest}`;
}

/** The leader's information about the versions that each member reads. */
interface Readers {
  readonly self: NodeId;
  readonly membership: Membership;
  readonly greetings: ReadonlyMap<NodeId, Greeting>;
}

/** Explains why the cluster cannot be raised to `version` now. Returns null if every member, including learners, announces that it reads it. */
export function raiseRefusalReason(
  version: number,
  { self, membership: { members }, greetings }: Readers,
): string | null {
  const others = members.map(({ id }) => id).filter((id) => id !== self);
  const missing = others.filter((id) => !greetings.has(id));
  if (missing.length > 0)
    return `${missing.join(' and ')} cannot be reached, so the versions supported there are unknown`;
  const old = others.filter((id) => (greetings.get(id)?.reads.highest ?? 0) < version);
  if (old.length > 0)
    return `${describeNodes(old, 'a program that does', 'programs that do')} not read version ${version}: upgrade there first`;
  return null;
}

/** Explains that the leader cannot raise the version because it runs an older release than other members. Returns null if it does not. */
export function outdatedLeaderReason(
  highest: number,
  { self, membership, greetings }: Readers,
): string | null {
  const readBy = (id: NodeId): number => greetings.get(id)?.reads.highest ?? 0;
  const newer = membership.members.map(({ id }) => id).filter((id) => id !== self && readBy(id) > highest);
  if (newer.length === 0) return null;
  const version = Math.max(...newer.map(readBy));
  return (
    `${describeNodes(newer, 'a newer program, which reads', 'newer programs, which read')} version ${version}; ` +
    `the leader, ${self}, reads only up to version ${highest}: upgrade ${self} first`
  );
}

function describeNodes(who: readonly NodeId[], one: string, several: string): string {
  return who.length === 1 ? `${who[0]} runs ${one}` : `${who.join(' and ')} run ${several}`;
}
