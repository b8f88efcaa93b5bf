import { encodeCommand, encodeGenesis } from '../../src/chat/command-codec.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import type { LoginProof } from '../../src/chat/rules/logins.ts';
import type { ChatLimits } from '../../src/chat/state/records.ts';
import type { ChatResult, Message } from '../../src/chat/state/result.ts';
import { ChatMachine } from '../../src/chat/chat-machine.ts';
import { clientKey, connectionNumber, messageId, type NodeId } from '../../src/chat/ids.ts';
import type { ConnectionView } from '../../src/chat/views/chat-views.ts';
import { NEWEST } from '../../src/chat/version-table.ts';
import { nodeId } from '../../src/base/ordered-log.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import type { InFlight } from '../../src/chat/views/message-reader.ts';

export const n1 = nodeId('n1');
export const n2 = nodeId('n2');

export const LIMITS: ChatLimits = {
  mailboxMessages: 100,
  storedMessages: 1000,
  accounts: 100,
  clientsPerAccount: 8,
  clientsWithoutAccount: 8,
  outstandingPerClient: 1024,
  stateBytes: 1_000_000_000,
};

/**
 * The versions of the rules for a test of accounts, clients or direct messages. Version 1 has its own code
 * for these, with which stored logs must still replay.
 */
export const FIRST_AND_NEWEST = [1, NEWEST];

/**
 * Identifies a connection by its node and number. Number 0 stands for the node itself, which submits operator
 * and maintenance commands.
 */
export interface TestConnection {
  readonly node: NodeId;
  readonly number: number;
}

interface ChatOptions {
  /**
   * The version of the rules to start with. Defaults to the newest that the machine knows. A chat can be
   * upgraded later, but `behaviourChanged` ignores a lower version.
   */
  readonly version?: number;
  /** Defaults to a machine that knows the released versions. */
  readonly machine?: ChatMachine;
}

/**
 * Drives a `ChatMachine` without Raft. Commands are encoded to the same bytes that the log would carry.
 * `new Chat()` runs the newest released rules, and `new Chat({}, { version: 1 })` runs version 1.
 */
export class Chat {
  machine: ChatMachine;
  readonly incarnations = new Map<NodeId, number>();
  #index = 0;
  #connections = 0;
  #passedMs = 0;

  constructor(
    limits: Partial<ChatLimits> = {},
    { machine = new ChatMachine(), version = machine.newestBehaviour }: ChatOptions = {},
  ) {
    this.machine = machine;
    this.machine.genesis(encodeGenesis({ ...LIMITS, ...limits }));
    this.restart(n1);
    this.restart(n2);
    this.machine.behaviourChanged(version);
  }

  /** Returns a chat at the same log position that drives `machine`, which must be in the same state. */
  withMachine(machine: ChatMachine): Chat {
    const other = new Chat();
    other.machine = machine;
    for (const [node, incarnation] of this.incarnations) other.incarnations.set(node, incarnation);
    other.#index = this.#index;
    other.#connections = this.#connections;
    other.#passedMs = this.#passedMs;
    return other;
  }

  /** The cluster time of the last command. */
  get nowMs(): number {
    return this.#index + this.#passedMs;
  }

  /** Advances the cluster time. */
  advanceTime(ms: number): void {
    this.#passedMs += ms;
  }

  /** Starts a new incarnation of the node, which ends its connections. */
  restart(node: NodeId): void {
    const incarnation = (this.incarnations.get(node) ?? 0) + 1;
    this.incarnations.set(node, incarnation);
    const index = ++this.#index;
    this.machine.incarnationChanged({ index, node, incarnation, clusterTimeMs: this.nowMs });
  }

  connect(node: NodeId = n1): TestConnection {
    return { node, number: ++this.#connections };
  }

  /** Applies a command without a request number. */
  do(connection: TestConnection, body: CommandBody): ChatResult {
    return this.#apply(connection, body, null);
  }

  /** Applies a client's command with a request number. */
  doNumbered(
    connection: TestConnection,
    number: number,
    body: CommandBody,
    fingerprint = fingerprintOf(body),
  ): ChatResult {
    return this.#apply(connection, body, { number, fingerprint });
  }

  /** Creates an account, and returns a connection that is logged in to it. The ID of `ann` is `ann123`. */
  createUser(name: string, node: NodeId = n1, passwordHash: string | null = null): TestConnection {
    const connection = this.connect(node);
    this.do(connection, create(name, passwordHash));
    return connection;
  }

  /** Opens a connection, and makes it a client with `hello`. */
  connectClient(secret: string, floor = 1, node: NodeId = n1): TestConnection {
    const connection = this.connect(node);
    this.do(connection, hello(secret, floor));
    return connection;
  }

  view(connection: TestConnection): ConnectionView | undefined {
    return this.machine.connection(connection.node, connectionNumber(connection.number));
  }

  inFlight(connection: TestConnection): readonly InFlight[] {
    return this.view(connection)?.inFlightAfter(0, 1000) ?? [];
  }

  textsInFlight(connection: TestConnection): readonly string[] {
    return this.inFlight(connection).map((it) => it.message.text);
  }

  /** Counts the stored messages that are not history. Under version 1, those are all stored messages. */
  undeliveredCount(): number {
    return this.machine.counts().messages - this.machine.historyFigures().lines;
  }

  names(): readonly string[] {
    const names = this.machine.freezeNames();
    return Array.from({ length: names.length }, (_, position) => names.at(position)).filter(
      (name) => name !== undefined,
    );
  }

  #apply(
    connection: TestConnection,
    body: CommandBody,
    request: { number: number; fingerprint: string } | null,
  ): ChatResult {
    return this.machine.apply({
      index: ++this.#index,
      node: connection.node,
      incarnation: this.incarnations.get(connection.node) ?? 0,
      clusterTimeMs: this.nowMs,
      ...byteRange(encodeCommand({ connection: connectionNumber(connection.number), request, body })),
    });
  }
}

/** A chat under the rules of the next release, for tests of a feature that is not released. */
export function chatWithNextRules(limits: Partial<ChatLimits> = {}): Chat {
  return new Chat(limits, { machine: new ChatMachine({ rules: NEXT_RULES }) });
}

/** The byte range that covers all of `bytes`. */
export const byteRange = (bytes: Uint8Array) => ({ bytes, start: 0, end: bytes.length });

export const create = (name: string, passwordHash: string | null = null): CommandBody => ({
  kind: 'create',
  name,
  passwordHash,
});
export const login = (id: string, proof: LoginProof = { kind: 'none' }): CommandBody => ({
  kind: 'login',
  id,
  proof,
});
export const logout: CommandBody = { kind: 'logout' };
export const send = (to: string, text: string): CommandBody => ({
  kind: 'send',
  to,
  text,
  wallTimeMs: 1_700_000_000_000,
});
export const collect = (id: string): CommandBody => ({ kind: 'collect', id });
export const delivered = (upTo: number): CommandBody => ({ kind: 'delivered', upTo });
export const deleteAccount = (id: string): CommandBody => ({ kind: 'delete', id });
export const hello = (secret: string, floor = 1): CommandBody => ({
  kind: 'hello',
  client: clientKey(secret),
  floor,
});
export const acknowledge = (id: number): CommandBody => ({ kind: 'acknowledge', message: messageId(id) });

export const fingerprintOf = (body: CommandBody): string => JSON.stringify(body);

/** The texts of the messages in a `collected` result. */
export const textsOf = (result: ChatResult): readonly string[] =>
  result.kind === 'collected' ? Array.from(result.messages, (it: Message) => it.text) : [];

/** A login command whose password was checked against the account's current credential. */
export function checkedLogin(chat: Chat, id: string, passwordMatches: boolean): CommandBody {
  const credential = chat.machine.credentialById(id);
  if (credential === undefined) throw new Error(`Nobody has the ID ${id}.`);
  const { account, credentialVersion } = credential;
  return login(id, { kind: 'checked', account, credentialVersion, passwordMatches });
}

/** Connects a client, and creates an account with its request number 1. */
export function loggedInClient(chat: Chat, secret: string, name: string): TestConnection {
  const connection = chat.connectClient(secret);
  chat.doNumbered(connection, 1, create(name));
  return connection;
}
