/*
 * Imports the history of another chat. Each command stores a few hundred lines (messages) of one
 * conversation. The first batch creates the conversation, hidden and without members, and the last one adds
 * the members and settings. Repeating a command changes nothing, so an interrupted import resumes without
 * recorded progress. Rooms and accounts keep their `origin`, which is their source chat and ID there, so a
 * later import finds them under any name. "Native" lines are those that users wrote in this chat.
 *
 * The field names are those of the JSON body of `POST /import`, so they cannot change.
 */
import {
  changeNothing,
  done,
  defineInternalCommand,
  isRefusal,
  refuse,
  type Decision,
} from '../rules/command.ts';
import { GROUPS_PER_ROOM, refuseIfNoSpaceForLine, withTrim } from '../rules/limits.ts';
import { findRoom, roomLine } from '../rules/rooms.ts';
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
} from '../schema/field.ts';
import { added, group, oneOf } from '../schema/group.ts';
import { accountIndex, messageId, type ConversationIndex } from '../ids.ts';
import { VERSION_WITH_IMPORT_UPDATES } from '../newest-version.ts';
import { importedEnd, type ImportedEnd, type ImportedLine } from '../state/changes/imported.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { membershipIn, TOPIC_SETTERS, WRITERS, isBeingImported } from '../state/conversation.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { fileLimits, storedFile } from '../state/message-metadata.ts';
import { nameKey } from '../state/people.ts';
import { fileWithId } from '../state/activity-marks-and-pictures.ts';
import { HISTORY_SHARE, IMPORT_SHARE } from '../state/retention.ts';
import { groupName } from './talk.ts';

/** The conversation to create if it does not exist yet. */
const conversationSpec = oneOf('conversationSpec', {
  /** `aside` is the new name for an existing room that has `name`. It is empty if `name` is free. */
  room: { name: text, topic: text, aside: text },
  /** A direct conversation. */
  pair: { one: account, other: account },
  /**
   * A group conversation. `people` are the participants who have accounts. `names` lists all participants.
   */
  talk: { people: list(account), names: list(text), topic: text },
});

/** The author of imported lines. `account` is 0 for an author without an account, who is shown as `name`. */
const author = group('author', { account: accountOrNone, name: text });

const line = group('importedLine', {
  /** An index into `authors`. */
  by: whole,
  /** The time since the previous line. */
  laterMs: whole,
  /** How much earlier the line was written that this one replies to. 0 if it is not a reply. */
  answersBeforeMs: whole,
  kind: word('text', 'edited', 'notice'),
  text: textInPlace,
  reactions: list(group('importedReaction', { emoji: text, by: list(account) })),
  file: optional(storedFile),
  isPinned: flag,
});

/**
 * The members and settings that a room gets when its import is complete. The first member owns it. A room
 * whose import was completed earlier only gains the members who have no membership record there yet.
 */
const roomSetup = group('roomSetup', {
  members: list(group('importedMember', { account, rank: word('member', 'speaker', 'operator') })),
  entry: word('open', 'invited'),
  shows: word('joining', 'all'),
  writes: word(...WRITERS),
  topics: word(...TOPIC_SETTERS),
});

/**
 * Imports lines with their original times. They are appended only if the conversation's last line has the
 * time `after`, so the command is idempotent. The result has the time of the last line. Event lines since the
 * last import, such as joins, are dropped. The log calls the command `bring`, and its outcome `brought`.
 */
export const importBatch = defineInternalCommand('bring', {
  code: 69,
  fields: {
    /** The source chat, and the conversation's ID there. */
    origin: text,
    /** How to create the conversation if it does not exist yet. */
    beginning: conversationSpec,
    /** The time of the conversation's last line, as the importer expects it; 0 for a new conversation. */
    after: whole,
    authors: list(author),
    lines: list(line),
    /** Set in the last batch of a conversation, and completes its import. */
    opening: optional(roomSetup),
    /**
     * Appends the lines after native ones. `after` and the result are then the original time of the last
     * imported line.
     */
    isLate: added(flag),
    /** The display name for a new room. Ignored if another room has it. */
    displayName: added(text),
    /** The positions in `lines` of the replies that stay in their thread. */
    comments: added(list(whole)),
  },
  sender: 'node',
  sinceVersion: 5,
  extensions: {
    sinceVersion: VERSION_WITH_IMPORT_UPDATES,
    isUsedBy: ({ isLate, displayName, comments }) => (isLate ?? displayName ?? comments) !== undefined,
    ifUnsupported: 'this cluster does not support that part of an import yet',
  },
  decide(state, _node, batch) {
    const {
      origin,
      beginning: conversationSpec,
      after,
      lines,
      opening: roomSetup,
      isLate,
      displayName = '',
    } = batch;
    const { conversations } = state;
    if (isLate === true) return appendLate(state, origin, batch);
    const existingIndex = conversations.findByOrigin(origin);
    const { importedMs, lastMs, eventLines } =
      existingIndex === undefined ? NOT_IMPORTED : importedEnd(state, existingIndex);
    // Skips a repeated batch. Also skips lines once the conversation has native ones, because undoing an
    // import removes everything before its last line.
    if (lastMs !== after || (lines.length > 0 && lastMs !== importedMs))
      return batchDecision(state, origin, lastMs, []);
    const full = lines.length === 0 ? null : refuseIfNoSpaceToImport(state, lines.length);
    if (full !== null) return full;
    const creation =
      existingIndex === undefined ? createConversation(state, origin, conversationSpec, displayName) : [];
    if (isRefusal(creation)) return creation;
    const index = existingIndex ?? conversations.next;
    const stored = toStoredLines(state, batch);
    return batchDecision(state, origin, stored.at(-1)?.wallTimeMs ?? after, [
      ...creation,
      ...(stored.length > 0 && eventLines.length > 0
        ? [{ kind: 'dropLines', messages: eventLines } as const]
        : []),
      { kind: 'importLines', conversation: index, lines: stored },
      ...(roomSetup === null ? [] : completeRoom(state, index, conversationSpec, stored.length, roomSetup)),
      // Must come last, because it adds a line.
      ...(existingIndex === undefined ? announceRename(state, conversationSpec) : []),
    ]);
  },
});

/** The fields of the command that describe its lines. */
interface BatchLines {
  readonly after: number;
  readonly authors: readonly ValueOf<typeof author>[];
  readonly lines: readonly ValueOf<typeof line>[];
  readonly comments?: readonly number[] | undefined;
}

/**
 * Appends imported lines after native ones. Like `importBatch`, it changes nothing unless `after` matches.
 */
function appendLate(state: ChatState, origin: string, batch: BatchLines): Decision<never> {
  const { after, lines } = batch;
  const { conversations } = state;
  const index = conversations.findByOrigin(origin);
  const conversation = index === undefined ? undefined : conversations.table.get(index);
  if (conversation === undefined || (conversation.kind === 'room' && isBeingImported(conversation)))
    return batchDecision(state, origin, 0, []);

  const lastMs = Math.max(conversation.lateMs, importedEnd(state, conversation.index).importedMs);
  if (lastMs !== after || lines.length === 0) return batchDecision(state, origin, lastMs, []);

  const { historyLines } = conversations.limits;
  // The imported lines would displace native ones.
  if (conversations.lines.size(conversation.index) + lines.length > historyLines)
    return changeNothing({ kind: 'full', what: 'messages', limit: historyLines });

  const stored = toStoredLines(state, batch);
  return (
    refuseIfNoSpaceToImport(state, lines.length) ??
    batchDecision(state, origin, stored.at(-1)?.wallTimeMs ?? after, [
      { kind: 'appendLateLines', conversation: conversation.index, lines: stored },
    ])
  );
}

const NOT_IMPORTED: ImportedEnd = { importedMs: 0, lastMs: 0, eventLines: [] };

/**
 * The decision for a batch. `wallTimeMs` is the time of the conversation's last line, from which the importer
 * continues.
 */
const batchDecision = (
  state: ChatState,
  subject: string,
  wallTimeMs: number,
  changes: readonly Change[],
): Decision<never> =>
  withTrim(state, done('brought', { subject, wallTimeMs }, changes)) as Decision as Decision<never>;

/**
 * Refuses an import before history exceeds its share of the limits, so that imported lines never displace
 * native ones.
 */
function refuseIfNoSpaceToImport(state: ChatState, count: number): Decision<never> | null {
  const { conversations, limits } = state;
  const { messages, bytes } = conversations.history;
  if (messages + count > limits.storedMessages * HISTORY_SHARE)
    return changeNothing({ kind: 'full', what: 'messages', limit: limits.storedMessages });

  const isIndexFull = state.exemptBytes > 0 && state.limitedBytes > limits.stateBytes * IMPORT_SHARE;
  if (bytes - state.exemptBytes > limits.stateBytes * HISTORY_SHARE || isIndexFull)
    return changeNothing({ kind: 'full', what: 'bytes', limit: limits.stateBytes });
  return refuseIfNoSpaceForLine(state);
}

type ConversationSpec = ValueOf<typeof conversationSpec>;

/**
 * Creates the conversation with the next index. A room has no members and is hidden until its import is
 * complete.
 */
function createConversation(
  state: ChatState,
  origin: string,
  conversationSpec: ConversationSpec,
  displayName: string,
): readonly Change[] | Decision<never> {
  const { conversations, accounts } = state;
  if (conversationSpec.kind === 'pair') {
    const { one, other } = conversationSpec;
    if (accounts.get(one) === undefined || accounts.get(other) === undefined) return refuse('no-person', '');
    return conversations.pairOf(one, other) === undefined
      ? [{ kind: 'openPair', one, other, origin }]
      : refuse('room-taken', '');
  }
  if (conversationSpec.kind === 'talk') return createGroup(state, origin, conversationSpec);
  const { name, topic, aside: renameExistingTo } = conversationSpec;
  const { rooms } = conversations.limits;
  if (conversations.rooms >= rooms) return refuse('too-many-rooms', name, rooms);
  const existing = findRoom(state, name);
  const canRenameExisting = renameExistingTo !== '' && findRoom(state, renameExistingTo) === null;
  if (existing !== null && !canRenameExisting) return refuse('room-taken', name);
  // The existing room can be renamed to free its name, but not to free its display name.
  if (existing !== null && nameKey(`#${existing.displayName}`) === nameKey(name))
    return refuse('room-taken', name);
  const displayedAs = `#${displayName}`;
  const isDisplayNameFree =
    findRoom(state, displayedAs) === null && nameKey(displayedAs) !== nameKey(renameExistingTo);
  const room = {
    name,
    displayName: isDisplayNameFree ? displayName : '',
    topic,
    origin,
    entry: 'invited',
    shows: 'all',
    writes: 'nobody',
    owner: accountIndex(0),
  } as const;
  return [
    ...(existing === null
      ? []
      : [{ kind: 'setRoom', room: existing.index, to: { name: renameExistingTo, formerName: '' } } as const]),
    { kind: 'addRoom', room },
  ];
}

/** Creates a group conversation, which is stored as a room with `groupAccounts`. */
function createGroup(
  { conversations, accounts }: ChatState,
  origin: string,
  { people, names, topic }: Extract<ConversationSpec, { readonly kind: 'talk' }>,
): readonly Change[] | Decision<never> {
  const limit = GROUPS_PER_ROOM * conversations.limits.rooms;
  if (conversations.groupCount >= limit) return refuse('too-many-talks', '', limit);
  const room = {
    name: groupName(names, conversations.next),
    topic,
    origin,
    entry: 'invited',
    shows: 'all',
    writes: 'nobody',
    owner: accountIndex(0),
    groupAccounts: [...new Set(people)].filter((it) => accounts.get(it) !== undefined).sort((a, b) => a - b),
  } as const;
  return [{ kind: 'addRoom', room }];
}

/** Announces the new name in a room that was renamed to free its name for the import. */
function announceRename(state: ChatState, conversationSpec: ConversationSpec): readonly Change[] {
  const existing = conversationSpec.kind === 'room' ? findRoom(state, conversationSpec.name) : null;
  if (existing === null || conversationSpec.kind !== 'room') return [];
  const words = roomEventText({ kind: 'renamed', from: existing.name, to: conversationSpec.aside });
  return [roomLine(existing.index, { index: accountIndex(0), name: ANNOUNCER_NAME }, 'room', words)];
}

/** The author of that announcement. It has no account. */
const ANNOUNCER_NAME = 'an operator';

/**
 * Converts the lines to their stored form. Stops at the first line in the future. Drops files that do not fit
 * in the free space.
 */
function toStoredLines(
  state: ChatState,
  { after, authors, lines, comments }: BatchLines,
): readonly ImportedLine[] {
  const inThread = new Set(comments);
  const stored: ImportedLine[] = [];
  const files = new Set<string>();
  let spaceForFiles = fileLimits(state).inAll - state.files.bytes;
  let wallTimeMs = after;

  for (const { by: authorIndex, laterMs, answersBeforeMs, file, ...it } of lines) {
    wallTimeMs += Math.max(1, laterMs);
    if (wallTimeMs > wallTimeNow(state)) break;

    const { account: sender = 0, name = '' } = authors[authorIndex] ?? {};
    const senderAccount = state.accounts.get(accountIndex(sender));

    // A file belongs to one message, and is deleted with it.
    const isNew = file !== null && !files.has(file.id) && fileWithId(state, file.id) === null;
    const keepsFile = isNew && file.bytes <= spaceForFiles;
    if (keepsFile) {
      files.add(file.id);
      spaceForFiles -= file.bytes;
    }

    stored.push({
      ...it,
      file: keepsFile ? file : null,
      isComment: inThread.has(stored.length),
      sender: senderAccount?.index ?? accountIndex(0),
      from: senderAccount?.name ?? name,
      wallTimeMs,
      answersMs: answersBeforeMs === 0 ? 0 : wallTimeMs - answersBeforeMs,
    });
  }
  return stored;
}

/**
 * Completes a room's import by adding its members, with everything marked as read, and its settings. If it
 * was completed before, only new members are added.
 */
function completeRoom(
  state: ChatState,
  index: ConversationIndex,
  conversationSpec: ConversationSpec,
  lineCount: number,
  { members, ...settings }: ValueOf<typeof roomSetup>,
): readonly Change[] {
  // Undefined if this command creates the conversation.
  const existing = state.conversations.table.get(index);
  if ((existing?.kind ?? conversationSpec.kind) === 'pair') return [];
  const room = existing?.kind === 'room' ? existing : undefined;
  const isGroup = room === undefined ? conversationSpec.kind === 'talk' : room.groupAccounts !== null;
  const wasCompleted = room !== undefined && !isBeingImported(room);
  if (wasCompleted && isGroup) return [];
  const { roomMembers } = state.conversations.limits;
  const ranks = new Map(members.map((it) => [it.account, it.rank]));
  const newMembers = [...ranks].filter(
    ([account]) =>
      state.accounts.get(account) !== undefined && (room && membershipIn(state, room, account)) === undefined,
  );
  const owner = newMembers[0]?.[0];
  if (owner === undefined) return [];
  const lastMessage = messageId(Math.max(1, state.nextMessage + lineCount - 1));
  return [
    ...newMembers
      .slice(0, Math.max(0, roomMembers - (room?.members ?? 0)))
      .map(([account, rank]): Change => ({
        kind: 'setMembership',
        room: index,
        account,
        membership: {
          kind: 'member',
          since: lastMessage,
          readUpTo: lastMessage,
          rank: rank === 'operator' ? rank : 'member',
          // These members may read the imported history, even if the room hides earlier history from new
          // members.
          readsFrom: wasCompleted || settings.shows === 'all' ? 0 : messageId(1),
          speaks: rank === 'speaker',
          unreadFrom: 0,
        },
      })),
    ...(wasCompleted || isGroup ? [] : [{ kind: 'setOwner', room: index, owner } as const]),
    ...(wasCompleted ? [] : [{ kind: 'setRoom', room: index, to: settings } as const]),
  ];
}
