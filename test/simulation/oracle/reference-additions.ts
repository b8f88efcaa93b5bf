/* The reference model's command `add`, from version 8 of the rules on. */

import type { ChatResult } from '../../../src/chat/state/result.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';
import { admissionWord } from './reference-guests.ts';
import { additionOf } from './reference-opening.ts';
import {
  addRoomLine,
  announceIfGuest,
  done,
  enter,
  invite,
  isBlockedBy,
  membersOf,
  refused,
} from './reference-rooms.ts';
import type { RefAccount } from './reference-state.ts';

const MAX_UNOPENED = 10;

/** Adds a user whom the sender may invite, or else invites them. */
export function add(
  conversations: ReferenceConversations,
  room: RefRoom,
  sender: RefAccount,
  person: RefAccount,
): ChatResult {
  const { roomMembers, roomsOfAccount } = conversations.limits;
  if (membersOf(room).length >= roomMembers) return refused('room-full', room.name, roomMembers);

  const status = room.memberships.get(person.index);
  const wasRemoved = status?.kind === 'barred' || (status?.kind === 'invited' && status.wasBarred === true);
  const additions = conversations.rooms.flatMap((it) => additionOf(it, person.index) ?? []);
  const unopened = additions.filter(({ by, isOpened }) => by === sender.index && !isOpened);
  const mustAccept =
    wasRemoved ||
    room.leavers.has(person.index) ||
    isBlockedBy(conversations, sender.index, person.index) ||
    unopened.length >= MAX_UNOPENED ||
    additions.length >= roomsOfAccount;
  if (mustAccept) return invite(conversations, room, sender, person);

  const word = admissionWord(conversations, 'added', room, person);
  const joined = enter(conversations, room, person, sender);
  Object.assign(room.memberships.get(person.index)!, { addition: { by: sender.index, isOpened: false } });
  addRoomLine(conversations, room, sender, 'room', `added ${person.name} to the room`);
  announceIfGuest(conversations, room, person, sender);
  return done(word, room.name, person.name, joined);
}
