/*
 * What a "full purge" deletes: all that one user has stored in bulk. The node uses these checks to find it,
 * and the rules repeat them, because the node's replica may be out of date.
 */

import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { isAbandoned, type Room } from '../state/conversation.ts';
import type { Reaction } from '../state/message-metadata.ts';
import type { LineHead } from '../state/messages/message-codec.ts';
import { CLIENTS_PER_ACCOUNT, FORMER_CLIENTS_PER_ACCOUNT, type Account } from '../state/records.ts';
import { accountOfShare } from '../state/shares.ts';
import { refusesWhenFull } from '../state/when-full.ts';
import { VERSION_WITH } from '../version-table.ts';
import { MAX_RESULTS_OF_VISITOR } from './client-space.ts';
import { evictUnboundClients } from './logins.ts';

/**
 * Whether the line is the account's, or its webhooks', or one that it caused in another user's name. A line
 * stores its share, so this still works after the webhook or the account is deleted.
 */
export const isStoredBy = ({ sender, share }: LineHead, account: AccountIndex): boolean =>
  sender === account || accountOfShare(share) === account;

export const hasReactionBy = (reactions: readonly Reaction[], account: AccountIndex): boolean =>
  reactions.some(({ by }) => by.includes(account));

/**
 * Whether nobody but the account has chosen to have this room. That holds for a group conversation that it
 * began, and for a room whose other members it added, if none of them has opened the room.
 */
export function isImposedBy({ hooks }: ChatState, room: Readonly<Room>, account: AccountIndex): boolean {
  if (room.groupAccounts !== null) return room.createdBy === account;
  if (room.members === 0) return isAbandoned(room) && room.owner === account;

  for (const [member, it] of room.memberships) {
    if (it.kind !== 'member' || member === account || hooks.get(member)?.maker === account) continue;
    if (it.addition !== 'unopened' || it.invitedBy !== account) return false;
  }
  return true;
}

/** The default of `clientsPerAccount`. It bounds the work, because each client can have 1,024 results. */
const maxPurgedClients = ({ rules }: ChatState): number =>
  rules < VERSION_WITH.moreClients ? FORMER_CLIENTS_PER_ACCOUNT : CLIENTS_PER_ACCOUNT;

/**
 * The changes that expire those of the account's clients that have many stored results. A deleted account's
 * clients are among those without an account. Under `refuse`, a visitor never has that many results, so
 * visitors are spared.
 */
export function purgeResults(state: ChatState, account: Readonly<Account> | undefined): readonly Change[] {
  if (!refusesWhenFull(state)) return [];

  const expiries = [...(account?.clients ?? state.unboundClients)]
    .flatMap((key) => state.clients.get(key) ?? [])
    .filter(({ results }) => results.size > MAX_RESULTS_OF_VISITOR)
    .sort((a, b) => b.results.size - a.results.size || a.lastUse - b.lastUse)
    .slice(0, maxPurgedClients(state))
    .map(({ key }): Change => ({ kind: 'expireClient', client: key }));
  if (account === undefined || expiries.length === 0) return expiries;

  // An expired client counts as one without an account.
  return [...evictUnboundClients(state, expiries.length, null), ...expiries];
}
