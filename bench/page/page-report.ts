import type { Circumstances } from '../circumstances.ts';
import { median } from '../load/summary.ts';
import { figure, markdownTable } from '../report/table.ts';

const ACTIONS = ['first visit', 'switching rooms', 'a keystroke', 'opening Activity'] as const;

/** The processor time of each action, in milliseconds. */
export type Costs = Readonly<Record<(typeof ACTIONS)[number], number>>;

/** One visit to the chat with five rooms, and one to the lived-in chat. */
export interface PageRound {
  readonly small: Costs;
  readonly full: Costs;
}

export type RunPage = (
  rounds: number,
  say: (line: string) => void,
  signal: AbortSignal,
) => Promise<readonly PageRound[]>;

export function pageReport(
  rounds: readonly PageRound[],
  { at, commit, machine, node }: Circumstances,
): string {
  const rows = ACTIONS.map((action) => {
    const ratios = rounds.map(({ small, full }) => full[action] / small[action]);
    return [
      action,
      figure(median(rounds.map(({ small }) => small[action]))),
      figure(median(rounds.map(({ full }) => full[action]))),
      `${figure(median(ratios))} (${figure(Math.min(...ratios))}–${figure(Math.max(...ratios))})`,
    ];
  });

  const table = markdownTable(['processor ms for', '5 rooms', '120 rooms', 'ratio (lowest–highest)'], rows);
  return `${table}\n\nMedians of ${rounds.length} rounds. ${at}, commit ${commit}, Node ${node}, ${machine}.`;
}
