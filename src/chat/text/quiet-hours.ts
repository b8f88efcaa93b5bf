/*
 * The daily hours in which a user's notifications pause, written as `22:00-07:00 Europe/Berlin`. Never call
 * this while applying a replicated command, because time zone data differs between versions of Node.
 */

import { MINUTE_MS } from '../../base/units.ts';

const HOURS = /^([01]\d|2[0-3]):([0-5]\d)-([01]\d|2[0-3]):([0-5]\d) ([A-Za-z][\w/+-]{0,63})$/;
const DAY_MINUTES = 1_440;

interface QuietHours {
  /** Minutes since local midnight. */
  readonly from: number;
  readonly to: number;
  /** Formats a time as `HH:MM` in the user's time zone. */
  readonly clock: Intl.DateTimeFormat;
}

/**
 * Formatters by lower-case time zone. The cache is bounded, because only the roughly 600 known zones are
 * stored.
 */
const formatters = new Map<string, Intl.DateTimeFormat>();

function formatterFor(timeZone: string): Intl.DateTimeFormat | null {
  const key = timeZone.toLowerCase();
  try {
    const clock =
      formatters.get(key) ??
      new Intl.DateTimeFormat('en-GB', { timeZone, hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
    formatters.set(key, clock);
    return clock;
  } catch {
    return null;
  }
}

/** Whether this runtime knows the time zone. */
export const isTimeZone = (name: string): boolean => formatterFor(name) !== null;

/** The local time as `HH:MM`; null if this runtime does not know the time zone. */
export const localTimeIn = (zone: string, timeMs: number): string | null =>
  formatterFor(zone)?.format(timeMs) ?? null;

function parseQuietHours(text: string): QuietHours | null {
  const [, fromHour, fromMinute, toHour, toMinute, zone] = HOURS.exec(text) ?? [];
  const clock = zone === undefined ? null : formatterFor(zone);
  const from = minuteOfDay(fromHour, fromMinute);
  const to = minuteOfDay(toHour, toMinute);
  return clock === null || from === to ? null : { from, to, clock };
}

const minuteOfDay = (hour?: string, minute?: string): number => 60 * Number(hour) + Number(minute);

export const isValidQuietHours = (text: string): boolean => parseQuietHours(text) !== null;

/** Returns the minutes of local time until the quiet hours end, or 0 outside them. */
function minutesLeft({ from, to, clock }: QuietHours, timeMs: number): number {
  const now = minuteOfDay(...clock.format(timeMs).split(':'));
  // Counting from the start makes hours that span midnight an ordinary range. For 22:00-07:00, the end is
  // minute 540, and 23:00 is minute 60, so 480 minutes are left.
  const minutesSinceStart = (minute: number): number => (minute - from + DAY_MINUTES) % DAY_MINUTES;
  return Math.max(0, minutesSinceStart(to) - minutesSinceStart(now));
}

/**
 * Returns the end of the quiet hours that contain `timeMs`. Returns 0 outside them, or if the text is not
 * valid on this runtime.
 */
export function endOfQuietHours(text: string, timeMs: number): number {
  const hours = text === '' ? null : parseQuietHours(text);
  const remainingMinutes = hours === null ? 0 : minutesLeft(hours, timeMs);
  if (hours === null || remainingMinutes === 0) return 0;

  const endMs = timeMs - (timeMs % MINUTE_MS) + remainingMinutes * MINUTE_MS;
  // Daylight saving time may begin or end before `endMs`. If the clock is set forward, the quiet hours end an
  // hour earlier. If it is set back, some of them are still left at `endMs`.
  const earlierMs = endMs - 60 * MINUTE_MS;
  if (earlierMs > timeMs && minutesLeft(hours, earlierMs) === 0) return earlierMs;
  return endMs + minutesLeft(hours, endMs) * MINUTE_MS;
}
