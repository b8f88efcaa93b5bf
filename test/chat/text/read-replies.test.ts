import { expect, it } from 'vitest';
import { messageId } from '../../../src/chat/ids.ts';
import { collectedLines, replyTo } from '../../../src/chat/protocol/replies.ts';
import { messageInMailboxLine, nameInLogin } from '../../../src/chat/text/read-replies.ts';

it.each(['Ann', 'r2123', '1'])(
  'the name %s is read back from the replies to a sign-up and a login',
  (name) => {
    for (const kind of ['created', 'logged-in'] as const)
      expect(nameInLogin(replyTo({ kind: 'help' }, { kind, name }).text)).toBe(name);
    expect(nameInLogin(replyTo({ kind: 'help' }, { kind: 'name-taken', name }).text)).toBeNull();
  },
);

it('a message is read back from a mailbox line, even if its text looks like one', () => {
  const message = { from: 'ann', text: 'bob sends: hi' };
  const [, line = ''] = collectedLines('zoe123', [{ ...message, id: messageId(1), wallTimeMs: 0 }]);
  expect(messageInMailboxLine(line)).toEqual(message);
});
