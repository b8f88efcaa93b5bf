import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex } from '../ids.ts';
import { findRoom } from '../rules/rooms.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf, type Room } from '../state/conversation.ts';
import { guestCountIn } from '../state/guests.ts';
import type { Invitation } from '../state/people.ts';
import { mapInSteps, sortInSteps } from './in-steps.ts';

/** Read-only access to guests and their rooms, for operators. */
export class GuestViews {
  readonly #state: ChatState;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** How many guests have an account or an open invitation. */
  get count(): number {
    const { people, atMs } = this.#state;
    const isOpen = (it: Invitation): boolean => it.uses > 0 && it.untilMs >= atMs;
    const invited = [...people.invitations.values()].filter((it) => it.guestRoom !== undefined && isOpen(it));
    return people.guests.size + invited.length;
  }

  room(name: string): Pick<Room, 'name' | 'shows'> | null {
    return findRoom(this.#state, name);
  }

  /** The name of the room of a guest's invitation; null if the room is gone, and undefined for a member's. */
  roomOf({ guestRoom }: Invitation): string | null | undefined {
    if (guestRoom === undefined) return undefined;

    const room = this.#state.conversations.table.get(guestRoom);
    return room?.kind === 'room' && room.members > 0 ? room.name : null;
  }

  /** A guest's rooms and group conversations, sorted by name. */
  *roomsOf(guest: AccountIndex): Pausing<readonly { readonly name: string; readonly otherGuests: number }[]> {
    const { conversations } = this.#state;
    const rooms = yield* mapInSteps(conversations.of(guest), (index) => {
      const room = conversations.table.get(index);
      if (room?.kind !== 'room' || memberOf(room, guest) === null) return null;
      return { name: room.name, otherGuests: guestCountIn(this.#state, room) - 1 };
    });
    return yield* sortInSteps(rooms, (a, b) => (a.name < b.name ? -1 : 1));
  }
}
