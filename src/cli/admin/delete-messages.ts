import type { Command } from 'commander';
import type { ClusterOptions } from '../api/query-cluster.ts';
import { EXIT, printLines } from '../output.ts';
import type { Finish } from './people-commands.ts';

interface DeleteOptions extends ClusterOptions {
  readonly before: string;
  readonly yes?: boolean;
}

/**
 * Adds `conclave messages delete`.
 * @param withCluster adds the options for finding the cluster.
 */
export function addMessages(
  program: Command,
  finish: Finish,
  withCluster: (command: Command) => Command,
): void {
  const group = program.command('messages').description('delete old messages');
  withCluster(group.command('delete'))
    .description('delete all messages and files from before a day, including pinned and undelivered ones')
    .requiredOption('--before <day>', 'the first day to keep, in UTC, such as 2025-01-01')
    .option('--yes', 'delete the messages; without it, they are only counted')
    .action((options: DeleteOptions) => finish(deleteMessages(options)));
}

/** Prints the count, and then deletes the messages if `--yes` is given. */
async function deleteMessages(options: DeleteOptions): Promise<number> {
  const { printReply, sendOperatorCommand } = await import('./people.ts');
  const request = async (path: string): Promise<number> =>
    printReply(
      await sendOperatorCommand(options, { method: 'POST', path, body: { before: options.before } }),
    );

  const exitCode = await request('/messages/count');
  if (exitCode !== EXIT.ok) return exitCode;

  if (options.yes === true) return request('/messages/delete');
  printLines('Nothing was deleted. To delete permanently, repeat the command with --yes.');
  return EXIT.ok;
}
