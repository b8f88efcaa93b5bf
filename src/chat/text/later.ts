/*
 * The texts of Later (`state/later.ts`) that nodes and the page share: the syntax of a repeat, and the direct
 * messages of the built-in account. Rules store those messages, so their words never change. The page parses
 * them, to translate them.
 */

/** The longest note of a reminder, in bytes of UTF-8. */
export const MAX_NOTE_BYTES = 1_000;

export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Weekday = (typeof WEEKDAYS)[number];

/** When a timer repeats, written as `mon,thu 09:00 Europe/Berlin`. */
export interface Repeat {
  /** At least one. */
  readonly days: readonly Weekday[];
  /** The local time, as `HH:MM`. */
  readonly time: string;
  readonly zone: string;
}

const REPEAT = /^([a-z,]{3,27}) ((?:[01]\d|2[0-3]):[0-5]\d) ([a-z][\w/+-]{0,63})$/i;

/** Parses a repeat, or returns null. It does not check that the time zone exists. */
export function parseRepeat(text: string): Repeat | null {
  const [, typedDays = '', time = '', zone = ''] = REPEAT.exec(text) ?? [];
  const names = new Set(typedDays.toLowerCase().split(','));
  const days = WEEKDAYS.filter((it) => names.has(it));
  return days.length === names.size ? { days, time, zone } : null;
}

export const formatRepeat = ({ days, time, zone }: Repeat): string => `${days.join()} ${time} ${zone}`;

/** Why an occurrence stored no message. Append new reasons, because their indexes are stored. */
export const FAILURES = {
  missed: 'the chat was unavailable for over an hour',
  full: 'the chat or the mailbox was full',
  banned: 'your account was deactivated',
  'not-a-member': 'you are no longer in that room',
  archived: 'that room is archived',
  'read-only': 'you may not post in that room',
  'no-recipient': 'that account was deleted',
  blocked: 'the sender is blocked',
  'time-zone': 'its time zone is unknown',
  reset: 'an operator has reset your account',
  'sso-expired': 'your single sign-on had expired',
  stranger: 'you no longer share a conversation with that user',
} as const;
export type FailureReason = keyof typeof FAILURES;
export const FAILURE_REASONS = Object.keys(FAILURES) as readonly FailureReason[];

/** A direct message of the built-in account. It never quotes a message, which may be deleted later. */
export type BuiltInMessage =
  /** `message` is 0 if there is only a note. */
  | { readonly kind: 'reminder'; readonly message: number; readonly note: string }
  | { readonly kind: 'failed'; readonly to: string; readonly reason: FailureReason }
  | { readonly kind: 'paused'; readonly to: string }
  | { readonly kind: 'revived'; readonly to: string };

export function builtInText(it: BuiltInMessage): string {
  if (it.kind === 'failed')
    return `Your scheduled message to ${it.to} was not sent, because ${FAILURES[it.reason]}. Its text is in Later.`;
  if (it.kind === 'paused')
    return `Your scheduled message to ${it.to} is paused, because the chat was restored from earlier data. Resume it in Later.`;
  if (it.kind === 'revived')
    return `Your scheduled message to ${it.to} will be sent after all. It had failed because of a wrong clock.`;

  const heading = it.message === 0 ? 'Reminder' : `Reminder about message ${it.message}`;
  return it.note === '' ? heading : `${heading}: ${it.note}`;
}

/** The reverse of `builtInText`; null for any other text. */
export function builtInMessageIn(text: string): BuiltInMessage | null {
  const [reminder, id = '0', note = ''] = /^Reminder(?: about message (\d+))?(?:: (.*))?$/s.exec(text) ?? [];
  if (reminder !== undefined) return { kind: 'reminder', message: Number(id), note };

  const [, to = ''] = /^Your scheduled message to (\S+)/.exec(text) ?? [];
  const failures = FAILURE_REASONS.map((reason) => ({ kind: 'failed', to, reason }) as const);
  const others = (['paused', 'revived'] as const).map((kind) => ({ kind, to }));
  return [...failures, ...others].find((it) => builtInText(it) === text) ?? null;
}
