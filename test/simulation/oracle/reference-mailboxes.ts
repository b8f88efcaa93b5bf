import type { ReferenceState, RefAccount, RefClient, RefConnection, RefFlight } from './reference-state.ts';

/**
 * Sends all messages in the account's mailbox to a connection. In the model, an undelivered message is in a
 * mailbox, in flight to a connection, or held by a client's reply.
 */
export function pushMailbox(state: ReferenceState, account: number, to: string, by: RefFlight['by']): void {
  const owner = state.accounts.get(account);
  const connection = state.connections.get(to);
  if (owner === undefined || connection === undefined) return;
  const messages = owner.mailbox;
  owner.mailbox = [];
  for (const message of messages) send(state, connection, account, message, by);
}

export function send(
  state: ReferenceState,
  connection: RefConnection,
  account: number,
  message: number,
  by: RefFlight['by'],
): void {
  connection.lastOrdinal += 1;
  connection.flight.push({ ordinal: connection.lastOrdinal, by, message, account });
  const owner = state.accounts.get(account);
  if (owner !== undefined) owner.outstanding += 1;
}

/** Marks the in-flight messages that match `wanted` as delivered. */
export function arrive(
  state: ReferenceState,
  connection: RefConnection,
  wanted: (it: RefFlight) => boolean,
): void {
  const arrived = connection.flight.filter(wanted);
  connection.flight = connection.flight.filter((it) => !wanted(it));
  for (const { account, message } of arrived) forget(state, account, message);
}

/**
 * Returns the in-flight messages that match `wanted` to their mailboxes. An online client is sent them again.
 */
export function returnToMailboxes(
  state: ReferenceState,
  connection: RefConnection,
  wanted: (it: RefFlight) => boolean,
): void {
  const back = connection.flight.filter(wanted);
  connection.flight = connection.flight.filter((it) => !wanted(it));
  for (const account of new Set(back.map((it) => it.account)))
    putBack(
      state,
      account,
      back.filter((it) => it.account === account).map((it) => it.message),
    );
}

/** Returns outstanding messages to the mailbox, and pushes them again if the account's client is online. */
export function putBack(state: ReferenceState, account: number, messages: readonly number[]): void {
  const owner = state.accounts.get(account);
  if (owner === undefined) return;
  owner.outstanding -= messages.length;
  // Messages that a device has received meanwhile count as delivered.
  const received = Math.max(...devicesOf(state, account).map((it) => it.received ?? 0), 0);
  for (const message of messages) if (message <= received) markDelivered(state, message);
  const back = messages.filter((it) => it > received);
  owner.mailbox = [...owner.mailbox, ...back].sort((a, b) => a - b);
  if (owner.session?.kind !== 'client') return;
  const online = state.clients.get(owner.session.key)?.connection ?? null;
  if (online !== null && state.connections.has(online)) pushMailbox(state, account, online, 'push');
}

/** Removes a deleted message from the mailbox, if it is there. */
export function takeBack(state: ReferenceState, account: number, message: number): void {
  const owner = state.accounts.get(account);
  if (owner?.mailbox.includes(message) !== true) return;
  owner.mailbox = owner.mailbox.filter((it) => it !== message);
  markDelivered(state, message);
}

/** Marks an outstanding message as delivered. */
export function forget(state: ReferenceState, account: number, message: number): void {
  const owner = state.accounts.get(account);
  if (owner !== undefined) owner.outstanding -= 1;
  markDelivered(state, message);
}

/** Removes the message from the undelivered ones. */
function markDelivered(state: ReferenceState, message: number): void {
  state.stored.delete(message);
  state.conversations?.received(message);
}

/** Marks all messages for the account as delivered, wherever they are. */
export function emptyFor(state: ReferenceState, account: number): void {
  for (const connection of state.connections.values())
    arrive(state, connection, (it) => it.account === account);
  for (const { held } of state.clients.values())
    for (const [number, it] of held) {
      if (it.account !== account) continue;
      held.delete(number);
      for (const message of it.messages) forget(state, account, message);
    }
  const owner = state.accounts.get(account);
  const kept = owner?.mailbox ?? [];
  if (owner !== undefined) owner.mailbox = [];
  for (const message of kept) markDelivered(state, message);
}

/** Devices that are logged in as the account. */
export const devicesOf = (state: ReferenceState, account: number): readonly RefClient[] =>
  [...state.clients.values()].filter((it) => it.account === account && it.received !== null);

/** Records that a device received everything up to this message, and removes those from the mailbox. */
export function receive(state: ReferenceState, device: RefClient, upTo: number): void {
  const owner = device.account === null ? undefined : state.accounts.get(device.account);
  if (owner === undefined || upTo <= (device.received ?? 0)) return;
  device.received = upTo;
  const received = owner.mailbox.filter((it) => it <= upTo);
  owner.mailbox = owner.mailbox.filter((it) => it > upTo);
  for (const message of received) markDelivered(state, message);
}

/**
 * Sends a new message to the account's connection, or else stores it in the mailbox. Returns whether it was
 * sent.
 */
export function deliver(state: ReferenceState, { index, mailbox, session }: RefAccount, id: number): boolean {
  const at =
    session?.kind === 'connection'
      ? session.at
      : ((session && state.clients.get(session.key)?.connection) ?? null);
  const online = at === null ? undefined : state.connections.get(at);
  if (online === undefined) mailbox.push(id);
  else send(state, online, index, id, 'push');
  return online !== undefined;
}
