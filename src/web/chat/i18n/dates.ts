/* Formats dates and times for the user's locale. Times are passed as ISO-8601 strings. */

import { DAY_MS } from '../../../base/units.ts';
import { locale, say } from './say.ts';

const CLOCK = new Intl.DateTimeFormat(locale, { hour: 'numeric', minute: '2-digit' });
const WEEKDAY = new Intl.DateTimeFormat(locale, { weekday: 'long' });
const DAY = new Intl.DateTimeFormat(locale, { weekday: 'long', day: 'numeric', month: 'long' });
const DAY_AND_YEAR = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'long', year: 'numeric' });
const SHORT_DAY = new Intl.DateTimeFormat(locale, { day: 'numeric', month: 'short' });
const SHORT_WEEKDAY = new Intl.DateTimeFormat(locale, { weekday: 'short', day: 'numeric', month: 'short' });
const SHORT_DAY_AND_YEAR = new Intl.DateTimeFormat(locale, {
  day: 'numeric',
  month: 'short',
  year: 'numeric',
});
const DATE_TIME = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeStyle: 'short' });

export const formatTime = (time: string): string => CLOCK.format(new Date(time));

export const formatDateTime = (time: string): string => DATE_TIME.format(new Date(time));

const isSameYear = (time: string, now: Date): boolean => new Date(time).getFullYear() === now.getFullYear();

/** Returns a day such as `Mar 29`, with its year unless that is the current one. */
export const shortDay = (time: string, now = new Date()): string =>
  (isSameYear(time, now) ? SHORT_DAY : SHORT_DAY_AND_YEAR).format(new Date(time));

/** Returns the number of calendar days between a time and now, in the user's time zone. */
export const daysAgo = (time: string, now: Date): number =>
  Math.round((startOfDay(now) - startOfDay(new Date(time))) / DAY_MS);

const startOfDay = (date: Date): number =>
  new Date(date.getFullYear(), date.getMonth(), date.getDate()).getTime();

export const isSameDay = (a: string, b: string): boolean =>
  startOfDay(new Date(a)) === startOfDay(new Date(b));

/** Returns the date label above the first message of a day. */
export function dayName(time: string, now = new Date()): string {
  const ago = daysAgo(time, now);
  if (ago === 0) return say('today');
  if (ago === 1) return say('yesterday');
  return (isSameYear(time, now) ? DAY : DAY_AND_YEAR).format(new Date(time));
}

/** Returns a past or future time such as `Today, 10:16` or `Mon, Mar 29, 9:00`. */
export function dayAndTime(time: string, now = new Date()): string {
  const nearDay = (['tomorrow', 'today', 'yesterday'] as const)[daysAgo(time, now) + 1];
  const format = isSameYear(time, now) ? SHORT_WEEKDAY : SHORT_DAY_AND_YEAR;
  return `${nearDay === undefined ? format.format(new Date(time)) : say(nearDay)}, ${formatTime(time)}`;
}

/** Returns the sidebar's timestamp, which is the time for today, and otherwise the day. */
export function shortTime(time: string): string {
  if (time === '') return '';
  const ago = daysAgo(time, new Date());
  if (ago === 0) return formatTime(time);
  if (ago === 1) return say('yesterday');
  return ago < 7 ? WEEKDAY.format(new Date(time)) : shortDay(time);
}
