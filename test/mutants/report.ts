/* Formats the output of `npm run mutants`. */

import type { Verdict } from './hunt.ts';
import { formatOrigin, type Mutant } from './mutant.ts';

/** The output of `--list`, with each bug's effect, its origin and the check that should catch it. */
export function listOf(mutants: readonly Mutant[]): string {
  const entries = mutants.map((mutant) =>
    [
      mutant.name,
      mutant.breaks,
      `origin: ${formatOrigin(mutant.origin)}`,
      `planted in: ${mutant.file}`,
      `looked for in: ${describeCheck(mutant)}`,
    ].join('\n    '),
  );
  return [`Planted bugs: ${mutants.length}`, ...entries].join('\n\n');
}

function describeCheck({ heldBy, theme }: Mutant): string {
  if (heldBy !== undefined) return heldBy;
  return theme === undefined ? 'any run of the simulator' : `runs of the simulator with the theme "${theme}"`;
}

/** The result for one bug, in one line. */
export function verdictLine({ name }: Mutant, verdict: Verdict): string {
  if (verdict.kind === 'held') return `held        ${name}: ${verdict.by}: ${verdict.what}`;
  if (verdict.kind === 'unchecked') return `NOT CHECKED ${name}: ${verdict.why}`;

  const effort = `${verdict.runs} runs, ${verdict.events} events, ${Math.round(verdict.seconds)} s`;
  if (verdict.kind === 'survived') return `NOT CAUGHT  ${name}: ${effort}`;

  const [what = ''] = verdict.what.split('\n');
  return `caught      ${name}: seed ${verdict.seed}, ${effort}: ${what}`;
}
