/*
 * Queries run in steps, so that they do not block the event loop. These tests bound the work of one step:
 * they require a minimum number of steps, or count calls with a spy. A search step takes a budget of work as
 * its last argument, and returns the cursor `below`, which is 0 at the end.
 *
 * `PipeHarness` runs a node whose users send lines of the pipe protocol. The line `3|#hall|TEXT` sends a
 * message. A device is a client that receives the lines of all its account's conversations.
 */

import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { PipeHarness } from '../../transport/pipe/pipe-harness.ts';
import { mergeConversationIds } from '../../../src/chat/views/merge-line-ids.ts';
import { MessageStore } from '../../../src/chat/state/messages/message-store.ts';
import type { ChatState } from '../../../src/chat/state/chat-state.ts';
import type { ConversationIndex, MessageId } from '../../../src/chat/ids.ts';

/** A stub state whose conversations hold these IDs, with only the parts that `mergeConversationIds` reads. */
const stateOf = (conversations: readonly (readonly number[])[]): ChatState =>
  ({
    conversations: {
      lines: {
        lastId: (index: number) => conversations[index]!.at(-1) ?? 0,
        of: (index: number) => ({
          after: (from: number, max: number) => conversations[index]!.filter((id) => id > from).slice(0, max),
          before: (from: number, max: number) =>
            conversations[index]!.filter((id) => id < from)
              .toReversed()
              .slice(0, max),
        }),
      },
    },
  }) as unknown as ChatState;

describe('query cost', () => {
  it('mergeConversationIds yields all lines in ID order, in both directions', () => {
    fc.assert(
      fc.property(
        fc.array(fc.nat({ max: 20 }), { maxLength: 200 }),
        fc.nat({ max: 200 }),
        fc.constantFrom('after' as const, 'before' as const),
        (conversationOfLine, from, direction) => {
          const conversations = Array.from({ length: 21 }, (_, index) =>
            conversationOfLine.flatMap((conversation, at) => (conversation === index ? [at + 1] : [])),
          );
          const indexes = conversations.map((_, index) => index as ConversationIndex);
          const ids = conversationOfLine.map((_, at) => at + 1);
          const expected =
            direction === 'after'
              ? ids.filter((id) => id > from)
              : ids.filter((id) => id < from).toReversed();
          const found: MessageId[] = [
            ...mergeConversationIds(stateOf(conversations), indexes, from, direction),
          ];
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
    for (let at = 0; at < 100; at += 1) ann.send(`3|#hall|${long}`);
    const views = chat.cluster.machine.conversations()!;
    const account = chat.cluster.machine.credentialById('ann123')!.account;
    let steps = 0;
    for (let below: number = Infinity; below !== 0; steps += 1) {
      const step = views.search(account, { conversation: '#hall', words: ['nowhere'], below }, 100);
      if (typeof step === 'string') throw new Error(step);
      below = step.below;
    }
    expect(steps).toBeGreaterThanOrEqual(20);
  });

  it('a search step without words is bounded, even with long texts or many from: filters', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    for (let at = 0; at < 50; at += 1) ann.send(`3|#hall|${'ß'.repeat(4_000)}`);
    const views = chat.cluster.machine.conversations()!;
    const account = chat.cluster.machine.credentialById('ann123')!.account;
    const stepsFor = (from: ReadonlyMap<string, string | null>): number => {
      let steps = 0;
      for (let below: number = Infinity; below !== 0; steps += 1) {
        const step = views.search(account, { conversation: '#hall', words: [], below, from }, 100);
        if (typeof step === 'string') throw new Error(step);
        below = step.below;
      }
      return steps;
    };
    expect(stepsFor(new Map([['ann', null]]))).toBeGreaterThanOrEqual(10);
    const unknownAuthors = Array.from({ length: 100 }, (_, at) => [`x${at}`, `from:x${at}`] as const);
    expect(stepsFor(new Map(unknownAuthors))).toBeGreaterThanOrEqual(50);
  });

  it('a search step is bounded, however many words the query has', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const ann = chat.createUser('ann');
    ann.send('create|#hall');
    const words = Array.from({ length: 1_000 }, (_, at) => `w${at}`);
    for (let at = 0; at < 50; at += 1) ann.send(`3|#hall|${words.join(' ')}`);
    const includes = vi.spyOn(String.prototype, 'includes');
    const views = chat.cluster.machine.conversations()!;
    const account = chat.cluster.machine.credentialById('ann123')!.account;
    const step = views.search(
      account,
      { conversation: '#hall', words: [...words, 'none'], below: Infinity },
      250,
    );
    const comparisons = includes.mock.calls.length;
    vi.restoreAllMocks();
    expect(step).toMatchObject({ found: [] });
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
    const [first] = machine.conversations()!.chats(account);
    expect(first).toMatchObject({ unread: 50, notifications: { mentions: 50 } });
    const lineReads = vi.spyOn(MessageStore.prototype, 'line');
    const headerReads = vi.spyOn(MessageStore.prototype, 'lineHead');
    expect(machine.conversations()!.chats(account)).toEqual([first]);
    // One read remains, for the time of the last line.
    expect(lineReads).toHaveBeenCalledTimes(1);
    expect(headerReads).not.toHaveBeenCalled();
    vi.restoreAllMocks();
  });

  it('a device catches up past hidden lines in bounded steps', () => {
    const chat = new PipeHarness({ commandBurst: 100_000 });
    const [ann, bob] = [chat.createUser('ann'), chat.createUser('bob')];
    ann.send('create|#hall');
    bob.send('join|#hall', 'block|ann');
    const { machine } = chat.cluster;
    const from = machine.conversations()!.last;
    ann.send(...Array.from({ length: 6_000 }, () => '3|#hall|hello'));
    chat.createUser('zoe').send('3|bob|see you');
    const account = machine.credentialById('bob123')!.account;
    const lines = vi.spyOn(MessageStore.prototype, 'line');
    expect(machine.conversations()!.isBehind(account, from, 1_000).next().value).toBe(true);
    expect(lines.mock.calls.length).toBeLessThanOrEqual(5_000);
    lines.mockClear();
    const query = { max: 64, of: 'all', scanBudget: 256 } as const;
    let steps = 0;
    const found: string[] = [];
    for (let upTo: number = from; upTo < machine.conversations()!.last; steps += 1) {
      const next = machine.conversations()!.nextLines(account, upTo, query);
      found.push(...next.lines.map(({ text }) => text));
      upTo = next.upTo;
    }
    vi.restoreAllMocks();
    expect(found).toEqual(['see you']);
    expect(steps).toBeGreaterThanOrEqual(6_000 / 256);
  });
});
