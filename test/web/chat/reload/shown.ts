/* Writes down what a page shows as lines of text, so that two pages can be compared and a failure be read. */

import { hasText } from '../../../../src/chat/text/whole-message.ts';
import type { Reaction } from '../../../../src/client/messages.ts';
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
  listedConversations,
  previewOf,
  type Conversation,
} from '../../../../src/web/chat/model/conversation.ts';
import { notifiedCount } from '../../../../src/web/chat/model/history.ts';
import { isMemberOf } from '../../../../src/web/chat/model/membership.ts';
import { FORWARDED } from './commands.ts';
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
  const flags = `${isComment ? '+comment' : ''}${isContinued ? '+continued' : ''}`;
  const head = `${id} ${conversation} ${from} ${time} ${kind}${flags} about=${about}`;
  const shownFile = file === undefined ? '' : ` [file ${file.name}${file.isGone ? ' gone' : ''}]`;
  const content = `${kind === 'deleted' ? '' : text}${shownFile}`;

  // Exempt: whether the file of a forwarded message is gone. The chat keeps no list of a file's copies, so a
  // node cannot know whom to tell. The open page offers a link that fails.
  return `${head} ${text.includes(FORWARDED) ? content.replaceAll(/&gone=yes| gone/g, '') : content}`;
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
 * The conversations in the sidebar with their badges, the invitations, the badge of Activity, who is online or
 * blocked, and the user's private settings.
 * @param entriesFrom the entries of Activity are loaded from this ID on. Counts that need older ones are left
 * out.
 */
export function sidebarOf({ state }: Page, entriesFrom: number): readonly string[] {
  // Exempt: a conversation without lines that the user is not in. The page lists one while the user is about
  // to write its first message, or has a refused message there, and a new device has neither.
  const listed = listedConversations(state).filter(
    ({ name, last }) => last > 0 || isMemberOf(state.rooms.get(keyOf(name))),
  );
  const invitations = [...state.rooms.values()].filter(({ role }) => role === 'invited');
  return [
    ...listed.map((conversation) => entryText(state, conversation, entriesFrom)),
    ...invitations.map((it) => `invited to ${it.name} "${it.displayName ?? ''}" by ${it.invitedBy}`).sort(),
    `Activity new=${newActivity(state).filter(({ id }) => id >= entriesFrom).length}`,
    `muted threads: ${state.activity?.muted.toSorted().join()}`,
    `online: ${[...state.online.values()].sort().join()}`,
    `blocked: ${[...state.blocked.values()].sort().join()}`,
    `quiet until=${state.quietUntil} hours=${state.quietHours}`,
    `email: ${state.ownAccount.mail}`,
  ];
}

/** The profiles with these names. The sidebar has who is online, and the user's own quiet hours. */
export const profilesOf = ({ state }: Page, names: readonly string[]): readonly string[] =>
  names.map((name) => {
    const profile = { ...state.people.get(keyOf(name)), isOnline: undefined, quietHours: undefined };
    return `profile ${name} ${JSON.stringify(profile)}`;
  });

function entryText(state: ChatState, conversation: Conversation, entriesFrom: number): string {
  const { name, unread, unreadFrom, notify, isStarred } = conversation;
  // A badge shows no exact number above `MAX_COUNTED`.
  const [all, alerts] = [unread, notifiedCount(conversation)].map((count) => Math.min(count, MAX_COUNTED));
  const hasUnloadedEntries = isRoom(name) && notify === 'mentions' && entriesFrom > conversation.readUpTo + 1;
  const badge = `${name} unread=${all} alerts=${hasUnloadedEntries ? '?' : alerts} marked=${unreadFrom} notify=${notify} star=${isStarred}`;
  if (!isDirectOrGroup(state, name)) return badge;

  // Exempt as in `lineText`: a preview has the address of a forwarded file as text.
  const preview = previewOf(conversation);
  return `${badge} ${lastMessageTime(conversation)} "${preview.startsWith(FORWARDED) ? FORWARDED : preview}"`;
}

/** The lines that the open conversation has loaded, oldest first. */
export function loadedLines({ screen }: Page): readonly ConversationLine[] {
  const conversation = screen.open?.conversation;
  return (conversation?.excerpt ?? conversation)?.pages.flatMap(({ lines }) => lines) ?? [];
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
    ...(isRoom(conversation.name) ? headerOf(page, conversation) : []),
    ...pins.map((line) => `pin ${lineText(line)}`),
    ...rowsOf(page, screen.thread).map((row) => `thread ${row}`),
    ...unconfirmedIn(state, conversation).map(({ text }) => `being sent: ${text}`),
  ];
}

function headerOf({ state }: Page, { name, isPreview }: Conversation): readonly string[] {
  const room = state.rooms.get(keyOf(name));
  if (room === undefined) return ['an unknown room'];

  const { displayName, entry, past, rank, mayWrite, writes, topics, talk, members, topic } = room;
  return [
    `${isPreview ? 'preview' : 'room'} ${displayName ?? ''} ${entry} ${past} ${rank} ${mayWrite} ${writes} ${topics} ${talk?.join()}`,
    `members=${members} topic=${topic}`,
  ];
}

/** What depends on more of the open conversation than one line. Compare it only if all lines are loaded. */
export function marksOf(page: Page): readonly string[] {
  const { screen, user } = page;
  const lines = loadedLines(page);

  const isDirect = !isRoom(page.conversation ?? '');
  const receivedUpTo = screen.open?.conversation.receivedUpTo ?? 0;
  const undelivered = lines.filter(
    (it) => isDirect && it.from === user && hasText(it) && !isDelivered(it, receivedUpTo),
  );
  return [
    ...lines.flatMap(({ id, kind, text }) => (kind === 'deleted' && text ? `${id} deleted by ${text}` : [])),
    ...undelivered.map(({ id }) => `${id} is not delivered`),
    ...profilesOf(page, [...new Set(lines.map(({ from }) => from))]),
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
