/*
 * A user can add another to a room without asking. This file counts such memberships, so that the limits on
 * rooms can keep that from being abused. The room is "unopened" until the added member reads it or writes
 * there. That member can even become its owner without knowing, when the previous owner leaves.
 *
 * The counts are derived from the memberships, and are not in snapshots.
 */

import { countEntries } from '../../base/work.ts';
import type { AccountIndex, ConversationIndex } from '../ids.ts';
import { addTo } from './containers/counts.ts';
import { memberOf, type Room, type RoomMembership } from './conversation.ts';

const pairKey = (adder: AccountIndex | undefined, member: AccountIndex): string => `${adder} ${member}`;

export class AddedRooms {
  readonly #byMember = new Map<AccountIndex, number>();
  readonly #unopenedByPair = new Map<string, number>();
  /** The rooms that their owner has not opened, each with the user who added that owner. */
  readonly #addersOfOwners = new Map<ConversationIndex, AccountIndex>();

  /** Whether any account has an unopened room. */
  get hasUnopened(): boolean {
    return this.#unopenedByPair.size > 0;
  }

  /** How many of the account's rooms it was added to, opened or not. */
  countOf(member: AccountIndex): number {
    return this.#byMember.get(member) ?? 0;
  }

  /** How many rooms from this adder the member has not opened. */
  unopenedFrom(adder: AccountIndex, member: AccountIndex): number {
    return this.#unopenedByPair.get(pairKey(adder, member)) ?? 0;
  }

  /** Whether the room's owner was added to it, and has not opened it. */
  hasUnawareOwner(room: ConversationIndex): boolean {
    return this.#addersOfOwners.has(room);
  }

  /** How many rooms are owned by a member whom this account added, and who has not opened them. */
  countPassedOnBy(adder: AccountIndex): number {
    countEntries(this.#addersOfOwners.size);
    let count = 0;
    for (const it of this.#addersOfOwners.values()) if (it === adder) count += 1;
    return count;
  }

  /** Counts an account's entry in a room after it was stored (1), or before it is replaced (-1). */
  count(account: AccountIndex, membership: RoomMembership, delta: 1 | -1): void {
    if (membership.kind !== 'member' || membership.addition === undefined) return;

    addTo(this.#byMember, account, delta);
    if (membership.addition === 'unopened')
      addTo(this.#unopenedByPair, pairKey(membership.invitedBy, account), delta);
  }

  /** Call this after the room's owner, or that owner's membership, has changed. */
  indexOwner(room: Readonly<Room>): void {
    const owner = memberOf(room, room.owner);
    if (owner?.addition === 'unopened' && owner.invitedBy !== undefined)
      this.#addersOfOwners.set(room.index, owner.invitedBy);
    else this.#addersOfOwners.delete(room.index);
  }
}
