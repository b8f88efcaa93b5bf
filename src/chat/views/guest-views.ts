import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex } from '../ids.ts';
import { findRoom } from '../rules/rooms.ts';
import type { ChatState } from '../state/chat-state.ts';
import { memberOf, otherSide, type Room } from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import { guestAudienceOf, isWelcomeRoom } from '../state/guest-audience.ts';
import { isGuest } from '../state/guests.ts';
import type { Invitation } from '../state/people.ts';
import { welcomeRooms } from '../state/settings-and-hooks.ts';
import { MAX_GUEST_NAMES, type GuestFields } from '../text/other-guests.ts';
import { mapInSteps, sortInSteps } from './in-steps.ts';

/** What the list of rooms tells a room's operators about its guests. Counts of 0 are left out. */
export function guestFieldsOf(state: ChatState, room: Readonly<Room>): GuestFields {
  const { present, invited, signUps: signUpsLeft } = guestAudienceOf(state, room);
  const named = [...present, ...invited].slice(0, MAX_GUEST_NAMES);
  return {
    guests: present.length || undefined,
    invitedGuests: invited.length || undefined,
    guestSignUps: signUpsLeft || undefined,
    guestNames: named.length === 0 ? undefined : named.map((it) => state.accounts.get(it)?.name ?? ''),
  };
}

interface GuestRoom extends GuestFields {
  readonly name: string;
  /** How much history a new member can read. */
  readonly shows: Room['shows'];
  /** Whether new accounts join it automatically, which needs a welcome room that is not private. */
  readonly isWelcome: boolean;
}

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
  room(name: string): GuestRoom | null {
    const state = this.#state;
    const room = findRoom(state, name);
    if (room === null) return null;
    return {
      name: room.name,
      shows: room.shows,
      isWelcome: room.entry === 'open' && isWelcomeRoom(state, room),
      ...guestFieldsOf(state, room),
    };
  }

  get welcomeRooms(): readonly GuestRoom[] {
    return welcomeRooms(this.#state)
      .flatMap((name) => this.room(name) ?? [])
      .filter(({ isWelcome }) => isWelcome);
  }

  /** The name of the room of a guest's invitation; null if the room is gone, and undefined for a member's. */
  roomOf({ guestRoom }: Invitation): string | null | undefined {
    if (guestRoom === undefined) return undefined;

    const room = this.#state.conversations.table.get(guestRoom);
    return room?.kind === 'room' && room.members > 0 ? room.name : null;
  }

  /** A guest's rooms, group conversations and direct conversations, sorted by name. */
  *conversationsOf(guest: AccountIndex): Pausing<readonly ({ readonly name: string } & GuestFields)[]> {
    const state = this.#state;
    const all = yield* mapInSteps(state.conversations.of(guest), (index) => {
      const found = state.conversations.table.get(index);
      if (found?.kind === 'pair') {
        const name = nameFor(state, guest, found);
        return isGuest(state, otherSide(found, guest).account)
          ? { name, guests: 1, guestNames: [name] }
          : { name };
      }
      if (found === undefined || memberOf(found, guest) === null) return null;
      return { name: found.name, ...guestFieldsOf(state, found) };
    });
    return yield* sortInSteps(all, (a, b) => (a.name < b.name ? -1 : 1));
  }
}
