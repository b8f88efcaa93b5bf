/*
 * The chat's indexes and caches stay within their bounds, whatever one account stores, and their sizes reveal
 * nothing about hidden texts.
 *
 * `MeteredChat` builds a chat that eve has flooded, in the way that a generated `shape` describes. ann can
 * read only the common room. Each index and cache has a meter, with its `bytes` and its `limitBytes`.
 * `everyRequest(users)` makes every kind of read as each of the users, and yields the replies one by one.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { COMMON_ROOM, shapes, type Shape } from '../fairness/hostile-chats.ts';
import { Situations } from '../situations.ts';
import { MeteredChat, MIXED_SHAPES } from './metered-chat.ts';

/** How many commands each flood has. */
const SIZE = 10;
const RUNS = { numRuns: randomRuns(180) };
/** The caches whose bounds a test can shrink through their meters. The others take theirs from elsewhere. */
const SHRUNK = ['unread counts', 'reactions', 'push subscribers', 'old edits'];
const PAGES = 'history pages';

/** Low bounds are frequent, because the cache of reactions rarely exceeds the others. */
const bounds = fc.oneof(fc.integer({ min: 1_500, max: 2_000 }), fc.integer({ min: 1_500, max: 20_000 }));
const anyShape = fc.oneof({ arbitrary: shapes, weight: 4 }, fc.constantFrom(...MIXED_SHAPES));

/** A `boundBytes` of null means no bound. `rewrite` changes each command before it is applied. */
function chatOf(shape: Shape, boundBytes: number | null, rewrite = (body: CommandBody) => body): MeteredChat {
  const history = { warmBytes: 1_000, pageBytes: 512, cachedPages: 16 };
  const chat = new MeteredChat(shape, SIZE, { history, rewrite });
  for (const meter of chat.meters) if (SHRUNK.includes(meter.name)) meter.limitBytes = boundBytes ?? Infinity;
  return chat;
}

/** Replaces a text by one of the same length that has no word and no mention. ann's room keeps its texts. */
function withOtherText(body: CommandBody): CommandBody {
  if ('to' in body && body.to === COMMON_ROOM) return body;
  if (body.kind === 'topic') return { ...body, topic: scrambled(body.topic) };
  return 'text' in body && typeof body.text === 'string' ? { ...body, text: scrambled(body.text) } : body;
}

/** Keeps the digits, which make each edit and topic differ from the one before. */
const scrambled = (text: string): string => text.replaceAll(/\D/g, 'x');

/** The bytes of each index and cache after each request of these users, except the one named `without`. */
function traceOf(chat: MeteredChat, users: readonly string[], without: string | null): readonly string[] {
  const meters = chat.meters.filter(({ name }) => name !== without);
  return Array.from(chat.everyRequest(users), () => meters.map((it) => `${it.name} ${it.bytes}`).join(', '));
}

describe('the indexes and caches of a hostile chat', () => {
  it('stay within their bounds, and their evictions change no reply (property)', async () => {
    const overflowed = new Situations();
    await overflowed.assert(
      fc.property(anyShape, bounds, (shape, boundBytes) => {
        const small = chatOf(shape, boundBytes);
        const large = chatOf(shape, null);

        // The second round finds the caches warm.
        const users = [...small.users, ...small.users.slice(0, 3)];
        const replies = Array.from(small.everyRequest(users), (reply) => {
          const exceeded = small.meters.find(({ bytes, limitBytes }) => bytes > limitBytes);
          if (exceeded !== undefined) throw new Error(`above its bound: ${JSON.stringify(exceeded)}`);
          return JSON.stringify(reply);
        });

        expect(replies).toEqual(Array.from(large.everyRequest(users), (reply) => JSON.stringify(reply)));

        // Record which caches the small chat had to evict from.
        for (const { name, bytes } of large.meters) if (bytes > boundBytes) overflowed.add(name);
      }),
      RUNS.numRuns,
      // Each cache must have overflowed in some run, or equal replies would prove little. Only chats from
      // before version 4 of the rules have old edits.
      SHRUNK.filter((name) => name !== 'old edits'),
    );
  });

  it('have the same sizes after every request, whatever hidden texts say (property)', async () => {
    await fc.assert(
      fc.property(anyShape, bounds, (shape, boundBytes) => {
        const chat = chatOf(shape, boundBytes);
        const twin = chatOf(shape, boundBytes, withOtherText);

        // All texts that differ are hidden from ann.
        expect(traceOf(twin, ['ann'], null)).toEqual(traceOf(chat, ['ann'], null));

        // The others may read them, so their searches load other pages. Nothing else may differ.
        expect(traceOf(twin, twin.users, PAGES)).toEqual(traceOf(chat, chat.users, PAGES));
      }),
      RUNS,
    );
  });
});
