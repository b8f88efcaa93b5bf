import type { Circumstances } from '../circumstances.ts';
import { levelName } from '../levels.ts';
import { median } from '../load/summary.ts';
import type { Measurement } from '../measure.ts';
import { figure, markdownTable } from '../report/table.ts';
import type { PeerDescription } from './peers.ts';
import type { PeerSample } from './run-peers.ts';

/** Conclave's figure divided by another system's in the same round, over all rounds. */
export interface Ratio {
  readonly median: number;
  readonly lowest: number;
  readonly highest: number;
}

/** The medians over the rounds, of one system at one level. */
export interface PeerRow {
  readonly level: string;
  readonly system: string;
  readonly rate: number;
  readonly p50: number;
  readonly p99: number;
  readonly serverCpuUs: number;
  readonly clientCpuUs: number;
  /** The ratios are null for Conclave itself, and if Conclave was not measured. */
  readonly rateRatio: Ratio | null;
  readonly p99Ratio: Ratio | null;
  /** The compactions in each round. Empty if the system does not report them. */
  readonly compactions: readonly number[];
}

type Figure = (measurement: Measurement) => number;

const rate: Figure = (measurement) => measurement.rate;
const p99: Figure = ({ acknowledged }) => acknowledged.p99;

export function summarizePeers(samples: readonly PeerSample[]): readonly PeerRow[] {
  const levels = new Set(samples.map(({ level }) => levelName(level)));
  const systems = new Set(samples.map(({ system }) => system));
  return [...levels].flatMap((level) => {
    const atLevel = samples.filter((sample) => levelName(sample.level) === level);
    const conclave = atLevel.filter(({ system }) => system === 'conclave');
    return [...systems].map((system) => {
      const own = atLevel.filter((sample) => sample.system === system);
      const medianOf = (pick: Figure): number => median(own.map(({ measurement }) => pick(measurement)));
      return {
        level,
        system,
        rate: medianOf(rate),
        p50: medianOf(({ acknowledged }) => acknowledged.p50),
        p99: medianOf(p99),
        serverCpuUs: medianOf(({ serverCpuUs }) => serverCpuUs),
        clientCpuUs: medianOf(({ clientCpuUs }) => clientCpuUs),
        rateRatio: system === 'conclave' ? null : ratioByRound(conclave, own, rate),
        p99Ratio: system === 'conclave' ? null : ratioByRound(conclave, own, p99),
        compactions: own.flatMap(({ compactions }) => compactions ?? []),
      };
    });
  });
}

function ratioByRound(
  conclave: readonly PeerSample[],
  other: readonly PeerSample[],
  pick: Figure,
): Ratio | null {
  const ratios = conclave.flatMap(({ round, measurement }) => {
    const sameRound = other.find((sample) => sample.round === round);
    return sameRound === undefined ? [] : pick(measurement) / pick(sameRound.measurement);
  });
  if (ratios.length === 0) return null;
  return { median: median(ratios), lowest: Math.min(...ratios), highest: Math.max(...ratios) };
}

const HEAD = [
  'in flight',
  'system',
  'a second',
  'p50 ms',
  'p99 ms',
  'server CPU µs',
  'client CPU µs',
  "Conclave's rate ÷ this",
  "Conclave's p99 ÷ this",
];

/** The table of results, what each system guarantees, and the conditions of the measurement. */
export function peersReport(
  samples: readonly PeerSample[],
  peers: readonly PeerDescription[],
  { at, commit, machine, node }: Circumstances,
): string {
  const summary = summarizePeers(samples);
  const rows = summary.map((row) => [
    row.level,
    row.system,
    ...[row.rate, row.p50, row.p99, row.serverCpuUs, row.clientCpuUs].map(figure),
    formatRatio(row.rateRatio),
    formatRatio(row.p99Ratio),
  ]);
  const rounds = new Set(samples.map(({ round }) => round)).size;
  const otherCores = median(samples.map(({ measurement }) => measurement.otherCores));
  return [
    markdownTable(HEAD, rows),
    '',
    'What an acknowledgement guarantees:',
    ...peers.map(({ name, version, guarantee }) => `- ${name} ${version}: ${guarantee}`),
    '',
    ...samples.flatMap(failureLine),
    ...samples.flatMap(unsteadyLine),
    ...summary.flatMap(compactionLine),
    `Medians of ${rounds} rounds. A ratio is the median of the ratios within each round, with the lowest and the highest.`,
    'Three servers on loopback without encryption, clients on the leader, texts of 100 bytes, a closed loop. Conclave has its default settings, with raised quotas.',
    'After each run, every system but the relay was checked to store what it had acknowledged.',
    `CPU: user and system time for each acknowledged write, of all three servers with their child processes, or of the load generator. Other processes used ${otherCores.toFixed(2)} cores.`,
    `${at}, commit ${commit}, Node ${node}, ${machine}.`,
  ].join('\n');
}

function formatRatio(ratio: Ratio | null): string {
  if (ratio === null) return '';
  return `${ratio.median.toFixed(2)} (${ratio.lowest.toFixed(2)} to ${ratio.highest.toFixed(2)})`;
}

function compactionLine({ system, level, compactions }: PeerRow): readonly string[] {
  if (compactions.length === 0) return [];
  return [
    `Compactions that the three servers of ${system} started with ${level} in flight, in each round: ${compactions.join(', ')}.`,
  ];
}

function unsteadyLine({ system, level, round, warmUp }: PeerSample): readonly string[] {
  if (warmUp.isSteady) return [];
  return [
    `Warning: in round ${round} with ${levelName(level)} in flight, ${system} reached no steady rate. Raise --warm-ms.`,
  ];
}

function failureLine({ system, level, round, measurement }: PeerSample): readonly string[] {
  const { refused, unanswered } = measurement;
  if (refused + unanswered === 0) return [];
  return [
    `Warning: in round ${round} with ${levelName(level)} in flight, ${system} refused ${refused} writes and left ${unanswered} unanswered.`,
  ];
}
