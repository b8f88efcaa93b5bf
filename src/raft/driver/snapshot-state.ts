/*
 * Converts between the replicated state and a snapshot, which is a sequence of byte chunks called *pieces*.
 * - `SnapshotTaker` writes a snapshot, and `SnapshotLoader` loads one. Both work in *turns*, which are short
 *   units of work on the event loop.
 * - The *head* (`SnapshotHead`) is stored in the first pieces, before those of the state machine.
 * - `storedPieces` and `PieceJoiner` split and rejoin pieces that are too large to store.
 */

import { fixedSize } from '../../base/fixed-size.ts';
import { isUint8Array } from 'node:util/types';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import type { SnapshotReader, SnapshotStore, SnapshotWriter, StoredSnapshot } from '../storage/stores.ts';
import type { TurnTime } from './turn-time.ts';
import type { NodeId, StateMachine, StateRestore } from '../../base/ordered-log.ts';
import { CodecError, getU64, putU64, viewOf } from '../codec/bytes.ts';
import { withFailureSite } from './failure-site.ts';
import type { Nonce } from './incarnation-payload.ts';
import { assertReadable, type SupportedVersions, type Versions } from './versions.ts';
import { MAX_PIECE_BYTES } from '../storage/snapshot-file.ts';
import { Sessions, type Session } from './sessions.ts';
import { describeValue } from '../../base/arguments.ts';

/**
 * Bytes of snapshot pieces produced per turn, if time allows. With one piece per turn, the turns would cost
 * more than the pieces.
 */
const writeBytesPerTurn = fixedSize({ usual: 256 * 1024, small: 256 });

/** The replicated state at one moment, as a sequence of pieces. The `SnapshotHead` comes first. */
export interface FrozenReplica {
  readonly meta: SnapshotMeta;
  readonly pieces: Iterator<Uint8Array, undefined>;
}

interface SnapshotTakerParts {
  readonly store: Pick<SnapshotStore, 'write'>;
  readonly time: Pick<TurnTime, 'hasTimeLeft'>;
  readonly nowMs: () => number;
  readonly onTaken: (stored: StoredSnapshot, tookMs: number) => void;
  readonly onFailed: (why: string) => void;
  /** Schedules a turn when the next pieces can be written. */
  readonly schedule: () => void;
}

interface SnapshotInProgress extends FrozenReplica {
  readonly writer: SnapshotWriter;
  readonly startedMs: number;
  /** True while a write or the final close is in progress. */
  busy: boolean;
}

/**
 * Writes a point-in-time snapshot of this node's state while commands continue to be applied. It writes a few
 * pieces at a time and waits for each write, so it blocks neither the turns nor the disk for long.
 */
export class SnapshotTaker {
  readonly #parts: SnapshotTakerParts;
  #current: SnapshotInProgress | null = null;

  constructor(parts: SnapshotTakerParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#current !== null;
  }

  /** Starts a snapshot. If one is already being taken, does nothing and does not call `freeze`. */
  begin(freeze: () => FrozenReplica): void {
    if (this.#current !== null) return;
    this.#catchMachineError(() => {
      const { meta, pieces } = callMachine(freeze);
      const writer = this.#parts.store.write(meta);
      this.#current = { meta, pieces, writer, startedMs: this.#parts.nowMs(), busy: false };
      this.#parts.schedule();
    });
  }

  /** Writes the next pieces, unless a write is in progress. */
  turn(): void {
    const current = this.#current;
    if (current === null || current.busy) return;
    current.busy = true;
    this.#catchMachineError(() => this.#writeNext(current));
  }

  /**
   * Runs `work`, and fails only the snapshot if the state machine throws. The replica can continue, because
   * the log is still complete.
   */
  #catchMachineError(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof MachineError)) throw error;
      this.#fail(error);
    }
  }

  /** Starts one write with the next pieces, or finishes the file if none is left. */
  #writeNext(current: SnapshotInProgress): void {
    const firstPiece = nextPiece(current);
    if (firstPiece === undefined) {
      this.#finish(current);
      return;
    }

    current.writer.add(this.#piecesFrom(firstPiece, current), (error) => {
      current.busy = false;
      const isAbandoned = current !== this.#current;
      if (isAbandoned) return;

      if (error === null) this.#parts.schedule();
      else this.#fail(error);
    });
  }

  /** Discards the snapshot in progress, for example because the leader is sending a newer one. */
  abandon(): void {
    this.#current?.writer.abandon();
    this.#current = null;
  }

  /** Yields `first` and the following pieces, until one write is full or the turn's time is used up. */
  *#piecesFrom(first: Uint8Array, current: SnapshotInProgress): Generator<Uint8Array> {
    let bytes = 0;
    for (let piece: Uint8Array | undefined = first; piece !== undefined; piece = nextPiece(current)) {
      bytes += piece.byteLength;
      yield piece;
      if (bytes >= writeBytesPerTurn() || !this.#parts.time.hasTimeLeft) return;
    }
  }

  #finish(current: SnapshotInProgress): void {
    current.writer.finish((error, stored) => {
      if (current !== this.#current) return;
      this.#current = null;
      if (error !== null) this.#parts.onFailed(error.message);
      else if (stored !== null) this.#parts.onTaken(stored, this.#parts.nowMs() - current.startedMs);
    });
  }

  #fail(error: Error): void {
    this.abandon();
    this.#parts.onFailed(error.message);
  }
}

/** Wraps an exception from the state machine, to distinguish it from a bug in this file. */
class MachineError extends Error {}

function callMachine<T>(call: () => T): T {
  try {
    return call();
  } catch (cause) {
    throw new MachineError(`takeSnapshot threw ${String(cause)}`, { cause });
  }
}

const nextPiece = ({ pieces }: SnapshotInProgress): Uint8Array | undefined =>
  callMachine(() => pieces.next().value);

/** A fully loaded state that is not in use yet. `swap` switches the state machine to it. */
export interface LoadedSnapshot {
  readonly stored: StoredSnapshot;
  readonly head: SnapshotHead;
  readonly tookMs: number;
  readonly swap: () => void;
}

interface SnapshotLoaderParts<Result> {
  readonly store: Pick<SnapshotStore, 'read'>;
  readonly machine: StateMachine<Result>;
  readonly program: SupportedVersions;
  readonly time: Pick<TurnTime, 'hasTimeLeft'>;
  readonly nowMs: () => number;
  /** Schedules a turn when there are pieces to process. */
  readonly schedule: () => void;
}

interface Loading {
  readonly stored: StoredSnapshot;
  readonly reader: SnapshotReader;
  /** Builds the state machine's new state from its pieces. */
  readonly restore: StateRestore;
  readonly startedMs: number;
  readonly headReader: SnapshotHeadReader;
  readonly joiner: PieceJoiner;
  /** Null until `headReader` has read all pieces of the head. */
  head: SnapshotHead | null;
  /** Pieces that wait to be processed. */
  waiting: Uint8Array[];
  /**
   * The result of the next disk read, which runs while the `waiting` pieces are processed. It is null until
   * that read ends. At the end of the file, both `error` and `pieces` are null.
   */
  readAhead: { readonly error: Error | null; readonly pieces: readonly Uint8Array[] | null } | null;
}

/**
 * Loads a stored snapshot a few pieces per turn, so that heartbeats continue. The new state is built beside
 * the current one, and replaces it in one step (Figure 13, rule 8).
 */
export class SnapshotLoader<Result> {
  readonly #parts: SnapshotLoaderParts<Result>;
  #loading: Loading | null = null;

  constructor(parts: SnapshotLoaderParts<Result>) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#loading !== null;
  }

  /** Starts loading. Drops a load in progress, which the newer snapshot supersedes. */
  begin(stored: StoredSnapshot): void {
    this.#loading?.reader.close();

    const loading: Loading = {
      stored,
      reader: this.#parts.store.read(stored),
      restore: whileLoading(stored, () => this.#parts.machine.beginRestore()),
      startedMs: this.#parts.nowMs(),
      headReader: new SnapshotHeadReader(),
      joiner: new PieceJoiner(),
      head: null,
      waiting: [],
      readAhead: null,
    };

    this.#loading = loading;
    this.#readNext(loading);
  }

  /**
   * Processes the next pieces, and returns the snapshot once it is complete. Throws if it cannot be read
   * (`VersionError` if a later release wrote it), and the node must then stop.
   */
  turn(): LoadedSnapshot | null {
    const loading = this.#loading;
    if (loading === null) return null;

    if (loading.waiting.length === 0) {
      // Nothing can be done until the disk has answered.
      if (loading.readAhead === null) return null;
      const { error, pieces } = loading.readAhead;
      if (error !== null) throw error;

      // At the end of the file, the state machine may need some more turns.
      if (pieces === null)
        return whileLoading(loading.stored, () =>
          this.#derive(loading) === 'done' ? this.#finish(loading) : null,
        );

      // Take these pieces, and read the next ones while they are processed.
      loading.readAhead = null;
      loading.waiting = [...pieces];
      this.#readNext(loading);
    }

    whileLoading(loading.stored, () => this.#processPieces(loading));
    if (loading.waiting.length > 0 || loading.readAhead !== null) this.#parts.schedule();
    return null;
  }

  /** Processes at least one piece, and more while the turn has time. */
  #processPieces(loading: Loading): void {
    do {
      const piece = loading.waiting.shift();
      if (piece === undefined) return;

      // The first pieces form the head. The rest go to the state machine, once any split ones are rejoined.
      if (loading.head === null) loading.head = this.#readHead(loading, piece);
      else {
        const whole = loading.joiner.add(piece);
        if (whole !== null) loading.restore.add(whole);
      }
    } while (this.#parts.time.hasTimeLeft);
  }

  /**
   * Runs at least one step of `restore.derive`, and more while the turn has time. That is the work after the
   * last piece, such as building indexes.
   */
  #derive({ head, restore }: Loading): 'more' | 'done' {
    // The file ended within its head, which `#finish` reports.
    if (head === null) return 'done';

    while (restore.derive?.() === 'more') {
      if (this.#parts.time.hasTimeLeft) continue;
      this.#parts.schedule();
      return 'more';
    }
    return 'done';
  }

  /**
   * Parses a piece of the head, and returns the head once it is complete. Checks the versions first, because
   * the state machine could misread a later release's data.
   */
  #readHead({ headReader }: Loading, piece: Uint8Array): SnapshotHead | null {
    const { versions, whole } = headReader.add(piece);
    assertReadable(this.#parts.program, versions);
    return whole;
  }

  #readNext(loading: Loading): void {
    loading.reader.next((error, pieces) => {
      loading.readAhead = { error, pieces };
      if (loading === this.#loading) this.#parts.schedule();
    });
  }

  #finish(loading: Loading): LoadedSnapshot {
    const { stored, head, reader, restore, joiner, startedMs } = loading;
    reader.close();
    joiner.end();
    this.#loading = null;

    if (head === null) throw new CodecError('a snapshot ends before its first pieces do');
    const swap = (): void => whileLoading(stored, () => restore.finish());
    return { stored, head, tookMs: this.#parts.nowMs() - startedMs, swap };
  }
}

/** Runs a step that interprets a snapshot's contents, and records that snapshot as the site of any error. */
function whileLoading<Value>({ meta }: StoredSnapshot, step: () => Value): Value {
  try {
    return step();
  } catch (error) {
    throw withFailureSite(error, { kind: 'snapshot', index: meta.index });
  }
}

/**
 * The replicated state outside the state machine. `versions` are the cluster's versions of the data format
 * (`writes`) and the rules (`behaviour`). `sessions` holds the number of each node's last command. Index,
 * term, cluster time and membership are in `SnapshotMeta`.
 */
export interface SnapshotHead {
  readonly versions: Versions;
  readonly sessions: Sessions;
}

type SessionOfNode = readonly [NodeId, Session];

const HEAD_FORMAT = 1;
/** The most bytes of sessions in one piece, including separators. The margin is for the other fields. */
const MAX_SESSION_BYTES_PER_PIECE = MAX_PIECE_BYTES - 1_024;

/**
 * Encodes the head as JSON pieces, all but the last marked `more`. The head has about 100 bytes for each past
 * or present member, so one piece usually holds all of it.
 */
export function encodeSnapshotHead({ versions, sessions }: SnapshotHead): readonly Uint8Array[] {
  const groups = splitSessions(sessions.entries());
  return groups.map((group, position) => {
    const more = position < groups.length - 1 ? { more: true } : {};
    return Buffer.from(JSON.stringify({ format: HEAD_FORMAT, versions, sessions: group, ...more }), 'utf8');
  });
}

/** Splits the sessions into groups that each fit into one piece. */
function splitSessions(sessions: readonly SessionOfNode[]): readonly (readonly SessionOfNode[])[] {
  const groups: SessionOfNode[][] = [[]];
  let bytes = 0;
  for (const session of sessions) {
    const length = Buffer.byteLength(JSON.stringify(session)) + 1;
    if (bytes + length > MAX_SESSION_BYTES_PER_PIECE) {
      groups.push([]);
      bytes = 0;
    }
    bytes += length;
    groups.at(-1)?.push(session);
  }
  return groups;
}

/** Reads the first pieces of a snapshot until the head is complete. */
export class SnapshotHeadReader {
  readonly #sessions: SessionOfNode[] = [];

  /** Adds the next piece. `whole` is null until the head is complete. Throws `CodecError`. */
  add(piece: Uint8Array): { readonly versions: Versions; readonly whole: SnapshotHead | null } {
    const { writes, behaviour, sessions, more } = decodeHeadPiece(piece);
    this.#sessions.push(...sessions);
    const versions = { writes, behaviour };
    return { versions, whole: more ? null : { versions, sessions: Sessions.of(this.#sessions) } };
  }
}

function decodeHeadPiece(
  piece: Uint8Array,
): Versions & { sessions: readonly SessionOfNode[]; more: boolean } {
  let head: unknown;
  try {
    head = JSON.parse(Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength).toString('utf8'));
  } catch (cause) {
    throw new CodecError('the first piece of a snapshot is not readable', { cause });
  }

  const { format, versions, sessions, more } = (head ?? {}) as Readonly<Record<string, unknown>>;
  if (format !== HEAD_FORMAT)
    throw new CodecError(
      `a snapshot's first piece has format ${String(format)}; this program reads format ${HEAD_FORMAT}`,
    );
  if (!isVersions(versions) || !Array.isArray(sessions) || !sessions.every(isSession))
    throw new CodecError('the first piece of a snapshot lacks its versions or its sessions');

  return { writes: versions.writes, behaviour: versions.behaviour, sessions, more: more === true };
}

/** A session's nonce, which identifies a process, is 8 bytes in hex. */
const NONCE = /^[0-9a-f]{16}$/;

function isVersions(value: unknown): value is Versions {
  const { writes, behaviour } = (value ?? {}) as Readonly<Record<string, unknown>>;
  return isCount(writes) && isCount(behaviour);
}

function isSession(value: unknown): value is SessionOfNode {
  if (!Array.isArray(value) || value.length !== 2 || typeof value[0] !== 'string') return false;
  const { incarnation, nonce, lastSeq } = (value[1] ?? {}) as Readonly<Record<string, unknown>>;
  return isCount(incarnation) && isCount(lastSeq) && isNonce(nonce);
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
const isNonce = (value: unknown): value is Nonce => typeof value === 'string' && NONCE.test(value);

/*
 * A state machine yields pieces of any size, but a stored piece has at most 64 KiB. A larger piece is stored
 * as a header with its length, followed by its parts. A piece that happens to look like such a header is
 * stored that way too. All other pieces are stored unchanged, as in earlier releases.
 */
const SPLIT_MAGIC = new TextEncoder().encode('conclave: parts\n');
/** The header is `SPLIT_MAGIC`, followed by the length of the whole piece as a u64. */
const SPLIT_HEADER_BYTES = SPLIT_MAGIC.byteLength + 8;

const isSplitHeader = (piece: Uint8Array): boolean =>
  piece.byteLength === SPLIT_HEADER_BYTES && SPLIT_MAGIC.every((byte, at) => piece[at] === byte);

/** Converts a state machine's pieces to stored pieces. Throws `TypeError` if one is not a `Uint8Array`. */
export function* storedPieces(pieces: Iterator<Uint8Array, unknown>): Generator<Uint8Array, undefined> {
  for (let next = pieces.next(); next.done !== true; next = pieces.next()) {
    const piece = next.value;
    if (!isUint8Array(piece))
      throw new TypeError(`takeSnapshot must yield Uint8Arrays, not ${describeValue(piece)}`);

    const mustSplit = piece.byteLength > MAX_PIECE_BYTES || isSplitHeader(piece);
    if (!mustSplit) {
      yield piece;
      continue;
    }

    const header = new Uint8Array(SPLIT_HEADER_BYTES);
    header.set(SPLIT_MAGIC);
    putU64(viewOf(header), SPLIT_MAGIC.byteLength, piece.byteLength);
    yield header;
    for (let at = 0; at < piece.byteLength; at += MAX_PIECE_BYTES)
      yield piece.subarray(at, at + MAX_PIECE_BYTES);
  }
  return undefined;
}

/** Reassembles the large pieces that `storedPieces` split. */
export class PieceJoiner {
  #large: { readonly bytes: Uint8Array; filled: number } | null = null;

  /**
   * Adds the next stored piece. Returns a state machine piece, or null if more parts follow. Throws
   * `CodecError`.
   */
  add(stored: Uint8Array): Uint8Array | null {
    // Outside a large piece, a stored piece is either whole, or the header of a large one.
    const large = this.#large;
    if (large === null) {
      if (!isSplitHeader(stored)) return stored;
      this.#large = { bytes: new Uint8Array(getU64(viewOf(stored), SPLIT_MAGIC.byteLength)), filled: 0 };
      return null;
    }

    // Within a large piece, it is the next part.
    if (large.filled + stored.byteLength > large.bytes.byteLength)
      throw new CodecError('a piece of a snapshot is longer than was announced');
    large.bytes.set(stored, large.filled);
    large.filled += stored.byteLength;

    if (large.filled < large.bytes.byteLength) return null;
    this.#large = null;
    return large.bytes;
  }

  /** Throws `CodecError` if a large piece is incomplete. */
  end(): void {
    if (this.#large !== null) throw new CodecError('a snapshot ends in the middle of a piece');
  }
}
