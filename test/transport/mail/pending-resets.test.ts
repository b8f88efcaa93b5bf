/*
 * A node shares each pending password reset with its peers, so that another node sends the email if it fails.
 */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { AccountMail, type Email } from '../../../src/transport/mail/mail.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';

const SERVER = { server: 'smtp://mail.example.com:587', from: 'chat@example.com', user: '', password: '' };
const HOUR_MS = 3_600_000;

let chat: PipeHarness;
let emails: Email[];
const IDS = ['n1', 'n2', 'n3'];
let nodesWithoutMailServer: Set<string>;
let deadNodes: Set<string>;
let nodes: Map<string, AccountMail>;

beforeEach(() => {
  emails = [];
  chat = new PipeHarness({}, {}, RULES);
  chat.createUser('ann');
  const { account } = chat.cluster.machine.people().byName('ann')!;
  chat.n1.service.nodeCommands.submit(
    { kind: 'set-mail', account, mail: 'ann@example.com' },
    () => undefined,
  );
  chat.settle();
  vi.useFakeTimers();
  [nodesWithoutMailServer, deadNodes] = [new Set(), new Set()];
  const nodeOf = (id: string): AccountMail =>
    new AccountMail({
      views: chat.cluster.machine,
      server: () => SERVER,
      key: () => 'a key of all nodes',
      site: () => `https://${id}.example.com`,
      nowMs: () => 0,
      warn: () => undefined,
      mailer: {
        async send(_server, email) {
          if (nodesWithoutMailServer.has(id) || deadNodes.has(id)) throw new Error('connect ECONNREFUSED');
          emails.push(email);
        },
      },
      peers: {
        others: () => IDS.filter((other) => other !== id).map(nodeId),
        async send(to, _path, body) {
          if (deadNodes.has(to)) throw new Error('connect ECONNREFUSED');
          // Delay the message that announces a reset, so that the one that reports its end arrives first.
          if (body.includes('requested')) await new Promise((resolve) => setTimeout(resolve, 50));
          nodes.get(to)?.resets.receive(body);
        },
      },
    });
  nodes = new Map(IDS.map((id) => [id, nodeOf(id)]));
});
afterEach(() => vi.useRealTimers());

/** Requests ann's password reset at n1, in German. `here` stands for the client's address. */
const requestReset = () => nodes.get('n1')?.requestPasswordReset('ann@example.com', 'here', 'de');
/** Lets two hours pass, and returns the ID of the node that sent each email. */
async function senders(): Promise<readonly (string | undefined)[]> {
  await vi.advanceTimersByTimeAsync(2 * HOUR_MS);
  return emails.map(({ text }) => /https:\/\/(n\d)/.exec(text)?.[1]);
}

test('sends a reset link once if nothing fails', async () => {
  requestReset();
  expect(await senders()).toEqual(['n1']);
});

test.each([
  [['n1'], 'n2'],
  [['n1', 'n2'], 'n3'],
])("sends the reset link from another node, with that node's URL, if %j died", async (failed, sender) => {
  deadNodes = new Set(failed);
  requestReset();
  expect(await senders()).toEqual([sender]);
  expect(emails[0]?.subject).toBe('Dein Chat-Passwort zurücksetzen');
  // The token follows `ann|` in the link, URL-encoded. Other nodes accept it too, for ann (account 1).
  expect(nodes.get('n1')?.verifyResetTicket(/%7C(\S+)/.exec(emails[0]?.text ?? '')?.[1] ?? '')).toMatchObject(
    {
      account: 1,
    },
  );
});

test('sends a reset link once after an outage of the mail server', async () => {
  nodesWithoutMailServer = new Set(IDS);
  requestReset();
  await vi.advanceTimersByTimeAsync(HOUR_MS / 4);
  nodesWithoutMailServer.clear();
  expect(await senders()).toHaveLength(1);
});

test('sends no reset link to an account banned meanwhile, and ignores malformed peer messages', async () => {
  deadNodes.add('n1');
  requestReset();
  chat.n1.service.nodeCommands.operate('root', { kind: 'ban', name: 'ann', note: '' }, () => undefined);
  chat.settle();
  for (const body of ['', '{}', '{"kind":"requested"}']) nodes.get('n2')?.resets.receive(body);
  expect(await senders()).toEqual([]);
});

test('sends no reset link once the password was reset, even if the peers still hold the request', async () => {
  deadNodes.add('n1');
  requestReset();
  const reset = { kind: 'reset', name: 'ann', passwordHash: 'new', forMs: HOUR_MS } as const;
  chat.n1.service.nodeCommands.operate('root', reset, () => undefined);
  chat.settle();
  expect(await senders()).toEqual([]);
});
