/*
 * Reserves the names of deleted accounts and rooms, from version 13 of the rules on. Otherwise a client's
 * unsent message for such a name could reach the name's next owner. Only an operator can reuse it at once.
 *
 * A name is reserved only if its account, or the user who gave up the room's name, had a password. Otherwise
 * anybody could have logged in as that user anyway. So IRC's temporary accounts and channels reserve nothing.
 *
 * Reservations last by cluster time, so no wall clock can end one. None is ever dropped to make space.
 */

import { DAY_MS } from '../../base/units.ts';
import type { AccountIndex } from '../ids.ts';
import { account, text, whole, type ValueOf } from '../schema/field.ts';
import { record } from '../schema/record.ts';
import { idOfName, nameOfId } from '../text/account-ids.ts';
import { VERSION_WITH } from '../version-table.ts';
import type { ChatState } from './chat-state.ts';
import { clampTime } from './clamp-time.ts';
import { ExpiryIndex } from './containers/expiry-index.ts';
import type { StoredTables } from './containers/stored-tables.ts';
import { nameKey } from './people.ts';
import type { Account } from './records.ts';

export const RESERVED_DAYS = 30;
/** The most names of rooms that are reserved. One user alone can hold about a sixth of them. */
export const MAX_RESERVED_ROOMS = 20_000;

type ReservedName = ValueOf<typeof ReservedName>;
const ReservedName = record(
  'reservedName',
  { item: 45, fact: 53, bytes: 400 },
  {
    /** The `nameKey` of the name. That of a room begins with `#`. */
    key: text,
    /** The deleted account, or the user who gave up the room's name, and may take it again. */
    holder: account,
    /** The expiry, in cluster time. */
    untilMs: whole,
  },
);

export class ReservedNames {
  readonly #table;
  readonly #expiry;
  readonly #byKind;
  readonly #roomsByHolder;

  constructor(tables: StoredTables) {
    this.#table = tables.of(ReservedName, (it) => it.key);
    this.#expiry = new ExpiryIndex(this.#table, (it) => it.untilMs);
    this.#byKind = this.#table.indexedBy((it) => (it.key.startsWith('#') ? 'room' : 'account'));
    this.#roomsByHolder = this.#table.indexedBy((it) => (it.key.startsWith('#') ? it.holder : null));
  }

  count(kind: 'account' | 'room'): number {
    return this.#byKind.count(kind);
  }

  /** The name's reservation, unless it has expired at the cluster time `atMs`. */
  find(name: string, atMs: number): ReservedName | undefined {
    const reserved = this.#table.get(nameKey(name));
    return reserved !== undefined && atMs < reserved.untilMs ? reserved : undefined;
  }

  /**
   * Whether this user may reserve one more room name. The quota shrinks with the square of the free space,
   * from 5,000 in an empty table to 1,250 in a half-full one. So one user cannot fill the table.
   */
  hasSpaceForRoomOf(holder: AccountIndex): boolean {
    const left = MAX_RESERVED_ROOMS - this.count('room');
    return this.#roomsByHolder.count(holder) < (left * left) / 4 / MAX_RESERVED_ROOMS;
  }

  set(reserved: ReservedName): void {
    this.#table.set(reserved);
  }

  hasExpired(atMs: number): boolean {
    return this.#expiry.hasExpired(atMs);
  }

  /** Removes a bounded number of expired reservations. */
  expire(atMs: number): void {
    for (const { key } of this.#expiry.expired(atMs)) this.#table.delete(key);
  }
}

function reserve(state: ChatState, name: string, holder: AccountIndex): void {
  const untilMs = clampTime(state, Math.floor(state.atMs) + RESERVED_DAYS * DAY_MS);
  state.reservedNames.set({ key: nameKey(name), holder, untilMs });
}

/** Reserves the name of an account that is being deleted. A webhook's bot gets no messages, so is skipped. */
export function reserveAccountName(state: ChatState, { index, name, passwordHash }: Readonly<Account>): void {
  if (state.rules < VERSION_WITH.reservedNames || passwordHash === null || state.hooks.has(index)) return;
  reserve(state, name, index);
}

/** Reserves a name that a room has lost for `holder`, unless they have used up their quota. */
export function reserveRoomName(
  state: ChatState,
  { name, holder }: { name: string; holder: AccountIndex },
): void {
  const isRenewal = state.reservedNames.find(name, state.atMs) !== undefined;
  if (isRenewal || state.reservedNames.hasSpaceForRoomOf(holder)) reserve(state, name, holder);
}

/**
 * Whether an account with this name would get messages that were meant for a deleted one. The ID `ann123`
 * addresses the account `ann` too, so reserving either of those names blocks both.
 */
export const isReservedForAccount = ({ reservedNames, atMs }: ChatState, name: string): boolean =>
  [name, nameOfId(name), idOfName(name)].some((it) => reservedNames.find(it, atMs) !== undefined);

/** Whether this user is denied the name for a room. Its holder is not, as they could have kept the room. */
export function isReservedForRoom(state: ChatState, name: string, user: AccountIndex): boolean {
  const reserved = state.reservedNames.find(name, state.atMs);
  return reserved !== undefined && reserved.holder !== user;
}
