import { SLAB_BYTES, allocateUncounted } from '../../src/base/memory.ts';

const NEWLINE = 10;
const BAR = 124;
/** `3|` */
const COMMAND_BYTES = 2;
/** In front of each text: how long it is. */
const LENGTH_BYTES = 4;

/**
 * The least that a chat must do with lines `3|name|text` that are on a majority of disks: find whom each is for, keep its text in memory, hashed so
 * that nodes can be compared, and note it for its recipient. It asks nobody who they are, refuses nothing, forgets nothing and knows of no
 * second attempt.
 */
export class BareChat {
  readonly #mailboxes = new Map<string, number[]>();
  /** The texts, one behind the other. The last slab is written to. */
  readonly #slabs = [allocateUncounted(SLAB_BYTES)];
  #view = viewOf(this.#slabs[0]);
  #used = 0;
  #hash = 0;

  /** A sum over all texts: the same on every node that was given the same lines. */
  get hash(): number {
    return this.#hash;
  }

  mailbox(name: string): readonly string[] {
    return (this.#mailboxes.get(name) ?? []).map((place) => this.#textAt(place));
  }

  /** Takes whole lines in, and says of each for whom it was. */
  keep(lines: Buffer, said: (recipient: string) => void): void {
    for (let start = 0; start < lines.length;) {
      const bar = lines.indexOf(BAR, start + COMMAND_BYTES);
      const end = lines.indexOf(NEWLINE, bar);
      const recipient = lines.toString('latin1', start + COMMAND_BYTES, bar);
      const place = this.#store(lines, bar + 1, end);
      const mailbox = this.#mailboxes.get(recipient);
      if (mailbox === undefined) this.#mailboxes.set(recipient, [place]);
      else mailbox.push(place);
      said(recipient);
      start = end + 1;
    }
  }

  /** Copies a text and hashes it in one pass. Gives the place where it is kept. */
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

  #textAt(place: number): string {
    const slab = this.#slabs[Math.floor(place / SLAB_BYTES)];
    const at = place % SLAB_BYTES;
    const length = viewOf(slab).getUint32(at, true);
    return Buffer.from(slab?.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length) ?? []).toString(
      'latin1',
    );
  }
}

const viewOf = (slab: Uint8Array = new Uint8Array(0)): DataView =>
  new DataView(slab.buffer, slab.byteOffset, slab.byteLength);
