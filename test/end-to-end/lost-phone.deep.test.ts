/* A lost phone tries all that it still has, after its owner has signed it out and the leader has died. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { conclave } from '../support/conclave.ts';
import type { LineClient } from '../support/line-client.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { Browser, PushService } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const [PHONE, LAPTOP, TAB] = ['phone', 'laptop', 'tab'].map((it) => it.padEnd(24, '-')) as [
  string,
  string,
  string,
];
const CODE = 'a-code-that-nobody-guesses';

let cluster: RealCluster;
let mail: TestMailServer;
let push: PushService;

beforeAll(async () => {
  process.env['NODE_EXTRA_CA_CERTS'] = CA_FILE;
  [mail, push] = await Promise.all([TestMailServer.open(), PushService.open()]);
  cluster = await RealCluster.launch();
});

afterAll(async () => {
  delete process.env['NODE_EXTRA_CA_CERTS'];
  mail?.close();
  push?.close();
  await cluster?.remove();
});

/** Skips lines until one begins with this text, and returns it. */
async function lineWith(client: LineClient, start: string): Promise<string> {
  for (;;) {
    const line = await client.nextLine();
    if (line.startsWith(start)) return line;
  }
}

let lastNumber = 0;

/** Sends a numbered command, and returns its reply without the number. */
async function ask(client: LineClient, line: string): Promise<string> {
  const tag = `#${++lastNumber}|`;
  client.send(tag + line);
  return (await lineWith(client, tag)).slice(tag.length);
}

async function connectDevice(node: string, clientId: string): Promise<LineClient> {
  const client = await cluster.connect(node);
  client.send(`hello|${clientId}|1|device`);
  expect(await lineWith(client, '!hello')).toMatch(/^!hello\|ok/);
  return client;
}

function subscribe(client: LineClient, name: string): Promise<string> {
  const { key, auth } = new Browser();
  return ask(client, `push|${push.addressOf(name)}|${key}|${auth}`);
}

const emailed = (pattern: RegExp): Promise<string> =>
  until(`an email has ${pattern}`, () => pattern.exec(mail.mails.map(({ text }) => text).join('\n'))?.[1]);

test('a phone that was signed out has no way back in, also after a failover', async () => {
  await conclave.quietly(cluster, ...`email setup ${mail.address} --from chat@example.com`.split(' '));
  await conclave.quietly(cluster, 'push', 'on');
  await conclave.quietly(cluster, ...`push services ${push.name}`.split(' '));
  const leader = await cluster.leader();
  const [second, third] = cluster.others(leader) as [string, string];

  // The phone collects every credential that a login can get.
  const phone = await connectDevice(second, PHONE);
  expect(await ask(phone, '1|ann|her secret')).toMatch(/^ok/);
  const laptop = await connectDevice(leader, LAPTOP);
  const tab = await connectDevice(third, TAB);
  for (const device of [laptop, tab]) expect(await ask(device, '0|ann123|her secret')).toMatch(/^ok/);
  await conclave.quietly(cluster, 'users', 'set-email', 'ann', 'ann@example.com');
  for (const line of [`app|irssi|${CODE}`, `pass|${CODE}`, 'mail|thief@example.com'])
    expect(await ask(phone, line)).toMatch(/^ok/);
  expect(await subscribe(phone, 'phone')).toMatch(/^ok/);
  await (await cluster.connect(leader)).ask('mail|ann@example.com');
  const resetTicket = await emailed(/#password=ann%7C(\S+)/);
  const confirmation = await emailed(/(\/mail\/confirm\?ticket=\S+)/);
  const { host, port } = cluster.node(second).http;
  const confirm = (method: string) => fetch(`http://${host}:${port}${confirmation}`, { method });
  expect((await confirm('GET')).ok).toBe(true);

  expect(await ask(laptop, `sign-out|others|${TAB}`)).toMatch(/^ok/);
  expect(await lineWith(phone, '!logged-out')).toBe('!logged-out|signed-out');
  await cluster.kill(leader);
  await cluster.leader();

  // It tries its open connection, then its client ID on another node, where it also repeats its first login.
  expect(await ask(phone, 'chats')).toMatch(/login your account first/);
  const again = await connectDevice(third, PHONE);
  again.send('#1|1|ann|her secret');
  await lineWith(again, '#1|');
  const attempts = [`enter|ann123|${CODE}`, `0|ann123|${CODE}`, `0|ann123|${resetTicket}|the thief's own`];
  for (const line of [...attempts, 'chats', 'sign-out|others'])
    expect(await ask(again, line), line).toMatch(/^(denied|not-found|not-logged-in)/);
  expect((await confirm('POST')).ok).toBe(false);

  // Signing out one client leaves the subscription that it has renewed. The phone's own one is gone.
  expect(await subscribe(tab, 'tab')).toMatch(/^ok/);
  const bob = await cluster.connect(second);
  expect(await bob.ask(`sign-out|clients|${TAB}|${LAPTOP}`)).toBe('[these clients are logged out]');
  expect(await lineWith(tab, '!logged-out')).toBe('!logged-out|signed-out');
  const notified: string[] = [];
  for (const name of ['phone', 'tab']) push.arrivals.on(name, () => notified.push(name));
  await bob.ask('1|bob');
  await bob.ask('3|ann|are you there?');
  await until('the tab is notified', () => notified.includes('tab'));
  expect(notified).toEqual(['tab']);

  // No file of the cluster has a client ID.
  await cluster.killAll();
  const files = readdirSync(cluster.folder, { recursive: true, withFileTypes: true }).filter((it) =>
    it.isFile(),
  );
  expect(files.filter((it) => readFileSync(join(it.parentPath, it.name)).includes(TAB))).toEqual([]);
});
