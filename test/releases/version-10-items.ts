import { isAbandoned } from '../../src/chat/state/conversation.ts';
import { SHARED } from '../../src/chat/state/settings-and-hooks.ts';
import { count, linesOf, stateOf } from './snapshot-contents.ts';

/** Counts what version 10 of the rules added to a snapshot of the chat. */
export function countVersion10Items(snapshot: readonly Uint8Array[]) {
  const state = stateOf(snapshot);
  const { clients, conversations, people, settings } = state;

  const abandonedLines = linesOf(state).filter(({ conversation }) => {
    const room = conversations.table.get(conversation);
    return room?.kind === 'room' && isAbandoned(room);
  });

  return {
    signedOutDevices: count(clients.values(), (it) => it.loggedOutBecause === 'signed-out'),
    textsOfDeletedAuthor: count(abandonedLines, (it) => it.text === 'only I wrote here'),
    backups: count(people.auditLog.values(), (it) => it.by.endsWith(', backup')),
    fileAccess: settings.get(`${SHARED}fileAccess`)?.value,
  };
}
