/*
 * What the handlers of IRC commands share: their interface, error replies, mask matching, and multi-step
 * jobs.
 */

import type { PendingReads, Pausing } from '../../../base/cold-store.ts';
import { idOfName } from '../../../chat/text/account-ids.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import type { IrcSession } from '../session.ts';

/** The handler of an IRC command. */
export interface IrcCommand {
  /** When the command is allowed. `open` means only after a login. */
  readonly when: 'always' | 'open';
  /** The minimum number of parameters. */
  readonly minParams: number;
  /** Runs the command. A long reply is returned as a generator. */
  run(session: IrcSession, params: readonly string[], tags: ReadonlyMap<string, string>): IrcJob | void;
}

export type Commands = Readonly<Record<string, IrcCommand>>;

/**
 * Maps the chat's reply codes to the IRC numerics ERR_NOSUCHCHANNEL, ERR_CHANOPRIVSNEEDED and
 * ERR_TOOMANYCHANNELS.
 */
const NUMERICS: ReadonlyMap<string, string> = new Map([
  ['not-found', '403'],
  ['denied', '482'],
  ['full', '405'],
]);

/** Turns a refusal of the chat into IRC's numeric reply. */
export function refuse(session: IrcSession, code: string, subject: string, text: string): void {
  const numeric = NUMERICS.get(code);
  if (numeric !== undefined) session.reply(numeric, subject, text);
  else session.answer({ command: 'NOTICE', params: [session.nick, `${subject}: ${text}`] });
}

/**
 * Whether `target` names this server. IRC clients see only one server, so every existing nick names it, too.
 */
export const isThisServer = ({ context }: IrcSession, target: string): boolean =>
  matcherOf(target)(context.server) || context.chat.credentialById(idOfName(target)) !== undefined;

export const splitList = (text: string): readonly string[] => text.split(',').filter((item) => item !== '');

/**
 * Returns a case-insensitive matcher for a mask, with `*` for any characters and `?` for one. It backtracks
 * only to the last `*`, so many stars cannot make it slow.
 */
export function matcherOf(mask: string): (text: string) => boolean {
  const pattern = mask.toLowerCase();
  return (text) => {
    const candidate = text.toLowerCase();
    let textIndex = 0;
    let maskIndex = 0;

    /**
     * Backtracking state: the mask position after the last `*` (-1 before the first), and the end of the text
     * that this `*` has matched. On a mismatch, that `*` takes one more character.
     */
    let afterStar = -1;
    let starMatchEnd = 0;

    // Example: `a*c` against `abbc`. The `*` first matches nothing, and `c` fails at `b`. The `*` then
    // takes one `b`, and then both, after which `c` matches.
    while (textIndex < candidate.length)
      if (pattern[maskIndex] === '*') {
        maskIndex += 1;
        afterStar = maskIndex;
        starMatchEnd = textIndex;
      } else if (
        maskIndex < pattern.length &&
        (pattern[maskIndex] === '?' || pattern[maskIndex] === candidate[textIndex])
      ) {
        maskIndex += 1;
        textIndex += 1;
      } else if (afterStar !== -1) {
        starMatchEnd += 1;
        textIndex = starMatchEnd;
        maskIndex = afterStar;
      } else return false;

    // The text is used up, so only stars may remain in the mask.
    return /^\**$/.test(pattern.slice(maskIndex));
  };
}

/** Long work for one client, as a generator. Each step does a small part, such as one line of a reply. */
export type IrcJob = Pausing<void>;

/**
 * Reads from the chat's state, and yields while history is loaded from disk. `view` may be called more than
 * once.
 */
export const readView = <Result>(
  session: IrcSession,
  view: (views: ConversationViews) => Result,
): Pausing<Result> => session.views.read(() => view(session.views));

/**
 * A stack of one client's multi-step jobs. New jobs go before those that are running, in the order in which
 * they were started. If a step of job A starts B and C, then B runs to its end, then C, and then A continues.
 */
export class Jobs {
  #stack: IrcJob[] = [];
  /** Jobs started since the last step, in order. */
  #newlyStarted: IrcJob[] = [];
  #pendingReads: PendingReads | undefined;

  begin(job: IrcJob): void {
    this.#newlyStarted.push(job);
  }

  get isIdle(): boolean {
    return this.#stack.length === 0 && this.#newlyStarted.length === 0;
  }

  /** Whether the last step has begun reads of the history file that have not finished. */
  get isLoading(): boolean {
    return this.#pendingReads?.isDone === false;
  }

  /**
   * Runs one step of the first job, if there is one. Calls `onLoaded` when that step's disk reads have
   * finished.
   */
  step(onLoaded: () => void): void {
    this.#stack.unshift(...this.#newlyStarted.splice(0));
    const [first] = this.#stack;
    const step = first?.next();
    if (step?.done === true) this.#stack.shift();

    // A step yields the disk reads that it has begun, or nothing.
    this.#pendingReads = step?.value ?? undefined;
    if (this.isLoading) this.#pendingReads?.whenDone(onLoaded);
  }

  /** Abandons all jobs. */
  drop(): void {
    this.#stack = [];
    this.#newlyStarted = [];
  }
}
