/*
 * Who may write and set the topic in a room. `room|ROOM|writes|WHO` and `room|ROOM|topics|WHO` restrict that,
 * and `writes|nobody` archives the room. A speaker is a member who may write where otherwise only room
 * operators do.
 *
 * `roomLine`, `chatLine` and `memberLine` format a row of a list for a `program` or a `person`.
 */

import { describe, expect, it } from 'vitest';
import { chatLine, memberLine, roomLine } from '../../../src/chat/views/format-lines.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { blocking } from '../views/blocking-views.ts';
import { TypingUsers } from './typing-users.ts';

/** Ann owns #news, bob is a room operator, and cleo is a member. */
function usersInNews(): TypingUsers {
  const users = new TypingUsers('ann', 'bob', 'cleo', 'dan');
  users.type('ann', 'create|#news');
  for (const name of ['bob', 'cleo']) users.type(name, 'join|#news');
  users.type('ann', 'rank|#news|bob|operator');
  return users;
}

const OPERATORS_WRITE = '[only operators write in #news, and whom they let speak]';
const NOBODY_WRITES = '[#news is archived: nobody writes there any more]';

const messageIdOf = (users: TypingUsers, text: string): number | undefined =>
  users.history('ann', '#news').find((line) => line.text === text)?.id;

/** One line for each way to write: send, reply, notice and edit. `id` is one of the user's own messages. */
const writeRequests = (id: number | undefined): readonly string[] => [
  '3|#news|hi',
  `reply|${id}|hi`,
  'notice|#news|hi',
  `edit|${id}|changed`,
];

const sendFile = (users: TypingUsers, name: string): ChatResult =>
  users.do(name, {
    kind: 'file',
    to: '#news',
    text: 'look',
    file: { id: `of-${name}`, name: 'cake.jpg', type: 'image/jpeg', bytes: 10, checksum: '' },
  });

describe('a room where only operators write', () => {
  it('refuses every kind of write from members, and accepts operators and speakers', () => {
    const users = usersInNews();
    for (const name of ['ann', 'bob', 'cleo']) users.type(name, `3|#news|by ${name}`);

    // Only a room operator can restrict writing.
    expect(users.type('cleo', 'room|#news|writes|operators')).toBe('[only operators of #news can do that]');
    expect(users.type('bob', 'room|#news|writes|operators')).toBe(
      '[only operators write in #news now, and whom they let speak]',
    );

    // Then the member cleo is refused, and the owner and the room operator are not.
    const requests = writeRequests(messageIdOf(users, 'by cleo'));
    for (const line of requests) expect(users.type('cleo', line), line).toBe(OPERATORS_WRITE);
    expect(sendFile(users, 'cleo')).toMatchObject({ kind: 'refused', why: 'operators-write' });
    for (const name of ['ann', 'bob']) {
      const id = messageIdOf(users, `by ${name}`);
      expect(writeRequests(id).map((line) => users.type(name, line))).toEqual([
        '[sent to #news]',
        '[answered in #news]',
        '[notice sent to #news]',
        `[you changed message ${id}]`,
      ]);
      expect(sendFile(users, name)).toMatchObject({ action: 'said' });
    }

    // cleo can write while she is a speaker, and again once the restriction is lifted.
    expect(users.type('bob', 'rank|#news|cleo|speaker')).toBe(
      '[cleo may write in #news like its operators now]',
    );
    expect(users.type('cleo', '3|#news|hello')).toBe('[sent to #news]');
    expect(users.type('bob', 'rank|#news|cleo|member')).toBe('[cleo is a member of #news like others now]');
    expect(users.type('cleo', '3|#news|hello')).toBe(OPERATORS_WRITE);
    users.type('ann', 'room|#news|writes|all');
    expect(users.type('cleo', '3|#news|hello')).toBe('[sent to #news]');
  });

  it.each([
    ['operators', OPERATORS_WRITE],
    ['nobody', NOBODY_WRITES],
  ])('still lets members delete their messages, react and leave with writes|%s', (writers, refusal) => {
    const users = usersInNews();
    users.typeAll('cleo', '3|#news|oops');
    const id = messageIdOf(users, 'oops');
    users.type('ann', `room|#news|writes|${writers}`);
    expect(users.type('cleo', '3|#news|hi')).toBe(refusal);

    expect(users.type('cleo', `react|${id}|👍`)).toBe(`[you reacted to message ${id}]`);
    expect(users.type('cleo', `delete|${id}`)).toBe(`[you deleted message ${id}]`);
    expect(users.type('cleo', 'leave|#news')).toBe('[you left #news]');
  });

  it('announces each change of permissions once', () => {
    const users = usersInNews();
    // Three of these commands repeat the one before, or what ann has already done, and must add no line.
    users.typeAll(
      'ann',
      'room|#news|writes|operators',
      'room|#news|writes|operators',
      'rank|#news|cleo|speaker',
    );
    users.typeAll('bob', 'rank|#news|cleo|speaker', 'rank|#news|cleo|member', 'rank|#news|cleo|member');
    users.typeAll('ann', 'room|#news|topics|operators', 'room|#news|writes|nobody', 'room|#news|writes|all');

    expect(
      users
        .history('cleo', '#news')
        .filter(({ kind }) => kind === 'room')
        .map(({ from, text }) => `${from} ${text}`),
    ).toEqual([
      'ann made bob an operator',
      'ann lets only operators write',
      'ann lets cleo speak',
      'bob no longer lets cleo speak',
      'ann lets only operators set the topic',
      'ann archived the room: nobody writes there any more',
      'ann lets everybody write',
    ]);
  });
});

describe('an archived room', () => {
  it('refuses all users and webhooks until a room operator reopens it', () => {
    const users = usersInNews();
    users.typeAll('ann', '3|#news|last words', 'hook|#news|alerts|a-code-that-nobody-guesses');
    const post: CommandBody = { kind: 'post', key: 'a-code-that-nobody-guesses', text: 'fire' };

    // A webhook may still post where only room operators write.
    users.type('ann', 'room|#news|writes|operators');
    expect(users.asNode(post)).toBe('[notice sent to #news]');

    expect(users.type('ann', 'room|#news|writes|nobody')).toBe(NOBODY_WRITES);
    for (const line of writeRequests(messageIdOf(users, 'last words')))
      expect(users.type('ann', line), line).toBe(NOBODY_WRITES);
    expect(users.asNode(post)).toBe(NOBODY_WRITES);

    users.type('bob', 'room|#news|writes|all');
    expect(users.type('cleo', '3|#news|we are back')).toBe('[sent to #news]');
  });

  it("stays in its members' lists, marked as archived", () => {
    const users = usersInNews();
    users.type('ann', 'room|#news|writes|nobody');
    const [chat] = blocking(users.views).chats(users.account('cleo'));
    const room = users.room('cleo', '#news')!;
    expect(roomLine(room, 'program')).toBe(
      '#news|entry=open;members=3;role=member;shows=joining;writes=nobody|',
    );
    expect(roomLine(room, 'person')).toBe('[#news open, 3 in it, you are in it, archived]');
    expect(chatLine(chat!, 'program')).toMatch(/;notify=mentions;writes=nobody$/);
    expect(chatLine(chat!, 'person')).toMatch('[#news, all read, archived, ');
  });
});

describe("a room's topic", () => {
  it('can be restricted to room operators', () => {
    const users = usersInNews();
    expect(users.type('cleo', 'topic|#news|tea')).toBe('[you set the topic of #news]');
    expect(users.type('bob', 'room|#news|topics|operators')).toBe(
      '[only operators set the topic of #news now]',
    );
    expect(users.type('cleo', 'topic|#news|cake')).toBe('[only operators of #news can do that]');
    expect(users.type('bob', 'topic|#news|cake')).toBe('[you set the topic of #news]');
    users.type('ann', 'room|#news|topics|all');
    expect(users.type('cleo', 'topic|#news|tea')).toBe('[you set the topic of #news]');
  });

  it('cannot be set by members who may not write', () => {
    const users = usersInNews();
    users.type('ann', 'room|#news|writes|operators');
    expect(users.type('cleo', 'topic|#news|buy this')).toBe(OPERATORS_WRITE);

    users.typeAll('ann', 'rank|#news|cleo|speaker');
    expect(users.type('cleo', 'topic|#news|tea')).toBe('[you set the topic of #news]');

    // In an archived room, a room operator can still set the topic.
    users.type('ann', 'room|#news|writes|nobody');
    expect(users.type('cleo', 'topic|#news|cake')).toBe(NOBODY_WRITES);
    expect(users.type('bob', 'topic|#news|see #others')).toBe('[you set the topic of #news]');
  });
});

describe('the speaker rank', () => {
  it('is granted by room operators, and cannot be used to demote one', () => {
    const users = usersInNews();
    users.type('dan', 'join|#news');
    users.type('ann', 'rank|#news|cleo|operator');
    expect(users.type('bob', 'rank|#news|cleo|member')).toBe('[only the owner of #news can do that]');
    expect(users.type('bob', 'rank|#news|dan|operator')).toBe('[only the owner of #news can do that]');
    expect(users.type('dan', 'rank|#news|dan|speaker')).toBe('[only operators of #news can do that]');
    expect(users.type('bob', 'rank|#news|ann|speaker')).toBe('[ann owns the room]');
    // A room operator may write anyway, and keeps that rank.
    expect(users.type('ann', 'rank|#news|cleo|speaker')).toMatch('cleo may write');
    expect(users.room('cleo', '#news')).toMatchObject({ rank: 'operator', speaks: false });
  });

  it('appears in room and member lists, and is lost on leaving', () => {
    const users = usersInNews();
    users.typeAll('ann', 'room|#news|writes|operators', 'rank|#news|cleo|speaker');
    expect(roomLine(users.room('cleo', '#news')!, 'program')).toBe(
      '#news|entry=open;members=3;role=member;shows=joining;writes=operators;speaks=yes|',
    );
    const cleo = users.views.member(users.account('ann'), '#news', 'cleo')!;
    expect(memberLine(cleo, 'program')).toBe('cleo|role=member;online=yes;speaks=yes');
    expect(memberLine(cleo, 'person')).toBe('[cleo, speaker, online]');
    users.typeAll('cleo', 'leave|#news', 'join|#news');
    expect(users.type('cleo', '3|#news|hello')).toBe(OPERATORS_WRITE);
  });
});
