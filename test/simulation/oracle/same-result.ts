import type { ChatResult } from '../../../src/chat/state/result.ts';

/** Whether two results are equal, ignoring the order of their fields. */
export function sameResult(a: ChatResult, b: ChatResult): boolean {
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  return keys.every((key) => {
    const [left, right] = [(a as Record<string, unknown>)[key], (b as Record<string, unknown>)[key]];
    return left === right || JSON.stringify(sorted(left)) === JSON.stringify(sorted(right));
  });
}

/** A copy with sorted keys, and with iterables as arrays. */
function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, sorted);
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
