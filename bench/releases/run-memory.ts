/* Starts one node of each release on the same long history, and compares their memory step by step. */

import { execFile } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MIB } from '../../src/base/units.ts';
import { LocalCluster } from '../../src/cli/local/local-cluster.ts';
import type { NodeConfig } from '../../src/config/cluster-config.ts';
import { makeChat } from '../history/make-chat.ts';
import { connectTo } from '../history/plain-connection.ts';
import { limitHeapOfNodes, statusOf, takeSnapshot, useFirstLine } from '../history/run-history.ts';
import { median } from '../load/summary.ts';
import { figure, markdownTable } from '../report/table.ts';
import { makeBenchFolder, type BenchFolder } from '../system/bench-folder.ts';
import { peakResidentBytes, processorTimeUs } from '../system/proc-stat.ts';
import { assertBuilt, flagsOf, inTurns, versionsOf, type Release } from './release.ts';

const POLL_EVERY_MS = 200;
const RUN_WITHIN_MS = 30 * 60_000;

export interface MemoryOptions {
  /** The chat has the rules of the first one, which must therefore be the oldest. */
  readonly releases: readonly Release[];
  readonly lines: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

/** One run of one release. */
export interface MemoryRun {
  readonly release: string;
  /** By the heading of their row in the report. */
  readonly figures: Readonly<Record<string, number>>;
}

export async function runMemory({ releases, lines, rounds, say }: MemoryOptions): Promise<MemoryRun[]> {
  for (const release of releases) await assertBuilt(release);

  const heapMB = limitHeapOfNodes(lines);
  const folder = await makeBenchFolder(1);
  const [data, saved] = [join(folder.path, 'data'), join(folder.path, 'saved')];
  try {
    await makeChat(folder, lines, heapMB * MIB, await versionsOf(releases[0]!));
    cpSync(data, saved, { recursive: true });

    const runs: MemoryRun[] = [];
    for (const release of inTurns(releases, rounds)) {
      rmSync(data, { recursive: true });
      cpSync(saved, data, { recursive: true });
      runs.push(await measureNode(release, folder));
      say(JSON.stringify(runs.at(-1)));
    }
    return runs;
  } finally {
    folder.remove();
  }
}

async function measureNode({ name, program }: Release, { config, path }: BenchFolder): Promise<MemoryRun> {
  const node = config.nodes[0]!;
  const signal = AbortSignal.timeout(RUN_WITHIN_MS);
  const cluster = new LocalCluster({ config, onLine: () => undefined, onExit: () => undefined });
  const { pid, exited } = cluster.start(node, program, await flagsOf(program));

  const backup = join(path, 'backup');
  const steps = {
    'the start': () => cluster.untilReady(signal),
    'its background work': () => untilPrepared(node, signal),
    'the first Activity': () => loadActivity(node),
    'a search': () => useFirstLine(node, (search) => search()),
    'a snapshot': () => takeSnapshot(config, node),
    'a backup': () => promisify(execFile)(process.execPath, [program, 'backup', backup], { cwd: path }),
  };
  try {
    const figures: Record<string, number> = {};
    for (const [step, run] of Object.entries(steps)) {
      await run();
      figures[`peak MiB after ${step}`] = peakResidentBytes(pid) / MIB;
    }
    return { release: name, figures: { ...figures, 'processor s': processorTimeUs(pid) / 1e6 } };
  } finally {
    cluster.kill();
    await exited;
    rmSync(backup, { force: true });
  }
}

/** Waits until the node has prepared its searches and built the index of Activity. */
export async function untilPrepared(node: NodeConfig, signal: AbortSignal): Promise<void> {
  for (;;) {
    const history = (await statusOf(node))?.history;
    if (history?.unpreparedBytes === 0 && history.unindexedLines === 0) return;
    await sleep(POLL_EVERY_MS, undefined, { signal });
  }
}

async function loadActivity(node: NodeConfig): Promise<void> {
  const { ask, close } = connectTo(node);
  try {
    await ask('0|ann123');
    await ask('activity');
  } finally {
    close();
  }
}

/** A column for each release, with the median and the range of its rounds. */
export function memoryReport(runs: readonly MemoryRun[]): string {
  const releases = [...new Set(runs.map(({ release }) => release))];
  const cellOf = (row: string, release: string): string => {
    const values = runs.filter((run) => run.release === release).map(({ figures }) => figures[row]!);
    return `${figure(median(values))} (${figure(Math.min(...values))}–${figure(Math.max(...values))})`;
  };

  const rows = Object.keys(runs[0]?.figures ?? {});
  return markdownTable(
    ['', ...releases],
    rows.map((row) => [row, ...releases.map((release) => cellOf(row, release))]),
  );
}
