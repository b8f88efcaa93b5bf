import { DAY_MS } from '../../base/units.ts';

/**
 * The last day on which each major version of Node.js gets security fixes
 * (https://nodejs.org/en/about/previous-releases).
 */
const END_OF_LIFE: ReadonlyMap<number, string> = new Map([
  [20, '2026-04-30'],
  [22, '2027-04-30'],
  [23, '2025-06-01'],
  [24, '2028-04-30'],
  [25, '2026-06-01'],
  [26, '2029-04-30'],
]);
/** How long before that day an upgrade is recommended. */
const NOTICE_MS = 90 * DAY_MS;

/**
 * Recommends an upgrade if this version of Node.js gets no security fixes, or will soon get none. Empty for a
 * version that is not listed. Pure.
 */
export function nodeJsAdvice(version: string, nowMs: number): readonly string[] {
  const major = Number.parseInt(version, 10);
  const lastDay = END_OF_LIFE.get(major);
  const supportLeftMs = (day: string): number => Date.parse(day) + DAY_MS - nowMs;
  if (lastDay === undefined || supportLeftMs(lastDay) > NOTICE_MS) return [];

  // Recommend only LTS versions (even numbers) with about a year of support left.
  const supported = [...END_OF_LIFE]
    .filter(([other, day]) => other > major && other % 2 === 0 && supportLeftMs(day) > 4 * NOTICE_MS)
    .map(([other]) => other);
  const problem =
    supportLeftMs(lastDay) > 0
      ? `gets security fixes only until ${lastDay}`
      : `has had no security fixes since ${lastDay}`;
  const target = supported.length === 0 ? 'the current LTS version' : `Node.js ${supported.join(' or ')}`;
  return [`Node.js ${major} ${problem}. Upgrade to ${target}`];
}
