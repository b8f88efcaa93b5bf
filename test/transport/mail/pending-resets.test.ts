import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { AccountMail, type Email } from '../../../src/transport/mail/mail.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';

const SERVER = { server: 'smtp://mail.example.com:587', from: 'chat@example.com', user: '', password: '' };
const HOUR_MS = 3_600_000;

let chat: PipeHarness;
let letters: Email[];
const IDS = ['n1', 'n2', 'n3'];
let cannotSend: Set<string>;
let dead: Set<string>;
let nodes: Map<string, AccountMail>;

beforeEach(() => {
  letters = [];
  chat = new PipeHarness({}, {}, RULES);
  chat.person('ann');
  const { account } = chat.cluster.machine.people()!.byName('ann')!;
  chat.n1.service.nodeCommands.submit(
    { kind: 'set-mail', account, mail: 'ann@example.com' },
    () => undefined,
  );
  chat.settle();
  vi.useFakeTimers();
  [cannotSend, dead] = [new Set(), new Set()];
  const nodeOf = (id: string): AccountMail =>
    new AccountMail({
      views: chat.cluster.machine,
      server: () => SERVER,
      key: () => 'a key of all nodes',
      site: () => `https://${id}.example.com`,
      nowMs: () => 0,
      warn: () => undefined,
      mailer: {
        async send(_server, letter) {
          if (cannotSend.has(id) || dead.has(id)) throw new Error('connect ECONNREFUSED');
          letters.push(letter);
        },
      },
      peers: {
        others: () => IDS.filter((it) => it !== id).map(nodeId),
        async send(to, _path, body) {
          if (dead.has(to)) throw new Error('connect ECONNREFUSED');
          // A request travels more slowly than the note that ends it.
          if (body.includes('requested')) await new Promise((resolve) => setTimeout(resolve, 50));
          nodes.get(to)?.resets.receive(body);
        },
      },
    });
  nodes = new Map(IDS.map((id) => [id, nodeOf(id)]));
});
afterEach(() => vi.useRealTimers());

const request = () => nodes.get('n1')?.requestPasswordReset('ann@example.com', 'here', 'de');
async function senders(): Promise<readonly (string | undefined)[]> {
  await vi.advanceTimersByTimeAsync(2 * HOUR_MS);
  return letters.map(({ text }) => /https:\/\/(n\d)/.exec(text)?.[1]);
}

test('a password link is sent once if nothing fails', async () => {
  request();
  expect(await senders()).toEqual(['n1']);
});

test.each([
  [['n1'], 'n2'],
  [['n1', 'n2'], 'n3'],
])('a password link is sent by another node, with its URL, after %j died', async (failed, sender) => {
  dead = new Set(failed);
  request();
  expect(await senders()).toEqual([sender]);
  expect(letters[0]?.subject).toBe('Dein Chat-Passwort zurücksetzen');
  expect(
    nodes.get('n1')?.verifyResetTicket(/%7C(\S+)/.exec(letters[0]?.text ?? '')?.[1] ?? ''),
  ).toMatchObject({
    account: 1,
  });
});

test('a password link is sent once after an outage of the mail server', async () => {
  cannotSend = new Set(IDS);
  request();
  await vi.advanceTimersByTimeAsync(HOUR_MS / 4);
  cannotSend.clear();
  expect(await senders()).toHaveLength(1);
});

test('a password link is not sent to an account that was banned meanwhile, or for a damaged note', async () => {
  dead.add('n1');
  request();
  chat.n1.service.nodeCommands.operate('root', { kind: 'ban', name: 'ann', note: '' }, () => undefined);
  chat.settle();
  for (const body of ['', '{}', '{"kind":"requested"}']) nodes.get('n2')?.resets.receive(body);
  expect(await senders()).toEqual([]);
});

test('a password link is not sent again after it was used, although the peers missed that it was sent', async () => {
  dead.add('n1');
  request();
  const reset = { kind: 'reset', name: 'ann', passwordHash: 'new', forMs: HOUR_MS } as const;
  chat.n1.service.nodeCommands.operate('root', reset, () => undefined);
  chat.settle();
  expect(await senders()).toEqual([]);
});

test('a password link is sent for a node of an earlier release, which reports no credential version', async () => {
  const asked = { id: crypto.randomUUID(), mail: 'ann@example.com' };
  nodes.get('n2')?.resets.receive(JSON.stringify({ kind: 'requested', request: asked, afterMs: 0 }));
  expect(await senders()).toEqual(['n2']);
});
