import { expect, test } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { IrcMachine } from '../irc/irc-machine.ts';
import { PipeHarness } from './pipe-harness.ts';

const CODE = 'a-code-that-nobody-can-guess';
const LOGGED_IN = 'user : ann is now logged in';
const WRONG =
  'user with ID : ann123 is not recognized in the system, please try a different name or create a new one';

/** Ann has made a password for irssi. From here on usual passwords are not answered. */
function chatOfAnn(): PipeHarness {
  const chat = new PipeHarness({ freeGuesses: Infinity }, {}, RULES);
  const ann = chat.connect();
  ann.says('1|ann|secret');
  expect(ann.says(`app|irssi|${CODE}`)).toEqual([
    '[irssi may log in with this code as its password, and do nothing else to your account]',
  ]);
  for (const node of chat.nodes) node.passwords = 'by-hand';
  return chat;
}

test('a program with an app password is logged in at once, while a hundred others wait for theirs', () => {
  const chat = chatOfAnn();
  for (let i = 0; i < 100; i += 1) chat.n1.connect().sends('0|ann123|wrong\n');
  expect(chat.connect().says(`0|ann123|${CODE}`)).toEqual([LOGGED_IN]);
  for (const node of chat.nodes) {
    const sasl = Buffer.from(`\0ann\0${CODE}`).toString('base64');
    const credentials = [
      [`PASS ${CODE}`],
      [`PASS ann@phone:${CODE}`],
      ['CAP REQ sasl', 'AUTHENTICATE PLAIN', `AUTHENTICATE ${sasl}`, 'CAP END'],
    ];
    for (const way of credentials) {
      const client = new IrcMachine(chat, node);
      client.says(...way, 'NICK ann', 'USER ann 0 * ann');
      for (let turns = 0; turns < 10; turns += 1) client.turn();
      expect(client.heard, way.join()).toMatch(/ 001 ann :/);
    }
  }
});

test('what looks like one and is none is checked as any other password', () => {
  const chat = chatOfAnn();
  const stranger = chat.connect();
  expect(stranger.says(`0|ann123|${CODE}x`)).toEqual([]);
  expect(chat.n1.output.passwords).toHaveLength(1);
  chat.n1.answerPasswords();
  chat.settle();
  expect(stranger.read()).toEqual([WRONG]);
});

test('its program is told what it may not do, and is logged out when it ends', () => {
  const chat = chatOfAnn();
  const [irssi, ann] = [chat.connect(), chat.connect()];
  irssi.says(`0|ann123|${CODE}`);
  const denied = '[an app password only logs in: do this where you are logged in yourself, and not as irssi]';
  expect(irssi.says('pass|0123456789abcdef', `app|mine|${CODE}2`, 'unapp|irssi', '5|ann123')).toEqual(
    Array.from({ length: 4 }, () => denied),
  );
  for (const node of chat.nodes) node.passwords = 'at-once';
  expect(irssi.says('password|secret|another')).toEqual([denied]);
  expect(ann.says('0|ann123|secret', 'apps')).toEqual([
    LOGGED_IN,
    '[irssi, since 2026-01-31 12:00]',
    '[1 app password]',
  ]);
  const phone = chat.connect();
  phone.says(`hello|${'phone'.padEnd(22, 'x')}|1|device`, '#1|0|ann123|secret');
  irssi.read();
  irssi.says(`0|ann123|${CODE}`);
  expect(phone.says('#2|unapp|irssi')[0]).toContain('|ok|');
  expect(irssi.read(), 'nobody changed the password of ann').toEqual([
    'You have been logged out: the password for irssi has ended',
  ]);
  expect(chat.connect().says(`0|ann123|${CODE}`)).toEqual([WRONG]);
});

test('its owner reads why a program with IRC is logged out', () => {
  const chat = chatOfAnn();
  const client = new IrcMachine(chat, chat.n1);
  client.says(`PASS ${CODE}`, 'NICK ann', 'USER ann 0 * ann');
  for (let turns = 0; turns < 10; turns += 1) client.turn();
  for (const node of chat.nodes) node.passwords = 'at-once';
  chat.connect().says('0|ann123|secret', 'unapp|irssi');
  for (let turns = 0; turns < 10; turns += 1) client.turn();
  expect(client.heard).toMatch(/ERROR .*this app password was revoked/);
});

test.each([
  ['app|irssi|short', 'app takes the name of a program, and a code'],
  ['app||0123456789abcdef', 'app takes the name of a program, and a code'],
  ['app|irssi', 'app takes the name of a program, and a code'],
  ['app|irssi|0123456789 abcdef', 'app takes the name of a program, and a code'],
  [`app|${'x'.repeat(65)}|0123456789abcdef`, 'name is longer than 64 characters'],
])('%s is refused with what would be right', (line, why) => {
  const chat = chatOfAnn();
  const [answer] = chat.person('bob').says(line);
  expect(answer).toContain(why);
});

test('nobody can make one before the cluster goes by the rules that know them', () => {
  const chat = new PipeHarness({}, {}, RULES.slice(0, 4));
  const ann = chat.person('ann');
  for (const line of [`app|irssi|${CODE}`, 'apps', 'unapp|irssi'])
    expect(ann.says(line)[0]).toContain('is no command');
  expect(ann.says('help').join('\n')).not.toContain('app|');
});
