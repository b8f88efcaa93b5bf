import { expect } from 'vitest';

/**
 * Asserts `expect(actual, message).toEqual(expected)`, for hot loops. Each call of `expect` costs more than a
 * step of most properties, so it is skipped if both values are plainly equal.
 */
export function expectEqual(actual: unknown, expected: unknown, message?: string): void {
  if (!isPlainlyEqual(actual, expected)) expect(actual, message).toEqual(expected);
}

/** Compares primitives, arrays and plain objects. Other values count as equal only if they are identical. */
function isPlainlyEqual(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;

  if (Array.isArray(a) && Array.isArray(b)) {
    for (let at = 0; at < a.length; at += 1) if (!isPlainlyEqual(a[at], b[at])) return false;
    return a.length === b.length;
  }

  if (!isPlainObject(a) || !isPlainObject(b)) return false;
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && isPlainlyEqual(a[key], b[key]))
  );
}

const isPlainObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' &&
  value !== null &&
  Object.getPrototypeOf(value) === Object.prototype &&
  Object.getOwnPropertySymbols(value).length === 0;
