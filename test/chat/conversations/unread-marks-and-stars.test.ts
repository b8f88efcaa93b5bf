/*
 * Unread marks and stars.
 *
 * `unread|ID` marks a conversation as unread from that message on; `unreadFrom` is that ID, or 0 without a
 * mark. `read|CONVERSATION|ID` moves the read mark, and a trailing `|seen` means that the user opened the
 * conversation. `chatLine` formats a conversation's summary for a `program` or a `person`.
 */

import { describe, expect, it } from 'vitest';
import { chatLine } from '../../../src/chat/views/format-lines.ts';
import { blocking } from '../views/blocking-views.ts';
import { TypingUsers } from './typing-users.ts';

/**
 * In #den, bob writes "one", "two" and "three", and then ann writes. Returns the chat and the ID of "two".
 */
function denWithMessages(): readonly [TypingUsers, number] {
  const users = new TypingUsers('ann', 'bob', 'cleo');
  users.type('ann', 'create|#den');
  users.type('bob', 'join|#den');
  for (const text of ['one', 'two', 'three']) users.type('bob', `3|#den|${text}`);
  users.type('ann', '3|#den|thanks');
  const two = users.history('ann', '#den').find(({ text }) => text === 'two');
  return [users, two!.id];
}

const summaryOf = (users: TypingUsers, name: string, conversation: string) =>
  blocking(users.views).chatByName(users.account(name), conversation)!;
const lastLineId = (users: TypingUsers, name: string, conversation: string): number =>
  users.history(name, conversation).at(-1)!.id;

describe('marking a message as unread', () => {
  it("makes others' messages from there on unread, even before the user's own message", () => {
    const [users, twoId] = denWithMessages();
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });

    // The unread messages are bob's "two" and "three".
    expect(users.type('ann', `unread|${twoId}`)).toBe(`[#den is unread from message ${twoId} on]`);
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 2, unreadFrom: twoId });
    expect(chatLine(summaryOf(users, 'ann', '#den'), 'program')).toContain(`;marked=${twoId}`);

    // Two more from bob make four, although ann writes again. For bob, only her "later" is unread.
    users.typeAll('bob', '3|#den|four', '3|#den|@ann five');
    users.type('ann', '3|#den|later');
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 4, notifications: { mentions: 1 } });
    expect(summaryOf(users, 'bob', '#den')).toMatchObject({ unread: 1, unreadFrom: 0 });
  });

  it('survives a repeated read mark from another device, until a newer message is read', () => {
    const [users, twoId] = denWithMessages();
    const last = lastLineId(users, 'ann', '#den');
    users.typeAll('ann', `read|#den|${last}`, `unread|${twoId}`);

    // These read marks cover no message that ann had not read before, so "two" and "three" stay unread.
    for (const id of [twoId, last, 1_000_000]) users.type('ann', `read|#den|${id}`);
    expect(summaryOf(users, 'ann', '#den').unread).toBe(2);

    users.type('bob', '3|#den|four');
    expect(summaryOf(users, 'ann', '#den').unread).toBe(3);
    users.type('ann', `read|#den|${lastLineId(users, 'ann', '#den')}`);
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });

  it('is cleared when the user opens the conversation again', () => {
    const [users, twoId] = denWithMessages();
    users.typeAll(
      'ann',
      `read|#den|${lastLineId(users, 'ann', '#den')}`,
      `unread|${twoId}`,
      `read|#den|${twoId}|seen`,
    );
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });

  it('is separate for each side of a direct conversation, and ignored in notes to self', () => {
    const users = new TypingUsers('ann', 'bob');
    users.typeAll('ann', '3|bob|hi', '3|ann|note');
    users.typeAll('bob', '3|ann|hello', '3|ann|again');
    const [hi, hello] = users.history('bob', 'ann');
    users.typeAll('bob', `read|ann|${lastLineId(users, 'bob', 'ann')}`, `unread|${hi!.id}`);
    users.type('ann', `unread|${hello!.id}`);

    // Only the other user's messages count: "hi" for bob, and "hello" and "again" for ann.
    expect(summaryOf(users, 'bob', 'ann').unread).toBe(1);
    expect(summaryOf(users, 'ann', 'bob').unread).toBe(2);

    const [note] = users.history('ann', 'ann');
    expect(users.type('ann', `unread|${note!.id}`)).toMatch('ann is unread');
    expect(summaryOf(users, 'ann', 'ann').unread).toBe(0);
  });

  it('is refused for a message that the user cannot see', () => {
    const [users, twoId] = denWithMessages();
    expect(users.type('cleo', `unread|${twoId}`)).toBe(`[you have no message ${twoId}]`);
    expect(users.type('ann', 'unread|999')).toBe('[you have no message 999]');
  });

  it('is cleared by leaving and rejoining the room', () => {
    const [users] = denWithMessages();
    users.type('ann', 'room|#den|shows|all');
    users.type('bob', '3|#den|four');
    const fourId = lastLineId(users, 'ann', '#den');
    users.typeAll('ann', `read|#den|${fourId}`, `unread|${fourId}`);
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 1, unreadFrom: fourId });

    // The marked message was written after `shows|all`, so ann still sees it when she is back.
    users.typeAll('ann', 'leave|#den', 'join|#den');
    expect(users.history('ann', '#den').map(({ id }) => id)).toContain(fourId);
    expect(summaryOf(users, 'ann', '#den')).toMatchObject({ unread: 0, unreadFrom: 0 });
  });
});

describe('starring a conversation', () => {
  it('shows the star to that user only, and survives changes of the notification level', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.typeAll('ann', '3|bob|hi', '3|cleo|hi');
    expect(users.type('ann', 'star|bob|yes')).toBe('[you see bob before others now]');
    users.typeAll('ann', 'notify|bob|none', 'notify|bob|all');
    expect(chatLine(summaryOf(users, 'ann', 'bob'), 'program')).toMatch(/;star=yes$/);
    expect(chatLine(summaryOf(users, 'ann', 'bob'), 'person')).toContain(', starred, ');
    expect(summaryOf(users, 'bob', 'ann').isStarred).toBe(false);
    expect(users.type('ann', 'star|bob|no')).toBe('[you see bob among the others now]');
    expect(summaryOf(users, 'ann', 'bob')).toMatchObject({
      isStarred: false,
      notifications: { notify: 'all' },
    });
  });

  it('leaves the notification level unchanged', () => {
    const users = new TypingUsers('ann', 'bob');
    users.typeAll('ann', '3|bob|hi', 'notify|bob|none', 'star|bob|yes', 'star|bob|no');
    expect(summaryOf(users, 'ann', 'bob')).toMatchObject({
      isStarred: false,
      notifications: { notify: 'none' },
    });
  });

  it('is refused for an unknown conversation or an invalid value', () => {
    const users = new TypingUsers('ann', 'bob');
    expect(users.type('ann', 'star|bob|yes')).toBe('[you have not talked to bob yet]');
    expect(users.type('ann', 'star|#den|yes')).toBe('[there is no room #den]');
    expect(users.type('ann', 'star|bob|maybe')).toBe('star takes yes or no, as in star|#room|yes');
  });
});
