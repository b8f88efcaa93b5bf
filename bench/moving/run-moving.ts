import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Talker } from '../logins/talker.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { machineTimeUs, mostResidentBytes, processorTimeUs, residentBytes } from '../system/proc-stat.ts';
import { writeSlackExport } from './made-export.ts';

export interface MovingOptions {
  /** One import for each, into a new cluster. */
  readonly messages: readonly number[];
  /** On which something was said: each room has a file for each of them. */
  readonly days: number;
  /** An import that takes longer is ended. */
  readonly mostMinutes: number;
  readonly say: (line: string) => void;
}

export interface MovingResult {
  readonly messages: number;
  readonly seconds: number;
  /** Processor time, and the most memory, of the command. */
  readonly commandCpuSeconds: number;
  readonly commandBytes: number;
  /** Processor time of all nodes, and the memory of the largest in the end. */
  readonly nodesCpuSeconds: number;
  readonly nodeBytes: number;
  /** What others waited for their messages before, and meanwhile. */
  readonly beforeMs: readonly number[];
  readonly meanwhileMs: readonly number[];
  /** Cores that something else used meanwhile. */
  readonly otherCores: number;
}

const QUIET_MS = 5_000;
const LOOK_EACH_MS = 200;
const PROGRAM = fileURLToPath(new URL('../../bin/conclave.js', import.meta.url));

/** Imports made exports of Slack into a cluster, while somebody chats at each node. */
export async function runMoving({
  messages,
  days,
  mostMinutes,
  say,
}: MovingOptions): Promise<readonly MovingResult[]> {
  const results: MovingResult[] = [];
  for (const count of messages) results.push(await moveIn(count, days, mostMinutes * 60_000, say));
  return results;
}

async function moveIn(
  wanted: number,
  days: number,
  mostMs: number,
  say: (line: string) => void,
): Promise<MovingResult> {
  const system = await ClusterSystem.start();
  const talkers: Talker[] = [];
  const taken = (): readonly number[] => talkers.flatMap((talker) => talker.take());
  try {
    const { path: folder } = system.folder;
    const path = join(folder, 'slack.zip');
    const made = await writeSlackExport(path, wanted, days);
    say(`an export with ${made.toLocaleString('en')} messages is made`);
    for (const [at, { client }] of system.config.nodes.entries())
      talkers.push(await Talker.at(client, `talker${at}`));
    taken();
    await sleep(QUIET_MS);
    const beforeMs = taken();
    const usedByNodes = (): number => system.pids.reduce((sum, pid) => sum + processorTimeUs(pid), 0);
    const [nodesUs, machineUs, beganMs] = [usedByNodes(), machineTimeUs(), performance.now()];
    const command = spawn(process.execPath, [PROGRAM, 'import', path, '--yes'], {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: mostMs,
    });
    let said = '';
    for (const stream of [command.stdout, command.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (said += text));
    const ended = once(command, 'exit');
    let [commandUs, commandBytes] = [0, 0];
    while (command.exitCode === null && command.signalCode === null) {
      const { pid = 0 } = command;
      commandUs = Math.max(commandUs, processorTimeUs(pid));
      commandBytes = Math.max(commandBytes, mostResidentBytes(pid));
      await Promise.race([ended, sleep(LOOK_EACH_MS)]);
    }
    const ms = performance.now() - beganMs;
    const meanwhileMs = taken();
    if (command.exitCode !== 0) throw new Error(`the import of ${made} messages failed:\n${said}`);
    if (!said.includes(`Imported ${made.toLocaleString('en')} messages`))
      throw new Error(`not all ${made} messages came:\n${said}`);
    say(`${made.toLocaleString('en')} messages came in ${(ms / 1_000).toFixed(1)} s`);
    const nodesCpu = usedByNodes() - nodesUs;
    return {
      messages: made,
      seconds: ms / 1_000,
      commandCpuSeconds: commandUs / 1e6,
      commandBytes,
      nodesCpuSeconds: nodesCpu / 1e6,
      nodeBytes: Math.max(...system.pids.map(residentBytes)),
      beforeMs,
      meanwhileMs,
      otherCores: Math.max(0, machineTimeUs() - machineUs - nodesCpu - commandUs) / (ms * 1e3),
    };
  } finally {
    await Promise.all(talkers.map((talker) => talker.end().catch(() => undefined)));
    await system.stop();
  }
}
