import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';

/** The most processor time of the node's main thread that one turn should take. */
export const LONGEST_TURN_MS = 50;

export interface TimedStep {
  readonly title: string;
  /** The processor time of the longest turn in each attempt; 0 if the node never paused for 10 ms. */
  readonly turnsMs: readonly number[];
}

const bestMs = ({ turnsMs }: TimedStep): number => Math.min(...turnsMs);

/** A table of the `rows` steps whose best attempt has the longest turn. */
export function worstCaseReport(
  steps: readonly TimedStep[],
  rows: number,
  { at, commit, machine, node }: Circumstances,
): string {
  const cells = steps
    .toSorted((a, b) => bestMs(b) - bestMs(a))
    .slice(0, rows)
    .map((step) => [
      step.title,
      figure(bestMs(step)),
      figure(Math.max(...step.turnsMs)),
      String(step.turnsMs.length),
    ]);
  const tooLong = steps.filter((step) => bestMs(step) > LONGEST_TURN_MS);
  return [
    markdownTable(['step', 'best attempt ms', 'slowest attempt ms', 'attempts'], cells),
    '',
    `Processor time of each step's longest turn. ${tooLong.length} of ${steps.length} steps exceeded ${LONGEST_TURN_MS} ms in every attempt. ${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}
