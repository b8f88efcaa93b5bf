/*
 * The frames that nodes send each other. A frame is one tag byte and a body. This file has three parts: the
 * frame types and their encoding, the two frames of a snapshot transfer, and the `Outbox`, which batches and
 * merges outgoing frames.
 */

import type { Allocator } from '../../base/memory.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { ByteReader, ByteWriter, CodecError } from '../codec/bytes.ts';
import {
  decodeMessage,
  isAppendEntries,
  maxMessageBytes,
  writeMessage,
} from '../codec/entries-and-messages.ts';
import type { Message } from '../core/messages.ts';
import { checkCommandBatch, type BatchFormats, type CommandBatch } from './command-batch.ts';
import { decodeIncarnation, encodeIncarnation, type IncarnationPayload } from './incarnation-payload.ts';
import { DEFAULT_SUPPORTED_VERSIONS } from './versions.ts';
import { term, type Term } from '../core/ids.ts';
import type { SnapshotFileId } from '../storage/stores.ts';
import type { PeerNetwork } from './peers.ts';

/**
 * A message between two nodes. `raft` carries the algorithm's own messages, and the rest serve the layer
 * around it.
 */
export type Frame =
  | { readonly kind: 'raft'; readonly message: Message }
  /** A follower forwards its commands to the leader. */
  | { readonly kind: 'commands'; readonly batch: CommandBatch }
  /** A node's request to start or end an incarnation, which is one run of its process. */
  | { readonly kind: 'incarnation'; readonly payload: IncarnationPayload }
  | { readonly kind: 'refusal'; readonly refusal: Refusal }
  /** The first entry of a new cluster's log, for a node whose folder is empty and named in it. */
  | { readonly kind: 'first-entry'; readonly entry: Uint8Array }
  /** The cluster's ID and members, for a node that has an empty folder or was removed. */
  | { readonly kind: 'cluster'; readonly report: MembershipReport }
  | { readonly kind: 'snapshot-chunk'; readonly chunk: SnapshotChunk }
  | { readonly kind: 'snapshot-progress'; readonly progress: SnapshotProgress }
  /** Whether the sender's disk is full. `room` means disk space here, not a chat room. */
  | { readonly kind: 'room'; readonly room: DiskSpaceStatus };

/**
 * A membership with the sender's commit index. Of two reports, the one with the higher index is the newer.
 */
export interface MembershipReport {
  /** The sender's commit index. */
  readonly commitIndex: number;
  /** A `members` payload. */
  readonly members: Uint8Array;
}

/**
 * Whether a node has disk space. `short` means that the disk is full. The public API calls this type `Room`.
 */
export type DiskSpaceStatus = 'short' | 'enough';

/**
 * Why a leader refused commands.
 * - `gap`: earlier commands are missing.
 * - `too-much-uncommitted`: commands are not being committed fast enough.
 * - `no-room`: its disk is full.
 * - `not-leader`: it is no longer the leader, is transferring leadership, or is not ready yet.
 */
export type RefusalReason = (typeof REFUSAL_REASONS)[number];

/** A leader's refusal of a node's commands. */
export interface Refusal {
  readonly reason: RefusalReason;
  readonly incarnation: number;
  /** For `gap`, the first sequence number that the leader lacks. Meaningless for other reasons. */
  readonly expected: number;
}

const TAGS = {
  raft: 1,
  commands: 2,
  incarnation: 3,
  refusal: 4,
  'first-entry': 5,
  cluster: 6,
  'snapshot-chunk': 7,
  'snapshot-progress': 8,
  room: 9,
} as const;
/** A reason's position in this list is its code on the wire. */
const REFUSAL_REASONS = ['gap', 'too-much-uncommitted', 'not-leader', 'no-room'] as const;
const DISK_SPACE_STATUSES: readonly DiskSpaceStatus[] = ['enough', 'short'];

/** 1 byte for the reason, 4 for the incarnation, and 8 for the expected sequence number. */
const REFUSAL_BYTES = 13;

function tagged(tag: number, body: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafeSlow(1 + body.length);
  frame[0] = tag;
  frame.set(body, 1);
  return frame;
}

export function encodeFrame(frame: Frame): Uint8Array {
  switch (frame.kind) {
    case 'raft': {
      // The message is written directly after its tag, which saves copying its entries again.
      const writer = new ByteWriter(1 + maxMessageBytes(frame.message)).u8(TAGS.raft);
      return writeMessage(writer, frame.message).finish();
    }
    case 'commands':
      return tagged(TAGS.commands, frame.batch.payload);
    case 'incarnation':
      return tagged(TAGS.incarnation, encodeIncarnation(frame.payload));
    case 'refusal':
      return tagged(TAGS.refusal, encodeRefusal(frame.refusal));
    case 'first-entry':
      return tagged(TAGS['first-entry'], frame.entry);
    case 'cluster':
      return tagged(TAGS.cluster, encodeMembershipReport(frame.report));
    case 'snapshot-chunk':
      return tagged(TAGS['snapshot-chunk'], encodeSnapshotChunk(frame.chunk));
    case 'snapshot-progress':
      return tagged(TAGS['snapshot-progress'], encodeSnapshotProgress(frame.progress));
    case 'room':
      return tagged(TAGS.room, Uint8Array.of(DISK_SPACE_STATUSES.indexOf(frame.room)));
    default:
      return frame satisfies never;
  }
}

/**
 * Whether an encoded frame may be sent ahead of queued ones. True for all Raft messages except AppendEntries,
 * because they are short and independent of earlier ones. Byte 0 is the frame's tag, and byte 1 the kind of
 * the Raft message.
 */
export const mayOvertake = (frame: Uint8Array): boolean =>
  frame[0] === TAGS.raft && !isAppendEntries(frame[1]);

/** Whether an encoded frame is of a kind that holds its sender's cluster ID. */
export const namesCluster = (frame: Uint8Array): boolean =>
  frame[0] === TAGS['first-entry'] || frame[0] === TAGS.cluster;

/** Layout: reason u8, incarnation u32, expected u64. */
function encodeRefusal({ reason, incarnation, expected }: Refusal): Uint8Array {
  const body = Buffer.alloc(REFUSAL_BYTES);
  body[0] = REFUSAL_REASONS.indexOf(reason);
  body.writeUInt32LE(incarnation, 1);
  body.writeBigUInt64LE(BigInt(expected), 5);
  return body;
}

function decodeRefusal(body: Uint8Array): Refusal {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);

  // An empty body, like an unknown code, finds no reason.
  const reason = REFUSAL_REASONS[bytes[0] ?? -1];
  if (bytes.length !== REFUSAL_BYTES || reason === undefined)
    throw new CodecError('a refusal has the wrong length or reason');
  return { reason, incarnation: bytes.readUInt32LE(1), expected: new ByteReader(body.subarray(5)).u64() };
}

/** Layout: commit index u64, then the `members` payload. */
function encodeMembershipReport({ commitIndex, members }: MembershipReport): Uint8Array {
  return new ByteWriter(8 + members.length).u64(commitIndex).raw(members).finish();
}

function decodeMembershipReport(body: Uint8Array): MembershipReport {
  const reader = new ByteReader(body);
  return { commitIndex: reader.u64(), members: reader.raw(reader.remaining) };
}

function decodeDiskSpace(body: Uint8Array): DiskSpaceStatus {
  const status = body.length === 1 ? DISK_SPACE_STATUSES[body[0] ?? -1] : undefined;
  if (status === undefined) throw new CodecError('a disk space frame has an unknown value');
  return status;
}

/**
 * Decodes a frame. If `memory` is given, the log entries of a Raft message are allocated from it. Throws
 * `CodecError`.
 */
export function decodeFrame(
  bytes: Uint8Array,
  batches: BatchFormats = DEFAULT_SUPPORTED_VERSIONS.batches,
  memory?: Allocator,
): Frame {
  const body = bytes.subarray(1);
  switch (bytes[0]) {
    case TAGS.raft:
      return { kind: 'raft', message: decodeMessage(body, memory) };
    case TAGS.commands:
      return { kind: 'commands', batch: batches.decode(body) };
    case TAGS.incarnation:
      return { kind: 'incarnation', payload: decodeIncarnation(body) };
    case TAGS.refusal:
      return { kind: 'refusal', refusal: decodeRefusal(body) };
    case TAGS['first-entry']:
      return { kind: 'first-entry', entry: body };
    case TAGS.cluster:
      return { kind: 'cluster', report: decodeMembershipReport(body) };
    case TAGS['snapshot-chunk']:
      return { kind: 'snapshot-chunk', chunk: decodeSnapshotChunk(body) };
    case TAGS['snapshot-progress']:
      return { kind: 'snapshot-progress', progress: decodeSnapshotProgress(body) };
    case TAGS.room:
      return { kind: 'room', room: decodeDiskSpace(body) };
    default:
      throw new CodecError(`a peer frame has the unknown kind ${bytes[0]}`);
  }
}

/**
 * Decodes a peer's frame. Validates payloads that become entries, because a bad entry would stop every node
 * at every start. Throws `CodecError`, also if the payload names another node as its sender.
 */
export function decodePeerFrame(
  from: NodeId,
  bytes: Uint8Array,
  batches: BatchFormats = DEFAULT_SUPPORTED_VERSIONS.batches,
  memory?: Allocator,
): Frame {
  const frame = decodeFrame(bytes, batches, memory);
  if (frame.kind === 'commands') checkCommandBatch(frame.batch);

  const sender = senderOf(frame) ?? from;
  if (sender !== from) throw new CodecError(`a frame from ${from} claims to be from ${sender}`);
  return frame;
}

/** The node that a frame's payload names as its sender, or null if it names none. */
function senderOf(frame: Frame): NodeId | null {
  if (frame.kind === 'commands') return frame.batch.node;
  return frame.kind === 'incarnation' ? frame.payload.node : null;
}

/**
 * A part of a leader's snapshot, sent to a follower (InstallSnapshot RPC, Figure 13). The last chunk ends at
 * `file.bytes`.
 */
export interface SnapshotChunk {
  /** The leader's term. */
  readonly term: Term;
  readonly file: SnapshotFileId;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/**
 * A follower's acknowledgement of the first `received` bytes of a file. If that is all of them, the file is
 * complete and durable.
 */
export interface SnapshotProgress {
  /** The follower's term, for a leader that has been deposed (Figure 13, rule 1). */
  readonly term: Term;
  readonly file: SnapshotFileId;
  readonly received: number;
}

export const MAX_CHUNK_BYTES = 64 * 1024;

export function encodeSnapshotChunk({ term, file, offset, bytes }: SnapshotChunk): Uint8Array {
  // The other fields take 48 bytes: term 8, file ID 28, offset 8, and the chunk's length 4.
  const writer = new ByteWriter(bytes.length + 48).u64(term);
  return writeFileId(writer, file).u64(offset).bytes(bytes).finish();
}

/** Throws `CodecError`. The chunk's bytes are a view of `body`, not a copy. */
export function decodeSnapshotChunk(body: Uint8Array): SnapshotChunk {
  const reader = new ByteReader(body);
  const chunk = {
    term: term(reader.u64()),
    file: readFileId(reader),
    offset: reader.u64(),
    bytes: reader.bytes(MAX_CHUNK_BYTES),
  };
  reader.end();

  if (chunk.bytes.length === 0 || chunk.offset + chunk.bytes.length > chunk.file.bytes)
    throw new CodecError('a snapshot chunk is empty or goes past the end of its file');
  return chunk;
}

export function encodeSnapshotProgress({ term, file, received }: SnapshotProgress): Uint8Array {
  return writeFileId(new ByteWriter().u64(term), file).u64(received).finish();
}

/** Throws `CodecError`. */
export function decodeSnapshotProgress(body: Uint8Array): SnapshotProgress {
  const reader = new ByteReader(body);
  const progress = { term: term(reader.u64()), file: readFileId(reader), received: reader.u64() };
  reader.end();
  if (progress.received > progress.file.bytes) throw new CodecError("a snapshot's progress exceeds its size");
  return progress;
}

export const isSameFile = (a: SnapshotFileId, b: SnapshotFileId): boolean =>
  a.index === b.index && a.term === b.term && a.bytes === b.bytes && a.checksum === b.checksum;

const writeFileId = (writer: ByteWriter, { index, term, bytes, checksum }: SnapshotFileId): ByteWriter =>
  writer.u64(index).u64(term).u64(bytes).u32(checksum);

function readFileId(reader: ByteReader): SnapshotFileId {
  return { index: reader.u64(), term: reader.u64(), bytes: reader.u64(), checksum: reader.u32() };
}

type Heartbeat = Extract<Message, { kind: 'heartbeat' }>;
type AppendEntries = Extract<Message, { kind: 'append-entries' }>;

/**
 * Collects the frames of a turn (one pass over the queued inputs) for each peer, to send them with one write.
 *
 * A heartbeat whose only news is its commit index is *held back*, because most peers do not need it urgently.
 * It waits until another frame is queued for that peer, until the next tick, or until `release`.
 */
export class Outbox {
  readonly #frames = new Map<NodeId, Frame[]>();
  /** The newest heartbeat that each peer was sent. */
  readonly #lastHeartbeats = new Map<NodeId, Heartbeat>();
  /** The AppendEntries that was encoded last in this turn, whose bytes the next follower may need too. */
  #encoded: { readonly message: AppendEntries; readonly bytes: Uint8Array } | null = null;
  /** What the next `flush` sends. It is `everything` only in a turn with a tick. */
  #nextFlush: 'everything' | 'all-but-held-back' = 'all-but-held-back';

  add(to: NodeId, frame: Frame): void {
    const frames = this.#frames.get(to);
    if (frames === undefined) {
      this.#frames.set(to, [frame]);
      return;
    }

    if (this.#replacesLast(to, frames, frame)) frames[frames.length - 1] = frame;
    else frames.push(frame);
  }

  /** Whether `frame` is a Raft message that makes the last of the queued `frames` redundant. */
  #replacesLast(to: NodeId, frames: readonly Frame[], frame: Frame): boolean {
    const last = frames.at(-1);
    if (last?.kind !== 'raft' || frame.kind !== 'raft') return false;
    if (supersedes(frame.message, last.message)) return true;

    // A held-back heartbeat only delivers a commit index, which an AppendEntries can do as well.
    return this.#isHeldBack(to, frames) && carriesCommit(frame.message, last.message);
  }

  /** Makes the next flush include the held-back frames. */
  tick(): void {
    this.#nextFlush = 'everything';
  }

  /** True if frames wait for another frame or for the next tick. */
  get hasHeldBack(): boolean {
    return this.#frames.size > 0;
  }

  /** Sends all but what is held back. */
  flush(network: PeerNetwork): void {
    for (const [to, frames] of this.#frames)
      if (!this.#isHeldBack(to, frames)) this.#send(network, to, frames);
    this.#nextFlush = 'all-but-held-back';
    this.#encoded = null;
  }

  /** Sends the frames held back for this peer, because it is waiting for them. */
  release(network: PeerNetwork, to: NodeId): void {
    const frames = this.#frames.get(to);
    if (frames !== undefined) this.#send(network, to, frames);
  }

  /**
   * Sends the last heartbeat of this term again, at once. To Raft this is a duplicate made by the network.
   */
  repeatHeartbeats(network: PeerNetwork, currentTerm: Term): void {
    for (const [to, message] of this.#lastHeartbeats)
      if (message.term === currentTerm) network.send(to, [encodeFrame({ kind: 'raft', message })]);
  }

  /** Drops the frames queued for this peer. */
  forget(peer: NodeId): void {
    this.#frames.delete(peer);
    this.#lastHeartbeats.delete(peer);
  }

  #send(network: PeerNetwork, to: NodeId, frames: readonly Frame[]): void {
    this.#frames.delete(to);
    for (const frame of frames) {
      if (frame.kind === 'raft' && frame.message.kind === 'heartbeat')
        this.#lastHeartbeats.set(to, frame.message);
    }

    network.send(
      to,
      frames.map((frame) => this.#encode(frame)),
    );
  }

  /** Encodes a frame. Followers at the same position share one encoding of an AppendEntries. */
  #encode(frame: Frame): Uint8Array {
    if (frame.kind !== 'raft' || frame.message.kind !== 'append-entries') return encodeFrame(frame);

    const { message } = frame;
    if (this.#encoded === null || !isSameAppend(message, this.#encoded.message))
      this.#encoded = { message, bytes: encodeFrame(frame) };
    return this.#encoded.bytes;
  }

  /**
   * Whether these frames wait for the next frame or tick.
   *
   * Nothing is held back in a turn with a tick, because that turn's heartbeat checks that the peer is alive.
   * If it were held back, an AppendEntries could replace it. The peer answers a heartbeat at once, but an
   * AppendEntries only after writing to its disk.
   */
  #isHeldBack(to: NodeId, frames: readonly Frame[]): boolean {
    return this.#nextFlush === 'all-but-held-back' && this.#isCommitOnlyHeartbeat(to, frames);
  }

  /**
   * Whether the only queued frame is a heartbeat that differs from the last one at most in its commit index.
   * A leader raises `readSeq` to confirm its leadership for a read, so a heartbeat with a new one is urgent.
   */
  #isCommitOnlyHeartbeat(to: NodeId, [first, second]: readonly Frame[]): boolean {
    if (second !== undefined || first?.kind !== 'raft' || first.message.kind !== 'heartbeat') return false;

    const lastSent = this.#lastHeartbeats.get(to);
    return lastSent?.term === first.message.term && lastSent.readSeq === first.message.readSeq;
  }
}

/** A newer heartbeat, or an acceptance with a higher match index, makes the earlier one redundant. */
function supersedes(newer: Message, older: Message): boolean {
  if (newer.term !== older.term) return false;
  if (newer.kind === 'heartbeat' && older.kind === 'heartbeat') {
    return newer.readSeq >= older.readSeq && newer.commitIndex >= older.commitIndex;
  }
  return (
    newer.kind === 'append-entries-accepted' &&
    older.kind === 'append-entries-accepted' &&
    newer.matchIndex >= older.matchIndex
  );
}

/**
 * Whether two messages are equal. All entries of a term come from one log, so comparing the first entry and
 * the count is enough.
 */
function isSameAppend(one: AppendEntries, other: AppendEntries): boolean {
  return (
    one.term === other.term &&
    one.prevLogIndex === other.prevLogIndex &&
    one.prevLogTerm === other.prevLogTerm &&
    one.leaderCommit === other.leaderCommit &&
    one.entries.length === other.entries.length &&
    one.entries[0] === other.entries[0]
  );
}

/**
 * Whether `newer` is an AppendEntries that lets the follower commit at least as far as the heartbeat `older`
 * would. It must start after the heartbeat's commit index, and carry a commit index that is no lower.
 */
function carriesCommit(newer: Message, older: Message): boolean {
  return (
    newer.kind === 'append-entries' &&
    older.kind === 'heartbeat' &&
    newer.term === older.term &&
    newer.prevLogIndex >= older.commitIndex &&
    newer.leaderCommit >= older.commitIndex
  );
}
