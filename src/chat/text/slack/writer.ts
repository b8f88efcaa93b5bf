/*
 * Writes lines of spans in the chat's markup, so that the chat's parser reads back what they say. A span
 * holds a meaning, such as a link or code, and a piece is a part of the text that is written for it.
 */

import { joinPieces } from './literals.ts';
import { fenceFor, piecesOf, type Piece } from './pieces.ts';
import { wordsOf, type Line, type Span } from './spans.ts';
import { withStyleMarks } from './styles.ts';
import { wouldJoinTable } from './tables.ts';

/** How many lines are written before a node may do other work. */
const LINES_PER_STEP = 20;

const QUOTE = '> ';
const MIN_FENCE_LENGTH = 3;

const plainPiece = (text: string, role: Piece['role']): Piece => ({
  text,
  role,
  hasMentions: false,
  styles: [],
  endsInUrl: false,
});

const LINE_BREAK = plainPiece('\n', 'syntax');
const QUOTE_MARKER = plainPiece(QUOTE, 'syntax');

export function* writeLines(lines: readonly Line[]): Generator<void, string> {
  const pieces: Piece[] = [];
  const separated = lines.flatMap(withBlocksApart);

  for (const [index, line] of separated.entries()) {
    const { spans, isQuoted } = line;
    if ((index + 1) % LINES_PER_STEP === 0) yield;

    if (index > 0) pieces.push(LINE_BREAK);
    if (wouldJoinTable(line, separated[index - 1])) pieces.push(LINE_BREAK);
    if (isQuoted) pieces.push(QUOTE_MARKER);

    // Each line of quoted code needs the marker.
    for (const piece of piecesOfLine(spans))
      pieces.push(isQuoted ? { ...piece, text: piece.text.replaceAll('\n', `\n${QUOTE}`) } : piece);
  }
  yield;

  return yield* joinPieces(pieces);
}

function piecesOfLine(spans: readonly Span[]): readonly Piece[] {
  const [first] = spans;
  if (first?.kind !== 'block') return withStyleMarks(piecesOf(spans));

  const fence = fenceFor(first.text, MIN_FENCE_LENGTH);
  return [plainPiece(`${fence}\n${first.text}\n${fence}`, 'code')];
}

/** Inline code cannot begin or end with a backtick, which would merge with its fence. */
const needsBlock = (span: Span): boolean =>
  span.kind === 'block' || (span.kind === 'code' && (span.text.startsWith('`') || span.text.endsWith('`')));

/** Gives each block a line of its own. A block of white space is left out, because it would be no code. */
function withBlocksApart(line: Line): readonly Line[] {
  if (!line.spans.some(needsBlock)) return [line];

  // The parts alternate between prose and blocks. `prose` is always the last one.
  let prose: Span[] = [];
  const parts = [prose];
  for (const span of line.spans) {
    if (needsBlock(span)) {
      prose = [];
      parts.push([{ kind: 'block', text: wordsOf([span]) }], prose);
      continue;
    }

    // The space after a block would indent the next line.
    const followsBlock = prose.length === 0 && parts.length > 1;
    prose.push(followsBlock && span.kind === 'text' ? { ...span, text: span.text.trimStart() } : span);
  }
  return parts.filter((spans) => wordsOf(spans).trim() !== '').map((spans) => ({ ...line, spans }));
}
