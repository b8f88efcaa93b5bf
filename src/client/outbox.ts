/*
 * The client's queue of unanswered commands (`Outbox`), and the checks that decide whether and when a command
 * may be sent.
 *
 * Commands are lines of the pipe protocol (docs/reference/protocol.md), such as `3|wayne|hello`. A command is
 * first *waiting*, then gets a *number* when it is sent, and is *in flight* until it is answered or the
 * connection is lost. The client sends two kinds of line by itself: `6|id` acknowledges received messages,
 * and `hello` confirms received replies, so that the cluster can discard its copies.
 */

import { idOfName } from '../chat/text/account-ids.ts';
import type { Acknowledgement } from './acknowledgement-queue.ts';
import { requestLine } from './request-lines.ts';
import { lookupFor } from './pending-edit.ts';
import type { SavedState } from './saved-state.ts';

/** Why a line cannot be sent as a command, in a sentence for the user; undefined if it can. */
export function validateLine(line: string, maxBytes: number): string | undefined {
  if (/[\r\n]/.test(line)) return 'A command cannot contain line breaks.';
  if (line.trim() === '') return 'The command is empty.';
  if (line.startsWith('#')) return 'Remove the tag (#…|). The client numbers commands itself.';
  if (/^hello(?:\||$)/.test(line)) return 'The client sends hello itself.';
  if (/^6(?:\||$)/.test(line)) return 'The client acknowledges messages itself.';
  const bytes = new TextEncoder().encode(line).length;
  if (bytes > maxBytes) return `The line is too long (${bytes} bytes; the limit is ${maxBytes}).`;
  return undefined;
}

/** How a command affects the login if it succeeds. */
export type LoginEffect =
  /** Logs in as this account. `id` is empty if only the reply identifies the account. */
  | { readonly kind: 'login'; readonly id: string }
  /** `bye` ends the connection. The client is still logged in when it reconnects. */
  | { readonly kind: 'bye' }
  /** `5|id` logs the client out if it deletes the client's own account. */
  | { readonly kind: 'delete'; readonly id: string }
  | { readonly kind: 'none' };

/** A prefix that adds the code of a second factor to a login. */
const FACTOR_PREFIX = /^\s*(?:otp\s*|unenrol\s*|(?:enrol\s*|move-factor\s*\|[^|]*)\|[^|]*)\|[^|]*\|/i;

/**
 * Classifies a command. In the protocol, `1` and `register` create an account, and `5` deletes one. `0`,
 * `enter` (with a login code) and `vouch` (by single sign-on) log in, and so does `link`.
 */
export function loginEffect(line: string): LoginEffect {
  // The second field names the account. Only `register` has the new account's name in the third.
  const [verb = '', account = '', name = ''] = line.replace(FACTOR_PREFIX, '').split('|');
  switch (verb.trim().toLowerCase()) {
    case '1':
      return { kind: 'login', id: idOfName(account.trim()) };
    case 'register':
      return { kind: 'login', id: idOfName(name.trim()) };
    case '0':
    case 'enter':
      return { kind: 'login', id: account.trim() };
    case 'vouch':
    case 'link':
      return { kind: 'login', id: '' };
    case '5':
      return { kind: 'delete', id: account.trim() };
    case 'bye':
      return { kind: 'bye' };
    default:
      return { kind: 'none' };
  }
}

/**
 * Whether a command may change the login, or ends the connection. Such a command is sent alone. Otherwise, if
 * it were temporarily refused, later commands would run for the wrong account.
 */
export function changesLogin(line: string): boolean {
  return loginEffect(line).kind !== 'none';
}

/** Whether a command signs up. It then logs in as an account that did not exist before. */
export const createsAccount = (line: string): boolean =>
  /^\s*(?:1|register)\s*\|/i.test(line.replace(FACTOR_PREFIX, ''));

/**
 * Whether a line is one of the protocol's `SIGN_IN_FORMS`. These are never stored, because one has the seed
 * of a second factor, and the codes and tickets in all of them expire within minutes.
 */
export const isSignInForm = (line: string): boolean =>
  /^\s*(?:enrol|link|move-factor|otp|unenrol)\s*\|/i.test(line);

/** Matches a line with a secret. A test compares this list with the commands that declare `holdsSecret`. */
const WITH_SECRET =
  /^\s*(?:0|1|admin\s*\|\s*invite(?:-team|-guest)?|app|enter|hello|hook|invitation|pass|password|push|register|sign-out|verify|vouch)\s*(?:\||$)/i;

/**
 * Whether a command may contain a password, a secret code or a client ID. Such lines are left out where
 * others could read them.
 */
export const holdsPassword = (line: string): boolean =>
  changesLogin(line) || isSignInForm(line) || WITH_SECRET.test(line);

/**
 * Whether the client must confirm its received replies with a `hello` before this command. Messages returned
 * by `4` (read the mailbox) count as read only after that. An account with unread messages cannot be deleted,
 * and after `bye` there may be no other chance.
 */
export function needsConfirmedReplies(line: string): boolean {
  const { kind } = loginEffect(line);
  return kind === 'delete' || kind === 'bye';
}

/** Whether the reply to a command has messages from the mailbox, which count as read once it is confirmed. */
export const readsMailbox = (line: string): boolean => /^\s*4\s*(?:\||$)/.test(line);

/** A user command that was never sent, and so has no number yet. */
export interface WaitingCommand {
  /** The caller's ID for the request; null for a command restored from an earlier run. */
  readonly requestId: number | null;
  readonly line: string;
  /** When to give it up; null: never. */
  readonly deadlineMs: number | null;
}

/**
 * A command with a number, which fixes its position in the cluster's order. The outbox mutates it in place.
 */
export interface NumberedCommand {
  readonly number: number;
  readonly line: string;
  readonly purpose: Purpose;
  sendState: SendState;
  /**
   * Whether the command may have run. `none`: every attempt was definitely refused. `possible`: an attempt
   * got no reply, or `unknown`. A later `unavailable` covers only its own attempt, and does not clear the
   * doubt.
   */
  doubt: 'none' | 'possible';
  /** How often the command was temporarily refused. */
  refusedTries: number;
  /** The reply lines received so far. */
  replyLines: string[];
  replyLength: number;
}

/**
 * Whether the user issued a command, or the client itself: to acknowledge messages, to prepare an edit, or to
 * learn whether it is still logged in.
 */
type Purpose =
  | { readonly kind: 'user'; readonly command: WaitingCommand }
  | { readonly kind: 'acknowledge'; readonly what: Acknowledgement }
  | { readonly kind: 'lookup' }
  | { readonly kind: 'login-check' };

export type SendState =
  | { readonly kind: 'to-send' }
  | { readonly kind: 'sent' }
  | { readonly kind: 'to-retry'; readonly atMs: number };

export type NextToResend =
  | { readonly kind: 'command'; readonly command: NumberedCommand }
  /** A command is waiting for its retry, and nothing may overtake it. */
  | { readonly kind: 'blocked' }
  | { readonly kind: 'none' };

/**
 * Holds the commands without a final reply: first the numbered ones in order, then those not sent yet. A
 * command gets its number when it is first sent, and keeps it.
 */
export class Outbox {
  readonly #maxWaiting: number;
  readonly #numbered = new Map<number, NumberedCommand>();
  #waiting: WaitingCommand[] = [];
  #nextNumber = 1;
  #inFlight = 0;

  constructor(maxWaiting: number) {
    this.#maxWaiting = maxWaiting;
  }

  /**
   * Restores the commands of an earlier run. The numbered ones are in doubt, which means that they may have
   * run.
   */
  restore(saved: SavedState): void {
    this.#nextNumber = saved.nextNumber;
    const lookups = new Set(saved.waiting.map(lookupFor));
    const purposeOf = (line: string): Purpose => {
      const acknowledgedId = /^6\|(\d+)$/.exec(line)?.[1];
      if (acknowledgedId !== undefined)
        return { kind: 'acknowledge', what: { id: Number(acknowledgedId), covers: [] } };
      if (lookups.has(line)) return { kind: 'lookup' };
      return { kind: 'user', command: { requestId: null, line, deadlineMs: null } };
    };

    for (const { number, line } of saved.unanswered)
      this.#numbered.set(number, { ...newCommand(number, line, purposeOf(line)), doubt: 'possible' });
    this.#waiting = saved.waiting.map((line) => ({ requestId: null, line, deadlineMs: null }));
  }

  /**
   * The lowest command number without a final reply. The next `hello` sends it, to confirm all replies below
   * it.
   */
  get lowestUnanswered(): number {
    for (const number of this.#numbered.keys()) return number;
    return this.#nextNumber;
  }

  get nextNumber(): number {
    return this.#nextNumber;
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  get numbered(): readonly NumberedCommand[] {
    return [...this.#numbered.values()];
  }

  get waiting(): readonly WaitingCommand[] {
    return this.#waiting;
  }

  /** The number of user commands without a final reply. */
  get unanswered(): number {
    let count = this.#waiting.length;
    for (const command of this.#numbered.values()) if (command.purpose.kind === 'user') count += 1;
    return count;
  }

  /** Whether an acknowledgement of messages is unanswered. */
  get isAcknowledging(): boolean {
    return this.#someNumbered((command) => command.purpose.kind === 'acknowledge');
  }

  /** Whether a numbered command may change the login. */
  get isChangingLogin(): boolean {
    return this.#someNumbered((command) => changesLogin(command.line));
  }

  /** Whether a user command that was temporarily refused still has no final reply. */
  get isRetrying(): boolean {
    return this.#someNumbered(({ refusedTries, purpose }) => refusedTries > 0 && purpose.kind === 'user');
  }

  get(number: number): NumberedCommand | undefined {
    return this.#numbered.get(number);
  }

  add(command: WaitingCommand): 'added' | 'full' {
    if (this.#waiting.length >= this.#maxWaiting) return 'full';
    this.#waiting.push(command);
    return 'added';
  }

  /** Gives a waiting command its number. */
  number(command: WaitingCommand): NumberedCommand {
    this.#waiting.splice(this.#waiting.indexOf(command), 1);
    return this.#assignNumber(command.line, { kind: 'user', command });
  }

  numberAcknowledgement(what: Acknowledgement): NumberedCommand {
    return this.#assignNumber(requestLine('acknowledge', what.id), { kind: 'acknowledge', what });
  }

  numberLoginCheck(line: string): NumberedCommand {
    return this.#assignNumber(line, { kind: 'login-check' });
  }

  /** The waiting commands up to the first change of the login. A lookup holds only for one account. */
  get waitingForThisLogin(): readonly WaitingCommand[] {
    const end = this.#waiting.findIndex(({ line }) => changesLogin(line));
    return end === -1 ? this.#waiting : this.#waiting.slice(0, end);
  }

  /** Numbers the next lookup that a pending edit needs. They travel together, so edits share a round trip. */
  numberLookup(): NumberedCommand | undefined {
    const asked = new Set(
      this.numbered.flatMap(({ purpose, line }) => (purpose.kind === 'lookup' ? line : [])),
    );
    for (const { line } of this.waitingForThisLogin) {
      const lookup = lookupFor(line);
      if (lookup !== null && !asked.has(lookup)) return this.#assignNumber(lookup, { kind: 'lookup' });
    }
    return undefined;
  }

  /** Changes the line of a waiting command, which keeps its place. */
  rewrite(command: WaitingCommand, line: string): void {
    this.#waiting[this.#waiting.indexOf(command)] = { ...command, line };
  }

  /** The lowest-numbered command to resend, unless it has to wait for its retry. */
  nextToResend(nowMs: number): NextToResend {
    for (const command of this.#numbered.values()) {
      switch (command.sendState.kind) {
        case 'sent':
          break;
        case 'to-retry':
          return command.sendState.atMs <= nowMs ? { kind: 'command', command } : { kind: 'blocked' };
        case 'to-send':
          return { kind: 'command', command };
        default:
          return command.sendState satisfies never;
      }
    }
    return { kind: 'none' };
  }

  /** When the next retry is due after `nowMs`; Infinity if none is. */
  nextRetryMs(nowMs: number): number {
    let nextMs = Infinity;
    for (const { sendState } of this.#numbered.values())
      if (sendState.kind === 'to-retry' && sendState.atMs > nowMs) nextMs = Math.min(nextMs, sendState.atMs);
    return nextMs;
  }

  markSent(command: NumberedCommand): void {
    this.#removeFromFlight(command);
    command.sendState = { kind: 'sent' };
    this.#inFlight += 1;
  }

  retryAt(command: NumberedCommand, atMs: number): void {
    this.#removeFromFlight(command);
    clearPartialReply(command);
    command.refusedTries += 1;
    command.sendState = { kind: 'to-retry', atMs };
  }

  /**
   * Removes a command that has its final reply or was given up, so that `lowestUnanswered` can advance past
   * it.
   */
  settle(command: NumberedCommand): void {
    this.#removeFromFlight(command);
    this.#numbered.delete(command.number);
  }

  dropWaiting(commands: ReadonlySet<WaitingCommand>): void {
    this.#waiting = this.#waiting.filter((command) => !commands.has(command));
  }

  /** Marks the commands in flight as in doubt, and to be resent. */
  connectionLost(): void {
    for (const command of this.#numbered.values()) {
      if (command.sendState.kind !== 'sent') continue;
      command.sendState = { kind: 'to-send' };
      command.doubt = 'possible';
      clearPartialReply(command);
    }
    this.#inFlight = 0;
  }

  /**
   * Restarts the numbering for a new client ID, as after the session has expired. Requeues the commands
   * that certainly did not run. Removes and returns those in doubt.
   * An attempt that is still in flight does not put its command in doubt. A connection's commands run and are
   * answered in order, so such an attempt follows the one that found the session expired, and cannot run.
   */
  resetSession(): readonly NumberedCommand[] {
    this.#inFlight = 0;
    const all = this.numbered;
    const notRun = all.flatMap(({ doubt, purpose }) =>
      doubt === 'none' && purpose.kind === 'user' ? [purpose.command] : [],
    );
    this.#numbered.clear();
    this.#nextNumber = 1;
    this.#waiting.unshift(...notRun);
    return all.filter((command) => command.doubt === 'possible' && command.purpose.kind === 'user');
  }

  #assignNumber(line: string, purpose: Purpose): NumberedCommand {
    const command = newCommand(this.#nextNumber, line, purpose);
    this.#nextNumber += 1;
    this.#numbered.set(command.number, command);
    return command;
  }

  #removeFromFlight(command: NumberedCommand): void {
    if (command.sendState.kind === 'sent' && this.#numbered.has(command.number)) this.#inFlight -= 1;
  }

  #someNumbered(test: (command: NumberedCommand) => boolean): boolean {
    for (const command of this.#numbered.values()) if (test(command)) return true;
    return false;
  }
}

function newCommand(number: number, line: string, purpose: Purpose): NumberedCommand {
  return {
    number,
    line,
    purpose,
    sendState: { kind: 'to-send' },
    doubt: 'none',
    refusedTries: 0,
    replyLines: [],
    replyLength: 0,
  };
}

function clearPartialReply(command: NumberedCommand): void {
  command.replyLines = [];
  command.replyLength = 0;
}
