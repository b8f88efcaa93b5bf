import { refuse } from '../rules/command.ts';
import {
  addMember,
  findRoom,
  refuseAsOwner,
  refuseIfNoSpaceToJoin,
  refuseOwnership,
  roomLine,
} from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { isBeingImported, lacksActiveOwner, memberOf } from '../state/conversation.ts';
import { guestCountIn } from '../state/guests.ts';
import { RESERVED_DAYS } from '../state/reserved-names.ts';
import { VERSION_WITH } from '../version-table.ts';
import { withRoomPrefix } from './hook.ts';
import { defineOperatorCommand, requiredText, withAccount } from './operator-command.ts';

/** The values of the outcome's `count`. */
const [WAS_MEMBER, HAS_JOINED, HOLDS_NAME] = [0, 1, 2];

/**
 * The operator command that makes a member the owner of a room. If the room has guests and no active owner,
 * it may have no other member who could invite one. An operator can then name any user, who joins it.
 *
 * If the room is gone and its name is reserved, the user gets that reservation, and so may create the room.
 */
export const owner = defineOperatorCommand('owner', {
  sinceVersion: VERSION_WITH.administrators,
  fields: { room: text, name: text },
  decide: withAccount((state, account, { room: roomName }, source) => {
    const room = findRoom(state, roomName);
    if (room === null && state.reservedNames.find(roomName, state.atMs) !== undefined) {
      const changes = [{ kind: 'reserveRoomName', name: roomName, holder: account.index }] as const;
      return refuseOwnership(state, account) ?? { note: roomName, count: HOLDS_NAME, changes };
    }

    // A group conversation has no owner, and a room that is being imported is still hidden.
    if (room === null || room.groupAccounts !== null || isBeingImported(room))
      return refuse('no-room', roomName);

    // An administrator's command comes from a connection, and must not let anybody read more.
    const isFromOperator = source.at.number === 0;
    const isOutsider = memberOf(room, account.index) === null;
    const joins =
      isFromOperator && isOutsider && lacksActiveOwner(state, room) && guestCountIn(state, room) > 0;
    const refusal = joins
      ? (refuseOwnership(state, account) ?? refuseIfNoSpaceToJoin(state, room, account))
      : refuseAsOwner(state, room, account);
    if (refusal !== null) return refusal;

    return {
      note: room.name,
      count: joins ? HAS_JOINED : WAS_MEMBER,
      changes: [
        ...(joins
          ? [addMember(state, room.index, account.index), roomLine(room.index, account, 'joined', '')]
          : []),
        { kind: 'setOwner', room: room.index, owner: account.index },
        // The new owner is the author of the announcement, because an operator has no account.
        roomLine(room.index, account, 'owner', account.name),
      ],
    };
  }),

  method: 'POST',
  path: '/rooms/:room/owner',
  usage: 'rooms owner <room> <name>',
  help: 'make a user the owner of a room, or let them reuse the name of a deleted one',
  parameters: {
    name: requiredText('the new owner, who must be in the room unless it has guests and no active owner'),
  },
  toFields: ({ room, name }) => ({ room: withRoomPrefix(room), name }),
  formatReply: ({ subject, count }, { room }) =>
    count === HOLDS_NAME
      ? `${subject} can now create ${withRoomPrefix(room)}. The name is reserved for them for ${RESERVED_DAYS} days.`
      : `${subject} ${count === WAS_MEMBER ? '' : 'has joined and '}now owns ${withRoomPrefix(room)}.`,
});
