import { crc32 } from 'node:zlib';
import type { SnapshotMeta } from '../../../../src/raft/core/snapshot-meta.ts';
import { DiskError } from '../../../../src/disk/disk.ts';
import type {
  SnapshotFile,
  SnapshotFileId,
  SnapshotReader,
  SnapshotReceiver,
  SnapshotStore,
  SnapshotWriter,
  StoredSnapshot,
} from '../../../../src/raft/storage/stores.ts';

interface SnapshotInMemory {
  readonly stored: StoredSnapshot;
  readonly file: Uint8Array;
}

const FULL = new DiskError('no-space', 'snapshot', 'no room for a snapshot');
const CORRUPT = new DiskError('io', 'snapshot', 'the snapshot is damaged');

/**
 * An in-memory snapshot store that survives restarts of its node. A file consists of its metadata as JSON and
 * then its pieces, each with a length prefix.
 */
export class MemorySnapshots implements SnapshotStore {
  readonly #defer: (complete: () => void) => void;
  #current: SnapshotInMemory | null = null;
  /** Snapshots that `corrupt` has made unreadable. */
  readonly #corrupted = new Set<StoredSnapshot>();
  hasRoom = true;
  /** The size of each write in bytes. */
  readonly writes: number[] = [];
  /** The number of transfers from a leader that were started. */
  receptions = 0;

  constructor(defer: (complete: () => void) => void) {
    this.#defer = defer;
  }

  get newest(): StoredSnapshot | null {
    return this.#current?.stored ?? null;
  }

  /** Corrupts the newest snapshot, so that reading it for a transfer fails. */
  corrupt(): void {
    if (this.newest !== null) this.#corrupted.add(this.newest);
  }

  write(meta: SnapshotMeta): SnapshotWriter {
    const head = Buffer.from(JSON.stringify({ ...meta, members: Buffer.from(meta.members).toString('hex') }));
    const parts = [framed(head)];
    let abandoned = false;
    return {
      add: (pieces, done) => {
        let bytes = 0;
        for (const piece of pieces) {
          if (piece.length > 64 * 1024) throw new Error('a piece is too large');
          parts.push(framed(piece));
          bytes += piece.length;
        }
        this.writes.push(bytes);
        this.#defer(() => (abandoned ? undefined : done(this.hasRoom ? null : FULL)));
      },
      finish: (done) =>
        this.#defer(() => (abandoned ? undefined : done(null, this.#store(Buffer.concat(parts))))),
      abandon: () => {
        abandoned = true;
      },
    };
  }

  receive(file: SnapshotFileId): SnapshotReceiver {
    this.receptions += 1;
    const bytes = Buffer.alloc(file.bytes);
    let received = 0;
    let abandoned = false;
    return {
      file,
      get received() {
        return received;
      },
      add: (chunk, done) =>
        this.#defer(() => {
          if (abandoned) return;
          // On a full disk, the first chunk fits and the second fails.
          if (!this.hasRoom && received > 0) return done(FULL);
          bytes.set(chunk, received);
          received += chunk.length;
          done(null);
        }),
      finish: (done) =>
        this.#defer(() => {
          if (!abandoned) done(null, crc32(bytes) === file.checksum ? this.#store(bytes) : null);
        }),
      abandon: () => {
        abandoned = true;
      },
    };
  }

  open(stored: StoredSnapshot): SnapshotFile {
    const { file } = this.#find(stored);
    return {
      stored,
      read: (offset, bytes, done) =>
        this.#defer(() =>
          this.#corrupted.has(stored)
            ? done(CORRUPT, null)
            : done(null, file.subarray(offset, offset + bytes)),
        ),
      close: () => undefined,
    };
  }

  read(stored: StoredSnapshot): SnapshotReader {
    const { file } = this.#find(stored);
    let at = 4 + new DataView(file.buffer, file.byteOffset).getUint32(0, true);
    let [latest, previous] = [new Uint8Array(), new Uint8Array()];
    return {
      next: (done) =>
        this.#defer(() => {
          if (at === file.length) {
            done(null, null);
            return;
          }
          const length = new DataView(file.buffer, file.byteOffset + at).getUint32(0, true);
          // Overwrite the piece from two calls ago, like the real reader, which reuses its buffers.
          previous.fill(0xff);
          previous = latest;
          latest = Uint8Array.from(file.subarray(at + 4, at + 4 + length));
          at += 4 + length;
          done(null, [latest]);
        }),
      close: () => undefined,
    };
  }

  #find(stored: StoredSnapshot): SnapshotInMemory {
    if (this.#current?.stored !== stored) throw new Error('that snapshot is gone');
    return this.#current;
  }

  #store(file: Uint8Array): StoredSnapshot {
    const length = new DataView(file.buffer, file.byteOffset).getUint32(0, true);
    const { members, ...meta } = JSON.parse(Buffer.from(file.subarray(4, 4 + length)).toString('utf8'));
    const stored = {
      meta: { ...meta, members: Uint8Array.from(Buffer.from(members, 'hex')) },
      bytes: file.length,
      checksum: crc32(file),
    };
    this.#current = { stored, file };
    return stored;
  }
}

function framed(piece: Uint8Array): Uint8Array {
  const out = Buffer.alloc(4 + piece.length);
  out.writeUInt32LE(piece.length, 0);
  out.set(piece, 4);
  return out;
}
