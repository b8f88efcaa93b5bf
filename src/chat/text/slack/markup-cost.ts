/*
 * Estimates the work of converting a text, before it is done. A node answers nobody meanwhile, and a text of
 * nothing but marks takes twenty times as long as prose.
 */

import type { Span as Range } from '../links.ts';

/** The costs are in proportion to the time that each thing takes. */
const LINE_COST = 1;
const MARK_COST = 4;
const REFERENCE_COST = 8;

/**
 * Matches a reference such as `<@U1>`, a line break, or a mark such as `*`. None is a part of a name, so a
 * text can end before each. A row of stars or tildes, as in a log, takes the time of one.
 */
const SIGN = /<[^<>\n]*>|[\n`]|\*+|~+|(?<![\w.-])_/g;

/**
 * Returns the length of a text's longest prefix that costs at most `maxCost`, and its cost.
 * @param codes the ranges of the text's code. The prefix ends in none.
 * @param skipsCode whether the code stays code, which takes no work. If not, it is text like any other.
 */
export function affordablePrefix(
  text: string,
  codes: readonly Range[],
  skipsCode: boolean,
  maxCost: number,
): { readonly end: number; readonly cost: number } {
  let codeIndex = 0;
  let cost = 0;

  SIGN.lastIndex = 0;
  for (let found = SIGN.exec(text); found !== null; found = SIGN.exec(text)) {
    const { index, 0: sign } = found;

    // Find the code that contains this sign, or else the next code after it.
    while ((codes[codeIndex]?.end ?? Infinity) <= index) codeIndex += 1;
    const code = codes[codeIndex];

    const total = cost + costOf(sign);
    if (total > maxCost) return { end: Math.min(index, code?.start ?? index), cost };
    cost = total;

    // If the sign has opened that code, the search continues behind it.
    if (skipsCode && code !== undefined && code.start < SIGN.lastIndex) SIGN.lastIndex = code.end;
  }
  return { end: text.length, cost };
}

function costOf(sign: string): number {
  if (sign === '\n') return LINE_COST;
  if (!sign.startsWith('<')) return MARK_COST;

  // The label of a reference may have marks of its own.
  const label = sign.includes('|') ? sign.slice(sign.indexOf('|')) : '';
  return REFERENCE_COST + MARK_COST * (label.match(/[*~`_]/g)?.length ?? 0);
}
