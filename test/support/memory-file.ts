import type { RawFile } from '../../src/disk/unnamed-file.ts';

/** How the next read goes wrong. `stale` returns zeros, as if the write had been lost. */
export type Misread = 'error' | 'flipped-bit' | 'stale' | 'misdirected';

/** A `RawFile` in memory that can fail, fill up and return wrong bytes. */
export class MemoryFile implements RawFile {
  bytes = Buffer.alloc(0);
  /** While it is full, a write that extends the file stores half of its bytes and fails. */
  isFull = false;
  /** Whether a write over existing bytes needs space too. */
  copiesOnWrite = false;
  /** Called before each read. Returns the fault to inject, or null. */
  misread: () => Misread | null = () => null;
  readonly #queued: (() => void)[] = [];
  readonly #later: (complete: () => void, access: 'reads' | 'writes') => void;
  #size = 0;

  /**
   * @param later schedules the completion of an asynchronous call. By default, calls complete in `settle`.
   */
  constructor(later?: (complete: () => void, access: 'reads' | 'writes') => void) {
    this.#later = later ?? ((complete) => this.#queued.push(complete));
  }

  /** Completes all asynchronous calls, including those that their callbacks start. */
  settle(): void {
    for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) next();
  }

  readSync(into: Uint8Array, position: number): void {
    const how = this.misread();
    if (how === 'error') throw new Error('EIO: i/o error, read');
    if (position + into.length > this.#size) throw new Error('read beyond the end of the file');
    const from = position + (how === 'misdirected' ? 4 : 0);
    if (how !== 'stale') into.set(this.bytes.subarray(from, from + into.length));
    if (how === 'flipped-bit') into[into.length >> 1]! ^= 1;
  }

  writeSync(bytes: Uint8Array, position: number): void {
    const fails = this.isFull && (this.copiesOnWrite || position + bytes.length > this.#size);
    const written = fails ? bytes.subarray(0, bytes.length >> 1) : bytes;
    this.#size = Math.max(this.#size, position + written.length);
    if (this.#size > this.bytes.length) this.bytes = Buffer.concat([this.bytes], 2 * this.#size);
    this.bytes.set(written, position);
    if (fails) throw new Error('ENOSPC: no space left on device, write');
  }

  read(into: Uint8Array, position: number, done: (error: Error | null) => void): void {
    this.#later(() => done(errorOf(() => this.readSync(into, position))), 'reads');
  }

  write(bytes: Uint8Array, position: number, done: (error: Error | null) => void): void {
    this.#later(() => done(errorOf(() => this.writeSync(bytes, position))), 'writes');
  }

  close(): void {
    this.#queued.length = 0;
  }
}

function errorOf(call: () => void): Error | null {
  try {
    call();
    return null;
  } catch (error) {
    return error as Error;
  }
}
