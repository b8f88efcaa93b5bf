import { measure, type Duration, type Level } from '../measure.ts';
import { untilIdle } from '../system/until-idle.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { pickFollower, dataBytesOf, restartFollower, type Restart } from '../system/restart-follower.ts';
import { LOAD_KINDS } from '../system/system.ts';

export interface RestartOptions {
  /** The minimum size of the follower's data folder. */
  readonly mib: number;
  /** Characters of each message. */
  readonly textLength: number;
  readonly starts: number;
  readonly say: (line: string) => void;
}

export interface RestartResult {
  readonly textLength: number;
  readonly stored: number;
  readonly starts: readonly Restart[];
}

const LEVEL: Level = { inFlight: 1024, connections: 16 };
const FILLING: Duration = { warmMs: 0, runMs: 2_000 };
const MIB = 1024 * 1024;

/**
 * Fills a cluster of three with default snapshot settings. Then kills and restarts a follower several times
 * while the cluster is idle.
 */
export async function runRestart({ mib, textLength, starts, say }: RestartOptions): Promise<RestartResult> {
  const system = await ClusterSystem.start();
  try {
    const source = await system.load(LOAD_KINDS.leader, textLength);
    const follower = await pickFollower(system);
    // A snapshot shrinks the folder, so the size counts only once the cluster is idle.
    while (dataBytesOf(system, follower) < mib * MIB) {
      await measure(system, source, LEVEL, FILLING);
      if (dataBytesOf(system, follower) >= mib * MIB) await untilIdle([system]);
    }
    const stored = await system.stored();
    say(`${stored} messages stored`);
    const done: Restart[] = [];
    while (done.length < starts) {
      const start = await restartFollower(system);
      say(`start ${done.push(start)}: ready after ${Math.round(start.readyAfterMs)} ms`);
      await untilIdle([system]);
    }
    if ((await system.stored()) !== stored) throw new Error('messages have gone');
    return { textLength, stored, starts: done };
  } finally {
    await system.stop();
  }
}
