import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Command, Option } from 'commander';
import { applyReport } from './apply/apply-report.ts';
import { APPLY_KINDS } from './apply/apply-script.ts';
import { runApply, type ApplyResult } from './apply/run-apply.ts';
import { failoverReport } from './failover/failover-report.ts';
import { FAULTS, runFailover, type Fault, type FailoverResult } from './failover/run-failover.ts';
import { historyReport, runHistory, type HistoryResult } from './history/run-history.ts';
import { idleReport, runIdle, type IdleOptions } from './idle/run-idle.ts';
import { parseCount, parseCounts, parseKinds, parseLevels } from './levels.ts';
import { loginsReport } from './logins/logins-report.ts';
import { runLogins, type LoginsOptions } from './logins/run-logins.ts';
import { runLoad } from './load/run-load.ts';
import { summarize } from './load/summary.ts';
import { circumstances } from './circumstances.ts';
import type { Level } from './measure.ts';
import { importReport } from './moving/import-report.ts';
import { runImport, type ImportOptions } from './moving/run-import.ts';
import { addPageCommand } from './page/command.ts';
import { pausesReport } from './pauses/pauses-report.ts';
import { runPauses } from './pauses/run-pauses.ts';
import { addPeersCommand } from './peers/command.ts';
import { addMemoryCommand } from './releases/command.ts';
import { THIS_CLONE, releaseIn } from './releases/release.ts';
import { loadPicture } from './report/load-picture.ts';
import { loadReport } from './report/load-report.ts';
import { roomsReport } from './rooms/rooms-report.ts';
import { runRooms, type RoomsOptions } from './rooms/run-rooms.ts';
import { addSearchCommand } from './search/command.ts';
import { ClusterSystem } from './system/cluster-system.ts';
import type { LoadKindName } from './system/system.ts';
import { addTeamCommand } from './team/command.ts';
import { runTurns, type Contender } from './turns/run-turns.ts';
import { SLOW_DISKS, slowDiskEnvironment, type SlowDisk } from './turns/slow-disks.ts';
import { turnsReport } from './turns/turns-report.ts';
import { worstCaseReport } from './worst-case/worst-case-report.ts';

interface LoadFlags {
  readonly levels: readonly Level[];
  readonly kinds: readonly LoadKindName[];
  readonly bareChat: boolean;
  readonly rounds: number;
  readonly runMs: number;
  readonly warmMs: number;
  readonly json?: string;
  readonly picture?: string;
}

interface FailoverFlags {
  readonly trials: number;
  readonly blows: readonly Fault[];
  readonly heartbeatMs?: number;
  readonly json?: string;
}

interface ApplyFlags {
  readonly runs: number;
  readonly json?: string;
}

interface PausesFlags {
  readonly messages: number;
  readonly json?: string;
}

/** Flags of the benchmarks that alternate between contenders. */
interface TurnsFlags {
  readonly levels: readonly Level[];
  readonly rounds: number;
  readonly runMs: number;
  readonly json?: string;
}

interface BesideFlags extends TurnsFlags {
  readonly kinds: readonly LoadKindName[];
  readonly slowMs?: number;
}

interface LoginsFlags extends Omit<LoginsOptions, 'say'> {
  readonly json?: string;
}

interface MovingFlags extends Omit<ImportOptions, 'releases' | 'say'> {
  readonly json?: string;
}

interface IdleFlags extends Omit<IdleOptions, 'say'> {
  readonly json?: string;
}

interface RoomsFlags extends Omit<RoomsOptions, 'say'> {
  readonly json?: string;
}

/**
 * `npm run bench`: measures the documented performance figures. Progress goes to standard error, results to
 * standard output.
 */
export async function main(argv: readonly string[]): Promise<void> {
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const printResult = (report: string, data: unknown, json: string | undefined): void => {
    if (json !== undefined) write(json, JSON.stringify({ ...circumstances(), data }, null, 1));
    process.stdout.write(`${report}\n`);
  };
  const program = new Command('bench').description('Measures a cluster of real nodes on this machine.');
  program
    .command('load', { isDefault: true })
    .description('messages a second and how long one takes, beside a bare relay that does the least possible')
    .option(
      '--levels <list>',
      'in flight, or in flight/connections',
      parseLevels,
      parseLevels('1,16,64,256,1024,256/256'),
    )
    .option(
      '--kinds <list>',
      'leader, followers, spread, online, spread-online',
      parseKinds,
      parseKinds('leader'),
    )
    .option('--bare-chat', 'measure the relay with the least of a chat on top, too', false)
    .option('--rounds <n>', 'new processes in each', parseCount, 3)
    .option('--run-ms <n>', 'measured at each level', parseCount, 3_000)
    .option('--warm-ms <n>', 'before that', parseCount, 1_000)
    .option('--json <file>', 'all figures, for machines')
    .option('--picture <file>', 'latency against rate, as an SVG')
    .action(async ({ levels, kinds, bareChat, rounds, runMs, warmMs, json, picture }: LoadFlags) => {
      const samples = await runLoad({ levels, kinds, bareChat, rounds, duration: { runMs, warmMs }, say });
      const rows = summarize(samples);
      if (picture !== undefined) write(picture, loadPicture(rows));
      printResult(loadReport(rows, circumstances()), { rows, samples }, json);
    });
  program
    .command('failover')
    .description('how long nothing is acknowledged when the leader is struck, and how long its users wait')
    .option('--trials <n>', 'of each blow', parseCount, 20)
    .addOption(
      new Option('--blows <list>', Object.keys(FAULTS).join(', '))
        .argParser(parseFaults)
        .default(Object.keys(FAULTS) as Fault[]),
    )
    .option(
      '--heartbeat-ms <n>',
      'of the leader; raises the election timeout to three times that',
      parseCount,
    )
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ trials, blows, heartbeatMs, json }: FailoverFlags) => {
      const results: FailoverResult[] = [];
      for (const blow of blows) results.push(await runFailover(blow, trials, say, heartbeatMs));
      printResult(failoverReport(results, circumstances()), results, json);
    });
  program
    .command('apply')
    .description('what it costs a replica to apply a message, without network and log')
    .option('--runs <n>', 'of 25,600 messages each', parseCount, 30)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ runs, json }: ApplyFlags) => {
      const results: ApplyResult[] = [];
      for (const kind of APPLY_KINDS) results.push(await runApply(kind, runs));
      printResult(applyReport(results, circumstances()), results, json);
    });
  program
    .command('history')
    .description('a start, a search, a snapshot, a backup and a joining node, with millions of lines')
    .option('--lines <list>', 'in the chat', parseCounts, [1_000, 1_000_000, 5_000_000, 10_000_000])
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ lines, json }: { readonly lines: readonly number[]; readonly json?: string }) => {
      const results: HistoryResult[] = [];
      for (const count of lines) results.push(await runHistory(count, say));
      printResult(historyReport(results, circumstances()), results, json);
    });
  program
    .command('pauses')
    .description(
      'how long nodes attend to nothing else while snapshots are taken, sent, installed and loaded',
    )
    .option('--messages <n>', 'stored before a follower is emptied', parseCount, 1_000_000)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ messages, json }: PausesFlags) => {
      const rows = await runPauses({ messages, say });
      printResult(pausesReport(rows, circumstances()), rows, json);
    });
  program
    .command('worst-case')
    .description("a node's longest turn under the worst input of each command and route")
    .option('--rows <n>', 'steps in the table, the longest first', parseCount, 25)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ rows, json }: { readonly rows: number; readonly json?: string }) => {
      // Only this benchmark needs the helpers of the tests.
      const { runWorstCase } = await import('./worst-case/run-worst-case.ts');
      const steps = await runWorstCase(say);
      printResult(worstCaseReport(steps, rows, circumstances()), steps, json);
    });
  program
    .command('rooms')
    .description('how fast a line reaches a large room, and how fast somebody who was away is back')
    .option('--members <n>', 'of the room', parseCount, 1_000)
    .option('--online <n>', 'of the members', parseCount, 100)
    .option('--lines <n>', 'said in the room', parseCount, 200)
    .option('--conversations <n>', 'of who was away', parseCount, 300)
    .option('--missed <n>', 'lines in them', parseCount, 10_000)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ json, ...options }: RoomsFlags) => {
      const result = await runRooms({ ...options, say });
      printResult(roomsReport(result, options, circumstances()), result, json);
    });
  program
    .command('logins')
    .description('whether others wait while many people log in at once, and how long those wait')
    .option('--people <n>', 'each with a password, in ten rooms', parseCount, 500)
    .option('--rooms <n>', 'in all', parseCount, 30)
    .option('--lines <n>', 'said in each room before', parseCount, 100)
    .option('--open', 'without passwords, so that all are there at one moment', false)
    .option('--one-node', 'all log in at the first node', false)
    .option('--program <file>', 'bin/conclave.js of another release, to compare')
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ json, ...options }: LoginsFlags) => {
      const result = await runLogins({ ...options, say });
      printResult(loginsReport(result, circumstances()), result, json);
    });
  program
    .command('moving')
    .description('how long an import takes, how much memory it needs, and whether others wait meanwhile')
    .argument('[folders...]', 'built clones of other releases, to compare')
    .option('--rounds <n>', 'of all releases', parseCount, 1)
    .option('--messages <list>', 'an import for each', parseCounts, [100_000, 1_000_000])
    .option(
      '--days <n>',
      'on which something was said: each of 100 rooms has a file for each',
      parseCount,
      250,
    )
    .option('--most-minutes <n>', 'after which an import is ended', parseCount, 15)
    .option('--json <file>', 'all figures, for machines')
    .action(async (folders: readonly string[], { json, ...options }: MovingFlags) => {
      const releases = [...folders.map(releaseIn), THIS_CLONE];
      const results = await runImport({ ...options, releases, say });
      printResult(importReport(results, circumstances()), results, json);
    });
  program
    .command('secret')
    .description('what it costs that nodes encrypt what they say to each other: two clusters by turns')
    .option('--levels <list>', 'in flight, or in flight/connections', parseLevels, parseLevels('64,1024'))
    .option('--rounds <n>', 'of both clusters', parseCount, 9)
    .option('--run-ms <n>', 'measured at each level', parseCount, 3_000)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ levels, rounds, runMs, json }: TurnsFlags) => {
      const contenders = (['plain', 'encrypted'] as const).map((peers) => ({
        name: peers,
        start: () => ClusterSystem.start({ peers }),
      }));
      const slowDisks = ['none'] as const;
      const samples = await runTurns({
        contenders,
        kinds: ['leader'],
        levels,
        slowDisks,
        rounds,
        runMs,
        say,
      });
      printResult(turnsReport(samples, ['plain', 'encrypted'], circumstances()), samples, json);
    });
  program
    .command('idle')
    .description('how often nodes wake up, and what they use, while nobody writes')
    .option('--people <n>', 'connected to each node, and silent', parseCount, 5)
    .option('--seconds <n>', 'counted, after the cluster has come to rest', parseCount, 30)
    .option(
      '--heartbeat-ms <n>',
      'of the leader; raises the election timeout to three times that',
      parseCount,
    )
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ json, ...options }: IdleFlags) => {
      const rows = await runIdle({ ...options, say });
      printResult(idleReport(rows, options, circumstances()), rows, json);
    });
  program
    .command('beside')
    .description('this release beside others: their clusters by turns, with clients on all nodes')
    .argument('<folders...>', 'built clones of the others; the first is what all are compared with')
    .option(
      '--levels <list>',
      'in flight, or in flight/connections',
      parseLevels,
      parseLevels('1,16,64,1024'),
    )
    .option(
      '--kinds <list>',
      'leader, followers, spread, online, spread-online',
      parseKinds,
      parseKinds('leader,followers'),
    )
    .option('--rounds <n>', 'of all clusters', parseCount, 9)
    .option('--run-ms <n>', 'measured each time', parseCount, 1_000)
    .option('--slow-ms <n>', 'also with one disk slowed by so much, that of each node in turn', parseCount)
    .option('--json <file>', 'all figures, for machines')
    .action(
      async (folders: readonly string[], { levels, kinds, rounds, runMs, slowMs, json }: BesideFlags) => {
        if (slowMs !== undefined) Object.assign(process.env, slowDiskEnvironment(slowMs));
        const slowDisks: readonly SlowDisk[] = slowMs === undefined ? ['none'] : SLOW_DISKS;
        const others = folders.map((folder): Contender => {
          const { name, program } = releaseIn(folder);
          return { name, start: () => ClusterSystem.start({ program }) };
        });
        const contenders = [...others, { name: 'this', start: () => ClusterSystem.start() }];
        const samples = await runTurns({ contenders, kinds, levels, slowDisks, rounds, runMs, say });
        const names = contenders.map(({ name }) => name);
        printResult(turnsReport(samples, names, circumstances()), samples, json);
      },
    );
  addPeersCommand(program, say, printResult);
  addTeamCommand(program, say, printResult);
  addPageCommand(program, say, printResult);
  addMemoryCommand(program, say);
  addSearchCommand(program, say);
  await program.parseAsync([...argv]);
}

function parseFaults(text: string): readonly Fault[] {
  return text.split(',').map((name) => {
    if (!(name in FAULTS)) throw new Error(`Blows are ${Object.keys(FAULTS).join(', ')}.`);
    return name as Fault;
  });
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
