import { open, type FileHandle } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { UNKNOWN_LOOK, type FileLook, type Upload } from './upload.ts';
import { SerialQueue } from './file-folder.ts';

const CHUNK_BYTES = 64 * 1_024;

/** Where the bytes of an arrival are: first aside, then under the name of the file. */
interface ArrivingFile {
  readonly path: string;
  readonly bytes: number;
}

/**
 * A file that arrives, for those who pass it on meanwhile: each reads it from the disk at a pace of its own, so that a slow node delays nobody and nothing waits in
 * memory. Whoever makes one must end it: with `whole` or `breakOff`.
 */
export class Arrival {
  readonly #keptAt: string;
  #file: ArrivingFile | null = null;
  #state: 'arriving' | 'broken' | Upload = 'arriving';
  #waiting: (() => void)[] = [];
  /** Rejects when somebody else ends the arrival, with the reason. */
  readonly stopped: Promise<never>;
  #stop: (why: Error) => void = () => undefined;

  /** @param keptAt where the file is once it is whole. */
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

  /** Of one that is whole, nothing changes. @param why for whoever sends it, and does not know yet. */
  breakOff(why: Error): void {
    if (this.#state === 'arriving') this.#state = 'broken';
    this.#stop(why);
    this.grew();
  }

  /** All bytes, as they come, and then what is known of them. Throws when the arrival breaks off. */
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

/** Those who wait until a file is here. */
export class FileWaiters {
  readonly #waiting = new Map<string, Set<() => void>>();

  /** Resolves when it has come, or when the time is up. */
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

/** Shorter rests would be less exact than they are long. */
const LEAST_REST_MS = 10;
/** After the disk has written files for some time, it is left to the log for so many times as long. */
const RESTS = 4;
/** However busy the machine is, files arrive: a disk may stand still for seconds. */
const LONGEST_REST_MS = 250;

/** Bounds how fast bytes are taken, all files together: what people write goes first. The busier the disk and the machine are, the longer each write takes, and the rest after it. */
export class Throttle {
  readonly #bytesPerMs: number;
  /** When all bytes so far would have arrived if they came at exactly this pace. */
  #dueAtMs = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000;
  }

  /** Resolves when it is time for more. @param busyMs for how long the disk was busy with files since the last call. */
  async took(bytes: number, busyMs = 0): Promise<void> {
    const restMs = this.restAfter(bytes, busyMs, performance.now());
    if (restMs >= LEAST_REST_MS) await sleep(restMs);
  }

  /** How long nothing is to be taken now. */
  restAfter(bytes: number, busyMs: number, nowMs: number): number {
    const forDiskMs = Math.min(LONGEST_REST_MS, RESTS * busyMs);
    this.#dueAtMs = Math.max(nowMs, this.#dueAtMs) + Math.max(bytes / this.#bytesPerMs, forDiskMs);
    return this.#dueAtMs - nowMs;
  }
}

/** Of one account, and of all together, on one node. A page sends each file as soon as it is uploaded. */
const MAX_BYTES_OF_ACCOUNT = 250 * 2 ** 20;
const MAX_BYTES_IN_ALL = 2 ** 30;
/** A file takes more room than its bytes: what is noted beside it, and names in the folder. */
const LEAST_OF_FILE = 8_192;
/** As long as there is room, each account may take a part of what is left: so a few that take all they can leave room to everybody else. */
const SHARE = 1 / 3;

interface Held {
  readonly account: number;
  readonly bytes: number;
}

/** Uploads that were not sent yet: without a limit, one account could fill the disk with them. */
export class UnsentUploads {
  /** Those that are here, by their IDs, and those that arrive, by whatever stands for them. */
  readonly #held = new Map<unknown, Held>();
  readonly #byAccount = new Map<number, number>();
  #all = 0;

  /** @param of its ID, or something that stands for it as long as it arrives. @param bytes that are here by now. */
  add(of: unknown, account: number, bytes: number): void {
    this.forget(of);
    const held = { account, bytes: Math.max(bytes, LEAST_OF_FILE) };
    this.#held.set(of, held);
    this.#count(held, 1);
  }

  /** It was sent, or removed. */
  forget(of: unknown): void {
    const held = this.#held.get(of);
    if (held === undefined) return;
    this.#held.delete(of);
    this.#count(held, -1);
  }

  /** Whether the account may leave another file here. @param of this one, of which a part is here already. */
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

/** Telephones put a small picture and notes before the size of the large one. */
const LOOK_BYTES = 512 * 1_024;
/** A look takes a few milliseconds. */
const TIMEOUT_S = 10;
const IDLE_MS = 30_000;

/**
 * Tells what a file is by its beginning. The libraries that decode it run in a thread of their own, so that no file can keep the chat waiting: what takes too long
 * there, or breaks it, is ended with the thread, and is a file of an unknown type.
 */
export class FileLooker {
  readonly #begin: () => Worker;
  readonly #timeoutS: number;
  readonly #turns = new SerialQueue();
  #worker: Worker | null = null;
  #idle: NodeJS.Timeout | null = null;
  #state: 'open' | 'closed' = 'open';

  /** @param begin begins a thread that runs `file-look.ts`. */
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

  /** A look that has begun finds nothing then. */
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
      // Counted, as a machine that was paused has lost no patience.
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
