import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { existsSync, readFileSync } from 'node:fs';
import {
  ChatShell,
  tellCallbacks,
  type ChatClient,
  type ClientCallbacks,
  type DeviceClient,
} from './chat-client.ts';
import { ClientError } from './requests.ts';
import type { ClientLimits, ClientNode, ClientReply } from './client-types.ts';
import { parseNodeList, refuseMixture } from './nodes.ts';
import { explain } from './connection-errors.ts';
import { fileMethods } from './file-methods.ts';
import { messageMethods } from './messages.ts';
import { peopleMethods } from './people.ts';
import { roomMethods } from './room-methods.ts';
import {
  ClientShell,
  type ClientPlatform,
  type Connection,
  type ConnectionListener,
  type ShellOptions,
} from './client-shell.ts';
import { replaceFile } from '../files/durable-files.ts';
import { formatSavedState, parseSavedState, type SavedState } from './saved-state.ts';

/** What `createClient` is given. */
export interface ChatClientOptions extends Omit<ClientOptions, 'nodes'> {
  /** Where the nodes of the cluster listen for clients: `127.0.0.1:6666`, or `tls://chat.example.com:6697` for TLS. Name all: the client moves to another when one dies. */
  readonly nodes: readonly (string | ClientNode)[];
  /** With `as: 'device'`: whether the messages include those of the client's own account. Otherwise a bot would answer itself. */
  readonly ownMessages?: boolean;
  /** With `as: 'device'`: whether the messages include notices, which no program may answer. */
  readonly notices?: boolean;
  /** Marks the account as a bot at each login. People see that, and `@all` does not include it. */
  readonly bot?: boolean;
  /** Whether lines say `isComment` and `isContinued`. Needs version 6 of the rules, which is not released. */
  readonly flags?: boolean;
}

/**
 * Makes a client and connects it. It keeps the process alive until `close`.
 *
 *     const client = createClient({ nodes: ['127.0.0.1:6666', '127.0.0.1:6667', '127.0.0.1:6668'] });
 *     await client.createAccount('mason');
 *     await client.send('wayne', 'hello');
 *     await client.close();
 *
 * @throws {ClientError} `BAD_ARGUMENT` for invalid nodes, `STATE_FILE` if the state file cannot be read.
 */
export function createClient(options: ChatClientOptions & { readonly as: 'device' }): DeviceClient;
export function createClient(options: ChatClientOptions): ChatClient;
export function createClient(options: ChatClientOptions): ChatClient {
  const { nodes, stateFile, giveUpAfterMs, limits, as, ownMessages, notices, bot, flags, ...callbacks } =
    options;
  const client = new ChatShell(
    { nodes: readNodes(nodes), giveUpAfterMs, limits, as, ownMessages, notices, bot, flags },
    nodePlatform(stateFile),
    callbacks,
  );
  const { carrier } = client;
  return Object.assign(
    client,
    roomMethods(carrier),
    messageMethods(carrier),
    fileMethods(carrier),
    peopleMethods(carrier, () => client.account),
  );
}

function readNodes(nodes: ChatClientOptions['nodes']): readonly ClientNode[] {
  if (!Array.isArray(nodes) || nodes.length === 0)
    throw new ClientError(
      'BAD_ARGUMENT',
      "nodes must name at least one node of the cluster, as in ['127.0.0.1:6666'].",
    );
  try {
    const all = nodes.flatMap((node: string | ClientNode) =>
      typeof node === 'string' ? parseNodeList([node]) : [node],
    );
    refuseMixture(all);
    return all;
  } catch (error) {
    throw new ClientError('BAD_ARGUMENT', error instanceof Error ? error.message : String(error), {
      cause: error,
    });
  }
}

export interface ClientOptions extends ClientCallbacks {
  /** All nodes of the cluster; at least one. */
  readonly nodes: readonly ClientNode[];
  /**
   * A file for unanswered commands, so that a later run can continue them without executing any twice. Each running program needs its own file. It holds a
   * secret and is readable by its owner only. Without it, all is in memory.
   */
  readonly stateFile?: string;
  /** How long a command is tried, in milliseconds. Without it, for ever. */
  readonly giveUpAfterMs?: number;
  readonly limits?: Partial<ClientLimits>;
  /** Device or program: see `ClientMachineOptions`. */
  readonly as?: 'program' | 'device';
}

/** What a terminal needs of a client: lines of the protocol go in, and replies come out as they are. */
export interface CommandClient {
  /**
   * Sends a command of part 1 of the protocol, without a tag: `3|wayne|hello`. It takes effect once, after all that were
   * sent before it, whatever happens to nodes and connections (`limits.maxInFlight` says when the order is strict).
   * Resolves with the reply, a refusal included; see `ClientReply.code`.
   * @throws {ClientError} if the command was not taken: `INVALID_COMMAND`, `OUTBOX_FULL`, `CLOSED`, `STATE_FILE`.
   */
  send(command: string): Promise<ClientReply>;
  /** With `acknowledge: 'when-read'`: this message has reached the user. */
  read(id: number): void;
  /** Commands without a final reply. */
  readonly unanswered: number;
  /** ID of the account that the client is logged in as, as far as it knows. */
  readonly login: string | null;
  /** A device gets `ConversationLine`s as its messages. Not settled before the first connection. */
  readonly as: 'program' | 'device';
  /**
   * Takes no more commands, waits until all are answered, at most `waitMs` (default 5,000), says goodbye and ends. Unanswered commands are then rejected, or
   * are left in the state file for the next run.
   */
  close(waitMs?: number): Promise<'all-answered' | 'some-unanswered'>;
}

/**
 * Like `createClient`, without methods of its own for what the protocol can do: for `conclave chat`. Sends each command exactly once and shows each
 * message exactly once. Keeps the process alive until `close`.
 *
 *     const client = createCommandClient({
 *       nodes: [{ id: 'n1', host: '127.0.0.1', port: 6666 }, { id: 'n2', host: '127.0.0.1', port: 6667 }],
 *       onMessage: ({ from, text }) => console.log(`${from}: ${text}`),
 *     });
 *     await client.send('1|mason');
 *     const reply = await client.send('3|wayne|hello');
 *     console.log(reply.code, reply.text);
 *     await client.close();
 *
 * @throws {RangeError} without nodes. @throws {ClientError} `STATE_FILE` if the state file cannot be read.
 */
export function createCommandClient(
  options: ClientOptions & Partial<Pick<ShellOptions, 'begin' | 'acknowledge'>>,
): CommandClient {
  const shell = new ClientShell(
    { acknowledge: 'when-shown', ...options, catchUp: 'all' },
    nodePlatform(options.stateFile),
    (event) => tellCallbacks(options, event),
  );
  shell.start();
  return {
    send: (command) => shell.request(command),
    read: (id) => shell.read(id),
    get unanswered() {
      return shell.unanswered;
    },
    get login() {
      return shell.login;
    },
    get as() {
      return shell.as;
    },
    close: (waitMs) => shell.close(waitMs),
  };
}

/** The platform of a client in Node: TCP, and optionally a state file. Throws `ClientError` if the file cannot be read. */
const nodePlatform = (stateFile: string | undefined): ClientPlatform => ({
  connect: (node, listener) => new NodeConnection(node, listener),
  saved: stateFile === undefined ? null : readStateFile(stateFile),
  save: stateFile === undefined ? null : (state) => writeStateFile(stateFile, state),
});

const KEEP_ALIVE_AFTER_MS = 10_000;

/** TLS asks for a certificate by host name, never by IP address. */
const nameOf = (host: string): string => (isIP(host) === 0 ? host : '');

/** One connection to a node, over TCP or TLS. */
export class NodeConnection implements Connection {
  readonly #socket: Socket;
  #listener: ConnectionListener | null;
  /** Why the connection was closed, if the system says so. */
  #error: string | null = null;
  #first: Uint8Array | null = null;

  constructor(node: ClientNode, listener: ConnectionListener) {
    this.#listener = listener;
    const { host, port, secure } = node;
    this.#socket =
      secure === 'tls' ? connectTls({ host, port, servername: nameOf(host) }) : connect({ host, port });
    this.#socket.setNoDelay(true);
    this.#socket.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);
    this.#socket.on(secure === 'tls' ? 'secureConnect' : 'connect', () => this.#listener?.opened());
    this.#socket.on('data', (bytes) => {
      this.#first ??= bytes;
      this.#listener?.received(bytes);
    });
    this.#socket.on('error', (error) => {
      this.#error = explain(error);
    });
    this.#socket.on('close', () => this.#listener?.ended(this.#error ?? explainEnd(this.#first)));
  }

  write(text: string): void {
    this.#socket.write(text);
  }

  /** Closes the connection without saying goodbye. */
  abandon(): void {
    this.#listener = null;
    this.#socket.destroy();
  }
}

/** A node greets every client. Without the greeting, this is another of its ports. */
function explainEnd(first: Uint8Array | null): string {
  if (first === null)
    return 'it closed the connection without a greeting; check that this is its client port';
  return Buffer.from(first.subarray(0, 5)).toString('latin1') === 'HTTP/'
    ? 'this is an HTTP port; use the client port'
    : 'it closed the connection';
}

/**
 * Reads what an earlier run left; null if there was none.
 * @throws {ClientError} `STATE_FILE` if it cannot be read, or is another kind of file.
 */
export function readStateFile(path: string): SavedState | null {
  if (!existsSync(path)) return null;
  const text = attempt(path, 'read', () => readFileSync(path, 'utf8'));
  const state = parseSavedState(text);
  if (state !== undefined) return state;
  throw new ClientError(
    'STATE_FILE',
    `${path} is not a valid state file. Use another file, or move this one away. Its pending commands will then not be retried.`,
  );
}

/**
 * Replaces the file as a whole: after a crash it holds the old state or the new one. On disk when it returns.
 * @throws {ClientError} `STATE_FILE` if it cannot be written.
 */
export function writeStateFile(path: string, state: SavedState): void {
  // It holds a secret, and perhaps passwords: only its owner may read it.
  attempt(path, 'written', () => replaceFile(path, formatSavedState(state)));
}

function attempt<T>(path: string, what: 'read' | 'written', work: () => T): T {
  try {
    return work();
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new ClientError('STATE_FILE', `The client's state file ${path} cannot be ${what} (${code}).`, {
      cause,
    });
  }
}
