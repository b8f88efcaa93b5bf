import { SLAB_BYTES, allocateUncounted } from '../../src/base/memory.ts';

const NEWLINE = 10;
const BAR = 124;
/** The length of the prefix `3|`, the send command. */
const COMMAND_BYTES = 2;
/** Each stored text has a length prefix of this size. */
const LENGTH_BYTES = 4;

/**
 * The minimum that a chat must do with committed lines `3|name|text`. It stores the text in memory, hashes it
 * so that nodes can be compared, and adds it to the recipient's mailbox. It has no authentication, limits,
 * deletion or deduplication.
 */
export class BareChat {
  readonly #mailboxes = new Map<string, number[]>();
  /** The texts, stored back to back. New ones go into the last slab. */
  readonly #slabs = [allocateUncounted(SLAB_BYTES)];
  #view = viewOf(this.#slabs[0]);
  #used = 0;
  #hash = 0;

  /** A sum over all texts: the same on every node that was given the same lines. */
  get hash(): number {
    return this.#hash;
  }

  mailbox(name: string): readonly string[] {
    return (this.#mailboxes.get(name) ?? []).map((position) => this.#textAt(position));
  }

  /** Stores complete lines, and calls `onStored` with the recipient of each. */
  keep(lines: Buffer, onStored: (recipient: string) => void): void {
    for (let start = 0; start < lines.length;) {
      const bar = lines.indexOf(BAR, start + COMMAND_BYTES);
      const end = lines.indexOf(NEWLINE, bar);
      const recipient = lines.toString('latin1', start + COMMAND_BYTES, bar);
      const position = this.#store(lines, bar + 1, end);
      const mailbox = this.#mailboxes.get(recipient);
      if (mailbox === undefined) this.#mailboxes.set(recipient, [position]);
      else mailbox.push(position);
      onStored(recipient);
      start = end + 1;
    }
  }

  /** Copies and hashes a text in one pass. Returns its position in the slabs. */
  #store(lines: Buffer, start: number, end: number): number {
    const length = end - start;
    if (this.#used + LENGTH_BYTES + length > SLAB_BYTES) {
      const slab = allocateUncounted(SLAB_BYTES);
      this.#slabs.push(slab);
      this.#view = viewOf(slab);
      this.#used = 0;
    }
    const at = this.#used;
    this.#view.setUint32(at, length, true);
    let to = at + LENGTH_BYTES;
    let from = start;
    let hash = length;
    for (; from + 4 <= end; from += 4, to += 4) {
      const word = lines.readInt32LE(from);
      this.#view.setInt32(to, word, true);
      hash = Math.imul(hash ^ word, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    for (; from < end; from += 1, to += 1) {
      const byte = lines[from] ?? 0;
      this.#view.setUint8(to, byte);
      hash = Math.imul(hash ^ byte, 0x9e3779b1);
    }
    this.#hash = (this.#hash + hash) | 0;
    this.#used = (to + 3) & ~3;
    return (this.#slabs.length - 1) * SLAB_BYTES + at;
  }

  #textAt(position: number): string {
    const slab = this.#slabs[Math.floor(position / SLAB_BYTES)];
    const at = position % SLAB_BYTES;
    const length = viewOf(slab).getUint32(at, true);
    return Buffer.from(slab?.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length) ?? []).toString(
      'latin1',
    );
  }
}

const viewOf = (slab: Uint8Array = new Uint8Array(0)): DataView =>
  new DataView(slab.buffer, slab.byteOffset, slab.byteLength);
