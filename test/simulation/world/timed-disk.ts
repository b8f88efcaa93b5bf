import {
  DiskError,
  type Disk,
  type DiskDone,
  type DiskReadDone,
  type FilePart,
} from '../../../src/disk/disk.ts';
import type { DiskCondition } from '../invariants/node-record.ts';
import { sequenceOf } from '../../../src/raft/storage/segments.ts';
import type { PendingOperation, SimDisk } from '../../../src/raft/testing/sim-disk.ts';
import { writeStepByStep } from '../../../src/raft/testing/sim-disk.ts';
import type { Stream } from './dice.ts';
import type { FileStalls, StalledFile } from './file-stalls.ts';

export interface DiskTiming {
  nowUs(): number;
  /** Schedules the completion of an operation. It is dropped if the process dies first. */
  later(afterUs: number, complete: () => void): void;
  /** An operation was issued, or has completed. */
  noticed(what: 'write-issued' | 'write-done' | 'sync-issued' | 'sync-done' | 'reserve-done'): void;
}

/** A simulated disk on which each operation takes its own random time, so that they complete out of order. */
export class TimedDisk implements Disk {
  readonly sim: SimDisk;
  slowness = 1;
  hangsUntilUs = 0;
  /** Until then, operations that a fault delayed are still pending, even if that fault has ended. */
  #lateUntilUs = 0;
  readonly #timing: DiskTiming;
  readonly #stream: Stream;
  readonly #stalls: FileStalls;

  constructor(sim: SimDisk, timing: DiskTiming, stream: Stream, stalls: FileStalls) {
    this.sim = sim;
    this.#stalls = stalls;
    this.#timing = timing;
    this.#stream = stream;
  }

  conditionAt(nowUs: number): DiskCondition {
    // On a full copy-on-write disk, every write waits for space.
    const takesNothing = this.sim.copiesOnWrite && this.sim.freeBytes === 0;
    const isLate =
      takesNothing || this.slowness > 1 || Math.max(this.hangsUntilUs, this.#lateUntilUs) > nowUs;
    return {
      room: this.sim.freeBytes > 0 || takesNothing ? 'enough' : 'none',
      pace: isLate ? 'late' : 'usual',
    };
  }

  /** Whether a node cannot start because not even what is there may be written again. */
  lacksRoom(error: unknown): boolean {
    return this.sim.copiesOnWrite && error instanceof DiskError && error.code === 'no-space';
  }

  list(): readonly string[] {
    return this.sim.list();
  }

  pathOf(name: string): string {
    return this.sim.pathOf(name);
  }

  readFile(name: string): Uint8Array {
    return this.sim.readFile(name);
  }

  get freeBytes(): number {
    return this.sim.freeBytes;
  }

  readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    return this.sim.readRange(name, offset, into);
  }

  replaceFile(name: string, bytes: Uint8Array): void {
    this.sim.replaceFile(name, bytes);
  }

  writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    this.sim.writeDurably(name, offset, bytes);
  }

  removeNow(names: readonly string[]): void {
    this.sim.removeNow(names);
  }

  rename(from: string, to: string): void {
    this.sim.rename(from, to);
  }

  read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    this.sim.read(name, offset, into, done);
    this.#plan(20, 400);
  }

  create(name: string, done: DiskDone): void {
    this.sim.create(name, done);
    this.#plan(50, 500);
  }

  publish(from: string, to: string, done: DiskDone): void {
    this.sim.publish(from, to, done);
    this.#plan(200, 2_000);
  }

  remove(name: string): void {
    this.sim.remove(name);
    this.#plan(20, 4_000);
  }

  write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    this.sim.write(name, offset, chunks, (error) => {
      this.#timing.noticed('write-done');
      done(error);
    });
    this.#timing.noticed('write-issued');
    this.#plan(20, 120);
  }

  sync(name: string, done: DiskDone): void {
    this.sim.sync(name, (error) => {
      this.#timing.noticed('sync-done');
      done(error);
    });
    this.#timing.noticed('sync-issued');
    this.#plan(100, 1_500);
  }

  writeInOrder(name: string, parts: readonly FilePart[], done: DiskDone): void {
    writeStepByStep(this, name, parts, done);
  }

  reserve(name: string, bytes: number, done: DiskDone): void {
    this.sim.reserve(name, bytes, (error) => {
      this.#timing.noticed('reserve-done');
      done(error);
    });
    this.#plan(200, 4_000);
  }

  /** Schedules the completion of the call that was just made, after a random time in this range. */
  #plan(fromUs: number, toUs: number): void {
    const operation = this.sim.pending.at(-1);
    if (operation === undefined) throw new Error('the disk has no pending call');
    const afterUs = this.#stream.between(fromUs, toUs) * this.slowness;
    if (this.slowness > 1) this.#lateUntilUs = Math.max(this.#lateUntilUs, this.#timing.nowUs() + afterUs);
    this.#complete(operation, afterUs);
  }

  /** Completes the operation after this time, or later if the disk hangs or its file stalls by then. */
  #complete(operation: PendingOperation, afterUs: number): void {
    this.#timing.later(afterUs, () => {
      const nowUs = this.#timing.nowUs();
      const stallsForUs = this.#stalls.hold(
        fileOf(operation),
        operation.kind === 'read' ? 'reads' : 'writes',
      );
      const waitUs = Math.max(this.hangsUntilUs - nowUs, stallsForUs);
      if (waitUs > 0) {
        this.#lateUntilUs = Math.max(this.#lateUntilUs, nowUs + waitUs);
        return this.#complete(operation, waitUs);
      }
      const index = this.sim.pending.indexOf(operation);
      if (index >= 0) this.sim.complete(index);
    });
  }
}

/** Only log segments and snapshots get calls that do not block. */
function fileOf({ kind, file }: PendingOperation): StalledFile {
  if (sequenceOf(file) === null) return 'snapshot';
  return kind === 'reserve' ? 'next-segment' : 'log';
}
