import { command, type Decision } from '../rules/command.ts';
import { doneInRoom, latestLineMs, memberForOwner, memberToRemove, removeMember } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { Room } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';

/** Removes a member from a room, for a room operator. The member is then `barred`, and can only come back by invitation. */
export const remove = command('remove', {
  code: 14,
  fields: { room: text, name: text },
  by: 'account',
  since: 4,
  decide(state, by, body) {
    const found = memberToRemove(state, by, body);
    return 'result' in found ? found : removed(state, by, found);
  },
  earlier: {
    /** The owner may remove anyone, including themselves. */
    2(state, by, body) {
      const found = memberForOwner(state, by, body);
      return 'result' in found ? found : removed(state, by, found);
    },
  },

  line: 'remove|#room|name',
  help: { besides: 'topic|#room|text' },
  terminal: {
    typed: '/remove NAME',
    line: 'remove|ROOM|NAME',
    help: 'remove a member; an invitation lets them return',
    page: 'rooms',
  },
  says: { removed: 'you removed {name} from {subject}' },
});

const removed = (
  state: ChatState,
  by: Readonly<Account>,
  { room, person }: { readonly room: Readonly<Room>; readonly person: Readonly<Account> },
): Decision<'removed'> =>
  doneInRoom(
    state,
    latestLineMs(state, room),
    'removed',
    room.name,
    person.name,
    removeMember(state, room, by, person, { kind: 'barred' }),
  );
