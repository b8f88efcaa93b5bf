import { defineCommand, isRefusal, type Decision } from '../../rules/command.ts';
import { doneInRoom, memberToRemove, removeMember } from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Room } from '../../state/conversation.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Removes a member from a room, for a room operator. The member is then `barred`, and can only come back by
 * invitation.
 */
export const remove = defineCommand('remove', {
  code: 14,
  fields: { room: text, name: text },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.rooms,
  decide: decideRemove,

  syntax: 'remove|#room|name',
  help: { coveredBy: 'topic|#room|text' },
  slashCommand: {
    usage: '/remove NAME',
    line: 'remove|ROOM|NAME',
    help: 'remove a member; an invitation lets them return',
    helpPage: 'rooms',
  },
  replies: { removed: 'you removed {name} from {subject}' },
});

export interface Remove {
  readonly room: string;
  readonly name: string;
}

function decideRemove(state: ChatState, caller: Readonly<Account>, body: Remove): Decision<'removed'> {
  const found = memberToRemove(state, caller, body);
  return isRefusal(found) ? found : removeAndBar(state, caller, found.room, found.person);
}

export function removeAndBar(
  state: ChatState,
  caller: Readonly<Account>,
  room: Readonly<Room>,
  person: Readonly<Account>,
): Decision<'removed'> {
  const changes = removeMember(state, room, caller, person, { kind: 'barred' });
  return doneInRoom(state, room.index, 'removed', room.name, person.name, changes);
}
