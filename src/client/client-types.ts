import type { SavedState } from './saved-state.ts';
import type { PushedMessage } from './server-line.ts';

/** A node as a client sees it: a name for people and where its pipe service listens. */
export interface ClientNode {
  /** `n1`; only shown, and compared with the names in `!leader|n2`. */
  readonly id: string;
  /** A name or an IP address. */
  readonly host: string;
  /** Where it listens for clients. */
  readonly port: number;
  /** Connects with TLS, and checks that the certificate is one for this host. */
  readonly secure?: 'tls';
}

/** Options of a client machine. Times in milliseconds. */
export interface ClientMachineOptions extends ClientLimits {
  /** At least one. */
  readonly nodes: readonly ClientNode[];
  /** A fresh secret of 22 to 64 random characters of `A-Z a-z 0-9 _ -`. */
  readonly newClientId: () => string;
  /** At least 0 and below 1. Spreads the waiting times. */
  readonly random: () => number;
  /**
   * `device`: gets everything of its account, rooms and what the account says elsewhere included, beside its other devices. In a cluster that
   * knows no devices yet, and as long as an earlier run has something unanswered that was none, it is a `program`.
   */
  readonly as?: 'program' | 'device';
  /** Which node to try first: any, unless the first one is known to be up. */
  readonly begin?: 'anywhere' | 'with-the-first';
  /** `never`: ignore the addresses that nodes announce, because this client does not reach them by TCP. */
  readonly learnNodes?: 'from-notices' | 'never';
  /** `in-queue`: a busy node lets passwords wait for their turn, and tells their place by the notice `place`. Otherwise they are sent again until they have one. */
  readonly passwords?: 'again-and-again' | 'in-queue';
  /**
   * For a device that does not load history itself. `all`: it gets every line that it missed instead of the notice `gap`, and no faster than the input
   * `backlog` allows.
   */
  readonly catchUp?: 'all' | 'with-gap';
  /** Whether lines say `isComment` and `isContinued`. */
  readonly flags?: boolean;
  /** The saved state of an earlier run; null for a new client. */
  readonly saved: SavedState | null;
  /** Whether unanswered commands are given up at the end, or kept for a later run by the caller, who carries out `save`. */
  readonly atClose: 'give-up' | 'keep';
  /** When a message may be acknowledged: as soon as it was shown, which is the default, or when the input `read` names it. */
  readonly acknowledge?: 'when-shown' | 'when-read';
}

/** The defaults do for most programs. Times in milliseconds. */
export interface ClientLimits {
  /** Commands that may wait to be sent; further ones are refused. */
  readonly maxWaiting: number;
  /**
   * Commands that may be sent and unanswered. With 1, commands take effect in their order always; with more, a node that
   * refuses one for now (`busy`, `unavailable`) may have carried out those sent behind it before it is sent again.
   */
  readonly maxInFlight: number;
  /** Bytes of a command line, without tag and line end. The nodes' own limit is 8 KiB for all, unless configured. */
  readonly maxCommandBytes: number;
  /** A node that sends a longer line, or a longer reply, is left. */
  readonly maxLineBytes: number;
  readonly maxReplyBytes: number;
  /** A node that has not been reached after so long is left for the next one. */
  readonly connectTimeoutMs: number;
  /** A node that owes an answer and gives none for so long is left. Longer than the nodes' own `commandTimeoutMs`. */
  readonly silenceMs: number;
  /** How often an idle connection is checked. */
  readonly pingMs: number;
  /** A connection that held for so long was a good one: the next failure is tried again without waiting. */
  readonly stableMs: number;
  /** How long to wait when no node serves: from the one to the other, doubling. */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** How long to wait before a command that a node cannot carry out now is sent again: likewise. */
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  /** How long a message that was shown may wait for its acknowledgement, and how many may. */
  readonly ackAfterMs: number;
  readonly ackAfterMessages: number;
  /** After so many replies the cluster is told that it may forget them. */
  readonly helloAfterReplies: number;
  /** After so many `!replaced|` without a stable connection between them, another program is using the same identity. */
  readonly maxReplaced: number;
}

export const defaultLimits: ClientLimits = {
  maxWaiting: 1_000,
  maxInFlight: 256,
  maxCommandBytes: 8 * 1024 - 32,
  maxLineBytes: 16 * 1024 * 1024,
  maxReplyBytes: 64 * 1024 * 1024,
  connectTimeoutMs: 3_000,
  silenceMs: 6_000,
  pingMs: 15_000,
  stableMs: 3_000,
  backoffMinMs: 200,
  backoffMaxMs: 5_000,
  retryMinMs: 100,
  retryMaxMs: 2_000,
  ackAfterMs: 100,
  ackAfterMessages: 64,
  helloAfterReplies: 64,
  maxReplaced: 5,
};

/** What happens to a client. `attempt` is the one of the `connect` effect that asked for the connection: events of an abandoned connection are ignored. */
export type ClientInput =
  /** Connect. */
  | { readonly kind: 'start' }
  /** A line of protocol part 1, without a tag. Answered by one event, `reply` or `refused`, with this ticket. */
  | {
      readonly kind: 'command';
      readonly ticket: number;
      readonly line: string;
      /** When to give the command up, on the clock of `handle`; null: never. */
      readonly deadlineMs: number | null;
      /** The message that this command deals with, by its ID: read as soon as the command is taken, and remembered with it. */
      readonly answers?: number | undefined;
    }
  /** The caller no longer waits for this command: it is given up, as at its deadline. */
  | { readonly kind: 'give-up'; readonly ticket: number }
  /** The user has handled this message: it may be acknowledged. */
  | { readonly kind: 'read'; readonly id: number }
  /** This many messages wait for the user to take them. */
  | { readonly kind: 'backlog'; readonly messages: number }
  | { readonly kind: 'connected'; readonly attempt: number }
  | { readonly kind: 'bytes'; readonly attempt: number; readonly bytes: Uint8Array }
  /** The connection failed or ended. `why` is for people: `connection refused`. */
  | { readonly kind: 'disconnected'; readonly attempt: number; readonly why: string }
  /** Time has passed; at the latest at `wakeAtMs()`. */
  | { readonly kind: 'tick' }
  /** Where the nodes are now, for a client that does not learn it from their notices. */
  | { readonly kind: 'nodes'; readonly nodes: readonly ClientNode[] }
  /** Stop at once. Unanswered commands are given up, with an event for each. */
  | { readonly kind: 'close' };

/** What a client machine asks its caller to do, in this order. */
export type ClientEffect =
  | { readonly kind: 'event'; readonly event: ClientEvent }
  /**
   * What must be remembered has changed. If it is to survive a restart, `savedState()` must be on disk before the
   * effects that follow are carried out: a number that was sent must never be forgotten.
   */
  | { readonly kind: 'save' }
  | { readonly kind: 'disconnect'; readonly attempt: number }
  | { readonly kind: 'connect'; readonly attempt: number; readonly node: ClientNode }
  | { readonly kind: 'write'; readonly attempt: number; readonly text: string };

/** What the user is told. */
export type ClientEvent =
  | { readonly kind: 'reply'; readonly reply: ClientReply }
  /** The command was not taken: nothing was done. */
  | {
      readonly kind: 'refused';
      readonly ticket: number;
      readonly reason: RefusalReason;
      readonly text: string;
    }
  /** Each message once. */
  | { readonly kind: 'message'; readonly message: PushedMessage }
  /** Messages that were shown and not read have gone back to the mailbox. They come again after the next login. */
  | { readonly kind: 'withdrawn'; readonly ids: readonly number[] }
  /** `!name|text` of a node. */
  | { readonly kind: 'notice'; readonly name: string; readonly text: string }
  | { readonly kind: 'status'; readonly status: ClientStatus }
  /**
   * The cluster has forgotten this client, which continues as a new one, logged out. It is unknown whether the `uncertain` lines were executed; they will not
   * be from now on.
   */
  | {
      readonly kind: 'expired';
      readonly uncertain: readonly string[];
      readonly wasLoggedInAs: string | null;
    };

/** Why a client does not take a command. */
export type RefusalReason = 'outbox-full' | 'invalid' | 'closed';

/** The answer to a command. */
export interface ClientReply {
  /** Who asked; null for a command that an earlier run of the program left behind. */
  readonly ticket: number | null;
  /** The command's number in the cluster; null if it was never sent. */
  readonly number: number | null;
  /** The command. May hold a password. */
  readonly line: string;
  /**
   * `ok`, a refusal of the protocol (`taken`, `not-found`, …), or, for a command that was given up: `unavailable`, it was certainly not done; `unknown` or
   * `expired`, it is uncertain; `kept`, the next run of the program continues it.
   */
  readonly code: string;
  /** The lines before the last. */
  readonly lines: readonly string[];
  /** The last line. For `ok` and refusals, lines and text together are the reply of part 1 (for `3`, the text alone is). */
  readonly text: string;
}

/** What becomes of the connection. */
export type ClientStatus =
  | { readonly kind: 'connecting'; readonly node: ClientNode }
  /** `resent`: unanswered commands that are sent again, under their old numbers. */
  | { readonly kind: 'connected'; readonly node: ClientNode; readonly resent: number }
  /**
   * The node has gone, no longer answers, or is cut off from the others. The client tries the next one. `isUp`: it still answers, but could not carry out a
   * command.
   */
  | { readonly kind: 'lost'; readonly node: ClientNode; readonly why: string; readonly isUp?: true }
  /** No node serves; the client tries again after this time. `why` has the addresses, and the answers of the nodes that were reached. */
  | { readonly kind: 'waiting'; readonly delayMs: number; readonly why: string }
  /** A node cannot carry out a command at the moment; it is sent again until it can. */
  | { readonly kind: 'held'; readonly code: string; readonly text: string }
  /** After `bye`: connects again at the next command. */
  | { readonly kind: 'resting' }
  /** For good. */
  | { readonly kind: 'stopped'; readonly why: string };
