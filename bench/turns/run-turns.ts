import { measure, type Level, type Measurement } from '../measure.ts';
import { levelName } from '../levels.ts';
import { MessageTally } from '../load/run-load.ts';
import { untilIdle } from '../system/until-idle.ts';
import type { ClusterSystem } from '../system/cluster-system.ts';
import { LOAD_KINDS, type LoadKindName, type LoadSource } from '../system/system.ts';
import { withSlowDisk, type SlowDisk } from './slow-disks.ts';

export interface TurnsOptions {
  /** The first one is what the others are compared with. */
  readonly contenders: readonly Contender[];
  readonly kinds: readonly LoadKindName[];
  readonly levels: readonly Level[];
  readonly slowDisks: readonly SlowDisk[];
  readonly rounds: number;
  readonly runMs: number;
  readonly say: (line: string) => void;
}

export interface Contender {
  readonly name: string;
  readonly start: () => Promise<ClusterSystem>;
}

/** One round of one load: all contenders, one right after the other. */
export interface TurnsSample {
  readonly kind: LoadKindName;
  readonly level: Level;
  readonly slowDisk: SlowDisk;
  readonly figures: Readonly<Record<string, Measurement>>;
}

/**
 * A resumed node takes its suspension for idle time, and prepares the messages of earlier turns for searches.
 * It notices the load within a second, and stops.
 */
const WARM_MS = 1_200;
const WARM_UP = { warmMs: 0, runMs: 10_000 };
const WARM_UP_LEVEL: Level = { inFlight: 1024, connections: 16 };

/**
 * Loads several clusters alternately, and reverses their order in each round. Throws if a cluster loses a
 * message or its nodes differ.
 */
export async function runTurns(options: TurnsOptions): Promise<readonly TurnsSample[]> {
  const running: RunningCluster[] = [];
  try {
    for (const { name, start } of options.contenders) running.push(new RunningCluster(name, await start()));
    for (const contender of running) await contender.load('spread', WARM_UP_LEVEL, WARM_UP);
    await untilIdle(running.map(({ system }) => system));
    const samples: TurnsSample[] = [];
    for (let round = 1; round <= options.rounds; round += 1)
      for (const kind of options.kinds)
        for (const level of options.levels)
          for (const slowDisk of options.slowDisks) {
            const sequence = round % 2 === 0 ? running : running.toReversed();
            const figures = await oneTurn(sequence, { kind, level, slowDisk, runMs: options.runMs });
            samples.push({ kind, level, slowDisk, figures });
            const rates = Object.entries(figures).map(([name, { rate }]) => `${Math.round(rate)} ${name}`);
            const where = slowDisk === 'none' ? '' : `, slow disk: ${slowDisk}`;
            options.say(
              `round ${round}, ${kind}, ${levelName(level)} in flight${where}: ${rates.join(', ')}`,
            );
          }
    for (const { account } of running) await account.check();
    return samples;
  } finally {
    for (const { system } of running) await system.stop();
  }
}

async function oneTurn(
  sequence: readonly RunningCluster[],
  { kind, level, slowDisk, runMs }: Omit<TurnsSample, 'figures'> & { readonly runMs: number },
): Promise<Readonly<Record<string, Measurement>>> {
  const figures: Record<string, Measurement> = {};
  for (const contender of sequence)
    figures[contender.name] = await withOthersSuspended(contender, sequence, () =>
      withSlowDisk(contender.system, slowDisk, () => contender.load(kind, level, { warmMs: WARM_MS, runMs })),
    );
  return figures;
}

/** Suspends the other clusters meanwhile, because releases differ in their idle CPU use. */
async function withOthersSuspended<Result>(
  { system }: RunningCluster,
  all: readonly RunningCluster[],
  measured: () => Promise<Result>,
): Promise<Result> {
  const others = all.filter((other) => other.system !== system).flatMap((other) => other.system.pids);
  for (const pid of others) process.kill(pid, 'SIGSTOP');
  try {
    return await measured();
  } finally {
    for (const pid of others) process.kill(pid, 'SIGCONT');
  }
}

/** A cluster with the loads that were prepared on it. */
class RunningCluster {
  readonly name: string;
  readonly system: ClusterSystem;
  readonly account: MessageTally;
  readonly #sources = new Map<LoadKindName, { readonly leader: number; readonly source: LoadSource }>();

  constructor(name: string, system: ClusterSystem) {
    this.name = name;
    this.system = system;
    this.account = new MessageTally(system);
  }

  async load(
    kind: LoadKindName,
    level: Level,
    duration: Parameters<typeof measure>[3],
  ): Promise<Measurement> {
    const source = await this.#source(kind);
    const measurement = await measure(this.system, source, level, duration);
    this.account.add(this.system, measurement);
    return measurement;
  }

  /** Prepares the load again if the leader has changed, because its clients then belong on other nodes. */
  async #source(kind: LoadKindName): Promise<LoadSource> {
    const leader = await this.system.leader();
    const known = this.#sources.get(kind);
    if (known?.leader === leader) return known.source;
    const source = await this.system.load(LOAD_KINDS[kind]);
    this.#sources.set(kind, { leader, source });
    return source;
  }
}
