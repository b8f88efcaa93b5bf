/*
 * `parseRoute` reads the URL fragment of the chat page. It names a conversation, and optionally the ID of a
 * line (a message) in it.
 */

import { expect, it } from 'vitest';
import {
  lineAddress,
  messageAddress,
  parseRoute,
  conversationAddress,
} from '../../../../src/web/chat/model/conversation.ts';

it.each(['ann', '#lobby', 'J.R_R-x', 'ann~17', '#ann-ben-zoe~17', '#~17'])(
  'parseRoute reads back the address of the conversation %s, and of a line in it',
  (name) => {
    expect(parseRoute(conversationAddress(name))).toEqual({ conversation: name, line: null });
    expect(parseRoute(lineAddress(name, 17))).toEqual({ conversation: name, line: 17 });
  },
);

it.each([17, Number.MAX_SAFE_INTEGER])(
  'parseRoute reads the link to message %d as a line without a conversation',
  (line) => {
    const { hash } = new URL(messageAddress(line), 'http://localhost:8001');
    expect(parseRoute(hash)).toEqual({ conversation: null, line });
  },
);

it.each([
  '',
  '#',
  '#invitation=w3nd-8kfa-m2xq',
  // An encoded | or newline must not get into a command.
  '#ann%7Csend%20this%20instead',
  '#ann%0A5%7Cann123',
  '#%E0%A4%A',
  `#${'a'.repeat(33)}`,
])('parseRoute finds no conversation in %j', (hash) => {
  expect(parseRoute(hash)).toEqual({ conversation: null, line: null });
});

it.each([
  ['#%23B%C3%BCro', '#Büro'],
  ['##hut%20weekend', '#hut weekend'],
  ['#日本語', '日本語'],
  ['#%23a%7Cb', '#a|b'],
])('parseRoute reads %j as a display name, not as a conversation', (hash, displayName) => {
  expect(parseRoute(hash)).toEqual({ conversation: null, line: null, displayName });
});
