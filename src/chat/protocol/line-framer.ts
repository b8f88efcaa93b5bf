/*
 * Splits the bytes of a client connection into text lines, one command each. A command normally ends with a
 * newline. The original Conclave client sends no newline, so a pause ends a command too, until the
 * connection's first newline. `LineSplitter` finds the lines in the bytes, and this file adds decoding and
 * the pause.
 */

import { LineSplitter, type SplitLine } from '../../base/line-splitter.ts';

const NEWLINE = 10;
const CARRIAGE_RETURN = 13;
/**
 * How much of an unreadable line is returned as its `head`. That is enough for the request's tag, such as
 * `#7|`, which the error reply repeats: the `#`, up to 64 characters, and the `|`.
 */
const HEAD_BYTES = 66;

/** Keeps no state between lines, so it is shared. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export type FramedLine =
  /** `endedBy`: how the end of the line was recognized. Only a newline is certain. */
  | { readonly kind: 'line'; readonly text: string; readonly endedBy: 'newline' | 'pause' | 'end-of-input' }
  /** Longer than the limit. The rest of it, up to its newline, is skipped. */
  | { readonly kind: 'too-long'; readonly head: string }
  | { readonly kind: 'not-utf8'; readonly head: string };

/**
 * How a connection marks the end of a command.
 * - `guessing`: not known yet.
 * - `unframed`: by a pause. The first command came without a newline.
 * - `framed`: by a newline. This state is final.
 */
type Framing = 'guessing' | 'unframed' | 'framed';

export interface FramerOptions {
  /** The maximum length of a line, without its newline. */
  readonly maxLineBytes: number;
  /** Milliseconds of silence that end a command without a newline. With 0, only a newline ends a command. */
  readonly unframedAfterMs: number;
}

/**
 * Splits a pipe connection's bytes into lines, including lines that end with a pause. Call `next` until it
 * returns null. Unread bytes are buffered, so that a slow reader can pause the socket.
 */
export class LineFramer {
  readonly #options: FramerOptions;
  readonly #splitter: LineSplitter;
  /** Complete ASCII lines that were decoded together, and the offset of the next one. */
  #asciiLines = '';
  #asciiOffset = 0;
  /**
   * How many unread bytes remain of a chunk that is not all ASCII. Until they are used up, its lines are
   * decoded one by one, and the fast path (`#decodeAsciiLines`) is not tried again.
   */
  #nonAsciiBytes = 0;
  #framing: Framing;
  #ended = false;
  #lastByteAtMs = 0;

  constructor(options: FramerOptions) {
    this.#options = options;
    this.#splitter = new LineSplitter(options.maxLineBytes);
    this.#framing = options.unframedAfterMs > 0 ? 'guessing' : 'framed';
  }

  get framing(): Framing {
    return this.#framing;
  }

  /** Whether there are bytes that `next` has not consumed yet. */
  get hasBacklog(): boolean {
    return (
      this.#splitter.chunk !== undefined ||
      this.#asciiOffset < this.#asciiLines.length ||
      (this.#ended && this.#splitter.heldBytes > 0)
    );
  }

  /** How many bytes are buffered. */
  get heldBytes(): number {
    return this.#asciiLines.length + this.#splitter.heldBytes;
  }

  /** A cheap check whether `next` might return a line. If it is false, `next` certainly returns null. */
  get mayHaveLine(): boolean {
    return this.hasBacklog || (this.#framing !== 'framed' && this.#splitter.isInLine);
  }

  push(chunk: Uint8Array): void {
    this.#splitter.push(chunk);
  }

  /** Marks the end of input. Remaining bytes without a newline form the last line. */
  end(): void {
    this.#ended = true;
  }

  /** Discards all unconsumed bytes. */
  discard(): void {
    this.#splitter.clear();
    this.#nonAsciiBytes = 0;
    this.#asciiLines = '';
    this.#asciiOffset = 0;
  }

  /** The time, on the caller's clock, at which silence will end the current command. Null if it will not. */
  pauseEndsAtMs(): number | null {
    if (this.#framing === 'framed' || this.#splitter.chunk !== undefined) return null;
    return this.#splitter.isInLine ? this.#lastByteAtMs + this.#options.unframedAfterMs : null;
  }

  /**
   * Returns the next complete line, or null. A pause is measured from the call that consumed the last byte,
   * because the socket is not read while bytes are buffered.
   * @param silentUntilMs every byte that arrived before this time has been passed to `push`.
   */
  next(nowMs: number, silentUntilMs: number): FramedLine | null {
    if (this.#asciiOffset < this.#asciiLines.length) return this.#nextAsciiLine();

    // Take one line from the buffered chunks. `#splitter.chunk` is the unread part of the oldest one.
    for (let chunk = this.#splitter.chunk; chunk !== undefined; chunk = this.#splitter.chunk) {
      if (this.#decodeAsciiLines(chunk)) return this.#nextAsciiLine();
      // The slow path reads up to and including the next newline, or else the whole chunk. Those bytes are
      // deducted from `#nonAsciiBytes`. A newline also shows that the client frames its commands.
      const newline = chunk.indexOf(NEWLINE);
      if (newline !== -1) this.#framing = 'framed';
      this.#nonAsciiBytes = newline === -1 ? 0 : Math.max(0, this.#nonAsciiBytes - newline - 1);
      this.#lastByteAtMs = nowMs;
      const line = this.#splitter.readFromChunk();
      if (line !== null) return decodeLine(line, 'newline');
    }

    // No newline is left in the buffer. The end of the input, or a long enough pause, ends the line too.
    if (this.#ended) return this.#flushPartialLine('end-of-input');
    const pauseEndsAtMs = this.pauseEndsAtMs();
    return pauseEndsAtMs !== null && silentUntilMs >= pauseEndsAtMs ? this.#flushPartialLine('pause') : null;
  }

  /**
   * The fast path: decodes all whole lines of a chunk at once, into `#asciiLines`. Returns whether it did.
   * They must be ASCII, which shows in the text having as many characters as bytes.
   */
  #decodeAsciiLines(chunk: Uint8Array): boolean {
    if (this.#nonAsciiBytes > 0 || this.#splitter.isInLine) return false;

    const endsWithNewline = chunk[chunk.length - 1] === NEWLINE;
    const end = endsWithNewline ? chunk.length : chunk.lastIndexOf(NEWLINE) + 1;
    if (end === 0) return false;

    const text = decodedOrNull(endsWithNewline ? chunk : chunk.subarray(0, end));
    if (text?.length !== end) {
      this.#nonAsciiBytes = chunk.length;
      return false;
    }

    this.#splitter.skip(end);
    this.#framing = 'framed';
    this.#asciiLines = text;
    this.#asciiOffset = 0;
    return true;
  }

  #nextAsciiLine(): FramedLine {
    const start = this.#asciiOffset;
    const newline = this.#asciiLines.indexOf('\n', start);
    const end =
      newline > start && this.#asciiLines.charCodeAt(newline - 1) === CARRIAGE_RETURN ? newline - 1 : newline;

    const isTooLong = end - start > this.#options.maxLineBytes;
    const text = this.#asciiLines.slice(start, isTooLong ? Math.min(end, start + HEAD_BYTES) : end);

    this.#asciiOffset = newline + 1;
    if (this.#asciiOffset === this.#asciiLines.length) {
      this.#asciiLines = '';
      this.#asciiOffset = 0;
    }

    return isTooLong ? { kind: 'too-long', head: text } : { kind: 'line', text, endedBy: 'newline' };
  }

  /** Returns the buffered bytes as a line, although no newline ended them. */
  #flushPartialLine(endedBy: 'pause' | 'end-of-input'): FramedLine | null {
    if (this.#framing !== 'framed') this.#framing = 'unframed';
    const line = this.#splitter.endLine();
    return line === null ? null : decodeLine(line, endedBy);
  }
}

function decodeLine(
  { bytes, isTooLong }: SplitLine,
  endedBy: 'newline' | 'pause' | 'end-of-input',
): FramedLine {
  if (isTooLong) return { kind: 'too-long', head: asciiHead(bytes) };
  const text = decodedOrNull(bytes);
  return text === null ? { kind: 'not-utf8', head: asciiHead(bytes) } : { kind: 'line', text, endedBy };
}

function decodedOrNull(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

const asciiHead = (bytes: Uint8Array): string => String.fromCharCode(...bytes.subarray(0, HEAD_BYTES));
