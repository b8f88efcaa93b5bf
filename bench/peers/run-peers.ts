import { levelName } from '../levels.ts';
import { MessageTally, progressLine } from '../load/run-load.ts';
import { measure, type Duration, type Level, type Measurement } from '../measure.ts';
import { LOAD_KINDS, type System } from '../system/system.ts';
import { untilIdle } from '../system/until-idle.ts';
import { PEERS, type PeerName } from './peers.ts';

export interface PeersOptions extends Duration {
  readonly systems: readonly PeerName[];
  readonly levels: readonly Level[];
  readonly rounds: number;
  /** How long new servers are loaded before the first level, so that compiled code and caches are warm. */
  readonly warmUpMs: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

export interface PeerSample {
  readonly system: PeerName;
  readonly level: Level;
  readonly round: number;
  readonly measurement: Measurement;
}

const WARM_UP_LEVEL: Level = { inFlight: 1024, connections: 16 };

/**
 * Measures each system once in each round, and reverses their order from round to round. Only one system runs
 * at a time, on new servers, so that no background work disturbs another. Throws if a system has not stored
 * what it acknowledged, or if the signal aborts. The servers are stopped in every case.
 */
export async function runPeers(options: PeersOptions): Promise<readonly PeerSample[]> {
  const { systems, rounds, signal } = options;
  const samples: PeerSample[] = [];
  for (let round = 1; round <= rounds; round += 1)
    for (const name of round % 2 === 1 ? systems : systems.toReversed()) {
      const system = await PEERS[name].start(signal);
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
  name: PeerName,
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
    const measurement = await run(level, { warmMs, runMs });
    if (measurement.acknowledged.count === 0)
      throw new Error(`${name} acknowledged nothing with ${levelName(level)} in flight. Raise --run-ms.`);
    samples.push({ system: name, level, round, measurement });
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
