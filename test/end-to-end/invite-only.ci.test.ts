/* Runs a node from the files of `conclave init`. The tests run in order. */

import { once } from 'node:events';
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { SettingsSchema } from '../../src/config/load-config.ts';
import { BIN, Command } from '../support/command.ts';
import { conclave } from '../support/conclave.ts';
import { LineClient } from '../support/line-client.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const PROXIED = { headers: { 'x-forwarded-for': '192.0.2.7' } };
const pem = (name: string): string =>
  fileURLToPath(new URL(`../support/certificates/${name}.pem`, import.meta.url));

const folder = temporaryFolder();
const configFile = join(folder, 'cluster.config.json');
const reserved = new ReservedPorts();
let ports: { readonly client: number; readonly http: number; readonly https: number };
let node: Command | undefined;
let code: string;

const editConfig = (changes: object): void =>
  writeFileSync(configFile, JSON.stringify({ ...JSON.parse(readFileSync(configFile, 'utf8')), ...changes }));

/** Sends a line as soon as the node listens, and again while it is too early for a decision. */
const ask = (line: string): Promise<string> =>
  until('the node serves', async () => {
    const client = await LineClient.connect({ host: '127.0.0.1', port: ports.client }).catch(() => undefined);
    const reply = await client?.ask(line).finally(() => client.destroy());
    return reply?.startsWith('The service is unavailable') === false && reply;
  });

const request = (path: string, options = {}): Promise<Response> =>
  fetch(`http://127.0.0.1:${ports.http}${path}`, options);

async function statusOverHttps(path: string): Promise<number | undefined> {
  const sent = get(`https://127.0.0.1:${ports.https}${path}`, {
    ca: readFileSync(pem('authority')),
    agent: false,
  });
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return response.resume().statusCode;
}

const untilInvited = (): Promise<unknown> =>
  until('invitations are required', async () =>
    (await conclave.attempt({ folder }, 'users', 'registration')).stdout.includes('invited'),
  );

async function killNode(): Promise<void> {
  node?.kill();
  await node?.ended;
}

async function killAndWipe(): Promise<void> {
  await killNode();
  rmSync(join(folder, 'data'), { recursive: true, force: true });
}

beforeAll(async () => {
  const printed = await conclave(
    { folder },
    'init',
    '--cert',
    pem('first'),
    '--key',
    pem('first.key'),
    '127.0.0.1',
  );
  code = /https:\/\/127.0.0.1:8443\/#invitation=(\w{32})\n/.exec(printed)![1]!;

  const [peer = 0, client = 0, http = 0, https = 0] = await reserved.take(4);
  ports = { client, http, https };
  const addresses = Object.entries({ peer, ...ports }).map(([key, port]) => [key, `127.0.0.1:${port}`]);
  editConfig({ nodes: [{ id: 'n1', ...Object.fromEntries(addresses) }] });
});

afterAll(async () => {
  await killAndWipe();
  reserved.release();
});

it('refuses a stranger from the first moment, and admits one administrator with the printed code', async () => {
  node = new Command(['node', 'n1'], folder);
  expect(await ask('1|eve|a long password')).toContain('invitation');
  await untilInvited();
  await conclave({ folder }, 'backup', 'unused.backup');

  expect(await ask(`register|${code}|ann|a long password`)).toContain('Success');
  expect(await ask(`register|${code}|bob|a long password`)).toContain('invitation');
  await until('ann is an administrator', async () =>
    (await conclave({ folder }, 'users', 'show', 'ann')).includes('role=administrator'),
  );
});

it.each([
  '/status',
  '/%73tatus?a',
  '/metrics',
  '/metrics/targets',
  '/settings',
  '/limits',
  '/cluster?a',
  '/events',
])('serves %s directly, but not through a proxy or on the https port', async (path) => {
  const direct = await request(path);
  await direct.body?.cancel();
  expect([direct.status, (await request(path, PROXIED)).status, await statusOverHttps(path)]).toEqual([
    200, 403, 403,
  ]);
});

it('gives a joining node its settings, but not the hash of the code', async () => {
  const settings: unknown = await (await request('/settings?shared')).json();
  expect(SettingsSchema.safeParse(settings).success).toBe(true);
  expect(settings).not.toHaveProperty('firstInvitationHash');
});

it('refuses the WebSocket for events through a proxy', async () => {
  const socket = new WebSocket(`ws://127.0.0.1:${ports.http}/events`, PROXIED);
  await expect(once(socket, 'open')).rejects.toThrow('403');
});

it('serves the chat page and health checks outside, and gives the cluster page direct addresses', async () => {
  expect(await statusOverHttps('/readyz')).toBe(200);
  expect(await (await request('/', PROXIED)).text()).toContain('"conclave-cluster" content="hidden"');
  expect(await (await request('/cluster')).text()).toContain(`http://127.0.0.1:${ports.http}`);
});

it('ignores the retired keys, and passes them on to joining nodes', async () => {
  editConfig({ hideCluster: false, strictPasswords: false });
  await until('the edit applies', async () =>
    (await (await request('/settings')).text()).includes('hideCluster'),
  );
  expect([(await request('/status', PROXIED)).status, await statusOverHttps('/status')]).toEqual([403, 403]);
});

it("gives the cluster page the public URLs if they lead straight to the nodes, as a container's do", async () => {
  const publicUrl = `http://localhost:${ports.http}`;
  await conclave({ folder }, 'settings', `publicUrl=${publicUrl}`);
  await until('the page has the URL', async () =>
    (await (await request('/cluster')).text()).includes(publicUrl),
  );
});

it('doctor mentions sign-up at the public URL once an operator opens it', async () => {
  await conclave({ folder }, 'settings', 'publicUrl=https://chat.example.com');
  await conclave({ folder }, 'users', 'registration', 'open');
  expect(await conclave.report({ folder }, 'doctor')).toContain(
    'anybody who reaches https://chat.example.com',
  );
});

it('refuses common and missing passwords on loopback', async () => {
  expect(await ask('1|cat|Sunshine2024!')).toContain('among the first that anybody tries');
  expect(await ask('1|cat')).toContain('use 1|name|password');
});

it('has the code in no file or log', async () => {
  // A running node could rename a temporary file between the listing and the read.
  await killNode();

  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
  expect(paths.filter((path) => statSync(path).isFile() && readFileSync(path).includes(code))).toEqual([]);
  expect(node?.stdout).not.toContain(code);
});

it('does not revive the invitation by restoring a backup from before its use', async () => {
  await killAndWipe();
  await conclave({ folder }, 'restore', 'unused.backup');
  node = new Command(['node', 'n1'], folder);
  await untilInvited();
  expect(await ask(`register|${code}|bob|a long password`)).toContain('invitation');
});

it('takes the mode from CONCLAVE_SIGN_UP, and does not start if that is misspelled', async () => {
  await killAndWipe();
  editConfig({ firstInvitationHash: undefined });
  const misspelled = await Command.run(['node', 'n1'], folder, '', { CONCLAVE_SIGN_UP: 'invite' });
  expect([misspelled.code, misspelled.stderr]).toEqual([2, expect.stringContaining('open or invited')]);

  node = new Command(['node', 'n1'], folder, BIN, { CONCLAVE_SIGN_UP: 'open' });
  expect(await ask('1|eve|a long password')).toContain('Success');
});
