/*
 * The alarms of the chat, from version 13 of the rules on. An `Alarm` follows one fault, from the leader's
 * first sight of it until it is over. A "notice" is a text about it that an administrator has yet to get.
 * Both are replicated, so a new leader goes on where the last one stopped.
 */

import type { AccountIndex } from '../ids.ts';
import { account, flag, list, text, whole, word, type ValueOf } from '../schema/field.ts';
import type { ValuesOf } from '../schema/group.ts';
import { record } from '../schema/record.ts';
import type { ChatState } from './chat-state.ts';

const alarmFault = word('down', 'disk', 'backup', 'renewal');

/** The leader's judgment. `unknown`: it cannot tell. `removed`: the node is no longer a member. */
const alarmVerdict = word('faulty', 'well', 'unknown', 'removed');

/** `text` is what administrators read if this finding raises or ends the alarm. */
export const findingFields = { fault: alarmFault, node: text, verdict: alarmVerdict, text };
export type Finding = ValuesOf<typeof findingFields>;

export type Alarm = ValueOf<typeof Alarm>;
export const Alarm = record(
  'alarm',
  { item: 46, fact: 54, bytes: 400 },
  {
    fault: alarmFault,
    /** Empty for an alarm of the whole cluster. */
    node: text,
    /** The last verdict, and its cluster time. */
    verdict: alarmVerdict,
    seenMs: whole,
    /** For how long the fault has been watched. It counts only until the alarm is raised. */
    faultyMs: whole,
    /** For how long every verdict has been `well`. */
    wellMs: whole,
    isRaised: flag,
    /** The administrators who were given a notice of the fault. */
    told: list(account),
  },
);

export type AlarmNotice = ValueOf<typeof AlarmNotice>;
export const AlarmNotice = record(
  'alarmNotice',
  { item: 47, fact: 55, bytes: 400 },
  {
    account,
    /** Rises with each notice of the account. */
    number: whole,
    text,
    wallTimeMs: whole,
    needsMessage: flag,
    needsEmail: flag,
  },
);

export const alarmKey = ({ fault, node }: Pick<Alarm, 'fault' | 'node'>): string => `${fault} ${node}`;

export const noticeKey = (it: Pick<AlarmNotice, 'account' | 'number'>): string =>
  `${it.account} ${it.number}`;

/** Oldest first. */
export const noticesOf = (state: ChatState, owner: AccountIndex): readonly AlarmNotice[] =>
  state.alarmNoticesOf.of(owner).toSorted((a, b) => a.number - b.number);

/** The administrators who are not deactivated, in the order of their accounts. */
export const alarmRecipients = ({ people }: ChatState): readonly AccountIndex[] =>
  people.administrators
    .of(0)
    .filter(({ ban }) => ban === null)
    .map((it) => it.account)
    .sort((a, b) => a - b);

/** Whether the finding needs a command. A healthy cluster needs none, nor does a fault that all know of. */
export function isNews(state: ChatState, finding: Finding): boolean {
  const { verdict } = finding;
  const known = state.alarms.get(alarmKey(finding));
  if (known === undefined) return verdict === 'faulty';

  // Even a repeated `well` is news, because it adds to the time after which the alarm ends.
  if (verdict !== known.verdict || verdict === 'well') return true;

  const hasUntold = alarmRecipients(state).some((it) => !known.told.includes(it));
  return verdict === 'faulty' && (!known.isRaised || hasUntold);
}

export function setAlarm({ alarms }: ChatState, { alarm }: { alarm: Alarm }): void {
  alarms.set(alarm);
}

export function dropAlarm({ alarms }: ChatState, { alarm }: { alarm: Alarm }): void {
  alarms.delete(alarmKey(alarm));
}

/** Stores a notice, or deletes it if it needs nothing more. */
export function setAlarmNotice({ alarmNotices }: ChatState, { notice }: { notice: AlarmNotice }): void {
  if (notice.needsMessage || notice.needsEmail) alarmNotices.set(notice);
  else alarmNotices.delete(noticeKey(notice));
}
