import { command, refuse, type Decision } from '../decide/command.ts';
import { doneInRoom, roomLine, takesPlace, tooManyRooms } from '../decide/rooms.ts';
import { withinShares } from '../decide/limits.ts';
import { text, word } from '../declare/field.ts';
import { fault, isFault, lineReader, type Fault } from '../declare/line.ts';
import type { ChatState } from '../state/chat-state.ts';
import type { RoomEntry, RoomShows } from '../state/conversation.ts';
import type { Account } from '../state/records.ts';
import { nameFault } from '../text/visible-text.ts';

interface Found {
  readonly room: string;
  readonly entry: RoomEntry;
  readonly shows: RoomShows;
}

const readRoom = lineReader('create|#room');

/** Creates a room. Its founder is the first member, and owns it. */
export const found = command('found', {
  code: 10,
  fields: { room: text, entry: word('open', 'invited'), shows: word('joining', 'all') },
  by: 'account',
  since: 3,
  needs: 'line',
  decide: (state, by, body) => withinShares(state, by, foundRoom(state, by, body)),
  earlier: { 2: foundRoom },

  line: 'create|#room',
  read(rest): Found | Fault {
    const [first = '', ...options] = rest?.split('|').map((it) => it.trim()) ?? [];
    if (!first.startsWith('#'))
      return fault('create makes a room, as in create|#room; an account is made with 1|name');
    const room = readRoom(first);
    if (isFault(room)) return room;
    const wrong = nameFault(first.slice(1), 'bad-room-name');
    if (wrong !== null) return fault(wrong);
    if (options.some((it) => !['', 'open', 'invited', 'all'].includes(it)))
      return fault('create takes a room, and invited and all if you like, as in create|#room|invited');
    return {
      room: first,
      entry: options.includes('invited') ? 'invited' : 'open',
      shows: options.includes('all') ? 'all' : 'joining',
    };
  },
  help: 'create a room; rooms lists them, join|#room and leave|#room',
  terminal: {
    typed: '/create #ROOM',
    line: 'create|#ROOM|open/invited/all',
    does: 'enter',
    help: 'create a room; add "invited" to make it private',
    page: 'rooms',
  },
  says: { founded: 'you created {subject}' },
});

function foundRoom(
  state: ChatState,
  by: Readonly<Account>,
  { room, entry, shows }: Found,
): Decision<'founded'> {
  const { conversations } = state;
  if (conversations.roomCalled(room) !== undefined) return refuse('room-taken', room);
  const { rooms } = conversations.limits;
  if (conversations.rooms >= rooms) return refuse('too-many-rooms', room, rooms);
  const crowded = tooManyRooms(state, by, room);
  if (crowded !== null) return crowded;
  const index = conversations.next;
  return doneInRoom(state, 0, 'founded', room, '', [
    { kind: 'found-room', room: { name: room, entry, shows, owner: by.index } },
    takesPlace(state, index, by.index),
    roomLine(index, by, 'joined', ''),
  ]);
}
