import { expect } from 'vitest';
import { VERSION_WITH } from '../../src/chat/version-table.ts';
import { loginKey, messageLocations, type MessageLocation } from './message-locations.ts';
import type { ChatMachine } from '../../src/chat/chat-machine.ts';
import type { MessageId } from '../../src/chat/ids.ts';
import { expectEqual } from '../support/expect-equal.ts';

/** Asserts the invariants of mailboxes, logins and clients. Returns the locations of undelivered messages. */
export function checkInvariants(machine: ChatMachine): ReadonlyMap<MessageId, MessageLocation> {
  const state = machine.freeze();
  const locations = messageLocations(state);

  // A message is outstanding if it has left its account's mailbox, but its delivery is not confirmed.
  const outstanding = new Map<number, number>();
  for (const location of locations.values()) {
    if (location.kind !== 'kept')
      outstanding.set(location.account, (outstanding.get(location.account) ?? 0) + 1);
  }

  // Version 1 of the rules has no history, so there every stored message has a location.
  const stored = new Set(Array.from(state.messages.values(), (it) => it.id));
  const missing = [...locations.keys()].filter((id) => !stored.has(id));
  expectEqual(missing, [], 'every message with a location is stored');
  const historyLines = machine.historyFigures().lines;
  expectEqual(stored.size - locations.size, historyLines, 'every other stored message is history');

  // Check connections and clients, and record the account that each is logged in to or bound to.
  const logins = new Map<string, number>();
  const bound = new Map<string, number>();
  for (const { connections } of state.nodes) {
    for (const connection of connections.values()) {
      if (connection.account !== null) logins.set(loginKey(connection.ref), connection.account);
      const ordinals = [...connection.inFlight].map((it) => it.ordinal);
      expectEqual(
        ordinals,
        [...new Set(ordinals)].sort((a, b) => a - b),
        'ordinals ascend',
      );
      expect(connection.lastOrdinal).toBeGreaterThanOrEqual(ordinals.at(-1) ?? 0);
      if (connection.clientStatus.kind !== 'current') continue;
      expect(connection.account, "a client's connection has no login of its own").toBeNull();
      expectEqual(state.clients.get(connection.clientStatus.client)?.connection, connection.ref);
    }
  }

  for (const client of state.clients.values()) {
    if (client.account !== null) {
      expectEqual(client.boundTo, client.account);
      logins.set(client.key, client.account);
    }
    if (client.boundTo !== null) bound.set(client.key, client.boundTo);
    for (const number of [...client.results.keys(), ...client.held.keys()]) {
      expect(number).toBeGreaterThanOrEqual(client.floor);
      expect(number).toBeLessThan(client.floor + state.limits.outstandingPerClient);
    }
  }

  // Each account must agree with those records, and stay within its limits.
  let sessions = 0;
  let boundClients = 0;
  for (const account of state.accounts.values()) {
    const { index, session, mailbox, clients } = account;
    expectEqual(account.outstanding, outstanding.get(index) ?? 0);
    expect(mailbox.size + account.outstanding).toBeLessThanOrEqual(state.limits.mailboxMessages);
    expectEqual(
      [...mailbox],
      [...mailbox].sort((a, b) => a - b),
      'a mailbox is in order',
    );
    boundClients += clients.length;
    // A login code may exceed the limit by one.
    const extraClients = state.rules >= VERSION_WITH.lastingLogins ? 1 : 0;
    expect(clients.length).toBeLessThanOrEqual(state.limits.clientsPerAccount + extraClients);
    for (const key of clients) expectEqual(bound.get(key), index);
    if (session === null) continue;
    sessions += 1;
    expectEqual(logins.get(session.kind === 'client' ? session.client : loginKey(session.at)), index);
    const at = session.kind === 'client' ? (state.clients.get(session.client)?.connection ?? null) : null;
    if (at !== null) {
      expectEqual(mailbox.size, 0, 'a connected client has an empty mailbox');
    }
  }

  // No login or binding is left over that its account does not know.
  expectEqual(sessions, logins.size, 'one session an account');
  expectEqual(boundClients, bound.size);
  return locations;
}
