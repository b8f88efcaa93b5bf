import type { Circumstances } from '../circumstances.ts';
import { median } from '../load/summary.ts';
import type { Release } from '../releases/release.ts';
import { figure, markdownTable } from '../report/table.ts';

/** The processor time of opening each room, in milliseconds, with the other release and with this one. */
export interface BesideRound {
  readonly other: readonly number[];
  readonly own: readonly number[];
}

export interface BesideResults {
  readonly otherName: string;
  /** Describes the rooms, in the order of the costs. */
  readonly rooms: readonly string[];
  readonly rounds: readonly BesideRound[];
}

export type RunBeside = (
  other: Release,
  rounds: number,
  say: (line: string) => void,
  signal: AbortSignal,
) => Promise<BesideResults>;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export function besideReport(
  { otherName, rooms, rounds }: BesideResults,
  { at, commit, machine, node }: Circumstances,
): string {
  const rowOf = (title: string, costOf: (costs: readonly number[]) => number): string[] => {
    const ratios = rounds.map(({ other, own }) => costOf(own) / costOf(other));
    return [
      title,
      figure(median(rounds.map(({ other }) => costOf(other)))),
      figure(median(rounds.map(({ own }) => costOf(own)))),
      `${figure(median(ratios))} (${figure(Math.min(...ratios))}–${figure(Math.max(...ratios))})`,
    ];
  };

  const rows = [
    ...rooms.map((room, index) => rowOf(room, (costs) => costs[index] ?? NaN)),
    rowOf('all of them', sum),
  ];
  const table = markdownTable(['processor ms to open', otherName, 'this', 'ratio (lowest–highest)'], rows);
  return `${table}\n\nMedians of ${rounds.length} rounds. ${at}, commit ${commit}, Node ${node}, ${machine}.`;
}
