/*
 * Recognizes a command for a reminder or a scheduled post (a timer) whose time has passed before it reached
 * the cluster, as during an outage.
 */

import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { rawLine, type RequestLine } from '../../../client/request-lines.ts';

/** Captures the prefix and WHEN of `remind|WHEN|`, `schedule|TO|WHEN|` or `later-change|ITEM|WHEN|`. */
const TIMER_COMMAND = /^(remind\||(?:schedule|later-change)\|[^|]*\|)([^|]*)\|/;

/** Whether the command sets a timer to a single time, which is over. */
export function hasTimePassed(command: string, nowMs: number): boolean {
  // WHEN may be a rule for repeating, which `Date.parse` can mistake for a date. A time begins with its year.
  const time = TIMER_COMMAND.exec(command)?.[2] ?? '';
  return /^\d{4}-/.test(time) && Date.parse(time) < nowMs;
}

/**
 * If a new reminder was refused for being late, returns the command that delivers it now; otherwise null.
 * A late post is not sent this way, because its author may no longer want others to read it.
 */
export function lateReminderCommand({ line, text }: ClientReply, nowMs: number): RequestLine | null {
  const isTooLate = line.startsWith('remind|') && refusalIn(text)?.reason === 'time-passed';

  // If only the cluster finds the time passed, this browser's clock is wrong, and the user must learn that.
  return isTooLate && hasTimePassed(line, nowMs) ? rawLine(line.replace(TIMER_COMMAND, '$1now|')) : null;
}
