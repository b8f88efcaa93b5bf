import { withoutYielding } from '../base/work.ts';
import { convertSlackMessages } from '../chat/text/slack/convert.ts';
import type { SlackNames } from '../chat/text/slack/dialects.ts';
import { asNumber, asText, isObject } from '../chat/text/webhook-fields.ts';
import {
  ArchiveNotes,
  MAX_CHARACTERS,
  NO_LINE,
  fieldsOf,
  listOf,
  truncatedName,
  textOf,
  textsOf,
  type ArchiveFile,
  type ArchiveLine,
  type ArchivePerson,
  type ArchiveReaction,
  type Fields,
  type LineSink,
  type NameLookup,
} from './archive.ts';
import type { ArchiveFiles } from './archive-files.ts';
import { readList } from './archive-text.ts';
import { emojiByName } from '../chat/text/emoji-names.ts';
import { addMessage, linesOfMessage } from './message-lines.ts';
import { SLACKBOT } from './slack-people.ts';
import { plainProseOf } from './slack-prose.ts';

/*
 * Converts the messages of a Slack export to lines of chat history. A line has one text and at most one file.
 *
 * The export has a folder for each room, with a JSON file for each day. Slack identifies a message by its
 * timestamp (`ts`), and a thread by the timestamp of its first message, the root.
 */

/** A mention with the user's ID and name, as in older exports: `<@U012AB|ann>`. */
const NAMED_MENTION = /<@(\w{1,30})\|@?([^<>\n]{1,100})>/g;

/** Converts the text, blocks and attachments of a message in a Slack export to the chat's markup. */
export function exportedText(message: Fields, names: NameLookup): string {
  const plain = plainProseOf(message);
  if (plain !== null) return plain;

  const withEmoji: SlackNames = {
    person: (id) => names.person(id),
    room: (id) => names.room(id),
    emoji: emojiByName,
  };
  return withoutYielding(convertSlackMessages([message], 'slack-export', withEmoji, MAX_CHARACTERS));
}

/** Where the messages of a room are. */
export interface RoomDays {
  /** The names of its day files, oldest first. */
  readonly days: readonly string[];
  /** The timestamps of its pinned messages. */
  readonly pinned: ReadonlySet<string>;
}

/** The subtypes of Slack's system messages, which are not imported. Conclave has its own event lines. */
const SYSTEM_SUBTYPES =
  /^(?:channel_|group_|im_|mpim_|bot_(?:add|remove|enable|disable)|(?:un)?pinned_item|app_conversation|joiner_notification|reminder_(?:add|delete)|sh_room_|huddle_|tombstone$)/;
/** The subtypes of replies that were also sent to the channel. */
const BROADCAST_SUBTYPES = /^(?:thread|reply)_broadcast$/;
/** How many small files are read ahead. */
const READ_AHEAD_FILES = 8;
const SMALL_BYTES = 262_144;
/** Slack's placeholder ID for users whom the exporter may not see. */
export const HIDDEN_USER_ID = 'U00';

/** Reads the day files of a Slack export, and converts their messages to lines. */
export class SlackMessages {
  readonly #files: ArchiveFiles;
  readonly #root: string;
  readonly #maxBytes: number;
  readonly #people: ReadonlyMap<string, ArchivePerson>;
  readonly #notes: ArchiveNotes;
  /** The paths of the files inside the export, by ID. Some export tools include them. */
  readonly #bundledFilePaths = new Map<string, string>();
  readonly #unlistedNames = new Map<string, string>();

  constructor(
    files: ArchiveFiles,
    root: string,
    maxBytes: number,
    people: ReadonlyMap<string, ArchivePerson>,
    notes: ArchiveNotes,
  ) {
    this.#files = files;
    this.#root = root;
    this.#maxBytes = maxBytes;
    this.#people = people;
    this.#notes = notes;

    // A bundled file has its ID in its path, as in `__uploads/F012AB/a.png` or `attachments/F012AB-a.png`.
    for (const name of files.names) {
      const [, id] = /(?:__uploads\/|attachments\/)(F[A-Z0-9]{5,20})[/-]/.exec(name) ?? [];
      if (id !== undefined) this.#bundledFilePaths.set(id, name);
    }
  }

  /** Reads all day files for the names of users whom the export does not list. Returns them by ID. */
  async findUnlistedNames(days: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const addName = (id: string, name: string): void => {
      const isKnown = id === '' || this.#people.has(id) || this.#unlistedNames.has(id);
      if (!isKnown && name !== '') this.#unlistedNames.set(id, name);
    };

    // Discard the notes on malformed files, because `readRoom` reports them.
    for await (const { content } of this.#readDays(days, new ArchiveNotes()))
      for (const message of content.map(fieldsOf)) {
        addName(textOf(message['user']), profileName(message));
        for (const [, id = '', name = ''] of textOf(message['text']).matchAll(NAMED_MENTION))
          addName(id, name);
      }
    return this.#unlistedNames;
  }

  /** Adds a room's messages to the sink in order of time. It skips duplicates, and links replies. */
  async readRoom(roomIndex: number, room: RoomDays, sink: LineSink, names: NameLookup): Promise<void> {
    const threads = new ThreadTracker();
    let seenToday = new Set<string>();

    for await (const { day, content } of this.#readDays(room.days, this.#notes)) {
      const seenOnPreviousDay = seenToday;
      seenToday = new Set();

      for (const { message, time, position } of this.#sortedByTime(content, day)) {
        // Some exports repeat messages. The timestamp alone cannot detect that, because some exports have
        // whole seconds.
        const fileId = firstFileIdOf(message);
        const key = `${time} ${textOf(message['user'])} ${fileId} ${textOf(message['text'])}`;
        const isRepeated = seenToday.has(key) || seenOnPreviousDay.has(key);
        seenToday.add(key);
        if (isRepeated) continue;

        // Find the line that the message replies to. Slack repeats a file in each comment on it. If the
        // comment becomes a reply to the line with that file, the file is left out.
        const place = threads.placeOf(message, time, fileId);
        const ownContent = place.commentsOnFile ? { ...message, file: undefined, files: [] } : message;
        const lines = this.#linesOf(ownContent, time, room, names, `${day}, message ${position}`);

        const linesInThread = lines.map((line) => ({ ...line, ...place.threadFields }));
        const firstLine = addMessage(sink, roomIndex, linesInThread, place.replyTo);
        if (firstLine !== NO_LINE) threads.record(place, firstLine);
      }
    }
  }

  /**
   * Yields the content of each day file, in order. It reads small files ahead, because an export has around
   * ten thousand, and each takes several disk round trips.
   */
  async *#readDays(
    days: readonly string[],
    notes: ArchiveNotes,
  ): AsyncGenerator<{ readonly day: string; readonly content: readonly unknown[] }> {
    // The reads that have begun, from the current file up to the one before `nextIndex`.
    const pendingReads: Promise<readonly unknown[]>[] = [];
    let nextIndex = 0;
    const isSmall = (at: number): boolean => (this.#files.sizeOf(days[at] ?? '') ?? 0) < SMALL_BYTES;

    for (const [at, day] of days.entries()) {
      const windowEnd = Math.min(days.length, at + READ_AHEAD_FILES);
      // A large file is read only when it is the current one.
      while (nextIndex < windowEnd && (nextIndex === at || isSmall(nextIndex))) {
        const read = readList(this.#files, days[nextIndex] ?? '', this.#maxBytes, notes);
        // A failure is thrown when the file is awaited, and must not count as unhandled before that.
        read.catch(() => undefined);
        pendingReads.push(read);
        nextIndex += 1;
      }

      yield { day, content: (await pendingReads.shift()) ?? [] };
    }
  }

  *#sortedByTime(
    messages: readonly unknown[],
    day: string,
  ): Iterable<{ readonly message: Fields; readonly time: string; readonly position: number }> {
    const found = messages.flatMap((it, at) => {
      const message = fieldsOf(it);
      const time = asText(message['ts']);
      // A timestamp has the seconds since 1970, as in `1700000000.000200`.
      if (/^\d{1,11}(?:\.\d{1,9})?$/.test(time)) return [{ message, time, position: at + 1 }];
      this.#notes.addMalformed(`${day.slice(this.#root.length)}, message ${at + 1}`, 'has no time');
      return [];
    });
    yield* found.sort((a, b) => Number(a.time) - Number(b.time) || a.position - b.position);
  }

  /** A message becomes several lines if it is very long, or has several files. */
  #linesOf(
    message: Fields,
    time: string,
    room: RoomDays,
    names: NameLookup,
    where: string,
  ): readonly ArchiveLine[] {
    // Until 2018, a comment on a file had its author in `comment`.
    const user = message['user'] ?? fieldsOf(message['comment'])['user'];
    if (user === HIDDEN_USER_ID || this.#isSkipped(message)) return [];

    const { files, links, lostFiles } = this.#filesOf(message);
    const lines = linesOfMessage({
      atMs: millisecondsOf(time),
      ...this.#authorAndKindsOf(message, textOf(user)),
      text: [this.#textOf(message, names), ...links].filter((text) => text.trim() !== '').join('\n'),
      files,
      lostFiles,
      hasLayout: hasLayout(message),
      reactions: this.#reactionsTo(message),
      isPinned: room.pinned.has(time),
    });
    if (lines.length === 0) this.#notes.addHarmless(where.slice(this.#root.length), 'is empty');
    return lines;
  }

  /**
   * Whether a record is anything but a visible message. System messages and hidden ones are skipped silently,
   * and the other kinds are counted for the report.
   */
  #isSkipped({ type, subtype, hidden }: Fields): boolean {
    if (SYSTEM_SUBTYPES.test(textOf(subtype)) || hidden === true) return true;

    if (type !== undefined && type !== 'message') {
      this.#notes.addUnsupported('records that are not messages');
      return true;
    }
    if (subtype === 'message_changed' || subtype === 'message_deleted') {
      this.#notes.addUnsupported('records of edits and deletions');
      return true;
    }
    return false;
  }

  /** The author's ID (`by`) and name (`from`), and the kinds of the lines with text and with a file. */
  #authorAndKindsOf(
    message: Fields,
    userId: string,
  ): Pick<ArchiveLine, 'by' | 'from' | 'kind'> & { readonly fileKind: ArchiveLine['kind'] } {
    const person = this.#people.get(userId);

    // An app that posts for a person adds its `bot_id` to that person's message, so the ID alone does not
    // make it a bot's.
    const isApp = textOf(message['bot_id']) !== '' && person === undefined;
    const isBot =
      message['subtype'] === 'bot_message' || userId === SLACKBOT || person?.category === 'bot' || isApp;
    if (isBot) return { by: '', from: botName(message, person), kind: 'notice', fileKind: 'notice' };

    const from = person?.name ?? (profileName(message) || userId || 'somebody');
    return { by: userId, from, kind: isObject(message['edited']) ? 'edited' : 'text', fileKind: 'text' };
  }

  #textOf(message: Fields, names: NameLookup): string {
    // Slack's "attachments" are cards below a message, and not files. Link previews among them are dropped,
    // unless the message has no text of its own.
    const text = typedText(message);
    const all = listOf(message['attachments']).map(fieldsOf);
    const attachments = text === '' ? all : all.filter((it) => !isLinkPreview(it));
    this.#notes.addUnsupported('link previews', all.length - attachments.length);

    const words = exportedText({ ...message, text, attachments }, names);
    return message['subtype'] === 'me_message' && words !== '' ? `/me ${words}` : words;
  }

  /**
   * Sorts the files of a message into those that can be imported, links to externally hosted ones, and
   * sentences that stand for the others.
   */
  #filesOf(message: Fields): { files: ArchiveFile[]; links: string[]; lostFiles: string[] } {
    const files: ArchiveFile[] = [];
    const links: string[] = [];
    const lostFiles: string[] = [];
    const addLost = (label: string, sentence: string): void => {
      this.#notes.addUnsupported(label);
      lostFiles.push(sentence);
    };

    for (const file of [...listOf(message['files']), message['file']]) {
      if (!isObject(file)) continue;
      const id = textOf(file['id']);
      const mode = textOf(file['mode']);
      const url = textOf(file['url_private_download']) || textOf(file['url_private']);
      const bundledPath = this.#bundledFilePaths.get(id);

      // A copy inside the export is used even if Slack has lost the file.
      if (['canvas', 'quip', 'list'].includes(mode)) addLost('canvases', '(canvas not imported)');
      else if (bundledPath !== undefined)
        files.push({ ...fileIn(file, id), ...this.#bundledAt(bundledPath) });
      else if (isGoneFromSlack(file)) addLost('files that Slack no longer has', '(file no longer in Slack)');
      else if (!url.startsWith('https://')) addLost('files without a URL', '(file not imported)');
      else if (mode === 'external') links.push(`${textOf(file['title'])} ${url}`.trim());
      else files.push({ ...fileIn(file, id), from: 'web', at: url });
    }
    return { files, links, lostFiles };
  }

  /** The limits apply to a copy's real size, whatever its message says. */
  #bundledAt(path: string): Pick<ArchiveFile, 'from' | 'at' | 'bytes'> {
    return { from: 'archive', at: path, bytes: this.#files.sizeOf(path) ?? 0 };
  }

  #reactionsTo(message: Fields): readonly ArchiveReaction[] {
    return listOf(message['reactions']).flatMap((it) => {
      const { name, users } = fieldsOf(it);
      const emoji = emojiByName(textOf(name));
      if (emoji !== undefined) return [{ emoji, by: textsOf(users) }];
      this.#notes.addUnsupported('reactions with custom emoji');
      return [];
    });
  }
}

/** How a message relates to the earlier ones of its room. */
interface Place {
  /** The number of the line that it replies to, or `NO_LINE`. */
  readonly replyTo: number;
  /** Whether that line has a file on which this message comments. */
  readonly commentsOnFile: boolean;
  /**
   * The fields to add to each of its lines. `isComment` keeps a reply in its thread, and `missingRootMs` is
   * the time of a root that this export lacks.
   */
  readonly threadFields: Pick<ArchiveLine, 'isComment' | 'missingRootMs'>;
  /** The timestamp of the thread whose root it becomes; null if there is none. */
  readonly beginsThread: string | null;
  /** Its timestamp, if it is in no thread; otherwise null. */
  readonly standsAloneAt: string | null;
  /** The ID of the file that it shares; null if there is none. */
  readonly sharesFile: string | null;
}

/** Remembers the lines of one room that later messages can reply to. */
class ThreadTracker {
  /** The line number of each thread's root, by the thread's timestamp. */
  readonly #rootLines = new Map<string, number>();
  /**
   * The times in seconds of the messages that are in no thread, ascending, and their line numbers. Each may
   * be a root after all: in a folder of merged exports, it may have been exported before its first reply.
   * These are most of a room's messages, and two arrays of numbers take far less memory than a map.
   */
  readonly #loneTimes: number[] = [];
  readonly #loneLines: number[] = [];
  /** The number of the line that shared each file, by file ID. */
  readonly #fileLines = new Map<string, number>();
  /** The timestamps of the threads whose root is not imported. Their first reply becomes the root. */
  readonly #rootless = new Set<string>();

  /** Call it for each message in order of time, and then `record` if the message was added. */
  placeOf(message: Fields, time: string, fileId: string): Place {
    // `thread_ts` is the timestamp of the thread's root, also in the root itself.
    const thread = textOf(message['thread_ts']);
    const isReply = thread !== '' && thread !== time;
    const rootLine = isReply ? (this.#rootLines.get(thread) ?? this.#loneLineAt(thread)) : undefined;
    const replacesRoot = isReply && rootLine === undefined;
    if (replacesRoot) this.#rootless.add(thread);

    // A comment on a file becomes a reply to the line with that file.
    const fileLine = message['subtype'] === 'file_comment' ? this.#fileLines.get(fileId) : undefined;
    const commentsOnFile = fileLine !== undefined;

    const staysInThread = isReply && !BROADCAST_SUBTYPES.test(textOf(message['subtype']));
    return {
      replyTo: fileLine ?? rootLine ?? NO_LINE,
      commentsOnFile,
      threadFields: {
        ...(staysInThread && { isComment: true }),
        ...(this.#rootless.has(thread) && { missingRootMs: millisecondsOf(thread) }),
      },
      beginsThread: thread === time || replacesRoot ? thread : null,
      standsAloneAt: thread === '' ? time : null,
      sharesFile: fileId === '' || commentsOnFile ? null : fileId,
    };
  }

  record({ beginsThread, standsAloneAt, sharesFile }: Place, firstLine: number): void {
    if (beginsThread !== null) this.#rootLines.set(beginsThread, firstLine);
    if (standsAloneAt !== null) this.#addLoneLine(standsAloneAt, firstLine);
    if (sharesFile !== null) this.#fileLines.set(sharesFile, firstLine);
  }

  #addLoneLine(time: string, line: number): void {
    if (Number(time) >= (this.#loneTimes.at(-1) ?? 0)) {
      this.#loneTimes.push(Number(time));
      this.#loneLines.push(line);
      return;
    }

    // The day files of two exports can overlap. The few messages that are then out of order go into the map.
    if (!this.#rootLines.has(time)) this.#rootLines.set(time, line);
  }

  /** Finds the first message with this timestamp that is in no thread, by a binary search. */
  #loneLineAt(time: string): number | undefined {
    const seconds = Number(time);
    let low = 0;
    let high = this.#loneTimes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#loneTimes[middle] ?? Infinity) < seconds) low = middle + 1;
      else high = middle;
    }
    return this.#loneTimes[low] === seconds ? this.#loneLines[low] : undefined;
  }
}

/** Empty if the message has no file. */
const firstFileIdOf = ({ file, files }: Fields): string => textOf(fieldsOf(file ?? listOf(files)[0])['id']);

const isGoneFromSlack = (file: Fields): boolean =>
  ['tombstone', 'hidden_by_limit'].includes(textOf(file['mode'])) ||
  ['access_denied', 'file_not_found'].includes(textOf(file['file_access']));

const millisecondsOf = (timestamp: string): number => Math.floor(Number(timestamp) * 1_000) || 0;

/** The text that the author typed. Until 2018, Slack wrapped it in a sentence about the file. */
function typedText({ text, subtype, comment, file, files }: Fields): string {
  const whole = textOf(text);
  if (subtype === 'file_comment') return textOf(fieldsOf(comment)['comment']) || whole;
  if (subtype !== 'file_share' || !isObject(file ?? listOf(files)[0])) return whole;

  // Of `<@U012AB> uploaded a file: <https://…|a.png> and commented: Look!`, only `Look!` remains.
  return whole.replace(/^<@[^<>]+> (?:uploaded|shared) a file: <[^<>]+>(?: and commented: |$)/, '');
}

/** The fields that hold the link of a preview. The last is in the previews of apps, such as GitHub's. */
const PREVIEW_URL_FIELDS = ['original_url', 'from_url', 'app_unfurl_url'];

/** A summary of a linked page, as opposed to a forwarded message or an attachment of a bot. */
function isLinkPreview(attachment: Fields): boolean {
  if (attachment['is_share'] === true || attachment['is_msg_unfurl'] === true) return false;
  return (
    attachment['is_app_unfurl'] === true || PREVIEW_URL_FIELDS.some((it) => textOf(attachment[it]) !== '')
  );
}

const hasLayout = ({ attachments, blocks }: Fields): boolean =>
  listOf(attachments).length > 0 || listOf(blocks).some((block) => fieldsOf(block)['type'] !== 'rich_text');

const fileIn = (file: Fields, id: string): Pick<ArchiveFile, 'id' | 'name' | 'bytes'> => ({
  id,
  name: textOf(file['name']) || textOf(file['title']) || 'file',
  bytes: asNumber(file['size']) || 0,
});

function botName(message: Fields, person: ArchivePerson | undefined): string {
  const profile = fieldsOf(message['bot_profile']);
  const fallback = message['user'] === SLACKBOT ? 'slackbot' : 'bot';
  return textOf(message['username']) || textOf(profile['name']) || person?.name || fallback;
}

/** The author's name from the message itself. Empty if it has none. */
function profileName(message: Fields): string {
  const { name, display_name: displayName, real_name: realName } = fieldsOf(message['user_profile']);
  return truncatedName(name) || truncatedName(displayName) || truncatedName(realName);
}
