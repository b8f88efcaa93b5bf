/*
 * Builds the text with which a message is forwarded, or saved to the user's notes. A message carries its
 * files as addresses (URLs) at the end of its text, so forwarding repeats those addresses. `origin` is the
 * page's origin, and a line is one stored message.
 */

import { formatFileAddress, parseAllFiles } from '../../../chat/text/file-address.ts';
import { splitProse } from '../../../chat/text/mentions.ts';
import { ME } from '../../../chat/text/markup.ts';
import { escapeText } from '../../../chat/text/visible-text.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import { formatDateTime } from '../i18n/dates.ts';
import type { ChatState } from './chat-state.ts';
import { isText, keyOf, loadedLine, messageAddress, groupMembersOf } from './conversation.ts';
import { withMentions } from './mentions.ts';
import { shownName } from './names.ts';

/** A longer quote is cut. The link leads to the rest. */
const MAX_QUOTE_BYTES = 5_000;
/** Leaves room for the command and its target in a protocol line of 8,192 bytes. */
const MAX_TEXT_BYTES = 7_900;
/** Files with very long names can exceed this, and then continue in another message. */
const MAX_ADDRESSES_BYTES = 4_000;
/** The maximum length of the comment that the user can add, in characters. */
export const MAX_COMMENT = 500;

/**
 * Inserts an invisible word joiner after each `@`, so that a quoted mention does not notify anybody again.
 * Skips code and URLs, which `splitProse` puts at odd indexes.
 */
const withoutMentions = (text: string): string =>
  splitProse(text)
    .map((part, at) => (at % 2 === 1 ? part : part.replaceAll(/(?<![\w.-])@(?=\w)/g, '@\u2060')))
    .join('');

const encodedBytes = (text: string): number => new TextEncoder().encode(escapeText(text)).length;

/** Formats a text as a block quote, and shortens it until it fits into `maxBytes`. */
function quoteOf(text: string, maxBytes: number): string {
  for (let maxLength = text.length; ; maxLength = Math.floor(maxLength * 0.8)) {
    // Does not cut a surrogate pair in half.
    const start = text.slice(0, maxLength).replace(/\p{Cs}$/u, '');
    const lines = (maxLength < text.length ? `${start} …` : text).split('\n');
    const quote = withoutMentions(lines.map((line) => `> ${line}`).join('\n'));
    if (encodedBytes(quote) <= maxBytes) return quote;
  }
}

/**
 * Builds the text that forwards or saves a message: the user's comment, a quote with its author and a link,
 * and its files. The source room is named only if it is open, or if the user is the recipient.
 */
export function forwardedText(
  state: ChatState,
  line: ConversationLine,
  { to, comment, origin }: { readonly to: string; readonly comment: string; readonly origin: string },
): string {
  const { caption } = parseAllFiles(line.text);
  const author = shownName(state.people, line.from);
  // The page does not recognize quoted mentions, so it would show their account names.
  const withDisplayNames = withMentions(caption, (name) =>
    state.people.has(name) ? `@${shownName(state.people, name)}` : undefined,
  );
  const body = withDisplayNames.startsWith(ME)
    ? `${author} ${withDisplayNames.slice(ME.length)}`
    : withDisplayNames;
  const room =
    groupMembersOf(state, line.conversation) === null ? state.rooms.get(keyOf(line.conversation)) : undefined;
  const mayNameRoom = room?.entry === 'open' || keyOf(to) === keyOf(state.account?.name ?? '');
  const roomSuffix = room !== undefined && mayNameRoom ? ` · ${room.name}` : '';
  const source = `**${author}**${roomSuffix} · [${formatDateTime(line.time)}](${origin}${messageAddress(line.id)})`;
  const [files = ''] = fileAddresses(state, line, origin);
  const maxBytes = Math.min(MAX_QUOTE_BYTES, MAX_TEXT_BYTES - encodedBytes(comment + files));
  const quote = quoteOf(body === '' ? source : `${source}\n${body}`, maxBytes);
  const text = comment === '' ? quote : `${comment}\n${quote}`;
  return files === '' ? text : `${text} ${files}`;
}

/**
 * Returns the loaded lines with a message's other files. Each file after the first is a line of its own, with
 * the next ID and `isContinued` set.
 */
export function furtherFiles(
  state: ChatState,
  { conversation, id }: ConversationLine,
): readonly ConversationLine[] {
  const next = loadedLine(state, conversation, id + 1);
  return next?.isContinued === true && isText(next) ? [next, ...furtherFiles(state, next)] : [];
}

/**
 * Lists the addresses of a message's files, in groups that each fit into one message. (The protocol's `files`
 * command cannot be used, because it refuses files that were sent before.) Each address gets the page's
 * origin, except the last of a group, to which the server adds its own.
 */
function fileAddresses(state: ChatState, line: ConversationLine, origin: string): readonly string[] {
  const groups: string[][] = [];
  for (const file of [line, ...furtherFiles(state, line)].flatMap(({ text }) => parseAllFiles(text).files)) {
    const address = formatFileAddress(file);
    const last = groups.at(-1);
    if (last && encodedBytes([...last, address].join(` ${origin}`)) < MAX_ADDRESSES_BYTES) last.push(address);
    else groups.push([address]);
  }
  return groups.map((group) =>
    group.map((address, at) => (at < group.length - 1 ? origin + address : address)).join(' '),
  );
}

/** The texts with the files that do not fit into `forwardedText`. Usually there are none. */
export const forwardedFiles = (state: ChatState, line: ConversationLine, origin: string): readonly string[] =>
  fileAddresses(state, line, origin).slice(1);
