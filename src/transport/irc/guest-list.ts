import { BoundedCache } from '../../base/caches.ts';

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

/** The bound of the guests, and of the quits. Each fits over 10,000 usual ones. */
const MAX_BYTES = 6 * 2 ** 20;
/** How many names are kept for `WHOWAS`. */
const MAX_PAST_GUESTS = 200;
/** How long a reason is kept. */
const REASON_TTL_MS = 10_000;

/** The memory of an entry. Its texts must be copies, because a slice keeps a whole line in memory. */
const bytesOf = (entry: object): number => 300 + 2 * JSON.stringify(entry).length;

/**
 * Holds IRC data that the chat does not store. Besides guests' names, that is every user's last quit message,
 * and the reasons given for parts, kicks, renames and deletions.
 */
export class GuestList {
  readonly #guests = new BoundedCache<string, Guest>('IRC guests', MAX_BYTES, bytesOf);
  #pastGuests: readonly Departure[] = [];
  /** The last quit of each account. */
  readonly #quits = new BoundedCache<string, Departure>('IRC quits', MAX_BYTES, bytesOf);
  readonly #reasons = new BoundedCache<string, Pick<Departure, 'why' | 'atMs'>>(
    'IRC reasons',
    2 ** 18,
    bytesOf,
  );

  enter(guest: Guest): void {
    this.#guests.set(structuredClone(guest.name.toLowerCase()), structuredClone(guest));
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
    this.#pastGuests = [structuredClone(guest), ...this.#pastGuests].slice(0, MAX_PAST_GUESTS);
  }

  /** Records that an account's client has quit. */
  quit(person: Departure): void {
    this.#quits.set(structuredClone(person.name.toLowerCase()), structuredClone(person));
  }

  /**
   * Records the reason for an action that is about to happen. An empty reason clears it. @param action a key
   * from `actions`. @returns whether anything changed, so that other nodes must be notified.
   */
  setReason(action: string, why: string, atMs: number): boolean {
    if (why === '') return this.#reasons.delete(action);
    this.#reasons.set(action, { why: structuredClone(why), atMs });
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
