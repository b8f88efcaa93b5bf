import { closeSync, openSync, read, readSync, rmSync, write, writeSync } from 'node:fs';

type Done = (error: Error | null) => void;

/** Reads and writes whole buffers at positions of one file. A short read or write is an error. */
export interface RawFile {
  readSync(into: Uint8Array, position: number): void;
  writeSync(bytes: Uint8Array, position: number): void;
  /** Asynchronous. `done` is never called synchronously. */
  read(into: Uint8Array, position: number, done: Done): void;
  /** Asynchronous. `done` is never called synchronously. */
  write(bytes: Uint8Array, position: number, done: Done): void;
  close(): void;
}

/**
 * A file that is created by the first write and unlinked at once, so the system reclaims it when the process
 * ends. It is never synced.
 */
export class UnnamedFile implements RawFile {
  readonly #path: string;
  readonly #beforeGrowing: (toBytes: number) => void;
  #size = 0;
  #descriptor: number | null = null;
  #pendingCalls = 0;
  #isClosed = false;

  /**
   * @param beforeGrowing is called before a write past the end. If it throws, the write fails with that
   *   error.
   */
  constructor(path: string, beforeGrowing: (toBytes: number) => void = () => undefined) {
    this.#path = path;
    this.#beforeGrowing = beforeGrowing;
  }

  readSync(into: Uint8Array, position: number): void {
    const error = shortTransferError(readSync(this.#open(), into, 0, into.length, position), into);
    if (error !== null) throw error;
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.#growTo(position + bytes.length);
    const error = shortTransferError(writeSync(this.#open(), bytes, 0, bytes.length, position), bytes);
    if (error !== null) throw error;
  }

  read(into: Uint8Array, position: number, done: Done): void {
    this.#runAsync(into, done, (file, finish) => read(file, into, 0, into.length, position, finish));
  }

  write(bytes: Uint8Array, position: number, done: Done): void {
    this.#runAsync(bytes, done, (file, finish) => {
      this.#growTo(position + bytes.length);
      write(file, bytes, 0, bytes.length, position, finish);
    });
  }

  /**
   * Closes the file once the running calls have finished. Closing earlier could send them to another file
   * that reuses the descriptor number, such as the Raft log. Those calls never call back.
   */
  close(): void {
    this.#isClosed = true;
    if (this.#pendingCalls > 0 || this.#descriptor === null) return;
    closeSync(this.#descriptor);
    this.#descriptor = null;
  }

  #growTo(bytes: number): void {
    if (bytes <= this.#size) return;
    this.#beforeGrowing(bytes);
    this.#size = bytes;
  }

  #runAsync(
    buffer: Uint8Array,
    done: Done,
    call: (descriptor: number, finish: (error: Error | null, count: number) => void) => void,
  ): void {
    const finish = (error: Error | null, count: number): void => {
      this.#pendingCalls -= 1;
      if (this.#isClosed) this.close();
      else done(error ?? shortTransferError(count, buffer));
    };

    this.#pendingCalls += 1;
    try {
      call(this.#open(), finish);
    } catch (error) {
      setImmediate(finish, error as Error, 0);
    }
  }

  #open(): number {
    if (this.#isClosed) throw new Error('the file is closed');
    if (this.#descriptor !== null) return this.#descriptor;

    // Remove any leftover first. A crash between creating and unlinking the file leaves an empty one.
    rmSync(this.#path, { force: true });
    this.#descriptor = openSync(this.#path, 'wx+', 0o600);
    rmSync(this.#path);
    return this.#descriptor;
  }
}

const shortTransferError = (count: number, { length }: Uint8Array): Error | null =>
  count === length ? null : new Error(`only ${count} of ${length} bytes were transferred`);
