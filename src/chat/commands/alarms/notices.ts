/*
 * Commands for delivering an alarm's notice (`state/alarms.ts`) to an administrator, by message and by email.
 * The two are independent, so a full chat does not stop the email, nor a dead mail server the message.
 */

import type { AccountIndex } from '../../ids.ts';
import { changeNothing, defineInternalCommand, isRefusal, type Decision } from '../../rules/command.ts';
import { withTrim } from '../../rules/limits.ts';
import { WIDER_BOUNDS, refusalOfChanges } from '../../rules/space.ts';
import { account, whole } from '../../schema/field.ts';
import { alarmRecipients, noticeKey, noticesOf } from '../../state/alarms.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { operatorResult } from '../../state/result.ts';
import { refusesWhenFull } from '../../state/when-full.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { ensureBuiltInAccount, sendAsBuiltIn } from '../later/delivery.ts';

const NOTHING = changeNothing({ kind: 'noted' });
/** A result that counts one affected item. */
const STEP_TAKEN = operatorResult('', 1);

/**
 * Sends the account's oldest waiting message, or first creates its sender. Returns `noted` if it did nothing.
 * The same command stores the message and marks it as sent, so a new leader cannot send it twice.
 */
export const alarmMessage = defineInternalCommand('alarm-message', {
  code: 120,
  fields: { account },
  sender: 'node',
  sinceVersion: VERSION_WITH.alarms,
  decide(state, _node, body) {
    const step = nextMessageStep(state, body.account);
    return step === null ? NOTHING : withTrim(state, step);
  },
});

/** Null if no message waits, or if it must go on waiting for space. */
function nextMessageStep(state: ChatState, index: AccountIndex): Decision<never> | null {
  const notice = noticesOf(state, index).find((it) => it.needsMessage);
  const owner = state.accounts.get(index);
  if (notice === undefined || owner === undefined) return null;

  // A former administrator gets nothing more.
  const finish = { kind: 'setAlarmNotice', notice: { ...notice, needsMessage: false } } as const;
  if (!alarmRecipients(state).includes(index)) return { result: STEP_TAKEN, changes: [finish] };

  // The sender must exist before its message can be decided, so creating it is a step of its own.
  const creation = ensureBuiltInAccount(state);
  if (isRefusal(creation)) return null;
  if (creation.length > 0) return ifItFits(state, { result: STEP_TAKEN, changes: creation });

  const { result, changes } = sendAsBuiltIn(state, owner, notice.text);
  return changes.length === 0 ? null : ifItFits(state, { result, changes: [...changes, finish] });
}

/** Null if the chat has no space for the step. Alarms may fill it a little further than users' messages. */
function ifItFits(state: ChatState, step: Decision<never>): Decision<never> | null {
  if (!refusesWhenFull(state)) return step;
  return refusalOfChanges(state, step.changes, WIDER_BOUNDS, null) === null ? step : null;
}

/** Records that a notice's email was sent, or never will be. */
export const alarmEmailed = defineInternalCommand('alarm-emailed', {
  code: 121,
  fields: { account, number: whole },
  sender: 'node',
  sinceVersion: VERSION_WITH.alarms,
  decide(state, _node, body) {
    const notice = state.alarmNotices.get(noticeKey(body));
    if (notice?.needsEmail !== true) return NOTHING;

    return {
      result: STEP_TAKEN,
      changes: [{ kind: 'setAlarmNotice', notice: { ...notice, needsEmail: false } }],
    };
  },
});
