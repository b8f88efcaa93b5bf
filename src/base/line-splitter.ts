const NEWLINE = 10;
const CARRIAGE_RETURN = 13;
const INITIAL_CAPACITY = 256;
const NO_BYTES = new Uint8Array(0);

export interface SplitLine {
  /** The line without its ending. If the line is too long, this is only its beginning. */
  readonly bytes: Uint8Array;
  readonly isTooLong: boolean;
}

/**
 * Splits a byte stream into lines that end with `\n` or `\r\n`, in linear time. Besides the chunks that were
 * not read yet, it holds at most one unfinished line. A line above the limit is reported once, and the rest
 * of it is skipped.
 *
 * Most callers need only `push` and `next`. `chunk`, `skip` and `readFromChunk` are for a caller that parses
 * whole lines directly from a chunk, and leaves the other lines to this class.
 */
export class LineSplitter {
  readonly #maxLineBytes: number;
  #chunks: Uint8Array[] = [];
  #unreadBytes = 0;
  /** The unfinished line. It is a copy, so that it does not keep a large chunk alive. */
  #partial = NO_BYTES;
  #partialBytes = 0;
  #isSkippingLongLine = false;

  /** @param maxLineBytes the limit, without the line ending. */
  constructor(maxLineBytes: number) {
    this.#maxLineBytes = maxLineBytes;
  }

  /** The unread part of the oldest chunk. */
  get chunk(): Uint8Array | undefined {
    return this.#chunks[0];
  }

  /** The number of bytes that were pushed, but not yet returned or skipped. */
  get heldBytes(): number {
    return this.#unreadBytes + this.#partialBytes;
  }

  /** Whether a line has begun whose newline was not read yet. */
  get isInLine(): boolean {
    return this.#partialBytes > 0 || this.#isSkippingLongLine;
  }

  /** Queues a chunk without copying it. It must not change until it has been read. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.#unreadBytes += chunk.length;
  }

  /** The next line; null if no further line is complete. */
  next(): SplitLine | null {
    while (this.#chunks.length > 0) {
      const line = this.readFromChunk();
      if (line !== null) return line;
    }
    return null;
  }

  /** Reads `chunk` up to its first newline, or to its end. Returns the line that this completes, if any. */
  readFromChunk(): SplitLine | null {
    const chunk = this.#chunks[0] ?? NO_BYTES;
    const newline = chunk.indexOf(NEWLINE);
    this.skip(newline === -1 ? chunk.length : newline + 1);
    if (newline === -1) return this.#append(chunk);

    // A line that lies within one chunk is returned without a copy.
    const piece = chunk.subarray(0, newline);
    if (!this.isInLine) return this.#toSplitLine(piece);

    // The piece ends a line that began in an earlier chunk. If it makes that line too long, `#append` returns
    // the line, and leaves nothing for `endLine`. Otherwise `endLine` returns it, unless it was reported
    // before.
    const tooLongLine = this.#append(piece);
    const line = this.endLine();
    return tooLongLine ?? line;
  }

  /** Drops the first bytes of `chunk`, for a caller that has read whole lines from it directly. */
  skip(bytes: number): void {
    const chunk = this.#chunks[0] ?? NO_BYTES;
    this.#unreadBytes -= bytes;
    if (bytes === chunk.length) this.#chunks.shift();
    else this.#chunks[0] = chunk.subarray(bytes);
  }

  /** Ends the unfinished line as a newline would. Returns null if it is empty or was reported as too long. */
  endLine(): SplitLine | null {
    this.#isSkippingLongLine = false;
    return this.#partialBytes === 0 ? null : this.#toSplitLine(this.#takePartial());
  }

  /** Drops everything that was not read. */
  clear(): void {
    this.#chunks = [];
    this.#unreadBytes = 0;
    this.endLine();
  }

  #toSplitLine(bytes: Uint8Array): SplitLine {
    const content = bytes[bytes.length - 1] === CARRIAGE_RETURN ? bytes.subarray(0, -1) : bytes;
    return { bytes: content, isTooLong: content.length > this.#maxLineBytes };
  }

  /** Adds to the unfinished line. Returns that line if it has become too long. */
  #append(piece: Uint8Array): SplitLine | null {
    if (this.#isSkippingLongLine || piece.length === 0) return null;

    // A `\r` at the end may be the start of the line ending, which does not count toward the limit.
    const length = this.#partialBytes + piece.length;
    const endingBytes = piece[piece.length - 1] === CARRIAGE_RETURN ? 1 : 0;
    if (length - endingBytes > this.#maxLineBytes) {
      this.#isSkippingLongLine = true;
      return { bytes: this.#partialBytes > 0 ? this.#takePartial() : piece, isTooLong: true };
    }

    if (length > this.#partial.length) {
      const larger = new Uint8Array(Math.max(length, 2 * this.#partial.length, INITIAL_CAPACITY));
      larger.set(this.#partial);
      this.#partial = larger;
    }
    this.#partial.set(piece, this.#partialBytes);
    this.#partialBytes = length;
    return null;
  }

  /** Returns the unfinished line and frees its buffer, because most connections rarely have one. */
  #takePartial(): Uint8Array {
    const bytes = this.#partial.subarray(0, this.#partialBytes);
    this.#partial = NO_BYTES;
    this.#partialBytes = 0;
    return bytes;
  }
}
