/*
 * The command `add`, which makes a user a member of a room at once. Any member who may invite the user may
 * add them. Where an addition may be unwelcome, the user is only invited.
 */

import { YOU_ADDED } from '../../../base/released-phrases.ts';
import { causedBy } from '../../rules/caused-lines.ts';
import { defineCommand, isRefusal, refuse, withSharedReply } from '../../rules/command.ts';
import { addMember, doneInRoom, guestLine, roomLine } from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import type { AccountIndex } from '../../ids.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isBlocked, isBarred, membershipIn, type Room } from '../../state/conversation.ts';
import { mayHaveLeft } from '../../state/left-rooms.ts';
import { roomEventText } from '../../text/room-events.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { decideInvitation, findInvitee } from './invite.ts';
import { guestOutcome, guestReplies } from '../../rules/guests.ts';
import { isGuest } from '../../state/guests.ts';

/** A user who has not opened this many rooms from one adder is only invited to that adder's next ones. */
const MAX_UNOPENED_ROOMS = 10;

export const add = defineCommand('add', {
  code: 99,
  fields: { room: text, name: text },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.addedMembers,
  needsSpaceFor: 'line',
  decide(state, caller, body) {
    const found = findInvitee(state, caller, body);
    if (isRefusal(found)) return found;
    const { room, invitee: person } = found;

    const { roomMembers } = state.conversations.limits;
    if (room.members >= roomMembers) return refuse('room-full', room.name, roomMembers);

    // The reply is the same for every reason, because the caller may know none of them.
    if (mustAccept(state, room, person.index, caller.index))
      return withSharedReply(decideInvitation(state, caller, found));

    // The first line is an ordinary join, from which every client updates its lists. The second one names
    // the adder, and is the new member's first unread line.
    const joining = addMember(state, room.index, person.index);
    const addsGuest = isGuest(state, person.index);
    return doneInRoom(
      state,
      room.index,
      addsGuest ? guestOutcome(state, 'added', room) : 'added',
      room.name,
      person.name,
      [
        { ...joining, membership: { ...joining.membership, invitedBy: caller.index, addition: 'unopened' } },
        // The join is in the new member's name, but its space counts against the adder.
        ...causedBy(state, caller.index, [roomLine(room.index, person, 'joined', '')]),
        roomLine(room.index, caller, 'room', roomEventText({ kind: 'added', name: person.name })),
        ...(addsGuest ? causedBy(state, caller.index, [guestLine(room.index, person)]) : []),
      ],
    );
  },

  syntax: 'add|#room|name',
  help: 'add a user to a room; one who has left it is only invited',
  slashCommand: null,
  replies: {
    added: `${YOU_ADDED} {name} to {subject}`,
    ...guestReplies('added', YOU_ADDED),
  },
});

/** Whether the person gets an invitation instead of being added. */
function mustAccept(
  state: ChatState,
  room: Readonly<Room>,
  person: AccountIndex,
  adder: AccountIndex,
): boolean {
  // A user who left or was removed decides whether to return. `mayHaveLeft` misses removals from before
  // version 8, which show only in the room's own record.
  if (mayHaveLeft(state, person, room.index) || isBarred(membershipIn(state, room, person))) return true;

  // The person could not ask an adder who blocks them to stop.
  if (isBlocked(state, adder, person)) return true;

  // The first limit holds against one adder, and the second against many.
  const { added, limits } = state.conversations;
  return (
    added.unopenedFrom(adder, person) >= MAX_UNOPENED_ROOMS || added.countOf(person) >= limits.roomsOfAccount
  );
}
