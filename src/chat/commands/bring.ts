/*
 * An import stores a few hundred lines of one conversation with each `bring`. Repeating one changes nothing, so an interrupted import resumes
 * without recorded progress. Rooms and accounts keep their `origin`, so a later export finds them under any name.
 */
import { changeNothing, done, internalCommand, refuse, type Decision } from '../decide/command.ts';
import { TALKS_FOR_A_ROOM, noSpaceForLine, trimming } from '../decide/limits.ts';
import { roomCalled, roomLine } from '../decide/rooms.ts';
import { roomEventText } from '../text/room-events.ts';
import {
  account,
  accountOrNone,
  flag,
  list,
  optional,
  text,
  textInPlace,
  whole,
  word,
  type ValueOf,
} from '../declare/field.ts';
import { added, group, oneOf } from '../declare/group.ts';
import { accountIndex, messageId, type ConversationIndex } from '../ids.ts';
import { VERSION_WITH_IMPORT_UPDATES } from '../newest-rules.ts';
import { broughtEnd, type BroughtEnd, type BroughtLine } from '../state/change-brought.ts';
import type { Change } from '../state/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { TOPIC_SETTERS, WRITERS, isComing } from '../state/conversation.ts';
import { shownNow } from '../state/conversation-tables.ts';
import { fileLimits, storedFile } from '../state/margins.ts';
import { nameKey } from '../state/people.ts';
import { HISTORY_SHARE, IMPORT_SHARE } from '../state/retention.ts';
import { nameOfTalk } from './talk.ts';

/** What a conversation begins as if it is not there. */
const beginning = oneOf('beginning', {
  /** `aside`: what the room is called from now on that has the name; empty: the name is free. */
  room: { name: text, topic: text, aside: text },
  pair: { one: account, other: account },
  /** `people` have accounts; `names` are those of all who were in it. */
  talk: { people: list(account), names: list(text), topic: text },
});

/** Who wrote. `account` 0: somebody who has none here; `name` is shown for them. */
const author = group('author', { account: accountOrNone, name: text });

const line = group('broughtLine', {
  /** Its place among the authors. */
  by: whole,
  /** After the line before it. */
  laterMs: whole,
  /** How long before it the line was written that it answers; 0: it answers none. */
  answersBeforeMs: whole,
  kind: word('text', 'edited', 'notice'),
  text: textInPlace,
  reactions: list(group('broughtReaction', { emoji: text, by: list(account) })),
  file: optional(storedFile),
  isPinned: flag,
});

/** How a room is opened when it is complete. The first member owns it. If it is open already, those come in who have no place there. */
const opening = group('opening', {
  members: list(group('opener', { account, rank: word('member', 'speaker', 'operator') })),
  entry: word('open', 'invited'),
  shows: word('joining', 'all'),
  writes: word(...WRITERS),
  topics: word(...TOPIC_SETTERS),
});

/**
 * Brings lines of another chat, with their times. They come behind the line that was written at `after`: if the last one has another time, nothing changes, so
 * this may be repeated. The result has the time of the last line. Lines about people who joined since the last import, and the like, make way.
 */
export const bring = internalCommand('bring', {
  code: 69,
  fields: {
    /** Where the conversation comes from, and its ID there. */
    origin: text,
    beginning,
    after: whole,
    authors: list(author),
    lines: list(line),
    opening: optional(opening),
    /** The lines go behind those that were written here. `after` and the result are then the original time of the last line that came. */
    isLate: added(flag),
    /** For a room that begins, unless another room has it. */
    displayName: added(text),
  },
  by: 'node',
  since: 5,
  newer: {
    since: VERSION_WITH_IMPORT_UPDATES,
    isIn: ({ isLate, displayName }) => isLate !== undefined || displayName !== undefined,
    until: 'this cluster does not support that part of an import yet',
  },
  decide(state, _node, { origin, beginning, after, authors, lines, opening, isLate, displayName = '' }) {
    const { conversations } = state;
    if (isLate === true) return appendLate(state, origin, after, authors, lines);
    const known = conversations.broughtFrom(origin);
    const { broughtMs, lastMs, news } = known === undefined ? NOTHING : broughtEnd(state, known);
    // Behind what people wrote here only members come: what lies before a line that was brought goes with the import.
    if (lastMs !== after || (lines.length > 0 && lastMs !== broughtMs))
      return brought(state, origin, lastMs, []);
    const full = lines.length === 0 ? null : noSpaceToBring(state, lines.length);
    if (full !== null) return full;
    const begun = known === undefined ? begin(state, origin, beginning, displayName) : [];
    if ('result' in begun) return begun;
    const index = known ?? conversations.next;
    const placed = placedLines(state, after, authors, lines);
    return brought(state, origin, placed.at(-1)?.wallTimeMs ?? after, [
      ...begun,
      ...(placed.length > 0 && news.length > 0 ? [{ kind: 'drop-lines', messages: news } as const] : []),
      { kind: 'bring-lines', conversation: index, lines: placed },
      ...(opening === null ? [] : open(state, index, beginning, placed.length, opening)),
      // Behind the others: it adds a line.
      ...(known === undefined ? sayRenamed(state, beginning) : []),
    ]);
  },
});

function appendLate(
  state: ChatState,
  origin: string,
  after: number,
  authors: readonly ValueOf<typeof author>[],
  lines: readonly ValueOf<typeof line>[],
): Decision<never> {
  const { conversations } = state;
  const index = conversations.broughtFrom(origin);
  const it = index === undefined ? undefined : conversations.table.get(index);
  if (it === undefined || (it.kind === 'room' && isComing(it))) return brought(state, origin, 0, []);
  const lastMs = Math.max(it.lateMs, broughtEnd(state, it.index).broughtMs);
  if (lastMs !== after || lines.length === 0) return brought(state, origin, lastMs, []);
  const { historyLines } = conversations.limits;
  // They would displace what people wrote here.
  if (conversations.lines.size(it.index) + lines.length > historyLines)
    return changeNothing({ kind: 'full', what: 'messages', limit: historyLines });
  const placed = placedLines(state, after, authors, lines);
  return (
    noSpaceToBring(state, lines.length) ??
    brought(state, origin, placed.at(-1)?.wallTimeMs ?? after, [
      { kind: 'append-late-lines', conversation: it.index, lines: placed },
    ])
  );
}

const NOTHING: BroughtEnd = { broughtMs: 0, lastMs: 0, news: [] };

const brought = (
  state: ChatState,
  subject: string,
  wallTimeMs: number,
  changes: readonly Change[],
): Decision<never> =>
  trimming(state, done('brought', { subject, wallTimeMs }, changes)) as Decision as Decision<never>;

/** Imported lines never displace what people wrote here: they are refused before history has its share. */
function noSpaceToBring(state: ChatState, count: number): Decision<never> | null {
  const { conversations, limits } = state;
  const { messages, bytes } = conversations.history;
  if (messages + count > limits.storedMessages * HISTORY_SHARE)
    return changeNothing({ kind: 'full', what: 'messages', limit: limits.storedMessages });
  const isIndexFull = state.exemptBytes > 0 && state.limitedBytes > limits.stateBytes * IMPORT_SHARE;
  if (bytes - state.exemptBytes > limits.stateBytes * HISTORY_SHARE || isIndexFull)
    return changeNothing({ kind: 'full', what: 'bytes', limit: limits.stateBytes });
  return noSpaceForLine(state);
}

type Beginning = ValueOf<typeof beginning>;

/** The conversation with the next index. Nobody is in a room, or finds it, until it is complete. */
function begin(
  state: ChatState,
  origin: string,
  beginning: Beginning,
  displayName: string,
): readonly Change[] | Decision<never> {
  const { conversations, accounts } = state;
  if (beginning.kind === 'pair') {
    const { one, other } = beginning;
    if (accounts.get(one) === undefined || accounts.get(other) === undefined) return refuse('no-person', '');
    return conversations.pairOf(one, other) === undefined
      ? [{ kind: 'found-pair', one, other, origin }]
      : refuse('room-taken', '');
  }
  if (beginning.kind === 'talk') return beginTalk(state, origin, beginning);
  const { name, topic, aside } = beginning;
  const { rooms } = conversations.limits;
  if (conversations.rooms >= rooms) return refuse('too-many-rooms', name, rooms);
  const there = roomCalled(state, name);
  const isFree = aside !== '' && roomCalled(state, aside) === null;
  if (there !== null && !isFree) return refuse('room-taken', name);
  // Only a name can be set aside.
  if (there !== null && nameKey(`#${there.displayName}`) === nameKey(name)) return refuse('room-taken', name);
  const shown = `#${displayName}`;
  const isShown = roomCalled(state, shown) === null && nameKey(shown) !== nameKey(aside);
  const room = {
    name,
    displayName: isShown ? displayName : '',
    topic,
    origin,
    entry: 'invited',
    shows: 'all',
    writes: 'nobody',
    owner: accountIndex(0),
  } as const;
  return [
    ...(there === null
      ? []
      : [{ kind: 'set-room', room: there.index, to: { name: aside, formerName: '' } } as const]),
    { kind: 'found-room', room },
  ];
}

function beginTalk(
  { conversations, accounts }: ChatState,
  origin: string,
  { people, names, topic }: Extract<Beginning, { readonly kind: 'talk' }>,
): readonly Change[] | Decision<never> {
  const limit = TALKS_FOR_A_ROOM * conversations.limits.rooms;
  if (conversations.talks >= limit) return refuse('too-many-talks', '', limit);
  const room = {
    name: nameOfTalk(names, conversations.next),
    topic,
    origin,
    entry: 'invited',
    shows: 'all',
    writes: 'nobody',
    owner: accountIndex(0),
    talk: [...new Set(people)].filter((it) => accounts.get(it) !== undefined).sort((a, b) => a - b),
  } as const;
  return [{ kind: 'found-room', room }];
}

/** Tells the members of a room that had to give up its name. */
function sayRenamed(state: ChatState, beginning: Beginning): readonly Change[] {
  const there = beginning.kind === 'room' ? roomCalled(state, beginning.name) : null;
  if (there === null || beginning.kind !== 'room') return [];
  const words = roomEventText({ kind: 'renamed', from: there.name, to: beginning.aside });
  return [roomLine(there.index, { index: accountIndex(0), name: OPERATOR }, 'room', words)];
}

const OPERATOR = 'an operator';

/** The lines as they are stored. None lies in the future, and no file takes the space of those that people sent here. */
function placedLines(
  state: ChatState,
  after: number,
  authors: readonly ValueOf<typeof author>[],
  lines: readonly ValueOf<typeof line>[],
): readonly BroughtLine[] {
  const placed: BroughtLine[] = [];
  const files = new Set<string>();
  let spaceForFiles = fileLimits(state).inAll - state.files.bytes;
  let wallTimeMs = after;
  for (const { by, laterMs, answersBeforeMs, file, ...it } of lines) {
    wallTimeMs += Math.max(1, laterMs);
    if (wallTimeMs > shownNow(state)) break;
    const { account: sender = 0, name = '' } = authors[by] ?? {};
    const written = state.accounts.get(accountIndex(sender));
    // A file belongs to one message, with which it goes.
    const isNew = file !== null && !files.has(file.id) && state.files.messageWith(file.id) === undefined;
    const comes = isNew && file.bytes <= spaceForFiles;
    if (comes) {
      files.add(file.id);
      spaceForFiles -= file.bytes;
    }
    placed.push({
      ...it,
      file: comes ? file : null,
      sender: written?.index ?? accountIndex(0),
      from: written?.name ?? name,
      wallTimeMs,
      answersMs: answersBeforeMs === 0 ? 0 : wallTimeMs - answersBeforeMs,
    });
  }
  return placed;
}

/** Lets people into a complete room. They have read everything. In one that was opened before, those who are there stay as they are. */
function open(
  state: ChatState,
  index: ConversationIndex,
  beginning: Beginning,
  lines: number,
  { members, ...settings }: ValueOf<typeof opening>,
): readonly Change[] {
  const it = state.conversations.table.get(index);
  if ((it?.kind ?? beginning.kind) === 'pair') return [];
  const room = it?.kind === 'room' ? it : undefined;
  const isTalk = room === undefined ? beginning.kind === 'talk' : room.talk !== null;
  const isOpen = room !== undefined && !isComing(room);
  if (isOpen && isTalk) return [];
  const { roomMembers } = state.conversations.limits;
  const ranks = new Map(members.map((it) => [it.account, it.rank]));
  const coming = [...ranks].filter(
    ([account]) => state.accounts.get(account) !== undefined && room?.places.has(account) !== true,
  );
  const [[owner] = []] = coming;
  if (owner === undefined) return [];
  const last = messageId(Math.max(1, state.nextMessage + lines - 1));
  return [
    ...coming.slice(0, Math.max(0, roomMembers - (room?.members ?? 0))).map(([account, rank]): Change => ({
      kind: 'set-place',
      room: index,
      account,
      place: {
        kind: 'member',
        since: last,
        readUpTo: last,
        rank: rank === 'operator' ? rank : 'member',
        // They may read what came, also where newcomers read only what is said after they joined.
        readsFrom: isOpen || settings.shows === 'all' ? 0 : messageId(1),
        speaks: rank === 'speaker',
        unreadFrom: 0,
      },
    })),
    ...(isOpen || isTalk ? [] : [{ kind: 'set-owner', room: index, owner } as const]),
    ...(isOpen ? [] : [{ kind: 'set-room', room: index, to: settings } as const]),
  ];
}
