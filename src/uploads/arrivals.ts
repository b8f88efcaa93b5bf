/*
 * Tracks files that are on their way to this node. An `Arrival` is one upload in progress, `admitUpload`
 * limits how many run at once, and `FileWaiters` holds the callers that wait for a file.
 */

import { open, type FileHandle } from 'node:fs/promises';
import type { Upload } from './upload.ts';

const CHUNK_BYTES = 64 * 1_024;
export const MAX_ARRIVALS = 64;
const MAX_ARRIVALS_PER_ACCOUNT = MAX_ARRIVALS / 2;

/** The temporary file of an upload in progress. `bytes` grows as it is written. */
interface ArrivingFile {
  readonly path: string;
  readonly bytes: number;
}

/**
 * An upload in progress, which can be forwarded to other nodes while it arrives. Each reader reads from the
 * disk at its own pace, so a slow node delays no other and nothing is buffered. The creator must end it with
 * `complete` or `abort`.
 */
export class Arrival {
  readonly #finalPath: string;
  #file: ArrivingFile | null = null;
  /** Once the upload is complete, this is its metadata. */
  #state: 'arriving' | 'aborted' | Upload = 'arriving';
  #waiting: (() => void)[] = [];
  readonly #stop = Promise.withResolvers<never>();
  /** Rejects with the reason when the upload is aborted. */
  readonly stopped: Promise<never> = this.#stop.promise;

  /** @param finalPath the path of the finished file. */
  constructor(finalPath: string) {
    this.#finalPath = finalPath;
    // Avoids an unhandled rejection if no caller awaits it.
    this.stopped.catch(() => undefined);
  }

  get isAborted(): boolean {
    return this.#state === 'aborted';
  }

  /** Called once the temporary file exists, so that readers can start. */
  begin(file: ArrivingFile): void {
    this.#file = file;
    this.wakeReaders();
  }

  /** Wakes the readers, because more bytes are on disk or the state has changed. */
  wakeReaders(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const wake of waiting) wake();
  }

  /** Marks the upload as complete, unless it was aborted. */
  complete(upload: Upload): void {
    if (this.#state === 'arriving') this.#state = upload;
    this.wakeReaders();
  }

  /** Aborts the upload, unless it is complete. @param reason the error for the uploader. */
  abort(reason: Error): void {
    if (this.#state === 'arriving') this.#state = 'aborted';
    this.#stop.reject(reason);
    this.wakeReaders();
  }

  /** Yields the bytes as they arrive, and returns the metadata. Throws if the upload is aborted. */
  async *read(): AsyncGenerator<Uint8Array, Upload> {
    let handle: FileHandle | null = null;
    try {
      for (let offset = 0; ;) {
        if (this.#state === 'aborted') throw new Error('the upload was interrupted');

        // Pass on the bytes that are on the disk.
        const file = this.#file;
        if (file !== null && offset < file.bytes) {
          handle ??= await this.#open(file);
          const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, file.bytes - offset));
          const { bytesRead } = await handle.read(chunk, 0, chunk.byteLength, offset);
          if (bytesRead === 0) throw new Error('the upload is shorter than it was');
          offset += bytesRead;
          yield chunk.subarray(0, bytesRead);
          continue;
        }

        // This reader has caught up. Either the upload is complete, or it waits for more bytes.
        if (this.#state !== 'arriving') return this.#state;
        await new Promise<void>((wake) => this.#waiting.push(wake));
      }
    } finally {
      await handle?.close();
    }
  }

  async #open({ path }: ArrivingFile): Promise<FileHandle> {
    try {
      return await open(path, 'r');
    } catch {
      // The upload may have finished meanwhile, and been renamed to its final path.
      return open(this.#finalPath, 'r');
    }
  }
}

/** Client uploads in progress, by file ID. `account` is the one whose limits apply to the upload. */
export type Arrivals = Map<string, { readonly arrival: Arrival; readonly account: number }>;

/**
 * Whether the account may start an upload. If the node already has `MAX_ARRIVALS` in progress, this makes
 * room by aborting the oldest upload of the busiest account, provided that account has at least two more
 * uploads than this one.
 */
export function admitUpload(
  arrivals: Arrivals,
  account: number,
  abort: (id: string, arrival: Arrival) => void,
): boolean {
  const counts = new Map<number, number>();
  for (const { account: owner } of arrivals.values()) counts.set(owner, (counts.get(owner) ?? 0) + 1);
  const ownCount = counts.get(account) ?? 0;
  if (arrivals.size < MAX_ARRIVALS) return ownCount < MAX_ARRIVALS_PER_ACCOUNT;

  // The node is full. With a lead of only one upload, the two accounts would just swap places.
  const [busiestAccount, busiestCount] = [...counts].reduce((one, other) =>
    other[1] > one[1] ? other : one,
  );
  if (busiestCount <= ownCount + 1) return false;

  // The map is in the order in which the uploads began.
  for (const [id, { arrival, account: owner }] of arrivals) {
    if (owner !== busiestAccount) continue;
    abort(id, arrival);
    return true;
  }
  return false;
}

/** Resumes a caller of `FileWaiters.wait`. */
type Resume = () => void;

/** Callers that wait for a file to reach this node. */
export class FileWaiters {
  /** By file ID, the callers that wait, each with the timer of its timeout. */
  readonly #waiting = new Map<string, Map<Resume, NodeJS.Timeout>>();

  /** Resolves when the file has arrived, or after the timeout. */
  async wait(id: string, withinMs: number): Promise<void> {
    const callers = this.#waiting.getOrInsert(id, new Map());

    await new Promise<void>((resume) => {
      const timer = setTimeout(() => this.#wake(id, resume), withinMs);
      callers.set(resume, timer);
    });
  }

  /** Wakes the callers that wait for this file. */
  notifyArrived(id: string): void {
    for (const resume of this.#waiting.get(id)?.keys() ?? []) this.#wake(id, resume);
  }

  close(): void {
    for (const id of this.#waiting.keys()) this.notifyArrived(id);
  }

  /** Forgets one caller and its timer, and resumes it. */
  #wake(id: string, resume: Resume): void {
    const callers = this.#waiting.get(id);
    if (callers === undefined) return;

    clearTimeout(callers.get(resume));
    callers.delete(resume);
    if (callers.size === 0) this.#waiting.delete(id);
    resume();
  }
}
