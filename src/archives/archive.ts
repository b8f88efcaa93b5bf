/*
 * What archives of other chats have in common. Each format has a reader, which gives people and rooms, and then line after line.
 */

/** A file or folder that cannot be imported at all. The message is a sentence that says what to do. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code = 'ARCHIVE';
}

export interface ArchivePerson {
  /** As the archive refers to them. */
  readonly id: string;
  /** What they log in as there. */
  readonly name: string;
  /** Empty: none. */
  readonly displayName: string;
  /** Empty: none. */
  readonly mail: string;
  /** People who are `here` get an account. A `guest` or `external` person gets one only if the operator names them. */
  readonly standing: 'here' | 'guest' | 'external' | 'left' | 'bot';
}

/** A Mattermost team, or a workspace of Slack's Enterprise Grid. */
export interface ArchiveTeam {
  readonly name: string;
  /** The people who can join its public channels. Null: everybody can. */
  readonly members: ReadonlySet<string> | null;
}

export interface ArchiveRoom {
  readonly id: string;
  /** `direct`: of one person or two. `group`: a conversation of several people that has no name of its own. */
  readonly kind: 'open' | 'invited' | 'direct' | 'group';
  /** Without `#`; empty for the last two kinds. */
  readonly name: string;
  /** The display name, if it has one besides its name. */
  readonly title?: string;
  readonly topic: string;
  readonly team?: ArchiveTeam;
  /** People, by their IDs: the owner first. */
  readonly members: readonly string[];
  /** The people who may own it, best first: its creator or admins, then those of its workspace. */
  readonly owners?: readonly string[];
  /** Members who may do more than others. */
  readonly ranks: ReadonlyMap<string, 'operator' | 'speaker'>;
  /** `nobody`: it is archived. */
  readonly writes: 'all' | 'operators' | 'nobody';
  readonly topics: 'all' | 'operators';
  /** What those read who join later. */
  readonly shows: 'all' | 'joining';
}

/** What is usual for a room. */
export const USUAL = { ranks: new Map(), writes: 'all', topics: 'all', shows: 'all' } as const;

/** A file that was sent with a line. */
export interface ArchiveFile {
  /** As the archive refers to it: the same file has the same one in a later export. */
  readonly id: string;
  readonly name: string;
  /** 0: unknown. */
  readonly bytes: number;
  /** Where it is: in the archive, by its path, or on a server. */
  readonly from: 'archive' | 'web';
  readonly at: string;
}

export interface ArchiveReaction {
  readonly emoji: string;
  /** People, by their IDs. */
  readonly by: readonly string[];
}

export interface ArchiveLine {
  readonly atMs: number;
  /** A person, by their ID; empty: nobody whom the archive lists. */
  readonly by: string;
  /** The name to show if they get no account. */
  readonly from: string;
  readonly kind: 'text' | 'edited' | 'notice';
  readonly text: string;
  readonly reactions: readonly ArchiveReaction[];
  readonly file: ArchiveFile | null;
  readonly isPinned: boolean;
}

/** Takes the lines of an archive, in any order. */
export interface LineTaker {
  /**
   * @param room its place among the rooms.
   * @param answers the number of the line that this one answers; -1: none.
   * @returns the number of the line.
   */
  add(room: number, line: ArchiveLine, answers: number): number;
}

/** How people and rooms are called here, by the IDs of the archive: texts mention them. */
export interface Names {
  person(id: string): string | undefined;
  room(id: string): string | undefined;
}

export interface Archive {
  readonly format: 'Slack' | 'Mattermost' | 'Conclave';
  /** Tells one workspace from another. A later export of the same one has the same. */
  readonly origin: string;
  /** Whether an earlier import of the same workspace can have used this origin. */
  couldHaveOrigin(origin: string): boolean;
  /** The IDs under which people are stored whose own ID belonged to somebody else in an earlier import. */
  readonly storedIds?: ReadonlyMap<string, string>;
  readonly people: readonly ArchivePerson[];
  readonly rooms: readonly ArchiveRoom[];
  /** What is odd or does not come, as far as it was read. */
  readonly notes: ArchiveNotes;
  /** Reads all lines, a day or a file at a time. */
  readLines(into: LineTaker, names: Names): Promise<void>;
  /** Opens a file that is in the archive. */
  openFile(file: ArchiveFile): Promise<NodeJS.ReadableStream>;
  close(): Promise<void>;
}

/** A message as an archive has it: here it becomes a line for each of its texts and files. */
interface ArchiveMessage extends Omit<ArchiveLine, 'text' | 'file'> {
  readonly texts: readonly string[];
  readonly files: readonly ArchiveFile[];
  /** The kind of the lines with files. */
  readonly fileKind: ArchiveLine['kind'];
}

/** Leaves space in the line for the address of the file. */
const MAX_CAPTION_BYTES = 6_500;

/** The lines of a message. Its reactions and its pin belong to the first one, and a single file carries the text that came with it. */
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

/** Adds the lines of a message, the first as the answer to another line. @returns the number of the first; -1: there are none. */
export function addMessage(
  into: LineTaker,
  room: number,
  lines: readonly ArchiveLine[],
  answers: number,
): number {
  const [first, ...others] = lines;
  if (first === undefined) return -1;
  const number = into.add(room, first, answers);
  for (const line of others) into.add(room, line, -1);
  return number;
}

/** Odd records are named up to this one. */
const MAX_NAMED = 10;

/** What there is in an archive that does not come, or was not understood. Never ends an import. */
export class ArchiveNotes {
  readonly #odd: string[] = [];
  #oddCount = 0;
  readonly #lost = new Map<string, number>();

  /** Something that should be otherwise. @param where a file, and the place in it. @param what ends the sentence: `has no time`. */
  odd(where: string, what: string): void {
    this.#oddCount += 1;
    if (this.#odd.length < MAX_NAMED) this.#odd.push(`${where} ${what}`);
  }

  /** Counts something that cannot be imported. @param what in the plural: `canvases`. */
  lose(what: string, count = 1): void {
    if (count > 0) this.#lost.set(what, (this.#lost.get(what) ?? 0) + count);
  }

  get oddCount(): number {
    return this.#oddCount;
  }

  /** The first ones. */
  get oddities(): readonly string[] {
    return this.#odd;
  }

  /** What is lost, and how many of each. */
  get lost(): ReadonlyMap<string, number> {
    return this.#lost;
  }
}

/** An object of JSON. */
export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};

export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** More of a name nobody reads. It stands in each line of its owner, and wherever somebody mentions them. */
const MAX_NAME_LENGTH = 100;
export const nameOf = (value: unknown): string => textOf(value).slice(0, MAX_NAME_LENGTH);

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Texts of a list, and nothing else that is in it. */
export const textsOf = (value: unknown): readonly string[] =>
  listOf(value).filter((it): it is string => typeof it === 'string');

/** Of a message's text, more would fill dozens of lines. */
export const MAX_CHARACTERS = 100_000;

const CODE = /```[^]*?```|`[^`\n]+`/g;

/** Rewrites a text: what stands in code otherwise than all else. */
export function rewritten(
  text: string,
  plain: (part: string) => string,
  inCode: (code: string) => string = (code) => code,
): string {
  let written = '';
  let from = 0;
  for (const { 0: code, index } of text.matchAll(CODE)) {
    written += plain(text.slice(from, index)) + inCode(code);
    from = index + code.length;
  }
  return written + plain(text.slice(from));
}

/** What a line can hold here, in bytes. A few are left for what surrounds it. */
const MAX_TEXT_BYTES = 8_000;

const FENCE = '```';

/** Splits a text that is too long for one line, at a line or word boundary in the last quarter if there is one. A code block continues in the next part. */
export function* partsOf(text: string): Generator<string> {
  let rest = text.replaceAll(UNSEEN, '');
  let most = charactersInLine(rest);
  while (most < rest.length) {
    const gaps = [rest.lastIndexOf('\n', most), rest.lastIndexOf(' ', most)];
    const end = gaps.find((gap) => gap > (most * 3) / 4) ?? most;
    const part = rest.slice(0, end);
    rest = rest.slice(/[ \n]/.test(rest.charAt(end)) ? end + 1 : end);
    const isInCode = part.split(FENCE).length % 2 === 0 && rest.includes(FENCE);
    yield isInCode ? `${part}\n${FENCE}` : part;
    if (isInCode) rest = `${FENCE}\n${rest}`;
    most = charactersInLine(rest);
  }
  yield rest;
}

/** Signs for machines that some programs leave in their messages. */
const UNSEEN = /(?![\n\t])\p{Cc}/gu;

const encoder = new TextEncoder();
const room = new Uint8Array(MAX_TEXT_BYTES);

/** How much of the text fits, whole characters only. */
const charactersInLine = (text: string): number => encoder.encodeInto(text, room).read;
