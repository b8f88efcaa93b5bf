/*
 * The state of the chat page, and the pure functions that update it. Each `with…` function returns a changed
 * copy.
 * - A line is one item of a conversation's history, either a message or an event. Its `about` is the ID of
 *   the message that it replies to, edits or deletes. IDs grow over time.
 * - A `Conversation` is the page's copy of a conversation, and a `Chat` is the cluster's summary of one. In
 *   both, `last` is the ID of the newest line, and `readUpTo`, the read mark, is that of the last line read.
 * - A `Room` has a room's settings. Its `role` says whether the user is a member, and its `rank` also
 *   distinguishes room operators.
 * - `applyChange` applies an edit, a deletion or an operator's purge to pages of lines. To use it on a plain
 *   list of lines, the list is wrapped as one page: `[{ key: 0, lines }]`.
 */

import { roomEventIn } from '../../../chat/text/room-events.ts';
import type { LaterItem } from '../../../client/later.ts';
import type { Reaction } from '../../../client/messages.ts';
import type { Person } from '../../../client/people.ts';
import type { Account } from '../../../client/requests.ts';
import type { Chat, NotifyLevel, Room } from '../../../client/rooms.ts';
import type { ConversationLine } from '../../../client/server-line.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { withMentionCounts, type Activity } from './activity.ts';
import {
  MAX_COUNTED,
  currentName,
  isCountable,
  isForMe,
  isRoom,
  isText,
  keyOf,
  lineInHistory,
  linesOf,
  newConversation,
  marksAllRead,
  type Conversation,
} from './conversation.ts';
import { isGuestUser } from './guests.ts';
import { applyChange, unreadIn, withGap, withLine } from './history.ts';
import { withLinesMoved } from './line-copies.ts';
import { IN_LATER, isNewMessage, type Outgoing, type Refused } from './outgoing.ts';
import { unreadCounts } from './unread.ts';

/** A room, with its previous address if the page has seen the rename or looked that address up. */
type KnownRoom = Room & { readonly formerName?: string | undefined };

/** The state of the connection to the cluster. */
export type ConnectionState =
  | { readonly kind: 'connecting' }
  | { readonly kind: 'connected'; readonly node: string }
  /** The connection to a node was lost, and another node is being tried. */
  | { readonly kind: 'moving' }
  /** No node can be reached. */
  | { readonly kind: 'alone' }
  /** A node is connected, but nothing can be saved for now. */
  | { readonly kind: 'held'; readonly node: string; readonly trouble: Trouble }
  /**
   * The client has stopped permanently, because another tab has taken over its identity, or the browser's
   * storage does not work.
   */
  | { readonly kind: 'stopped'; readonly why: string };

/** The user's position in a node's queue of password checks, and the estimated wait in seconds. */
export interface QueuePosition {
  readonly position: number;
  readonly seconds: number;
}

/**
 * Everything that the page shows. It is immutable. Each change creates a new value, and unchanged parts keep
 * their identity.
 */
export interface ChatState {
  readonly connection: ConnectionState;
  /** The user's position in the login queue; null if the user is not waiting to sign in. */
  readonly queue: QueuePosition | null;
  /** The account that is signed in; null if there is none. */
  readonly account: Account | null;
  /** All conversations, by `keyOf` their names. `keyOf` converts a name to lower case. */
  readonly conversations: ReadonlyMap<string, Conversation>;
  /** The user's rooms, those to which they are invited, and the open ones, by `keyOf` their names. */
  readonly rooms: ReadonlyMap<string, KnownRoom>;
  /** The names of the people who are online, by their `keyOf`. */
  readonly online: ReadonlyMap<string, string>;
  /** The names of the people that the account has blocked, by their `keyOf`. */
  readonly blocked: ReadonlyMap<string, string>;
  /** The profiles that were loaded, by `keyOf` the names. */
  readonly people: ReadonlyMap<string, Person>;
  /** Messages that replies quote, by ID, with their current text; null if the account cannot see one. */
  readonly quoted: ReadonlyMap<number, ConversationLine | null>;
  /**
   * Counts how often quotes or reactions were dropped because they may be stale. The views then load again
   * what they show.
   */
  readonly reloads: number;
  /** The new names of rooms that were renamed while the page was open, by `keyOf` the old names. */
  readonly renamed: ReadonlyMap<string, string>;
  /** The version of the rules that the cluster has reported, which `supports` tests; 0 until it has. */
  readonly rules: number;
  /** Empty if the team has no name. */
  readonly teamName: string;
  /** The end of do-not-disturb, as an ISO-8601 time; empty if it is off. */
  readonly quietUntil: string;
  /** The daily quiet hours, such as `22:00-07:00 Europe/Berlin`; empty if there are none. */
  readonly quietHours: string;
  readonly ownAccount: OwnAccount;
  /** Search results, with their current text; null if there is no search, or no reply yet. */
  readonly found: readonly ConversationLine[] | null;
  /** The user's mentions and thread replies; null if not loaded yet. */
  readonly activity: Activity | null;
  /** The user's saved messages, reminders and scheduled posts. */
  readonly later: readonly LaterItem[];
  /** All user groups of the chat, sorted by name. */
  readonly userGroups: readonly UserGroup[];
  /** The list of conversations has been loaded. */
  readonly isLoaded: boolean;
  /** The user's messages, edits, deletions and reactions that the cluster has not confirmed yet. */
  readonly outgoing: readonly Outgoing[];
  /** Deletions and reactions, such as `react|17|👍`. Unlike `outgoing`, it has each until its effect shows. */
  readonly pendingCommands: readonly string[];
  /** The user's messages that the cluster has rejected. */
  readonly refused: readonly Refused[];
  /**
   * The IDs of the user's own messages that a node pushed before it confirmed them. Such a message is both in
   * the history and in `outgoing`, so `unconfirmedIn` hides the second copy.
   */
  readonly pushedEarly: ReadonlySet<number>;
  /** A message for the user: `Your account has been deleted.` */
  readonly notice: string | null;
}

/** The details of an account that only its owner can see. */
export interface OwnAccount {
  /** The email address; empty if there is none. */
  readonly mail: string;
  /** The last single sign-on, as an ISO-8601 time; empty if there was none, or it does not expire. */
  readonly lastSsoLogin: string;
  /** When all logins expire without another single sign-on, as an ISO-8601 time; empty for never. */
  readonly ssoExpiry: string;
  /** False if the next single sign-on links an identity to the account. */
  readonly isSsoLinked: boolean;
  /** `own` if the account has a password, and `none` if it only uses single sign-on. */
  readonly password: 'own' | 'none';
  readonly hasFactor: boolean;
  readonly isFactorRequired: boolean;
  /** When `loginDays` ends this tab's login, as an ISO-8601 time; empty for never. */
  readonly loginExpiry: string;
}

export const emptyState: ChatState = {
  connection: { kind: 'connecting' },
  queue: null,
  account: null,
  conversations: new Map(),
  rooms: new Map(),
  online: new Map(),
  blocked: new Map(),
  people: new Map(),
  quoted: new Map(),
  reloads: 0,
  renamed: new Map(),
  rules: 0,
  teamName: '',
  quietUntil: '',
  quietHours: '',
  ownAccount: {
    mail: '',
    lastSsoLogin: '',
    ssoExpiry: '',
    isSsoLinked: false,
    password: 'own',
    hasFactor: false,
    isFactorRequired: false,
    loginExpiry: '',
  },
  found: null,
  activity: null,
  later: [],
  userGroups: [],
  isLoaded: false,
  outgoing: [],
  pendingCommands: [],
  refused: [],
  pushedEarly: new Set(),
  notice: null,
};

/** Changes a conversation, and creates it if necessary. */
export function withConversation(
  state: ChatState,
  name: string,
  change: (conversation: Conversation) => Conversation,
): ChatState {
  const conversation = state.conversations.get(keyOf(name)) ?? newConversation(name);
  return { ...state, conversations: new Map(state.conversations).set(keyOf(name), change(conversation)) };
}

/** Applies a line that has just arrived. `where` is `seen` if the user is looking at its conversation. */
export function withNewLine(
  state: ChatState,
  line: ConversationLine,
  where: 'seen' | 'elsewhere',
): ChatState {
  const isMine = keyOf(line.from) === keyOf(state.account?.name ?? '');
  if (isMine && line.kind === 'left') return withMembership(state, line.conversation, 'none');

  // The user's own message may arrive before its confirmation, while it is still shown as being sent.
  const isUnconfirmed =
    isMine &&
    state.outgoing.some(({ to, text }) => text === line.text && keyOf(to) === keyOf(line.conversation));
  const pushedEarly = isUnconfirmed ? new Set([...state.pushedEarly, line.id]) : state.pushedEarly;

  // The line may change the room, and an edit or a deletion also changes search results and quotes.
  const next = withRoomChange(state, line);
  const found =
    next.found && applyChange([{ key: 0, lines: next.found }], line).flatMap(({ lines }) => lines);
  const quoted = withQuotesChanged(next.quoted, line);

  const isMention = isForMe(state, line);
  return withConversation({ ...next, pushedEarly, found, quoted }, line.conversation, (conversation) => {
    const unread = unreadAfter(conversation, line, { isMine, where });
    const mentions = conversation.mentions + (isMention && unread > conversation.unread ? 1 : 0);
    const unpushed = conversation.unpushed?.filter((id) => id > line.id);
    const isClosed = isText(line) && line.id > conversation.last ? undefined : conversation.isClosed;
    return {
      ...withLine(conversation, line),
      unread,
      mentions: Math.min(mentions, unread),
      unpushed,
      isClosed,
    };
  });
}

/**
 * Shows a message or an edit of the user that the cluster has confirmed, but not pushed yet. Earlier lines
 * may still be on their way, so `last` and the counts are left to the pushed line.
 */
export function withConfirmedLine(state: ChatState, line: ConversationLine): ChatState {
  const name = currentName(state, line.conversation);
  // The user may have left the room since.
  if (isRoom(name) && !state.conversations.has(keyOf(name))) return state;

  // After a reload, the history can overtake the reply. Its copy has the real flags, and any later edit.
  if (line.kind === 'text' && lineInHistory(state, name, line.id) !== undefined) return state;

  // A request for history loads a line together with those before it.
  const isAhead = ({ older }: Conversation): boolean => older !== 'unknown' && line.kind === 'text';

  const quoted = withQuotesChanged(state.quoted, line);
  return withConversation({ ...state, quoted }, name, (conversation) => ({
    ...withLine(conversation, { ...line, conversation: name }),
    last: conversation.last,
    time: conversation.time,
    ...(isAhead(conversation) && { unpushed: [...(conversation.unpushed ?? []), line.id] }),
  }));
}

const isAccountDeletion = (line: ConversationLine): boolean =>
  line.kind === 'left' && line.isAuthorGone === true;

/**
 * Returns a conversation's unread count after a new line. A message from another user counts until it is read
 * or deleted.
 */
function unreadAfter(
  conversation: Conversation,
  line: ConversationLine,
  { isMine, where }: { readonly isMine: boolean; readonly where: 'seen' | 'elsewhere' },
): number {
  const { last, readUpTo, unread } = conversation;
  // The list of conversations can overtake pushed lines. Its count then covers them.
  if (line.id <= last) return unread;

  // Writing in a conversation usually marks all of it as read.
  if (isMine) return marksAllRead(conversation, line, line.from) ? 0 : unread;
  if (isCountable(line)) {
    const isUnread = line.id > readUpTo && where === 'elsewhere';
    return isUnread ? unread + 1 : unread;
  }

  // Only a deletion of an unread message lowers the count. A reply that appears only in its thread
  // (`isComment`) and a message's further file (`isContinued`) were never counted.
  if (line.kind !== 'deletion' || line.about <= readUpTo) return unread;
  const deleted = linesOf(conversation).findLast(({ id }) => id === line.about);
  const wasNeverCounted = deleted?.isComment === true || deleted?.isContinued === true;
  return wasNeverCounted ? unread : Math.max(0, unread - 1);
}

/**
 * Applies the cluster's list of conversations. One that is missing from the list is removed, unless it got a
 * new line since the request, is a room that the user is previewing, or has an unsent message.
 * @param stateAtRequest the state at the time when the list was requested.
 */
export function withChats(state: ChatState, chats: readonly Chat[], stateAtRequest: ChatState): ChatState {
  const me = state.account?.name ?? '';
  const hasNewLine = (key: string): boolean =>
    (state.conversations.get(key)?.last ?? 0) > (stateAtRequest.conversations.get(key)?.last ?? 0);

  // When `ben` is deleted, the conversation becomes `ben~3`, and the next user can take the name.
  const newKeys = chats.map(({ name }) => keyOf(name)).filter((key) => !state.conversations.has(key));
  const freedKeys = new Set(newKeys.flatMap((key) => /^([^#]+)~\d+$/.exec(key)?.[1] ?? []));

  const conversations = new Map(
    chats.map((chat): [string, Conversation] => {
      const key = keyOf(chat.name);
      const local = state.conversations.get(key) ?? newConversation(chat.name);
      // Without a new line, the summary is current even if its `last` is lower, because lines can be removed.
      const last = hasNewLine(key) ? local.last : Math.min(local.last, chat.last);

      // `withChat` keeps the higher read mark. So the local one is dropped if it is uncertain, if it only
      // stands for a marking as unread (`unreadFrom`), or if it belongs to the name's previous user.
      const isMarkStale = local.hasUncertainMark === true || local.unreadFrom > 0 || freedKeys.has(key);
      const readUpTo = isMarkStale ? chat.readUpTo : local.readUpTo;
      const merged = withChat({ ...local, last, readUpTo }, chat, me);

      // A message that has overtaken the list opens a closed conversation again.
      const isOvertaken = (): boolean =>
        hasNewLine(key) && linesOf(local).some((line) => line.id > chat.last && isText(line));
      const isClosed = chat.isClosed && isOvertaken() ? undefined : chat.isClosed;
      const { section } = chat;
      return [key, { ...merged, section, isClosed, isPreview: undefined, hasUncertainMark: undefined }];
    }),
  );

  for (const [key, conversation] of state.conversations)
    if (!conversations.has(key) && (hasNewLine(key) || conversation.isPreview))
      conversations.set(key, conversation);
  for (const { to } of [...state.outgoing, ...state.refused])
    if (to !== IN_LATER && !conversations.has(keyOf(to))) conversations.set(keyOf(to), newConversation(to));

  return withMentionCounts({ ...state, conversations, isLoaded: true });
}

/**
 * Merges the cluster's summary of a conversation into the local copy. Messages and read marks that arrived
 * since the request take precedence. `unreadIn` counts the unread messages among the loaded lines, and
 * returns null if some of them are not loaded.
 */
function withChat(local: Conversation, summary: Chat, me: string): Conversation {
  // The user has marked the message `unreadFrom` as unread, so the read mark moves back to just before it.
  if (summary.unreadFrom > 0) {
    const { last, time } = local.last > summary.last ? local : summary;
    const marked = { ...local, ...summary, last, time, readUpTo: summary.unreadFrom - 1 };
    const isCountExact = last === summary.last && summary.unread < MAX_COUNTED;
    return isCountExact ? marked : { ...marked, unread: Math.max(summary.unread, unreadIn(marked, me) ?? 0) };
  }

  const readUpTo = Math.max(local.readUpTo, summary.readUpTo);
  const receivedUpTo = Math.max(local.receivedUpTo, summary.receivedUpTo);
  const isSummaryBehind = local.last > summary.last;
  const { last, time } = isSummaryBehind ? local : summary;
  const conversation: Conversation = { ...local, ...summary, last, time, readUpTo, receivedUpTo };

  // A current summary has the right count. But that is capped at `MAX_COUNTED`, so at the cap the loaded
  // lines may give a higher one.
  const hasReadFurther = readUpTo > summary.readUpTo;
  if (!isSummaryBehind && !hasReadFurther) {
    if (summary.unread < MAX_COUNTED) return conversation;
    return { ...conversation, unread: Math.max(summary.unread, unreadIn(conversation, me) ?? 0) };
  }

  if (readUpTo >= last) return { ...conversation, unread: 0, mentions: 0 };

  // The summary is stale, so its count is wrong. If the unread messages are not all loaded, their number is
  // estimated. If the user has read further here, the local count is kept. Otherwise the messages that have
  // arrived since the summary are added to its count.
  const newLines = linesOf(local).filter(
    (line) => line.id > summary.last && isCountable(line) && keyOf(line.from) !== keyOf(me),
  );
  const estimate = hasReadFurther ? local.unread : summary.unread + newLines.length;

  // Reading further can only lower an exact count. The loaded lines may include some that were removed.
  const max = isSummaryBehind || summary.unread >= MAX_COUNTED ? Infinity : summary.unread;
  const unread = Math.min(unreadIn(conversation, me) ?? estimate, max);
  return {
    ...conversation,
    unread,
    mentions: Math.min(Math.max(local.mentions, hasReadFurther ? 0 : summary.mentions), unread),
  };
}

/** Unread messages in all conversations. */
export interface UnreadTotals {
  /** Messages that the account is notified of. */
  readonly alerts: number;
  /** All other unread messages, except those of muted conversations. */
  readonly others: number;
}

export function unreadTotals(state: ChatState): UnreadTotals {
  const counts = Array.from(state.conversations.values(), (it) => unreadCounts(state, it));
  return {
    alerts: counts.reduce((sum, { alerts }) => sum + alerts, 0),
    others: counts.reduce((sum, { others }) => sum + others, 0),
  };
}

/** Whether a text goes to this conversation, which may have been renamed since it was written. */
export const isTo = (
  { to }: Pick<Outgoing, 'to'>,
  name: string,
  state: Pick<ChatState, 'renamed'>,
): boolean => keyOf(currentName(state, to)) === keyOf(name);

/** Returns the new texts of pending edits, by message ID. */
export const pendingEdits = ({ outgoing }: Pick<ChatState, 'outgoing'>): ReadonlyMap<number, string> =>
  new Map(outgoing.flatMap(({ changes, text }) => (changes === undefined ? [] : [[changes, text] as const])));

/**
 * Returns the unconfirmed messages to a person or room. Omits those whose line has been pushed already, which
 * can happen before the confirmation.
 */
export function unconfirmedIn(state: ChatState, { name, pages }: Conversation): readonly Outgoing[] {
  const { outgoing, pushedEarly } = state;
  const waiting = outgoing.filter((one) => isNewMessage(one) && isTo(one, name, state));
  if (waiting.length === 0 || pushedEarly.size === 0) return waiting;
  // Each pushed line hides one message with its text, so that the same text sent twice still appears twice.
  const arrived = pages.slice(-2).flatMap(({ lines }) => lines.filter(({ id }) => pushedEarly.has(id)));
  return waiting.filter(({ text }) => {
    const index = arrived.findIndex((line) => line.text === text);
    if (index !== -1) arrived.splice(index, 1);
    return index === -1;
  });
}

/** Whether do-not-disturb is on. */
export const isQuiet = ({ quietUntil }: Pick<ChatState, 'quietUntil'>): boolean =>
  quietUntil !== '' && Date.parse(quietUntil) > Date.now();

/**
 * Records that the account has joined or left a room. After leaving, it can no longer read the room's
 * messages.
 */
function withMembership(state: ChatState, name: string, role: 'member' | 'none'): ChatState {
  const key = keyOf(name);
  const room = state.rooms.get(key);
  const mayWrite = role === 'member' && room?.writes === 'all';
  const rooms = room ? new Map(state.rooms).set(key, { ...room, role, rank: role, mayWrite }) : state.rooms;
  if (role === 'member') return { ...state, rooms };

  const conversations = new Map(state.conversations);
  conversations.delete(key);
  const found = state.found && state.found.filter(({ conversation }) => keyOf(conversation) !== key);

  // A guest cannot see a room from the outside, even an open one.
  const visible = isGuestUser(state) ? new Map([...rooms].filter(([other]) => other !== key)) : rooms;
  return { ...state, rooms: visible, conversations, found };
}

/**
 * Updates the blocked people. A block affects which messages the user sees in rooms, so after any change
 * `withGap` discards the loaded lines of all rooms, which are then loaded again.
 */
export function withBlocked(state: ChatState, blocked: ChatState['blocked']): ChatState {
  const { size } = state.blocked;
  if (blocked.size === size && [...blocked.keys()].every((key) => state.blocked.has(key))) return state;

  const conversations = [...state.conversations].map(([key, conversation]): [string, Conversation] => [
    key,
    isRoom(key) ? withGap(conversation) : conversation,
  ]);
  const found =
    state.found &&
    state.found.filter(({ conversation, from }) => !isRoom(conversation) || !blocked.has(keyOf(from)));
  return { ...state, blocked, conversations: new Map(conversations), found };
}

/**
 * Renames a room, and keeps everything that is loaded for it. Lines and lists use a room's current name, so
 * the page may know the new name already. It then has nothing to move, and `from` may be another room by now.
 */
export function withRename(state: ChatState, from: string, to: string): ChatState {
  const [fromKey, toKey] = [keyOf(from), keyOf(to)];
  const conversation = state.conversations.get(fromKey);
  const room = state.rooms.get(fromKey);
  if (fromKey !== toKey && state.conversations.has(toKey)) return withRedirect(state, from, to);

  const conversations = new Map(state.conversations);
  const rooms = new Map(state.rooms);
  conversations.delete(fromKey);
  rooms.delete(fromKey);
  if (conversation !== undefined) conversations.set(toKey, { ...conversation, name: to });
  if (room !== undefined)
    rooms.set(toKey, { ...room, name: to, displayName: '', ...(fromKey !== toKey && { formerName: from }) });

  return withLinesMoved(withRedirect({ ...state, conversations, rooms }, from, to), from, to);
}

/** Makes a room's old names lead to its new one, for the address, drafts and unsent messages. */
function withRedirect(state: ChatState, from: string, to: string): ChatState {
  const isMoved = (name: string): boolean => keyOf(name) === keyOf(from);
  const renamed = new Map(Array.from(state.renamed, ([old, name]) => [old, isMoved(name) ? to : name]));
  renamed.set(keyOf(from), to);
  // The room may have had this name before. A redirect away from it would lead in a circle.
  renamed.delete(keyOf(to));

  const refused = state.refused.map((message) => (isMoved(message.to) ? { ...message, to } : message));
  return { ...state, renamed, refused };
}

/** Applies the cluster's list of rooms. A name that a room has now no longer leads to another. */
export function withRooms(state: ChatState, list: readonly Room[]): ChatState {
  const rooms = new Map(
    list.map((room): [string, KnownRoom] => {
      const key = keyOf(room.name);
      return [key, { ...room, formerName: state.rooms.get(key)?.formerName }];
    }),
  );
  const redirects = [...state.renamed].filter(([old]) => !rooms.has(old));
  return {
    ...state,
    rooms,
    renamed: redirects.length < state.renamed.size ? new Map(redirects) : state.renamed,
  };
}

/** Applies a line's effect on the room itself: its name, topic and membership. */
function withRoomChange(state: ChatState, line: ConversationLine): ChatState {
  const { conversation, kind, from, text } = line;
  const event = kind === 'room' ? roomEventIn(text) : null;
  if (event?.kind === 'renamed') {
    // The room may have been renamed again since. The line has its current name.
    const renamed = withRename(state, event.from, conversation);

    // The read mark under either name may be another room's, so the next list of conversations decides it.
    return [event.from, conversation]
      .filter((name) => renamed.conversations.has(keyOf(name)))
      .reduce(
        (now, name) => withConversation(now, name, (it) => ({ ...it, hasUncertainMark: true })),
        renamed,
      );
  }

  const room = state.rooms.get(keyOf(conversation));
  if (room === undefined) return state;

  // The warning about guests must not wait for the next list of rooms, which has their exact number.
  if (event?.kind === 'guest')
    return { ...state, rooms: new Map(state.rooms).set(keyOf(room.name), { guests: 1, ...room }) };

  const members = room.members + Number(kind === 'joined') - Number(kind === 'left');
  const topic = kind === 'topic' ? text : room.topic;
  const isMine = keyOf(from) === keyOf(state.account?.name ?? '');
  const role = kind === 'joined' && isMine && room.role !== 'owner' ? 'member' : room.role;
  if (members === room.members && topic === room.topic && role === room.role) return state;

  const rank = role === room.role ? room.rank : role;
  const changed = { ...room, members, topic, role, rank };
  return { ...state, rooms: new Map(state.rooms).set(keyOf(room.name), changed) };
}

/**
 * Applies the effect of a successful command at once, without waiting for the cluster's notice. A command
 * looks like `join|#lobby` or `room|#lobby|SETTING|VALUE`.
 */
export function withCommandApplied(state: ChatState, command: string): ChatState {
  const [verb, name = '', ...options] = command.split('|');
  const key = keyOf(name);
  switch (verb) {
    // The option `invited` makes the room private, and `all` lets new members read its earlier history.
    case 'create': {
      const room: Room = {
        name,
        entry: options.includes('invited') ? 'invited' : 'open',
        members: 1,
        role: 'owner',
        rank: 'owner',
        past: options.includes('all') ? 'shown' : 'hidden',
        topic: '',
        writes: 'all',
        mayWrite: true,
        topics: 'all',
        talk: null,
      };
      return { ...state, rooms: new Map(state.rooms).set(key, room) };
    }
    case 'join':
      return withMembership(state, name, 'member');
    case 'leave':
      return withMembership(state, name, 'none');
    case 'room':
      return withSetting(state, name, options);
    case 'notify':
      return withConversation(state, name, (conversation) => ({
        ...conversation,
        notify: options[0] as NotifyLevel,
      }));
    case 'star':
      return withConversation(state, name, (conversation) => ({
        ...conversation,
        isStarred: options[0] === 'yes',
      }));
    case 'section':
      return withConversation(state, name, (it) => ({ ...it, section: options[0] || undefined }));
    case 'block':
      return withBlocked(state, new Map(state.blocked).set(key, name));
    case 'unblock':
      return withBlocked(state, new Map([...state.blocked].filter(([one]) => one !== key)));
    default:
      return state;
  }
}

function withSetting(state: ChatState, name: string, [setting, value = '']: readonly string[]): ChatState {
  const room = state.rooms.get(keyOf(name));
  if (setting === 'name') return withRename(state, name, value);
  if (room === undefined) return state;
  const changed = { ...room, ...settingChange(setting, value) };
  return { ...state, rooms: new Map(state.rooms).set(keyOf(name), changed) };
}

/**
 * Maps a setting of the `room` command to the fields of `Room`. `entry` is who may join, `shows` is whether
 * new members see earlier history, `writes` is who may write, and `topics` is who may set the topic.
 */
function settingChange(setting: string | undefined, value: string): Partial<Room> {
  switch (setting) {
    case 'entry':
      return { entry: value === 'open' ? 'open' : 'invited' };
    case 'shows':
      return { past: value === 'all' ? 'shown' : 'hidden' };
    case 'display':
      return { displayName: value };
    case 'writes':
      return { writes: value as Room['writes'], mayWrite: value !== 'nobody' };
    default:
      return { topics: value as Room['topics'] };
  }
}

/** Replaces the reactions of these messages. */
export function withReactions(
  conversation: Conversation,
  updates: readonly (readonly [id: number, reactions: readonly Reaction[]])[],
): Conversation {
  if (updates.length === 0) return conversation;
  const reactions = new Map(conversation.reactions);
  for (const [id, all] of updates) {
    if (all.length === 0) reactions.delete(id);
    else reactions.set(id, all);
  }
  return { ...conversation, reactions };
}

/** Adds lines to the quoted messages, where they get later edits and deletions. */
export const withQuoted = (state: ChatState, lines: readonly ConversationLine[]): ChatState => ({
  ...state,
  quoted: new Map([...state.quoted, ...lines.map((line) => [line.id, line] as const)]),
});

/** Returns the IDs of the messages that these lines reply to, and that are not in `quoted` yet. */
export function unknownQuotes(
  quoted: ChatState['quoted'],
  lines: readonly ConversationLine[],
): readonly number[] {
  const replies = lines.filter((line) => isText(line) && line.about > 0 && !quoted.has(line.about));
  return [...new Set(replies.map(({ about }) => about))];
}

/** Applies an edit, a deletion or a purge (a line of the kind `clearing`) to the quoted messages. */
function withQuotesChanged(quoted: ChatState['quoted'], line: ConversationLine): ChatState['quoted'] {
  if (line.kind === 'clearing' || isAccountDeletion(line)) return withoutPurged(quoted, line);
  if (line.kind !== 'edit' && line.kind !== 'deletion') return quoted;

  const before = quoted.get(line.about);
  if (before === undefined || before === null) return quoted;

  // `applyChange` works on pages, so the quote becomes a page of one line.
  const [page] = applyChange([{ key: 0, lines: [before] }], line);
  return new Map(quoted).set(line.about, page?.lines[0] ?? before);
}

/** Sets purged quotes to null, so that their replies still appear as replies to an unavailable message. */
const withoutPurged = (quoted: ChatState['quoted'], line: ConversationLine): ChatState['quoted'] =>
  new Map(
    Array.from(quoted, ([id, quote]) => [
      id,
      quote === null ? null : (applyChange([{ key: 0, lines: [quote] }], line)[0]?.lines[0] ?? null),
    ]),
  );

/** Why the reachable servers cannot save anything at the moment. */
export type Trouble =
  /** The servers are electing a leader. That takes a moment, unless too few are running. */
  | { readonly kind: 'electing' }
  /** Fewer than a majority of the servers are running. */
  | { readonly kind: 'too-few' }
  /** A server has refused for a reason of its own, as while it starts or stops. */
  | { readonly kind: 'unavailable' }
  /** Anything else, as a sentence. `isFailure` means that waiting does not solve it. */
  | { readonly kind: 'other'; readonly why: string; readonly isFailure?: true };
