/* Who may download a file, on real nodes. The tests share one cluster, and run in order. */

import { createHmac, randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fileLinkPath, fileUrlPath } from '../../src/chat/text/file-address.ts';
import { readFileKey } from '../../src/chat/text/file-signature.ts';
import { createClient, type DeviceClient } from '../../src/client/index.ts';
import { formatAddress } from '../../src/config/address.ts';
import { NOTES_FOLDER } from '../../src/disk/disk.ts';
import { picture } from '../web/media-bytes.ts';
import { conclave, spawned } from '../support/conclave.ts';
import { signerWith } from '../support/file-signer.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const PASSWORD = 'correct horse battery';
const CONTENT = 'the salaries of 2027';

let cluster: RealCluster;
let ann: DeviceClient;
let file: Parameters<DeviceClient['readFile']>[0];
const cli = (...args: readonly string[]) => conclave.quietly(spawned(cluster), ...args);
const clients: DeviceClient[] = [];

function newClient(): DeviceClient {
  const client = createClient({ nodes: cluster.clientNodes('n1'), as: 'device' });
  clients.push(client);
  return client;
}

async function newUser(name: string): Promise<DeviceClient> {
  const client = newClient();
  await client.createAccount(name, PASSWORD);
  return client;
}

async function send(name: string): Promise<typeof file> {
  await ann.sendFile('#hall', { name, bytes: Buffer.from(CONTENT) });
  return (await ann.history('#hall')).findLast((line) => line.file?.name === name)!.file!;
}

/** Signs the file's path by the steps of the protocol's reference. */
function signWith(keyLine = ''): string {
  const [handle, secret = ''] = keyLine.split('|');
  const signature = createHmac('sha256', secret).update(file.id).digest('hex');
  return `${fileUrlPath(file)}?login=${handle}&signature=${signature}`;
}
const signedBy = async (client: DeviceClient) => signWith((await client.command('file-key')).lines[0]);

const get = (node: string, path: string, init: RequestInit = {}): Promise<Response> =>
  fetch(`http://${formatAddress(cluster.node(node).http)}${path}`, { redirect: 'manual', ...init });

/** The distinct statuses of a whole, a partial, a conditional and a HEAD request, on these nodes. */
async function statusesOf(path: string, nodes = cluster.ids): Promise<readonly number[]> {
  const requests: RequestInit[] = [
    {},
    { headers: { range: 'bytes=2-5' } },
    { headers: { 'if-none-match': '*', 'cache-control': 'max-age=0' } },
    { method: 'HEAD' },
  ];
  const responses = await Promise.all(nodes.flatMap((node) => requests.map((it) => get(node, path, it))));
  await Promise.all(responses.map((it) => it.arrayBuffer()));
  return [...new Set(responses.map(({ status }) => status))];
}

/** A node's own copy of the shared settings, which it uses until it has caught up. */
const savedFile = (): string => join(cluster.dataDir('n1'), NOTES_FOLDER, 'shared-settings.json');
const savedCopy = (): string => readFileSync(savedFile(), 'utf8');

const OPEN = [200, 206, 304];
const CLOSED = [401];

beforeAll(async () => {
  cluster = await RealCluster.launch();
  ann = await newUser('ann');
  await ann.command('create|#hall|open|all');
  file = await send('picture');
}, 180_000);
afterAll(async () => {
  await Promise.all(clients.map((client) => client.close(0)));
  await cluster?.remove();
});

describe('the setting fileAccess of earlier releases', () => {
  it('cannot open files, and is in no advice', async () => {
    for (const change of ['fileAccess=link', 'fileAccess='])
      expect((await conclave.exits(1, cluster, 'settings', change)).stderr).toContain(
        'fileAccess no longer exists',
      );
    expect(await conclave.report(cluster, 'doctor')).not.toContain('fileAccess');
    expect(await statusesOf(fileUrlPath(file))).toEqual(CLOSED);
  });

  it('is accepted as login, and outlasts other changes for a node that goes back', async () => {
    expect(await cli('settings', 'fileAccess=login')).toContain('always needs the login');
    await cli('settings', 'teamName=Acme');
    expect(await cli('settings')).not.toContain('fileAccess');

    await until('the node has saved its copy', () => savedCopy().includes('Acme'));
    expect(JSON.parse(savedCopy())).toMatchObject({ fileAccess: 'login' });
  });
});

describe('a download', () => {
  it('a bare URL gets the same refusal whether or not its file exists', async () => {
    expect(await statusesOf(fileUrlPath(file))).toEqual(CLOSED);
    expect(await statusesOf(`/files/${'0'.repeat(32)}/picture`)).toEqual(CLOSED);

    const { headers } = await get('n1', fileUrlPath(file));
    expect([headers.get('cache-control'), headers.get('etag')]).toEqual(['no-store', null]);
  });

  it('a browser that opens a bare URL is sent to the page, unless it would save that as the file', async () => {
    const headers = { accept: 'text/html,*/*' };
    const opened = await get('n2', `${fileUrlPath(file)}?bytes=20`, { headers });
    expect([opened.status, opened.headers.get('location')]).toEqual([303, `/#${fileUrlPath(file)}`]);
    const forward = fileLinkPath(file, 17);
    expect((await get('n2', forward, { headers })).headers.get('location')).toBe(`/#${forward}`);

    expect((await get('n2', `${fileUrlPath(file)}?download`, { headers })).status).toBe(401);
  });

  it('a signed URL works on every node, adds no entry to the log, and is not for shared caches', async () => {
    const path = await signedBy(ann);
    const before = await cluster.hashesAtOneIndex();
    expect(await statusesOf(path)).toEqual(OPEN);
    expect(await cluster.hashesAtOneIndex()).toEqual(before);

    expect((await get('n3', path)).headers.get('cache-control')).toBe('private, no-cache');
    expect(Buffer.from(await ann.readFile(file)).toString()).toBe(CONTENT);
  });

  it('a signature opens no other file, and fits no other handle', async () => {
    const path = await signedBy(ann);
    const [, bensHandle] = /login=([^&]+)/.exec(await signedBy(await newUser('ben')))!;
    const forged = [
      path.replace(fileUrlPath(file), fileUrlPath(await send('other.txt'))),
      path.replace(/login=[^&]+/, `login=${bensHandle}`),
      path.slice(0, -1),
      `${path.slice(0, -1)}%C3%A9`,
      `${path}&signature=again`,
    ];
    for (const one of forged) expect(await statusesOf(one, ['n1']), one).toEqual(CLOSED);
  });

  it('a program gets a key that hides its client ID, and a plain connection gets none', async () => {
    const clientId = randomBytes(16).toString('hex');
    const program = await cluster.connect('n2');
    await program.ask(`1|bot|${PASSWORD}`);
    expect(await program.ask('file-key')).toContain('send hello first');

    await program.ask(`hello|${clientId}|1`);
    await program.ask(`#1|0|bot123|${PASSWORD}`);
    program.send('#2|file-key');
    const key = await until(
      'the key arrives',
      async () => /\d+\.\w+\|\w+$/.exec(await program.nextLine())?.[0],
    );
    expect(key).not.toContain(clientId);
    expect(await statusesOf(signWith(key))).toEqual(OPEN);
  });

  it('every node refuses a removed member at once, and their kept URL opens nothing', async () => {
    const [rita, sam] = [await newUser('rita'), await newUser('sam')];
    await ann.command('create|#payroll|invited');
    await ann.command('add|#payroll|rita');
    await ann.sendFile('#payroll', { name: 'pay.txt', bytes: Buffer.from(CONTENT) });
    const original = (await rita.history('#payroll')).at(-1)!;
    const path = signerWith(readFileKey((await rita.command('file-key')).lines)!)(
      fileUrlPath(original.file!),
    );
    expect(await statusesOf(path)).toEqual(OPEN);

    await rita.send('sam', original.text);
    const forwarded = (await sam.history('rita')).at(-1)!.file!;
    expect(Buffer.from(await sam.readFile(forwarded)).toString()).toBe(CONTENT);
    await rita.command(`delete|${forwarded.message}`);
    await expect(sam.readFile(forwarded)).rejects.toMatchObject({ code: 'NOT_FOUND' });

    await ann.command('remove|#payroll|rita');
    expect(await statusesOf(path)).toEqual([404]);
    const note = await rita.send('rita', original.text);
    expect(await statusesOf(`${path}&in=${note.id}`)).toEqual([404]);
  });

  it('a profile picture needs no login', async () => {
    await ann.setPicture({ name: 'me.png', bytes: picture() });
    const id = (await ann.profile('ann'))?.picture;
    expect(await statusesOf(`/files/${id}/picture`)).toEqual(OPEN);
  });

  const ENDINGS: Record<string, (name: string, client: DeviceClient) => Promise<unknown>> = {
    logout: (name) => cli('users', 'logout', name),
    'lifted-ban': async (name) => [await cli('users', 'ban', name), await cli('users', 'unban', name)],
    deletion: async (name) => [await cli('users', 'delete', name), await cli('users', 'create', name)],
    'another-login': (_name, client) => client.login('ben', PASSWORD),
    'sign-out': async (name) => {
      const laptop = newClient();
      await laptop.login(name, PASSWORD);
      await laptop.command('sign-out|others');
    },
    'password-change': async (name) => {
      const laptop = newClient();
      await laptop.login(name, PASSWORD);
      await laptop.command(`password|${PASSWORD}|another long password`);
    },
  };
  it.each(Object.keys(ENDINGS))('%s ends a signed URL on every node', async (name) => {
    const client = await newUser(name);
    const path = await signedBy(client);
    expect(await statusesOf(path)).toEqual(OPEN);

    await ENDINGS[name]!(name, client);
    await cluster.hashesAtOneIndex();
    expect(await statusesOf(path)).toEqual(CLOSED);
  });

  it("a leaver's URL stays closed after a failover, and on a node that was down during the ban", async () => {
    const [leaversPath, annsPath] = [await signedBy(await newUser('lee')), await signedBy(ann)];
    await cli('snapshot');
    await cluster.hashesAtOneIndex();
    const dead = await cluster.leader();
    await cluster.kill(dead);
    await cluster.leader();
    await cli('users', 'ban', 'lee');
    await until('both nodes have applied the ban', async () =>
      (await statusesOf(leaversPath, cluster.others(dead))).every((it) => it === 401),
    );
    expect(await statusesOf(annsPath, cluster.others(dead))).toEqual(OPEN);

    // Alone, the restarted node has only its old state, in which lee is logged in.
    await cluster.killAll();
    cluster.start(dead);
    await until('the node responds', () => cluster.status(dead));
    expect(await statusesOf(leaversPath, [dead])).toEqual([503]);

    for (const id of cluster.others(dead)) cluster.start(id);
    await cluster.untilReady();
    expect(await statusesOf(leaversPath)).toEqual(CLOSED);
    expect(await statusesOf(annsPath)).toEqual(OPEN);
  });

  it('no log has a signature', () => {
    expect(cluster.ids.flatMap((id) => cluster.linesOf(id)).join()).not.toContain('signature=');
  });

  it('a backup gets the files, and its restore keeps the old setting but no login', async () => {
    const annsPath = await signedBy(ann);
    await ann.close();
    expect(await cli('backup', 'monday')).toMatch(/4 files/);

    await cluster.killAll();
    for (const id of cluster.ids) rmSync(cluster.dataDir(id), { recursive: true });
    await cli('restore', 'monday');
    cluster.startAll();
    await cluster.untilReady();
    for (const path of [fileUrlPath(file), annsPath]) expect(await statusesOf(path)).toEqual(CLOSED);

    ann = newClient();
    await ann.login('ann', PASSWORD);
    expect(Buffer.from(await ann.readFile(file)).toString()).toBe(CONTENT);
    await until(
      'the restored node has the old setting',
      () => existsSync(savedFile()) && savedCopy().includes('fileAccess'),
    );
  });
});

describe('a removed node', () => {
  it('serves no file, also after its restart', async () => {
    const path = await signedBy(await newUser('leaver'));
    expect(await statusesOf(path, ['n3'])).toEqual(OPEN);

    await cli('snapshot');
    await cli('members', 'remove', 'n3');
    await until('the node refuses', async () => (await statusesOf(path, ['n3'])).join() === '503');

    // Alone, it has no peer to tell it of its removal.
    await cluster.killAll('SIGTERM');
    cluster.start('n3');
    await until('the node responds', () => cluster.status('n3'));
    expect(await statusesOf(path, ['n3'])).toEqual([503]);
  });
});
