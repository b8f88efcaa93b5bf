/*
 * `Conversations` is the terminal client's record of the open conversation (`currentName`), the unread ones,
 * and the messages on the screen. A direct conversation is named after the other user. The last argument of
 * most methods is the user's own name.
 */

import { describe, expect, it } from 'vitest';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import { formatLocalTime } from '../../../src/client/terminal/format.ts';
import { PasteSplitter } from '../../../src/client/terminal/keyboard.ts';
import { Conversations } from '../../../src/client/terminal/conversations.ts';

const line = (id: number, conversation: string, from = 'bert'): ConversationLine => ({
  id,
  conversation,
  from,
  time: '2026-01-01T12:05:00.000Z',
  kind: 'text',
  about: 0,
  text: 'hi',
});

describe('Conversations.prompt', () => {
  it('shows the user, the open conversation and the conversations with unread messages', () => {
    const conversations = new Conversations();

    // The arguments are the user's name and the terminal's width.
    expect(conversations.prompt(null, 80)).toBe('> ');
    expect(conversations.prompt('anna', 80)).toBe('anna> ');

    conversations.currentName = '#lobby';
    expect(conversations.recordIncoming(line(1, '#Lobby'), 'anna')).toBe('here');
    for (const id of [2, 3]) conversations.recordIncoming(line(id, 'bert'), 'anna');
    conversations.recordIncoming(line(4, '#tea'), 'anna');
    conversations.recordIncoming(line(5, 'bert', 'anna'), 'anna');
    expect(conversations.prompt('anna', 80)).toBe('anna → #lobby (unread: bert, #tea)> ');

    // A narrow terminal shows only the number of unread conversations.
    expect(conversations.prompt('anna', 40)).toBe('anna → #lobby (2)> ');

    conversations.clearUnread('Bert');
    conversations.clearUnread('#tea');
    expect(conversations.prompt('anna', 80)).toBe('anna → #lobby> ');
  });
});

describe('Conversations with shown messages', () => {
  // The user is "me". The open room #tea shows message 1 from ann, 2 from bert and 3 from the user, and then
  // eve's join. Message 4 is in #den. All have the same time.
  const conversations = new Conversations();
  conversations.currentName = '#tea';
  for (const shown of [line(1, '#tea', 'ann'), line(2, '#tea'), line(3, '#tea', 'me'), line(4, '#den')])
    conversations.recordShown(shown);
  conversations.recordShown({ ...line(5, '#tea', 'eve'), kind: 'joined' });

  it('finds a message by ID, author or time, or the last one in the open conversation', () => {
    const time = formatLocalTime(line(1, '#tea').time);
    const find = (word: string | null, by: 'anybody' | 'others' = 'others') =>
      conversations.find(word, by, 'Me');

    // Without a word, it finds the last message of the others, or of anybody.
    expect([find(null), find(null, 'anybody'), find('Ann'), find('@bert:'), find('me'), find('4')]).toEqual([
      2, 3, 1, 2, 3, 4,
    ]);
    expect(find(time.split(' ').at(-1) ?? '')).toBe(3);

    // A join is no message, and 7 was never shown.
    expect([find('eve'), find('7'), find('')]).toEqual([undefined, undefined, undefined]);
  });

  it("detects mentions of the user and replies to the user's messages", () => {
    const addressesUser = (overrides: Partial<ConversationLine>) =>
      conversations.addressesUser({ ...line(9, '#tea'), ...overrides }, 'me');
    expect([
      addressesUser({ text: 'hi @Me' }),
      addressesUser({ text: '@all: tea' }),
      addressesUser({ about: 3 }),
    ]).toEqual([true, true, true]);
    expect([
      addressesUser({}),
      addressesUser({ about: 1 }),
      addressesUser({ text: '@me', from: 'me' }),
      addressesUser({ text: '@meg' }),
    ]).toEqual([false, false, false, false]);
  });

  it("reports each new reaction once, except the user's own", () => {
    const thumbs = (...by: readonly string[]) => [{ emoji: '👍', count: by.length, by }];
    expect(conversations.updateReactions(1, thumbs('me', 'ann'), 'me')).toEqual(['ann 👍']);
    expect(conversations.updateReactions(1, thumbs('me', 'ann', 'bert'), 'me')).toEqual(['bert 👍']);
    expect(conversations.updateReactions(1, thumbs('ann', 'bert'), 'me')).toEqual([]);
  });
});

it('does not list a muted conversation as unread', () => {
  const conversations = new Conversations();
  conversations.setMuted(['#Noise']);
  conversations.recordIncoming(line(1, '#noise'), 'anna');
  expect(conversations.prompt('anna', 80)).toBe('anna> ');
});

describe('PasteSplitter', () => {
  it('separates keys from pasted text however the input is split into chunks', () => {
    // A terminal wraps pasted text in ESC[200~ and ESC[201~. ESC[A is the up arrow.
    const typed = 'a\u001b[200~one\r\ntwo\t\u001b[201~b\u001b[A';
    for (let size = 1; size <= typed.length; size++) {
      const keys = new PasteSplitter();
      const chunks = typed.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];
      const inputs = chunks.flatMap((chunk) => keys.take(chunk));
      const pasted = inputs.flatMap((input) => (input.kind === 'paste' ? [input.text] : []));
      const pressed = inputs.map((input) => (input.kind === 'keys' ? input.keys : '')).join('');
      expect([pasted, pressed]).toEqual([['one\ntwo\t'], 'ab\u001b[A']);
    }
  });
});

it('forgets the text of messages that an operator purged from a room', () => {
  const conversations = new Conversations();
  conversations.currentName = '#tea';
  for (const shown of [line(1, '#tea', 'eve'), line(2, '#tea'), line(3, '#den', 'eve')])
    conversations.recordShown(shown);
  // A `clearing` line announces a purge, with the author and the range of message IDs.
  const text = 'removed what eve wrote from 1 to 3';
  conversations.recordShown({ ...line(4, '#tea', 'an operator'), kind: 'clearing', text });

  // Message 2 is bert's, and 3 is in another room.
  expect([1, 2, 3].map((id) => conversations.textOf(id))).toEqual([undefined, 'hi', 'hi']);
});
