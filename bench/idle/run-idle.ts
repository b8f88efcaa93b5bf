import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import type { Circumstances } from '../circumstances.ts';
import { figure, markdownTable } from '../report/table.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { processorTimeUs } from '../system/proc-stat.ts';

export interface IdleOptions {
  readonly seconds: number;
  /** Idle connections on each node. */
  readonly people: number;
  readonly heartbeatMs?: number;
  readonly say: (line: string) => void;
}

/** One idle node's activity per second. */
export interface IdleRow {
  readonly node: string;
  readonly role: 'leader' | 'follower';
  /** How often its main thread woke up. */
  readonly wakeUps: number;
  /** CPU time of all its threads. */
  readonly cpuMs: number;
}

const REST_MS = 15_000;

/** Measures the wake-ups and CPU time of an idle cluster's nodes. */
export async function runIdle({
  seconds,
  people,
  heartbeatMs,
  say,
}: IdleOptions): Promise<readonly IdleRow[]> {
  const system = await ClusterSystem.start({ heartbeatMs });
  const open: LineConnection[] = [];
  try {
    const { nodes } = system.config;
    for (const { client } of nodes)
      for (let n = 0; n < people; n += 1) open.push(await LineConnection.open(client));
    say(`${open.length} people are connected; the cluster rests`);
    await sleep(REST_MS);
    const leader = await system.leader();
    const sample = () => system.pids.map((pid) => ({ wakeUps: waits(pid), cpuUs: processorTimeUs(pid) }));
    const before = sample();
    await sleep(seconds * 1_000);
    return sample().map(({ wakeUps, cpuUs }, index) => ({
      node: nodes[index]?.id ?? '',
      role: index === leader ? 'leader' : 'follower',
      wakeUps: (wakeUps - (before[index]?.wakeUps ?? 0)) / seconds,
      cpuMs: (cpuUs - (before[index]?.cpuUs ?? 0)) / 1_000 / seconds,
    }));
  } finally {
    for (const connection of open) connection.close();
    await system.stop();
  }
}

/** The number of voluntary context switches of a process's main thread. */
function waits(pid: number): number {
  const status = readFileSync(`/proc/${pid}/task/${pid}/status`, 'latin1');
  return Number(/^voluntary_ctxt_switches:\s+(\d+)$/m.exec(status)?.[1]);
}

export function idleReport(
  rows: readonly IdleRow[],
  { people, seconds }: Pick<IdleOptions, 'people' | 'seconds'>,
  { at, commit, machine, node }: Circumstances,
): string {
  const table = markdownTable(
    ['node', 'role', 'wake-ups a second', 'processor, ms a second'],
    rows.map((row) => [row.node, row.role, figure(row.wakeUps), figure(row.cpuMs)]),
  );
  return `${table}\n\n${people} silent people on each node, for ${seconds} s. ${at}, commit ${commit}, Node ${node}, ${machine}.`;
}
