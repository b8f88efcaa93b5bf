/* The time that a user chooses for a reminder or a scheduled post. */

import { WEEKDAYS, formatRepeat, type Repeat } from '../../../chat/text/later.ts';
import type { LaterItem } from '../../../client/later.ts';
import type { TypedTime } from '../later/typed-time/read-time.ts';
import { afterMinutes, browserZone, fieldValueOf, nextMondayAt, tomorrowAt } from './times.ts';

/** The suggested times, by translation key. */
export const PRESETS = {
  in20Minutes: afterMinutes(20),
  in1Hour: afterMinutes(60),
  tomorrowAt: tomorrowAt(9),
  mondayAt: nextMondayAt(9),
} as const;

/** The fields in which the user chooses a time. */
export interface When {
  readonly choice: keyof typeof PRESETS | 'none' | 'typedTime' | 'customTime' | 'repeatWeekly';
  /** The time that was read from a sentence; null if there is none. */
  readonly typed: string | null;
  /** The value of a `datetime-local` field. */
  readonly custom: string;
  readonly repeat: Repeat;
}

/** The next full hour, but still today, so that a user who changes only the time gets no other day. */
function laterToday(now: Date): Date {
  const time = new Date(now);
  if (now.getHours() < 23) time.setHours(now.getHours() + 1, 0);
  else time.setMinutes(59);
  return time;
}

/** Fills the fields from an item, or with the defaults. A stored repeat keeps its time zone. */
export const initialWhen = (choice: When['choice'], item?: LaterItem, now = new Date()): When => ({
  choice,
  typed: null,
  custom: fieldValueOf(item?.due ? new Date(item.due) : laterToday(now)),
  repeat: item?.repeat ?? { days: WEEKDAYS.slice(0, 5), time: '09:00', zone: browserZone() },
});

/** Fills the fields from a time that was read from a sentence. */
export const typedWhen = (typed: TypedTime): When =>
  typed.kind === 'once'
    ? { ...initialWhen('typedTime'), typed: typed.due.toISOString(), custom: fieldValueOf(typed.due) }
    : { ...initialWhen('repeatWeekly'), repeat: { days: typed.days, time: typed.time, zone: browserZone() } };

/** Returns the chosen time as the protocol writes it; null if there is none, or a field is incomplete. */
export function formatWhen(
  { choice, typed, custom, repeat }: When,
  item?: LaterItem,
  now = new Date(),
): string | null {
  if (choice === 'none') return null;
  if (choice === 'typedTime') return typed;
  if (choice === 'repeatWeekly')
    return repeat.days.length > 0 && repeat.time !== '' ? formatRepeat(repeat) : null;
  if (choice !== 'customTime') return PRESETS[choice](now).toISOString();

  // The field has no seconds. Another time would restart the timer, even of a reminder that has been sent.
  if (item?.due && custom === fieldValueOf(new Date(item.due))) return item.due;
  return Number.isNaN(Date.parse(custom)) ? null : new Date(custom).toISOString();
}
