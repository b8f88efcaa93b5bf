/*
 * "Later" is a user's list of saved messages, reminders and scheduled posts. One record stores all three. An
 * item that waits for a time is a "timer", which the leader fires (`commands/later/fire.ts`).
 */

import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { NO_MESSAGE, type AccountIndex, type MessageIdOrNone } from '../ids.ts';
import {
  account,
  conversation,
  messageOrNone,
  optional,
  text,
  whole,
  word,
  type ValueOf,
} from '../schema/field.ts';
import { addedWithDefault, group, oneOf } from '../schema/group.ts';
import { initially, record } from '../schema/record.ts';
import { FAILURE_REASONS } from '../text/later.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { memberOf, type Room } from './conversation.ts';

/** Where a post goes. `name` is the name when it was scheduled, for when the owner has lost access. */
export type PostTarget = ValueOf<typeof postTarget>;
const postTarget = oneOf('postTarget', {
  room: { room: conversation, name: text },
  user: { user: account, name: text },
});

const failure = group('laterFailure', { reason: word(...FAILURE_REASONS), dueMs: whole });

/** Stands for a time that is not set. All times here are wall-clock times. */
export const NO_TIME = 0;

export type LaterItem = ValueOf<typeof LaterItem>;
export const LaterItem = record(
  'laterItem',
  { item: 43, fact: 51, bytes: 400 },
  {
    account,
    /** Counts the account's items from 1, and is never reused. */
    number: whole,
    /** `restored` is `paused`, before the owner has been told. */
    status: word('saved', 'waiting', 'reminded', 'failed', 'restored', 'paused'),
    /** The message that is saved, or that the reminder is about. It may be gone or hidden by now. */
    message: initially<MessageIdOrNone>(NO_MESSAGE, messageOrNone),
    /** Set for a scheduled post. */
    target: initially(null, optional(postTarget)),
    /** The note of a reminder, or the text of a post. */
    text: initially('', text),
    dueMs: initially(NO_TIME, whole),
    /** Such as `mon,thu 09:00 Europe/Berlin`, or empty. Only nodes evaluate it. */
    repeat: initially('', text),
    /** The `dueMs` of the last occurrence that was sent. */
    postedMs: initially(NO_TIME, whole),
    /** The last occurrence that has failed since the owner changed the item. */
    failure: initially(null, optional(failure)),
    /** The message of the built-in account by which this reminder was last sent. */
    sentAs: addedWithDefault<MessageIdOrNone>(NO_MESSAGE, messageOrNone),
    /** The number of the item that stands for the last occurrence of this repeating reminder, or 0. */
    occurrence: addedWithDefault(0, whole),
  },
);

export const newLaterItem = ({ people }: ChatState, owner: AccountIndex): LaterItem =>
  LaterItem.create({ account: owner, number: people.personOf(owner).laterItemsEver + 1, status: 'saved' });

export type LaterRef = Pick<LaterItem, 'account' | 'number'>;
export const laterKey = (it: LaterRef): string => `${it.account} ${it.number}`;

/** A post that is later than this counts as missed. A reminder is sent however late it is. */
export const MAX_DELAY_MS = HOUR_MS;
/** A repeat is due within a week, so only a wrong clock can have put it further ahead than this. */
const MAX_REPEAT_LEAD_MS = 8 * DAY_MS;

/** The times from `fromMs` until before `untilMs`. */
export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

export const ALWAYS: Period = { fromMs: -Infinity, untilMs: Infinity };
export const NEVER: Period = { fromMs: Infinity, untilMs: -Infinity };

export const isIn = ({ fromMs, untilMs }: Period, timeMs: number): boolean =>
  fromMs <= timeMs && timeMs < untilMs;

const overlapOf = (a: Period, b: Period): Period => ({
  fromMs: Math.max(a.fromMs, b.fromMs),
  untilMs: Math.min(a.untilMs, b.untilMs),
});

/**
 * The time of a missed post, or null. If the date falls before that time, a wrong clock has failed the post,
 * and it waits again.
 */
export function missedTimeOf({ rules }: ChatState, { status, failure }: LaterItem): number | null {
  if (failure?.reason !== 'missed' || rules < VERSION_WITH.revivedPosts) return null;
  return status === 'waiting' || status === 'failed' ? failure.dueMs : null;
}

/** The period in which the leader has nothing to do for this item. */
export function idlePeriodOf(state: ChatState, item: LaterItem): Period {
  const { status, dueMs, repeat } = item;
  if (status === 'restored') return NEVER;

  const missedMs = missedTimeOf(state, item) ?? -Infinity;
  if (status !== 'waiting') return { fromMs: missedMs, untilMs: Infinity };
  return {
    fromMs: Math.max(missedMs, repeat === '' ? -Infinity : dueMs - MAX_REPEAT_LEAD_MS),
    untilMs: dueMs,
  };
}

/** The room of a post, if its owner is still a member. */
export function roomOfPost(
  state: ChatState,
  owner: AccountIndex,
  index: Room['index'],
): Readonly<Room> | null {
  const room = state.conversations.table.get(index);
  return room?.kind === 'room' && memberOf(room, owner) !== null ? room : null;
}

/** The target's present name; null if it is deleted, or a room that the owner is no longer in. */
export function currentNameOf(state: ChatState, owner: AccountIndex, target: PostTarget): string | null {
  const found =
    target.kind === 'user' ? state.accounts.get(target.user) : roomOfPost(state, owner, target.room);
  return found?.name ?? null;
}

export function setLaterItem(state: ChatState, { item }: { item: LaterItem }): void {
  state.later.set(item);
  state.timersIdle = overlapOf(state.timersIdle, idlePeriodOf(state, item));
  state.pendingChanges.later(item.account);

  const person = state.people.personOf(item.account);
  if (item.number > person.laterItemsEver)
    state.people.persons.set({ ...person, laterItemsEver: item.number });
}

export function dropLaterItem(state: ChatState, { item }: { item: LaterRef }): void {
  state.later.delete(laterKey(item));
  state.pendingChanges.later(item.account);
}

/**
 * Pauses all scheduled posts, because a backup has those that were sent or cancelled since. That includes
 * missed ones that are due after `nowMs`, which could wait again. Only call it on a state outside any
 * cluster.
 */
export function pauseScheduledPosts(state: ChatState, nowMs: number): void {
  for (const item of state.later.ascending()) {
    const { target, status, failure, dueMs } = item;
    const isMissedEarly = status === 'failed' && failure?.reason === 'missed' && dueMs > nowMs;
    if (target !== null && (status === 'waiting' || isMissedEarly))
      setLaterItem(state, { item: { ...item, status: 'restored' } });
  }
}
