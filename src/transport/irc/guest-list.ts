import { RecentMap } from '../../base/memory.ts';

/** A guest, as their client introduces them. Of an account only the account itself says who it is. */
export interface Guest {
  readonly name: string;
  readonly user: string;
  readonly realName: string;
}

/** A person who has left, for `WHOWAS`. */
interface Gone extends Guest {
  readonly atMs: number;
  /** The quit message, as others have seen it. */
  readonly why: string;
}

/** Actions with a reason, which the chat does not store. */
export const actions = {
  /** Also if they were removed by others. */
  leaves: (name: string, room: string): string => `leaves ${name} ${room}`.toLowerCase(),
  renamed: (room: string): string => `renamed ${room}`.toLowerCase(),
  deleted: (id: number): string => `deleted ${id}`,
} as const;

const MAX_GUESTS = 10_000;
/** How many names are kept for `WHOWAS`. */
const MAX_GONE = 200;
/** How many reasons are kept, and for how long. */
const MAX_REASONS = 200;
const REASON_FOR_MS = 10_000;

/** What IRC clients know and no account stores: why something was done, and who the guests are. */
export class GuestList {
  readonly #here = new RecentMap<string, Guest>(MAX_GUESTS);
  #gone: readonly Gone[] = [];
  /** The last time of each account. */
  readonly #quits = new RecentMap<string, Gone>(MAX_GUESTS);
  readonly #reasons = new RecentMap<string, { readonly why: string; readonly atMs: number }>(MAX_REASONS);

  enter(guest: Guest): void {
    this.#here.set(guest.name.toLowerCase(), guest);
  }

  /** Undefined for everybody but guests. */
  guest(name: string): Guest | undefined {
    return this.#here.get(name.toLowerCase());
  }

  /** A guest has become an account. */
  forget(name: string): void {
    this.#here.delete(name.toLowerCase());
  }

  /** A guest's account is deleted. */
  leave(guest: Gone): void {
    this.forget(guest.name);
    this.#gone = [guest, ...this.#gone].slice(0, MAX_GONE);
  }

  /** A client of an account has gone. */
  quit(person: Gone): void {
    this.#quits.set(person.name.toLowerCase(), person);
  }

  /** Notes the reason, which may be empty, of a `deed` that happens now. @returns whether that is news. */
  explain(deed: string, why: string, atMs: number): boolean {
    if (why === '') return this.#reasons.delete(deed);
    this.#reasons.set(deed, { why, atMs });
    return true;
  }

  /** The reason that was just given; empty: none. */
  whyWas(deed: string, nowMs: number): string {
    const reason = this.#reasons.get(deed);
    return reason !== undefined && nowMs - reason.atMs < REASON_FOR_MS ? reason.why : '';
  }

  /** The guests of this name, the most recent first. */
  gone(name: string): readonly Gone[] {
    const key = name.toLowerCase();
    return this.#gone.filter((it) => it.name.toLowerCase() === key);
  }

  /** When a client of this account has gone last. */
  lastQuit(name: string): Gone | undefined {
    return this.#quits.get(name.toLowerCase());
  }
}
