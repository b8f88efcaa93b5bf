/* What `conclave doctor` has found, and how it is printed. */

import type { NodeAnswer } from '../api/query-node.ts';
import type { Colours } from '../output.ts';
import { judgeCluster } from './cluster-health.ts';

/** The results of the checks, one sentence each. Only `toDo` affects the exit code. */
export interface Findings {
  /** What is broken: it fails now, or will fail by itself if nobody acts. */
  readonly toDo: readonly string[];
  /** The steps that an operator has yet to take, though the chat works. Each names its command or guide. */
  readonly toSetUp?: readonly string[];
  /** The consequences of an operator's choice. They stand out like problems. */
  readonly warnings?: readonly string[];
  /** What cannot be checked yet. */
  readonly unknown: readonly string[];
  /** Plain information. */
  readonly known?: readonly string[];
}

/** Formats the findings, one per line, with an empty line between their kinds. Pure. */
export function report(
  { toDo, toSetUp = [], warnings = [], unknown, known = [] }: Findings,
  answers: readonly NodeAnswer[],
  paint: Colours,
): string {
  const headline = toSetUp.length === 0 ? 'Nothing to do' : 'Nothing is broken';
  const nodes = answers.length === 1 ? 'the node is' : `all ${answers.length} nodes are`;
  const health =
    toDo.length === 0
      ? [paint('green', `${headline}: ${nodes} healthy (${judgeCluster(answers).line}).`)]
      : ['Broken:', ...toDo.map((sentence) => paint('yellow', sentence))];

  const setUp =
    toSetUp.length === 0 ? [] : ['Still to set up:', ...toSetUp.map((sentence) => `- ${sentence}`)];

  const notes = [
    ...warnings.map((sentence) => paint('yellow', `Warning: ${sentence}`)),
    ...unknown.map((what) => paint('dim', `Not known yet: ${what}.`)),
    ...known.map((sentence) => paint('dim', `${sentence}.`)),
  ];

  return [health, setUp, notes]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}
