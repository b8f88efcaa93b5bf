/* The node's program, with a history file that is full or returns wrong bytes while a file `full` or `damaged` exists beside the node's folder. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname } from 'node:path';

const { openSync, read, readSync, write, writeSync } = fs;
let history = { descriptor: -1, folder: '' };
const has = (descriptor, fault) =>
  descriptor === history.descriptor && fs.existsSync(`${history.folder}.${fault}`);
const noSpace = () => Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });

fs.openSync = (path, ...rest) => {
  const descriptor = openSync(path, ...rest);
  if (/history-\d+\.tmp$/.test(String(path))) history = { descriptor, folder: dirname(path) };
  return descriptor;
};
fs.readSync = (descriptor, into, ...rest) => {
  const count = readSync(descriptor, into, ...rest);
  if (has(descriptor, 'damaged')) into[0] ^= 1;
  return count;
};
fs.read = (descriptor, into, ...rest) => {
  const done = rest.pop();
  read(descriptor, into, ...rest, (...outcome) => {
    if (has(descriptor, 'damaged')) into[0] ^= 1;
    done(...outcome);
  });
};
fs.write = (descriptor, ...rest) =>
  has(descriptor, 'full') ? void setImmediate(() => rest.at(-1)(noSpace(), 0)) : write(descriptor, ...rest);
fs.writeSync = (descriptor, ...rest) => {
  if (has(descriptor, 'full')) throw noSpace();
  return writeSync(descriptor, ...rest);
};
syncBuiltinESMExports();

await import('../../bin/conclave.js');
