/* Slack shows a date in each reader's time zone. A stored text is the same for all, so it has UTC. */

import { asNumber } from '../webhook-fields.ts';

/** Matches a placeholder in a date's format, such as `{date_short}`, and captures its name. */
const TOKEN = /\{(\w+)\}/g;
/** A time in seconds is below this. Some senders give milliseconds instead. */
const MAX_SECONDS = 1e11;

/** Formats a Unix time as `2023-11-14 22:13 UTC`. Empty if it is missing, zero or invalid. */
export function utcTime(value: unknown): string {
  const time = asNumber(value);
  const iso = time > 0 ? isoTime(time < MAX_SECONDS ? time : time / 1_000) : '';
  return iso.replace(/T(\d\d:\d\d).*/, ' $1 UTC');
}

/** The sender's fallback for a date. A format with other words, such as `Due {date}`, is shown too. */
export function dateText(seconds: number, format: string, fallback: string): string {
  const iso = isoTime(seconds);
  const known = new Set(wordsIn(fallback));
  const addsWords = wordsIn(format.replaceAll(TOKEN, ' ')).some((word) => word !== 'at' && !known.has(word));

  // A word such as "yesterday" can stand for a day, but not for a time. Sentry's fallback is "Sentry Issue".
  const addsTime = iso !== '' && format.includes('{time') && /^\P{N}+$/u.test(fallback);
  if (!addsWords && !addsTime) return fallback || iso;

  const [day = '', time = ''] = iso.split(/[T.]/);
  const filled = format.replaceAll(TOKEN, (_, name: string) =>
    name.startsWith('time') ? `${time} UTC` : day,
  );
  return fallback === '' ? filled : `${filled} (${fallback})`;
}

const wordsIn = (text: string): readonly string[] => text.match(/[\p{L}\p{N}]+/gu) ?? [];

function isoTime(seconds: number): string {
  const date = new Date(seconds * 1_000);
  return Number.isNaN(date.getTime()) ? '' : date.toISOString();
}
