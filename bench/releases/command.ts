import type { Command } from 'commander';
import { parseCount } from '../levels.ts';
import { releaseIn } from './release.ts';
import { memoryReport, runMemory, type MemoryOptions } from './run-memory.ts';

/** Adds the command that compares the memory of built clones in alternating rounds. */
export function addMemoryCommand(program: Command, say: (line: string) => void): void {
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
}
