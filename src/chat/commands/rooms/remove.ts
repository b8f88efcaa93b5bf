import { defineCommand, isRefusal, type Decision } from '../../rules/command.ts';
import { doneInRoom, latestLineMs, memberForOwner, memberToRemove, removeMember } from '../../rules/rooms.ts';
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
  sinceVersion: VERSION_WITH.ranks,
  decide(state, caller, body) {
    const found = memberToRemove(state, caller, body);
    return isRefusal(found) ? found : decideRemoval(state, caller, found);
  },
  olderRules: {
    /** Before version 4, only the owner removes members, and may also remove themselves. */
    [VERSION_WITH.rooms](state, caller, body) {
      const found = memberForOwner(state, caller, body);
      return isRefusal(found) ? found : decideRemoval(state, caller, found);
    },
  },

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

const decideRemoval = (
  state: ChatState,
  caller: Readonly<Account>,
  { room, person }: { readonly room: Readonly<Room>; readonly person: Readonly<Account> },
): Decision<'removed'> =>
  doneInRoom(
    state,
    latestLineMs(state, room),
    'removed',
    room.name,
    person.name,
    removeMember(state, room, caller, person, { kind: 'barred' }),
  );
