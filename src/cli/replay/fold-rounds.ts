import type { StepExplanation } from './explain.ts';
import type { Step } from './replay-recording.ts';

export interface ExplainedStep {
  readonly step: Step;
  readonly explained: StepExplanation;
  /** How many later steps were folded into this one. */
  repeats?: number;
}

/** A row, and the earlier row that it repeats. */
interface Repeat {
  readonly row: ExplainedStep;
  readonly first: ExplainedStep;
}

/**
 * Folds the rounds of an election that change nothing into their first rows. Such a step repeats an earlier
 * row in the same term, and changes neither term nor vote. A change of role is folded only together with the
 * change that undoes it, so that each lane still shows its node's role.
 * For example, n2 starts a pre-vote, gives it up, starts another and gives that up too. The last two rows
 * are folded into the first two. If it starts a third and wins, that start keeps its row.
 */
export function foldRounds(steps: readonly ExplainedStep[]): ExplainedStep[] {
  const rows = new Set<ExplainedStep>();
  const fold = ({ row, first }: Repeat): void => {
    rows.delete(row);
    first.repeats = (first.repeats ?? 0) + 1;
  };

  const firstRows = new Map<string, ExplainedStep>();
  /** For each node, its last change of role if that was a repeat. The next change decides if it is folded. */
  const pendingChanges = new Map<string, Repeat>();
  for (const { step, explained } of steps) {
    const { node, before, after } = step;
    const row = { step, explained };
    rows.add(row);

    // Look for an earlier row that says the same. The section tells refusals with different reasons apart.
    const { what, section } = explained;
    const key = JSON.stringify([what, section, before.term, before.vote, after.term, after.vote]);
    const first = firstRows.get(key);
    if (first === undefined) firstRows.set(key, row);

    if (before.role === after.role) {
      if (first !== undefined) fold({ row, first });
      continue;
    }

    // The role changes. If this change and the pending one are repeats that cancel out, both are folded.
    const pending = pendingChanges.get(node);
    pendingChanges.delete(node);
    if (first === undefined) continue;
    const undoesPending = pending !== undefined && pending.row.step.before.role === after.role;
    if (undoesPending) {
      fold(pending);
      fold({ row, first });
    } else {
      pendingChanges.set(node, { row, first });
    }
  }

  return [...rows];
}
