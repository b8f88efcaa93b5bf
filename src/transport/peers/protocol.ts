/*
 * The wire format between nodes. Everything is sent in length-prefixed *frames*.
 * - An *opening* is the first frame in each direction, in JSON. It is usually a *greeting*, which identifies
 *   the node. It may also be a refusal, or start a *heartbeat connection*, on which short frames overtake a
 *   backlog.
 * - A *receipt* is a frame with which the accepting node shows that it is still reading.
 *
 * The timeouts of a connection are at the end of the file.
 */

import { nodeId, type NodeId } from '../../base/ordered-log.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import type { Greeting, VersionRange } from '../../raft/driver/peers.ts';

/** Bytes of the length in front of every frame: a u32, little-endian. */
const HEADER_BYTES = 4;

interface FrameLimits {
  /** The limit for the first frame. It is small, because the sender is not identified yet. */
  readonly firstFrameBytes: number;
  readonly frameBytes: number;
}

type ParseResult =
  | { readonly kind: 'frames'; readonly frames: readonly Uint8Array[] }
  /** The stream is invalid, and every later push returns this too. `why` is for the log. */
  | { readonly kind: 'broken'; readonly why: string };

/**
 * Splits a byte stream into length-prefixed frames, however it was chunked. Does no I/O. It buffers at most
 * one unfinished frame, and only the bytes that have arrived, so a length prefix alone allocates nothing.
 */
export class FrameParser {
  readonly #frameBytes: number;
  /** The limit for the frame being read: `firstFrameBytes` at first, and `#frameBytes` from then on. */
  #maxBytes: number;
  readonly #header = new Uint8Array(HEADER_BYTES);
  #headerFilled = 0;
  /** The content of the frame being read that came with earlier chunks. */
  #parts: Uint8Array[] = [];
  /** Bytes of the frame being read that have not arrived; 0 while its header is being read. */
  #missingBytes = 0;
  #broken: ParseResult | null = null;

  constructor(limits: FrameLimits) {
    this.#maxBytes = limits.firstFrameBytes;
    this.#frameBytes = limits.frameBytes;
  }

  /** Whether a frame's header has arrived, but not yet all of its content. */
  get isMidFrame(): boolean {
    return this.#missingBytes > 0;
  }

  /** Returns all frames that this chunk completes, in order. They may be views into the chunk. */
  push(chunk: Uint8Array): ParseResult {
    const frames: Uint8Array[] = [];
    let offset = 0;
    while (offset < chunk.length && this.#broken === null) {
      if (this.#missingBytes === 0) {
        this.#pushHeaderByte(chunk[offset] ?? 0);
        offset += 1;
        continue;
      }

      const part = chunk.subarray(offset, offset + this.#missingBytes);
      offset += part.length;
      const frame = this.#pushPart(part);
      if (frame !== null) frames.push(frame);
    }
    return this.#broken ?? { kind: 'frames', frames };
  }

  #pushHeaderByte(byte: number): void {
    this.#header[this.#headerFilled] = byte;
    this.#headerFilled += 1;
    if (this.#headerFilled < HEADER_BYTES) return;

    this.#headerFilled = 0;
    const length = new DataView(this.#header.buffer).getUint32(0, true);
    if (length === 0) this.#broken = { kind: 'broken', why: 'an empty frame' };
    else if (length > this.#maxBytes) {
      this.#broken = { kind: 'broken', why: `a frame of ${length} bytes, longer than ${this.#maxBytes}` };
    } else this.#missingBytes = length;
  }

  /** Adds bytes to the current frame. Returns the frame if it is complete. */
  #pushPart(part: Uint8Array): Uint8Array | null {
    this.#missingBytes -= part.length;
    if (this.#missingBytes > 0) {
      this.#parts.push(part);
      return null;
    }

    const frame = this.#parts.length === 0 ? part : Buffer.concat([...this.#parts, part]);
    this.#parts = [];
    this.#maxBytes = this.#frameBytes;
    return frame;
  }
}

/** Frames up to this total size are copied into one buffer. Above it, the copy costs more than it saves. */
const MAX_COPIED_BYTES = 16 * 1024;

/** Bytes that these frames take on the wire. */
export function wireBytes(frames: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const frame of frames) bytes += HEADER_BYTES + frame.length;
  return bytes;
}

/**
 * Encodes frames as a list of buffers for one write. Small frames are joined, and large ones are not copied.
 */
export function wirePieces(frames: readonly Uint8Array[]): readonly Uint8Array[] {
  if (wireBytes(frames) <= MAX_COPIED_BYTES) return [encodeFrames(frames)];
  return frames.flatMap((frame) => {
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32LE(frame.length, 0);
    return [header, frame];
  });
}

/** Encodes frames, each with its length prefix, into one buffer. */
export function encodeFrames(frames: readonly Uint8Array[]): Uint8Array {
  const wire = Buffer.allocUnsafe(wireBytes(frames));
  let offset = 0;
  for (const frame of frames) {
    wire.writeUInt32LE(frame.length, offset);
    wire.set(frame, offset + HEADER_BYTES);
    offset += HEADER_BYTES + frame.length;
  }
  return wire;
}

/** The longest greeting or refusal, in bytes of JSON. */
export const MAX_GREETING_BYTES = 4_096;

/** The first frame in each direction. The dialling node sends its own first. */
type Opening =
  | {
      readonly kind: 'greeting';
      readonly greeting: Greeting;
      /**
       * The sender's clock. It counts only in the answer to a greeting, because only the dialling node can
       * tell how long a greeting was under way.
       */
      readonly clockMs?: number | undefined;
      /** Only in the accepting node's greeting. It accepts a heartbeat connection with this token. */
      readonly heartbeatToken?: string | undefined;
    }
  | HeartbeatOpening
  /** Sent instead of a greeting, before the connection is closed. */
  | { readonly kind: 'refusal'; readonly why: string };

/**
 * Sent instead of a greeting, to attach a heartbeat connection to the main connection that received the
 * token. It gets no response.
 */
export interface HeartbeatOpening {
  readonly kind: 'heartbeats';
  readonly from: NodeId;
  readonly token: string;
}

/** 1 to 64 visible ASCII characters. */
const NAME = /^[\x21-\x7e]{1,64}$/;
const HEX_32 = /^[0-9a-f]{32}$/;
/** 1 to 300 characters, none of them a control character. */
const ADDRESS = /^\P{C}{1,300}$/u;
const HIGHEST_VERSION = 1_000_000;
/** The longest refusal that is accepted. This node cuts its own to half of that. */
const MAX_REFUSAL_CHARACTERS = 2_000;

const decoder = new TextDecoder('utf-8', { fatal: true });
const encoder = new TextEncoder();

/** Encodes an opening as the content of one frame. */
export function encodeOpening(opening: Opening): Uint8Array {
  switch (opening.kind) {
    case 'greeting': {
      const { greeting, clockMs, heartbeatToken } = opening;
      return encoder.encode(JSON.stringify({ conclave: 'greeting', ...greeting, clockMs, heartbeatToken }));
    }
    case 'heartbeats':
      return encoder.encode(
        JSON.stringify({ conclave: 'heartbeats', from: opening.from, token: opening.token }),
      );
    case 'refusal':
      return encoder.encode(JSON.stringify({ conclave: 'refusal', why: opening.why.slice(0, 1_000) }));
    default:
      return opening satisfies never;
  }
}

/** Whether this name is valid in a greeting. */
export const isPeerName = (name: unknown): name is string => typeof name === 'string' && NAME.test(name);

/** Decodes an opening frame. Returns null if it is invalid, which means that the sender is not a node. */
export function decodeOpening(frame: Uint8Array): Opening | null {
  const fields = fieldsOf(unlessFailed((): unknown => JSON.parse(decoder.decode(frame))));
  switch (fields['conclave']) {
    case 'greeting': {
      const greeting = parseGreeting(fields);
      if (greeting === null) return null;

      // Nothing depends on the clock, so an invalid value is treated as absent.
      const { clockMs, heartbeatToken } = fields;
      return {
        kind: 'greeting',
        greeting,
        clockMs: isClock(clockMs) ? clockMs : undefined,
        heartbeatToken: isHex32(heartbeatToken) ? heartbeatToken : undefined,
      };
    }

    case 'heartbeats': {
      const { from, token } = fields;
      return isPeerName(from) && isHex32(token) ? { kind: 'heartbeats', from: nodeId(from), token } : null;
    }

    case 'refusal': {
      const { why } = fields;
      if (typeof why !== 'string' || why.length > MAX_REFUSAL_CHARACTERS) return null;
      return { kind: 'refusal', why: printable(why) };
    }

    default:
      return null;
  }
}

/** Ignores unknown fields, because a later version may add some and must still get a proper refusal. */
function parseGreeting(fields: Fields): Greeting | null {
  const { from, to, folderId, clusterId, address } = fields;
  // `versions` are those of the peer protocol, and `reads` those of the log and snapshot formats.
  const versions = parseVersionRange(fields['versions']);
  const reads = parseVersionRange(fields['reads']);

  if (versions === null || reads === null || !isPeerName(from) || !isPeerName(to)) return null;
  if (!isHex32(folderId)) return null;
  if (clusterId !== null && !isHex32(clusterId)) return null;
  if (address !== null && !isAddress(address)) return null;

  // The other fields are optional, so that a node that is too old gets a proper refusal. An invalid one
  // counts as absent.
  return {
    versions,
    reads,
    behaviour: isVersion(fields['behaviour']) ? fields['behaviour'] : undefined,
    from: nodeId(from),
    to: nodeId(to),
    folderId,
    formerFolderIds: [],
    process: isHex32(fields['process']) ? fields['process'] : undefined,
    clusterId,
    address,
    client: parseAddress(fields['client']),
    http: parseAddress(fields['http']),
    timings: typeof fields['timings'] === 'string' ? printable(fields['timings']) : undefined,
    listedAt: Number.isSafeInteger(fields['listedAt']) ? Number(fields['listedAt']) : undefined,
  };
}

/** Reads an optional address. */
const parseAddress = (value: unknown): string | undefined =>
  value === '' || isAddress(value) ? value : undefined;

const isAddress = (value: unknown): value is string => typeof value === 'string' && ADDRESS.test(value);

function parseVersionRange(value: unknown): VersionRange | null {
  const { lowest, highest } = fieldsOf(value);
  return isVersion(lowest) && isVersion(highest) ? { lowest, highest } : null;
}

type Fields = Readonly<Record<string, unknown>>;

/** Returns an empty object if `value` is not an object. */
const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};

const isHex32 = (value: unknown): value is string => typeof value === 'string' && HEX_32.test(value);

const isVersion = (value: unknown): value is number =>
  Number.isInteger(value) && (value as number) >= 1 && (value as number) <= HIGHEST_VERSION;

/** Replaces control characters, including newlines, because text from an unknown sender goes into the log. */
function printable(text: string): string {
  return text.replace(/\p{C}/gu, '?');
}

type Admission = { readonly kind: 'admitted' } | { readonly kind: 'refused'; readonly why: string };

interface ExpectedGreeting {
  readonly self: NodeId;
  /**
   * The peer that was dialled; null for incoming connections, where the listener decides whether the peer
   * belongs here.
   */
  readonly from: NodeId | null;
  /** Which versions of the peer protocol this node speaks. */
  readonly versions: VersionRange;
}

/** Checks a greeting before the listener sees it: it must name the right two nodes, and share a version. */
export function checkGreeting(greeting: Greeting, { self, from, versions }: ExpectedGreeting): Admission {
  if (greeting.to !== self) {
    return refused(
      `this is node "${self}", not "${greeting.to}"; compare the peer addresses in the configurations`,
    );
  }
  if (greeting.from === self) {
    return refused(`this is node "${self}" itself; every node needs its own id`);
  }
  if (from !== null && greeting.from !== from) {
    return refused(
      `expected node "${from}" here, but found "${greeting.from}"; compare the peer addresses in the configurations`,
    );
  }

  const theirs = greeting.versions;
  const sharesNoVersion = theirs.lowest > versions.highest || theirs.highest < versions.lowest;
  if (sharesNoVersion) {
    return refused(
      `"${greeting.from}" speaks peer protocol ${formatRange(theirs)} and "${self}" ${formatRange(versions)}; upgrade the older node`,
    );
  }

  return { kind: 'admitted' };
}

function refused(why: string): Admission {
  return { kind: 'refused', why };
}

function formatRange(versions: VersionRange): string {
  return versions.lowest === versions.highest
    ? `${versions.lowest}`
    : `${versions.lowest} to ${versions.highest}`;
}

/**
 * The first byte of a receipt, a frame that the accepting node sends to show that it is reading. Its clock
 * may follow. The first release ignores the content.
 */
const RECEIPT_KIND = 1;
const CLOCK_BYTES = 8;

/** Encodes a receipt with its length prefix. Filling the buffer with `RECEIPT_KIND` sets the first byte. */
export function encodeReceipt(clockMs: number | undefined): Uint8Array {
  const frame = Buffer.alloc(clockMs === undefined ? 1 : 1 + CLOCK_BYTES, RECEIPT_KIND);
  if (clockMs !== undefined) frame.writeDoubleLE(clockMs, 1);
  return encodeFrames([frame]);
}

/** Returns the sender's clock from a receipt, or undefined if it has none. */
export function clockIn(frame: Uint8Array): number | undefined {
  if (frame.length !== 1 + CLOCK_BYTES || frame[0] !== RECEIPT_KIND) return undefined;
  const clockMs = Buffer.from(frame).readDoubleLE(1);
  return isClock(clockMs) ? clockMs : undefined;
}

/** Whether the value is a time between 1970 and the maximum of `Date`. */
const isClock = (value: unknown): value is number =>
  typeof value === 'number' && value >= 0 && value <= 8.64e15;

/** All in milliseconds. */
export interface PeerTimeouts {
  /** The timeout for connecting, and again for the greeting that follows. */
  readonly openingMs: number;
  /** How long a peer may leave sent data unread before its connection is closed and redialled. */
  readonly unreadMs: number;
  /** The shortest interval between receipts from the receiving end. */
  readonly receiptMs: number;
  /** The longest interval between receipts, which carry the clock. Default: ten seconds. */
  readonly clockMs?: number;
  /**
   * How long the main connection may deliver no bytes before its heartbeat connection is ignored. Default:
   * half a second.
   */
  readonly stalledMs?: number;
}

export const PEER_TIMEOUTS: PeerTimeouts = { openingMs: 1_500, unreadMs: 2_000, receiptMs: 750 };

/**
 * The kernel probes a connection that has been idle for this long. Followers send each other no frames, so
 * no missing receipt would show that one of them has lost power.
 */
export const KEEP_ALIVE_AFTER_MS = 10_000;
