/*
 * The common model of all export formats. Each format has a reader, which provides the people and rooms, and
 * then streams the lines. A line is one item of a conversation's history, with one text and at most one file.
 * In names, an export is called `Archive`, because `export` is a reserved word.
 *
 * The types come first. After them are the helpers that all readers share, which split a message into lines,
 * collect notes for the report, and read untrusted JSON.
 */

/** A file or folder that cannot be imported at all. The message is a sentence that says what to do. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code = 'ARCHIVE';
}

export interface ArchivePerson {
  /** The ID in the export. */
  readonly id: string;
  /** Their username in the source chat. */
  readonly name: string;
  /** Empty if there is none. */
  readonly displayName: string;
  /** The email address; empty if there is none. */
  readonly mail: string;
  /**
   * `here` is an active, regular member, who gets an account. A `guest` or `external` person gets one only if
   * the operator names them. A person who has `left` is deactivated.
   */
  readonly category: 'here' | 'guest' | 'external' | 'left' | 'bot';
}

/** A Mattermost team, or a workspace of Slack's Enterprise Grid. */
export interface ArchiveTeam {
  readonly name: string;
  /** The people who can join its public channels. Null: everybody can. */
  readonly members: ReadonlySet<string> | null;
}

export interface ArchiveRoom {
  readonly id: string;
  /**
   * `open` is a public channel, and `invited` a private one. `direct` has one or two people. `group` is an
   * unnamed conversation of several people.
   */
  readonly kind: 'open' | 'invited' | 'direct' | 'group';
  /** Without `#`. Empty for `direct` and `group`. */
  readonly name: string;
  /** The display name, if it has one besides its name. */
  readonly title?: string;
  readonly topic: string;
  readonly team?: ArchiveTeam;
  /** The members' IDs, with the owner first. */
  readonly members: readonly string[];
  /** The people who may own it, best first: its creator or admins, then those of its workspace. */
  readonly owners?: readonly string[];
  /**
   * Members with extra rights. An operator manages the room. A speaker may post even where only operators
   * may.
   */
  readonly ranks: ReadonlyMap<string, 'operator' | 'speaker'>;
  /** Who may post. `nobody` means that the room is archived. */
  readonly writes: 'all' | 'operators' | 'nobody';
  /** Who may change the topic. */
  readonly topics: 'all' | 'operators';
  /** How much history new members can read: all of it, or only from the time of joining. */
  readonly shows: 'all' | 'joining';
}

/** The default settings of a room. */
export const ROOM_DEFAULTS = { ranks: new Map(), writes: 'all', topics: 'all', shows: 'all' } as const;

/** A file that was sent with a line. */
export interface ArchiveFile {
  /** The ID in the export. It stays the same in later exports. */
  readonly id: string;
  readonly name: string;
  /** The size, or 0 if it is unknown. */
  readonly bytes: number;
  /** Where the file is. `at` is a path inside the export (`archive`), or a URL (`web`). */
  readonly from: 'archive' | 'web';
  readonly at: string;
}

export interface ArchiveReaction {
  readonly emoji: string;
  /** The IDs of the people who reacted. */
  readonly by: readonly string[];
}

export interface ArchiveLine {
  readonly atMs: number;
  /** The author's ID; empty if the export does not list the author. */
  readonly by: string;
  /** The author's name, which is shown if the author gets no account. */
  readonly from: string;
  /** `edited` is a message that was edited, and `notice` one that bots must not reply to. */
  readonly kind: 'text' | 'edited' | 'notice';
  readonly text: string;
  readonly reactions: readonly ArchiveReaction[];
  readonly file: ArchiveFile | null;
  readonly isPinned: boolean;
  /** Set for a reply that stays in its thread. */
  readonly isComment?: true;
  /**
   * For a reply whose thread's first message is not in this export, the time of that message. An earlier
   * import may have had it.
   */
  readonly missingRootMs?: number;
}

/** Stands for no line where the number of a line is expected. Lines are numbered from 0. */
export const NO_LINE = -1;

/** Receives the lines of an export, in any order. */
export interface LineSink {
  /**
   * Adds a line, and numbers it.
   * @param room the room's index in `Archive.rooms`.
   * @param replyTo the number of the line that this one replies to, or `NO_LINE`.
   * @returns the number of the new line.
   */
  add(room: number, line: ArchiveLine, replyTo: number): number;
}

/** Maps the export's IDs of people and rooms to their names in the cluster, for rewriting mentions. */
export interface NameLookup {
  person(id: string): string | undefined;
  room(id: string): string | undefined;
}

/** An opened export, in a form that does not depend on its format. */
export interface Archive {
  readonly format: 'Slack' | 'Mattermost' | 'Conclave';
  /**
   * Identifies the workspace, such as `slack T0001`. It stays the same in later exports, and links them to
   * earlier imports.
   */
  readonly origin: string;
  /** Whether an earlier import of the same workspace can have used this origin. */
  couldHaveOrigin(origin: string): boolean;
  /** Replacement IDs for people whose own ID belonged to another person in an earlier import. */
  readonly replacementIds?: ReadonlyMap<string, string>;
  readonly people: readonly ArchivePerson[];
  /** The names of people who appear only in messages, by ID. They get no account. */
  readonly unlistedNames?: ReadonlyMap<string, string>;
  readonly rooms: readonly ArchiveRoom[];
  /** The malformed and unsupported content found so far. */
  readonly notes: ArchiveNotes;
  /** Reads all lines, a day or a file at a time. */
  readLines(sink: LineSink, names: NameLookup): Promise<void>;
  /** Opens an attachment that is stored inside the export. */
  openFile(file: ArchiveFile): Promise<NodeJS.ReadableStream>;
  close(): Promise<void>;
}

/** A message of an export. It becomes one line for each of its texts and files. */
interface ArchiveMessage extends Omit<ArchiveLine, 'text' | 'file'> {
  readonly texts: readonly string[];
  readonly files: readonly ArchiveFile[];
  /** The kind of the lines with files. */
  readonly fileKind: ArchiveLine['kind'];
}

/** The longest text that shares a line with a file. It leaves space for the file's address. */
const MAX_CAPTION_BYTES = 6_500;

/**
 * The lines of a message. Its reactions and its pin belong to the first one, and a single file carries the
 * text that came with it.
 */
export function linesOfMessage({
  texts,
  files,
  fileKind,
  ...message
}: ArchiveMessage): readonly ArchiveLine[] {
  const hasCaption =
    files.length === 1 && texts.length === 1 && Buffer.byteLength(texts[0] ?? '') <= MAX_CAPTION_BYTES;
  const caption = hasCaption ? (texts[0] ?? '') : '';

  const lines: readonly ArchiveLine[] = [
    ...(hasCaption ? [] : texts).map((text) => ({ ...message, text, file: null })),
    ...files.map((file) => ({ ...message, kind: fileKind, text: caption, file })),
  ];
  return lines.map((line, at) => (at === 0 ? line : { ...line, reactions: [], isPinned: false }));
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

/** How many malformed records are listed individually. */
const MAX_SAMPLES = 10;

/**
 * Collects the malformed and unsupported content of an export for the report. Such content never stops an
 * import.
 */
export class ArchiveNotes {
  readonly #malformed: string[] = [];
  #malformedCount = 0;
  readonly #unsupported = new Map<string, number>();

  /**
   * Records a malformed record.
   * @param where the file and the position in it.
   * @param what the rest of the sentence, such as `has no time`.
   */
  addMalformed(where: string, what: string): void {
    this.#malformedCount += 1;
    if (this.#malformed.length < MAX_SAMPLES) this.#malformed.push(`${where} ${what}`);
  }

  /** Counts something that cannot be imported. @param what a plural noun, such as `canvases`. */
  addUnsupported(what: string, count = 1): void {
    if (count > 0) this.#unsupported.set(what, (this.#unsupported.get(what) ?? 0) + count);
  }

  get malformedCount(): number {
    return this.#malformedCount;
  }

  /** The descriptions of the first malformed records. */
  get malformedSamples(): readonly string[] {
    return this.#malformed;
  }

  /** The count of each kind of content that cannot be imported. */
  get unsupported(): ReadonlyMap<string, number> {
    return this.#unsupported;
  }
}

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** Names are truncated, because they are repeated in each of their owner's lines and in every mention. */
const MAX_NAME_LENGTH = 100;
export const truncatedName = (value: unknown): string => textOf(value).slice(0, MAX_NAME_LENGTH);

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The strings in a list. Other values are dropped. */
export const textsOf = (value: unknown): readonly string[] =>
  listOf(value).filter((it): it is string => typeof it === 'string');

/** The limit for a message's text. A longer one would be split into dozens of lines. */
export const MAX_CHARACTERS = 100_000;

/** The maximum text of a line, in bytes. It leaves space for the other fields. */
const MAX_TEXT_BYTES = 8_000;

const FENCE = '```';

/**
 * Removes control characters, and splits a text that is too long for one line. It cuts at a line or word
 * boundary in the last quarter of a part, if there is one. A code block that is cut is closed, and reopened
 * in the next part.
 */
export function* splitText(text: string): Generator<string> {
  let rest = text.replaceAll(CONTROL_CHARACTERS, '');
  let maxLength = charactersInLine(rest);
  while (maxLength < rest.length) {
    const boundaries = [rest.lastIndexOf('\n', maxLength), rest.lastIndexOf(' ', maxLength)];
    const end = boundaries.find((boundary) => boundary > (maxLength * 3) / 4) ?? maxLength;
    const part = rest.slice(0, end);
    // The space or line break at the cut is dropped.
    rest = rest.slice(/[ \n]/.test(rest.charAt(end)) ? end + 1 : end);

    // An odd number of fences, which gives an even number of pieces, leaves a code block open.
    const isInCode = part.split(FENCE).length % 2 === 0 && rest.includes(FENCE);
    yield isInCode ? `${part}\n${FENCE}` : part;
    if (isInCode) rest = `${FENCE}\n${rest}`;
    maxLength = charactersInLine(rest);
  }
  yield rest;
}

/**
 * Matches a control character other than a line break or a tab, which some programs leave in their messages.
 * If the rest of a terminal color code follows it, such as `[31m` after ESC, that is matched too.
 */
const CONTROL_CHARACTERS = /(?![\n\t])\p{Cc}(?:(?<!\r)\[[\d;]{0,30}m)?/gu;

const encoder = new TextEncoder();
const lineBuffer = new Uint8Array(MAX_TEXT_BYTES);

/**
 * The length of the longest prefix that fits into a line without splitting a character. `encodeInto` stops
 * when the buffer is full, and reports how much of the text it has read.
 */
const charactersInLine = (text: string): number => encoder.encodeInto(text, lineBuffer).read;
