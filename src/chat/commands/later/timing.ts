/* The time in a command of Later: as it is typed, and as the log has it. */

import { DAY_MS, MINUTE_MS } from '../../../base/units.ts';
import { refuse, type Decision } from '../../rules/command.ts';
import { text, whole, type ValueOf } from '../../schema/field.ts';
import { group } from '../../schema/group.ts';
import { fault, type Fault } from '../../schema/line.ts';
import { NO_TIME } from '../../state/later.ts';
import { formatRepeat, parseRepeat } from '../../text/later.ts';
import { parseUtcTime } from '../../text/search-terms.ts';
import { quoteInput } from '../../text/visible-text.ts';

export type When =
  | { readonly kind: 'none' | 'now' }
  | { readonly kind: 'once'; readonly dueMs: number }
  | { readonly kind: 'repeat'; readonly repeat: string };

export function parseWhen(typed: string): When | Fault {
  if (typed === '') return { kind: 'none' };
  if (typed.toLowerCase() === 'now') return { kind: 'now' };

  const repeat = parseRepeat(typed);
  if (repeat !== null) return { kind: 'repeat', repeat: formatRepeat(repeat) };

  // The day is checked by itself, because February 31 with a time would become a day in March.
  const [day = ''] = typed.split(/t/i, 1);
  const dueMs = parseUtcTime(day) === null ? null : parseUtcTime(typed);
  if (dueMs !== null) return { kind: 'once', dueMs: Math.max(dueMs, NO_TIME + 1) };
  return fault(
    `"${quoteInput(typed)}" is neither a time like 2027-03-01T09:00Z nor a repeat like mon,thu 09:00 Europe/Berlin`,
  );
}

/**
 * What the node makes of a `When`, at its time `nowMs`. A rule reads neither clocks nor time zones. `dueMs`
 * of a repeat is its first occurrence, or `NO_TIME` if the node does not know the zone.
 */
export type Timing = ValueOf<typeof timing>;
export const timing = group('timing', { nowMs: whole, dueMs: whole, repeat: text });

const MAX_DAYS_AHEAD = 366;
/** A time may have passed this long ago, because users choose whole minutes. */
const GRACE_MS = MINUTE_MS;

/** The refusal if no timer can have this time; otherwise null. */
export function refuseTiming({ nowMs, dueMs, repeat }: Timing): Decision<never> | null {
  if (dueMs === NO_TIME) return refuse(repeat === '' ? 'needs-time' : 'unknown-time-zone', '');
  if (dueMs < nowMs - GRACE_MS) return refuse('time-passed', '');
  return dueMs > nowMs + MAX_DAYS_AHEAD * DAY_MS ? refuse('time-too-far', '', MAX_DAYS_AHEAD) : null;
}
