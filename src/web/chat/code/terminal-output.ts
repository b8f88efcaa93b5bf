/* Turns what a program wrote to a terminal into the plain lines that stayed on the screen. */

// oxlint-disable no-control-regex

/** Splits output into escape sequences, control characters and text. The last sequence may be cut off. */
const PIECE = new RegExp(
  [
    // A color or a movement of the cursor. Captures its parameters and its command.
    /\x1b\[([0-?]*)[ -/]*([@-~]?)/,
    // A window's title, a link's address, or data for the terminal.
    /\x1b[\]PX^_][^\x07\x1b\n]*/,
    // Any other sequence, such as the choice of a character set.
    /\x1b[ -/]*[0-~]?/,
    // Captures text.
    /([\t\P{Cc}]+)/u,
    // A run of zeros, or one other control character.
    /\0+|\p{Cc}/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);
/** The control characters that programs put between fields, as `find -print0` does. */
const SEPARATOR = /^[\0\x01\v\x1c-\x1f]$/;

/** Removes colors and other control sequences. A redrawn line, such as a progress bar, appears once. */
export function plainOutput(output: string): string {
  const lines: string[] = [];
  let row = 0;
  /** Whether the cursor is at the start of its row, so that further text replaces the row. */
  let isAtStart = true;

  for (const [piece, parameters, command, text] of output.matchAll(PIECE)) {
    const line = (lines[row] ??= '');
    const count = Number(parameters) || 1;

    if (text !== undefined) {
      lines[row] = isAtStart ? text : line + text;
      isAtStart = false;
    } else if (piece === '\n' || command === 'B') {
      // Down, but by at most one new row.
      row = Math.min(lines.length, row + count);
      isAtStart = true;
    } else if (command === 'A' || command === 'F') {
      // Up.
      row = Math.max(0, row - count);
      isAtStart = true;
    } else if (piece === '\r' || (command === 'G' && count === 1)) {
      // Back to the first column.
      isAtStart = true;
    } else if (piece === '\b' || command === 'D') {
      // Left. `man` writes a bold letter as the letter, a backspace, and the letter again.
      lines[row] = line.slice(0, -count);
    } else if (command === 'K' && (isAtStart || count === 2)) {
      // Erase the row.
      lines[row] = '';
    } else if (!isAtStart && (SEPARATOR.test(piece) || command === 'C' || command === 'G')) {
      // A gap between columns.
      lines[row] = `${line} `;
    }
  }

  lines[row] ??= '';
  return lines.join('\n');
}
