import { LineSplitter } from '../base/line-splitter.ts';
import { fromDevice } from '../chat/text/visible-text.ts';
import { fileIn } from '../chat/text/file-address.ts';
import { clearingInText } from '../chat/text/room-events.ts';
import type { SentFile } from './messages.ts';

/** A message that the cluster pushed to this client. */
export interface PushedMessage {
  /** Grows from message to message; the same message keeps its ID when it is pushed again. */
  readonly id: number;
  /** The sender's name. */
  readonly from: string;
  /** When it was sent, as an ISO-8601 time. For people. */
  readonly time: string;
  /** As it was sent; control characters are written out. */
  readonly text: string;
  /** The file that it brought, if it brought one. The text then ends with the file's address. */
  readonly file?: SentFile;
}

/**
 * What happened:
 * - `text`: `from` wrote this. `edited`: the same, and this is how it reads since it was changed. `deleted`: the same, but the text is gone.
 * - `notice`: like a `text`, but no program answers it.
 * - `edit`: message `about` was changed, and reads like this now. `deletion`: message `about` was deleted.
 * - `joined`, `left`: `from` did. If they were removed, the text of `left` names the person who did it.
 * - `topic`: `from` set the topic of the room to this text, or cleared it. `owner`: the text is the name of the room's new owner.
 * - `invitation`, `removal`: `from` invited the other one to the room that the text names, or removed them from it.
 * - `room`: `from` changed the room, and the text says how, in English.
 * - `clearing`: an operator of the cluster removed messages; `clearingIn` says which. Drop what you keep of them.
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

/** A line of a conversation, as a device gets it (protocol part 3) and as history has it. */
export interface ConversationLine extends PushedMessage {
  /** `#room`, or the name of the other person. */
  readonly conversation: string;
  /** What happened. Newer clusters may have further kinds: pass over those that you do not know. */
  readonly kind: LineKind | (string & Record<never, never>);
  /** The message that it is about: for a `text`, the one that it answers. 0: none. */
  readonly about: number;
  /** With the option `flags`: a reply that stays in its thread. */
  readonly isComment?: true;
  /** With the option `flags`: a further file of the message that the line before belongs to. */
  readonly isContinued?: true;
}

/** What an operator of the cluster removed: what this person wrote in the conversation, from one message to another. */
export interface Clearing {
  readonly name: string;
  readonly first: number;
  readonly last: number;
}

/** What a line of the kind `clearing` removes; null for other lines. */
export function clearingIn({ kind, text }: Pick<ConversationLine, 'kind' | 'text'>): Clearing | null {
  return kind === 'clearing' ? clearingInText(text) : null;
}

/** Whether the line is gone by that. Only those of the same conversation are. */
export const isCleared = (
  { name, first, last }: Clearing,
  { id, from }: Pick<ConversationLine, 'id' | 'from'>,
): boolean => id >= first && id <= last && from.toLowerCase() === name.toLowerCase();

export const isConversationLine = (message: PushedMessage): message is ConversationLine =>
  'conversation' in message;

/** A cluster that knows no devices sends a device plain messages: each is a text of a direct conversation. */
export const asConversationLine = (message: PushedMessage): ConversationLine =>
  isConversationLine(message) ? message : { ...message, conversation: message.from, kind: 'text', about: 0 };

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
  /** The greeting, and whatever else is no line of part 2. */
  | { readonly kind: 'other'; readonly text: string };

const REPLY = /^#(\d{1,16})\|(\+|[a-z][a-z0-9-]{0,63})\|(.*)$/s;
const MESSAGE = /^@(\d{1,16})\|([^|]*)\|([^|]*)\|(.*)$/s;
/** The fields of a line of a conversation, as they are pushed and as history has them. */
const LINE = /^(\d{1,16})\|([^|]*)\|([^|]*)\|([^|]*)\|([a-z-]{1,32})(\+[a-z+-]{1,200})?\|(\d{1,16})\|(.*)$/s;
/** A notice behind its `!`, and the code and the text of the answer to hello. */
const WORD_AND_TEXT = /^([a-z][a-z0-9-]{0,63})(?:\|(.*))?$/s;

/** Reads one line. Never throws: an unknown line is `other`. `as`: what its reader said hello as. */
export function parseServerLine(line: string, as: 'program' | 'device' = 'program'): ServerLine {
  const pushed = as === 'device' ? parsePushedLine(line) : parseMessage(line);
  return parseReply(line) ?? pushed ?? parseNotice(line) ?? { kind: 'other', text: line };
}

/** Reads a line of a conversation; undefined if it is none. */
export function parseConversationLine(fields: string): ConversationLine | undefined {
  const [, digits = '', conversation = '', from = '', time = '', kind = '', marked, about = '', text = ''] =
    LINE.exec(fields) ?? [];
  const id = positive(digits);
  if (id === undefined) return undefined;
  const flags = marked?.split('+') ?? [];
  return withFile<ConversationLine>({
    id,
    conversation,
    from,
    time,
    kind,
    about: Number(about),
    text: fromDevice(text),
    ...(flags.includes('thread') && { isComment: true }),
    ...(flags.includes('continued') && { isContinued: true }),
  });
}

function parsePushedLine(line: string): ServerLine | undefined {
  const message = line.startsWith('@') ? parseConversationLine(line.slice(1)) : undefined;
  return message === undefined ? undefined : { kind: 'message', message };
}

function parseReply(line: string): ServerLine | undefined {
  const [, digits = '', code = '', text = ''] = REPLY.exec(line) ?? [];
  const number = positive(digits);
  if (number === undefined) return undefined;
  return code === '+' ? { kind: 'reply-line', number, text } : { kind: 'reply-end', number, code, text };
}

function parseMessage(line: string): ServerLine | undefined {
  const [, digits = '', from = '', time = '', text = ''] = MESSAGE.exec(line) ?? [];
  const id = positive(digits);
  return id === undefined ? undefined : { kind: 'message', message: withFile({ id, from, time, text }) };
}

function parseNotice(line: string): ServerLine | undefined {
  const [, name = '', text = ''] = WORD_AND_TEXT.exec(line.slice(1)) ?? [];
  if (name === '' || !line.startsWith('!')) return undefined;
  if (name !== 'hello') return { kind: 'notice', name, text };
  const [, code = '', rest = ''] = WORD_AND_TEXT.exec(text) ?? [];
  return code === '' ? undefined : { kind: 'hello-answer', code, text: rest };
}

function positive(digits: string): number | undefined {
  const value = Number(digits);
  return Number.isSafeInteger(value) && value > 0 ? value : undefined;
}

function withFile<Message extends PushedMessage>(message: Message): Message {
  const found = fileIn(message.text);
  return found === null ? message : { ...message, file: { ...found.file, caption: found.caption } };
}

export type SplitAnswer =
  | { readonly kind: 'lines'; readonly lines: readonly string[] }
  /** The line that is being received is longer than allowed: nothing after this can be trusted. */
  | { readonly kind: 'too-long' };

/** Decodes the lines that a node sends. */
export class LineDecoder {
  readonly #decoder = new TextDecoder();
  readonly #splitter: LineSplitter;

  constructor(maxLineBytes: number) {
    this.#splitter = new LineSplitter(maxLineBytes);
  }

  /** The lines that these bytes complete, without their endings. The caller may reuse the buffer. */
  push(bytes: Uint8Array): SplitAnswer {
    this.#splitter.push(bytes);
    const lines: string[] = [];
    for (let line = this.#splitter.next(); line !== null; line = this.#splitter.next()) {
      if (line.isTooLong) return { kind: 'too-long' };
      lines.push(this.#decoder.decode(line.bytes));
    }
    return { kind: 'lines', lines };
  }
}

/** What a client makes of the code of a reply. */
export type Verdict =
  /** This is what became of the command. */
  | 'final'
  /** Certainly not done by this attempt, and worth another one under the same number, at this node. */
  | 'not-now'
  /** The same, but this node has no quorum behind it: another one may. */
  | 'not-here'
  /** It may still be carried out: asking again under the same number tells. */
  | 'in-doubt'
  /** The client has moved to another connection: this one is useless. */
  | 'replaced'
  /** The cluster has forgotten this client: nothing of it is carried out any more. */
  | 'expired';

/** A code that this version does not know is final: it is a refusal, and sending again would not help. */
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

/** Whether a node that answers like this may be of no use while others are. */
export const isWorthAnother = (code: string): boolean => ['not-here', 'in-doubt'].includes(verdictOf(code));
