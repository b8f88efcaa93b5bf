import { levelName } from '../levels.ts';
import { median } from '../load/summary.ts';
import type { Circumstances } from '../circumstances.ts';
import type { Measurement } from '../measure.ts';
import { figure, markdownTable } from '../report/table.ts';
import { LOAD_KINDS } from '../system/system.ts';
import type { TurnsSample } from './run-turns.ts';

/** A line for each load and each contender. The first contender is what the others are compared with. */
export function turnsReport(
  samples: readonly TurnsSample[],
  names: readonly string[],
  { at, commit, machine, node }: Circumstances,
): string {
  const [first = ''] = names;
  const loadOf = ({ kind, level, slowDisk }: TurnsSample): string =>
    [kind, levelName(level), slowDisk].join('\n');
  const loads = new Set(samples.map(loadOf));
  const rows = [...loads]
    .map((load) => [load, samples.filter((it) => loadOf(it) === load)] as const)
    .flatMap(([load, own]) =>
      names.map((name) => {
        const of = (pick: (measurement: Measurement) => number): number =>
          median(own.flatMap(({ figures }) => (figures[name] === undefined ? [] : pick(figures[name]))));
        const shareOf = (pick: (measurement: Measurement) => number): string =>
          median(
            own.flatMap(({ figures: { [name]: measurement, [first]: baseline } }) =>
              measurement === undefined || baseline === undefined ? [] : pick(measurement) / pick(baseline),
            ),
          ).toFixed(2);
        return [
          ...load.split('\n'),
          name,
          figure(of(({ rate }) => rate)),
          shareOf(({ rate }) => rate),
          figure(of(({ acknowledged }) => acknowledged.p50)),
          figure(of(({ acknowledged }) => acknowledged.p99)),
          shareOf(({ acknowledged }) => acknowledged.p99),
          figure(of(({ serverCpuUs }) => serverCpuUs)),
          shareOf(({ serverCpuUs }) => serverCpuUs),
        ];
      }),
    );
  const head = [
    'clients',
    'in flight',
    'slow disk',
    'what',
    'a second',
    'share',
    'p50 ms',
    'p99 ms',
    'share',
    'CPU µs',
    'share',
  ];
  const kinds = [...new Set(samples.map(({ kind }) => kind))];
  const clients = kinds.map((kind) => `${kind}: ${LOAD_KINDS[kind].clients}`).join('; ');
  return [
    markdownTable(head, rows),
    '',
    `Medians of ${samples.length / Math.max(1, loads.size)} rounds; a share is that of ${first} in the same round. Clients: ${clients}.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}
