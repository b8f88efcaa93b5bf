import { command, refuse } from '../rules/command.ts';
import { doneInRoom, refuseHookBot, roomOfMember } from '../rules/rooms.ts';
import { text } from '../schema/field.ts';
import { VERSION_WITH_COMMENTS } from '../newest-version.ts';
import { isBlocked } from '../state/conversation.ts';
import type { Change } from '../state/changes/change.ts';
import { findAccount } from '../state/people.ts';

/** Invites a user to a room. Any member may invite, even a user who was removed before. A banned user must be unbanned first. */
export const invite = command('invite', {
  code: 13,
  fields: { room: text, name: text },
  by: 'account',
  since: 2,
  needs: 'line',
  decide(state, by, { room: roomName, name }) {
    const room = roomOfMember(state, by, roomName);
    if ('result' in room) return room;
    // The participants of a group conversation (`talk`) are fixed.
    if (room.talk !== null) return refuse('talk-stays', room.name);
    const person = findAccount(state, name);
    if (person === undefined) return refuse('no-person', name);
    const membership = room.places.get(person.index);
    if (membership?.kind === 'member') return refuse('member-already', person.name);
    const bot = refuseHookBot(state, person);
    if (bot !== null) return bot;
    if (membership?.kind === 'banned') return refuse('banned-there', person.name);
    if (isBlocked(state, person.index, by.index)) return refuse('blocked-by', person.name);
    // Invited, removed and banned users together are limited to the same number as members.
    const nonMembers = room.places.size - room.members;
    const { roomMembers } = state.conversations.limits;
    if (membership === undefined && nonMembers >= roomMembers)
      return refuse('room-full', room.name, roomMembers);
    const notification: Change = {
      kind: 'sendToDevices',
      to: person.index,
      line: { kind: 'invitation', sender: by.index, from: by.name, about: 0, text: room.name },
    };
    // From version 6 of the rules on, an invitation records who sent it.
    const invited = {
      kind: 'invited',
      ...(state.rules >= VERSION_WITH_COMMENTS && { by: by.index }),
    } as const;
    const pair = state.conversations.pairOf(by.index, person.index);
    const latestMs = pair === undefined ? 0 : state.conversations.lines.latestMs(pair);
    return doneInRoom(state, latestMs, 'invited', room.name, person.name, [
      { kind: 'setMembership', room: room.index, account: person.index, membership: invited },
      ...(membership?.kind === 'invited' ? [] : [notification]),
    ]);
  },

  line: 'invite|#room|name',
  help: { besides: 'topic|#room|text' },
  terminal: {
    typed: '/invite NAME',
    line: 'invite|ROOM|NAME',
    help: 'invite a user to this room',
    page: 'rooms',
  },
  says: { invited: 'you invited {name} to {subject}' },
});
