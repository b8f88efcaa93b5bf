import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GIB, MIB } from '../base/units.ts';
import {
  ArchiveError,
  NO_LINE,
  type Archive,
  type ArchiveFile,
  type ArchiveLine,
  type LineSink,
  type NameLookup,
} from './archive.ts';
import { OTHER_CHATS_ADVICE, openFiles, slackdumpFormatError } from './archive-files.ts';
import { mattermostFile, openMattermost } from './mattermost-export.ts';
import { openSlack, slackFolder } from './slack-export.ts';
import { copyIntoLarger } from '../base/memory.ts';
import { visibleText } from '../chat/text/visible-text.ts';

/*
 * The first phase of an import, in three parts. `openArchive` detects the format of an export (`Archive`) and
 * opens it. `LineStore` sorts its lines (messages) by time. `survey` reads all lines into such a store, and
 * collects statistics for the report.
 */

/**
 * Opens an export of another chat or of `conclave export`. It can be a zip, a folder or a single file.
 * @param maxBytes the maximum number of bytes read into memory at once.
 * @throws {ArchiveError} if it is none of these.
 */
export async function openArchive(path: string, maxBytes: number): Promise<Archive> {
  const files = await openFiles(path);
  try {
    const names = [...files.names];
    const hasMessageFiles = names.some((name) => /\d{4}-\d\d-\d\d\.json$|\.jsonl$/.test(name));
    if (!hasMessageFiles && names.some((name) => SLACKDUMP.test(name))) throw slackdumpFormatError(path);

    const folder = slackFolder(files);
    const file = mattermostFile(files);
    // The shallower match wins. Deeper files are attachments, which may be named like a file of the other
    // format.
    if (folder !== null && (file === null || pathDepth(folder) <= pathDepth(file)))
      return await openSlack(files, folder, maxBytes);
    if (file !== null) return await openMattermost(files, file, maxBytes);

    // Neither format was found. The export may have been packed twice.
    const [nestedArchive] = names.filter((name) => /\.(?:zip|tar|t?gz)$/i.test(name));
    throw new ArchiveError(
      nestedArchive === undefined
        ? `${path} is not a Slack or Mattermost export: it has neither channels.json nor a file that ends with .jsonl. ${OTHER_CHATS_ADVICE}`
        : `${path} contains another archive. Unpack ${path}, and import ${visibleText(nestedArchive)}.`,
    );
  } catch (error) {
    files.close();
    throw error;
  }
}

/** slackdump's database, or a conversation in its `dump` or `chunk` format, such as `C012ABC.json.gz`. */
const SLACKDUMP = /(?:^|\/)(?:slackdump\.sqlite|[CDG][A-Z0-9]{6,}(?:-[\d.]+)?\.json(?:\.gz)?)$/;

const pathDepth = (name: string): number => name.split('/').length;

/** Texts are written in chunks of this size. */
const WRITE_BYTES = MIB;
/** The size of the read buffer. Consecutive lines are often adjacent in the file. */
const READ_BYTES = 16_384;
const INITIAL_CAPACITY = 16_384;
/**
 * The target average size of a `LineRange`. Small ranges are wasteful, because each costs at least one
 * command in the cluster's log.
 */
const TARGET_RANGE_LINES = 250;
/** A safety limit, far above the text that any cluster can hold. */
const MAX_BYTES = 64 * GIB;

/** A line after sorting. Its time may have been raised by a few milliseconds, to be unique in its room. */
export interface SortedLine extends ArchiveLine {
  /** The time of the line that this one replies to; 0 for none. Times are unique within a room. */
  readonly replyToMs: number;
}

/** The times and the size of a message after sorting. */
export interface SortedMessage {
  /** Its time in the export. */
  readonly writtenMs: number;
  /** The time of its first line, which may have been raised. Each further line is a millisecond later. */
  readonly atMs: number;
  /** The `atMs` of the message that it replies to; 0 for none. */
  readonly replyToMs: number;
  readonly lines: number;
  /** The fewest lines that an earlier release may have made of it. 0 if it may have been dropped. */
  readonly minLines: number;
  /** Like `minLines`, if that release kept all the text of the message's cards and blocks. */
  readonly likelyLines: number;
  /** Whether an earlier release may have made more lines of it. */
  readonly mayHaveMoreParts: boolean;
}

/** The bits that store how a line belongs to its message. */
const CONTINUED = 1;
const OPTIONAL = 2;
const MORE_PARTS = 4;
const LIKELY = 8;

const flagsOf = ({ isContinued, isOptional, isLikely, mayHaveMoreParts }: ArchiveLine): number =>
  (isContinued === true ? CONTINUED : 0) |
  (isOptional === true ? OPTIONAL : 0) |
  (isLikely === true ? LIKELY : 0) |
  (mayHaveMoreParts === true ? MORE_PARTS : 0);

/**
 * The lines of one room in one period, as a range of positions in the sorted order. A period is one or more
 * months, and the import sends all rooms of a period before the next.
 */
export interface LineRange {
  readonly room: number;
  readonly start: number;
  readonly end: number;
}

/** A line in the temporary file. It is a JSON list, which is shorter than an object. */
type StoredLine = readonly [
  by: string,
  from: string,
  kind: ArchiveLine['kind'],
  text: string,
  reactions: ArchiveLine['reactions'],
  file: ArchiveLine['file'],
  isPinned: 0 | 1,
  isComment: 0 | 1,
  /** 0 if the line has none. */
  missingRootMs: number,
];

/**
 * Sorts the lines of an export by time. Their texts are kept in a temporary file, so a million lines take
 * about 40 MB of memory. The file is unlinked at once, so nothing is left behind however the program ends.
 */
export class LineStore implements LineSink {
  readonly #folder: string;
  readonly #file: number;
  /** The size of the file so far. The lines in `#unwritten` will follow it. */
  #writtenBytes = 0;
  readonly #unwritten: Uint8Array[] = [];
  #unwrittenBytes = 0;

  // The arrays below are indexed by line number, which is the order of `add`. `#starts` and `#sizes` locate a
  // line in the temporary file.
  #count = 0;
  #rooms = new Uint32Array(INITIAL_CAPACITY);
  #times = new Float64Array(INITIAL_CAPACITY);
  /** For each line, the number of the line that it replies to, plus one, so that `NO_LINE` is stored as 0. */
  #parents = new Uint32Array(INITIAL_CAPACITY);
  #starts = new Float64Array(INITIAL_CAPACITY);
  #sizes = new Uint32Array(INITIAL_CAPACITY);
  #flags = new Uint8Array(INITIAL_CAPACITY);
  /** By how many milliseconds sorting has raised each line's time. */
  #raisedMs = new Uint32Array(0);

  /** The length of a period in months. It is longer if there are few messages. */
  #monthsPerPeriod = 1;
  /** Line numbers, sorted by period, then by room, then by time. */
  #sorted = new Uint32Array(0);

  /** Caches the `#readBytes` bytes of the file from the offset `#readFrom`. */
  readonly #readBuffer = Buffer.alloc(READ_BYTES);
  #readFrom = 0;
  #readBytes = 0;

  readonly #targetRangeLines: number;

  /** @param targetRangeLines the target for the average number of lines in a `LineRange`. */
  constructor(targetRangeLines = TARGET_RANGE_LINES) {
    this.#targetRangeLines = targetRangeLines;
    this.#folder = mkdtempSync(join(tmpdir(), 'conclave-import-'));
    this.#file = openSync(join(this.#folder, 'lines'), 'wx+', 0o600);
    this.#removeFolder();
  }

  /** Unlinks the temporary file. On systems that cannot remove an open file, it stays until `close`. */
  #removeFolder(): void {
    try {
      rmSync(this.#folder, { recursive: true, force: true });
    } catch {
      // `close` tries again.
    }
  }

  get size(): number {
    return this.#count;
  }

  add(room: number, line: ArchiveLine, replyTo: number): number {
    const number = this.#count;
    if (number === this.#rooms.length) this.#grow();

    const { atMs, by, from, kind, text, reactions, file, isPinned, isComment, missingRootMs = 0 } = line;
    const stored: StoredLine = [
      by,
      from,
      kind,
      text,
      reactions,
      file,
      isPinned ? 1 : 0,
      isComment === true ? 1 : 0,
      missingRootMs,
    ];
    const bytes = Buffer.from(JSON.stringify(stored));

    this.#rooms[number] = room;
    this.#times[number] = atMs;
    this.#parents[number] = replyTo + 1;
    this.#starts[number] = this.#writtenBytes + this.#unwrittenBytes;
    this.#sizes[number] = bytes.length;
    this.#flags[number] = flagsOf(line);

    this.#unwritten.push(bytes);
    this.#unwrittenBytes += bytes.length;
    if (this.#unwrittenBytes > WRITE_BYTES) this.#flush();

    this.#count += 1;
    return number;
  }

  /**
   * Sorts the lines. No line may be added afterwards. A first sort, by room and time, serves to make times
   * unique and to choose the length of a period. The final sort is by period, room and time.
   */
  finish(): void {
    this.#flush();
    const count = this.#count;
    const rooms = this.#rooms;
    const times = this.#times;

    const byRoomAndTime = Uint32Array.from({ length: count }, (_, number) => number).sort(
      (a, b) => (rooms[a] ?? 0) - (rooms[b] ?? 0) || (times[a] ?? 0) - (times[b] ?? 0) || a - b,
    );
    this.#makeTimesUnique(byRoomAndTime);

    // Lengthen the period until the average range reaches the target size. If 10,000 lines make 200 ranges of
    // one month, each has 50 lines, and a target of 250 lines needs periods of five months.
    const rangeCount = this.#countMonthlyRanges(byRoomAndTime);
    this.#monthsPerPeriod = Math.max(
      1,
      Math.ceil((this.#targetRangeLines * rangeCount) / Math.max(1, count)),
    );

    const periods = new Uint32Array(count);
    for (const number of byRoomAndTime) periods[number] = this.#periodOf(times[number] ?? 0);
    this.#sorted = byRoomAndTime.sort(
      (a, b) =>
        (periods[a] ?? 0) - (periods[b] ?? 0) ||
        (rooms[a] ?? 0) - (rooms[b] ?? 0) ||
        (times[a] ?? 0) - (times[b] ?? 0),
    );
  }

  /** Makes times strictly increasing within each room. Lines of the same millisecond get consecutive ones. */
  #makeTimesUnique(byRoomAndTime: Uint32Array): void {
    this.#raisedMs = new Uint32Array(this.#count);
    let room: number | undefined;
    let previousMs = 0;
    for (const number of byRoomAndTime) {
      if (this.#rooms[number] !== room) previousMs = 0;
      room = this.#rooms[number];
      const writtenMs = this.#times[number] ?? 0;
      previousMs = Math.max(previousMs + 1, writtenMs);
      this.#raisedMs[number] = previousMs - writtenMs;
      this.#times[number] = previousMs;
    }
  }

  /** The number of ranges that there would be with periods of one month. */
  #countMonthlyRanges(byRoomAndTime: Uint32Array): number {
    let count = 0;
    let room: number | undefined;
    let month: number | undefined;
    for (const number of byRoomAndTime) {
      const lineMonth = monthOf(this.#times[number] ?? 0);
      if (this.#rooms[number] !== room || lineMonth !== month) count += 1;
      room = this.#rooms[number];
      month = lineMonth;
    }
    return count;
  }

  #periodOf(ms: number): number {
    return Math.floor(monthOf(ms) / this.#monthsPerPeriod);
  }

  /** Yields the lines of each room, period by period. */
  *ranges(): Generator<LineRange> {
    let start = 0;
    for (let at = 1; at <= this.#count; at += 1) {
      const room = this.#roomAt(start);
      const isSameRange =
        at < this.#count &&
        this.#roomAt(at) === room &&
        this.#periodOf(this.timeAt(at)) === this.#periodOf(this.timeAt(start));
      if (isSameRange) continue;
      yield { room, start, end: at };
      start = at;
    }
  }

  /** The time of the line at this position in the sorted order. Times are unique within a room. */
  timeAt(position: number): number {
    return this.#times[this.#sorted[position] ?? 0] ?? 0;
  }

  /** Whether the line at this position has a later time than in the export, because that one was taken. */
  isRaisedAt(position: number): boolean {
    return position < this.#count && this.#raisedMs[this.#sorted[position] ?? 0] !== 0;
  }

  /** The ranges of each room that has lines, by room index. */
  rangesByRoom(): ReadonlyMap<number, readonly LineRange[]> {
    return Map.groupBy(this.ranges(), ({ room }) => room);
  }

  /** The messages in all ranges of one room, in order. No text is read. */
  messagesIn(ranges: readonly LineRange[]): readonly SortedMessage[] {
    const messages: { -readonly [Field in keyof SortedMessage]: SortedMessage[Field] }[] = [];
    for (const { start, end } of ranges)
      for (const number of this.#sorted.subarray(start, end)) {
        const flags = this.#flags[number] ?? 0;
        const minLines = (flags & OPTIONAL) === 0 ? 1 : 0;
        const likelyLines = (flags & LIKELY) === 0 ? minLines : 1;

        const previous = messages.at(-1);
        if ((flags & CONTINUED) !== 0 && previous !== undefined) {
          previous.lines += 1;
          previous.minLines += minLines;
          previous.likelyLines += likelyLines;
          continue;
        }

        const atMs = this.#times[number] ?? 0;
        const writtenMs = atMs - (this.#raisedMs[number] ?? 0);
        const replyToMs = this.#replyToMsOf(number);
        const mayHaveMoreParts = (flags & MORE_PARTS) !== 0;
        messages.push({ writtenMs, atMs, replyToMs, lines: 1, minLines, likelyLines, mayHaveMoreParts });
      }
    return messages;
  }

  #replyToMsOf(number: number): number {
    const parent = (this.#parents[number] ?? 0) - 1;
    const parentMs = parent === NO_LINE ? 0 : (this.#times[parent] ?? 0);
    // With skewed clocks, a reply can be older than its parent. It then counts as an ordinary message.
    return parentMs < (this.#times[number] ?? 0) ? parentMs : 0;
  }

  #roomAt(position: number): number {
    return this.#rooms[this.#sorted[position] ?? 0] ?? 0;
  }

  /** The line at this position in the sorted order. */
  lineAt(position: number): SortedLine {
    const number = this.#sorted[position] ?? 0;
    const json = this.#bytesAt(this.#starts[number] ?? 0, this.#sizes[number] ?? 0).toString();
    const [by, from, kind, text, reactions, file, isPinned, isComment, missingRootMs] = JSON.parse(
      json,
    ) as StoredLine;

    return {
      atMs: this.timeAt(position),
      by,
      from,
      kind,
      text,
      reactions,
      file,
      isPinned: isPinned === 1,
      ...(isComment === 1 && { isComment: true }),
      ...(missingRootMs > 0 && { missingRootMs }),
      replyToMs: this.#replyToMsOf(number),
    };
  }

  close(): void {
    closeSync(this.#file);
    this.#removeFolder();
  }

  /** Reads from the temporary file, through `#readBuffer` if the bytes fit into that. */
  #bytesAt(start: number, size: number): Buffer {
    if (size > READ_BYTES) {
      const whole = Buffer.alloc(size);
      readSync(this.#file, whole, 0, size, start);
      return whole;
    }

    if (start < this.#readFrom || start + size > this.#readFrom + this.#readBytes) {
      this.#readFrom = start;
      this.#readBytes = readSync(this.#file, this.#readBuffer, 0, READ_BYTES, start);
    }
    return this.#readBuffer.subarray(start - this.#readFrom, start - this.#readFrom + size);
  }

  #flush(): void {
    const bytes = Buffer.concat(this.#unwritten, this.#unwrittenBytes);
    this.#unwritten.length = 0;
    this.#unwrittenBytes = 0;
    if (this.#writtenBytes > MAX_BYTES)
      throw new ArchiveError('the export has more than 64 GB of text, which no cluster can hold.');

    try {
      for (let done = 0; done < bytes.length;) done += writeSync(this.#file, bytes, done);
    } catch (error) {
      throw new ArchiveError(
        `cannot sort the messages in ${tmpdir()} (${(error as NodeJS.ErrnoException).code}). Free up space there, or set TMPDIR to another folder.`,
        { cause: error },
      );
    }
    this.#writtenBytes += bytes.length;
  }

  #grow(): void {
    const size = 2 * this.#rooms.length;
    this.#rooms = copyIntoLarger(this.#rooms, new Uint32Array(size));
    this.#times = copyIntoLarger(this.#times, new Float64Array(size));
    this.#parents = copyIntoLarger(this.#parents, new Uint32Array(size));
    this.#starts = copyIntoLarger(this.#starts, new Float64Array(size));
    this.#sizes = copyIntoLarger(this.#sizes, new Uint32Array(size));
    this.#flags = copyIntoLarger(this.#flags, new Uint8Array(size));
  }
}

/** The number of months since year 0. */
function monthOf(ms: number): number {
  const date = new Date(ms);
  return date.getUTCFullYear() * 12 + date.getUTCMonth();
}

/** The lines of an export, and statistics collected while reading it. */
export interface Survey {
  readonly lines: LineStore;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The number of lines, by room index. */
  readonly linesPerRoom: readonly number[];
  /** The size of all texts in UTF-8. */
  readonly textBytes: number;
  /** Whether a file is to be imported. The statistics leave the others out. */
  readonly wantsFile: FileFilter;
  readonly files: number;
  /** The number of files that the export should contain, but does not. */
  readonly absentFiles: number;
  /** A file that several messages share is stored for each, and counts each time. */
  readonly fileBytes: number;
  readonly largestFile: number;
  /** The largest total file size of any one sender, in bytes. */
  readonly largestSenderBytes: number;
  /** The number of replies. */
  readonly replies: number;
}

type FileFilter = (file: ArchiveFile) => boolean;

/** The interval between progress reports. */
const PROGRESS_INTERVAL_MS = 1_000;

/**
 * Reads all lines of an export.
 * @param onProgress called about once a second with the number of lines read.
 */
export async function survey(
  archive: Archive,
  names: NameLookup,
  onProgress: (lines: number) => void,
  wantsFile: FileFilter = () => true,
): Promise<Survey> {
  const collector = new SurveyCollector(archive.rooms.length, onProgress, wantsFile);
  try {
    await archive.readLines(collector, names);
    collector.lines.finish();
    return collector;
  } catch (error) {
    collector.lines.close();
    throw error;
  }
}

/** Passes lines on to a `LineStore`, and collects the statistics of a `Survey`. */
class SurveyCollector implements LineSink, Survey {
  readonly lines = new LineStore();
  readonly #onProgress: (lines: number) => void;
  readonly wantsFile: FileFilter;
  #reportedMs = performance.now();
  readonly linesPerRoom: number[];
  readonly #files = new Set<string>();
  firstMs = Infinity;
  lastMs = 0;
  textBytes = 0;
  absentFiles = 0;
  fileBytes = 0;
  largestFile = 0;
  largestSenderBytes = 0;
  /** Total file size by sender, in bytes. */
  readonly #bytesBySender = new Map<string, number>();
  replies = 0;

  constructor(rooms: number, onProgress: (lines: number) => void, wantsFile: FileFilter) {
    this.#onProgress = onProgress;
    this.wantsFile = wantsFile;
    this.linesPerRoom = Array.from({ length: rooms }, () => 0);
  }

  get files(): number {
    return this.#files.size;
  }

  add(room: number, line: ArchiveLine, replyTo: number): number {
    const { atMs, by, text, file } = line;
    this.firstMs = Math.min(this.firstMs, atMs);
    this.lastMs = Math.max(this.lastMs, atMs);
    this.linesPerRoom[room] = (this.linesPerRoom[room] ?? 0) + 1;
    this.textBytes += Buffer.byteLength(text);
    if (replyTo !== NO_LINE) this.replies += 1;

    if (file !== null && this.wantsFile(file)) {
      if (file.at === '') this.absentFiles += 1;
      this.#files.add(file.id);
      this.fileBytes += file.bytes;
      this.largestFile = Math.max(this.largestFile, file.bytes);
      const senderBytes = (this.#bytesBySender.get(by) ?? 0) + file.bytes;
      this.#bytesBySender.set(by, senderBytes);
      if (by !== '') this.largestSenderBytes = Math.max(this.largestSenderBytes, senderBytes);
    }

    const nowMs = performance.now();
    if (nowMs - this.#reportedMs > PROGRESS_INTERVAL_MS) {
      this.#reportedMs = nowMs;
      this.#onProgress(this.lines.size);
    }

    return this.lines.add(room, line, replyTo);
  }
}
