/* Writes down what a page shows as lines of text, so that two pages can be compared and a failure be read. */

import { hasText } from '../../../../src/chat/text/whole-message.ts';
import type { Reaction } from '../../../../src/client/messages.ts';
import type { Person } from '../../../../src/client/people.ts';
import type { Chat, Room } from '../../../../src/client/rooms.ts';
import type { ConversationLine } from '../../../../src/client/server-line.ts';
import { newActivity, unreadEntries } from '../../../../src/web/chat/model/activity.ts';
import { unconfirmedIn, type ChatState } from '../../../../src/web/chat/model/chat-state.ts';
import {
  MAX_COUNTED,
  isDelivered,
  isDirectOrGroup,
  isRoom,
  keyOf,
  lastMessageTime,
  unclosedConversations,
  previewOf,
  type Conversation,
} from '../../../../src/web/chat/model/conversation.ts';
import {
  notifiedCount,
  type ReplySummaries,
  type ReplySummary,
} from '../../../../src/web/chat/model/history.ts';
import { isMemberOf } from '../../../../src/web/chat/model/membership.ts';
import type { IdRange } from '../../../../src/web/chat/model/reloading.ts';
import { summarizeReplies } from '../../../../src/web/chat/model/reply-summaries.ts';
import type { Page } from './page.ts';

/** Where the details of a line come from. Undefined means that a quote has not been loaded. */
export interface Details {
  readonly quote: (id: number) => ConversationLine | null | undefined;
  readonly reactions: (id: number) => readonly Reaction[] | undefined;
}

/**
 * A line, without what belongs to other lines. The text of a deleted one, which names who did it, is left
 * out.
 */
export function lineText(line: ConversationLine): string {
  const { id, conversation, from, time, kind, about, text, file, isComment, isContinued } = line;
  const flags = `${isComment ? '+comment' : ''}${isContinued ? '+continued' : ''}${line.isEdited ? '+edited' : ''}${line.isCrossed ? '+crossed' : ''}`;
  const head = `${id} ${conversation} ${from} ${time} ${kind}${flags} about=${about}`;
  const shownFile = file === undefined ? '' : ` [file ${file.name}${file.isGone ? ' gone' : ''}]`;
  return `${head} ${kind === 'deleted' ? '' : text}${shownFile}`;
}

function quoteText(quote: ConversationLine | null | undefined): string {
  if (quote === undefined) return 'loading';
  return quote === null ? 'hidden' : lineText(quote);
}

/** A line with its quote and its reactions. */
export function rowText(line: ConversationLine, details: Details): string {
  if (!hasText(line)) return lineText(line);

  const quote = line.about === 0 ? '' : ` [quotes ${quoteText(details.quote(line.about))}]`;
  const reactions = (details.reactions(line.id) ?? []).map(
    ({ emoji, count, by }) => ` [reaction ${emoji} ${count} ${by.join()}]`,
  );
  return `${lineText(line)}${quote}${reactions.join('')}`;
}

const detailsIn = ({ quoted }: ChatState, { reactions }: Conversation): Details => ({
  quote: (id) => quoted.get(id),
  reactions: (id) => reactions.get(id),
});

/**
 * The conversations in the sidebar with their badges, the invitations, the badge of Activity, who is online
 * or blocked, and the user's private settings.
 * @param entriesFrom the entries of Activity are loaded from this ID on. Counts that need older ones are left
 * out.
 */
export function sidebarOf({ state }: Page, entriesFrom: number): readonly string[] {
  // Exempt: a conversation without lines that the user is not in. The page lists one while the user is about
  // to write its first message, or has a refused message there, and a new device has neither.
  const listed = unclosedConversations(state).filter(
    ({ name, last }) => last > 0 || isMemberOf(state.rooms.get(keyOf(name))),
  );
  const closed = [...state.conversations.values()].filter(({ isClosed }) => isClosed);
  const invitations = [...state.rooms.values()].filter(({ role }) => role === 'invited');
  const unopened = [...state.rooms.values()].filter((room) => room.isUnopened && isMemberOf(room));
  return [
    ...listed.map((conversation) => entryText(state, conversation, entriesFrom)),
    ...closed.map(chatText).sort(),
    ...invitations.map(roomText).sort(),
    ...unopened.map(({ name, addedBy }) => `unopened ${name}, added by ${addedBy}`).sort(),
    `Activity new=${newActivity(state).filter(({ id }) => id >= entriesFrom).length}`,
    `muted threads: ${state.activity?.muted.toSorted().join()}`,
    `followed threads: ${state.activity?.followed?.map(({ message }) => message).join() ?? ''}`,
    `online: ${[...state.online.values()].sort().join()}`,
    `blocked: ${[...state.blocked.values()].sort().join()}`,
    `quiet until=${state.quietUntil} hours=${state.quietHours}`,
    `email: ${state.ownAccount.mail}`,
    `team: ${state.teamName}`,
  ];
}

/** A conversation's entry in the list, without the count of mentions, which the page takes from Activity. */
export function chatText(chat: Chat | Conversation): string {
  const { name, unread, unreadFrom, notify, isStarred } = chat;
  // A badge shows no exact number above `MAX_COUNTED`.
  return `${name} unread=${Math.min(unread, MAX_COUNTED)} marked=${unreadFrom} notify=${notify} star=${isStarred} closed=${chat.isClosed}`;
}

/** What the page shows of a room that the user is in or can read, or of an invitation. */
export function roomText(room: Room): string {
  const { name, displayName = '', entry, past, rank, mayWrite, writes, topics, talk, members, topic } = room;
  if (room.role === 'invited') return `invited to ${name} "${displayName}" by ${room.invitedBy}`;
  const addition = room.isUnopened ? ` added by ${room.addedBy}` : '';
  return `room ${name}${addition} "${displayName}" ${entry} ${past} ${rank} ${mayWrite} ${writes} ${topics} ${talk?.join()} members=${members} hooks=${room.hooks} topic=${topic}`;
}

/** A profile. The page takes who is online, and the user's own quiet hours, from elsewhere. */
export const profileText = (person: Person | undefined): string =>
  `profile ${JSON.stringify({ ...person, isOnline: undefined, quietHours: undefined }, Object.keys(person ?? {}).sort())}`;

function entryText(state: ChatState, conversation: Conversation, entriesFrom: number): string {
  const { name, notify, readUpTo } = conversation;
  const hasUnloadedEntries = isRoom(name) && notify === 'mentions' && entriesFrom > readUpTo + 1;
  const alerts = hasUnloadedEntries ? '?' : Math.min(notifiedCount(conversation), MAX_COUNTED);
  const badge = `${chatText(conversation)} alerts=${alerts}`;
  if (!isDirectOrGroup(state, name)) return badge;
  return `${badge} ${lastMessageTime(conversation)} "${previewOf(conversation, state.account?.name ?? '')}"`;
}

/** The lines that the open conversation has loaded, oldest first. */
export function loadedLines({ screen }: Page): readonly ConversationLine[] {
  const conversation = screen.open?.conversation;
  return (conversation?.excerpt ?? conversation)?.pages.flatMap(({ lines }) => lines) ?? [];
}

/** The reply summaries of the open conversation. */
export function summariesOf({ screen, user }: Page): ReplySummaries {
  const conversation = screen.open?.conversation;
  const { pages = [] } = conversation?.excerpt ?? conversation ?? {};
  return summarizeReplies(pages, user, conversation?.summariesFromNode);
}

export const summaryText = (id: number, { count, lastTime, repliers, lastComment }: ReplySummary): string =>
  `summary of ${id}: ${count} until ${lastTime} by ${repliers.join()} comment=${lastComment}`;

/** The messages of which the page has copies, in one list for each place that has any. */
export function copiesOf(page: Page): readonly (readonly ConversationLine[])[] {
  const { quoted, activity, found } = page.state;
  const { open, thread, composer } = page.screen;
  const places = [
    loadedLines(page),
    [...quoted.values()],
    open?.pins,
    thread,
    [composer?.replyingTo],
    activity?.lines,
    found,
  ];
  return places
    .map((lines) => (lines ?? []).flatMap((line) => (line && hasText(line) ? line : [])))
    .filter((lines) => lines.length > 0);
}

/** The range in which the open conversation claims to have loaded every line. */
export function loadedRange(page: Page): IdRange {
  const ids = loadedLines(page).map(({ id }) => id);
  const { excerpt = null, older = 'nothing' } = page.screen.open?.conversation ?? {};
  return {
    first: (excerpt?.older ?? older) === 'more' ? (ids[0] ?? 0) : 0,
    last: excerpt === null ? Infinity : (ids.at(-1) ?? 0),
  };
}

/** The rows of these lines of the open conversation or its thread. */
export function rowsOf({ state, screen }: Page, lines: readonly ConversationLine[]): readonly string[] {
  const conversation = screen.open?.conversation;
  return conversation === undefined ? [] : lines.map((line) => rowText(line, detailsIn(state, conversation)));
}

/** What the open conversation shows besides the rows: its header, pins, thread and authors. */
export function surroundingsOf(page: Page): readonly string[] {
  const { state, screen } = page;
  if (screen.open === null) return ['a prompt to join'];

  const { conversation, pins } = screen.open;
  return [
    ...(isRoom(conversation.name) ? [headerOf(page, conversation)] : []),
    ...pins.map((line) => `pin ${lineText(line)}`),
    ...rowsOf(page, screen.thread).map((row) => `thread ${row}`),
    ...unconfirmedIn(state, conversation).map(({ text }) => `being sent: ${text}`),
  ];
}

function headerOf({ state }: Page, { name, isPreview }: Conversation): string {
  const room = state.rooms.get(keyOf(name));
  return `${isPreview ? 'preview of ' : ''}${room && roomText(room)}`;
}

/** The user's messages among these lines of a direct conversation that show no receipt. */
export const undeliveredAmong = (
  lines: readonly ConversationLine[],
  user: string,
  receivedUpTo: number,
): readonly string[] =>
  lines.flatMap((it) =>
    it.from === user && hasText(it) && !isDelivered(it, receivedUpTo) ? `${it.id} is not delivered` : [],
  );

/** What depends on more of the open conversation than one line. Compare it only if all lines are loaded. */
export function marksOf(page: Page): readonly string[] {
  const { state, screen, user } = page;
  const lines = loadedLines(page);

  const isDirect = !isRoom(page.conversation ?? '');
  const receivedUpTo = screen.open?.conversation.receivedUpTo ?? 0;
  return [
    ...lines.flatMap(({ id, kind, text }) => (kind === 'deleted' && text ? `${id} deleted by ${text}` : [])),
    ...(isDirect ? undeliveredAmong(lines, user, receivedUpTo) : []),
    ...[...new Set(lines.map(({ from }) => keyOf(from)))].map((key) => profileText(state.people.get(key))),
  ];
}

/** The rows of the open view of Activity. */
export function activityOf({ state, screen }: Page): readonly string[] {
  const { groups = [], quoteOf } = screen.activity ?? {};
  const unread = new Set(unreadEntries(state).map(({ id }) => id));

  return groups.flatMap((group) => {
    const quote = group.newest.thread === 0 ? undefined : quoteOf?.(group);
    return [
      `${group.kind} in thread ${group.newest.thread} ${quote === undefined ? '' : lineText(quote)}`,
      ...group.lines.map((line) => `entry ${unread.has(line.id) ? 'new' : 'read'} ${lineText(line)}`),
    ];
  });
}
