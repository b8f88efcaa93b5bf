import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { median } from '../load/summary.ts';
import { measure } from '../measure.ts';
import { figure, markdownTable } from '../report/table.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { peakResidentBytes, processorTimeUs } from '../system/proc-stat.ts';
import { LOAD_KINDS } from '../system/system.ts';
import { flagsOf, inTurns, type Release } from './release.ts';

export interface StartsOptions {
  readonly releases: readonly Release[];
  /**
   * Each release starts on the log and snapshots that it wrote itself. By default, the first one writes for
   * all.
   */
  readonly ownData?: boolean;
  readonly nodes: number;
  readonly messages: number;
  readonly inFlight: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** One start of all nodes, until each has applied its whole log. */
export interface Start {
  readonly release: string;
  /** Of all nodes together. */
  readonly cpuS: number;
  readonly wallS: number;
  /** Of the node that needed the most. */
  readonly peakMiB: number;
}

/**
 * Kills all nodes after they have stored the messages, and starts each release on a copy of their folders.
 */
export async function runStarts(options: StartsOptions): Promise<readonly Start[]> {
  const { releases, rounds, ownData = false, say } = options;
  const clusters: KilledCluster[] = [];
  try {
    for (const { program } of ownData ? releases : releases.slice(0, 1))
      clusters.push(await killedCluster(program, options));
    const starts: Start[] = [];
    for (const release of inTurns(releases, rounds)) {
      const start = await clusters[ownData ? releases.indexOf(release) : 0]?.start(release);
      if (start !== undefined) starts.push(start);
      say(JSON.stringify(start));
    }
    return starts;
  } finally {
    for (const cluster of clusters) await cluster.remove();
  }
}

interface KilledCluster {
  /** Starts the release on a copy of the folders, and kills it once it is ready. */
  start(release: Release): Promise<Start>;
  remove(): Promise<void>;
}

async function killedCluster(
  writer: string,
  { nodes, messages, inFlight, say }: StartsOptions,
): Promise<KilledCluster> {
  const system = await ClusterSystem.start({ nodes, program: writer });
  const { cluster, config, folder } = system;
  const [data, saved] = [join(folder.path, 'data'), join(folder.path, 'saved')];
  const kill = async (): Promise<void> => {
    for (const node of cluster.processes) node.signal('SIGKILL');
    await Promise.all(cluster.processes.map(({ exited }) => exited));
  };
  let stored = 0;
  try {
    const source = await system.load(LOAD_KINDS.leader);
    const level = { inFlight, connections: Math.min(16, inFlight) };
    for (let sent = 0; sent < messages;) {
      // Each run adds accounts, so runs are long. The last ones are short, so that all writers stop at nearly
      // the same count.
      const runMs = messages - sent > 250_000 ? 2_000 : 250;
      sent += (await measure(system, source, level, { warmMs: 0, runMs })).acknowledged.count;
    }
    stored = await system.stored();
    say(`${stored} messages stored`);
    await kill();
    cpSync(data, saved, { recursive: true });
  } catch (error) {
    await system.stop();
    throw error;
  }
  const start = async ({ name, program }: Release): Promise<Start> => {
    rmSync(data, { recursive: true });
    cpSync(saved, data, { recursive: true });
    const flags = await flagsOf(program);
    const beganMs = performance.now();
    for (const node of config.nodes) cluster.start(node, program, flags);
    await system.leader();
    const { pids } = system;
    const figures = {
      release: name,
      cpuS: pids.reduce((sum, pid) => sum + processorTimeUs(pid), 0) / 1e6,
      wallS: (performance.now() - beganMs) / 1_000,
      peakMiB: Math.max(...pids.map(peakResidentBytes)) / 2 ** 20,
    };
    if ((await system.stored()) !== stored) throw new Error('messages have gone');
    await kill();
    return figures;
  };
  return { start, remove: () => system.stop() };
}

export function startsReport(starts: readonly Start[]): string {
  const rows = [...new Set(starts.map(({ release }) => release))].map((name) => {
    const own = starts.filter(({ release }) => release === name);
    const medians = (['cpuS', 'wallS', 'peakMiB'] as const).map((key) => median(own.map((it) => it[key])));
    return [name, ...medians.map((it) => figure(it))];
  });
  return markdownTable(['release', 'processor s', 'ready after s', 'peak MiB of a node'], rows);
}
