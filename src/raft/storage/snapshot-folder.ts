import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import {
  shortageOf,
  syncEveryBytes,
  type Disk,
  type DiskDone,
  type DiskError,
  type Lack,
} from '../../disk/disk.ts';
import type {
  LogStoreAlarm,
  SnapshotFile,
  SnapshotFileId,
  SnapshotReader,
  SnapshotReceiver,
  SnapshotStore,
  SnapshotWriter,
  StoredSnapshot,
} from './stores.ts';
import {
  CHECKSUM_BYTES,
  HEAD_START,
  PieceReader,
  VerifiedFile,
  encodeHead,
  encodePieceHeader,
  encodeTrailer,
  isSnapshotFileName,
  readHead,
  readStart,
  snapshotFileName,
} from './snapshot-file.ts';
import { CodecError, continueChecksum, joinChecksums, viewOf } from '../codec/bytes.ts';

/** Receives disk alarms. `message` gives details and advice, if there are any beyond the alarm's code. */
type AlarmListener = (alarm: LogStoreAlarm, message?: string) => void;

/** Formats a size in megabytes, with two significant digits. `Number` turns `1.2e+2` into `120`. */
const formatMB = (bytes: number): string => String(Number((bytes / 1e6).toPrecision(2)));

/**
 * The snapshots of a folder, as files: the current one, older ones that are still being read, and those being
 * written. `SnapshotStore` documents the public methods.
 *
 * `OwnSnapshot` writes this node's state, and `ReceivedSnapshot` a file that the leader sends. Both write to
 * a temporary `PartFile`, which is then synced and renamed ("published"). Only then is the previous snapshot
 * deleted. A file consists of a *head* (its metadata), *pieces* of state, and a trailer whose last 4 bytes
 * are a checksum.
 */
export class SnapshotFolder implements SnapshotStore {
  readonly #disk: Disk;
  readonly #onAlarm: AlarmListener;
  readonly #listener: SnapshotListener;
  /** The number of open readers of each file. */
  readonly #readers = new Map<string, number>();
  /** Files to delete when their last reader closes. */
  readonly #outdated = new Set<string>();
  #newest: StoredSnapshot | null;
  #writing: OwnSnapshot | null = null;
  #receiving: ReceivedSnapshot | null = null;
  #lastPartNumber = 0;
  /** The resource, such as disk space, whose shortage made the last snapshot fail. */
  #shortage: Lack = 'nothing';

  /** `newest` is the snapshot found at startup. Deletes all other snapshots and unfinished files. */
  constructor(disk: Disk, newest: StoredSnapshot | null, onAlarm: AlarmListener) {
    this.#disk = disk;
    this.#newest = newest;
    this.#onAlarm = onAlarm;
    this.#listener = {
      published: (stored) => this.#onPublished(stored),
      failed: (error) => this.#onFailed(error),
    };

    const names = disk.list();
    this.#lastPartNumber = Math.max(0, ...names.map(partNumber));
    for (const name of obsoleteSnapshots(names, newest)) disk.remove(name);
  }

  get newest(): StoredSnapshot | null {
    return this.#newest;
  }

  write(meta: SnapshotMeta): SnapshotWriter {
    this.#writing?.abandon();
    this.#writing = new OwnSnapshot(meta, this.#newPartFile('snapshot-own'), this.#listener);
    return this.#writing;
  }

  hasRoomFor({ bytes }: SnapshotFileId): boolean {
    // Unfinished snapshots would be abandoned, so their space counts as free.
    const unfinishedBytes = (this.#receiving?.unfinishedBytes ?? 0) + (this.#writing?.unfinishedBytes ?? 0);
    const freeBytes = (this.#disk.freeBytes ?? Infinity) + unfinishedBytes;
    if (bytes <= freeBytes) return true;

    const message = `this node cannot catch up: it needs a snapshot of ${formatMB(bytes)} MB, and its disk has ${formatMB(freeBytes)} MB left. Free disk space; the node resumes automatically`;
    this.#reportShortage('space', message);
    return false;
  }

  receive(file: SnapshotFileId): SnapshotReceiver {
    this.#receiving?.abandon();
    this.#receiving = new ReceivedSnapshot(file, this.#newPartFile('snapshot-received'), this.#listener);
    return this.#receiving;
  }

  open(stored: StoredSnapshot): SnapshotFile {
    const name = storedFileName(stored);
    return new VerifiedFile(this.#disk, name, stored, this.#pin(name));
  }

  read(stored: StoredSnapshot): SnapshotReader {
    const name = storedFileName(stored);
    return new PieceReader(this.#disk, name, stored.bytes, this.#pin(name));
  }

  /**
   * Creates a `PartFile` with an unused number, because an abandoned or leftover file may still be being
   * deleted.
   */
  #newPartFile(name: string): PartFile {
    this.#lastPartNumber += 1;
    return new PartFile(this.#disk, `${name}-${this.#lastPartNumber}`);
  }

  #onPublished(stored: StoredSnapshot): void {
    if (this.#shortage !== 'nothing') this.#onAlarm('snapshot-written-again');
    this.#shortage = 'nothing';

    // An own snapshot and a received one may finish in either order. Only the later state is kept.
    const before = this.#newest;
    if (before !== null && before.meta.index > stored.meta.index) {
      this.#deleteWhenUnused(storedFileName(stored));
      return;
    }

    this.#newest = stored;
    // An earlier file of the same name may be waiting for its last reader to close. The name now belongs to
    // the newest snapshot, so cancel that deletion.
    this.#outdated.delete(storedFileName(stored));
    if (before !== null && storedFileName(before) !== storedFileName(stored))
      this.#deleteWhenUnused(storedFileName(before));
  }

  #onFailed(error: DiskError): void {
    const lack = shortageOf(error);
    if (lack !== null) this.#reportShortage(lack);
  }

  #reportShortage(lack: Exclude<Lack, 'nothing'>, message?: string): void {
    if (lack === this.#shortage) return;
    this.#shortage = lack;
    this.#onAlarm(`no-${lack}-for-snapshot`, message);
  }

  /** Deletes a snapshot file now, or when its last reader closes. */
  #deleteWhenUnused(name: string): void {
    if (this.#readers.has(name)) this.#outdated.add(name);
    else this.#disk.remove(name);
  }

  /** Protects a file from deletion until the returned function is called. */
  #pin(name: string): () => void {
    this.#readers.set(name, (this.#readers.get(name) ?? 0) + 1);

    let isPinned = true;
    return () => {
      if (!isPinned) return;
      isPinned = false;

      const remainingReaders = (this.#readers.get(name) ?? 1) - 1;
      if (remainingReaders > 0) this.#readers.set(name, remainingReaders);
      else {
        this.#readers.delete(name);
        if (this.#outdated.delete(name)) this.#disk.remove(name);
      }
    };
  }
}

/** Returns the names of the unfinished files and of all snapshots but the newest. */
export function obsoleteSnapshots(
  names: readonly string[],
  newest: StoredSnapshot | null,
): readonly string[] {
  const newestName = newest === null ? null : storedFileName(newest);
  return names.filter((name) => isPartFileName(name) || (isSnapshotFileName(name) && name !== newestName));
}

function storedFileName({ meta, checksum }: StoredSnapshot): string {
  return snapshotFileName({ ...meta, checksum });
}

/**
 * Is notified of each snapshot that fails or becomes durable, even if it was abandoned at the last moment.
 */
interface SnapshotListener {
  published(stored: StoredSnapshot): void;
  failed(error: DiskError): void;
}

/** Writes a snapshot of this node's own state. */
class OwnSnapshot implements SnapshotWriter {
  readonly #meta: SnapshotMeta;
  readonly #part: PartFile;
  readonly #listener: SnapshotListener;
  /** The encoded head, until the first write sends it to the file. */
  #head: readonly Uint8Array[];
  /** The buffer for one write, reused for the next. */
  #buffer = new Uint8Array(0);
  #pieceCount = 0;
  /** The size and CRC-32 of the file so far. */
  #bytes = 0;
  #checksum = 0;
  #isAbandoned = false;

  constructor(meta: SnapshotMeta, part: PartFile, listener: SnapshotListener) {
    this.#meta = meta;
    this.#part = part;
    this.#listener = listener;
    const head = encodeHead(meta);
    this.#addToChecksum(head);
    this.#head = [head];
  }

  get unfinishedBytes(): number {
    return this.#part.unfinishedBytes;
  }

  add(pieces: Iterable<Uint8Array>, done: DiskDone): void {
    let bytes = 0;
    for (const piece of pieces) {
      const { header, checksum } = encodePieceHeader(piece);

      // The piece's own CRC is joined to the file's, so that its bytes are not checksummed twice.
      this.#addToChecksum(header);
      this.#checksum = joinChecksums(this.#checksum, checksum, piece.byteLength);
      this.#bytes += piece.byteLength;

      bytes = this.#copyToBuffer(bytes, header);
      bytes = this.#copyToBuffer(bytes, piece);
      this.#pieceCount += 1;
    }
    this.#append(this.#buffer.subarray(0, bytes), done);
  }

  finish(done: (error: DiskError | null, stored: StoredSnapshot | null) => void): void {
    const { bytes, checksum } = encodeTrailer(this.#pieceCount, this.#bytes, this.#checksum);
    const stored = { meta: this.#meta, bytes: this.#bytes + bytes.byteLength, checksum };
    const failed = (error: DiskError): void => {
      this.#listener.failed(error);
      if (!this.#isAbandoned) done(error, null);
    };

    // If `add` was never called, the head is still unwritten.
    this.#part.append([...this.#head, bytes], (error) => {
      if (error !== null) return failed(error);
      this.#part.publish(snapshotFileName({ ...this.#meta, checksum }), (error) => {
        if (error !== null) return failed(error);
        this.#listener.published(stored);
        if (!this.#isAbandoned) done(null, stored);
      });
    });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#part.abandon();
  }

  /** Copies bytes into the buffer at `at`, and returns the offset after them. */
  #copyToBuffer(at: number, bytes: Uint8Array): number {
    const end = at + bytes.byteLength;
    if (end > this.#buffer.byteLength) {
      const larger = new Uint8Array(2 * end);
      larger.set(this.#buffer.subarray(0, at));
      this.#buffer = larger;
    }
    this.#buffer.set(bytes, at);
    return end;
  }

  #append(chunk: Uint8Array, done: DiskDone): void {
    const all = [...this.#head, chunk];
    this.#head = [];
    this.#part.append(all, (error) => {
      if (error !== null) this.#listener.failed(error);
      done(error);
    });
  }

  /** Adds a chunk to the file's running size and checksum. */
  #addToChecksum(chunk: Uint8Array): void {
    this.#bytes += chunk.byteLength;
    this.#checksum = continueChecksum(this.#checksum, chunk);
  }
}

/** Writes a leader's snapshot file as its bytes arrive, and verifies it before publishing it. */
class ReceivedSnapshot implements SnapshotReceiver {
  readonly file: SnapshotFileId;
  readonly #part: PartFile;
  readonly #listener: SnapshotListener;
  /** The CRC-32 of the bytes received so far, without the file's last 4 bytes. */
  #checksum = 0;
  /** The file's first bytes up to the end of its head, and its last 4 bytes. */
  #firstBytes: Uint8Array = new Uint8Array();
  #tail: Uint8Array = new Uint8Array();
  #tooLong = false;
  #isAbandoned = false;

  constructor(file: SnapshotFileId, part: PartFile, listener: SnapshotListener) {
    this.file = file;
    this.#part = part;
    this.#listener = listener;
  }

  get received(): number {
    return this.#part.bytes;
  }

  get unfinishedBytes(): number {
    return this.#part.unfinishedBytes;
  }

  add(bytes: Uint8Array, done: DiskDone): void {
    this.#inspect(bytes);
    this.#part.append([bytes], (error) => {
      if (error !== null) this.#listener.failed(error);
      done(error);
    });
  }

  finish(done: (error: DiskError | null, stored: StoredSnapshot | null) => void): void {
    const meta = this.#verifiedMeta();
    if (meta === null) {
      // `done` must not be called synchronously, so it follows an empty write.
      this.#part.append([new Uint8Array()], (error) => {
        this.#part.abandon();
        done(error, null);
      });
      return;
    }

    const stored = { meta, bytes: this.file.bytes, checksum: this.file.checksum };
    this.#part.publish(snapshotFileName(this.file), (error) => {
      if (error === null) this.#listener.published(stored);
      else this.#listener.failed(error);
      if (!this.#isAbandoned) done(error, error === null ? stored : null);
    });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#part.abandon();
  }

  /** Updates the running checksum, and keeps the file's head and last 4 bytes for verification. */
  #inspect(bytes: Uint8Array): void {
    const at = this.received;
    this.#tooLong ||= at + bytes.byteLength > this.file.bytes;
    if (this.#tooLong) return;

    // The first `dataBytes` of this chunk lie before the file's last 4 bytes, which store the checksum.
    const dataBytes = Math.max(0, Math.min(bytes.byteLength, this.file.bytes - CHECKSUM_BYTES - at));
    this.#checksum = continueChecksum(this.#checksum, bytes.subarray(0, dataBytes));
    this.#tail = Buffer.concat([this.#tail, bytes.subarray(dataBytes)]);

    // Collect the head in two steps, because its length is only known once the first `HEAD_START` bytes are
    // there.
    const rest = this.#collectHead(bytes);
    this.#collectHead(rest);
  }

  /** Adds to `#firstBytes` what it lacks up to `#headEnd`, and returns the rest of `bytes`. */
  #collectHead(bytes: Uint8Array): Uint8Array {
    const missingBytes = this.#headEnd() - this.#firstBytes.byteLength;
    if (missingBytes <= 0) return bytes;
    this.#firstBytes = Buffer.concat([this.#firstBytes, bytes.subarray(0, missingBytes)]);
    return bytes.subarray(missingBytes);
  }

  /** Returns the offset at which the head ends, or `HEAD_START` while its length is unknown. */
  #headEnd(): number {
    const start = readStart(this.#firstBytes);
    return start.kind === 'start' ? HEAD_START + start.headBytes : HEAD_START;
  }

  /** Returns the snapshot's metadata, or null if the bytes are not the announced file. */
  #verifiedMeta(): SnapshotMeta | null {
    const { index, term, bytes, checksum } = this.file;
    if (this.#tooLong || this.received !== bytes || this.#checksum !== checksum) return null;
    if (this.#tail.byteLength !== CHECKSUM_BYTES || viewOf(this.#tail).getUint32(0, true) !== checksum)
      return null;

    const start = readStart(this.#firstBytes);
    if (start.kind !== 'start') return null;
    try {
      const meta = readHead(this.#firstBytes.subarray(HEAD_START), start.headChecksum);
      return meta.index === index && meta.term === term ? meta : null;
    } catch (error) {
      if (error instanceof CodecError) return null;
      throw error;
    }
  }
}

const PART_SUFFIX = '.part';

/**
 * A temporary file that is renamed once it is complete. It supports one call at a time.
 *
 * Each call is a chain of disk operations. `next` is the rest of the chain, and `done` is the caller's
 * callback, which gets the first error. The file is `open` between calls, `busy` during a chain, and
 * `publishing` during the final rename. It is `gone` once it has been renamed, has failed or was abandoned.
 */
class PartFile {
  readonly #disk: Disk;
  readonly #name: string;
  #state: 'not-made' | 'open' | 'busy' | 'publishing' | 'gone' = 'not-made';
  #bytes = 0;
  #unsyncedBytes = 0;

  constructor(disk: Disk, name: string) {
    this.#disk = disk;
    this.#name = `${name}${PART_SUFFIX}`;
  }

  /** Bytes written so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Bytes that abandoning the file would free. */
  get unfinishedBytes(): number {
    return this.#state === 'publishing' || this.#state === 'gone' ? 0 : this.#bytes;
  }

  /** Appends to the file, and creates it first if needed. */
  append(chunks: readonly Uint8Array[], done: DiskDone): void {
    if (this.#state === 'not-made') this.#create(() => this.#write(chunks, done), done);
    else if (this.#state === 'open') this.#write(chunks, done);
  }

  /** Makes the file durable under its final name. */
  publish(name: string, done: DiskDone): void {
    if (this.#state !== 'open') return;
    this.#state = 'busy';
    this.#sync(done, () => {
      this.#state = 'publishing';
      this.#disk.publish(this.#name, name, (error) =>
        this.#afterOperation(error, done, () => {
          this.#state = 'gone';
          done(null);
        }),
      );
    });
  }

  /**
   * Deletes the file. If an operation is in progress, `#afterOperation` does that when it ends. Has no effect
   * after the rename has begun, whose result is reported as usual.
   */
  abandon(): void {
    const before = this.#state;
    if (before === 'publishing') return;
    this.#state = 'gone';
    if (before === 'open') this.#disk.remove(this.#name);
  }

  #create(next: () => void, done: DiskDone): void {
    this.#state = 'busy';
    this.#disk.create(this.#name, (error) => this.#afterOperation(error, done, next));
  }

  #write(chunks: readonly Uint8Array[], done: DiskDone): void {
    this.#state = 'busy';
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.byteLength, 0);
    this.#disk.write(this.#name, this.#bytes, chunks, (error) =>
      this.#afterOperation(error, done, () => {
        this.#bytes += bytes;
        this.#unsyncedBytes += bytes;
        const finish = (): void => {
          this.#state = 'open';
          done(null);
        };
        if (this.#unsyncedBytes < syncEveryBytes()) finish();
        else this.#sync(done, finish);
      }),
    );
  }

  #sync(done: DiskDone, next: () => void): void {
    this.#disk.sync(this.#name, (error) =>
      this.#afterOperation(error, done, () => {
        this.#unsyncedBytes = 0;
        next();
      }),
    );
  }

  /** Calls `next`, unless the operation failed or the file was abandoned meanwhile. */
  #afterOperation(error: DiskError | null, done: DiskDone, next: () => void): void {
    const abandoned = this.#state === 'gone';
    if (abandoned || error !== null) {
      this.#state = 'gone';
      this.#disk.remove(this.#name);
    }

    if (abandoned) return;
    if (error === null) next();
    else done(error);
  }
}

/** Whether this is a temporary file, left by a process that died while writing it. */
function isPartFileName(name: string): boolean {
  return name.endsWith(PART_SUFFIX);
}

/** Returns the number in a temporary file's name (7 for `snapshot-own-7.part`), or 0 for any other file. */
function partNumber(name: string): number {
  return isPartFileName(name) ? Number(/-(\d+)\.[a-z]+$/.exec(name)?.[1] ?? 0) : 0;
}
