/* IRC logins under a second factor, `sso require all` and `loginDays`. ann has the password `secret`. */

import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { AccessViews } from '../../../src/chat/views/access-views.ts';
import { SEED, codeAt } from '../../support/authenticator.ts';
import { APP_PASSWORD, AdministeredChat } from '../pipe/administered-chat.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

let chat: AdministeredChat;

beforeEach(() => {
  chat = new AdministeredChat(['ann', 'ben']);
});

const greeting = (nick: string): readonly string[] => [`NICK ${nick}`, `USER ${nick} 0 * :${nick}`];

/** Sends the lines, lets the node finish its work, and returns all that the client has received. */
function exchange(client: SimulatedIrcClient, ...lines: readonly string[]): string {
  client.send(...lines);
  for (let turns = 0; turns < 20; turns += 1) client.turn();
  return client.received;
}

function connect(
  lines: readonly string[],
  temporaryAccounts: 'welcome' | 'refused' = 'refused',
): SimulatedIrcClient {
  const client = new SimulatedIrcClient(chat.harness);
  client.temporaryAccounts = temporaryAccounts;
  exchange(client, ...lines);
  return client;
}

/** The ways to log in as ann's device `phone`. */
const LOGINS = {
  PASS: (password: string) => connect([`PASS ann@phone:${password}`, ...greeting('ann')]),
  SASL: (password: string) =>
    connect([
      'CAP REQ sasl',
      ...greeting('ann'),
      'AUTHENTICATE PLAIN',
      `AUTHENTICATE ${btoa(`\0ann@phone\0${password}`)}`,
      'CAP END',
    ]),
  IDENTIFY: (password: string) => connect([...greeting('ann'), `NS IDENTIFY ann@phone ${password}`]),
};

const set = (name: string, value: unknown): void =>
  expect(chat.operate({ kind: 'settings', values: [{ name, value: JSON.stringify(value) }] })).toBe(
    'ordered',
  );

const createAppPassword = (): string => chat.type('ann', `app|irssi|${APP_PASSWORD}`);

function enrol(): void {
  const code = codeAt(chat.harness.n1.service.context.clock.wallTimeMs());
  expect(chat.open('ann', `enrol|${SEED}|${code}|0|ann123|secret`)).toContain('logged in');
  createAppPassword();
}

const requireFactor = (): void => set('secondFactor', 'all');

function requireSso(): void {
  chat.turnOnSso();
  chat.operate({ kind: 'require-sso', required: 'all' });
}

describe.each([
  ['a second factor', enrol, /has a second factor.*app password/],
  ['a missing required factor', requireFactor, /needs a second factor.*app password/],
  ['sso require all', requireSso, /only links its account to Example.*app password/],
])('IRC login with %s', (_, restrict, advice) => {
  it.each(Object.entries(LOGINS))('by %s needs an app password, whose device stays connected', (_, logIn) => {
    createAppPassword();
    chat.type('ben', `app|bot|${APP_PASSWORD}`, `0|ben123|${APP_PASSWORD}`);
    restrict();

    const phone = logIn(APP_PASSWORD);
    const refused = logIn('secret');
    chat.type('ben', '3|ann|for your eyes');

    expect(exchange(refused)).toMatch(advice);
    expect(refused.received).not.toMatch(/for your eyes|otp\|/);
    expect(exchange(phone)).toContain('for your eyes');
    expect(phone.session.state).toBe('open');
  });
});

describe('refused IRC login', () => {
  beforeEach(enrol);

  it('closes the connection after PASS', () => {
    expect(LOGINS.PASS('secret').session.state).toBe('ended');
  });

  it('loses no message that a temporary account receives meanwhile', () => {
    const temporary = connect(greeting('zoe'), 'welcome');
    chat.harness.n1.passwords = 'by-hand';
    exchange(temporary, 'NS IDENTIFY ann secret');
    chat.type('ben', '3|zoe|meanwhile');
    exchange(temporary);

    chat.harness.n1.passwords = 'at-once';
    expect(exchange(temporary)).toMatch(/has a second factor.*meanwhile/s);
  });

  it('does not reveal the factor after a wrong password', () => {
    expect(LOGINS.PASS('wrong').received).toContain('Wrong name or password');
  });

  it.each([
    ['a client without a login', 'refused'],
    ['a temporary account', 'welcome'],
  ] as const)('gives %s nothing of a device that it has already taken', (_, temporaryAccounts) => {
    const refused = connect(greeting('zoe'), temporaryAccounts);
    LOGINS.PASS(APP_PASSWORD);
    chat.type('ben', '3|ann|for your eyes, before');

    // The node's own check passes if the requirement reaches the log just after it.
    const check = vi.spyOn(AccessViews.prototype, 'refusalOfPassword').mockReturnValue(null);
    onTestFinished(() => check.mockRestore());
    expect(exchange(refused, 'NS IDENTIFY ann@phone secret')).toContain('has a second factor');

    chat.type('ben', '3|ann|for your eyes, after');
    chat.open('eve', '1|eve|secret');
    expect(exchange(refused, 'NS IDENTIFY eve secret')).toContain('You are logged in as eve');
    chat.type('ben', '3|eve|hello', '3|ann|for your eyes, later');
    expect(exchange(refused)).toContain('hello');
    expect(refused.received).not.toContain('for your eyes');
  });
});

describe.each([
  ['a required factor', requireFactor, /second factor.*web page.*app password/],
  ['sso require all', requireSso, /sign in with Example.*app password/],
])('IRC sign-up under %s', (_, restrict, advice) => {
  it.each([
    ['with a temporary account', () => connect(greeting('zoe'), 'welcome')],
    ['by NickServ', () => connect([...greeting('zoe'), 'NS REGISTER secret'])],
    ['by REGISTER', () => connect(['CAP LS', ...greeting('zoe'), 'REGISTER * * secret'])],
  ])('%s is refused with advice', (_, signUp) => {
    restrict();
    expect(signUp().received).toMatch(advice);
    expect(chat.harness.cluster.machine.credentialById('zoe123')).toBeUndefined();
  });
});

describe('IRC logout', () => {
  it.each([enrol, requireFactor])('names app passwords after %o', (restrict) => {
    const phone = LOGINS.PASS('secret');
    restrict();
    expect(exchange(phone)).toMatch(/ERROR .*second factor.*app password/);
  });
});

describe('IRC with loginDays', () => {
  beforeEach(() => set('loginDays', 1));

  function passDeadline(): void {
    chat.harness.cluster.timeMs += 2 * DAY_MS;
    // A command brings the new time into the state, and the leader looks for old logins every 10 s.
    chat.open('ben');
    chat.harness.advance(11_000);
  }

  it.each([
    ['a login by password', () => LOGINS.PASS('secret')],
    ['a new account', () => connect([...greeting('zoe'), 'NS REGISTER secret'])],
  ])('keeps %s connected', (_, logIn) => {
    const client = logIn();
    passDeadline();
    expect(exchange(client, 'JOIN #den')).toMatch(/ JOIN :?#den/);
  });

  it.each([
    ['a temporary account', [], []],
    ['a temporary account that has registered', ['NS REGISTER secret'], ['PASS secret']],
  ])('disconnects %s, who can return at once', (_, commands, credentials) => {
    const first = connect([...greeting('zoe'), ...commands], 'welcome');
    chat.type('ben', '3|zoe|unread');
    passDeadline();
    expect(exchange(first)).toContain('the login has expired; connect again');

    const second = connect([...credentials, ...greeting('zoe')], 'welcome');
    expect(exchange(second, 'JOIN #den')).toMatch(/ JOIN :?#den/);
  });
});
