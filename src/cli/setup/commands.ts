import type { Command } from 'commander';
import type { JoinOptions } from './join.ts';
import type { RestartOptions } from './restart.ts';

/** Adds the commands that control this machine's node through systemd. `add` creates a command that takes `--config`. */
export function addMachineCommands(
  add: (name: string) => Command,
  finish: (command: Promise<number>) => Promise<void>,
  wholeNumber: (text: string) => number,
): void {
  add('join')
    .description('add this machine to a running cluster, or replace another machine with it')
    .argument('<host>', 'any running machine of the cluster; its configuration is copied with ssh')
    .option('--replace <id>', 'the node to replace')
    .option('--address <host>', 'how the other machines reach this one (default: its address towards <host>)')
    .option('--tls-name <name>', "this machine's name for TLS clients (default: from its certificate)")
    .option('--id <id>', 'the id of the new node (default: the next number)')
    .action(async (host: string, options: JoinOptions) =>
      finish((await import('./join.ts')).joinCommand(host, options)),
    );
  add('restart')
    .description("restart this machine's node as soon as the cluster can spare it")
    .argument('[id]', 'the node (default: the one on this machine)')
    .option('--wait <seconds>', 'give up after this time', wholeNumber, 120)
    .action(async (id: string | undefined, options: RestartOptions) =>
      finish((await import('./restart.ts')).restartCommand(id, options)),
    );
}
