import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundSender } from '../logins/background-sender.ts';
import { assertBuilt, inTurns, type Release } from '../releases/release.ts';
import { ClusterSystem } from '../system/cluster-system.ts';
import { machineTimeUs, peakResidentBytes, processorTimeUs, residentBytes } from '../system/proc-stat.ts';
import { writeSlackExport } from './synthetic-slack-export.ts';

export interface ImportOptions {
  /** Each runs both the command and the nodes. */
  readonly releases: readonly Release[];
  readonly rounds: number;
  /** Message counts. Each import goes into a new cluster. */
  readonly messages: readonly number[];
  /** Days with messages. The export has a file for each room and day. */
  readonly days: number;
  /** The time limit for one import, named after the flag `--most-minutes`. */
  readonly mostMinutes: number;
  readonly say: (line: string) => void;
}

export interface ImportResult {
  readonly release: string;
  readonly messages: number;
  readonly seconds: number;
  /** Processor time and peak memory of `conclave import`. */
  readonly commandCpuSeconds: number;
  readonly commandBytes: number;
  /** Processor time of all nodes, and the final memory of the largest. */
  readonly nodesCpuSeconds: number;
  readonly nodeBytes: number;
  /** The latencies of other users' messages before and during the import. */
  readonly beforeMs: readonly number[];
  readonly meanwhileMs: readonly number[];
  /** Cores used by other processes during the import. */
  readonly otherCores: number;
}

const QUIET_MS = 5_000;
const POLL_EVERY_MS = 200;

/** `bench moving`: imports synthetic Slack exports into a cluster, while one user chats on each node. */
export async function runImport(options: ImportOptions): Promise<readonly ImportResult[]> {
  for (const release of options.releases) await assertBuilt(release);

  const results: ImportResult[] = [];
  for (const count of options.messages)
    for (const release of inTurns(options.releases, options.rounds))
      results.push(await measureImport(release, count, options));
  return results;
}

async function measureImport(
  { name, program }: Release,
  wanted: number,
  { days, mostMinutes, say }: ImportOptions,
): Promise<ImportResult> {
  const system = await ClusterSystem.start({ program });
  const senders: BackgroundSender[] = [];
  const takeLatencies = (): readonly number[] => senders.flatMap((sender) => sender.take());
  try {
    const { path: folder } = system.folder;
    const path = join(folder, 'slack.zip');
    const messageCount = await writeSlackExport(path, wanted, days);
    say(`an export with ${messageCount.toLocaleString('en')} messages is made`);
    for (const [at, { client }] of system.config.nodes.entries())
      senders.push(await BackgroundSender.at(client, `talker${at}`));
    takeLatencies();
    await sleep(QUIET_MS);
    const beforeMs = takeLatencies();
    const usedByNodes = (): number => system.pids.reduce((sum, pid) => sum + processorTimeUs(pid), 0);
    const [nodesUs, machineUs, beganMs] = [usedByNodes(), machineTimeUs(), performance.now()];
    const command = spawn(process.execPath, [program, 'import', path, '--yes'], {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: mostMinutes * 60_000,
    });
    let output = '';
    for (const stream of [command.stdout, command.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    const ended = once(command, 'exit');
    let [commandUs, commandBytes] = [0, 0];
    while (command.exitCode === null && command.signalCode === null) {
      const { pid = 0 } = command;
      commandUs = Math.max(commandUs, processorTimeUs(pid));
      commandBytes = Math.max(commandBytes, peakResidentBytes(pid));
      await Promise.race([ended, sleep(POLL_EVERY_MS)]);
    }
    const ms = performance.now() - beganMs;
    const meanwhileMs = takeLatencies();
    if (command.exitCode !== 0) throw new Error(`the import of ${messageCount} messages failed:\n${output}`);
    if (!output.includes(`Imported ${messageCount.toLocaleString('en')} messages`))
      throw new Error(`not all ${messageCount} messages came:\n${output}`);
    say(`${name}: ${messageCount.toLocaleString('en')} messages came in ${(ms / 1_000).toFixed(1)} s`);
    const nodesCpu = usedByNodes() - nodesUs;
    return {
      release: name,
      messages: messageCount,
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
    await Promise.all(senders.map((sender) => sender.end().catch(() => undefined)));
    await system.stop();
  }
}
