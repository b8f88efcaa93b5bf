/*
 * Ranks, room settings, profiles and notification levels.
 *
 * `rank|ROOM|USER|RANK` makes a user a room operator, a member or banned, and `none` lifts a ban or an
 * invitation. `room|ROOM|SETTING|VALUE` changes a setting: `entry` is who may join, and `shows` is whether
 * new members see earlier history (`all`) or not (`joining`). `welcome` joins the rooms that are meant for
 * new users.
 */

import { describe, expect, it } from 'vitest';
import { finished } from '../../support/run-generator.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { foldForSearch } from '../../../src/chat/text/search-terms.ts';
import { Chat, n1 } from '../harness.ts';
import { blocking } from '../views/blocking-views.ts';
import { ALL, TypingUsers } from './typing-users.ts';

describe('room operators', () => {
  it('are appointed by the owner, and may remove members and change settings', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) users.type(name, 'join|#den');

    // As a plain member, bob can neither remove cleo nor promote himself.
    expect(users.type('bob', 'remove|#den|cleo')).toBe('[only operators of #den can do that]');
    expect(users.type('bob', 'rank|#den|bob|operator')).toBe('[only the owner of #den can do that]');

    // As a room operator, he can remove members and change settings, but cannot take over the room.
    expect(users.type('ann', 'rank|#den|bob|operator')).toBe('[bob is an operator of #den now]');
    expect(users.room('bob', '#den')).toMatchObject({ role: 'member', rank: 'operator' });
    expect(users.type('bob', 'remove|#den|cleo')).toBe('[you removed cleo from #den]');
    expect(users.type('bob', 'room|#den|entry|invited')).toBe('[people need an invitation to join #den now]');
    expect(users.type('bob', 'owner|#den|bob')).toBe('[only the owner of #den can do that]');

    expect(users.type('ann', 'rank|#den|bob|member')).toBe('[bob is a member of #den like others now]');
    expect(users.type('bob', 'room|#den|entry|open')).toBe('[only operators of #den can do that]');
  });

  it('cannot remove or ban the owner, nor ban each other', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) {
      users.type(name, 'join|#den');
      users.type('ann', `rank|#den|${name}|operator`);
    }
    expect(users.type('bob', 'remove|#den|ann')).toBe('[ann owns the room]');
    expect(users.type('bob', 'rank|#den|ann|banned')).toBe('[ann owns the room]');
    expect(users.type('bob', 'rank|#den|cleo|banned')).toBe('[only the owner of #den can do that]');
    expect(users.type('ann', 'rank|#den|cleo|banned')).toBe('[cleo is banned from #den]');
  });

  it('inherit the room before members who joined earlier', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo', 'dan');
    users.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo', 'dan']) users.type(name, 'join|#den');
    for (const name of ['dan', 'cleo']) users.type('ann', `rank|#den|${name}|operator`);

    // cleo joined before dan, so she is the first of the two room operators.
    users.type('ann', 'leave|#den');
    expect(users.ownerOf('#den', 'bob')).toBe('cleo');

    // With no room operator left, the earliest member inherits.
    users.typeAll('cleo', 'rank|#den|dan|member', 'leave|#den');
    expect(users.ownerOf('#den', 'bob')).toBe('bob');
  });
});

describe('removal and bans from a room', () => {
  it('let a removed user return by invitation, but not a banned user', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) users.type(name, 'join|#den');
    users.type('ann', 'remove|#den|cleo');
    expect(users.type('cleo', 'join|#den')).toBe('[ask a member of #den to invite you]');
    users.type('bob', 'invite|#den|cleo');
    expect(users.type('cleo', 'join|#den')).toBe('[you are in #den]');

    users.type('ann', 'rank|#den|cleo|banned');
    expect(users.type('cleo', 'join|#den')).toBe('[you are banned from #den]');
    expect(users.type('bob', 'invite|#den|cleo')).toMatch('cleo is banned from the room');

    // Only a room operator can lift the ban.
    expect(users.type('bob', 'rank|#den|cleo|none')).toBe('[only operators of #den can do that]');
    expect(users.type('ann', 'rank|#den|cleo|none')).toBe('[cleo may come to #den again]');
    expect(users.type('cleo', 'join|#den')).toBe('[you are in #den]');
  });

  it('can ban a user who was never a member', () => {
    const users = new TypingUsers('ann', 'bob');
    users.typeAll('ann', 'create|#den', 'rank|#den|bob|banned');
    expect(users.type('bob', 'join|#den')).toBe('[you are banned from #den]');
    expect(users.room('bob', '#den')).toMatchObject({ role: 'none', rank: 'banned' });
  });
});

describe('an invitation-only room', () => {
  it('looks nonexistent to users who are neither members nor invited', () => {
    const users = new TypingUsers('ann', 'bob');
    users.type('ann', 'create|#den|invited');
    const lines = ['join|#DEN', '3|#DEN|hi', 'leave|#DEN', 'topic|#DEN|x', 'invite|#DEN|ann', 'read|#DEN|1'];
    for (const line of [
      ...lines,
      'notice|#DEN|hi',
      'rank|#DEN|ann|none',
      'room|#DEN|entry|open',
      'notify|#DEN|all',
    ])
      expect(users.type('bob', line), line).toBe('[there is no room #DEN]');
  });

  it('is hidden again when any member withdraws the invitation', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.typeAll('ann', 'create|#den|invited', 'invite|#den|bob', 'invite|#den|cleo');
    users.type('bob', 'join|#den');
    expect(users.type('bob', 'rank|#den|cleo|none')).toBe('[cleo is not invited to #den any more]');
    expect(users.type('cleo', 'join|#den')).toBe('[there is no room #den]');
    expect(users.type('bob', 'rank|#den|cleo|none')).toBe('[cleo is neither invited nor banned]');
  });

  it('is hidden again when the user declines the invitation', () => {
    const users = new TypingUsers('ann', 'bob');
    users.typeAll('ann', 'create|#den|invited', 'invite|#den|bob');
    expect(users.room('bob', '#den')).toMatchObject({ role: 'invited' });
    expect(users.type('bob', 'leave|#den')).toBe('[you are not invited to #den any more]');
    expect(users.room('bob', '#den')).toBeUndefined();
    expect(users.type('bob', 'leave|#den')).toBe('[there is no room #den]');
  });
});

describe('history for new members', () => {
  it('starts where the room switched to shows=all, and members keep their access', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo', 'dan', 'eve');
    users.typeAll('ann', 'create|#den', '3|#den|one');
    users.type('bob', 'join|#den');
    users.typeAll('ann', '3|#den|two', 'room|#den|shows|all', '3|#den|three');
    users.type('cleo', 'join|#den');
    expect(users.texts('cleo', '#den')).toEqual(['three']);
    expect(users.texts('bob', '#den')).toEqual(['two', 'three']);

    users.typeAll('ann', 'room|#den|shows|joining', '3|#den|four');
    users.type('dan', 'join|#den');
    expect(users.texts('dan', '#den')).toEqual([]);
    expect(users.texts('cleo', '#den')).toEqual(['three', 'four']);

    users.typeAll('ann', 'room|#den|shows|all', '3|#den|five');
    users.type('eve', 'join|#den');
    expect(users.texts('eve', '#den')).toEqual(['five']);
    expect(users.texts('cleo', '#den')).toEqual(['three', 'four', 'five']);
  });

  it('excludes messages from while the room was invitation-only', () => {
    const users = new TypingUsers('ann', 'bob', 'cleo');
    users.typeAll('ann', 'create|#den|invited|all', '3|#den|between us', 'invite|#den|bob');
    users.type('bob', 'join|#den');
    users.typeAll('ann', 'room|#den|entry|open', '3|#den|hello');
    users.type('cleo', 'join|#den');
    expect(users.texts('cleo', '#den')).toEqual(['hello']);
    expect(users.texts('bob', '#den')).toEqual(['between us', 'hello']);
  });
});

describe('renaming a room', () => {
  it('keeps the previous name as an alias until the next rename', () => {
    const users = new TypingUsers('ann', 'bob');
    users.typeAll('ann', 'create|#den', 'create|#attic');
    expect(users.type('ann', 'room|#den|name|#Attic')).toBe('[there is already a room #Attic]');
    expect(users.type('ann', 'room|#den|name|#hall')).toBe('[the room is called #hall now]');
    expect(users.type('bob', 'join|#den')).toBe('[you are in #hall]');
    expect(users.type('bob', 'create|#den')).toBe('[there is already a room #den]');

    // After a second rename, #hall is the alias, and #den is gone.
    users.type('ann', 'room|#hall|name|#loft');
    expect(users.type('bob', '3|#den|hi')).toBe('[there is no room #den]');
    expect(users.type('bob', '3|#hall|hi')).toBe('[sent to #loft]');

    // The five lines are ann's join, the first rename, bob's join, the second rename and bob's message.
    const page = blocking(users.views).page(users.account('ann'), '#loft', ALL);
    expect(page).toMatchObject({
      lines: [{}, { kind: 'room', from: 'ann', text: 'renamed #den to #hall' }, {}, {}, {}],
    });
  });
});

describe('welcome rooms', () => {
  const setWelcomeRooms = (rooms: string): CommandBody => ({
    kind: 'operate',
    operator: 'root',
    command: { kind: 'welcome', rooms },
  });

  it('default to #general, which the first user creates', () => {
    const users = new TypingUsers('ann', 'bob');
    expect(users.type('ann', 'welcome')).toBe('[you are in #general]');
    expect(users.type('bob', 'welcome')).toBe('[you are in #general]');
    expect(users.ownerOf('#general', 'bob')).toBe('ann');
    expect(users.type('bob', 'welcome')).toBe('[there is no room for bob to join]');
  });

  it("follow the operator's list, and skip invitation-only rooms and bots", () => {
    const users = new TypingUsers('ann', 'bob', 'robot');
    users.type('ann', 'create|#den|invited');
    users.chat.do({ node: n1, number: 0 }, setWelcomeRooms('#den #hall #HALL, #help'));
    expect(users.type('bob', 'welcome')).toBe('[you are in #hall, #help]');
    expect(users.typeAll('robot', 'profile|bot|yes', 'welcome')).toBe('[there is no room for robot to join]');
    users.chat.do({ node: n1, number: 0 }, setWelcomeRooms(''));
    expect(users.type('ann', 'welcome')).toBe('[there is no room for ann to join]');
  });

  it('cannot be set under version 3 of the rules', () => {
    const chat = new Chat({}, { version: 3 });
    const before = chat.machine.stateHash();
    expect(chat.do({ node: n1, number: 0 }, setWelcomeRooms('#den'))).toEqual({ kind: 'unreadable' });
    expect(chat.machine.stateHash()).toBe(before);
  });
});

describe('user profiles', () => {
  it('are found by part of the account name or display name, from a cursor', () => {
    const users = new TypingUsers('ann', 'bob');
    for (let n = 0; n < 90; n += 1) users.chat.createUser(`guest${n}`);
    users.typeAll('ann', 'profile|name|  Anna   Müller ', 'profile|status|tea', 'profile|away|back soon');
    /**
     * Searches the profiles of the accounts after index `after`. `finished` runs the stepwise search to its
     * end.
     */
    const findPeople = (words: string, after = 0) =>
      finished(users.views.findPeople(users.account('ann'), { words: foldForSearch(words), after }));

    expect(findPeople('müll')).toEqual({
      people: [
        {
          name: 'ann',
          displayName: 'Anna Müller',
          status: 'tea',
          away: 'back soon',
          isBot: false,
          isOnline: true,
        },
      ],
      next: 0,
    });

    // An empty search finds ann, bob and the 90 guests. guest88 is the 91st account.
    expect(findPeople('').people).toHaveLength(92);
    expect(findPeople('guest', 90).people.map(({ name }) => name)).toEqual(['guest88', 'guest89']);

    // Clearing the display name also removes it from the search.
    expect(users.type('ann', 'profile|name|')).toBe('[you are shown as ann now]');
    expect(findPeople('müll').people).toEqual([]);
  });

  it("refuse a display name that is another account's, invisible, too long or has a pipe", () => {
    const users = new TypingUsers('ann', 'bob');
    expect(users.type('ann', 'profile|name|BOB')).toBe('[BOB is the name of another account]');
    expect(users.type('ann', 'profile|name|Ann')).toBe('[you are shown as Ann now]');
    expect(users.type('ann', 'profile|name|a\u{202e}b')).toBe('name has characters that nobody can see');
    expect(users.type('ann', `profile|name|${'é'.repeat(65)}`)).toBe('name is longer than 64 characters');
    // Each "e" and its accent are combined into one character, so these 64 pairs fit.
    expect(users.type('ann', `profile|name|${'e\u0301'.repeat(64)}`)).toMatch('you are shown as é');
    expect(users.type('ann', 'profile|name|a|b')).toBe('name cannot have a |');
  });

  it('reserve the name "all" from version 4 on', () => {
    const createAccount = { kind: 'create', name: 'All', passwordHash: null } as const;
    const addByOperator = { kind: 'add', name: 'all', passwordHash: 'x', forMs: 1 } as const;
    for (const version of [3, 4]) {
      const chat = new Chat({}, { version });
      expect(chat.do(chat.connect(), createAccount).kind).toBe(version === 3 ? 'created' : 'name-taken');
      // The operator is refused under both: in version 3, "All" has just been created.
      const result = chat.do(
        { node: n1, number: 0 },
        { kind: 'operate', operator: 'root', command: addByOperator },
      );
      expect(result.kind).toBe('name-taken');
    }
  });
});

describe('notification levels', () => {
  it('default to all for direct messages and mentions for rooms, and can be changed', () => {
    const users = new TypingUsers('ann', 'bob');
    users.type('ann', 'create|#den');
    users.type('bob', 'join|#den');
    for (const text of ['hi', '@ANN?', 'to @all', '@anna']) users.type('bob', `3|#den|${text}`);
    users.type('bob', '3|ann|hello');
    const notifications = () =>
      Object.fromEntries(
        blocking(users.views)
          .chats(users.account('ann'))
          .map((conversation) => [conversation.name, conversation.notifications]),
      );

    // "@ANN?" and "@all" mention ann, and "@anna" does not.
    expect(notifications()).toEqual({
      '#den': { notify: 'mentions', mentions: 2 },
      bob: { notify: 'all', mentions: 0 },
    });

    // "@all" does not mention a bot, so one mention is left.
    expect(users.type('ann', 'notify|#den|none')).toBe('[#den is muted]');
    users.typeAll('ann', 'notify|bob|mentions', 'profile|bot|yes');
    expect(notifications()).toEqual({
      '#den': { notify: 'none', mentions: 1 },
      bob: { notify: 'mentions', mentions: 0 },
    });

    // Leaving the room resets its level.
    users.typeAll('ann', 'leave|#den', 'join|#den');
    expect(notifications()['#den']?.notify).toBe('mentions');
  });

  it('use no memory at the default level', () => {
    const users = new TypingUsers('ann');
    users.type('ann', 'create|#den');
    const before = users.chat.machine.memoryUse().usedBytes;
    users.type('ann', 'notify|#den|all');
    expect(users.chat.machine.memoryUse().usedBytes).toBeGreaterThan(before);
    users.type('ann', 'notify|#den|mentions');
    expect(users.chat.machine.memoryUse().usedBytes).toBe(before);
  });
});
