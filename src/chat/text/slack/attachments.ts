/* Reads an attachment as lines. That is a card below a message's text, and not a file. */

import { ELLIPSIS } from '../split-text.ts';
import { asText, isCredential, isObject, type Fields } from '../webhook-fields.ts';
import { BlockReader } from './blocks.ts';
import type { Budget } from './budget.ts';
import { utcTime } from './dates.ts';
import { fieldLines, inOneLine, orElse, SIDE_BY_SIDE, type Line, type Lines } from './spans.ts';
import type { TextReader } from './texts.ts';

/** Matches Markdown's code between tildes, or by indentation. The chat has neither. */
const OTHER_CODE = /~~~|^(?: {4}|\t)/m;

export class AttachmentReader {
  readonly #texts: TextReader;
  readonly #budget: Budget;
  readonly #blocks: BlockReader;

  constructor(texts: TextReader) {
    this.#texts = texts;
    this.#budget = texts.budget;
    this.#blocks = new BlockReader(texts);
  }

  /** A shared message becomes a quote. */
  *lines(attachment: Fields): Lines {
    const isShared = attachment['is_share'] === true || attachment['is_msg_unfurl'] === true;
    for (const line of this.#unquotedLines(attachment)) yield isShared ? { ...line, isQuoted: true } : line;
  }

  *#unquotedLines(attachment: Fields): Lines {
    yield* orElse(this.#content(attachment), () => this.#text(attachment['fallback']));
    yield* this.#blocks.actions(attachment['actions']);

    const footer = this.#text(attachment['footer']);
    const time = this.#texts.label(utcTime(attachment['ts']));
    yield* footer.length === 1 ? inOneLine([...footer, ...time], SIDE_BY_SIDE) : [...footer, ...time];
  }

  *#content(attachment: Fields): Lines {
    const { pretext, title, text, preview } = attachment;

    // Senders often repeat the title or the author in other fields. Each is shown only once.
    if (pretext !== title) yield* this.#text(pretext);
    const names = new Set(['service_name', 'author_name', 'author_subname'].map((key) => attachment[key]));
    const author = inOneLine(
      [...names].flatMap((name) => this.#text(name)),
      SIDE_BY_SIDE,
    );
    yield* this.#texts.link(author, attachment['author_link']);
    yield* this.#texts.link(this.#text(title), attachment['title_link']);
    if (text !== title) yield* this.#text(text);

    for (const field of this.#budget.objects(attachment['fields'])) {
      const name = this.#text(field['title']);
      yield* fieldLines(name, this.#text(valueText(field['value'], this.#budget, 0)));
    }
    yield* this.#budget.takeEllipsis();

    yield* this.#blocks.blocks(attachment['blocks']);
    if (isObject(preview)) yield* this.#blocks.blocks([preview]);
    yield* this.#texts.url(attachment['image_url']);

    // The files of a shared message belong to the original, so only their names are shown.
    for (const file of this.#budget.objects(attachment['files']))
      yield* this.#texts.label(file['title'] || file['name']);
  }

  /**
   * If a text from Mattermost's export may hold `OTHER_CODE`, it is read as plain Markdown, so that nothing
   * in that code is rewritten as one of Slack's references.
   */
  #text(value: unknown): readonly Line[] {
    const isExported = this.#texts.reading.syntax === 'mattermost' && !this.#budget.isLive;
    const mayHaveCode = isExported && OTHER_CODE.test(asText(value));
    return (mayHaveCode ? this.#texts.with({ syntax: 'markdown' }) : this.#texts).text(value);
  }
}

/** Mattermost shows any JSON as a field's value. `{"up": ["a", "b"]}` becomes `up: (a, b)`. */
function valueText(value: unknown, budget: Budget, level: number): string {
  if (!isObject(value)) return typeof value === 'boolean' ? `${value}` : asText(value);
  if (!budget.allowsLevel(level)) return ELLIPSIS;

  const textOf = (item: unknown): string => (item === null ? 'null' : valueText(item, budget, level + 1));
  const items = Array.isArray(value)
    ? Array.from(budget.items(value), textOf)
    : budget.keys(value).flatMap((key) => (isCredential(key) ? [] : `${key}: ${textOf(value[key])}`));
  return level === 0 ? items.join(', ') : `(${items.join(', ')})`;
}
