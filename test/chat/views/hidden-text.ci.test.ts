/*
 * Guards against side channels. A query's reply, step count and disk reads must not depend on text that the
 * user may not read. So the same queries run twice: once with a hidden text that matches them, and once with
 * one of the same length that does not.
 *
 * `chat.type(name, line)` applies a line of the pipe protocol as that user and returns the newest message ID,
 * and `chat.repeat(name, count, line)` does so many times. `chat.query` runs a query to its end, and counts
 * its steps: the pieces of work between two yields to the event loop. `isLate` simulates a passed deadline,
 * and `restartWith` moves the messages to memory or to the history file.
 */

import { afterEach, describe, expect, it } from 'vitest';
import { budgets } from '../../../src/chat/state/budgets.ts';
import { restoreBudgets } from '../privacy/small-budgets.ts';
import { QueryChat, STORAGES, type Storage } from './query-chat.ts';

const HIDDEN_LINES = 1_100;

/** Ways to hide a text in #board from eve. Each writes it often enough to fill one step of a query. */
const WAYS_TO_HIDE: Readonly<Record<string, (chat: QueryChat, text: string) => unknown>> = {
  'a banned member': (chat, text) => {
    chat.type('eve', 'join|#board');
    chat.type('ann', 'rank|#board|eve|banned');
    chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`);
  },
  'a removed member': (chat, text) => {
    chat.type('eve', 'join|#board');
    chat.type('ann', 'remove|#board|eve');
    chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`);
  },
  'an invited user': (chat, text) => chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`),
  'a newcomer': (chat, text) => {
    chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`);
    chat.type('eve', 'join|#board');
  },
  'a member who blocks the author': (chat, text) => {
    chat.type('eve', 'join|#board', 'block|ann');
    chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`);
  },
  'a member who blocks the author of topics': (chat, text) => {
    chat.type('eve', 'join|#board', 'block|ann');
    for (let at = 0; at < HIDDEN_LINES; at += 1) chat.type('ann', `topic|#board|${text} ${at}`);
  },
  'a member who blocked the author before an edit': (chat, text) => {
    chat.type('eve', 'join|#board');
    const last = chat.repeat('ann', HIDDEN_LINES, '3|#board|hello');
    chat.type('eve', 'block|ann');
    for (let at = 0; at < HIDDEN_LINES; at += 1) chat.type('ann', `edit|${last - at}|${text}`);
  },
};

const QUERIES = [
  'search|6543',
  'find|6543',
  'find|visible 6543',
  'search|6543 after:1970-01-01',
  'search|has:file',
  'activity',
  'chats',
];

/** Everything that eve can observe from her queries, including step counts and disk reads. */
function observed(hide: (chat: QueryChat, text: string) => unknown, text: string, storage: Storage) {
  const chat = new QueryChat(['ann', 'ben', 'eve']);
  chat.type('ann', 'create|#board|invited', 'invite|#board|ben', 'invite|#board|eve');
  chat.type('ben', 'join|#board', 'create|#hall');
  chat.type('eve', 'join|#hall');
  chat.type('ben', '3|#hall|visible 6543 @eve');

  hide(chat, text);
  chat.repeat('ben', 120, '3|#board|unread lines');
  // ben's query builds the Activity index, which all users share.
  chat.restartWith(storage).query('ben', 'activity');

  return QUERIES.flatMap((query) =>
    [false, true].map((isLate) => {
      const reply = chat.query('eve', query, { isLate });
      return { query, isLate, ...reply, reads: chat.disk.file.status.reads };
    }),
  );
}

describe.each(STORAGES)('queries that filter by content, with messages in %s', (storage) => {
  it.each(Object.entries(WAYS_TO_HIDE))('reveal nothing about hidden text to %s', (_, hide) => {
    expect(observed(hide, '6543 @eve /files/', storage)).toEqual(
      observed(hide, '1111 ,eve /piles/', storage),
    );
  });

  it('find direct messages and earlier lines of an author who is blocked now', () => {
    const chat = new QueryChat(['ann', 'eve']);
    chat.type('ann', 'create|#hall');
    chat.type('eve', 'join|#hall');
    chat.type('ann', '3|#hall|6543 before', '3|eve|6543 direct');
    chat.type('eve', 'block|ann');
    chat.repeat('ann', 300, '3|#hall|6543 hidden');

    expect(chat.restartWith(storage).query('eve', 'search|6543').lines).toEqual([
      expect.stringContaining('6543 direct'),
      expect.stringContaining('6543 before'),
    ]);
  });
});

// A filter saves reading a slab that lacks a word, so it changes the number of steps, but nothing else.
describe('searches with filters and a small budget', () => {
  afterEach(restoreBudgets);

  const deleted = (chat: QueryChat, text: string): void => {
    chat.type('eve', 'join|#board');
    const last = chat.repeat('ann', HIDDEN_LINES, `3|#board|${text}`);
    for (let at = 0; at < HIDDEN_LINES; at += 2)
      chat.type('ann', `delete|${last - at}`, `edit|${last - at - 1}|hello`);
  };

  it.each(Object.entries({ ...WAYS_TO_HIDE, 'a member after a deletion or an edit': deleted }))(
    'give the same replies and count the same reads for %s',
    (_, hide) => {
      Object.assign(budgets, { unfilteredBytes: 0, searchedBytes: 20_000 });
      const repliesWith = (text: string) =>
        observed(hide, text, 'the history file').map(({ lines, end, reads }) => ({ lines, end, reads }));
      expect(repliesWith('6543 @eve /files/')).toEqual(repliesWith('1111 ,eve /piles/'));
    },
  );
});
