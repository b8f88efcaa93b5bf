import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkReady } from '../../src/cli/api/query-node.ts';
import { runClosedLoop } from '../../src/cli/local/bench.ts';
import { ChatLoad } from '../../src/cli/local/chat-load.ts';
import { NODE_FLAGS, NODE_VARIABLES } from '../../src/cli/node/node-flags.ts';
import { median } from '../load/summary.ts';
import { figure, markdownTable } from '../report/table.ts';
import { makeBenchFolder, type BenchFolder } from '../system/bench-folder.ts';
import { processorTimeUs } from '../system/proc-stat.ts';
import { inTurns } from './release.ts';

const LEVEL = { inFlight: 1_024, connections: 16, warmMs: 0, runMs: 2_000 };
const READY_WITHIN_MS = 300_000;

export interface RuntimesOptions {
  /** The file `bin/conclave.js`. */
  readonly program: string;
  /** Executables of Node.js. */
  readonly runtimes: readonly string[];
  readonly nodes: number;
  /** In each round, and once before to warm up. */
  readonly messages: number;
  readonly rounds: number;
  readonly say: (line: string) => void;
}

interface Cluster {
  readonly name: string;
  readonly folder: BenchFolder;
  readonly children: readonly ChildProcess[];
}

/**
 * Loads a cluster on each runtime by turns, with the nodes' flags and without. Returns a table of medians.
 */
export async function runRuntimes(options: RuntimesOptions): Promise<string> {
  const clusters: Cluster[] = [];
  try {
    for (const runtime of options.runtimes)
      for (const hasFlags of [true, false]) clusters.push(await start(options, runtime, hasFlags));
    const loaded = await Promise.all(
      clusters.map(async (cluster) => {
        const round = await loadFor(cluster, options.messages);
        await round();
        return { name: cluster.name, round, rounds: [] as Awaited<ReturnType<typeof round>>[] };
      }),
    );
    for (const { name, round, rounds } of inTurns(loaded, options.rounds)) {
      rounds.push(await round());
      options.say(`${name}: ${JSON.stringify(rounds.at(-1))}`);
    }
    return markdownTable(
      ['runtime', 'processor µs a message', 'messages a second'],
      loaded.map(({ name, rounds }) => [
        name,
        figure(median(rounds.map(({ cpuUs }) => cpuUs))),
        figure(median(rounds.map(({ rate }) => rate))),
      ]),
    );
  } finally {
    const children = clusters.flatMap((it) => it.children).filter((child) => child.kill('SIGKILL'));
    await Promise.all(children.map((child) => once(child, 'exit')));
    for (const { folder } of clusters) folder.remove();
  }
}

async function start(
  { program, nodes }: RuntimesOptions,
  runtime: string,
  hasFlags: boolean,
): Promise<Cluster> {
  const folder = await makeBenchFolder(nodes);
  const flags = hasFlags ? NODE_FLAGS : [];
  const children = folder.config.nodes.map(({ id }) =>
    spawn(runtime, [...flags, program, 'node', id, '--config', folder.config.file], {
      // A node with a channel to its parent does not set the flags itself.
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      env: { ...(hasFlags && NODE_VARIABLES), ...process.env },
    }),
  );
  const version = execFileSync(runtime, ['--version'], { encoding: 'utf8' }).trim();
  return { name: `${version} ${hasFlags ? 'with' : 'without'} flags`, folder, children };
}

/** Resolves with a function that runs one round. */
async function loadFor({ name, folder: { config }, children }: Cluster, messages: number) {
  const endMs = performance.now() + READY_WITHIN_MS;
  for (const { http } of config.nodes)
    for (; !(await checkReady(http)); await sleep(200))
      if (performance.now() > endMs) throw new Error(`${name} did not come up`);
  const nodes = config.nodes.map(({ client }) => client);
  const load = new ChatLoad({ nodes, recipients: 'offline', mailboxes: 256, textLength: 100 });
  await load.prepare();
  const usedUs = (): number => children.reduce((sum, { pid = 0 }) => sum + processorTimeUs(pid), 0);
  return async (): Promise<{ readonly cpuUs: number; readonly rate: number }> => {
    let [count, cpuUs, seconds] = [0, 0, 0];
    while (count < messages) {
      const result = await runClosedLoop({
        ...LEVEL,
        open: () => load.open(),
        onBegin: () => void (cpuUs -= usedUs()),
        onEnd: () => void (cpuUs += usedUs()),
      });
      count += result.acknowledged.count;
      seconds += result.seconds;
    }
    return { cpuUs: cpuUs / count, rate: count / seconds };
  };
}
