import { defineCommand, done, isRefusal, type Decision } from '../../rules/command.ts';
import {
  doneInRoom,
  leaveChanges,
  findRoom,
  roomOfMember,
  afterInvitation,
  rememberLeaving,
} from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { membershipIn } from '../../state/conversation.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Leaves a room, or declines an invitation to it. */
export const leave = defineCommand('leave', {
  code: 12,
  fields: { room: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.rooms,
  decide: leaveOrDecline,

  syntax: 'leave|#room',
  help: { coveredBy: 'create|#room' },
  slashCommand: { usage: '/leave', line: 'leave|ROOM', help: 'leave this room', helpPage: 'rooms' },
  replies: { left: 'you left {subject}', declined: 'you are not invited to {subject} any more' },
});

function leaveOrDecline(
  state: ChatState,
  caller: Readonly<Account>,
  body: { readonly room: string },
): Decision<'left' | 'declined'> {
  const room = findRoom(state, body.room);
  const status = room === null ? undefined : membershipIn(state, room, caller.index);
  if (room === null || status?.kind !== 'invited') return leaveRoom(state, caller, body);

  return done('declined', { subject: room.name }, [
    {
      kind: 'setMembership',
      room: room.index,
      account: caller.index,
      // No record remains, unless the user had been removed from the room before the invitation.
      membership: afterInvitation(state, status),
    },
    // From now on, others can only invite the user to this room, and not add them.
    ...rememberLeaving(state, room, caller.index),
  ]);
}

export function leaveRoom(
  state: ChatState,
  caller: Readonly<Account>,
  { room: name }: { readonly room: string },
): Decision<'left'> {
  const room = roomOfMember(state, caller, name);
  if (isRefusal(room)) return room;

  const changes = [...leaveChanges(state, room, caller), ...rememberLeaving(state, room, caller.index)];
  return doneInRoom(state, room.index, 'left', room.name, '', changes);
}
