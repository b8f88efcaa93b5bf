/*
 * Two guests from rival companies on three real nodes, which have a secret and a `publicUrl`, and whose
 * ports are not on loopback, if the machine has another address. The tests share one cluster, and run in
 * order.
 */

import { createHmac } from 'node:crypto';
import { rmSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fileUrlPath } from '../../src/chat/text/file-address.ts';
import { createClient, type DeviceClient } from '../../src/client/index.ts';
import { formatAddress } from '../../src/config/address.ts';
import { conclave } from '../support/conclave.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const PASSWORD = 'correct horse battery';
const PUBLIC_URL = 'https://chat.example.com';
const OWN_ADDRESS = Object.values(networkInterfaces())
  .flat()
  .find((it) => it?.family === 'IPv4' && !it.internal)?.address;

/** Each guest's room, and the names that they must never receive. */
const GUESTS = {
  gus: { room: '#acme', hidden: /rita|samira|rival|general|oncall/i },
  rita: { room: '#rival', hidden: /gus|samira|acme|general|oncall/i },
};
const LISTS = ['2', '2|.*', 'people|', 'who', 'rooms', 'chats', 'user-groups', 'administration', 'activity'];
const SEARCHES = ['search|budget', 'find|budget', 'preview|search|budget', 'preview|show|1'];

const OPEN_ROUTES = [
  '/',
  '/status',
  '/metrics',
  '/metrics/targets',
  '/settings',
  '/limits',
  '/nodes',
  '/readyz',
];
const OPERATORS_ROUTES = [
  '/people',
  '/people/samira',
  '/rooms',
  '/invitations',
  '/journal',
  '/files',
  '/log',
];

let cluster: RealCluster;
const clients: DeviceClient[] = [];

async function connect(node: string, firstLine: string): Promise<DeviceClient> {
  const client = createClient({ nodes: cluster.clientNodes(node), as: 'device' });
  clients.push(client);
  await must(client, firstLine);
  return client;
}

async function must(client: DeviceClient, ...lines: string[]): Promise<void> {
  for (const line of lines) expect(await client.command(line), line).toMatchObject({ code: 'ok' });
}

const logIn = (name: string, node = 'n1') => connect(node, `0|${name}123|${PASSWORD}`);

const request = (node: string, path: string, init?: RequestInit): Promise<Response> =>
  fetch(`http://${formatAddress(cluster.node(node).http)}${path}`, init);

async function expectGuestsApart(node: string): Promise<void> {
  for (const [name, { room, hidden }] of Object.entries(GUESTS)) {
    const guest = await logIn(name, node);
    const replies = await Promise.all([...LISTS, ...SEARCHES].map((line) => guest.command(line)));
    const received = JSON.stringify(replies);

    expect(received).toContain(`the budget of ${room}`);
    expect(received).not.toMatch(hidden);
    expect(await guest.command('join|#general')).toMatchObject({ code: 'not-found' });
  }

  expect(await (await cluster.connect(node)).ask('2')).not.toContain('samira');
}

beforeAll(async () => {
  const options = { secret: 's'.repeat(43), publicUrl: PUBLIC_URL, host: OWN_ADDRESS };
  cluster = await RealCluster.launch(options);

  // A node with a secret asks for a login even before there are guests.
  const list = await (await cluster.connect('n1')).ask('2');
  expect(list).not.toContain('Showing all accounts');

  const samira = await connect('n2', `1|samira|${PASSWORD}`);
  await must(samira, 'create|#general|all', '3|#general|the budget of all', 'user-group|oncall|samira|yes');
  const ann = await connect('n1', `1|ann|${PASSWORD}`);
  for (const { room } of Object.values(GUESTS))
    await must(ann, `create|${room}|invited|all`, `3|${room}|the budget of ${room}`);
}, 180_000);

afterAll(async () => {
  await Promise.all(clients.map((client) => client.close(0)));
  await cluster?.remove();
});

it('an operator invites guests once sign-up is no longer open, and cannot open it again', async () => {
  expect((await conclave.exits(1, cluster, 'invitations', 'create', '--guest', '#acme')).stderr).toContain(
    'sign-up is open',
  );
  await conclave(cluster, 'users', 'registration', 'invited');

  for (const [name, { room }] of Object.entries(GUESTS)) {
    const created = await conclave(cluster, 'invitations', 'create', '--guest', room, '--note', name);
    expect(created).toContain(`It makes a guest of ${room}, who can read its earlier messages.`);
    expect(await conclave(cluster, 'invitations', 'list')).toContain(`guest of ${room}: ${name}`);

    const [, code] = new RegExp(`${PUBLIC_URL}/#invitation=(\\S+)&guest=${room.slice(1)}\\s`).exec(created)!;
    await connect('n2', `register|${code}|${name}|${PASSWORD}`);
  }

  expect((await conclave.exits(1, cluster, 'users', 'registration', 'open')).stderr).toContain(
    'delete all guests (2)',
  );
  expect(await conclave(cluster, 'users', 'list')).toMatch(/^gus .* guest$/m);
  expect(await conclave(cluster, 'rooms', 'list')).toMatch(/^#acme .* 1 guest$/m);
  expect(await conclave(cluster, 'audit')).toMatch(/invitations create --guest +1 +#acme gus/);
  await expectGuestsApart('n3');
});

it("a mistyped option never creates a member's invitation instead", async () => {
  expect((await conclave.exits(1, cluster, 'invitations', 'create', '--guest', '')).stderr).toContain(
    'must be the name of a room',
  );
  const each = ['--each', '--to', 'a@example.com'];
  expect(
    (await conclave.exits(2, cluster, 'invitations', 'create', '--guest', 'acme', ...each)).stderr,
  ).toContain('cannot be used with');
  expect((await conclave(cluster, 'invitations', 'list')).trim().split('\n')).toHaveLength(1);
});

it('no route shows a name, or changes a role, without an operator key', async () => {
  for (const path of OPEN_ROUTES)
    expect(await (await request('n1', path)).text(), path).not.toMatch(/samira|rita|rival|general|oncall/);

  const responses = await Promise.all([
    ...OPERATORS_ROUTES.map((path) => request('n1', path)),
    request('n1', '/people/gus/guest', { method: 'DELETE' }),
    request('n1', '/people/samira/guest', { method: 'POST' }),
  ]);
  expect([...new Set(responses.map(({ status }) => status))]).toEqual([403]);
});

it('doctor names the settings that weaken the limits, until they are changed', async () => {
  await conclave(cluster, 'settings', 'openAccounts=everywhere');
  expect(await conclave.report(cluster, 'doctor')).toContain('a guest could log in to one');
  await conclave(cluster, 'settings', 'openAccounts=loopback');
  expect(await conclave.report(cluster, 'doctor')).not.toContain('guest');
});

it("a guest's file opens in the room, but not for the guest once deactivated", async () => {
  const [gus, ann] = [await logIn('gus'), await logIn('ann')];
  const ticket = new URL((await gus.command('upload|5')).text).search;
  const { id } = Object(
    await (await request('n1', `/files${ticket}&name=a.txt`, { method: 'POST', body: 'hello' })).json(),
  );
  await must(gus, `file|#acme|${id}|`);

  const file = (await ann.history('#acme')).at(-1)!.file!;
  const [handle, secret] = (await gus.command('file-key')).lines[0]!.split('|');
  const path = `${fileUrlPath(file)}?login=${handle}&signature=${createHmac('sha256', secret!).update(id).digest('hex')}`;
  expect(await (await request('n1', path)).text()).toBe('hello');

  await conclave(cluster, 'users', 'ban', 'gus');
  await until('the download is refused', async () => (await request('n1', path)).status === 401);
  await conclave(cluster, 'users', 'unban', 'gus');
});

it('make-guest prints the rooms that remain, with their other guests and new owners', async () => {
  const created = await conclave(cluster, 'invitations', 'create', '--uses', '5');
  const eve = await connect('n1', `register|${/register\|([^|]+)/.exec(created)![1]}|eve|${PASSWORD}`);
  await must(eve, 'create|#own', `hook|#own|build|${'c'.repeat(20)}`);
  await must(await logIn('ann'), 'add|#acme|eve');

  const reply = await conclave(cluster, 'users', 'make-guest', 'eve');
  expect(reply).toContain('webhooks create own build');
  expect(reply).toContain('  #acme, with other guests: gus\n  #own\n#own has no owner now.');
  expect(reply).toContain('Revoked invitation 3, whose code this user has.');
  expect(await conclave(cluster, 'users', 'make-member', 'eve')).toContain('eve is a member');
});

it('the guests stay apart after a failover, and after a restore from a backup', async () => {
  const backup = join(cluster.folder, 'chat.backup');
  await conclave(cluster, 'backup', backup);

  const leader = await cluster.leader();
  await cluster.kill(leader);
  await expectGuestsApart(cluster.others(leader)[0]!);

  await Promise.all(clients.splice(0).map((client) => client.close(0)));
  await cluster.killAll();
  for (const id of cluster.ids) rmSync(cluster.dataDir(id), { recursive: true });
  expect(await conclave(cluster, 'restore', backup)).toContain('users make-guest');

  cluster.start('n1');
  await cluster.untilNodeReady('n1');
  await expectGuestsApart('n1');
});
