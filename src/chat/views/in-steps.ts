/* Builds long lists without blocking the event loop. The state may change at each `yield`. */

import type { Pausing } from '../../base/cold-store.ts';
import { countCopy, countEntries } from '../../base/work.ts';
import { Turn } from '../state/budgets.ts';

/** Maps a copy of the keys to items, and leaves out those that are null. */
export function* mapInSteps<Key, Item>(
  keys: Iterable<Key>,
  itemOf: (key: Key) => Item | null,
): Pausing<Item[]> {
  const turn = new Turn();
  const items: Item[] = [];
  for (const key of Array.from(keys)) {
    while (turn.isOver()) yield;
    countEntries(1);
    const item = itemOf(key);
    if (item !== null) items.push(item);
  }
  return items;
}

/** A stable merge sort. All levels of the recursion share one `turn`. */
export function* sortInSteps<Item>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
  turn = new Turn(),
): Pausing<readonly Item[]> {
  if (items.length < 2) return items;

  countCopy(items.length);
  const left = yield* sortInSteps(items.slice(0, items.length >> 1), compare, turn);
  const right = yield* sortInSteps(items.slice(left.length), compare, turn);

  const merged: Item[] = [];
  for (let l = 0, r = 0; merged.length < items.length;) {
    while (turn.isOver()) yield;
    countEntries(1);

    // The left item wins a tie, which keeps equal items in their order.
    const isLeft = r === right.length || (l < left.length && compare(left[l] as Item, right[r] as Item) <= 0);
    merged.push((isLeft ? left[l++] : right[r++]) as Item);
  }
  return merged;
}
