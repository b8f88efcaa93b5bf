/* The reference model's connections, clients and logins. */

import type { ReferenceState, RefClient, RefConnection } from './reference-state.ts';
import { returnToMailboxes, pushMailbox, putBack } from './reference-mailboxes.ts';

/** The connection with this number on this node, created if it is new. */
export function connectionAt(state: ReferenceState, node: string, number: number): RefConnection {
  const key = `${node}/${number}`;
  const known = state.connections.get(key);
  if (known !== undefined) return known;
  const made: RefConnection = {
    key,
    node,
    number,
    status: 'plain',
    client: null,
    account: null,
    app: '',
    lastOrdinal: 0,
    flight: [],
  };
  state.connections.set(key, made);
  return made;
}

export function clientOf(
  state: ReferenceState,
  connection: RefConnection | undefined,
): RefClient | undefined {
  return connection?.status === 'client' && connection.client !== null
    ? state.clients.get(connection.client)
    : undefined;
}

export function loginOf(state: ReferenceState, connection: RefConnection | undefined): number | null {
  if (connection === undefined) return null;
  return connection.status === 'client' ? (clientOf(state, connection)?.account ?? null) : connection.account;
}

/**
 * Ends the account's one login that is not a device's. Pushed messages return to the mailbox. From version 12
 * on, so do those that a plain connection has read from it, unless that connection ends the login itself.
 */
export function endSession(state: ReferenceState, account: number, by: 'itself' | 'others' = 'others'): void {
  const owner = state.accounts.get(account);
  const session = owner?.session ?? null;
  if (owner === undefined || session === null) return;
  owner.session = null;
  const client = session.kind === 'client' ? state.clients.get(session.key) : undefined;
  if (client !== undefined) client.account = null;
  const at = session.kind === 'connection' ? session.at : (client?.connection ?? null);
  const connection = at === null ? undefined : state.connections.get(at);
  if (connection === undefined) return;
  if (session.kind === 'connection') connection.account = null;
  const losesReads = state.conversations?.hasVersion12 === true && client === undefined && by === 'others';
  returnToMailboxes(state, connection, (it) => it.by === 'push' || (losesReads && it.account === account));
}

/** Logs in the connection, or its client if it has one. `app`: the name of the app password used, if any. */
export function logIn(
  state: ReferenceState,
  connection: RefConnection,
  account: number,
  app = '',
  extraClients = 0,
): void {
  const before = loginOf(state, connection);
  const client = clientOf(state, connection);
  (client ?? connection).app = app;
  if (before === account) return;
  if (client !== undefined && client.received !== null) {
    logInDevice(state, client, account, extraClients);
    return;
  }

  // Apart from devices, an account has one login at a time, and so has a connection.
  if (before !== null) endSession(state, before, 'itself');
  endSession(state, account);
  const owner = state.accounts.get(account);
  if (owner === undefined) return;
  if (client === undefined) {
    connection.account = account;
    owner.session = { kind: 'connection', at: connection.key };
    return;
  }
  bind(state, client, account, extraClients);
  owner.session = { kind: 'client', key: client.key };
  state.loginsOf(client.key).add(account);
  pushMailbox(state, account, connection.key, 'push');
}

/** A device ends no other login, and starts just before the account's oldest undelivered message. */
function logInDevice(state: ReferenceState, client: RefClient, account: number, extraClients: number): void {
  const comesBack = client.boundTo === account;
  client.account = null;
  bind(state, client, account, extraClients);
  state.loginsOf(client.key).add(account);
  if (comesBack) return;
  const waiting = [...state.stored].filter((id) => state.messages[id - 1]?.account === account);
  client.received = Math.min(state.messages.length + 1, ...waiting) - 1;
  state.conversations?.beginnings.set(client.key, client.received);
}

/** Binds the client to the account, which may evict another of its clients. */
function bind(state: ReferenceState, client: RefClient, account: number, extraClients: number): void {
  if (client.boundTo !== account) {
    for (const { key } of evictClients(
      state,
      (it) => it.boundTo === account,
      state.limits.clientsPerAccount + extraClients,
    )) {
      evictClients(state, (it) => it.boundTo === null && it !== client, state.limits.clientsWithoutAccount);
      rememberAsExpired(state, key);
    }
  }
  client.boundTo = account;
  client.account = account;
}

export function expireClient(state: ReferenceState, client: RefClient): void {
  forgetClient(state, client);
  rememberAsExpired(state, client.key);
}

/** A new client gets the account's binding and the position of an old one of its kind, which expires. */
export function replaceClient(state: ReferenceState, old: RefClient | undefined, by: RefClient): void {
  if (old === undefined || old.boundTo === null || (old.received === null) !== (by.received === null)) return;

  Object.assign(by, { boundTo: old.boundTo, received: old.received });
  if (old.received !== null) state.conversations?.beginnings.set(by.key, old.received);
  expireClient(state, old);
}

function rememberAsExpired(state: ReferenceState, key: string): void {
  state.uses += 1;
  state.clients.set(key, { ...newClient(key), isExpired: true, lastUse: state.uses });
}

export const newClient = (key: string): RefClient => ({
  key,
  isExpired: false,
  received: null,
  floor: 1,
  boundTo: null,
  account: null,
  app: '',
  connection: null,
  lastUse: 0,
  results: new Map(),
  held: new Map(),
});

/**
 * Evicts the longest-idle clients until there is space for one more, and returns them. From version 12 on,
 * those without a login go first.
 */
export function evictClients(
  state: ReferenceState,
  among: (client: RefClient) => boolean,
  limit: number,
): readonly RefClient[] {
  const there = [...state.clients.values()].filter(among);
  const idle = (it: RefClient): number => (it.connection === null ? 0 : 1);
  const loggedIn = (it: RefClient): number =>
    state.conversations?.hasVersion12 && it.account !== null ? 1 : 0;
  there.sort((a, b) => loggedIn(a) - loggedIn(b) || idle(a) - idle(b) || a.lastUse - b.lastUse);
  const tooMany = there.slice(0, Math.max(0, there.length + 1 - limit));
  for (const client of tooMany) forgetClient(state, client);
  return tooMany;
}

function forgetClient(state: ReferenceState, client: RefClient): void {
  if (client.account !== null && client.received === null) endSession(state, client.account);
  for (const number of [...client.held.keys()].sort((a, b) => a - b)) {
    const held = client.held.get(number);
    client.held.delete(number);
    if (held !== undefined) putBack(state, held.account, held.messages);
  }
  leave(state, client.connection, 'forgotten');
  state.clients.delete(client.key);
}

/** Detaches a client from this connection. */
export function leave(state: ReferenceState, at: string | null, as: 'replaced' | 'forgotten'): void {
  const connection = at === null ? undefined : state.connections.get(at);
  if (connection === undefined) return;
  connection.status = as;
  returnToMailboxes(state, connection, (it) => it.by === 'push');
}

export function endConnection(state: ReferenceState, connection: RefConnection): void {
  const client = clientOf(state, connection);
  if (client !== undefined) {
    state.uses += 1;
    client.connection = null;
    client.lastUse = state.uses;
  }
  if (connection.account !== null) endSession(state, connection.account);
  returnToMailboxes(state, connection, () => true);
  state.connections.delete(connection.key);
}
