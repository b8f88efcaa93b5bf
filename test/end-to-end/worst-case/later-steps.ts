/* Worst-case steps (see walk.ts) for Later. Each actor's list is full, and begins with its posts. */

import { DAY_MS } from '../../../src/base/units.ts';
import { MAX_LATER_ITEMS, MAX_SCHEDULED_POSTS } from '../../../src/chat/commands/later/store-item.ts';
import { WEEKDAYS } from '../../../src/chat/text/later.ts';
import { until } from '../../support/until.ts';
import type { PipeFlooder } from './flooder.ts';
import { FEW, MANY, OK, asDevice, type Attempt, type Step } from './steps.ts';
import { ALL_USER_GROUPS } from './user-group-steps.ts';
import { LONGEST_NOTE, longText, person, times } from './worst-chat.ts';

const TIME_ZONES = Intl.supportedValuesOf('timeZone');
const IS_DUE = /of Later is due at/;
/** More timers than the leader fires at once. */
const DUE_TIMERS = 300;
/** Timers that are set within this time become due together. Later ones are due at once. */
const LEAD_MS = 10_000;

const timeIn = (ms: number): string => new Date(Date.now() + ms).toISOString();

/** A repeat that is days away. Each time zone needs a formatter of its own. */
function repeat(at: number, { number }: Attempt): string {
  const day = WEEKDAYS[(new Date().getUTCDay() + 3) % WEEKDAYS.length];
  return `${day} 09:00 ${TIME_ZONES[(number * MANY + at) % TIME_ZONES.length]}`;
}

/** Resolves with the numbers of the items whose lines match. */
async function itemsOf(device: PipeFlooder, pattern: RegExp): Promise<readonly string[]> {
  const lines = await device.lines('later');
  return lines.filter((it) => pattern.test(it)).flatMap((it) => /^#\d+\|\+\|(\d+)\|/.exec(it)?.[1] ?? []);
}

/** A step that replaces each matching item with a new one, so that the list stays full. */
const replacing = (
  pattern: RegExp,
  line: (at: number, attempt: Attempt) => string,
  expects: RegExp,
): Step => ({
  async run(attempt) {
    const items = await itemsOf(attempt.device, pattern);
    return attempt.device.send(items.flatMap((item, at) => [`later-drop|${item}`, line(at, attempt)]));
  },
  expects,
});

const POSTS = /kind=post/;
const OTHER_ITEMS = /kind=(saved|reminder)/;

const reminder = (at: number, { reactedTo }: Attempt): string =>
  `remind|${timeIn(DAY_MS)}|${reactedTo[at % reactedTo.length]}|${LONGEST_NOTE}`;

/** In the order in which they run. */
export const LATER_STEPS: Readonly<Record<string, Step>> = {
  later: asDevice(FEW, () => 'later', new RegExp(`^ok\\|.*${MAX_LATER_ITEMS}`)),
  'later-change': asDevice(
    MANY,
    (at, attempt) => `later-change|${1 + (at % MAX_SCHEDULED_POSTS)}|${repeat(at, attempt)}|${longText(at)}`,
    IS_DUE,
  ),
  'later-drop': replacing(OTHER_ITEMS, reminder, /is removed from Later/),
  save: replacing(OTHER_ITEMS, (at, { thread }) => `save|${thread + 4_000 + at}`, /is saved in Later/),
  remind: replacing(OTHER_ITEMS, reminder, IS_DUE),
  'repeating reminders': replacing(
    OTHER_ITEMS,
    (at, attempt) => `remind|${repeat(at, attempt)}||${LONGEST_NOTE}`,
    IS_DUE,
  ),
  schedule: replacing(
    POSTS,
    (at, attempt) => `schedule|#big|${repeat(MANY + at, attempt)}|${longText(at)}`,
    IS_DUE,
  ),
};

/** A step in which members of #big set timers for the same time. It ends when all have fired. */
const dueTogether = (line: (time: string) => string): Step => ({
  async run({ connect, number }) {
    const users = DUE_TIMERS / MAX_SCHEDULED_POSTS;
    const devices = await Promise.all(
      times(users, (at) => connect().asDevice(person(700 + number * users + at))),
    );

    const time = timeIn(LEAD_MS);
    const lines = times(MAX_SCHEDULED_POSTS, () => line(time));
    const replies = (await Promise.all(devices.map((it) => it.send(lines)))).flat();
    const refusals = replies.filter((it) => !OK.test(it));
    if (refusals.length > 0) return refusals;

    const unsent = new RegExp(`status=(waiting|failed);due=${time}`);
    for (const device of devices)
      await until('the timers have fired', async () => (await itemsOf(device, unsent)).length === 0);
    return replies;
  },
  expects: IS_DUE,
});

/** These need push notifications. They run late, because the posts leave work behind for many turns. */
export const DUE_TIMER_STEPS: Readonly<Record<string, Step>> = {
  'reminders that are due together': dueTogether((time) => `remind|${time}||${LONGEST_NOTE}`),
  'posts to all user groups that are due together': dueTogether(
    (time) => `schedule|#big|${time}|${ALL_USER_GROUPS}`,
  ),
};
