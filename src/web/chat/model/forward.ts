/*
 * Builds the text with which a message is forwarded, or saved to the user's notes. A message carries its
 * files as addresses (URLs) at the end of its text, so forwarding repeats those addresses. `origin` is the
 * page's origin.
 */

import { formatFileAddress } from '../../../chat/text/file-address.ts';
import { replaceMentions } from '../../../chat/text/mentions.ts';
import { ME } from '../../../chat/text/markup.ts';
import { escapeText } from '../../../chat/text/visible-text.ts';
import { contentOf } from '../../../chat/text/whole-message.ts';
import { formatDateTime } from '../i18n/dates.ts';
import type { ChatState } from './chat-state.ts';
import { isRoom, keyOf, messageAddress, groupMembersOf } from './conversation.ts';
import { OMITTED, withoutEarlierSources } from './earlier-forwards.ts';
import { guestsAmong } from './guests.ts';
import { withNames } from './mentions.ts';
import { shownName } from './names.ts';
import type { WholeLine } from './rows.ts';

/** A longer quote is cut. The link leads to the rest. */
const MAX_QUOTE_BYTES = 5_000;
/** Leaves room for the command and its target in a protocol line of 8,192 bytes. */
const MAX_TEXT_BYTES = 7_900;
/** The most bytes of file addresses in one message. Further files continue in another message. */
const MAX_ADDRESSES_BYTES = 4_000;
/** The maximum length of the comment that the user can add, in characters. */
export const MAX_COMMENT = 500;

/** Inserts an invisible word joiner after each `@`, so that a quoted mention notifies nobody again. */
const withoutMentions = (text: string): string => replaceMentions(text, ({ name }) => `@\u2060${name}`);

const encodedBytes = (text: string): number => new TextEncoder().encode(escapeText(text)).length;

/** Formats a text as a block quote, and shortens it until it fits into `maxBytes`. */
function quoteOf(text: string, maxBytes: number): string {
  // Escaping and the quote's markers make the size hard to predict, so each round cuts off another fifth.
  for (let maxLength = text.length; ; maxLength = Math.floor(maxLength * 0.8)) {
    // Does not cut a surrogate pair in half.
    const start = text.slice(0, maxLength).replace(/\p{Cs}$/u, '');
    const lines = (maxLength < text.length ? `${start} ${OMITTED}` : text).split('\n');
    const quote = withoutMentions(lines.map((line) => `> ${line}`).join('\n'));
    if (encodedBytes(quote) <= maxBytes) return quote;
  }
}

/** Whether guests may read a forward. They must not learn of rooms or people outside their conversations. */
function mayReachGuests(state: ChatState, to: string): boolean {
  if (keyOf(to) === keyOf(state.account?.name ?? '')) return false;

  // A room to which the user has just been added is listed before its number of guests is loaded.
  const isUnloadedRoom = isRoom(to) && state.conversations.has(keyOf(to)) && !state.rooms.has(keyOf(to));
  return isUnloadedRoom || guestsAmong(state, [to]) !== 0;
}

/** Whether a forward leaves out its author and room, because a guest may be unable to read the original. */
export function hidesSource(state: ChatState, line: WholeLine, to: string): boolean {
  const room = state.rooms.get(keyOf(to));
  const showsAllHistory = !isRoom(to) || (room?.talk === null && room.past === 'shown');
  const allReadOriginal = keyOf(line.conversation) === keyOf(to) && showsAllHistory;
  return !allReadOriginal && mayReachGuests(state, to);
}

/**
 * Builds the texts that forward or save a message. The first has the user's comment, a quote with its author
 * and a link, and the files. Files that do not fit follow in further texts. The source room is named only if
 * it is open, or if the user is the recipient. See also `hidesSource`.
 */
export function forwardedTexts(
  state: ChatState,
  line: WholeLine,
  { to, comment, origin }: { readonly to: string; readonly comment: string; readonly origin: string },
): readonly string[] {
  const { caption } = contentOf(line);
  const isHidden = hidesSource(state, line, to);
  const author = isHidden ? OMITTED : shownName(state.people, line.from);

  // Members get display names in mentions, because the page does not recognize quoted ones.
  const words = mayReachGuests(state, to)
    ? withoutEarlierSources(caption)
    : withNames(caption, (name) => shownName(state.people, name));
  // An action such as `/me waves` is quoted as `Ann waves`.
  const body = words.startsWith(ME) ? `${author} ${words.slice(ME.length)}` : words;

  // The quote's first line looks like `**Ann** · #lobby · [time](link)`. `withoutEarlierSources` must
  // recognize it for as long as it is stored.
  const isGroup = groupMembersOf(state, line.conversation) !== null;
  const room = isGroup ? undefined : state.rooms.get(keyOf(line.conversation));
  const mayNameRoom = room?.entry === 'open' || keyOf(to) === keyOf(state.account?.name ?? '');
  const roomSuffix = room !== undefined && mayNameRoom ? ` · ${room.name}` : '';
  const link = `[${formatDateTime(line.time)}](${origin}${messageAddress(line.id)})`;
  const source = isHidden ? link : `**${author}**${roomSuffix} · ${link}`;

  // The quote gets the space that the comment and the files leave.
  const [files = '', ...moreFiles] = fileAddresses(line, origin);
  const maxBytes = Math.min(MAX_QUOTE_BYTES, MAX_TEXT_BYTES - encodedBytes(comment + files));
  const quote = quoteOf(body === '' ? source : `${source}\n${body}`, maxBytes);
  const text = comment === '' ? quote : `${comment}\n${quote}`;
  return [files === '' ? text : `${text} ${files}`, ...moreFiles];
}

/**
 * Lists the addresses of a message's files, in groups that each fit into one message. (The protocol's `files`
 * command cannot be used, because it refuses files that were sent before.) Each address gets the page's
 * origin, except the last of a group, to which the server adds its own.
 */
function fileAddresses(line: WholeLine, origin: string): readonly string[] {
  const groups: string[][] = [];
  for (const file of contentOf(line).files) {
    const address = formatFileAddress(file);
    const last = groups.at(-1);
    if (last && encodedBytes([...last, address].join(` ${origin}`)) < MAX_ADDRESSES_BYTES) last.push(address);
    else groups.push([address]);
  }
  return groups.map((group) =>
    group.map((address, at) => (at < group.length - 1 ? origin + address : address)).join(' '),
  );
}
