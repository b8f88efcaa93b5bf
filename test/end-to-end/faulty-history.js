/*
 * Runs Conclave with faults in its history file. Writes fail with ENOSPC while `<data folder>.full` exists.
 * Reads return a flipped bit while `<data folder>.damaged` exists.
 */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname } from 'node:path';

const { openSync, read, readSync, write, writeSync } = fs;
let history = { descriptor: -1, folder: '' };
const hasFault = (descriptor, fault) =>
  descriptor === history.descriptor && fs.existsSync(`${history.folder}.${fault}`);
const noSpace = () => Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });

fs.openSync = (path, ...rest) => {
  const descriptor = openSync(path, ...rest);
  if (/history-\d+\.tmp$/.test(String(path))) history = { descriptor, folder: dirname(path) };
  return descriptor;
};
fs.readSync = (descriptor, into, ...rest) => {
  const count = readSync(descriptor, into, ...rest);
  if (hasFault(descriptor, 'damaged')) into[0] ^= 1;
  return count;
};
fs.read = (descriptor, into, ...rest) => {
  const done = rest.pop();
  read(descriptor, into, ...rest, (...outcome) => {
    if (hasFault(descriptor, 'damaged')) into[0] ^= 1;
    done(...outcome);
  });
};
fs.write = (descriptor, ...rest) =>
  hasFault(descriptor, 'full')
    ? void setImmediate(() => rest.at(-1)(noSpace(), 0))
    : write(descriptor, ...rest);
fs.writeSync = (descriptor, ...rest) => {
  if (hasFault(descriptor, 'full')) throw noSpace();
  return writeSync(descriptor, ...rest);
};
syncBuiltinESMExports();

await import('../../bin/conclave.js');
