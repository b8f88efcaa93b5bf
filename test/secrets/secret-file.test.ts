/*
 * The file that holds a cluster's shared secrets and its list of operators. `plainPeers: 'taken'` is the
 * stored setting that accepts unencrypted connections from other nodes.
 */

import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { permissionWarning, readSecretFile, writeSecretFile } from '../../src/secrets/secret-file.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

let folder: string;
let file: string;

beforeEach(() => {
  folder = temporaryFolder();
  file = join(folder, 'cluster.secret.json');
});

const operators = [{ name: 'anna', id: '0123456789abcdef', since: '2026-01-31' }];

describe('cluster secret file', () => {
  it('round-trips with mode 600, and causes a warning if its group can read it', () => {
    const keys = { secrets: [newSecret(), newSecret()], plainPeers: 'taken', operators } as const;
    writeSecretFile(file, keys);
    expect(readSecretFile(file)).toMatchObject(keys);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(permissionWarning(file)).toBeNull();

    chmodSync(file, 0o640);
    expect(permissionWarning(file)).toContain(`chmod 600 ${file}`);
  });

  const secret = newSecret();
  it.each([
    ['cut off', `{"secrets": ["${secret}"`, 'is not valid JSON'],
    ['without quotes', `{"secrets": [${secret}]}`, 'is not valid JSON'],
    ['without a secret', '{"secrets": []}', 'secrets in'],
    ['with a short secret', `{"secrets": ["${secret.slice(0, 20)}"]}`, 'secrets[0] in'],
    ['with a string instead of a list', `{"secrets": "${secret}"}`, 'secrets in'],
    ['with an unknown key', `{"secrets": ["${secret}"], "more": 1}`, 'unknown key more'],
    ['with an invalid plainPeers', `{"secrets": ["${secret}"], "plainPeers": "${secret}"}`, 'plainPeers in'],
  ])('is rejected with its path and a fix, but without the secret (%s)', (_, text, expected) => {
    writeFileSync(file, text);
    let message = '';
    try {
      readSecretFile(file);
    } catch (error) {
      message = String(error);
    }
    expect(message).toContain(expected);
    expect(message).toContain(file);
    expect(message).toContain('conclave secret new');
    expect(message).not.toContain(secret.slice(0, 20));
  });

  it('may be group-readable if systemd passes it as a credential', () => {
    writeFileSync(file, '');
    chmodSync(file, 0o440);
    expect(permissionWarning(file)).toContain('chmod 600');

    vi.stubEnv('CREDENTIALS_DIRECTORY', dirname(file));
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(permissionWarning(file)).toBeNull();
  });

  it('is named in the error if it is missing', () => {
    expect(() => readSecretFile(file)).toThrow(`${file}: the secretFile does not exist`);
  });
});
