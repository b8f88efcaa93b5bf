import type { Command } from 'commander';
import { parseCount } from '../levels.ts';
import { THIS_CLONE, releaseIn } from '../releases/release.ts';
import { runSearch, searchReport, type SearchOptions } from './run-search.ts';

/** Adds the command that compares searches with SQLite's, and with those of earlier releases. */
export function addSearchCommand(program: Command, say: (line: string) => void): void {
  program
    .command('search')
    .description("a node's processor time for searches, beside SQLite's LIKE and FTS5; needs sqlite3")
    .argument('[folders...]', 'built clones of earlier releases, the oldest first')
    .option('--lines <n>', 'by 60 people in 60 rooms', parseCount, 1_000_000)
    .option('--queries <n>', 'of each kind', parseCount, 9)
    .option('--seed <n>', 'of the texts and the queries', parseCount, 1)
    .action(async (folders: readonly string[], flags: Omit<SearchOptions, 'releases' | 'say'>) => {
      const releases = [...folders.map(releaseIn), THIS_CLONE];
      process.stdout.write(`${searchReport(await runSearch({ ...flags, releases, say }), releases)}\n`);
    });
}
