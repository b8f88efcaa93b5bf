/*
 * Preloaded into a node by `faulty-disks.ts`, which explains the faults. A hung call blocks the thread that
 * the real one would: the main thread if it is synchronous, and otherwise one of the thread pool.
 */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, sep } from 'node:path';

/** @typedef {(this: unknown, ...args: any[]) => any} Call */

/**
 * Replaces a method by one that `around` builds from it.
 * @param {any} owner
 * @param {string} name
 * @param {(real: Call) => Call} around
 */
function wrap(owner, name, around) {
  owner[name] = around(owner[name]);
}

/**
 * Makes the three forms of a function of `fs` wait while the named pipe exists.
 * @param {string} pipe
 * @param {string} name
 * @param {[owner: object, name: string]} promised where the form that returns a promise is.
 * @param {(target: unknown) => boolean} [affects] selects calls by their first argument.
 */
function hangOn(pipe, name, promised, affects = () => true) {
  const isHung = (/** @type {unknown[]} */ [target]) => affects(target) && fs.existsSync(pipe);
  // Opening fails if the pipe has just been removed, which is a release too.
  const released = () =>
    fs.promises.open(pipe).then(
      (file) => file.close(),
      () => undefined,
    );

  wrap(fs, name, (real) => (...args) => {
    if (isHung(args)) void released().then(() => real(...args));
    else real(...args);
  });

  wrap(fs, `${name}Sync`, (real) => (...args) => {
    try {
      if (isHung(args)) fs.closeSync(fs.openSync(pipe, 'r'));
    } catch {
      // The pipe has just been removed.
    }
    return real(...args);
  });

  wrap(...promised, (real) => {
    return async function (...args) {
      if (isHung(args)) await released();
      return real.apply(this, args);
    };
  });
}

/**
 * Makes `statfs` report the free bytes that the file names, while it exists.
 * @param {string} file
 */
function limitFreeSpace(file) {
  const limited = (/** @type {fs.StatsFs} */ stats) => {
    try {
      stats.bavail = Math.floor(Number(fs.readFileSync(file, 'utf8')) / stats.frsize);
    } catch {
      // Without the file, the real space counts.
    }
    return stats;
  };

  wrap(fs, 'statfsSync', (real) => (path) => limited(real(path)));
  wrap(fs.promises, 'statfs', (real) => async (path) => limited(await real(path)));
}

const [, , command, node = ''] = process.argv;
const faults = process.env['DISK_FAULTS'];

// A node's threads and child processes inherit the variables.
if (command === 'node' && faults !== undefined) {
  const anyFile = await fs.promises.open(process.execPath);
  const fileHandles = Object.getPrototypeOf(anyFile);
  await anyFile.close();

  const syncs = join(faults, `${node}.syncs`);
  hangOn(syncs, 'fsync', [fileHandles, 'sync']);
  hangOn(syncs, 'fdatasync', [fileHandles, 'datasync']);

  const isInDataFolder = (/** @type {unknown} */ path) => String(path).split(sep).includes(node);
  for (const name of ['readdir', 'stat', 'statfs'])
    hangOn(join(faults, `${node}.lookups`), name, [fs.promises, name], isInDataFolder);

  limitFreeSpace(join(faults, `${node}.free`));
  syncBuiltinESMExports();
}
