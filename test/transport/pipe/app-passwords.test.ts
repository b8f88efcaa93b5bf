/*
 * An app password lets one client program log in to an account, but not manage it.
 *
 * `app|NAME|CODE` creates one, `apps` lists them, and `unapp|NAME` revokes one. `pass|…` would create a login
 * code.
 *
 * IRC reply numbers: 001 welcome.
 */

import { expect, test } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { SimulatedIrcClient } from '../irc/simulated-irc-client.ts';
import { PipeHarness } from './pipe-harness.ts';

const APP_PASSWORD = 'a-code-that-nobody-can-guess';
const LOGGED_IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';

/** Creates ann with an app password for irssi. Checks of ordinary passwords then stay pending. */
function chatWithAppPassword(): PipeHarness {
  const chat = new PipeHarness({ freeGuesses: Infinity }, {}, RULES);
  const ann = chat.connect();
  ann.send('1|ann|secret');
  expect(ann.send(`app|irssi|${APP_PASSWORD}`)).toEqual([
    '[irssi may log in with this code as its password, and do nothing else to your account]',
  ]);
  for (const node of chat.nodes) node.passwords = 'by-hand';
  return chat;
}

test('an app password logs in at once while 100 password checks are queued', () => {
  const chat = chatWithAppPassword();
  for (let i = 0; i < 100; i += 1) chat.n1.connect().sendRaw('0|ann123|wrong\n');
  expect(chat.connect().send(`0|ann123|${APP_PASSWORD}`)).toEqual([LOGGED_IN]);

  // It also logs in at once over IRC, on either node, and in each way of sending a password.
  for (const node of chat.nodes) {
    const sasl = Buffer.from(`\0ann\0${APP_PASSWORD}`).toString('base64');
    const credentials = [
      [`PASS ${APP_PASSWORD}`],
      [`PASS ann@phone:${APP_PASSWORD}`],
      ['CAP REQ sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${sasl}`, 'CAP END'],
    ];
    for (const loginLines of credentials) {
      const client = new SimulatedIrcClient(chat, node);
      client.send(...loginLines, 'NICK ann', 'USER ann 0 * ann');
      for (let turns = 0; turns < 10; turns += 1) client.turn();
      expect(client.received, loginLines.join()).toMatch(/ 001 ann :/);
    }
  }
});

test('a wrong app password is checked like an ordinary password', () => {
  const chat = chatWithAppPassword();
  const client = chat.connect();
  expect(client.send(`0|ann123|${APP_PASSWORD}x`)).toEqual([]);
  expect(chat.n1.output.passwords).toHaveLength(1);

  chat.n1.answerPasswords();
  chat.settle();
  expect(client.read()).toEqual([WRONG]);
});

test('an app password login cannot manage the account, and ends when the password is revoked', () => {
  const chat = chatWithAppPassword();
  const [irssi, ann] = [chat.connect(), chat.connect()];
  irssi.send(`0|ann123|${APP_PASSWORD}`);

  // irssi may not create a login code, create or revoke an app password, delete the account, or change its
  // password.
  const denied = '[an app password only logs in: do this where you are logged in yourself, and not as irssi]';
  expect(irssi.send('pass|0123456789abcdef', `app|mine|${APP_PASSWORD}2`, 'unapp|irssi', '5|ann123')).toEqual(
    Array.from({ length: 4 }, () => denied),
  );
  for (const node of chat.nodes) node.passwords = 'at-once';
  expect(irssi.send('password|secret|another')).toEqual([denied]);

  // A login with the real password sees that the app passwords are unchanged.
  expect(ann.send('0|ann123|secret', 'apps')).toEqual([
    LOGGED_IN,
    '[irssi, since 2026-01-31 12:00]',
    '[1 app password]',
  ]);

  // ann revokes the app password from her phone, while irssi is logged in with it.
  const phone = chat.connect();
  phone.send(`hello|${'phone'.padEnd(22, 'x')}|1|device`, '#1|0|ann123|secret');
  irssi.read();
  irssi.send(`0|ann123|${APP_PASSWORD}`);
  expect(phone.send('#2|unapp|irssi')[0]).toContain('|ok|');
  expect(irssi.read(), 'the reason names the app password').toEqual([
    'You have been logged out: the password for irssi has ended',
  ]);
  expect(chat.connect().send(`0|ann123|${APP_PASSWORD}`)).toEqual([WRONG]);
});

test('an IRC client is disconnected with the reason when its app password is revoked', () => {
  const chat = chatWithAppPassword();
  const client = new SimulatedIrcClient(chat, chat.n1);
  client.send(`PASS ${APP_PASSWORD}`, 'NICK ann', 'USER ann 0 * ann');
  for (let turns = 0; turns < 10; turns += 1) client.turn();

  for (const node of chat.nodes) node.passwords = 'at-once';
  chat.connect().send('0|ann123|secret', 'unapp|irssi');
  for (let turns = 0; turns < 10; turns += 1) client.turn();
  expect(client.received).toMatch(/ERROR .*this app password was revoked/);
});

test.each([
  ['app|irssi|short', 'app takes the name of a program, and a code'],
  ['app||0123456789abcdef', 'app takes the name of a program, and a code'],
  ['app|irssi', 'app takes the name of a program, and a code'],
  ['app|irssi|0123456789 abcdef', 'app takes the name of a program, and a code'],
  [`app|${'x'.repeat(65)}|0123456789abcdef`, 'name is longer than 64 characters'],
])('%s is rejected with an explanation', (line, reason) => {
  const chat = chatWithAppPassword();
  const [answer] = chat.createUser('bob').send(line);
  expect(answer).toContain(reason);
});
