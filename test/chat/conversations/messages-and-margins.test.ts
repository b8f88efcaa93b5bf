import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { RULES, VERSION_WITH_METADATA, VERSION_WITH_PEOPLE } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { send, type Chat, type Seat } from '../harness.ts';
import { copyOf } from '../snapshot/carry.ts';
import { PeopleByName } from './people-by-name.ts';

const DAY_MS = 86_400_000;
const NODE = { node: 'n1', number: 0 } as Seat;

const reply = (id: number, text: string): CommandBody => ({ kind: 'reply', message: messageId(id), text });
const notice = (to: string, text: string): CommandBody => ({ kind: 'notice', to, text });
const react = (id: number, emoji = '👍'): CommandBody => ({ kind: 'react', message: messageId(id), emoji });
const unreact = (id: number, emoji = '👍'): CommandBody => ({
  kind: 'unreact',
  message: messageId(id),
  emoji,
});
const pin = (id: number): CommandBody => ({ kind: 'pin', message: messageId(id) });
const unpin = (id: number): CommandBody => ({ kind: 'unpin', message: messageId(id) });
const edit = (id: number, text: string): CommandBody => ({ kind: 'edit', message: messageId(id), text });
const erase = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });
const block = (name: string): CommandBody => ({ kind: 'block', name });

/** Ann owns #hall, where bob is, too. Cleo is in no room. */
class Talk extends PeopleByName {
  constructor(version = VERSION_WITH_METADATA, limits: Partial<ChatLimits> = {}) {
    super(['ann', 'bob', 'cleo'], { version, limits: { storedMessages: 10_000, ...limits } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('bob', { kind: 'join', room: '#hall' });
  }

  get last(): number {
    return this.views.last;
  }

  override do(name: string, body: CommandBody): ChatResult {
    const result = super.do(name, body);
    expect(this.chat.machine.recomputeHash()).toBe(this.chat.machine.stateHash());
    return result;
  }

  /** Gives the number of the line that it added. */
  say(name: string, body: CommandBody): number {
    this.do(name, body);
    return this.last;
  }

  reactions(name: string, id: number): readonly string[] | undefined {
    return this.views
      .reactionsTo(this.account(name), messageId(id))
      ?.reactions.map(({ emoji, count, names }) => `${emoji} ${count} ${names.join(',')}`);
  }
}

const MORE_PEOPLE = ['dora', 'emil', 'finn', 'gina', 'hugo', 'ida'];

describe('an upgrade to version 4', () => {
  it('counts mentions in what was unread and counted before', () => {
    const talk = new Talk(VERSION_WITH_PEOPLE);
    talk.do('ann', send('#hall', '@bob tea?'));
    const hall = () => talk.views.chatByName(talk.account('bob'), '#hall');
    expect(hall()).toMatchObject({ unread: 1, notifications: null });
    talk.chat.machine.behaviourChanged(VERSION_WITH_METADATA);
    expect(hall()).toMatchObject({ unread: 1, notifications: { mentions: 1 } });
  });
});

describe('a reply', () => {
  it('is a text that names the message which it answers, in a room and between two', () => {
    const talk = new Talk();
    const asked = talk.say('ann', send('#hall', 'tea?'));
    expect(talk.do('bob', reply(asked, 'yes'))).toMatchObject({ deed: 'replied', subject: '#hall' });
    expect(talk.history('ann').at(-1)).toMatchObject({ kind: 'text', about: asked, text: 'yes' });
    const direct = talk.say('ann', send('bob', 'and cake?'));
    expect(talk.do('bob', reply(direct, 'always'))).toMatchObject({ kind: 'sent', recipient: 'ann' });
    expect(talk.history('ann', 'bob').at(-1)).toMatchObject({ about: direct, text: 'always' });
  });

  it('reaches those who do not see what it answers, as a message of its own', () => {
    const talk = new Talk();
    const asked = talk.say('ann', send('#hall', 'before cleo'));
    talk.do('cleo', { kind: 'join', room: '#hall' });
    talk.do('bob', reply(asked, 'indeed'));
    expect(talk.history('cleo').at(-1)).toMatchObject({ about: asked, text: 'indeed' });
    expect(talk.views.line(talk.account('cleo'), messageId(asked))).toBeNull();
    expect(talk.do('cleo', reply(asked, 'what?'))).toMatchObject({ why: 'no-message' });
  });

  it('may answer a message that was deleted meanwhile, and no line that is none', () => {
    const talk = new Talk();
    const asked = talk.say('ann', send('#hall', 'tea?'));
    talk.do('ann', erase(asked));
    expect(talk.do('bob', reply(asked, 'yes'))).toMatchObject({ deed: 'replied' });
    const joined = talk.say('cleo', { kind: 'join', room: '#hall' });
    expect(talk.do('bob', reply(joined, 'welcome'))).toMatchObject({ why: 'no-message' });
  });
});

describe('a notice', () => {
  it('is counted and found like a text, and stays a notice when it is edited', () => {
    const talk = new Talk();
    const id = talk.say('ann', notice('#hall', 'the disk is full'));
    const hall = talk.views.chats(talk.account('bob')).find(({ name }) => name === '#hall');
    expect(hall).toMatchObject({ unread: 1, last: id });
    talk.do('ann', edit(id, 'the disk is nearly full'));
    const query = { conversation: null, words: ['nearly'], below: Infinity };
    expect(talk.views.search(talk.account('bob'), query, 100)).toMatchObject({
      found: [{ id, kind: 'notice', text: 'the disk is nearly full' }],
    });
  });

  it('to a person is for devices only: it is in no mailbox', () => {
    const talk = new Talk();
    const id = talk.say('ann', notice('cleo', 'hello'));
    expect(talk.history('cleo', 'ann')).toMatchObject([{ id, kind: 'notice' }]);
    expect(talk.do('cleo', { kind: 'collect', id: 'cleo123' })).toEqual({ kind: 'nothing-kept' });
    talk.do('cleo', block('ann'));
    expect(talk.do('ann', notice('cleo', 'hello'))).toMatchObject({ why: 'blocked-by' });
  });
});

describe('reactions', () => {
  it('are counted by emoji, with five names at most and the own one first, and are given once', () => {
    const talk = new Talk();
    const seats = MORE_PEOPLE.map((name) => talk.chat.person(name));
    for (const seat of seats) talk.chat.do(seat, { kind: 'join', room: '#hall' });
    const id = talk.say('ann', send('#hall', 'cake'));
    for (const seat of seats) talk.chat.do(seat, react(id));
    talk.do('bob', react(id));
    const hash = talk.chat.machine.stateHash();
    expect(talk.do('bob', react(id))).toMatchObject({ deed: 'reacted', id });
    expect(talk.chat.machine.stateHash()).toBe(hash);
    talk.do('bob', react(id, '🎉'));
    expect(talk.reactions('bob', id)).toEqual(['👍 7 bob,dora,emil,finn,gina', '🎉 1 bob']);
    const all = talk.views.reactions(talk.account('bob'), '#hall', { first: id, last: id });
    expect(all).toMatchObject({ messages: [{ reactions: [{ names: ['bob', ...MORE_PEOPLE] }, {}] }] });
    talk.do('bob', unreact(id, '🎉'));
    expect(talk.reactions('ann', id)).toEqual(['👍 7 dora,emil,finn,gina,hugo']);
  });

  it('leave nothing behind when they are taken back, or when their message is deleted', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'cake'));
    const before = talk.chat.machine.room().usedBytes;
    talk.do('bob', react(id));
    expect(talk.chat.machine.room().usedBytes).toBeGreaterThan(before);
    talk.do('bob', unreact(id));
    expect(talk.chat.machine.room().usedBytes).toBe(before);
    talk.do('bob', react(id));
    talk.do('ann', erase(id));
    expect(talk.reactions('bob', id)).toBeUndefined();
    expect(talk.do('bob', react(id))).toMatchObject({ why: 'deleted-message' });
  });

  it('are for those who see the message', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'cake'));
    expect(talk.do('cleo', react(id))).toMatchObject({ why: 'no-message' });
    expect(talk.reactions('cleo', id)).toBeUndefined();
  });

  it('of people whom one blocks are not shown, and between two they cannot react', () => {
    const talk = new Talk();
    const [inRoom, direct] = [talk.say('ann', send('#hall', 'cake')), talk.say('ann', send('bob', 'cake'))];
    for (const id of [inRoom, direct]) talk.do('bob', react(id));
    talk.do('ann', block('bob'));
    expect([inRoom, direct].map((id) => talk.reactions('ann', id))).toEqual([[], []]);
    expect(talk.reactions('bob', inRoom)).toEqual(['👍 1 bob']);
    expect(talk.do('bob', react(direct, '🎉'))).toMatchObject({ why: 'blocked-by', subject: 'ann' });
    expect(talk.do('bob', pin(direct))).toMatchObject({ why: 'blocked-by' });
    expect(talk.do('bob', unreact(direct))).toMatchObject({ deed: 'unreacted' });
  });

  it('are limited to 20 different emoji below one message', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'cake'));
    for (let n = 0; n < 20; n += 1)
      expect(talk.do('bob', react(id, String.fromCodePoint(0x1f600 + n)))).toMatchObject({ deed: 'reacted' });
    expect(talk.do('bob', react(id, '🎉'))).toMatchObject({ why: 'too-many-emoji', limit: 20 });
    expect(talk.do('ann', react(id, '\u{1f600}'))).toMatchObject({ deed: 'reacted' });
  });
});

describe('pinned messages', () => {
  it('are pinned by the owner of a room, or by either of two people', () => {
    const talk = new Talk();
    const id = talk.say('bob', send('#hall', 'the plan'));
    expect(talk.do('bob', pin(id))).toMatchObject({ why: 'not-an-operator', subject: '#hall' });
    expect(talk.do('ann', pin(id))).toMatchObject({ deed: 'pinned' });
    expect(talk.views.pins(talk.account('bob'), '#hall')).toMatchObject([{ id, text: 'the plan' }]);
    expect(talk.views.pins(talk.account('cleo'), '#hall')).toBe('not-a-member');
    const direct = talk.say('ann', send('bob', 'our plan'));
    expect(talk.do('bob', pin(direct))).toMatchObject({ deed: 'pinned' });
    expect(talk.views.pins(talk.account('ann'), 'bob')).toMatchObject([{ id: direct }]);
  });

  it('are 20 at most', () => {
    const talk = new Talk();
    for (let n = 0; n < 20; n += 1) talk.do('ann', pin(talk.say('ann', send('#hall', `${n}`))));
    const id = talk.say('ann', send('#hall', 'one more'));
    expect(talk.do('ann', pin(id))).toMatchObject({ why: 'too-many-pins', limit: 20 });
    talk.do('ann', unpin(id - 1));
    expect(talk.do('ann', pin(id))).toMatchObject({ deed: 'pinned' });
  });

  it('stay when the conversation is at its limit, and the lines behind them go', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'the plan'));
    talk.do('ann', pin(id));
    const limits = { ...talk.views.limits, historyLines: 3 };
    talk.chat.do(NODE, { kind: 'configure', limits });
    for (let n = 0; n < 9; n += 1) talk.do('ann', send('#hall', `${n}`));
    expect(talk.history('ann').map(({ text }) => text)).toEqual(['the plan', '6', '7', '8']);
  });

  it('stay hidden from who was blocking their author, however old they grow', () => {
    const talk = new Talk();
    talk.do('bob', block('ann'));
    const id = talk.say('ann', send('#hall', 'about bob'));
    talk.do('ann', pin(id));
    talk.do('bob', { kind: 'unblock', name: 'ann' });
    talk.chat.pass(400 * DAY_MS);
    for (const text of ['a', 'b']) talk.do('ann', send('#hall', text));
    talk.do('bob', block('cleo'));
    expect(talk.views.pins(talk.account('bob'), '#hall')).toEqual([]);
    expect(talk.views.pins(talk.account('ann'), '#hall')).toHaveLength(1);
  });

  it('stay when their days are over, until they are unpinned or deleted', () => {
    const talk = new Talk();
    const ids = ['one', 'two', 'three'].map((text) => talk.say('ann', send('#hall', text)));
    for (const id of ids.slice(0, 2)) talk.do('ann', pin(id));
    talk.chat.pass(400 * DAY_MS);
    talk.do('ann', send('#hall', 'a year later'));
    talk.do('ann', send('#hall', 'and more'));
    const texts = () => talk.history('ann').map(({ text }) => text);
    expect(texts()).toEqual(['one', 'two', 'a year later', 'and more']);
    talk.do('ann', unpin(ids[0]!));
    expect(texts()).toEqual(['two', 'a year later', 'and more']);
    talk.do('ann', erase(ids[1]!));
    expect(talk.history('ann').map(({ kind }) => kind)).toEqual(['text', 'text', 'deletion']);
  });
});

describe('what is known of a message besides its text', () => {
  it('goes with its message', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'cake'));
    talk.do('bob', react(id));
    talk.do('ann', edit(id, 'more cake'));
    talk.chat.pass(400 * DAY_MS);
    for (const text of ['a', 'b']) talk.do('ann', send('#hall', text));
    const fresh = new Talk();
    fresh.chat.pass(400 * DAY_MS);
    for (const text of ['a', 'b']) fresh.do('ann', send('#hall', text));
    expect(talk.views.line(talk.account('ann'), messageId(id))).toBeNull();
    expect(talk.chat.machine.room().usedBytes).toBe(fresh.chat.machine.room().usedBytes);
  });

  it('is in a snapshot', () => {
    const talk = new Talk();
    const id = talk.say('ann', send('#hall', 'cake'));
    talk.do('bob', react(id));
    talk.do('ann', pin(id));
    talk.do('ann', edit(id, 'more cake'));
    const copy = copyOf(talk.chat.machine, RULES);
    expect(copy.stateHash()).toBe(talk.chat.machine.stateHash());
    expect(copy.conversations()!.reactionsTo(talk.account('ann'), messageId(id))).toMatchObject({
      reactions: [{ emoji: '👍', names: ['bob'] }],
    });
  });

  it('counts as history, on a node that has loaded a snapshot, too', () => {
    const talk = new Talk(VERSION_WITH_METADATA, { stateBytes: 300_000 });
    const chatter = (chat: Chat, count: number): void => {
      for (let n = 0; n < count; n += 1) {
        chat.do(talk.seat('ann'), send('#hall', 'cake'));
        chat.do(talk.seat('bob'), react(chat.machine.conversations()!.last));
      }
    };
    chatter(talk.chat, 300);
    const other = talk.chat.with(copyOf(talk.chat.machine, RULES));
    for (const chat of [talk.chat, other]) chatter(chat, 200);
    expect(other.machine.stateHash()).toBe(talk.chat.machine.stateHash());
    // Texts alone would take a third of it.
    expect(talk.history('ann').length).toBeLessThan(400);
  });

  it('says which edit hides a message, also where an earlier version of the rules held when it was written', () => {
    const talk = new Talk(VERSION_WITH_PEOPLE);
    const [first, second] = [talk.say('bob', send('#hall', 'one')), talk.say('bob', send('#hall', 'two'))];
    talk.do('ann', block('bob'));
    talk.do('bob', edit(first, 'worse'));
    talk.chat.machine.behaviourChanged(VERSION_WITH_METADATA);
    talk.do('bob', edit(second, 'worse'));
    const kinds = () => talk.history('ann').filter(({ id }) => id === first || id === second);
    expect(kinds()).toMatchObject([{ kind: 'deleted' }, { kind: 'deleted' }]);
    talk.do('ann', { kind: 'unblock', name: 'bob' });
    for (const id of [first, second]) talk.do('bob', edit(id, 'better'));
    expect(kinds()).toMatchObject([{ text: 'better' }, { text: 'better' }]);
  });
});

it.each([reply(4, 'x'), notice('#hall', 'x'), react(4), unreact(4), pin(4), unpin(4)])(
  '$kind is unknown to the released versions of the rules',
  (body) => {
    const talk = new Talk(VERSION_WITH_PEOPLE);
    const hash = talk.chat.machine.stateHash();
    expect(talk.do('ann', body)).toEqual({ kind: 'unreadable' });
    expect(talk.chat.machine.stateHash()).toBe(hash);
  },
);

describe('files', () => {
  const FILE = { type: 'image/jpeg', bytes: 10, checksum: '' };
  const sendFile = (id: string, bytes = 10, to = '#hall'): CommandBody => ({
    kind: 'file',
    to,
    text: `cake /files/${id}/cake.jpg?bytes=${bytes}`,
    file: { ...FILE, id, name: 'cake.jpg', bytes },
  });
  const limit = (talk: Talk, inAll: number, ofSender = inAll): void => {
    talk.chat.do(NODE, { kind: 'limit-files', file: 50, inAll, ofSender });
  };
  const there = (talk: Talk, ...ids: readonly string[]) =>
    ids.filter((id) => talk.views.file(id) !== null).join(' ');

  it('come with a text, and go when it is deleted, or edited without their address', () => {
    const talk = new Talk();
    const [first, second] = [talk.say('ann', sendFile('a')), talk.say('ann', sendFile('b', 10, 'bob'))];
    expect(talk.history('bob').at(-1)).toMatchObject({
      kind: 'text',
      text: 'cake /files/a/cake.jpg?bytes=10',
    });
    expect(talk.do('ann', sendFile('a'))).toMatchObject({ why: 'file-sent' });
    talk.do('ann', edit(first, 'my cake /files/a/cake.jpg?bytes=10'));
    expect(there(talk, 'a', 'b')).toBe('a b');
    talk.do('ann', edit(first, 'no cake'));
    talk.do('ann', erase(second));
    expect(there(talk, 'a', 'b')).toBe('');
  });

  it('are limited in size, and the oldest go first', () => {
    const talk = new Talk();
    limit(talk, 100);
    expect(talk.do('ann', sendFile('large', 51))).toMatchObject({ why: 'file-too-large' });
    for (const id of ['a', 'b', 'c']) talk.do('ann', sendFile(id, 40));
    expect(there(talk, 'a', 'b', 'c')).toBe('b c');
    expect(talk.history('ann').filter(({ text }) => text.includes('/files/'))).toHaveLength(3);
  });

  it('are refused while there are far too many, until some are gone', () => {
    const talk = new Talk();
    for (const id of ['a', 'b']) talk.do('ann', sendFile(id, 40));
    limit(talk, 50);
    expect(talk.do('ann', sendFile('c', 40))).toMatchObject({ why: 'files-full' });
    expect(talk.do('ann', sendFile('c', 40)).kind).toBe('done');
    expect(there(talk, 'a', 'b', 'c')).toBe('c');
  });

  it('can be named by others, too, until they are gone', () => {
    const talk = new Talk();
    const id = 'a'.repeat(32);
    const sent = talk.say('ann', sendFile(id));
    const address = `/files/${id}/cake.jpg?bytes=10`;
    const texts = [`see ${address}`, `http://192.0.2.1:8001${address}`];
    for (const text of texts) talk.say('bob', send('#hall', text));
    const seen = () =>
      talk.history('ann').flatMap(({ from, text }) => (from === 'bob' && text !== '' ? text : []));
    expect(seen()).toEqual(texts);
    talk.do('ann', erase(sent));
    expect(seen()).toEqual(texts.map((text) => `${text}&type=application/octet-stream&gone=yes`));
  });

  it('of one who sends more than a share push out its own, and nobody else’s', () => {
    const talk = new Talk();
    limit(talk, 1_000, 100);
    talk.do('bob', sendFile('a', 40));
    for (const id of ['b', 'c', 'd']) talk.do('ann', sendFile(id, 40));
    expect(there(talk, 'a', 'b', 'c', 'd')).toBe('a c d');
  });

  it('are known to a node that has loaded a snapshot', () => {
    const talk = new Talk();
    for (const id of ['a', 'b', 'c']) talk.do('ann', sendFile(id, 40));
    const other = talk.chat.with(copyOf(talk.chat.machine, RULES));
    for (const chat of [talk.chat, other]) {
      chat.do(NODE, { kind: 'limit-files', file: 50, inAll: 90, ofSender: 90 });
      chat.do(NODE, { kind: 'trim' });
      expect(chat.machine.conversations()!.file('a')).toBeNull();
    }
    expect(other.machine.stateHash()).toBe(talk.chat.machine.stateHash());
  });
});
