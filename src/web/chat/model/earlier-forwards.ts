/*
 * Hides the authors and rooms in a text that quotes earlier forwards, before it is forwarded to where guests
 * may read it. In every release and language, a forward is a quote of this form:
 *
 *   > **Ann** · #lobby · [time](https://node/#/17)     The heading. The room may be missing.
 *   > Ann waves                                        The text. This one was the action `/me waves`.
 */

/** Stands for a hidden author, and for the rest of a quote that was cut. */
export const OMITTED = '…';

/** The link that ends a heading, also after an edit has moved it. */
const LINK = /(\[[^[\]]+\]\([^\s()]+\/#\/\d+\))/u;
const SEPARATOR = ' · ';
const AUTHOR_END = `**${SEPARATOR}`;
/** No name in a heading is longer. */
const MAX_AUTHOR_LENGTH = 200;
/** A short bold line at which a quote was cut. It may be a heading that has lost its link. */
const CUT_HEADING = /^\*\*.{0,400} …$/u;
/** Splits `> - text` into the marks of quotes and lists, `> - `, and the rest. */
const MARKS = /^((?:> ?|[-*•] | )*)(.*)$/su;

/** Returns the text without the authors and rooms of the forwards that it quotes, at any depth. */
export function withoutEarlierSources(text: string): string {
  const authors: string[] = [];

  const lines = text.split('\n').map((line) => {
    // Quoting put an invisible U+2060 after each `@`. Remove it to compare names. The new quote restores it.
    const [, marks = '', rest = ''] = MARKS.exec(line.replaceAll('@\u2060', '@')) ?? [];

    // `split` returns text, link, text, and so on. The text before a link may end with an author and a room.
    const parts = rest
      .split(LINK)
      .map((part, at, all) => (at % 2 === 0 && at < all.length - 1 ? withoutSource(part, authors) : part));
    const words = withoutActor(parts.join(''), authors);
    return marks + (marks !== '' && CUT_HEADING.test(words) ? OMITTED : words);
  });
  return lines.join('\n');
}

/** Removes `**Ann** · #lobby · ` or either half from the end of a text, and adds the author to `authors`. */
function withoutSource(text: string, authors: string[]): string {
  const rest = withoutRoom(text);
  if (!rest.endsWith(AUTHOR_END)) return rest;

  // The name lies between two `**`, and is not empty.
  const end = rest.length - AUTHOR_END.length;
  const start = rest.indexOf('**', end - MAX_AUTHOR_LENGTH - 2);
  if (start + 2 >= end) return rest;
  authors.push(rest.slice(start + 2, end));
  return rest.slice(0, start);
}

/** Removes `#lobby · ` from the end of a text. A `#` within the bold name of an author is no room. */
function withoutRoom(text: string): string {
  if (!text.endsWith(SEPARATOR)) return text;

  const before = text.slice(0, -SEPARATOR.length);
  const roomStart = before.indexOf('#', before.lastIndexOf(' ') + 1);
  return roomStart === -1 || before.endsWith('**') ? text : text.slice(0, roomStart);
}

/** Turns the quoted action `Ann waves` into `… waves`, if Ann is among the authors. */
function withoutActor(line: string, authors: readonly string[]): string {
  const actor = authors.findLast((name) => line.startsWith(`${name} `));
  if (actor !== undefined) return OMITTED + line.slice(actor.length);

  // A quote may end within the name: `Ann Lee waves` was cut to `Ann …`, or twice to `Ann … …`.
  const beforeCut = line.replace(/(?<! …)(?: …)+$/u, '');
  return beforeCut !== line && authors.some((name) => name.startsWith(beforeCut)) ? OMITTED : line;
}
