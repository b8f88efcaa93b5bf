/*
 * IRC commands are translated into the chat's own line protocol, the pipe protocol, whose server is the "pipe
 * service". `ChatLink` is one in-process connection to it, and `ChatLinks` holds those of one IRC client.
 * `handlePush` routes the lines that the service sends without a request.
 */

import { idOfName } from '../../chat/text/account-ids.ts';
import { readNotice } from '../../client/notices.ts';
import { requestLine } from '../../client/request-lines.ts';
import { redactQuietDeletions } from './quiet-deletions.ts';
import type { IrcSession } from './session.ts';

/** Receives the output of the pipe service on one connection. */
export interface ChatListener {
  received(text: string): void;
  /** The service has ended the connection. */
  ended(): void;
  /** Whether so much is buffered that reading should pause. */
  readonly isBusy: boolean;
}

/** The sending side of a connection to the pipe service. */
export interface ChatPipe {
  write(text: string): void;
  /** Closes the connection once the service has read what was written. */
  end(): void;
}

/** Opens a connection to the pipe service in this process. */
export type OpenChat = (listener: ChatListener) => ChatPipe;

/** The chat's answer to a command. */
export interface ChatReply {
  /** A code of the pipe protocol: `ok`, `denied`, `unavailable` … */
  readonly code: string;
  readonly text: string;
  /** The earlier lines of a reply that has several. `text` is the last one. */
  readonly lines: readonly string[];
}

/**
 * Output that the pipe service sends without a request: a `line` of a conversation (a message or an event),
 * or a `notice` of the form `word|rest`.
 */
export type ChatPush =
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'notice'; readonly word: string; readonly rest: string };

/**
 * After this many commands, the link acknowledges their results, because the chat stores only a limited
 * number of unacknowledged results.
 */
const ACKNOWLEDGE_EVERY = 256;
/** The most characters to buffer. Above that, the connection is not read. */
const MAX_BUFFERED_CHARACTERS = 16 * 1_024;

const LINE_BREAK_REPLY: ChatReply = { code: 'invalid', text: 'line breaks are not allowed', lines: [] };
const CUT_OFF_REPLY: ChatReply = { code: 'unavailable', text: 'the connection has ended', lines: [] };

/** One connection to the pipe service in this process. Numbers commands, and matches the answers. */
export class ChatLink implements ChatListener {
  readonly #pipe: ChatPipe;
  #onPush: (push: ChatPush) => void;
  /** The unanswered commands, oldest first. A command's tag is its number, the `7` in `#7|join|#tea`. */
  readonly #pendingByTag = new Map<
    string,
    { readonly onReply: (reply: ChatReply) => void; readonly lines: string[] }
  >();
  #nextNumber = 1;
  /** The results of all commands with a lower number have been acknowledged. */
  #acknowledgedBelow = 1;
  /**
   * For a `client`, the service stores each command's result until the link acknowledges it. An `anonymous`
   * link has not identified itself as a client yet.
   */
  #role: 'anonymous' | 'client' = 'anonymous';
  /** Text received from the service. The unprocessed part starts at `#offset`. */
  #buffer = '';
  #offset = 0;
  /**
   * The state of the connection.
   * - `ended`: the service has closed it, and buffered lines are still being processed.
   * - `cut-off`: the service has closed it, and the pending commands have been failed.
   * - `closed-by-us`: this side has closed it.
   */
  #state: 'open' | 'ended' | 'cut-off' | 'closed-by-us' = 'open';

  constructor(open: OpenChat, onPush: (push: ChatPush) => void) {
    this.#onPush = onPush;
    this.#pipe = open(this);
  }

  /** Sends a command to the chat. `callback` is called once. */
  request(command: string, callback: (reply: ChatReply) => void): void {
    // A SASL message may contain any bytes, and a line break would inject another command.
    if (/[\r\n]/.test(command)) {
      callback(LINE_BREAK_REPLY);
      return;
    }
    if (this.#isUnusable) {
      callback(CUT_OFF_REPLY);
      return;
    }

    const tag = String(this.#nextNumber);
    this.#nextNumber += 1;
    this.#pendingByTag.set(tag, { onReply: callback, lines: [] });
    this.#pipe.write(`#${tag}|${command}\n`);

    if (this.#role === 'client' && this.#nextNumber >= this.#acknowledgedBelow + ACKNOWLEDGE_EVERY)
      this.#acknowledgeResults();
  }

  /** Marks the connection as a client with numbered commands. `next` is its next command number. */
  becomeClient(next: number): void {
    this.#role = 'client';
    this.#nextNumber = next;
    this.#acknowledgedBelow = next;
  }

  received(text: string): void {
    if (this.#isUnusable) return;
    this.#buffer = this.#buffer.slice(this.#offset) + text;
    this.#offset = 0;
  }

  /** The number of received characters that are not processed yet. */
  get bufferedCharacters(): number {
    return this.#buffer.length - this.#offset;
  }

  get hasLine(): boolean {
    return this.#buffer.includes('\n', this.#offset);
  }

  /** Processes the next complete line, if there is one. */
  processLine(): void {
    const end = this.#buffer.indexOf('\n', this.#offset);
    if (end === -1) return;
    const line = this.#buffer.slice(this.#offset, end);
    this.#offset = end + 1;
    this.#handleLine(line);
  }

  get isBusy(): boolean {
    return this.bufferedCharacters > MAX_BUFFERED_CHARACTERS;
  }

  /**
   * Records that the service has closed the connection. Buffered lines are still processed first, because
   * they may give the reason.
   */
  ended(): void {
    if (this.#state === 'open') this.#state = 'ended';
  }

  get hasEnded(): boolean {
    return this.#state === 'ended';
  }

  get isCutOff(): boolean {
    return this.#state === 'cut-off';
  }

  get #isUnusable(): boolean {
    return this.#state === 'cut-off' || this.#state === 'closed-by-us';
  }

  /** Fails all pending and future commands. */
  cutOff(): void {
    this.#state = 'cut-off';
    const pending = [...this.#pendingByTag.values()];
    this.#pendingByTag.clear();
    for (const { onReply } of pending) onReply(CUT_OFF_REPLY);
  }

  /** Closes the connection. */
  end(): void {
    this.#state = 'closed-by-us';
    this.#onPush = () => undefined;
    this.#pipe.end();
  }

  /**
   * Deletes a temporary account, and closes the connection. Acknowledges all messages first, because unread
   * ones would prevent the deletion.
   */
  endTemporary(name: string, onDeleted: () => void = () => undefined): void {
    this.#onPush = () => undefined;
    this.request(requestLine('acknowledge', Number.MAX_SAFE_INTEGER), () => undefined);
    this.request(requestLine('delete-account', idOfName(name)), () => {
      this.end();
      onDeleted();
    });
  }

  /**
   * Acknowledges all results before the oldest pending command (pipe command `settle`), so that the chat can
   * discard them.
   */
  #acknowledgeResults(): void {
    const [oldest = String(this.#nextNumber)] = this.#pendingByTag.keys();
    this.#acknowledgedBelow = Number(oldest);
    this.#pipe.write(`settle|${oldest}\n`);
  }

  /**
   * Dispatches a line by its prefix. `@` marks a conversation's line, `!` a notice, and `#` the reply to a
   * numbered command. In a reply, the code `+` means that more lines follow.
   */
  #handleLine(line: string): void {
    if (line.startsWith('@')) this.#onPush({ kind: 'line', text: line.slice(1) });
    else if (line.startsWith('!')) {
      const [word, rest] = splitAtBar(line.slice(1));
      this.#onPush({ kind: 'notice', word, rest });
    } else if (line.startsWith('#')) {
      const [tag, answer] = splitAtBar(line.slice(1));
      const [code, text] = splitAtBar(answer);
      const pending = this.#pendingByTag.get(tag);
      if (pending === undefined) return;

      if (code === '+') {
        pending.lines.push(text);
        return;
      }
      this.#pendingByTag.delete(tag);
      pending.onReply({ code, text, lines: pending.lines });
    }
  }
}

/**
 * One IRC client's connections to the pipe service. The first is in use. There are two while it switches from
 * a temporary account to another, because each connection can have only one client.
 */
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

  /** Opens another connection, which becomes the first. */
  add(): void {
    this.#links = [this.#open(), ...this.#links];
  }

  /** Replaces the connection that is in use with a new one. */
  renewFirst(): void {
    const [first, ...others] = this.#links;
    first.end();
    this.#links = [this.#open(), ...others];
  }

  /** Closes the newer connection, and returns to the older one. */
  dropFirst(): void {
    const [first, ...others] = this.#links;
    const [second] = others;
    if (second === undefined) return;
    first.end();
    this.#links = [second];
  }

  /** Deletes the temporary account on the older connection. */
  endTemporary(name: string, callback: () => void = () => undefined): void {
    const [first, older] = this.#links;
    older?.endTemporary(name, () => {
      this.#links = [first];
      callback();
    });
  }

  get isBusy(): boolean {
    return this.#links.some((link) => link.isBusy);
  }

  get bufferedCharacters(): number {
    return this.#links.reduce((sum, link) => sum + link.bufferedCharacters, 0);
  }

  get hasLine(): boolean {
    return this.#links.some((link) => link.hasLine);
  }

  processLine(): void {
    this.#links.find((link) => link.hasLine)?.processLine();
  }

  /** Whether the service has just closed a connection, or the only remaining one is cut off. */
  get hasEnded(): boolean {
    return this.#links.some((link) => link.hasEnded) || (this.#links.length === 1 && this.first.isCutOff);
  }

  /**
   * Fails the pending commands of a connection that the service has closed. Returns whether the client has
   * lost `one` of two connections, or `all`.
   */
  failEndedLink(): 'all' | 'one' {
    const lost = this.#links.length > 1 ? 'one' : 'all';
    this.#links.find((link) => link.hasEnded)?.cutOff();
    return lost;
  }

  end(): void {
    for (const link of this.#links) link.end();
  }
}

const splitAtBar = (text: string): readonly [string, string] => {
  const bar = text.indexOf('|');
  return bar === -1 ? [text, ''] : [text.slice(0, bar), text.slice(bar + 1)];
};

/** Handles a push from the chat on behalf of an IRC client. */
export function handlePush(session: IrcSession, push: ChatPush): void {
  if (session.state === 'ended') return;
  if (push.kind === 'line') {
    session.feed.onLine(push.text);
    return;
  }

  const notice = readNotice(push.word, push.rest);
  switch (notice?.kind) {
    // The service has skipped lines, because the client is far behind.
    case 'gap':
      session.feed.onGap(notice);
      return;
    case 'reload':
      redactQuietDeletions(session, notice);
      return;
    // The account's list of conversations may have changed.
    case 'chats':
      session.rooms.changed(session.context.clock.nowMs());
      return;
    case 'online':
    case 'offline':
      session.watch.changed(notice.name, notice.kind);
      return;
    case 'profile-fields':
      session.watch.onProfileChanged(notice.name, notice.fields);
      return;
    case 'reactions':
      session.reactions.changed(notice.conversation, notice.message);
      return;
    case 'read':
      session.feed.readElsewhere(notice.conversation);
      return;
    case 'replaced':
      session.close('replaced by another connection with the same device name');
      return;
    case 'logged-out':
      // Ignore it while a login is still pending, because it then concerns an earlier login of the same
      // device. `person` is the logged-in user, and `formerPerson` the temporary account that is being left.
      // During a first login both are null, and during a switch both are the temporary account.
      if (session.person === session.formerPerson) return;
      session.close(LOGOUT_MESSAGES[notice.reason] ?? 'you were logged out');
      return;
    case 'shutdown':
      session.close('this node is restarting, please reconnect');
      return;
    default:
  }
}

/** The closing message for each reason of a `logged-out` notice. */
const LOGOUT_MESSAGES: Readonly<Record<string, string>> = {
  deleted: 'your account was deleted',
  password: 'you were logged out: the password was changed, or this app password was revoked',
  operator: 'you were logged out by an operator',
  lapsed: 'you were logged out: single sign-on has expired; sign in again on the web page',
  'signed-out': 'you were logged out from another device, which also revoked your app passwords',
  'too-old': 'you were logged out: the login has expired; connect again',
  'second-factor':
    'you were logged out: your account needs a second factor now, or has a new one; create an app password on the web page',
};
