/*
 * Fires one timer of Later. One entry of the log stores the message and updates the item, so an occurrence is
 * never half done. The command names the occurrence, and does nothing unless the item still waits for it.
 * A second leader's copy is thus harmless, and the log decides a race with a change or a cancellation.
 */

import { NO_MESSAGE } from '../../ids.ts';
import { changeNothing, defineInternalCommand, type Decision } from '../../rules/command.ts';
import { refuseIfFull, withTrim } from '../../rules/limits.ts';
import { USUAL_BOUNDS, refusalOfChanges } from '../../rules/space.ts';
import { account, whole } from '../../schema/field.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import {
  MAX_DELAY_MS,
  NO_TIME,
  currentNameOf,
  idlePeriodOf,
  isIn,
  laterKey,
  missedTimeOf,
  newLaterItem,
  type LaterItem,
  type PostTarget,
} from '../../state/later.ts';
import { isSsoExpired } from '../../state/login-and-mail.ts';
import type { Account } from '../../state/records.ts';
import type { Refusal } from '../../state/result.ts';
import { refusesWhenFull } from '../../state/when-full.ts';
import { builtInText, type BuiltInMessage, type FailureReason } from '../../text/later.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { sendAsAuthor, sendAsBuiltIn } from './delivery.ts';
import { MAX_LATER_ITEMS } from './store-item.ts';
import { timing } from './timing.ts';

const NOTHING = changeNothing({ kind: 'noted' });

export const fire = defineInternalCommand('fire', {
  code: 113,
  // `timing` has the item's values as the leader saw them. `nextMs` is the next occurrence of a repeat.
  fields: { account, number: whole, timing, nextMs: whole },
  sender: 'node',
  sinceVersion: VERSION_WITH.later,
  decide(state, _node, body) {
    const { nowMs, dueMs, repeat } = body.timing;
    const item = state.later.get(laterKey(body));
    const owner = state.accounts.get(body.account);
    if (item === undefined || owner === undefined) return NOTHING;
    if (item.dueMs !== dueMs || item.repeat !== repeat) return NOTHING;
    if (isIn(idlePeriodOf(state, item), nowMs)) return NOTHING;

    const firing = { state, owner, item, nowMs, nextMs: body.nextMs };
    return withTrim(state, item.target === null ? remind(firing) : post(firing, item.target));
  },
});

interface Firing {
  readonly state: ChatState;
  readonly owner: Readonly<Account>;
  readonly item: LaterItem;
  readonly nowMs: number;
  readonly nextMs: number;
}

/** Sends a reminder. */
function remind(firing: Firing): Decision<never> {
  const { state, owner, item, nextMs } = firing;
  const { repeat } = item;

  if (repeat !== '' && nextMs === NO_TIME) return withItem(NOTHING, failedItem(firing, 'time-zone'));
  if (onlyMoves(firing)) return withItem(NOTHING, { ...item, dueMs: nextMs });

  const sent = attempt(
    firing,
    sendAsBuiltIn(state, owner, builtInText({ kind: 'reminder', message: item.message, note: item.text })),
  );
  if (typeof sent === 'string') return withItem(NOTHING, failedItem(firing, sent));

  // A reminder stays in the list until its owner drops it.
  const sentAs = state.rules >= VERSION_WITH.reminderMessages ? state.nextMessage : NO_MESSAGE;
  return repeat === ''
    ? withItem(sent, { ...item, status: 'reminded', sentAs })
    : withOccurrence(firing, sent, sentAs);
}

/**
 * Moves a repeating reminder on, and lists the occurrence as a reminder of its own. Its owner can then drop
 * or snooze that without changing the repeat.
 */
function withOccurrence(firing: Firing, sent: Decision<never>, sentAs: LaterItem['sentAs']): Decision<never> {
  const { state, owner, item, nextMs } = firing;
  const { message, text, dueMs } = item;
  const occurrence: LaterItem = {
    ...newLaterItem(state, owner.index),
    status: 'reminded',
    message,
    text,
    dueMs,
    sentAs,
  };
  const next = { ...item, dueMs: nextMs, postedMs: dueMs };

  // It replaces the previous one, unless that was snoozed, so that a vacation does not fill the list.
  const previous = state.later.get(laterKey({ account: owner.index, number: item.occurrence }));
  const isReplacing = previous?.status === 'reminded';
  const cleared = isReplacing ? withChange(sent, { kind: 'dropLaterItem', item: previous }) : sent;
  const listed = withItem(cleared, occurrence);

  // Without space for the item, only the message is stored.
  const isListFull = state.laterOf.count(owner.index) >= MAX_LATER_ITEMS || refuseIfFull(state) !== null;
  if ((isListFull && !isReplacing) || attempt(firing, listed) === 'full') return withItem(sent, next);
  return withItem(listed, { ...next, occurrence: occurrence.number });
}

/**
 * Whether a repeat only moves to its next time. Either a wrong clock has put it far ahead, and was corrected.
 * Or this occurrence is sent already, and such a correction or a change by the owner has returned to it.
 */
const onlyMoves = ({ item: { repeat, dueMs, postedMs }, nowMs }: Firing): boolean =>
  repeat !== '' && (nowMs < dueMs || dueMs === postedMs);

function post(firing: Firing, target: PostTarget): Decision<never> {
  const { state, owner, item, nowMs, nextMs } = firing;
  const { dueMs, repeat } = item;
  const to = currentNameOf(state, owner.index, target) ?? target.name;

  if (item.status === 'restored')
    return withItem(tellOwner(firing, { kind: 'paused', to }), { ...item, status: 'paused' });

  // A wrong clock has failed the post. Its author must learn that it waits again, or may send it by hand.
  const missedMs = missedTimeOf(state, item);
  if (missedMs !== null && nowMs < missedMs) {
    const told = tellOwner(firing, { kind: 'revived', to });
    return withItem(told, { ...item, status: 'waiting', dueMs: missedMs, failure: null });
  }

  if (repeat !== '' && nextMs === NO_TIME) return fail(firing, to, 'time-zone');
  if (onlyMoves(firing)) return withItem(NOTHING, { ...item, dueMs: nextMs });

  const sent = attempt(firing, sendAsAuthor(state, owner, target, item.text));
  if (typeof sent === 'string') return fail(firing, to, sent);

  // Expiry is how the chat learns that a user has left the provider.
  if (isSsoExpired(state, state.people.personOf(owner.index))) return fail(firing, to, 'sso-expired');
  if (nowMs - dueMs > MAX_DELAY_MS) return fail(firing, to, 'missed');

  if (repeat === '') return withChange(sent, { kind: 'dropLaterItem', item });
  return withItem(sent, { ...item, dueMs: nextMs, postedMs: dueMs });
}

/** Records that a post has failed, and tells its owner. */
const fail = (firing: Firing, to: string, reason: FailureReason): Decision<never> =>
  withItem(tellOwner(firing, { kind: 'failed', to, reason }), failedItem(firing, reason));

/** The item after a failure. A repeat continues if the reason passes without its owner. */
function failedItem({ item, nextMs }: Firing, reason: FailureReason): LaterItem {
  const failed = { ...item, failure: { reason, dueMs: item.dueMs } };
  const continues = item.repeat !== '' && (reason === 'missed' || reason === 'full');
  return continues ? { ...failed, dueMs: nextMs } : { ...failed, status: 'failed' };
}

/** Sends the message if that is possible. The item in Later has the same facts. */
function tellOwner(firing: Firing, message: BuiltInMessage): Decision<never> {
  const sent = attempt(firing, sendAsBuiltIn(firing.state, firing.owner, builtInText(message)));
  return typeof sent === 'string' ? NOTHING : sent;
}

/** All other refusals of a message are about space. */
const REASONS: Partial<Record<Refusal, FailureReason>> = {
  'not-a-member': 'not-a-member',
  'nobody-writes': 'archived',
  'operators-write': 'read-only',
  'no-person': 'no-recipient',
  'no-conversation': 'stranger',
  'guests-separated': 'stranger',
  'blocked-by': 'blocked',
};

/** Returns the decision to store a message, or why it cannot be stored. */
function attempt({ state, owner }: Firing, decision: Decision<never>): Decision<never> | FailureReason {
  const { result, changes } = decision;
  if (state.people.personOf(owner.index).ban !== null) return 'banned';
  if (result.kind === 'refused') return REASONS[result.why] ?? 'full';
  if (changes.length === 0) return 'full';

  // `space-check.ts` would discard the item's update together with the message, and the timer would fire for
  // ever. So space is checked here.
  const isFull =
    refusesWhenFull(state) && refusalOfChanges(state, changes, USUAL_BOUNDS, owner.index) !== null;
  return isFull ? 'full' : decision;
}

const withChange = ({ result, changes }: Decision<never>, change: Change): Decision<never> => ({
  result,
  changes: [...changes, change],
});

const withItem = (decision: Decision<never>, item: LaterItem): Decision<never> =>
  withChange(decision, { kind: 'setLaterItem', item });
