import { describe, expect, it } from 'vitest';
import { CliError, NotYetError } from '../../../src/cli/output.ts';
import { isTransient } from '../../../src/cli/node/node.ts';
import { ConfigError } from '../../../src/config/config-error.ts';
import { DiskError, type DiskErrorCode } from '../../../src/disk/disk.ts';
import { ListenError } from '../../../src/transport/listen-error.ts';

const because = (cause: unknown): ConfigError =>
  new ConfigError({ file: 'c', key: null, what: 'x' }, { cause });
const listening = (code: string): ConfigError =>
  because(new ListenError('n1:7001', Object.assign(new Error(code), { code })));
const disk = (code: DiskErrorCode): ConfigError => because(new DiskError(code, '/data', 'x'));

describe('a node that cannot start', () => {
  it.each([
    ['its name is not known yet', listening('ENOTFOUND')],
    ['its address is not there yet', listening('EADDRNOTAVAIL')],
    ['its port is still in use', listening('EADDRINUSE')],
    ['its data folder is still in use', disk('locked')],
    ['its disk is full', disk('no-space')],
    ['its cluster does not answer yet', new NotYetError('x')],
  ])('is worth another start if %s', (_, error) => expect(isTransient(error)).toBe(true));

  it.each([
    ['its configuration is wrong', new ConfigError({ file: 'c', key: null, what: 'x' })],
    ['it may not use its port', listening('EACCES')],
    ['it may not read its data', disk('not-allowed')],
    ['nobody knows its name', new CliError('x')],
  ])('waits for a person if %s', (_, error) => expect(isTransient(error)).toBe(false));
});
