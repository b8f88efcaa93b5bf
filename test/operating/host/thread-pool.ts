/*
 * Does the work of other threads in the main one, in a later turn of the event loop. Real threads finish in
 * an order that depends on the machine's load, and the clock cannot see that they are busy.
 */

import crypto from 'node:crypto';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { Transform } from 'node:stream';
import threads from 'node:worker_threads';
import zlib from 'node:zlib';
import { inspectBytes } from '../../../src/uploads/file-look.ts';
import { delayOf } from './disks.ts';
import { currentProcess } from './hosted-process.ts';

type AnyFunction = (...args: readonly unknown[]) => unknown;
type Done = (error: unknown, ...results: readonly unknown[]) => void;

/** These have a blocking twin whose result is of another kind. The product uses none of them here. */
const WITHOUT_TWIN = new Set(['exists', 'glob', 'opendir']);
/** The callback of these functions also gets their buffer. */
const WITH_BUFFER = new Set(['read', 'write', 'writev']);

/** Calls the blocking twin of a function of `node:fs` later, and then `done`, unless the process ends. */
function callLater(name: string, args: readonly unknown[], done: Done): void {
  const run = (): void => {
    let result: unknown;
    try {
      result = (Reflect.get(fs, `${name}Sync`) as AnyFunction)(...args);
    } catch (error) {
      if (currentProcess()?.hasEnded !== true) done(error);
      return;
    }
    done(null, result, ...(WITH_BUFFER.has(name) ? [args[1]] : []));
  };

  const delayMs = delayOf(name, args);
  if (delayMs === undefined) setImmediate(run);
  else setTimeout(run, delayMs);
}

const withCallback =
  (name: string): AnyFunction =>
  (...args) => {
    // The callback of `close` is optional.
    if (typeof args.at(-1) === 'function') callLater(name, args.slice(0, -1), args.at(-1) as Done);
    else callLater(name, args, () => undefined);
  };

const withPromise =
  (name: string) =>
  (...args: readonly unknown[]): Promise<unknown> =>
    new Promise((resolve, reject) =>
      callLater(name, args, (error, result) => (error === null ? resolve(result) : reject(error))),
    );

/** Implements what the product uses of a `FileHandle`. */
function handleOf(fd: number): object {
  const call = (name: string, ...args: readonly unknown[]) => withPromise(name)(fd, ...args);
  let closing: Promise<unknown> | undefined;

  return {
    fd,
    // A handle may be closed twice, but its number may then belong to another file.
    close: () => (closing ??= call('close')),
    datasync: () => call('fdatasync'),
    sync: () => call('fsync'),
    stat: () => call('fstat'),
    writeFile: (content: unknown) => call('writeFile', content),
    read: async (...args: readonly unknown[]) => ({
      bytesRead: await call('read', ...args),
      buffer: args[0],
    }),
    write: async (...args: readonly unknown[]) => ({ bytesWritten: await call('write', ...args) }),
  };
}

/** Takes the place of the only `Worker` that a node starts here, which inspects uploaded files. */
class Inspector extends EventEmitter {
  postMessage(firstBytes: Uint8Array): void {
    setImmediate(() => void inspectBytes(firstBytes).then((info) => this.emit('message', info)));
  }

  async terminate(): Promise<void> {
    this.emit('exit');
  }
}

/** Takes the place of a stream of `node:zlib`. It converts all its input at the end. */
function convertingAtEnd(convert: (input: Buffer) => Buffer): Transform {
  const chunks: Buffer[] = [];
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      chunks.push(chunk);
      done();
    },
    flush: (done) => done(null, convert(Buffer.concat(chunks))),
  });
}

/** The writer of zip files calls this with `new`. */
function DeflateRaw(): Transform {
  return convertingAtEnd(zlib.deflateRawSync);
}

/** Hashes a password at the lowest cost, because the real one would take longer than an import. */
function scrypt(password: string, salt: Buffer, bytes: number, _options: object, done: Done): void {
  setImmediate(() => done(null, crypto.scryptSync(password, salt, bytes, { N: 2 })));
}

/** Replaces the asynchronous functions of `node:fs`, the compression of zip files, `scrypt` and `Worker`. */
export function installThreadPool(): void {
  const hasTwin = (name: string): boolean => `${name}Sync` in fs && !WITHOUT_TWIN.has(name);
  for (const name of Object.keys(fs).filter(hasTwin)) Reflect.set(fs, name, withCallback(name));
  for (const name of Object.keys(fs.promises).filter(hasTwin))
    Reflect.set(fs.promises, name, withPromise(name));

  const open = async (...args: readonly unknown[]) =>
    handleOf((await withPromise('open')(...args)) as number);
  Object.assign(fs.promises, { open });
  Object.assign(threads, { Worker: Inspector });
  Object.assign(crypto, { scrypt });
  Object.defineProperties(zlib, {
    DeflateRaw: { value: DeflateRaw },
    createInflateRaw: { value: () => convertingAtEnd(zlib.inflateRawSync) },
  });
}
