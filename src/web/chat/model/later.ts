/* Later lists a user's saved messages, reminders and scheduled posts. A timer is one of the last two. */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import { MAX_NOTE_BYTES, formatRepeat } from '../../../chat/text/later.ts';
import { localTimeIn } from '../../../chat/text/quiet-hours.ts';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { LaterItem } from '../../../client/later.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { ChatState } from './chat-state.ts';
import { isRoom, isText, keyOf } from './conversation.ts';
import { isMemberOf } from './membership.ts';
import { readSlashCommand } from './slash-commands.ts';
import { bytesLeftAfter } from './text-limit.ts';

export const needsAttention = ({ status, failure }: LaterItem): boolean =>
  failure !== null || (status !== 'waiting' && status !== 'saved');

/** How far the browser's clock may be behind the cluster's. */
const CLOCK_TOLERANCE_MS = 5 * MINUTE_MS;
/** The most that daylight saving skips anywhere. */
const MAX_SKIPPED_MS = 2 * HOUR_MS;

/** Whether a node has computed a repeat's next time from other time zone data than this browser has. */
export function hasZoneMismatch({ status, due, repeat }: LaterItem, nowMs: number): boolean {
  // A repeat that was edited while it was due keeps that occurrence, which has the earlier repeat's time.
  const dueMs = Date.parse(due);
  if (repeat === null || status !== 'waiting' || dueMs <= nowMs + CLOCK_TOLERANCE_MS) return false;

  const localTime = localTimeIn(repeat.zone, dueMs);
  if (localTime === null || localTime === repeat.time) return false;

  // If daylight saving skips 02:30, the occurrence is rightly at 03:30. An hour earlier, it is then 01:30.
  const sinceMidnightMs = (time: string): number => Date.parse(`1970-01-01T${time}Z`);
  const lateMs = (sinceMidnightMs(localTime) - sinceMidnightMs(repeat.time) + DAY_MS) % DAY_MS;
  const isSkipped = lateMs <= MAX_SKIPPED_MS && localTimeIn(repeat.zone, dueMs - lateMs) !== repeat.time;
  return !isSkipped;
}

/** The translation keys of the list's headings, in their order. */
const HEADINGS = {
  attention: 'needsAttention',
  reminder: 'reminders',
  post: 'scheduledMessages',
  saved: 'savedForLater',
} as const;
type Heading = (typeof HEADINGS)[keyof typeof HEADINGS];

/** Groups the items under their headings. The next timer comes first, and so does the last saved message. */
export function groupLater(
  items: readonly LaterItem[],
): readonly (readonly [Heading, readonly LaterItem[]])[] {
  const sorted = items.toSorted(
    (a, b) => a.due.localeCompare(b.due) || (a.kind === 'saved' ? b.number - a.number : a.number - b.number),
  );
  return Object.entries(HEADINGS).flatMap(([kind, heading]) => {
    const group = sorted.filter((it) => (needsAttention(it) ? 'attention' : it.kind) === kind);
    return group.length === 0 ? [] : [[heading, group] as const];
  });
}

/** Returns a saved message as it is now. It is loaded as a quote, which the session keeps current. */
export function savedLine(
  { quoted, rooms, blocked, isLoaded }: ChatState,
  id: number,
): ConversationLine | 'loading' | 'hidden' {
  const line = quoted.get(id);
  if (line === undefined || !isLoaded) return 'loading';
  if (line === null || !isText(line)) return 'hidden';
  if (!isRoom(line.conversation)) return line;

  // A quote may be from an open room that the user has left, whose edits and deletions are not pushed.
  return isMemberOf(rooms.get(keyOf(line.conversation))) && !blocked.has(keyOf(line.from)) ? line : 'hidden';
}

export const changeCommand = (item: LaterItem, when: string, text = item.text): string =>
  `later-change|${item.number}|${when}|${escapeText(text)}`;

/** The changes of a timer that need no dialog, each with its label and the time to send. */
export function quickChanges(
  item: LaterItem,
  nowMs: number,
): readonly (readonly [label: 'resume' | 'dismiss' | 'tryAgain' | 'sendNow', when: string])[] {
  const { kind, status, due, repeat, isGone } = item;
  if (isGone) return [];

  // Sending a repeat now would end it. Storing it again resumes it, and clears its failure.
  if (repeat !== null)
    return needsAttention(item) ? [[status === 'waiting' ? 'dismiss' : 'resume', formatRepeat(repeat)]] : [];

  // A restore or a ban stops a post before it is due.
  const sendNow = ['sendNow', 'now'] as const;
  if (kind === 'post' && status !== 'waiting' && Date.parse(due) > nowMs) return [['resume', due], sendNow];

  if (status === 'failed') return [['tryAgain', 'now']];
  return kind === 'post' ? [sendNow] : [];
}

/**
 * Returns the message that a typed text posts, as with `/shrug`; null if it is any other command.
 * @param stored the text before an edit. If that merely looks like a command, so does the new one.
 */
export function postedText(state: ChatState, typed: string, stored = ''): string | null {
  const read = (text: string): string | null => {
    const command = readSlashCommand(text, '', state);
    if (command === null) return text;
    return command.kind === 'post' ? command.text : null;
  };
  return read(stored) === stored ? read(typed) : typed;
}

/** By how many bytes the text of a timer is too long; at most 0 if it fits. */
export const excessBytes = (kind: LaterItem['kind'], text: string): number =>
  kind === 'post' ? -bytesLeftAfter(text, false) : new TextEncoder().encode(text).length - MAX_NOTE_BYTES;
