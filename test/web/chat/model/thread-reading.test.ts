/* Ann reads the thread of message 10, which has ben's comments 11 to 20. */

import { describe, expect, it } from 'vitest';
import { parseConversationLine } from '../../../../src/client/server-line.ts';
import type { Activity } from '../../../../src/web/chat/model/activity.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { threadReading, unreadInThread } from '../../../../src/web/chat/model/thread-reading.ts';

const FIRST = parseConversationLine('10|#g|cleo|2026-03-01T10:00:00.000Z|text|0|plans')!;
const COMMENTS = Array.from({ length: 10 }, (_, at) => ({
  ...FIRST,
  id: 11 + at,
  from: 'ben',
  about: 10,
  isComment: true as const,
}));
const ENTRIES = COMMENTS.map((line) => ({ ...line, thread: 10 })).toReversed();
const DONE = { upTo: 0, also: [], threads: [], floor: 0 };

const stateWith = (activity: Partial<Activity>): ChatState => ({
  ...emptyState,
  account: { name: 'ann', id: 'ann123' },
  activity: { lines: [], downTo: 0, done: DONE, muted: [], ...activity },
});
const thread = (readAtOpening: number) => ({ lines: [FIRST, ...COMMENTS], readAtOpening });

describe("a thread's first unread message", () => {
  it.each<[string, number | undefined, Partial<Activity>, number]>([
    ['the oldest unread entry, wherever the room is read to', 11, { lines: ENTRIES }, 20],
    [
      "the reply after the thread's mark",
      16,
      { done: { ...DONE, threads: [{ message: 10, upTo: 15 }] } },
      20,
    ],
    ["the reply after the room's mark, in a thread without a mark", 14, {}, 13],
    ['absent if the room was read beyond a thread that is not in Activity', undefined, {}, 20],
    ['the reply after the one that was opened before version 12', 18, { done: { ...DONE, also: [17] } }, 10],
    [
      'not moved by a mention that was read alone',
      11,
      { lines: [ENTRIES[3]!], done: { ...DONE, also: [17] } },
      10,
    ],
    [
      'the first that may be an entry which is not loaded',
      10,
      { lines: ENTRIES.slice(0, 3), downTo: 18 },
      20,
    ],
  ])('is %s', (_, id, activity, readAtOpening) => {
    expect(unreadInThread(stateWith(activity), thread(readAtOpening))[0]).toBe(id);
  });
});

describe("a thread's new mark", () => {
  it.each<[string, number, Partial<Activity>, number]>([
    ['is the last reply that was seen', 17, { lines: ENTRIES }, 11],
    ['does not pass an entry that a link has skipped', 0, { lines: ENTRIES }, 15],
    ['does not pass a skipped comment that is not in Activity', 0, {}, 15],
    ['does not depend on entries that are not loaded, if all was seen', 17, { downTo: 18 }, 10],
    ['is not set again', 0, { done: { ...DONE, threads: [{ message: 10, upTo: 20 }] } }, 11],
  ])('%s', (_, upTo, activity, from) => {
    expect(threadReading(stateWith(activity), thread(10), { from, last: 17 }).upTo).toBe(upTo);
  });
});
