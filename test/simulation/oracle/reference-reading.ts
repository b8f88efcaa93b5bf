import type {
  ChatSummary,
  Line,
  MemberSummary,
  RoomSummary,
} from '../../../src/chat/views/conversation-types.ts';
import type { MessageId } from '../../../src/chat/ids.ts';
import type { ReferenceState } from './reference-state.ts';
import { clientOf } from './reference-sessions.ts';
import type { RefConversation, RefLine, RefPair, RefRoom, ReferenceTalk } from './reference-talk.ts';

/** What an account may read, in the model. */

/** What rings, what is at the top of a list, and how people call themselves, is for the machine to say. */
type RefSummary = Omit<ChatSummary, 'notifications' | 'isStarred'>;
type RefMember = Omit<MemberSummary, 'displayName'>;

const isText = ({ kind }: RefLine): boolean => kind === 'text' || kind === 'edited' || kind === 'notice';

/** Was the account blocking the sender when this was said in a room? */
export const wasBlocked = (
  talk: ReferenceTalk,
  account: number,
  { conversation, sender }: RefLine,
  id: number,
) =>
  conversation.kind === 'room' &&
  talk.blocks
    .get(account)
    ?.some(({ who, after, upTo }) => who === sender && id > after && id <= (upTo ?? Infinity)) === true;

/** Whoever left reads nothing; whom one has blocked says nothing in rooms either. `id`: of the line, or of the message that it is about. */
function mayRead(talk: ReferenceTalk, account: number, line: RefLine, id: number = line.id): boolean {
  const { conversation } = line;
  if (conversation.standing !== 'living') return false;
  if (conversation.kind === 'pair') return conversation.people.has(account);
  const place = conversation.places.get(account);
  if (place?.kind !== 'member' || wasBlocked(talk, account, line, id)) return false;
  return id >= place.from;
}

/** What the account sees of a line; null: nothing. An edit or a deletion goes by the message that it is about. */
function seenOf(talk: ReferenceTalk, account: number, line: RefLine): Pick<RefLine, 'kind' | 'text'> | null {
  const { kind, about } = line;
  const isOfOther = kind === 'edit' || kind === 'deletion';
  if (!mayRead(talk, account, line, isOfOther ? about : line.id)) return null;
  if (isText(line)) return isTakenBack(talk, account, line) ? { kind: 'deleted', text: '' } : line;
  if (kind !== 'edit') return line;
  const now = talk.lines.get(about);
  if (now === undefined) return null;
  if (wasBlocked(talk, account, line, line.id)) return { kind: 'deletion', text: '' };
  return { kind, text: isTakenBack(talk, account, now) ? '' : now.text };
}

/** Was the message last changed into one that is hidden from the account? */
function isTakenBack(talk: ReferenceTalk, account: number, message: RefLine): boolean {
  const edit = talk.lastEdits.get(message.id);
  if (edit !== undefined) return wasBlocked(talk, account, message, edit);
  const edits = [...talk.lines.values()].filter(({ kind, about }) => kind === 'edit' && about === message.id);
  const last = edits.at(-1);
  return last !== undefined && wasBlocked(talk, account, message, last.id);
}

/** By themselves, devices are shown nothing that came from elsewhere, and of a room that shows all what is said while they are in it. */
export function isShown(talk: ReferenceTalk, account: number, id: number): boolean {
  const conversation = talk.lines.get(id)?.conversation;
  if (id < (conversation?.shownFrom ?? 0)) return false;
  if (conversation?.kind !== 'room') return true;
  const place = conversation.places.get(account);
  return place?.kind === 'member' && id >= place.since;
}

/** Who can read a line now that it has been said. */
export function noteReaders(state: ReferenceState, talk: ReferenceTalk, id: number): void {
  const line = talk.lines.get(id);
  if (line === undefined) return;
  for (const account of state.accounts.keys())
    if (seenOf(talk, account, line) !== null) talk.ever.get(id)?.readers.add(account);
}

/** The account can read more than before, of what was said earlier, too. */
export function noteReader(talk: ReferenceTalk, account: number): void {
  for (const line of talk.lines.values())
    if (seenOf(talk, account, line) !== null) talk.ever.get(line.id)?.readers.add(account);
}

/** Whom the account talks to: itself, where it is alone. */
export const otherSide = ({ people }: RefPair, account: number) =>
  [...people].find(([it]) => it !== account) ?? [...people][0]!;

/** What the account calls the conversation. */
export function nameFor(state: ReferenceState, account: number, conversation: RefConversation): string {
  if (conversation.kind === 'room') return conversation.name;
  const [other, { name }] = otherSide(conversation, account);
  return state.accounts.has(other) ? name : `${name}~${other}`;
}

export function conversationCalled(
  state: ReferenceState,
  talk: ReferenceTalk,
  account: number,
  name: string,
): RefConversation | 'no-room' | 'not-a-member' | 'no-person' | 'no-conversation' {
  if (name.startsWith('#')) {
    const room = talk.roomCalled(name);
    if (room === undefined) return 'no-room';
    return room.places.get(account)?.kind === 'member' ? room : 'not-a-member';
  }
  const person = state.accountCalled(name);
  if (person !== undefined) return talk.pairOf(account, person.index) ?? 'no-conversation';
  const gone = talk.conversations.find(
    (it) =>
      it.kind === 'pair' &&
      it.standing === 'living' &&
      it.people.has(account) &&
      nameFor(state, account, it) === name,
  );
  return gone ?? 'no-person';
}

/** Whether a line is one of somebody else's for the account, or none at all, by versions 1 to 3 of the rules. */
export const knowsOf = (talk: ReferenceTalk, account: number, line: RefLine): boolean =>
  mayRead(talk, account, line) && (line.kind !== 'edit' || talk.lines.has(line.about));

const isMessage = ({ kind }: RefLine): boolean => ['text', 'edited', 'notice', 'deleted'].includes(kind);

/** The message that a command is about, if the account sees it. */
export function messageFor(talk: ReferenceTalk, account: number, id: number): RefLine | null {
  const line = talk.lines.get(id);
  return line !== undefined && isMessage(line) && mayRead(talk, account, line) ? line : null;
}

/** Everything that the account may read, in order: what nobody has received of the time before conversations, and lines. */
export function readableBy(state: ReferenceState, talk: ReferenceTalk, account: number): readonly Line[] {
  const old = [...state.stored]
    .filter((id) => id < talk.first && state.messages[id - 1]!.account === account)
    .sort((a, b) => a - b)
    .map((it): Line => {
      const { id, from, wallTimeMs, text } = state.messages[it - 1]!;
      return { id, conversation: from, from, wallTimeMs, kind: 'text', about: 0, text };
    });
  const lines = [...talk.lines.values()].flatMap((line): Line[] => {
    const seen = seenOf(talk, account, line);
    const { sender: _, conversation, ...rest } = line;
    const { kind, text } = seen ?? line;
    return seen === null
      ? []
      : [{ ...rest, kind, text, conversation: nameFor(state, account, conversation) } as Line];
  });
  return [...old, ...lines];
}

/** The account's conversations, the newest first. */
export function chatsOf(state: ReferenceState, talk: ReferenceTalk, account: number): readonly RefSummary[] {
  const chats = talk.conversations.flatMap((it): RefSummary[] => {
    const mark =
      it.standing !== 'living'
        ? undefined
        : it.kind === 'pair'
          ? it.people.get(account)
          : it.places.get(account);
    if (mark === undefined || !('read' in mark)) return [];
    const lines = talk.linesOf(it);
    const seen = lines.flatMap((line) => {
      const as = seenOf(talk, account, line);
      return as === null ? [] : [{ ...line, ...as, kind: as.kind }];
    });
    const last = seen.at(-1);
    // Writing counts as reading, even if the text was deleted. Replying does not.
    const answer = seen.findLast(
      (line) => line.sender === account && line.about === 0 && (isText(line) || line.kind === 'deleted'),
    );
    const readTo = mark.unread === 0 ? Math.max(mark.read, answer?.id ?? 0) : mark.unread - 1;
    const unread = seen.filter((line) => line.id > readTo && isText(line) && line.sender !== account);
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
        talk: talkersOf(state, it, account),
      },
    ];
  });
  return chats.sort((a, b) => b.last - a.last || (a.name < b.name ? -1 : 1));
}

/** The others for whom a talk was begun. */
const talkersOf = (state: ReferenceState, it: RefConversation, account: number): readonly string[] | null =>
  it.kind === 'pair' || it.of === null
    ? null
    : it.of.flatMap((one) => (one === account ? [] : (state.accounts.get(one)?.name ?? []))).sort();

export function roomsFor(
  state: ReferenceState,
  talk: ReferenceTalk,
  account: number,
): readonly RoomSummary[] {
  return talk.rooms
    .filter((it) => it.entry === 'open' || roleIn(it, account) !== 'none')
    .map((it) => {
      const { name, entry, shows, topic, writes, topics } = it;
      const place = it.places.get(account);
      const speaks = place?.kind === 'member' && place.speaks;
      const rights = { writes, topics, speaks, talk: talkersOf(state, it, account) };
      const members = [...it.places.values()].filter(({ kind }) => kind === 'member').length;
      return {
        name,
        displayName: it.displayName || undefined,
        invitedBy: place?.kind === 'invited' ? state.accounts.get(place.by ?? 0)?.name : undefined,
        entry,
        shows,
        members,
        topic,
        role: roleIn(it, account),
        rank: rankIn(it, account),
        ...rights,
      };
    });
}

function roleIn({ owner, places }: RefRoom, account: number): RoomSummary['role'] {
  const kind = places.get(account)?.kind ?? 'barred';
  if (kind === 'member') return owner === account ? 'owner' : 'member';
  return kind === 'invited' ? 'invited' : 'none';
}

function rankIn({ owner, places }: RefRoom, account: number): RoomSummary['rank'] {
  const place = places.get(account);
  if (place?.kind === 'banned') return 'banned';
  return place?.kind === 'member' && place.rank === 'operator' && owner !== account ? 'operator' : null;
}

export function membersOf(state: ReferenceState, room: RefRoom): readonly RefMember[] {
  return [...room.places].flatMap(([account, place]): RefMember[] => {
    const { kind } = place;
    if (state.talk?.departing?.has(account) === true) return [];
    const { name } = state.accounts.get(account)!;
    const role = room.owner === account ? 'owner' : 'member';
    const isOperator = rankIn(room, account) === 'operator';
    return kind === 'member'
      ? [{ name, role, isOperator, speaks: place.speaks, isOnline: isOnline(state, account) }]
      : [];
  });
}

/** Does a living connection belong to the account, be it a device's or another one? */
export function isOnline(state: ReferenceState, account: number): boolean {
  return [...state.connections.values()].some(
    (it) => (it.standing === 'client' ? clientOf(state, it)?.account : it.account) === account,
  );
}
