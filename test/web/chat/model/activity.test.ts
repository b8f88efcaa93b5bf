/*
 * Tests Activity, the list of a user's mentions and thread replies. Its read state `done` covers all IDs up
 * to `upTo`, and those in `also`. `downTo` is the ID below which entries may not be loaded yet (0 if all
 * are), and `muted` lists muted threads. A room's own read mark is `readUpTo`.
 */

import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import { readChange } from '../../../../src/client/notices.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import {
  groupsOf,
  newActivity,
  withMentionCounts,
  type Activity,
  type Entry,
} from '../../../../src/web/chat/model/activity.ts';
import {
  emptyState,
  unreadTotals,
  withConversation,
  type ChatState,
} from '../../../../src/web/chat/model/chat-state.ts';
import { isForMe } from '../../../../src/web/chat/model/conversation.ts';
import { unreadComments, unreadCounts } from '../../../../src/web/chat/model/unread.ts';
import { ActivityLoader } from '../../../../src/web/chat/session/activity-loader.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

/** An entry for ben's reply in the thread of message 1. */
const line = (id: number, conversation = '#g'): Entry => ({
  id,
  thread: 1,
  time: '2026-12-21T02:00:00.000Z',
  conversation,
  from: 'ben',
  kind: 'text',
  about: 1,
  text: `line ${id}`,
});

/** The entries 30 and 10 in #g, and 20 in #quiet. None has been opened. */
const activity: Activity = {
  lines: [line(30), line(20, '#quiet'), line(10)],
  downTo: 0,
  done: { upTo: 0, also: [] },
  muted: [],
};
/** Two rooms with unread messages. Notifications are off in #quiet. */
const state = [
  { name: '#g', unread: 5, readUpTo: 9 },
  { name: '#quiet', unread: 5, readUpTo: 9, notify: 'none' as const },
].reduce<ChatState>(
  (before, values) => withConversation(before, values.name, (room) => ({ ...room, ...values })),
  {
    ...emptyState,
    account: { name: 'ann', id: 'ann123' },
    activity,
  },
);
/** Parses the text of an `!activity-marks` notice. */
const marksNotice = (text: string) =>
  readChange('activity-marks', text) as Parameters<ActivityLoader['onMarks']>[0];
const idsOf = (lines: readonly ConversationLine[]): readonly number[] => lines.map(({ id }) => id);

it('an entry stays new until it is opened', () => {
  // Entry 20 is not new, because notifications are off in its room.
  expect(idsOf(newActivity(state))).toEqual([30, 10]);
  expect(idsOf(newActivity({ ...state, activity: { ...activity, done: { upTo: 0, also: [10] } } }))).toEqual([
    30,
  ]);
});

it("a room's read mark clears its entries, but not its comments", () => {
  const lines = [line(30), { ...line(25), isComment: true as const }, line(10)];
  const read = withConversation({ ...state, activity: { ...activity, lines } }, '#g', (room) => ({
    ...room,
    readUpTo: 29,
  }));
  expect(idsOf(newActivity(read))).toEqual([30, 25]);
});

it('thread replies count as alerts in rooms that notify only of mentions', () => {
  expect(unreadTotals(state).alerts).toBe(0);
  // The entries 30 and 10 count, but not entry 20 in #quiet.
  expect(unreadTotals(withMentionCounts(state)).alerts).toBe(2);
});

it("a room's counts include its unread comments, and add up to the title's", () => {
  const lines = [line(30), line(20, '#quiet')].map((it): Entry => ({ ...it, isComment: true }));
  const commented = { ...state, activity: { ...activity, lines } };
  const counts = [...commented.conversations.values()].map((room) => unreadCounts(commented, room));

  expect(counts).toEqual([
    { alerts: 1, others: 5, mentions: 1 },
    { alerts: 0, others: 0, mentions: 0 },
  ]);
  expect(unreadTotals(commented)).toEqual({ alerts: 1, others: 5 });
  expect(unreadComments(commented, '#quiet')).toBe(1);
});

it('a muted thread counts only its mentions', () => {
  const lines = [{ ...line(40), text: '@ann look' }, ...activity.lines];
  // The cluster's count of 3 includes the replies 30 and 10, whose thread 1 is now muted.
  const muted = withConversation(
    { ...state, activity: { ...activity, lines, muted: [1] } },
    '#g',
    (room) => ({
      ...room,
      mentions: 3,
    }),
  );

  expect(idsOf(newActivity(muted))).toEqual([40]);
  expect(unreadTotals(withMentionCounts(muted)).alerts).toBe(1);
  expect(lines.map((entry) => isForMe(muted, entry))).toEqual([true, false, false, false]);
});

it('replies are grouped by thread and sorted by the newest, and a mention gets its own row', () => {
  const lines = [line(50), { ...line(40), thread: 2 }, { ...line(30), text: '@ann' }, line(20)];
  expect(groupsOf(lines, 'ann').map((group) => idsOf(group.lines))).toEqual([[20, 50], [40], [30]]);
});

describe('ActivityLoader', () => {
  /** Ben's reply with this ID, as the node sends it. In a listing, the thread's ID comes before it. */
  const entryFields = (id: number): string => `${id}|#g|ben|2026-12-21T02:00:00.000Z|text|1|line ${id}`;
  type Reply = Pick<ClientReply, 'code' | 'lines' | 'text'>;
  /** A complete reply to the `activity` query, with these entries. */
  const listing = (...ids: readonly number[]): Reply => ({
    code: 'ok',
    lines: ids.map((id) => `1|${entryFields(id)}`),
    text: 'end',
  });

  /**
   * Creates a loader, and loads Activity once. `answer` plays the node. `marks` is the read state that the
   * cluster stores, as `upTo|also|muted`. The returned `unread` lists the IDs of the new entries.
   */
  async function start(answer: (line: string) => Reply, storage = new MemoryStorage(), marks = '0||') {
    const store = new Store<ChatState>({ ...state, activity: null });
    const requests: string[] = [];
    const ask = (line: string): Promise<ClientReply> => {
      requests.push(line);
      return Promise.resolve({ ticket: null, number: null, line, ...answer(line) });
    };
    const loader = new ActivityLoader(store, ask, storage);
    loader.onMarks(marksNotice(marks));
    await loader.load();
    return { loader, requests, storage, unread: () => idsOf(newActivity(store.value)) };
  }

  it('adds pushed entries without a query, and reloads after an empty push', async () => {
    const { loader, requests, unread } = await start(() => listing(10));

    // The node pushes entry 20. Replies that arrive as ordinary lines of the room cause no query either.
    loader.onEntry(`1|${entryFields(20)}`);
    loader.onLine(line(20));
    loader.onLine(line(21));
    await loader.isLoaded;
    expect([unread(), requests]).toEqual([[20, 10], ['activity|watch|nowait']]);

    loader.onEntry('');
    await loader.isLoaded;
    expect(requests).toHaveLength(2);
  });

  it('keeps an entry that is pushed while a load is in flight', async () => {
    let duringLoad = (): void => undefined;
    const { loader, unread } = await start(() => {
      duringLoad();
      return listing(10);
    });
    duringLoad = () => loader.onEntry(`1|${entryFields(20)}`);
    await loader.load();
    expect(unread()).toEqual([20, 10]);
  });

  it('keeps a comment new at the first visit if its room is read during the load', async () => {
    const store = new Store<ChatState>({ ...state, activity: null });
    // While the query runs, the room is read up to 11. The reply has entry 10, as a comment (`text+thread`).
    const ask = (line: string): Promise<ClientReply> => {
      store.change((before) => withConversation(before, '#g', (room) => ({ ...room, readUpTo: 11 })));
      const lines = [`1|${entryFields(10).replace('|text|', '|text+thread|')}`];
      return Promise.resolve({ ticket: null, number: null, line, ...listing(), lines });
    };

    const loader = new ActivityLoader(store, ask, new MemoryStorage());
    loader.onMarks(marksNotice('0||'));
    await loader.load();
    expect(newActivity(store.value)).toMatchObject([{ id: 10, isComment: true }]);
  });

  it('keeps paging while the node returns empty pages of a long history', async () => {
    // The first three pages are empty, and each has a cursor for the next.
    let rounds = 0;
    const { unread } = await start(() =>
      (rounds += 1) < 4 ? { ...listing(), text: 'more|99' } : listing(10),
    );
    expect(unread()).toEqual([10]);
  });

  it('moves the marks that an earlier page has stored in the browser to the cluster', async () => {
    const storage = new MemoryStorage();
    storage.setItem('conclave.activity.ann', JSON.stringify({ upTo: 9, also: [20], muted: [7] }));

    const { requests, unread } = await start(() => listing(30, 20, 10), storage);
    expect(unread()).toEqual([30, 10]);
    expect(requests.slice(1)).toEqual(['activity-read|9', 'activity-read|20|only', 'mute|7|yes']);
    expect(storage.length).toBe(0);
  });

  it('follows the read marks of other devices, and sends only its own changes', async () => {
    const { loader, requests, storage, unread } = await start(() => listing(30, 20, 5), undefined, '4|20|');
    // Entry 5 is above Activity's own mark, but the room is read up to 9.
    expect(unread()).toEqual([30]);

    // Another device mutes thread 1, which all the entries are in.
    loader.onMarks(marksNotice('5|20|1'));
    expect(unread()).toEqual([]);

    loader.mute(1, false);
    loader.readAll();
    expect(requests.filter((request) => request !== 'activity|watch|nowait')).toEqual([
      'mute|1|no',
      'activity-read|30',
    ]);
    expect(storage.length).toBe(0);
  });
});
