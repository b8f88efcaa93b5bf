/*
 * The functions that change accounts, their logins, and their clients. Each keeps the state's hash current by
 * removing a record's old "fact" and adding its new one.
 *
 * A "client" has identified itself with `hello`, and keeps its login across connections. A "device" is a
 * client that receives all its account's conversations; only devices have a position, `receivedUpTo`. An
 * account has any number of device logins, and at most one "session", which is the login of any other
 * connection or client. `because` is the reason that a logged-out user is shown, or null for none. A "dirty"
 * connection may have new output.
 */

import {
  Account,
  Client,
  Connection,
  EXPIRED_FLOOR,
  deviceFact,
  ordinalFact,
  resultFact,
  sameConnection,
  type ConnectionRef,
  type LoggedOutBecause,
  type StoredResult,
} from '../records.ts';
import {
  NO_MESSAGE,
  connectionNumber,
  messageId,
  type AccountIndex,
  type ConversationIndex,
  type ClientKey,
  type MessageId,
  type MessageIdOrNone,
} from '../../ids.ts';
import { leavePairs, setBlocks, setMembership } from './conversations.ts';
import {
  deliverAllOf,
  deliverHeld,
  flushMailbox,
  receiveMailboxUpTo,
  returnAll,
  returnHeld,
  returnPushes,
  returnPushesAndReads,
} from './mailbox.ts';
import { hookRoomKey, inEachRoom } from '../settings-and-hooks.ts';
import type { ChatState } from '../chat-state.ts';
import { currentClient, loginOf, unreceivedBy } from '../presence.ts';
import { appKey, nameKey, type AppPassword } from '../people.ts';
import { setPicture } from '../activity-marks-and-pictures.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { nodeId } from '../../../base/ordered-log.ts';
import type { SignIn } from '../sign-ins.ts';
import { isGuest, reportGuestCounts } from '../guests.ts';
import { revokeKnownInvitations } from '../leavers-invitations.ts';
import { reserveAccountName } from '../reserved-names.ts';

/** Creates the account with the next index. */
export function createAccount(
  state: ChatState,
  { name, passwordHash }: { name: string; passwordHash: string | null },
): void {
  const account = Account.create({ index: state.nextAccount, name, passwordHash });
  state.accounts.add(account.index, account);
  state.accountByNameKey.set(nameKey(name), account.index);
  state.nameList.append(name);
  state.hash.add(Account.fact(account));
}

/**
 * Deletes the account and the records that belong to it. `by` is the requesting connection, which gets no
 * logout notice. The account's messages that are in flight to that connection count as delivered.
 */
export function deleteAccount(
  state: ChatState,
  { account: index, by }: { account: AccountIndex; by: ConnectionRef },
): void {
  deliverAllOf(state, index, by);

  // Log the account out everywhere.
  const isRequesterLoggedIn = loginOf(state, state.connection(by)) === index;
  endSession(state, { account: index, because: isRequesterLoggedIn ? null : 'deleted' });
  const requester = currentClient(state, state.connection(by))?.key;
  for (const device of state.accounts.get(index)?.devices ?? [])
    endDeviceLogin(state, { client: device, because: device === requester ? null : 'deleted' });

  if (state.rules >= VERSION_WITH.revokedLogins)
    restateLogouts(state, { account: index, because: 'deleted' });

  // Release its clients.
  const account = state.accounts.get(index);
  if (account === undefined) return;
  for (const client of account.clients) bindClient(state, client, null);

  // Read the record again, because releasing a client may have replaced it with a copy.
  const current = state.accounts.get(index) ?? account;
  state.hash.remove(Account.fact(current));
  state.accounts.remove(index);
  state.accountByNameKey.delete(nameKey(current.name));
  state.nameList.clear(index - 1);
  state.pendingChanges.deletedAccounts(current.name, state.lastMessage);

  // Blocks and direct conversations are not in `state.tables`, so they need steps of their own.
  setBlocks(state, { account: index, blocks: [] });
  leavePairs(state, index);

  if (state.rules >= VERSION_WITH.forgottenDetails) state.people.forgetNotesAbout(current);
  if (state.userGroupsByAccount.count(index) > 0) state.pendingChanges.userGroups();
  if (isGuest(state, index)) reportGuestCounts(state, index);

  // Both steps read records that the account owns.
  revokeKnownInvitations(state, index);
  reserveAccountName(state, current);

  // The picture goes first, because only `setPicture` tells the nodes to delete its file.
  setPicture(state, { account: index, file: null });
  state.tables.deleteOwnedBy(index);
}

/** Gives a new reason to the account's clients whose login was ended earlier, such as by an expiry. */
export function restateLogouts(
  state: ChatState,
  { account, because }: { account: AccountIndex; because: LoggedOutBecause },
): void {
  for (const key of state.accounts.get(account)?.clients ?? []) {
    if ((state.clients.get(key)?.loggedOutBecause ?? null) === null) continue;

    state.alterClient(key, (it) => void (it.loggedOutBecause = because));
    markDeviceDirty(state, key);
  }
}

/** A placeholder for deletions that no connection requested. */
const NO_CONNECTION = { node: nodeId('-'), number: connectionNumber(0) };

/**
 * Removes a webhook from a room. If that was its first room, the next one takes its place. With its last
 * room, the webhook and the account of its bot are deleted.
 */
export function removeHookBot(
  state: ChatState,
  { bot, room }: { bot: AccountIndex; room: ConversationIndex },
): void {
  const hook = state.hooks.get(bot);
  if (hook === undefined) return;

  // The first of the other rooms becomes the webhook's first room, so it needs no `HookRoom` any more.
  // `inEachRoom` returns a copy of the webhook for each of its rooms, so `first` is the new record.
  const first = inEachRoom(state, hook).find((it) => it.room !== room);
  if (first !== undefined) {
    // Posts that name no room were meant for the old first room, so they must not follow to the next.
    const isFixed = state.rules >= VERSION_WITH.fixedFirstRooms;
    state.hooks.set(isFixed ? { ...first, strictRoom: hook.strictRoom ?? hook.room } : first);
    state.hookRooms.delete(hookRoomKey(first));
    state.hookRooms.delete(hookRoomKey({ account: bot, room }));
    setMembership(state, { room, account: bot, membership: null });
    return;
  }

  // The webhook has no other room. An import may have added its bot to some, where no line reports this.
  for (const index of state.conversations.of(bot).slice()) {
    if (state.conversations.table.get(index)?.kind !== 'room') continue;
    setMembership(state, { room: index, account: bot, membership: null });
    if (index !== room) state.pendingChanges.roomSettings(index);
  }
  deleteAccount(state, { account: bot, by: NO_CONNECTION });

  // The records of sent uploads normally outlive their account. A bot's must not, or a user could fill the
  // memory for a day, with webhooks that post files and are then deleted.
  if (state.rules >= VERSION_WITH.sharesByCreator) state.spentUploads.forget(bot);
}

/**
 * Logs the account in at this connection. If the connection has a client, the client holds the login, and is
 * sent the mailbox. The connection's previous login and the account's previous session must have ended.
 */
export function beginSession(
  state: ChatState,
  { account, at }: { account: AccountIndex; at: ConnectionRef },
): void {
  const client = currentClient(state, state.connection(at));

  if (client === undefined) {
    state.alterConnection(at, (it) => {
      it.account = account;
      it.loggedOutBecause = null;
    });
    state.alterAccount(account, (it) => {
      it.session = { kind: 'connection', at };
    });
    return;
  }

  bindClient(state, client.key, account);
  state.alterClient(client.key, (it) => {
    it.account = account;
    it.loggedOutBecause = null;
  });
  state.alterAccount(account, (it) => {
    it.session = { kind: 'client', client: client.key };
  });

  state.markConnectionDirty(at);
  flushMailbox(state, account, at, 'push');
}

/** Records the name of the app password with which this connection, or its client, logged in. */
export function setApp(state: ChatState, { at, app }: { at: ConnectionRef; app: string }): void {
  const client = currentClient(state, state.connection(at));
  if (client === undefined) state.alterConnection(at, (it) => void (it.app = app));
  else state.alterClient(client.key, (it) => void (it.app = app));
}

/** Records the sign-in from which the login of this connection, or of its client, comes. */
export function setSignIn(
  state: ChatState,
  { at, signIn }: { at: ConnectionRef; signIn: SignIn | null },
): void {
  const client = currentClient(state, state.connection(at));
  if (client === undefined) state.alterConnection(at, (it) => void (it.signIn = signIn));
  else state.alterClient(client.key, (it) => void (it.signIn = signIn));
}

/** Records that this connection has just given the account's password. */
export function setVerified(
  state: ChatState,
  { at, account }: { at: ConnectionRef; account: AccountIndex },
): void {
  state.alterConnection(at, (it) => void (it.verified = { account, atMs: state.atMs }));
}

/**
 * Ends the account's session, which is its one login that is not a device. Undelivered pushed messages return
 * to the mailbox.
 */
export function endSession(
  state: ChatState,
  { account, because }: { account: AccountIndex; because: LoggedOutBecause },
): void {
  const session = state.accounts.get(account)?.session ?? null;
  if (session === null) return;

  // Log out first, so that messages which go back to the mailbox stay there.
  state.alterAccount(account, (it) => {
    it.session = null;
  });

  if (session.kind === 'connection') {
    state.alterConnection(session.at, (it) => {
      it.account = null;
      it.app = '';
      it.signIn = null;
      it.loggedOutBecause = because;
    });

    // A connection that is logged out from elsewhere may be dead, and its reply to `4` lost. Those messages
    // must return now, or the next login reads newer ones first. One that ends its own login is alive, and
    // still gets that reply.
    const mayBeDead = because !== null && state.rules >= VERSION_WITH.returnedReads;
    if (mayBeDead) returnPushesAndReads(state, session.at, account);
    else returnPushes(state, session.at);
    return;
  }

  // A client keeps what its `4` holds. It gets that reply by repeating the request, even after a logout, so
  // it would get the messages twice if they returned.
  state.alterClient(session.client, (it) => {
    it.account = null;
    it.app = '';
    it.signIn = null;
    it.loggedOutBecause = because;
  });

  const at = state.clients.get(session.client)?.connection ?? null;
  if (at === null) return;
  state.markConnectionDirty(at);
  returnPushes(state, at);
}

/** Removes a connection that has ended. Its client stays logged in. */
export function endConnection(state: ChatState, { at }: { at: ConnectionRef }): void {
  const connection = state.connection(at);
  if (connection === undefined) return;

  const client = currentClient(state, connection);
  if (client !== undefined) detachClient(state, client.key);
  if (connection.account !== null) endSession(state, { account: connection.account, because: null });

  returnAll(state, at);
  removeConnection(state, at);
}

/** Marks the client as idle after its connection has ended. */
function detachClient(state: ChatState, key: ClientKey): void {
  state.clientUses += 1;
  state.alterClient(key, (it) => {
    it.connection = null;
    it.lastUse = state.clientUses;
  });
}

function removeConnection(state: ChatState, at: ConnectionRef): void {
  const node = state.nodes.get(at.node);
  const connection = node?.connections.get(at.number);
  if (node === undefined || connection === undefined) return;
  state.removeConnectionFact(Connection.fact(connection));
  state.removeConnectionFact(ordinalFact(connection));
  node.connections.remove(at.number);
  node.dirtyConnections.delete(at.number);
}

/**
 * Binds the client to this account, or to none. A client is bound to the account that it last logged in to,
 * and counts against its limit.
 */
function bindClient(state: ChatState, key: ClientKey, to: AccountIndex | null): void {
  const from = state.clients.get(key)?.boundTo ?? null;
  if (from === to) return;

  unbindFromAccount(state, key, from);
  state.alterClient(key, (it) => {
    it.boundTo = to;
  });

  if (to === null) {
    state.unboundClients.add(key);
    return;
  }

  state.unboundClients.delete(key);
  const account = state.accounts.write(to);
  if (account !== undefined) account.clients = [...account.clients, key];
}

/** Removes the client from the account's list of bound clients. */
function unbindFromAccount(state: ChatState, key: ClientKey, from: AccountIndex | null): void {
  const account = from === null ? undefined : state.accounts.write(from);
  if (account !== undefined) account.clients = account.clients.filter((it) => it !== key);
}

export function createClient(state: ChatState, { client: key }: { client: ClientKey }): void {
  if (state.clients.get(key) !== undefined) return;
  const client = Client.create({ key });
  state.clients.add(key, client);
  state.unboundClients.add(key);
  state.hash.add(Client.fact(client));
}

export function setClientLabel(
  state: ChatState,
  { client, label }: { client: ClientKey; label: string },
): void {
  state.alterClient(client, (it) => void (it.label = label));
}

/**
 * Moves the client, its login and its unacknowledged messages to this connection. This counts as a use of the
 * client: `lastUse` gets the next value of the counter `clientUses`, and the clients with the lowest values
 * are evicted first.
 */
export function moveClient(
  state: ChatState,
  { client: key, to }: { client: ClientKey; to: ConnectionRef },
): void {
  const from = state.clients.get(key)?.connection ?? null;
  state.clientUses += 1;

  if (sameConnection(from, to)) {
    state.alterClient(key, (it) => {
      it.lastUse = state.clientUses;
    });
    return;
  }

  // The account is offline in between, so that messages which come back from the old connection wait for the
  // new one.
  state.alterClient(key, (it) => {
    it.connection = null;
    it.lastUse = state.clientUses;
  });
  if (from !== null) detachConnection(state, from, 'replaced');

  state.alterConnection(to, (it) => {
    it.clientStatus = { kind: 'current', client: key };
    it.loggedOutBecause = null;
  });
  state.alterClient(key, (it) => {
    it.connection = to;
  });

  const client = state.clients.get(key);
  // A device needs no push of the mailbox, because it reads the missed lines from its own position.
  if (client === undefined || client.account === null || client.receivedUpTo !== null) return;
  flushMailbox(state, client.account, to, 'push');
}

/** Removes everything about the client. Its connection stays, and is marked as `forgotten`. */
export function forgetClient(state: ChatState, { client: key }: { client: ClientKey }): void {
  const client = state.clients.get(key);
  if (client === undefined) return;

  const isDevice = client.receivedUpTo !== null;
  if (client.account !== null && !isDevice) endSession(state, { account: client.account, because: null });
  for (const number of [...client.held.keys()].sort((a, b) => a - b)) returnHeld(state, key, number);
  // The device is logged out last, so that the messages which it has received do not return to the mailbox.
  if (isDevice) forgetDevice(state, key);

  // Read the record again, because the steps above may have replaced it with a copy.
  const current = state.clients.get(key) ?? client;
  if (current.connection !== null) detachConnection(state, current.connection, 'forgotten');
  for (const [number, storedResult] of current.results)
    state.hash.remove(resultFact(key, number, storedResult));

  state.hash.remove(Client.fact(current));
  unbindFromAccount(state, key, current.boundTo);
  state.unboundClients.delete(key);
  state.clients.remove(key);
}

/**
 * Forgets the client, but leaves a tombstone: an empty record whose `floor`, the lowest request number that
 * may still be executed, is above all numbers. Its connection stays. This counts as a use, so that the newest
 * tombstone is evicted last.
 */
export function expireClient(state: ChatState, { client }: { client: ClientKey }): void {
  forgetClient(state, { client });
  createClient(state, { client });
  state.clientUses += 1;
  state.alterClient(client, (it) => {
    it.floor = EXPIRED_FLOOR;
    it.lastUse = state.clientUses;
  });
}

/** Expires a client. The new client `by` gets its binding to an account, and a device's position. */
export function replaceClient(state: ChatState, { client, by }: { client: ClientKey; by: ClientKey }): void {
  const { boundTo = null, receivedUpTo = null } = state.clients.get(client) ?? {};
  expireClient(state, { client });
  bindClient(state, by, boundTo);
  setReceived(state, by, receivedUpTo);
}

/**
 * Raises the lowest request number whose reply the client may still lack. Results below it are dropped, and
 * their messages count as delivered.
 */
export function raiseFloor(
  state: ChatState,
  { client: key, floor }: { client: ClientKey; floor: number },
): void {
  const oldFloor = state.clients.get(key)?.floor;
  if (oldFloor === undefined || floor <= oldFloor) return;

  state.alterClient(key, (it) => {
    it.floor = floor;
  });

  const client = state.clients.write(key);
  if (client === undefined) return;
  for (const [number, storedResult] of client.results) {
    if (number >= floor) continue;
    client.results.delete(number);
    state.hash.remove(resultFact(key, number, storedResult));
  }

  for (const number of client.held.keys()) {
    if (number < floor) deliverHeld(state, key, number);
  }
}

/** Stores the result of a client's numbered request, so that a retry gets the same reply. */
export function storeResult(
  state: ChatState,
  { client: key, number, result }: { client: ClientKey; number: number; result: StoredResult },
): void {
  const client = state.clients.write(key);
  if (client === undefined) return;
  client.results.set(number, result);
  state.hash.add(resultFact(key, number, result));
}

/** Marks the connection as belonging to an unknown client. */
export function markExpired(state: ChatState, { at }: { at: ConnectionRef }): void {
  state.alterConnection(at, (it) => {
    it.clientStatus = { kind: 'expired' };
  });
}

/**
 * Marks a connection as having lost its client, and returns its undelivered pushed messages to the mailbox.
 */
function detachConnection(state: ChatState, at: ConnectionRef, status: 'replaced' | 'forgotten'): void {
  state.alterConnection(at, (it) => {
    it.clientStatus = { kind: status };
  });
  returnPushes(state, at);
}

/**
 * Turns a client into a device by giving it a position, which is the ID up to which it has received all of
 * its account's lines.
 */
export function makeDevice(state: ChatState, { client }: { client: ClientKey }): void {
  setReceived(state, client, messageId(NO_MESSAGE));
}

/**
 * Logs a device in, without ending any other login. The device starts before the account's oldest unreceived
 * message, or resumes from its position if it was last logged in to the same account.
 * @param after an earlier position for a new device to start from. An IRC client becomes a new device at each
 *   login, and passes the position of its previous one.
 */
export function beginDeviceLogin(
  state: ChatState,
  {
    client,
    account: index,
    after = NO_MESSAGE,
  }: { client: ClientKey; account: AccountIndex; after?: MessageIdOrNone },
): void {
  const isReturning = state.clients.get(client)?.boundTo === index;
  bindClient(state, client, index);
  state.alterClient(client, (it) => {
    it.account = index;
    it.loggedOutBecause = null;
  });

  const account = state.accounts.write(index);
  if (account === undefined) return;
  state.presence.markDirty(index);
  account.devices = [...account.devices, client];
  state.deviceLogins += 1;

  if (!isReturning) {
    // Start at `after` if it is given, but never past a message that is still unreceived.
    const [oldest = state.nextMessage] = unreceivedBy(state, index);
    const beforeOldest = messageId(oldest - 1);
    setReceived(
      state,
      client,
      after === NO_MESSAGE ? beforeOldest : messageId(Math.min(after, beforeOldest)),
    );
  }

  markDeviceDirty(state, client);
}

export function endDeviceLogin(
  state: ChatState,
  { client, because }: { client: ClientKey; because: LoggedOutBecause },
): void {
  const index = state.clients.get(client)?.account ?? null;
  const account = index === null ? undefined : state.accounts.write(index);
  if (account === undefined) return;

  account.devices = account.devices.filter((it) => it !== client);
  state.deviceLogins -= 1;

  state.alterClient(client, (it) => {
    it.account = null;
    it.app = '';
    it.signIn = null;
    it.loggedOutBecause = because;
  });
  markDeviceDirty(state, client);
}

/** Advances a device's position, which never goes back. The received messages also leave the mailbox. */
export function receive(
  state: ChatState,
  { client: key, upTo }: { client: ClientKey; upTo: MessageId },
): void {
  const client = state.clients.get(key);
  const account = client?.account ?? null;
  if (account === null || upTo <= (client?.receivedUpTo ?? NO_MESSAGE)) return;
  setReceived(state, key, upTo);
  receiveMailboxUpTo(state, account, upTo);
}

/** Logs the device out, and drops its position. */
function forgetDevice(state: ChatState, key: ClientKey): void {
  endDeviceLogin(state, { client: key, because: null });
  setReceived(state, key, null);
}

function setReceived(state: ChatState, key: ClientKey, upTo: MessageId | null): void {
  const client = state.clients.write(key);
  if (client === undefined) return;
  if (client.receivedUpTo !== null) state.hash.remove(deviceFact(key, client.receivedUpTo));
  client.receivedUpTo = upTo;
  if (upTo !== null) state.hash.add(deviceFact(key, upTo));
}

function markDeviceDirty(state: ChatState, key: ClientKey): void {
  const at = state.clients.get(key)?.connection ?? null;
  if (at !== null) state.markConnectionDirty(at);
}

/** Deletes all push subscriptions of the account. */
export function dropSubscriptions(
  { subscriptions, subscriptionsOf }: ChatState,
  { account }: { account: AccountIndex },
): void {
  for (const { address } of subscriptionsOf.of(account)) subscriptions.delete(address);
}

/**
 * Adds an app password. Raising the credential version makes earlier password checks run again, so that a
 * lagging node refuses no valid login.
 */
export function addAppPassword(state: ChatState, { app }: { app: AppPassword }): void {
  state.apps.set(app);
  state.alterAccount(app.account, (it) => void (it.credentialVersion += 1));
}

/** Revokes all app passwords of the account. */
export function dropAppPasswords({ apps, appsOf }: ChatState, { account }: { account: AccountIndex }): void {
  for (const app of appsOf.of(account)) apps.delete(appKey(app));
}
