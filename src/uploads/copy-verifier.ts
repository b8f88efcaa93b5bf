/*
 * Verifies the checksums of one node's copies of files, before a member is removed. A damaged copy can have
 * the right size, and must not count in place of the good one on the member that leaves.
 *
 * The leader asks for the progress again and again, and those questions keep the work going. Each copy is
 * read once for a removal, unless it changes or this process restarts.
 *
 * The work has two halves. `withCheck` wraps an open file, and hashes its bytes for whoever reads them, such
 * as a node that copies the file. `CopyVerifier` is a reader that wants only the verdict, and drops the
 * bytes.
 */

import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { Throttle } from './throttle.ts';
import type { ReferencedFile, Upload } from './upload.ts';

export interface OpenFile {
  readonly upload: Upload;
  readonly body: Readable;
}

/**
 * Receives the verdict on a copy. It is a callback, because the verdict comes while the file is being read,
 * and never if the reader stops early.
 */
export type OnVerdict = (isIntact: boolean) => void;

/** Opens a copy on this disk, and returns `withCheck` of it. */
type OpenChecked = (id: string, onVerdict: OnVerdict) => Promise<OpenFile | null>;

interface Copy {
  readonly id: string;
  readonly bytes: number;
  /** A copy is verified again if this time changes. */
  readonly changedAtMs: number;
}

/** The work stops this long after the last question. It is longer than the leader pauses between two. */
const STOP_AFTER_MS = 60_000;
/** A question after this long a pause belongs to another removal, for which the results are too old. */
const FORGET_AFTER_MS = 600_000;
/** How long a question waits for the work, so that a small chat needs no second one. */
const WAIT_MS = 200;

export class CopyVerifier {
  readonly #openChecked: OpenChecked;
  readonly #throttle: Throttle;
  /** The `changedAtMs` of each intact copy, by file ID. */
  readonly #intact = new Map<string, number>();
  /** The copy that is being read, and how far. */
  #reading: { readonly id: string; bytes: number } | null = null;
  #pass: Promise<void> | null = null;
  #askedAtMs = 0;
  #problem: string | null = null;
  #isClosed = false;

  constructor(openChecked: OpenChecked, bytesPerSecond: number) {
    this.#openChecked = openChecked;
    this.#throttle = new Throttle(bytesPerSecond);
  }

  /** Why the last pass could not read a copy; null if it read all. */
  get problem(): string | null {
    return this.#problem;
  }

  /**
   * Verifies these copies in the background.
   * @returns the bytes left to read of each copy that is not known to be intact, by file ID.
   */
  async verify(copies: readonly Copy[]): Promise<ReadonlyMap<string, number>> {
    if (performance.now() - this.#askedAtMs > FORGET_AFTER_MS) this.#intact.clear();
    this.#askedAtMs = performance.now();

    const listed = new Set(copies.map(({ id }) => id));
    for (const id of this.#intact.keys()) if (!listed.has(id)) this.#intact.delete(id);

    const isUnverified = ({ id, changedAtMs }: Copy): boolean => this.#intact.get(id) !== changedAtMs;
    this.#pass ??= this.#readAll(copies.filter(isUnverified)).finally(() => {
      this.#pass = null;
    });
    await Promise.race([this.#pass, sleep(WAIT_MS, undefined, { ref: false })]);

    const bytesRead = (id: string): number => (this.#reading?.id === id ? this.#reading.bytes : 0);
    return new Map(copies.filter(isUnverified).map(({ id, bytes }) => [id, bytes - bytesRead(id)]));
  }

  /** Stops reading after the current piece. */
  close(): void {
    this.#isClosed = true;
  }

  async #readAll(copies: readonly Copy[]): Promise<void> {
    let problem: string | null = null;
    for (const copy of copies) {
      if (this.#isClosed || performance.now() - this.#askedAtMs > STOP_AFTER_MS) break;

      try {
        await this.#read(copy);
      } catch (error) {
        // The copy stays unverified, so the next pass tries again.
        problem = `cannot read a file: ${(error as Error).message}`;
      }
    }

    this.#reading = null;
    this.#problem = problem;
  }

  async #read({ id, changedAtMs }: Copy): Promise<void> {
    const reading = { id, bytes: 0 };
    this.#reading = reading;

    const rememberIfIntact: OnVerdict = (isIntact) => {
      if (isIntact) this.#intact.set(id, changedAtMs);
    };
    const file = await this.#openChecked(id, rememberIfIntact);
    if (file === null) return;

    // Reading the file to its end produces the verdict.
    for await (const { byteLength } of file.body as AsyncIterable<Uint8Array>) {
      if (this.#isClosed) return;
      reading.bytes += byteLength;
      await this.#throttle.pace(byteLength);
    }
  }
}

/** Returns the same file, and reports whether it matches its message once that is known. */
export function withCheck(
  file: OpenFile | null,
  referenced: ReferencedFile,
  onVerdict: OnVerdict,
): OpenFile | null {
  // A receiver checks the metadata first, so a file with wrong metadata cannot be copied either.
  if (file?.upload.checksum !== referenced.checksum) {
    onVerdict(false);
    return file;
  }

  return { upload: file.upload, body: verifiedWhileRead(file.body, referenced, onVerdict) };
}

/** Wraps the stream of a whole file. */
export function verifiedWhileRead(
  source: Readable,
  referenced: ReferencedFile,
  onVerdict: OnVerdict,
): Readable {
  const body = Readable.from(checkedBytes(source, referenced, onVerdict), { objectMode: false });
  // The file is opened before the generator starts, and must be closed even if that never happens.
  source.on('error', () => undefined);
  body.once('close', () => source.destroy());
  return body;
}

/** Passes a file's bytes on, and reports whether they match the checksum. */
async function* checkedBytes(
  body: AsyncIterable<Uint8Array>,
  { bytes, checksum }: ReferencedFile,
  onVerdict: OnVerdict,
): AsyncGenerator<Uint8Array, void> {
  const hash = createHash('sha256');
  let readBytes = 0;
  try {
    for await (const chunk of body) {
      hash.update(chunk);
      readBytes += chunk.byteLength;
      // Report before the last chunk is passed on, because the receiver may hang up as soon as it has it.
      if (readBytes === bytes) onVerdict(hash.copy().digest('hex') === checksum);
      yield chunk;
    }
  } catch (error) {
    // Other errors, such as wrong permissions, can be corrected. The file is then worth waiting for.
    if ((error as NodeJS.ErrnoException).code === 'EIO') onVerdict(false);
    throw error;
  }

  // An empty file has no last chunk.
  if (readBytes === 0) onVerdict(hash.digest('hex') === checksum);
}
