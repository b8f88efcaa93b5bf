import { refuse } from '../rules/command.ts';
import { whole } from '../schema/field.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { isoTime } from '../text/search-terms.ts';
import { VERSION_WITH } from '../version-table.ts';
import { defineOperatorCommand, time } from './operator-command.ts';

/** A time as an operator types it: only the day, if it is midnight in UTC. */
export const dayOf = (ms: number): string => isoTime(ms).replace('T00:00:00.000Z', '');

export const messageCount = (count: number): string => (count === 1 ? '1 message' : `${count} messages`);

/**
 * The operator command to delete all messages from before a time. It only writes the audit entry, and the
 * node then removes the messages with `delete-before`. The node counts them first, and passes that as
 * `found`.
 */
export const deleteMessages = defineOperatorCommand('delete-messages', {
  sinceVersion: VERSION_WITH.deletionByDate,
  fields: { beforeMs: whole, found: whole },
  decide(state, { beforeMs, found }) {
    const day = dayOf(beforeMs);
    if (beforeMs > wallTimeNow(state)) return refuse('future-day', day);
    return { subject: day, changes: [], note: messageCount(found), count: found };
  },

  // `usage` is empty, because its subcommand is written by hand.
  method: 'POST',
  path: '/messages/delete',
  usage: '',
  help: 'delete all messages and files from before a day',
  parameters: { before: time('the first day to keep') },
  timeoutMs: 600_000,
  // The node replaces `found` with its count.
  toFields: ({ before }) => ({ beforeMs: before, found: 0 }),
  formatReply: ({ subject, count }) => `Deleted ${messageCount(count)} from before ${subject}.`,
});
