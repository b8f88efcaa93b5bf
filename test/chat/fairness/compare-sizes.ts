import { GROWTH, TURN, violationsIn, type Violation } from './bounds.ts';
import { CAPPED, type Capped } from './capped-requests.ts';
import type { Trial } from './measure.ts';
import type { MeteredWorker } from './metered-worker.ts';
import { describeScenario, type Scenario } from './scenarios.ts';

/** N. It must fill a page of history and an unread count, which hold 100 lines each. */
const SIZE = 110;

/** Whether the violation rests on a ratio of two sizes, and is not expected. */
const needsConfirming = (violation: Violation): boolean =>
  ['total', 'growth'].includes(violation.bound) && !CAPPED.some((entry) => isListedIn(entry, violation));

const keyOf = ({ name, bound }: Violation): string => `${name} ${bound}`;

/** Measures a scenario at size N and at 10 N, and returns its violations. */
export async function compareSizes(
  worker: MeteredWorker,
  scenario: Scenario,
  options: Partial<Trial> = {},
): Promise<readonly Violation[]> {
  const trial = { scenario, turn: TURN, ...options };
  const violationsFrom = async (size: number): Promise<readonly Violation[]> => {
    const small = await worker.measure({ ...trial, size });
    const large = await worker.measure({ ...trial, size: GROWTH * size });
    return violationsIn(small, large, size);
  };

  const violations = await violationsFrom(SIZE);
  if (!violations.some(needsConfirming)) return violations;

  // Linear work can break the bound on the total if lines are cheaper in the smallest chats. For example, one
  // search in a history file takes 190 steps per command at N, 245 at 2 N, and about 280 from 10 N to 100 N.
  // A bounded turn varies too: another search's takes 450 steps at N, 1,050 at 10 N, and 700 at 100 N.
  // Work that really grows too fast breaks the bound again from 2 N to 20 N.
  const confirmed = new Set((await violationsFrom(2 * SIZE)).map(keyOf));
  return violations.filter((violation) => !needsConfirming(violation) || confirmed.has(keyOf(violation)));
}

/** Whether this entry of `CAPPED` excuses the violation. */
export const isListedIn = ({ requests }: Capped, { name, bound }: Violation): boolean =>
  ['growth', 'turn'].includes(bound) && requests.some((listed) => listed === name);

export function expectNone(violations: readonly Violation[], scenario: Scenario): void {
  const texts = violations.map(({ text }) => `${text}. The shape: ${describeScenario(scenario)}.`);
  if (texts.length > 0) throw new Error(texts.slice(0, 10).join('\n'));
}
