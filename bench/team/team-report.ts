import type { Circumstances } from '../circumstances.ts';
import { quantile } from '../load/summary.ts';
import { figure, markdownTable } from '../report/table.ts';
import type { Counters } from './node-counters.ts';
import { VISITED, type TeamDay, type TeamOptions } from './team-day.ts';

const COUNTERS = ['log entries', 'syncs', 'kB to the disk', 'kB dirtied', 'processor ms'];

/**
 * Three tables: what was counted in each phase, what that is for one hour, line, message or page, and how
 * long the user of the visits waited.
 */
export function teamReport(
  { phases, visits }: TeamDay,
  {
    pages,
    lines,
    direct,
    missed,
    paceMs,
    restMs,
    heartbeatMs,
    latency = 0,
    release = 'this clone',
  }: TeamOptions,
  { at, commit, machine, node }: Circumstances,
): string {
  const totals = markdownTable(
    ['in all', 'seconds', ...COUNTERS],
    phases.map(({ name, seconds, counted }) => [name, figure(seconds), ...cellsOf(counted, 1)]),
  );
  const shares = markdownTable(
    ['for each', ...COUNTERS, 'p50 ms', 'p99 ms', 'worst ms'],
    phases.map(({ name, unit, units, counted, latenciesMs }) => [
      `${unit}: ${name}`,
      ...cellsOf(counted, units),
      ...[0.5, 0.99, 1].map((share) => figure(quantile(latenciesMs, share))),
    ]),
  );
  const waits = markdownTable(
    ['one user waits until', 'p50 ms', 'worst ms'],
    Object.keys(visits[0] ?? {}).map((name) => {
      const waitsMs = visits.map((visit) => visit[name]!);
      return [name, figure(quantile(waitsMs, 0.5)), figure(Math.max(...waitsMs))];
    }),
  );

  const heartbeat = heartbeatMs === undefined ? '' : ` The heartbeat is ${heartbeatMs} ms.`;
  return [
    totals,
    '',
    shares,
    '',
    waits,
    '',
    `The page and the nodes are those of ${release}. A round trip between them is delayed by ${latency} ms, and connecting takes two.`,
    `The one user has unread lines in ${VISITED.rooms} rooms and ${VISITED.directConversations} direct conversations. A page rests once it has its last reply.`,
    `${pages} pages on three nodes. A room's phase has ${lines} lines, and there are ${direct} direct messages, one every ${paceMs} ms.${heartbeat}`,
    `Each phase with messages ends with a rest of ${restMs} ms, or two with viewers. Its figures include what idle nodes use in that time and between the messages.`,
    'Syncs, bytes and processor time are sums over the nodes. Every page has received every message exactly once.',
    "The disk's bytes include those of other processes. The dirtied bytes are the nodes' own, but count Linux's cache in units of up to 256 KiB.",
    `Latency is from sending to each recipient. In the morning, it lasts until a page has loaded its lists and Activity, and read ${missed} missed lines.`,
    'All pages share one thread, so a latency includes the work of the pages that were served earlier.',
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

function cellsOf(counted: Counters, units: number): readonly string[] {
  const { entries, syncs, diskBytes, dirtiedBytes, processorMs } = counted;
  return [entries, syncs, diskBytes / 1_000, dirtiedBytes / 1_000, processorMs].map((total) =>
    figure(total / units),
  );
}
