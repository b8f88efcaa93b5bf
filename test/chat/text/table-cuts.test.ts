/* How `splitText` cuts a table that is longer than a message. */

import { describe, expect, it } from 'vitest';
import { splitText } from '../../../src/chat/text/split-text.ts';

const HEADER = '| a | b |\n|---|--:|\n';
const ROW = `| 1 | ${'word '.repeat(20)}|`;
const tableOf = (rowCount: number, header = HEADER): string => header + Array(rowCount).fill(ROW).join('\n');
const quoted = (text: string): string => text.replaceAll(/^/gm, '> ');

describe('a long table', () => {
  it('is cut between its rows, and repeats its header, also in a quote', () => {
    expect(splitText(tableOf(3), 200)).toEqual(Array(3).fill(tableOf(1)));
    expect(splitText(quoted(tableOf(2)), 200)).toEqual(Array(2).fill(quoted(tableOf(1))));
  });

  it('begins in the next part if its first row does not fit', () => {
    const prose = 'x'.repeat(170);
    expect(splitText(`${prose}\n${tableOf(1)}`, 200)).toEqual([prose, tableOf(1)]);
  });

  it('continues a very long cell in its column', () => {
    const [, rest] = splitText(`${HEADER}| 1 | ${'word '.repeat(37)}|`, 200);
    expect(rest).toBe(`${HEADER}| | word word |`);
  });

  it('repeats neither a mention nor a very long header', () => {
    const secondPart = (cell: string) => splitText(tableOf(2, HEADER.replace('a', cell)), 200)[1];
    expect(secondPart('@ann')).toContain('| @\u034fann | b |');
    expect(secondPart('a'.repeat(50))).toBe(`| | |\n|-|-|\n${ROW}`);
  });

  it('is cut like other text if it is code, or would need too many parts', () => {
    expect(splitText(`\`\`\`\n${tableOf(3)}\n\`\`\``, 200)[1]).not.toContain(HEADER);
    expect(splitText(tableOf(3), 200, 2)).toHaveLength(2);
  });
});
