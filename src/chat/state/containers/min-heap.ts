/*
 * A binary min-heap in an array. The item at position n has no higher key than its children, at 2n + 1
 * and 2n + 2. Unlike a sort, building one can pause, and costs little if only the first items are needed.
 */

import type { Pausing } from '../../../base/cold-store.ts';
import { countEntries } from '../../../base/work.ts';
import type { Turn } from '../budgets.ts';

interface Item {
  readonly key: number;
}

export function* buildHeap(items: Item[], turn: Turn): Pausing<void> {
  // Only the first half of the positions has children.
  for (let at = items.length >> 1; at >= 0; at -= 1) {
    while (turn.isOver()) yield;
    const item = items[at];
    if (item !== undefined) siftDown(items, item, at);
  }
}

export function addToHeap<Added extends Item>(heap: Added[], item: Added): void {
  // The item begins at the end, and moves up while its parent has a higher key.
  let at = heap.length;
  while (at > 0) {
    const parentAt = (at - 1) >> 1;
    const parent = heap[parentAt];
    if (parent === undefined || parent.key <= item.key) break;

    heap[at] = parent;
    at = parentAt;
  }
  heap[at] = item;
}

/** Removes and returns the item with the lowest key. */
export function takeLowest<Taken extends Item>(heap: Taken[]): Taken | undefined {
  const [lowest] = heap;
  const last = heap.pop();
  if (last !== undefined && heap.length > 0) siftDown(heap, last);
  return lowest;
}

/** Puts an item at this position, and moves it down while a child has a lower key. */
export function siftDown(heap: Item[], item: Item, start = 0): void {
  let at = start;
  for (;;) {
    countEntries(1);
    const left = heap[2 * at + 1];
    const right = heap[2 * at + 2];
    const isRight = right !== undefined && left !== undefined && right.key < left.key;
    const child = isRight ? right : left;
    if (child === undefined || item.key <= child.key) break;

    heap[at] = child;
    at = 2 * at + (isRight ? 2 : 1);
  }
  heap[at] = item;
}
