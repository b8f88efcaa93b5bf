/*
 * Parses the lines that a node sends to a client: replies, pushed messages and notices.
 * docs/reference/protocol.md describes them. Its part 2 adds numbered commands, and its part 3 adds devices,
 * which are clients that receive all conversations of an account.
 *
 * "Line" has two meanings here. A `ServerLine` is a line of text on the connection. A `ConversationLine` is
 * one item of a conversation's history, a message or an event. The file ends with `verdictOf`, which decides
 * from a reply's code whether to retry.
 */

import { parseWhole } from '../base/whole-number.ts';
import { LineSplitter } from '../base/line-splitter.ts';
import { NO_MESSAGE } from '../chat/ids.ts';
import { decodeDeviceText } from '../chat/text/visible-text.ts';
import { parseFileText, shownMessage } from '../chat/text/file-address.ts';
import { formerAuthor, formerNameIn } from '../chat/text/former-author.ts';
import { parseClearingText } from '../chat/text/room-events.ts';
import type { SentFile } from './messages.ts';

/** A message that the cluster pushed to this client. */
export interface PushedMessage {
  /** Increases with each message. A message keeps its ID when it is pushed again. */
  readonly id: number;
  /** The sender's name. */
  readonly from: string;
  /** When it was sent, as an ISO-8601 time. It never changes, but a later message can have an earlier one. */
  readonly time: string;
  /** The text as sent, with control characters escaped. */
  readonly text: string;
  /** The attached file, if any. The text then ends with the file's address. */
  readonly file?: SentFile;
}

/**
 * The kind of a line:
 * - `text`: a message by `from`. `edited`: a message with its edited text. `deleted`: a message whose text
 *   was deleted.
 * - `notice`: a message that programs must not reply to.
 * - `edit`: message `about` was changed to this text. `deletion`: message `about` was deleted.
 * - `joined`, `left`: `from` joined or left. After a removal, the text of `left` is the name of the person
 *   who removed them.
 * - `topic`: `from` set the topic of the room to this text, or cleared it. `owner`: the text is the name of
 *   the room's new owner.
 * - `invitation`, `removal`: `from` invited the recipient to the room named in the text, or removed them from
 *   it.
 * - `room`: `from` changed the room, and the text says how, in English.
 * - `clearing`: an operator of the cluster removed the messages that `clearingIn` returns. Drop your copies
 *   of them.
 */
export type LineKind =
  | 'text'
  | 'notice'
  | 'edited'
  | 'deleted'
  | 'edit'
  | 'deletion'
  | 'joined'
  | 'left'
  | 'topic'
  | 'owner'
  | 'invitation'
  | 'removal'
  | 'room'
  | 'clearing';

/** A line of a conversation, as pushed to a device (protocol part 3) or loaded from history. */
export interface ConversationLine extends PushedMessage {
  /** `#room`, or the name of the other person. */
  readonly conversation: string;
  /** Newer clusters may add kinds. Skip those that you do not know. */
  readonly kind: LineKind | (string & Record<never, never>);
  /** The ID of the message that this line refers to, or 0. For a `text`, it is the message replied to. */
  readonly about: number;
  /** With the option `flags`: a reply that stays in its thread. */
  readonly isComment?: true;
  /** With the option `flags`: another file of the same message as the previous line. */
  readonly isContinued?: true;
  /** With the option `flags`: the account's own message, which does not count as reading earlier ones. */
  readonly isCrossed?: true;
  /** With the option `flags`: the author has no account now, and another user may have the name in `from`. */
  readonly isAuthorGone?: true;
  /** With the option `flags`: an edited notice, or the `edit` of a notice. */
  readonly isEdited?: true;
  /** With the option `flags`, in Activity: the account has answered this, or joined the room after it. */
  readonly isSettled?: true;
}

/**
 * Restores the plain name in `from`, as programs expect it. If the author's account is gone, the parser below
 * marks that name with a `~`, so that it cannot be taken for a later user of the same name.
 */
export const withPlainAuthor = <Message extends PushedMessage>(message: Message): Message =>
  'isAuthorGone' in message ? { ...message, from: formerNameIn(message.from) ?? message.from } : message;

/**
 * A purge by an operator of the cluster. It removes the messages of the user `name` in the conversation, with
 * IDs from `first` to `last`.
 */
export interface Clearing {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

/** What a line of the kind `clearing` removes; null for other lines. */
export function clearingIn({ kind, text }: Pick<ConversationLine, 'kind' | 'text'>): Clearing | null {
  return kind === 'clearing' ? parseClearingText(text) : null;
}

/** Whether the clearing removes this line. The caller must check that both are in the same conversation. */
export const isCleared = (
  { name, first, last }: Clearing,
  { id, from }: Pick<ConversationLine, 'id' | 'from'>,
): boolean => id >= first && id <= last && (formerNameIn(from) ?? from).toLowerCase() === name.toLowerCase();

export const isConversationLine = (message: PushedMessage): message is ConversationLine =>
  'conversation' in message;

/**
 * Converts a plain message into a `text` line of a direct conversation. A client that is not a device
 * gets only plain messages.
 */
export const asConversationLine = (message: PushedMessage): ConversationLine =>
  isConversationLine(message)
    ? message
    : { ...message, conversation: message.from, kind: 'text', about: NO_MESSAGE };

/** A line that a node sends to a client (protocol part 2). */
export type ServerLine =
  /** `#7|+|text`: a line of a reply, before its last. */
  | { readonly kind: 'reply-line'; readonly number: number; readonly text: string }
  /** `#7|ok|text` or `#7|CODE|text`: the last line of a reply. */
  | { readonly kind: 'reply-end'; readonly number: number; readonly code: string; readonly text: string }
  /** `@12|mason|2026-01-01T12:00:00.000Z|hello` */
  | { readonly kind: 'message'; readonly message: PushedMessage }
  /** `!hello|ok|…` or `!hello|CODE|text` */
  | { readonly kind: 'hello-answer'; readonly code: string; readonly text: string }
  /** `!shutdown|` and other notices, known or not. */
  | { readonly kind: 'notice'; readonly name: string; readonly text: string }
  /** The greeting, and any other line that is not in part 2. */
  | { readonly kind: 'other'; readonly text: string };

const REPLY = /^#(\d{1,16})\|(\+|[a-z][a-z0-9-]{0,63})\|(.*)$/s;
const MESSAGE = /^@(\d{1,16})\|([^|]*)\|([^|]*)\|(.*)$/s;
/**
 * Matches a conversation line, as pushed or loaded from history:
 * `id|conversation|from|time|kind+flags|about|text`.
 */
const CONVERSATION_LINE =
  /^(\d{1,16})\|([^|]*)\|([^|]*)\|([^|]*)\|([a-z-]{1,32})(\+[a-z+-]{1,200})?\|(\d{1,16})\|(.*)$/s;
/** Matches a notice after its `!`, and also the code and text of the reply to hello. */
const WORD_AND_TEXT = /^([a-z][a-z0-9-]{0,63})(?:\|(.*))?$/s;

/**
 * Parses one line, and never throws. An unknown line is `other`. `as` is the kind of client declared in the
 * hello.
 */
export function parseServerLine(line: string, as: 'program' | 'device' = 'program'): ServerLine {
  const pushed = as === 'device' ? parsePushedLine(line) : parseMessage(line);
  return parseReply(line) ?? pushed ?? parseNotice(line) ?? { kind: 'other', text: line };
}

/**
 * Parses a line of a conversation; undefined if the format does not match. If the author's account is gone,
 * `from` gets a `~` (see `former-author.ts`).
 */
export function parseConversationLine(fields: string): ConversationLine | undefined {
  const [, digits = '', conversation = '', from = '', time = '', kind = '', flagText, about = '', text = ''] =
    CONVERSATION_LINE.exec(fields) ?? [];
  const id = parseId(digits);
  if (id === undefined) return undefined;

  const flags = flagText?.split('+') ?? [];
  return withFile<ConversationLine>({
    id,
    conversation,
    from,
    time,
    kind,
    about: Number(about),
    text: decodeDeviceText(text),
    ...(flags.includes('thread') && { isComment: true }),
    ...(flags.includes('continued') && { isContinued: true }),
    ...(flags.includes('crossed') && { isCrossed: true }),
    ...(flags.includes('edited') && { isEdited: true }),
    ...(flags.includes('settled') && { isSettled: true }),
    ...(flags.includes('gone') && { isAuthorGone: true, from: formerAuthor(from, conversation) }),
  });
}

function parsePushedLine(line: string): ServerLine | undefined {
  const message = line.startsWith('@') ? parseConversationLine(line.slice(1)) : undefined;
  return message === undefined ? undefined : { kind: 'message', message };
}

function parseReply(line: string): ServerLine | undefined {
  const [, digits = '', code = '', text = ''] = REPLY.exec(line) ?? [];
  const number = parseId(digits);
  if (number === undefined) return undefined;
  return code === '+' ? { kind: 'reply-line', number, text } : { kind: 'reply-end', number, code, text };
}

function parseMessage(line: string): ServerLine | undefined {
  const [, digits = '', from = '', time = '', text = ''] = MESSAGE.exec(line) ?? [];
  const id = parseId(digits);
  return id === undefined ? undefined : { kind: 'message', message: withFile({ id, from, time, text }) };
}

function parseNotice(line: string): ServerLine | undefined {
  const [, name = '', text = ''] = WORD_AND_TEXT.exec(line.slice(1)) ?? [];
  if (name === '' || !line.startsWith('!')) return undefined;
  if (name !== 'hello') return { kind: 'notice', name, text };
  const [, code = '', rest = ''] = WORD_AND_TEXT.exec(text) ?? [];
  return code === '' ? undefined : { kind: 'hello-answer', code, text: rest };
}

function parseId(digits: string): number | undefined {
  return parseWhole(digits, { min: 1, notation: 'padded' }) ?? undefined;
}

/** Adds `file` to a message whose text refers to an attached file. */
export function withFile<Message extends PushedMessage>(message: Message): Message {
  const found = parseFileText(message.text);
  if (found === null) return message;
  return { ...message, file: { ...found.file, caption: found.caption, message: shownMessage(message) } };
}

export type DecodeResult =
  | { readonly kind: 'lines'; readonly lines: readonly string[] }
  /** The current line exceeds the limit, so nothing after it can be trusted. */
  | { readonly kind: 'too-long' };

/** Decodes the lines that a node sends. */
export class LineDecoder {
  readonly #decoder = new TextDecoder();
  readonly #splitter: LineSplitter;

  constructor(maxLineBytes: number) {
    this.#splitter = new LineSplitter(maxLineBytes);
  }

  /** The lines that these bytes complete, without their endings. The caller may reuse the buffer. */
  push(bytes: Uint8Array): DecodeResult {
    this.#splitter.push(bytes);
    const lines: string[] = [];
    for (let line = this.#splitter.next(); line !== null; line = this.#splitter.next()) {
      if (line.isTooLong) return { kind: 'too-long' };
      lines.push(this.#decoder.decode(line.bytes));
    }
    return { kind: 'lines', lines };
  }
}

/** How the client classifies the code of a reply. */
export type Verdict =
  /** The command's final outcome. */
  | 'final'
  /** This attempt certainly did not run. Retry at this node, under the same number. */
  | 'not-now'
  /** This attempt certainly did not run, because the node cannot reach a majority. Retry at another node. */
  | 'not-here'
  /** The command may still run. Resending it under the same number reveals the outcome. */
  | 'in-doubt'
  /** The client has moved to another connection, so this one is obsolete. */
  | 'replaced'
  /** The client's session has expired, and none of its commands will run any more. */
  | 'expired';

/** Classifies a reply code. An unknown code is a final refusal, because resending would not help. */
export function verdictOf(code: string): Verdict {
  switch (code) {
    case 'unavailable':
      return 'not-here';
    case 'busy':
      return 'not-now';
    case 'unknown':
      return 'in-doubt';
    case 'replaced':
    case 'expired':
      return code;
    default:
      return 'final';
  }
}

/** Whether this reply code suggests trying another node. */
export const shouldFailOver = (code: string): boolean => ['not-here', 'in-doubt'].includes(verdictOf(code));
