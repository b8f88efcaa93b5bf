import { expectEqual } from '../support/expect-equal.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { isOperatorOf, memberOf, membershipIn } from '../../src/chat/state/conversation.ts';

/**
 * Asserts that no guest has a right of members, and that sign-up is not open to one. The rules' checks of
 * those rights rely on it. Returns whether a guest is in a room.
 */
export function checkGuests(state: ChatState): boolean {
  let isAnyInRoom = false;

  for (const guest of state.people.guests.fields()) {
    const { isAdministrator, isBot } = state.people.personOf(guest);
    const rooms = state.conversations
      .of(guest)
      .map((index) => state.conversations.table.get(index)!)
      .filter((it) => it.kind === 'room');
    isAnyInRoom ||= rooms.some((room) => memberOf(room, guest) !== null);

    const rights = {
      'open sign-up': state.people.registration === 'open',
      'no password': state.accounts.get(guest)!.passwordHash === null,
      administrator: isAdministrator,
      bot: isBot,
      'room operator': rooms.some((room) => isOperatorOf(room, guest)),
      'invitation by no room operator': rooms.some((room) => {
        const entry = membershipIn(state, room, guest);
        return entry?.kind === 'invited' && entry.by !== undefined && !isOperatorOf(room, entry.by);
      }),
      'user group': state.userGroupsByAccount.count(guest) > 0,
      'app password': state.appsOf.count(guest) > 0,
    };
    const held = Object.entries(rights).flatMap(([right, isHeld]) => (isHeld ? [right] : []));
    expectEqual(held, [], `what the guest ${guest} has`);
  }
  return isAnyInRoom;
}
