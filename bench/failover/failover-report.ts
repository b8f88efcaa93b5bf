import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import { median, quantile } from '../load/summary.ts';
import { PROBE_EVERY_MS } from './prober.ts';
import { FAULTS, type FailoverResult } from './run-failover.ts';

const BAR_WIDTH = 50;
const EDGES_MS = [10, 20, 30, 50, 75, 100, 150, 200, 300, 450, 600, 1_000, 2_000, Number.POSITIVE_INFINITY];
const SPREAD_HEAD = ['trials', 'least ms', 'median', 'p95', 'worst'];

const spreadOf = (ms: readonly number[]): readonly string[] => [
  String(ms.length),
  ...[Math.min(...ms), median(ms), quantile(ms, 0.95), Math.max(...ms)].map(figure),
];

export function failoverReport(
  results: readonly FailoverResult[],
  { at, commit, machine, node }: Circumstances,
): string {
  const rows = results.map(({ blow, silencesMs, acknowledged, unknown, stored }) => [
    blow,
    ...spreadOf(silencesMs),
    String(acknowledged),
    String(unknown),
    String(stored),
  ]);
  const head = ['blow', ...SPREAD_HEAD, 'acknowledged', 'in doubt', 'stored'];

  const userRows = results
    .filter(({ ownUsers }) => ownUsers.length > 0)
    .flatMap(({ blow, ownUsers }) => [
      [`send after ${blow}`, ...spreadOf(ownUsers.map(({ sendMs }) => sendMs))],
      [`receive after ${blow}`, ...spreadOf(ownUsers.map(({ receiveMs }) => receiveMs))],
    ]);

  return [
    markdownTable(head, rows),
    '',
    ...(userRows.length > 0 ? [markdownTable(["the leader's own users", ...SPREAD_HEAD], userRows), ''] : []),
    ...results.flatMap((result) => [FAULTS[result.blow], ...histogram(result.silencesMs), '']),
    `Silence: the longest time without an acknowledgement, of messages sent after the blow, one to each node every ${PROBE_EVERY_MS} ms.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

/** One line for each bucket of durations. Empty buckets at both ends are left out. */
export function histogram(silencesMs: readonly number[]): readonly string[] {
  const counts = EDGES_MS.map(
    (edge, index) =>
      silencesMs.filter((ms) => ms < edge && ms >= (index === 0 ? 0 : (EDGES_MS[index - 1] ?? 0))).length,
  );
  const maxCount = Math.max(...counts);
  const first = counts.findIndex((count) => count > 0);
  const last = counts.findLastIndex((count) => count > 0);
  return counts.flatMap((count, index) => {
    if (index < first || index > last) return [];
    const edge = EDGES_MS[index] ?? 0;
    const name = edge === Number.POSITIVE_INFINITY ? 'longer' : `< ${edge} ms`;
    return [
      `${name.padStart(10)} ${String(count).padStart(4)} ${'█'.repeat(Math.ceil((count / maxCount) * BAR_WIDTH))}`,
    ];
  });
}
