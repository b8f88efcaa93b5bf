/*
 * Queries run in steps, so that they do not block the event loop. These tests bound the work of one step:
 * they require a minimum number of steps, or count calls with a spy.
 *
 * A device is a client that receives the lines of all its account's conversations.
 */

import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import { mergeConversationIds } from '../../../src/chat/views/merge-line-ids.ts';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import type { AccountIndex, ConversationIndex } from '../../../src/chat/ids.ts';
import { searchTerms } from '../../../src/chat/text/search-terms.ts';
import { Turn } from '../../../src/chat/state/budgets.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import type { ConversationViews } from '../../../src/chat/views/conversation-views.ts';
import { blocking } from './blocking-views.ts';

/** A stub state whose conversations hold these IDs, with only the parts that `mergeConversationIds` reads. */
const stateOf = (conversations: readonly (readonly number[])[]): ChatState =>
  ({
    conversations: {
      lines: {
        lastId: (index: number) => conversations[index]!.at(-1) ?? 0,
        of: (index: number) => ({
          after: (from: number, max: number) => conversations[index]!.filter((id) => id > from).slice(0, max),
        }),
      },
    },
  }) as unknown as ChatState;

/** Begins a search of #hall. */
const search = (views: ConversationViews, account: AccountIndex, typed: string) =>
  views.search(account, { terms: searchTerms(typed), conversation: '#hall', below: Infinity });

afterEach(() => void vi.restoreAllMocks());

describe('query cost', () => {
  it('mergeConversationIds yields all lines in ID order', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.nat({ max: 20 }), { maxLength: 200 }),
        fc.nat({ max: 200 }),
        (conversationOfLine, from) => {
          // The array gives the conversation of each line, and a line's ID is its position plus one.
          const conversations = Array.from({ length: 21 }, (_, index) =>
            conversationOfLine.flatMap((conversation, at) => (conversation === index ? [at + 1] : [])),
          );

          const indexes = conversations.map((_, index) => index as ConversationIndex);
          const ids = conversationOfLine.map((_, at) => at + 1);
          const expected = ids.filter((id) => id > from);
          const span = { first: from + 1, below: Infinity };

          const reader = { state: stateOf(conversations), turn: new Turn() };
          const found = [...withoutYielding(mergeConversationIds(reader, indexes, () => span))];
          expect(found).toEqual(expected);
        },
      ),
    );
  });

  it('a search step is bounded, however long the texts are', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const long = 'ß'.repeat(4_000);
    for (let at = 0; at < 200; at += 1) ann.send(`3|#hall|${long}`);
    const views = chat.cluster.machine.conversations();
    const account = chat.cluster.machine.credentialById('ann123')!.account;

    const steps = [...search(views, account, 'nowhere')].length;
    // A step reads at most ten of the 200 texts.
    expect(steps).toBeGreaterThanOrEqual(20);
  });

  it('a search step without words is bounded, even with long texts or many from: filters', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    for (let at = 0; at < 100; at += 1) ann.send(`3|#hall|${'ß'.repeat(4_000)}`);
    const views = chat.cluster.machine.conversations();
    const account = chat.cluster.machine.credentialById('ann123')!.account;

    const stepsFor = (typed: string): number => [...search(views, account, typed)].length;
    expect(stepsFor('from:ann has:file')).toBeGreaterThanOrEqual(10);
    expect(stepsFor(Array.from({ length: 100 }, (_, at) => `from:x${at}`).join(' '))).toBeGreaterThanOrEqual(
      12,
    );
  });

  it('a search step is bounded, however many words the query has', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const words = Array.from({ length: 1_000 }, (_, at) => `w${at}`);
    for (let at = 0; at < 50; at += 1) ann.send(`3|#hall|${words.join(' ')}`);

    const includes = vi.spyOn(String.prototype, 'includes');
    const views = chat.cluster.machine.conversations();
    const account = chat.cluster.machine.credentialById('ann123')!.account;
    const steps = search(views, account, `${words.join(' ')} none`);
    includes.mockClear();
    const step = steps.next();
    const comparisons = includes.mock.calls.length;
    vi.restoreAllMocks();

    expect(step).toMatchObject({ done: false });
    // The step has compared one text with the 1,001 words, and has not gone on to a second text.
    expect(comparisons).toBeLessThan(1_100);
  });

  it('unread counts are cached while the conversation is unchanged', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall');
    bob.send('join|#hall');
    for (let at = 0; at < 50; at += 1) ann.send('3|#hall|hello @bob');

    const { machine } = chat.cluster;
    const account = machine.credentialById('bob123')!.account;
    const [first] = blocking(machine.conversations()).chats(account);
    expect(first).toMatchObject({ unread: 50, notifications: { mentions: 50 } });

    const lineReads = vi.spyOn(MessageStore.prototype, 'line');
    const headerReads = vi.spyOn(MessageStore.prototype, 'lineHead');
    expect(blocking(machine.conversations()).chats(account)).toEqual([first]);
    // Only the last line is read, for its time.
    expect(lineReads).toHaveBeenCalledTimes(1);
    expect(new Set(headerReads.mock.calls.flat())).toEqual(new Set(lineReads.mock.calls.flat()));
    vi.restoreAllMocks();
  });

  it('a device catches up past hidden lines in bounded steps', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall');
    bob.send('join|#hall', 'block|ann');
    const { machine } = chat.cluster;
    const from = machine.conversations().last;
    ann.send(...Array.from({ length: 6_000 }, () => '3|#hall|hello'));
    chat.createUser('zoe').send('3|bob|see you');
    const account = machine.credentialById('bob123')!.account;

    // `isBehind` asks whether more than 1,000 lines follow. It gives up after five times as many hidden ones.
    const lines = vi.spyOn(MessageStore.prototype, 'line');
    expect(withoutYielding(machine.conversations().isBehind(account, from, 1_000))).toBe(true);
    expect(lines.mock.calls.length).toBeLessThanOrEqual(5_000);

    // Each call of `linesAfter` examines at most 256 lines, and returns how far it has got.
    lines.mockClear();
    const query = { max: 64, of: 'all', scanBudget: 256 } as const;
    let steps = 0;
    const found: string[] = [];
    for (let upTo: number = from; upTo < machine.conversations().last; steps += 1) {
      const next = withoutYielding(machine.conversations().linesAfter(account, upTo, query));
      found.push(...next.lines.map(({ text }) => text));
      upTo = next.upTo;
    }
    vi.restoreAllMocks();
    expect(found).toEqual(['see you']);
    expect(steps).toBeGreaterThanOrEqual(6_000 / 256);
  });
});
