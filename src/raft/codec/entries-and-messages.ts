/*
 * The binary encoding of Raft's log entries (first half) and of the messages between nodes (second half). To
 * "seal" an entry is to encode it with its term, index and checksum. Its cluster time is the leader's clock
 * at that moment, which never decreases along the log.
 */

import { crc32 } from 'node:zlib';
import { SlabAllocator, type Allocator } from '../../base/memory.ts';
import { logIndex, term, type LogIndex, type Term } from '../core/ids.ts';
import type { Entry, EntryKind, Proposal, SealEntry } from '../core/entry.ts';
import { ByteReader, ByteWriter, CodecError, getU64, putU64, viewOf } from './bytes.ts';
import type { AppendEntries, Message } from '../core/messages.ts';

/*
 * One encoding of an entry, for every disk and every peer. Little-endian:
 *
 *    0  u32  length of the whole, header included
 *    4  u32  CRC-32 of everything after this field
 *    8  u64  term
 *   16  u64  index
 *   24  f64  cluster time, milliseconds
 *   32  u8   version of this encoding
 *   33  u8   kind
 *   34  ...  payload
 */
const CRC_OFFSET = 4;
const CHECKSUMMED_FROM = 8;
const TERM_OFFSET = 8;
const INDEX_OFFSET = 16;
const TIME_OFFSET = 24;
const VERSION_OFFSET = 32;
const KIND_OFFSET = 33;
const ENTRY_HEADER_BYTES = 34;

const VERSION = 1;

const codeOfKind: Readonly<Record<EntryKind, number>> = {
  noop: 1,
  commands: 2,
  incarnation: 3,
  members: 4,
  version: 5,
};
const kindOfCode: ReadonlyMap<number, EntryKind> = new Map(
  (Object.keys(codeOfKind) as EntryKind[]).map((kind) => [codeOfKind[kind], kind]),
);

/**
 * Memory for the entries that this node encodes as the leader. They are cut from large blocks (slabs), which
 * suits them because the log drops entries in order.
 */
const ownEntries = new SlabAllocator();

/**
 * Encodes a proposal as the entry with this term and index. This is the only time that the leader copies the
 * payload.
 */
export const sealEntry: SealEntry = (term, index, proposal) => encodeEntry(ownEntries, term, index, proposal);

/**
 * Returns a `SealEntry` that allocates entries of the kind `commands` in `memory`, which the caller may reuse
 * later. Entries of other kinds do not use it, because they are rare and stay referenced for long.
 */
export const sealEntryIn =
  (memory: Allocator): SealEntry =>
  (term, index, proposal) =>
    encodeEntry(proposal.kind === 'commands' ? memory : ownEntries, term, index, proposal);

function encodeEntry(memory: Allocator, term: Term, index: LogIndex, proposal: Proposal): Entry {
  const { kind, clusterTimeMs } = proposal;
  if (!isValidTime(clusterTimeMs))
    throw new CodecError(`a cluster time must be a number of milliseconds, not ${clusterTimeMs}`);

  const bytes = memory.cut(ENTRY_HEADER_BYTES + proposal.payload.byteLength);
  const view = viewOf(bytes);
  view.setUint32(0, bytes.byteLength, true);
  putU64(view, TERM_OFFSET, term);
  putU64(view, INDEX_OFFSET, index);
  view.setFloat64(TIME_OFFSET, clusterTimeMs, true);
  view.setUint8(VERSION_OFFSET, VERSION);
  view.setUint8(KIND_OFFSET, codeOfKind[kind]);
  bytes.set(proposal.payload, ENTRY_HEADER_BYTES);

  // The checksum comes last, because it covers the rest.
  view.setUint32(CRC_OFFSET, crc32(bytes.subarray(CHECKSUMMED_FROM)), true);
  return { term, index, kind, clusterTimeMs, payload: bytes.subarray(ENTRY_HEADER_BYTES), bytes };
}

/**
 * Reads and verifies the entry that begins at `offset`. Its `bytes` and `payload` are views: they keep the
 * whole buffer alive, so bytes from a socket must have been copied out before. Throws `CodecError`.
 */
export function decodeEntry(bytes: Uint8Array, offset: number): Entry {
  return decodeEntryIn(bytes, viewOf(bytes), offset);
}

/** Like `decodeEntry`, but reuses `view` across consecutive entries. `view` must cover all of `bytes`. */
export function decodeEntryIn(bytes: Uint8Array, view: DataView, offset: number): Entry {
  const available = bytes.byteLength - offset;
  if (offset < 0 || available < ENTRY_HEADER_BYTES)
    throw new CodecError(`an entry is cut short at byte ${offset}`);
  const length = view.getUint32(offset, true);
  if (length < ENTRY_HEADER_BYTES || length > available) {
    throw new CodecError(`the entry at byte ${offset} claims ${length} bytes; ${available} are there`);
  }

  const entryBytes = bytes.subarray(offset, offset + length);
  const checksum = crc32(bytes.subarray(offset + CHECKSUMMED_FROM, offset + length));
  if (checksum !== entryChecksum(view, offset)) {
    throw new CodecError(`the entry at byte ${offset} does not match its checksum`);
  }

  // The checksum matches, so a bad value from here on was written that way, for example by a later release.
  const version = view.getUint8(offset + VERSION_OFFSET);
  if (version !== VERSION) {
    throw new CodecError(
      `the entry at byte ${offset} has version ${version}; this program reads version ${VERSION}`,
    );
  }
  const kindCode = view.getUint8(offset + KIND_OFFSET);
  const kind = kindOfCode.get(kindCode);
  if (kind === undefined)
    throw new CodecError(`the entry at byte ${offset} is of an unknown kind, ${kindCode}`);
  const clusterTimeMs = view.getFloat64(offset + TIME_OFFSET, true);
  if (!isValidTime(clusterTimeMs))
    throw new CodecError(`the entry at byte ${offset} has an impossible cluster time`);

  return {
    term: term(getU64(view, offset + TERM_OFFSET)),
    index: logIndex(getU64(view, offset + INDEX_OFFSET)),
    kind,
    clusterTimeMs,
    payload: entryBytes.subarray(ENTRY_HEADER_BYTES),
    bytes: entryBytes,
  };
}

/** Returns the stored checksum of the encoded entry at `offset`. */
export function entryChecksum(view: DataView, offset: number): number {
  return view.getUint32(offset + CRC_OFFSET, true);
}

function isValidTime(ms: number): boolean {
  return Number.isFinite(ms) && ms >= 0;
}

/*
 * A message is one byte for its kind, then its fields in the order of core/messages.ts, terms and indexes as
 * u64. Both ends agree on the version of this encoding when they connect, so no message repeats it.
 */
const KIND = {
  'request-vote': 1,
  'request-vote-response': 2,
  'pre-vote': 3,
  'pre-vote-response': 4,
  'append-entries': 5,
  'append-entries-accepted': 6,
  'append-entries-rejected': 7,
  heartbeat: 8,
  'heartbeat-response': 9,
  'read-index-request': 10,
  'read-index-response': 11,
  'timeout-now': 12,
} as const satisfies Readonly<Record<Message['kind'], number>>;

/** Whether a message that starts with this byte is an AppendEntries. */
export const isAppendEntries = (kind: number | undefined): boolean => kind === KIND['append-entries'];

/**
 * No message is longer than this, apart from its entries. The longest is AppendEntries, with 37 bytes: its
 * kind, four u64 fields, and the number of entries as a u32.
 */
const SMALL_MESSAGE_BYTES = 40;
/** Memory for received entries. Slab allocation suits them, because the log drops entries in order. */
const receivedEntries = new SlabAllocator();

/**
 * Encodes a message. Entries are copied unchanged, because their leader has already encoded and checksummed
 * them.
 */
export function encodeMessage(message: Message): Uint8Array {
  return writeMessage(new ByteWriter(maxMessageBytes(message)), message).finish();
}

/** An upper bound for a message's encoded size, so that the writer need not grow. */
export function maxMessageBytes(message: Message): number {
  return SMALL_MESSAGE_BYTES + (message.kind === 'append-entries' ? totalBytes(message.entries) : 0);
}

/** Appends an encoded message to `writer`. */
export function writeMessage(writer: ByteWriter, message: Message): ByteWriter {
  writer.u8(KIND[message.kind]).u64(message.term);

  switch (message.kind) {
    case 'request-vote':
      return writer
        .u64(message.lastLogIndex)
        .u64(message.lastLogTerm)
        .u8(message.reason === 'transfer' ? 1 : 0);
    case 'request-vote-response':
      return writeLegacyStatus(writer.u8(message.granted ? 1 : 0));
    case 'pre-vote':
      return writer.u64(message.nextTerm).u64(message.lastLogIndex).u64(message.lastLogTerm);
    case 'pre-vote-response':
      writer.u64(message.nextTerm).u8(message.granted ? 1 : 0);
      return writeLegacyStatus(writer);
    case 'append-entries':
      writer
        .u64(message.prevLogIndex)
        .u64(message.prevLogTerm)
        .u64(message.leaderCommit)
        .u32(message.entries.length);
      for (const entry of message.entries) writer.raw(entry.bytes);
      return writer;
    case 'append-entries-accepted':
      return writeLegacyStatus(writer.u64(message.matchIndex));
    case 'append-entries-rejected':
      return writer.u64(message.prevLogIndex).u64(message.conflictTerm).u64(message.conflictIndex);
    case 'heartbeat':
      return writer.u64(message.commitIndex).u64(message.readSeq);
    case 'heartbeat-response':
      return writer.u64(message.readSeq);
    case 'read-index-request':
      return writer.u64(message.id);
    case 'read-index-response':
      writer.u64(message.id).u8(message.readIndex === null ? 0 : 1);
      return message.readIndex === null ? writer : writer.u64(message.readIndex);
    case 'timeout-now':
      return writer;
    default:
      return message satisfies never;
  }
}

/**
 * Decodes one untrusted frame. Entries are verified and copied out together, so that they do not keep a
 * socket's buffer alive. For any input, it throws only `CodecError`, and allocates no more than the frame's
 * length.
 * @param memory is where entries of the kind `commands` are copied to. The caller may reuse it later. Entries
 * of other kinds stay referenced for long, so they are kept elsewhere.
 */
export function decodeMessage(frame: Uint8Array, memory: Allocator = receivedEntries): Message {
  const reader = new ByteReader(frame);
  const code = reader.u8();
  const message = readFields(code, readTerm(reader), reader, memory);
  reader.end();
  return message;
}

/**
 * Reads the fields after the kind and term. Properties are evaluated in order, so their order here is the
 * format.
 */
function readFields(code: number, term: Term, reader: ByteReader, memory: Allocator): Message {
  switch (code) {
    case KIND['request-vote']: {
      const last = { lastLogIndex: readIndex(reader), lastLogTerm: readTerm(reader) };
      return { kind: 'request-vote', term, ...last, reason: reader.boolean() ? 'transfer' : 'timeout' };
    }
    case KIND['request-vote-response']: {
      const granted = reader.boolean();
      skipLegacyStatus(reader);
      return { kind: 'request-vote-response', term, granted };
    }
    case KIND['pre-vote']:
      return {
        kind: 'pre-vote',
        term,
        nextTerm: readTerm(reader),
        lastLogIndex: readIndex(reader),
        lastLogTerm: readTerm(reader),
      };
    case KIND['pre-vote-response']: {
      const answer = { nextTerm: readTerm(reader), granted: reader.boolean() };
      skipLegacyStatus(reader);
      return { kind: 'pre-vote-response', term, ...answer };
    }
    case KIND['append-entries']:
      return readAppendEntries(term, reader, memory);
    case KIND['append-entries-accepted']: {
      const matchIndex = readIndex(reader);
      skipLegacyStatus(reader);
      return { kind: 'append-entries-accepted', term, matchIndex };
    }
    case KIND['append-entries-rejected']:
      return {
        kind: 'append-entries-rejected',
        term,
        prevLogIndex: readIndex(reader),
        conflictTerm: readTerm(reader),
        conflictIndex: readIndex(reader),
      };
    case KIND.heartbeat:
      return { kind: 'heartbeat', term, commitIndex: readIndex(reader), readSeq: reader.u64() };
    case KIND['heartbeat-response']:
      return { kind: 'heartbeat-response', term, readSeq: reader.u64() };
    case KIND['read-index-request']:
      return { kind: 'read-index-request', term, id: reader.u64() };
    case KIND['read-index-response']: {
      const id = reader.u64();
      return {
        kind: 'read-index-response',
        term,
        id,
        readIndex: reader.boolean() ? readIndex(reader) : null,
      };
    }
    case KIND['timeout-now']:
      return { kind: 'timeout-now', term };
    default:
      throw new CodecError(`a message of an unknown kind, ${code}`);
  }
}

function readAppendEntries(term: Term, reader: ByteReader, memory: Allocator): AppendEntries {
  const prevLogIndex = readIndex(reader);
  const prevLogTerm = readTerm(reader);
  const leaderCommit = readIndex(reader);
  const count = reader.u32();
  if (count * ENTRY_HEADER_BYTES > reader.remaining) {
    throw new CodecError(`${count} entries cannot be in ${reader.remaining} bytes`);
  }

  // Copy all entries out of the frame at once. Each must then follow the one before, in index and term.
  const bytes = memory.copy(reader.raw(reader.remaining));
  const entries: Entry[] = [];
  let offset = 0;
  let previous: { readonly index: number; readonly term: number } = {
    index: prevLogIndex,
    term: prevLogTerm,
  };
  for (let i = 0; i < count; i += 1) {
    const entry = decodeEntry(bytes, offset);
    if (entry.index !== previous.index + 1)
      throw new CodecError(`entry ${entry.index} is sent to follow ${previous.index}`);
    if (entry.term < previous.term || entry.term > term) {
      throw new CodecError(
        `entry ${entry.index} has term ${entry.term}; from ${previous.term} to ${term} is possible here`,
      );
    }

    // The caller may reuse its own `memory`, so entries other than commands, which stay referenced for long,
    // are copied out of it. The default memory, `receivedEntries`, is never reused.
    const needsNoCopy = entry.kind === 'commands' || memory === receivedEntries;
    entries.push(needsNoCopy ? entry : decodeEntry(receivedEntries.copy(entry.bytes), 0));
    offset += entry.bytes.byteLength;
    previous = entry;
  }

  if (offset !== bytes.byteLength)
    throw new CodecError(`${bytes.byteLength - offset} bytes too many after the last entry`);
  return { kind: 'append-entries', term, prevLogIndex, prevLogTerm, entries, leaderCommit };
}

/**
 * Writes a status byte that the format requires, where 1 means a trusted disk. It is always 1, because a node
 * with an untrusted disk has a new folder ID and is not a member.
 */
function writeLegacyStatus(writer: ByteWriter): ByteWriter {
  return writer.u8(1);
}

function skipLegacyStatus(reader: ByteReader): void {
  reader.boolean();
}

function readTerm(reader: ByteReader): Term {
  return term(reader.u64());
}

function readIndex(reader: ByteReader): LogIndex {
  return logIndex(reader.u64());
}

function totalBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.bytes.byteLength;
  return bytes;
}
