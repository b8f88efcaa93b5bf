import { constants } from 'node:os';
import { Option, type Command } from 'commander';
import { abortOnSignals } from '../abort-on-signals.ts';
import { circumstances } from '../circumstances.ts';
import { parseCount, parseLevels } from '../levels.ts';
import { chooseContenders, type ContenderChoice } from './contenders.ts';
import { parsePeers, PEER_NAMES } from './peers.ts';
import { peersReport, summarizePeers } from './peers-report.ts';
import { runPeers, type PeersOptions } from './run-peers.ts';

interface PeersFlags extends ContenderChoice, Omit<PeersOptions, 'contenders' | 'signal' | 'say'> {
  readonly json?: string;
}

const DEFAULT_LEVELS = '1,64,1024';

export function addPeersCommand(
  program: Command,
  say: (line: string) => void,
  printResult: (report: string, data: unknown, json: string | undefined) => void,
): void {
  program
    .command('peers')
    .description('Conclave beside the bare relay, etcd, NATS JetStream and Redis, in alternating rounds')
    .addOption(
      new Option('--systems <list>', 'the systems to measure')
        .argParser(parsePeers)
        .default(PEER_NAMES, PEER_NAMES.join(',')),
    )
    .addOption(
      new Option('--levels <list>', 'in flight, or in flight/connections')
        .argParser(parseLevels)
        .default(parseLevels(DEFAULT_LEVELS), DEFAULT_LEVELS),
    )
    .option('--v8-flags <flags>', 'also measure Conclave with these V8 flags after its own')
    .option('--beside <folder>', 'also measure the Conclave of this built clone')
    .option('--rounds <n>', 'of all systems, with new servers in each', parseCount, 5)
    .option('--run-ms <n>', 'measured at each level', parseCount, 3_000)
    .option(
      '--warm-ms <n>',
      "a window of each level's warm-up, which lasts until the rate is steady",
      parseCount,
      1_000,
    )
    .option('--warm-up-ms <n>', 'unmeasured load on new servers', parseCount, 10_000)
    .option('--json <file>', 'all figures, for machines')
    .action(async ({ json, ...options }: PeersFlags) => {
      const signal = abortOnSignals();
      try {
        const peers = chooseContenders(options);
        const samples = await runPeers({ ...options, contenders: peers, signal, say });
        const data = { peers, options, rows: summarizePeers(samples), samples };
        printResult(peersReport(samples, peers, circumstances()), data, json);
      } catch (error) {
        // The servers are stopped. Exit at once, because an interrupted run still has timers.
        if (signal.aborted) process.exit(128 + constants.signals[signal.reason as NodeJS.Signals]);
        program.error(error instanceof Error ? error.message : String(error));
      }
    });
}
