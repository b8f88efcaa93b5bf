/* The queries `thread` and `replies` find replies through an index. They must agree with a plain scan. */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import { FLAG, decodeLine, isText } from '../../../src/chat/state/messages/message-codec.ts';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import { fieldsOf, isoTime } from '../../../src/chat/views/format-lines.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { withTicket } from '../../support/with-ticket.ts';
import { NODE } from '../inspected-chat.ts';
import { Dice } from '../privacy/dice.ts';
import { answerTo, nextPage, parsed } from '../privacy/queries.ts';
import { restoreBudgets, shrinkBudgets } from '../privacy/small-budgets.ts';
import { Situations } from '../situations.ts';
import { QueryChat, STORAGES } from './query-chat.ts';

const NAMES = ['ann', 'ben', 'cleo'] as const;

const isGroup = (conversation: string): boolean => /^#(?!hall$|old$)/.test(conversation);

afterEach(() => {
  restoreBudgets();
  vi.restoreAllMocks();
});

/** The lines of all pages of a query's reply. */
function allLines(chat: QueryChat, name: string, query: string, isLate = false): readonly string[] {
  const lines = chat.disk.finish(answerTo(query, chat.views, chat.account(name), isLate));
  const next = nextPage(query, lines);
  return [...lines.slice(0, -1), ...(next === null ? [] : allLines(chat, name, next, isLate))];
}

/** Imports a room with one thread, in which two of the authors have no account. */
function importThread(chat: QueryChat): void {
  const members = NAMES.map((name) => ({ account: chat.account(name), rank: 'member' as const }));
  const noAccount = 0 as (typeof members)[number]['account'];
  const lines = [0, 1, 2, 1, 0].map((by, at) => ({
    by,
    laterMs: at === 0 ? 1.6e12 : 10,
    answersBeforeMs: at === 0 ? 0 : 10,
    kind: 'text' as const,
    text: 'imported',
    reactions: [],
    file: null,
    isPinned: false,
  }));

  chat.chat.do(NODE, {
    kind: 'bring',
    origin: '#old',
    beginning: { kind: 'room', name: '#old', topic: '', aside: '' },
    after: 0,
    authors: [
      { account: chat.account('ben'), name: 'ben' },
      { account: noAccount, name: 'ida' },
      { account: noAccount, name: 'joe' },
    ],
    lines,
    opening: { members, entry: 'open', shows: 'all', writes: 'all', topics: 'all' },
  });
}

/** A chat with threads in rooms, a group and direct messages, whose lines are changed, hidden and removed. */
function randomChat(dice: Dice): QueryChat {
  const chat = new QueryChat(NAMES);
  const name = (): string => dice.pick(...NAMES);
  const message = (): number => Math.max(1, chat.views.last - dice.below(dice.pick(4, 12, 100)));

  chat.chat.do(NODE, { kind: 'clock', wallTimeMs: 1.7e12 });
  if (dice.oneIn(3))
    chat.chat.do(NODE, { kind: 'configure', limits: { ...chat.views.limits, historyLines: 30 } });
  importThread(chat);
  chat.type('ann', dice.pick('create|#hall', 'create|#hall|all'), 'talk|ben|cleo');
  chat.type('ben', 'join|#hall');
  const group = chat.views.roomNamesOf(chat.account('ann')).find(isGroup)!;

  const typed = (): string =>
    dice.pick(
      `3|${dice.pick('#hall', '#hall', group, name())}|question`,
      `reply|${message()}|answer`,
      `reply|${message()}|answer`,
      `comment|${message()}|answer`,
      `seen|1|comment|${message()}|crossed`,
      `edit|${message()}|text ${dice.below(100)}`,
      `delete|${message()}`,
      dice.pick(`block|${name()}`, `unblock|${name()}`, 'join|#hall'),
    );

  for (let step = 0; step < 200; step += 1) {
    const by = name();
    if (dice.oneIn(30)) {
      const messages = [messageId(message())];
      chat.chat.do(NODE, { kind: 'delete-before', beforeMs: Number.MAX_SAFE_INTEGER, messages, mail: [] });
    } else if (dice.oneIn(15)) {
      const parts = ['a', 'b'].map((part) => ({
        text: 'file',
        file: { id: `${part}${step}`, name: 'cake.jpg', type: 'image/jpeg', bytes: 10, checksum: '' },
      }));
      const target = { kind: 'comment', message: messageId(message()) } as const;
      chat.do(by, withTicket(chat.chat.machine, chat.connectionOf(by), { kind: 'files', target, parts }));
    } else {
      chat.do(by, { wallTimeMs: 1.7e12, ...parsed(typed()) } as CommandBody);
    }
  }
  return chat;
}

/** The summary of these lines of a thread, as the protocol describes it. Empty if no reply counts. */
function summaryOf([first, ...replies]: readonly Line[], me: string): readonly string[] {
  const has = ({ flags = 0 }: Line, flag: number): boolean => (flags & flag) !== 0;
  const counted = replies.filter((it) => isText(it.kind) && !has(it, FLAG.continued));
  const last = counted.at(-1);
  if (first?.about !== 0 || last === undefined) return [];

  const authors = counted.map(({ from, isAuthorGone }) => (isAuthorGone ? `${from}~` : from));
  const by = [...new Set(authors.toReversed())].slice(0, 4).toReversed().join();
  const uncrossed = counted.findLast((it) => !has(it, FLAG.crossed));
  const comment = uncrossed && has(uncrossed, FLAG.thread) && uncrossed.from !== me ? uncrossed.id : 0;
  const head = `${first.id}|count=${counted.length};last=${last.id};at=${isoTime(last.wallTimeMs)}`;
  return [`${head};by=${by}${comment === 0 ? '' : `;comment=${comment}`}`];
}

/** Compares all threads and summaries of each user with a scan of the stored lines. */
function expectLikeScan(chat: QueryChat, isLate: boolean, reached: Situations): void {
  const records = chat.chat.machine.freeze().messages.records();
  const stored = Array.from(records, (it) => decodeLine(it.id, it)!).sort((a, b) => a.id - b.id);
  const replies = stored.filter(({ kind, about }) => about > 0 && (isText(kind) || kind === 'deleted'));
  if (replies.some(({ about }) => !stored.some(({ id }) => id === about))) reached.add('a removed parent');

  for (const name of NAMES) {
    const seen = new Map(stored.map(({ id }) => [id, chat.views.line(chat.account(name), id)]));
    const summaries = new Map<string, string[]>();

    for (const first of seen.values()) {
      if (first === null) continue;
      const ids = new Set([first.id]);
      for (const { id, about } of replies) if (ids.has(messageId(about))) ids.add(id);
      const thread = [...ids].flatMap((id) => seen.get(id) ?? []);
      expect(allLines(chat, name, `thread|${first.id}`, isLate)).toEqual(
        thread.map((it) => fieldsOf(it, true)),
      );

      const summary = summaryOf(thread, name);
      summaries.set(first.conversation, [...(summaries.get(first.conversation) ?? []), ...summary]);
      if (summary.length === 0) continue;

      if (thread.length < ids.size) reached.add('a hidden reply');
      if (first.kind === 'deleted') reached.add('a deleted first message');
      if (!first.conversation.startsWith('#')) reached.add('a direct conversation');
      if (isGroup(first.conversation)) reached.add('a group');
      for (const { flags = 0, kind, id, isAuthorGone } of thread.slice(1)) {
        if (kind === 'deleted' && thread.some(({ about }) => about === id))
          reached.add('a deleted middle reply');
        if ((flags & FLAG.continued) !== 0) reached.add('a further file');
        if ((flags & FLAG.crossed) !== 0) reached.add('a crossed reply');
        if (isAuthorGone) reached.add('an imported author');
      }
    }

    for (const [conversation, expected] of summaries)
      expect(allLines(chat, name, `replies|${conversation}|1|${chat.views.last}`, isLate)).toEqual(expected);
  }
}

describe('threads and their summaries', () => {
  it('equal those of a plain scan, also after a restart with a history file (property)', async () => {
    const reached = new Situations();
    const property = fc.property(fc.noBias(fc.nat()), (seed) => {
      const dice = new Dice(seed);
      const chat = randomChat(dice);
      shrinkBudgets(seed);

      expectLikeScan(chat, dice.oneIn(2), reached);
      expectLikeScan(chat.restartWith('the history file'), dice.oneIn(2), reached);
    });

    await reached.assert(property, randomRuns(40), [
      'a removed parent',
      'a hidden reply',
      'a deleted first message',
      'a deleted middle reply',
      'a direct conversation',
      'a group',
      'a further file',
      'a crossed reply',
      'an imported author',
    ]);
  });

  it('a thread with many hidden replies returns a cursor once its deadline has passed', () => {
    const chat = new QueryChat(NAMES);
    chat.type('ann', 'create|#hall|all', 'block|ben');
    const first = chat.type('ann', '3|#hall|question');
    chat.type('ben', 'join|#hall');
    chat.repeat('ben', 300, `reply|${first}|hidden`);

    expect(chat.query('ann', `thread|${first}`).end).toBe('end');
    expect(chat.query('ann', `thread|${first}`, { isLate: true }).end).toMatch(/^more\|/);
  });

  describe.each(STORAGES)('with messages in %s', (storage) => {
    it.each(['#hall', 'ben'])('read none of the other lines of %s', (conversation) => {
      const chat = new QueryChat(NAMES);
      chat.type('ann', 'create|#hall');
      const first = chat.type('ann', `3|${conversation}|question`);
      chat.repeat('ann', 1_000, `3|${conversation}|something else`);
      const last = chat.repeat('ann', 20, `reply|${first}|answer`);
      chat.restartWith(storage);

      const idsReadBy = (query: string): ReadonlySet<number> => {
        const reads = vi.spyOn(MessageStore.prototype, 'lineHead').mockClear();
        expect(chat.query('ann', query).end).toBe('end');
        return new Set(reads.mock.calls.flat());
      };
      expect(idsReadBy(`thread|${first}`).size).toBe(21);
      expect(idsReadBy(`replies|${conversation}|${first}|${first + 500}`)).toEqual(new Set([first, last]));
    });
  });
});
