import { isUint8Array } from 'node:util/types';
import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import type { SnapshotReader, SnapshotStore, SnapshotWriter, StoredSnapshot } from '../storage/stores.ts';
import type { TurnTime } from './core-runner.ts';
import type { NodeId, StateMachine, StateRestore } from '../../base/ordered-log.ts';
import { CodecError, getU64, putU64, viewOf } from '../codec/bytes.ts';
import { assertReadable, type Nonce, type Program, type Versions } from './payloads.ts';
import { MAX_PIECE_BYTES } from '../storage/snapshot-file.ts';
import { Sessions, type Session } from './sessions.ts';
import { nameValue } from '../../base/arguments.ts';

/** Made for the disk in one turn, as far as there is time. A turn for each piece would cost more than the pieces: it does little of everything else. */
const WRITE_BYTES = 256 * 1024;

/** The replicated state as it was at one moment, in pieces: the driver's own head first. */
export interface FrozenReplica {
  readonly meta: SnapshotMeta;
  readonly pieces: Iterator<Uint8Array, undefined>;
}

interface SnapshotTakerParts {
  readonly store: Pick<SnapshotStore, 'write'>;
  readonly time: Pick<TurnTime, 'mayDoMore'>;
  readonly nowMs: () => number;
  readonly taken: (stored: StoredSnapshot, tookMs: number) => void;
  readonly failed: (why: string) => void;
  /** The disk has taken what it was given: there is more to do. */
  readonly schedule: () => void;
}

interface Taking extends FrozenReplica {
  readonly writer: SnapshotWriter;
  readonly startedMs: number;
  /** The disk has pieces, or the closing, in its hands. */
  busy: boolean;
}

/**
 * Writes a snapshot of this node's own state, while commands go on: it stands for the moment at which it was frozen. A few pieces
 * at a time, and the next only when the disk has taken them, so neither the turns nor the disk are kept from their work for long.
 */
export class SnapshotTaker {
  readonly #parts: SnapshotTakerParts;
  #taking: Taking | null = null;

  constructor(parts: SnapshotTakerParts) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#taking !== null;
  }

  /** Begins, unless one is being taken: there are never two at once. `freeze` is called only if this one is. */
  begin(freeze: () => FrozenReplica): void {
    if (this.#taking !== null) return;
    this.#survivingMachine(() => {
      const { meta, pieces } = fromMachine(freeze);
      const writer = this.#parts.store.write(meta);
      this.#taking = { meta, pieces, writer, startedMs: this.#parts.nowMs(), busy: false };
      this.#parts.schedule();
    });
  }

  /** The next pieces, if the disk is ready for them. */
  turn(): void {
    const taking = this.#taking;
    if (taking === null || taking.busy) return;
    taking.busy = true;
    this.#survivingMachine(() => this.#writeNext(taking));
  }

  /** The log still has everything, so a state machine that cannot give a snapshot does not stop the replica. */
  #survivingMachine(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof MachineError)) throw error;
      this.#fail(error);
    }
  }

  #writeNext(taking: Taking): void {
    const value = nextPiece(taking);
    if (value === undefined) this.#finish(taking);
    else
      taking.writer.add(this.#piecesFrom(value, taking), (error) => {
        taking.busy = false;
        if (taking !== this.#taking) return;
        if (error === null) this.#parts.schedule();
        else this.#fail(error);
      });
  }

  /** What was begun is of no use: a leader's snapshot, which reaches further, is on its way. */
  abandon(): void {
    this.#taking?.writer.abandon();
    this.#taking = null;
  }

  /** This piece and those that follow, as many as one write takes and there is time for. */
  *#piecesFrom(first: Uint8Array, taking: Taking): Generator<Uint8Array> {
    let bytes = 0;
    for (let piece: Uint8Array | undefined = first; piece !== undefined; piece = nextPiece(taking)) {
      bytes += piece.byteLength;
      yield piece;
      if (bytes >= WRITE_BYTES || !this.#parts.time.mayDoMore) return;
    }
  }

  #finish(taking: Taking): void {
    taking.writer.finish((error, stored) => {
      if (taking !== this.#taking) return;
      this.#taking = null;
      if (error !== null) this.#parts.failed(error.message);
      else if (stored !== null) this.#parts.taken(stored, this.#parts.nowMs() - taking.startedMs);
    });
  }

  #fail(error: Error): void {
    this.abandon();
    this.#parts.failed(error.message);
  }
}

class MachineError extends Error {}

function fromMachine<T>(call: () => T): T {
  try {
    return call();
  } catch (cause) {
    throw new MachineError(`takeSnapshot threw ${String(cause)}`, { cause });
  }
}

const nextPiece = ({ pieces }: Taking): Uint8Array | undefined => fromMachine(() => pieces.next().value);

/** A whole state, read and built aside; `swap` puts the state machine into it. */
export interface LoadedSnapshot {
  readonly stored: StoredSnapshot;
  readonly head: SnapshotHead;
  readonly tookMs: number;
  readonly swap: () => void;
}

interface SnapshotLoaderParts<Result> {
  readonly store: Pick<SnapshotStore, 'read'>;
  readonly machine: StateMachine<Result>;
  readonly program: Program;
  readonly time: Pick<TurnTime, 'mayDoMore'>;
  readonly nowMs: () => number;
  /** Pieces have been read: there is more to do. */
  readonly schedule: () => void;
}

interface Loading {
  readonly stored: StoredSnapshot;
  readonly reader: SnapshotReader;
  readonly restore: StateRestore;
  readonly startedMs: number;
  readonly headReader: SnapshotHeadReader;
  readonly joiner: PieceJoiner;
  head: SnapshotHead | null;
  /** Pieces that the next turns look at. */
  waiting: Uint8Array[];
  /** What the disk gave after those: pieces, the end, or why not. */
  arrived: { readonly error: Error | null; readonly pieces: readonly Uint8Array[] | null } | null;
}

/**
 * Brings a stored snapshot back, some pieces a turn, so that heartbeats go on meanwhile. The state is built beside the one that stands,
 * and takes its place all at once (Figure 13, rule 8).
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

  /** Begins; one that was begun before is dropped: the newer one covers it. */
  begin(stored: StoredSnapshot): void {
    this.#loading?.reader.close();
    const loading: Loading = {
      stored,
      reader: this.#parts.store.read(stored),
      restore: this.#parts.machine.beginRestore(),
      startedMs: this.#parts.nowMs(),
      headReader: new SnapshotHeadReader(),
      joiner: new PieceJoiner(),
      head: null,
      waiting: [],
      arrived: null,
    };
    this.#loading = loading;
    this.#next(loading);
  }

  /** Looks at the next pieces, if there are any. Returns the whole once it is all here. Throws if the snapshot cannot be read, `VersionError` if a later program wrote it: the node must stop. */
  turn(): LoadedSnapshot | null {
    const loading = this.#loading;
    if (loading === null) return null;
    if (loading.waiting.length === 0) {
      const { arrived } = loading;
      if (arrived === null) return null;
      if (arrived.error !== null) throw arrived.error;
      if (arrived.pieces === null) return this.#derive(loading) === 'done' ? this.#finish(loading) : null;
      loading.arrived = null;
      loading.waiting = [...arrived.pieces];
      // The disk reads the next ones meanwhile.
      this.#next(loading);
    }
    this.#lookAt(loading);
    if (loading.waiting.length > 0 || loading.arrived !== null) this.#parts.schedule();
    return null;
  }

  /** One piece, and as many more as there is time for. */
  #lookAt(loading: Loading): void {
    do {
      const piece = loading.waiting.shift();
      if (piece === undefined) return;
      if (loading.head === null) loading.head = this.#readHead(loading, piece);
      else {
        const whole = loading.joiner.add(piece);
        if (whole !== null) loading.restore.add(whole);
      }
    } while (this.#parts.time.mayDoMore);
  }

  /** One step, and as many more as there is time for. */
  #derive({ head, restore }: Loading): 'more' | 'done' {
    if (head === null) return 'done';
    while (restore.derive?.() === 'more') {
      if (this.#parts.time.mayDoMore) continue;
      this.#parts.schedule();
      return 'more';
    }
    return 'done';
  }

  /** Before the state machine sees any of it: what a later program wrote may mean anything to it. */
  #readHead({ headReader }: Loading, piece: Uint8Array): SnapshotHead | null {
    const { versions, whole } = headReader.add(piece);
    assertReadable(this.#parts.program, versions);
    return whole;
  }

  #next(loading: Loading): void {
    loading.reader.next((error, pieces) => {
      loading.arrived = { error, pieces };
      if (loading === this.#loading) this.#parts.schedule();
    });
  }

  #finish(loading: Loading): LoadedSnapshot {
    const { stored, head, reader, restore, joiner, startedMs } = loading;
    reader.close();
    joiner.end();
    this.#loading = null;
    if (head === null) throw new CodecError('a snapshot ends before its first pieces do');
    return { stored, head, tookMs: this.#parts.nowMs() - startedMs, swap: () => restore.finish() };
  }
}

/** The driver's share of a snapshot, its first pieces; the state machine's follow. Index, term, cluster time and membership are in its meta. */
export interface SnapshotHead {
  readonly versions: Versions;
  readonly sessions: Sessions;
}

type SessionOfNode = readonly [NodeId, Session];

const FORMAT = 1;
/** Bytes of the sessions in one piece, and of what stands between them: the rest of the piece needs little. */
const SESSION_BYTES = MAX_PIECE_BYTES - 1_024;

/** As JSON: it is small (some 100 bytes for each node that ever was a member), one piece unless hundreds of nodes have been. */
export function encodeSnapshotHead({ versions, sessions }: SnapshotHead): readonly Uint8Array[] {
  const shares = sharesOf(sessions.entries());
  return shares.map((sessions, place) => {
    const more = place < shares.length - 1 ? { more: true } : {};
    return Buffer.from(JSON.stringify({ format: FORMAT, versions, sessions, ...more }), 'utf8');
  });
}

/** Cut where a piece would become too large. */
function sharesOf(sessions: readonly SessionOfNode[]): readonly (readonly SessionOfNode[])[] {
  const shares: SessionOfNode[][] = [[]];
  let bytes = 0;
  for (const session of sessions) {
    const length = Buffer.byteLength(JSON.stringify(session)) + 1;
    if (bytes + length > SESSION_BYTES) {
      shares.push([]);
      bytes = 0;
    }
    bytes += length;
    shares.at(-1)?.push(session);
  }
  return shares;
}

/** Reads the first pieces of a snapshot, until the head is whole. */
export class SnapshotHeadReader {
  readonly #sessions: SessionOfNode[] = [];

  /** Takes the next piece; `whole` is null as long as more belong to the head. Throws `CodecError`. */
  add(piece: Uint8Array): { readonly versions: Versions; readonly whole: SnapshotHead | null } {
    const { writes, behaviour, sessions, more } = decodePiece(piece);
    this.#sessions.push(...sessions);
    const versions = { writes, behaviour };
    return { versions, whole: more ? null : { versions, sessions: Sessions.of(this.#sessions) } };
  }
}

function decodePiece(piece: Uint8Array): Versions & { sessions: readonly SessionOfNode[]; more: boolean } {
  let head: unknown;
  try {
    head = JSON.parse(Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength).toString('utf8'));
  } catch (cause) {
    throw new CodecError('the first piece of a snapshot is not readable', { cause });
  }
  const { format, versions, sessions, more } = (head ?? {}) as Readonly<Record<string, unknown>>;
  if (format !== FORMAT)
    throw new CodecError(
      `a snapshot's first piece has format ${String(format)}; this program reads format ${FORMAT}`,
    );
  if (!isVersions(versions) || !Array.isArray(sessions) || !sessions.every(isSession))
    throw new CodecError('the first piece of a snapshot lacks its versions or its sessions');
  return { writes: versions.writes, behaviour: versions.behaviour, sessions, more: more === true };
}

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
 * A state machine gives its state in pieces of any size; a stored piece has at most 64 KiB. A larger one is stored as an announcement, which says how long it is,
 * and as many parts as it takes. So is one that looks like an announcement itself. All others are stored as they are, as in releases that knew no others.
 */
const MARK = new TextEncoder().encode('conclave: parts\n');
const ANNOUNCEMENT_BYTES = MARK.byteLength + 8;

const isMarked = (piece: Uint8Array): boolean =>
  piece.byteLength === ANNOUNCEMENT_BYTES && MARK.every((byte, at) => piece[at] === byte);

/** The pieces of a state machine as they are stored. Throws `TypeError` for what is no piece. */
export function* storedPieces(pieces: Iterator<Uint8Array, unknown>): Generator<Uint8Array, undefined> {
  for (let next = pieces.next(); next.done !== true; next = pieces.next()) {
    const piece = next.value;
    if (!isUint8Array(piece))
      throw new TypeError(`takeSnapshot must yield Uint8Arrays, not ${nameValue(piece)}`);
    if (piece.byteLength <= MAX_PIECE_BYTES && !isMarked(piece)) yield piece;
    else {
      const announcement = new Uint8Array(ANNOUNCEMENT_BYTES);
      announcement.set(MARK);
      putU64(viewOf(announcement), MARK.byteLength, piece.byteLength);
      yield announcement;
      for (let at = 0; at < piece.byteLength; at += MAX_PIECE_BYTES)
        yield piece.subarray(at, at + MAX_PIECE_BYTES);
    }
  }
  return undefined;
}

/** Puts the parts of large pieces together again. */
export class PieceJoiner {
  #large: { readonly bytes: Uint8Array; filled: number } | null = null;

  /** Takes the next stored piece. Returns one of the state machine's, or null if more of it follows. Throws `CodecError`. */
  add(stored: Uint8Array): Uint8Array | null {
    const large = this.#large;
    if (large === null) {
      if (!isMarked(stored)) return stored;
      this.#large = { bytes: new Uint8Array(getU64(viewOf(stored), MARK.byteLength)), filled: 0 };
      return null;
    }
    if (large.filled + stored.byteLength > large.bytes.byteLength)
      throw new CodecError('a piece of a snapshot is longer than was announced');
    large.bytes.set(stored, large.filled);
    large.filled += stored.byteLength;
    if (large.filled < large.bytes.byteLength) return null;
    this.#large = null;
    return large.bytes;
  }

  /** Throws `CodecError` if a piece has begun and is not whole. */
  end(): void {
    if (this.#large !== null) throw new CodecError('a snapshot ends in the middle of a piece');
  }
}
