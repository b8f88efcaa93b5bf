/*
 * A restore assigns the numbers of lost accounts again. Here Ann is in the saved data, and Lee is not. Each
 * restore is followed by a new Lee with the same number, name, email address and client ID.
 */

import { createHmac } from 'node:crypto';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { sendAdminRequest } from '../../src/cli/api/admin-request.ts';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { formatAddress } from '../../src/config/address.ts';
import { readNodeFolder } from '../../src/node/backups/saved-chat.ts';
import { SsoAndMail } from '../../src/node/sso-and-mail.ts';
import { signUploadTicket } from '../../src/transport/http/file-routes.ts';
import { sign } from '../../src/transport/sso/single-sign-on.ts';
import { conclave } from '../support/conclave.ts';
import { TestMailServer } from '../support/mail-server.ts';
import { Browser } from '../support/push-service.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { RIGHT_CLOCK } from '../support/right-clock.ts';

const CA_FILE = fileURLToPath(new URL('../support/certificates/authority.pem', import.meta.url));
const PASSWORD = 'correct horse battery';

let cluster: RealCluster;
let mail: TestMailServer;
let site: string;
let fileCount = 0;

const newFileId = (): string => `${++fileCount}`.padStart(32, '0');
const storedChat = async () => (await readNodeFolder(cluster.dataDir('n1')))!.machine;

async function operator(path: string, body: Record<string, string | number>) {
  const credentials = operatorCredentials({ config: cluster.config.file });
  const reply = await sendAdminRequest(new URL(site).host, { method: 'POST', path, body }, credentials);
  expect(reply.code, reply.message).toBe('done');
  return reply;
}

type User = Awaited<ReturnType<typeof signUp>>;

/** Creates an account, and a webhook whose code is the client's ID. `ask` returns a reply's first line. */
async function signUp(name: string) {
  const connection = await cluster.connect('n1');
  const secret = name.repeat(8);
  await connection.ask(`hello|${secret}|1`);

  let count = 0;
  const ask = async (line: string): Promise<string> => {
    const tag = `#${++count}|`;
    connection.send(tag + line);
    const lines: string[] = [];
    while (lines.at(-1)?.startsWith('+') !== false) {
      const next = await connection.nextLine();
      if (next.startsWith(tag)) lines.push(next.slice(tag.length));
    }
    expect(lines.at(-1)).toMatch(/^ok/);
    return lines[0]!.replace(/^.*?\|/, '');
  };

  for (const line of [`1|${name}|${PASSWORD}`, `create|#${name}`, `hook|#${name}|${name}|${secret}`])
    await ask(line);
  await operator(`/people/${name}/address`, { mail: `${name}@example.com` });
  return { name, secret, ask, account: (await storedChat()).people().byName(name)!.account };
}

/** Returns the part of the requested email that the pattern captures. */
async function emailed(request: () => Promise<unknown>, pattern: RegExp): Promise<string> {
  mail.mails.length = 0;
  await request();
  return until('the email arrives', () => pattern.exec(mail.mails[0]?.text ?? '')?.[1]);
}

/** Presents a token, and returns whether the node accepts it. */
type Attempt = () => Promise<boolean>;

const opening =
  (url: string): Attempt =>
  async () =>
    (await fetch(url)).ok;
const uploading =
  (url: string): Attempt =>
  async () =>
    (await fetch(url, { method: 'POST', body: 'hello' })).ok;

/** Obtains each kind of token. The password link is last, because its use ends the others. */
const TOKENS: Readonly<Record<string, (user: User) => Promise<Attempt>>> = {
  'upload ticket': async ({ ask }) => uploading(await ask('upload|5')),
  "import's upload ticket": async ({ account }) => {
    const reply = await operator('/import/ticket', { id: newFileId(), account });
    return uploading(`${site}/files?ticket=${Object(reply).ticket}`);
  },
  "webhook's upload URL": async ({ secret }) => {
    const response = await fetch(
      `${site}/api/files.getUploadURLExternal?token=${secret}&filename=a&length=5`,
    );
    return uploading(Object(await response.json()).upload_url);
  },
  'file key': async ({ ask }) => {
    const [id, [handle, secret = '']] = [newFileId(), (await ask('file-key')).split('|')];
    const query = `login=${handle}&signature=${createHmac('sha256', secret).update(id).digest('hex')}`;
    // Only a valid login learns that a file does not exist.
    return async () => (await fetch(`${site}/files/${id}/a?${query}`)).status === 404;
  },
  'address link': async ({ name, ask }) =>
    opening(await emailed(() => ask(`mail|${name}@example.org`), /(\S+ticket=\S+)/)),
  'unsubscribe link': async ({ account }) => {
    // A reminder is due only after an hour, so this builds its link from the node's data.
    const parts = { node: 'n1', logger: pino(), clock: RIGHT_CLOCK, site: () => site, submit() {} };
    return opening(
      new SsoAndMail({ ...parts, views: await storedChat() }).accountMail.unsubscribeUrlOf(account)!,
    );
  },
  'password link': async ({ name }) => {
    const ask = async (line: string) => (await cluster.connect('n1')).ask(line);
    const ticket = await emailed(() => ask(`mail|${name}@example.com`), /%7C(\S+)/);
    return async () => (await ask(`0|${name}123|${ticket}|another ${PASSWORD}`)).includes('logged in');
  },
};

async function tokensOf(user: User): Promise<Record<string, Attempt>> {
  const attempts: Record<string, Attempt> = {};
  for (const [kind, obtain] of Object.entries(TOKENS)) attempts[kind] = await obtain(user);
  return attempts;
}

let anns: Record<string, Attempt>;
let lees: Record<string, Attempt>;

beforeAll(async () => {
  vi.stubEnv('NODE_EXTRA_CA_CERTS', CA_FILE);
  mail = await TestMailServer.open();
  cluster = await RealCluster.launch({ nodes: 1, strangers: { wrongPasswords: 100 } });
  site = `http://${formatAddress(cluster.node('n1').http)}`;
  await operator('/mail', { server: mail.address, from: 'chat@example.com' });
  await operator('/push', { push: 'on' });
  await operator('/push/services', { services: 'localhost:1' });

  const [ann, phone] = [await signUp('ann'), new Browser()];
  await ann.ask(`push|https://localhost:1/phone|${phone.key}|${phone.auth}`);
  await until('the signing key is stored', async () => (await storedChat()).files().uploadKey);
  anns = await tokensOf(ann);
  await conclave(cluster, 'backup', 'monday');
  await restartAfter(async () =>
    cpSync(cluster.dataDir('n1'), join(cluster.folder, 'copy'), { recursive: true }),
  );
  lees = await tokensOf(await signUp('lee'));
}, 180_000);

afterAll(async () => {
  vi.unstubAllEnvs();
  await cluster?.remove();
  mail?.close();
});

async function restartAfter(step: () => Promise<unknown>): Promise<void> {
  await cluster.killAll('SIGTERM');
  await step();
  cluster.startAll();
  await cluster.untilReady();
}

// The second round also shows that two clusters from the same saved data refuse each other's tokens.
describe.each(['restore', 'recover'])('after %s', (command) => {
  let lost: Record<string, Attempt>;

  beforeAll(async () => {
    await restartAfter(async () => {
      rmSync(cluster.dataDir('n1'), { recursive: true });
      if (command === 'restore') return conclave(cluster, 'restore', 'monday');

      cpSync(join(cluster.folder, 'copy'), cluster.dataDir('n1'), { recursive: true });
      return conclave(cluster, 'recover', '--yes');
    });
    for (const service of ['email', 'webhooks']) await conclave(cluster, service, 'on');
    [lost, lees] = [lees, await tokensOf(await signUp('lee'))];
  }, 180_000);

  it('no push subscription remains', async () => {
    expect((await storedChat()).people().byName('ann')?.browsers).toEqual([]);
  });

  it("a saved account's tokens from release 1.0 are valid", async () => {
    const key = (await storedChat()).files().uploadKey!;
    const payload = { id: newFileId(), account: 1, untilMs: Date.now() + 3_600_000 };

    expect(await opening(`${site}/mail/end?ticket=${sign(key, 'end of mail', payload)}`)()).toBe(true);
    expect(await uploading(`${site}/files?ticket=${signUploadTicket(key, payload)}`)()).toBe(true);
  });

  it.each(Object.keys(TOKENS))("a lost account's %s is refused, and the others' is not", async (kind) => {
    const accepted = { lost: await lost[kind]!(), newcomer: await lees[kind]!(), saved: await anns[kind]!() };
    // A file key ends with its login, and a restore ends all logins.
    expect(accepted).toEqual({ lost: false, newcomer: true, saved: kind !== 'file key' });
  });
});
