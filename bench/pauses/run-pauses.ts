import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeDataDir } from '../../src/config/cluster-config.ts';
import { measure, type Duration, type Level } from '../measure.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { pickFollower, kill } from '../system/followers.ts';
import { LOAD_KINDS, type LoadSource } from '../system/system.ts';
import { PauseNotes } from './pause-notes.ts';
import { PauseWatch, type PauseRow } from './pause-watch.ts';

export interface PausesOptions {
  readonly messages: number;
  readonly say: (line: string) => void;
}

/** Saturates the machine. A node's thread then also waits for a core, which counts as a pause. */
const FULL: Level = { inFlight: 1024, connections: 16 };
const FILLING: Duration = { warmMs: 0, runMs: 2_000 };
/** Leaves cores free, so the remaining pauses are the node's own. */
const LIGHT: Level = { inFlight: 8, connections: 8 };
const A_WHILE: Duration = { warmMs: 0, runMs: 1_000 };
/** How long the load continues after a stage's action. */
const AFTERWARDS_MS = 5_000;
/** Small, so that several snapshots are taken, and a follower that was emptied needs one. */
const STORAGE = { snapshotBytes: 32 * 1_024 * 1_024, trailingBytes: 1_024 * 1_024 };

/**
 * Fills a cluster of three at full speed. Then measures pauses under light load in three stages: each node
 * takes a snapshot, a wiped follower receives and installs one, and a restarted follower loads its own.
 */
export async function runPauses({ messages, say }: PausesOptions): Promise<readonly PauseRow[]> {
  const notes = new PauseNotes();
  const system = await ClusterSystem.start({ storage: STORAGE });
  const watch = new PauseWatch(system, notes, 'filled, all cores busy');
  try {
    const source = await system.load(LOAD_KINDS.leader);
    while ((await system.stored()) < messages) await measure(system, source, FULL, FILLING);
    say(`${await system.stored()} messages stored`);
    const stage = async (name: string, action: () => Promise<void>): Promise<void> => {
      watch.begin(name);
      await underLoad(system, source, action);
      say(`${name}: ${await system.stored()} messages stored`);
    };
    await stage('snapshots taken', () => watch.untilAllTookOne());
    await stage('a follower emptied', () => watchRestart(system, watch, 'emptied'));
    await stage('a follower restarted', () => watchRestart(system, watch, 'as it was'));
    return await watch.end();
  } finally {
    await watch.end();
    await system.stop();
    notes.remove();
  }
}

/** Runs an action under light load, which continues for a while afterwards. */
async function underLoad(
  system: ClusterSystem,
  source: LoadSource,
  action: () => Promise<void>,
): Promise<void> {
  const end = new AbortController();
  const load = async (): Promise<void> => {
    while (!end.signal.aborted) await measure(system, source, LIGHT, A_WHILE);
  };
  const runAction = async (): Promise<void> => {
    try {
      await action();
      await sleep(AFTERWARDS_MS);
    } finally {
      end.abort();
    }
  };
  await Promise.all([load(), runAction()]);
}

async function watchRestart(
  system: ClusterSystem,
  watch: PauseWatch,
  folder: 'emptied' | 'as it was',
): Promise<void> {
  const follower = await pickFollower(system, folder === 'emptied' ? 1 : 2);
  await kill(system, follower);
  if (folder === 'emptied') rmSync(nodeDataDir(system.config, follower.id), { recursive: true });
  const again = system.cluster.start(follower);
  await again.started;
  watch.serves(again.node, again.pid);
  await system.leader();
}
