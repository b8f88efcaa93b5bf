import type { ClientRequest } from '../decide/command.ts';
import type { ChatResult, Message } from '../state/result.ts';
import type { ConversationViews } from './conversation-views.ts';
import type { AccountIndex, ClientKey, ConnectionNumber, MessageId, NodeId } from '../ids.ts';
import type { FileViews, OutsideViews } from './outside-views.ts';
import type { PeopleViews } from './people-views.ts';
import type { Connection, ConnectionRef, LoggedOutBecause, Standing } from '../state/records.ts';
import type { ChatState } from '../state/chat-state.ts';
import { currentClient } from '../state/presence.ts';

/** What a node may read of the chat state to serve its own connections. Everything here is derived from the state. */
export interface ChatViews {
  /** The version of the rules that the cluster goes by. */
  readonly rulesVersion: number;
  /** The connection as the state has it; undefined if it has never logged in or said hello, or is over. */
  connection(node: NodeId, connection: ConnectionNumber): ConnectionView | undefined;
  /**
   * Connections of this node's current incarnation whose view may have changed since the last call. A hint that saves
   * looking at all of them; after a snapshot it names all. What the node itself reported as delivered or acknowledged is no reason to name one.
   */
  takeTouched(node: NodeId): readonly ConnectionNumber[];
  /** The client (protocol part 2) whose connection this is, if it is one's. */
  clientAt(node: NodeId, connection: ConnectionNumber): ClientKey | undefined;
  /**
   * The result of a client's numbered command as it is remembered, if that very command has taken effect: for a node that did
   * not see it being applied, because its replica jumped ahead.
   */
  remembered(client: ClientKey, request: ClientRequest): ChatResult | undefined;
  /** A client as the state has it; undefined if there was never one with this key. */
  client(client: ClientKey): ClientView | undefined;
  /** The account that has this ID (`wayne123`), without regard to case: what is needed to check a password. */
  credentialById(id: string): CredentialView | undefined;
  /** Whether this program was last logged in as this account. */
  isOwnClient(client: ClientKey, account: AccountIndex): boolean;
  /** The plain connection that is logged in as this account, on any node. */
  plainLoginOf(account: AccountIndex): ConnectionRef | null;
  /** A frozen version of all names in order of creation: does not change while `apply` goes on. */
  freezeNames(): FrozenNames;
  /** Rooms, history and devices; null before version 2 of the rules. */
  conversations(): ConversationViews | null;
  /** Accounts, and the operators' journal; null before version 3 of the rules. */
  people(): PeopleViews | null;
  /** Webhooks and push notices; null before version 4 of the rules. */
  outside(): OutsideViews | null;
  /** The files that were sent with messages; null before version 4 of the rules. */
  files(): FileViews | null;
  counts(): {
    readonly accounts: number;
    readonly messages: number;
    readonly connections: number;
    readonly clients: number;
  };
  /** The calculated size of the state, which is the same on all replicas, and its limit. */
  room(): { readonly usedBytes: number; readonly limitBytes: number };
}

/** A client that numbers its commands, as its node may see it. */
export interface ClientView {
  /** The lowest number that it has not used. */
  readonly next: number;
  /** It was forgotten, and a client that uses its key is told so. */
  readonly isForgotten: boolean;
  readonly isConnected: boolean;
  /** Its place in the order in which clients were used last. */
  readonly lastUse: number;
  /** Of a device: it has received everything of its account up to this message. */
  readonly receivedUpTo: MessageId | null;
}

/** A message on its way to a connection. */
export interface InFlight {
  /** Counts what was ever in flight to this connection, from 1. */
  readonly ordinal: number;
  readonly by: 'push' | 'collect';
  readonly message: Message;
}

/** What a password is checked against. */
export interface CredentialView {
  readonly account: AccountIndex;
  readonly credentialVersion: number;
  /** null: an open account. */
  readonly passwordHash: string | null;
  /** `once`: an operator made it, and its owner chooses another one with it. */
  readonly serves: 'always' | 'once';
}

/** The names of all accounts at one moment, in the order in which they were created. */
export interface FrozenNames {
  /** Including places of deleted accounts. */
  readonly length: number;
  /** The name at a place, or undefined where the account was deleted. */
  at(place: number): string | undefined;
}

/** What its node may know of a connection, as it is now: to be read at once, not to be kept over the next command. */
export class ConnectionView {
  /** Why it is no longer logged in, if it was and it did not ask for that. */
  readonly loggedOutBecause: LoggedOutBecause;
  /** The app password by which it is logged in; empty: another way. */
  readonly app: string;
  /** `current`: it is a client's connection. `replaced`: it was, and the client has moved on. */
  readonly client: 'none' | 'current' | 'replaced';
  /** Of a device: it has received everything of its account up to this message. */
  readonly receivedUpTo: MessageId | null;
  readonly #state: ChatState;
  readonly #connection: Readonly<Connection>;

  constructor(state: ChatState, connection: Readonly<Connection>) {
    this.#state = state;
    this.#connection = connection;
    const client = currentClient(state, connection);
    this.loggedOutBecause = (client ?? connection).loggedOutBecause;
    this.receivedUpTo = client?.receivedUpTo ?? null;
    this.app = (client ?? connection).app;
    this.client = clientOf(connection.standing);
  }

  /** The account that it is logged in as. */
  get account(): { readonly index: AccountIndex; readonly name: string } | null {
    const holder = currentClient(this.#state, this.#connection) ?? this.#connection;
    const account = holder.account === null ? undefined : this.#state.accounts.get(holder.account);
    return account === undefined ? null : { index: account.index, name: account.name };
  }

  /** In flight with an ordinal above the given one, in order; at most `max`. Those of a `collect` are marked: their reply carries them. What a client collects is held by its numbered result, and not among these. */
  inFlightAfter(ordinal: number, max: number): readonly InFlight[] {
    const found: InFlight[] = [];
    for (const { ordinal: at, by, message: id } of this.#connection.inFlight.after(ordinal, max)) {
      const message = this.#state.messages.get(id);
      if (message !== undefined) found.push({ ordinal: at, by, message });
    }
    return found;
  }
}

function clientOf(standing: Standing): ConnectionView['client'] {
  switch (standing.kind) {
    case 'none':
    case 'expired':
      return 'none';
    case 'current':
      return 'current';
    case 'replaced':
    case 'forgotten':
      return 'replaced';
    default:
      return standing satisfies never;
  }
}
