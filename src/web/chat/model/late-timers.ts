/* The commands of timers whose time has passed before the cluster has got them, as during an outage. */

import { refusalIn } from '../../../chat/text/refusals.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { rawLine, type RequestLine } from '../../../client/request-lines.ts';

/** Matches a command that sets a timer. The groups are what precedes its time, and the time. */
const TIMER_COMMAND = /^(remind\||(?:schedule|later-change)\|[^|]*\|)([^|]*)\|/;

/** Whether the command sets a timer to a single time, which is over. */
export function hasTimePassed(command: string, nowMs: number): boolean {
  // `Date.parse` would also find a time in some repeats.
  const time = TIMER_COMMAND.exec(command)?.[2] ?? '';
  return /^\d{4}-/.test(time) && Date.parse(time) < nowMs;
}

/**
 * Returns the command that delivers a new reminder at once, if the reply refuses it for being late; otherwise
 * null. A stored reminder would have arrived late too. Others read a post, so that waits for its author.
 */
export function lateReminderCommand({ line, text }: ClientReply, nowMs: number): RequestLine | null {
  const isTooLate = line.startsWith('remind|') && refusalIn(text)?.reason === 'time-passed';

  // If only the cluster finds the time passed, this browser's clock is wrong, and the user must learn that.
  return isTooLate && hasTimePassed(line, nowMs) ? rawLine(line.replace(TIMER_COMMAND, '$1now|')) : null;
}
