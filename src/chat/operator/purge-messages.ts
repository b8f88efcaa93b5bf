import { conclaveCommand } from '../../base/shell-command.ts';
import { changeNothing, refuse } from '../rules/command.ts';
import { purgeResults } from '../rules/full-purges.ts';
import { findRoom } from '../rules/rooms.ts';
import { text, whole } from '../schema/field.ts';
import { isoTime } from '../text/search-terms.ts';
import { withRoomPrefix } from './hook.ts';
import { withAccount, optionalText, defineOperatorCommand, time } from './operator-command.ts';
import { operatorResult } from '../state/result.ts';
import { VERSION_WITH } from '../version-table.ts';
import { findAccount } from '../state/people.ts';
import { messageCount } from './delete-messages.ts';
import { isBuiltIn } from '../state/posting-bots.ts';
import { leaveAllUserGroups } from '../rules/user-groups.ts';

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
    (count === 0
      ? `Found no messages from ${subject} to delete.`
      : `Deleted ${count === 1 ? '1 message' : `${count} messages`} from ${subject}.`) +
    `\nTo delete all that the account stored, including reactions and webhooks: ${conclaveCommand('users purge', [subject], { 'dry-run': true })}`,
});

/**
 * The operator command for a full purge (`rules/full-purges.ts`). It writes the audit entry, frees the
 * results of clients, and removes the account from its user groups. The node then submits the steps. The
 * account may be deleted, so the node looks it up, and passes in `accounts` how many it has found.
 */
export const purgeAll = defineOperatorCommand('purge', {
  sinceVersion: VERSION_WITH.fullPurges,
  fields: { name: text, sinceMs: whole, accounts: whole },
  decide(state, { name, sinceMs, accounts }) {
    if (accounts === 0) return refuse('no-person', name);

    const account = findAccount(state, name);
    const subject = account?.name ?? name;
    if (account !== undefined && isBuiltIn(state, account.index)) return refuse('built-in-account', subject);
    if (sinceMs !== 0) return { subject, note: `since ${isoTime(sinceMs)}`, changes: [] };

    const items = account === undefined ? [] : state.laterOf.of(account.index);
    const drops = items.map((item) => ({ kind: 'dropLaterItem', item }) as const);
    const removals = account === undefined ? [] : leaveAllUserGroups(state, account.index);
    return { subject, note: '', changes: [...removals, ...purgeResults(state, account), ...drops] };
  },

  method: 'POST',
  path: '/people/:name/purge',
  usage: 'users purge <name>',
  help: 'delete the messages, files, reactions, webhooks and unused rooms of an account, even a deleted one',
  parameters: { since: time('only in the history since this date or time; webhooks and rooms then stay') },
  returnsCount: true,
  timeoutMs: 600_000,
  toFields: ({ name, since }) => ({ name, sinceMs: since, accounts: 0 }),
  formatReply: ({ subject, count }, { since }) =>
    `Deleted ${messageCount(count)} from ${subject} and from any webhooks that they created. ` +
    (since === 0
      ? 'Their reactions, events and unused rooms are deleted too, and so are those webhooks. ' +
        'Deleted their saved messages, reminders, scheduled posts and memberships of user groups.'
      : 'Their reactions and events in that period are deleted too.'),
});
