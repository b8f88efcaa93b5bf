import { describe } from '../faults/fault-runner.ts';
import type { Outcome } from '../run.ts';
import { formatEvent, isWorthReporting } from './format-event.ts';

/**
 * The report of a failed run: the broken invariant, a replay command, the faults and the last `eventCount`
 * events.
 */
export function failureReport(
  { plan, failure, events, simulatedMs, last }: Outcome,
  eventCount: number,
): string {
  if (failure === null) return '';
  const { seed, drawnWith, nodes, budget, steps } = plan;
  const options = [
    `--seed ${seed}`,
    ...drawnWith,
    `--nodes ${nodes} --budget ${budget}`,
    ...(steps === null ? [] : [`--steps ${steps}`]),
  ];
  return [
    `seed ${seed} broke: ${failure.invariant}`,
    `  ${failure.what}`,
    `  after ${events} events, ${simulatedMs} ms of simulated time, ${nodes} nodes, ${budget} the budget of destroyed disks`,
    `  replay: npm run simulate -- ${options.join(' ')}`,
    'faults:',
    ...plan.faults.map((fault) => `  at ${fault.atMs} ms, ${describe(fault)}`),
    'the last events:',
    ...last.filter(isWorthReporting).slice(-eventCount).map(formatEvent),
  ].join('\n');
}
