import { open, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Makes a folder's disk do a durable write, to see whether it responds. Anything less could be answered from
 * the system's cache. The file is unlinked at once, so it leaves nothing behind.
 */
export class DiskProbe {
  readonly #path: string;
  #file: FileHandle | null = null;
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(folder: string) {
    this.#path = join(folder, 'disk-probe.tmp');
  }

  /** Resolves when the disk has responded, even with an error. Calls must not overlap. */
  write(): Promise<void> {
    // A full or missing disk has its own warning.
    return (this.#lastWrite = this.#write().catch(() => undefined));
  }

  /** Closes the file after the last write. It does not wait for that, because the disk may hang. */
  close(): void {
    this.#lastWrite.then(() => this.#file?.close()).catch(() => undefined);
  }

  async #write(): Promise<void> {
    if (this.#file === null) {
      // Remove any leftover first. A crash between creating and unlinking the file leaves an empty one.
      await rm(this.#path, { force: true });
      this.#file = await open(this.#path, 'wx', 0o600);
      await rm(this.#path);
    }

    await this.#file.write(new Uint8Array(1), 0, 1, 0);
    await this.#file.datasync();
  }
}
