import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { permissionWarning, readSecretFile, writeSecretFile } from '../../src/secrets/secret-file.ts';
import { newSecret } from '../../src/secrets/cluster-keys.ts';

let folder: string;
let file: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-secret-'));
  file = join(folder, 'cluster.secret.json');
});

afterEach(() => rmSync(folder, { recursive: true }));

const operators = [{ name: 'anna', id: '0123456789abcdef', since: '2026-01-31' }];

describe('the file with the secret of a cluster', () => {
  it('is read as it was written, and only its owner may read it', () => {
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
    ['with a short one', `{"secrets": ["${secret.slice(0, 20)}"]}`, 'secrets[0] in'],
    ['with the secret in the wrong place', `{"secrets": "${secret}"}`, 'secrets in'],
    ['with an unknown key', `{"secrets": ["${secret}"], "more": 1}`, 'unknown key more'],
    ['with an unknown word', `{"secrets": ["${secret}"], "plainPeers": "${secret}"}`, 'plainPeers in'],
  ])('that is %s is refused with its name and what to type, and without what it holds', (_, text, what) => {
    writeFileSync(file, text);
    let message = '';
    try {
      readSecretFile(file);
    } catch (error) {
      message = String(error);
    }
    expect(message).toContain(what);
    expect(message).toContain(file);
    expect(message).toContain('conclave secret new');
    expect(message).not.toContain(secret.slice(0, 20));
  });

  it('that systemd passes as a credential may look readable to its group', () => {
    writeFileSync(file, '');
    chmodSync(file, 0o440);
    expect(permissionWarning(file)).toContain('chmod 600');
    vi.stubEnv('CREDENTIALS_DIRECTORY', dirname(file));
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(permissionWarning(file)).toBeNull();
  });

  it('that is missing is named, too', () => {
    expect(() => readSecretFile(file)).toThrow(`${file}: the secretFile does not exist`);
  });
});
