import { RecentMap } from '../../base/memory.ts';

/**
 * The names that a guest (a client with a temporary account) sent in `NICK` and `USER`. Regular accounts use
 * their profile instead.
 */
export interface Guest {
  readonly name: string;
  readonly user: string;
  readonly realName: string;
}

/** A person who has left, for `WHOWAS`. */
interface Departure extends Guest {
  readonly atMs: number;
  /** The quit message, as others have seen it. */
  readonly why: string;
}

/** Builds the keys under which reasons for actions are cached. The chat does not store reasons. */
export const actions = {
  /** Covers both a part and a kick. */
  leaves: (name: string, room: string): string => `leaves ${name} ${room}`.toLowerCase(),
  renamed: (room: string): string => `renamed ${room}`.toLowerCase(),
  deleted: (id: number): string => `deleted ${id}`,
} as const;

const MAX_GUESTS = 10_000;
/** How many names are kept for `WHOWAS`. */
const MAX_PAST_GUESTS = 200;
/** How many reasons are kept, and for how long. */
const MAX_REASONS = 200;
const REASON_TTL_MS = 10_000;

/**
 * Holds IRC data that the chat does not store. Besides guests' names, that is every user's last quit message,
 * and the reasons given for parts, kicks, renames and deletions.
 */
export class GuestList {
  readonly #guests = new RecentMap<string, Guest>(MAX_GUESTS);
  #pastGuests: readonly Departure[] = [];
  /** The last quit of each account. */
  readonly #quits = new RecentMap<string, Departure>(MAX_GUESTS);
  readonly #reasons = new RecentMap<string, { readonly why: string; readonly atMs: number }>(MAX_REASONS);

  enter(guest: Guest): void {
    this.#guests.set(guest.name.toLowerCase(), guest);
  }

  /** Returns the guest with this name, or undefined if the name is not a guest's. */
  guest(name: string): Guest | undefined {
    return this.#guests.get(name.toLowerCase());
  }

  /** Removes a guest, for example because its account has got a password. */
  forget(name: string): void {
    this.#guests.delete(name.toLowerCase());
  }

  /** Removes a guest whose account is deleted, and records it for `WHOWAS`. */
  leave(guest: Departure): void {
    this.forget(guest.name);
    this.#pastGuests = [guest, ...this.#pastGuests].slice(0, MAX_PAST_GUESTS);
  }

  /** Records that an account's client has quit. */
  quit(person: Departure): void {
    this.#quits.set(person.name.toLowerCase(), person);
  }

  /**
   * Records the reason for an action that is about to happen. An empty reason clears it. @param action a key
   * from `actions`. @returns whether anything changed, so that other nodes must be notified.
   */
  setReason(action: string, why: string, atMs: number): boolean {
    if (why === '') return this.#reasons.delete(action);
    this.#reasons.set(action, { why, atMs });
    return true;
  }

  /** Returns the reason recently given for an action, or an empty string. */
  reasonFor(action: string, nowMs: number): string {
    const reason = this.#reasons.get(action);
    return reason !== undefined && nowMs - reason.atMs < REASON_TTL_MS ? reason.why : '';
  }

  /** Returns the past guests with this name, the most recent first. */
  pastGuests(name: string): readonly Departure[] {
    const key = name.toLowerCase();
    return this.#pastGuests.filter((guest) => guest.name.toLowerCase() === key);
  }

  /** The last quit of one of this account's clients. */
  lastQuit(name: string): Departure | undefined {
    return this.#quits.get(name.toLowerCase());
  }
}
