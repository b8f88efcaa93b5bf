import { describe, expect, it } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { finished } from '../../support/finished.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { RULES } from '../../../src/chat/versions.ts';
import { folded } from '../../../src/chat/text/search-terms.ts';
import { Chat, n1 } from '../harness.ts';
import { ALL, Typed } from './typed.ts';

describe('operators of a room', () => {
  it('are made by the owner, remove and ban members, and change the room', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) talk.type(name, 'join|#den');
    expect(talk.type('bob', 'remove|#den|cleo')).toBe('[only operators of #den can do that]');
    expect(talk.type('bob', 'rank|#den|bob|operator')).toBe('[only the owner of #den can do that]');
    expect(talk.type('ann', 'rank|#den|bob|operator')).toBe('[bob is an operator of #den now]');
    expect(talk.room('bob', '#den')).toMatchObject({ role: 'member', rank: 'operator' });
    expect(talk.type('bob', 'remove|#den|cleo')).toBe('[you removed cleo from #den]');
    expect(talk.type('bob', 'room|#den|entry|invited')).toBe('[people need an invitation to join #den now]');
    expect(talk.type('bob', 'owner|#den|bob')).toBe('[only the owner of #den can do that]');
    expect(talk.type('ann', 'rank|#den|bob|member')).toBe('[bob is a member of #den like others now]');
    expect(talk.type('bob', 'room|#den|entry|open')).toBe('[only operators of #den can do that]');
  });

  it('put out neither the owner nor each other', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) {
      talk.type(name, 'join|#den');
      talk.type('ann', `rank|#den|${name}|operator`);
    }
    expect(talk.type('bob', 'remove|#den|ann')).toBe('[ann owns the room]');
    expect(talk.type('bob', 'rank|#den|ann|banned')).toBe('[ann owns the room]');
    expect(talk.type('bob', 'rank|#den|cleo|banned')).toBe('[only the owner of #den can do that]');
    expect(talk.type('ann', 'rank|#den|cleo|banned')).toBe('[cleo is banned from #den]');
  });

  it('inherit the room before members who have been there longer', () => {
    const talk = new Typed('ann', 'bob', 'cleo', 'dan');
    talk.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo', 'dan']) talk.type(name, 'join|#den');
    for (const name of ['dan', 'cleo']) talk.type('ann', `rank|#den|${name}|operator`);
    talk.type('ann', 'leave|#den');
    expect(talk.ownerOf('#den', 'bob')).toBe('cleo');
    talk.all('cleo', 'rank|#den|dan|member', 'leave|#den');
    expect(talk.ownerOf('#den', 'bob')).toBe('bob');
  });
});

describe('who was put out of a room', () => {
  it('comes back if any member invites them, unless they are banned', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.type('ann', 'create|#den');
    for (const name of ['bob', 'cleo']) talk.type(name, 'join|#den');
    talk.type('ann', 'remove|#den|cleo');
    expect(talk.type('cleo', 'join|#den')).toBe('[ask a member of #den to invite you]');
    talk.type('bob', 'invite|#den|cleo');
    expect(talk.type('cleo', 'join|#den')).toBe('[you are in #den]');
    talk.type('ann', 'rank|#den|cleo|banned');
    expect(talk.type('cleo', 'join|#den')).toBe('[you are banned from #den]');
    expect(talk.type('bob', 'invite|#den|cleo')).toMatch('cleo is banned from the room');
    expect(talk.type('bob', 'rank|#den|cleo|none')).toBe('[only operators of #den can do that]');
    expect(talk.type('ann', 'rank|#den|cleo|none')).toBe('[cleo may come to #den again]');
    expect(talk.type('cleo', 'join|#den')).toBe('[you are in #den]');
  });

  it('may be somebody who was never there', () => {
    const talk = new Typed('ann', 'bob');
    talk.all('ann', 'create|#den', 'rank|#den|bob|banned');
    expect(talk.type('bob', 'join|#den')).toBe('[you are banned from #den]');
    expect(talk.room('bob', '#den')).toMatchObject({ role: 'none', rank: 'banned' });
  });
});

describe('a room by invitation', () => {
  it('is answered like one that does not exist to who has no place in it', () => {
    const talk = new Typed('ann', 'bob');
    talk.type('ann', 'create|#den|invited');
    const lines = ['join|#DEN', '3|#DEN|hi', 'leave|#DEN', 'topic|#DEN|x', 'invite|#DEN|ann', 'read|#DEN|1'];
    for (const line of [
      ...lines,
      'notice|#DEN|hi',
      'rank|#DEN|ann|none',
      'room|#DEN|entry|open',
      'notify|#DEN|all',
    ])
      expect(talk.type('bob', line), line).toBe('[there is no room #DEN]');
  });

  it('is so again when any member withdraws the invitation', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.all('ann', 'create|#den|invited', 'invite|#den|bob', 'invite|#den|cleo');
    talk.type('bob', 'join|#den');
    expect(talk.type('bob', 'rank|#den|cleo|none')).toBe('[cleo is not invited to #den any more]');
    expect(talk.type('cleo', 'join|#den')).toBe('[there is no room #den]');
    expect(talk.type('bob', 'rank|#den|cleo|none')).toBe('[cleo is neither invited nor banned]');
  });

  it('is so again when the person declines', () => {
    const talk = new Typed('ann', 'bob');
    talk.all('ann', 'create|#den|invited', 'invite|#den|bob');
    expect(talk.room('bob', '#den')).toMatchObject({ role: 'invited' });
    expect(talk.type('bob', 'leave|#den')).toBe('[you are not invited to #den any more]');
    expect(talk.room('bob', '#den')).toBeUndefined();
    expect(talk.type('bob', 'leave|#den')).toBe('[there is no room #den]');
  });
});

describe('what newcomers to a room may read', () => {
  it('is what is said from now on once it shows all, and members keep what they could read', () => {
    const talk = new Typed('ann', 'bob', 'cleo', 'dan', 'eve');
    talk.all('ann', 'create|#den', '3|#den|one');
    talk.type('bob', 'join|#den');
    talk.all('ann', '3|#den|two', 'room|#den|shows|all', '3|#den|three');
    talk.type('cleo', 'join|#den');
    expect(talk.texts('cleo', '#den')).toEqual(['three']);
    expect(talk.texts('bob', '#den')).toEqual(['two', 'three']);
    talk.all('ann', 'room|#den|shows|joining', '3|#den|four');
    talk.type('dan', 'join|#den');
    expect(talk.texts('dan', '#den')).toEqual([]);
    expect(talk.texts('cleo', '#den')).toEqual(['three', 'four']);
    talk.all('ann', 'room|#den|shows|all', '3|#den|five');
    talk.type('eve', 'join|#den');
    expect(talk.texts('eve', '#den')).toEqual(['five']);
    expect(talk.texts('cleo', '#den')).toEqual(['three', 'four', 'five']);
  });

  it('leaves out what was said while it was closed, though it always showed all', () => {
    const talk = new Typed('ann', 'bob', 'cleo');
    talk.all('ann', 'create|#den|invited|all', '3|#den|between us', 'invite|#den|bob');
    talk.type('bob', 'join|#den');
    talk.all('ann', 'room|#den|entry|open', '3|#den|hello');
    talk.type('cleo', 'join|#den');
    expect(talk.texts('cleo', '#den')).toEqual(['hello']);
    expect(talk.texts('bob', '#den')).toEqual(['between us', 'hello']);
  });
});

describe('the name of a room', () => {
  it('changes, and the one before goes on to mean it', () => {
    const talk = new Typed('ann', 'bob');
    talk.all('ann', 'create|#den', 'create|#attic');
    expect(talk.type('ann', 'room|#den|name|#Attic')).toBe('[there is already a room #Attic]');
    expect(talk.type('ann', 'room|#den|name|#hall')).toBe('[the room is called #hall now]');
    expect(talk.type('bob', 'join|#den')).toBe('[you are in #hall]');
    expect(talk.type('bob', 'create|#den')).toBe('[there is already a room #den]');
    talk.type('ann', 'room|#hall|name|#loft');
    expect(talk.type('bob', '3|#den|hi')).toBe('[there is no room #den]');
    expect(talk.type('bob', '3|#hall|hi')).toBe('[sent to #loft]');
    const page = talk.views.page(talk.account('ann'), '#loft', ALL);
    expect(page).toMatchObject({
      lines: [{}, { kind: 'room', from: 'ann', text: 'renamed #den to #hall' }, {}, {}, {}],
    });
  });
});

describe('the rooms for new accounts', () => {
  const order = (rooms: string): CommandBody => ({
    kind: 'operate',
    by: 'root',
    order: { kind: 'welcome', rooms },
  });

  it('are #general at first, which the first person founds', () => {
    const talk = new Typed('ann', 'bob');
    expect(talk.type('ann', 'welcome')).toBe('[you are in #general]');
    expect(talk.type('bob', 'welcome')).toBe('[you are in #general]');
    expect(talk.ownerOf('#general', 'bob')).toBe('ann');
    expect(talk.type('bob', 'welcome')).toBe('[there is no room for bob to join]');
  });

  it('are those that an operator names; closed ones are passed over, and bots join none', () => {
    const talk = new Typed('ann', 'bob', 'robot');
    talk.type('ann', 'create|#den|invited');
    talk.chat.do({ node: n1, number: 0 }, order('#den #hall #HALL, #help'));
    expect(talk.type('bob', 'welcome')).toBe('[you are in #hall, #help]');
    expect(talk.all('robot', 'profile|bot|yes', 'welcome')).toBe('[there is no room for robot to join]');
    talk.chat.do({ node: n1, number: 0 }, order(''));
    expect(talk.type('ann', 'welcome')).toBe('[there is no room for ann to join]');
  });

  it('are unknown to version 3 of the rules, whatever a newer program writes', () => {
    const chat = new Chat({}, new ChatMachine({ rules: RULES }));
    chat.machine.behaviourChanged(3);
    const before = chat.machine.stateHash();
    expect(chat.do({ node: n1, number: 0 }, order('#den'))).toEqual({ kind: 'unreadable' });
    expect(chat.machine.stateHash()).toBe(before);
  });
});

describe('people', () => {
  it('are found by a part of either name, a hundred at a time', () => {
    const talk = new Typed('ann', 'bob');
    for (let n = 0; n < 90; n += 1) talk.chat.person(`guest${n}`);
    talk.all('ann', 'profile|name|  Anna   Müller ', 'profile|status|tea', 'profile|away|back soon');
    const found = (words: string, after = 0) =>
      finished(talk.views.findPeople({ words: folded(words), after }));
    expect(found('müll')).toEqual({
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
    expect(found('').people).toHaveLength(92);
    expect(found('guest', 90).people.map(({ name }) => name)).toEqual(['guest88', 'guest89']);
    expect(talk.type('ann', 'profile|name|')).toBe('[you are shown as ann now]');
    expect(found('müll').people).toEqual([]);
  });

  it('are shown by no name that is another account or cannot be read', () => {
    const talk = new Typed('ann', 'bob');
    expect(talk.type('ann', 'profile|name|BOB')).toBe('[BOB is the name of another account]');
    expect(talk.type('ann', 'profile|name|Ann')).toBe('[you are shown as Ann now]');
    expect(talk.type('ann', 'profile|name|a\u{202e}b')).toBe('name has characters that nobody can see');
    expect(talk.type('ann', `profile|name|${'é'.repeat(65)}`)).toBe('name is longer than 64 characters');
    expect(talk.type('ann', `profile|name|${'e\u0301'.repeat(64)}`)).toMatch('you are shown as é');
    expect(talk.type('ann', 'profile|name|a|b')).toBe('name cannot have a |');
  });

  it('are not called all from version 4 on', () => {
    const all = { kind: 'create', name: 'All', passwordHash: null } as const;
    const add = { kind: 'add', name: 'all', passwordHash: 'x', forMs: 1 } as const;
    for (const version of [3, 4]) {
      const chat = new Chat({}, new ChatMachine({ rules: RULES }));
      chat.machine.behaviourChanged(version);
      expect(chat.do(chat.seat(), all).kind).toBe(version === 3 ? 'created' : 'name-taken');
      const ordered = chat.do({ node: n1, number: 0 }, { kind: 'operate', by: 'root', order: add });
      expect(ordered.kind).toBe('name-taken');
    }
  });
});

describe('what rings', () => {
  it('is all of what people write, and mentions in rooms, unless one says otherwise', () => {
    const talk = new Typed('ann', 'bob');
    talk.type('ann', 'create|#den');
    talk.type('bob', 'join|#den');
    for (const text of ['hi', '@ANN?', 'to @all', '@anna']) talk.type('bob', `3|#den|${text}`);
    talk.type('bob', '3|ann|hello');
    const rings = () =>
      Object.fromEntries(talk.views.chats(talk.account('ann')).map((it) => [it.name, it.notifications]));
    expect(rings()).toEqual({
      '#den': { notify: 'mentions', mentions: 2 },
      bob: { notify: 'all', mentions: 0 },
    });
    expect(talk.type('ann', 'notify|#den|none')).toBe('[#den is muted]');
    talk.all('ann', 'notify|bob|mentions', 'profile|bot|yes');
    expect(rings()).toEqual({
      '#den': { notify: 'none', mentions: 1 },
      bob: { notify: 'mentions', mentions: 0 },
    });
    talk.all('ann', 'leave|#den', 'join|#den');
    expect(rings()['#den']?.notify).toBe('mentions');
  });

  it('takes nothing of the state where one chose nothing, or chose it back', () => {
    const talk = new Typed('ann');
    talk.type('ann', 'create|#den');
    const before = talk.chat.machine.room().usedBytes;
    talk.type('ann', 'notify|#den|all');
    expect(talk.chat.machine.room().usedBytes).toBeGreaterThan(before);
    talk.type('ann', 'notify|#den|mentions');
    expect(talk.chat.machine.room().usedBytes).toBe(before);
  });
});
