/*
 * Stand-ins for the machine that the node runs on: its limit on open files, its disk, its slow hash, its
 * table of TCP connections, and the certificate authorities that it trusts.
 */

import crypto from 'node:crypto';
import fs from 'node:fs';
import { open } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import tls from 'node:tls';

/** A node derives its limit for HTTP connections from that for open files. */
const FILES_PER_CONNECTION = 8;
/** About as long as a real hash takes. */
const SCRYPT_MS = 200;

/** The real tables list the connections of all other tests too, and are slow to read. */
const TCP_TABLES = /^\/proc\/net\/tcp6?$/;

/** Returns a function that reads files like `read`, but on a system without these tables. */
const withoutTcpTables =
  <Args extends unknown[], Result>(read: (...args: Args) => Result) =>
  (...args: Args): Result => {
    if (typeof args[0] === 'string' && TCP_TABLES.test(args[0])) throw new Error('there is no such file');
    return read(...args);
  };

/** The callbacks of the syncs that a stalled disk has not finished. Null while the disk works. */
let stalledSyncs: (() => void)[] | null = null;

export function setDisk(state: 'working' | 'stalled'): void {
  const finished = state === 'working' ? (stalledSyncs ?? []) : [];
  stalledSyncs = state === 'working' ? null : (stalledSyncs ?? []);
  for (const finish of finished) finish();
}

/** No node crashes here, so a sync need not reach the real disk. */
function sync(done: () => void): void {
  if (stalledSyncs === null) setImmediate(done);
  else stalledSyncs.push(done);
}

/** Replaces these parts of the machine for good, in this thread. */
export async function installMachine(httpConnections: number): Promise<void> {
  const readFileSync = withoutTcpTables(fs.readFileSync);
  const syncFile = (_file: number, done: (error: null) => void): void => sync(() => done(null));
  Object.assign(fs, {
    readFileSync: (...args: Parameters<typeof readFileSync>) =>
      args[0] === '/proc/self/limits'
        ? `Max open files ${FILES_PER_CONNECTION * httpConnections}`
        : readFileSync(...args),
    createReadStream: withoutTcpTables(fs.createReadStream),
    fsync: syncFile,
    fdatasync: syncFile,
  });

  // Node does not export the class of file handles.
  const handle = await open(import.meta.filename);
  const syncHandle = (): Promise<void> => new Promise(sync);
  Object.assign(Object.getPrototypeOf(handle), { sync: syncHandle, datasync: syncHandle });
  await handle.close();

  Object.assign(crypto, { scrypt: slowHash });
  syncBuiltinESMExports();
}

/** Makes this thread's TLS clients trust the authority. Only a new process reads `NODE_EXTRA_CA_CERTS`. */
export function trustAuthority(ca: string): void {
  const { connect } = tls;
  const connectTrusting = (options: tls.ConnectionOptions, onConnect?: () => void): tls.TLSSocket =>
    connect({ ca, ...options }, onConnect);
  Object.assign(tls, { connect: connectTrusting });
}

/** Takes as long as scrypt on the node's clock, but no processor time. */
function slowHash(
  password: string,
  salt: Buffer,
  keyBytes: number,
  _cost: object,
  done: (error: null, key: Buffer) => void,
): void {
  setTimeout(() => done(null, crypto.pbkdf2Sync(password, salt, 1, keyBytes, 'sha256')), SCRYPT_MS);
}

/** How many files below this folder the process has open. 0 on a system without `/proc`. */
export function openFilesIn(folder: string): number {
  const descriptors = fs.existsSync('/proc/self/fd') ? fs.readdirSync('/proc/self/fd') : [];
  return descriptors.filter((descriptor) => {
    try {
      return fs.readlinkSync(`/proc/self/fd/${descriptor}`).startsWith(folder);
    } catch {
      // It was closed after the listing.
      return false;
    }
  }).length;
}
