/*
 * Watches the driver's calls of its snapshot store. That shows when a snapshot is being written, received or
 * loaded. Every file that the driver opens must be closed again, or the store could never delete it.
 */

import type { SnapshotStore } from '../../../../src/raft/storage/stores.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

type Use = 'written' | 'received' | 'sent' | 'loaded';

/** Is told when the node begins a snapshot of its own state, and when the disk fails that. */
export interface WriteListener {
  onWriteBegan(): void;
  onWriteFailed(): void;
}

export class SnapshotFiles implements DriverCheck {
  writeListener: WriteListener | null = null;
  readonly #watched: Watched;
  readonly #openCounts: Record<Use, number> = { written: 0, received: 0, sent: 0, loaded: 0 };

  constructor(watched: Watched) {
    this.#watched = watched;
  }

  get isLoading(): boolean {
    return this.#openCounts.loaded > 0;
  }

  /** Whether a snapshot is being written, received or loaded. The node then begins no other. */
  get isBusy(): boolean {
    const { written, received, loaded } = this.#openCounts;
    return written + received + loaded > 0;
  }

  wrapStore(store: SnapshotStore): SnapshotStore {
    return {
      get newest() {
        return store.newest;
      },
      hasRoomFor: (file) => store.hasRoomFor?.(file) ?? true,
      write: (meta) => this.#watchWriter(() => store.write(meta)),
      receive: (file) => this.#watchReceiver(store.receive(file)),
      open: (stored) => {
        const file = store.open(stored);
        const close = this.#open('sent', () => file.close());
        return { stored, read: (offset, bytes, done) => file.read(offset, bytes, done), close };
      },
      read: (stored) => {
        const reader = store.read(stored);
        return { next: (done) => reader.next(done), close: this.#open('loaded', () => reader.close()) };
      },
    };
  }

  unfinished(): string | null {
    const [use] = Object.entries(this.#openCounts).find(([, count]) => count > 0) ?? [];
    return use === undefined ? null : `an open snapshot that was being ${use}`;
  }

  #watchWriter(create: () => ReturnType<SnapshotStore['write']>): ReturnType<SnapshotStore['write']> {
    if (this.isBusy) this.#watched.fail('One Snapshot At A Time', 'begins one while it is busy with another');
    this.writeListener?.onWriteBegan();

    const writer = create();
    let isAbandoned = false;
    const close = this.#open('written');
    const reportIfFailed = (error: unknown): void => {
      if (error !== null && !isAbandoned) this.writeListener?.onWriteFailed();
    };

    return {
      add: (pieces, done) =>
        writer.add(pieces, (error) => {
          reportIfFailed(error);
          done(error);
        }),
      finish: (done) =>
        writer.finish((error, stored) => {
          close();
          reportIfFailed(error);
          done(error, stored);
        }),
      abandon: () => {
        isAbandoned = true;
        close();
        writer.abandon();
      },
    };
  }

  #watchReceiver(receiver: ReturnType<SnapshotStore['receive']>): ReturnType<SnapshotStore['receive']> {
    if (this.#openCounts.written > 0)
      this.#watched.fail('One Snapshot At A Time', "writes its own while it receives the leader's");

    const close = this.#open('received');
    return {
      file: receiver.file,
      get received() {
        return receiver.received;
      },
      add: (bytes, done) => receiver.add(bytes, done),
      finish: (done) =>
        receiver.finish((error, stored) => {
          close();
          done(error, stored);
        }),
      abandon: () => {
        close();
        receiver.abandon();
      },
    };
  }

  /** Counts a file as open, and returns the function that closes it. That may be called more than once. */
  #open(use: Use, closeFile = (): void => undefined): () => void {
    let isOpen = true;
    this.#openCounts[use] += 1;
    return () => {
      if (isOpen) this.#openCounts[use] -= 1;
      isOpen = false;
      closeFile();
    };
  }
}
