/*
 * Stands between the product and `node:fs`, for the files below one folder. It lists the system calls, makes
 * one of them fail, and knows what a power cut would leave. The files are real, but no sync reaches them.
 * Every read and write of more than `MAX_TRANSFER_BYTES` is short, so its caller's loop runs again.
 *
 * Only the blocking functions are modeled. The others call them a turn later, so that a sync for which nobody
 * waits has not happened yet.
 */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, relative } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SimFile } from '../../../src/raft/testing/sim-file.ts';

/** The texts of the files, by their path within the folder. */
export type Files = Readonly<Record<string, string>>;

type Inode = SimFile | 'folder';
// oxlint-disable-next-line typescript/no-explicit-any -- the functions of `node:fs` have many signatures
type AnyFunction = (...args: any[]) => unknown;

const real = { ...fs };
const realPromises = { ...fs.promises };

export const MAX_TRANSFER_BYTES = 700;
const shortened = (bytes: number): number => Math.min(bytes, MAX_TRANSFER_BYTES);

export class SystemCalls implements Disposable {
  /** The calls since `failCall`, such as `fsync data/identity.json.tmp`. */
  calls: string[] = [];
  /** Runs before each call, which is when the power may fail. */
  beforeCall: () => void = () => undefined;
  readonly descriptors = new Map<number, { readonly path: string; readonly inode: Inode }>();
  readonly #root: string;
  readonly #names = new Map<string, Inode>();
  readonly #durableNames = new Map<string, Inode>();
  #plan = { call: -1, code: '' };

  /** `root` is an empty folder. */
  constructor(root: string) {
    this.#root = root;
    this.#names.set(root, 'folder');
    this.#install();
  }

  [Symbol.dispose](): void {
    for (const descriptor of this.descriptors.keys()) real.closeSync(descriptor);
    for (const name of Object.keys(this.#blocking)) {
      for (const key of [name, `${name}Sync`]) Reflect.set(fs, key, Reflect.get(real, key));
    }
    Object.assign(fs.promises, realPromises);
    syncBuiltinESMExports();
  }

  /** Makes the call with this number fail with a code such as `EIO`. The next one is 0. */
  failCall(call: number, code: string): void {
    this.calls = [];
    this.#plan = { call, code };
  }

  /** The synced bytes that a power cut leaves, if it loses all unsynced names, and if it keeps them. */
  afterPowerCut(): readonly Files[] {
    return [this.#durableNames, this.#names].map((names) => {
      const isReachable = (path: string): boolean =>
        path === this.#root || (names.has(path) && isReachable(dirname(path)));
      const files: Record<string, string> = {};
      for (const [path, inode] of names) {
        if (inode !== 'folder' && isReachable(path))
          files[relative(this.#root, path)] = Buffer.from(inode.durable).toString();
      }
      return files;
    });
  }

  /** Each function takes the path or descriptor first. */
  readonly #blocking = {
    open: (path: string, flags: string, mode?: number): number => {
      this.#begin('open', path);
      const descriptor = real.openSync(path, flags, mode);
      if (flags.startsWith('w') || !this.#names.has(path))
        this.#names.set(path, new SimFile(path, new Uint8Array()));
      this.descriptors.set(descriptor, { path, inode: this.#names.get(path)! });
      return descriptor;
    },
    close: (descriptor: number): void => {
      this.descriptors.delete(descriptor);
      real.closeSync(descriptor);
    },
    read: (descriptor: number, into: Uint8Array, from: number, bytes: number, position: number): number => {
      this.#begin('read', descriptor);
      return real.readSync(descriptor, into, from, shortened(bytes), position);
    },
    write: (
      descriptor: number,
      source: Uint8Array,
      from: number,
      bytes: number,
      position: number,
    ): number => {
      this.#begin('write', descriptor);
      const written = source.subarray(from, from + shortened(bytes));
      (this.descriptors.get(descriptor)!.inode as SimFile).write(position, [written]).complete();
      return real.writeSync(descriptor, written, 0, written.length, position);
    },
    writev: (descriptor: number, chunks: readonly Uint8Array[], position: number): number => {
      const bytes = Buffer.concat(chunks);
      return this.#blocking.write(descriptor, bytes, 0, bytes.length, position);
    },
    fsync: (descriptor: number): void => this.#sync(descriptor),
    fdatasync: (descriptor: number): void => this.#sync(descriptor),
    mkdir: (path: string, options?: fs.MakeDirectoryOptions): void => {
      this.#begin('mkdir', path);
      real.mkdirSync(path, options);
      this.#names.set(path, 'folder');
    },
    rename: (from: string, to: string): void => {
      this.#begin('rename', from);
      real.renameSync(from, to);
      this.#names.set(to, this.#names.get(from)!);
      this.#names.delete(from);
    },
    unlink: (path: string): void => this.#blocking.rm(path),
    rmdir: (path: string): void => this.#blocking.rm(path, { recursive: true }),
    rm: (path: string, options?: fs.RmOptions): void => {
      this.#begin('rm', path);
      real.rmSync(path, options);
      this.#names.delete(path);
    },
  };

  #begin(name: string, target: string | number): void {
    this.beforeCall();
    const path = typeof target === 'string' ? target : this.descriptors.get(target)!.path;
    const call = this.calls.push(`${name} ${relative(this.#root, path)}`) - 1;
    const { code } = this.#plan;
    if (call === this.#plan.call) throw Object.assign(new Error(`${code}: ${name} has failed`), { code });
  }

  #sync(descriptor: number): void {
    const { path, inode } = this.descriptors.get(descriptor)!;
    try {
      this.#begin('sync', descriptor);
    } catch (error) {
      // Linux drops the pages, and reports success for the next sync.
      if (inode !== 'folder') inode.failSync(inode.completedWrites());
      throw error;
    }

    if (inode !== 'folder') return inode.makeDurable(inode.completedWrites());
    for (const name of this.#durableNames.keys()) if (dirname(name) === path) this.#durableNames.delete(name);
    for (const [name, entry] of this.#names) if (dirname(name) === path) this.#durableNames.set(name, entry);
  }

  #install(): void {
    const replace = (owner: object, name: string, modeled: AnyFunction): void => {
      const original = Reflect.get(owner, name) as AnyFunction;
      Reflect.set(owner, name, (target: string | number, ...rest: unknown[]) => {
        const isOurs = this.descriptors.has(Number(target)) || String(target).startsWith(this.#root);
        return (isOurs ? modeled : original)(target, ...rest);
      });
    };

    for (const [name, run] of Object.entries<AnyFunction>(this.#blocking)) {
      replace(fs, `${name}Sync`, run);
      replace(fs, name, (...args) => {
        const done = args.pop() as AnyFunction;
        later(run, ...args).then(
          (result) => done(null, result),
          (error: unknown) => done(error, 0),
        );
      });
    }

    for (const name of ['mkdir', 'rename', 'rm', 'rmdir', 'unlink'] as const)
      replace(fs.promises, name, (...args) => later(this.#blocking[name], ...args));
    replace(fs.promises, 'open', (path, flags, mode) => this.#openHandle(path, flags, mode));
    replace(fs.promises, 'appendFile', async (path, text, { mode, flush }) => {
      const handle = await this.#openHandle(path, 'a', mode);
      try {
        await handle.writeFile(text);
        if (flush === true) await handle.sync();
      } finally {
        await handle.close();
      }
    });
    syncBuiltinESMExports();
  }

  /** Returns those methods of a `FileHandle` that the product uses. */
  async #openHandle(path: string, flags: string, mode?: number) {
    const { open, write, fsync, close } = this.#blocking;
    const descriptor = (await later(open, path, flags, mode)) as number;
    let isOpen = true;

    return {
      write: async (...args: unknown[]) => ({ bytesWritten: await later(write, descriptor, ...args) }),
      writeFile: async (text: string) => {
        for (let rest = Buffer.from(text); rest.length > 0;) {
          const end = real.fstatSync(descriptor).size;
          rest = rest.subarray((await later(write, descriptor, rest, 0, rest.length, end)) as number);
        }
      },
      stat: () => later(real.fstatSync, descriptor),
      sync: () => later(fsync, descriptor),
      datasync: () => later(fsync, descriptor),
      close: async () => {
        if (isOpen) close(descriptor);
        isOpen = false;
      },
    };
  }
}

const later = (run: AnyFunction, ...args: unknown[]): Promise<unknown> => nextTurn().then(() => run(...args));
