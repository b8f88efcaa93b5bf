import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex } from '../ids.ts';
import { exposureOf, type Exposure } from '../rules/guests.ts';
import { findRoom } from '../rules/rooms.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf } from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import { guestCountIn } from '../state/guests.ts';
import type { Invitation } from '../state/people.ts';
import { mapInSteps, sortInSteps } from './in-steps.ts';

/** Read-only access to guests and their rooms, for operators. */
export class GuestViews {
  readonly #state: ChatState;

  constructor(state: ChatState) {
    this.#state = state;
  }

  /** The number of guests' accounts, plus that of the valid invitations for guests. */
  get count(): number {
    const { people, atMs } = this.#state;
    const isOpen = (it: Invitation): boolean => it.uses > 0 && it.untilMs >= atMs;
    const invited = [...people.invitations.values()].filter((it) => it.guestRoom !== undefined && isOpen(it));
    return people.guests.size + invited.length;
  }

  /** What a new guest of the room would see; null if the room does not exist. */
  room(name: string): { readonly name: string; readonly exposure: Exposure } | null {
    const room = findRoom(this.#state, name);
    return room && { name: room.name, exposure: exposureOf(room.shows, guestCountIn(this.#state, room)) };
  }

  /** The name of the room of a guest's invitation; null if the room is gone, and undefined for a member's. */
  roomOf({ guestRoom }: Invitation): string | null | undefined {
    if (guestRoom === undefined) return undefined;

    const room = this.#state.conversations.table.get(guestRoom);
    return room?.kind === 'room' && room.members > 0 ? room.name : null;
  }

  /** A guest's rooms, group conversations and direct conversations, sorted by name. */
  *conversationsOf(
    guest: AccountIndex,
  ): Pausing<readonly { readonly name: string; readonly otherGuests: number }[]> {
    const state = this.#state;
    const all = yield* mapInSteps(state.conversations.of(guest), (index) => {
      const found = state.conversations.table.get(index);
      if (found?.kind === 'pair') return { name: nameFor(state, guest, found), otherGuests: 0 };
      if (found === undefined || memberOf(found, guest) === null) return null;
      return { name: found.name, otherGuests: guestCountIn(state, found) - 1 };
    });
    return yield* sortInSteps(all, (a, b) => (a.name < b.name ? -1 : 1));
  }
}
