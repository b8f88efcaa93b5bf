/* A simulated disk that lists its calls, blocking or not, and makes one of them fail. */

import {
  DiskError,
  type DiskDone,
  type DiskErrorCode,
  type DiskReadDone,
} from '../../../../src/disk/disk.ts';
import { SimDisk, SimPowerCut } from '../../../../src/raft/testing/sim-disk.ts';

export interface Fault {
  /** A `power-cut` throws `SimPowerCut` out of the call. */
  readonly code: DiskErrorCode | 'power-cut';
  /**
   * Whether the call fails late. Half of a write then reaches the page cache, and a file has its new name,
   * as when only the sync of its folder fails. A sync that fails late loses its pages, but reads still see
   * them, and the next sync succeeds.
   */
  readonly isLate: boolean;
}

export class FailingDisk extends SimDisk {
  /** The calls since `failCall`, such as `sync log-0000000001.seg`. */
  calls: string[] = [];
  /** The call that has failed. */
  failedCall: string | null = null;
  #plan: { readonly call: number; readonly fault: Fault } | null = null;
  #failingSyncId: number | null = null;
  /** `SimDisk` fills these with `readRange`, which is then no call of its own. */
  readonly #readBuffers = new WeakSet<Uint8Array>();

  /** Makes the call with this number fail. The next one is 0. */
  failCall(call: number, fault: Fault): void {
    this.calls = [];
    this.#plan = { call, fault };
  }

  /** Cancels a fault that has not happened yet. */
  heal(): void {
    this.#plan = null;
  }

  override list(): readonly string[] {
    return this.#blocking('list', '', () => super.list());
  }

  override readFile(name: string): Uint8Array {
    return this.#blocking('readFile', name, () => super.readFile(name));
  }

  override readRange(name: string, offset: number, into: Uint8Array): Uint8Array {
    if (this.#readBuffers.has(into)) return super.readRange(name, offset, into);
    return this.#blocking('readRange', name, () => super.readRange(name, offset, into));
  }

  override replaceFile(name: string, bytes: Uint8Array): void {
    this.#blocking('replaceFile', name, () => super.replaceFile(name, bytes));
  }

  override rename(from: string, to: string): void {
    this.#blocking('rename', from, () => super.rename(from, to));
  }

  override writeDurably(name: string, offset: number, bytes: Uint8Array): void {
    const writeAndFailSync = (): void => {
      super.write(name, offset, [bytes], () => undefined);
      this.complete(this.pending.length - 1);
      super.sync(name, () => undefined);
      this.failNext('sync');
      this.complete(this.pending.length - 1);
    };
    this.#blocking('writeDurably', name, () => super.writeDurably(name, offset, bytes), writeAndFailSync);
  }

  override write(name: string, offset: number, chunks: readonly Uint8Array[], done: DiskDone): void {
    const bytes = Buffer.concat(chunks);
    this.#background('write', name, done, (then, isFailing) =>
      super.write(name, offset, [isFailing ? bytes.subarray(0, bytes.length >> 1) : bytes], then),
    );
  }

  override sync(name: string, done: DiskDone): void {
    this.#background('sync', name, done, (then, isFailing) => {
      super.sync(name, then);
      if (isFailing) this.#failingSyncId = this.pending.at(-1)!.id;
    });
  }

  override create(name: string, done: DiskDone): void {
    this.#background('create', name, done, (then) => super.create(name, then));
  }

  override publish(from: string, to: string, done: DiskDone): void {
    this.#background('publish', from, done, (then) => super.publish(from, to, then));
  }

  override reserve(name: string, bytes: number, done: DiskDone): void {
    this.#background('reserve', name, done, (then) => super.reserve(name, bytes, then));
  }

  override read(name: string, offset: number, into: Uint8Array, done: DiskReadDone): void {
    this.#readBuffers.add(into);
    let found: Uint8Array | null = null;
    const report: DiskDone = (error) => done(error, error === null ? found : null);
    this.#background('read', name, report, (then) =>
      super.read(name, offset, into, (error, bytes) => {
        found = bytes;
        then(error);
      }),
    );
  }

  override remove(name: string): void {
    this.#background(
      'remove',
      name,
      () => undefined,
      () => super.remove(name),
    );
  }

  override complete(index: number): boolean {
    if (this.pending[index]?.id === this.#failingSyncId) this.failNext('sync');
    return super.complete(index);
  }

  #blocking<Result>(kind: string, name: string, run: () => Result, runLate: () => unknown = run): Result {
    const fault = this.#faultOf(kind, name);
    if (fault === null) return run();
    if (fault.isLate) runLate();
    throw this.#errorOf(fault, name);
  }

  #background(
    kind: string,
    name: string,
    done: DiskDone,
    start: (then: DiskDone, isFailing: boolean) => void,
  ): void {
    const fault = this.#faultOf(kind, name);
    if (fault === null) return start(done, false);

    const error = this.#errorOf(fault, name);
    if (error instanceof SimPowerCut) throw error;
    // A call that fails early has no effect, but must still wait for its completion, as an empty read does.
    if (fault.isLate) start(() => done(error), true);
    else super.read('', 0, new Uint8Array(), () => done(error));
  }

  #faultOf(kind: string, name: string): Fault | null {
    const number = this.calls.push(`${kind} ${name}`) - 1;
    if (this.#plan?.call !== number) return null;
    this.failedCall = `${kind} ${name}`;
    return this.#plan.fault;
  }

  #errorOf({ code }: Fault, name: string): DiskError | SimPowerCut {
    return code === 'power-cut' ? new SimPowerCut() : new DiskError(code, name, `${name}: failed (${code})`);
  }
}
