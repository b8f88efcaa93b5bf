/*
 * Removes the names that earlier forwards have added to a text. Every release has written the same heading in
 * all languages, `**Ann** · #lobby · [time](https://node/#/17)`, with or without the room. Below it, an
 * action such as `/me waves` became `Ann waves`.
 */

/** Stands for a hidden author, and for the rest of a quote that was cut. */
export const OMITTED = '…';

/** The part of a heading before its link, also after an edit has moved it. Captures the author. */
const SOURCE = /(?:\*\*(.{1,200})\*\* · )?(?:#\S{1,50} · )?(?=\[[^\]]{1,60}\]\(\S{1,300}\/#\/\d+\))/gu;
/** A short bold line at which a quote was cut. It may be a heading that has lost its link. */
const CUT_HEADING = /^\*\*.{0,400} …$/u;
/** Splits a line into the marks of quotes and lists, and the rest. */
const MARKS = /^((?:> ?|[-*•] | )*)(.*)$/su;

/** Returns the text without the authors and rooms of the forwards that it quotes, at any depth. */
export function withoutEarlierSources(text: string): string {
  const authors: string[] = [];
  const dropSource = (_: string, author?: string): string => {
    if (author !== undefined) authors.push(author);
    return '';
  };

  const lines = text.split('\n').map((line) => {
    // Quoting has put a word joiner after each `@`, also within names. The next quote adds it again.
    const [, marks = '', rest = ''] = MARKS.exec(line.replaceAll('@\u2060', '@')) ?? [];
    const words = withoutActor(rest.replaceAll(SOURCE, dropSource), authors);
    return marks + (marks !== '' && CUT_HEADING.test(words) ? OMITTED : words);
  });
  return lines.join('\n');
}

/** Hides the name with which a quoted action begins, even if the quote was cut within that name. */
function withoutActor(line: string, authors: readonly string[]): string {
  const actor = authors.findLast((name) => line.startsWith(`${name} `));
  if (actor !== undefined) return OMITTED + line.slice(actor.length);

  const beforeCut = line.replace(/( …)+$/u, '');
  return beforeCut !== line && authors.some((name) => name.startsWith(beforeCut)) ? OMITTED : line;
}
