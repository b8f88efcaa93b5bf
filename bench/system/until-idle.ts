import { setTimeout as sleep } from 'node:timers/promises';
import { processorTimeUs } from './proc-stat.ts';
import type { System } from './system.ts';

const POLL_EVERY_MS = 1_000;
/** An idle cluster uses about a tenth of a core for its clocks. */
const RESTING_CORES = 0.3;
/** A node starts a postponed snapshot up to a second after the load ends, so one quiet poll is too few. */
const QUIET_POLLS = 2;
const MAX_WAIT_MS = 60_000;

/** Waits up to a minute until the servers finish their background work, such as a snapshot. */
export async function untilIdle(systems: readonly System[]): Promise<void> {
  const spentUs = (): number =>
    systems.flatMap(({ pids }) => pids).reduce((total, pid) => total + processorTimeUs(pid), 0);
  let quietPolls = 0;
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS && quietPolls < QUIET_POLLS; waitedMs += POLL_EVERY_MS) {
    const before = spentUs();
    await sleep(POLL_EVERY_MS);
    const isResting = spentUs() - before < RESTING_CORES * POLL_EVERY_MS * 1_000;
    quietPolls = isResting && !(await isCompacting(systems)) ? quietPolls + 1 : 0;
  }
}

/** A compaction that waits for the disk uses no processor time, so the systems are asked. */
async function isCompacting(systems: readonly System[]): Promise<boolean> {
  for (const system of systems) {
    const compactions = await system.compactions?.();
    if (compactions?.isPending === true) return true;
  }
  return false;
}
