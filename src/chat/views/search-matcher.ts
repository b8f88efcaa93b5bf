/*
 * Decides whether a message matches a search. The faster scan in `state/messages/slab-search.ts` only
 * proposes lines. A "line" is one stored item of a conversation, and a message with files may have several.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countCopy, countEntries } from '../../base/work.ts';
import { messageId, type ConversationIndex, type MessageId } from '../ids.ts';
import { findKnown } from '../state/guests.ts';
import { FLAG } from '../state/messages/message-codec.ts';
import { mayBePart, type Clue } from '../state/messages/search-texts.ts';
import { containsLink } from '../text/has-link.ts';
import { HAS_FILE, HAS_LINK, searchableText, type SearchTerms } from '../text/search-terms.ts';
import { messageAround, partsOf } from '../text/whole-message.ts';
import type { Line } from './conversation-types.ts';
import { readWithoutBlocking, type MessageReader } from './message-reader.ts';

/** Parsing this many characters for links counts as one unit of work. */
const PARSED_PER_UNIT = 4;

export class Matcher {
  readonly #reader: MessageReader;
  /** What a match must contain, the longest word first. A file appears in a text as the word `HAS_FILE`. */
  readonly #words: readonly string[];
  /** The names after `from:`. If there are any, one of them must be the author's. */
  readonly #from: readonly string[];
  /**
   * The names after `from:` for which the user knows no account, such as `ann` after she was deleted. These
   * match messages whose author's account is gone, and messages that contain the literal text `from:ann`.
   */
  readonly #unknownNames: readonly string[];
  readonly #needsLink: boolean;
  readonly #period: Pick<SearchTerms, 'sinceMs' | 'untilMs'>;
  /** The lines of the message that was checked last. Its other lines usually follow, and need no check. */
  #checked: readonly MessageId[] = [];

  constructor(reader: MessageReader, terms: SearchTerms, { hasLink }: { readonly hasLink: boolean }) {
    const { words, from, hasFile } = terms;
    this.#period = terms;
    this.#needsLink = hasLink;
    this.#reader = reader;
    this.#words = [...words.toSorted((a, b) => b.length - a.length), ...(hasFile ? [HAS_FILE] : [])];
    this.#from = from;
    this.#unknownNames = from.filter((name) => findKnown(reader.state, reader.account, name) === undefined);
  }

  /** What the faster scan must look for. Every match has one of these. */
  clues(conversation: ConversationIndex | null): readonly Clue[] {
    const words = this.#needsLink ? [HAS_LINK, ...this.#words] : this.#words;
    const byAuthor = { words, authors: this.#from, conversation };
    if (this.#unknownNames.length === 0) return [byAuthor];

    // A match may also contain the literal text `from:name`. With several names, all begin with `from:`.
    const filterAsText = this.#unknownNames.length === 1 ? `from:${this.#unknownNames[0]}` : 'from:';
    return [byAuthor, { words: [filterAsText, ...words], authors: [], conversation }];
  }

  /**
   * Checks the whole message that this loaded line belongs to. If it matches, returns its first line with the
   * longest word. Any of its lines gives that same result, so the message cannot appear on two pages.
   */
  *match(id: MessageId): Pausing<Line | null> {
    const reader = this.#reader;
    if (this.#checked.includes(id)) return null;
    const text = this.#textOf(id);
    if (text === null) return null;

    const isWhole = !mayBePart(reader.head(id)?.kind ?? 'text', text);
    const ids = isWhole ? [id] : yield* this.#linesAround(id);
    const texts: (string | null)[] = [];
    for (const it of ids) {
      if (it !== id) while (reader.turn.isOver()) yield;
      texts.push(it === id ? text : this.#textOf(it));
    }
    this.#checked = ids;

    const whole = texts.join('\n');
    const has = (word: string): boolean => {
      countCopy(whole.length);
      return whole.includes(word);
    };
    if (!this.#words.every(has)) return null;

    const [longestWord = ''] = this.#words;
    const resultId = ids[texts.findIndex((it) => it?.includes(longestWord))] ?? id;
    const line = yield* readWithoutBlocking(reader.state, () => reader.line(resultId));
    if (line === null) return null;
    if (line.wallTimeMs < this.#period.sinceMs || line.wallTimeMs >= this.#period.untilMs) return null;

    const names = line.isAuthorGone ? this.#unknownNames : this.#from;
    const isByAuthor = this.#from.length === 0 || names.includes(line.from.toLowerCase());
    if (!isByAuthor && !this.#unknownNames.some((name) => has(`from:${name}`))) return null;

    if (this.#needsLink && !(yield* this.#hasLink(ids))) return null;
    return line;
  }

  /** Returns the searchable text of a line, if the reader may read it. */
  #textOf(id: MessageId): string | null {
    const stored = this.#reader.text(id);
    if (stored === null) return null;

    const text = searchableText(stored);
    countCopy(Math.max(text.length, stored.length));
    return text;
  }

  /** Whether one of these lines has a link that the reader may read. */
  *#hasLink(ids: readonly MessageId[]): Pausing<boolean> {
    const reader = this.#reader;
    for (const id of ids) {
      while (reader.turn.isOver()) yield;
      const text = (yield* readWithoutBlocking(reader.state, () => reader.text(id))) ?? '';

      countEntries(text.length / PARSED_PER_UNIT);
      if (containsLink(text)) return true;
    }
    return false;
  }

  /** Loads the readable lines of this line's message, and returns their IDs in order. */
  *#linesAround(id: MessageId): Pausing<readonly MessageId[]> {
    const reader = this.#reader;

    // A message's lines have consecutive IDs, and all but the first are `continued`.
    const partAt = (at: number) => {
      const head = reader.head(messageId(at));
      const isContinued = ((head?.flags ?? 0) & FLAG.continued) !== 0;
      return head && { id: messageId(at), kind: head.kind, text: '', isContinued };
    };
    const ids = yield* readWithoutBlocking(reader.state, () => {
      const part = partAt(id);
      return part === undefined ? [] : partsOf(messageAround(part, partAt)).map((it) => it.id);
    });

    yield* reader.load(ids);
    return ids;
  }
}
