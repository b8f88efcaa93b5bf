/*
 * The client library's methods for rooms and conversations: the public interface, its options, and the
 * implementation, which builds protocol lines (docs/reference/protocol.md) and parses the replies.
 *
 * A "line" of a conversation is a message or an event.
 */

import { formatPosition, positionOf } from '../chat/text/time-position.ts';
import { displayNameFault, nameFault, normalText } from '../chat/text/visible-text.ts';
import { fetchPages, conversationLinesOf, type MessageRef } from './messages.ts';
import { historyLine, requestLine, type RequestLine } from './request-lines.ts';
import {
  ClientError,
  assertAccount,
  assertConversation,
  assertLine,
  assertOneOf,
  assertRoom,
  assertText,
  assertWholeNumber,
  checkedMessageId,
  type CommandSender,
  type CommandOptions,
} from './requests.ts';
import {
  parseFields,
  readAddition,
  readChat,
  readHook,
  readMember,
  readOutsider,
  readRoom,
  type Chat,
  type Hook,
  type Member,
  type Outsider,
  type Room,
} from './rooms.ts';
import { newSecretCode } from './saved-state.ts';
import type { ConversationLine } from './server-line.ts';

/**
 * Methods for rooms and conversations. A conversation is a room, such as `#lobby`, or a user name. The client
 * must be logged in. Room operators can do everything that the owner can, except appoint operators and
 * transfer the room.
 */
export interface RoomClient {
  /** Creates a room, and joins it as its owner. Rejects with `TAKEN` if the name is in use. */
  createRoom(room: string, options?: CreateRoomOptions): Promise<void>;
  /**
   * Opens the group conversation of these users and the account, up to 20 people in all. Resolves with its
   * generated room name, which the other methods accept.
   */
  talk(names: readonly string[], options?: CommandOptions): Promise<string>;
  /** Joins a room. Also resolves if the account is already a member. */
  joinRoom(room: string, options?: CommandOptions): Promise<void>;
  /** Leaves a room. Rejects with `DENIED` if the account is not in it. */
  leaveRoom(room: string, options?: CommandOptions): Promise<void>;
  /** The rooms that the account is in, is invited to, or may join. */
  rooms(options?: CommandOptions): Promise<readonly Room[]>;
  /** Lists the members of a room. */
  members(room: string, options?: CommandOptions): Promise<readonly Member[]>;
  /**
   * Lists the users who are invited to a room but have not joined. Operators also see those who were removed
   * or banned.
   */
  outsiders(room: string, options?: CommandOptions): Promise<readonly Outsider[]>;
  /** Sets the topic, up to 250 characters. An empty text clears it. */
  setTopic(room: string, topic: string, options?: CommandOptions): Promise<void>;
  /**
   * Renames a room or changes its settings. For room operators. If the cluster refuses one change, such as a
   * name that is taken, those before it stay. The names come last.
   */
  changeRoom(room: string, changes: RoomChanges): Promise<void>;
  /** Invites a user. Any member can. */
  invite(room: string, name: string, options?: CommandOptions): Promise<void>;
  /**
   * Makes a user a member of a room at once. Any member may do so. Resolves with `invited` if the user only
   * got an invitation, as one who has left the room does.
   */
  addMember(room: string, name: string, options?: CommandOptions): Promise<'added' | 'invited'>;
  /** Removes a member, who can be invited again. For room operators. */
  remove(room: string, name: string, options?: CommandOptions): Promise<void>;
  /**
   * Sets a person's rank in a room. The owner can set `operator`, `member` and `owner`. Operators can set
   * `banned`, even for non-members, and `speaker`, who may write in an operators-only room. `none` lifts a
   * ban or withdraws an invitation.
   */
  setRank(room: string, name: string, rank: Rank, options?: CommandOptions): Promise<void>;
  /**
   * Creates a webhook. Posts to `path`, at the `http` address of any node, appear in the room as notices from
   * `NAME-bot`. The path is a secret, and is returned only once. Another call with the same name replaces it.
   * For room operators.
   */
  createHook(room: string, name: string, options?: CommandOptions): Promise<{ readonly path: string }>;
  /** Deletes a webhook. Its messages stay. */
  deleteHook(room: string, name: string, options?: CommandOptions): Promise<void>;
  /** The webhooks of a room. */
  hooks(room: string, options?: CommandOptions): Promise<readonly Hook[]>;
  /**
   * Loads the newest lines of a conversation, or those before or after a message, oldest first. `limit` can
   * be any number. If the result is shorter, there are no more lines.
   *
   *     const newest = await client.history('#lobby', { limit: 100 });
   *     const older = await client.history('#lobby', { before: newest[0].id, limit: 100 });
   */
  history(conversation: string, options?: HistoryOptions): Promise<readonly ConversationLine[]>;
  /**
   * Finds lines that contain all of these words or parts of words, highest ID first, ignoring case and
   * accents. The words can include the filters `from:ann`, `after:2026-03-01`, `before:2026-04-01` and
   * `has:file`. If the result is shorter than `limit`, there are no more lines.
   */
  search(words: string, options?: SearchOptions): Promise<readonly ConversationLine[]>;
  /** Like `search`, but newest first by time, also in imported history, and with the filter `has:link`. */
  find(words: string, options?: FindOptions): Promise<readonly ConversationLine[]>;
  /** The account's conversations, newest first. */
  chats(options?: CommandOptions): Promise<readonly Chat[]>;
  /** Marks a conversation as read up to this line, on all devices of the account. */
  markRead(line: Pick<ConversationLine, 'conversation' | 'id'>, options?: MarkReadOptions): Promise<void>;
  /**
   * Marks this message and all later ones as unread on all devices, until `markRead` goes further or is
   * called with `because: 'opened'`.
   */
  markUnread(message: MessageRef, options?: CommandOptions): Promise<void>;
  /** Stars a conversation. Clients list starred conversations first. */
  star(conversation: string, options?: CommandOptions): Promise<void>;
  /** Removes the star. */
  unstar(conversation: string, options?: CommandOptions): Promise<void>;
}

export interface MarkReadOptions extends CommandOptions {
  /** `opened`: the user has opened the conversation. This also clears the mark of `markUnread`. */
  readonly because?: 'opened' | undefined;
}

export interface CreateRoomOptions extends CommandOptions {
  /** `open` (the default): anyone may join. `invited`: people need an invitation. */
  readonly entry?: Room['entry'] | undefined;
  /** Whether new members may read the history from before they joined. Default: `hidden`. */
  readonly past?: Room['past'] | undefined;
}

export type Rank = 'owner' | 'operator' | 'speaker' | 'member' | 'banned' | 'none';

export interface RoomChanges extends CommandOptions {
  /** The new name. The previous one still finds the room. */
  readonly name?: string | undefined;
  /** A display name in any script; empty for none. */
  readonly displayName?: string | undefined;
  /** Who may join. */
  readonly entry?: Room['entry'] | undefined;
  /**
   * Whether new members may read earlier history. With `shown`, they may read everything that is written
   * after this change. With `hidden`, they see only what is written after they joined.
   */
  readonly past?: Room['past'] | undefined;
  /** Who may write: everybody in it, its operators and speakers, or nobody, which archives the room. */
  readonly writes?: Room['writes'] | undefined;
  /** Who may set the topic. */
  readonly topics?: Room['topics'] | undefined;
}

/** Options of `history`. `before` and `after` are message IDs. */
export interface HistoryOptions extends CommandOptions {
  /** Only lines before this message. Returns the newest of them, unless `after` is also set. */
  readonly before?: number | undefined;
  /** Only lines after this message. Returns the oldest of them. */
  readonly after?: number | undefined;
  /** The maximum number of lines. Default: 20. */
  readonly limit?: number | undefined;
}

export interface SearchOptions extends CommandOptions {
  /** The conversation to search. Default: all. */
  readonly in?: string | undefined;
  /** Only lines before this message. */
  readonly before?: number | undefined;
  /** The maximum number of lines. Default: 50. */
  readonly limit?: number | undefined;
}

export interface FindOptions extends Omit<SearchOptions, 'before'> {
  /** Only lines before this one, which is usually the last of the previous result. */
  readonly before?: Pick<ConversationLine, 'time' | 'id'> | undefined;
}

/** The maximum number of lines in one reply to `history`. */
const PAGE_SIZE = 100;
const HISTORY_LIMIT = 20;
const SEARCH_LIMIT = 50;

/** Implements `RoomClient`. */
export function roomMethods({ runCommand, assertCommand, escapeField }: CommandSender): RoomClient {
  const sendForRoom = async (
    verb: 'join' | 'leave',
    room: string,
    options: CommandOptions,
  ): Promise<void> => {
    assertRoom(room);
    await runCommand(requestLine(verb, room), options);
  };

  const sendForUser = async (
    verb: 'invite' | 'remove' | 'owner' | 'unhook',
    room: string,
    name: string,
    options: CommandOptions,
  ): Promise<void> => {
    assertRoomAndUser(room, name);
    await runCommand(requestLine(verb, room, name), options);
  };

  return {
    async createRoom(room, options = {}) {
      assertRoom(room);
      const { entry = 'open', past = 'hidden' } = options;
      assertOneOf('entry', entry, ['open', 'invited']);
      assertOneOf('past', past, ['shown', 'hidden']);
      const history = past === 'shown' ? 'all' : undefined;
      await runCommand(requestLine('create', room, entry === 'open' ? undefined : entry, history), options);
    },
    async talk(names, options = {}) {
      for (const name of names) assertAccount('names', name);
      const { lines } = await runCommand(requestLine('talk', names.join()), options);
      return parseFields(lines[0] ?? '').get('room') ?? '';
    },
    joinRoom: (room, options = {}) => sendForRoom('join', room, options),
    leaveRoom: (room, options = {}) => sendForRoom('leave', room, options),
    async rooms(options = {}) {
      return (await runCommand(requestLine('rooms'), options)).lines.map(readRoom);
    },
    async members(room, options = {}) {
      assertRoom(room);
      return (await runCommand(requestLine('members', room), options)).lines.map(readMember);
    },
    async outsiders(room, options = {}) {
      assertRoom(room);
      return (await runCommand(requestLine('outsiders', room), options)).lines.map(readOutsider);
    },
    async setTopic(room, topic, options = {}) {
      assertText('topic', topic);
      assertRoom(room);
      await runCommand(requestLine('topic', room, escapeField(topic)), options);
    },
    async changeRoom(room, options) {
      assertRoom(room);
      const { name, displayName, entry, past, writes, topics } = options;

      // Each setting is a command of its own. All are checked before the first is sent.
      const lines: RequestLine[] = [];
      if (entry !== undefined) {
        assertOneOf('entry', entry, ['open', 'invited']);
        lines.push(requestLine('room', room, 'entry', entry));
      }
      if (past !== undefined) {
        assertOneOf('past', past, ['shown', 'hidden']);
        lines.push(requestLine('room', room, 'shows', past === 'shown' ? 'all' : 'joining'));
      }
      if (writes !== undefined) {
        assertOneOf('writes', writes, ['all', 'operators', 'nobody']);
        lines.push(requestLine('room', room, 'writes', writes));
      }
      if (topics !== undefined) {
        assertOneOf('topics', topics, ['all', 'operators']);
        lines.push(requestLine('room', room, 'topics', topics));
      }
      if (name !== undefined) {
        assertRoom(name);
        assertNoFault('name', nameFault(name.trim().slice(1), 'bad-room-name'));
        lines.push(requestLine('room', room, 'name', name));
      }

      // Set the display name last, because a rename clears it.
      if (displayName !== undefined) {
        assertText('displayName', displayName);
        const oneLine = displayName.replaceAll(/[\r\n]+/g, ' ');
        assertNoFault('displayName', displayNameFault(normalText(oneLine.trim().replace(/^#/, ''))));
        lines.push(requestLine('room', name ?? room, 'display', oneLine));
      }
      for (const line of lines) assertCommand?.(line, options);

      for (const line of lines) await runCommand(line, options);
    },
    async invite(room, name, options = {}) {
      await sendForUser('invite', room, name, options);
    },
    async addMember(room, name, options = {}) {
      assertRoom(room);
      assertAccount('name', name);
      return readAddition((await runCommand(requestLine('add', room, name), options)).text);
    },
    async remove(room, name, options = {}) {
      await sendForUser('remove', room, name, options);
    },
    async setRank(room, name, rank, options = {}) {
      assertOneOf('rank', rank, ['owner', 'operator', 'speaker', 'member', 'banned', 'none']);
      if (rank === 'owner') return sendForUser('owner', room, name, options);

      assertRoomAndUser(room, name);
      await runCommand(requestLine('rank', room, name, rank), options);
    },
    async createHook(room, name, options = {}) {
      assertRoomAndUser(room, name);
      const code = newSecretCode();
      await runCommand(requestLine('hook', room, name, code), options);
      return { path: `/hooks/${code}` };
    },
    deleteHook: (room, name, options = {}) => sendForUser('unhook', room, name, options),
    async hooks(room, options = {}) {
      assertRoom(room);
      return (await runCommand(requestLine('hooks', room), options)).lines.map(readHook);
    },
    async history(conversation, options = {}) {
      assertConversation(conversation);
      const { before, after, limit = HISTORY_LIMIT } = options;
      if (before !== undefined) assertWholeNumber('before', before, 0);
      if (after !== undefined) assertWholeNumber('after', after, 0);
      assertWholeNumber('limit', limit, 1);

      return after === undefined
        ? linesBefore(runCommand, conversation, before, limit, options)
        : linesAfter(runCommand, conversation, after, before ?? Infinity, limit, options);
    },
    async search(words, options = {}) {
      const { before } = options;
      if (before !== undefined) assertWholeNumber('before', before, 1);
      return searchPages(runCommand, 'search', words, before, options);
    },
    async find(words, options = {}) {
      const before = options.before === undefined ? undefined : positionOf(options.before);
      if (before !== undefined) {
        assertWholeNumber('before.id', before.id, 1);
        assertWholeNumber('before.time, in milliseconds,', before.wallTimeMs, 0);
      }
      return searchPages(runCommand, 'find', words, before && formatPosition(before), options);
    },
    async chats(options = {}) {
      return (await runCommand(requestLine('chats'), options)).lines.map(readChat);
    },
    async markRead(line, options = {}) {
      assertLine(line);
      const { conversation, id } = line;
      assertConversation(conversation);
      if (options.because !== undefined) assertOneOf('because', options.because, ['opened']);
      const seen = options.because === 'opened' ? 'seen' : undefined;
      await runCommand(requestLine('read', conversation, id, seen), options);
    },
    async markUnread(message, options = {}) {
      await runCommand(requestLine('unread', checkedMessageId(message)), options);
    },
    async star(conversation, options = {}) {
      assertConversation(conversation);
      await runCommand(requestLine('star', conversation, 'yes'), options);
    },
    async unstar(conversation, options = {}) {
      assertConversation(conversation);
      await runCommand(requestLine('star', conversation, 'no'), options);
    },
  };
}

/** Throws the error with which the cluster would refuse an invalid name. */
function assertNoFault(argument: string, fault: string | null): void {
  if (fault !== null) throw new ClientError('INVALID_COMMAND', `Invalid ${argument}: ${fault}`);
}

/**
 * Pages backwards through the history. Returns the newest `limit` lines before the ID `before`, oldest first.
 */
async function linesBefore(
  runCommand: CommandSender['runCommand'],
  conversation: string,
  before: number | undefined,
  limit: number,
  options: CommandOptions,
): Promise<readonly ConversationLine[]> {
  const pages: (readonly ConversationLine[])[] = [];
  let from = before;
  let remaining = limit;

  for (;;) {
    const count = Math.min(remaining, PAGE_SIZE);
    const reply = await runCommand(historyLine(conversation, 'before', from, count), options);
    const page = conversationLinesOf(reply);

    pages.unshift(page);
    remaining -= page.length;
    from = page[0]?.id;
    if (reply.text !== 'more' || from === undefined || remaining <= 0) return pages.flat();
  }
}

function assertRoomAndUser(room: string, name: string): void {
  assertAccount('name', name);
  assertRoom(room);
}

/** Pages through the results of a search, beginning at the cursor `from`. */
function searchPages(
  runCommand: CommandSender['runCommand'],
  verb: 'search' | 'find',
  words: string,
  from: number | string | undefined,
  options: Omit<SearchOptions, 'before'>,
): Promise<readonly ConversationLine[]> {
  assertText('words', words);
  const { in: conversation, limit = SEARCH_LIMIT } = options;
  if (conversation !== undefined) assertConversation(conversation);
  assertWholeNumber('limit', limit, 1);

  // A `|` would end the field.
  const query = words.replaceAll(/[|\r\n]/g, ' ');
  const fetchPage = (cursor: string) =>
    runCommand(requestLine(verb, query, conversation ?? '', cursor), options);
  return fetchPages(fetchPage, from, limit);
}

/**
 * Pages forwards through the history. Returns the oldest `limit` lines between the IDs `after` and `before`.
 */
async function linesAfter(
  runCommand: CommandSender['runCommand'],
  conversation: string,
  after: number,
  before: number,
  limit: number,
  options: CommandOptions,
): Promise<readonly ConversationLine[]> {
  const lines: ConversationLine[] = [];
  let from: number | undefined = after;

  for (;;) {
    const count = Math.min(limit - lines.length, PAGE_SIZE);
    const reply = await runCommand(historyLine(conversation, 'after', from, count), options);
    const page = conversationLinesOf(reply);

    const inRange = page.filter(({ id }) => id < before);
    lines.push(...inRange);
    from = page.at(-1)?.id;
    const isLastPage = reply.text !== 'more' || from === undefined || inRange.length < page.length;
    if (isLastPage || lines.length >= limit) return lines;
  }
}
