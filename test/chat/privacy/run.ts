/* A "run" is the input of the privacy property: what users do in one chat, and what one of them requests. */

import type { CommandBody } from '../../../src/chat/commands/index.ts';

/** The name of the user whose output is compared. */
export const OBSERVER = 'eve';
export const OTHERS = ['ann', 'Bob', 'cleo', 'dan'] as const;
/** The wall-clock time at which a run begins. Each step takes `STEP_MS`. */
export const START_MS = 1.7e12;
export const STEP_MS = 1_000;
/** The password of every account that has one, and its hash in `PipeHarness`. */
export const PASSWORD = 'secret';
export const PASSWORD_HASH = `hash of ${PASSWORD}`;
/** A valid private key for Web Push. */
export const PUSH_KEY = Buffer.alloc(32, 7).toString('base64url');

/** The senders of commands that come from no account. */
export const NODE = '(node)';
export const ANONYMOUS = '(anonymous)';
/** The rightful user of the observer's account, whose clients are not observed. */
export const OWNER = '(owner)';
/** The user who creates the rooms with which a `gap` uses up the indexes of conversations. */
export const PADDER = 'pat';

/** IRC clients without capabilities, with all but `chathistory`, and with all. They get different lines. */
export const IRC_CLIENTS = ['old IRC', 'old IRC', 'IRCv3', 'IRCv3 with history'] as const;
/** The clients that send `hello`, and number their commands. */
export type NumberedKind = 'device' | 'program';
/** The connections that stay open and receive pushed lines. */
export type Client = NumberedKind | 'plain' | (typeof IRC_CLIENTS)[number];

/** A request of the holder of a webhook's code. The body is sent as JSON. */
export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly code: string;
  readonly body: object | null;
  /** Whether the holder also learns what the request posts, as a member of the room would. */
  readonly readsPost?: boolean;
}

/** The arguments with which every method of the views is called. */
export interface ViewArguments {
  readonly name: string;
  readonly room: string;
  readonly conversation: string;
  /** Methods that take a message are called for `count` IDs from this one on. */
  readonly message: number;
  readonly count: number;
  readonly word: string;
  readonly timeMs: number;
  readonly max: number;
}

export interface CommandStep {
  readonly kind: 'command';
  /** An account's name, `NODE` or `ANONYMOUS`. */
  readonly by: string;
  readonly body: CommandBody;
  /** The ID of the next message. Skipping to it keeps references valid when shrinking removes steps. */
  readonly id: number;
  /** Whether the next step follows in the same turn of the event loop. */
  readonly isInBurst: boolean;
}

export interface QueryStep {
  readonly kind: 'query';
  readonly by: string;
  readonly line: string;
  /**
   * The first three use a connection, and `anonymous` one without a login. The others call the query's
   * handler, which is faster. A `late` query has passed its deadline. A `slow` one takes a few turns, and
   * ends after the commands that follow it.
   */
  readonly as: 'program' | 'person' | 'anonymous' | 'direct' | 'late' | 'slow';
  /** Selects the sizes of turns, pages and scans, from this step on. */
  readonly budgetSeed: number;
}

/** Stands in for a step that the second twin omits, and has only the effects that anybody can observe. */
export interface GapStep {
  readonly kind: 'gap';
  /** The sender, who is online afterwards. Null for a line on IRC, which has a turn of its own. */
  readonly by: string | null;
  /** The ID of the newest line after the step. */
  readonly lastId: number;
  readonly newConversations: number;
  readonly isInBurst: boolean;
}

export type Step =
  | CommandStep
  | QueryStep
  | GapStep
  /**
   * From here on, everything that the account with the name `OBSERVER` receives is recorded. Its clients log
   * in with `password`, or by default with `PASSWORD`.
   */
  | { readonly kind: 'observe'; readonly password?: string }
  /** The previous steps have ended the observer's access. From here on, its clients try this password. */
  | { readonly kind: 'locked-out'; readonly password: string }
  | { readonly kind: 'connect'; readonly by: string; readonly client: Client }
  | { readonly kind: 'disconnect'; readonly by: string }
  | { readonly kind: 'irc'; readonly by: string; readonly line: string }
  /** Sends a line of the protocol on an open connection. */
  | {
      readonly kind: 'line';
      readonly by: string;
      readonly client: NumberedKind | 'plain';
      readonly line: string;
    }
  /** The client repeats its numbered commands on a new connection. */
  | { readonly kind: 'repeat'; readonly by: string; readonly client: NumberedKind }
  | ({ readonly kind: 'http' } & HttpRequest)
  | ({ readonly kind: 'views'; readonly by: string } & ViewArguments)
  /** The node sends the push notifications that are due, or an email, or builds the user's export. */
  | { readonly kind: 'notifications' | 'email' }
  /** `isOfOwnRooms` leaves out what the observer wrote elsewhere, which shows that a room still exists. */
  | { readonly kind: 'export'; readonly isOfOwnRooms?: true }
  /** The node prepares the history file for searches, or replaces its state with a snapshot. */
  | { readonly kind: 'idle' | 'snapshot' }
  | { readonly kind: 'upgrade' }
  | { readonly kind: 'pass'; readonly ms: number };

export interface Run {
  readonly storage: 'memory' | 'history file';
  readonly slabBytes: number;
  /** The version of the rules until the step `upgrade`. */
  readonly firstRules: number;
  /** What replaces hidden content in the second twin. See `variedContent`. */
  readonly variation: Variation;
  /**
   * Whether the observer sends `preview`. In other runs the content of open rooms counts as hidden from
   * non-members, so that no other output may depend on it.
   */
  readonly hasPreviews?: boolean;
  /**
   * If set, the node is not the leader, and so never continues a deletion by itself. The lines of a deleted
   * room and the memberships of a deleted account then remain for some steps.
   */
  readonly hasSlowDeletions?: boolean;
  readonly steps: readonly Step[];
}

export type Variation = 'blank' | 'loud';

/** Formats a run with one line for each step. */
export const formatRun = ({ steps, ...settings }: Run): string =>
  [JSON.stringify(settings), ...steps.map((step, at) => `${at}. ${formatStep(step)}`)].join('\n');

export function formatStep(step: Step): string {
  if (step.kind === 'command') {
    const { kind, ...fields } = step.body;
    return `${step.by}: ${kind} ${JSON.stringify(fields)} (next ID ${step.id})`;
  }
  if (step.kind === 'query') return `${step.by}: ${step.line} (${step.as}, budgets ${step.budgetSeed})`;
  const { kind, ...fields } = step;
  return Object.keys(fields).length === 0 ? kind : `${kind} ${JSON.stringify(fields)}`;
}
