import type { Command } from 'commander';
import { parseCount } from '../levels.ts';
import { releaseIn } from './release.ts';
import { memoryReport, runMemory, type MemoryOptions } from './run-memory.ts';
import { runRuntimes, type RuntimesOptions } from './run-runtimes.ts';
import { runSearch, searchReport, type SearchOptions } from './run-search.ts';
import { runStarts, startsReport, type StartsOptions } from './run-starts.ts';

/** Adds the commands that compare built clones in alternating rounds. */
export function addReleaseCommands(program: Command, say: (line: string) => void): void {
  program
    .command('starts')
    .description('a start of all nodes on the same log, for each release')
    .argument('<folders...>', 'built clones; the first writes the log')
    .option('--nodes <n>', 'of the cluster', parseCount, 3)
    .option('--messages <n>', 'in the log, at least', parseCount, 800_000)
    .option('--in-flight <n>', 'while it is written: more make larger entries', parseCount, 1_024)
    .option('--own-data', 'each release writes its own log, and takes its own snapshots')
    .option('--rounds <n>', 'of all releases', parseCount, 5)
    .action(async (folders: readonly string[], flags: Omit<StartsOptions, 'releases' | 'say'>) => {
      const starts = await runStarts({ ...flags, releases: folders.map(releaseIn), say });
      process.stdout.write(`${startsReport(starts)}\n`);
    });
  program
    .command('memory')
    .description("a node's peak memory with the same long history, for each release")
    .argument('<folders...>', 'built clones, the oldest first')
    .option('--lines <n>', 'in 50 rooms', parseCount, 1_000_000)
    .option('--rounds <n>', 'of all releases', parseCount, 3)
    .action(async (folders: readonly string[], flags: Omit<MemoryOptions, 'releases' | 'say'>) => {
      const runs = await runMemory({ ...flags, releases: folders.map(releaseIn), say });
      process.stdout.write(`${memoryReport(runs)}\n`);
    });
  program
    .command('runtimes')
    .description("one release on several versions of Node.js, with the nodes' flags and without")
    .argument('<folder>', 'a built clone')
    .argument('<runtimes...>', 'executables of Node.js')
    .option('--nodes <n>', 'of each cluster', parseCount, 3)
    .option('--messages <n>', 'in each round, at least', parseCount, 200_000)
    .option('--rounds <n>', 'of all runtimes', parseCount, 5)
    .action(
      async (
        folder: string,
        runtimes: readonly string[],
        flags: Pick<RuntimesOptions, 'nodes' | 'messages' | 'rounds'>,
      ) => {
        const table = await runRuntimes({ ...flags, program: releaseIn(folder).program, runtimes, say });
        process.stdout.write(`${table}\n`);
      },
    );
  program
    .command('search')
    .description('a search through many lines, and the pauses while their snapshot is loaded')
    .argument('<folders...>', 'built clones')
    .option('--lines <n>', 'in 50 rooms', parseCount, 1_000_000)
    .option('--rounds <n>', 'of all releases', parseCount, 5)
    .action(async (folders: readonly string[], flags: Omit<SearchOptions, 'releases' | 'say'>) => {
      const results = await runSearch({ ...flags, releases: folders.map(releaseIn), say });
      process.stdout.write(`${searchReport(results)}\n`);
    });
}
