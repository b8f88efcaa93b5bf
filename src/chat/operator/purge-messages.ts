import { changeNothing, refuse } from '../rules/command.ts';
import { findRoom } from '../rules/rooms.ts';
import { text, whole } from '../schema/field.ts';
import { isoTime } from '../text/search-terms.ts';
import { withRoomPrefix } from './hook.ts';
import { withAccount, optionalText, defineOperatorCommand, time } from './operator-command.ts';
import { operatorResult } from '../state/result.ts';
import { VERSION_WITH } from '../version-table.ts';

/**
 * The operator command to purge an account's messages. Its stored kind is `unsay`. It
 * only writes the audit entry, and the node then removes the messages with separate commands. The node counts
 * the matching messages first, and passes the count as `found`.
 */
export const purgeMessages = defineOperatorCommand('unsay', {
  sinceVersion: VERSION_WITH.purges,
  fields: { name: text, room: text, sinceMs: whole, found: whole },
  decide: withAccount((state, account, { room: roomName, sinceMs, found }) => {
    const room = roomName === '' ? null : findRoom(state, roomName);
    if (roomName !== '' && room === null) return refuse('no-room', roomName);
    if (found === 0) return changeNothing(operatorResult(account.name, 0));

    const where = room === null ? '' : ` in ${room.name}`;
    const since = sinceMs === 0 ? '' : ` since ${isoTime(sinceMs)}`;
    return { changes: [], note: `${found}${where}${since}`, count: found };
  }),

  method: 'POST',
  path: '/people/:name/unsay',
  usage: 'users delete-messages <name>',
  help: 'delete all messages and files of an account; ban it first',
  parameters: {
    in: optionalText('only in this room'),
    since: time('only messages since this date or time, such as 2026-12-21 or 2026-12-21T18:00Z'),
  },
  returnsCount: true,
  timeoutMs: 600_000,
  toFields: ({ name, in: room, since }) => ({
    name,
    room: room === '' ? '' : withRoomPrefix(room),
    sinceMs: since,
    // The node replaces this with its count.
    found: 0,
  }),
  formatReply: ({ subject, count }) =>
    count === 0
      ? `Found no messages from ${subject} to delete.`
      : `Deleted ${count === 1 ? '1 message' : `${count} messages`} from ${subject}.`,
});
