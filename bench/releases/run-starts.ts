import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { median } from '../load/summary.ts';
import { measure } from '../measure.ts';
import { figure, markdownTable } from '../report/table.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { mostResidentBytes, processorTimeUs } from '../system/proc-stat.ts';
import { LOAD_KINDS } from '../system/system.ts';
import { inTurns, type Release } from './release.ts';

export interface StartsOptions {
  /** The first one writes the log. */
  readonly releases: readonly Release[];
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

/** Kills all nodes after they have stored the messages, and starts each release on a copy of the same folders. */
export async function runStarts(options: StartsOptions): Promise<readonly Start[]> {
  const { releases, nodes, messages, inFlight, rounds, say } = options;
  const system = await ClusterSystem.start({ nodes, program: releases[0]?.program ?? '' });
  const { cluster, config, folder } = system;
  const [data, saved] = [join(folder.path, 'data'), join(folder.path, 'saved')];
  const kill = async (): Promise<void> => {
    for (const node of cluster.processes) node.signal('SIGKILL');
    await Promise.all(cluster.processes.map(({ exited }) => exited));
  };
  try {
    const source = await system.load(LOAD_KINDS.leader);
    const level = { inFlight, connections: Math.min(16, inFlight) };
    for (let sent = 0; sent < messages;)
      sent += (await measure(system, source, level, { warmMs: 0, runMs: 2_000 })).acknowledged.count;
    const stored = await system.stored();
    say(`${stored} messages stored`);
    await kill();
    cpSync(data, saved, { recursive: true });
    const starts: Start[] = [];
    for (const { name, program } of inTurns(releases, rounds)) {
      rmSync(data, { recursive: true });
      cpSync(saved, data, { recursive: true });
      const beganMs = performance.now();
      for (const node of config.nodes) cluster.start(node, program);
      await system.leader();
      const { pids } = system;
      starts.push({
        release: name,
        cpuS: pids.reduce((sum, pid) => sum + processorTimeUs(pid), 0) / 1e6,
        wallS: (performance.now() - beganMs) / 1_000,
        peakMiB: Math.max(...pids.map(mostResidentBytes)) / 2 ** 20,
      });
      say(JSON.stringify(starts.at(-1)));
      if ((await system.stored()) !== stored) throw new Error('messages have gone');
      await kill();
    }
    return starts;
  } finally {
    await system.stop();
  }
}

export function startsReport(starts: readonly Start[]): string {
  const rows = [...new Set(starts.map(({ release }) => release))].map((name) => {
    const own = starts.filter(({ release }) => release === name);
    const medians = (['cpuS', 'wallS', 'peakMiB'] as const).map((key) => median(own.map((it) => it[key])));
    return [name, ...medians.map((it) => figure(it))];
  });
  return markdownTable(['release', 'processor s', 'ready after s', 'peak MiB of a node'], rows);
}
