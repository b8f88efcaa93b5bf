/*
 * Sets, changes and cancels timers at the edges of the accepted times, with outages and with the commands of
 * former leaders. The requests alone decide which messages must come, and when. Clocks never go back here.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../src/base/units.ts';
import { WEEKDAYS, builtInText } from '../../../../src/chat/text/later.ts';
import { FLOOR } from '../../../../src/chat/version-table.ts';
import { fireCommands } from '../../../../src/transport/pipe/timers.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { assertCovering } from '../../../support/assert-covering.ts';
import { Situations } from '../../../support/generated-runs.ts';
import { NEXT } from '../../../support/next-rules.ts';
import { randomRuns } from '../../../support/test-depth.ts';
import { LaterChat } from './later-chat.ts';

/** Zones and their hours ahead of UTC. `next-occurrence.test.ts` has those with daylight saving. */
const ZONES = Object.entries({ UTC: 0, 'Asia/Kolkata': 5.5, 'Etc/GMT-14': 14, 'Etc/GMT+12': -12 });
const FARTHEST_MS = 366 * DAY_MS;
const MISSED = builtInText({ kind: 'failed', to: '#ops', reason: 'missed' });
const situations = new Situations<string>('time-passed', 'time-too-far', MISSED);

/** A time as it is typed, and its first occurrence. A repeat also finds its first one after any time. */
type When = { readonly typed: string; readonly dueMs: number; readonly after?: (ms: number) => number };

interface Timer {
  readonly isPost: boolean;
  text: string;
  when: When;
  /** `Infinity` if nothing is to come. */
  dueMs: number;
  /** Set once it is cancelled, or sent as a single post. */
  isGone?: boolean;
  /** The last occurrence of a repeat that was sent. */
  sentMs?: number;
}

const once = (dueMs: number): When => ({ typed: new Date(dueMs).toISOString(), dueMs });

function drawWhen(dice: Dice, nowMs: number): When {
  const edgeMs = dice.pick(-MINUTE_MS, 0, dice.below(DAY_MS), FARTHEST_MS);
  if (dice.oneIn(2)) return once(nowMs + edgeMs + dice.pick(-1, 0, 1));

  const [zone, hours] = dice.pick(...ZONES);
  const weekdays = dice.pick(0b111_1111, 1 << dice.below(7), 1 + dice.below(0b111_1111));
  const days = WEEKDAYS.filter((_, day) => (weekdays >> day) & 1);
  const timeMs = dice.pick(0, 1_439, dice.below(1_440)) * MINUTE_MS;
  const after = (ms: number): number => {
    // Day 0 was a Thursday.
    let day = Math.floor((ms + hours * HOUR_MS - timeMs) / DAY_MS) + 1;
    while (!days.includes(WEEKDAYS[(day + 3) % 7]!)) day += 1;
    return day * DAY_MS + timeMs - hours * HOUR_MS;
  };
  return { typed: `${days.join()} ${once(timeMs).typed.slice(11, 16)} ${zone}`, dueMs: after(nowMs), after };
}

/** Gives a timer the time that its owner has asked for, and returns the reply that they must get. */
function setTime(timer: Timer, when: When, nowMs: number): string {
  const { isPost, isGone, dueMs, sentMs } = timer;
  if (isGone) return 'no-later-item';

  // The same time neither skips nor repeats an occurrence, but it retries a post that has failed.
  if (when.typed === timer.when.typed && !(isPost && dueMs === Infinity)) return 'ok';
  if (!when.after && (when.dueMs < nowMs - MINUTE_MS || when.dueMs === sentMs)) return 'time-passed';
  if (when.dueMs > nowMs + FARTHEST_MS) return 'time-too-far';

  // A new repeat begins after the occurrence that is due.
  const staysDue = dueMs <= nowMs && when.after && (isPost || timer.when.after);
  Object.assign(timer, { when, dueMs: staysDue ? dueMs : when.dueMs });
  return 'ok';
}

/** The messages that a timer owes by now. A post may be an hour late, and a reminder any time. */
function* takeDue(timer: Timer, nowMs: number): Generator<string> {
  while (!timer.isGone && timer.dueMs <= nowMs) {
    const { isPost, text, when, dueMs } = timer;
    const earliestMs = isPost ? nowMs - HOUR_MS : nowMs + 1;
    const isMissed = isPost && dueMs < earliestMs;
    yield isMissed ? MISSED : `${isPost ? '' : 'Reminder: '}${text}`;

    // One message stands for all occurrences of an outage, and the next is at least half a day later.
    timer.dueMs = when.after?.(Math.max(dueMs + DAY_MS / 2, earliestMs - 1)) ?? Infinity;
    if (isMissed) continue;
    if (when.after) timer.sentMs = dueMs;
    else timer.isGone = isPost;
  }
}

function check(dice: Dice): void {
  const chat = new LaterChat(dice.pick(FLOOR, NEXT));
  const timers = new Map<string, Timer>();
  const dueFires = () => fireCommands(chat.machine, { nowMs: () => 0, wallTimeMs: () => chat.nowMs });
  const fires: object[] = [];
  const lines: string[] = [];

  for (let step = 0; step < 30; step += 1) {
    // Go to an edge of a recent timer, where a leader prepares its commands.
    const [number, old] = dice.pick(['', undefined], ...[...timers].slice(-2));
    const lateMs = dice.pick(-1, 0, 0, 1, HOUR_MS, HOUR_MS + 1) + dice.pick(0, 0, 0, 1, 7) * DAY_MS;
    if (old && old.dueMs < Infinity && !dice.oneIn(3))
      chat.wait(Math.max(0, old.dueMs + lateMs - chat.nowMs));
    const [nowMs, firstId] = [chat.nowMs, chat.machine.nextMessageId];
    fires.push(...dueFires());

    // A request overtakes them.
    const [text, drawn] = [`text ${step}`, drawWhen(dice, nowMs)];
    const when = old ? dice.pick(drawn, old.when, old.when, once(old.sentMs ?? nowMs)) : drawn;
    const timer = old ?? { isPost: dice.oneIn(2), text, when: once(0), dueMs: Infinity };
    const isDrop = old !== undefined && dice.oneIn(8);
    const start = timer.isPost ? `schedule|#ops|${when.typed}` : `remind|${when.typed}|`;
    const request = old ? `later-change|${number}|${when.typed}` : start;
    const line = isDrop ? `later-drop|${number}` : `${request}|${text}`;
    lines.push(`${once(nowMs).typed} ${line}`);

    const reply = chat.ann.ask(line);
    expect(reply, lines.join('\n')).toBe(isDrop && !old.isGone ? 'ok' : setTime(timer, when, nowMs));
    situations.note(reply);
    if (reply === 'ok')
      timers.set(/item (\d+)/.exec(chat.ann.reply)![1]!, Object.assign(timer, { text, isGone: isDrop }));

    // Those commands arrive, with copies of earlier ones. A repeat that was missed needs a second round.
    for (const command of fires.slice(-4)) chat.submit(command);
    for (let round = 0; round < 2; round += 1) chat.waitWithUpkeep(0);

    const owed = [...timers.values()].flatMap((it) => [...takeDue(it, nowMs)]);
    const sent: string[] = [];
    for (let id = firstId; id < chat.machine.nextMessageId; id += 1) sent.push(chat.textOf(id)!);
    expect([sent.toSorted(), dueFires()], lines.join('\n')).toEqual([owed.toSorted(), []]);
    situations.note(MISSED, owed.includes(MISSED));
  }
}

it('each occurrence of a timer is sent once, never early, and never after a cancellation', async () => {
  const property = fc.property(fc.noBias(fc.nat()), (seed) => check(new Dice(seed)));
  await assertCovering(property, randomRuns(120), situations.reached);
});
