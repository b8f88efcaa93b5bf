/*
 * Converts a Slack message to Conclave's text, for incoming webhooks and for the import of Slack exports.
 *
 * A Slack message has up to three sources of text: `text`, `blocks` (Slack's Block Kit layout) and
 * `attachments`. `SlackReader` walks this untrusted JSON and yields lines. The functions after it convert the
 * inline markup within a line.
 */

import { HERE } from './mentions.ts';
import { breakAfterFencesExceptLanguages } from './slack-fences.ts';
import { BOLD } from './slack-marks.ts';
import {
  asNumber,
  colorMark,
  headlineOf,
  isObject,
  mayPost,
  withoutTerminalCodes,
  type Fields,
} from './webhook-fields.ts';

export { isObject };

/**
 * The maximum number of JSON objects and keys ("parts") read from one body, even if they contain no text.
 * Slack allows a few hundred.
 */
export const MAX_PARTS = 2_000;
/** The maximum number of fields read from one block, which is more than any Slack block has. */
const MAX_KEYS = 50;
/** The maximum nesting depth, which is deeper than any Slack block. */
const MAX_LEVELS = 12;

/** The fields that hold visible text, in any type of block. */
const TEXT_FIELDS = new Set([
  'text',
  'title',
  'subtitle',
  'description',
  'body',
  'details',
  'output',
  'label',
  'hint',
  'alt_text',
  'author_name',
  'provider_name',
  'value',
]);
const URL_FIELDS = new Set(['url', 'title_url', 'image_url', 'external_url']);
/** Fields of interactive controls, which are skipped. */
const SKIPPED_FIELDS = new Set(['confirm', 'placeholder', 'options', 'option_groups', 'initial_option']);
/** The fields that hold the text of a Slack message. */
const MESSAGE_FIELDS = new Set(['text', 'blocks', 'attachments']);

/** The placeholder that Slack puts in `text` if a message has only blocks. */
const STUB_TEXT = /^This (?:content|message) (?:can.t be displayed|contains interactive elements)\.?$/;
/**
 * The input that is read may be this many times as long as the result's maximum length. Markup and repeated
 * lines take up input without appearing in the result.
 */
const INPUT_FACTOR = 5;

/** What an import knows about the exported workspace, such as its users' names. Webhooks have no context. */
export interface SlackContext {
  /** Converts a text with Slack's markup, mentions and emoji names. */
  convert(text: string): string;
}

/**
 * The text of a Slack message. Empty if it has none.
 * @param maxCharacters the number of characters after which the text may be cut.
 */
export function slackText(message: Fields, maxCharacters: number, context?: SlackContext): string {
  return new SlackReader(maxCharacters, context, false).textOf([message]);
}

/**
 * The text of the messages in a webhook's body, which share one budget. They may be in another format than
 * Slack's.
 */
export const webhookText = (messages: readonly unknown[], maxCharacters: number): string =>
  new SlackReader(maxCharacters, undefined, true).textOf(messages);

/**
 * Converts Slack messages to lines of text. Budgets for parts and characters bound its work, whatever the
 * shape of the message. It has three modes:
 * - An import (`#importContext` is set) lets the context convert the markup.
 * - A webhook (`#isWebhook`) also shows colors, cleans up command output, and falls back to unknown fields.
 * - With neither, it reads only Slack's own fields, and converts the markup itself.
 */
class SlackReader {
  readonly #maxCharacters: number;
  readonly #importContext: SlackContext | undefined;
  readonly #isWebhook: boolean;
  #partsLeft = MAX_PARTS;
  #charactersLeft: number;

  constructor(maxCharacters: number, context: SlackContext | undefined, isWebhook: boolean) {
    this.#isWebhook = isWebhook;
    this.#maxCharacters = maxCharacters;
    this.#importContext = context;
    this.#charactersLeft = INPUT_FACTOR * maxCharacters;
  }

  textOf(messages: readonly unknown[]): string {
    return this.takeWithinLimit(this.#messages(messages)).join('\n');
  }

  *#messages(messages: readonly unknown[]): Lines {
    for (const message of this.#objects(messages)) {
      const lines = this.takeWithinLimit(this.#message(message));
      yield* lines.length > 0 ? lines : this.#fallbackLines(message);
    }
  }

  /** Collects lines until their total length exceeds the character limit. */
  takeWithinLimit(lines: Iterable<string>): readonly string[] {
    const collected: string[] = [];
    let characters = 0;
    for (const line of lines) {
      collected.push(line);
      characters += line.length + 1;
      if (characters > this.#maxCharacters) break;
    }
    return collected;
  }

  *#message(message: Fields): Lines {
    const { attachments, username } = message;
    const body = this.#body(message);
    yield* body;
    // Many senders repeat the body at the start of the first attachment. Such lines are skipped, until the
    // first new line clears this set.
    const linesToSkip = new Set(body);

    for (const attachment of this.#objects(attachments)) {
      // The attachment's color becomes a colored circle. It goes at the end of the first line, because bots
      // and the web client match the beginning of an alert.
      let colorSymbol = this.#isWebhook ? colorMark(asText(attachment['color'])) : '';
      for (const line of this.#attachment(attachment, asText(username))) {
        if (linesToSkip.has(line)) continue;
        linesToSkip.clear();
        // Only the first line gets the circle. Beside a code fence, it needs a line of its own.
        if (colorSymbol === '') yield line;
        else yield* line.includes('```') ? [colorSymbol, line] : [`${line} ${colorSymbol}`];
        colorSymbol = '';
      }
      // The attachment had no new line, so its circle follows the body.
      if (colorSymbol !== '' && body.length > 0) yield colorSymbol;
    }
  }

  /**
   * Returns the lines of a message's `text`, its `blocks`, or both. The two often have the same content,
   * which should appear once. The blocks are preferred, because Slack then shows `text` only in
   * notifications. An import prefers `text` if the blocks merely copy it.
   */
  #body({ text, blocks, bot_id: bot }: Fields): readonly string[] {
    const textLines = this.takeWithinLimit(this.#textLines(text));
    // An export stores a plain message twice: as `text`, and as `rich_text` blocks. For a person's message,
    // the text is enough.
    const isStoredTwice =
      this.#importContext !== undefined &&
      Array.isArray(blocks) &&
      blocks.every((item) => item?.type === 'rich_text');
    if (isStoredTwice && asText(bot) === '' && textLines.length > 0) return textLines;

    const blockLines = this.takeWithinLimit(this.#blocks(blocks, 0));
    if (blockLines.length === 0) return textLines;
    // If a bot sends only `text` or only `blocks`, Slack generates the other. Avoid showing both.
    if (this.#importContext !== undefined && containsAllWords(textLines, blockLines)) {
      // The blocks add no word to the text.
      if (isStoredTwice) return textLines;
      // Nor does the text add a word to the blocks, so keep the blocks for their layout.
      if (containsAllWords(blockLines, textLines)) return blockLines;
    }

    // In all other cases show the blocks, preceded by the text if it has a line that they lack.
    const known = new Set(blockLines.map(withoutMarks));
    const addsNothing = textLines.every((line) => known.has(withoutMarks(line)) || STUB_TEXT.test(line));
    return addsNothing ? blockLines : [...textLines, ...blockLines];
  }

  /**
   * The fallback for a message without text in the usual fields. It can include unknown fields, because an
   * odd-looking alert is better than a lost one.
   */
  *#fallbackLines(message: Fields): Lines {
    yield* this.#controls(message['blocks'], 0);
    for (const attachment of this.#objects(message['attachments'])) {
      yield* this.#controls(attachment['blocks'], 0);
      yield* this.#controls(attachment['actions'], 0);
    }

    // The other fields of an exported message are IDs and times.
    if (!this.#isWebhook) return;

    // Show the other fields that hold text, with their names if there are several, and then nested objects.
    const others = this.#keys(message).filter((name) => !MESSAGE_FIELDS.has(name) && mayPost(name));
    const texts = others.filter((name) => asText(message[name]) !== '');
    for (const name of texts)
      yield* this.#field({ title: texts.length === 1 ? '' : name, value: message[name] });
    yield* new Set(this.#headlines(message, others, 0));
  }

  /** Yields a line for each object in these fields that has a title, or else for the objects inside it. */
  *#headlines(parent: Fields, names: readonly string[], level: number): Lines {
    for (const item of level > MAX_LEVELS ? [] : names.map((name) => parent[name]).filter(isObject)) {
      const headline = headlineOf(item);
      if (headline !== '') yield joinLines(this.#textLines(headline));
      else yield* this.#headlines(item, this.#keys(item).filter(mayPost), level + 1);
    }
  }

  /** Yields an attachment's lines, or else its `fallback` text. A shared message becomes a quote. */
  *#attachment(attachment: Fields, username: string): Lines {
    const quote = attachment['is_share'] === true || attachment['is_msg_unfurl'] === true ? '> ' : '';
    let isEmpty = true;
    for (const line of this.#attachmentLines(attachment, username)) {
      isEmpty = false;
      yield `${quote}${line}`;
    }
    if (isEmpty) yield* this.#textLines(attachment['fallback']);
  }

  *#attachmentLines(attachment: Fields, username: string): Lines {
    const { pretext, title, title_link: link, text, footer } = attachment;
    yield* this.#textLines(pretext);
    yield* this.#textLines(attachment['author_name']);
    yield* urlIn(attachment['author_link']);
    // Senders often repeat the title or its link in other fields. Each is shown only once.
    if (![link, pretext].includes(title)) yield* this.#textLines(title);
    const links = new Set<string>();
    if (text !== title) yield* this.#textLines(text, links);
    for (const field of this.#objects(attachment['fields'])) yield* this.#field(field);
    yield* this.#blocks(attachment['blocks'], 0);
    if (!links.has(asText(link)) && !isPrefixOfAnother(asText(link), links)) yield* urlIn(link);
    yield* this.#blocks(attachment['actions'], 0);
    yield* urlIn(attachment['image_url']);
    // Senders put their name and version in the footer. Skip it, because the bot already has a name.
    if (username === '' || !asText(footer).startsWith(username)) yield* this.#textLines(footer);
  }

  /** Yields the lines of a list of blocks, or of a block's elements. */
  *#blocks(parts: unknown, level: number): Lines {
    if (level <= MAX_LEVELS) for (const part of this.#objects(parts)) yield* this.#block(part, level);
  }

  /** Reads one block. Unknown types are read by their field names. */
  *#block(block: Fields, level: number): Lines {
    switch (block['type']) {
      case 'rich_text':
        for (const part of this.#objects(block['elements'])) yield* this.#richText(part, 0);
        return;

      case 'markdown':
        yield* linesIn(this.#readString(block['text']));
        return;

      case 'table':
      case 'data_table':
        for (const row of this.#objects(block['rows'])) {
          const cells = Array.from(this.#objects(row), (cell) => joinLines(this.#block(cell, level + 1)));
          yield cells.join(' | ');
        }
        return;

      case 'context': {
        const shown = Array.from(this.#objects(block['elements'])).filter(({ type }) => type !== 'image');
        yield* [joinLines(this.#blocks(shown, level + 1))].filter((line) => line !== '');
        return;
      }

      case 'button':
        // A button cannot be pressed here, but its URL can be opened.
        if (asText(block['url']) !== '') yield `${this.#label(block['text'])} ${asText(block['url'])}`.trim();
        return;

      default:
        yield* this.#blockByFieldNames(block, level);
    }
  }

  /** Reads a block of any type by its field names. */
  *#blockByFieldNames(block: Fields, level: number): Lines {
    for (const name of Object.keys(block).slice(0, MAX_KEYS)) {
      const value = block[name];
      if (SKIPPED_FIELDS.has(name)) continue;

      if (name === 'fields')
        for (const field of this.#objects(value)) yield joinLines(this.#blocks([field], level + 1));
      else if (URL_FIELDS.has(name)) yield* urlIn(value);
      else if (TEXT_FIELDS.has(name) && !isObject(value)) yield* this.#textLines(value);
      // An image beside a text is only decoration.
      else if (isObject(value) && !(name === 'accessory' && value['type'] === 'image'))
        yield* this.#blocks(Array.isArray(value) ? value : [value], level + 1);
    }
  }

  /** Reads one part of rich text, which is a paragraph, a list, a quote or code. */
  *#richText(part: Fields, level: number): Lines {
    if (level > MAX_LEVELS) return;
    const { type, style, elements } = part;
    if (type === 'rich_text_list') {
      const indent = '  '.repeat(Math.min(MAX_LEVELS, toCount(part['indent'])));
      let itemNumber = toCount(part['offset']);
      for (const el of this.#objects(elements)) {
        itemNumber += 1;
        const [words = '', ...others] = this.#richText(el, level + 1);
        yield `${indent}${style === 'ordered' ? `${itemNumber}.` : '-'} ${words}`;
        for (const line of others) yield `${indent}  ${line}`;
      }
      return;
    }

    const lines = linesIn(Array.from(this.#objects(elements), (el) => this.#readElement(el)).join(''));
    if (type === 'rich_text_preformatted') yield* ['```', ...lines, '```'];
    else for (const line of lines) yield type === 'rich_text_quote' ? `> ${line}` : line;
  }

  /** Yields the labels of interactive controls, and the alternative texts of images. */
  *#controls(parts: unknown, level: number): Lines {
    if (level > MAX_LEVELS) return;
    for (const part of this.#objects(parts)) {
      yield* this.#textLines(this.#label(part['text']));
      yield* this.#textLines(part['alt_text']);
      yield* this.#controls(part['elements'], level + 1);
      yield* this.#controls([part['accessory']], level + 1);
    }
  }

  /** Formats a field of an attachment as `title: value`. */
  *#field({ title, value }: Fields): Lines {
    const name = joinLines(this.#textLines(title));
    const [first = '', ...others] = this.#textLines(value);
    if (name !== '' && first !== '') yield `${name}${name.endsWith(':') ? '' : ':'} ${first}`;
    // At least one of the two is empty. Show the other, unless both are.
    else if (name !== first) yield `${name}${first}`;
    yield* others;
  }

  /** The text of a string, or of an object with a `text`, in one line. */
  #label(text: unknown): string {
    return joinLines(this.#textLines(isObject(text) ? text['text'] : text));
  }

  /** The lines of a text with Slack's markup. @param links collects the URLs shown in them. */
  *#textLines(value: unknown, links?: Set<string>): Lines {
    const text = this.#readString(value);
    if (this.#importContext !== undefined) yield* linesIn(this.#importContext.convert(text));
    else
      for (const line of linesIn(withBold(this.#isWebhook ? cleanWebhookText(text) : text)))
        yield plainLine(line, links);
  }

  /**
   * The text of one element of rich text. An import resolves the IDs of users and channels, and emoji names.
   */
  #readElement(element: Fields): string {
    const words = this.#readString(elementText(element));
    const { type } = element;
    if (this.#importContext === undefined)
      return type === 'broadcast' && element['range'] === 'here' ? HERE : words;
    if (type === 'user' || type === 'channel') return this.#importContext.convert(`<${words}>`);
    return type === 'emoji' ? this.#importContext.convert(words) : words;
  }

  /** Reads a string or number, truncated to the remaining budget. */
  #readString(value: unknown): string {
    const text = (typeof value === 'string' ? value : asText(value)).slice(0, this.#charactersLeft);
    this.#charactersLeft -= text.length;
    return text;
  }

  /** Returns an object's keys, and charges them to the budget of parts. */
  #keys(object: Fields): readonly string[] {
    const keys = Object.keys(object).slice(0, Math.max(0, this.#partsLeft));
    this.#partsLeft -= keys.length;
    return keys;
  }

  /** Yields the objects in an array, and charges each element to the budget of parts. */
  *#objects(value: unknown): Generator<Fields, void> {
    if (!Array.isArray(value)) return;
    for (const item of value as readonly unknown[]) {
      this.#partsLeft -= 1;
      if (this.#partsLeft < 0) return;
      if (isObject(item)) yield item;
    }
  }
}

const joinLines = (lines: Lines): string => [...lines].join(' ');

/** Removes formatting characters and white space, for comparing lines. */
const withoutMarks = (line: string): string => line.replace(/[*_~`\s]/g, '');

/**
 * Whether `haystack` contains all words of `needles`, apart from list numbers and the names that Slack gives
 * to controls.
 */
function containsAllWords(haystack: readonly string[], needles: readonly string[]): boolean {
  const wordsIn = (lines: readonly string[]): readonly string[] =>
    lines
      .join('\n')
      .replace(GENERATED, '')
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  const known = new Set(wordsIn(haystack));
  return haystack.length > 0 && wordsIn(needles).every((word) => known.has(word));
}

/** Matches what Slack adds when it generates a text from blocks: list numbers and the names of controls. */
const GENERATED = /^ {0,24}\w{1,4}\. |\bbutton\b|\bwith interactive elements\b/gm;

const toCount = (value: unknown): number => Math.max(0, Math.floor(asNumber(value)) || 0);

/* Slack's inline markup: `<https://…|words>`, `<!channel>`, `&lt;`. */

/** Lines of the resulting text, which are produced only as far as they are read. */
type Lines = Generator<string, void>;

/** Longer strings are truncated, as Slack does. */
const MAX_CHARACTERS = 40_000;
/** The maximum number of URLs that are appended to one line. */
const MAX_LINKS = 20;
/**
 * Matches an entity (`&lt;`, `&gt;`, `&amp;`) or a reference, whose inside it captures: `<@user>`,
 * `<#channel>`, a keyword such as `<!here>`, or a link (`<scheme://…>`, `<mailto:…>`, `<tel:…>`). Any other
 * `<` is left alone, because many senders do not escape their text.
 */
const MARKUP =
  /<((?:[@#](?=\w)|!(?=(?:all|here|channel|everyone|group|subteam|date)\b)|[a-z][a-z0-9+.-]{0,20}:\/\/|mailto:|tel:)[^<>\n]*)>|&(?:lt|gt|amp);/gi;
const ENTITIES: Readonly<Record<string, string>> = { '&lt;': '<', '&gt;': '>', '&amp;': '&' };

/** Code and URLs, in which markup has no meaning. */
const VERBATIM = /```[^]*?```|`[^`\n]*`|https?:\/\/[^\s|>]*/;
const BOLD_OR_VERBATIM = new RegExp(`${VERBATIM.source}|${BOLD.source}`, 'g');

/** Converts `*bold*` to `**bold**`, except in code and URLs. */
const withBold = (text: string): string =>
  text.replace(BOLD_OR_VERBATIM, (all, bold?: string) => (bold === undefined ? all : `**${bold}**`));

/** Prepares a webhook's text, which may hold the output of a command. */
const cleanWebhookText = (text: string): string =>
  breakAfterFencesExceptLanguages(withoutTerminalCodes(text).replaceAll(/\r\n?/g, '\n'));

/**
 * Strips Slack's markup from a line, and appends the URLs of its links. @param shownLinks collects up to
 * `MAX_LINKS` of these URLs.
 */
function plainLine(line: string, shownLinks: Set<string> | undefined): string {
  if (!/[<&]/.test(line)) return line;
  const links = new Set<string>();

  const words = line.replace(
    MARKUP,
    (match, inside: string | undefined) => ENTITIES[match] ?? referenceText(inside ?? match, links),
  );

  const shown = [...links].filter((link) => !isPrefixOfAnother(link, links));
  for (const link of shown) if (shownLinks !== undefined && shownLinks.size < MAX_LINKS) shownLinks.add(link);
  return [words, ...shown].join(' ');
}

/**
 * Whether a link is a prefix of another, in whole path segments. Senders often link to both an item and its
 * project.
 */
const isPrefixOfAnother = (link: string, links: ReadonlySet<string>): boolean =>
  [...links].some(
    (other) =>
      other !== link &&
      other.startsWith(link) &&
      (link.endsWith('/') || '/?#'.includes(other.charAt(link.length))),
  );

/** Converts a reference to text. `https://…|words` becomes the words, and `!channel` mentions everyone. */
function referenceText(inside: string, links: Set<string>): string {
  const { kind, target, words } = referenceIn(inside);
  if (kind === 'person') return `@${words}`;
  if (/^!here\b/.test(inside)) return HERE;
  if (kind === 'link' && links.size < MAX_LINKS) links.add(target);
  return words;
}

/** The parsed text between `<` and `>`. `target` is an ID or URL, and `words` is what Slack shows. */
interface Reference {
  readonly kind: 'person' | 'room' | 'link' | 'text';
  readonly target: string;
  readonly words: string;
}

export function referenceIn(inside: string): Reference {
  const bar = inside.indexOf('|');
  const whole = unescaped(bar === -1 ? inside : inside.slice(0, bar)).trim();
  const words = unescaped(bar === -1 ? '' : inside.slice(bar + 1)).trim();
  const target = whole.replace(/^(?:[!@#]|mailto:|tel:)/i, '');

  if (whole.startsWith('@')) return { kind: 'person', target, words: words.replace(/^@/, '') || target };
  if (whole.startsWith('#')) return { kind: 'room', target, words: words || target };
  // A user group, a date, or everybody.
  if (whole.startsWith('!'))
    return {
      kind: 'text',
      target,
      words: mentionsEveryone(target) ? '@all' : words || target.replace(/^subteam\^/, '@'),
    };

  const hasNoLabel = ['', target, whole].includes(words);
  return hasNoLabel ? { kind: 'text', target, words: target } : { kind: 'link', target, words };
}

/** The text of one rich text element. */
function elementText(element: Fields): string {
  const { type, text, url } = element;
  switch (type) {
    case 'link':
      return asText(text) === '' || asText(text) === asText(url)
        ? asText(url)
        : `${asText(text)} (${asText(url)})`;
    case 'emoji':
      return emojiFromCodePoints(asText(element['unicode'])) ?? `:${asText(element['name'])}:`;
    case 'broadcast':
      return mentionsEveryone(asText(element['range'])) ? '@all' : `@${asText(element['range'])}`;
    case 'user':
      return `@${asText(element['user_id'])}`;
    case 'usergroup':
      return `@${asText(element['usergroup_id'])}`;
    case 'channel':
      return `#${asText(element['channel_id'])}`;
    case 'color':
      return asText(element['value']);
    case 'date':
      return asText(element['fallback']) || dateOf(asNumber(element['timestamp']));
    default:
      return asText(text);
  }
}

/** Decodes Slack's code point notation, such as `1f44b-1f3fd`; undefined if it is invalid. */
function emojiFromCodePoints(unicode: string): string | undefined {
  const codes = unicode.split('-', 20).map((code) => Number.parseInt(code, 16));
  return codes.every((code) => code > 0 && code <= 0x10ffff) ? String.fromCodePoint(...codes) : undefined;
}

function dateOf(seconds: number): string {
  const date = new Date(seconds * 1_000);
  return Number.isNaN(date.getTime()) ? '' : date.toISOString();
}

export const unescaped = (text: string): string =>
  text.replace(/&(?:lt|gt|amp);/g, (item) => ENTITIES[item] ?? item);

const mentionsEveryone = (range: string): boolean => /^(?:all|channel|here|everyone|group)\b/.test(range);

function* urlIn(value: unknown): Lines {
  if (/^https?:/i.test(asText(value))) yield asText(value);
}

function linesIn(text: string): readonly string[] {
  const trimmed = text.trim();
  return trimmed === '' ? [] : trimmed.split(/\r\n?|\n/);
}

export const asText = (value: unknown): string => {
  if (typeof value === 'string') return value.slice(0, MAX_CHARACTERS);
  return typeof value === 'number' ? `${value}` : '';
};
