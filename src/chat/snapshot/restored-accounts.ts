/*
 * Three builders that restore accounts, clients and connections from a snapshot. A snapshot is a stream of
 * items, and each `read…` method reads one. An indented item below belongs to the one above it, so each
 * builder remembers what it read last.
 *
 *     account
 *     mailbox         an account's undelivered messages
 *       messages
 *     client          a program that has identified itself with `hello`
 *       device        marks a client that receives all its account's conversations
 *       result        the stored result of a recent request
 *         messages    those that the request took out of a mailbox
 *     node
 *       connection
 *         in flight   a message that was sent, and is not yet acknowledged
 *
 * The builders also collect what is checked at the end of the restore:
 * - Each record's "fact" is added to the state's hash, which must match the hash in the snapshot.
 * - `addReference` notes where an undelivered message waits. Each must wait in exactly one place.
 *
 * An account's `outstanding` counts its unacknowledged messages outside its mailbox. It is counted anew here.
 */

import { message } from '../schema/field.ts';
import type { ByteReader } from '../bytes/byte-reader.ts';
import type { ChatState } from '../state/chat-state.ts';
import {
  Account,
  Client,
  Connection,
  heldFact,
  inFlightFact,
  mailboxFact,
  ordinalFact,
  resultFact,
  type ConnectionRef,
  type Session,
} from '../state/records.ts';
import { nameKey } from '../state/people.ts';
import type { ConversationBuilder, MessageBuilder } from './restored-conversations.ts';
import { SnapshotError } from './snapshot-format.ts';
import { chatResult, type ChatResult } from '../state/result.ts';
import { NO_MESSAGE, type ClientKey, type ConnectionNumber, type MessageId, type NodeId } from '../ids.ts';
import { inFlightEntry } from '../state/containers/message-lists.ts';

/** Restores accounts and their mailboxes. */
export class AccountBuilder {
  readonly #state: ChatState;
  readonly #messages: MessageBuilder;
  /** The account whose mailbox is being filled. */
  #owner: Account | null = null;

  constructor(state: ChatState, messages: MessageBuilder) {
    this.#state = state;
    this.#messages = messages;
  }

  readAccount(reader: ByteReader): void {
    const { accounts, accountByNameKey, nameList, hash } = this.#state;
    const account = Account.read(reader);
    const { index, name } = account;

    // `nameList` already has a slot for each account that was ever created. Indexes begin at 1.
    const isNew = accounts.get(index) === undefined && !accountByNameKey.has(nameKey(name));
    const hasSlot = index >= 1 && index <= nameList.length;
    if (!isNew || !hasSlot) {
      throw new SnapshotError(`account ${index} cannot be, or is in it twice`);
    }

    accounts.add(index, account);
    accountByNameKey.set(nameKey(name), index);
    nameList.fill(index - 1, name);
    hash.add(Account.fact(account));
  }

  readMailbox(reader: ByteReader): void {
    this.#owner = this.#messages.writableAccount(reader.whole());
    if (this.#owner.mailbox.size > 0) throw new SnapshotError('a mailbox is in it twice');
  }

  /** Reads message IDs into the mailbox that was read last. */
  readMailboxMessages(reader: ByteReader): void {
    if (this.#owner === null) throw new SnapshotError('a message is kept in no mailbox');
    const { index, mailbox } = this.#owner;

    let last = mailbox.last ?? NO_MESSAGE;
    do {
      const id = message.read(reader);

      // Up to 0.4.1, a mailbox could list messages that arrived while the snapshot was being written. They
      // are skipped, because the log entries after the snapshot add them again.
      const isAfterSnapshot = id > this.#state.messages.length;
      if (isAfterSnapshot) continue;

      this.#messages.addReference(id);
      if (id <= last) throw new SnapshotError(`a mailbox is out of order at message ${id}`);
      mailbox.add(id);
      last = id;
      this.#state.hash.add(mailboxFact(index, id));
    } while (reader.leftBytes > 0);
  }
}

/**
 * The messages that a stored result has taken out of a mailbox and holds until the client acknowledges it.
 * They can span several items.
 */
interface PendingHeld {
  readonly client: Client;
  readonly number: number;
  readonly owner: Account;
  readonly messages: MessageId[];
}

/** Restores clients and their stored results. */
export class ClientBuilder {
  readonly #state: ChatState;
  readonly #messages: MessageBuilder;
  #client: Client | null = null;
  /**
   * The account that the last client is logged in as, until that login is applied. If a `device` item
   * follows, the client becomes one of the account's devices. Otherwise `finishClient` makes it the account's
   * "session", which is its one login that is not a device.
   */
  #pendingLogin: Account | null = null;
  /** The messages of the result that was read last, until all of its items have been read. */
  #pendingHeld: PendingHeld | null = null;

  constructor(state: ChatState, messages: MessageBuilder) {
    this.#state = state;
    this.#messages = messages;
  }

  readClient(reader: ByteReader): void {
    this.finishClient();

    const { clients, unboundClients, clientUses, hash } = this.#state;
    const client: Client = Client.read(reader);
    const { boundTo } = client;
    const isLoggedIn = client.account !== null;

    // `clientUses` counts the uses of all clients, and `lastUse` is its value at the last use of this one.
    if (clients.get(client.key) !== undefined || client.lastUse > clientUses) {
      throw new SnapshotError('a client cannot be, or is in it twice');
    }

    clients.add(client.key, client);
    this.#client = client;

    // A client is "bound" to the account that it last logged in to. The item only says whether it is logged
    // in, because that can be no other account.
    if (boundTo === null) {
      if (isLoggedIn) throw new SnapshotError('a client is logged in as nobody');
      unboundClients.add(client.key);
    } else {
      const account = this.#messages.writableAccount(boundTo);
      account.clients = [...account.clients, client.key];
      if (isLoggedIn) {
        client.account = account.index;
        this.#pendingLogin = account;
      }
    }

    hash.add(Client.fact(client));
  }

  /** Reads the item that marks the last client as a device. */
  readDevice(reader: ByteReader, conversations: ConversationBuilder): void {
    const client = this.#client;
    if (client === null || client.receivedUpTo !== null) throw new SnapshotError('a device is no client');
    conversations.readDevice(reader, client);

    // The client's login, if it has one, is now known to be that of a device.
    if (this.#pendingLogin === null) return;
    this.#pendingLogin.devices = [...this.#pendingLogin.devices, client.key];
    this.#state.deviceLogins += 1;
    this.#pendingLogin = null;
  }

  readResult(reader: ByteReader): void {
    this.finishClient();
    const client = this.#client;
    if (client === null) throw new SnapshotError('a result is of no client');

    const number = reader.whole();
    const fingerprint = reader.digest();
    const account = reader.whole();
    const stored = { fingerprint, result: this.#internNames(chatResult.read(reader)) };

    if (client.results.has(number)) throw new SnapshotError(`a result for number ${number} is in it twice`);
    client.results.set(number, stored);
    this.#state.hash.add(resultFact(client.key, number, stored));

    // `account` owns the mailbox whose messages the result holds, or is 0 if it holds none. Their IDs follow
    // in `held` items.
    if (account !== 0)
      this.#pendingHeld = { client, number, owner: this.#messages.writableAccount(account), messages: [] };
  }

  /** Reads IDs of the mailbox messages that the last result holds. */
  readHeldMessages(reader: ByteReader): void {
    if (this.#pendingHeld === null) throw new SnapshotError('a message is held by no result');
    const { messages, owner } = this.#pendingHeld;
    do {
      const id = message.read(reader);
      this.#messages.addReference(id);
      messages.push(id);
      owner.outstanding += 1;
    } while (reader.leftBytes > 0);
  }

  /** Completes the last result and the last login. Call it once no further item can belong to them. */
  finishClient(): void {
    this.#finishResult();
    if (this.#pendingLogin === null || this.#client === null) return;
    logIn(this.#state, this.#pendingLogin, { kind: 'client', client: this.#client.key });
    this.#pendingLogin = null;
  }

  #finishResult(): void {
    if (this.#pendingHeld === null) return;
    const { client, number, owner, messages } = this.#pendingHeld;
    this.#pendingHeld = null;
    const held = { account: owner.index, messages };
    client.held.set(number, held);
    this.#state.hash.add(heldFact(client.key, number, held));
  }

  /** Makes a result share its names with the accounts, to save memory. */
  #internNames(result: ChatResult): ChatResult {
    if (result.kind !== 'sent') return result;
    const { sender, recipient } = result;
    return {
      ...result,
      sender: this.#messages.internName(sender),
      recipient: this.#messages.internName(recipient),
    };
  }
}

/** Restores connections and their in-flight messages from the items of a snapshot. */
export class ConnectionBuilder {
  readonly #state: ChatState;
  readonly #messages: MessageBuilder;
  /** The node and the connection that were read last, and the ordinal of that connection's last message. */
  #node: NodeId | null = null;
  #connection: Connection | null = null;
  #lastOrdinal = 0;

  constructor(state: ChatState, messages: MessageBuilder) {
    this.#state = state;
    this.#messages = messages;
  }

  /** Sets the node to which the following connections belong. */
  beginNode(node: NodeId): void {
    this.#node = node;
    this.#connection = null;
  }

  readConnection(reader: ByteReader): void {
    // The item has only the connection's number. Its node is the one that was read last.
    const connection: Connection = Connection.read(reader);
    const ref = this.#newRef(connection.ref.number);
    connection.ref = ref;

    if (connection.clientStatus.kind === 'current') this.#linkClient(connection.clientStatus.client, ref);
    if (connection.account !== null)
      logIn(this.#state, this.#messages.writableAccount(connection.account), {
        kind: 'connection',
        at: ref,
      });

    this.#state.nodes.get(ref.node)?.connections.add(ref.number, connection);
    this.#state.addConnectionFact(Connection.fact(connection));
    this.#state.addConnectionFact(ordinalFact(connection));

    // The snapshot may have new messages for the connection. Marking it makes its node look for them.
    this.#state.markConnectionDirty(ref);
    this.#connection = connection;
    this.#lastOrdinal = 0;
  }

  /**
   * Reads one message that was sent to the last connection but not acknowledged. `ordinal` is its sequence
   * number there.
   */
  readInFlight(reader: ByteReader): void {
    const connection = this.#connection;
    if (connection === null) throw new SnapshotError('a message is in flight to no connection');

    const entry = inFlightEntry.read(reader);
    const { ordinal } = entry;
    const owner = this.#messages.writableAccount(entry.account);
    if (ordinal <= this.#lastOrdinal || ordinal > connection.lastOrdinal) {
      throw new SnapshotError(`what is in flight to a connection is out of order at ${ordinal}`);
    }

    this.#lastOrdinal = ordinal;

    this.#messages.addReference(entry.message);
    connection.inFlight.add(entry);
    owner.outstanding += 1;
    this.#state.addConnectionFact(inFlightFact(connection.ref, entry));
  }

  #newRef(number: ConnectionNumber): ConnectionRef {
    const node = this.#node;
    if (node === null) throw new SnapshotError('a connection is of no node');
    const ref: ConnectionRef = { node, number };
    if (this.#state.connection(ref) !== undefined) {
      throw new SnapshotError(`connection ${number} of ${node} is in it twice`);
    }
    return ref;
  }

  /** Links the client back to the connection that names it. */
  #linkClient(key: ClientKey, ref: ConnectionRef): void {
    const client = this.#state.clients.get(key);
    if (client === undefined || client.connection !== null) {
      throw new SnapshotError('a connection is of a client that is not in it, or has another one');
    }
    this.#state.alterClient(key, (it) => {
      it.connection = ref;
    });
  }
}

/** Sets the account's session. Throws if the snapshot logs it in at more than one client or connection. */
function logIn(state: ChatState, account: Account, session: Session): void {
  if (account.session !== null) throw new SnapshotError(`account ${account.index} is logged in twice`);
  state.alterAccount(account.index, (it) => {
    it.session = session;
  });
}
