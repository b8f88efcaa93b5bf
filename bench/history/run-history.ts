import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { operatorCredentials } from '../../src/cli/api/credentials.ts';
import { queryNode, checkReady, requestHttp } from '../../src/cli/api/query-node.ts';
import { LocalCluster } from '../../src/cli/local/local-cluster.ts';
import { formatAddress } from '../../src/config/address.ts';
import type { ClusterConfig, NodeConfig } from '../../src/config/cluster-config.ts';
import { PLAIN } from '../../src/secrets/cluster-keys.ts';
import type { NodeStatus } from '../../src/status/node-status.ts';
import type { Circumstances } from '../circumstances.ts';
import { THIS_CLONE, assertBuilt } from '../releases/release.ts';
import { figure, markdownTable } from '../report/table.ts';
import { makeBenchFolder } from '../system/bench-folder.ts';
import { peakResidentBytes, processorTimeUs } from '../system/proc-stat.ts';
import { measureFirstActivity } from './first-activity.ts';
import { FIRST_LINE, makeChat } from './make-chat.ts';
import { connectTo } from './plain-connection.ts';

const MEGABYTE = 2 ** 20;
const PROGRAM = join(import.meta.dirname, '../../bin/conclave.js');
const WITHIN_MS = 30 * 60_000;

export interface HistoryResult {
  readonly lines: number;
  /** Sizes by their names. */
  readonly megabytes: Record<string, number>;
  /** By the step's name: the processor time of all nodes, and the time that passed. */
  readonly steps: Record<string, { readonly cpuS: number; readonly wallS: number }>;
}

/**
 * Restores a chat of this many lines on one node, and measures what grows with it. The oldest line must be
 * found, read, edited and replied to after the restore, after a kill, and on a node that joins.
 */
export async function runHistory(lines: number, say: (line: string) => void): Promise<HistoryResult> {
  await assertBuilt(THIS_CLONE);

  const heapMB = limitHeapOfNodes(lines);
  const folder = await makeBenchFolder(2);
  const { config } = folder;
  const [n1, n2] = config.nodes as readonly [NodeConfig, NodeConfig];
  const logLines: string[] = [];
  const onLine = (node: string, line: string): void => void logLines.push(`${node} | ${line}`);
  const cluster = new LocalCluster({ config, program: PROGRAM, onLine, onExit: () => undefined });
  const result: HistoryResult = { lines, megabytes: { 'heap limit': heapMB }, steps: {} };
  const cpuS = (): number => cluster.processes.reduce((sum, { pid }) => sum + processorTimeUs(pid), 0) / 1e6;
  const measure = async (name: string, step: () => Promise<unknown>): Promise<void> => {
    const [cpuBefore, before] = [cpuS(), performance.now()];
    await step();
    result.steps[name] = { cpuS: cpuS() - cpuBefore, wallS: (performance.now() - before) / 1_000 };
    say(`${lines} lines, ${name}: ${JSON.stringify(result.steps[name])}`);
  };
  const until = async (condition: () => Promise<boolean>): Promise<void> => {
    for (const end = performance.now() + WITHIN_MS; !(await condition()); await sleep(100))
      if (performance.now() > end || cluster.processes.some(({ hasExited: isOver }) => isOver))
        throw new Error(`a node ended or hangs:\n${logLines.slice(-30).join('\n')}`);
  };
  const start = (node: NodeConfig): Promise<void> => {
    cluster.start(node);
    return until(async () => (await checkReady(node.http)) && (await statusOf(node))?.standing === 'voting');
  };
  const kill = async (): Promise<void> => {
    cluster.kill();
    await cluster.process(n1.id)?.exited;
  };
  try {
    await makeChat(folder, lines, heapMB * MEGABYTE);
    await start(n1);
    await useFirstLine(n1);
    await measureFirstActivity({
      node: n1,
      restart: () => kill().then(() => start(n1)),
      untilIndexed: () => until(async () => (await statusOf(n1))?.history?.unindexedLines === 0),
      measure,
    });
    await kill();
    await measure('start after a kill', () => start(n1));
    await measure('preparing searches', () =>
      until(async () => (await statusOf(n1))?.history?.unpreparedBytes === 0),
    );
    await useFirstLine(n1, (search) => measure('search', search));
    await measure('snapshot', () => takeSnapshot(config, n1));
    const backup = join(folder.path, 'backup');
    await useFirstLine(n1);
    await measure('backup', () =>
      promisify(execFile)(process.execPath, [PROGRAM, 'backup', backup, '--config', config.file]),
    );
    const status = await statusOf(n1);
    result.megabytes['snapshot'] = statSync(backup).size / MEGABYTE;
    result.megabytes['history file'] = (status?.history?.fileBytes ?? 0) / MEGABYTE;
    result.megabytes['peak memory'] = peakResidentBytes(cluster.process(n1.id)?.pid ?? 0) / MEGABYTE;
    if ((status?.messages ?? 0) < lines) throw new Error(`only ${status?.messages} lines are stored`);
    await measure('a node joins', () => start(n2));
    await useFirstLine(n2);
    const keys = operatorCredentials({ config: config.file });
    await until(async () => (await statusOf(n1, keys))?.stateHash === (await statusOf(n2, keys))?.stateHash);
    return result;
  } finally {
    cluster.kill();
    await Promise.all(cluster.processes.map(({ exited }) => exited));
    folder.remove();
  }
}

/** Gives the nodes that start from now on a heap for this many lines. Returns its size in MB. */
export function limitHeapOfNodes(lines: number): number {
  const heapMB = Math.ceil(lines / 5_000_000) * 512;
  process.env['NODE_OPTIONS'] = `--max-old-space-size=${heapMB}`;
  return heapMB;
}

export async function takeSnapshot({ file }: ClusterConfig, node: NodeConfig): Promise<void> {
  const { appliedIndex = 0 } = (await statusOf(node)) ?? {};
  const credentials = operatorCredentials({ config: file });
  await requestHttp(formatAddress(node.http), '/snapshot', {
    method: 'POST',
    timeoutMs: WITHIN_MS,
    credentials,
  });

  // On a slow machine, the request times out while the node goes on writing.
  const signal = AbortSignal.timeout(WITHIN_MS);
  while (((await statusOf(node))?.snapshot?.index ?? -1) < appliedIndex)
    await sleep(100, undefined, { signal });
}

export async function statusOf({ id, http }: NodeConfig, credentials = PLAIN): Promise<NodeStatus | null> {
  const answer = await queryNode(id, http, credentials);
  return answer.kind === 'up' ? answer.status : null;
}

/**
 * Searches for the oldest line, reads it, edits it and replies to it. Throws if one of these fails. Only a
 * timed search covers all rooms.
 */
export async function useFirstLine(
  node: NodeConfig,
  timed?: (search: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const { ask, close } = connectTo(node);
  try {
    await ask('0|ann123');
    const found: string[] = [];
    const search = async (): Promise<void> => {
      for (let below: string | undefined = ''; below !== undefined;) {
        const answer = await ask(`search|xylophone|${timed === undefined ? '#room0' : ''}|${below}`);
        found.push(...answer.slice(0, -1));
        below = /\|more\|(\d+)$/.exec(answer.at(-1) ?? '')?.[1];
      }
    };
    await (timed?.(search) ?? search());
    const [line = ''] = found;
    const page = await ask('history|#room0|after|0|5');
    if (found.length !== 1 || !line.includes(FIRST_LINE) || !page.includes(line))
      throw new Error(`the first line is missing: ${JSON.stringify({ found, page })}`);
    const id = line.split('|')[2];
    await ask(`edit|${id}|${FIRST_LINE}, edited`);
    await ask(`reply|${id}|a reply`);
  } finally {
    close();
  }
}

export function historyReport(
  results: readonly HistoryResult[],
  { at, commit, machine, node }: Circumstances,
): string {
  const { steps, megabytes } = results[0] ?? { steps: {}, megabytes: {} };
  const timeOf = ({ cpuS = 0, wallS = 0 } = {}): string => `${figure(cpuS)} (${figure(wallS)})`;
  const rows = [
    ...Object.keys(steps).map((name) => [name, ...results.map((it) => timeOf(it.steps[name]))]),
    ...Object.keys(megabytes).map((name) => [
      `${name}, MB`,
      ...results.map((it) => figure(it.megabytes[name] ?? 0)),
    ]),
  ];
  const head = ['lines', ...results.map(({ lines }) => lines.toLocaleString('en'))];
  const note = `Seconds of processor time of the nodes (and of the clock). ${at}, ${commit}, ${machine}, Node ${node}.`;
  return `${markdownTable(head, rows)}\n\n${note}\n`;
}
