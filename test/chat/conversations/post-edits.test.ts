/* From version 8 of the rules on, a webhook edits the posts that were made with its code. */

import { describe, expect, it, vi } from 'vitest';
import { withoutYielding } from '../../../src/base/work.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { FLAG } from '../../../src/chat/state/messages/message-codec.ts';
import { fieldsOf } from '../../../src/chat/views/format-lines.ts';
import { MessageReader } from '../../../src/chat/views/message-reader.ts';
import { parseConversationLine } from '../../../src/client/server-line.ts';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { PostingChat } from './posting-chat.ts';

describe("an edit of a webhook's post", () => {
  it("is announced like a user's, and the post stays a notice, with a mark", () => {
    const chat = new PostingChat();
    const id = chat.posted(['Deploying']);
    expect(chat.notices[0]?.isEdited).toBeUndefined();
    expect(chat.edit(id, ['Deployed'])).toBe('edited');

    const received = chat.history('bob').map((line) => parseConversationLine(fieldsOf(line, true)));
    expect(received.slice(-2)).toMatchObject([
      { id, kind: 'notice', text: 'Deployed', isEdited: true },
      { kind: 'edit', from: 'ci-bot', about: id, text: 'Deployed' },
    ]);
  });

  it('leaves no mark in a reply that was being read while the post was deleted', () => {
    const chat = new PostingChat();
    const id = chat.posted(['Deploying']);
    chat.edit(id, ['Deployed']);

    // The spy captures the query's reader.
    const spy = vi.spyOn(MessageReader.prototype, 'refreshed');
    const earlier = chat.history('bob').slice(-2);
    const reader = spy.mock.contexts[0] as MessageReader;
    spy.mockRestore();

    chat.do('ann', { kind: 'erase', message: id });
    const refreshed = withoutYielding(reader.refreshed(earlier));
    expect(refreshed).toMatchObject([{ kind: 'deleted' }, { kind: 'edit' }]);
    expect(refreshed).toEqual(chat.history('bob').slice(-3, -1));
  });

  it('replaces all parts, and deletes the surplus ones with their pins', () => {
    const chat = new PostingChat();
    const id = chat.posted(['a', 'b', 'c']);
    chat.posted(['next']);
    chat.do('ann', { kind: 'pin', message: messageId(id + 2) });
    chat.restore();

    chat.edit(id, ['d', 'e']);
    expect(chat.texts).toEqual(['d', 'e', 'next']);
    expect(chat.history('bob').at(-1)).toMatchObject({ kind: 'deletion', about: id + 2 });
    const room = chat.machine.integrations().hook('k')!.firstRoom;
    expect(chat.views.pinnedIn(chat.account('bob'), room)).toMatchObject({ messages: [] });
  });

  it('adds missing parts as replies to the post, and later edits cover them', () => {
    const chat = new PostingChat();
    const id = chat.posted(['short']);
    chat.posted(['next']);

    chat.edit(id, ['a', 'b', 'c']);
    expect(chat.notices.map(({ text, about }) => [text, about])).toEqual([
      ['a', 0],
      ['next', 0],
      ['b', id],
      ['c', id],
    ]);
    chat.edit(id, ['d', 'e', 'f']);
    expect(chat.texts).toEqual(['d', 'next', 'e', 'f']);
    chat.edit(id, ['short again']);
    expect(chat.texts).toEqual(['short again', 'next']);
    chat.edit(id, ['g', 'h']);
    expect(chat.texts).toEqual(['g', 'next', 'h']);
  });

  it('does not revive a part that a room operator has deleted', () => {
    const chat = new PostingChat();
    const id = chat.posted(['a', 'b', 'c']);
    chat.do('ann', { kind: 'erase', message: messageId(id + 1) });
    chat.edit(id, ['d', 'e']);
    expect(chat.notices.map((it) => [it.id - id, it.text])).toEqual([
      [0, 'd'],
      [2, 'e'],
    ]);
  });

  it('keeps the files, the thread and the reactions', () => {
    const chat = new PostingChat();
    const [root] = chat.say('bob', '#hall');
    const id = chat.posted([''], { ...chat.withFiles('a'), thread: { message: root!, isBroadcast: false } });
    chat.do('bob', { kind: 'react', message: id, emoji: '🎉' });

    chat.edit(id, ['b', 'c']);
    expect(chat.notices.map(({ text, about, flags }) => [text, about, flags])).toEqual([
      ['b /files/f1/log', root, FLAG.thread],
      ['/files/f2/log', root, FLAG.thread | FLAG.continued],
      ['c', id, FLAG.thread],
    ]);
    expect([...chat.machine.files().all()]).toHaveLength(2);
    expect(chat.views.reactionsTo(chat.account('bob'), id)).toMatchObject({ reactions: [{ emoji: '🎉' }] });
  });

  it('counts each part against the rate limit, and changes nothing unless all fit', () => {
    const chat = new PostingChat();
    const id = chat.posted(['a']);
    // Each edit has a new text, because an unchanged one does not count.
    for (let count = 0; count < 29; count += 1) chat.edit(id, [`b${count}`, `c${count}`]);
    expect(chat.edit(id, ['d', 'e'])).toBe('hook-busy');
    expect(chat.texts).toEqual(['b28', 'c28']);
    expect([chat.edit(id, ['f']), chat.edit(id, ['g'])]).toEqual(['edited', 'hook-busy']);
  });

  it('is refused for a banned bot, and in an archived room', () => {
    const chat = new PostingChat();
    const id = chat.posted(['a']);
    chat.do('ann', { kind: 'room', room: '#hall', setting: 'writes', to: 'nobody' });
    expect(chat.edit(id, ['b'])).toBe('nobody-writes');

    chat.do('ann', { kind: 'room', room: '#hall', setting: 'writes', to: 'operators' });
    expect(chat.edit(id, ['c'])).toBe('edited');

    chat.machine.suspendIntegrations();
    expect(chat.edit(id, ['d'])).toBe('banned');
    expect(chat.texts).toEqual(['c']);
  });

  it('is unreadable before version 8', () => {
    const chat = new PostingChat(7);
    expect(chat.edit(chat.posted(['a']), ['b'])).toBe('unreadable');
  });
});

describe('a code cannot edit', () => {
  /** Each returns the ID of a line that the key `k` must not reach. */
  const TARGETS: Readonly<Record<string, (chat: PostingChat) => number>> = {
    'a message that does not exist': () => 999,
    "a user's notice": (chat) => {
      chat.do('bob', { kind: 'notice', to: '#hall', text: 'a' });
      return chat.views.last;
    },
    "another webhook's post": (chat) => {
      chat.hook('disk', 'other');
      return chat.posted(['a'], { key: 'other' });
    },
    'a post of the code that it replaced in the same millisecond': (chat) => {
      chat.hook('ci', 'old');
      const id = chat.posted(['a'], { key: 'old' });
      chat.hook('ci', 'k');
      chat.posted(['b']);
      return id;
    },
    'a deleted post': (chat) => {
      const message = chat.posted(['a']);
      chat.do('ann', { kind: 'erase', message });
      return message;
    },
    'a post in a room that it no longer serves': (chat) => {
      chat.createRoom('#den', 'ann');
      chat.hook('ci', 'k', '#den');
      const id = chat.posted(['a']);
      chat.do('ann', { kind: 'unhook', room: '#hall', name: 'ci' });
      return id;
    },
    'a later part': (chat) => chat.posted(['a', 'b']) + 1,
    'a further file': (chat) => chat.posted([''], chat.withFiles('a')) + 1,
  };

  it.each(Object.keys(TARGETS))('%s', (name) => {
    const chat = new PostingChat();
    chat.posted(['first']);
    const id = TARGETS[name]!(chat);

    const hash = chat.machine.stateHash();
    expect(chat.edit(id, ['changed'])).toBe('no-message');
    expect(chat.machine.stateHash()).toBe(hash);
    expect(chat.machine.integrations().hook('k')!.posts.findEditable(id)).toBeUndefined();
  });

  it('a post from before version 8, whose code and parts are unknown', () => {
    const chat = new PostingChat(7);
    const old = chat.posted(['a']);
    chat.machine.behaviourChanged(NEWEST);
    const fresh = chat.posted(['b']);
    expect([chat.edit(old, ['c']), chat.edit(fresh, ['d'])]).toEqual(['no-message', 'edited']);
  });
});
