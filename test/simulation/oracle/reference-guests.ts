/* The reference model's guests, who see only their rooms and the people of their conversations. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ReferenceConversations, RefRoom } from './reference-conversations.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';

/** The commands that docs/reference/protocol.md denies to a guest, by their names in the log. */
const FOR_MEMBERS: ReadonlySet<string> = new Set(
  'found room talk invite add remove rank hand-on hook unhook app invitation user-group administer'.split(
    ' ',
  ),
);

export const isOnlyForMembers = ({ kind }: CommandBody): boolean => FOR_MEMBERS.has(kind);

const isMember = (room: RefRoom, account: number): boolean =>
  room.memberships.get(account)?.kind === 'member';

/** Whether the viewer may learn that the other account exists. */
export function knows(conversations: ReferenceConversations, viewer: number, other: number): boolean {
  if (!conversations.guests.has(viewer) || viewer === other) return true;
  if (conversations.pairOf(viewer, other) !== undefined) return true;
  return conversations.rooms.some((room) => isMember(room, viewer) && isMember(room, other));
}

/** The account with this name or ID, if it exists for the viewer. */
export function knownAccountCalled(
  state: ReferenceState,
  conversations: ReferenceConversations,
  viewer: number,
  name: string,
): RefAccount | undefined {
  const found = state.accountCalled(name);
  return found !== undefined && knows(conversations, viewer, found.index) ? found : undefined;
}

/** Whether the viewer may learn that the room exists. */
export function knowsRoom({ guests }: ReferenceConversations, viewer: number, room: RefRoom): boolean {
  const status = room.memberships.get(viewer)?.kind;
  if (guests.has(viewer)) return status === 'member' || status === 'invited';
  return room.entry === 'open' || status !== undefined;
}

export const hasGuests = ({ guests }: ReferenceConversations, room: RefRoom): boolean =>
  [...guests].some((guest) => isMember(room, guest));

/** The result word of an invitation or addition. For a guest, it says what they will see there. */
export function admissionWord(
  conversations: ReferenceConversations,
  word: 'invited' | 'added',
  room: RefRoom,
  { index }: RefAccount,
): string {
  if (!conversations.guests.has(index)) return word;
  return `${word}-guest-${room.shows}${hasGuests(conversations, room) ? '-with-guests' : ''}`;
}
