import type { AccountIndex, MessageId } from '../../src/chat/ids.ts';
import type { FrozenState } from '../../src/chat/state/chat-state.ts';
import type { ConnectionRef } from '../../src/chat/state/records.ts';

/**
 * Where an undelivered message is, and whose it is: kept in a mailbox, in flight to a connection, or held for
 * a client that collected it.
 */
export interface MessageLocation {
  readonly kind: 'kept' | 'in-flight' | 'held';
  readonly account: AccountIndex;
}

export const loginKey = (ref: ConnectionRef): string => `${ref.node}/${ref.number}`;

/** The location of every undelivered message. Throws if one has two. */
export function messageLocations(state: FrozenState): ReadonlyMap<MessageId, MessageLocation> {
  const locations = new Map<MessageId, MessageLocation>();
  const put = (id: MessageId, location: MessageLocation) => {
    if (locations.has(id)) throw new Error(`Message ${id} is in two places.`);
    locations.set(id, location);
  };
  for (const { index, mailbox } of state.accounts.values()) {
    for (const id of mailbox) put(id, { kind: 'kept', account: index });
  }
  for (const { connections } of state.nodes) {
    for (const { inFlight } of connections.values()) {
      for (const { message, account } of inFlight) put(message, { kind: 'in-flight', account });
    }
  }
  for (const client of state.clients.values()) {
    for (const { account, messages } of client.held.values()) {
      for (const id of messages) put(id, { kind: 'held', account });
    }
  }
  return locations;
}
