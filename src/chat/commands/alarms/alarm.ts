/*
 * The leader watches the cluster (`node/alarms`), and submits each "finding", such as "n2 is down", as this
 * command. It raises or ends the fault's alarm when that is due, and queues a notice for each administrator.
 * The finding has the notice's text, so that a release can reword it. Durations are in cluster time.
 */

import { MINUTE_MS } from '../../../base/units.ts';
import type { AccountIndex } from '../../ids.ts';
import { changeNothing, defineInternalCommand, type Decision } from '../../rules/command.ts';
import {
  alarmKey,
  alarmRecipients,
  findingFields,
  isNews,
  noticesOf,
  type Alarm,
  type Finding,
} from '../../state/alarms.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { wallTimeNow } from '../../state/conversation-tables.ts';
import { mailServerOf } from '../../state/login-and-mail.ts';
import { operatorResult } from '../../state/result.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Only a node that is down gets this time to return. The other faults raise their alarm at once. */
const DOWN_FOR_MS = 10 * MINUTE_MS;
/** A node's downtime adds up across restarts, and is reset only once the node has stayed up this long. */
const FORGIVEN_AFTER_MS = MINUTE_MS;
/** A raised alarm ends only after this long without its fault, so a fault that flaps raises it once. */
const OVER_AFTER_MS = 10 * MINUTE_MS;
/** A longer pause between two findings counts only this much, because no leader was watching. */
const MAX_GAP_MS = MINUTE_MS;
/** With this many notices waiting for an administrator, a new one replaces the oldest. */
const MAX_NOTICES = 50;

const NOTED = { kind: 'noted' } as const;

export const alarm = defineInternalCommand('alarm', {
  code: 119,
  fields: findingFields,
  sender: 'node',
  sinceVersion: VERSION_WITH.alarms,
  decide(state, _node, finding): Decision<never> {
    if (!isNews(state, finding)) return changeNothing(NOTED);

    const updated = updatedAlarm(state, finding);
    const administrators = alarmRecipients(state);

    // Only those who know of the fault learn that it is over.
    if (isOver(updated)) {
      const told = administrators.filter((it) => updated.told.includes(it));
      return withNotices(state, { kind: 'dropAlarm', alarm: updated }, told, finding.text);
    }

    if (!isDue(updated)) return { result: NOTED, changes: [{ kind: 'setAlarm', alarm: updated }] };

    // A user who becomes an administrator during the fault is told then.
    const untold = administrators.filter((it) => !updated.told.includes(it));
    const raised = { ...updated, isRaised: true, told: administrators };
    return withNotices(state, { kind: 'setAlarm', alarm: raised }, untold, finding.text);
  },
});

const isDue = ({ verdict, fault, faultyMs }: Alarm): boolean =>
  verdict === 'faulty' && (fault !== 'down' || faultyMs >= DOWN_FOR_MS);

const isOver = ({ verdict, isRaised, wellMs }: Alarm): boolean =>
  verdict === 'removed' || wellMs >= (isRaised ? OVER_AFTER_MS : FORGIVEN_AFTER_MS);

/** Records the verdict, and adds the time since the last one to how long the node was faulty, or well. */
function updatedAlarm(state: ChatState, { fault, node, verdict }: Finding): Alarm {
  const seenMs = Math.floor(state.atMs);
  const before = state.alarms.get(alarmKey({ fault, node }));
  if (before === undefined)
    return { fault, node, verdict, seenMs, faultyMs: 0, wellMs: 0, isRaised: false, told: [] };

  // Cluster time can go back when a backup is restored.
  const passedMs = Math.max(0, Math.min(seenMs - before.seenMs, MAX_GAP_MS));
  const wasFaultTimed = before.verdict === 'faulty' && !before.isRaised;
  const staysWell = before.verdict === 'well' && verdict === 'well';
  return {
    ...before,
    verdict,
    seenMs,
    faultyMs: before.faultyMs + (wasFaultTimed ? passedMs : 0),
    wellMs: staysWell ? before.wellMs + passedMs : 0,
  };
}

function withNotices(
  state: ChatState,
  change: Change,
  recipients: readonly AccountIndex[],
  words: string,
): Decision<never> {
  const notices = recipients.flatMap((it) => queueNotice(state, it, words));
  return { result: operatorResult('', recipients.length), changes: [change, ...notices] };
}

function queueNotice(state: ChatState, account: AccountIndex, words: string): readonly Change[] {
  const waiting = noticesOf(state, account);
  const displaced = waiting.length < MAX_NOTICES ? [] : waiting.slice(0, 1);

  // The number is based on the time, so it is not reused after the waiting notices are gone. Otherwise a
  // delayed `alarm-emailed` for an old notice could mark a new one as sent.
  const added = {
    account,
    number: Math.max(Math.floor(state.atMs), waiting.at(-1)?.number ?? 0) + 1,
    text: words,
    wallTimeMs: wallTimeNow(state),
    needsMessage: true,
    needsEmail: mailServerOf(state) !== null && state.people.personOf(account).mail !== '',
  };

  // Storing a notice that needs nothing deletes it.
  const dropped = displaced.map((it) => ({ ...it, needsMessage: false, needsEmail: false }));
  return [...dropped, added].map((notice) => ({ kind: 'setAlarmNotice', notice }));
}
