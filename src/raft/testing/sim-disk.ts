import {
  DiskError,
  type Disk,
  type DiskDone,
  type DiskErrorCode,
  type DiskReadDone,
  type FilePart,
} from '../../disk/disk.ts';
import { SimFile, type KeepSector } from './sim-file.ts';

export type { KeepSector } from './sim-file.ts';
export type PendingKind = 'write' | 'sync' | 'reserve' | 'read' | 'create' | 'publish' | 'remove';

/**
 * Thrown out of a blocking call during which the power failed, so that the simulated process does not
 * continue.
 */
export class SimPowerCut extends Error {
  override readonly name = 'SimPowerCut';
}

/** One call whose completion waits for the simulator. */
export interface PendingOperation {
  /** The call's sequence number on this disk, from 1. */
  readonly id: number;
  readonly kind: PendingKind;
  readonly file: string;
  /** Bytes written, read or reserved; 0 for the rest. */
  readonly bytes: number;
}

interface Operation extends PendingOperation {
  /** The disk space that it consumes, in bytes. */
  readonly spaceBytes: number;
  /** Applies the operation's effect when it completes successfully. */
  readonly finish: () => void;
  /** Applies the effect of a failure, after a full disk or a failed sync. */
  readonly fail: () => void;
  /**
   * Applies the operation's effect if the process dies while it is pending, and the test's `KeepSector`
   * function says that it still happened. Null if it then has no effect, or if `SimFile` decides that, as for
   * a write.
   */
  readonly interrupt: (() => void) | null;
  readonly done: DiskDone;
}

type SideEffects = Pick<Operation, 'spaceBytes' | 'fail' | 'interrupt'>;

const NO_SIDE_EFFECTS: SideEffects = { spaceBytes: 0, fail: () => undefined, interrupt: null };

/**
 * A deterministic in-memory disk that loses what a real one may lose. Its methods fall into three groups:
 * - Calls with a callback never complete by themselves. The test completes the `pending` ones in any order,
 *   and simulates slowness by waiting.
 * - *Blocking* calls, such as `replaceFile`, take effect at once.
 * - The rest, such as `crash` and `failNext`, are controls for the test.
 *
 * Writes are visible to reads immediately, and durable after the next sync. A created file is durable once it
 * is *published*, which renames it to its final name. In a crash, a `KeepSector` function decides for each
 * unsynced sector whether it survives. It also decides for each unpublished or recently removed file, and is
 * then called with offset 0.
 */
export class SimDisk implements Disk {
  /** Free space. Lower it to simulate a full disk, and raise it to recover. */
  freeBytes = Number.MAX_SAFE_INTEGER;
  /** Simulates a copy-on-write file system, where overwriting also needs free space. */
  copiesOnWrite = false;
  /** The number of blocking calls so far that changed something. */
  blockingCalls = 0;
  readonly #folder: string;
  readonly #files = new Map<string, SimFile>();
  /** Files that were created but not published. A power failure may lose them. */
  readonly #unpublished = new Set<string>();
  /** Files removed since the folder was last synced. A power failure may restore them. */
  readonly #removed = new Map<string, SimFile>();
  /** The failures that `failNext` has ordered, and that have not happened yet. */
  readonly #failures: { readonly kind: PendingKind; readonly code: DiskErrorCode }[] = [];
  #pending: Operation[] = [];
  #lastCallId = 0;
  #scheduledPowerCut: { readonly call: number; readonly keep: KeepSector } | null = null;

  constructor(folder = '/sim') {
    this.#folder = folder;
  }

  /** The pending calls, oldest first. */
  get pending(): readonly PendingOperation[] {
    return this.#pending;
  }

  /** Completes the oldest waiting call. False if none waits. */
  completeNext(): boolean {
    return this.complete(0);
  }

  /** Completes the call at this index of `pending`. Returns false if there is none. */
  complete(index: number): boolean {
    const [operation] = this.#pending.splice(index, 1);
    if (operation === undefined) return false;

    const code = this.#failureFor(operation);
    if (code === null) {
      this.#consumeSpace(operation.spaceBytes);
      operation.finish();
      operation.done(null);
      return true;
    }

    // A full disk undoes a write, and a failed sync leaves its writes only in the cache. After any other
    // failure, a write stays unsynced, and may or may not persist.
    if (code === 'no-space' || operation.kind === 'sync') operation.fail();
    operation.done(this.#error(code, operation.file, `simulated failure of a ${operation.kind}`));
    return true;
  }

  /** Completes all pending calls, including those that their callbacks issue. */
  completeAll(): void {
    while (this.completeNext());
  }

  /**
   * Makes the next completion of this kind fail. The bytes of a failed write may or may not persist, as on a
   * real disk. The bytes of a failed sync stay readable, but a power failure loses them unless they are
   * written again.
   */
  failNext(kind: PendingKind, code: DiskErrorCode = 'io'): void {
    this.#failures.push({ kind, code });
  }

  /**
   * Simulates a power failure. `keep` decides which unsynced sectors survive. Pending calls never complete.
   */
  crash(keep: KeepSector): void {
    this.#dropPending(keep);
    for (const file of this.#files.values()) file.losePower(keep);

    // The folder's unsynced changes may be lost too: a new file may vanish, and a removed one may return.
    for (const name of this.#unpublished) if (!keep(name, 0)) this.#files.delete(name);
    for (const [name, file] of this.#removed) {
      if (!this.#files.has(name) && keep(name, 0)) this.#files.set(name, file);
    }
    this.#syncFolder();
  }

  /**
   * Simulates a killed process. Completed writes stay in the page cache. `keep` decides which sectors of
   * pending writes survive.
   */
  kill(keep: KeepSector): void {
    this.#dropPending(keep);
    for (const file of this.#files.values()) file.loseUnfinished(keep);
  }

  /**
   * Schedules a power failure during the `call`th blocking call from now that changes something, where 1 is
   * the next. `keep` decides which sectors of a write survive, or whether any other operation happens. That
   * call throws `SimPowerCut`. Call `crash` afterwards.
   */
  cutPowerAt(call: number, keep: KeepSector): void {
    this.#scheduledPowerCut = { call: this.blockingCalls + call, keep };
  }

  /** Cancels `cutPowerAt`. */
  noPowerCut(): void {
    this.#scheduledPowerCut = null;
  }

  list(): readonly string[] {
    return [...this.#files.keys()].sort();
  }

  pathOf(name: string): string {
    return `${this.#folder}/${name}`;
  }

  readFile(name: string): Uint8Array {
    return this.#file(name).read();
  }

  readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    const found = this.#file(name).read(offset, offset + into.byteLength);
    into.set(found);
    return into.subarray(0, found.byteLength);
  }

  replaceFile(name: string, bytes: Uint8Array): void {
    const replace = (): void => {
      this.#files.set(name, new SimFile(name, bytes.slice()));
      this.#unpublished.delete(name);
      this.#syncFolder();
    };
    this.#runBlocking(replace, (keep) => {
      if (keep(name, 0)) replace();
    });
  }

  writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    const file = this.#file(name);
    if (this.copiesOnWrite && bytes.byteLength > this.freeBytes)
      throw this.#error('no-space', name, 'there is no room to write over what is there');

    this.#runBlocking(
      () => file.writeDurably(offset, bytes),
      (keep) => file.writeTorn(offset, bytes, keep),
    );
  }

  rename(from: string, to: string): void {
    const file = this.#file(from);
    const rename = (): void => this.#rename(from, to, file);
    this.#runBlocking(rename, (keep) => {
      if (keep(to, 0)) rename();
    });
  }

  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    const file = this.#file(name);
    const sizeBefore = file.size;
    const write = file.write(offset, chunks);
    this.#enqueue('write', name, write.bytes.byteLength, () => write.complete(), done, {
      spaceBytes: file.size - sizeBefore,
      fail: () => file.dropWrite(write.bytes),
      interrupt: null,
    });
  }

  sync(name: string, done: DiskDone): void {
    const file = this.#file(name);
    const covered = file.completedWrites();
    this.#enqueue('sync', name, 0, () => file.makeDurable(covered), done, {
      ...NO_SIDE_EFFECTS,
      fail: () => file.failSync(covered),
    });
  }

  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void {
    writeStepByStep(this, name, parts, done);
  }

  /** After a crash during this call, the file is either complete or absent. */
  reserve(name: string, bytes: number, done: DiskDone): void {
    const finish = (): void => {
      this.#files.set(name, new SimFile(name, new Uint8Array(bytes)));
      this.#syncFolder();
    };
    const interrupt = (): void => {
      if (bytes > this.freeBytes) return;
      this.#consumeSpace(bytes);
      finish();
    };
    this.#enqueue('reserve', name, bytes, finish, done, { ...NO_SIDE_EFFECTS, spaceBytes: bytes, interrupt });
  }

  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    let read: Uint8Array | null = null;
    // The buffer's content is undefined until the read completes.
    into.fill(0xff);

    const finish = (): void => {
      if (this.#files.has(name)) read = this.readRange(name, offset, into);
    };
    this.#enqueue('read', name, into.byteLength, finish, (error) => {
      if (error !== null) done(error, null);
      else if (read === null) done(this.#error('not-found', name, 'there is no such file'), null);
      else done(null, read);
    });
  }

  create(name: string, done: DiskDone): void {
    const finish = (): void => {
      this.#files.set(name, new SimFile(name, new Uint8Array()));
      this.#unpublished.add(name);
    };
    this.#enqueue('create', name, 0, finish, done, { ...NO_SIDE_EFFECTS, interrupt: finish });
  }

  publish(from: string, to: string, done: DiskDone): void {
    const file = this.#file(from);
    const finish = (): void => this.#rename(from, to, file);
    this.#enqueue('publish', from, 0, finish, done, { ...NO_SIDE_EFFECTS, interrupt: finish });
  }

  /** A blocking removal. If the power fails during it, `keep` decides whether the file stays. */
  removeNow(names: readonly string[]): void {
    for (const name of names) {
      const remove = (): void => this.#remove(name);
      this.#runBlocking(remove, (keep) => {
        if (!keep(name, 0)) remove();
      });
    }
  }

  remove(name: string): void {
    const finish = (): void => this.#remove(name);
    this.#enqueue('remove', name, 0, finish, () => undefined, { ...NO_SIDE_EFFECTS, interrupt: finish });
  }

  /** Corrupts a file directly, to test that damage is detected. */
  overwrite(name: string, offset: number, bytes: Uint8Array): void {
    this.#file(name).writeDurably(offset, bytes);
  }

  /** Creates or replaces a file directly, bypassing the simulation. */
  plant(name: string, bytes: Uint8Array): void {
    this.#files.set(name, new SimFile(name, bytes.slice()));
  }

  /** Returns the files as a worst-case power failure would leave them now. */
  durableFiles(): ReadonlyMap<string, Uint8Array> {
    const files = [...this.#files].filter(([name]) => !this.#unpublished.has(name));
    return new Map(files.map(([name, file]) => [name, file.durable]));
  }

  /** Makes all file creations, renames and removals so far durable. */
  settleNames(): void {
    this.#removed.clear();
    this.#unpublished.clear();
  }

  /** Deletes a file directly and permanently, bypassing the simulation. */
  destroy(name: string): void {
    this.#files.delete(name);
  }

  #enqueue(
    kind: PendingKind,
    file: string,
    bytes: number,
    finish: () => void,
    done: DiskDone,
    sideEffects: SideEffects = NO_SIDE_EFFECTS,
  ): void {
    this.#lastCallId += 1;
    this.#pending.push({ id: this.#lastCallId, kind, file, bytes, finish, done, ...sideEffects });
  }

  #dropPending(keep: KeepSector): void {
    for (const { file, interrupt } of this.#pending) if (interrupt !== null && keep(file, 0)) interrupt();
    this.#pending = [];
  }

  /**
   * Runs a blocking call. If `cutPowerAt` scheduled a power failure for this call, runs `cut` instead and
   * throws `SimPowerCut`.
   */
  #runBlocking(complete: () => void, cut: (keep: KeepSector) => void): void {
    this.blockingCalls += 1;
    if (this.#scheduledPowerCut?.call !== this.blockingCalls) {
      complete();
      return;
    }

    const { keep } = this.#scheduledPowerCut;
    this.#scheduledPowerCut = null;
    cut(keep);
    throw new SimPowerCut('the power failed in the middle of a blocking call');
  }

  #remove(name: string): void {
    const file = this.#files.get(name);
    if (file === undefined) return;

    this.#files.delete(name);
    this.#unpublished.delete(name);
    this.#removed.set(name, file);
    this.#consumeSpace(-file.size);
  }

  #rename(from: string, to: string, file: SimFile): void {
    this.#files.delete(from);
    this.#unpublished.delete(from);
    this.#files.set(to, file);
    this.#syncFolder();
  }

  /** Makes the removals so far durable, by forgetting the files that a power failure could have restored. */
  #syncFolder(): void {
    this.#removed.clear();
  }

  #consumeSpace(bytes: number): void {
    this.freeBytes = Math.min(Number.MAX_SAFE_INTEGER, this.freeBytes - bytes);
  }

  /** Returns the error with which the operation fails, because of a full disk or `failNext`, or null. */
  #failureFor(operation: Operation): DiskErrorCode | null {
    const { kind, bytes, spaceBytes } = operation;
    const needed = kind === 'write' && this.copiesOnWrite ? Math.max(bytes, spaceBytes) : spaceBytes;
    if (needed > this.freeBytes) return 'no-space';

    const failureIndex = this.#failures.findIndex((failure) => failure.kind === kind);
    if (failureIndex === -1) return null;
    const [failure] = this.#failures.splice(failureIndex, 1);
    return failure?.code ?? null;
  }

  #file(name: string): SimFile {
    const file = this.#files.get(name);
    if (file === undefined) throw this.#error('not-found', name, 'there is no such file');
    return file;
  }

  #error(code: DiskErrorCode, name: string, what: string): DiskError {
    const path = this.pathOf(name);
    return new DiskError(code, path, `${path}: ${what} (${code})`);
  }
}

/**
 * Implements `Disk.writeInOrder` as sequential calls, so that a crash or power failure can happen between any
 * two of them.
 */
export function writeStepByStep(
  disk: Pick<Disk, 'write' | 'sync'>,
  name: string,
  parts: readonly FilePart[],
  done: DiskDone,
): void {
  const [part, ...rest] = parts;

  // After the last part comes the sync. Whatever makes it fail is reported as an I/O error.
  if (part === undefined)
    return disk.sync(name, (error) =>
      done(error === null ? null : new DiskError('io', error.file, error.message)),
    );

  disk.write(name, part.offset, part.chunks, (error) => {
    if (error === null) writeStepByStep(disk, name, rest, done);
    else done(error);
  });
}
