import { formatSize } from '../base/size-text.ts';
import { MIB } from '../base/units.ts';
import { NOT_IMPORTED_MARK, sanitizeFileName, textWithFile } from '../chat/text/file-address.ts';
import type { ArchiveFile, ArchiveRoom } from './archive.ts';
import type { SortedLine } from './survey.ts';

/*
 * The body of `POST /import`, which carries a batch of lines (messages) of one conversation, and
 * `BatchBuilder`, which fills it. The field names are part of the HTTP API, and cannot change. Times are sent
 * as differences.
 */

/** A file that is stored on the nodes, in the form in which messages refer to it. */
export interface UploadedFile {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly bytes: number;
  readonly checksum: string;
  readonly width: number | null;
  readonly height: number | null;
}

/** One line of a batch. */
export interface BatchLine {
  /** The author's index in `Batch.authors`. */
  readonly by: number;
  /** The time since the previous line. For the first line, the time since `Batch.after`. */
  readonly laterMs: number;
  /** For a reply, how many milliseconds older the line is that it replies to. 0 if this is not a reply. */
  readonly answersBeforeMs: number;
  readonly kind: 'text' | 'edited' | 'notice';
  readonly text: string;
  readonly reactions: { emoji: string; by: number[] }[];
  readonly file: Omit<UploadedFile, 'width' | 'height'> | null;
  readonly isPinned: boolean;
}

/**
 * What to create if the conversation does not exist yet: a room, a direct conversation (`pair`) or a group
 * conversation (`talk`). `one`, `other` and `people` are account numbers. If `aside` is not empty, an
 * existing room that has `name` is renamed to `aside`, so that the new room can have its name.
 */
export type ConversationSpec =
  | { readonly kind: 'room'; readonly name: string; readonly topic: string; readonly aside: string }
  | { readonly kind: 'pair'; readonly one: number; readonly other: number }
  | { readonly kind: 'talk'; readonly people: number[]; readonly names: string[]; readonly topic: string };

/**
 * The members and settings that a room gets once its history is imported. `entry` says who may join, `shows`
 * how much history new members see, `writes` who may post, and `topics` who may change the topic.
 */
export interface RoomSetup extends Pick<ArchiveRoom, 'shows' | 'writes' | 'topics'> {
  readonly members: { account: number; rank: 'member' | 'speaker' | 'operator' }[];
  readonly entry: 'open' | 'invited';
}

/** A batch of lines of one conversation. */
export interface Batch {
  /** The key that links the conversation to the export, such as `slack T0001 C0042`. */
  readonly origin: string;
  /** What the cluster creates if the conversation does not exist yet. */
  readonly beginning: ConversationSpec;
  /**
   * The expected time of the conversation's last line. If it differs, the batch is not applied, so a repeated
   * batch has no effect.
   */
  readonly after: number;
  readonly authors: { account: number; name: string }[];
  readonly lines: BatchLine[];
  /**
   * The members and settings with which the room opens after these lines. Null while more history follows.
   */
  readonly opening: RoomSetup | null;
  /**
   * Set if the lines are appended after posts that users made in the cluster. They then get the current time.
   */
  readonly isLate?: true;
  readonly displayName?: string;
  /** The positions in `lines` of the replies that stay in their thread. */
  readonly comments?: number[];
  /** The room's name in the export. */
  readonly oldName?: string;
}

/** The size from which a batch is sent at the end of a message. */
const TARGET_LINES = 480;
const TARGET_CHARACTERS = 64 * 1_024;
/** The size at which it is sent in any case. After `TARGET_CHARACTERS`, the longest message still fits. */
const MAX_LINES = 500;
const MAX_CHARACTERS = 176 * 1_024;
/**
 * The same two sizes for its files. They count as unsent uploads until the batch is sent, and a node accepts
 * only 250 MB of those from one account.
 */
const TARGET_FILE_BYTES = 16 * MIB;
const MAX_FILE_BYTES = 128 * MIB;

/** Where the next batch of a conversation goes. */
interface Destination {
  readonly origin: string;
  readonly beginning: ConversationSpec;
  /** The time of the conversation's last imported line. */
  readonly lastMs: number;
  /** Whether the lines are appended after posts made in the cluster. They then get the current time. */
  readonly isLate?: boolean;
  readonly displayName?: string;
}

/** Collects lines of one conversation into a `Batch`, which becomes one command in the log. */
export class BatchBuilder {
  readonly #destination: Destination;
  readonly #authorIndexByKey = new Map<string, number>();
  readonly #authors: { account: number; name: string }[] = [];
  readonly #lines: BatchLine[] = [];
  readonly #comments: number[] = [];
  #lastMs: number;
  #characters = 0;
  #fileBytes = 0;

  constructor(destination: Destination) {
    this.#destination = destination;
    this.#lastMs = destination.lastMs;
  }

  get size(): number {
    return this.#lines.length;
  }

  get isNearlyFull(): boolean {
    return (
      this.size >= TARGET_LINES ||
      this.#characters >= TARGET_CHARACTERS ||
      this.#fileBytes >= TARGET_FILE_BYTES
    );
  }

  get isFull(): boolean {
    return this.size >= MAX_LINES || this.#characters >= MAX_CHARACTERS || this.#fileBytes >= MAX_FILE_BYTES;
  }

  /**
   * Adds a line. `file` is an `UploadedFile` if its upload succeeded. Otherwise it is the export's file,
   * which is only named in the text. Only an `UploadedFile` has a checksum.
   */
  add(
    line: SortedLine,
    author: { readonly account: number; readonly name: string },
    file: UploadedFile | ArchiveFile | null,
    reactions: BatchLine['reactions'],
  ): void {
    const uploaded = file !== null && 'checksum' in file ? file : null;
    const text =
      uploaded !== null
        ? textWithFile(line.text, { ...uploaded, isGone: false })
        : withMissingFile(line.text, file);

    // `size` is the position that this line is about to get.
    if (line.isComment === true) this.#comments.push(this.size);
    this.#lines.push({
      by: this.#indexOf(author),
      laterMs: line.atMs - this.#lastMs,
      answersBeforeMs: line.replyToMs === 0 ? 0 : line.atMs - line.replyToMs,
      kind: line.kind,
      text: this.#destination.isLate === true ? withTime(text, line.atMs) : text,
      reactions,
      file: uploaded && storedFileOf(uploaded),
      isPinned: line.isPinned,
    });

    this.#lastMs = line.atMs;
    this.#characters += text.length;
    this.#fileBytes += uploaded?.bytes ?? 0;
  }

  /** Returns the author's index in the batch's list, to which a new author is added. */
  #indexOf(author: { readonly account: number; readonly name: string }): number {
    const key = `${author.account} ${author.name}`;
    const known = this.#authorIndexByKey.get(key);
    if (known !== undefined) return known;

    const index = this.#authors.length;
    this.#authors.push({ ...author });
    this.#authorIndexByKey.set(key, index);
    return index;
  }

  build(opening: RoomSetup | null): Batch {
    const { origin, beginning, lastMs, isLate, displayName = '' } = this.#destination;
    const optionalFields = {
      ...(isLate === true && { isLate }),
      ...(displayName !== '' && { displayName }),
      ...(this.#comments.length > 0 && { comments: this.#comments }),
    };
    return {
      origin,
      beginning,
      after: lastMs,
      authors: this.#authors,
      lines: this.#lines,
      opening,
      ...optionalFields,
    };
  }
}

/**
 * Prefixes a text with its original time. A space follows if the text starts with a letter, a mention or a
 * file's address. Otherwise a line break follows, because a code block, quote or list must begin its line.
 */
function withTime(text: string, atMs: number): string {
  const dayAndMinute = new Date(atMs).toISOString().slice(0, 16).replace('T', ' ');
  const separator = /^(?:[\p{L}@]|\/files\/)/u.test(text) ? ' ' : '\n';
  return `[${dayAndMinute} UTC]${separator}${text}`;
}

const storedFileOf = ({ id, name, type, bytes, checksum }: UploadedFile): BatchLine['file'] => ({
  id,
  name,
  type,
  bytes,
  checksum,
});

/** Appends a line that names the file which could not be imported, if there is one. */
function withMissingFile(text: string, file: Pick<ArchiveFile, 'name' | 'bytes'> | null): string {
  if (file === null) return text;
  return text === '' ? missingFileText(file) : `${text}\n${missingFileText(file)}`;
}

const missingFileText = ({ name, bytes }: Pick<ArchiveFile, 'name' | 'bytes'>): string =>
  `${NOT_IMPORTED_MARK}${sanitizeFileName(name)}${bytes > 0 ? `, ${formatSize(bytes)}` : ''})`;
