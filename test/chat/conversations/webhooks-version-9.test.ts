import { describe, expect, it } from 'vitest';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { PostingChat } from './posting-chat.ts';

const operate = (chat: PostingChat, command: OperatorCommand) =>
  chat.asNode({ kind: 'operate', operator: 'root', command });
/** The webhook with this key, as a snapshot has it. */
const savedHook = (chat: PostingChat, key = 'k') => copyOf(chat.machine).integrations().hook(key)!;

describe('a strict webhook', () => {
  const STRICT = { kind: 'hook', room: '#hall', name: 'ci', key: 'k', isStrict: true } as const;

  it.each([
    ['a new webhook', { name: 'other', key: 'new' }],
    ['a new code', { key: 'new' }],
    ['its own code', { key: 'k' }],
    ['a further room', { room: '#den', key: 'k' }],
  ])('can be requested with %s', (_, fields) => {
    const chat = new PostingChat(9);
    chat.createRoom('#den', 'ann');

    chat.do('ann', { ...STRICT, ...fields });
    const { firstRoom } = savedHook(chat, fields.key);

    // It is strict if it remembers its first room after it was deleted there.
    const { name, key } = { ...STRICT, ...fields };
    chat.hook(name, key, '#den');
    chat.do('ann', { kind: 'unhook', room: '#hall', name });
    expect(savedHook(chat, key)).toMatchObject({ firstRoom, hasFirstRoom: false });
  });

  it('stays strict with a new code, and keeps the first room in which it was deleted', () => {
    const chat = new PostingChat(9);
    const { firstRoom } = savedHook(chat);
    chat.createRoom('#den', 'ann');
    chat.do('ann', { ...STRICT, room: '#den' });
    chat.do('ann', { kind: 'unhook', room: '#hall', name: 'ci' });
    chat.hook('ci', 'new', '#den');
    expect(savedHook(chat, 'new')).toMatchObject({ firstRoom, hasFirstRoom: false });

    chat.hook('ci', 'new');
    expect(savedHook(chat, 'new')).toMatchObject({ firstRoom, hasFirstRoom: true });
  });

  it.each([
    [12, true],
    [13, false],
  ])(
    'is every webhook from version 13 on: under version %i, posts move to the next room: %s',
    (version, moves) => {
      const chat = new PostingChat(version);
      chat.createRoom('#den', 'ann');
      chat.hook('ci', 'k', '#den');
      chat.do('ann', { kind: 'unhook', room: '#hall', name: 'ci' });
      expect(chat.machine.integrations().hook('k')?.hasFirstRoom).toBe(moves);
    },
  );

  it('is unreadable under version 8', () => {
    const chat = new PostingChat(8);
    expect(chat.do('ann', STRICT).kind).toBe('unreadable');
    expect(operate(chat, STRICT).kind).toBe('unreadable');
  });
});

describe('an unchanged edit of a post', () => {
  it('stores nothing, also for several parts and files', () => {
    const chat = new PostingChat(9);
    const post = chat.posted(['', 'two'], chat.withFiles('one'));
    const hash = chat.machine.stateHash();

    expect(chat.edit(post, ['one', 'two'])).toBe('edited');
    expect(chat.machine.stateHash()).toBe(hash);
  });

  it.each([[['one']], [['one', 'other']], [['one', 'two', 'three']]])('is told apart from %j', (texts) => {
    const chat = new PostingChat(9);
    chat.edit(chat.posted(['one', 'two']), texts);
    expect(chat.texts).toEqual(texts);
  });

  it('adds a line under version 8', () => {
    const chat = new PostingChat(8);
    const post = chat.posted(['one']);
    chat.edit(post, ['one']);
    expect(chat.machine.nextMessageId).toBe(post + 2);
  });
});

describe("a ban of a webhook's creator", () => {
  const BAN = { kind: 'ban', name: 'ann', note: '' } as const;

  it('ends the edits of earlier posts, but not of later ones', () => {
    const chat = new PostingChat(9);
    const earlier = chat.posted(['earlier']);
    operate(chat, BAN);
    expect(chat.edit(earlier, ['x'])).toBe('no-message');

    const later = chat.posted(['later']);
    expect([chat.edit(earlier, ['x']), chat.edit(later, ['x'])]).toEqual(['no-message', 'edited']);
    expect(savedHook(chat).posts.findEditable(later)).toBeDefined();
  });

  it.each(['unban', 'delete'] as const)('still ends them after %s', (kind) => {
    const chat = new PostingChat(9);
    const post = chat.posted(['earlier']);
    operate(chat, BAN);
    operate(chat, { kind, name: 'ann' });
    expect(chat.edit(post, ['x'])).toBe('no-message');
  });

  it('leaves the edits under version 8', () => {
    const chat = new PostingChat(8);
    const post = chat.posted(['earlier']);
    operate(chat, BAN);
    expect(chat.edit(post, ['x'])).toBe('edited');
  });
});
