/*
 * Reads one message in Slack's format as lines: its `text` or its `blocks`, and then its `attachments`. The
 * message is either posted by a program now (`dialect.isLive`), or comes from an export.
 */

import { asText, colorMark, headlineOf, isObject, isOff, mayPost, type Fields } from '../webhook-fields.ts';
import { BlockReader, type Lines } from './blocks.ts';
import { exportedBody, postedBody } from './body.ts';
import { ATTACHMENT_PARTS, MAX_LEVELS, type Budget } from './budget.ts';
import type { Dialect, Reading, SlackNames } from './dialects.ts';
import { isBlock, joinLines, lineOf, literal, wordsOf, type Line } from './spans.ts';

/** The fields that hold the text of a Slack message. */
const MESSAGE_FIELDS = new Set(['text', 'blocks', 'attachments']);
/** Matches Markdown's code between tildes, or by indentation. The chat has neither. */
const OTHER_CODE = /~~~|^(?: {4}|\t)/m;

export class SlackMessageReader {
  readonly #message: Fields;
  readonly #dialect: Dialect;
  readonly #budget: Budget;
  readonly #blocks: BlockReader;

  constructor(message: Fields, dialect: Dialect, names: SlackNames, budget: Budget) {
    this.#message = message;
    this.#dialect = dialect;
    this.#budget = budget;
    this.#blocks = new BlockReader(budget, {
      syntax: dialect.syntax,
      hasMarks: !isOff(message['mrkdwn']),
      hasTypedMentions: dialect.hasTypedMentions && !isOff(message['link_names']),
      names,
    });
  }

  *lines(): Lines {
    let isEmpty = true;
    for (const line of this.#usualLines()) {
      isEmpty = false;
      yield line;
    }
    if (isEmpty) yield* this.#fallbackLines();
  }

  *#usualLines(): Lines {
    const body = this.#body();
    yield* body;

    // Many senders repeat the body at the start of the first attachment. Such lines are skipped, until the
    // first new line clears this set.
    const linesToSkip = new Set(body.map(({ spans }) => wordsOf(spans)));

    for (const attachment of this.#budget.objects(this.#message['attachments'], ATTACHMENT_PARTS)) {
      // The attachment's color becomes a colored circle. It goes at the end of the first line, because bots
      // and the web client match the beginning of an alert.
      let circle = this.#dialect.isLive ? colorMark(asText(attachment['color'])) : '';
      for (const line of this.#attachment(attachment)) {
        if (linesToSkip.has(wordsOf(line.spans))) continue;
        linesToSkip.clear();

        // A block of code needs its lines to itself, so the circle then goes above it.
        if (circle === '') yield line;
        else if (line.spans.some(isBlock)) yield* [lineOf(literal(circle)), line];
        else yield { ...line, spans: [...line.spans, literal(` ${circle}`)] };
        circle = '';
      }

      // The attachment had no new line, so its circle follows the body.
      if (circle !== '' && body.length > 0) yield lineOf(literal(circle));
    }
  }

  #body(): readonly Line[] {
    const { text, blocks, bot_id: bot } = this.#message;
    const textLines = this.#blocks.text(text);
    const blockLines = [...this.#blocks.blocks(blocks)];
    if (this.#dialect.isLive) return postedBody(textLines, blockLines);

    const isRichText = Array.isArray(blocks) && blocks.every((block) => block?.type === 'rich_text');
    return exportedBody(textLines, blockLines, { isRichText, isByPerson: asText(bot) === '' });
  }

  /** Yields an attachment's lines, or else its `fallback` text. A shared message becomes a quote. */
  *#attachment(attachment: Fields): Lines {
    const isShared = attachment['is_share'] === true || attachment['is_msg_unfurl'] === true;
    let isEmpty = true;
    for (const line of this.#attachmentLines(attachment)) {
      isEmpty = false;
      yield isShared ? { ...line, isQuoted: true } : line;
    }
    if (isEmpty) yield* this.#text(attachment['fallback']);
  }

  *#attachmentLines(attachment: Fields): Lines {
    const { pretext, title, title_link: link, text, footer } = attachment;
    yield* this.#text(pretext);
    yield* this.#text(attachment['author_name']);
    yield* this.#blocks.url(attachment['author_link']);

    // Senders often repeat the title or its link in other fields. Each is shown only once.
    if (![link, pretext].includes(title)) yield* this.#text(title);
    const textLines = text === title ? [] : this.#text(text);
    yield* textLines;
    for (const field of this.#budget.objects(attachment['fields'])) yield* this.#field(field);
    yield* this.#blocks.blocks(attachment['blocks']);
    const isLinked = textLines.some(({ spans }) => spans.some((it) => it.kind === 'link' && it.url === link));
    if (!isLinked) yield* this.#blocks.url(link);

    yield* this.#blocks.blocks(attachment['actions']);
    yield* this.#blocks.url(attachment['image_url']);

    // Senders put their name and version in the footer. Skip it, because the bot already has a name.
    const username = asText(this.#message['username']);
    const isSignature = username !== '' && asText(footer).startsWith(username);
    if (!isSignature) yield* this.#text(footer);
  }

  /** Formats a field of an attachment as `title: value`. */
  *#field({ title, value }: Fields): Lines {
    const name = joinLines(this.#text(title));
    const [first, ...others] = this.#text(typeof value === 'boolean' ? `${value}` : value);

    // The title and the value's first line are joined, unless that is a quote, which must begin its line.
    const separator = wordsOf(name.spans).endsWith(':') ? ' ' : ': ';
    if (name.spans.length > 0 && first?.isQuoted === false) yield joinLines([name, first], separator);
    else yield* [name, first ?? lineOf()].filter(({ spans }) => spans.length > 0);
    yield* others;
  }

  /**
   * The lines of a text in an attachment. If a text from Mattermost's export may hold `OTHER_CODE`, it is
   * read as plain Markdown, so that nothing in that code is rewritten as one of Slack's references.
   */
  #text(value: unknown): readonly Line[] {
    const { syntax, isLive } = this.#dialect;
    const mayHaveCode = syntax === 'mattermost' && !isLive && OTHER_CODE.test(asText(value));
    const changes: Partial<Reading> = mayHaveCode ? { syntax: 'markdown' } : {};
    return this.#blocks.text(value, changes);
  }

  /**
   * The fallback for a message without text in the usual fields. It can include unknown fields, because an
   * odd-looking alert is better than a lost one.
   */
  *#fallbackLines(): Lines {
    const message = this.#message;
    yield* this.#blocks.controls(message['blocks']);
    for (const attachment of this.#budget.objects(message['attachments'])) {
      yield* this.#blocks.controls(attachment['blocks']);
      yield* this.#blocks.controls(attachment['actions']);
    }

    // The other fields of an exported message are IDs and times.
    if (!this.#dialect.isLive) return;

    // Show the other fields that hold text, with their names if there are several, and then nested objects.
    const others = this.#budget.keys(message).filter((name) => !MESSAGE_FIELDS.has(name) && mayPost(name));
    const texts = others.filter((name) => asText(message[name]) !== '');
    for (const name of texts)
      yield* this.#field({ title: texts.length === 1 ? '' : name, value: message[name] });
    for (const headline of new Set(this.#headlines(message, others, 0)))
      yield joinLines(this.#text(headline));
  }

  /** Yields a text for each object in these fields that has a title, or else for the objects inside it. */
  *#headlines(parent: Fields, names: readonly string[], level: number): Generator<string, void> {
    if (level > MAX_LEVELS) return;

    for (const item of names.map((name) => parent[name]).filter(isObject)) {
      const headline = headlineOf(item);
      if (headline !== '') yield headline;
      else yield* this.#headlines(item, this.#budget.keys(item).filter(mayPost), level + 1);
    }
  }
}
