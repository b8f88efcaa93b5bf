/*
 * Creates clients for Node.js. `createClient` returns the full API, and `createCommandClient` only sends raw
 * protocol lines. Both give the platform-independent client the two things that it needs, which follow below:
 * TCP or TLS connections, and a state file.
 */

import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { existsSync, readFileSync } from 'node:fs';
import { parseWhole } from '../base/whole-number.ts';
import { REASON_PREFIX } from '../chat/text/refusals.ts';
import { safeLine } from '../chat/text/visible-text.ts';
import {
  ChatShell,
  runCallbacks,
  type ChatClient,
  type ClientCallbacks,
  type DeviceClient,
} from './chat-client.ts';
import { ClientError } from './requests.ts';
import { defaultLimits, type ClientLimits, type ClientNode, type ClientReply } from './client-types.ts';
import { parseNodeList, assertUniformTls } from './nodes.ts';
import { describeConnectionError } from './connection-errors.ts';
import { fileMethods } from './file-methods.ts';
import { addOptionChecks, assertKnownOptions } from './known-options.ts';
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
import { replaceFile } from '../disk/durable-files.ts';
import type { OptionNames } from '../base/arguments.ts';
import { isSignInForm } from './outbox.ts';
import { formatSavedState, parseSavedState, type SavedState } from './saved-state.ts';

/** Options of `createClient`. */
export interface ChatClientOptions extends Omit<ClientOptions, 'nodes'> {
  /**
   * The nodes' client addresses, such as `127.0.0.1:6666`, or `tls://chat.example.com:6696` for TLS. List all
   * of them, so that the client can fail over.
   */
  readonly nodes: readonly (string | ClientNode)[];
  /**
   * With `as: 'device'`, whether the messages include the account's own. Off by default, so that a bot does
   * not reply to itself.
   */
  readonly ownMessages?: boolean;
  /**
   * With `as: 'device'`, whether the messages include those of the kind `notice`, which bots must not reply
   * to.
   */
  readonly notices?: boolean;
  /** Marks the account as a bot at each login. People see that, and `@all` does not include it. */
  readonly bot?: boolean;
  /** Whether received messages include `isComment` and `isContinued`. */
  readonly flags?: boolean;
}

const CLIENT_OPTIONS: OptionNames<ChatClientOptions> = {
  nodes: true,
  stateFile: true,
  giveUpAfterMs: true,
  limits: true,
  as: true,
  ownMessages: true,
  notices: true,
  bot: true,
  flags: true,
  beats: true,
  onMessage: true,
  onStatus: true,
  onExpired: true,
  onChange: true,
  onNotice: true,
  onLateReply: true,
};
const NODE_OPTIONS: OptionNames<ClientNode> = { id: true, host: true, port: true, secure: true };

/**
 * Makes a client and connects it. It keeps the process alive until `close`.
 *
 *     const client = createClient({ nodes: ['127.0.0.1:6666', '127.0.0.1:6667', '127.0.0.1:6668'] });
 *     await client.createAccount('mason');
 *     await client.send('wayne', 'hello');
 *     await client.close();
 *
 * @throws {ClientError} `BAD_ARGUMENT` for invalid nodes or an unknown option, `STATE_FILE` if the state file
 *   cannot be read.
 */
export function createClient(options: ChatClientOptions & { readonly as: 'device' }): DeviceClient;
export function createClient(options: ChatClientOptions): ChatClient;
export function createClient(options: ChatClientOptions): ChatClient {
  const {
    nodes,
    stateFile,
    giveUpAfterMs,
    limits,
    as,
    ownMessages,
    notices,
    bot,
    flags,
    beats,
    ...callbacks
  } = options;
  assertKnownOptions('createClient', options, CLIENT_OPTIONS);
  assertKnownOptions('createClient (limits)', limits, defaultLimits);
  if (Array.isArray(nodes))
    for (const node of nodes) assertKnownOptions('createClient (nodes)', node, NODE_OPTIONS);

  const client = new ChatShell(
    { nodes: parseNodesOption(nodes), giveUpAfterMs, limits, as, ownMessages, notices, bot, flags, beats },
    nodePlatform(stateFile),
    callbacks,
  );
  const sender = client.commandSender;
  return addOptionChecks(
    Object.assign(
      client,
      roomMethods(sender),
      messageMethods(sender),
      fileMethods(sender),
      peopleMethods(sender, () => client.account),
    ),
  );
}

function parseNodesOption(nodes: ChatClientOptions['nodes']): readonly ClientNode[] {
  if (!Array.isArray(nodes) || nodes.length === 0)
    throw new ClientError(
      'BAD_ARGUMENT',
      "nodes must name at least one node of the cluster, as in ['127.0.0.1:6666'].",
    );
  try {
    const all = nodes.flatMap((node: string | ClientNode) =>
      typeof node === 'string' ? parseNodeList([node]) : [node],
    );
    for (const node of all) assertConnectable(node);
    assertUniformTls(all);
    return all;
  } catch (error) {
    throw new ClientError('BAD_ARGUMENT', error instanceof Error ? error.message : String(error), {
      cause: error,
    });
  }
}

/** A socket would reject such a node only when its turn comes, after the client has saved its state. */
function assertConnectable({ host = 'localhost', port }: Partial<ClientNode>): void {
  const isPort = parseWhole(String(port), { max: 65_535, notation: 'padded' }) !== null;
  if (typeof host !== 'string' || !isPort)
    throw new RangeError("Invalid node: it needs a host and a port, as in '127.0.0.1:6666'.");
}

/** The options that both kinds of client share. */
export interface ClientOptions extends ClientCallbacks {
  /** All nodes of the cluster; at least one. */
  readonly nodes: readonly ClientNode[];
  /**
   * A file for unanswered commands, so that a later run can continue them without executing any twice. Each
   * running program needs its own file. It holds a secret and is readable by its owner only. Without it, all
   * is in memory.
   */
  readonly stateFile?: string;
  /** How long a command is retried, in milliseconds. Default: forever. */
  readonly giveUpAfterMs?: number;
  readonly limits?: Partial<ClientLimits>;
  /**
   * A `device` receives the lines of all its account's conversations, including rooms. A `program`, the
   * default, receives only direct messages.
   */
  readonly as?: 'program' | 'device';
  /**
   * Whether the node sends a short line every second. The client then leaves a silent node after about two
   * seconds, instead of `limits.pingMs` plus `limits.silenceMs`.
   */
  readonly beats?: boolean;
}

export interface CommandClientOptions
  extends ClientOptions, Partial<Pick<ShellOptions, 'begin' | 'acknowledge' | 'flags' | 'agent'>> {
  /** Gets the warning that a device has connected as a program. By default, that is a process warning. */
  readonly onFallback?: (warning: string) => void;
}

/** A low-level client for terminals. It sends protocol lines, and returns the replies unparsed. */
export interface CommandClient {
  /**
   * Sends a raw protocol line, such as `3|wayne|hello`. It takes effect once, after all earlier commands,
   * even if nodes or connections fail (see `limits.maxInFlight` for when the order is strict). Resolves with
   * the reply, even if it is a refusal (see `ClientReply.code`).
   * @throws {ClientError} if the client did not accept the command: `INVALID_COMMAND`, `OUTBOX_FULL`,
   * `CLOSED`, `STATE_FILE`.
   */
  send(command: string): Promise<ClientReply>;
  /** With `acknowledge: 'when-read'`, marks a message as delivered to the user. */
  read(id: number): void;
  /** The number of commands without a final reply. */
  readonly unanswered: number;
  /** How often the client has connected. */
  readonly connectionCount: () => number;
  /** The last known ID of the account that the client is logged in as. */
  readonly login: string | null;
  /** The kind of client; see `ClientOptions.as`. */
  readonly as: 'program' | 'device';
  /**
   * Stops accepting commands, waits up to `waitMs` (default 5,000) for outstanding replies, sends `bye` and
   * disconnects. Commands that are still unanswered are rejected, or left in the state file for the next run.
   */
  close(waitMs?: number): Promise<'all-answered' | 'some-unanswered'>;
}

/**
 * Like `createClient`, but for raw protocol commands only. Used by `conclave chat`. Sends each command
 * exactly once and shows each message exactly once. Keeps the process alive until `close`.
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
export function createCommandClient(options: CommandClientOptions): CommandClient {
  const shell = new ClientShell(
    { acknowledge: 'when-shown', ...options, catchUp: 'all' },
    nodePlatform(options.stateFile, options.onFallback),
    (event) => runCallbacks(options, event),
  );
  shell.start();

  return {
    send: (command) => shell.request(command),
    connectionCount: () => shell.connectionCount,
    read: (id) => shell.markRead(id),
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

/**
 * The platform of a client in Node: TCP, and optionally a state file. Throws `ClientError` if the file cannot
 * be read.
 */
function nodePlatform(stateFile: string | undefined, warn = emitFallbackWarning): ClientPlatform {
  const saved = stateFile === undefined ? null : readStateFile(stateFile);
  return {
    connect: (node, listener) => new NodeConnection(node, listener),
    saved,
    save: stateFile === undefined ? null : (state) => writeStateFile(stateFile, state),
    onFallback: () => warn(explainFallback(stateFile)),
  };
}

function emitFallbackWarning(message: string): void {
  process.emitWarning(message, { type: 'ConclaveWarning', code: 'not-a-device' });
}

/** Explains why a client that should be a device is a program, and how to change that. */
function explainFallback(stateFile: string | undefined): string {
  const problem = 'This client is not a device, so it receives no room messages.';
  const restart =
    stateFile === undefined
      ? 'restart this client'
      : `stop this client once its commands are answered, delete ${stateFile}, and log in again`;

  return `${problem} Its state file is from a run that was not a device. To fix that, ${restart}.`;
}

const KEEP_ALIVE_AFTER_MS = 10_000;

/** The TLS server name (SNI), which must not be an IP address. */
const serverNameOf = (host: string): string => (isIP(host) === 0 ? host : '');

/** One connection to a node, over TCP or TLS. */
export class NodeConnection implements Connection {
  readonly #socket: Socket;
  #listener: ConnectionListener | null;
  /** Why the connection was closed, if the socket reported an error. */
  #error: string | null = null;
  #firstBytes: Uint8Array | null = null;

  constructor(node: ClientNode, listener: ConnectionListener) {
    this.#listener = listener;
    const { host, port, secure } = node;
    this.#socket =
      secure === 'tls' ? connectTls({ host, port, servername: serverNameOf(host) }) : connect({ host, port });
    this.#socket.setNoDelay(true);
    this.#socket.setKeepAlive(true, KEEP_ALIVE_AFTER_MS);

    this.#socket.on(secure === 'tls' ? 'secureConnect' : 'connect', () => this.#listener?.opened());
    this.#socket.on('data', (bytes: Buffer) => {
      this.#firstBytes ??= bytes;
      this.#listener?.received(bytes);
    });
    this.#socket.on('error', (error) => {
      this.#error = describeConnectionError(error);
    });
    this.#socket.on('close', () => this.#listener?.ended(this.#error ?? explainClose(this.#firstBytes)));
  }

  write(text: string): void {
    this.#socket.write(text);
  }

  /** Closes the connection without sending `bye`. */
  abandon(): void {
    this.#listener = null;
    this.#socket.destroy();
  }
}

const MAX_REFUSAL_BYTES = 512;

/**
 * Explains a closed connection from its first bytes. A node greets every client or says why it refuses it, so
 * silence means the wrong port.
 */
function explainClose(firstBytes: Uint8Array | null): string {
  if (firstBytes === null)
    return 'it closed the connection without a greeting; check that this is its client port';

  const [line = ''] = Buffer.from(firstBytes.subarray(0, MAX_REFUSAL_BYTES)).toString().split('\n');
  if (line.startsWith('HTTP/')) return 'this is an HTTP port; use the client port';
  if (line.startsWith(REASON_PREFIX.unavailable))
    return safeLine(line.slice(REASON_PREFIX.unavailable.length));
  return 'it closed the connection';
}

/**
 * Reads the state saved by an earlier run; null if there is no file.
 * @throws {ClientError} `STATE_FILE` if it cannot be read, or is another kind of file.
 */
export function readStateFile(path: string): SavedState | null {
  if (!existsSync(path)) return null;
  const text = withStateFileErrors(path, 'read', () => readFileSync(path, 'utf8'));
  const state = parseSavedState(text);
  if (state !== undefined) return state;
  throw new ClientError(
    'STATE_FILE',
    `${path} is not a valid state file. Use another file, or move this one away. Its pending commands will then not be retried.`,
  );
}

/**
 * Replaces the file atomically, so a crash leaves the old state or the new one. The data is on disk when this
 * returns.
 * @throws {ClientError} `STATE_FILE` if it cannot be written.
 */
export function writeStateFile(path: string, state: SavedState): void {
  // The file holds a secret and perhaps passwords, so only its owner may read it.
  withStateFileErrors(path, 'written', () => replaceFile(path, formatSavedState(withoutSignInForms(state))));
}

function withoutSignInForms(state: SavedState): SavedState {
  const unanswered = state.unanswered.filter(({ line }) => !isSignInForm(line));
  const waiting = state.waiting.filter((line) => !isSignInForm(line));

  // The next run cannot learn whether a sent login succeeded, and so whose messages it would acknowledge.
  const isLoginInDoubt = unanswered.length < state.unanswered.length;
  return { ...state, unanswered, waiting, ...(isLoginInDoubt && { login: null, shown: [] }) };
}

function withStateFileErrors<T>(path: string, what: 'read' | 'written', work: () => T): T {
  try {
    return work();
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error';
    throw new ClientError('STATE_FILE', `The client's state file ${path} cannot be ${what} (${code}).`, {
      cause,
    });
  }
}
