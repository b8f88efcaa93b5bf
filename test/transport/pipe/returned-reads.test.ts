/* What becomes of the messages in an unconfirmed reply to `4`, when the reader's login ends. */

import { expect, it } from 'vitest';
import { RULES } from '../../../src/chat/versions.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { PipeHarness } from './pipe-harness.ts';

const hello = (letter: string): string => `hello|${letter.repeat(22)}|1`;
const LOG_IN = '0|ann123';
const READ = '4|ann123';
const DEVICE = [`${hello('b')}|device`, `#1|${LOG_IN}`];
const BEFORE = RULES.slice(0, VERSION_WITH.returnedReads - 1);

it.each([
  ['return at a plain login', [LOG_IN, READ], [LOG_IN, READ], 1],
  ["return at a program's login", [LOG_IN, READ], [hello('b'), `#1|${LOG_IN}`], 1],
  ['return at a logout from elsewhere', [LOG_IN, READ], [...DEVICE, '#2|sign-out|others', `#3|${READ}`], 2],
  ['reach a device, whose login ends no other', [LOG_IN, READ], DEVICE, 1],
  ["stay if they are another account's", ['0|bob123', READ], ['0|bob123', READ], 0],
  ['stay with a client', [hello('a'), `#1|${READ}`, `#2|${LOG_IN}`], [LOG_IN, READ], 0],
  ['stay before version 12', [LOG_IN, READ], [LOG_IN, READ], 0, BEFORE],
])('messages in an unconfirmed reply to 4 %s', (_, reader, successor, copies, rules = NEXT_RULES) => {
  const chat = new PipeHarness({}, {}, rules);
  chat.connect().send('1|ann', '1|bob', '3|ann|old', 'bye');
  const first = chat.n2.connect();
  chat.unreachable.add(first.socket);
  first.send(...reader);
  chat.advance(600);

  const second = chat.connect();
  const early = second.send(...successor);
  chat.advance(600);
  expect([...early, ...second.read()].filter((line) => line.endsWith('old'))).toHaveLength(copies);
});
