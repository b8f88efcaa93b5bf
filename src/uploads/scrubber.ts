import { open } from 'node:fs/promises';
import { createHash } from 'node:crypto';
import type { ReferencedFile } from './upload.ts';
import type { FileFolder } from './file-folder.ts';

/** The bytes read in each step. Four steps a second read 10 GB in a day. */
const STEP_BYTES = 32 * 1_024;

/**
 * Slowly verifies the checksums of all uploaded files, to find corruption while another node still has a good
 * copy. One pass over the files is a generator that pauses after each read, and each call of `step` resumes
 * it once.
 */
export class Scrubber {
  readonly #folder: FileFolder;
  readonly #listFiles: () => Iterable<ReferencedFile>;
  readonly #onDamaged: (file: ReferencedFile) => void;
  readonly #buffer = Buffer.alloc(STEP_BYTES);
  #pass: AsyncGenerator<void, void> | null = null;
  #isRunning = false;

  /**
   * @param listFiles returns the local files that messages refer to. It is iterated lazily.
   * @param onDamaged called for a file whose checksum is wrong.
   */
  constructor(
    folder: FileFolder,
    listFiles: () => Iterable<ReferencedFile>,
    onDamaged: (file: ReferencedFile) => void,
  ) {
    this.#folder = folder;
    this.#listFiles = listFiles;
    this.#onDamaged = onDamaged;
  }

  /** Reads the next piece. @returns whether all files have now been read. */
  async step(): Promise<boolean> {
    if (this.#isRunning) return false;
    this.#isRunning = true;
    try {
      this.#pass ??= this.#scrub();
      const { done = false } = await this.#pass.next();
      if (done) this.#pass = null;
      return done;
    } finally {
      this.#isRunning = false;
    }
  }

  async close(): Promise<void> {
    await this.#pass?.return();
  }

  async *#scrub(): AsyncGenerator<void, void> {
    for (const file of this.#listFiles()) {
      const checksum = yield* this.#hashFile(file.id);
      // Null means that the file is missing, which `FileKeeper` handles.
      if (checksum !== null && checksum !== file.checksum) this.#onDamaged(file);
    }
  }

  /** Hashes a file, yielding after each piece. Returns its checksum, or null if it cannot be opened. */
  async *#hashFile(id: string): AsyncGenerator<void, string | null> {
    const handle = await open(this.#folder.pathOf(id), 'r').catch(() => null);
    if (handle === null) return null;
    try {
      const hash = createHash('sha256');
      for (;;) {
        const { bytesRead } = await handle.read(this.#buffer, 0, STEP_BYTES, null);
        if (bytesRead === 0) return hash.digest('hex');
        hash.update(this.#buffer.subarray(0, bytesRead));
        yield;
      }
    } catch {
      // An unreadable file counts as corrupt, and the empty string matches no checksum.
      return '';
    } finally {
      await handle.close();
    }
  }
}
