import { defineCommand, isRefusal, refuse } from '../rules/command.ts';
import { doneInRoom, makeSpaceForOutsider, refuseHookBot, roomOfMember } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { VERSION_WITH_COMMENTS, VERSION_WITH_WITHDRAWALS } from '../newest-version.ts';
import { isBlocked, membershipIn } from '../state/conversation.ts';
import type { Change } from '../state/changes/change.ts';
import { findAccount } from '../state/people.ts';

/**
 * Invites a user to a room. Any member may invite, even a user who was removed before. A banned user must be
 * unbanned first.
 */
export const invite = defineCommand('invite', {
  code: 13,
  fields: { room: text, name: text },
  sender: 'account',
  sinceVersion: 2,
  needsSpaceFor: 'line', // Refused while the history has no space for another entry.
  decide(state, caller, { room: roomName, name }) {
    const room = roomOfMember(state, caller, roomName);
    if (isRefusal(room)) return room;
    // The participants of a group conversation (a `talk`, stored as a room with `groupAccounts`) are fixed.
    if (room.groupAccounts !== null) return refuse('talk-stays', room.name);
    const invitee = findAccount(state, name);
    if (invitee === undefined) return refuse('no-person', name);
    const membership = membershipIn(state, room, invitee.index);
    if (membership?.kind === 'member') return refuse('member-already', invitee.name);
    const botRefusal = refuseHookBot(state, invitee);
    if (botRefusal !== null) return botRefusal;
    if (membership?.kind === 'banned') return refuse('banned-there', invitee.name);
    if (isBlocked(state, invitee.index, caller.index)) return refuse('blocked-by', invitee.name);
    const space = makeSpaceForOutsider(state, room, invitee.index);
    if (isRefusal(space)) return space;
    const notification: Change = {
      kind: 'sendToDevices',
      to: invitee.index,
      line: { kind: 'invitation', sender: caller.index, from: caller.name, about: 0, text: room.name },
    };
    // From version 6 of the rules on, an invitation records who sent it.
    const { liftedBans } = state.people.personOf(caller.index);
    const wasBarred = membership?.kind === 'invited' ? membership.wasBarred : membership?.kind === 'barred';
    const invited = {
      kind: 'invited',
      ...(state.rules >= VERSION_WITH_COMMENTS && { by: caller.index }),
      ...(liftedBans > 0 && { inviterLiftedBans: liftedBans }),
      ...(state.rules >= VERSION_WITH_WITHDRAWALS && wasBarred === true && { wasBarred }),
    } as const;
    // The notification goes into the two users' direct conversation, and must not predate its last line.
    const pair = state.conversations.pairOf(caller.index, invitee.index);
    const latestMs = pair === undefined ? 0 : state.conversations.lines.latestMs(pair);
    return doneInRoom(state, latestMs, 'invited', room.name, invitee.name, [
      ...space,
      { kind: 'setMembership', room: room.index, account: invitee.index, membership: invited },
      ...(membership?.kind === 'invited' ? [] : [notification]),
    ]);
  },

  syntax: 'invite|#room|name',
  help: { coveredBy: 'topic|#room|text' }, // Explained in that command's help.
  slashCommand: {
    usage: '/invite NAME',
    line: 'invite|ROOM|NAME',
    help: 'invite a user to this room',
    helpPage: 'rooms',
  },
  replies: { invited: 'you invited {name} to {subject}' },
});
