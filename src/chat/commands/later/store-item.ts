/* The checks that every new or changed item of Later passes. */

import { NO_MESSAGE } from '../../ids.ts';
import { done, isRefusal, refuse, withSharedReply, type Decision } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { NO_TIME, laterKey, type LaterItem } from '../../state/later.ts';
import type { Account } from '../../state/records.ts';
import { MAX_NOTE_BYTES } from '../../text/later.ts';
import { isoTime } from '../../text/search-terms.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { ensureBuiltInAccount, sendAsAuthor } from './delivery.ts';
import { refuseTiming, type Timing } from './timing.ts';

/** The limits for one account. Its scheduled posts count against both. */
export const MAX_LATER_ITEMS = 200;
export const MAX_SCHEDULED_POSTS = 20;

/** Stores the item as a timer. */
export function startTimer(
  state: ChatState,
  owner: Readonly<Account>,
  item: LaterItem,
  timing: Timing,
): Decision<never> {
  const { dueMs, repeat } = timing;
  const mayRepeat = item.target !== null || state.rules >= VERSION_WITH.repeatingReminders;
  if (repeat !== '' && !mayRepeat) return refuse('only-posts-repeat', '');

  // A user who ends a repeat may name the occurrence that was just posted.
  if (repeat === '' && dueMs !== NO_TIME && dueMs === item.postedMs) return refuse('time-passed', '');

  return refuseTiming(timing) ?? storeItem(state, owner, { ...item, status: 'waiting', dueMs, repeat });
}

/** Stores the item, and clears its last failure. `save` declares the replies. */
export function storeItem(state: ChatState, owner: Readonly<Account>, item: LaterItem): Decision<never> {
  const refusal = refuseContent(state, owner, item) ?? refuseAboveLimits(state, item) ?? refuseIfFull(state);
  if (refusal !== null) return refusal;

  const isTimer = item.status === 'waiting';
  const builtInAccount = isTimer ? ensureBuiltInAccount(state) : [];
  if (isRefusal(builtInAccount)) return builtInAccount;

  return withSharedReply(
    done(
      isTimer ? 'later-due' : 'later-saved',
      { subject: `${item.number}`, name: isTimer ? isoTime(item.dueMs) : '' },
      [...builtInAccount, { kind: 'setLaterItem', item: { ...item, failure: null } }],
    ),
  );
}

function refuseContent(
  state: ChatState,
  owner: Readonly<Account>,
  { target, message, text }: LaterItem,
): Decision<never> | null {
  if (text === '' && message === NO_MESSAGE) return refuse('needs-text', '');
  if (target === null)
    return Buffer.byteLength(text) > MAX_NOTE_BYTES ? refuse('note-too-long', '', MAX_NOTE_BYTES) : null;

  // A post that could not be sent now would most likely fail later, when its author is away.
  const trial = sendAsAuthor(state, owner, target, text);
  return trial.changes.length === 0 ? trial : null;
}

function refuseAboveLimits({ later, laterOf }: ChatState, item: LaterItem): Decision<never> | null {
  if (later.has(laterKey(item))) return null;
  if (laterOf.count(item.account) >= MAX_LATER_ITEMS) return refuse('later-full', '', MAX_LATER_ITEMS);
  if (item.target === null) return null;

  const posts = laterOf.of(item.account).filter(({ target }) => target !== null);
  return posts.length >= MAX_SCHEDULED_POSTS ? refuse('too-many-scheduled', '', MAX_SCHEDULED_POSTS) : null;
}
