import { open, type FileHandle } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { UNKNOWN_LOOK, type FileLook, type Upload } from './upload.ts';
import { SerialQueue } from './file-folder.ts';

const CHUNK_BYTES = 64 * 1_024;

/** The temporary file of an upload in progress. */
interface ArrivingFile {
  readonly path: string;
  readonly bytes: number;
}

/**
 * An upload in progress, which can be forwarded to other nodes while it arrives. Each reader reads from the disk at its own pace, so a slow node
 * delays no other and nothing is buffered. The creator must end it with `whole` or `breakOff`.
 */
export class Arrival {
  readonly #keptAt: string;
  #file: ArrivingFile | null = null;
  #state: 'arriving' | 'broken' | Upload = 'arriving';
  #waiting: (() => void)[] = [];
  /** Rejects with the reason when the upload is aborted. */
  readonly stopped: Promise<never>;
  #stop: (why: Error) => void = () => undefined;

  /** @param keptAt the path of the finished file. */
  constructor(keptAt: string) {
    this.#keptAt = keptAt;
    this.stopped = new Promise((_, reject) => {
      this.#stop = reject;
    });
    this.stopped.catch(() => undefined);
  }

  get isBroken(): boolean {
    return this.#state === 'broken';
  }

  begin(file: ArrivingFile): void {
    this.#file = file;
    this.grew();
  }

  /** More bytes are on the disk. */
  grew(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }

  whole(upload: Upload): void {
    if (this.#state === 'arriving') this.#state = upload;
    this.grew();
  }

  /** Aborts the upload, unless it is complete. @param why the error for the uploader. */
  breakOff(why: Error): void {
    if (this.#state === 'arriving') this.#state = 'broken';
    this.#stop(why);
    this.grew();
  }

  /** Yields the bytes as they arrive, and returns the metadata. Throws if the upload is aborted. */
  async *read(): AsyncGenerator<Uint8Array, Upload> {
    let handle: FileHandle | null = null;
    try {
      for (let at = 0; ;) {
        if (this.#state === 'broken') throw new Error('the upload was interrupted');
        const file = this.#file;
        if (file !== null && at < file.bytes) {
          handle ??= await this.#open(file);
          const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, file.bytes - at));
          const { bytesRead } = await handle.read(chunk, 0, chunk.byteLength, at);
          if (bytesRead === 0) throw new Error('the upload is shorter than it was');
          at += bytesRead;
          yield chunk.subarray(0, bytesRead);
        } else if (this.#state === 'arriving') await new Promise<void>((wake) => this.#waiting.push(wake));
        else return this.#state;
      }
    } finally {
      await handle?.close();
    }
  }

  async #open({ path }: ArrivingFile): Promise<FileHandle> {
    try {
      return await open(path, 'r');
    } catch {
      return open(this.#keptAt, 'r');
    }
  }
}

/** Callers that wait for a file to reach this node. */
export class FileWaiters {
  readonly #waiting = new Map<string, Set<() => void>>();

  /** Resolves when the file has arrived, or after the timeout. */
  async wait(id: string, withinMs: number): Promise<void> {
    const waiting = this.#waiting.get(id) ?? new Set();
    this.#waiting.set(id, waiting);
    await new Promise<void>((resolve) => {
      const timer = setTimeout(() => done(), withinMs);
      const done = (): void => {
        clearTimeout(timer);
        waiting.delete(done);
        if (waiting.size === 0 && this.#waiting.get(id) === waiting) this.#waiting.delete(id);
        resolve();
      };
      waiting.add(done);
    });
  }

  came(id: string): void {
    for (const done of this.#waiting.get(id) ?? []) done();
  }

  close(): void {
    for (const id of this.#waiting.keys()) this.came(id);
  }
}

/** Timers are too imprecise for shorter pauses. */
const LEAST_REST_MS = 10;
/** After writing files, the disk is left to the log for this many times as long. */
const RESTS = 4;
/** Caps the pause, so that uploads continue after a disk has stalled for seconds. */
const LONGEST_REST_MS = 250;

/** Limits the combined rate of incoming files, so that messages have priority. On a busy disk, each write is followed by a longer pause. */
export class Throttle {
  readonly #bytesPerMs: number;
  /** When all bytes so far would have arrived if they came at exactly this pace. */
  #dueAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /** Resolves when more bytes may be read. @param busyMs how long the disk was busy with files since the last call. */
  async took(bytes: number, busyMs = 0): Promise<void> {
    const restMs = this.restAfter(bytes, busyMs, performance.now());
    if (restMs >= LEAST_REST_MS) await sleep(restMs);
  }

  /** How long to pause before reading more. */
  restAfter(bytes: number, busyMs: number, nowMs: number): number {
    const forDiskMs = Math.min(LONGEST_REST_MS, RESTS * busyMs);
    this.#dueAtMs = Math.max(nowMs, this.#dueAtMs) + Math.max(bytes / this.#bytesPerMs, forDiskMs);
    return this.#dueAtMs - nowMs;
  }
}

/** Limits of unsent uploads on one node. The chat page sends each file as soon as it is uploaded. */
const MAX_BYTES_OF_ACCOUNT = 250 * 2 ** 20;
const MAX_BYTES_IN_ALL = 2 ** 30;
/** The minimum that a file counts as, because of its metadata file and folder entries. */
const LEAST_OF_FILE = 8_192;
/** An account may use this share of the remaining space, so a few accounts cannot take all of it. */
const SHARE = 1 / 3;

interface Held {
  readonly account: number;
  readonly bytes: number;
}

/** Counts uploads that no message refers to yet. Without a limit, one account could fill the disk with them. */
export class UnsentUploads {
  /** Finished uploads are keyed by ID, and unfinished ones by their `Arrival`. */
  readonly #held = new Map<unknown, Held>();
  readonly #byAccount = new Map<number, number>();
  #all = 0;

  /** @param of the file's ID, or its `Arrival`. @param bytes received so far. */
  add(of: unknown, account: number, bytes: number): void {
    this.forget(of);
    const held = { account, bytes: Math.max(bytes, LEAST_OF_FILE) };
    this.#held.set(of, held);
    this.#count(held, 1);
  }

  /** Stops counting an upload that was sent or removed. */
  forget(of: unknown): void {
    const held = this.#held.get(of);
    if (held === undefined) return;
    this.#held.delete(of);
    this.#count(held, -1);
  }

  /** Whether the account may store another upload. @param of an upload in progress, which is not counted. */
  hasRoom(account: number, of?: unknown): boolean {
    const part = this.#held.get(of)?.bytes ?? 0;
    const own = (this.#byAccount.get(account) ?? 0) - part;
    return own < Math.min(MAX_BYTES_OF_ACCOUNT, (MAX_BYTES_IN_ALL - (this.#all - part)) * SHARE);
  }

  #count({ account, bytes }: Held, sign: 1 | -1): void {
    this.#all += sign * bytes;
    const own = (this.#byAccount.get(account) ?? 0) + sign * bytes;
    if (own === 0) this.#byAccount.delete(account);
    else this.#byAccount.set(account, own);
  }
}

/** Phones store a thumbnail and metadata before the picture's dimensions. */
const LOOK_BYTES = 512 * 1_024;
/** An inspection normally takes a few milliseconds. */
const TIMEOUT_S = 10;
const IDLE_MS = 30_000;

/**
 * Detects a file's type and dimensions from its first bytes. The decoders run in a worker thread, so no file can block the node. If one crashes or
 * times out, the thread is ended and the type is unknown.
 */
export class FileLooker {
  readonly #begin: () => Worker;
  readonly #timeoutS: number;
  readonly #turns = new SerialQueue();
  #worker: Worker | null = null;
  #idle: NodeJS.Timeout | null = null;
  #state: 'open' | 'closed' = 'open';

  /** @param begin starts a thread that runs `file-look.ts`. */
  constructor(begin: () => Worker, timeoutS = TIMEOUT_S) {
    this.#timeoutS = timeoutS;
    this.#begin = begin;
  }

  lookAt(path: string): Promise<FileLook> {
    return this.#turns.run(async () => {
      if (this.#idle !== null) clearTimeout(this.#idle);
      const start = await beginningOf(path);
      if (this.#state === 'closed') return UNKNOWN_LOOK;
      const look = await this.#ask(start);
      this.#idle = setTimeout(() => void this.#end(), IDLE_MS).unref();
      return look;
    });
  }

  /** An inspection in progress reports an unknown type. */
  close(): Promise<void> {
    this.#state = 'closed';
    return this.#end();
  }

  async #end(): Promise<void> {
    if (this.#idle !== null) clearTimeout(this.#idle);
    const worker = this.#worker;
    this.#worker = null;
    await worker?.terminate();
  }

  async #ask(start: Uint8Array): Promise<FileLook> {
    const worker = (this.#worker ??= this.#beginThread());
    const look = await new Promise<FileLook | null>((resolve) => {
      // Counts ticks instead of elapsed time, so that a paused machine does not cause a timeout.
      let seconds = 0;
      const timer = setInterval(() => {
        seconds += 1;
        if (seconds > this.#timeoutS) end(null);
      }, 1_000);
      const gone = (): void => end(null);
      const end = (found: FileLook | null): void => {
        clearInterval(timer);
        worker.off('message', end).off('exit', gone);
        resolve(found);
      };
      worker.once('message', end).once('exit', gone);
      worker.postMessage(start, []);
    });
    if (look === null) await this.#end();
    return look ?? UNKNOWN_LOOK;
  }

  #beginThread(): Worker {
    const worker = this.#begin();
    // An error ends the thread.
    worker
      .on('error', () => undefined)
      .once('exit', () => {
        if (this.#worker === worker) this.#worker = null;
      });
    return worker;
  }
}

async function beginningOf(path: string): Promise<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(LOOK_BYTES), 0, LOOK_BYTES, 0);
    return buffer.slice(0, bytesRead);
  } finally {
    await file.close();
  }
}
