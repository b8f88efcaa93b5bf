/*
 * `conclave export`: writes the whole chat as a zip in Mattermost's bulk import format. The zip has the
 * attached files, and one JSON record per line for the team, channels, users and posts, which `RecordWriter`
 * produces.
 *
 * In Conclave's model, a "line" is a stored message, a "pair" is a direct conversation, and a room with
 * `groupAccounts` is a group conversation. A room's `entry` says who may join, `writes` who may post
 * (`nobody` if it is archived), and `shows` how much history new members see.
 */

import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import yazl from 'yazl';
import { MIB } from '../base/units.ts';
import { NO_MESSAGE, type AccountIndex, type ConversationIndex, type MessageId } from '../chat/ids.ts';
import { memberOf, type Pair, type Room } from '../chat/state/conversation.ts';
import { FLAG } from '../chat/state/messages/message-codec.ts';
import { nameKey } from '../chat/state/people.ts';
import { parseFileText } from '../chat/text/file-address.ts';
import type { LineForExport, PersonForExport, ExportViews } from '../chat/views/export-views.ts';
import { publishFile } from '../disk/durable-files.ts';
import { withoutControlCharacters } from '../chat/text/control-characters.ts';
import { splitText } from '../chat/text/split-text.ts';
import { ArchiveError } from './archive.ts';
import { emojiByName, nameOfEmoji } from '../chat/text/emoji-names.ts';
import { GENERATOR, PLACEHOLDER_DOMAIN } from './mattermost-export.ts';
import { MAX_LEAD_MS } from '../chat/state/time-runs.ts';

/** A summary of a finished export, with what it contains and what the format could not express. */
export interface ExportSummary {
  readonly people: number;
  readonly rooms: number;
  readonly messages: number;
  readonly files: number;
  /** The IDs of the files that were left out, because they are not in `existingFileIds`. */
  readonly missing: ReadonlySet<string>;
  /**
   * Open rooms that were written as private channels, because Mattermost cannot ban people from a public one.
   */
  readonly closed: readonly string[];
  /** Rooms that hide older messages from people who joined later. The format cannot express that. */
  readonly withHiddenHistory: readonly string[];
  /** Rooms in which only operators post. Mattermost ignores that. */
  readonly moderated: readonly string[];
  /** Active guests who are in no room. They were written as deactivated users. */
  readonly guestsWithoutRoom: readonly string[];
}

export interface ExportSource {
  readonly chat: ExportViews;
  /** Hex digits that identify this chat. */
  readonly identity: string;
  readonly version: string;
  /** The folder with the files of the chat, each under its ID. */
  readonly files: string;
  /** The IDs of the files that are intact in that folder. */
  readonly existingFileIds: ReadonlySet<string>;
}

/**
 * Writes the whole chat as a Mattermost bulk import. The file gets its final name only when it is complete.
 */
export async function writeMattermost(source: ExportSource, path: string): Promise<ExportSummary> {
  const partialPath = `${path}.part`;
  // A leftover of that name would keep its permissions.
  await rm(partialPath, { force: true });

  const zip = new yazl.ZipFile();
  const writer = new RecordWriter(source);
  const out = zip.outputStream as Readable;

  zip.on('error', ({ message }: Error) =>
    out.destroy(
      new ArchiveError(`the export failed, because a file of the chat cannot be read: ${message}.`),
    ),
  );

  try {
    const fileStream = createWriteStream(partialPath, { flags: 'wx', mode: 0o600 });
    const records = Readable.from(toChunks(writer.records()), { objectMode: false });
    records.on('error', (error) => out.destroy(error));
    zip.addReadStream(records, 'import.jsonl');

    // The list of files is known in advance. Mattermost looks for them in `data`.
    for (const { id, at } of writer.files())
      zip.addFile(join(source.files, id), `data/${at}`, { compress: false });
    zip.end();

    await pipeline(out, fileStream);
    publishFile(partialPath, path);
    return writer.summary;
  } finally {
    await rm(partialPath, { force: true });
  }
}

const CHUNK_CHARACTERS = 65_536;

/** Serializes the records as JSON lines, batched into large buffers. */
function* toChunks(records: Iterable<object>): Generator<Buffer> {
  let texts: string[] = [];
  let characters = 0;
  for (const record of records) {
    const text = `${JSON.stringify(record)}\n`;
    texts.push(text);
    characters += text.length;
    if (characters < CHUNK_CHARACTERS) continue;
    yield Buffer.from(texts.join(''));
    texts = [];
    characters = 0;
  }
  yield Buffer.from(texts.join(''));
}

/** A Mattermost post. Conclave's replies can be nested, but Mattermost has only one level. */
interface Post {
  readonly user: string;
  readonly type: string;
  readonly message: string;
  readonly props: object;
  readonly create_at: number;
  readonly edit_at: number;
  readonly reactions: readonly object[];
  readonly attachments: readonly object[];
  readonly is_pinned: boolean;
}

/** Mattermost creates this channel in every team. A user who is in no channel is rejected as a guest. */
const DEFAULT_CHANNEL = 'town-square';
const MAX_MAIL = 128;
const MAX_HEADER = 1_024;
const MAX_NICKNAME = 64;
const MAX_MESSAGE = 16_383;
/** Mattermost reads lines of up to 16 MiB, and a thread is one line. */
const MAX_THREAD_BYTES = 15 * MIB;
/** Mattermost's parser of addresses rejects a dot at either end of the local part, and two dots in a row. */
const STRAY_DOT = /^\.|\.[.@]/;
const RESERVED_CHANNELS = [DEFAULT_CHANNEL, 'off-topic'];
const RESERVED_USERNAMES = ['all', 'channel', 'here', 'matterbot', 'system', 'system-bot'];

/** Truncates a text to a number of code points. */
const truncate = (text: string, characters: number): string => Array.from(text).slice(0, characters).join('');

/** Splits a text into Mattermost messages. NUL is removed, because Mattermost's database rejects it. */
const messagesOf = (text: string): readonly string[] =>
  text.length > MAX_MESSAGE ? splitText(withoutControlCharacters(text)) : [text.replaceAll('\0', '')];

/** Returns `wanted`, with a numeric suffix if it is in `taken`, and adds the result to `taken`. */
function reserveName(wanted: string, taken: Set<string>): string {
  let name = wanted;
  for (let number = 2; taken.has(name); number += 1) name = `${wanted}-${number}`;
  taken.add(name);
  return name;
}

const isValidMail = (mail: string): boolean =>
  mail !== '' && mail.length <= MAX_MAIL && !STRAY_DOT.test(mail);

/** The address of a user who has no usable one. A name such as `ann.` needs its dots replaced. */
function placeholderMail(username: string): string {
  const hasStrayDot = STRAY_DOT.test(`${username}${PLACEHOLDER_DOMAIN}`);
  return `${hasStrayDot ? username.replaceAll('.', '+') : username}${PLACEHOLDER_DOMAIN}`;
}

/** Marks a room's owner, or a speaker, who may post even where only operators may. Mattermost has neither. */
function rankProps(room: Readonly<Room>, account: AccountIndex): object {
  if (room.owner === account) return { conclave: 'owner' };
  return memberOf(room, account)?.speaks === true ? { conclave: 'speaker' } : {};
}

/** An account, or an author who has none. */
interface User {
  /** The unique name in the export, in lower case. */
  readonly username: string;
  /** The name in Conclave, without the characters that Mattermost forbids. */
  readonly name: string;
  /** Null for an author without a current account. */
  readonly person: PersonForExport | null;
}

/**
 * Identifies a user by account number. Imported authors without an account all have the number 0, so they are
 * identified by name.
 */
const userKey = (account: AccountIndex, name: string): number | string => (account === 0 ? name : account);

/**
 * Converts the chat's state to the records of Mattermost's bulk format. What the format cannot express goes
 * into `conclave` properties.
 */
class RecordWriter {
  readonly #source: ExportSource;
  readonly #chat: ExportViews;
  readonly #team: string;
  readonly #rooms: readonly Readonly<Room>[];
  /** The channel names, which Mattermost uses in URLs. */
  readonly #channelNames = new Map<ConversationIndex, string>();
  /** By `userKey`. */
  readonly #users = new Map<number | string, User>();
  readonly #usernames = new Set(RESERVED_USERNAMES);
  #messageCount = 0;
  #fileCount = 0;
  readonly #missingFileIds = new Set<string>();
  readonly #guestsWithoutRoom: string[] = [];

  constructor(source: ExportSource) {
    this.#source = source;
    this.#chat = source.chat;
    this.#team = `conclave-${source.identity.slice(0, 12)}`;
    this.#rooms = this.#chat.rooms();

    // Give each room a channel name: `#Dev.Ops` becomes `dev-ops`. Any `-` or `_` at either end is dropped.
    const taken = new Set(RESERVED_CHANNELS);
    for (const { index, name } of this.#rooms) {
      const safeName = name
        .slice(1)
        .toLowerCase()
        .replaceAll(/[^a-z0-9_-]+/g, '-')
        .replaceAll(/^[-_]+|(?<![-_])[-_]+$/g, '');
      // A channel name has at least two characters. A suffix made from the room's index stays the same in
      // later exports.
      const wanted = safeName.length < 2 || taken.has(safeName) ? `${safeName || 'room'}-${index}` : safeName;
      this.#channelNames.set(index, reserveName(wanted, taken));
    }

    for (const person of this.#chat.people()) this.#addUser(person.account, person.name, person);
    this.#addFormerUsers();
  }

  get summary(): ExportSummary {
    const namedRooms = this.#rooms.filter((room) => room.groupAccounts === null);
    const roomNames = (test: (room: Readonly<Room>) => boolean): readonly string[] =>
      namedRooms.filter(test).map(({ name }) => name);
    return {
      people: [...this.#users.values()].filter(({ person }) => person !== null).length,
      rooms: this.#channelNames.size,
      messages: this.#messageCount,
      files: this.#fileCount,
      missing: this.#missingFileIds,
      closed: roomNames((room) => room.entry === 'open' && !this.#isPublic(room)),
      // If `opensFrom` is set, new members can read the history only from that message on.
      withHiddenHistory: roomNames(({ shows, opensFrom }) => shows === 'joining' || opensFrom > NO_MESSAGE),
      moderated: roomNames(({ writes }) => writes === 'operators'),
      guestsWithoutRoom: this.#guestsWithoutRoom,
    };
  }

  #addUser(account: AccountIndex, name: string, person: PersonForExport | null = null): void {
    const key = userKey(account, name);
    if (this.#users.has(key)) return;
    const safeName = name.replaceAll(/[^A-Za-z0-9_.-]/g, '') || `account-${account}`;
    this.#users.set(key, {
      username: reserveName(safeName.toLowerCase(), this.#usernames),
      name: safeName,
      person,
    });
  }

  /**
   * Adds users for authors and reactions without a current account. Mattermost rejects a post or reaction
   * whose user is not in the export.
   */
  #addFormerUsers(): void {
    for (const { first, second } of this.#chat.pairs())
      for (const side of [first, second]) this.#addUser(side.account, side.name);

    const reacting = new Set<AccountIndex>();
    for (const { index } of [...this.#rooms, ...this.#chat.pairs()])
      for (const { sender, from, metadata } of this.#chat.textsIn(index)) {
        this.#addUser(sender, from);
        for (const account of metadata?.reactions.flatMap(({ by }) => by) ?? []) reacting.add(account);
      }
    // This includes account 0, which stands for imported reactions by people without an account.
    for (const account of reacting) this.#addUser(account, '');
  }

  #usernameOf(account: AccountIndex, name = ''): string {
    return this.#users.get(userKey(account, name))?.username ?? '';
  }

  #isGuest(account: AccountIndex): boolean {
    return this.#users.get(account)?.person?.isGuest === true;
  }

  /**
   * Whether every active user may join the room. A user who was banned or removed (`barred`) may not. Guests
   * do not count, because they cannot join a public channel either.
   */
  #isPublic({ entry, memberships }: Readonly<Room>): boolean {
    const isActive = (account: AccountIndex): boolean =>
      this.#users.get(account)?.person?.isBanned === false && !this.#isGuest(account);
    const excludesSomeone = [...memberships].some(
      ([account, { kind }]) => (kind === 'banned' || kind === 'barred') && isActive(account),
    );
    return entry === 'open' && !excludesSomeone;
  }

  /** Yields all records, in the order that Mattermost requires. */
  *records(): Generator<object> {
    const { version } = this.#source;
    const created = new Date().toISOString();
    yield { type: 'version', version: 1, info: { generator: GENERATOR, version, created } };
    // The type `I` makes the team invitation-only.
    yield { type: 'team', team: { name: this.#team, display_name: 'Conclave', type: 'I' } };

    for (const room of this.#rooms) yield this.#channel(room);
    yield* this.#userRecords();

    for (const { index } of this.#rooms)
      for (const post of this.#posts(index))
        yield { type: 'post', post: { team: this.#team, channel: this.#channelNames.get(index), ...post } };

    const pairs = this.#chat.pairs();
    for (const pair of pairs)
      yield { type: 'direct_channel', direct_channel: { members: this.#participants(pair), header: '' } };
    for (const pair of pairs)
      for (const post of this.#posts(pair.index))
        yield { type: 'direct_post', direct_post: { channel_members: this.#participants(pair), ...post } };
  }

  #participants({ first, second }: Readonly<Pair>): readonly string[] {
    return [this.#usernameOf(first.account), this.#usernameOf(second.account)];
  }

  #channel(room: Readonly<Room>): object {
    const { index, name, displayName, topic, writes, topics, shows, groupAccounts } = room;
    const conclaveProps = {
      // Store the room's own name, because an import otherwise derives it from the display name.
      ...(displayName !== '' && nameKey(`#${displayName}`) !== nameKey(name) && { name: name.slice(1) }),
      // Marks a group conversation.
      ...(groupAccounts !== null && { talk: true }),
      ...(writes === 'operators' && { writes }),
      ...(topics === 'operators' && { topics }),
      ...(shows === 'joining' && { shows }),
    };

    const channel = {
      team: this.#team,
      name: this.#channelNames.get(index),
      display_name: displayName || name.slice(1),
      // `O` is a public channel, and `P` a private one.
      type: this.#isPublic(room) ? 'O' : 'P',
      header: truncate(topic, MAX_HEADER),
      purpose: '',
      ...(writes === 'nobody' && { deleted_at: Date.now() }),
      ...(Object.keys(conclaveProps).length > 0 && { conclave: conclaveProps }),
    };
    return { type: 'channel', channel };
  }

  /** Yields the users with their channel memberships. */
  *#userRecords(): Generator<object> {
    const membershipsByAccount = this.#channelMemberships();
    const usedMails = new Set<string>();

    for (const [key, user] of this.#users) {
      // Mattermost needs a valid and unique email address for each user, so the others get a placeholder.
      const mail = user.person?.givenMail.toLowerCase() ?? '';
      const email = isValidMail(mail) && !usedMails.has(mail) ? mail : placeholderMail(user.username);
      usedMails.add(mail);

      yield this.#user(user, email, membershipsByAccount.get(key) ?? []);
    }
  }

  /** Mattermost lists a channel's members in the records of the users, so they are collected by account. */
  #channelMemberships(): ReadonlyMap<number | string, readonly object[]> {
    const byAccount = new Map<number | string, object[]>();
    for (const room of this.#rooms)
      for (const account of this.#chat.membersOf(room)) {
        const ownRole = this.#isGuest(account) ? 'channel_guest' : 'channel_user';
        const roles = this.#chat.isOperator(room, account) ? `${ownRole} channel_admin` : ownRole;
        const membership = { name: this.#channelNames.get(room.index), roles, ...rankProps(room, account) };
        byAccount.getOrInsert(account, []).push(membership);
      }
    return byAccount;
  }

  /** A user's record. Former users, banned users and webhooks are marked as deactivated. */
  #user({ username, name, person }: User, email: string, memberships: readonly object[]): object {
    // Mattermost aborts its import at a guest without a channel, so that one becomes a deactivated user.
    const role = person?.isGuest === true && memberships.length > 0 ? 'guest' : 'user';
    const isGuestWithoutRoom = person?.isGuest === true && !person.isBanned && memberships.length === 0;
    if (isGuestWithoutRoom) this.#guestsWithoutRoom.push(person.name);

    const isDeactivated = person === null || person.isBanned || person.isPostingBot || isGuestWithoutRoom;
    const channels =
      role === 'guest' ? memberships : [{ name: DEFAULT_CHANNEL, roles: 'channel_user' }, ...memberships];
    const conclaveProps = {
      ...(name !== username && { name }),
      ...(person?.isPostingBot === true && { bot: true }),
      ...(isGuestWithoutRoom && { guest: true }),
    };

    const user = {
      username,
      email,
      auth_service: null,
      nickname: truncate(person?.displayName ?? '', MAX_NICKNAME),
      first_name: '',
      last_name: '',
      position: '',
      roles: `system_${role}`,
      locale: null,
      delete_at: isDeactivated ? Date.now() : 0,
      teams: [{ name: this.#team, roles: `team_${role}`, channels }],
      ...(Object.keys(conclaveProps).length > 0 && { conclave: conclaveProps }),
    };
    return { type: 'user', user };
  }

  /**
   * Yields the top-level posts of a conversation, each with its replies. Replies that exceed the size limit
   * of a thread become posts of their own.
   */
  *#posts(conversation: ConversationIndex): Generator<object> {
    // `threads` maps the ID of each thread's first message to the IDs of its replies.
    const threads = this.#chat.threadsIn(conversation);
    const replyIds = new Set([...threads.values()].flat());
    const adjusted = this.#adjustedTimes(conversation);
    const postsOf = (line: LineForExport, earliestMs = 0): readonly Post[] =>
      this.#postsOf({ ...line, wallTimeMs: Math.max(earliestMs, adjusted.get(line.id) ?? line.wallTimeMs) });

    for (const line of this.#chat.textsIn(conversation)) {
      if (replyIds.has(line.id)) continue;

      // A long text becomes several posts. The first carries the thread, and the others follow it.
      const [first, ...others] = postsOf(line);
      const replies = (threads.get(line.id) ?? []).flatMap((id: MessageId, at) => {
        const reply = this.#chat.text(id);
        // A reply must follow its thread's first message, even if a wrong clock dated that one.
        return reply === null ? [] : postsOf(reply, line.wallTimeMs + 1 + at);
      });

      // The sum only grows, so the fitting replies are the first ones.
      let bytes = 0;
      const fitting = replies.filter((reply) => {
        bytes += Buffer.byteLength(JSON.stringify(reply));
        return bytes < MAX_THREAD_BYTES;
      });
      yield { ...first, replies: fitting };
      for (const post of [...others, ...replies.slice(fitting.length)]) yield { ...post, replies: [] };
    }
  }

  /**
   * Assigns new times to messages that are not later than their predecessor. Mattermost sorts by time, merges
   * equal texts of the same millisecond, and rejects a reaction to a reply that is older than its thread.
   */
  #adjustedTimes(conversation: ConversationIndex): ReadonlyMap<MessageId, number> {
    const adjusted = new Map<MessageId, number>();
    // The earliest time that the next message may have. A long text takes one millisecond for each of its
    // parts.
    let nextFreeMs = 1;
    let previousMs = 0;
    for (const { id, wallTimeMs, text } of this.#chat.textsIn(conversation)) {
      // After a clock was corrected, messages keep their right dates, instead of following the wrong ones.
      if (wallTimeMs < previousMs - MAX_LEAD_MS) nextFreeMs = 1;
      previousMs = wallTimeMs;

      if (wallTimeMs < nextFreeMs) adjusted.set(id, nextFreeMs);
      nextFreeMs = Math.max(nextFreeMs, wallTimeMs) + messagesOf(text).length;
    }
    return adjusted;
  }

  /** One post, or several if the text is too long. The first has the file and the reactions. */
  #postsOf(line: LineForExport): readonly Post[] {
    this.#messageCount += 1;
    const { text, metadata, wallTimeMs } = line;
    const hasFile = this.#source.existingFileIds.has(metadata?.file?.id ?? '');

    // In Conclave, a file's address is part of the text. If the file is attached, only its caption remains.
    const ownText = hasFile ? (parseFileText(text)?.caption ?? text) : text;
    return messagesOf(ownText).map((part, at) => {
      if (at === 0) return this.#post({ ...line, text: part });
      return this.#post({
        ...line,
        text: part,
        wallTimeMs: wallTimeMs + at,
        metadata: undefined,
        isPinned: false,
      });
    });
  }

  /**
   * Converts one line to a post. `sender` is the author's account, and `from` the name that the line shows.
   * `about` is the ID of the message that it replies to, or 0. `FLAG.thread` marks a reply that appears only
   * in its thread.
   */
  #post({
    id,
    kind,
    sender,
    from,
    wallTimeMs,
    about,
    text: message,
    metadata,
    isPinned,
    flags,
  }: LineForExport): Post {
    const file = metadata?.file ?? null;
    const isFilePresent = file !== null && this.#source.existingFileIds.has(file.id);
    const name = this.#usernameOf(sender, from);

    const reactions = (metadata?.reactions ?? []).map(({ emoji, by }) => {
      return { emoji, by: by.map((account) => this.#usernameOf(account)) };
    });
    // If an emoji has no Mattermost name that converts back to it, all reactions are also stored in
    // `props.conclave`.
    const allEmojiHaveNames = reactions.every(({ emoji }) => emojiByName(nameOfEmoji(emoji) ?? '') === emoji);

    return {
      user: name,
      type: '',
      message,
      props: {
        conclave: {
          number: id,
          ...(kind === 'notice' && { kind }),
          ...(about !== NO_MESSAGE && { answers: about }),
          ...((flags & FLAG.thread) !== 0 && { comment: true }),
          ...(from !== name && { from }),
          ...(isPinned && { pinned: true }),
          ...(!allEmojiHaveNames && { reactions }),
        },
      },
      create_at: wallTimeMs,
      edit_at: kind === 'edited' ? wallTimeMs + 1 : 0,
      reactions: reactions.flatMap(({ emoji, by }) => {
        const emojiName = nameOfEmoji(emoji);
        return emojiName === undefined
          ? []
          : by.map((user) => ({ user, emoji_name: emojiName, create_at: wallTimeMs }));
      }),
      attachments: isFilePresent ? [{ path: attachmentPath(file.id, file.name) }] : [],
      is_pinned: isPinned,
    };
  }

  /** The files of all messages, with their paths in the export. Also counts them for the summary. */
  *files(): Generator<{ readonly id: string; readonly at: string }> {
    for (const { index } of [...this.#rooms, ...this.#chat.pairs()])
      for (const { metadata } of this.#chat.textsIn(index)) {
        const file = metadata?.file ?? null;
        if (file === null) continue;
        if (this.#source.existingFileIds.has(file.id)) {
          this.#fileCount += 1;
          yield { id: file.id, at: attachmentPath(file.id, file.name) };
        } else this.#missingFileIds.add(file.id);
      }
  }
}

const attachmentPath = (id: string, name: string): string => `files/${id}/${name}`;
