/*
 * What the handlers of IRC commands share: their interface, error replies, mask matching, and multi-step
 * jobs.
 */

import type { Pause, PendingReads } from '../../../base/cold-store.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import type { IrcSession } from '../session.ts';
import { idOfName } from '../../../chat/state/people.ts';

/** The handler of an IRC command. */
export interface IrcCommand {
  /** When the command is allowed. `open` means only after a login. */
  readonly when: 'always' | 'open';
  /** The minimum number of parameters. */
  readonly minParams: number;
  /** Runs the command. A long reply is returned as a generator. */
  run(session: IrcSession, params: readonly string[], tags: ReadonlyMap<string, string>): Steps | void;
}

export type Commands = Readonly<Record<string, IrcCommand>>;

/** Maps the chat's reply codes to IRC numerics. */
const NUMERICS: ReadonlyMap<string, string> = new Map([
  ['not-found', '403'],
  ['denied', '482'],
  ['full', '405'],
]);

/** Turns a refusal of the chat into IRC's numeric reply. */
export function refuse(session: IrcSession, code: string, subject: string, text: string): void {
  const number = NUMERICS.get(code);
  if (number !== undefined) session.reply(number, subject, text);
  else session.answer({ command: 'NOTICE', params: [session.nick, `${subject}: ${text}`] });
}

/**
 * Whether `target` names this server. IRC clients see only one server, so every existing nick names it, too.
 */
export const isThisServer = ({ context }: IrcSession, target: string): boolean =>
  matcherOf(target)(context.server) || context.chat.credentialById(idOfName(target)) !== undefined;

export const splitList = (text: string): readonly string[] => text.split(',').filter((it) => it !== '');

/**
 * Returns a case-insensitive matcher for a mask, with `*` for any characters and `?` for one. Takes linear
 * time even with many stars.
 */
export function matcherOf(mask: string): (text: string) => boolean {
  const pattern = mask.toLowerCase();
  return (text) => {
    const candidate = text.toLowerCase();
    let textIndex = 0;
    let maskIndex = 0;
    /**
     * Backtracking state: the mask position after the last `*`, and the end of the text that this `*` has
     * matched.
     */
    let star = -1;
    let starEnd = 0;
    while (textIndex < candidate.length)
      if (pattern[maskIndex] === '*') {
        maskIndex += 1;
        star = maskIndex;
        starEnd = textIndex;
      } else if (
        maskIndex < pattern.length &&
        (pattern[maskIndex] === '?' || pattern[maskIndex] === candidate[textIndex])
      ) {
        maskIndex += 1;
        textIndex += 1;
      } else if (star !== -1) {
        starEnd += 1;
        textIndex = starEnd;
        maskIndex = star;
      } else return false;
    return /^\**$/.test(pattern.slice(maskIndex));
  };
}

/** Long work as a generator. Each step does a small part, such as one line of a reply. */
export type Steps = Generator<Pause, void, undefined>;

/**
 * Reads from the chat's state, and yields while history is loaded from disk. `view` may be called more than
 * once.
 */
export const readView = <Result>(
  session: IrcSession,
  view: (views: ConversationViews) => Result,
): Generator<Pause, Result, undefined> => session.views.read(() => view(session.views));

/**
 * A stack of one client's multi-step jobs. The most recently started job runs first, together with any jobs
 * that it starts.
 */
export class Jobs {
  #stack: Steps[] = [];
  /** Jobs started since the last step, in order. */
  #newlyStarted: Steps[] = [];
  #awaited: PendingReads | undefined;

  begin(steps: Steps): void {
    this.#newlyStarted.push(steps);
  }

  get isIdle(): boolean {
    return this.#stack.length === 0 && this.#newlyStarted.length === 0;
  }

  /** Whether the last step has begun reads of the history file that have not finished. */
  get isLoading(): boolean {
    return this.#awaited?.isDone === false;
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
    this.#awaited = step?.value ?? undefined;
    if (this.isLoading) this.#awaited?.whenDone(onLoaded);
  }

  drop(): void {
    this.#stack = [];
    this.#newlyStarted = [];
  }
}
