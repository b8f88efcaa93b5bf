import { measure, type Duration, type Level, type Measurement } from '../measure.ts';
import { untilIdle } from '../system/until-idle.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { RelaySystem } from '../system/relay-system.ts';
import { LOAD_KINDS, type LoadKindName, type LoadSource, type System } from '../system/system.ts';
import { levelName } from '../levels.ts';

export interface LoadOptions {
  readonly levels: readonly Level[];
  readonly kinds: readonly LoadKindName[];
  /** Whether to also measure the relay with a minimal chat on top. */
  readonly bareChat: boolean;
  readonly rounds: number;
  readonly duration: Duration;
  readonly say: (line: string) => void;
}

/** One measurement of one contender, at one level, in one round. */
export interface Sample {
  readonly contender: string;
  readonly level: Level;
  readonly round: number;
  readonly measurement: Measurement;
}

interface Contender {
  readonly name: string;
  readonly system: System;
  readonly source: LoadSource;
}

/**
 * Each contender is loaded for this long before measuring, so that its code is compiled as in a long-running
 * service.
 */
const WARM_UP: Duration = { warmMs: 0, runMs: 10_000 };
const WARM_UP_LEVEL: Level = { inFlight: 1024, connections: 16 };
export const RELAY = 'relay';

/**
 * Loads the cluster and the relay alternately at each level, so that both see the same disturbances. Each
 * round starts new processes. Throws if a round ends with acknowledged messages missing, or with extra ones.
 */
export async function runLoad(options: LoadOptions): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for (let round = 1; round <= options.rounds; round += 1) {
    const relays = [await RelaySystem.start()];
    if (options.bareChat) relays.push(await RelaySystem.start('chat'));
    const cluster = await ClusterSystem.start();
    try {
      samples.push(...(await oneRound(options, round, relays, cluster)));
    } finally {
      for (const system of [...relays, cluster]) await system.stop();
    }
  }
  return samples;
}

async function oneRound(
  { levels, kinds, duration, say }: LoadOptions,
  round: number,
  relays: readonly RelaySystem[],
  cluster: ClusterSystem,
): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  const contenders: Contender[] = [];
  for (const relay of relays)
    contenders.push({ name: relay.name, system: relay, source: await relay.load() });
  for (const kind of kinds)
    contenders.push({ name: kind, system: cluster, source: await cluster.load(LOAD_KINDS[kind]) });
  const account = new MessageTally(cluster);
  for (const { system, source } of contenders)
    account.add(system, await measure(system, source, WARM_UP_LEVEL, WARM_UP));
  await untilIdle([...relays, cluster]);
  for (const level of levels) {
    for (const { name, system, source } of contenders) {
      const measurement = await measure(system, source, level, duration);
      account.add(system, measurement);
      samples.push({ contender: name, level, round, measurement });
      say(progressLine(round, name, level, measurement));
    }
  }
  if (kinds.every((kind) => LOAD_KINDS[kind].recipients === 'offline')) await account.check();
  return samples;
}

/**
 * Checks that a system stores all acknowledged messages, plus at most the unanswered ones. The relay is not
 * checked, because it overwrites its log.
 */
export class MessageTally {
  readonly #system: System;
  #acknowledged = 0;
  #unanswered = 0;

  constructor(system: System) {
    this.#system = system;
  }

  add(system: System, { acknowledgedInAll, unanswered }: Measurement): void {
    if (system !== this.#system) return;
    this.#acknowledged += acknowledgedInAll;
    this.#unanswered += unanswered;
  }

  async check(): Promise<void> {
    const stored = await this.#system.stored();
    if (stored === null) return;
    if (stored < this.#acknowledged || stored > this.#acknowledged + this.#unanswered)
      throw new Error(
        `${this.#system.name}: ${this.#acknowledged} messages were acknowledged and ${this.#unanswered} not answered, but ${stored} are stored`,
      );
  }
}

export function progressLine(round: number, name: string, level: Level, it: Measurement): string {
  const { p50, p99, p999 } = it.acknowledged;
  const times = [p50, p99, p999].map((ms) => ms.toFixed(2)).join(' / ');
  const troubles =
    it.refused + it.unanswered > 0 ? `, ${it.refused} refused, ${it.unanswered} unanswered` : '';
  return `round ${round}, ${levelName(level)} in flight, ${name}: ${Math.round(it.rate)} a second, ${times} ms, servers ${it.serverCpuUs.toFixed(1)} µs each, others ${it.otherCores.toFixed(2)} cores${troubles}`;
}
