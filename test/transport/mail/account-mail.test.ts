/*
 * Tests the emails of accounts: address confirmation and password reset (`AccountMail`), and reminders of
 * missed messages (`MissedMail`).
 *
 * `mail|ADDRESS` sets the address after a login, and requests a password reset before one. Links carry a
 * signed token, the ticket. Sending a reminder ends as `taken` (accepted by the mail server), `not-now`
 * (retry later) or `refused`. Before it is delivered, a node calls `claim` to record it in the log, so that
 * only one node sends it.
 *
 * In `requestPasswordReset(address, 'here')`, `here` stands for the client's IP address. A reminder is due
 * after an hour of absence. `read|conversation|id` marks a conversation as read, and `comment|id|text` is a
 * reply that appears only in its thread.
 */

import { setImmediate } from 'node:timers/promises';
import { beforeEach, expect, test, vi } from 'vitest';
import type { AccountIndex } from '../../../src/chat/ids.ts';
import { AccountMail, type Email, type Outcome } from '../../../src/transport/mail/mail.ts';
import { MissedMail } from '../../../src/transport/mail/missed-mail.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { blocking } from '../../chat/views/blocking-views.ts';

const SITE = 'https://chat.example.com';
const SERVER = { server: 'smtp://mail.example.com:587', from: 'chat@example.com', user: '', password: '' };
const HOUR_MS = 3_600_000;

let chat: PipeHarness;
let emails: Email[];
let accountMail: AccountMail;
let nowMs: number;
let isMailOff: boolean;

/** The chat and `AccountMail` need each other, so the chat gets a proxy that forwards to it. */
beforeEach(() => {
  emails = [];
  nowMs = 1_769_860_800_000;
  isMailOff = false;
  const mailProxy = {
    confirm: (...all: Parameters<AccountMail['confirm']>) => accountMail.confirm(...all),
    requestPasswordReset: (...all: Parameters<AccountMail['requestPasswordReset']>) =>
      accountMail.requestPasswordReset(...all),
    invite: (...all: Parameters<AccountMail['invite']>) => accountMail.invite(...all),
    verifyResetTicket: (linkToken: string) => accountMail.verifyResetTicket(linkToken),
  };
  chat = new PipeHarness({ freeGuesses: Infinity }, {}, RULES, undefined, undefined, {
    accountMail: mailProxy,
  });
  accountMail = new AccountMail({
    views: chat.cluster.machine,
    server: () => (isMailOff ? null : SERVER),
    key: () => 'a key of all nodes',
    site: () => SITE,
    mailer: { send: async (_server, email) => void emails.push(email) },
    nowMs: () => nowMs,
    warn: (why) => {
      throw new Error(why);
    },
  });
});

/** Returns the value of the link `SITE/#name=VALUE` in the email. */
const linkIn = (email: Email | undefined, name: string): string =>
  new RegExp(`${SITE}/#${name}=(\\S+)`).exec(email?.text ?? '')?.[1] ?? '';

/** Confirms the address with the link in the last email. Throws if the link is invalid. */
function confirmLastLink(): void {
  const linkToken = /\/mail\/confirm\?ticket=(\S+)/.exec(emails.pop()?.text ?? '')?.[1] ?? '';
  const found = accountMail.verifyAddressTicket(linkToken);
  if (found === null) throw new Error('the link is worth nothing');
  const { account, mail } = found;
  chat.n2.service.nodeCommands.submit({ kind: 'set-mail', account, mail }, () => undefined);
  chat.settle();
}

test('sets an address only after its confirmation link is opened, within a day', () => {
  const ann = chat.connect();
  ann.send('1|ann|secret');
  expect(ann.send('mail|ann@example.com')).toEqual(['[open the link that was sent to ann@example.com]']);
  expect(emails).toHaveLength(1);
  expect(emails[0]).toMatchObject({ to: 'ann@example.com' });
  const withMail = () => chat.cluster.machine.people().withMail('ann@example.com')?.name;
  expect(withMail()).toBe(undefined);

  const [email] = emails;
  confirmLastLink();
  expect(withMail()).toBe('ann');

  // Open the same link again after it has expired.
  nowMs += 24 * HOUR_MS;
  emails.push(email!);
  expect(confirmLastLink, 'a day later').toThrow('worth nothing');

  // An empty address removes the stored one, which needs a login.
  expect(ann.send('mail|')).toEqual(['[you get no mail any more]']);
  expect(withMail()).toBe(undefined);
  expect(chat.connect().send('mail|')).toEqual(['Please create or login your account first']);
});

test('refuses links that were issued while the clocks were a year ahead', () => {
  annWithMail();
  const ann = chat.connect();
  nowMs += 365 * 24 * HOUR_MS;
  accountMail.requestPasswordReset('ann@example.com', 'here');
  const [, resetTicket = ''] = linkIn(emails.at(-1), 'password').split('%7C');
  expect(accountMail.verifyResetTicket(resetTicket)).not.toBe(null);
  ann.send('0|ann123|secret', 'mail|other@example.com');
  expect(emails.at(-1)?.to).toBe('other@example.com');

  nowMs -= 365 * 24 * HOUR_MS;
  expect(accountMail.verifyResetTicket(resetTicket)).toBe(null);
  expect(confirmLastLink).toThrow('worth nothing');
});

test('invalidates a pending confirmation link when the password changes', () => {
  const ann = chat.connect();
  ann.send('1|ann|secret', 'mail|thief@example.com', 'password|secret|a new one');
  expect(confirmLastLink).toThrow('worth nothing');
});

/** Creates ann with a confirmed email address, and disconnects her. */
function annWithMail(): void {
  const ann = chat.connect();
  ann.send('1|ann|secret', 'mail|ann@example.com');
  confirmLastLink();
  ann.send('bye');
}

test('resets a forgotten password with a single-use link', () => {
  annWithMail();
  const ann = chat.connect();
  const sent = 'belongs to an account with a password, a link to a new one was sent there]';
  expect(ann.send('mail|ANN@example.com')).toEqual([`[if ANN@example.com ${sent}`]);
  expect(emails[0]?.to, 'the stored spelling is used').toBe('ann@example.com');
  // The value is `name|token`, URL-encoded. The token serves as a one-time password.
  const [name, linkToken = ''] = linkIn(emails[0], 'password').split('%7C');
  expect(name).toBe('ann');
  expect(ann.send(`0|ann123|${linkToken}`), 'the link alone does not log in').toEqual([
    '[this password only lets you choose your own: 0|ann123|THIS PASSWORD|YOUR OWN]',
  ]);
  expect(ann.send(`0|ann123|${linkToken}|a new one`)).toEqual(['user : ann is now logged in']);
  expect(chat.connect().send('0|ann123|a new one')).toEqual(['user : ann is now logged in']);
  expect(chat.connect().send(`0|ann123|${linkToken}|another`)).toEqual([
    '[this link was used, or is too old: ask for another one]',
  ]);
});

test('refuses to set an address in a session that uses an app password', () => {
  const code = 'a-code-that-nobody-can-guess';
  chat.connect().send('1|ann|secret', `app|bot|${code}`, 'bye');
  const bot = chat.connect();
  expect(bot.send(`0|ann123|${code}`, 'mail|thief@example.com')).toEqual([
    'user : ann is now logged in',
    '[an app password only logs in: do this where you are logged in yourself, and not as bot]',
  ]);
  expect(emails).toEqual([]);
});

test('sends a single sign-on user sign-in instructions instead of a reset link', () => {
  annWithMail();
  const machine = chat.cluster.machine;
  const ann = machine.people().withMail('ann@example.com')!;

  // These views show ann as linked to an identity provider.
  const views = {
    people: () => ({ provider: { name: 'Example Ltd' }, withMail: () => ({ ...ann, ssoIdentity: 'c-ann' }) }),
    credentialById: (id: string) => machine.credentialById(id),
  };
  const parts = { server: () => SERVER, key: () => 'a key of all nodes', site: () => SITE };
  const send = async (_server: unknown, email: Email): Promise<void> => void emails.push(email);
  const other = new AccountMail({
    ...parts,
    views: views as never,
    mailer: { send },
    nowMs: () => nowMs,
    warn: () => undefined,
  });
  expect(other.requestPasswordReset('ann@example.com', 'here')).toBe('sent');
  expect(emails.map(({ text }) => text)).toEqual([
    `A password reset was requested for ann. You don’t need a password: open ${SITE} and click "Sign in with Example Ltd".`,
  ]);
});

test('writes the reset email in the language of the browser', () => {
  annWithMail();
  expect(accountMail.requestPasswordReset('ann@example.com', 'here', 'de-AT,de;q=0.9,en;q=0.8')).toBe('sent');
  expect(emails[0]).toMatchObject({
    subject: 'Dein Chat-Passwort zurücksetzen',
    text: expect.stringMatching(/^Wähle innerhalb einer Stunde ein neues Passwort für ann:\n\nhttps:/),
  });
  expect(linkIn(emails[0], 'password')).toMatch(/^ann%7C[\w.-]+$/);
});

test('does not reveal whether an address has an account', () => {
  annWithMail();
  const anonymous = chat.connect();
  const known = anonymous.send('mail|ann@example.com')[0]?.replace('ann@', 'x@');
  expect(anonymous.send('mail|x@example.com')).toEqual([known]);
  expect(emails).toHaveLength(1);
});

test('reveals that an address is in use only in an email to that address', () => {
  annWithMail();
  const eve = chat.createUser('eve');
  expect(eve.send('mail|ann@example.com')).toEqual(['[open the link that was sent to ann@example.com]']);
  expect(emails[0]?.text).toMatch(/eve wants .* the account ann already uses it/);
  expect(emails[0]?.text).not.toContain('ticket=');
});

test('prevents mail clients from turning user names into links', () => {
  const eve = chat.createUser('visit.evil.example');
  eve.send('mail|ann@example.com');
  // U+2060 is an invisible word joiner.
  expect(emails.pop()?.text).toMatch(/^visit\.\u2060evil\.\u2060example wants /);
});

test('limits confirmation emails to one address, across all requesting users', () => {
  const eve = chat.createUser('eve');
  // An address gets three emails at once.
  for (let i = 0; i < 3; i += 1) eve.send('mail|ann@example.com');
  expect(eve.send('mail|ann@example.com')[0]).toContain('too many links');
  expect(chat.createUser('bob').send('mail|Ann@example.com')[0], 'also for another user').toContain(
    'too many links',
  );
  expect(emails).toHaveLength(3);
});

test('allows 20 password reset requests from one client address, and refuses more', () => {
  const requestReset = (i: number): string | undefined => chat.connect().send(`mail|ann${i}@example.com`)[0];
  for (let i = 0; i < 20; i += 1) expect(requestReset(i)).toContain('a link to a new one was sent there');
  expect(requestReset(20)).toContain('too many links');
});

test('replies that no email is sent if no mail server is configured', () => {
  isMailOff = true;
  expect(chat.createUser('ann').send('mail|ann@example.com')[0]).toContain('this server sends no mail');
});

test.each(['mail', 'mail|ann', 'mail|@', `mail|${'a'.repeat(8_000)}@x`, 'mail|a@b c'])(
  'rejects the invalid address in %.20s',
  (line) => {
    expect(chat.createUser('ann').send(line)[0]).toContain('mail takes your mail address');
  },
);

test('retries an email after temporary failures only, and classifies each failure', async () => {
  vi.useFakeTimers();
  try {
    const [attemptIds, warnings]: [(string | undefined)[], string[]] = [[], []];
    let error: Error | null = new Error('connect ECONNREFUSED');
    const outbox = new AccountMail({
      views: chat.cluster.machine,
      server: () => SERVER,
      key: () => null,
      site: () => SITE,
      mailer: {
        send: async (_server, { id }) => {
          attemptIds.push(id);
          if (error !== null) throw error;
        },
      },
      nowMs: () => nowMs,
      warn: (why, email) => warnings.push(`${email}: ${why}`),
    });
    const email = { to: 'ann@example.com', subject: 'Hi', text: 'Hi' };

    // A temporary failure is retried twice.
    outbox.send(email);
    await vi.advanceTimersByTimeAsync(HOUR_MS);
    expect(attemptIds).toHaveLength(3);
    expect(new Set(attemptIds).size, 'retries keep the message ID').toBe(1);
    expect(warnings).toEqual([
      'waits: an email will be retried in 1 min: mail.example.com:587 reported: connect ECONNREFUSED',
      'waits: an email will be retried in 10 min: mail.example.com:587 reported: connect ECONNREFUSED',
      'lost: an email was not sent: mail.example.com:587 reported: connect ECONNREFUSED',
    ]);

    error = Object.assign(new Error('no such mailbox'), { responseCode: 550 });
    outbox.send(email);
    await vi.advanceTimersByTimeAsync(HOUR_MS);
    expect(attemptIds, 'a permanent refusal is not retried').toHaveLength(4);

    // Four attempts were made so far. Of 50 more emails, three are sent at a time.
    error = null;
    for (let i = 0; i < 50; i += 1) outbox.send(email);
    expect(attemptIds, 'a few at a time').toHaveLength(4 + 3);
    await vi.advanceTimersByTimeAsync(1);
    expect(attemptIds).toHaveLength(4 + 50);

    // `sendOnce` sends a reminder. Only a refusal of the recipient itself is final. An email that was
    // transmitted but not confirmed counts as taken, so that it is not sent twice.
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
      expect(await outbox.sendOnce(email)).toBe(outcome);
    }
  } finally {
    vi.useRealTimers();
  }
});

test.each([
  ['got no confirmation', { isTransmitted: true }],
  ['was refused by policy', { responseCode: 550, command: 'DATA', response: '550 5.4.5 Daily limit' }],
])('retries a reset link that %s, while the link is valid', async (_, details) => {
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
    // The pauses are 1, 2, 5 and then 10 minutes. The last attempt leaves 12 minutes of the link's hour.
    expect(minutes).toEqual([0, 1, 3, 8, 18, 28, 38, 48]);
  } finally {
    vi.useRealTimers();
  }
});

test('converts an international domain to Punycode', () => {
  chat.createUser('ann').send('mail|info@Müller.de');
  expect(emails).toMatchObject([{ to: 'info@xn--mller-kva.de' }]);
});

/**
 * Starts the reminders of a new leader, and returns a function that advances time, polling each minute.
 * `outcome` decides the result of each send. `recorded` collects the accounts that are recorded as emailed.
 */
function startReminders(
  outcome: (claim: () => Promise<boolean>) => Outcome | Promise<Outcome>,
  recorded: AccountIndex[] = [],
) {
  const missed = new MissedMail({
    views: chat.cluster.machine,
    recordMailed: (account, upTo, done) => {
      recorded.push(account);
      chat.n2.service.nodeCommands.submit({ kind: 'mailed', account, upTo }, done);
      chat.settle();
    },
    send: async (email, claim) => {
      emails.push(email);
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

test('retries a reminder while the mail server is down, across leaders, and delivers it once', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');

  // The reminder is due after the first hour. In the second, it is tried every ten minutes.
  let outcome: Outcome = 'not-now';
  const first = startReminders(() => outcome);
  await first(2 * HOUR_MS);
  expect(emails, 'an hour of tries').toHaveLength(6);
  expect(new Set(emails.map(({ id }) => id)).size, 'retries keep the message ID').toBe(1);

  // A new leader takes over, and the mail server is back.
  const next = startReminders(() => outcome);
  outcome = 'taken';
  emails = [];
  await next(3 * HOUR_MS);
  expect(emails).toHaveLength(1);
  await first(2 * HOUR_MS);
  expect(emails, 'the old leader does not send it again').toHaveLength(1);
});

test('does not repeat a reminder if the leader stops before the mail server confirms it', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');

  // The first leader claims the reminder, but never learns the result of sending it.
  const advanceFirstLeader = startReminders((claim) =>
    claim().then(() => new Promise<never>(() => undefined)),
  );
  await advanceFirstLeader(2 * HOUR_MS);

  const advanceNextLeader = startReminders(() => 'taken');
  await advanceNextLeader(3 * HOUR_MS);
  expect(emails).toHaveLength(1);
});

test('lets only one of two competing leaders claim a reminder', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');
  // Both leaders begin to send the reminder, and neither has claimed it yet.
  const claims: (() => Promise<boolean>)[] = [];
  const neverFinishes = (claim: () => Promise<boolean>) => new Promise<never>(() => void claims.push(claim));
  await startReminders(neverFinishes)(2 * HOUR_MS);
  await startReminders(neverFinishes)(2 * HOUR_MS);
  expect(await Promise.all(claims.map((claim) => claim()))).toEqual([true, false]);
});

test('retries a temporarily rejected reminder until the mail server accepts it', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');
  const claimed: boolean[] = [];
  const advance = startReminders(async (claim) => {
    const attempts = claimed.push(await claim());
    return attempts < 3 ? 'not-now' : 'taken';
  });

  await advance(4 * HOUR_MS);
  expect(claimed).toEqual([true, true, true]);
});

test('omits messages that the user marked as unread from a reminder', async () => {
  annWithMail();
  const bob = chat.createUser('bob');
  bob.send('3|ann|hello', '3|ann|again');
  const { account } = chat.cluster.machine.people().byName('ann')!;
  const chatWithBob = () => blocking(chat.cluster.machine.conversations()).chats(account)[0]!;
  const { last } = chatWithBob();
  // ann reads both messages, and then marks the conversation as unread from the first one on.
  chat.connect().send('0|ann123|secret', `read|bob|${last}`, `unread|${last - 1}`, 'bye');
  const advance = startReminders(() => 'taken');
  await advance(2 * HOUR_MS);
  expect(emails).toEqual([]);

  // The reminder counts only the new message, although all three are unread.
  bob.send('3|ann|news');
  await advance(2 * HOUR_MS);
  expect(emails).toMatchObject([{ text: expect.stringContaining('bob wrote to you once') }]);
  expect(chatWithBob().unread).toBe(3);
});

/**
 * While ann is offline, bob mentions her in a comment on a message that she has read. Returns the ID of that
 * comment.
 */
function mentionedInComment(): number {
  annWithMail();
  const bob = chat.createUser('bob');
  bob.send('create|#open');
  chat.connect().send('0|ann123|secret', 'join|#open', 'bye');
  bob.send('3|#open|lunch?');
  const post = chat.cluster.machine.conversations().last;
  chat.connect().send('0|ann123|secret', `read|#open|${post}`, 'bye');
  bob.send(`comment|${post}|at twelve`, `comment|${post}|@ann you too?`);
  // The two comments have the IDs after that of the post.
  return post + 2;
}

test('counts a comment in a reminder only if it mentions the user', async () => {
  mentionedInComment();
  await startReminders(() => 'taken')(2 * HOUR_MS);
  expect(emails).toMatchObject([{ text: expect.stringContaining('- You were mentioned once in #open\n') }]);
});

test('omits @here from a reminder, unless the message also mentions the user by name', async () => {
  // The post is two IDs before the comment. `@all (here)` is the chat's form of @here.
  const post = mentionedInComment() - 2;
  chat
    .connect()
    .send(
      '0|bob123',
      '3|#open|@all (here) tea',
      `comment|${post}|@all (here) cake`,
      '3|#open|@all (here) and @ann',
    );
  await startReminders(() => 'taken')(2 * HOUR_MS);
  // The two mentions are the comment of `mentionedInComment`, and the last message above.
  expect(emails).toMatchObject([{ text: expect.stringContaining('- You were mentioned twice in #open\n') }]);
});

test('sends a reminder for a mention in a comment although its room is read', async () => {
  const id = mentionedInComment();
  chat.connect().send('0|ann123|secret', `read|#open|${id}`, 'bye');
  await startReminders(() => 'taken')(2 * HOUR_MS);
  expect(emails).toMatchObject([{ text: expect.stringContaining('- You were mentioned once in #open\n') }]);
});

test('sends no reminder for an old comment in a room that is read and has been quiet since', async () => {
  const id = mentionedInComment();
  chat.connect().send('0|ann123|secret', `read|#open|${id}`, 'bye');
  // Eight days later, ann logs in and leaves again.
  chat.cluster.timeMs += 8 * 24 * HOUR_MS;
  chat.connect().send('0|ann123|secret', 'bye');
  await startReminders(() => 'taken')(2 * HOUR_MS);
  expect(emails).toEqual([]);
});

test.each(['activity-read|ID', 'activity-read|ID|only', 'comment|ID|yes', 'notify|#open|none'])(
  'sends no reminder for a mention in a comment after %s',
  async (command) => {
    const id = mentionedInComment();
    chat.connect().send('0|ann123|secret', command.replace('ID', String(id)), 'bye');
    await startReminders(() => 'taken')(2 * HOUR_MS);
    expect(emails).toEqual([]);
  },
);

test('sends a new reminder if the user read and left within a minute of the last one', async () => {
  annWithMail();
  const bob = chat.createUser('bob');
  bob.send('3|ann|hello');
  const advance = startReminders(() => 'taken');
  await advance(HOUR_MS + 60_000);
  expect(emails).toHaveLength(1);
  chat.connect().send('0|ann123|secret', 'read|bob', 'bye');
  bob.send('3|ann|one more thing');
  await advance(2 * HOUR_MS);
  expect(emails).toHaveLength(2);
});

test('does not retry a reminder to an address that the mail server refuses', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');
  await startReminders(() => 'refused')(4 * HOUR_MS);
  expect(emails).toHaveLength(1);
});

test('sends no reminder right after a freeze, because another leader may have sent it', async () => {
  annWithMail();
  chat.createUser('bob').send('3|ann|hello');
  const advance = startReminders(() => 'taken');
  await advance(60_000);
  // The clock jumps without a poll, as for a process that was suspended.
  nowMs += 2 * HOUR_MS;
  await advance(60_000);
  expect(emails).toEqual([]);
});

test('sends one reminder after an hour, with senders, rooms and counts but no message text', async () => {
  annWithMail();
  const bob = chat.createUser('bob');
  bob.send('create|#open', 'create|#secret', 'room|#secret|entry|invited', 'invite|#secret|ann');
  const again = chat.connect();
  again.send('0|ann123|secret', 'join|#open', 'join|#secret', 'bye');
  // bob's display name looks like a link, and eve's is written from right to left. She starts a group
  // conversation (`talk`) with ann and bob.
  bob.send('profile|name|https://evil.example/x', 'room|#open|display|Büro');
  const eve = chat.createUser('eve');
  const [groupName = ''] = /#[^\]]+/.exec(eve.send('profile|name|إيف', 'talk|ann,bob').join()) ?? [];

  const recorded: AccountIndex[] = [];
  const advance = startReminders(() => 'taken', recorded);
  await advance(2 * HOUR_MS);
  expect(emails, 'nothing was missed').toEqual([]);
  bob.send(
    '3|ann|a secret thing',
    '3|ann|and another',
    '3|#open|@ann look',
    '3|#secret|@ann look here',
    '3|#open|lunch?',
    `3|${groupName}|a thing for three`,
  );

  await advance(HOUR_MS - 60_000);
  expect(emails).toEqual([]);
  await advance(2 * 60_000);
  expect(recorded).toHaveLength(1);

  // U+2060 keeps mail clients from showing a link, and U+200E confines the direction of eve's name. The
  // private room #secret is not named, and is the "1 more".
  const unlinkedName = 'https:/\u2060/\u2060evil.\u2060example/\u2060x';
  expect(emails[0]?.text).toContain(
    `ann, while you were away:\n\n- ${unlinkedName} and \u200eإيف\u200e (eve) wrote once in your group conversation\n- You were mentioned once in #Büro\n- ${unlinkedName} wrote to you twice\n- and 1 more in other conversations\n`,
  );
  expect(emails[0]?.text).not.toMatch(/thing|look|lunch|secret/);

  // The link to unsubscribe is valid for ann's account, and only if it is unchanged.
  const linkToken = new URL(emails[0]?.unsubscribeUrl ?? '').searchParams.get('ticket') ?? '';
  expect(accountMail.verifyUnsubscribeTicket(linkToken)).toBe(recorded[0]);
  expect(accountMail.verifyUnsubscribeTicket(`${linkToken}x`)).toBe(null);
});
