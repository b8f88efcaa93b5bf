/*
 * A client checks its node by repeating its `hello`. Such a "ping" needs no entry in the log, unless the
 * command would have an effect. This file tells the two cases apart, so it mirrors
 * `commands/delivery/hello.ts`.
 */

import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, type AccountIndex, type ClientKey } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { currentClient } from '../state/presence.ts';
import type { ConnectionRef } from '../state/records.ts';

/** The arguments of a `hello`. `floor` is the lowest request number whose reply the client still lacks. */
export interface Greeting {
  readonly client: ClientKey;
  readonly floor: number;
  readonly as: 'program' | 'device';
}

/**
 * An account is "crowded" once its connected clients leave less than this share of its limit free. With the
 * default limit of 64, that is from 49 clients on. The margin gives them time to record a ping before a login
 * has to evict one.
 */
const SPARE_SHARE = 1 / 4;

/**
 * Whether this `hello` would succeed, and change nothing that matters. It would still count as a use of the
 * client, but the order of uses matters only in a crowded account.
 */
export function isPing(state: ChatState, at: ConnectionRef, { client: key, floor, as }: Greeting): boolean {
  const client = currentClient(state, state.connection(at));

  // A `hello` has an effect if it names another client, or acknowledges more replies.
  if (client?.key !== key || floor > client.floor) return false;

  // Only a device has `receivedUpTo`. A `hello` of the other kind is refused.
  if ((client.receivedUpTo !== null) !== (as === 'device')) return false;

  // After an email about missed messages, a `hello` records that the user is back.
  if (client.account !== null && state.people.personOf(client.account).mailedUpTo !== NO_MESSAGE)
    return false;

  // The client counts against the limit of `boundTo`, the account that it last logged in to.
  return client.boundTo === null || !isCrowded(state, client.boundTo);
}

/**
 * Whether a login may soon have to evict a connected client of the account. It takes the least recently used
 * one. A dead client counts as connected until its node notices, so the live ones must then record their
 * pings.
 */
function isCrowded(state: ChatState, account: AccountIndex): boolean {
  const { clientsPerAccount } = state.limits;
  const clients = state.accounts.get(account)?.clients ?? [];
  countEntries(clients.length);

  const connected = clients.filter((key) => (state.clients.get(key)?.connection ?? null) !== null).length;
  // A single client has no order to keep.
  return connected > 1 && clientsPerAccount - connected < clientsPerAccount * SPARE_SHARE;
}
