/* Whether the messages in an unconfirmed reply to `4` return to the mailbox, in the chat and in its model. */

import { expect, it } from 'vitest';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import { NEWEST, VERSION_WITH } from '../../src/chat/version-table.ts';
import { ModelChecker } from './conversations/model-checker.ts';
import { Chat, collect, create, hello, login, logout, send, textsOf } from './harness.ts';

const [ANN, BOB, READ] = [login('ann123'), login('bob123'), collect('ann123')];
const DEVICE = { ...hello('d'), kind: 'hello-device' } as CommandBody;

it.each<[string, CommandBody[], CommandBody[], number?]>([
  ['return at a plain login', [ANN, READ], [ANN]],
  ["return at a program's login", [ANN, READ], [hello('p'), ANN]],
  [
    'return at a logout from elsewhere',
    [ANN, READ],
    [DEVICE, ANN, { kind: 'sign-out', whom: 'others', clients: [] }],
  ],
  ["stay at a device's login", [ANN, READ], [DEVICE, ANN]],
  ['stay with a reader that switches accounts', [ANN, READ, BOB], [ANN]],
  ['stay with a reader that sends hello', [ANN, READ, hello('c'), ANN], [ANN]],
  ["stay if they are another account's", [BOB, READ], [BOB]],
  ['stay with a client, which would get them twice', [hello('c'), READ, ANN], [ANN]],
  ['stay before version 12', [ANN, READ], [ANN], VERSION_WITH.returnedReads - 1],
])('messages in an unconfirmed reply to 4 %s', (title, reader, successor, version = NEWEST) => {
  const chat = new Chat({}, { version });
  const checker = new ModelChecker(chat, {});
  checker.model.upgradeTo(version);

  // Each list of commands has its own connection. Those after a `hello` are numbered.
  for (const bodies of [
    [create('ann'), create('bob'), send('ann', 'old')],
    reader,
    [...successor, logout],
    [READ, logout],
  ]) {
    const connection = chat.connect();
    const helloAt = bodies.findIndex(({ kind }) => kind.startsWith('hello'));
    for (const [at, body] of bodies.entries()) {
      const isNumbered = helloAt !== -1 && at > helloAt && body !== logout;
      checker.apply({ kind: 'command', connection, number: isNumbered ? at : null, body });
    }
  }
  expect(textsOf(chat.do(chat.connect(), READ))).toEqual(title.startsWith('return') ? ['old'] : []);
});
