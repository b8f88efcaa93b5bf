/*
 * The dependencies and options of `PipeService`, which serves the chat's line protocol without doing any I/O
 * itself.
 */

import type { AccountIndex, MessageId } from '../../chat/ids.ts';
import type { VerifiedIdentity } from '../../chat/rules/sso-matching.ts';
import type { ChatViews } from '../../chat/views/chat-views.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { LimitsSchema, AbuseLimitsSchema, TimingsSchema } from '../../config/limits-schema.ts';
import type { NodeId, OrderedLog } from '../../base/ordered-log.ts';
import type { FileService } from './files.ts';
import { cutOffAfterMs } from './leader-contact.ts';
import type { Reporter } from './reports.ts';
import type { ReachableNode } from './redirect.ts';
import type { AccountMail } from '../mail/mail.ts';
import type { RequestExceptions } from '../request-exceptions.ts';

/** The service's clock. It is injected, so that a simulator can supply its own. */
export interface PipeClock {
  /** Monotonic milliseconds from an arbitrary start, for deadlines. */
  nowMs(): number;
  /** Milliseconds since 1970, for dating messages. It stands still if the clock is set back a little. */
  wallTimeMs(): number;
  /** Like `wallTimeMs`, which is its default, but never stands still. For timers and second factors. */
  exactWallTimeMs?(): number;
  /** `exactWallTimeMs`, or null while it may be wrong, as after a jump. By default, it is always trusted. */
  settledTimeMs?(): number | null;
  /** For setting timers. After a jump, it is the later of the old and new date, so none fires early. */
  latestTimeMs?(): number;
}

/** The node's single sign-on service. */
interface SsoService {
  /**
   * Returns the identity in a login ticket, the signed token that ends a single sign-on. `company` is the
   * user's ID at the identity provider. Null if the ticket is invalid, has expired, or was issued to a
   * browser page with another secret `code`. `extraMs` extends its life.
   */
  verifyLoginTicket(ticket: string, code: string, extraMs?: number): VerifiedIdentity | null;
}

/**
 * Sends emails that confirm an address, reset a password, or invite a new user. `languages` is the browser's
 * `accept-language` header. The result is `off` if email is not set up, and `too-many` above a rate limit.
 */
interface AccountMailService {
  confirm(
    account: { readonly index: AccountIndex; readonly name: string },
    mail: string,
    languages?: string,
  ): 'sent' | 'off' | 'too-many';
  requestPasswordReset(mail: string, addressKey: string, languages?: string): 'sent' | 'off' | 'too-many';
  invite: AccountMail['invite'];
  /** Verifies the signed token in a password reset link. Null if it is invalid. */
  verifyResetTicket(ticket: string): { readonly account: number; readonly credentialVersion: number } | null;
}

/** What the service depends on. */
export interface PipeContext {
  readonly node: NodeId;
  readonly log: OrderedLog;
  readonly views: ChatViews;
  readonly options: PipeOptions;
  readonly output: PipeOutput;
  readonly clock: PipeClock;
  /** File storage; undefined if this node stores no files. */
  readonly files?: FileService;
  /** Undefined if this node has no single sign-on. */
  readonly sso?: SsoService;
  /** Undefined if this node sends no email. */
  readonly accountMail?: AccountMailService;
  /**
   * Whether nodes may call this Web Push address. `added` lists the push services that operators allowed
   * besides the built-in ones.
   */
  readonly mayPushTo?: (address: string, added: readonly string[]) => boolean;
  /** The passwords that a node with a secret refuses, in lower case. The first call may be slow. */
  readonly commonPasswords?: () => ReadonlySet<string>;
  /** Whether the node serves nothing yet, because it awaits the safe defaults for sign-up and history. */
  readonly lacksSafeDefaults?: () => boolean;
  /** Whether the rules may be older only because this node, or its cluster, has just started. */
  readonly isStarting?: () => boolean;
  /** Whether this node should send its clients away as if it were cut off, because its disk hangs. */
  readonly isDiskStalled?: () => boolean;
  /** Checks whether another node responds, and calls back later. Undefined if this node has no peers. */
  readonly reachPeer?: (name: string, done: (isReached: boolean) => void) => void;
  /** Called for each chat message that was submitted through this node, once it is applied. */
  readonly onMessage?: (id: MessageId) => void;
  /** Called with the events of the security log, such as logins. */
  readonly report?: Reporter;
  /** Gets the exceptions of requests. By default, they are only counted. */
  readonly exceptions?: RequestExceptions;
  /** The nodes in this node's configuration. Clients are assumed to have this list already. */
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

/**
 * The I/O that the service asks its server to do. The server answers by calling methods of `PipeService`,
 * such as `taken`, `arrived` and `flush`, but never before these functions have returned.
 */
export interface PipeOutput {
  /**
   * Writes text to the socket. `bytes` is its length in UTF-8, which equals its number of characters if it is
   * ASCII. The server calls `taken` once the socket has accepted the bytes.
   */
  write(socket: SocketId, text: string, bytes: number): void;
  /**
   * Checks how many bytes the client has acknowledged. Use `at-once` if something waits for the result. The
   * server then calls `arrived`, unless the socket closes first.
   */
  checkArrival(socket: SocketId, when: 'soon' | 'at-once'): void;
  /** Closes the socket after its pending output. The service no longer tracks it. */
  end(socket: SocketId): void;
  /** Closes the socket at once. The service no longer tracks it. */
  destroy(socket: SocketId): void;
  pauseReading(socket: SocketId): void;
  resumeReading(socket: SocketId): void;
  /**
   * Hashes a new password. At most `passwordsAtOnce` jobs run at the same time, plus `remotePasswordThreads`.
   * Answered by `passwordAnswered` with `hashed`, or `refused`.
   */
  hashPassword(job: PasswordJobId, password: string): void;
  /** Compares a password with a stored hash. Answered by `passwordAnswered` with `checked`, or `refused`. */
  checkPassword(job: PasswordJobId, password: string, passwordHash: string): void;
  /** Whether the password was verified recently, so that `checkPassword` would succeed at once. */
  isPasswordCached(password: string, passwordHash: string): boolean;
  /** Whether any password was verified recently for this hash. All others are then known to be wrong. */
  hasCachedPassword(passwordHash: string): boolean;
  /**
   * How many more jobs can run at the same time, on other nodes. Only called while this node's threads are
   * busy.
   */
  remotePasswordThreads?(): number;
  /** Schedules a call of `flush`. Not called again until that has happened. */
  wake(): void;
}

export type PasswordAnswer =
  | { readonly kind: 'hashed'; readonly passwordHash: string }
  | { readonly kind: 'checked'; readonly matches: boolean }
  /** The hash could not be computed or parsed. */
  | { readonly kind: 'refused'; readonly why: string };

/** Describes the listener that accepted a connection. */
export interface PipeListener {
  /** Whether only this machine or the network can reach the listener. The value may change at runtime. */
  readonly reach: 'loopback' | 'network';
  /**
   * With `guess`, a pause in the input may end a command that has no newline. TLS and WebSockets always use
   * `lines`.
   */
  readonly framing: 'guess' | 'lines';
  /**
   * Marks a TLS listener or the node's IRC service. Clients that use TLS are only redirected to TLS ports of
   * other nodes.
   */
  readonly by?: 'tls' | 'irc';
  /** Marks a client of the plain TCP port that is not on one of the cluster's machines. */
  readonly isRemote?: boolean;
  /** Set if that client must use TLS, because this node has TLS ports. It says where to connect. */
  readonly tlsAdvice?: string;
  /** Marks the node's own connection, which deletes the temporary accounts that IRC clients have left. */
  readonly isInternal?: boolean;
  /** The timeout for password checks on this listener, if it is longer than the command timeout. */
  readonly passwordWithinMs?: number;
  /** Returns the client address of a proxied connection, according to the currently trusted proxies. */
  readonly from?: () => string;
  /** The browser's `accept-language` header. */
  readonly languages?: string | undefined;
  /** The browser's name and system. */
  readonly label?: string;
}

/**
 * The settings of a node's pipe service, in milliseconds and bytes. They may change at any time, also for
 * open connections. Read them when needed, and keep no copy.
 */
export interface PipeOptions {
  /** How long a command may wait for the cluster before it is answered `unavailable` or `unknown`. */
  readonly commandTimeoutMs: number;
  /** After this long without contact to a leader, the node sends its clients elsewhere. */
  readonly cutOffAfterMs: number;
  /** The pause that ends a command without a newline, on listeners with `guess` framing. 0 disables this. */
  readonly unframedAfterMs: number;
  /** How long reports of delivered messages are batched before they are submitted. */
  readonly deliveredAfterMs: number;
  /** A connection is closed if its socket accepts none of its pending output for this long. */
  readonly stalledAfterMs: number;
  /** The maximum length of a line, without its newline. */
  readonly maxLineBytes: number;
  /** The most characters in a pattern that searches for account names. */
  readonly maxPatternLength: number;
  /** The most unanswered requests of one connection. Above that, its socket is not read. */
  readonly pipelinedPerConnection: number;
  /** The most buffered bytes for one socket. Above that, it gets no pushes and its commands are not read. */
  readonly outputBytesPerConnection: number;
  /**
   * A device (a client that syncs all conversations) that is more lines behind gets a notice of the gap
   * instead, and can request the missing lines.
   */
  readonly maxLinesBehind: number;
  /**
   * The approximate memory limit for the buffered lines, requests and answers of all connections. Above it,
   * the slowest readers are closed.
   */
  readonly maxHeldBytes: number;
  /** The most connections to this node, in total and from one address. */
  readonly maxConnections: number;
  readonly connectionsPerAddress: number;
  /** The sustained rate and the burst of one connection's commands. */
  readonly commandsPerSecond: number;
  readonly commandBurst: number;
  /**
   * Whether loopback is exempt from `connectionsPerAddress` (`any-number`), or limited like other addresses.
   */
  readonly ownMachine: 'any-number' | 'as-others';
  /**
   * The per-address abuse limits. Their key in the configuration is `strangers`, and
   * `config/limits-schema.ts` describes them.
   */
  readonly clientLimits: ClusterConfig['strangers'];
  /**
   * How many wrong passwords for one account from one address cause no delay. Each further one doubles the
   * delay. This is the node's share of the cluster-wide limit `wrongPasswords`.
   */
  readonly freeGuesses: number;
  /** Passwords that are hashed or checked at the same time. Each takes a thread of Node's pool and 32 MiB. */
  readonly passwordsAtOnce: number;
  /**
   * The most patterns that are matched at the same time. Further ones wait, because each may hold some
   * megabytes.
   */
  readonly maxActivePatterns: number;
  /**
   * The listeners through which accounts without a password may be created: those on loopback, all, or none.
   */
  readonly openAccounts: 'loopback' | 'everywhere' | 'nowhere';
  /**
   * Whether the node has a secret. New passwords must then pass the chat page's checks, on every listener.
   */
  readonly isStrict: boolean;
  /**
   * The `host:port` that is suggested to IRC clients that connect to the wrong port; null if there is none.
   */
  readonly ircAddress: string | null;
}

const LIMITS = LimitsSchema.parse({});
const TIMINGS = TimingsSchema.parse({});

/** The defaults. Options that the configuration can set take theirs from its schema. */
export const DEFAULT_PIPE_OPTIONS: PipeOptions = {
  commandTimeoutMs: TIMINGS.commandTimeoutMs,
  cutOffAfterMs: cutOffAfterMs(TIMINGS),
  unframedAfterMs: TIMINGS.unframedAfterMs,
  deliveredAfterMs: TIMINGS.deliveredAfterMs,
  stalledAfterMs: 120_000,
  maxLineBytes: LIMITS.lineBytes,
  maxPatternLength: 128,
  pipelinedPerConnection: LIMITS.pipelinedPerConnection,
  outputBytesPerConnection: LIMITS.outputBytesPerConnection,
  maxLinesBehind: 1_000,
  maxHeldBytes: 268_435_456,
  maxConnections: LIMITS.connections,
  connectionsPerAddress: LIMITS.connectionsPerAddress,
  commandsPerSecond: LIMITS.commandsPerSecond,
  commandBurst: 2 * LIMITS.commandsPerSecond,
  ownMachine: 'as-others',
  clientLimits: AbuseLimitsSchema.parse({}),
  freeGuesses: 5,
  passwordsAtOnce: 2,
  maxActivePatterns: 8,
  openAccounts: 'loopback',
  isStrict: false,
  ircAddress: null,
};
