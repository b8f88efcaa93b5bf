import type { SnapshotMeta } from '../core/snapshot-meta.ts';
import {
  SYNC_EVERY_BYTES,
  lackOf,
  type Disk,
  type DiskDone,
  type DiskError,
  type Lack,
} from '../../files/disk.ts';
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

/** `message`: what is wrong and what to do, if more is known than the alarm says. */
type AlarmListener = (alarm: LogStoreAlarm, message?: string) => void;

const shownMB = (bytes: number): string => String(Number((bytes / 1e6).toPrecision(2)));

/**
 * The snapshots of a folder, as files: the current one, older ones that are still being read, and those being written.
 *
 * A snapshot is written to a temporary file, synced and renamed; only then is the previous one deleted. Checksums of each piece and of the
 * file are verified at every start and whenever it is sent. A leader's snapshot announces its size, and is not begun without room for it.
 */
export class SnapshotFolder implements SnapshotStore {
  readonly #disk: Disk;
  readonly #onAlarm: AlarmListener;
  readonly #end: SnapshotEnd;
  /** How many read each file. */
  readonly #readers = new Map<string, number>();
  /** Files that go when their last reader does. */
  readonly #outdated = new Set<string>();
  #newest: StoredSnapshot | null;
  #writing: OwnSnapshot | null = null;
  #receiving: ReceivedSnapshot | null = null;
  #parts = 0;
  /** Why the last one could not be written. */
  #lacks: Lack = 'nothing';

  /** `newest`: as it was found. All other snapshots, and what was never finished, are removed. */
  constructor(disk: Disk, newest: StoredSnapshot | null, onAlarm: AlarmListener) {
    this.#disk = disk;
    this.#newest = newest;
    this.#onAlarm = onAlarm;
    this.#end = {
      published: (stored) => this.#published(stored),
      failed: (error) => this.#failed(error),
    };
    const names = disk.list();
    this.#parts = Math.max(0, ...names.map(partNumber));
    for (const name of uselessSnapshots(names, newest)) disk.remove(name);
  }

  get newest(): StoredSnapshot | null {
    return this.#newest;
  }

  write(meta: SnapshotMeta): SnapshotWriter {
    this.#writing?.abandon();
    this.#writing = new OwnSnapshot(meta, this.#part('snapshot-own'), this.#end);
    return this.#writing;
  }

  hasRoomFor({ bytes }: SnapshotFileId): boolean {
    // What grows now makes way for it.
    const growing = (this.#receiving?.unfinishedBytes ?? 0) + (this.#writing?.unfinishedBytes ?? 0);
    const freeBytes = (this.#disk.freeBytes ?? Infinity) + growing;
    if (bytes <= freeBytes) return true;
    const what = `this node cannot catch up: it needs a snapshot of ${shownMB(bytes)} MB, and its disk has ${shownMB(freeBytes)} MB left. Free disk space; the node resumes automatically`;
    this.#nowLacks('space', what);
    return false;
  }

  receive(file: SnapshotFileId): SnapshotReceiver {
    this.#receiving?.abandon();
    this.#receiving = new ReceivedSnapshot(file, this.#part('snapshot-received'), this.#end);
    return this.#receiving;
  }

  open(stored: StoredSnapshot): SnapshotFile {
    const name = nameOf(stored);
    return new VerifiedFile(this.#disk, name, stored, this.#hold(name));
  }

  read(stored: StoredSnapshot): SnapshotReader {
    const name = nameOf(stored);
    return new PieceReader(this.#disk, name, stored.bytes, this.#hold(name));
  }

  /** A name that no other file has, nor had when this process began: one that was abandoned, or left behind, may still be on its way out. */
  #part(name: string): PartFile {
    this.#parts += 1;
    return new PartFile(this.#disk, `${name}-${this.#parts}`);
  }

  #published(stored: StoredSnapshot): void {
    if (this.#lacks !== 'nothing') this.#onAlarm('snapshot-written-again');
    this.#lacks = 'nothing';
    const before = this.#newest;
    if (before !== null && before.meta.index > stored.meta.index) {
      this.#retire(nameOf(stored));
      return;
    }
    this.#newest = stored;
    // It may have been here before, and still be read by a reader that is to remove it.
    this.#outdated.delete(nameOf(stored));
    if (before !== null && nameOf(before) !== nameOf(stored)) this.#retire(nameOf(before));
  }

  #failed(error: DiskError): void {
    const lack = lackOf(error);
    if (lack !== null) this.#nowLacks(lack);
  }

  #nowLacks(lack: Exclude<Lack, 'nothing'>, message?: string): void {
    if (lack === this.#lacks) return;
    this.#lacks = lack;
    this.#onAlarm(`no-${lack}-for-snapshot`, message);
  }

  #retire(name: string): void {
    if (this.#readers.has(name)) this.#outdated.add(name);
    else this.#disk.remove(name);
  }

  /** Keeps a file until what is given back is called, once. */
  #hold(name: string): () => void {
    this.#readers.set(name, (this.#readers.get(name) ?? 0) + 1);
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      const left = (this.#readers.get(name) ?? 1) - 1;
      if (left > 0) this.#readers.set(name, left);
      else {
        this.#readers.delete(name);
        if (this.#outdated.delete(name)) this.#disk.remove(name);
      }
    };
  }
}

/** All but the newest, and those that were never finished. */
export function uselessSnapshots(names: readonly string[], newest: StoredSnapshot | null): readonly string[] {
  const kept = newest === null ? null : nameOf(newest);
  return names.filter((name) => isPartFileName(name) || (isSnapshotFileName(name) && name !== kept));
}

function nameOf({ meta, checksum }: StoredSnapshot): string {
  return snapshotFileName({ ...meta, checksum });
}

/** Told of each snapshot that is durable, though it may have been abandoned in its last moment, and of each that failed. */
interface SnapshotEnd {
  published(stored: StoredSnapshot): void;
  failed(error: DiskError): void;
}

/** Writes a snapshot of this node's own. */
class OwnSnapshot implements SnapshotWriter {
  readonly #meta: SnapshotMeta;
  readonly #part: PartFile;
  readonly #end: SnapshotEnd;
  #head: readonly Uint8Array[];
  /** What one write takes to the disk, and then the next. */
  #gathered = new Uint8Array(0);
  #pieces = 0;
  /** How many bytes of the file are made, and their CRC-32. */
  #bytes = 0;
  #checksum = 0;
  #isAbandoned = false;

  constructor(meta: SnapshotMeta, part: PartFile, end: SnapshotEnd) {
    this.#meta = meta;
    this.#part = part;
    this.#end = end;
    const head = encodeHead(meta);
    this.#count(head);
    this.#head = [head];
  }

  get unfinishedBytes(): number {
    return this.#part.unfinishedBytes;
  }

  add(pieces: Iterable<Uint8Array>, done: DiskDone): void {
    let bytes = 0;
    for (const piece of pieces) {
      const { header, checksum } = encodePieceHeader(piece);
      this.#count(header);
      this.#checksum = joinChecksums(this.#checksum, checksum, piece.byteLength);
      this.#bytes += piece.byteLength;
      bytes = this.#gather(bytes, header);
      bytes = this.#gather(bytes, piece);
      this.#pieces += 1;
    }
    this.#append(this.#gathered.subarray(0, bytes), done);
  }

  finish(done: (error: DiskError | null, stored: StoredSnapshot | null) => void): void {
    const { bytes, checksum } = encodeTrailer(this.#pieces, this.#bytes, this.#checksum);
    const stored = { meta: this.#meta, bytes: this.#bytes + bytes.byteLength, checksum };
    const failed = (error: DiskError): void => {
      this.#end.failed(error);
      if (!this.#isAbandoned) done(error, null);
    };
    this.#part.append([...this.#head, bytes], (error) => {
      if (error !== null) return failed(error);
      this.#part.publish(snapshotFileName({ ...this.#meta, checksum }), (error) => {
        if (error !== null) return failed(error);
        this.#end.published(stored);
        if (!this.#isAbandoned) done(null, stored);
      });
    });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#part.abandon();
  }

  /** Puts these bytes behind those that are there. Returns where they end. */
  #gather(at: number, bytes: Uint8Array): number {
    const end = at + bytes.byteLength;
    if (end > this.#gathered.byteLength) {
      const larger = new Uint8Array(2 * end);
      larger.set(this.#gathered.subarray(0, at));
      this.#gathered = larger;
    }
    this.#gathered.set(bytes, at);
    return end;
  }

  #append(chunk: Uint8Array, done: DiskDone): void {
    const all = [...this.#head, chunk];
    this.#head = [];
    this.#part.append(all, (error) => {
      if (error !== null) this.#end.failed(error);
      done(error);
    });
  }

  #count(chunk: Uint8Array): void {
    this.#bytes += chunk.byteLength;
    this.#checksum = continueChecksum(this.#checksum, chunk);
  }
}

/** Writes a leader's file as its bytes come, and looks at the whole before it counts. */
class ReceivedSnapshot implements SnapshotReceiver {
  readonly file: SnapshotFileId;
  readonly #part: PartFile;
  readonly #end: SnapshotEnd;
  /** The CRC-32 of all before the last 4 bytes. */
  #checksum = 0;
  /** The file's beginning, as much as its head needs; and its last 4 bytes. */
  #start: Uint8Array = new Uint8Array();
  #last: Uint8Array = new Uint8Array();
  #tooLong = false;
  #isAbandoned = false;

  constructor(file: SnapshotFileId, part: PartFile, end: SnapshotEnd) {
    this.file = file;
    this.#part = part;
    this.#end = end;
  }

  get received(): number {
    return this.#part.bytes;
  }

  get unfinishedBytes(): number {
    return this.#part.unfinishedBytes;
  }

  add(bytes: Uint8Array, done: DiskDone): void {
    this.#lookAt(bytes);
    this.#part.append([bytes], (error) => {
      if (error !== null) this.#end.failed(error);
      done(error);
    });
  }

  finish(done: (error: DiskError | null, stored: StoredSnapshot | null) => void): void {
    const meta = this.#verified();
    if (meta === null) {
      // An answer must not come from within the call: one more write, of nothing, is on its way before it.
      this.#part.append([new Uint8Array()], (error) => {
        this.#part.abandon();
        done(error, null);
      });
      return;
    }
    const stored = { meta, bytes: this.file.bytes, checksum: this.file.checksum };
    this.#part.publish(snapshotFileName(this.file), (error) => {
      if (error === null) this.#end.published(stored);
      else this.#end.failed(error);
      if (!this.#isAbandoned) done(error, error === null ? stored : null);
    });
  }

  abandon(): void {
    this.#isAbandoned = true;
    this.#part.abandon();
  }

  #lookAt(bytes: Uint8Array): void {
    const at = this.received;
    this.#tooLong ||= at + bytes.byteLength > this.file.bytes;
    if (this.#tooLong) return;
    const summed = Math.max(0, Math.min(bytes.byteLength, this.file.bytes - CHECKSUM_BYTES - at));
    this.#checksum = continueChecksum(this.#checksum, bytes.subarray(0, summed));
    this.#last = Buffer.concat([this.#last, bytes.subarray(summed)]);
    const wanted = this.#headEnd() - this.#start.byteLength;
    if (wanted > 0) this.#start = Buffer.concat([this.#start, bytes.subarray(0, wanted)]);
    const more = this.#headEnd() - this.#start.byteLength;
    if (wanted > 0 && more > 0)
      this.#start = Buffer.concat([this.#start, bytes.subarray(wanted, wanted + more)]);
  }

  /** Where the head ends, as far as is known. */
  #headEnd(): number {
    const start = readStart(this.#start);
    return start.kind === 'start' ? HEAD_START + start.headBytes : HEAD_START;
  }

  /** Null if the bytes are not the file that was announced. */
  #verified(): SnapshotMeta | null {
    const { index, term, bytes, checksum } = this.file;
    if (this.#tooLong || this.received !== bytes || this.#checksum !== checksum) return null;
    if (this.#last.byteLength !== CHECKSUM_BYTES || viewOf(this.#last).getUint32(0, true) !== checksum)
      return null;
    const start = readStart(this.#start);
    if (start.kind !== 'start') return null;
    try {
      const meta = readHead(this.#start.subarray(HEAD_START), start.headChecksum);
      return meta.index === index && meta.term === term ? meta : null;
    } catch (error) {
      if (error instanceof CodecError) return null;
      throw error;
    }
  }
}

const PART = '.part';

/** A file that grows aside until it is whole. One call at a time. */
class PartFile {
  readonly #disk: Disk;
  readonly #name: string;
  #state: 'not-made' | 'open' | 'busy' | 'publishing' | 'gone' = 'not-made';
  #bytes = 0;
  #unsynced = 0;

  constructor(disk: Disk, name: string) {
    this.#disk = disk;
    this.#name = `${name}${PART}`;
  }

  /** Bytes that the disk has taken. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Bytes on the disk that are free again once it is abandoned. */
  get unfinishedBytes(): number {
    return this.#state === 'publishing' || this.#state === 'gone' ? 0 : this.#bytes;
  }

  /** Appends, and makes the file first if it is not there. */
  append(chunks: readonly Uint8Array[], done: DiskDone): void {
    if (this.#state === 'not-made') this.#create(() => this.#write(chunks, done), done);
    else if (this.#state === 'open') this.#write(chunks, done);
  }

  /** Makes it durable under its lasting name. */
  publish(name: string, done: DiskDone): void {
    if (this.#state !== 'open') return;
    this.#state = 'busy';
    this.#sync(done, () => {
      this.#state = 'publishing';
      this.#disk.publish(this.#name, name, (error) =>
        this.#settle(error, done, () => {
          this.#state = 'gone';
          done(null);
        }),
      );
    });
  }

  /** Removes it, as soon as nothing is on its way to it; too late once it gets its name, which is told as ever. */
  abandon(): void {
    const before = this.#state;
    if (before === 'publishing') return;
    this.#state = 'gone';
    if (before === 'open') this.#disk.remove(this.#name);
  }

  #create(next: () => void, done: DiskDone): void {
    this.#state = 'busy';
    this.#disk.create(this.#name, (error) => this.#settle(error, done, next));
  }

  #write(chunks: readonly Uint8Array[], done: DiskDone): void {
    this.#state = 'busy';
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.byteLength, 0);
    this.#disk.write(this.#name, this.#bytes, chunks, (error) =>
      this.#settle(error, done, () => {
        this.#bytes += bytes;
        this.#unsynced += bytes;
        const finish = (): void => {
          this.#state = 'open';
          done(null);
        };
        if (this.#unsynced < SYNC_EVERY_BYTES) finish();
        else this.#sync(done, finish);
      }),
    );
  }

  #sync(done: DiskDone, next: () => void): void {
    this.#disk.sync(this.#name, (error) =>
      this.#settle(error, done, () => {
        this.#unsynced = 0;
        next();
      }),
    );
  }

  /** Goes on, unless it failed, or was abandoned meanwhile. */
  #settle(error: DiskError | null, done: DiskDone, next: () => void): void {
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

/** Whether this file was left behind by a process that died while it grew. */
function isPartFileName(name: string): boolean {
  return name.endsWith(PART);
}

/** The number in the name of such a file; 0 for any other. */
function partNumber(name: string): number {
  return isPartFileName(name) ? Number(/-(\d+)\.[a-z]+$/.exec(name)?.[1] ?? 0) : 0;
}
