/*
 * The command line's grammar: the subcommands of `conclave` with their arguments, options and help text,
 * declared for Commander. Each action imports the code that implements it, and passes the result to `finish`.
 */

import { Command, Option } from 'commander';
import type { ReplayOptions } from './replay/replay.ts';
import { offeredCommands } from '../chat/operator/offered-commands.ts';
import type { DeclaredOperatorCommand } from '../chat/operator/operator-command.ts';
import { NEWEST } from '../chat/version-table.ts';
import { ownVersion } from '../config/folders.ts';
import type { Release } from '../node/release.ts';
import type { UpgradeOptions } from './admin/change-cluster.ts';
import type { LimitsOptions } from './admin/limits.ts';
import type { ClusterOptions } from './api/query-cluster.ts';
import type { BenchOptions } from './local/bench.ts';
import type { DoctorOptions } from './diagnose/doctor.ts';
import type { AddressOptions } from './https/address-command.ts';
import type { HttpsCommandOptions } from './https/https-command.ts';
import type { InitOptions } from './setup/init.ts';
import type { SecretOptions } from './admin/keys.ts';
import type { JoinOptions } from './setup/join.ts';
import type { RestartOptions } from './setup/restart.ts';
import type { NodeOptions } from './node/node.ts';
import { printLines, rewriteCommands } from './output.ts';
import type { StartOptions } from './node/preflight.ts';
import type { StatusOptions } from './diagnose/status.ts';
import { addMessages } from './admin/delete-messages.ts';
import { type Finish, addPeople } from './admin/people-commands.ts';
import { addBackupCommands, addImportExport } from './data-commands.ts';
import {
  ASK_OPTION,
  CONFIG_OPTION,
  DATA_OPTION,
  NODES_DATA_OPTION,
  wholeNumber,
  withAdminOptions,
} from './shared-options.ts';

/** The headings of `conclave help`, each with its commands in order. */
const HELP_GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Get started:': ['up', 'init', 'demo', 'chat'],
  'Users and rooms:': ['users', 'invitations', 'rooms', 'messages', 'webhooks', 'audit'],
  'Configuration:': ['https', 'settings', 'limits', 'sso', 'email', 'push', 'secret', 'keys'],
  'Nodes:': ['node', 'members', 'join', 'restart', 'transfer', 'upgrade', 'snapshot'],
  'Data:': ['backup', 'restore', 'recover', 'import', 'export'],
  'Diagnosis:': ['status', 'doctor', 'replay', 'bench'],
  'About:': ['version'],
};

/** Whether `conclave help` lists this command. */
export const isListedCommand = (word: string): boolean => Object.values(HELP_GROUPS).flat().includes(word);

/**
 * Declares all commands and their options. Each command loads its code only when it is run.
 * @param finish awaits a running command, and records its exit code.
 * @param operatorCommands the declarations from which the verbs of `users` and other nouns are generated.
 * @param release the version that the program runs as; by default, this one.
 */
export function buildProgram(
  finish: Finish,
  operatorCommands: readonly DeclaredOperatorCommand[],
  release?: Release,
): Command {
  const program = new Command('conclave')
    .description(
      'A chat server that keeps running when a machine dies. No database or other service to install.',
    )
    .version(ownVersion())
    .exitOverride()
    .configureHelp({ sortSubcommands: false })
    // Suggest `help`, because npx consumes a --help that directly follows the program's name.
    .showHelpAfterError(rewriteCommands('(for usage, run npx --no conclave help)'));

  // Subcommands inherit exitOverride when they are created, so it must be set first.
  addStartCommands(program, finish, release);
  addDiagnosisCommands(program, finish);
  addMembers(program, finish);
  addMachineCommands(program, finish);
  addHttpsCommands(program, finish);
  addClusterCommands(program, finish);
  addBackupCommands(program, finish);
  addImportExport(program, finish);
  addKeysCommands(program, finish);

  const supported = offeredCommands(operatorCommands, release?.rules.length ?? NEWEST);
  addPeople(program, finish, withAdminOptions, supported);
  addMessages(program, finish, withAdminOptions);

  addLoadCommands(program, finish);
  addInfoCommands(program, finish);

  groupHelp(program);
  return program;
}

/** Arranges the commands under `HELP_GROUPS`. Commander lists groups and commands in their stored order. */
function groupHelp(program: Command): void {
  const order = Object.values(HELP_GROUPS).flat();
  (program.commands as Command[]).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name()));
  for (const [heading, names] of Object.entries(HELP_GROUPS))
    for (const command of program.commands) if (names.includes(command.name())) command.helpGroup(heading);
  program.commandsGroup('About:').helpCommand(true);
}

/** Adds `up`, `node` and `chat`. */
function addStartCommands(program: Command, finish: Finish, release?: Release): void {
  program
    .command('up')
    .description('start all configured nodes on this machine; Ctrl-C stops them')
    .option(...CONFIG_OPTION)
    .option(...DATA_OPTION)
    .action(async (options: StartOptions) => finish((await import('./local/up.ts')).upCommand(options)));

  program
    .command('node')
    .description('run a single node')
    .argument('<id>', "the node's id in the configuration, or the id it joins with")
    .option(...CONFIG_OPTION)
    .option('--pretty', 'print readable log lines instead of JSON, even without a terminal')
    .option('--join <address>', 'join a running cluster through the HTTP address of any of its nodes')
    .option('--replace <id>', 'with --join: replace this node')
    .option('--peer <address>', 'with --join: host:port for other nodes')
    .option('--client <address>', 'with --join: host:port for clients')
    .option('--http <address>', 'with --join: host:port for HTTP')
    .addOption(
      new Option('--create-secret', 'for a single node: create its secret if that is missing').conflicts(
        'join',
      ),
    )
    .option(...DATA_OPTION)
    .action(async (id: string, options: NodeOptions) =>
      finish((await import('./node/node.ts')).nodeCommand(id, options, release)),
    );

  program
    .command('chat')
    .description('chat in a terminal or from a script; reconnects to another node if one fails')
    .option(...CONFIG_OPTION)
    .option('--nodes <addresses...>', 'client addresses (host:port) to use instead of a configuration')
    .option('--state <file>', 'save unanswered commands in this file, so that the next run resumes them')
    .action(async (options: { config?: string; nodes?: string[]; state?: string }) =>
      finish((await import('./chat.ts')).chatCommand(options)),
    );
}

/** Adds `status`, `doctor` and `replay`. */
function addDiagnosisCommands(program: Command, finish: Finish): void {
  program
    .command('status')
    .description('show the state of every node; exits with 0 if the cluster accepts messages')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .option('--json', 'print the full status of every node as JSON')
    .action(async (options: StatusOptions) =>
      finish((await import('./diagnose/status.ts')).statusCommand(options)),
    );

  program
    .command('doctor')
    .description('list what is broken, and what is still to set up; exits with 1 only if something is broken')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .option('--mail-to <address>', 'have each node send a test email to this address')
    .addOption(
      new Option(
        '--bundle [file]',
        'write a file to attach to a request for help, without messages or secrets',
      )
        .preset('conclave-bundle.txt')
        .conflicts('mailTo'),
    )
    .action(async ({ bundle, ...options }: DoctorOptions & { bundle?: string }) =>
      bundle === undefined
        ? finish((await import('./diagnose/doctor.ts')).doctorCommand(options))
        : finish((await import('./diagnose/bundle.ts')).bundleCommand(bundle, options)),
    );

  program
    .command('replay')
    .description(
      'write a page that shows the last election step by step; exits with 3 if a node does not match its replay',
    )
    .argument('[file]', 'where to write the page; - for standard output', 'replay.html')
    .option(
      '--from <files...>',
      "replay a node's recording-N.json or an earlier page, not the running cluster",
    )
    .option('--link', 'print links that open the replay on the nodes, for 12 hours')
    .option(...NODES_DATA_OPTION)
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (file: string, options: ReplayOptions) =>
      finish((await import('./replay/replay.ts')).replayCommand(file, options)),
    );
}

/** Adds `transfer`, `upgrade`, `snapshot`, `limits` and `settings`, which act on a running cluster. */
function addClusterCommands(program: Command, finish: Finish): void {
  program
    .command('transfer')
    .description('transfer leadership to another node')
    .argument('[id]', 'the new leader (default: any node that is up to date)')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .action(async (id: string | undefined, options: ClusterOptions) =>
      finish((await import('./admin/change-cluster.ts')).transferCommand(id, options)),
    );

  program
    .command('upgrade')
    .description("switch to the new release's rules now, instead of after seven days; this cannot be undone")
    .option('--hold', 'do not switch, and postpone the automatic switch')
    .addOption(
      new Option('--resume', 'end the hold; the switch is then at least a day away').conflicts('hold'),
    )
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .action(async (options: UpgradeOptions) =>
      finish((await import('./admin/change-cluster.ts')).upgradeCommand(options)),
    );

  program
    .command('backup-before-switch <folder> <address> [secret-file]', { hidden: true })
    .description('save the backup that precedes the automatic switch; only nodes run this')
    .action(async (folder: string, address: string, secretFile: string | undefined) =>
      finish(
        (await import('./admin/backup-before-switch.ts')).backupBeforeSwitch(folder, address, secretFile),
      ),
    );

  program
    .command('snapshot')
    .description('take a snapshot, which speeds up the next start')
    .argument('[ids...]', 'the nodes (default: all)')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .action(async (ids: string[], options: ClusterOptions) =>
      finish((await import('./admin/change-cluster.ts')).snapshotCommand(ids, options)),
    );

  program
    .command('limits')
    .description('show or change limits: history, files, memory, accounts, rooms')
    .argument(
      '[changes...]',
      'NAME=VALUE pairs, such as historyDays=30 or history=keep; omit them to show all limits',
    )
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .option('--dry-run', 'check the changes and print what they would delete, but change nothing')
    .option('--yes', 'do not ask before lowering a limit that deletes messages or files')
    .action(async (changes: string[], options: LimitsOptions) =>
      finish((await import('./admin/limits.ts')).limitsCommand(changes, options)),
    );

  withAdminOptions(program.command('settings'))
    .description('show or change the settings of all nodes: public URL, proxies, limits for clients')
    .argument('[changes...]', 'NAME=VALUE pairs; NAME= resets a setting; omit them to show all settings')
    .action(async (changes: string[], options: ClusterOptions) =>
      finish((await import('./admin/settings.ts')).settingsCommand(changes, options)),
    );
}

/** Adds `demo` and `bench`, which put a cluster under load. */
function addLoadCommands(program: Command, finish: Finish): void {
  program
    .command('demo')
    .description(
      'start a temporary cluster, kill its leader under load, and check that every message arrived',
    )
    .option('--silence', 'freeze the leader instead, so that it goes silent as in a power cut')
    .action(async ({ silence }: { readonly silence?: true }) =>
      finish((await import('./local/demo.ts')).demoCommand(silence ? 'silence' : 'kill')),
    );

  program
    .command('bench')
    .description(
      'measure the throughput and latency of a running cluster; leaves test accounts and messages behind',
    )
    .option(...CONFIG_OPTION)
    .option('--in-flight <n>', 'number of messages in flight', wholeNumber, 64)
    .option('--connections <n>', 'number of connections', wholeNumber, 16)
    .option('--seconds <n>', 'how long to measure, in seconds', wholeNumber, 5)
    .option('--spread', 'connect to all nodes, not only to the leader')
    .option('--online', 'keep recipients online, and also measure delivery latency')
    .option('--json', 'print the results as JSON')
    .action(async (options: BenchOptions) =>
      finish((await import('./local/bench.ts')).benchCommand(options)),
    );
}

/** Adds `stop`, `schema` and `version`, which only print information. */
function addInfoCommands(program: Command, finish: Finish): void {
  program
    .command('stop', { hidden: true })
    .description('show how to stop the nodes on this machine')
    .option(...CONFIG_OPTION)
    .action(async (options: { config?: string }) =>
      finish((await import('./admin/change-cluster.ts')).stopCommand(options)),
    );

  program
    .command('schema', { hidden: true })
    .description('print the JSON Schema of the configuration')
    .action(async () => finish(Promise.resolve((await import('./setup/init.ts')).schemaCommand())));

  program
    .command('version')
    .description('print the version of this program')
    .action(() => printLines(ownVersion()));
}

function addMembers(program: Command, finish: Finish): void {
  const members = program
    .command('members')
    .description('list, add, remove or replace the nodes of the cluster')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .option('--json', 'print the list as JSON');

  members
    .command('list', { isDefault: true })
    .description('list the nodes (default)')
    // Unknown subcommands also end up in this default command.
    .allowExcessArguments()
    .action(async (_options: unknown, command: Command) => {
      const [unknown] = command.args;
      if (unknown !== undefined)
        command.error(
          `error: unknown command 'members ${unknown}' (commands: ${members.commands.map((one) => one.name()).join(', ')})`,
        );
      return finish((await import('./admin/change-cluster.ts')).listMembers(command.optsWithGlobals()));
    });

  // Each subcommand repeats those options, because its help lists only its own.
  const withAddresses = (command: Command): Command =>
    withAdminOptions(command)
      .option('--peer <address>', 'host:port for other nodes (default: from the configuration)')
      .option('--client <address>', 'host:port for clients')
      .option('--http <address>', 'host:port for HTTP');
  withAddresses(
    members
      .command('add')
      .description('add a node; it becomes a voter once it has caught up')
      .argument('<id>', 'the id of the new node'),
  ).action(async (id: string, _options: unknown, command: Command) =>
    finish((await import('./admin/change-members.ts')).addMember(id, command.optsWithGlobals())),
  );

  withAdminOptions(members.command('remove'))
    .description('remove a node permanently, once the remaining nodes have its files')
    .argument('<id>', 'the id of the node')
    .action(async (id: string, _options: unknown, command: Command) =>
      finish((await import('./admin/change-members.ts')).removeMember(id, command.optsWithGlobals())),
    );

  withAddresses(
    members
      .command('replace')
      .description('add a node, then remove the old one once the new one votes and the files are copied')
      .argument('<old>', 'the node to remove')
      .argument('<new>', 'the node to add'),
  ).action(async (old: string, id: string, _options: unknown, command: Command) =>
    finish((await import('./admin/change-members.ts')).replaceMember(old, id, command.optsWithGlobals())),
  );
}

/** Adds `join` and `restart`, which control this machine's node through systemd. */
function addMachineCommands(program: Command, finish: Finish): void {
  program
    .command('join')
    .option(...CONFIG_OPTION)
    .description('add this machine to a running cluster, or replace another machine with it')
    .argument('<host>', 'any running machine of the cluster; its configuration is copied with ssh')
    .option('--replace <id>', 'the node to replace')
    .option('--address <host>', 'how the other machines reach this one (default: its address towards <host>)')
    .option('--tls-name <name>', "this machine's name for TLS clients (default: from its certificate)")
    .option(
      '--id <id>',
      "the id of the new node (default: this machine's id in the configuration, or else the next number)",
    )
    .action(async (host: string, options: JoinOptions) =>
      finish((await import('./setup/join.ts')).joinCommand(host, options)),
    );

  program
    .command('restart')
    .option(...CONFIG_OPTION)
    .description(
      "restart this machine's node as soon as the cluster can spare it; with fewer than three voters, at once",
    )
    .argument('[id]', 'the node (default: the one on this machine)')
    .option('--wait <seconds>', 'give up after this many seconds', wholeNumber, 120)
    .action(async (id: string | undefined, options: RestartOptions) =>
      finish((await import('./setup/restart.ts')).restartCommand(id, options)),
    );
}

const withHttpsOptions = (command: Command): Command =>
  command
    .option('--name <host>', "the chat's host name, under which it gets HTTPS")
    .option('--address <ip>', "an unused address in the machines' subnet, which moves to one that works")
    .option('--accept-terms', "order the certificate from Let's Encrypt, and accept its terms")
    .option('--acme-directory <url>', "with --accept-terms: another authority than Let's Encrypt")
    .option('--proxy <subnets>', 'trust a balancer there, which holds the certificate (comma-separated)');

/** Adds `https`, and the two commands that it runs on each machine. */
function addHttpsCommands(program: Command, finish: Finish): void {
  withHttpsOptions(program.command('https'))
    .description('give a running cluster HTTPS with failover; without --name, replace its certificate')
    .option('--cert <file>', 'your own certificate chain (PEM), which the nodes pass to each other')
    .option('--key <file>', "the certificate's private key")
    .option('--yes', 'continue although a URL or TLS address of the chat changes')
    .option(...CONFIG_OPTION)
    .action(async (options: HttpsCommandOptions) =>
      finish((await import('./https/https-command.ts')).httpsCommand(options)),
    );

  program
    .command('address <ip>', { hidden: true })
    .description('run keepalived for the floating address; only conclave-address@.service runs this')
    .requiredOption('--folder <folder>', "where to write keepalived's files")
    .option(...CONFIG_OPTION)
    .action(async (ip: string, options: AddressOptions) =>
      finish((await import('./https/address-command.ts')).addressCommand(ip, options)),
    );

  program
    .command('check-machine <json>', { hidden: true })
    .description('examine this machine; only init and https run this')
    .action(async (json: string) =>
      finish((await import('./setup/machine-check.ts')).checkMachineCommand(json)),
    );
}

/** Adds the commands about the cluster's secret and its operators' keys: `init`, `secret` and `keys`. */
function addKeysCommands(program: Command, finish: Finish): void {
  withHttpsOptions(program.command('init'))
    .description('create the configuration and secret for a new cluster on one or more machines')
    .argument('[hosts...]', 'the address or host name of each machine')
    .option('--cert <file>', 'your own certificate chain (PEM); without --name, its path on every machine')
    .option('--key <file>', "the certificate's private key")
    .option(
      '--data <folder>',
      'data folder on every machine (default: ./data, or /var/lib/conclave once installed)',
    )
    .option('--invite-only', 'no effect, because sign-up needs an invitation by default')
    .option(
      '--start',
      'check the machines with ssh, copy both files, and start all nodes; run it again to resume',
    )
    .action(async (hosts: string[], options: InitOptions) =>
      finish((await import('./setup/init.ts')).initCommand(hosts, options)),
    );

  const secret = program.command('secret').description('show or change the cluster secret');
  const loadKeysModule = () => import('./admin/keys.ts');
  secret
    .command('show', { isDefault: true })
    .description('show the ID of the current secret, but not the secret itself (default)')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) =>
      finish(loadKeysModule().then(({ showSecret }) => showSecret(options))),
    );

  secret
    .command('new')
    .description('create or rotate the secret without downtime')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) =>
      finish(loadKeysModule().then(({ makeSecret }) => makeSecret(options))),
    );

  secret
    .command('finish')
    .description(
      'stop accepting the old secret, once all nodes have the new one; after a rotation, this revokes all operator keys',
    )
    .option('--without <ids>', 'do not wait for these nodes, which do not respond (comma-separated)')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) =>
      finish(loadKeysModule().then(({ finishSecret }) => finishSecret(options))),
    );

  const keys = program
    .command('keys')
    .description('list, add or revoke operator keys, which allow remote administration');

  keys
    .command('list', { isDefault: true })
    .description('list the operators who have a key (default)')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) =>
      finish(loadKeysModule().then(({ listKeys }) => listKeys(options))),
    );

  keys
    .command('add')
    .description('create a key for an operator')
    .argument('<name>', "the operator's name, as it appears in logs")
    .option(...CONFIG_OPTION)
    .action(async (name: string, options: SecretOptions) =>
      finish(loadKeysModule().then(({ addKey }) => addKey(name, options))),
    );

  keys
    .command('revoke')
    .description("revoke an operator's key")
    .argument('<name>', "the operator's name")
    .option(...CONFIG_OPTION)
    .option('--everywhere', 'copy the secret file with ssh, and fail while any node may accept the key')
    .action(async (name: string, options: SecretOptions & { readonly everywhere?: true }) => {
      const revoke = options.everywhere
        ? (await import('./admin/revoke-everywhere.ts')).revokeEverywhere
        : (await loadKeysModule()).revokeKey;
      return finish(revoke(name, options));
    });
}
