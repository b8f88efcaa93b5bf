import { open } from 'node:fs/promises';
import type { Worker } from 'node:worker_threads';
import { UNKNOWN_FILE_INFO, type FileInfo } from './upload.ts';
import { SerialQueue } from './serial-queue.ts';

/**
 * How much of a file is read. It is this large because phones store a thumbnail and metadata before the
 * picture's dimensions.
 */
const INSPECTED_BYTES = 512 * 1_024;
/** An inspection normally takes a few milliseconds. */
const TIMEOUT_S = 10;
/** The worker thread is stopped after this long without work. */
const IDLE_MS = 30_000;

/**
 * Detects an uploaded file's type and dimensions from its first bytes. The decoders run in a worker thread,
 * so no file can block the node. If one crashes or times out, the thread is ended and the type is unknown.
 */
export class FileInspector {
  readonly #createWorker: () => Worker;
  readonly #timeoutS: number;
  readonly #queue = new SerialQueue();
  #worker: Worker | null = null;
  #idleTimer: NodeJS.Timeout | null = null;
  #state: 'open' | 'closed' = 'open';

  /** @param createWorker starts a thread that runs the decoders, which are in `file-look.ts`. */
  constructor(createWorker: () => Worker, timeoutS = TIMEOUT_S) {
    this.#timeoutS = timeoutS;
    this.#createWorker = createWorker;
  }

  inspect(path: string): Promise<FileInfo> {
    return this.#queue.run(async () => {
      if (this.#idleTimer !== null) clearTimeout(this.#idleTimer);
      const firstBytes = await readFirstBytes(path);
      if (this.#state === 'closed') return UNKNOWN_FILE_INFO;
      const info = await this.#inspectInWorker(firstBytes);
      this.#idleTimer = setTimeout(() => void this.#stopWorker(), IDLE_MS).unref();
      return info;
    });
  }

  /** Stops the worker thread. An inspection in progress reports an unknown type. */
  close(): Promise<void> {
    this.#state = 'closed';
    return this.#stopWorker();
  }

  async #stopWorker(): Promise<void> {
    if (this.#idleTimer !== null) clearTimeout(this.#idleTimer);
    const worker = this.#worker;
    this.#worker = null;
    await worker?.terminate();
  }

  async #inspectInWorker(firstBytes: Uint8Array): Promise<FileInfo> {
    const worker = (this.#worker ??= this.#startWorker());
    const info = await askWorker(worker, firstBytes, this.#timeoutS);

    if (info === null) await this.#stopWorker();
    return info ?? UNKNOWN_FILE_INFO;
  }

  #startWorker(): Worker {
    const worker = this.#createWorker();
    // An error also ends the thread, so handling `exit` is enough.
    worker
      .on('error', () => undefined)
      .once('exit', () => {
        if (this.#worker === worker) this.#worker = null;
      });
    return worker;
  }
}

/** Sends the bytes to the worker, and returns its answer. Null if it exits or times out first. */
async function askWorker(worker: Worker, firstBytes: Uint8Array, timeoutS: number): Promise<FileInfo | null> {
  const { promise: answer, resolve: settle } = Promise.withResolvers<FileInfo | null>();
  const giveUp = (): void => settle(null);

  // Counts timer callbacks instead of elapsed time, so that a paused machine does not cause a timeout.
  let seconds = 0;
  const timer = setInterval(() => {
    seconds += 1;
    if (seconds > timeoutS) giveUp();
  }, 1_000);

  worker.once('message', settle).once('exit', giveUp);
  try {
    worker.postMessage(firstBytes, []);
    return await answer;
  } finally {
    clearInterval(timer);
    worker.off('message', settle).off('exit', giveUp);
  }
}

async function readFirstBytes(path: string): Promise<Uint8Array> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(INSPECTED_BYTES), 0, INSPECTED_BYTES, 0);
    return buffer.slice(0, bytesRead);
  } finally {
    await file.close();
  }
}
