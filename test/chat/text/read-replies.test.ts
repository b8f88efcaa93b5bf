/*
 * Clients parse some of the server's reply texts. These tests give the parsers the server's real output.
 * `replyTo` needs a request, but any will do here, and the first of `collectedLines` is a heading.
 */

import { expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { collectedLines, replyTo } from '../../../src/chat/protocol/replies.ts';
import { messageInMailboxLine, nameInLogin } from '../../../src/chat/text/read-replies.ts';

it.each(['Ann', 'r2123', '1'])('nameInLogin extracts the name %s from sign-up and login replies', (name) => {
  for (const kind of ['created', 'logged-in'] as const)
    expect(nameInLogin(replyTo({ kind: 'help' }, { kind, name }).text)).toBe(name);
  expect(nameInLogin(replyTo({ kind: 'help' }, { kind: 'name-taken', name }).text)).toBeNull();
});

it('messageInMailboxLine extracts a message whose text looks like a mailbox line', () => {
  const message = { from: 'ann', text: 'bob sends: hi' };
  const [, line = ''] = collectedLines('zoe123', [{ ...message, id: messageId(1), wallTimeMs: 0 }]);
  expect(messageInMailboxLine(line)).toEqual(message);
});
