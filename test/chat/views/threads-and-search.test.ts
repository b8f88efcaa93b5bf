/*
 * The queries for a thread and for a search. Both run in short steps, to spare the event loop. A thread is
 * read in pages: pass a page's `upTo` as `after` for the next, until it is 0. The command `found` creates a
 * room, and `erase` deletes a message.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { messageId } from '../../../src/chat/ids.ts';
import type { Line } from '../../../src/chat/views/conversation-types.ts';
import type { Thread } from '../../../src/chat/views/thread-views.ts';
import { NamedUsers } from '../conversations/named-users.ts';
import { send } from '../harness.ts';
import { searchAll } from './search-all.ts';

const reply = (id: number, text: string): CommandBody => ({ kind: 'reply', message: messageId(id), text });
const deleteMessage = (id: number): CommandBody => ({ kind: 'erase', message: messageId(id) });

/** Runs a generator to its end. Returns its result, and how often it yielded. */
function runToEnd<Result>(steps: Generator<unknown, Result>): {
  readonly result: Result;
  readonly turns: number;
} {
  for (let turns = 0; ; turns += 1) {
    const { done, value } = steps.next();
    if (done === true) return { result: value, turns };
  }
}

/** Ann and bob are in #hall, and cleo is not. */
class HallUsers extends NamedUsers {
  constructor(storedMessages = 1_000) {
    super(['ann', 'bob', 'cleo'], { limits: { storedMessages } });
    this.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'joining' });
    this.do('bob', { kind: 'join', room: '#hall' });
  }

  /** Runs the command, and returns the ID of the line that it added. */
  say(name: string, body: CommandBody): number {
    this.do(name, body);
    return this.views.last;
  }

  thread(name: string, id: number, after = 0): Thread | null {
    return runToEnd(this.views.thread(this.account(name), { message: messageId(id), after })).result;
  }

  /** The texts that this user sees in the thread that starts at message `id`. */
  texts(name: string, id: number): readonly string[] | undefined {
    return this.thread(name, id)?.lines.map(({ text }) => text);
  }

  search(name: string, typed: string, conversation: string | null = null): readonly Line[] {
    return searchAll(this.views, this.account(name), typed, { conversation });
  }
}

describe('a thread', () => {
  it('contains a message and its direct and indirect replies, and nothing else', () => {
    const users = new HallUsers();
    const tea = users.say('ann', send('#hall', 'tea?'));
    const cake = users.say('bob', send('#hall', 'cake?'));
    const yes = users.say('bob', reply(tea, 'yes'));
    users.say('ann', reply(cake, 'no'));
    users.say('ann', reply(yes, 'with milk?'));

    expect(users.texts('bob', tea)).toEqual(['tea?', 'yes', 'with milk?']);
    expect(users.texts('bob', yes)).toEqual(['yes', 'with milk?']);
    expect(users.texts('bob', cake)).toEqual(['cake?', 'no']);
  });

  it('continues past a deleted reply, and omits lines that the reader may not see', () => {
    const users = new HallUsers();
    const tea = users.say('ann', send('#hall', 'tea?'));
    const yes = users.say('bob', reply(tea, 'yes'));
    users.say('ann', reply(yes, 'with milk?'));
    users.say('bob', deleteMessage(yes));
    expect(users.thread('ann', tea)?.lines.map(({ kind }) => kind)).toEqual(['text', 'deleted', 'text']);

    // cleo sees no thread, neither before she joins nor after, because the room hides its earlier history.
    expect(users.thread('cleo', tea)).toBeNull();
    users.do('cleo', { kind: 'join', room: '#hall' });
    expect(users.thread('cleo', tea)).toBeNull();

    // After ann blocks bob, his new reply is hidden from her.
    users.do('ann', { kind: 'block', name: 'bob' });
    users.say('bob', reply(tea, 'and biscuits'));
    expect(users.texts('ann', tea)?.at(-1)).toBe('with milk?');
  });

  it('is complete when read in pages', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat({ max: 10 }), { minLength: 1, maxLength: 300 }), (distances) => {
        const users = new HallUsers();
        const first = users.say('ann', send('#hall', 'first'));
        const expectedIds = [first];
        // Each new line replies to the line `distance` before the newest, if there is one. It belongs to the
        // thread if that line does.
        for (const distance of distances) {
          const parent = users.views.last - distance;
          const id = users.say('bob', parent < first ? send('#hall', 'x') : reply(parent, 'y'));
          if (expectedIds.includes(messageId(parent))) expectedIds.push(id);
        }

        const readIds: number[] = [];
        for (let after = 0, more = true; more;) {
          const { lines, upTo } = users.thread('ann', first, after)!;
          readIds.push(...lines.map(({ id }) => id));
          after = upTo;
          more = upTo !== 0;
        }
        expect(readIds).toEqual(expectedIds);
      }),
      { numRuns: 20 },
    );
  });

  it('yields regularly on a long chain of replies', () => {
    const users = new HallUsers(100_000);
    const first = users.say('ann', send('#hall', 'first'));
    for (let at = 0; at < 5_000; at += 1) users.say('bob', reply(users.views.last, 'y'));

    const end = messageId(users.views.last - 1);
    // The page has only the last reply, but the query must follow the whole chain to know that it belongs.
    const { result, turns } = runToEnd(
      users.views.thread(users.account('ann'), { message: messageId(first), after: end }),
    );
    expect(result?.lines).toHaveLength(1);
    expect(turns).toBeGreaterThanOrEqual(5_000 / 250 - 1); // at least one yield per 250 lines
  });
});

describe('a search', () => {
  it('filters by from:, also for deleted users, and treats an unknown name as a word', () => {
    const users = new HallUsers();
    users.say('ann', send('#hall', 'tea'));
    users.say('bob', send('#hall', 'tea'));
    users.say('bob', send('#hall', 'the line said from:zoe'));

    expect(users.search('ann', 'from:BOB tea')).toMatchObject([{ from: 'bob', text: 'tea' }]);
    expect(users.search('ann', 'from:ann from:bob tea')).toHaveLength(2);
    expect(users.search('ann', 'from:zoe')).toMatchObject([{ text: 'the line said from:zoe' }]);

    users.do('bob', { kind: 'delete', id: 'bob123' });
    expect(users.search('ann', 'from:bob tea')).toMatchObject([{ from: 'bob', text: 'tea' }]);
  });

  it('filters by after: and before:, newest first, in one or all conversations', () => {
    const users = new HallUsers();
    const times = Array.from({ length: 6 }, (_, at) => {
      const wallTimeMs = Date.UTC(2026, 2, at + 1);
      const id = users.say('ann', {
        ...send(at % 2 === 0 ? '#hall' : 'bob', `day ${at}`),
        wallTimeMs,
      } as CommandBody);
      return users.views.line(users.account('ann'), messageId(id))!.wallTimeMs;
    });

    const timeOf = (position: number): string => new Date(times[position]!).toISOString();
    const texts = (typed: string, where: string | null = null): readonly string[] =>
      users.search('ann', typed, where).map(({ text }) => text);

    expect(texts(`after:${timeOf(1)} before:${timeOf(4)}`)).toEqual(['day 3', 'day 2', 'day 1']);
    expect(texts(`day after:${timeOf(4)}`)).toEqual(['day 5', 'day 4']);
    expect(texts(`before:${timeOf(2)}`, '#hall')).toEqual(['day 0']);
    expect(texts(`after:${timeOf(4)} before:${timeOf(1)}`)).toEqual([]);
  });

  it('filters by has:file', () => {
    const users = new HallUsers();
    users.say('ann', send('#hall', 'a plan'));
    const id = 'a'.repeat(32);
    users.say('ann', send('#hall', `a plan /files/${id}/plan.pdf?bytes=12&type=application/pdf`));
    expect(users.search('bob', 'has:file')).toHaveLength(1);
    expect(users.search('bob', 'has:file cake')).toEqual([]);
  });
});
