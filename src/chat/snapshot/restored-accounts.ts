/*
 * Three builders that restore accounts, clients and connections from a snapshot. A snapshot is a stream of
 * items (`snapshot-format.ts`), and a method that is named after a kind of item reads one such item. Some
 * items belong to the one before them, so each builder remembers what it read last. Every record is also
 * added to the state's hash, as a "fact".
 *
 * A "client" has identified itself with `hello`, and has stored results for its recent requests. A "device"
 * is a client that receives all its account's conversations.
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

/**
 * Restores accounts and their mailboxes from a snapshot. Each method reads one kind of item
 * (`snapshot-format.ts`).
 */
export class AccountBuilder {
  readonly #state: ChatState;
  readonly #messages: MessageBuilder;
  /** The account whose mailbox is being filled. */
  #owner: Account | null = null;

  constructor(state: ChatState, messages: MessageBuilder) {
    this.#state = state;
    this.#messages = messages;
  }

  account(reader: ByteReader): void {
    const { accounts, accountByNameKey, nameList, hash } = this.#state;
    const account = Account.read(reader);
    const { index, name } = account;
    const isNew = accounts.get(index) === undefined && !accountByNameKey.has(nameKey(name));
    if (!isNew || index < 1 || index > nameList.length) {
      throw new SnapshotError(`account ${index} cannot be, or is in it twice`);
    }

    accounts.add(index, account);
    accountByNameKey.set(nameKey(name), index);
    nameList.fill(index - 1, name);
    hash.add(Account.fact(account));
  }

  mailbox(reader: ByteReader): void {
    this.#owner = this.#messages.writableAccount(reader.whole());
    if (this.#owner.mailbox.size > 0) throw new SnapshotError('a mailbox is in it twice');
  }

  /** Reads message IDs into the mailbox that was read last. */
  mailboxMessages(reader: ByteReader): void {
    if (this.#owner === null) throw new SnapshotError('a message is kept in no mailbox');
    const { index, mailbox } = this.#owner;

    let last = mailbox.last ?? NO_MESSAGE;
    do {
      const id = message.read(reader);
      // Up to 0.4.1, a snapshot's mailbox could list messages that arrived after the state was frozen.
      if (id > this.#state.messages.length) continue;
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

/**
 * Restores clients and their stored results from a snapshot. Each public method but `finishClient` reads one
 * kind of item.
 */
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

  client(reader: ByteReader): void {
    this.finishClient();

    const { clients, unboundClients, clientUses, hash } = this.#state;
    const client: Client = Client.read(reader);
    const { boundTo } = client;
    const isLoggedIn = client.account !== null;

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
  device(reader: ByteReader, conversations: ConversationBuilder): void {
    const client = this.#client;
    if (client === null || client.receivedUpTo !== null) throw new SnapshotError('a device is no client');
    conversations.device(reader, client);

    // So its login, if it has one, is that of a device, and not the account's session.
    if (this.#pendingLogin === null) return;
    this.#pendingLogin.devices = [...this.#pendingLogin.devices, client.key];
    this.#state.deviceLogins += 1;
    this.#pendingLogin = null;
  }

  result(reader: ByteReader): void {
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
  heldMessages(reader: ByteReader): void {
    if (this.#pendingHeld === null) throw new SnapshotError('a message is held by no result');
    const { messages, owner } = this.#pendingHeld;
    do {
      const id = message.read(reader);
      this.#messages.addReference(id);
      messages.push(id);
      owner.outstanding += 1;
    } while (reader.leftBytes > 0);
  }

  /**
   * Applies `#pendingHeld` and `#pendingLogin`. Call it when an item shows that nothing more can follow for
   * them.
   */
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
  node(node: NodeId): void {
    this.#node = node;
    this.#connection = null;
  }

  connection(reader: ByteReader): void {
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

    const { nodes, hash } = this.#state;
    nodes.get(ref.node)?.connections.add(ref.number, connection);
    hash.add(Connection.fact(connection));
    hash.add(ordinalFact(connection));

    // Mark the connection as dirty, because messages may have arrived for it while its node did not apply
    // entries.
    this.#state.markConnectionDirty(ref);
    this.#connection = connection;
    this.#lastOrdinal = 0;
  }

  /**
   * Reads one message that was sent to the last connection but not acknowledged. `ordinal` is its sequence
   * number there.
   */
  inFlight(reader: ByteReader): void {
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
    this.#state.hash.add(inFlightFact(connection.ref, entry));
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
