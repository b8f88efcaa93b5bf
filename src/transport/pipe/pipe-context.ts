import type { AccountIndex, MessageId } from '../../chat/ids.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { LimitsSchema, StrangersSchema, TimingsSchema } from '../../config/limits-schema.ts';
import type { NodeId, OrderedLog } from '../../base/ordered-log.ts';
import type { FileService } from './files.ts';
import type { Reporter } from './rate-limits.ts';
import type { ReachableNode } from './redirect.ts';

/** Time is an input like any other: a simulator gives its own. */
export interface PipeClock {
  /** Milliseconds that never fall, from any start. For deadlines. */
  nowMs(): number;
  /** Milliseconds since 1970. Shown to people as the time of a message, and not used otherwise. */
  wallTimeMs(): number;
}

/** What the node knows of logins at a company. */
interface CompanyLoginService {
  /** Whom a ticket is about; null: it is none for the page with this code, or too old. */
  vouched(
    ticket: string,
    code: string,
  ): {
    readonly company: string;
    readonly mail: string;
    readonly name: string;
    readonly displayName: string;
  } | null;
}

/** What the node can do with mail. */
interface AccountMailService {
  confirm(
    account: { readonly index: AccountIndex; readonly name: string },
    mail: string,
    languages?: string,
  ): 'sent' | 'off' | 'too-many';
  wayBack(mail: string, place: string, languages?: string): 'sent' | 'off' | 'too-many';
  /** What a link lets its reader do in the place of a password; null: it is none. */
  forgotten(ticket: string): { readonly account: number; readonly credentialVersion: number } | null;
}

/** What the service depends on. */
export interface PipeContext {
  readonly node: NodeId;
  readonly log: OrderedLog;
  readonly views: ChatViews;
  readonly options: PipeOptions;
  readonly output: PipeOutput;
  readonly clock: PipeClock;
  /** The files that people send; undefined: this node keeps none. */
  readonly files?: FileService;
  /** Logins at a company; undefined: this node knows of none. */
  readonly companyLogins?: CompanyLoginService;
  /** Undefined: this node sends no mail. */
  readonly accountMail?: AccountMailService;
  /** Whether nodes would call this push address. `added`: the services that operators added. */
  readonly mayPushTo?: (address: string, added: readonly string[]) => boolean;
  /** Called for each message that this node has accepted. */
  readonly onSaid?: (id: MessageId) => void;
  /** Called with reports about attackers, for the log. */
  readonly report?: Reporter;
  /** The nodes of this node's configuration, which clients know already. */
  readonly nodes?: readonly ReachableNode[];
}

declare const socketIdBrand: unique symbol;
declare const passwordJobBrand: unique symbol;

/** The number of a socket. Never used twice in a process. */
export type SocketId = number & { readonly [socketIdBrand]: true };
/** One password to hash or to check. Never used twice in a process. */
export type PasswordJobId = number & { readonly [passwordJobBrand]: true };

export const socketId = (n: number): SocketId => n as SocketId;
export const passwordJobId = (n: number): PasswordJobId => n as PasswordJobId;

/** The output of the service. These functions must not call the service before they return. */
export interface PipeOutput {
  /**
   * Writes text to the socket. `bytes`: its length in UTF-8, which is its number of characters if it is ASCII. The server calls `taken` once the socket has
   * taken them.
   */
  write(socket: SocketId, text: string, bytes: number): void;
  /**
   * Finds out how much of what the socket has taken has arrived at the other end: soon, or at once if somebody waits for that. Answered by `arrived`, unless the
   * socket closes first.
   */
  follow(socket: SocketId, when: 'soon' | 'at-once'): void;
  /** Closes the socket once it has taken what was written. The service has forgotten it. */
  end(socket: SocketId): void;
  /** Closes the socket at once. The service has forgotten it. */
  destroy(socket: SocketId): void;
  pauseReading(socket: SocketId): void;
  resumeReading(socket: SocketId): void;
  /** Hashes a new password. At most `passwordsAtOnce` jobs run at the same time, plus `remotePasswordThreads`. Answered by `passwordAnswered` with `hashed`, or `refused`. */
  hashPassword(job: PasswordJobId, password: string): void;
  /** Compares a password with a stored hash. Answered by `passwordAnswered` with `checked`, or `refused`. */
  checkPassword(job: PasswordJobId, password: string, passwordHash: string): void;
  /** Would `checkPassword` answer at once that it is right, as it has been not long ago? */
  knowsPassword(password: string, passwordHash: string): boolean;
  /** How many more jobs can run at the same time, on other nodes. Only called while this node's threads are busy. */
  remotePasswordThreads?(): number;
  /** Asks for a call of `flush`. Called once until then. */
  wake(): void;
}

export type PasswordAnswer =
  | { readonly kind: 'hashed'; readonly passwordHash: string }
  | { readonly kind: 'checked'; readonly matches: boolean }
  /** The hash could not be made, or not be read. Nothing was done. */
  | { readonly kind: 'refused'; readonly why: string };

/** Where a connection came in. */
export interface PipeListener {
  /** Who can reach it. It may change. */
  readonly reach: 'loopback' | 'network';
  /** Whether a silence may end a command without a newline. Never with TLS or WebSockets. */
  readonly framing: 'guess' | 'lines';
  /** Clients that use TLS are only sent to TLS ports of other nodes. */
  readonly by?: 'tls' | 'irc';
  /** How long clients wait there for a password to be checked, where it is longer than for a command. */
  readonly passwordWithinMs?: number;
  /** Of a connection through a proxy: the client's address, which depends on the proxies that are trusted now. */
  readonly from?: () => string;
  /** Languages that a browser wants, as in `accept-language`. */
  readonly languages?: string | undefined;
}

/**
 * How the pipe service of one node behaves. Times in milliseconds, sizes in bytes. All of it may change at any time, and then holds for connections that are open, too: read
 * it when you need it, and keep no copy.
 */
export interface PipeOptions {
  /** How long a command may wait for the cluster before it is answered `unavailable` or `unknown`. */
  readonly commandTimeoutMs: number;
  /** Silence that ends a command without a newline, on listeners that guess; 0 ends the guessing. */
  readonly unframedAfterMs: number;
  /** How long deliveries are collected before they are submitted. */
  readonly deliveredAfterMs: number;
  /** A connection whose socket has taken nothing for this long, while bytes wait for it, is closed. */
  readonly stalledAfterMs: number;
  /** A line's length without its newline. */
  readonly maxLineBytes: number;
  /** Characters of a pattern. */
  readonly maxPatternLength: number;
  /** Requests of one connection that are not answered yet. Above it its socket is not read. */
  readonly maxPipelined: number;
  /** Bytes that wait for one socket. Above it nothing is pushed to it and its commands are not read. */
  readonly maxBufferedBytes: number;
  /** A device that is further behind is told of the gap, and can ask for the missing lines. */
  readonly mostLinesBehind: number;
  /** Approximate bytes that wait for all connections together: lines, requests and answers. Above it the slowest readers are closed. */
  readonly maxHeldBytes: number;
  /** Connections to this node, in all and from one address. */
  readonly maxConnections: number;
  readonly maxConnectionsPerAddress: number;
  /** Commands that one connection may send, a second and at once; a command above that is answered `busy`. */
  readonly commandsPerSecond: number;
  readonly commandBurst: number;
  /** The same for the node's own machine: a number, or the same as for others. */
  readonly ownMachine: 'any-number' | 'as-others';
  /** What an address may do, as the configuration says it: `config/limits-schema.ts` describes each. */
  readonly strangers: ClusterConfig['strangers'];
  /** Their `wrongPasswords`, divided among the nodes: how many wrong passwords for one account from one address cause no wait. Each further one doubles the wait. */
  readonly freeGuesses: number;
  /** Passwords that are hashed or checked at the same time. Each takes a thread of Node's pool and 32 MiB. */
  readonly passwordsAtOnce: number;
  /** Patterns that are being matched at the same time; further ones wait. Each may hold some megabytes. */
  readonly maxActivePatterns: number;
  /** Where accounts without a password may be made: through listeners on loopback, through all, or through none. */
  readonly openAccounts: 'loopback' | 'everywhere' | 'nowhere';
  /** `host:port` for IRC clients that come to the wrong port; null: there is none. */
  readonly ircAddress: string | null;
}

const LIMITS = LimitsSchema.parse({});
const TIMINGS = TimingsSchema.parse({});

/** An option that the configuration can set has its default there. */
export const DEFAULT_PIPE_OPTIONS: PipeOptions = {
  commandTimeoutMs: TIMINGS.commandTimeoutMs,
  unframedAfterMs: TIMINGS.unframedAfterMs,
  deliveredAfterMs: TIMINGS.deliveredAfterMs,
  stalledAfterMs: 120_000,
  maxLineBytes: LIMITS.lineBytes,
  maxPatternLength: 128,
  maxPipelined: LIMITS.pipelinedPerConnection,
  maxBufferedBytes: LIMITS.outputBytesPerConnection,
  mostLinesBehind: 1_000,
  maxHeldBytes: 268_435_456,
  maxConnections: LIMITS.connections,
  maxConnectionsPerAddress: LIMITS.connectionsPerAddress,
  commandsPerSecond: LIMITS.commandsPerSecond,
  commandBurst: 2 * LIMITS.commandsPerSecond,
  ownMachine: 'as-others',
  strangers: StrangersSchema.parse({}),
  freeGuesses: 5,
  passwordsAtOnce: 2,
  maxActivePatterns: 8,
  openAccounts: 'loopback',
  ircAddress: null,
};
