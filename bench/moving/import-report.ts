import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import type { ImportResult } from './run-import.ts';

const MEGABYTE = 2 ** 20;

export function importReport(
  results: readonly ImportResult[],
  { at, commit, machine, node }: Circumstances,
): string {
  const head = [
    'release',
    'messages',
    'seconds',
    'CPU s of the command',
    'its memory MB',
    'CPU s of the nodes',
    'memory of a node MB',
    'others wait: median ms',
    '99 % ms',
    'longest ms',
    'longest before ms',
    'cores used by others',
  ];
  const rows = results.map((it) => [
    it.release,
    it.messages.toLocaleString('en'),
    figure(it.seconds),
    figure(it.commandCpuSeconds),
    figure(it.commandBytes / MEGABYTE),
    figure(it.nodesCpuSeconds),
    figure(it.nodeBytes / MEGABYTE),
    figure(median(it.meanwhileMs)),
    figure(it.meanwhileMs.toSorted((a, b) => a - b)[Math.floor((it.meanwhileMs.length - 1) * 0.99)] ?? 0),
    figure(longest(it.meanwhileMs)),
    figure(longest(it.beforeMs)),
    figure(it.otherCores),
  ]);
  return [
    markdownTable(head, rows),
    '',
    'Others write a message each 10 ms at each node.',
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

/** Unlike `Math.max(...values)`, this works for any number of values. */
const longest = (values: readonly number[]): number => values.reduce((max, value) => Math.max(max, value), 0);
