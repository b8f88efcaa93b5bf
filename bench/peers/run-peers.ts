import { levelName } from '../levels.ts';
import { MessageTally, progressLine } from '../load/run-load.ts';
import { measure, type Duration, type Level, type Measurement } from '../measure.ts';
import { untilSteady, type WarmUp } from '../steady-rate.ts';
import { LOAD_KINDS, type System } from '../system/system.ts';
import { untilIdle } from '../system/until-idle.ts';
import type { Contender } from './contenders.ts';

export interface PeersOptions {
  readonly contenders: readonly Contender[];
  readonly levels: readonly Level[];
  readonly rounds: number;
  /** How long new servers are loaded before the first level, so that compiled code and caches are warm. */
  readonly warmUpMs: number;
  /** The length of a window of each level's warm-up, which lasts until the rate is steady. */
  readonly warmMs: number;
  readonly runMs: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

export interface PeerSample {
  /** The contender's name. */
  readonly system: string;
  readonly level: Level;
  readonly round: number;
  readonly warmUp: WarmUp;
  readonly measurement: Measurement;
  /**
   * The compactions that the servers started at this level, including its unmeasured load. Null if the system
   * does not report them.
   */
  readonly compactions: number | null;
}

const WARM_UP_LEVEL: Level = { inFlight: 1024, connections: 16 };

/**
 * Measures each system once in each round, and reverses their order from round to round. Only one system runs
 * at a time, on new servers, so that no background work disturbs another. Throws if a system has not stored
 * what it acknowledged, or if the signal aborts. The servers are stopped in every case.
 */
export async function runPeers(options: PeersOptions): Promise<readonly PeerSample[]> {
  const { contenders, rounds, signal } = options;
  const samples: PeerSample[] = [];
  for (let round = 1; round <= rounds; round += 1)
    for (const { name, start } of round % 2 === 1 ? contenders : contenders.toReversed()) {
      const system = await start(signal);
      try {
        samples.push(...(await unlessAborted(signal, () => measureLevels(system, name, round, options))));
      } finally {
        await system.stop();
      }
    }
  return samples;
}

async function measureLevels(
  system: System,
  name: string,
  round: number,
  { levels, warmUpMs, warmMs, runMs, say }: PeersOptions,
): Promise<readonly PeerSample[]> {
  const tally = new MessageTally(system);
  const serverCount = system.pids.length;
  const run = async (level: Level, duration: Duration): Promise<Measurement> => {
    // The load is prepared for each run, because the leader may have changed.
    const measurement = await measure(system, await system.load(LOAD_KINDS.leader), level, duration);
    if (system.pids.length < serverCount) throw new Error(`A server of ${name} has ended.`);
    tally.add(system, measurement);
    await tally.check();
    return measurement;
  };
  await run(WARM_UP_LEVEL, { warmMs: 0, runMs: warmUpMs });
  await untilIdle([system]);

  const samples: PeerSample[] = [];
  for (const level of levels) {
    let warmUp: WarmUp = { counts: [], isSteady: false };
    const untilWarm = async (acknowledged: () => number): Promise<void> => {
      warmUp = await untilSteady(acknowledged, warmMs);
    };

    const before = await system.compactions?.();
    const measurement = await run(level, { warmMs: 0, untilWarm, runMs });
    const after = await system.compactions?.();
    if (measurement.acknowledged.count === 0)
      throw new Error(`${name} acknowledged nothing with ${levelName(level)} in flight. Raise --run-ms.`);

    const compactions = before === undefined || after === undefined ? null : after.started - before.started;
    samples.push({ system: name, level, round, warmUp, measurement, compactions });
    say(progressLine(round, name, level, measurement));
  }
  return samples;
}

/** Rejects as soon as the signal aborts, without waiting for the work. */
function unlessAborted<Result>(signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    void work()
      .then(resolve, reject)
      .finally(() => signal.removeEventListener('abort', abort));
  });
}
