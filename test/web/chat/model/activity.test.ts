import { describe, expect, it } from 'vitest';
import type { ClientReply } from '../../../../src/client/client-types.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { groupsOf } from '../../../../src/web/chat/model/activity-groups.ts';
import {
  initialReadEntries,
  newActivity,
  withMentionCounts,
  withOpened,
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
import { ActivityLoader } from '../../../../src/web/chat/session/activity-loader.ts';
import { MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';
import { Store } from '../../../../src/web/chat/session/store.ts';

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
const activity: Activity = {
  lines: [line(30), line(20, '#quiet'), line(10)],
  downTo: 0,
  done: { upTo: 0, also: [] },
  muted: [],
};
/** Two rooms with unread texts; nobody is notified of those in #quiet. */
const state = [
  { name: '#g', unread: 5, readUpTo: 9 },
  { name: '#quiet', unread: 5, readUpTo: 9, notify: 'none' as const },
].reduce<ChatState>((before, it) => withConversation(before, it.name, (talk) => ({ ...talk, ...it })), {
  ...emptyState,
  account: { name: 'ann', id: 'ann123' },
  activity,
});
const idsOf = (lines: readonly ConversationLine[]): readonly number[] => lines.map(({ id }) => id);

it('a message is new until it is opened or all are done, whatever was read in its room', () => {
  expect(idsOf(newActivity(state))).toEqual([30, 10]);
  const one = withOpened(activity, 20);
  expect(one).toEqual({ upTo: 9, also: [20] });
  const two = withOpened({ ...activity, done: one }, 10);
  expect(two).toEqual({ upTo: 29, also: [] });
  expect(withOpened({ ...activity, done: two }, 30)).toEqual({ upTo: 30, also: [] });
  // Another one may have come before it.
  expect(withOpened({ ...activity, done: { upTo: 30, also: [] } }, 41)).toEqual({ upTo: 30, also: [41] });
  // What is not loaded is not done.
  expect(withOpened({ ...activity, downTo: 10 }, 10)).toEqual({ upTo: 0, also: [10] });
});

it('a browser that has not shown it before begins with what is unread in the rooms', () => {
  expect(initialReadEntries(state, activity.lines)).toEqual({ upTo: 9, also: [] });
  const read = withConversation(state, '#g', (talk) => ({ ...talk, readUpTo: 30 }));
  expect(initialReadEntries(read, activity.lines)).toEqual({ upTo: 19, also: [30] });
});

it('replies in the threads of the user count in rooms that notify of mentions only', () => {
  expect(unreadTotals(state).alerts).toBe(0);
  expect(unreadTotals(withMentionCounts(state)).alerts).toBe(2);
});

it('a muted thread counts nowhere, but for mentions in it', () => {
  const lines = [{ ...line(40), text: '@ann look' }, ...activity.lines];
  // The cluster counts replies to the user's own message.
  const muted = withConversation(
    { ...state, activity: { ...activity, lines, muted: [1] } },
    '#g',
    (talk) => ({
      ...talk,
      mentions: 3,
    }),
  );
  expect(idsOf(newActivity(muted))).toEqual([40]);
  expect(unreadTotals(withMentionCounts(muted)).alerts).toBe(1);
  expect(lines.map((it) => isForMe(muted, it))).toEqual([true, false, false, false]);
});

it('replies are grouped by thread at the place of the newest, and a mention keeps its row', () => {
  const lines = [line(50), { ...line(40), thread: 2 }, { ...line(30), text: '@ann' }, line(20)];
  expect(groupsOf(lines, 'ann').map((group) => idsOf(group.lines))).toEqual([[20, 50], [40], [30]]);
});

describe('the loader of Activity', () => {
  const fields = (id: number): string => `${id}|#g|ben|2026-12-21T02:00:00.000Z|text|1|line ${id}`;
  type Reply = Pick<ClientReply, 'code' | 'lines' | 'text'>;
  const listing = (...ids: readonly number[]): Reply => ({
    code: 'ok',
    lines: ids.map((id) => `1|${fields(id)}`),
    text: 'end',
  });

  async function start(answer: (line: string) => Reply, storage = new MemoryStorage(), marks?: string) {
    const store = new Store<ChatState>({ ...state, activity: null });
    const asked: string[] = [];
    const ask = (line: string): Promise<ClientReply> => {
      asked.push(line);
      return Promise.resolve({ ticket: null, number: null, line, ...answer(line) });
    };
    const loader = new ActivityLoader(store, ask, storage);
    if (marks !== undefined) loader.onMarks(marks);
    await loader.load();
    return { loader, asked, storage, unread: () => idsOf(newActivity(store.value)) };
  }

  it('takes pushed entries without asking, and asks when the node tells it to', async () => {
    const { loader, asked, unread } = await start(() => listing(10));
    loader.onEntry(`1|${fields(20)}`);
    loader.onLine(line(20));
    loader.onLine(line(21));
    await loader.isLoaded;
    expect([unread(), asked]).toEqual([[20, 10], ['activity|watch']]);
    loader.onEntry('');
    await loader.isLoaded;
    expect(asked).toHaveLength(2);
  });

  it('keeps an entry that is pushed before an older answer arrives', async () => {
    let meanwhile = (): void => undefined;
    const { loader, unread } = await start(() => {
      meanwhile();
      return listing(10);
    });
    meanwhile = () => loader.onEntry(`1|${fields(20)}`);
    await loader.load();
    expect(unread()).toEqual([20, 10]);
  });

  it('keeps a thread reply new at the first visit if the open room is read during the request', async () => {
    const store = new Store<ChatState>({ ...state, activity: null });
    const ask = (line: string): Promise<ClientReply> => {
      store.change((before) => withConversation(before, '#g', (room) => ({ ...room, readUpTo: 11 })));
      const lines = [`1|${fields(10).replace('|text|', '|text+thread|')}`];
      return Promise.resolve({ ticket: null, number: null, line, ...listing(), lines });
    };
    const loader = new ActivityLoader(store, ask, new MemoryStorage());
    loader.onMarks('0||');
    await loader.load();
    expect(newActivity(store.value)).toMatchObject([{ id: 10, isComment: true }]);
  });

  it('asks a node of an earlier release after each reply', async () => {
    const ids = [10];
    const { loader, unread } = await start((asked) =>
      asked === 'activity' ? { ...listing(), lines: ids.map(fields) } : { ...listing(), code: 'invalid' },
    );
    ids.unshift(20);
    loader.onLine(line(20));
    await loader.isLoaded;
    expect([unread(), await loader.threads()]).toEqual([[20, 10], null]);
  });

  it('goes on asking while the node reads a long history', async () => {
    let rounds = 0;
    const { unread } = await start(() =>
      (rounds += 1) < 4 ? { ...listing(), text: 'more|99' } : listing(10),
    );
    expect(unread()).toEqual([10]);
  });

  it('keeps its marks in the browser, and hands them to a cluster that reports marks', async () => {
    const { loader, storage } = await start(() => listing(30, 20, 10));
    loader.markRead(({ id }) => id === 20);
    loader.mute(7, true);
    const later = await start(() => listing(30, 20, 10), storage);
    expect(later.unread()).toEqual([30, 10]);
    later.loader.onMarks('0||');
    expect(later.asked.slice(1)).toEqual(['activity-read|9', 'activity-read|20|only', 'mute|7|yes']);
    expect(storage.length).toBe(0);
  });

  it('follows the marks of other devices, and sends only its own changes', async () => {
    const { loader, asked, storage, unread } = await start(() => listing(30, 20, 5), undefined, '4|20|');
    // Not the room's read mark, which is beyond 5.
    expect(unread()).toEqual([30, 5]);
    loader.onMarks('5|20|1');
    expect(unread()).toEqual([]);
    loader.mute(1, false);
    loader.readAll();
    expect(asked.filter((it) => it !== 'activity|watch')).toEqual(['mute|1|no', 'activity-read|30']);
    expect(storage.length).toBe(0);
  });
});
