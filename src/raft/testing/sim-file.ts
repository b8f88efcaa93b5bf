/*
 * A file of `SimDisk`, the simulated disk for crash tests. It models the page cache: a write is visible to
 * reads at once, but only a sync makes it survive a power failure.
 */

/** Decides whether a written but unsynced sector survives. Called once for each sector, in order. */
export type KeepSector = (file: string, offset: number) => boolean;

const SECTOR_BYTES = 512;

interface UnsyncedWrite {
  readonly offset: number;
  readonly bytes: Uint8Array;
  completed: boolean;
}

/** A pending write. */
export interface SimWrite {
  readonly bytes: Uint8Array;
  complete(): void;
}

/**
 * One file of a simulated disk. It consists of the durable content and the unsynced writes, in the order in
 * which they were issued.
 */
export class SimFile {
  readonly #name: string;
  /** The content that is certain to survive a power failure. */
  #durable: Uint8Array;
  /**
   * `#durable` plus the writes whose sync has failed; null if none has. The system keeps such writes in its
   * cache, but no longer tries to store them. So reads return them until a power failure.
   */
  #cached: Uint8Array | null = null;
  /** The content that reads return, including unsynced writes. */
  #visible: Uint8Array;
  #unsynced: UnsyncedWrite[] = [];

  constructor(name: string, bytes: Uint8Array) {
    this.#name = name;
    this.#durable = bytes;
    this.#visible = bytes.slice();
  }

  /** Returns a copy of the content, or of a part of it. */
  read(start?: number, end?: number): Uint8Array {
    return this.#visible.slice(start, end);
  }

  /** The content after a worst-case power failure. */
  get durable(): Uint8Array {
    return this.#durable.slice();
  }

  get size(): number {
    return this.#visible.byteLength;
  }

  /** Starts a write, which is visible at once. A sync covers it only after `complete` is called. */
  write(offset: number, chunks: readonly Uint8Array[]): SimWrite {
    const write: UnsyncedWrite = { offset, bytes: concatBytes(chunks), completed: false };
    this.#unsynced.push(write);
    this.#visible = writeInto(this.#visible, offset, write.bytes);
    return {
      bytes: write.bytes,
      complete: () => {
        write.completed = true;
      },
    };
  }

  /** Returns the writes that a sync starting now covers, to be passed to `makeDurable` or `failSync`. */
  completedWrites(): ReadonlySet<object> {
    return new Set(this.#unsynced.filter(({ completed }) => completed));
  }

  /** Simulates a successful sync of these writes. */
  makeDurable(writes: ReadonlySet<object>): void {
    for (const write of this.#unsynced) {
      if (writes.has(write)) this.#persist(write.offset, write.bytes);
    }
    this.#unsynced = this.#unsynced.filter((write) => !writes.has(write));
  }

  /**
   * Simulates a failed sync. The system marks these writes as clean anyway, so no later sync makes them
   * durable.
   */
  failSync(writes: ReadonlySet<object>): void {
    this.#cached ??= this.#durable.slice();
    for (const write of this.#unsynced) {
      if (writes.has(write)) this.#cached = writeInto(this.#cached, write.offset, write.bytes);
    }
    this.#unsynced = this.#unsynced.filter((write) => !writes.has(write));
  }

  /** Writes and syncs in one step, which also makes all earlier writes durable. */
  writeDurably(offset: number, bytes: Uint8Array): void {
    this.makeDurable(new Set(this.#unsynced));
    this.#persist(offset, bytes);
    this.#visible = this.#cleanContent();
  }

  /**
   * Simulates a power failure during `writeDurably`. All earlier writes survive, and `keep` selects the
   * sectors of this one.
   */
  writeTorn(offset: number, bytes: Uint8Array, keep: KeepSector): void {
    this.makeDurable(new Set(this.#unsynced));
    for (const piece of this.#survivingParts({ offset, bytes, completed: false }, keep)) {
      this.#persist(piece.offset, piece.bytes);
    }
    this.#visible = this.#cleanContent();
  }

  /** Undoes a write that failed because the disk was full. */
  dropWrite(bytes: Uint8Array): void {
    this.#unsynced = this.#unsynced.filter((write) => write.bytes !== bytes);
    this.#visible = this.#cleanContent();
    for (const write of this.#unsynced) this.#visible = writeInto(this.#visible, write.offset, write.bytes);
  }

  /** Simulates a power failure. `keep` selects the unsynced sectors that survive. */
  losePower(keep: KeepSector): void {
    for (const write of this.#unsynced) {
      for (const piece of this.#survivingParts(write, keep))
        this.#durable = writeInto(this.#durable, piece.offset, piece.bytes);
    }

    this.#unsynced = [];
    this.#cached = null;
    this.#visible = this.#durable.slice();
  }

  /** Simulates a killed process. Completed writes survive, and `keep` selects the sectors of the others. */
  loseUnfinished(keep: KeepSector): void {
    this.#unsynced = this.#unsynced.flatMap((write) =>
      write.completed ? [write] : this.#survivingParts(write, keep),
    );

    // Rebuild what reads return, from the writes that remain.
    this.#visible = this.#cleanContent();
    for (const { offset, bytes } of this.#unsynced) this.#visible = writeInto(this.#visible, offset, bytes);
  }

  #persist(offset: number, bytes: Uint8Array): void {
    this.#durable = writeInto(this.#durable, offset, bytes);
    if (this.#cached !== null) this.#cached = writeInto(this.#cached, offset, bytes);
  }

  /** Returns the readable content without the unsynced writes. */
  #cleanContent(): Uint8Array {
    return (this.#cached ?? this.#durable).slice();
  }

  /** Returns the parts of a write that survive, split at sector boundaries. */
  #survivingParts(write: UnsyncedWrite, keep: KeepSector): UnsyncedWrite[] {
    const pieces: UnsyncedWrite[] = [];
    const end = write.offset + write.bytes.byteLength;

    // For example, a write of the bytes 500 to 1,100 has three parts, divided at 512 and 1,024.
    for (let from = write.offset; from < end;) {
      const to = Math.min(end, (Math.floor(from / SECTOR_BYTES) + 1) * SECTOR_BYTES);
      if (keep(this.#name, from)) {
        pieces.push({
          offset: from,
          bytes: write.bytes.subarray(from - write.offset, to - write.offset),
          completed: true,
        });
      }
      from = to;
    }
    return pieces;
  }
}

function concatBytes(chunks: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(chunks.reduce((sum, chunk) => sum + chunk.byteLength, 0));
  let at = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, at);
    at += chunk.byteLength;
  }
  return bytes;
}

/** Changes the bytes in place, or grows the file if the write goes past its end. */
function writeInto(file: Uint8Array, offset: number, bytes: Uint8Array): Uint8Array {
  const end = offset + bytes.byteLength;
  let target = file;
  if (end > file.byteLength) {
    target = new Uint8Array(end);
    target.set(file);
  }
  target.set(bytes, offset);
  return target;
}
