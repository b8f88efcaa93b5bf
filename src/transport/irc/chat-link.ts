import { withoutBrackets } from '../../chat/text/read-replies.ts';
import type { IrcSession } from './session.ts';

/** What the pipe service says on a connection. */
export interface ChatListener {
  received(text: string): void;
  /** The service has ended the connection. */
  ended(): void;
  /** So much waits that nothing more should be read for the moment. */
  readonly isBusy: boolean;
}

/** The other direction. */
export interface ChatPipe {
  write(text: string): void;
  /** Closes the connection once the service has taken what was written. */
  end(): void;
}

/** Opens a connection to the pipe service in this process. */
export type OpenChat = (listener: ChatListener) => ChatPipe;

/** The chat's answer to a command. */
export interface ChatReply {
  /** A code of the pipe protocol: `ok`, `denied`, `unavailable` … */
  readonly code: string;
  readonly text: string;
  /** The lines before the last one. */
  readonly lines: readonly string[];
}

/** Lines that the chat sends by itself. */
export type ChatPush =
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'notice'; readonly word: string; readonly rest: string };

/** How often the chat is told that results have arrived, as it keeps a limited number of them. */
const SETTLE_EVERY = 256;
/** What may wait to be taken. With more, the connection is not read. */
const MAX_WAITING_CHARACTERS = 16 * 1_024;

const LINE_BREAK: ChatReply = { code: 'invalid', text: 'line breaks are not allowed', lines: [] };
const CUT_OFF: ChatReply = { code: 'unavailable', text: 'the connection has ended', lines: [] };

/** One connection to the pipe service in this process. Numbers commands, and matches the answers. */
export class ChatLink implements ChatListener {
  readonly #pipe: ChatPipe;
  #onPush: (push: ChatPush) => void;
  readonly #waiting = new Map<
    string,
    { readonly answered: (reply: ChatReply) => void; readonly lines: string[] }
  >();
  #next = 1;
  #settledBelow = 1;
  /** `client`: the service remembers the result of each number until it is told that the answer has arrived. */
  #as: 'stranger' | 'client' = 'stranger';
  /** What the chat has said, from `#from` on. */
  #heard = '';
  #from = 0;
  /** `ended`: by the service, and nobody was told yet. `cut-off`: likewise, and whoever waited for an answer knows. */
  #state: 'open' | 'ended' | 'cut-off' | 'over' = 'open';

  constructor(open: OpenChat, onPush: (push: ChatPush) => void) {
    this.#onPush = onPush;
    this.#pipe = open(this);
  }

  /** Sends a command to the chat. `then` is called once. */
  ask(command: string, then: (reply: ChatReply) => void): void {
    // A SASL message may hold any bytes: what follows a line break would be a command of its own.
    if (/[\r\n]/.test(command)) {
      then(LINE_BREAK);
      return;
    }
    if (this.#isOver) {
      then(CUT_OFF);
      return;
    }
    const tag = String(this.#next);
    this.#next += 1;
    this.#waiting.set(tag, { answered: then, lines: [] });
    this.#pipe.write(`#${tag}|${command}\n`);
    if (this.#as === 'client' && this.#next >= this.#settledBelow + SETTLE_EVERY) this.#settle();
  }

  /** From now on the service treats this connection as a client with numbered commands. This is its next number. */
  becomeClient(next: number): void {
    this.#as = 'client';
    this.#next = next;
    this.#settledBelow = next;
  }

  received(text: string): void {
    if (this.#isOver) return;
    this.#heard = this.#heard.slice(this.#from) + text;
    this.#from = 0;
  }

  /** How much waits to be taken. */
  get heldCharacters(): number {
    return this.#heard.length - this.#from;
  }

  get hasLine(): boolean {
    return this.#heard.includes('\n', this.#from);
  }

  /** Takes the next line that has arrived whole, if there is one. */
  takeLine(): void {
    const end = this.#heard.indexOf('\n', this.#from);
    if (end === -1) return;
    const line = this.#heard.slice(this.#from, end);
    this.#from = end + 1;
    this.#line(line);
  }

  get isBusy(): boolean {
    return this.heldCharacters > MAX_WAITING_CHARACTERS;
  }

  /** The service has ended the connection. What it has said may tell why, so that is taken first. */
  ended(): void {
    if (this.#state === 'open') this.#state = 'ended';
  }

  get hasEnded(): boolean {
    return this.#state === 'ended';
  }

  get isCutOff(): boolean {
    return this.#state === 'cut-off';
  }

  get #isOver(): boolean {
    return this.#state === 'cut-off' || this.#state === 'over';
  }

  /** Nothing more will be answered. */
  cutOff(): void {
    this.#state = 'cut-off';
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { answered } of waiting) answered(CUT_OFF);
  }

  /** Closes the connection. */
  end(): void {
    this.#state = 'over';
    this.#onPush = () => undefined;
    this.#pipe.end();
  }

  /**
   * Deletes the account of a guest, and closes the connection. A guest leaves nothing behind: unread mail would prevent the deletion.
   * @param deleted called when that is done.
   */
  endGuest(name: string, deleted: () => void = () => undefined): void {
    this.#onPush = () => undefined;
    this.ask(`6|${Number.MAX_SAFE_INTEGER}`, () => undefined);
    this.ask(`5|${name}123`, () => {
      this.end();
      deleted();
    });
  }

  /** Lets the chat forget earlier results. */
  #settle(): void {
    const [oldest = String(this.#next)] = this.#waiting.keys();
    this.#settledBelow = Number(oldest);
    this.#pipe.write(`settle|${oldest}\n`);
  }

  #line(line: string): void {
    if (line.startsWith('@')) this.#onPush({ kind: 'line', text: line.slice(1) });
    else if (line.startsWith('!')) {
      const [word, rest] = cut(line.slice(1));
      this.#onPush({ kind: 'notice', word, rest });
    } else if (line.startsWith('#')) {
      const [tag, answer] = cut(line.slice(1));
      const [code, text] = cut(answer);
      const question = this.#waiting.get(tag);
      if (question === undefined) return;
      if (code === '+') {
        question.lines.push(text);
        return;
      }
      this.#waiting.delete(tag);
      question.answered({ code, text, lines: question.lines });
    }
  }
}

/** The connections of one client. The first one is in use. While a guest becomes somebody else there are two, as the pipe service knows one client on each. */
export class ChatLinks {
  readonly #open: () => ChatLink;
  #links: readonly [ChatLink, ...ChatLink[]];

  constructor(open: OpenChat, onPush: (push: ChatPush) => void) {
    this.#open = () => new ChatLink(open, onPush);
    this.#links = [this.#open()];
  }

  get first(): ChatLink {
    return this.#links[0];
  }

  /** Opens another one, which is the first from now on. */
  add(): void {
    this.#links = [this.#open(), ...this.#links];
  }

  /** The one before is in use again. */
  dropFirst(): void {
    const [first, ...others] = this.#links;
    const [second] = others;
    if (second === undefined) return;
    first.end();
    this.#links = [second];
  }

  /** Deletes the account of the guest who used the one before. */
  endGuest(name: string, then: () => void = () => undefined): void {
    const [first, before] = this.#links;
    before?.endGuest(name, () => {
      this.#links = [first];
      then();
    });
  }

  get isBusy(): boolean {
    return this.#links.some((it) => it.isBusy);
  }

  get heldCharacters(): number {
    return this.#links.reduce((sum, it) => sum + it.heldCharacters, 0);
  }

  get hasLine(): boolean {
    return this.#links.some((it) => it.hasLine);
  }

  takeLine(): void {
    this.#links.find((it) => it.hasLine)?.takeLine();
  }

  /** Whether a connection has ended that was in use, or the one that was left to go on with. */
  get hasEnded(): boolean {
    return this.#links.some((it) => it.hasEnded) || (this.#links.length === 1 && this.first.isCutOff);
  }

  /** The service has ended a connection, and what waits for its answers is told so. `one`: there is another one to go on with. */
  lose(): 'all' | 'one' {
    const remains = this.#links.length > 1 ? 'one' : 'all';
    this.#links.find((it) => it.hasEnded)?.cutOff();
    return remains;
  }

  end(): void {
    for (const link of this.#links) link.end();
  }
}

const cut = (text: string): readonly [string, string] => {
  const bar = text.indexOf('|');
  return bar === -1 ? [text, ''] : [text.slice(0, bar), text.slice(bar + 1)];
};

/** `id=17;at=…;state=said` */
export const factsOf = (text: string): ReadonlyMap<string, string> =>
  new Map(
    text.split(';').map((fact) => {
      const equals = fact.indexOf('=');
      return equals === -1 ? [fact, ''] : [fact.slice(0, equals), fact.slice(equals + 1)];
    }),
  );

/** Tells the client what the chat says by itself. */
export function takePush(session: IrcSession, push: ChatPush): void {
  if (session.state === 'ended') return;
  if (push.kind === 'line') {
    session.feed.take(push.text);
    return;
  }
  switch (push.word) {
    case 'gap':
      session.feed.gap(push.rest);
      return;
    case 'changed':
      session.rooms.changed(session.context.clock.nowMs());
      return;
    case 'online':
    case 'offline':
      session.watch.changed(push.rest, push.word);
      return;
    case 'profile':
      session.watch.says(push.rest);
      return;
    case 'reactions':
      session.reactions.changed(push.rest);
      return;
    case 'read':
      session.feed.readElsewhere(push.rest);
      return;
    case 'replaced':
      session.close('replaced by another connection with the same device name');
      return;
    case 'logged-out':
      // Before the login is answered, this concerns an earlier login of the same device.
      if (session.person === session.leaving) return;
      session.close(WHY[push.rest] ?? 'you were logged out');
      return;
    case 'shutdown':
      session.close('this node is restarting, please reconnect');
      return;
    default:
  }
}

const WHY: Readonly<Record<string, string>> = {
  deleted: 'your account was deleted',
  password: 'you were logged out: the password was changed, or this app password was revoked',
  operator: 'you were logged out by an operator',
  lapsed: 'you were logged out: single sign-on has expired; sign in again on the web page',
};

/** The chat's own words, without the brackets in which people at a terminal read them. */
export const whyNot = ({ text }: ChatReply): string => withoutBrackets(text);
