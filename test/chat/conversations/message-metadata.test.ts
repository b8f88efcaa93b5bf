/*
 * The message features of version 4 of the rules: replies, notices, reactions, pins and files.
 *
 * The command `found` creates a room, and `erase` deletes a message.
 *
 * `VERSION_WITH.messageMetadata` is version 4, and `VERSION_WITH.people` is version 3. History expires after
 * 365 days by default, and expired lines are removed as later messages are sent.
 */

import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { ChatLimits } from '../../../src/chat/state/records.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { send, type Chat, type TestConnection } from '../harness.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { NamedUsers } from './named-users.ts';
import { searchAll } from '../views/search-all.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { blocking } from '../views/blocking-views.ts';

const DAY_MS = 86_400_000;
const NODE = { node: 'n1', number: 0 } as TestConnection;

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
const deleteMessage = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });
const block = (name: string): CommandBody => ({ kind: 'block', name });

/** Ann owns #hall, bob is a member, and cleo is in no room. Every command also checks the state hash. */
class HallUsers extends NamedUsers {
  constructor(version = VERSION_WITH.messageMetadata, limits: Partial<ChatLimits> = {}) {
    super(['ann', 'bob', 'cleo'], { version, limits: { storedMessages: 10_000, ...limits } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('bob', { kind: 'join', room: '#hall' });
  }

  /** The ID of the newest line. */
  get last(): number {
    return this.views.last;
  }

  override do(name: string, body: CommandBody): ChatResult {
    const result = super.do(name, body);
    expect(this.chat.machine.recomputeHash()).toBe(this.chat.machine.stateHash());
    return result;
  }

  /** Runs the command, and returns the ID of the line that it added. */
  say(name: string, body: CommandBody): number {
    this.do(name, body);
    return this.last;
  }

  /**
   * The reactions that this user sees, each as "EMOJI COUNT NAMES". Undefined if they cannot see the message.
   */
  reactions(name: string, id: number): readonly string[] | undefined {
    return this.views
      .reactionsTo(this.account(name), messageId(id))
      ?.reactions.map(({ emoji, count, names }) => `${emoji} ${count} ${names.join(',')}`);
  }
}

const MORE_PEOPLE = ['dora', 'emil', 'finn', 'gina', 'hugo', 'ida'];

describe('an upgrade from version 3', () => {
  it('counts mentions in messages that were already unread', () => {
    const users = new HallUsers(VERSION_WITH.people);
    users.do('ann', send('#hall', '@bob tea?'));
    users.chat.machine.behaviourChanged(RULES.length);

    const hall = blocking(users.views).chatByName(users.account('bob'), '#hall');
    expect(hall).toMatchObject({ unread: 1, notifications: { mentions: 1 } });
  });
});

describe('replies', () => {
  it('refer to their parent message, in rooms and in direct messages', () => {
    const users = new HallUsers();
    const parent = users.say('ann', send('#hall', 'tea?'));
    expect(users.do('bob', reply(parent, 'yes'))).toMatchObject({ action: 'replied', subject: '#hall' });
    expect(users.history('ann').at(-1)).toMatchObject({ kind: 'text', about: parent, text: 'yes' });
    const direct = users.say('ann', send('bob', 'and cake?'));
    expect(users.do('bob', reply(direct, 'always'))).toMatchObject({ kind: 'sent', recipient: 'ann' });
    expect(users.history('ann', 'bob').at(-1)).toMatchObject({ about: direct, text: 'always' });
  });

  it('are visible to members who cannot see the parent message', () => {
    const users = new HallUsers();
    const parent = users.say('ann', send('#hall', 'before cleo'));
    users.do('cleo', { kind: 'join', room: '#hall' });
    users.do('bob', reply(parent, 'indeed'));
    expect(users.history('cleo').at(-1)).toMatchObject({ about: parent, text: 'indeed' });
    expect(users.views.line(users.account('cleo'), messageId(parent))).toBeNull();
    expect(users.do('cleo', reply(parent, 'what?'))).toMatchObject({ why: 'no-message' });
  });

  it('may refer to a deleted message, but not to an event line', () => {
    const users = new HallUsers();
    const parent = users.say('ann', send('#hall', 'tea?'));
    users.do('ann', deleteMessage(parent));
    expect(users.do('bob', reply(parent, 'yes'))).toMatchObject({ action: 'replied' });
    const joined = users.say('cleo', { kind: 'join', room: '#hall' });
    expect(users.do('bob', reply(joined, 'welcome'))).toMatchObject({ why: 'no-message' });
  });
});

describe('notices', () => {
  it('count as unread, are searchable, and stay notices when edited', () => {
    const users = new HallUsers();
    const id = users.say('ann', notice('#hall', 'the disk is full'));
    const hall = blocking(users.views)
      .chats(users.account('bob'))
      .find(({ name }) => name === '#hall');
    expect(hall).toMatchObject({ unread: 1, last: id });
    users.do('ann', edit(id, 'the disk is nearly full'));
    expect(searchAll(users.views, users.account('bob'), 'nearly')).toMatchObject([
      { id, kind: 'notice', text: 'the disk is nearly full' },
    ]);
  });

  it('bypass the mailbox, and are refused if the recipient blocks the sender', () => {
    const users = new HallUsers();
    const id = users.say('ann', notice('cleo', 'hello'));
    expect(users.history('cleo', 'ann')).toMatchObject([{ id, kind: 'notice' }]);
    expect(users.do('cleo', { kind: 'collect', id: 'cleo123' })).toEqual({ kind: 'nothing-kept' });
    users.do('cleo', block('ann'));
    expect(users.do('ann', notice('cleo', 'hello'))).toMatchObject({ why: 'blocked-by' });
  });
});

describe('reactions', () => {
  it("count once per user and emoji, and list five names with the viewer's first", () => {
    const users = new HallUsers();
    const connections = MORE_PEOPLE.map((name) => users.chat.createUser(name));
    for (const connection of connections) users.chat.do(connection, { kind: 'join', room: '#hall' });
    const id = users.say('ann', send('#hall', 'cake'));
    for (const connection of connections) users.chat.do(connection, react(id));
    users.do('bob', react(id));

    // Repeating a reaction succeeds, and changes nothing.
    const hash = users.chat.machine.stateHash();
    expect(users.do('bob', react(id))).toMatchObject({ action: 'reacted', id });
    expect(users.chat.machine.stateHash()).toBe(hash);

    // The six other users and bob make 7.
    users.do('bob', react(id, '🎉'));
    expect(users.reactions('bob', id)).toEqual(['👍 7 bob,dora,emil,finn,gina', '🎉 1 bob']);

    // The query for a range of messages lists all names.
    const all = withoutYielding(
      users.views.reactions(users.account('bob'), '#hall', { first: id, last: id }),
    );
    expect(all).toMatchObject({ messages: [{ reactions: [{ names: ['bob', ...MORE_PEOPLE] }, {}] }] });

    // ann has not reacted, so she sees the first five.
    users.do('bob', unreact(id, '🎉'));
    expect(users.reactions('ann', id)).toEqual(['👍 7 dora,emil,finn,gina,hugo']);
  });

  it('free their memory when removed, and vanish when the message is deleted', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'cake'));
    const before = users.chat.machine.memoryUse().usedBytes;
    users.do('bob', react(id));
    expect(users.chat.machine.memoryUse().usedBytes).toBeGreaterThan(before);
    users.do('bob', unreact(id));
    expect(users.chat.machine.memoryUse().usedBytes).toBe(before);

    users.do('bob', react(id));
    users.do('ann', deleteMessage(id));
    expect(users.reactions('bob', id)).toBeUndefined();
    expect(users.do('bob', react(id))).toMatchObject({ why: 'deleted-message' });
  });

  it('are refused and hidden for users who cannot see the message', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'cake'));
    expect(users.do('cleo', react(id))).toMatchObject({ why: 'no-message' });
    expect(users.reactions('cleo', id)).toBeUndefined();
  });

  it('are hidden if from a blocked user, who also cannot react in direct messages', () => {
    const users = new HallUsers();
    const [inRoom, direct] = [users.say('ann', send('#hall', 'cake')), users.say('ann', send('bob', 'cake'))];
    for (const id of [inRoom, direct]) users.do('bob', react(id));

    users.do('ann', block('bob'));
    expect([inRoom, direct].map((id) => users.reactions('ann', id))).toEqual([[], []]);
    expect(users.reactions('bob', inRoom)).toEqual(['👍 1 bob']);

    // In the direct conversation, bob can no longer react or pin, but he can take his reaction back.
    expect(users.do('bob', react(direct, '🎉'))).toMatchObject({ why: 'blocked-by', subject: 'ann' });
    expect(users.do('bob', pin(direct))).toMatchObject({ why: 'blocked-by' });
    expect(users.do('bob', unreact(direct))).toMatchObject({ action: 'unreacted' });
  });

  it('are limited to 20 different emoji per message', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'cake'));
    for (let n = 0; n < 20; n += 1)
      expect(users.do('bob', react(id, String.fromCodePoint(0x1f600 + n)))).toMatchObject({
        action: 'reacted',
      });
    expect(users.do('bob', react(id, '🎉'))).toMatchObject({ why: 'too-many-emoji', limit: 20 });
    // An emoji that the message already has is still accepted.
    expect(users.do('ann', react(id, '\u{1f600}'))).toMatchObject({ action: 'reacted' });
  });
});

describe('pinned messages', () => {
  it("can be pinned by a room's owner, or by either user of a direct conversation", () => {
    const users = new HallUsers();
    const id = users.say('bob', send('#hall', 'the plan'));
    expect(users.do('bob', pin(id))).toMatchObject({ why: 'not-an-operator', subject: '#hall' });
    expect(users.do('ann', pin(id))).toMatchObject({ action: 'pinned' });
    expect(withoutYielding(users.views.pins(users.account('bob'), '#hall'))).toMatchObject([
      { id, text: 'the plan' },
    ]);
    expect(withoutYielding(users.views.pins(users.account('cleo'), '#hall'))).toBe('not-a-member');

    const direct = users.say('ann', send('bob', 'our plan'));
    expect(users.do('bob', pin(direct))).toMatchObject({ action: 'pinned' });
    expect(withoutYielding(users.views.pins(users.account('ann'), 'bob'))).toMatchObject([{ id: direct }]);
  });

  it('are limited to 20 per conversation', () => {
    const users = new HallUsers();
    for (let n = 0; n < 20; n += 1) users.do('ann', pin(users.say('ann', send('#hall', `${n}`))));
    const id = users.say('ann', send('#hall', 'one more'));
    expect(users.do('ann', pin(id))).toMatchObject({ why: 'too-many-pins', limit: 20 });
    // The previous message is the 20th pin.
    users.do('ann', unpin(id - 1));
    expect(users.do('ann', pin(id))).toMatchObject({ action: 'pinned' });
  });

  it('survive trimming to historyLines', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'the plan'));
    users.do('ann', pin(id));

    const limits = { ...users.views.limits, historyLines: 3 };
    users.chat.do(NODE, { kind: 'configure', limits });
    for (let n = 0; n < 9; n += 1) users.do('ann', send('#hall', `${n}`));
    expect(users.history('ann').map(({ text }) => text)).toEqual(['the plan', '6', '7', '8']);
  });

  it('stay hidden from a user who blocked their author at the time, however old they get', () => {
    const users = new HallUsers();
    users.do('bob', block('ann'));
    const id = users.say('ann', send('#hall', 'about bob'));
    users.do('ann', pin(id));
    users.do('bob', { kind: 'unblock', name: 'ann' });

    // A year on, bob changes his blocks again. The ended block of ann must not be forgotten then.
    users.chat.advanceTime(400 * DAY_MS);
    for (const text of ['a', 'b']) users.do('ann', send('#hall', text));
    users.do('bob', block('cleo'));
    expect(withoutYielding(users.views.pins(users.account('bob'), '#hall'))).toEqual([]);
    expect(withoutYielding(users.views.pins(users.account('ann'), '#hall'))).toHaveLength(1);
  });

  it('outlive historyDays until they are unpinned or deleted', () => {
    const users = new HallUsers();
    const ids = ['one', 'two', 'three'].map((text) => users.say('ann', send('#hall', text)));
    for (const id of ids.slice(0, 2)) users.do('ann', pin(id));

    users.chat.advanceTime(400 * DAY_MS);
    users.do('ann', send('#hall', 'a year later'));
    users.do('ann', send('#hall', 'and more'));
    const texts = () => users.history('ann').map(({ text }) => text);
    expect(texts()).toEqual(['one', 'two', 'a year later', 'and more']);

    // An expired message goes as soon as it is unpinned or deleted. A deletion adds a line that announces it.
    users.do('ann', unpin(ids[0]!));
    expect(texts()).toEqual(['two', 'a year later', 'and more']);
    users.do('ann', deleteMessage(ids[1]!));
    expect(users.history('ann').map(({ kind }) => kind)).toEqual(['text', 'text', 'deletion']);
  });
});

describe('message metadata', () => {
  it('is freed when its message expires', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'cake'));
    users.do('bob', react(id));
    users.do('ann', edit(id, 'more cake'));
    users.chat.advanceTime(400 * DAY_MS);
    for (const text of ['a', 'b']) users.do('ann', send('#hall', text));

    // For comparison, build a chat that never had the message, its reaction or its edit.
    const fresh = new HallUsers();
    fresh.chat.advanceTime(400 * DAY_MS);
    for (const text of ['a', 'b']) fresh.do('ann', send('#hall', text));
    expect(users.views.line(users.account('ann'), messageId(id))).toBeNull();
    expect(users.chat.machine.memoryUse().usedBytes).toBe(fresh.chat.machine.memoryUse().usedBytes);
  });

  it('survives a snapshot', () => {
    const users = new HallUsers();
    const id = users.say('ann', send('#hall', 'cake'));
    users.do('bob', react(id));
    users.do('ann', pin(id));
    users.do('ann', edit(id, 'more cake'));

    const copy = copyOf(users.chat.machine, RULES);
    expect(copy.stateHash()).toBe(users.chat.machine.stateHash());
    expect(copy.conversations().reactionsTo(users.account('ann'), messageId(id))).toMatchObject({
      reactions: [{ emoji: '👍', names: ['bob'] }],
    });
  });

  it('counts toward the memory for history, also after restoring a snapshot', () => {
    const users = new HallUsers(VERSION_WITH.messageMetadata, { stateBytes: 300_000 });
    const sendAndReact = (chat: Chat, count: number): void => {
      for (let n = 0; n < count; n += 1) {
        chat.do(users.connectionOf('ann'), send('#hall', 'cake'));
        chat.do(users.connectionOf('bob'), react(chat.machine.conversations().last));
      }
    };

    // 500 messages with reactions exceed the memory for history, so both replicas must trim the same ones.
    sendAndReact(users.chat, 300);
    const restored = users.chat.withMachine(copyOf(users.chat.machine, RULES));
    for (const chat of [users.chat, restored]) sendAndReact(chat, 200);
    expect(restored.machine.stateHash()).toBe(users.chat.machine.stateHash());
    // Fewer than 400 of the 500 are left. Without reactions, they would need a third of the memory.
    expect(users.history('ann').length).toBeLessThan(400);
  });

  it('hides a message that a blocked user edited, even if the edit predates version 4', () => {
    const users = new HallUsers(VERSION_WITH.people);
    const [first, second] = [users.say('bob', send('#hall', 'one')), users.say('bob', send('#hall', 'two'))];

    // bob edits one message before the upgrade, and one after it. ann sees both as deleted.
    users.do('ann', block('bob'));
    users.do('bob', edit(first, 'worse'));
    users.chat.machine.behaviourChanged(VERSION_WITH.messageMetadata);
    users.do('bob', edit(second, 'worse'));
    const editedLines = () => users.history('ann').filter(({ id }) => id === first || id === second);
    expect(editedLines()).toMatchObject([{ kind: 'deleted' }, { kind: 'deleted' }]);

    // An edit after the unblock makes them visible again.
    users.do('ann', { kind: 'unblock', name: 'bob' });
    for (const id of [first, second]) users.do('bob', edit(id, 'better'));
    expect(editedLines()).toMatchObject([{ text: 'better' }, { text: 'better' }]);
  });
});

it.each([reply(4, 'x'), notice('#hall', 'x'), react(4), unreact(4), pin(4), unpin(4)])(
  '$kind is unreadable under version 3 of the rules',
  (body) => {
    const users = new HallUsers(VERSION_WITH.people);
    const hash = users.chat.machine.stateHash();
    expect(users.do('ann', body)).toEqual({ kind: 'unreadable' });
    expect(users.chat.machine.stateHash()).toBe(hash);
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
  /** Limits the bytes of one file to 50, of all files to `inAll`, and of one sender's files to `ofSender`. */
  const limitFiles = (users: HallUsers, inAll: number, ofSender = inAll): void => {
    users.chat.do(NODE, { kind: 'limit-files', file: 50, inAll, ofSender });
  };
  /** Those of the IDs whose files are still stored, separated by spaces. */
  const storedFiles = (users: HallUsers, ...ids: readonly string[]) =>
    ids.filter((id) => users.chat.machine.files().find(id) !== null).join(' ');

  it('are deleted when their message is deleted or edited to drop their address', () => {
    const users = new HallUsers();
    const [first, second] = [users.say('ann', sendFile('a')), users.say('ann', sendFile('b', 10, 'bob'))];
    expect(users.history('bob').at(-1)).toMatchObject({
      kind: 'text',
      text: 'cake /files/a/cake.jpg?bytes=10',
    });

    // A file can be sent only once, and survives an edit that keeps its address.
    expect(users.do('ann', sendFile('a'))).toMatchObject({ why: 'file-sent' });
    users.do('ann', edit(first, 'my cake /files/a/cake.jpg?bytes=10'));
    expect(storedFiles(users, 'a', 'b')).toBe('a b');

    users.do('ann', edit(first, 'no cake'));
    users.do('ann', deleteMessage(second));
    expect(storedFiles(users, 'a', 'b')).toBe('');
  });

  it('are limited in size, and the oldest are evicted at the total limit', () => {
    const users = new HallUsers();
    limitFiles(users, 100);
    expect(users.do('ann', sendFile('large', 51))).toMatchObject({ why: 'file-too-large' });
    // Three files of 40 bytes exceed the total of 100. The message of the evicted file stays.
    for (const id of ['a', 'b', 'c']) users.do('ann', sendFile(id, 40));
    expect(storedFiles(users, 'a', 'b', 'c')).toBe('b c');
    expect(users.history('ann').filter(({ text }) => text.includes('/files/'))).toHaveLength(3);
  });

  it('are refused while storage is far above its limit, until eviction catches up', () => {
    const users = new HallUsers();
    for (const id of ['a', 'b']) users.do('ann', sendFile(id, 40));
    limitFiles(users, 50);

    // 80 bytes are stored, and the limit is now 50. Files are evicted after the refusal, so the retry
    // succeeds.
    expect(users.do('ann', sendFile('c', 40))).toMatchObject({ why: 'files-full' });
    expect(users.do('ann', sendFile('c', 40)).kind).toBe('done');
    expect(storedFiles(users, 'a', 'b', 'c')).toBe('c');
  });

  it('can be linked by other users, whose links are marked as gone after deletion', () => {
    const users = new HallUsers();
    const id = 'a'.repeat(32);
    const sent = users.say('ann', sendFile(id));
    const address = `/files/${id}/cake.jpg?bytes=10`;
    const texts = [`see ${address}`, `http://192.0.2.1:8001${address}`];
    for (const text of texts) users.say('bob', send('#hall', text));
    const seen = () =>
      users.history('ann').flatMap(({ from, text }) => (from === 'bob' && text !== '' ? text : []));

    expect(seen()).toEqual(texts);
    users.do('ann', deleteMessage(sent));
    expect(seen()).toEqual(texts.map((text) => `${text}&type=application/octet-stream&gone=yes`));
  });

  it("evict only the sender's own files when the sender exceeds their quota", () => {
    const users = new HallUsers();
    limitFiles(users, 1_000, 100);
    users.do('bob', sendFile('a', 40));
    // ann's three files of 40 bytes exceed her quota of 100, so her oldest goes. bob's older file stays.
    for (const id of ['b', 'c', 'd']) users.do('ann', sendFile(id, 40));
    expect(storedFiles(users, 'a', 'b', 'c', 'd')).toBe('a c d');
  });

  it('are evicted identically on a replica restored from a snapshot', () => {
    const users = new HallUsers();
    for (const id of ['a', 'b', 'c']) users.do('ann', sendFile(id, 40));
    const restored = users.chat.withMachine(copyOf(users.chat.machine, RULES));

    // 120 bytes are stored, so a limit of 90 evicts the oldest file.
    for (const chat of [users.chat, restored]) {
      chat.do(NODE, { kind: 'limit-files', file: 50, inAll: 90, ofSender: 90 });
      chat.do(NODE, { kind: 'trim' });
      expect(chat.machine.files().find('a')).toBeNull();
    }
    expect(restored.machine.stateHash()).toBe(users.chat.machine.stateHash());
  });
});
