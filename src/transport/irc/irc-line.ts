/*
 * The IRC wire format, in three parts: parsing and serializing single lines, reading lines from a byte stream
 * (`LineReader`), and converting chat texts to and from IRC texts that fit its length limit. CTCP is IRC's
 * convention of wrapping requests and `/me` actions in `\u{1}`.
 */

import { LineSplitter, type SplitLine } from '../../base/line-splitter.ts';
import { ME } from '../../chat/text/markup.ts';
import { withoutLiteralMarks } from '../../chat/text/literal-mark.ts';
import { safeLines, safeLine, visibleText } from '../../chat/text/visible-text.ts';

/** A line of IRC: `@tags :source COMMAND param :last param`. */
export interface IrcLine {
  readonly tags: ReadonlyMap<string, string>;
  /** The command, in upper case. */
  readonly command: string;
  readonly params: readonly string[];
}

/** A line that the server sends to a client. */
export interface ServerLine {
  readonly tags?: Readonly<Record<string, string>>;
  /** The sender. If null or absent, it is the server. */
  readonly source?: string | null;
  readonly command: string;
  readonly params: readonly string[];
}

/** The maximum size of a line, including CRLF but without its tags. */
export const LINE_BYTES = 512;
/** The maximum size of the tags that a client may send, including their `@` and space. */
const CLIENT_TAG_BYTES = 4_096;

const NO_TAGS: ReadonlyMap<string, string> = new Map();

/**
 * Parses a line. Returns null if it has no command. A source prefix is ignored, because clients have no
 * reason to send one.
 */
export function parseIrcLine(text: string): IrcLine | null {
  let rest = text.trimStart();
  let tags = NO_TAGS;
  if (rest.startsWith('@')) {
    const end = endOfWord(rest);
    tags = parseTags(rest.slice(1, end));
    rest = rest.slice(end).trimStart();
  }
  if (rest.startsWith(':')) rest = rest.slice(endOfWord(rest)).trimStart();

  // Split the rest into words, the first of which is the command. A colon after it begins the last
  // parameter, which may contain spaces.
  const params: string[] = [];
  while (rest !== '') {
    if (rest.startsWith(':') && params.length > 0) {
      params.push(rest.slice(1));
      break;
    }
    const end = endOfWord(rest);
    params.push(rest.slice(0, end));
    rest = rest.slice(end).replace(/^ +/, '');
  }

  const command = params.shift();
  return command === undefined ? null : { tags, command: command.toUpperCase(), params };
}

const endOfWord = (text: string): number => {
  const space = text.indexOf(' ');
  return space === -1 ? text.length : space;
};

const TAG_UNESCAPES: Readonly<Record<string, string>> = { ':': ';', s: ' ', '\\': '\\', r: '\r', n: '\n' };
const TAG_ESCAPES: Readonly<Record<string, string>> = {
  ';': '\\:',
  ' ': '\\s',
  '\\': '\\\\',
  '\r': '\\r',
  '\n': '\\n',
};

function parseTags(text: string): ReadonlyMap<string, string> {
  const tags = new Map<string, string>();
  for (const tag of text.split(';')) {
    if (tag === '') continue;
    const equals = tag.indexOf('=');
    const value = equals === -1 ? '' : tag.slice(equals + 1);
    tags.set(
      equals === -1 ? tag : tag.slice(0, equals),
      value.replace(/\\(.?)/gsu, (_, escaped: string) => TAG_UNESCAPES[escaped] ?? escaped),
    );
  }
  return tags;
}

/** Commands that clients expect without a source prefix. */
const COMMANDS_WITHOUT_SOURCE: ReadonlySet<string> = new Set(['AUTHENTICATE', 'ERROR', 'PING']);

/**
 * How many parameters precede a command's trailing text. That text gets a colon even if it is one word,
 * because simple bots rely on it. For numerics, the count includes the client's nick.
 */
const PARAMS_BEFORE_TEXT: ReadonlyMap<string, number> = new Map([
  ...(['PING', 'QUIT', 'AWAY', 'SETNAME'] as const).map((command) => [command, 0] as const),
  ...(['PRIVMSG', 'NOTICE', 'TOPIC', 'PART', '302', '303'] as const).map((command) => [command, 1] as const),
  ...(['KICK', 'CAP', 'RENAME', '301', '319', '332'] as const).map((command) => [command, 2] as const),
  ...(['322', '353'] as const).map((command) => [command, 3] as const),
  ['311', 5],
]);

/**
 * Serializes a line, including `\r\n`. Only the last parameter may contain spaces. Terminal control
 * characters are escaped, and a line above IRC's length limit is truncated.
 */
export function formatIrcLine({ tags = {}, source, command, params }: ServerLine, server: string): string {
  const tagTexts = Object.entries(tags).map(([key, value]) =>
    value === '' ? key : `${key}=${escapeTagValue(value)}`,
  );
  const tagPrefix = tagTexts.length === 0 ? '' : `@${tagTexts.join(';')} `;

  const last = params.at(-1)?.replace(/[\r\n\0]+/g, ' ');
  const middle = params.slice(0, -1).map((param) => ` ${middleParam(param)}`);
  const hasTrailingText = params.length > (PARAMS_BEFORE_TEXT.get(command) ?? Number.POSITIVE_INFINITY);
  let trailing = '';
  if (last !== undefined) {
    const shown = escapeLastParam(command, last);
    trailing = hasTrailingText || needsColon(shown) ? ` :${shown}` : ` ${shown}`;
  }

  const sourcePrefix = COMMANDS_WITHOUT_SOURCE.has(command) ? '' : `:${source ?? server} `;
  const line = `${command}${middle.join('')}${trailing}`;

  // A relayed message must arrive whole, so its source prefix does not count. Any other line must fit IRC's
  // limit together with its source prefix and the 2 bytes of CRLF.
  const maxBytes = MESSAGE_COMMANDS.has(command)
    ? RELAYED_LINE_BYTES
    : LINE_BYTES - 2 - Buffer.byteLength(sourcePrefix);
  return `${tagPrefix}${sourcePrefix}${fitsIn(line, maxBytes) ? line : truncateBytes(line, maxBytes)}\r\n`;
}

const MESSAGE_COMMANDS: ReadonlySet<string> = new Set(['PRIVMSG', 'NOTICE']);
/**
 * The length limit of a relayed message such as `PRIVMSG #tea :hello`, chosen so that one line from the
 * sender stays one line:
 *
 *      512  the longest line that a client may send
 *     -  2  its CRLF
 *     +  1  the colon that the server adds to `PRIVMSG #tea hello`
 *
 * The source prefix comes on top, which is safe because clients accept longer lines than they may send.
 */
const RELAYED_LINE_BYTES = LINE_BYTES - 1;

/**
 * Returns the bytes available for a message's text.
 * - `line`: for a text that is sent in one line, within `RELAYED_LINE_BYTES`.
 * - `piece`: for each part of a text that must be split anyway. It keeps to IRC's own limit, so the source
 *   prefix counts, and there is no extra byte for the colon.
 */
export function textCapacity(
  command: string,
  target: string,
  source: string,
): Record<'line' | 'piece', number> {
  const line = RELAYED_LINE_BYTES - Buffer.byteLength(`${command} ${target} :`);
  return { line, piece: line - Buffer.byteLength(`:${source} `) - 1 };
}

/**
 * Whether the line fits into `maxBytes`. The fast path relies on a UTF-16 code unit taking at most three
 * bytes.
 */
const fitsIn = (line: string, maxBytes: number): boolean =>
  line.length <= maxBytes / 3 || Buffer.byteLength(line) <= maxBytes;

/**
 * Sanitizes a parameter other than the last. It must have no spaces, not be empty, and not begin with a
 * colon.
 */
function middleParam(text: string): string {
  const word = visibleText(text.replace(/\s+/g, '')).replace(/^:+/, '');
  return word === '' ? '*' : word;
}

/** The delimiter of CTCP requests and actions. */
const CTCP = '\u{1}';

/** Escapes control characters in a line's last parameter, but keeps the delimiters of a CTCP message. */
function escapeLastParam(command: string, text: string): string {
  // A PONG must echo the client's token unchanged.
  if (command === 'PONG') return text;
  const isCtcp =
    (command === 'PRIVMSG' || command === 'NOTICE') &&
    text.length > 1 &&
    text.startsWith(CTCP) &&
    text.endsWith(CTCP);
  return isCtcp ? `${CTCP}${safeLine(text.slice(1, -1))}${CTCP}` : safeLine(text);
}

const escapeTagValue = (value: string): string =>
  value.replace(/[; \\\r\n\0]/g, (character) => TAG_ESCAPES[character] ?? '');

const needsColon = (text: string): boolean => text === '' || text.startsWith(':') || text.includes(' ');

export type ReadLine =
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'too-long' }
  /** `head` is the line's readable beginning, which contains the command. */
  | { readonly kind: 'not-utf8'; readonly head: string };

const AT = 0x40;
const SPACE = 0x20;
const LINE_WITH_TAGS_BYTES = CLIENT_TAG_BYTES + LINE_BYTES;

/**
 * Splits an IRC client's input into lines on demand, because queued lines would take far more memory than
 * their bytes.
 */
export class LineReader {
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  readonly #splitter = new LineSplitter(LINE_WITH_TAGS_BYTES);
  /** The next line, once it has been found. */
  #peeked: SplitLine | null = null;

  /** The number of buffered bytes. */
  get heldBytes(): number {
    return this.#splitter.heldBytes + (this.#peeked?.bytes.length ?? 0);
  }

  /** Whether a complete line is buffered. */
  get hasLine(): boolean {
    return this.#peek() !== null;
  }

  push(bytes: Buffer): void {
    this.#splitter.push(bytes);
  }

  /** Whether the next line is complete and begins with this word, in any case. */
  begins(word: string): boolean {
    const head = this.#peek()?.bytes.subarray(0, word.length) ?? [];
    return String.fromCharCode(...head).toUpperCase() === word;
  }

  /** The next line that is not empty; null if none is complete. */
  next(): ReadLine | null {
    const line = this.#peek();
    this.#peeked = null;
    if (line === null) return null;
    return line.isTooLong ? { kind: 'too-long' } : this.#decode(line.bytes);
  }

  #peek(): SplitLine | null {
    this.#peeked ??= this.#splitter.next();
    while (this.#peeked?.bytes.length === 0) this.#peeked = this.#splitter.next();
    return this.#peeked;
  }

  #decode(line: Uint8Array): ReadLine {
    // The tags and the rest have separate limits. The line comes without the 2 bytes of its CRLF.
    const tagBytes = line[0] === AT ? line.indexOf(SPACE) + 1 : 0;
    if (tagBytes > CLIENT_TAG_BYTES || line.length - tagBytes > LINE_BYTES - 2) return { kind: 'too-long' };
    try {
      return { kind: 'line', text: this.#decoder.decode(line) };
    } catch {
      return {
        kind: 'not-utf8',
        head: Buffer.from(line)
          .toString('latin1')
          .replace(/[^\x20-\x7e].*$/s, ''),
      };
    }
  }
}

/* Converts texts between IRC and the chat. */

/**
 * Matches IRC formatting, which the chat does not have: a numbered colour, a hex colour, or a toggle such as
 * bold.
 */
const FORMATTING = new RegExp(
  [
    String.raw`\x03(?:\d{1,2}(?:,\d{1,2})?)?`,
    String.raw`\x04(?:[0-9A-Fa-f]{6}(?:,[0-9A-Fa-f]{6})?)?`,
    String.raw`[\x02\x0f\x11\x16\x1d\x1e\x1f]`,
  ].join('|'),
  'g',
);

const ACTION = `${CTCP}ACTION `;

/**
 * Converts an IRC text for the chat. Returns null for a CTCP request other than ACTION, which is not
 * forwarded.
 */
export function fromIrc(text: string): string | null {
  const plain = text.replace(FORMATTING, '');
  if (!plain.startsWith(CTCP)) return plain;
  if (!plain.startsWith(ACTION)) return null;
  return `${ME}${plain.slice(ACTION.length).replace(CTCP, '')}`;
}

/**
 * Splits a chat text into IRC texts of at most `bytes` bytes, because it may have several lines or be too
 * long. Breaks between words where possible, and never inside a character.
 */
export function toIrc(text: string, bytes: number): readonly string[] {
  const isAction = text.startsWith(ME);
  // An action is wrapped in `ACTION` and one closing `CTCP` byte, which leaves less room for its text.
  const textBytes = isAction ? bytes - ACTION.length - 1 : bytes;
  const body = isAction ? text.slice(ME.length) : text;

  // IRC cannot send an empty message, so empty lines are dropped. Each piece of an action is an action.
  const pieces = piecesOf(body, textBytes)
    .map((piece) => piece.text)
    .filter((piece) => piece !== '');
  return isAction ? pieces.map((piece) => `${ACTION}${piece}${CTCP}`) : pieces;
}

export interface Piece {
  readonly text: string;
  /** Whether this piece continues the previous piece's line. */
  readonly isContinuation: boolean;
}

/**
 * Splits a text for clients with `draft/multiline`. Returns null if it fits into one line or is an action.
 */
export function toMultiline(text: string, bytes: number): readonly Piece[] | null {
  const pieces = text.startsWith(ME) ? [] : piecesOf(text, bytes);
  return pieces.length > 1 ? pieces : null;
}

/** The limit of IRC lines for one message. More would fill every reader's screen. */
const MAX_LINES = 100;
/** Replaces line breaks in a message with more than `MAX_LINES` lines. */
const LINE_BREAK_SYMBOL = ' ⏎ ';

/** Splits a text into pieces, and keeps empty lines. */
function piecesOf(text: string, bytes: number): readonly Piece[] {
  // IRC has no markup, and some clients draw the mark of literal text as a box.
  const lines = safeLines(withoutLiteralMarks(text)).replaceAll('\t', '  ').split('\n');
  const shown = lines.length > MAX_LINES ? [lines.filter(Boolean).join(LINE_BREAK_SYMBOL)] : lines;
  return shown.flatMap((line) =>
    splitLine(line, bytes).map((piece, index) => ({ text: piece, isContinuation: index > 0 })),
  );
}

/** Joins words with a separator, wrapped into lines of at most `characters` characters. */
export function wrapWords(
  words: readonly string[],
  separator: string,
  characters: number,
): readonly string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last === undefined || last.length + separator.length + word.length > characters) lines.push(word);
    else lines[lines.length - 1] = `${last}${separator}${word}`;
  }
  return lines;
}

/** The beginning of a text, of at most `bytes` bytes. */
const truncateBytes = (text: string, bytes: number): string =>
  text.slice(0, new Graphemes(text).endOf(0, bytes));

/** Truncates a text to at most `maxCharacters` code points, at a grapheme boundary. */
export function firstCharacters(text: string, maxCharacters: number): string {
  // Find how many UTF-16 code units the first `maxCharacters` code points have. Each has at most two, so the
  // rest of a long text is cut off first.
  const { length } = Array.from(text.slice(0, 2 * maxCharacters))
    .slice(0, maxCharacters)
    .join('');
  return text.slice(0, new Graphemes(text).boundaryAt(0, length));
}

/**
 * Splits one line into pieces of at most `bytes` bytes. Breaks after a space if there is one in the second
 * half of the piece.
 */
function splitLine(line: string, bytes: number): readonly string[] {
  if (Buffer.byteLength(line) <= bytes) return [line];

  const boundaries = new Graphemes(line);
  const pieces: string[] = [];
  for (let from = 0; from < line.length;) {
    const end = boundaries.endOf(from, bytes);
    const fitting = line.slice(from, end);
    const lastSpace = fitting.lastIndexOf(' ');
    const breaksAtSpace = end < line.length && lastSpace > fitting.length / 2;
    const piece = breaksAtSpace ? fitting.slice(0, lastSpace + 1) : fitting;

    pieces.push(piece);
    from += piece.length;
  }
  return pieces;
}

const segmenter = new Intl.Segmenter(undefined, { granularity: 'grapheme' });

/**
 * Finds grapheme boundaries at which to cut a text. Segments only around each cut, because segmenting the
 * whole text takes a thousand times as long.
 */
class Graphemes {
  readonly #text: string;
  readonly #segments: Intl.Segments;
  /**
   * The grapheme at the last cut. With very many combining marks, one grapheme can span several cuts, and is
   * then not searched for again at each.
   */
  #lastGrapheme = { start: 0, end: 0 };

  constructor(text: string) {
    this.#text = text;
    this.#segments = segmenter.segment(text);
  }

  /** Returns the end of the graphemes that fit into `bytes` bytes. A single longer grapheme is cut. */
  endOf(from: number, bytes: number): number {
    return this.boundaryAt(from, this.#offsetAfter(from, bytes));
  }

  /** Moves `end` back to the start of its grapheme, provided that is after `from`. */
  boundaryAt(from: number, end: number): number {
    if (end === this.#text.length) return end;
    if (end >= this.#lastGrapheme.end) {
      const { index, segment } = this.#segments.containing(end) ?? { index: end, segment: '' };
      this.#lastGrapheme = { start: index, end: index + segment.length };
    }
    const { start } = this.#lastGrapheme;
    return start > from && start < end ? start : end;
  }

  /** Returns the end of the code points from `from` on that fit into `bytes` bytes of UTF-8. */
  #offsetAfter(from: number, bytes: number): number {
    let bytesLeft = bytes;
    let offset = from;
    while (offset < this.#text.length) {
      const code = this.#text.codePointAt(offset) ?? 0;
      bytesLeft -= utf8Bytes(code);
      // Take at least one character, to guarantee progress.
      if (bytesLeft < 0 && offset > from) break;
      offset += code < 0x1_00_00 ? 1 : 2;
    }
    return offset;
  }
}

function utf8Bytes(codePoint: number): number {
  if (codePoint < 0x80) return 1;
  if (codePoint < 0x8_00) return 2;
  return codePoint < 0x1_00_00 ? 3 : 4;
}
