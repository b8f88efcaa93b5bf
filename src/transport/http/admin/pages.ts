/* Splits the operators' lists of accounts and rooms into pages. */

import { z } from 'zod';
import { wholeParameter } from '../whole-parameter.ts';

/** The most accounts or conversations scanned for one page. A search with few matches takes several pages. */
const MAX_SCANNED = 10_000;

/** Selects a page of accounts or rooms with a creation index above `after`. */
export const PageQuery = z.strictObject({
  after: wholeParameter().default(0),
  max: wholeParameter(1, 1_000).default(100),
});

/**
 * Collects up to `max` items whose indexes follow `after`, and are at most `last`. `itemAt` returns null for
 * an index to skip. `next` is the `after` of the next page, and null on the last page.
 */
export function scanPage<Item>(
  { after, max }: z.infer<typeof PageQuery>,
  last: number,
  itemAt: (index: number) => Item | null,
): { readonly found: readonly Item[]; readonly next: number | null } {
  const found: Item[] = [];
  let index = after;
  const end = Math.min(last, after + MAX_SCANNED);
  while (index < end && found.length < max) {
    index += 1;
    const item = itemAt(index);
    if (item !== null) found.push(item);
  }
  return { found, next: index < last ? index : null };
}
