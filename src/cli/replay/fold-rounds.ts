import type { StepExplanation } from './explain.ts';
import type { Step } from './replay-recording.ts';

export interface ExplainedStep {
  readonly step: Step;
  readonly explained: StepExplanation;
  /** How many later steps were folded into this one. */
  repeats?: number;
}

/**
 * Folds the rounds of an election that change nothing into their first rows. Such a step repeats an earlier
 * row in the same term, and changes neither term nor vote. A change of role is folded only together with the
 * change that undoes it, so that each lane still shows its node's role.
 */
export function foldRounds(steps: readonly ExplainedStep[]): ExplainedStep[] {
  const rows = new Set<ExplainedStep>();
  const firstRows = new Map<string, ExplainedStep>();
  /** For each node, its last change of role if that was a repeat, with the row that it repeats. */
  const repeatedChanges = new Map<string, readonly [repeat: ExplainedStep, first: ExplainedStep]>();
  const fold = (repeat: ExplainedStep, first: ExplainedStep): void => {
    rows.delete(repeat);
    first.repeats = (first.repeats ?? 0) + 1;
  };

  for (const { step, explained } of steps) {
    const { node, before, after } = step;
    const row = { step, explained };
    rows.add(row);

    // The section tells refusals with different reasons apart.
    const { what, section } = explained;
    const key = JSON.stringify([what, section, before.term, before.vote, after.term, after.vote]);
    const first = firstRows.get(key);
    if (first === undefined) firstRows.set(key, row);

    if (before.role === after.role) {
      if (first !== undefined) fold(row, first);
      continue;
    }

    const change = repeatedChanges.get(node);
    repeatedChanges.delete(node);
    if (first === undefined) continue;
    if (change?.[0].step.before.role === after.role) {
      fold(...change);
      fold(row, first);
    } else repeatedChanges.set(node, [row, first]);
  }
  return [...rows];
}
