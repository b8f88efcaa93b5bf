/* What a guest can and cannot learn, by example. `test/chat/privacy` generates many more cases. */

import { beforeEach, describe, expect, it } from 'vitest';
import { HOUR_MS } from '../../../../src/base/units.ts';
import { COMMANDS, QUERIES } from '../../../../src/chat/commands/index.ts';
import { CODE, ChatWithGuests, namesOf, post, pushedDuring, rowsOf } from './chat-with-guests.ts';

let chat: ChatWithGuests;
beforeEach(() => {
  chat = new ChatWithGuests();
});

/** Expects the same reply for something that exists as for something that does not. */
function expectLikeMissing(template: string, existing: string, missing: string): void {
  const [real, imagined] = [existing, missing].map((name) => {
    chat.gus.ask(template.replaceAll('NAME', name));
    return chat.gus.reply.replaceAll(/^#\d+\|/gm, '').replaceAll(name, 'NAME');
  });
  expect(real, template).toBe(imagined);
  expect(real, template).not.toMatch(/^invalid\|/);
}

const NAMING_A_CONVERSATION = [
  '3|NAME|hello',
  'notice|NAME|hello',
  'schedule|NAME|2027-06-01T09:00Z|hello',
  'history|NAME',
  'search|NAME|hello',
  'pins|NAME',
  'reactions|NAME',
  'replies|NAME|1|1000',
  'read|NAME|1',
  'star|NAME|yes',
  'notify|NAME|none',
  'section|NAME|Work',
  'close|NAME|1',
  'preview|history|NAME',
];

describe('a guest', () => {
  it('lists only the people of their conversations', () => {
    expect(chat.gus.must('2').reply).toMatch(/ann,ben,gus$/);
    expect(chat.gus.must('2|.*a.*').reply).toMatch(/ ann$/);
    expect(namesOf(chat.gus, 'people|')).toEqual(['ann', 'ben', 'gus']);
    expect(namesOf(chat.gus, 'who')).toEqual(['ann', 'ben', 'gus']);
    expect(namesOf(chat.rita, 'people|')).toEqual(['ann', 'rita']);
  });

  it.each(['sam', 'rita'])('gets the replies for a missing account about %s', (stranger) => {
    const lines = ['people|@NAME', 'people|NAME', '2|NAME', 'block|NAME', 'unblock|NAME'];
    for (const line of [...lines, ...NAMING_A_CONVERSATION]) expectLikeMissing(line, stranger, 'zed');
    expectLikeMissing('3|NAME123|hello', stranger, 'zed');
  });

  it('cannot tell a stranger from a missing account by searching for from:', () => {
    post(chat.ben, '#acme', 'try from:sam or from:zed');
    expect(rowsOf(chat.gus, 'search|from:sam')).toEqual(rowsOf(chat.gus, 'search|from:zed'));
  });

  it.each(['#general', '#rival'])('gets the replies for a missing room about %s', (room) => {
    const lines = ['join|NAME', 'leave|NAME', 'members|NAME', 'rooms|NAME', 'topic|NAME|hi', 'create|NAME'];
    for (const line of [...lines, ...NAMING_A_CONVERSATION]) expectLikeMissing(line, room, '#missing');
  });

  it('cannot find an open room by a name that looks like it', () => {
    expectLikeMissing('create|NAME', '#generaI', '#missing');
    expectLikeMissing('room|#acme|name|NAME', '#generaI', '#missing');
  });

  it('does not learn of a room from a ban, also by repeating the command after a logout', () => {
    expect(pushedDuring(chat.gus, () => chat.ann.must('rank|#general|gus|banned'))).toEqual([]);
    expectLikeMissing('join|NAME', '#general', '#missing');
    expectLikeMissing('history|NAME', '#general', '#missing');

    const first = chat.gus.connection.send('#50|join|#general').at(-1);
    chat.operate({ kind: 'log-out', name: 'gus' });
    expect(chat.gus.connection.send('#50|join|#general').at(-1)).toBe(first);
  });

  it('gets no gap for a busy room that has banned them', () => {
    for (const { service } of chat.base.harness.nodes)
      Object.assign(service.context.options, { maxLinesBehind: 1 });
    chat.ann.must('rank|#general|gus|banned');
    chat.gus.must(`6|${post(chat.ben, '#acme', 'hello')}`).connection.drop();
    for (let count = 0; count < 6; count++) post(chat.sam, '#general', 'busy');

    const lines = chat.base.harness.n1.connect().send(`hello|${chat.gus.clientId}|9|device`);
    expect(lines.filter((line) => line.startsWith('!gap'))).toEqual([]);
  });

  it('learns nothing of a lost room from an own file, and a member does not get its new name', () => {
    const replies = [chat.gus, chat.ben].map((author, at) => {
      const [, id] = /id=(\d+)/.exec(author.must(`file|#acme|${`${at}`.repeat(32)}|`).reply)!;
      author.must('leave|#acme').ask(`attachment|${id}`);
      return author.reply;
    });
    expect(replies[0]).toBe('#4|ok|end');
    expect(replies[1]).toMatch(/\|denied\|.*you are not in that room/);
  });

  it('is refused exactly the requests that manage rooms, people or other ways in', () => {
    const lines = {
      found: 'create|#new',
      talk: 'talk|ann,ben',
      invite: 'invite|#acme|sam',
      add: 'add|#acme|sam',
      remove: 'remove|#acme|ben',
      'hand-on': 'owner|#acme|ben',
      room: 'room|#acme|entry|open',
      rank: 'rank|#acme|sam|none',
      outsiders: 'outsiders|#acme',
      hook: `hook|#acme|build|${CODE}`,
      hooks: 'hooks|#acme',
      unhook: 'unhook|#acme|build',
      app: `app|irssi|${CODE}`,
      invitation: `invitation|${CODE}`,
      administer: 'admin|ban|sam',
      administration: 'administration',
      'user-group': 'user-group|oncall|gus|yes',
    };

    const refused = [...COMMANDS, ...QUERIES].filter(({ forGuests }) => forGuests === 'refused');
    expect(refused.map(({ kind }) => kind).toSorted()).toEqual(Object.keys(lines).toSorted());
    for (const line of [...Object.values(lines), 'profile|bot|yes'])
      expect(chat.gus.ask(line), line).toBe('not-for-guests');
  });

  it('joins no welcome room', () => {
    chat.operate({ kind: 'welcome', rooms: '#general #new' });
    expect(chat.gus.must('welcome').reply).toContain('there is no room for gus to join');
    expect(namesOf(chat.ann, 'rooms')).toEqual(['#acme', '#general', '#rival']);
  });

  it('cannot log in on IRC, and only the right password gets that reason', () => {
    expect(chat.caller('irc').ask('attach|gus123||secret')).toBe('guest-on-irc');
    expect(chat.caller('irc').ask('attach|gus123||wrong')).toBe('not-found');
    expect(chat.caller('irc').ask('attach|ben123||secret')).toBe('ok');
  });

  it('knows a member who writes to them, and can answer', () => {
    post(chat.sam, 'gus', 'hello');
    expect(namesOf(chat.gus, 'people|')).toContain('sam');
    expect(chat.gus.ask('3|sam|hello')).toBe('ok');
  });

  it('loses the people of a room with the room, but can still unblock them', () => {
    chat.gus.must('block|ben', 'leave|#acme');
    expect(namesOf(chat.gus, 'people|')).toEqual(['gus']);
    expect(chat.gus.ask('unblock|ben')).toBe('ok');
    expect(chat.gus.ask('unblock|ben')).toBe('no-person');
  });

  it('does not reach a former colleague with a message that was scheduled earlier', () => {
    chat.gus.must('schedule|ben|2027-01-15T09:00Z|hello', 'schedule|gus|2027-01-15T09:00Z|a note');
    chat.ann.must('remove|#acme|ben');
    chat.waitWithUpkeep(HOUR_MS);

    expect(rowsOf(chat.gus, 'history|gus')).toHaveLength(1);
    expect(namesOf(chat.ben, 'chats')).not.toContain('gus');
    expect(rowsOf(chat.gus, 'later').join()).toContain('stranger');
  });

  it('gets reminders', () => {
    chat.gus.must('remind|2027-01-15T09:00Z||call ann');
    chat.waitWithUpkeep(HOUR_MS);
    expect(rowsOf(chat.gus, 'history|RemindServ').join()).toContain('call ann');
  });
});

describe('the list of accounts', () => {
  it('needs a login while the chat has guests, because a proxy can make any port public', () => {
    expect(chat.caller('nc').ask('2')).toBe('denied');

    for (const name of ['gus', 'rita']) chat.operate({ kind: 'make-member', name });
    expect(chat.caller('nc').ask('2')).toBe('ok');
  });

  it('is refused if the login ends before the node reads the names', () => {
    chat.gus.connection.sendRaw('#70|2|.*\n');
    chat.operate({ kind: 'log-out', name: 'gus' });
    expect(chat.gus.connection.send().join('\n')).not.toContain('sam');
  });
});

describe('the notices of a guest', () => {
  beforeEach(() => void chat.gus.must('who|on'));

  it("report a colleague's profile and pause, but not a stranger's", () => {
    const change = (name: 'ben' | 'sam') => () =>
      chat[name].must('profile|status|busy', 'profile|quiet|2030-01-01');
    expect(pushedDuring(chat.gus, change('ben'))).toEqual(['!profile|ben', '!paused|ben|yes']);
    expect(pushedDuring(chat.gus, change('sam'))).toEqual([]);
  });

  it('do not name a deleted account', () => {
    const pushed = pushedDuring(chat.gus, () => chat.operate({ kind: 'delete', name: 'sam' }));
    expect(pushed).toEqual(['!changed|', '!reload|']);
  });
});

describe("mistakes that other chats have made with guests' access", () => {
  it('search finds no message of another room', () => {
    const id = post(chat.sam, '#general', 'the budget');
    post(chat.rita, '#rival', 'our budget');

    for (const line of ['search|budget', 'find|budget', 'preview|search|budget', 'preview|find|budget'])
      expect(rowsOf(chat.gus, line), line).toEqual([]);
    expect(chat.gus.ask(`preview|show|${id}`)).toBe('no-message');
    expect(rowsOf(chat.ben, 'search|budget')).toHaveLength(1);
  });

  it('a user group lists none of its members, and is never announced', () => {
    const join = () => chat.sam.must('user-group|oncall|sam|yes');
    expect(pushedDuring(chat.gus, join)).toEqual([]);
    expect(rowsOf(chat.gus, 'user-groups')).toEqual([]);
    expect(chat.device().connection.send('#1|0|gus123|secret')).not.toContain('!user-groups|');
  });

  it('an archived open room cannot be found', () => {
    chat.ann.must('room|#general|writes|nobody');
    expect(namesOf(chat.gus, 'rooms')).toEqual(['#acme']);
    expectLikeMissing('preview|history|NAME', '#general', '#missing');
  });

  it('an open room cannot be joined by its name, not even after leaving it', () => {
    chat.operate({ kind: 'welcome', rooms: '' });
    expect(chat.gus.ask('join|#general')).toBe('no-room');
    chat.ann.must('add|#general|gus');
    chat.gus.must('leave|#general');
    expect(chat.gus.ask('join|#general')).toBe('no-room');
  });

  it('presence reaches a guest only for the people whom they know', () => {
    const nc = chat.caller('nc').must('0|gus123|secret', 'who|on');
    chat.gus.must('who|on');
    nc.connection.read();

    const pushed = pushedDuring(chat.gus, () => {
      for (const it of [chat.sam, chat.rita, chat.ben]) it.connection.drop();
    });
    expect(pushed).toEqual(['!offline|ben']);
    expect(nc.connection.read()).toEqual(['[ben is offline]']);
  });

  it('strangers are not listed as unknown users, and not counted', () => {
    expect(chat.gus.must('people|').reply).toMatch(/\|ok\|end$/);
    expect(chat.gus.must('who').reply).toMatch(/\|ok\|3 names$/);
  });
});
