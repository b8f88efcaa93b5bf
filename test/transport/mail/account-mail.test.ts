import { setImmediate } from 'node:timers/promises';
import { beforeEach, expect, test, vi } from 'vitest';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { AccountMail, type Email, type Outcome } from '../../../src/transport/mail/mail.ts';
import { MissedMail } from '../../../src/transport/mail/missed-mail.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';

const SITE = 'https://chat.example.com';
const SERVER = { server: 'smtp://mail.example.com:587', from: 'chat@example.com', user: '', password: '' };
const HOUR_MS = 3_600_000;

let chat: PipeHarness;
let letters: Email[];
let accountMail: AccountMail;
let nowMs: number;
let isOff: boolean;

/** The service has it from the node, which has its views from the service. */
beforeEach(() => {
  letters = [];
  nowMs = 1_769_860_800_000;
  isOff = false;
  const letterService = {
    confirm: (...all: Parameters<AccountMail['confirm']>) => accountMail.confirm(...all),
    requestPasswordReset: (...all: Parameters<AccountMail['requestPasswordReset']>) =>
      accountMail.requestPasswordReset(...all),
    verifyResetTicket: (ticket: string) => accountMail.verifyResetTicket(ticket),
  };
  chat = new PipeHarness({ freeGuesses: Infinity }, {}, NEXT_RULES, undefined, undefined, {
    accountMail: letterService,
  });
  accountMail = new AccountMail({
    views: chat.cluster.machine,
    server: () => (isOff ? null : SERVER),
    key: () => 'a key of all nodes',
    site: () => SITE,
    mailer: { send: async (_server, letter) => void letters.push(letter) },
    nowMs: () => nowMs,
    warn: (why) => {
      throw new Error(why);
    },
  });
});

const linkIn = (letter: Email | undefined, name: string): string =>
  new RegExp(`${SITE}/#${name}=(\\S+)`).exec(letter?.text ?? '')?.[1] ?? '';

/** Opens the last link, and says yes. */
function saysYes(): void {
  const ticket = /\/mail\/confirm\?ticket=(\S+)/.exec(letters.pop()?.text ?? '')?.[1] ?? '';
  const found = accountMail.verifyAddressTicket(ticket);
  if (found === null) throw new Error('the link is worth nothing');
  const { account, mail } = found;
  chat.n2.service.nodeCommands.submit({ kind: 'set-mail', account, mail }, () => undefined);
  chat.settle();
}

test('an address counts once its owner has opened what was mailed there', () => {
  const ann = chat.connect();
  ann.says('1|ann|secret');
  expect(ann.says('mail|ann@example.com')).toEqual(['[open the link that was sent to ann@example.com]']);
  expect(letters).toHaveLength(1);
  expect(letters[0]).toMatchObject({ to: 'ann@example.com' });
  const withMail = () => chat.cluster.machine.people()?.withMail('ann@example.com')?.name;
  expect(withMail()).toBe(undefined);
  const [letter] = letters;
  saysYes();
  expect(withMail()).toBe('ann');
  nowMs += 24 * HOUR_MS;
  letters.push(letter!);
  expect(saysYes, 'a day later').toThrow('worth nothing');
  expect(ann.says('mail|')).toEqual(['[you get no mail any more]']);
  expect(withMail()).toBe(undefined);
  expect(chat.connect().says('mail|')).toEqual(['Please create or login your account first']);
});

test('a link that a thief has asked for is worth nothing once the password is changed', () => {
  const ann = chat.connect();
  ann.says('1|ann|secret', 'mail|thief@example.com', 'password|secret|a new one');
  expect(saysYes).toThrow('worth nothing');
});

/** Ann has given her address, and has left. */
function annWithMail(): void {
  const ann = chat.connect();
  ann.says('1|ann|secret', 'mail|ann@example.com');
  saysYes();
  ann.says('bye');
}

test('who has forgotten a password chooses another with a link, once, and without an operator', () => {
  annWithMail();
  const ann = chat.connect();
  const sent = 'belongs to an account with a password, a link to a new one was sent there]';
  expect(ann.says('mail|ANN@example.com')).toEqual([`[if ANN@example.com ${sent}`]);
  expect(letters[0]?.to, 'as it was given').toBe('ann@example.com');
  const [name, ticket = ''] = linkIn(letters[0], 'password').split('%7C');
  expect(name).toBe('ann');
  expect(ann.says(`0|ann123|${ticket}`), 'a page asks for the new one then').toEqual([
    '[this password only lets you choose your own: 0|ann123|THIS PASSWORD|YOUR OWN]',
  ]);
  expect(ann.says(`0|ann123|${ticket}|a new one`)).toEqual(['user : ann is now logged in']);
  expect(chat.connect().says('0|ann123|a new one')).toEqual(['user : ann is now logged in']);
  expect(chat.connect().says(`0|ann123|${ticket}|another`)).toEqual([
    '[this link was used, or is too old: ask for another one]',
  ]);
});

test('a program with an app password sets no address, as that would lead to a new password', () => {
  const code = 'a-code-that-nobody-can-guess';
  chat.connect().says('1|ann|secret', `app|bot|${code}`, 'bye');
  const bot = chat.connect();
  expect(bot.says(`0|ann123|${code}`, 'mail|thief@example.com')).toEqual([
    'user : ann is now logged in',
    '[an app password only logs in: do this where you are logged in yourself, and not as bot]',
  ]);
  expect(letters).toEqual([]);
});

test('who signs in with the company is told so, and gets no link to a password', () => {
  annWithMail();
  const machine = chat.cluster.machine;
  const ann = machine.people()!.withMail('ann@example.com')!;
  const views = {
    people: () => ({ provider: { name: 'Example Ltd' }, withMail: () => ({ ...ann, company: 'c-ann' }) }),
    credentialById: (id: string) => machine.credentialById(id),
  };
  const parts = { server: () => SERVER, key: () => 'a key of all nodes', site: () => SITE };
  const send = async (_server: unknown, letter: Email): Promise<void> => void letters.push(letter);
  const other = new AccountMail({
    ...parts,
    views: views as never,
    mailer: { send },
    nowMs: () => nowMs,
    warn: () => undefined,
  });
  expect(other.requestPasswordReset('ann@example.com', 'here')).toBe('sent');
  expect(letters.map(({ text }) => text)).toEqual([
    `A password reset was requested for ann. You don’t need a password: open ${SITE} and click "Sign in with Example Ltd".`,
  ]);
});

test('who asks in a browser gets a letter in its language', () => {
  annWithMail();
  expect(accountMail.requestPasswordReset('ann@example.com', 'here', 'de-AT,de;q=0.9,en;q=0.8')).toBe('sent');
  expect(letters[0]).toMatchObject({
    subject: 'Dein Chat-Passwort zurücksetzen',
    text: expect.stringMatching(/^Wähle innerhalb einer Stunde ein neues Passwort für ann:\n\nhttps:/),
  });
  expect(linkIn(letters[0], 'password')).toMatch(/^ann%7C[\w.-]+$/);
});

test('nobody learns by it who has an account', () => {
  annWithMail();
  const stranger = chat.connect();
  const known = stranger.says('mail|ann@example.com')[0]?.replace('ann@', 'x@');
  expect(stranger.says('mail|x@example.com')).toEqual([known]);
  expect(letters).toHaveLength(1);
});

test('somebody who wants the address of another is told so in a letter to that address alone', () => {
  annWithMail();
  const eve = chat.person('eve');
  expect(eve.says('mail|ann@example.com')).toEqual(['[open the link that was sent to ann@example.com]']);
  expect(letters[0]?.text).toMatch(/eve wants .* the account ann already uses it/);
  expect(letters[0]?.text).not.toContain('ticket=');
});

test('no mail program makes a link of what people are called', () => {
  const eve = chat.person('visit.evil.example');
  eve.says('mail|ann@example.com');
  expect(letters.pop()?.text).toMatch(/^visit\.\u2060evil\.\u2060example wants /);
});

test('nobody is flooded in the name of the chat', () => {
  const eve = chat.person('eve');
  for (let i = 0; i < 3; i += 1) eve.says('mail|ann@example.com');
  expect(eve.says('mail|ann@example.com')[0]).toContain('too many links');
  expect(chat.person('bob').says('mail|Ann@example.com')[0], 'nor by many').toContain('too many links');
  expect(letters).toHaveLength(3);
});

test('many people of one office may have forgotten their passwords, and no stranger can mail everybody', () => {
  const asks = (i: number): string | undefined => chat.connect().says(`mail|ann${i}@example.com`)[0];
  for (let i = 0; i < 20; i += 1) expect(asks(i)).toContain('a link to a new one was sent there');
  expect(asks(20)).toContain('too many links');
});

test('without a mail server people are told so', () => {
  isOff = true;
  expect(chat.person('ann').says('mail|ann@example.com')[0]).toContain('this server sends no mail');
});

test.each(['mail', 'mail|ann', 'mail|@', `mail|${'a'.repeat(8_000)}@x`, 'mail|a@b c'])(
  '%.20s is no address',
  (line) => {
    expect(chat.person('ann').says(line)[0]).toContain('mail takes your mail address');
  },
);

test('a letter waits for a mail server that is gone, and no longer than it makes sense', async () => {
  vi.useFakeTimers();
  try {
    const [tried, said]: [(string | undefined)[], string[]] = [[], []];
    let error: Error | null = new Error('connect ECONNREFUSED');
    const outbox = new AccountMail({
      views: chat.cluster.machine,
      server: () => SERVER,
      key: () => null,
      site: () => SITE,
      mailer: {
        send: async (_server, { id }) => {
          tried.push(id);
          if (error !== null) throw error;
        },
      },
      nowMs: () => nowMs,
      warn: (why, letter) => said.push(`${letter}: ${why}`),
    });
    const letter = { to: 'ann@example.com', subject: 'Hi', text: 'Hi' };
    outbox.send(letter);
    await vi.advanceTimersByTimeAsync(HOUR_MS);
    expect(tried).toHaveLength(3);
    expect(new Set(tried).size, 'known by its name, if it did arrive').toBe(1);
    expect(said).toEqual([
      'waits: an email will be retried in 1 min: mail.example.com:587 reported: connect ECONNREFUSED',
      'waits: an email will be retried in 10 min: mail.example.com:587 reported: connect ECONNREFUSED',
      'lost: an email was not sent: mail.example.com:587 reported: connect ECONNREFUSED',
    ]);
    error = Object.assign(new Error('no such mailbox'), { responseCode: 550 });
    outbox.send(letter);
    await vi.advanceTimersByTimeAsync(HOUR_MS);
    expect(tried, 'nothing helps').toHaveLength(4);
    error = null;
    for (let i = 0; i < 50; i += 1) outbox.send(letter);
    expect(tried, 'a few at a time').toHaveLength(7);
    await vi.advanceTimersByTimeAsync(1);
    expect(tried).toHaveLength(54);
    const refused = (command: string) => Object.assign(new Error('no'), { responseCode: 550, command });
    for (const [why, outcome] of [
      [null, 'taken'],
      [new Error('connect ECONNREFUSED'), 'not-now'],
      [refused('MAIL FROM'), 'not-now'],
      [refused('RCPT TO'), 'refused'],
      [Object.assign(refused('RCPT TO'), { response: '550 5.7.1 Relay access denied' }), 'not-now'],
      [Object.assign(new Error('no response'), { isTransmitted: true }), 'taken'],
    ] as const) {
      error = why;
      expect(await outbox.sendOnce(letter)).toBe(outcome);
    }
  } finally {
    vi.useRealTimers();
  }
});

test.each([
  ['got no confirmation', { isTransmitted: true }],
  ['was refused by policy', { responseCode: 550, command: 'DATA', response: '550 5.4.5 Daily limit' }],
])('a password link that %s is retried while it is valid', async (_, details) => {
  annWithMail();
  vi.useFakeTimers();
  try {
    const startMs = Date.now();
    const minutes: number[] = [];
    const send = async (): Promise<void> => {
      minutes.push((Date.now() - startMs) / 60_000);
      throw Object.assign(new Error('failed'), details);
    };
    const parts = { server: () => SERVER, key: () => 'a key', site: () => SITE, nowMs: () => nowMs };
    const views = chat.cluster.machine;
    new AccountMail({ ...parts, views, mailer: { send }, warn: () => undefined }).requestPasswordReset(
      'ann@example.com',
      'here',
    );
    await vi.advanceTimersByTimeAsync(2 * HOUR_MS);
    expect(minutes).toEqual([0, 1, 3, 8, 18, 28, 38, 48]);
  } finally {
    vi.useRealTimers();
  }
});

test('an address with an international domain is used in Punycode', () => {
  chat.person('ann').says('mail|info@Müller.de');
  expect(letters).toMatchObject([{ to: 'info@xn--mller-kva.de' }]);
});

/** What the leader's node does each minute. `outcome` of each letter; `noted`: accounts whose mail the chat knows of. */
function reminders(
  outcome: (claim: () => Promise<boolean>) => Outcome | Promise<Outcome>,
  noted: AccountIndex[] = [],
) {
  const missed = new MissedMail({
    views: chat.cluster.machine,
    recordMailed: (account, upTo, done) => {
      noted.push(account);
      chat.n2.service.nodeCommands.submit({ kind: 'mailed', account, upTo }, done);
      chat.settle();
    },
    send: async (letter, claim) => {
      letters.push(letter);
      return outcome(claim);
    },
    unsubscribeUrlOf: (account) => accountMail.unsubscribeUrlOf(account),
    site: () => SITE,
    nowMs: () => nowMs,
    wallTimeMs: () => nowMs,
  });
  return async (ms: number): Promise<void> => {
    for (let left = ms; left > 0; left -= 60_000) {
      nowMs += 60_000;
      missed.poll();
      missed.poll();
      await setImmediate();
    }
  };
}

test('a reminder waits for the mail server, also if the node ends meanwhile, and comes once', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  let outcome: Outcome = 'not-now';
  const first = reminders(() => outcome);
  await first(2 * HOUR_MS);
  expect(letters, 'an hour of tries').toHaveLength(6);
  expect(new Set(letters.map(({ id }) => id)).size, 'known by its name, if it did arrive').toBe(1);
  const next = reminders(() => outcome);
  outcome = 'taken';
  letters = [];
  await next(3 * HOUR_MS);
  expect(letters).toHaveLength(1);
  await first(2 * HOUR_MS);
  expect(letters, 'another node knows of it').toHaveLength(1);
});

test('a reminder is not repeated if its leader stops before the server confirms it', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  await reminders((claim) => claim().then(() => new Promise<never>(() => undefined)))(2 * HOUR_MS);
  await reminders(() => 'taken')(3 * HOUR_MS);
  expect(letters).toHaveLength(1);
});

test('of two nodes that both believe they lead, one may send a reminder', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  const claims: (() => Promise<boolean>)[] = [];
  const connects = (claim: () => Promise<boolean>) => new Promise<never>(() => void claims.push(claim));
  await reminders(connects)(2 * HOUR_MS);
  await reminders(connects)(2 * HOUR_MS);
  expect(await Promise.all(claims.map((claim) => claim()))).toEqual([true, false]);
});

test('a reminder whose text was rejected temporarily is retried until the server accepts it', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  const claimed: boolean[] = [];
  await reminders(async (claim) => (claimed.push(await claim()) < 3 ? 'not-now' : 'taken'))(4 * HOUR_MS);
  expect(claimed).toEqual([true, true, true]);
});

test('a reminder leaves out messages that the user marked as unread', async () => {
  annWithMail();
  const bob = chat.person('bob');
  bob.says('3|ann|hello', '3|ann|again');
  const { account } = chat.cluster.machine.people()!.byName('ann')!;
  const bobs = () => chat.cluster.machine.conversations()!.chats(account)[0]!;
  const { last } = bobs();
  chat.connect().says('0|ann123|secret', `read|bob|${last}`, `unread|${last - 1}`, 'bye');
  const pass = reminders(() => 'taken');
  await pass(2 * HOUR_MS);
  expect(letters).toEqual([]);
  bob.says('3|ann|news');
  await pass(2 * HOUR_MS);
  expect(letters).toMatchObject([{ text: expect.stringContaining('bob wrote to you once') }]);
  expect(bobs().unread).toBe(3);
});

/** ann is away, and bob has mentioned her in a comment on a message that she has read. */
function mentionedInComment(): number {
  annWithMail();
  const bob = chat.person('bob');
  bob.says('create|#open');
  chat.connect().says('0|ann123|secret', 'join|#open', 'bye');
  bob.says('3|#open|lunch?');
  const post = chat.cluster.machine.conversations()!.last;
  chat.connect().says('0|ann123|secret', `read|#open|${post}`, 'bye');
  bob.says(`comment|${post}|at twelve`, `comment|${post}|@ann you too?`);
  return post + 2;
}

test('a reminder counts a mention in a comment, and no other comment', async () => {
  mentionedInComment();
  await reminders(() => 'taken')(2 * HOUR_MS);
  expect(letters).toMatchObject([{ text: expect.stringContaining('- You were mentioned once in #open\n') }]);
});

test('a reminder leaves out @here, in the room and in comments, unless the message also names the user', async () => {
  const post = mentionedInComment() - 2;
  chat
    .connect()
    .says(
      '0|bob123',
      '3|#open|@all (here) tea',
      `comment|${post}|@all (here) cake`,
      '3|#open|@all (here) and @ann',
    );
  await reminders(() => 'taken')(2 * HOUR_MS);
  expect(letters).toMatchObject([{ text: expect.stringContaining('- You were mentioned twice in #open\n') }]);
});

test.each(['activity-read|ID', 'activity-read|ID|only', 'read|#open|ID', 'notify|#open|none'])(
  'a reminder leaves out a mention in a comment after %s',
  async (command) => {
    const id = mentionedInComment();
    chat.connect().says('0|ann123|secret', command.replace('ID', String(id)), 'bye');
    await reminders(() => 'taken')(2 * HOUR_MS);
    expect(letters).toEqual([]);
  },
);

test('who reads within the minute in which the mail comes, and goes again, is mailed what comes then', async () => {
  annWithMail();
  const bob = chat.person('bob');
  bob.says('3|ann|hello');
  const pass = reminders(() => 'taken');
  await pass(HOUR_MS + 60_000);
  expect(letters).toHaveLength(1);
  chat.connect().says('0|ann123|secret', 'read|bob', 'bye');
  bob.says('3|ann|one more thing');
  await pass(2 * HOUR_MS);
  expect(letters).toHaveLength(2);
});

test('an address that the mail server refuses is not tried again and again', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  await reminders(() => 'refused')(4 * HOUR_MS);
  expect(letters).toHaveLength(1);
});

test('a node that was frozen sends nothing that the next leader may have sent', async () => {
  annWithMail();
  chat.person('bob').says('3|ann|hello');
  const pass = reminders(() => 'taken');
  await pass(60_000);
  nowMs += 2 * HOUR_MS;
  await pass(60_000);
  expect(letters).toEqual([]);
});

test('who was away for an hour is mailed once what they missed: who, where and how much, and no text', async () => {
  annWithMail();
  const bob = chat.person('bob');
  bob.says('create|#open', 'create|#secret', 'room|#secret|entry|invited', 'invite|#secret|ann');
  const again = chat.connect();
  again.says('0|ann123|secret', 'join|#open', 'join|#secret', 'bye');
  bob.says('profile|name|https://evil.example/x', 'room|#open|display|Büro');
  const eve = chat.person('eve');
  const [talk = ''] = /#[^\]]+/.exec(eve.says('profile|name|إيف', 'talk|ann,bob').join()) ?? [];
  const noted: AccountIndex[] = [];
  const pass = reminders(() => 'taken', noted);
  await pass(2 * HOUR_MS);
  expect(letters, 'nothing was missed').toEqual([]);
  bob.says(
    '3|ann|a secret thing',
    '3|ann|and another',
    '3|#open|@ann look',
    '3|#secret|@ann look here',
    '3|#open|lunch?',
    `3|${talk}|a thing for three`,
  );
  await pass(HOUR_MS - 60_000);
  expect(letters).toEqual([]);
  await pass(2 * 60_000);
  expect(noted).toHaveLength(1);
  const linkless = 'https:/\u2060/\u2060evil.\u2060example/\u2060x';
  expect(letters[0]?.text).toContain(
    `ann, while you were away:\n\n- ${linkless} and \u200eإيف\u200e wrote once in your group conversation\n- You were mentioned once in #Büro\n- ${linkless} wrote to you twice\n- and 1 more in other conversations\n`,
  );
  expect(letters[0]?.text).not.toMatch(/thing|look|lunch|secret/);
  const ticket = new URL(letters[0]?.unsubscribeUrl ?? '').searchParams.get('ticket') ?? '';
  expect(accountMail.verifyUnsubscribeTicket(ticket)).toBe(noted[0]);
  expect(accountMail.verifyUnsubscribeTicket(`${ticket}x`)).toBe(null);
});
