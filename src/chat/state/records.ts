/*
 * Declares the stored accounts, connections, clients and limits, and then the remaining parts of the state's
 * hash. A "client" is a program that has identified itself with `hello`, and a "device" is a client that
 * receives all its account's conversations. Rooms are in `conversation.ts`, people in `people.ts`, and single
 * values in `ConversationScalars` and `PeopleScalars`.
 *
 * A `record` declares a stored thing once. Its type and its copies follow from its fields, and so do two
 * encodings: its "item" in a snapshot, and its "fact" in the hash by which replicas compare their states.
 * The options `item` and `fact` are the type's codes in these two, and `bytes` estimates its memory use.
 *
 *     a plain field               is in both the item and the fact
 *     initially(value, field)     the same, and has this value in a new record
 *     notInHash(value, field)     is only in the item
 *     notInItem(value, hash)      is only in the fact
 *     derived(create, copy)       is in neither, because it is computed, or has items and facts of its own
 *
 * Records refer to each other by key, never by reference, because a record may be copied when it is changed.
 *
 * Only the rules of a new version may store something new (`chat/version-table.ts`).
 *
 * To add a field, append it as `addedWithDefault(unset, field)`. While it is unset, it is in neither
 * snapshots nor the hash, so older data stays valid. Set it only in `changes/`, through `alterAccount` and
 * the like, which update the hash.
 *
 * To add a kind of thing:
 * 1. Declare a `record` in a file of this folder. Its codes follow the highest ones in
 *    test/reference/stored-layouts.md, which `npm run reference` then updates.
 * 2. Give it a table in `ChatState`, which maintains the hash and the snapshot:
 *      - one record for each account: `tables.ownedByAccount(Picture)`
 *      - several for each account: `tables.of(AppPassword, appKey)`, and `indexedByOwner` on that table
 *      - of no account: `tables.of(Setting, (it) => it.name)`
 *    The first two are deleted with their account, and checked for it when a snapshot is loaded. `indexedBy`
 *    adds other keys.
 * 3. Write the functions that set and delete it, and list them in `CHANGES` (`changes/change.ts`). The rule
 *    that stores it checks `refuseIfFull`, and a limit for each account.
 * 4. If it needs a conversation or a message, delete it where that ends (`changes/`), and check it in
 *    `RECORD_CHECKS` (`snapshot/snapshot-restore.ts`).
 * 5. If it is about a user, add it to their export (`transport/http/admin/person-export.ts`).
 * 6. `test/chat/all-commands.ci.test.ts` checks its hash, its snapshot and its deletion, once the random
 *    commands store it. List a record of no account in `GLOBAL_RECORD_KINDS` there. Add a personal value
 *    to `test/chat/personal-values.ts`, and a fixed bound to `test/chat/bounds`.
 *
 * Released codes, the order of fields, and the words of a `word` never change.
 */
import {
  account,
  client,
  connectionNumber,
  flag,
  list,
  message,
  node,
  optional,
  orNone,
  text,
  whole,
  wordOrNone,
  type Field,
  type ValueOf,
} from '../schema/field.ts';
import { group, addedWithDefault, oneOf } from '../schema/group.ts';
import {
  derived,
  claimCode,
  factOf,
  notInHash,
  initially,
  record,
  notInItem,
  type MutableRecord,
} from '../schema/record.ts';
import { nodeId } from '../../base/ordered-log.ts';
import {
  accountIndex,
  type AccountIndex,
  type ClientKey,
  type ConnectionNumber,
  type MessageId,
} from '../ids.ts';
import { IdList, InFlightQueue, type InFlightEntry } from './containers/message-lists.ts';
import { RecordTable } from './containers/copy-on-write.ts';
import { chatResult, type ChatResult } from './result.ts';
import { FactDigest, type Fact } from '../schema/state-hash.ts';
import type { BytesInPlace } from '../bytes/byte-writer.ts';
import { storedLabel, storedSignIn, storedVerification } from './sign-ins.ts';

/** Tells a `RecordTable` whether a snapshot may still read the record, so that a change needs a copy. */
export const version = derived(() => 0);

/**
 * Why a login was ended. `lapsed` means that the single sign-on expired, `signed-out` is `sign-out`, and
 * `too-old` is `loginDays`. `revoked` is a ban or `users logout`, and `operator` any other operator command.
 */
const loggedOutBecause = wordOrNone(
  'elsewhere',
  'deleted',
  'password',
  'operator',
  'lapsed',
  'signed-out',
  'too-old',
  'second-factor',
  'revoked',
);
export type LoggedOutBecause = ValueOf<typeof loggedOutBecause>;

const connectionRef = group('connectionRef', { node, number: connectionNumber });
/**
 * Identifies a connection of its node's current incarnation (run of its process). The state holds none of
 * earlier incarnations.
 */
export type ConnectionRef = ValueOf<typeof connectionRef>;

/**
 * Where an account is logged in, apart from its devices. A client keeps its login while it has no connection.
 */
export type Session =
  | { readonly kind: 'connection'; readonly at: ConnectionRef }
  | { readonly kind: 'client'; readonly client: ClientKey };

/** This and `hashSession` first hash a tag: 0 for none, 1 for a client, 2 for a connection. */
const hashConnection = (digest: FactDigest, at: ConnectionRef | null): void => {
  if (at === null) digest.whole(0);
  else connectionRef.hash(digest.whole(2), at);
};

const hashSession = (digest: FactDigest, it: Session | null): void => {
  if (it?.kind === 'client') digest.whole(1).text(it.client);
  else hashConnection(digest, it?.at ?? null);
};

/** Shared by all accounts without clients, which are most. */
const NO_CLIENTS: readonly ClientKey[] = [];

/** An account. The fields that `MutableRecord` names cannot be reassigned. */
export type Account = MutableRecord<typeof Account, 'index' | 'name' | 'mailbox'>;
export const Account = record(
  'account',
  { item: 2, fact: 1, bytes: 500 },
  {
    version,
    index: account,
    name: text,
    /** null: the account has no password. */
    passwordHash: optional(text),
    /** Increases with each new password, so that a check of an older password can be detected. */
    credentialVersion: initially(1, whole),
    mailbox: derived(
      () => new IdList(),
      (it) => it.copy(),
    ),
    /** How many of its messages are in flight to connections or held by clients' results. */
    outstanding: derived(() => 0),
    /** Not written with the account. In a snapshot, each client and connection records its own login. */
    session: notInItem<Session | null>(null, hashSession),
    /** The clients that last logged in to this account (see `boundTo`), in no particular order. */
    clients: derived(() => NO_CLIENTS),
    /** Devices among these clients that are logged in as this account. */
    devices: derived(() => NO_CLIENTS),
  },
);

/** A connection's relation to the client that it named in `hello` (docs/reference/protocol.md, part 2). */
export type ConnectionStatus = ValueOf<typeof clientStatus>;
const clientStatus = oneOf('clientStatus', {
  none: {},
  current: { client },
  /** Its client has moved to another connection. */
  replaced: {},
  /** Its client was evicted to stay within a limit of clients. */
  forgotten: {},
  /** It sent `hello` for a client that the cluster does not know. */
  expired: {},
});

/**
 * A `connectionRef` that is stored without its node, because a snapshot names the node once, before all of
 * its connections.
 */
const refWithoutNode: Field<ConnectionRef> = {
  ...connectionRef,
  layout: connectionNumber.layout,
  write: (writer, { number }) => connectionNumber.write(writer, number),
  read: (reader) => ({ node: nodeId(''), number: connectionNumber.read(reader) }),
};

export type Connection = MutableRecord<typeof Connection, 'inFlight'>;
export const Connection = record(
  'connection',
  { item: 9, fact: 6, bytes: 400 },
  {
    version,
    ref: refWithoutNode,
    clientStatus: initially<ConnectionStatus>({ kind: 'none' }, clientStatus),
    /**
     * The account that the connection itself is logged in as. Null for a client's connection, because the
     * client holds the login.
     */
    account: initially(null, orNone(account)),
    loggedOutBecause: initially(null, loggedOutBecause),
    /** The sequence number of the last message that was put in flight on this connection. */
    lastOrdinal: notInHash(0, whole),
    inFlight: derived(
      () => new InFlightQueue(),
      (it) => it.copy(),
    ),
    /** The app password that it logged in with; empty: none. */
    app: addedWithDefault('', text),
    signIn: storedSignIn,
    verified: storedVerification,
  },
  // The order in which the fields are hashed.
  ['ref', 'account', 'loggedOutBecause', 'clientStatus', 'app', 'signIn', 'verified'],
);

/**
 * The stored result of a numbered request, so that a retry gets the same reply. The result of reading a
 * mailbox (`collected`) is stored without its messages, which are in the client's `held`.
 */
export interface StoredResult {
  /** Identifies the request's content, to detect that its number is reused for another command. */
  readonly fingerprint: string;
  readonly result: ChatResult;
}

const held = group('held', { account, messages: list(message) });
/**
 * The mailbox messages that a numbered request returned. They count as delivered once the client has
 * confirmed that the reply arrived, by raising its `floor` above that number.
 */
export type HeldMessages = ValueOf<typeof held>;

/**
 * The floor of an expired client. All request numbers are below it, so the client is never mistaken for a new
 * one.
 */
export const EXPIRED_FLOOR = Number.MAX_SAFE_INTEGER;

/**
 * The codec of the account that a client is logged in as. That can only be the account in the client's field
 * `boundTo`, so a snapshot stores just a flag. `read` returns account 0 as a placeholder, which the restore
 * replaces.
 */
const login: Field<AccountIndex | null> = {
  ...orNone(account),
  layout: flag.layout,
  write: (writer, value) => flag.write(writer, value !== null),
  read: (reader) => (flag.read(reader) ? accountIndex(0) : null),
};

/**
 * A program that identified itself with `hello`. It keeps its login across connections, and numbers its
 * requests so that retries are safe.
 */
export type Client = MutableRecord<typeof Client, 'key' | 'results' | 'held'>;
export const Client = record(
  'client',
  { item: 5, fact: 8, bytes: 700 },
  {
    version,
    key: client,
    /**
     * The lowest request number whose reply the client may still lack. No request with a lower number is ever
     * executed.
     */
    floor: initially(1, whole),
    /** The account that it last logged in to. The client counts against that account's limit of clients. */
    boundTo: initially(null, orNone(account)),
    /** The account that it is logged in as: `boundTo` or null. */
    account: initially(null, login),
    loggedOutBecause: initially(null, loggedOutBecause),
    /** Not written with the client. In a snapshot, each connection records its client. */
    connection: notInItem<ConnectionRef | null>(null, hashConnection),
    /**
     * When the client was last used, on a logical clock that counts hellos and ended connections. Unique
     * among clients.
     */
    lastUse: initially(0, whole),
    /**
     * The ID up to which a device has received all of its account's lines; null: the client is not a device.
     */
    receivedUpTo: derived<MessageId | null>(() => null),
    /** The stored results of its requests, by request number. */
    results: derived(
      () => new Map<number, StoredResult>(),
      (it) => new Map(it),
    ),
    /** The mailbox messages that those results hold, by request number. */
    held: derived(
      () => new Map<number, HeldMessages>(),
      (it) => new Map(it),
    ),
    /** The app password that it logged in with; empty: none. */
    app: addedWithDefault('', text),
    signIn: storedSignIn,
    label: storedLabel,
  },
  // The order in which the fields are hashed.
  [
    'key',
    'floor',
    'lastUse',
    'boundTo',
    'account',
    'loggedOutBecause',
    'connection',
    'app',
    'signIn',
    'label',
  ],
);

/** A node's part of the state. */
export interface NodeRecord {
  readonly incarnation: number;
  readonly connections: RecordTable<ConnectionNumber, Connection>;
  /** The open connections whose view may have changed. A hint for the node itself, not part of the state. */
  readonly dirtyConnections: Set<ConnectionNumber>;
}

export const newNodeRecord = (incarnation: number): NodeRecord => ({
  incarnation,
  connections: new RecordTable(Connection.copy),
  dirtyConnections: new Set(),
});

export const sameConnection = (a: ConnectionRef | null, b: ConnectionRef): boolean =>
  a !== null && a.number === b.number && a.node === b.node;

/**
 * The limits that `apply` uses. They are part of the state. They come from the configuration when the cluster
 * is created, and are then the same on every replica.
 */
export type ChatLimits = ValueOf<typeof limits>;
export const limits = group('limits', {
  /** The maximum number of undelivered messages for one account, in its mailbox or in flight. */
  mailboxMessages: whole,
  /** Stored messages in total. */
  storedMessages: whole,
  accounts: whole,
  /** Clients (programs that sent `hello`) per account. Above this, the oldest idle one is evicted. */
  clientsPerAccount: whole,
  /** Clients that have never logged in, in total. Above this, the oldest idle one is evicted. */
  clientsWithoutAccount: whole,
  /**
   * Request numbers at or above its floor that one client may have outstanding. The protocol specifies 1,024.
   */
  outstandingPerClient: whole,
  /**
   * Bytes that the whole state may take in memory, as estimated by `ChatState.bytes`. Nothing new is stored
   * above it.
   */
  stateBytes: whole,
});

/*
 * A fact is one unit of the state's hash, which is the sum of the hashes of all facts. Everything that can
 * affect a later command is either a fact below or the fact of a `record`. Derived values, such as counts and
 * indexes, are not facts.
 *
 * In a declaration, `fact` is the fact's code. `bytes` is the memory that it takes besides the characters of
 * its texts: its objects, and its entries in tables and indexes. It was measured on states of a million
 * messages, and rounded up. A message costs the same wherever it is, so that moving it never makes the state
 * larger.
 */

const MESSAGE = { fact: 2, bytes: 100 };
claimCode('fact', MESSAGE.fact, 'message');

const scratch = new FactDigest();

/**
 * The fact that a message is stored, whether it is in a mailbox, in flight or held. `bytes` is the output of
 * `encodeMessage`.
 */
export const messageFact = (id: MessageId, bytes: Uint8Array): FactDigest =>
  scratch.begin(MESSAGE.fact, MESSAGE.bytes).whole(id).raw(bytes);

/**
 * Computes `messageFact` while the message is being written to the buffer `to`, so that one pass both hashes
 * and copies it. The message begins at the offset `start`, and its first `head` bytes are there already.
 * `rest` is copied after them.
 */
export const messageFactCopied = (
  id: MessageId,
  to: DataView,
  start: number,
  head: number,
  rest: BytesInPlace,
): FactDigest => scratch.begin(MESSAGE.fact, MESSAGE.bytes).whole(id).copyAndHash(to, start, head, rest);

/** The `bytes` of a message's fact. */
export const messageFactBytes = (length: number): number => MESSAGE.bytes + length;

/** The fact that a message is in an account's mailbox. */
export const mailboxFact = factOf('kept', { fact: 3, bytes: 0 }, account, message);

/** The fact that a message is in flight to a connection. */
export const inFlightFact = (to: ConnectionRef, it: InFlightEntry): Fact =>
  (it.by === 'push' ? pushedFact : collectedFact)(to.node, to.number, it.ordinal, it.message, it.account);

const inFlightFields = [node, connectionNumber, whole, message, account] as const;
const pushedFact = factOf('pushed', { fact: 4, bytes: 0 }, ...inFlightFields);
const collectedFact = factOf('collected', { fact: 5, bytes: 0 }, ...inFlightFields);

/**
 * The fact of a connection's last ordinal. It is separate from the connection's own fact because it changes
 * with every push.
 */
export const ordinalFact = ({ ref, lastOrdinal }: Readonly<Connection>): Fact =>
  hashOrdinal(ref.node, ref.number, lastOrdinal);

const hashOrdinal = factOf('ordinal', { fact: 7, bytes: 0 }, node, connectionNumber, whole);

/** The fact of the stored result of a client's numbered request. */
export const resultFact = factOf('result', { fact: 9, bytes: 130 }, client, whole, {
  hash: (digest: FactDigest, it: StoredResult) => chatResult.hash(digest.text(it.fingerprint), it.result),
});

/** The fact of the mailbox messages that the result of a client's request holds. */
export const heldFact = factOf('held', { fact: 10, bytes: 130 }, client, whole, held);

/** The fact of a device's position, the ID up to which it has received its lines. */
export const deviceFact = factOf('device', { fact: 26, bytes: 0 }, client, message);

/** The fact of a node's incarnation. */
export const nodeFact = factOf('node', { fact: 11, bytes: 20_000 }, node, whole);

export const limitsFact = factOf('limits', { fact: 12, bytes: 0 }, limits);

/**
 * How many accounts, messages and uses of clients there have ever been. The next numbers derive from these
 * counters.
 */
export const countersFact = factOf('counters', { fact: 13, bytes: 0 }, whole, whole, whole);

/** The fact of the version of the rules that the cluster uses. */
export const rulesFact = factOf('rules', { fact: 14, bytes: 0 }, whole);

/** The default of `clientsPerAccount` in releases before version 13 of the rules. */
export const FORMER_CLIENTS_PER_ACCOUNT = 8;
/** The switch to version 13 raises the former default to this. Both are part of those rules. */
export const CLIENTS_PER_ACCOUNT = 64;
