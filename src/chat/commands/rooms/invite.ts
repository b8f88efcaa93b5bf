import { defineCommand, isRefusal, refuse, type Decision } from '../../rules/command.ts';
import {
  doneInRoom,
  makeSpaceForOutsider,
  refuseDeactivated,
  refusePostingBot,
  roomOfMember,
} from '../../rules/rooms.ts';
import { text } from '../../schema/field.ts';
import { NO_MESSAGE, type AccountIndex } from '../../ids.ts';
import {
  isBarred,
  isBlocked,
  isOperatorOf,
  membershipIn,
  type Room,
  type RoomMembership,
} from '../../state/conversation.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { guestOutcome, guestReplies, refuseIfWelcomeRoom, type Exposure } from '../../rules/guests.ts';
import { findKnown, isGuest } from '../../state/guests.ts';

/**
 * Invites a user to a room. Any member may invite, even a user who was removed before. A banned user must be
 * unbanned first, and only a room operator may invite a guest.
 */
export const invite = defineCommand('invite', {
  code: 13,
  fields: { room: text, name: text },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.rooms,
  needsSpaceFor: 'line',
  decide(state, caller, body) {
    const found = findInvitee(state, caller, body);
    return isRefusal(found) ? found : decideInvitation(state, caller, found);
  },

  syntax: 'invite|#room|name',
  help: { coveredBy: 'topic|#room|text' },
  slashCommand: {
    usage: '/invite NAME',
    line: 'invite|ROOM|NAME',
    help: 'invite a user to this room',
    helpPage: 'rooms',
  },
  replies: {
    invited: 'you invited {name} to {subject}',
    ...guestReplies('invited', 'you invited'),
  },
});

/** A user whom the caller may invite to a room. `membership` is the user's status there until now. */
interface Invitee {
  readonly room: Readonly<Room>;
  readonly invitee: Readonly<Account>;
  readonly membership: RoomMembership | undefined;
}

/** Looks up the room and the user. Returns a refusal if the caller may not invite that user. */
export function findInvitee(
  state: ChatState,
  caller: Readonly<Account>,
  { room: roomName, name }: { readonly room: string; readonly name: string },
): Invitee | Decision<never> {
  const room = roomOfMember(state, caller, roomName);
  if (isRefusal(room)) return room;
  // The participants of a group conversation (a `talk`, stored as a room with `groupAccounts`) are fixed.
  if (room.groupAccounts !== null) return refuse('talk-stays', room.name);

  const invitee = findKnown(state, caller.index, name);
  if (invitee === undefined) return refuse('no-person', name);
  const membership = membershipIn(state, room, invitee.index);
  if (membership?.kind === 'member') return refuse('member-already', invitee.name);
  const refusal = refusePostingBot(state, invitee) ?? refuseDeactivated(state, invitee);
  if (refusal !== null) return refusal;
  if (isGuest(state, invitee.index) && !isOperatorOf(room, caller.index))
    return refuse('operators-admit', invitee.name);
  const welcomeRefusal = isGuest(state, invitee.index) ? refuseIfWelcomeRoom(state, room) : null;
  if (welcomeRefusal !== null) return welcomeRefusal;
  if (membership?.kind === 'banned') return refuse('banned-there', invitee.name);
  if (isBlocked(state, invitee.index, caller.index)) return refuse('blocked-by', invitee.name);

  return { room, invitee, membership };
}

/** Stores the invitation, and notifies the invitee. */
export function decideInvitation(
  state: ChatState,
  caller: Readonly<Account>,
  { room, invitee, membership }: Invitee,
): Decision<'invited' | `invited-guest-${Exposure}`> {
  // A room may have only so many "outsiders": users who are invited, removed or banned.
  const space = makeSpaceForOutsider(state, room, invitee.index);
  if (isRefusal(space)) return space;

  const invited = invitationBy(state, caller.index, membership);
  const changes: Change[] = [
    ...space,
    { kind: 'setMembership', room: room.index, account: invitee.index, membership: invited },
  ];

  // A user who is invited already is not notified again.
  if (membership?.kind !== 'invited')
    changes.push({
      kind: 'sendToDevices',
      to: invitee.index,
      line: {
        kind: 'invitation',
        sender: caller.index,
        from: caller.name,
        about: NO_MESSAGE,
        text: room.name,
      },
    });

  // The notification goes into the two users' direct conversation, and must not predate its last line.
  const pair = state.conversations.pairOf(caller.index, invitee.index);
  const outcome = isGuest(state, invitee.index) ? guestOutcome(state, 'invited', room) : 'invited';
  return doneInRoom(state, pair, outcome, room.name, invitee.name, changes);
}

/** The record of an invitation. `previous` is the invitee's status in the room until now. */
function invitationBy(
  state: ChatState,
  inviter: AccountIndex,
  previous: RoomMembership | undefined,
): RoomMembership {
  // A ban of the inviter voids the invitation for good. So the invitation stores how many bans of the inviter
  // have been lifted so far. A higher count later reveals a ban in between.
  const { liftedBans } = state.people.personOf(inviter);
  // A user who had been removed becomes `barred` again if the invitation is withdrawn.
  const wasBarred = isBarred(previous);

  // Each field is stored only from the version of the rules that introduced it.
  return {
    kind: 'invited',
    ...(state.rules >= VERSION_WITH.roomInviters && { by: inviter }),
    ...(liftedBans > 0 && { inviterLiftedBans: liftedBans }),
    ...(state.rules >= VERSION_WITH.withdrawals && wasBarred && { wasBarred }),
  };
}
