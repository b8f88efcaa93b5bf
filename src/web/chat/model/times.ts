/* The times that users choose, in the browser's time zone. */

import { MINUTE_MS } from '../../../base/units.ts';

type Preset = (now: Date) => Date;

export const inDays = (now: Date, days: number, hour: number): Date =>
  new Date(now.getFullYear(), now.getMonth(), now.getDate() + days, hour);
export const daysSinceMonday = (now: Date): number => (now.getDay() + 6) % 7;

export const afterMinutes =
  (minutes: number): Preset =>
  (now) =>
    new Date(now.getTime() + minutes * MINUTE_MS);
export const tomorrowAt =
  (hour: number): Preset =>
  (now) =>
    inDays(now, 1, hour);
export const nextMondayAt =
  (hour: number): Preset =>
  (now) =>
    inDays(now, 7 - daysSinceMonday(now), hour);

export const browserZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Formats a time as the value of a `datetime-local` field. */
export const fieldValueOf = (time: Date): string =>
  afterMinutes(-time.getTimezoneOffset())(time).toISOString().slice(0, 'YYYY-MM-DDTHH:MM'.length);
