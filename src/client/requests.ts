import { isAbortSignal, describeValue, type AbortSignalLike } from '../base/arguments.ts';
import { idOfName, nameOfId } from '../chat/text/account-ids.ts';
import {
  messageInMailboxLine,
  nameInLogin,
  namesInList,
  withoutBrackets,
} from '../chat/text/read-replies.ts';
import type { MessageRef } from './messages.ts';
import type { RequestLine } from './request-lines.ts';
import { parseFields } from './rooms.ts';
import type { PushedMessage } from './server-line.ts';
import type { ClientReply } from './client-types.ts';

/*
 * The parts that all methods of the client share: options, `ClientError`, argument checks, and parsers for
 * the basic replies.
 */

/** Options for a single command. */
export interface CommandOptions {
  /**
   * Stops waiting for the reply, as with `AbortSignal.timeout(2_000)` or an `AbortController`. The method
   * then rejects with `ClientError`. Its code is `NOT_DONE`, or `IN_DOUBT` if the command was already sent.
   * Its `cause` is the signal's reason.
   */
  readonly signal?: AbortSignalLike | undefined;
  /**
   * The received message that this command answers, as in `send(message.from, 'pong', { answers: message })`.
   *
   * A message normally counts as read only when the program asks for the next one. A bot that dies between
   * its answer and that moment gets the message again, and answers twice. With this option, the message
   * counts as read as soon as the client has queued the command. The `stateFile` saves the command and that
   * mark together, so the next run has either both or neither.
   */
  readonly answers?: Pick<PushedMessage, 'id'> | undefined;
}

/** The interface through which the client's methods send commands. */
export interface CommandSender {
  /** Runs a command, and rejects with `ClientError` if it was refused. */
  readonly runCommand: (line: RequestLine, options: CommandOptions) => Promise<ClientReply>;
  /**
   * Throws the `ClientError` with which `runCommand` would reject these arguments. A method with several
   * steps checks all its commands before the first step.
   */
  readonly assertCommand?: (line: RequestLine, options: CommandOptions) => void;
  /**
   * Escapes a text for the last field of a line.
   * @throws {ClientError} `INVALID_COMMAND` if it has line breaks, and the client is not a device.
   */
  readonly escapeField: (text: string) => string;
  /** How often the client has connected. It reveals a move even if all nodes share one HTTP address. */
  readonly connectionCount?: (() => number) | undefined;
}

/**
 * Nothing was done, because the client did not accept the command:
 * - `BAD_ARGUMENT`: an argument is invalid. `INVALID_COMMAND`: the client or the cluster does not understand
 *   the command.
 * - `OUTBOX_FULL`: too many commands are queued. `CLOSED`: the client is closing or closed.
 *
 * Nothing was done, because the cluster refused it:
 * - `TAKEN`: the name is taken. `NOT_FOUND`: no such account or recipient; at a login also a wrong password.
 * - `DENIED`: not logged in, or not as the required account. `NOT_EMPTY`: the account has unread messages.
 * - `FULL`: a mailbox or the cluster is full. `REFUSED`: any other reason, given in the message.
 *
 * A signal, `giveUpAfterMs` or `close` ended the wait for the reply:
 * - `NOT_DONE`: nothing was done. `IN_DOUBT`: it may have been done. `KEPT`: the next run with the same state
 *   file retries it.
 *
 * - `LOGGED_OUT`: no messages arrive until the client logs in again.
 * - `STATE_FILE`: the state file cannot be read or written; the message says why and what to do.
 */
export type ClientErrorCode =
  | 'BAD_ARGUMENT'
  | 'INVALID_COMMAND'
  | 'OUTBOX_FULL'
  | 'CLOSED'
  | 'TAKEN'
  | 'NOT_FOUND'
  | 'DENIED'
  | 'NOT_EMPTY'
  | 'FULL'
  | 'REFUSED'
  | 'NOT_DONE'
  | 'IN_DOUBT'
  | 'KEPT'
  | 'LOGGED_OUT'
  | 'STATE_FILE';

/**
 * An error of a command, or of the client. Programs should check `code`, because the message is meant for
 * people.
 */
export class ClientError extends Error {
  override readonly name = 'ClientError';
  /** Stable from release to release. */
  readonly code: ClientErrorCode;

  constructor(code: ClientErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.code = code;
  }
}

/*
 * The argument checks below throw `ClientError` (`BAD_ARGUMENT`), so that an invalid name or text never turns
 * into another command.
 */

export const badArgument = (sentence: string): ClientError =>
  new ClientError('BAD_ARGUMENT', `Invalid argument: ${sentence}`);

/** Checks an account name or ID, which must fit into one `|`-separated field. */
export function assertAccount(argument: string, value: unknown): void {
  if (typeof value !== 'string' || value.trim() === '')
    throw badArgument(`${argument} must be the name or ID of an account, not ${describeValue(value)}.`);
  if (/[|\r\n]/.test(value))
    throw badArgument(`${argument} must be a name without | or line breaks, not ${describeValue(value)}.`);
}

/** Checks a room name, for commands that apply only to rooms. */
export function assertRoom(value: unknown): void {
  if (typeof value !== 'string' || !/^#[^|\r\n]+$/.test(value.trim()))
    throw badArgument(`a room name must start with #, as in '#lobby', not ${describeValue(value)}.`);
}

/** Checks the name of a room or a user. */
export function assertConversation(value: unknown): void {
  if (typeof value !== 'string' || !/^[^|\r\n]+$/.test(value.trim()))
    throw badArgument(
      `a conversation must be a room or a user, as in '#lobby' or 'ann', not ${describeValue(value)}.`,
    );
}

export function assertWholeNumber(argument: string, value: unknown, min: number, max = Infinity): void {
  if (Number.isSafeInteger(value) && Number(value) >= min && Number(value) <= max) return;
  const range = max === Infinity ? `from ${min}` : `from ${min} to ${max}`;
  throw badArgument(`${argument} must be a whole number ${range}, not ${describeValue(value)}.`);
}

export function assertOneOf(argument: string, value: unknown, choices: readonly string[]): void {
  if (typeof value !== 'string' || !choices.includes(value))
    throw badArgument(
      `${argument} must be ${choices.map((choice) => `'${choice}'`).join(' or ')}, not ${describeValue(value)}.`,
    );
}

export function assertText(argument: string, value: unknown): void {
  if (typeof value !== 'string')
    throw badArgument(`${argument} must be a string, not ${describeValue(value)}.`);
}

/** Checks that a value is an object with a message ID. Unless it is `needed`, it may be undefined. */
export function assertMessage(value: unknown, use: 'needed' | 'optional' = 'optional'): void {
  if (value === undefined && use === 'optional') return;
  const id = typeof value === 'object' && value !== null && 'id' in value ? value.id : undefined;
  if (!Number.isSafeInteger(id))
    throw badArgument(`a message must be an object with an id, not ${describeValue(value)}.`);
}

/**
 * Checks that a value is a line, that is, a message that also names its conversation. The result of `send`
 * does not.
 */
export function assertLine(value: unknown): void {
  assertMessage(value, 'needed');
  if (typeof value === 'object' && value !== null && !('conversation' in value))
    throw badArgument(
      "a line must include its conversation, as those from messages() and history() do: { conversation: '#lobby', id: 17 }.",
    );
}

/** The ID of the message that a `MessageRef` refers to. */
export function messageIdOf(message: MessageRef): number {
  if (typeof message === 'number') return message;
  return message.kind === 'edit' ? (message.about ?? message.id) : message.id;
}

/** Checks that a value is a message or a message ID. */
export function assertMessageRef(value: unknown): void {
  if (typeof value !== 'number') assertMessage(value, 'needed');
  assertWholeNumber('the ID of a message', messageIdOf(value as MessageRef), 1);
}

/** Returns the ID of a message that a caller has passed, after `assertMessageRef`. */
export function checkedMessageId(message: MessageRef): number {
  assertMessageRef(message);
  return messageIdOf(message);
}

export function assertEmoji(value: unknown): void {
  if (typeof value !== 'string' || !/^[^|\r\n]+$/.test(value.trim()))
    throw badArgument(`the emoji must be a single emoji, as in '👍', not ${describeValue(value)}.`);
}

export function assertSignal(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw badArgument(`options must be an object, as in { signal }, not ${describeValue(options)}.`);
  const { signal } = options as { readonly signal?: unknown };
  if (signal !== undefined && !isAbortSignal(signal))
    throw badArgument(`signal must be an AbortSignal, not ${describeValue(signal)}.`);
}

/* Parsers for the cluster's replies. Only a reply's code shows whether the command ran, never its text. */

/** An account as the cluster knows it. */
export interface Account {
  /** The name in its original capitalization. Messages are addressed to it. */
  readonly name: string;
  /** Needed to log in: the name followed by `123`. */
  readonly id: string;
}

/** The result of sending a message. */
export interface SentMessage {
  /** The same ID that the recipient sees. */
  readonly id: number;
  /** When the cluster accepted it, as an ISO-8601 time. For display only. */
  readonly time: string;
  /**
   * `pushed`: the recipient is online. `kept`: it waits in the mailbox. Either way it is stored until it has
   * been delivered.
   */
  readonly state: 'pushed' | 'kept';
}

/** A message from a mailbox. */
export interface KeptMessage {
  /** The sender's name. */
  readonly from: string;
  /** The text as sent, with control characters escaped. */
  readonly text: string;
}

/** The error code for each reply code of the protocol. */
const ERROR_CODE_BY_REPLY: Readonly<Record<string, ClientErrorCode>> = {
  invalid: 'INVALID_COMMAND',
  taken: 'TAKEN',
  'not-found': 'NOT_FOUND',
  denied: 'DENIED',
  'not-empty': 'NOT_EMPTY',
  full: 'FULL',
  unavailable: 'NOT_DONE',
  unknown: 'IN_DOUBT',
  expired: 'IN_DOUBT',
  kept: 'KEPT',
};

/**
 * Returns the reply if the command succeeded. Throws `ClientError` otherwise.
 * @param lastError why no node was available when the client gave the command up, if known.
 */
export function assertOk(reply: ClientReply, lastError: string | null = null): ClientReply {
  const { code } = reply;
  if (code === 'ok') return reply;
  const isGivenUp = code === 'unavailable' || code === 'unknown';
  const replyText = withoutBrackets(reply.text);
  const text = isGivenUp && lastError !== null ? `${replyText} Last error: ${lastError}` : replyText;
  const known = Object.hasOwn(ERROR_CODE_BY_REPLY, code) ? ERROR_CODE_BY_REPLY[code] : undefined;
  throw new ClientError(known ?? 'REFUSED', text === '' ? `The cluster answered ${code}.` : text);
}

/** The ID of an account, which is its name followed by `123`. Accepts the name or the ID. */
export function accountId(account: string): string {
  // The suffix makes an ID only after another character, so `123` alone is a name.
  const name = nameOfId(account);
  const isId = name !== account && /.$/.test(name);
  return isId ? account : idOfName(account);
}

/** Parses the reply to a successful login. The name has its original capitalization. */
export function readLogin({ text }: ClientReply, id: string): Account {
  const name = nameInLogin(text) ?? nameOfId(id);
  return { name, id: idOfName(name) };
}

/** The account ID in the reply to a successful login; empty if there is none. */
export function idInReply(text: string): string {
  const name = nameInLogin(text);
  return name === null ? '' : idOfName(name);
}

/** Whether a successful reply to a login means that the account was created. */
export const isNewAccount = (text: string): boolean => text.startsWith('Success');

/** Parses `id=17;at=2026-01-31T12:00:00.000Z;state=pushed`, which is followed by a line for people. */
export function readSent({ lines }: ClientReply): SentMessage {
  const fields = parseFields(lines[0] ?? '');
  return {
    id: Number(fields.get('id')),
    time: fields.get('at') ?? '',
    // The state of a message to a room is `said`. That counts as `pushed`, because all members can read it at
    // once.
    state: fields.get('state') === 'kept' ? 'kept' : 'pushed',
  };
}

/** Parses the reply to command `2`, which lists accounts. */
export const readNames = ({ text }: ClientReply): readonly string[] => namesInList(text);

/**
 * Parses the reply to command `4`, which reads a mailbox. It has a heading and a line for each message, or a
 * single line if there are none.
 */
export const readMailbox = ({ lines, text }: ClientReply): readonly KeptMessage[] =>
  [...lines, text].slice(1).map(messageInMailboxLine);
