/* What the page shows of a thread: who replied, whether replies are new, and how to follow it. */

import { describe, expect, it } from 'vitest';
import { MAX_FOLLOWED } from '../../../../src/chat/text/unread.ts';
import { readRoom } from '../../../../src/client/rooms.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import type { Activity } from '../../../../src/web/chat/model/activity.ts';
import { emptyState, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import { followActionFor } from '../../../../src/web/chat/model/following.ts';
import { summarizeReplies } from '../../../../src/web/chat/model/reply-summaries.ts';
import { threadsWithNewReplies } from '../../../../src/web/chat/model/new-replies.ts';

/** A thread's first message, by ben. */
const FIRST: ConversationLine = {
  id: 10,
  time: '',
  conversation: '#g',
  from: 'ben',
  kind: 'text',
  about: 0,
  text: '',
};

/** Comments on it by these users, with the IDs from 11. */
const commentsBy = (...names: readonly string[]): ConversationLine[] =>
  names.map((from, at) => ({ ...FIRST, id: 11 + at, from, about: FIRST.id, isComment: true }));

const summariesOf = (replies: readonly ConversationLine[]) =>
  summarizeReplies([{ key: 0, lines: [FIRST, ...replies] }], 'ann');

/** The page of ann, who is in #g. */
const stateWith = (activity: Partial<Activity>): ChatState => ({
  ...emptyState,
  account: { name: 'ann', id: 'ann123' },
  rooms: new Map([['#g', readRoom('#g|entry=open;members=2;role=member;shows=all|')]]),
  activity: { lines: [], downTo: 0, done: { upTo: 0, also: [] }, muted: [], ...activity },
});

it("a thread's summary names the last four repliers once each, and not the author of a deleted reply", () => {
  const replies = commentsBy('a', 'b', 'c', 'd', 'e', 'c', 'f').map((it) =>
    it.from === 'f' ? { ...it, kind: 'deleted' } : it,
  );
  expect(summariesOf(replies).get(FIRST.id)).toMatchObject({ count: 6, repliers: ['b', 'd', 'e', 'c'] });
});

describe('the mark for new replies', () => {
  const replies = commentsBy('ben', 'cleo');
  const entries = replies.map((line) => ({ ...line, thread: FIRST.id })).toReversed();

  it.each<[string, boolean, Partial<Activity>, number]>([
    ['a comment since the last visit', true, {}, 11],
    ['comments from before the last visit', false, {}, 12],
    ['a thread whose last comment was opened', false, { done: { upTo: 0, also: [12] } }, 10],
    ['a muted thread', false, { muted: [10] }, 10],
    ['an unread entry from before the last visit', true, { lines: entries }, 12],
    ['entries that were read', false, { lines: entries, done: { upTo: 12, also: [] } }, 10],
  ])('for %s is %s', (_, isNew, activity, readAtOpening) => {
    const threads = threadsWithNewReplies(stateWith(activity), summariesOf(replies), readAtOpening);
    expect(threads.has(FIRST.id)).toBe(isNew);
  });

  it('is absent if the user has replied last', () => {
    expect(threadsWithNewReplies(stateWith({}), summariesOf(commentsBy('ben', 'ann')), 10).size).toBe(0);
  });
});

describe('followActionFor', () => {
  const fullList = Array.from({ length: MAX_FOLLOWED }, (_, at) => ({ message: 100 + at, after: 0 }));

  it.each<[string, string, Partial<Activity>, readonly string[]]>([
    ['followThread', 'follow|10|yes', {}, []],
    ['unfollowThread', 'follow|10|no', { followed: [{ message: 10, after: 10 }] }, []],
    ['followInsteadOfOldest', 'follow|10|yes', { followed: fullList }, []],
    ['unfollowThread', 'mute|10|yes', {}, ['ann']],
    ['followThread', 'mute|10|no', { muted: [10] }, ['ann']],
  ])('offers %s as %s', (label, command, activity, repliers) => {
    expect(followActionFor(stateWith(activity), [FIRST, ...commentsBy(...repliers)])).toEqual({
      label,
      command,
    });
  });

  it('offers nothing outside the room, or without the first message', () => {
    const state = stateWith({});
    expect(followActionFor({ ...state, rooms: new Map() }, [FIRST])).toBeNull();
    expect(followActionFor(state, commentsBy('ben'))).toBeNull();
  });
});
