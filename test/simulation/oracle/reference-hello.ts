/* The reference model's `hello`, with which a client takes a connection. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { forget, pushMailbox } from './reference-mailboxes.ts';
import {
  clientOf,
  connectionAt,
  endSession,
  evictClients,
  leave,
  loginOf,
  newClient,
  replaceClient,
} from './reference-sessions.ts';
import type { RefClient, RefConnection, ReferenceState } from './reference-state.ts';

export function hello(
  state: ReferenceState,
  node: string,
  number: number,
  body: Extract<CommandBody, { kind: 'hello' | 'hello-device' }>,
): ChatResult {
  const { client: key, floor, kind: as } = body;

  // Only a device has `received`. A client cannot change between being a device and not being one.
  const there = state.clients.get(key);
  if (there?.isExpired === false && (there.received === null) === (as === 'hello-device'))
    return { kind: 'refused', why: 'other-kind-of-client', subject: '', limit: 0 };
  const known = state.connections.get(`${node}/${number}`);
  if (known?.status === 'replaced') return { kind: 'replaced' };
  if (known?.status === 'client' && known.client !== key) return { kind: 'conflict' };

  // A plain connection loses its login when it becomes a client's.
  if (clientOf(state, known) === undefined) {
    const login = loginOf(state, known);
    if (login !== null) endSession(state, login, 'itself');
  }
  const connection = connectionAt(state, node, number);

  // An unknown client with a floor above 1 had made requests before, so it must have been forgotten.
  let client = state.clients.get(key);
  if (client === undefined ? floor > 1 : client.isExpired) {
    connection.status = 'expired';
    return { kind: 'expired' };
  }
  if (client === undefined) {
    evictClients(state, (it) => it.boundTo === null, state.limits.clientsWithoutAccount);
    client = { ...newClient(key), received: as === 'hello-device' ? 0 : null };
    state.clients.set(key, client);
    replaceClient(state, state.clients.get(body.replaces ?? ''), client);
  }

  raiseFloor(state, client, floor);
  move(state, client, connection);
  return { kind: 'hello' };
}

function raiseFloor(state: ReferenceState, client: RefClient, floor: number): void {
  if (floor <= client.floor) return;
  client.floor = floor;
  for (const number of client.results.keys()) if (number < floor) client.results.delete(number);
  for (const [number, { account, messages }] of client.held) {
    if (number >= floor) continue;
    client.held.delete(number);
    for (const message of messages) forget(state, account, message);
  }
}

function move(state: ReferenceState, client: RefClient, to: RefConnection): void {
  state.uses += 1;
  client.lastUse = state.uses;
  if (client.connection === to.key) return;
  const from = client.connection;
  client.connection = null;
  leave(state, from, 'replaced');
  to.status = 'client';
  to.client = client.key;
  client.connection = to.key;
  if (client.account !== null && client.received === null) pushMailbox(state, client.account, to.key, 'push');
}
