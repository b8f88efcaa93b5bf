import { expect, it } from 'vitest';
import {
  lineAddress,
  messageAddress,
  parseRoute,
  conversationAddress,
} from '../../../../src/web/chat/model/conversation.ts';

it.each(['ann', '#lobby', 'J.R_R-x', 'ann~17'])('the address of %s leads there', (talk) => {
  expect(parseRoute(conversationAddress(talk))).toEqual({ conversation: talk, line: null });
  expect(parseRoute(lineAddress(talk, 17))).toEqual({ conversation: talk, line: 17 });
});

it('a link to a message leads to it, wherever it was said', () => {
  const { hash } = new URL(messageAddress(17), 'http://localhost:8001');
  expect(parseRoute(hash)).toEqual({ conversation: null, line: 17 });
});

it.each([
  '',
  '#',
  '#invitation=w3nd-8kfa-m2xq',
  '#ann%7Csend%20this%20instead',
  '#ann%0A5%7Cann123',
  '#%E0%A4%A',
  `#${'a'.repeat(33)}`,
])('the address %j leads to the list of conversations', (hash) => {
  expect(parseRoute(hash)).toEqual({ conversation: null, line: null });
});

it.each([
  ['#%23B%C3%BCro', '#Büro'],
  ['##hut%20weekend', '#hut weekend'],
  ['#日本語', '日本語'],
  ['#%23a%7Cb', '#a|b'],
])('the address %j is a display name, and never a conversation', (hash, displayName) => {
  expect(parseRoute(hash)).toEqual({ conversation: null, line: null, displayName });
});
