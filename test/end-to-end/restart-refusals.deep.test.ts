/*
 * `conclave restart` must not stop a node that cannot start again. Each test changes the files of a real
 * node, and runs the command at once. A stand-in for `systemctl` restarts nothing.
 */

import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newSecret } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const CONFIG = 'cluster.config.json';
const SECRET = 'cluster.secret.json';
/** The operator's own configuration, which names a copy of the secret. */
const COPY = 'operator.json';

let cluster: RealCluster;
let node: Command;
let takenAddress: string;
const otherServer = createServer((socket) => socket.destroy());
const originals = new Map<string, Buffer>();

const at = (name: string): string => join(cluster.folder, name);
const write = (name: string, text: string | Buffer): void => writeFileSync(at(name), text, { mode: 0o600 });
const install = (fixture: string, name: string): void =>
  copyFileSync(new URL(`../support/certificates/${fixture}`, import.meta.url), at(name));
const readConfig = () => JSON.parse(readFileSync(at(CONFIG), 'utf8'));
const edit = (keys: object): void => write(CONFIG, JSON.stringify({ ...readConfig(), ...keys }));
const editNode = (keys: object): void => edit({ nodes: [{ ...readConfig().nodes[0], ...keys }] });
const undoChanges = (): void => originals.forEach((bytes, name) => write(name, bytes));

function restartAfter(change: () => unknown, config = CONFIG) {
  undoChanges();
  change();
  return restart(config);
}

function restart(config: string) {
  const variables = { CONCLAVE_UNIT: 'conclave@', PATH: at('bin') };
  return Command.run(['restart', 'n1', '--config', config], cluster.folder, '', variables);
}

const refusal = (reason: string) => ({ code: 2, stdout: '', stderr: expect.stringContaining(reason) });
const RESTARTED = { code: 0, stdout: expect.stringContaining('systemctl restart conclave@n1') };

beforeAll(async () => {
  const tls = { certFile: 'cert.pem', keyFile: 'key.pem' };
  cluster = await RealCluster.prepare({ nodes: 1, secret: newSecret(), tls });
  install('first.pem', 'cert.pem');
  install('first.key.pem', 'key.pem');
  edit({ dataDir: 'store' });
  for (const name of [CONFIG, SECRET, 'cert.pem', 'key.pem']) originals.set(name, readFileSync(at(name)));

  copyFileSync(at(SECRET), at('operator.secret.json'));
  write(COPY, JSON.stringify({ ...readConfig(), secretFile: 'operator.secret.json' }));
  for (const folder of ['bin', 'blocked']) mkdirSync(at(folder));
  write('blocked/n1', '');
  writeFileSync(at('bin/systemctl'), '#!/bin/sh\n', { mode: 0o755 });

  const [port] = await cluster.ports.take(1);
  takenAddress = `127.0.0.1:${port}`;
  await new Promise<void>((resolve) => otherServer.listen(port, '127.0.0.1', resolve));

  node = new Command(['node', 'n1', '--config', CONFIG], cluster.folder);
  await until('n1 leads', async () => (await cluster.status('n1'))?.role === 'leader');
});

afterAll(async () => {
  otherServer.close();
  node?.kill();
  await node?.ended;
  await cluster?.remove();
});

type Cause = [name: string, change: () => unknown, reason: string, config?: string];

/** The command can find these causes without the node's help. */
const VISIBLE_CAUSES: Cause[] = [
  ['a new certificate with the old key', () => install('second.pem', 'cert.pem'), 'is not the private key'],
  ['a missing certificate', () => rmSync(at('cert.pem')), 'cert.pem: no such file'],
  ['an empty certificate', () => write('cert.pem', ''), 'is not a PEM certificate'],
  ['a missing key', () => rmSync(at('key.pem')), 'key.pem: no such file'],
  ['a damaged key', () => write('key.pem', 'x'), 'PEM private key'],
  ['a missing secret', () => rmSync(at(SECRET)), SECRET],
  ['a mistyped dataDir', () => edit({ dataDir: 'stor' }), 'Correct dataDir'],
  ['a file in place of the data folder', () => edit({ dataDir: 'blocked' }), 'is not a folder'],
  ["another machine's address", () => editNode({ client: '192.0.2.1:6666' }), 'not an address of this'],
];

describe('conclave restart of a running node', () => {
  it.each<Cause>([
    ...VISIBLE_CAUSES,
    ['a secret that only the node lacks', () => rmSync(at(SECRET)), SECRET, COPY],
    ['a secret that is damaged only for the node', () => write(SECRET, '{'), SECRET, COPY],
    ['a client port that is in use', () => editNode({ client: takenAddress }), 'in use'],
    ['an HTTP port that is in use', () => editNode({ http: takenAddress }), 'in use'],
    // In these cases, a start would not find the last valid settings.
    ['a missing configuration', () => rmSync(at(CONFIG)), CONFIG, COPY],
    ['an empty configuration', () => write(CONFIG, ''), CONFIG, COPY],
    ['an invalid configuration with a wrong dataDir', () => edit({ dataDir: 'stor', lgo: 1 }), 'lgo'],
  ])('refuses with %s', async (_, change, reason, config = CONFIG) => {
    expect(await restartAfter(change, config)).toMatchObject(refusal(reason));
  });

  it.each<[string, () => unknown]>([
    [
      'a renewed certificate',
      () => [install('second.pem', 'cert.pem'), install('second.key.pem', 'key.pem')],
    ],
    ['a moved secret', () => [renameSync(at(SECRET), at('moved.json')), edit({ secretFile: 'moved.json' })]],
    ['a changed timing', () => edit({ timings: { tickMs: 20 } })],
    // In these cases, the node starts with its last valid settings.
    ['a misspelled key', () => edit({ lgo: 1 })],
    ["a typo in the certificate's path", () => edit({ tls: { certFile: 'crt.pem', keyFile: 'key.pem' } })],
  ])('restarts with %s', async (_, change) => {
    undoChanges();
    const savedText = () => JSON.parse(readFileSync(at('store/n1/notes/settings.json'), 'utf8')).text;
    await until('the original is saved', () => savedText() === String(originals.get(CONFIG)));

    expect(await restartAfter(change)).toMatchObject(RESTARTED);
  });

  it('is warned against in the status, and works as soon as the file is repaired', async () => {
    undoChanges();
    install('second.pem', 'cert.pem');
    await until('n1 warns', async () =>
      (await cluster.status('n1'))?.alarms.some((it) =>
        /^do not restart this node yet.*private key/.test(it),
      ),
    );

    expect(await restartAfter(() => undefined)).toMatchObject(RESTARTED);
  });
});

describe('conclave restart of a node that does not respond', () => {
  beforeAll(async () => {
    node.kill();
    await node.ended;
  });

  it.each(VISIBLE_CAUSES)('refuses with %s', async (_, change, reason) => {
    expect(await restartAfter(change)).toMatchObject(refusal(reason));
  });

  it('restarts with intact files', async () => {
    expect(await restartAfter(() => undefined)).toMatchObject(RESTARTED);
  });
});
