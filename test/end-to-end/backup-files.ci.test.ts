/*
 * Tests what exit code 0 of `conclave backup` promises, on real nodes with uploaded files. The tests share
 * one cluster, and run in order.
 *
 * Most tests replace the backup `mon`. It consists of the snapshot `mon`, the files in `mon.files`, and
 * `mon.missing.json` if some files were on no node.
 *
 * `upload|BYTES` returns an upload ticket, `file|ROOM|ID|CAPTION` posts the uploaded file, and `delete|ID`
 * deletes a message.
 */

import { randomBytes } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { BackupDownloads } from '../../src/cli/admin/backup-downloads.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { PLAIN } from '../../src/secrets/cluster-keys.ts';
import { Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const FILE_BYTES = 1_000;
/** The longest name, once it is encoded in a URL. */
const LONG_NAME = `${'🐱'.repeat(96)}.bin`;

let cluster: RealCluster;
let ann: LineClient;
/** The ID of each posted file, by its name. */
const ids: Record<string, string> = {};

const verify = (backup: string) => conclave.attempt(cluster, 'backup', '--verify', backup);
/** A path in the cluster's folder, where the commands run. */
const at = (...names: string[]): string => join(cluster.folder, ...names);
const addressOf = (node: string): string => formatAddress(cluster.node(node).http);
const credentials = () => operatorCredentials({ config: cluster.config.file });
/** The path of a node's copy of a posted file. */
const copyOn = (node: string, name: string): string => join(cluster.dataDir(node), 'files', ids[name]!);
const damage = (path: string): void => writeFileSync(path, randomBytes(FILE_BYTES));

/** The time of the last backup that each node has recorded. */
const backupTimes = (): Promise<readonly unknown[]> =>
  Promise.all(
    cluster.ids.map((id) => until(`${id} responds`, () => cluster.status(id)).then((it) => it.backupAt)),
  );

/** Posts a file, and waits until all nodes have it. */
async function post(name: string): Promise<void> {
  const ticket = await until(
    'the node issues an upload ticket',
    async () => /ticket=([\w.-]+)/.exec(await ann.ask(`upload|${FILE_BYTES}`))?.[1],
  );

  const url = `http://${addressOf('n1')}/files?name=${encodeURIComponent(name)}&ticket=${ticket}`;
  const response = await fetch(url, { method: 'POST', body: randomBytes(FILE_BYTES) });
  ids[name] = ((await response.json()) as { id: string }).id;

  expect(await ann.ask(`file|#hall|${ids[name]}|`)).toBe('[sent to #hall]');
  await until('all nodes have the file', () => cluster.ids.every((node) => existsSync(copyOn(node, name))));
}

beforeAll(async () => {
  cluster = await RealCluster.launch();
  ann = await cluster.connect('n1');
  await ann.ask('1|ann');
  await ann.ask('0|ann123');
  await ann.ask('create|#hall');
  for (const name of ['a.bin', 'b.bin', LONG_NAME]) await post(name);
});
afterAll(() => cluster?.remove());

describe('the time of the last backup', () => {
  it('is unchanged by a backup that cannot store its files', async () => {
    // The folder of the files cannot be created, which shows only after the snapshot has been downloaded.
    symlinkSync(at('nowhere', 'files'), at('blocked.files'));

    const saved = await conclave.attempt(cluster, 'backup', 'blocked');
    expect(saved).toMatchObject({ code: 2, stdout: '' });
    expect(saved.stderr).toMatch(/nothing was saved: \S*blocked cannot be written/);
    expect(readdirSync(cluster.folder).filter((name) => name.startsWith('blocked'))).toEqual([
      'blocked.files',
    ]);
    expect(await backupTimes()).toEqual([null, null, null]);
  });

  it('is set by a complete backup, and by a plain GET /backup', async () => {
    await conclave.quietly(cluster, 'backup', 'mon', '--ask', addressOf('n1'));
    await requestHttp(addressOf('n2'), '/backup', { timeoutMs: 60_000, credentials: credentials() });

    // n1 sent the first backup, n2 the second, and n3 none.
    expect(await backupTimes()).toEqual([expect.any(String), expect.any(String), null]);
  });
});

describe('a backup with a damaged and a missing file', () => {
  beforeAll(() => {
    damage(at('mon.files', ids['a.bin']!));
    rmSync(at('mon.files', ids['b.bin']!));
  });

  it('fails --verify, which names both', async () => {
    const verified = await verify('mon');
    expect(verified).toMatchObject({ code: 2, stdout: '' });
    expect(verified.stderr).toContain('Missing files: b.bin.\nDamaged files: a.bin.\n');
  });

  it('is refused by restore, which names both and creates no cluster', async () => {
    const { stderr } = await conclave.exits(2, cluster, 'restore', 'mon', '--data', 'restored');
    expect(stderr).toMatch(
      /2 files would be lost.\nMissing files: b.bin.\nDamaged files: a.bin.[^]*--accept-loss/,
    );
    expect(existsSync(at('restored', 'n1'))).toBe(false);
  });

  it('is restored without them with --accept-loss', async () => {
    const restored = await conclave.exits(
      0,
      cluster,
      'restore',
      'mon',
      '--data',
      'restored',
      '--accept-loss',
    );
    expect(restored.stdout).toContain('It includes 1 file.\nMissing files: b.bin.\nDamaged files: a.bin.\n');
    expect(readdirSync(at('restored', 'n1', 'files'))).toEqual([ids[LONG_NAME]]);
  });

  it.each(['tue', 'mon'])('does not pass its damage on to the next backup (%s)', async (name) => {
    await conclave.quietly(cluster, 'backup', name);
    expect(await verify(name)).toMatchObject({ code: 0, stderr: '' });
  });
});

describe('an existing file of the same name', () => {
  it.each([
    ['its end is cut off', (bytes: Buffer) => bytes.subarray(0, -100)],
    ['only its first bytes remain', (bytes: Buffer) => bytes.subarray(0, 5)],
    ['its start is overwritten', (bytes: Buffer) => bytes.fill(0, 0, 64)],
  ])('is replaced if it is a backup and %s', async (_how, spoil) => {
    writeFileSync(at('mon'), spoil(readFileSync(at('mon'))));

    await conclave.quietly(cluster, 'backup', 'mon');
    expect(await verify('mon')).toMatchObject({ code: 0 });
  });

  it.each(['hi', 'a letter that is longer than the header of a snapshot'])(
    'is kept if it is %j',
    async (text) => {
      writeFileSync(at('letter'), text);
      expect((await conclave.exits(2, cluster, 'backup', 'letter')).stderr).toContain(
        'already exists and is not a backup',
      );
      expect(readFileSync(at('letter'), 'utf8')).toBe(text);
    },
  );
});

it('a file that is deleted after the snapshot does not fail the backup', async () => {
  await post('brief.bin');
  // The test runs the two stages of a backup by itself, and deletes the file between them.
  const all = cluster.ids.map(addressOf);
  const nodes = { sources: all, all, statuses: [], credentials: credentials() };
  const downloads = new BackupDownloads(nodes, () => undefined);
  const snapshot = await downloads.saveSnapshot(at('snapshot'));

  const line = (await ann.askAll('history|#hall')).find((text) => text.includes('brief.bin')) ?? '';
  const messageId = /^\[(\d+)/.exec(line)?.[1];
  await ann.ask(`delete|${messageId}`);

  const file = snapshot.files.find(({ name }) => name === 'brief.bin')!;
  // 'lost' tells the backup to go on without the file. A failure would throw.
  expect(await downloads.saveFile(snapshot, file, at('brief'))).toBe('lost');
});

it('a broken transfer is repeated, and a silent node is asked for only one file that no other sends', async () => {
  const all = cluster.ids.map(addressOf);
  const nodes = { sources: all, all, statuses: [], credentials: credentials() };
  const snapshot = await new BackupDownloads(nodes, () => undefined).saveSnapshot(at('snapshot'));
  const file = snapshot.files.find(({ name }) => name === 'a.bin')!;

  // A stand-in for a node sends these bodies in turn, and breaks the connection in place of any other.
  const status = JSON.stringify({ node: 'n1', clusterId: snapshot.clusterId, appliedIndex: snapshot.index });
  const bodies = [null, status, readFileSync(copyOn('n1', 'a.bin'))];
  let requests = 0;
  const server = createServer((request, response) => {
    const body = bodies[requests++] ?? null;
    if (body === null) request.socket.destroy();
    else response.end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());

  const standIn = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const downloads = new BackupDownloads({ ...nodes, all: standIn, credentials: PLAIN }, () => undefined);
  expect(await downloads.saveFile(snapshot, file, at('repeated'))).toBe('saved');

  await expect(downloads.saveFile(snapshot, file, at('repeated'))).rejects.toThrow('may have it');
  const requestsBefore = requests;
  await expect(downloads.saveFile(snapshot, file, at('repeated'))).rejects.toThrow('may have it');
  expect(requests).toBe(requestsBefore);
});

it('a snapshot that lacks recent messages is refused', async () => {
  // `mon` predates the last test's messages. n1's status tells the backup how recent a snapshot must be.
  const stale = readFileSync(at('mon'));
  const statuses = [await until('n1 responds', () => cluster.status('n1'))];
  await conclave(cluster, 'backup', 'mon');
  const fresh = readFileSync(at('mon'));

  // A stand-in for the node sends the fresh snapshot, and from then on the stale one.
  const snapshots = [fresh];
  const server = createServer((_request, response) => response.end(snapshots.shift() ?? stale));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    const all = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
    const downloads = new BackupDownloads(
      { sources: all, all, statuses, credentials: PLAIN },
      () => undefined,
    );
    await downloads.saveSnapshot(at('snapshot'));
    expect(readFileSync(at('snapshot'))).toEqual(fresh);
    await expect(downloads.saveSnapshot(at('snapshot'))).rejects.toThrow('lacks recent messages');
  } finally {
    server.close();
  }
});

describe('a node that has founded another cluster at the address of a member', () => {
  let impostor: Command;

  beforeAll(async () => {
    // A configuration in which n1 is alone, with an empty data folder.
    const { peer, client, http } = cluster.node('n1');
    const addresses = Object.entries({ peer, client, http }).map(([key, it]) => [key, formatAddress(it)]);
    const config = JSON.parse(readFileSync(cluster.config.file, 'utf8'));
    const nodes = [{ id: 'n1', ...Object.fromEntries(addresses) }];
    writeFileSync(at('alone.json'), JSON.stringify({ ...config, dataDir: 'other', nodes }));

    await cluster.kill('n1');
    await cluster.leader();

    // The others are frozen meanwhile, because n1 would join a cluster that dials it.
    for (const id of cluster.others('n1')) cluster.signal(id, 'SIGSTOP');
    impostor = new Command(['node', 'n1', '--config', at('alone.json')], cluster.folder);
    await until('it leads its cluster', async () => (await cluster.status('n1'))?.role === 'leader');
    for (const id of cluster.others('n1')) cluster.signal(id, 'SIGCONT');
  });
  afterAll(async () => {
    impostor.kill();
    await impostor.ended;
    cluster.start('n1');
    await cluster.untilNodeReady('n1');
    ann = await cluster.connect('n1');
    await until('ann is logged in', async () => /logged in/i.test(await ann.ask('0|ann123')));
  });

  it.each(['n1', 'n2', 'n3'])('is reported in the status of %s', async (id) => {
    const alarm = await until(`${id} reports it`, async () =>
      (await cluster.status(id))?.alarms.find((text) => text.includes('another cluster than this node')),
    );
    expect(alarm).toMatch(id === 'n1' ? /n[23] belongs/ : /^n1 belongs/);
  });

  it('fails the backup, and keeps the older one', async () => {
    const before = readFileSync(at('mon'));
    const saved = await conclave.attempt(cluster, 'backup', 'mon');
    expect(saved).toMatchObject({ code: 2, stderr: expect.stringContaining('different clusters') });
    expect(readFileSync(at('mon'))).toEqual(before);
  });

  it('does not prevent a backup of the cluster that --ask chooses', async () => {
    await conclave(cluster, 'backup', 'asked', '--ask', addressOf('n2'));
    expect((await verify('asked')).stdout).toContain('1 account');
  });
});

describe('a file that nodes lack', () => {
  it('is taken from another node if the first has a damaged copy', async () => {
    await post('c.bin');
    // Decay leaves the file's time unchanged, so only its checksum shows it.
    const { atime, mtime } = statSync(copyOn('n1', 'c.bin'));
    damage(copyOn('n1', 'c.bin'));
    utimesSync(copyOn('n1', 'c.bin'), atime, mtime);
    await conclave.quietly(cluster, 'backup', 'mon', '--ask', addressOf('n1'));
    expect(readFileSync(at('mon.files', ids['c.bin']!))).toEqual(readFileSync(copyOn('n2', 'c.bin')));

    const intact = readFileSync(copyOn('n2', 'c.bin'));
    await until('n1 has replaced its copy', () => readFileSync(copyOn('n1', 'c.bin')).equals(intact));
  });

  it('fails the backup, and keeps the older one, while an unreachable node may have it', async () => {
    await post('d.bin');

    // Only n3 keeps the file, and stays down. All nodes are stopped first, because a running one could still
    // be receiving a copy.
    await cluster.killAll();
    for (const node of ['n1', 'n2']) rmSync(copyOn(node, 'd.bin'));
    for (const node of ['n1', 'n2']) cluster.start(node);
    for (const node of ['n1', 'n2']) await cluster.untilNodeReady(node);
    const before = readFileSync(at('mon'));

    const saved = await conclave.attempt(cluster, 'backup', 'mon');
    expect(saved).toMatchObject({ code: 2, stdout: '' });
    expect(saved.stderr).toContain('no node sent the file d.bin, but n3 may have it');
    expect(readFileSync(at('mon'))).toEqual(before);
    expect(await verify('mon')).toMatchObject({ code: 0, stderr: '' });
  });

  it('fails the nightly backup meanwhile, but only after it has saved the messages', async () => {
    mkdirSync(at('nightly'));
    const times = () => Promise.all(['n1', 'n2'].map(async (node) => (await cluster.status(node))?.backupAt));
    const before = await times();

    const saved = await conclave.attempt(cluster, 'backup', '--nightly', 'nightly');
    expect(saved).toMatchObject({ code: 2, stdout: '' });
    expect(saved.stderr).toMatch(/has all messages, but lacks 1 file: d\.bin\.\n.*n3 may have it/);
    expect(await times()).toEqual(before);
    await until(
      'n1 reports the failure',
      async () => (await cluster.status('n1'))?.nightlyBackup?.outcome === 'failed',
    );

    // The backup does not count as good, so it displaces no complete one.
    const [name = ''] = readdirSync(at('nightly'));
    expect(await verify(at('nightly', name))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('d.bin'),
    });
    expect(readdirSync(at('nightly', `${name}.files`)).toSorted()).toEqual(
      readdirSync(at('mon.files')).toSorted(),
    );
  });

  it('fails the backup while a node cannot tell whether it has it', async () => {
    // n3 is still down. On n2, a link to itself makes every look-up of the file fail, even for root.
    rmSync(copyOn('n2', 'd.bin'), { force: true });
    symlinkSync(ids['d.bin']!, copyOn('n2', 'd.bin'));
    const saved = await conclave.exits(2, cluster, 'backup', 'mon');
    rmSync(copyOn('n2', 'd.bin'));

    expect(saved.stderr).toMatch(/n2 and n3 may have it.*cannot read/);
  });

  it('is noted beside the backup if no node has it, and only then passes --verify', async () => {
    // This was the last copy.
    rmSync(copyOn('n3', 'd.bin'));
    cluster.start('n3');
    await cluster.untilNodeReady('n3');
    await cluster.hashesAtOneIndex();

    const warning = expect.stringContaining('no node had when the backup was made: d.bin.');
    expect(await conclave.attempt(cluster, 'backup', 'mon')).toMatchObject({ code: 0, stderr: warning });
    expect(await verify('mon')).toMatchObject({ code: 0, stderr: warning });

    // Without the note, the missing file counts as damage to the backup.
    rmSync(at('mon.missing.json'));
    expect(await verify('mon')).toMatchObject({ code: 2, stderr: expect.stringContaining('files: d.bin.') });
  });
});

it('conclave restore leaves single sign-on on', async () => {
  writeFileSync(at('sso-secret'), 'a secret');
  const words = 'sso setup https://127.0.0.1:1 --client chat --only everyone --secret-file sso-secret'.split(
    ' ',
  );
  await conclave(cluster, ...words);
  await conclave(cluster, 'sso', 'require', 'on');

  await conclave(cluster, 'backup', 'mon');
  const stdout = await conclave(cluster, 'restore', 'mon', '--data', 'with-sso');
  expect(stdout).toContain('A new cluster is ready to start.');
  expect(stdout).not.toContain('single sign-on is off');
});
