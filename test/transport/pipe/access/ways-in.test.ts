/*
 * Lists every way into an account that has a second factor. `all-commands.ci.test.ts` checks that no other
 * command logs in.
 */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { LOGGED_COMMANDS, type CommandBody } from '../../../../src/chat/commands/index.ts';
import { SEED } from '../../../support/authenticator.ts';
import { APP_PASSWORD } from '../administered-chat.ts';
import { ANN, GuardedChat, LOGIN_CODE, pushLine, type Caller } from './guarded-chat.ts';

/** A way's name, its command in the log, and a function that prepares its line. `own` is ann's device. */
type WayIn = readonly [
  string,
  CommandBody['kind'],
  (chat: GuardedChat, own: Caller) => string | Promise<string>,
];

const BY_PASSWORD: readonly WayIn[] = [
  ['a password', 'login', () => ANN],
  ['a password link', 'renew-password', async (chat) => `0|ann123|${await chat.emailedTicket()}|changed`],
  ['a one-time password', 'choose-password', (chat) => (chat.reset(), '0|ann123|once|changed')],
  ['a first link by password', 'vouch', () => 'link|anna|new|ann123|secret'],
];
const WITH_CODE: readonly WayIn[] = [
  ...BY_PASSWORD,
  ['a first link by address', 'vouch', () => 'vouch|ann|new'],
];

const EXCEPTIONS: readonly WayIn[] = [
  [
    'an app password',
    'log-in-app',
    (_chat, own) => (own.must(`app|bot|${APP_PASSWORD}`), `0|ann123|${APP_PASSWORD}`),
  ],
  ['a login code', 'enter', (_chat, own) => (own.must(`pass|${LOGIN_CODE}`), `enter|ann123|${LOGIN_CODE}`)],
  [
    'a linked sign-on',
    'vouch',
    (chat, own) => (own.must(`otp|${chat.code()}|vouch|ann|new`), 'vouch|ann|new'),
  ],
];

/** The other commands that need no login. None opens an existing account that has a factor. */
const NEVER: readonly WayIn[] = [
  ['IRC with a password', 'attach', () => 'attach|ann123||secret'],
  ['signing up', 'create', () => '1|ann|secret'],
  ['an invitation', 'register', (chat, own) => invited(chat, own, 'ann')],
  ['reading the mailbox', 'collect', () => '4|ann123'],
  ['deleting the account', 'delete', () => '5|ann123'],
  ['acknowledging', 'acknowledge', () => '6|1'],
  ['signing out', 'sign-out', () => 'sign-out|others'],
];

function invited(chat: GuardedChat, own: Caller, name: string): string {
  chat.set('invitationsPerUser', 1);
  own.must('invitation|theInvitationOfAnn');
  return `register|theInvitationOfAnn|${name}|secret`;
}

const accountOf = ({ machine }: GuardedChat) => [
  machine.credentialById('ann123'),
  machine.people().byName('ann'),
];

it('lists every command that needs no login', () => {
  const listed = [...WITH_CODE, ...EXCEPTIONS, ...NEVER].map(([, kind]) => kind);
  const declared = LOGGED_COMMANDS.filter(({ sender }) => sender === 'anyone').map(({ kind }) => kind);
  expect(new Set(declared)).toEqual(new Set(listed));
  expect(EXCEPTIONS).toHaveLength(3);
});

describe('with a second factor', () => {
  it.each(WITH_CODE)(
    '%s changes nothing before a right code, and spends that',
    async (_name, _kind, prepare) => {
      const chat = new GuardedChat();
      const line = await prepare(chat, chat.enrol());
      const [caller, before] = [chat.caller(), accountOf(chat)];

      expect(caller.ask(line)).toBe('code-needed');
      expect(caller.ask(`otp|000000|${line}`)).toBe('wrong-code');
      expect(caller.ask(`enrol|${SEED}|${chat.code()}|${line}`)).toMatch(/has-factor|invalid/);
      expect(caller.isLoggedIn).toBe(false);
      expect(accountOf(chat)).toEqual(before);

      expect(caller.must(`otp|${chat.code()}|${line}`).isLoggedIn).toBe(true);
      expect(chat.attempt(`otp|${chat.code()}|vouch|ann${line.startsWith('link') ? 'a' : ''}|new`)).toBe(
        'code-used',
      );
    },
  );

  it.each(EXCEPTIONS)('%s needs no code', async (_name, _kind, prepare) => {
    const chat = new GuardedChat();
    const line = await prepare(chat, chat.enrol());
    expect(chat.caller().must(line).isLoggedIn).toBe(true);
  });

  it.each(NEVER)('%s opens nothing', async (_name, kind, prepare) => {
    const chat = new GuardedChat();
    const line = await prepare(chat, chat.enrol());
    const caller = chat.caller(kind === 'attach' ? 'irc' : 'device');

    expect(caller.ask(line)).toMatch(/^(?:code-needed|taken|denied)$/);
    expect(caller.isLoggedIn).toBe(false);
  });

  it('a link needs a code from a device that is logged in, and again after an unlinking', () => {
    const chat = new GuardedChat();
    const own = chat.enrol();
    expect(own.ask('vouch|ann|new')).toBe('code-needed');

    own.must(`otp|${chat.code()}|vouch|ann|new`);
    chat.operate({ kind: 'unlink-sso', name: '', all: true });
    expect(chat.attempt('vouch|ann|new')).toBe('code-needed');
  });

  it('a login by app password gets no more rights from the password alone', () => {
    const chat = new GuardedChat();
    chat.enrol().must(`app|bot|${APP_PASSWORD}`);
    const bot = chat.caller().must(`0|ann123|${APP_PASSWORD}`);

    expect(bot.ask(ANN)).toBe('code-needed');
    expect(bot.ask(`pass|${LOGIN_CODE}`)).toBe('only-logs-in');
  });

  it('IRC with a password does not take the device of an app password', () => {
    const chat = new GuardedChat();
    chat.enrol().must(`app|irssi|${APP_PASSWORD}`);
    const [irssi, thief] = [chat.caller('irc').must(`attach|ann123|pc|${APP_PASSWORD}`), chat.caller('irc')];

    expect(thief.ask('attach|ann123|pc|secret')).toBe('code-needed');
    expect(thief.reply).toContain('app password');
    expect([irssi.isLoggedIn, thief.isLoggedIn]).toEqual([true, false]);
  });

  it('IRC with a password does not take it after a single sign-on has expired either', () => {
    const chat = new GuardedChat();
    chat.enrol().must(`otp|${chat.code()}|vouch|ann|new`, `app|irssi|${APP_PASSWORD}`);
    chat.caller('irc').must(`attach|ann123|pc|${APP_PASSWORD}`);
    chat.wait(31 * DAY_MS);
    chat.caller();

    const thief = chat.caller('irc');
    expect([thief.ask('attach|ann123|pc|secret'), thief.isLoggedIn]).toEqual(['rests', false]);
  });
});

const SIGN_UPS: readonly WayIn[] = [
  ['signing up', 'create', () => '1|ben|secret'],
  ['an invitation', 'register', (chat, own) => invited(chat, own, 'ben')],
];

describe('without a required factor', () => {
  it.each([...BY_PASSWORD, ...SIGN_UPS])('%s permits only enrolling', async (_name, _kind, prepare) => {
    const chat = new GuardedChat();
    const line = await prepare(chat, chat.caller().must(ANN));
    chat.set('secondFactor', 'all');
    const caller = chat.caller();

    expect(caller.ask(line)).toBe('must-enrol');
    expect(caller.ask(`otp|${chat.code()}|${line}`)).toMatch(/must-enrol|invalid/);
    expect(caller.ask(`unenrol|${chat.code()}|${line}`)).toMatch(/must-enrol|invalid/);
    expect(caller.ask(`enrol|${SEED}|000000|${line}`)).toBe('wrong-code');
    expect(caller.isLoggedIn).toBe(false);

    expect(caller.must(`enrol|${SEED}|${chat.code()}|${line}`, 'people').reply).toContain(
      'factor=on;factor-required=yes',
    );
  });

  it('a sign-on that an operator has unlinked ends', () => {
    const chat = new GuardedChat();
    const own = chat.caller().must('vouch|ann|new');
    chat.operate({ kind: 'unlink-sso', name: 'ann', all: false });
    chat.set('secondFactor', 'all');
    expect(own.isLoggedIn).toBe(false);
  });

  it('a single sign-on works, and so do the tabs and the push that it had opened', () => {
    const chat = new GuardedChat();
    chat.caller().must('vouch|ann|new', `pass|${LOGIN_CODE}`);
    const tab = chat.caller().must(`enter|ann123|${LOGIN_CODE}`, pushLine('pc'));
    chat.set('secondFactor', 'all');

    expect([tab.isLoggedIn, chat.pushesTo('pc')]).toEqual([true, true]);
    expect([chat.attempt('vouch|ann|new'), chat.attempt('vouch|ben|new')]).toEqual(['ok', 'ok']);
  });
});

it.each([
  ['needs-password', (chat: GuardedChat) => chat.set('secondFactor', 'all')],
  ['sso-only', (chat: GuardedChat) => chat.operate({ kind: 'require-sso', required: 'all' })],
])('an account without a password gets %s, also where it needed no login', (reason, requireIt) => {
  const chat = new GuardedChat();
  chat.caller().must('1|ben', `app|bot|${APP_PASSWORD}`);
  requireIt(chat);
  chat.caller().must(`0|ben123|${APP_PASSWORD}`, '4|ben123');

  for (const line of ['0|ben123', '4|ben123', '5|ben123', '1|cleo'])
    expect(chat.attempt(line), line).toBe(reason);
  expect(chat.attempt(`enrol|${SEED}|${chat.code()}|0|ben123`)).toBe('needs-password');
  expect(chat.attempt('link|ben|new|ben123|any')).toBe('needs-password');
});

describe('sso require all', () => {
  const OUTCOMES: Record<string, string> = {
    login: 'must-link',
    'renew-password': 'sso-only',
    create: 'sso-only',
    register: 'sso-only',
  };

  it.each([...WITH_CODE, ...SIGN_UPS, ...EXCEPTIONS.slice(0, 2)])(
    'decides %s of an unlinked account',
    async (_name, kind, prepare) => {
      const chat = new GuardedChat();
      const line = await prepare(chat, chat.caller().must(ANN));
      chat.operate({ kind: 'require-sso', required: 'all' });
      expect(chat.attempt(line)).toBe(OUTCOMES[kind] ?? 'ok');
    },
  );

  it('links only with the right password, only once, and only an identity that has no account', () => {
    const chat = new GuardedChat();
    chat.caller().must(ANN, `app|bot|${APP_PASSWORD}`);
    chat.caller().must('vouch|ben|new');
    chat.operate({ kind: 'require-sso', required: 'all' });

    expect(chat.attempt('link|anna|new|ann123|wrong')).toBe('not-found');
    expect(chat.attempt(`link|anna|new|ann123|${APP_PASSWORD}`)).toBe('not-found');
    expect(chat.attempt('link|ben|new|ann123|secret')).toBe('other-login');
    chat.caller().must('link|anna|old|ann123|secret');

    expect(chat.caller().must('vouch|anna|new').reply).toMatch(/\bann\b/);
    expect([chat.attempt('link|eve|new|ann123|secret'), chat.attempt(ANN)]).toEqual([
      'sso-required',
      'sso-required',
    ]);
  });

  it('has no effect while single sign-on is off', () => {
    const chat = new GuardedChat();
    chat.operate({ kind: 'require-sso', required: 'all' });
    chat.base.turnOnSso('off');
    expect(chat.attempt(ANN)).toBe('ok');
  });
});
