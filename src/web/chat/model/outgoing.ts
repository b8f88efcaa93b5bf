/*
 * Converts between the user's unconfirmed messages and the protocol lines that send them. The client library
 * saves only those lines, so the page parses them to show what is still pending. The lines are:
 * - `3|TO|TEXT` for a plain message
 * - `reply|ID|TEXT`, `comment|ID|TEXT` (a reply that stays in its thread) and `edit|ID|TEXT`
 * - `delete|ID`, `react|ID|EMOJI` and `unreact|ID|EMOJI`
 * - `files|TARGET|FILES|CAPTION`, where the target is a conversation, `reply=ID` or `comment=ID`
 * - `file|TO|FILE|CAPTION` and `answer|ID|FILE|CAPTION`, which the pages of earlier releases have saved
 * - `schedule|TO|TIME|TEXT`, `remind|TIME|ID|TEXT`, `later-change|N|TIME|TEXT`, `later-drop|N` and `save|ID`
 *
 * A new message has the prefix `seen|ID|`, and reads no line after that one. An earlier page's may lack it.
 */

import { rawLine, requestLine, type RequestLine } from '../../../client/request-lines.ts';
import { refusalSentence } from './conversation.ts';
import { LOGIN_NEEDED } from '../../../chat/text/read-replies.ts';
import { escapeText, decodeDeviceText } from '../../../chat/text/visible-text.ts';
import type { ClientReply } from '../../../client/client-types.ts';
import { readSent } from '../../../client/requests.ts';
import type { SavedState } from '../../../client/saved-state.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { say } from '../i18n/say.ts';
import type { RoleState } from './guests.ts';
import { unknownNameText } from './roles.ts';

/**
 * A message, or a change to one, that the cluster has not confirmed yet. Refused ones are stored in the
 * browser with these field names.
 */
export interface Outgoing {
  readonly to: string;
  readonly text: string;
  /** The ID of the message that it replies to; 0 if none. */
  readonly about: number;
  /** Set for a reply that stays in its thread. */
  readonly isComment?: true;
  /** The ID of the message that this text replaces. Absent for a new message. */
  readonly changes?: number;
  /** The line of a deletion or a reaction, which has no `text`, or of a command of Later. */
  readonly command?: string;
}

/** The `to` of the commands of Later. No conversation can have this name. */
export const IN_LATER = '/later';

export const isNewMessage = ({ changes, command }: Outgoing): boolean =>
  changes === undefined && command === undefined;

/** A deletion or a reaction in the conversation `to`. */
export const outgoingCommand = (to: string, command: RequestLine): Outgoing => ({
  to,
  text: '',
  about: 0,
  command,
});

/** The ID of the message that a line deletes or reacts to; 0 for any other line. */
export const targetOf = (line: string): number =>
  Number(/^(?:delete|react|unreact)\|(\d+)/.exec(line)?.[1] ?? 0);

/** The ID of the message that is edited, deleted or reacted to; 0 for a new message. */
export const changedId = ({ changes, command = '' }: Outgoing): number => changes ?? targetOf(command);

/** A text that the cluster refused permanently. It is kept until its author resends or dismisses it. */
export interface Refused extends Outgoing {
  readonly why: string;
}

/**
 * The conversations of messages that are being replied to or changed, by message ID. These commands contain
 * only the ID.
 */
export type ConversationsById = Readonly<Record<number, string>>;

/** Builds the protocol line that sends a text. */
export function formatSendLine({ to, text, about, changes, isComment, command }: Outgoing): RequestLine {
  if (command !== undefined) return rawLine(command);
  if (changes !== undefined) return requestLine('edit', changes, escapeText(text));
  if (about > 0) return requestLine(isComment === true ? 'comment' : 'reply', about, escapeText(text));
  return requestLine('send', to, escapeText(text));
}

/**
 * Matches a line that sends a message. The groups are the command, the kind of reply (only after `files`),
 * the target, and the rest.
 */
const SEND_LINE = /^(3|reply|comment|edit|files?|answer)\|(?:(reply|comment)=)?([^|]*)\|(.*)$/s;

/** Matches a command of Later up to its text. */
const LATER_PREFIX = /^(?:schedule|remind|save|later-change|later-drop)\|(?:[^|]*\|?){2}/;

const SEEN_PREFIX = /^seen\|\d+\|/;
const withoutSeen = (line: string): string => line.replace(SEEN_PREFIX, '');

/** Whether a command line sends files. */
const sendsFiles = (line: string): boolean => /^(?:files?|answer)\|/.test(withoutSeen(line));

/**
 * Parses a command line back into the message that it sends; undefined if it sends none. A file's text is its
 * caption, which may be empty.
 */
export function readSendLine(line: string, conversationById: ConversationsById): Outgoing | undefined {
  if (LATER_PREFIX.test(line))
    return {
      ...outgoingCommand(IN_LATER, rawLine(line)),
      text: decodeDeviceText(line.replace(LATER_PREFIX, '')),
    };

  const changedIn = conversationById[targetOf(line)];
  if (changedIn !== undefined) return outgoingCommand(changedIn, rawLine(line));

  // `kind` is the command, except in `files|reply=ID` and `files|comment=ID`, where it is the word before
  // `=`.
  const [, command, kind = command, target = '', rest = ''] = SEND_LINE.exec(withoutSeen(line)) ?? [];
  if (command === undefined) return undefined;

  // In a command with files, the caption follows the field with their IDs.
  const text = decodeDeviceText(sendsFiles(line) ? rest.slice(rest.indexOf('|') + 1) : rest);
  if (kind === '3' || kind === 'file' || kind === 'files') return { to: target, text, about: 0 };

  // The other commands name a message instead of a conversation.
  const id = Number(target);
  const to = conversationById[id];
  if (to === undefined) return undefined;
  if (kind === 'edit') return { to, text, about: 0, changes: id };
  return { to, text, about: id, ...(kind === 'comment' && { isComment: true }) };
}

/**
 * Returns the texts that a client still has to send, in order: first those that were sent but have no reply
 * (`unanswered`), then those not sent yet (`waiting`). They come from the client's saved state, because it
 * outlives the tab. `exclude` lists protocol lines that are shown elsewhere.
 */
export const outgoingOf = (
  { unanswered, waiting }: SavedState,
  conversationById: ConversationsById,
  exclude: ReadonlySet<string> = new Set(),
): readonly Outgoing[] =>
  [...unanswered.map(({ line }) => line), ...waiting].flatMap((line) =>
    exclude.has(line) ? [] : (readSendLine(line, conversationById) ?? []),
  );

/** Returns the conversations of the messages that these reply to or change. */
export const conversationsById = (outgoing: readonly Outgoing[]): ConversationsById =>
  Object.fromEntries(
    outgoing.flatMap(({ to, about, command = '', changes: targetId = about || targetOf(command) }) =>
      targetId > 0 ? [[targetId, to] as const] : [],
    ),
  );

/** Returns the line that a reply confirms. Null if only the pushed line can show it, as for a file. */
export function confirmedLine(message: Outgoing, reply: ClientReply, from: string): ConversationLine | null {
  const { id, time } = readSent(reply);
  if (!(id > 0) || sendsFiles(reply.line) || message.command !== undefined) return null;

  const { to: conversation, changes, ...content } = message;
  const line = { ...content, id, time, conversation, from };
  if (changes !== undefined) return { ...line, kind: 'edit', about: changes };

  // Only the pushed line tells whether the message has crossed others. Until then, it must read nothing.
  return { ...line, kind: 'text', ...(SEEN_PREFIX.test(reply.line) && { isCrossed: true }) };
}

/**
 * Returns the message that a server's reply permanently refuses, or null. A file without a caption has an
 * empty text.
 */
export function refusedBy(
  reply: ClientReply,
  conversationById: ConversationsById,
  explain = refusalSentence,
  user: RoleState = { account: null, people: new Map() },
): Refused | null {
  const message = readSendLine(reply.line, conversationById);
  // `kept` means that the client was closed, and sends the message on its next start.
  if (reply.code === 'ok' || reply.code === 'kept' || message === undefined) return null;
  return { ...message, why: sendFailureText(reply, message.to, user) ?? explain(reply.text) };
}

function sendFailureText({ code, line, text }: ClientReply, to: string, user: RoleState): string | null {
  // The client's session expired before the reply came, so nobody knows whether the command ran.
  if (code === 'expired') return say('mayHaveArrived');
  if (text === LOGIN_NEEDED) return say('loginHadEnded');
  if (code === 'not-found' && withoutSeen(line).startsWith('3|'))
    return unknownNameText(user, to, say('noSuchConversation', { name: to }));
  return null;
}
