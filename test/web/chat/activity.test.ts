import { expect, it } from 'vitest';
import type { ConversationLine } from '../../../src/client/server-line.ts';
import {
  doneAtFirst,
  newActivity,
  withCalls,
  withOpened,
  type Activity,
} from '../../../src/web/chat/model/activity.ts';
import { emptyState, waitingIn, withTalk, type ChatState } from '../../../src/web/chat/model/chat-state.ts';

const line = (id: number, conversation = '#g'): ConversationLine => ({
  id,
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
};
/** Two rooms with unread texts; nobody is notified of those in #quiet. */
const state = [
  { name: '#g', unread: 5, readUpTo: 9 },
  { name: '#quiet', unread: 5, readUpTo: 9, notify: 'none' as const },
].reduce<ChatState>((before, it) => withTalk(before, it.name, (talk) => ({ ...talk, ...it })), {
  ...emptyState,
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
  expect(doneAtFirst(state, activity.lines)).toEqual({ upTo: 9, also: [] });
  const read = withTalk(state, '#g', (talk) => ({ ...talk, readUpTo: 30 }));
  expect(doneAtFirst(read, activity.lines)).toEqual({ upTo: 19, also: [30] });
});

it('replies in the threads of the user count in rooms that notify of mentions only', () => {
  expect(waitingIn(state).calls).toBe(0);
  expect(waitingIn(withCalls(state)).calls).toBe(2);
});
