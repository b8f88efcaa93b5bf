import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { writeConfiguration } from './recorded-configuration.ts';
import { recordLogs } from './recording/record-logs.ts';
import { buildProgram, recordRelease } from './recording/record-release.ts';
import { RELEASES_WITH_PROGRAM, unpackData, unpackProgram } from './stored-release.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

/**
 * The command line for stored releases. `record` stores a release and its data for the compatibility tests,
 * `unpack` extracts one, and `build` rebuilds its program for a comparison.
 */
export async function main(argv: readonly string[]): Promise<void> {
  const program = new Command('releases');
  program
    .command('record')
    .description('bundle a release, let it store something of everything, and keep both beside this file')
    .argument('[checkout]', 'the folder of that release, with its dependencies installed', PROJECT)
    .action(async (checkout: string) => {
      console.log(await recordRelease(resolve(checkout)));
    });
  program
    .command('record-logs')
    .description('record only the logs that pin the newest rules of a release')
    .argument('<checkout>', 'the folder of that release, with its dependencies installed')
    .action(async (checkout: string) => {
      console.log(await recordLogs(resolve(checkout)));
    });
  program
    .command('unpack')
    .description("put a release's data, its configuration and its program, if that is stored, into a folder")
    .argument('<version>')
    .argument('<folder>')
    .action((version: string, folder: string) => {
      unpackData(version, folder);
      writeConfiguration(folder);
      if (RELEASES_WITH_PROGRAM.includes(version)) unpackProgram(version, folder);
    });
  program
    .command('build')
    .description('bundle a release into a folder, to compare it with the stored program')
    .argument('<checkout>', 'the folder of that release, with its dependencies installed')
    .argument('<folder>')
    .action(async (checkout: string, folder: string) => {
      await buildProgram(resolve(checkout), folder);
    });
  await program.parseAsync([...argv]);
}
