/*
 * Removes the names that earlier forwards have added to a text. Every release has written the same heading in
 * all languages, `**Ann** · #lobby · [time](https://node/#/17)`, with or without the room. Below it, an
 * action such as `/me waves` became `Ann waves`.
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
/** Splits a line into the marks of quotes and lists, and the rest. */
const MARKS = /^((?:> ?|[-*•] | )*)(.*)$/su;

/** Returns the text without the authors and rooms of the forwards that it quotes, at any depth. */
export function withoutEarlierSources(text: string): string {
  const authors: string[] = [];

  const lines = text.split('\n').map((line) => {
    // Quoting has put a word joiner after each `@`, also within names. The next quote adds it again.
    const [, marks = '', rest = ''] = MARKS.exec(line.replaceAll('@\u2060', '@')) ?? [];
    // Every second part is a link, so each text but the last precedes one.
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
  const lastWord = text.endsWith(SEPARATOR) ? text.slice(0, -SEPARATOR.length).split(' ').at(-1) : undefined;
  const hasRoom = lastWord?.includes('#') === true && !lastWord.endsWith('**');
  const roomLength = hasRoom ? lastWord.length - lastWord.indexOf('#') + SEPARATOR.length : 0;
  const rest = text.slice(0, text.length - roomLength);
  if (!rest.endsWith(AUTHOR_END)) return rest;

  const end = rest.length - AUTHOR_END.length;
  const start = rest.indexOf('**', end - MAX_AUTHOR_LENGTH - 2);
  if (start + 2 >= end) return rest;
  authors.push(rest.slice(start + 2, end));
  return rest.slice(0, start);
}

/** Hides the name with which a quoted action begins, even if the quote was cut within that name. */
function withoutActor(line: string, authors: readonly string[]): string {
  const actor = authors.findLast((name) => line.startsWith(`${name} `));
  if (actor !== undefined) return OMITTED + line.slice(actor.length);

  const beforeCut = line.replace(/(?<! …)(?: …)+$/u, '');
  return beforeCut !== line && authors.some((name) => name.startsWith(beforeCut)) ? OMITTED : line;
}
