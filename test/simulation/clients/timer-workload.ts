/* Requests that set timers for the next moments, and change or cancel them as they become due. */

import type { RefTimer } from '../oracle/reference-timers.ts';
import type { Stream } from '../world/dice.ts';
import type { World } from '../world/world.ts';
import { deviceAccount, wildAccount } from './workload.ts';

/** Joining or leaving one of two user groups. */
const MEMBERSHIPS = ['yes', 'no'].flatMap((isMember) => ['oncall', 'leads'].map((name) => [name, isMember]));

/** In winter, both name the same instants. A change between them can return to a posted occurrence. */
const REPEATS = ['08:00 UTC', '09:00 Europe/Berlin'].map((time) => `mon,tue,wed,thu,fri,sat,sun ${time}`);
/** A request about a timer that is due this soon races with the leader. */
const RACE_MS = 20;

export function timerLine(stream: Stream, { model, texts, calendar }: World, account: string): string {
  const soonMs = calendar.nowMs + stream.below(150);
  const timers = model.timers?.of(model.accountCalled(account)?.index ?? 0) ?? [];
  const racing = timers.filter(
    ({ status, dueMs }) => status === 'waiting' && dueMs < calendar.nowMs + RACE_MS,
  );
  const candidates = stream.chance(0.2) ? timers : racing;
  if (candidates.length > 0 && stream.chance(0.6))
    return changeLine(stream, stream.pick(candidates), soonMs, texts.next());

  const room = stream.pick(['#hall', '#den']);
  const to = stream.pick([room, room, deviceAccount(stream.below(2)), wildAccount(stream)]);
  const message = 1 + stream.below(model.messages.length + 1);
  const roll = stream.next();
  if (roll < 0.45) return `schedule|${to}|${iso(soonMs)}|${texts.next()}`;
  if (roll < 0.6) return `schedule|${to}|${stream.pick(REPEATS)}|${texts.next()}`;
  if (roll < 0.8) return `remind|${iso(soonMs)}|${stream.pick(['', message])}|${texts.next()}`;
  if (roll < 0.9) return `${stream.pick(['create', 'join'])}|${room}`;
  if (roll < 0.94) return `save|${message}`;
  if (roll < 0.97) return `user-group|${stream.pick(MEMBERSHIPS).join(`|${account}|`)}`;
  return `section|${to}|${stream.pick(['Sales', 'Support', ''])}`;
}

function changeLine(stream: Stream, timer: RefTimer, soonMs: number, text: string): string {
  if (stream.chance(0.6)) return `later-drop|${timer.number}`;

  const times = timer.repeat === '' ? [iso(timer.dueMs), iso(soonMs), 'now'] : REPEATS;
  return `later-change|${timer.number}|${stream.pick(times)}|${text}`;
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();
