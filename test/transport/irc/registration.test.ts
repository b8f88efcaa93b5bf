/*
 * Registration is IRC's handshake: NICK, USER, and a login with PASS or SASL.
 *
 * IRC reply numbers: 001 welcome. Numbers from 400 to 599 are errors. The 900s are SASL results.
 */

import { expect, test } from 'vitest';
import { PipeHarness } from '../pipe/pipe-harness.ts';
import { SimulatedIrcClient } from './simulated-irc-client.ts';

const SASL_CREDENTIALS = Buffer.from('\0ann\0secret').toString('base64');

function chatWithAnn(): PipeHarness {
  const harness = new PipeHarness();
  harness.connect().send('1|ann|secret', 'bye');
  return harness;
}

/** Simulates two seconds. */
function settle(harness: PipeHarness, client: SimulatedIrcClient): void {
  for (let turns = 0; turns < 20; turns += 1) {
    harness.advance(100);
    client.turn();
  }
}

/** Returns all permutations of the lines. */
const permutations = (lines: readonly string[]): readonly (readonly string[])[] =>
  lines.length < 2
    ? [lines]
    : lines.flatMap((line, index) =>
        permutations(lines.toSpliced(index, 1)).map((others) => [line, ...others]),
      );

/** The steps of a registration. `a login` is a placeholder for the lines of one of the `LOGIN_METHODS`. */
const IN_ANY_ORDER = ['NICK ann', 'USER ann 0 * :Ann', 'a login'];
const LOGIN_METHODS = {
  'SASL, as irssi sends it': [
    'CAP LS 302',
    'CAP REQ :sasl',
    'AUTHENTICATE PLAIN',
    `AUTHENTICATE ${SASL_CREDENTIALS}`,
    'CAP END',
  ],
  'a server password': ['PASS secret'],
  'a server password with the name': ['PASS ann@phone:secret'],
} as const;

test.each(Object.keys(LOGIN_METHODS) as (keyof typeof LOGIN_METHODS)[])(
  'login with %s works before or after NICK and USER',
  (method) => {
    for (const order of permutations(IN_ANY_ORDER)) {
      // PASS has no effect once NICK and USER have completed the registration.
      if (method !== 'SASL, as irssi sends it' && order[2] === 'a login') continue;
      const harness = chatWithAnn();
      const client = new SimulatedIrcClient(harness);
      for (const line of order) {
        client.send(...(line === 'a login' ? LOGIN_METHODS[method] : [line]));
        // Some clients wait for each reply.
        settle(harness, client);
      }
      expect(client.received, order.join(', ')).toMatch(/ 001 ann :Welcome to Conclave, ann\r\n/);
      expect(client.received.match(/ 001 /g)).toHaveLength(1);
      expect(client.received).not.toMatch(/ (432|46\d|90[4-7]) |ERROR/); // 432: invalid nick
    }
  },
);

test('SASL login accepts any nick, and welcomes the client under its account name', () => {
  for (const nick of ['ann|away', 'ann_', '[ann]', 'ännchen']) {
    const harness = chatWithAnn();
    const client = new SimulatedIrcClient(harness);
    client.send(
      'CAP REQ :sasl',
      `NICK ${nick}`,
      'USER a 0 * :a',
      'AUTHENTICATE PLAIN',
      `AUTHENTICATE ${SASL_CREDENTIALS}`,
      'CAP END',
    );
    settle(harness, client);
    expect(client.received).toMatch(/ 001 ann :Welcome/);
    // The replies from 430 to 439 reject a nick.
    expect(client.received).not.toMatch(/ 43\d /);
  }
});

test('a starting node delays logins until it has caught up, instead of rejecting them', () => {
  for (const login of [
    ['PASS secret'],
    ['CAP REQ :sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${SASL_CREDENTIALS}`, 'CAP END'],
  ]) {
    const harness = new PipeHarness();
    const client = new SimulatedIrcClient(harness);
    client.isCurrent = false;
    client.send(...login, 'NICK ann', 'USER ann 0 * :ann');
    settle(harness, client);
    expect(client.received).not.toMatch(/ERROR| (433|464|90\d) /); // 433: nick in use, 464: wrong password

    // The node catches up, and learns of the account.
    harness.connect().send('1|ann|secret', 'bye');
    client.isCurrent = true;
    settle(harness, client);
    expect(client.received).toMatch(/ 001 ann :/);
  }
});

test('a node that never catches up closes the connection without blaming the password', () => {
  const harness = chatWithAnn();
  const client = new SimulatedIrcClient(harness);
  client.isCurrent = false;
  client.logIn('ann');
  for (let seconds = 0; seconds < 30; seconds += 1) {
    harness.advance(1_000);
    client.turn();
  }
  expect(client.received).toMatch(/ERROR :Closing link: this node is still starting/);
  expect(client.received).not.toMatch(/ (464|904) /); // 464: wrong password, 904: SASL failed
});

test.each(['NickServ', 'CHANSERV', 'memoserv', 'SaslServ', 'Q', 'x', 'Global', 'ALIS'])(
  'messages to the service name %s never reach an account of that name',
  (name) => {
    const harness = chatWithAnn();

    const remoteUser = harness.n1.connect({ reach: 'network' });
    expect(remoteUser.send(`1|${name}|secret`).join()).toContain(`the name ${name} is reserved`);

    // An operator can create a reserved name, and earlier releases allowed it for all.
    const addAccount = { kind: 'add', name, passwordHash: 'hash of secret', forMs: 1_000_000 } as const;
    harness.n1.service.nodeCommands.operate('operator', addAccount, () => undefined);
    harness.settle();
    // The operator's password is valid once, and the last field of the login replaces it.
    const owner = harness.connect();
    expect(owner.send(`0|${name}123|secret|a-chosen-one`).join()).toContain('is now logged in');

    // ann sends her password to that name, as she would to a service on another network.
    const client = new SimulatedIrcClient(harness);
    client.send('PASS secret', 'NICK ann', 'USER ann 0 * :ann');
    settle(harness, client);
    client.send(
      `PRIVMSG ${name} :IDENTIFY secret`,
      `NOTICE ${name.toLowerCase()} :secret`,
      `PRIVMSG ${name}123 :secret`,
    );
    settle(harness, client);

    const isBuiltIn = ['NickServ', 'CHANSERV'].includes(name);
    const answer = isBuiltIn ? ` NOTICE ann :` : ` 401 ann ${name} :No such service`; // 401: no such nick
    expect(client.received).toMatch(new RegExp(answer));
    // The account with the service's name has received none of the passwords.
    expect(owner.read()).toEqual([]);
  },
);
