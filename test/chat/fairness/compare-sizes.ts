import { GROWTH, TURN, violationsIn, type Violation } from './bounds.ts';
import type { Capped } from './capped-requests.ts';
import type { Trial } from './measure.ts';
import type { MeteredWorker } from './metered-worker.ts';
import { describeScenario, type Scenario } from './scenarios.ts';

/** N. It must fill a page of history and an unread count, which hold 100 lines each. */
const SIZE = 110;

const isOfTotal = ({ bound }: Violation): boolean => bound === 'total';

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
  if (!violations.some(isOfTotal)) return violations;

  // Linear work can break the bound on the total if lines are cheaper in the smallest chats. For example, one
  // search in a history file takes 190 steps per command at N, 245 at 2 N, and about 280 from 10 N to 100 N.
  // Work that really grows too fast breaks the bound again from 2 N to 20 N.
  const confirmed = new Set((await violationsFrom(2 * SIZE)).filter(isOfTotal).map(({ name }) => name));
  return violations.filter((violation) => !isOfTotal(violation) || confirmed.has(violation.name));
}

/** Whether this entry of `CAPPED` excuses the violation. */
export const isListedIn = ({ requests }: Capped, { name, bound }: Violation): boolean =>
  bound === 'turn' && requests.some((listed) => listed === name);

export function expectNone(violations: readonly Violation[], scenario: Scenario): void {
  const texts = violations.map(({ text }) => `${text}. The shape: ${describeScenario(scenario)}.`);
  if (texts.length > 0) throw new Error(texts.slice(0, 10).join('\n'));
}
