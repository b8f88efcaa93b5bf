import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it } from 'vitest';
import { createSecretIfMissing, writeAddressFile } from '../../../src/cli/node/container.ts';
import { loadConfig } from '../../../src/config/load-config.ts';
import { readSecretFile } from '../../../src/secrets/secret-file.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const deployPath = (name: string): string =>
  fileURLToPath(new URL(`../../../deploy/${name}`, import.meta.url));
const oneNode = loadConfig(deployPath('one-container.config.json'));

let folder: string;
let secretFile: string;

beforeEach(() => {
  folder = temporaryFolder();
  secretFile = join(folder, 'cluster.secret.json');
});

describe('createSecretIfMissing', () => {
  it('creates a private secret once, and keeps it at the next start', () => {
    expect(createSecretIfMissing({ ...oneNode, secretFile })).toContain(secretFile);
    const keys = readSecretFile(secretFile);
    expect([keys.plainPeers, statSync(secretFile).mode & 0o777]).toEqual(['refused', 0o600]);

    expect(createSecretIfMissing({ ...oneNode, secretFile })).toBeNull();
    expect(readSecretFile(secretFile)).toEqual(keys);
  });

  it('creates the secret after a start that was killed while writing it', () => {
    writeFileSync(`${secretFile}.tmp`, '{"secr');
    createSecretIfMissing({ ...oneNode, secretFile });
    expect(readSecretFile(secretFile).secrets).toHaveLength(1);
  });

  it('does not replace a damaged secret', () => {
    writeFileSync(secretFile, '{"secr');
    createSecretIfMissing({ ...oneNode, secretFile });
    expect(readFileSync(secretFile, 'utf8')).toBe('{"secr');
  });

  it('refuses a configuration with several nodes', () => {
    const threeNodes = loadConfig(deployPath('cluster.config.json'));
    expect(() => createSecretIfMissing({ ...threeNodes, secretFile })).toThrow(/lists 3\. .*"node ID"/);
    expect(existsSync(secretFile)).toBe(false);
  });

  it('refuses a configuration without secretFile', () => {
    expect(() => createSecretIfMissing({ ...oneNode, secretFile: null })).toThrow('Set secretFile in');
  });

  it('names the file and the cause if it cannot be written', () => {
    const inMissingFolder = join(folder, 'missing', 'secret.json');
    expect(() => createSecretIfMissing({ ...oneNode, secretFile: inMissingFolder })).toThrow(
      `cannot create the secret ${inMissingFolder} (ENOENT)`,
    );
  });
});

describe('health check of the image', () => {
  const environment = (name = 'address') => ({ CONCLAVE_ADDRESS_FILE: join(folder, name) });

  /** Calls `writeAddressFile` for a node that listens on all addresses. Returns its warnings. */
  function announce(port: number, env = environment()): readonly unknown[] {
    const warnings: unknown[] = [];
    writeAddressFile({ host: '0.0.0.0', port }, { warn: (text: unknown) => void warnings.push(text) }, env);
    return warnings;
  }

  /** Resolves with the exit code and the output. */
  const check = (): Promise<string> =>
    new Promise((resolve) => {
      execFile(process.execPath, [deployPath('health-check.js')], { env: environment() }, (error, stdout) =>
        resolve(`${error?.code ?? 0}: ${stdout}`),
      );
    });

  it('fails until a node has written its address', async () => {
    expect(await check()).toMatch(/^1: no node has started/);
  });

  it('passes only while /healthz responds with 200', async () => {
    let status = 200;
    const server = createServer(({ url }, reply) => reply.writeHead(url === '/healthz' ? status : 503).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    try {
      expect(announce((server.address() as AddressInfo).port)).toEqual([]);
      expect(await check()).toMatch(/^0: http:\/\/127\.0\.0\.1:\d+\/healthz/);

      status = 500;
      expect(await check()).toMatch(/^1: .* status 500/);
    } finally {
      await once(server.close(), 'close');
    }
    expect(await check()).toMatch(/^1: .* does not respond/);
  });

  it('lets the node run, with a warning, if the address cannot be written', () => {
    expect(announce(8001, environment('missing/address'))).toEqual([
      expect.stringContaining('(ENOENT), so the health check will fail'),
    ]);
  });
});
