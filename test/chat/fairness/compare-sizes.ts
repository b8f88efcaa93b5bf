import { GROWTH, TURN, violationsIn, type Violation } from './bounds.ts';
import type { Capped } from './capped-requests.ts';
import type { Trial } from './measure.ts';
import type { MeteredWorker } from './metered-worker.ts';
import { describeScenario, type Scenario } from './scenarios.ts';

/** N. It must fill a page of history and an unread count, which hold 100 lines each. */
const SIZE = 110;

/** Measures a scenario at size N and at 10 N, and returns its violations. */
export async function compareSizes(
  worker: MeteredWorker,
  scenario: Scenario,
  options: Partial<Trial> = {},
): Promise<readonly Violation[]> {
  const trial = { scenario, turn: TURN, ...options };
  const small = await worker.measure({ ...trial, size: SIZE });
  const large = await worker.measure({ ...trial, size: GROWTH * SIZE });
  return violationsIn(small, large, SIZE);
}

/** Whether this entry of `CAPPED` excuses the violation. */
export const isListedIn = ({ requests }: Capped, { name, bound }: Violation): boolean =>
  bound === 'turn' && requests.some((listed) => listed === name);

export function expectNone(violations: readonly Violation[], scenario: Scenario): void {
  const texts = violations.map(({ text }) => `${text}. The shape: ${describeScenario(scenario)}.`);
  if (texts.length > 0) throw new Error(texts.slice(0, 10).join('\n'));
}
