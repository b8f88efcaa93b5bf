/* What an account may read, in the reference model. */

import type {
  ChatSummary,
  Line,
  MemberSummary,
  RoomSummary,
} from '../../../src/chat/views/conversation-types.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { ReferenceState } from './reference-state.ts';
import { knownAccountCalled } from './reference-guests.ts';
import { clientOf } from './reference-sessions.ts';
import type {
  RefConversation,
  RefLine,
  RefPair,
  RefRoom,
  ReferenceConversations,
} from './reference-conversations.ts';

/** The model leaves notification settings, stars and display names to the real machine. */
type RefSummary = Omit<ChatSummary, 'notifications' | 'isStarred'>;
type RefMember = Omit<MemberSummary, 'displayName'>;

const isText = ({ kind }: RefLine): boolean => kind === 'text' || kind === 'edited' || kind === 'notice';

/** Whether the account was blocking the sender when this room line was written. */
export const wasBlocked = (
  conversations: ReferenceConversations,
  account: number,
  { conversation, sender }: RefLine,
  id: number,
) =>
  conversation.kind === 'room' &&
  conversations.blocks
    .get(account)
    ?.some(({ who, after, upTo }) => who === sender && id > after && id <= (upTo ?? Infinity)) === true;

/**
 * Only current members read a room, and lines of blocked senders are hidden. `id`: of the line, or of the
 * message that it refers to.
 */
function mayRead(
  conversations: ReferenceConversations,
  account: number,
  line: RefLine,
  id: number = line.id,
): boolean {
  const { conversation } = line;
  if (conversation.status !== 'living') return false;
  if (conversation.kind === 'pair') return conversation.people.has(account);
  const membership = conversation.memberships.get(account);
  if (membership?.kind !== 'member' || wasBlocked(conversations, account, line, id)) return false;

  const isGuestInGroup = conversation.of !== null && conversations.guests.has(account);
  return id >= (isGuestInGroup && conversations.hasVersion13 ? membership.since : membership.from);
}

/** What the account sees of a line; null: nothing. An edit or deletion is visible if its message is. */
function seenOf(
  conversations: ReferenceConversations,
  account: number,
  line: RefLine,
): Pick<RefLine, 'kind' | 'text'> | null {
  const { kind, about } = line;
  const isOfOther = kind === 'edit' || kind === 'deletion';
  if (!mayRead(conversations, account, line, isOfOther ? about : line.id)) return null;
  if (isText(line))
    return isLastEditHidden(conversations, account, line) ? { kind: 'deleted', text: '' } : line;
  if (kind !== 'edit') return line;
  const now = conversations.lines.get(about);
  if (now === undefined) return null;
  if (wasBlocked(conversations, account, line, line.id)) return { kind: 'deletion', text: '' };
  return { kind, text: isLastEditHidden(conversations, account, now) ? '' : now.text };
}

/** Whether the message's last edit is hidden from the account, because its sender was blocked then. */
function isLastEditHidden(conversations: ReferenceConversations, account: number, message: RefLine): boolean {
  const edit = conversations.lastEdits.get(message.id);
  if (edit !== undefined) return wasBlocked(conversations, account, message, edit);
  const edits = [...conversations.lines.values()].filter(
    ({ kind, about }) => kind === 'edit' && about === message.id,
  );
  const last = edits.at(-1);
  return last !== undefined && wasBlocked(conversations, account, message, last.id);
}

/** Whether the account sees this message as an edited notice. */
function isEditedNotice(conversations: ReferenceConversations, account: number, id: number): boolean {
  if (!conversations.lastEdits.has(id)) return false;
  const message = conversations.lines.get(id);
  return message?.kind === 'notice' && !isLastEditHidden(conversations, account, message);
}

/**
 * Whether the line is pushed to the account's devices. Imported lines and lines from before joining are not.
 */
export function isShown(conversations: ReferenceConversations, account: number, id: number): boolean {
  const conversation = conversations.lines.get(id)?.conversation;
  if (id < (conversation?.shownFrom ?? 0)) return false;
  if (conversation?.kind !== 'room') return true;
  const membership = conversation.memberships.get(account);
  return membership?.kind === 'member' && id >= membership.since;
}

/** Records which accounts can read a new line. */
export function noteReaders(state: ReferenceState, conversations: ReferenceConversations, id: number): void {
  const line = conversations.lines.get(id);
  if (line === undefined) return;
  for (const account of state.accounts.keys())
    if (seenOf(conversations, account, line) !== null) conversations.ever.get(id)?.readers.add(account);
}

/** Records all lines that the account can read now, after it gained access to earlier ones. */
export function noteReader(conversations: ReferenceConversations, account: number): void {
  for (const line of conversations.lines.values())
    if (seenOf(conversations, account, line) !== null) conversations.ever.get(line.id)?.readers.add(account);
}

/** The other participant of a direct conversation, or the account itself if it is the only one. */
export const otherSide = ({ people }: RefPair, account: number) =>
  [...people].find(([it]) => it !== account) ?? [...people][0]!;

/** The name of the conversation as the account sees it. */
export function nameFor(state: ReferenceState, account: number, conversation: RefConversation): string {
  if (conversation.kind === 'room') return conversation.name;
  const [other, { name }] = otherSide(conversation, account);
  return state.accounts.has(other) ? name : `${name}~${other}`;
}

export function conversationCalled(
  state: ReferenceState,
  conversations: ReferenceConversations,
  account: number,
  name: string,
): RefConversation | 'no-room' | 'not-a-member' | 'no-person' | 'no-conversation' {
  if (name.startsWith('#')) {
    const room = conversations.roomCalled(name);
    if (room === undefined) return 'no-room';
    return room.memberships.get(account)?.kind === 'member' ? room : 'not-a-member';
  }
  const person = knownAccountCalled(state, conversations, account, name);
  if (person !== undefined) return conversations.pairOf(account, person.index) ?? 'no-conversation';
  const gone = conversations.all.find(
    (it) =>
      it.kind === 'pair' &&
      it.status === 'living' &&
      it.people.has(account) &&
      nameFor(state, account, it) === name,
  );
  return gone ?? 'no-person';
}

/** Whether versions 1 to 3 of the rules treat the line as existing for this account. */
export const knowsOf = (conversations: ReferenceConversations, account: number, line: RefLine): boolean =>
  mayRead(conversations, account, line) && (line.kind !== 'edit' || conversations.lines.has(line.about));

const isMessage = ({ kind }: RefLine): boolean => ['text', 'edited', 'notice', 'deleted'].includes(kind);

/** The message that a command is about, if the account sees it. */
export function messageFor(
  conversations: ReferenceConversations,
  account: number,
  id: number,
): RefLine | null {
  const line = conversations.lines.get(id);
  return line !== undefined && isMessage(line) && mayRead(conversations, account, line) ? line : null;
}

/** Everything that the account may read, in order: undelivered messages from version 1, and then lines. */
export function readableBy(
  state: ReferenceState,
  conversations: ReferenceConversations,
  account: number,
): readonly Line[] {
  const old = [...state.stored]
    .filter((id) => id < conversations.first && state.messages[id - 1]!.account === account)
    .sort((a, b) => a - b)
    .map((it): Line => {
      const { id, from, wallTimeMs, text } = state.messages[it - 1]!;
      return { id, conversation: from, from, wallTimeMs, kind: 'text', about: 0, text };
    });
  const lines = [...conversations.lines.values()].flatMap((line): Line[] => {
    const seen = seenOf(conversations, account, line);
    if (seen === null) return [];

    const { sender, conversation, share: _share, ...rest } = line;
    const { kind, text } = seen;
    const gone = kind !== 'clearing' && !state.accounts.has(sender) && { isAuthorGone: true };
    const message = kind === 'edit' ? line.about : line.id;
    const edited = isEditedNotice(conversations, account, message) && { isEdited: true };
    const name = nameFor(state, account, conversation);
    return [{ ...rest, ...gone, ...edited, kind, text, conversation: name } as Line];
  });
  return [...old, ...lines];
}

/** The account's conversations, the newest first. */
export function chatsOf(
  state: ReferenceState,
  conversations: ReferenceConversations,
  account: number,
): readonly RefSummary[] {
  const chats = conversations.all.flatMap((it): RefSummary[] => {
    const mark =
      it.status !== 'living'
        ? undefined
        : it.kind === 'pair'
          ? it.people.get(account)
          : it.memberships.get(account);
    if (mark === undefined || !('read' in mark)) return [];

    const lines = conversations.linesOf(it);
    const seen = lines.flatMap((line) => {
      const as = seenOf(conversations, account, line);
      return as === null ? [] : [{ ...line, ...as, kind: as.kind }];
    });
    const last = seen.at(-1);

    // Writing counts as reading, even if the text was deleted. A reply or a crossed post does not.
    const answer = seen
      .filter(({ id }) => !conversations.crossed.has(id))
      .findLast(
        (line) => line.sender === account && line.about === 0 && (isText(line) || line.kind === 'deleted'),
      );
    const readTo = mark.unread === 0 ? Math.max(mark.read, answer?.id ?? 0) : mark.unread - 1;
    const unread = seen.filter((line) => line.id > readTo && isText(line) && line.sender !== account);

    // The other side has received everything before the account's first undelivered message.
    const waits = lines.findIndex(({ id, sender }) => sender === account && state.stored.has(id));
    const received = waits === -1 ? last : lines[waits - 1];
    return [
      {
        name: nameFor(state, account, it),
        last: last?.id ?? 0,
        lastMs: last?.wallTimeMs ?? 0,
        readUpTo: mark.read as MessageId,
        unreadFrom: mark.unread as MessageId,
        unread: unread.length,
        receivedUpTo: received?.id ?? 0,
        writes: it.kind === 'room' ? it.writes : 'all',
        talk: otherParticipants(state, it, account),
      },
    ];
  });
  return chats.sort((a, b) => b.last - a.last || (a.name < b.name ? -1 : 1));
}

/** The other participants of a group conversation; null for other conversations. */
const otherParticipants = (
  state: ReferenceState,
  it: RefConversation,
  account: number,
): readonly string[] | null =>
  it.kind === 'pair' || it.of === null
    ? null
    : it.of.flatMap((one) => (one === account ? [] : (state.accounts.get(one)?.name ?? []))).sort();

export function roomsFor(
  state: ReferenceState,
  conversations: ReferenceConversations,
  account: number,
): readonly RoomSummary[] {
  return conversations.rooms
    .filter((it) => it.entry === 'open' || roleIn(it, account) !== 'none')
    .map((it) => {
      const { name, entry, shows, topic, writes, topics } = it;
      const membership = it.memberships.get(account);
      const speaks = membership?.kind === 'member' && membership.speaks;
      const addition = membership?.kind === 'member' ? membership.addition : undefined;
      const rights = { writes, topics, speaks, talk: otherParticipants(state, it, account) };
      const members = [...it.memberships.values()].filter(({ kind }) => kind === 'member').length;
      return {
        name,
        displayName: it.displayName || undefined,
        invitedBy: membership?.kind === 'invited' ? state.accounts.get(membership.by ?? 0)?.name : undefined,
        addedBy: state.accounts.get(addition?.by ?? 0)?.name,
        isUnopened: addition?.isOpened === false || undefined,
        entry,
        shows,
        members,
        hooks: conversations.hooks.in(it).length || undefined,
        topic,
        role: roleIn(it, account),
        rank: rankIn(it, account),
        ...rights,
      };
    });
}

function roleIn({ owner, memberships }: RefRoom, account: number): RoomSummary['role'] {
  const kind = memberships.get(account)?.kind ?? 'barred';
  if (kind === 'member') return owner === account ? 'owner' : 'member';
  return kind === 'invited' ? 'invited' : 'none';
}

function rankIn({ owner, memberships }: RefRoom, account: number): RoomSummary['rank'] {
  const membership = memberships.get(account);
  if (membership?.kind === 'banned') return 'banned';
  return membership?.kind === 'member' && membership.rank === 'operator' && owner !== account
    ? 'operator'
    : null;
}

export function membersOf(state: ReferenceState, room: RefRoom): readonly RefMember[] {
  return [...room.memberships].flatMap(([account, membership]): RefMember[] => {
    const { kind } = membership;
    if (state.conversations?.departing?.has(account) === true) return [];
    const { name } = state.accounts.get(account)!;
    const role = room.owner === account ? 'owner' : 'member';
    const isOperator = rankIn(room, account) === 'operator';
    return kind === 'member'
      ? [{ name, role, isOperator, speaks: membership.speaks, isOnline: isOnline(state, account) }]
      : [];
  });
}

/** Whether any open connection, of a device or not, is logged in to the account. */
export function isOnline(state: ReferenceState, account: number): boolean {
  return [...state.connections.values()].some(
    (it) => (it.status === 'client' ? clientOf(state, it)?.account : it.account) === account,
  );
}
