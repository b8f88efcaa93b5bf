import type { Pause, PendingReads } from '../../../base/cold-store.ts';
import type { ConversationViews } from '../../../chat/views/conversation-views.ts';
import type { IrcSession } from '../session.ts';

/** The handler of an IRC command. */
export interface IrcCommand {
  /** When the command is allowed. `open` means only after a login. */
  readonly when: 'always' | 'open';
  /** The minimum number of parameters. */
  readonly params: number;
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

/** Whether `target` names this server. IRC clients see only one server, so every existing nick names it, too. `NAME123` is an account's ID. */
export const isThisServer = ({ context }: IrcSession, target: string): boolean =>
  matcherOf(target)(context.server) || context.chat.credentialById(`${target}123`) !== undefined;

export const listOf = (text: string): readonly string[] => text.split(',').filter((it) => it !== '');

/** Returns a case-insensitive matcher for a mask, with `*` for any characters and `?` for one. Takes linear time even with many stars. */
export function matcherOf(mask: string): (text: string) => boolean {
  const wanted = mask.toLowerCase();
  return (text) => {
    const given = text.toLowerCase();
    let at = 0;
    let place = 0;
    /** Backtracking state: the mask position after the last `*`, and the end of the text that this `*` has matched. */
    let star = -1;
    let starEnd = 0;
    while (at < given.length)
      if (wanted[place] === '*') {
        place += 1;
        star = place;
        starEnd = at;
      } else if (place < wanted.length && (wanted[place] === '?' || wanted[place] === given[at])) {
        place += 1;
        at += 1;
      } else if (star !== -1) {
        starEnd += 1;
        at = starEnd;
        place = star;
      } else return false;
    return /^\**$/.test(wanted.slice(place));
  };
}

/** Long work as a generator. Each step does a small part, such as one line of a reply. */
export type Steps = Generator<Pause, void, undefined>;

/** Reads from the chat's state, and yields while history is loaded from disk. `view` may be called more than once. */
export const read = <Result>(
  session: IrcSession,
  view: (views: ConversationViews) => Result,
): Generator<Pause, Result, undefined> => session.views.read(() => view(session.views));

/** A stack of one client's multi-step jobs. The most recently started job runs first, together with any jobs that it starts. */
export class Jobs {
  #open: Steps[] = [];
  /** Jobs started since the last step, in order. */
  #begun: Steps[] = [];
  #awaited: PendingReads | undefined;

  begin(steps: Steps): void {
    this.#begun.push(steps);
  }

  get areDone(): boolean {
    return this.#open.length === 0 && this.#begun.length === 0;
  }

  /** Whether the last step has begun reads of the history file that have not finished. */
  get areLoading(): boolean {
    return this.#awaited?.isDone === false;
  }

  /** Runs one step of the first job, if there is one. Calls `onLoaded` when that step's disk reads have finished. */
  step(onLoaded: () => void): void {
    this.#open.unshift(...this.#begun.splice(0));
    const [first] = this.#open;
    const step = first?.next();
    if (step?.done === true) this.#open.shift();
    this.#awaited = step?.value ?? undefined;
    if (this.areLoading) this.#awaited?.whenDone(onLoaded);
  }

  drop(): void {
    this.#open = [];
    this.#begun = [];
  }
}
