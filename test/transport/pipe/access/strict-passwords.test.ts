/* Lists every way to set a password, and tries each with and without a secret. */

import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../../src/config/load-config.ts';
import { commonPasswords } from '../../../../src/node/common-passwords.ts';
import { pipeOptions } from '../../../../src/node/settings/settings.ts';
import { SEED } from '../../../support/authenticator.ts';
import { SimulatedIrcClient } from '../../irc/simulated-irc-client.ts';
import { ANN, GuardedChat } from './guarded-chat.ts';

const SECRET = { secretFile: 'cluster.secret.json' };

/** A chat of the team Acme Labs, whose nodes have these keys in their files. */
function chatWith(keys: object): GuardedChat {
  const nodes = [{ id: 'n1', peer: '127.0.0.1:1', client: '127.0.0.1:2', http: '127.0.0.1:3' }];
  const config = resolveConfig(JSON.stringify({ nodes, ...keys }), '/c.json');
  const { isStrict, openAccounts } = pipeOptions(config, 100, 1e9);

  const chat = new GuardedChat();
  chat.set('teamName', 'Acme Labs');
  for (const { service } of chat.base.harness.nodes) {
    Object.assign(service.context, { commonPasswords });
    Object.assign(service.context.options, { isStrict, openAccounts });
  }
  return chat;
}

/** Sends the lines from one connection on loopback, and returns the last reply. */
function pipe(chat: GuardedChat, ...lines: readonly string[]): string {
  const caller = chat.caller();
  for (const line of lines) caller.ask(line);
  return caller.reply;
}

function irc(
  chat: GuardedChat,
  temporaryAccounts: 'welcome' | 'refused',
  ...lines: readonly string[]
): string {
  const client = new SimulatedIrcClient(chat.base.harness);
  client.temporaryAccounts = temporaryAccounts;
  for (const line of lines) {
    client.send(line);
    for (let turns = 0; turns < 20; turns += 1) client.turn();
  }
  return client.received;
}

const greeting = (nick: string): readonly string[] => [`NICK ${nick}`, `USER ${nick} 0 * :${nick}`];

function invitation(chat: GuardedChat): string {
  chat.set('invitationsPerUser', 1);
  chat.caller().must(ANN, 'invitation|theInvitationOfAnn');
  return 'theInvitationOfAnn';
}

/** A way's name, its account, and a function that sets the password and returns the reply. */
type Way = readonly [string, string, (chat: GuardedChat, password: string) => string | Promise<string>];

const WAYS: readonly Way[] = [
  ['signing up', 'ben', (chat, it) => pipe(chat, `1|ben|${it}`)],
  ['signing up with a factor', 'ben', (chat, it) => pipe(chat, `enrol|${SEED}|${chat.code()}|1|ben|${it}`)],
  ['an invitation', 'ben', (chat, it) => pipe(chat, `register|${invitation(chat)}|ben|${it}`)],
  ['a change', 'ann', (chat, it) => pipe(chat, ANN, `password|secret|${it}`)],
  ["an open account's first password", 'ben', (chat, it) => pipe(chat, '1|ben', `password||${it}`)],
  ['a one-time password', 'ann', (chat, it) => (chat.reset(), pipe(chat, `0|ann123|once|${it}`))],
  ['an emailed link', 'ann', async (chat, it) => pipe(chat, `0|ann123|${await chat.emailedTicket()}|${it}`)],
  ["IRC's REGISTER", 'ben', (chat, it) => irc(chat, 'refused', 'CAP LS', 'NICK ben', `REGISTER * * ${it}`)],
  ["NickServ's REGISTER", 'ben', (chat, it) => irc(chat, 'refused', ...greeting('ben'), `NS REGISTER ${it}`)],
  [
    "a temporary account's REGISTER",
    'ben',
    (chat, it) => irc(chat, 'welcome', ...greeting('ben'), `NS REGISTER ${it}`),
  ],
  [
    "NickServ's SET PASSWORD",
    'ann',
    (chat, it) => irc(chat, 'refused', 'PASS secret', ...greeting('ann'), `NS SET PASSWORD secret ${it}`),
  ],
];

describe.each(WAYS)('%s', (_way, name, setPassword) => {
  /** The reply, and whether the account then has that password. */
  async function attempt(keys: object, password: string): Promise<readonly [string, boolean]> {
    // Two ways start from an account without a password.
    const chat = chatWith({ ...keys, openAccounts: 'everywhere' });
    const reply = await setPassword(chat, password);
    return [reply, chat.machine.credentialById(`${name}123`)?.passwordHash === `hash of ${password}`];
  }

  it.each([
    ['monkey', 'at least 8 characters'],
    ['Sunshine2024!', 'among the first that anybody tries'],
    [`${name}-2024!`, 'is your name'],
    ['AcmeLabs1!', 'the name of this chat'],
    ['Conclave2024', 'the name of this chat'],
  ])('refuses %s with a secret', async (password, reason) => {
    expect(await attempt(SECRET, password)).toEqual([expect.stringContaining(reason), false]);
  });

  it('sets a good password with a secret, and a weak one without', async () => {
    expect(await attempt(SECRET, 'plum-harbour-7')).toEqual([expect.any(String), true]);
    expect(await attempt({}, 'monkey')).toEqual([expect.any(String), true]);
  });
});

describe('a node with a secret', () => {
  it('leaves an existing weak password valid', () => {
    expect(chatWith(SECRET).attempt(ANN)).toBe('ok');
  });

  it('does not let a one-time password become the permanent one', () => {
    const chat = chatWith(SECRET);
    const once = 'k7mq-2vxt-9rhd';
    chat.operate({ kind: 'reset', name: 'ann', passwordHash: `hash of ${once}`, forMs: 1e9 });
    expect(chat.attempt(`0|ann123| ${once}|${once}`)).toBe('password-is-temporary');
  });

  it.each([
    [SECRET, 'password-common'],
    [{}, 'ok'],
  ])('with %j, answers a common app password with %s', (keys, outcome) => {
    const ann = chatWith(keys).caller().must(ANN, 'app|bot|Zk3-random-enough-71x');
    expect(ann.ask('app|irssi|abcdabcdabcdabcd')).toBe(outcome);
  });

  it.each([
    [{}, 'ok'],
    [SECRET, 'invalid'],
    [{ ...SECRET, strictPasswords: false }, 'invalid'],
    [{ ...SECRET, openAccounts: 'everywhere' }, 'ok'],
  ])('with %j, a sign-up without a password on loopback is %s', (keys, outcome) => {
    for (const line of ['1|ben', '1|ben|']) expect(chatWith(keys).attempt(line)).toBe(outcome);
  });
});
