/*
 * The options, inputs, effects and events of `ClientMachine`, the client's state machine.
 *
 * The client speaks the "pipe protocol" of docs/reference/protocol.md, whose fields are separated by `|`.
 * "Part 1" means its basic commands, as in `3|wayne|hello`. A message is "shown" when it is passed to the
 * user of the client, and "acknowledged" when the client reports that to the cluster, which then stops
 * delivering it.
 */

import { MIB } from '../base/units.ts';
import { ACK_AFTER_ROOM_LINES } from '../chat/text/receipts.ts';
import type { SavedState } from './saved-state.ts';
import type { PushedMessage } from './server-line.ts';

/** A node as a client sees it, with a display name and the address at which it accepts clients. */
export interface ClientNode {
  /** Such as `n1`. Used only for display, and to match the name in `!leader|n2`. */
  readonly id: string;
  /** A name or an IP address. */
  readonly host: string;
  /** The port for clients. */
  readonly port: number;
  /** Connects with TLS, and verifies the certificate for this host. */
  readonly secure?: 'tls';
}

/** Options of `ClientMachine`, the client's state machine. Times are in milliseconds. */
export interface ClientMachineOptions extends ClientLimits {
  /** At least one. */
  readonly nodes: readonly ClientNode[];
  /** Returns a new secret of 22 to 64 random characters of `A-Z a-z 0-9 _ -`. */
  readonly newClientId: () => string;
  /** Returns a number in [0, 1). Used for jitter. */
  readonly random: () => number;
  /**
   * A `program` receives only direct messages. A `device` receives every line (message or event) of its
   * account's conversations, including rooms and what the account sends from other devices. The client falls
   * back to `program` if the saved state is a program's.
   */
  readonly as?: 'program' | 'device';
  /**
   * Which node to try first. `anywhere` picks one at random. Use `with-the-first` if the first is known to be
   * up.
   */
  readonly begin?: 'anywhere' | 'with-the-first';
  /** `never`: ignore the addresses that nodes announce, because this client does not reach them by TCP. */
  readonly learnNodes?: 'from-notices' | 'never';
  /**
   * How to log in at a node that is busy checking passwords. With `in-queue`, the node queues the check, and
   * reports the client's position in the `place` notice. With `again-and-again`, the client retries until the
   * node accepts.
   */
  readonly passwords?: 'again-and-again' | 'in-queue';
  /**
   * What a device gets for the time that it was offline. With `all`, it receives every line that it missed,
   * throttled by the `backlog` input. With `with-gap`, the node may skip lines and send a `gap` notice, and
   * the device loads the history itself.
   */
  readonly catchUp?: 'all' | 'with-gap';
  /** Whether received lines have flags such as `isComment`, which marks a reply that stays in its thread. */
  readonly flags?: boolean;
  /** The program's name in the account's list of sign-ins. */
  readonly agent?: string | undefined;
  /**
   * Which commands are sent without waiting for earlier replies. By default, `all` are, in their order. For
   * `queries`, see query-pipelining.ts. `maxInFlight` then holds back only queries, and those are not saved.
   */
  readonly pipelining?: 'all' | 'queries';
  /** The saved state of an earlier run; null for a new client. */
  readonly saved: SavedState | null;
  /**
   * Whether closing gives up unanswered commands, or keeps them for a later run. To keep them, the caller
   * must handle the `save` effect.
   */
  readonly atClose: 'give-up' | 'keep';
  /**
   * Whether a client with `atClose: 'keep'` takes a new ID when it signs in while logged out; see
   * id-renewal.ts. It does by default. Turn that off only if the caller replaces the ID itself.
   */
  readonly newIdAtSignIn?: boolean;
  /**
   * When a message may be acknowledged: as soon as it was shown (the default), or after a `read` input for
   * it.
   */
  readonly acknowledge?: 'when-shown' | 'when-read';
}

/** Limits and timeouts of a client, in milliseconds. The defaults suit most programs. */
export interface ClientLimits {
  /** How many commands may be queued for sending. Further ones are rejected. */
  readonly maxWaiting: number;
  /**
   * How many commands may be in flight. With 1, commands always take effect in order. With more, a node that
   * temporarily refuses one (`busy`, `unavailable`) may run later ones before the retry.
   */
  readonly maxInFlight: number;
  /**
   * Maximum bytes of a command line, without tag and line ending. By default, nodes allow 8 KiB for the whole
   * line.
   */
  readonly maxCommandBytes: number;
  /** The client disconnects from a node that sends a longer line or reply. */
  readonly maxLineBytes: number;
  readonly maxReplyBytes: number;
  /** How long a connection attempt may take before the client tries the next node. */
  readonly connectTimeoutMs: number;
  /**
   * How long the client waits for a reply from a silent node before it disconnects. Longer than the nodes'
   * `commandTimeoutMs`.
   */
  readonly silenceMs: number;
  /**
   * The slowest round trip to adapt to. `connectTimeoutMs` and `silenceMs` then grow to six measured round
   * trips, if that is longer. With 0, the default, they are fixed.
   */
  readonly maxRoundTripMs?: number;
  /** The client checks its node after this long without a reply. */
  readonly pingMs: number;
  /** A connection that lasts this long resets the backoff, so the next failure is retried at once. */
  readonly stableMs: number;
  /**
   * The delay between connection attempts while no node is available. It doubles from the minimum to the
   * maximum.
   */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** The delay before a temporarily refused command is resent. It doubles from the minimum to the maximum. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /** Shown direct messages are acknowledged after this delay, or once this many have accumulated. */
  readonly ackAfterMs: number;
  readonly ackAfterMessages: number;
  /**
   * Shown lines of rooms are acknowledged once this many have accumulated (default 128), with a direct
   * message, or before `bye`. Until then, the client remembers their IDs, so none is shown twice.
   */
  readonly ackAfterRoomLines?: number;
  /**
   * After this many replies, the client confirms them with a `hello`, so that the cluster can discard its
   * copies.
   */
  readonly helloAfterReplies: number;
  /**
   * A node sends `!replaced|` when another connection uses this client's ID. After this many with no stable
   * connection in between, the client assumes that another program uses its identity, and stops.
   */
  readonly maxReplaced: number;
}

export const defaultLimits: Required<ClientLimits> = {
  maxWaiting: 1_000,
  maxInFlight: 256,
  // The nodes' 8 KiB, less room for the tag with the command's number (`#17|`) and the line ending.
  maxCommandBytes: 8 * 1024 - 32,
  maxLineBytes: 16 * MIB,
  maxReplyBytes: 64 * MIB,
  connectTimeoutMs: 3_000,
  silenceMs: 6_000,
  maxRoundTripMs: 0,
  pingMs: 15_000,
  stableMs: 3_000,
  backoffMinMs: 200,
  backoffMaxMs: 5_000,
  retryMinMs: 100,
  retryMaxMs: 2_000,
  ackAfterMs: 100,
  ackAfterMessages: 64,
  ackAfterRoomLines: ACK_AFTER_ROOM_LINES,
  helloAfterReplies: 64,
  maxReplaced: 5,
};

/** The `maxRoundTripMs` of the clients that people use, who may be on a train. */
export const SLOW_ROUND_TRIP_MS = 3_000;

/** A command to send, as a line of protocol part 1. */
export interface CommandInput {
  readonly kind: 'command';
  /**
   * Chosen by the caller. It comes back as `ticket` in the one `reply` or `refused` event for this command.
   */
  readonly requestId: number;
  readonly line: string;
  /** When to give the command up, on the clock passed to `handle`; null for never. */
  readonly deadlineMs: number | null;
  /**
   * The ID of the message that this command responds to. It is marked as read when the command is accepted,
   * and both are saved together.
   */
  readonly answers?: number | undefined;
}

/** The caller no longer waits for this command. It is given up as if its deadline had passed. */
interface GiveUpInput {
  readonly kind: 'give-up';
  readonly requestId: number;
}

/**
 * An input to the client machine. `attempt` identifies the `connect` effect that opened the connection, so
 * that events of an abandoned one are ignored.
 */
export type ClientInput =
  /** Connect. */
  | { readonly kind: 'start' }
  | CommandInput
  | GiveUpInput
  /** Give up all commands that were never sent. */
  | { readonly kind: 'give-up-unsent' }
  /** The user has handled this message, so it may be acknowledged. */
  | { readonly kind: 'read'; readonly id: number }
  /** The number of messages that the user has not taken yet. */
  | { readonly kind: 'backlog'; readonly messages: number }
  | { readonly kind: 'connected'; readonly attempt: number }
  | { readonly kind: 'bytes'; readonly attempt: number; readonly bytes: Uint8Array }
  /** The connection failed or ended. `why` is a readable reason, such as `connection refused`. */
  | { readonly kind: 'disconnected'; readonly attempt: number; readonly why: string }
  /** The connection's node has gone silent, while the node `next` responds. */
  | { readonly kind: 'silent'; readonly attempt: number; readonly next: ClientNode }
  /** Time has passed. The caller must send this no later than `wakeAtMs()`. */
  | { readonly kind: 'tick' }
  /** The current node addresses, for a client that does not learn them from notices. */
  | { readonly kind: 'nodes'; readonly nodes: readonly ClientNode[] }
  /** Stop at once. Unanswered commands are given up, with an event for each. */
  | { readonly kind: 'close' };

/**
 * An action that the caller of `ClientMachine` must perform. Effects must be performed in the order returned.
 */
export type ClientEffect =
  | { readonly kind: 'event'; readonly event: ClientEvent }
  /**
   * The persistent state has changed. To survive a restart, `savedState()` must be on disk before the
   * following effects run, because a command number that was sent must never be lost.
   */
  | { readonly kind: 'save' }
  | { readonly kind: 'disconnect'; readonly attempt: number }
  | { readonly kind: 'connect'; readonly attempt: number; readonly node: ClientNode }
  | { readonly kind: 'write'; readonly attempt: number; readonly text: string };

/** An event for the user of the client. */
export type ClientEvent =
  | { readonly kind: 'reply'; readonly reply: ClientReply }
  /** The client rejected the command without sending it. `ticket` is the caller's ID for the request. */
  | {
      readonly kind: 'refused';
      readonly ticket: number;
      readonly reason: RefusalReason;
      readonly text: string;
    }
  /** Emitted once for each message. */
  | { readonly kind: 'message'; readonly message: PushedMessage }
  /**
   * These messages were shown but not read, and have returned to the mailbox. They are delivered again after
   * the next login.
   */
  | { readonly kind: 'withdrawn'; readonly ids: readonly number[] }
  /** A `!name|text` notice from a node. */
  | { readonly kind: 'notice'; readonly name: string; readonly text: string }
  | { readonly kind: 'status'; readonly status: ClientStatus }
  /**
   * The cluster has forgotten this client, which continues as a new one, logged out. It is unknown whether
   * the `uncertain` lines were executed; they will not be from now on.
   */
  | {
      readonly kind: 'expired';
      readonly uncertain: readonly string[];
      readonly wasLoggedInAs: string | null;
    };

/** Why a client rejects a command. */
export type RefusalReason = 'outbox-full' | 'invalid' | 'closed';

/** The reply to a command. */
export interface ClientReply {
  /** The caller's ID for the request; null for a command restored from an earlier run. */
  readonly ticket: number | null;
  /** The command's number in the cluster; null if it was never sent. */
  readonly number: number | null;
  /** The command. May hold a password. */
  readonly line: string;
  /**
   * `ok`, a refusal of the protocol (`taken`, `not-found`, …), or one of these for a command that was given
   * up:
   * - `unavailable`: it certainly did not run.
   * - `unknown`, `expired`: it may have run.
   * - `kept`: the next run of the program retries it.
   */
  readonly code: string;
  /** The lines before the last. */
  readonly lines: readonly string[];
  /**
   * The last line. For `ok` and refusals, `lines` and `text` together are the reply of protocol part 1. For a
   * sent message (command `3`), `text` alone is.
   */
  readonly text: string;
}

/** The status of the connection. */
export type ClientStatus =
  | { readonly kind: 'connecting'; readonly node: ClientNode }
  /** `resent`: unanswered commands that are sent again, under their old numbers. */
  | { readonly kind: 'connected'; readonly node: ClientNode; readonly resent: number }
  /**
   * The node is down, unresponsive or cut off from the others, and the client tries the next one. `isUp`
   * means that it still responds, but could not run a command.
   */
  | { readonly kind: 'lost'; readonly node: ClientNode; readonly why: string; readonly isUp?: true }
  /**
   * No node is available, and the client retries after `delayMs`. `why` lists the addresses, and the replies
   * of the nodes that were reached. `refusal` is such a reply, and is missing if no node replied to its
   * latest attempt.
   */
  | { readonly kind: 'waiting'; readonly delayMs: number; readonly why: string; readonly refusal?: string }
  /** A node cannot run a command at the moment. The client keeps retrying it. */
  | { readonly kind: 'held'; readonly code: string; readonly text: string }
  /** Disconnected after `bye`. The next command reconnects. */
  | { readonly kind: 'resting' }
  /** Stopped permanently. */
  | { readonly kind: 'stopped'; readonly why: string };
