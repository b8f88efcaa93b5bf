/* `isTransient` decides whether a failed start of a node is worth retrying, or needs an operator. */

import { describe, expect, it } from 'vitest';
import { CliError, NotYetError } from '../../../src/cli/output.ts';
import { isTransient } from '../../../src/cli/node/node.ts';
import { ConfigError } from '../../../src/config/config-error.ts';
import { DiskError, type DiskErrorCode } from '../../../src/disk/disk.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';

const configError = (cause: unknown): ConfigError =>
  new ConfigError({ file: 'c', key: null, what: 'x' }, { cause });
const listenError = (code: string): ConfigError =>
  configError(new ListenError('n1:7001', Object.assign(new Error(code), { code })));
const diskError = (code: DiskErrorCode): ConfigError => configError(new DiskError(code, '/data', 'x'));

describe('isTransient', () => {
  it.each([
    ['its host name does not resolve yet', listenError('ENOTFOUND')],
    ['its address is not assigned yet', listenError('EADDRNOTAVAIL')],
    ['its port is still in use', listenError('EADDRINUSE')],
    ['its data folder is still in use', diskError('locked')],
    ['its disk is full', diskError('no-space')],
    ['its cluster does not answer yet', new NotYetError('x')],
  ])("is true for a node's start error if %s", (_, error) => expect(isTransient(error)).toBe(true));

  it.each([
    ['its configuration is wrong', new ConfigError({ file: 'c', key: null, what: 'x' })],
    ['it may not use its port', listenError('EACCES')],
    ['it may not read its data', diskError('not-allowed')],
    ['the command line is wrong', new CliError('x')],
  ])("is false for a node's start error if %s", (_, error) => expect(isTransient(error)).toBe(false));
});
