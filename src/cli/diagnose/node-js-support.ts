import { DAY_MS } from '../../base/units.ts';

/**
 * The last day on which each supported version of Node.js gets security fixes
 * (https://nodejs.org/en/about/previous-releases).
 */
const END_OF_LIFE: ReadonlyMap<number, string> = new Map([[26, '2029-04-30']]);
/** How long before that day an upgrade is recommended. */
const NOTICE_MS = 90 * DAY_MS;

/**
 * Recommends an upgrade if this version of Node.js gets no security fixes, or will soon get none. Empty for a
 * version that is not listed. Pure.
 */
export function nodeJsAdvice(version: string, nowMs: number): readonly string[] {
  const major = Number.parseInt(version, 10);
  const lastDay = END_OF_LIFE.get(major);
  if (lastDay === undefined) return [];

  const supportLeftMs = Date.parse(lastDay) + DAY_MS - nowMs;
  if (supportLeftMs > NOTICE_MS) return [];

  const problem =
    supportLeftMs > 0
      ? `gets security fixes only until ${lastDay}`
      : `has had no security fixes since ${lastDay}`;
  return [`Node.js ${major} ${problem}. Upgrade to the current LTS version`];
}
