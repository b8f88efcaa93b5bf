/*
 * Turns a message of an export into lines of history. A line has one text and at most one file, so a long
 * message, or one with several files, becomes several.
 *
 * Releases convert markup differently, so an earlier one may have split the same message into more or fewer
 * lines. A repeated import must still recognize it. For that, `isOptional` marks a line that may have been
 * left out then, and `mayHaveMoreParts` a message that may have had more.
 */

import { withoutControlCharacters } from '../chat/text/control-characters.ts';
import { MAX_PART_BYTES, splitText } from '../chat/text/split-text.ts';
import { NO_LINE, type ArchiveFile, type ArchiveLine, type LineSink } from './archive.ts';

/** A message of an export, with its converted text. */
interface ArchiveMessage extends Pick<
  ArchiveLine,
  'atMs' | 'by' | 'from' | 'kind' | 'text' | 'reactions' | 'isPinned' | 'isComment'
> {
  readonly files: readonly ArchiveFile[];
  /** The kind of the lines with files. */
  readonly fileKind: ArchiveLine['kind'];
  /** Sentences that follow the text, one for each file that the export mentions but cannot provide. */
  readonly lostFiles?: readonly string[];
  /** Whether it has cards or layout blocks, of whose text an earlier release may have kept very little. */
  readonly hasLayout?: boolean;
}

/** The longest text that shares a line with a file. It leaves space for the file's address. */
const MAX_CAPTION_BYTES = 6_500;
/** A last part above this size may not have been the last one in another release. */
const NEARLY_FULL_BYTES = 6_000;

/**
 * The lines of a message; none if it is empty. Its reactions and its pin belong to the first one, and a
 * single file carries the text that came with it.
 */
export function linesOfMessage(message: ArchiveMessage): readonly ArchiveLine[] {
  const { atMs, by, from, kind, reactions, isPinned, isComment, files, lostFiles = [] } = message;
  const isOneLine =
    files.length + lostFiles.length === 0 && Buffer.byteLength(message.text) <= NEARLY_FULL_BYTES;
  if (!isOneLine) return linesOfParts(message);

  // Nearly all messages are a short text, of which every release makes one line.
  const text = withoutControlCharacters(message.text);
  if (text.trim() === '') return [];
  const line = { atMs, by, from, kind, text, reactions, file: null, isPinned };
  return [isComment === true ? { ...line, isComment } : line];
}

function linesOfParts({
  text,
  files,
  fileKind,
  lostFiles = [],
  hasLayout = false,
  ...message
}: ArchiveMessage): readonly ArchiveLine[] {
  const wholeText = [text, ...lostFiles].filter((it) => it !== '').join('\n');
  const parts = splitText(withoutControlCharacters(wholeText)).filter((part) => part.trim() !== '');

  const [firstPart = ''] = parts;
  const hasCaption = parts.length === 1 && isCaption(Buffer.byteLength(firstPart), files.length);
  const lines: readonly ArchiveLine[] = [
    ...(hasCaption ? [] : parts).map((part) => ({ ...message, text: part, file: null })),
    ...files.map((file) => ({ ...message, kind: fileKind, text: hasCaption ? firstPart : '', file })),
  ];

  const likelyLines = fewestLines(text, files.length);
  const minLines = hasLayout && text !== '' ? Math.max(1, files.length) : likelyLines;
  const mayHaveMoreParts = Buffer.byteLength(parts.at(-1) ?? '') > NEARLY_FULL_BYTES;
  return lines.map((line, at) => ({
    ...line,
    ...(at === 0 && mayHaveMoreParts && { mayHaveMoreParts }),
    ...(at > 0 && { isContinued: true, reactions: [], isPinned: false }),
    ...(at >= minLines && { isOptional: true }),
    ...(at >= minLines && at < likelyLines && { isLikely: true }),
  }));
}

const isCaption = (textBytes: number, files: number): boolean =>
  files === 1 && textBytes <= MAX_CAPTION_BYTES;

/** Matches what one converter may write and another leave out: URLs, markup, and invisible characters. */
const DEPENDS_ON_CONVERTER = /https?:\/\/[^\s)]*|[*_~`<>[\]()\\]|\p{Default_Ignorable_Code_Point}/gu;
/** The share of the remaining text that every release keeps. The rest allows for mentions and list marks. */
const KEPT_SHARE = 0.97;

/**
 * The fewest lines that any release makes of a message. A repeated import needs it to tell a complete message
 * from one whose import was interrupted (`stored-lines.ts`).
 */
function fewestLines(text: string, files: number): number {
  if (text.trim() === '') return files;

  const keptText = withoutControlCharacters(text).replaceAll(DEPENDS_ON_CONVERTER, '');
  const keptBytes = KEPT_SHARE * Buffer.byteLength(keptText);
  if (isCaption(keptBytes, files)) return 1;
  return Math.max(1, Math.ceil(keptBytes / MAX_PART_BYTES)) + files;
}

/**
 * Adds a message's lines, as replies to line `replyTo` unless that is `NO_LINE`.
 * @returns the number of the first; `NO_LINE` if there are no lines.
 */
export function addMessage(
  sink: LineSink,
  room: number,
  lines: readonly ArchiveLine[],
  replyTo: number,
): number {
  const [first, ...others] = lines;
  if (first === undefined) return NO_LINE;

  const number = sink.add(room, first, replyTo);
  for (const line of others) sink.add(room, line, replyTo);
  return number;
}
