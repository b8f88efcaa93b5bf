import { readFileSync } from 'node:fs';
import { Argument, Command, InvalidArgumentError } from 'commander';
import { NEWEST } from '../chat/newest-rules.ts';
import type { ReplayOptions } from './replay.ts';
import type { OrderKind } from '../chat/orders/order.ts';
import { programFile } from '../config/folders.ts';
import type { Release } from '../node/release.ts';
import type { ClusterOptions } from './ask-cluster.ts';
import type { BackupOptions } from './backup.ts';
import type { BenchOptions } from './bench.ts';
import type { DoctorOptions } from './doctor.ts';
import type { InitOptions } from './init.ts';
import type { SecretOptions } from './keys.ts';
import type { ImportOptions } from './moving/import-command.ts';
import type { NodeOptions } from './node.ts';
import { asTypedHere } from './output.ts';
import type { Typed } from './people.ts';
import type { StartOptions } from './preflight.ts';
import type { RecoverOptions } from './restore.ts';
import type { StatusOptions } from './status.ts';

/** Takes the exit code of the command that was called. */
type Ends = (command: Promise<number>) => Promise<void>;

const CONFIG_OPTION = [
  '--config <file>',
  'the configuration file (default: CONCLAVE_CONFIG, ./cluster.config.json, or the one that comes with the program)',
] as const;

const DATA_OPTION = [
  '--data <folder>',
  'where to store data, instead of the dataDir of the configuration',
] as const;

const NODES_DATA_OPTION = [
  '--data <folder>',
  'where the nodes of this machine store data, if they were started with --data',
] as const;

const ASK_OPTION = ['--ask <address>', 'the HTTP address of any node, instead of a configuration'] as const;
/** All commands with their options. Each loads its code only when it is called. */
export function buildProgram(ends: Ends, orders: readonly OrderKind[], release?: Release): Command {
  const program = new Command('conclave')
    .description(
      'A chat server that keeps running when a machine dies. No database or other service to install.',
    )
    .version(ownVersion())
    .exitOverride()
    .configureHelp({ sortSubcommands: false })
    // npx takes a --help that directly follows the name of the program for itself.
    .showHelpAfterError(asTypedHere('(for usage, run npx --no conclave help)'));
  // Subcommands take over exitOverride from the program at the moment they are made.
  program
    .command('up')
    .description('start all nodes of the configuration on this machine; Ctrl-C stops them')
    .option(...CONFIG_OPTION)
    .option(...DATA_OPTION)
    .action(async (options: StartOptions) => ends((await import('./up.ts')).upCommand(options)));
  program
    .command('node')
    .description('run one node, for example on a machine of its own, or to bring back one that was killed')
    .argument('<id>', 'its name in the configuration, or the name with which it joins or has joined')
    .option(...CONFIG_OPTION)
    .option('--pretty', 'readable log lines, even if the output is not a terminal')
    .option('--join <address>', 'join a running cluster: the HTTP address of any of its nodes')
    .option('--replace <id>', 'with --join: take the place of this node')
    .option('--peer <address>', 'with --join: host:port where the other nodes reach this one')
    .option('--client <address>', 'with --join: host:port where people and programs connect')
    .option('--http <address>', 'with --join: host:port of its HTTP')
    .option(...DATA_OPTION)
    .action(async (id: string, options: NodeOptions) =>
      ends((await import('./node.ts')).nodeCommand(id, options, release)),
    );
  program
    .command('chat')
    .description('chat at a terminal or from a script; moves to another node when its own dies')
    .option(...CONFIG_OPTION)
    .option('--nodes <addresses...>', 'client addresses (host:port) to use instead of a configuration')
    .option('--state <file>', 'save unanswered commands there, so that a later run continues with them')
    .action(async (options: { config?: string; nodes?: string[]; state?: string }) =>
      ends((await import('./chat.ts')).chatCommand(options)),
    );
  program
    .command('status')
    .description('show how every node is; exit code 0 if the cluster can take messages')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .option('--json', 'print everything that the nodes answered, as JSON')
    .action(async (options: StatusOptions) => ends((await import('./status.ts')).statusCommand(options)));
  program
    .command('doctor')
    .description('check the configuration and all nodes, and say what to do; exit code 0 if nothing')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .option('--mail-to <address>', 'have each node send a letter there')
    .action(async (options: DoctorOptions) => ends((await import('./doctor.ts')).doctorCommand(options)));
  program
    .command('replay')
    .description('write a page that shows the last election step by step')
    .argument('[file]', 'where to write the page', 'replay.html')
    .option(
      '--from <files...>',
      "replay a node's recording-N.json or an earlier page, not the running cluster",
    )
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (file: string, options: ReplayOptions) =>
      ends((await import('./replay.ts')).replayCommand(file, options)),
    );
  addMembers(program, ends);
  program
    .command('transfer')
    .description('hand leadership to another node')
    .argument('[id]', 'the next leader; by default any node that is up to date')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (id: string | undefined, options: ClusterOptions) =>
      ends((await import('./change-cluster.ts')).transferCommand(id, options)),
    );
  program
    .command('upgrade')
    .description('start using the newest data format that all nodes can read; this cannot be undone')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (options: ClusterOptions) =>
      ends((await import('./change-cluster.ts')).upgradeCommand(options)),
    );
  program
    .command('snapshot')
    .description('have nodes write a snapshot, so that their next start is quicker')
    .argument('[ids...]', 'the nodes; all unless named')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (ids: string[], options: ClusterOptions) =>
      ends((await import('./change-cluster.ts')).snapshotCommand(ids, options)),
    );
  program
    .command('limits')
    .description('show or change how long conversations are kept, and how many rooms there may be')
    .argument('[changes...]', 'what to change, as in historyDays=30; without any, all are shown')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .action(async (changes: string[], options: ClusterOptions) =>
      ends((await import('./change-cluster.ts')).limitsCommand(changes, options)),
    );
  addBackupCommands(program, ends);
  addMoving(program, ends);
  addKeysCommands(program, ends);
  const withCluster = (command: Command): Command =>
    command
      .option(...CONFIG_OPTION)
      .option(...NODES_DATA_OPTION)
      .option(...ASK_OPTION);
  addPeople(program, ends, withCluster, orders);
  program
    .command('demo')
    .description(
      'start a temporary cluster, kill its leader under load, and check that every message arrived',
    )
    .action(async () => ends((await import('./demo.ts')).demoCommand()));
  program
    .command('bench')
    .description(
      'measure messages per second and latency of a running cluster; the accounts and messages that this creates stay there',
    )
    .option(...CONFIG_OPTION)
    .option('--in-flight <n>', 'messages under way at any time', wholeNumber, 64)
    .option('--connections <n>', 'number of connections', wholeNumber, 16)
    .option('--seconds <n>', 'duration', wholeNumber, 5)
    .option('--spread', 'connect to all nodes, not only to the leader')
    .option('--online', 'recipients are online; also measure how long messages take to reach them')
    .option('--json', 'print the results as JSON')
    .action(async (options: BenchOptions) => ends((await import('./bench.ts')).benchCommand(options)));
  program
    .command('stop', { hidden: true })
    .description('say how to stop the nodes of this machine')
    .option(...CONFIG_OPTION)
    .action(async (options: { config?: string }) =>
      ends((await import('./change-cluster.ts')).stopCommand(options)),
    );
  program
    .command('schema', { hidden: true })
    .description('print the JSON Schema of the configuration')
    .action(async () => ends(Promise.resolve((await import('./init.ts')).schemaCommand())));
  return program;
}

function addMembers(program: Command, ends: Ends): void {
  const members = program
    .command('members')
    .description('list, add, remove or replace the nodes of the cluster')
    .option(...CONFIG_OPTION)
    .option(...ASK_OPTION)
    .option('--json', 'print the list as JSON');
  // Repeated for each command, which takes them too: its help shows only its own options.
  const withCluster = (command: Command): Command => command.option(...CONFIG_OPTION).option(...ASK_OPTION);
  members
    .command('list', { isDefault: true })
    .description('list them (the default)')
    // What is no command of members comes here, too.
    .allowExcessArguments()
    .action(async (_options: unknown, command: Command) => {
      const [unknown] = command.args;
      if (unknown !== undefined)
        command.error(
          `error: unknown command 'members ${unknown}'; there are ${members.commands.map((one) => one.name()).join(', ')}`,
        );
      return ends((await import('./change-cluster.ts')).listMembers(command.optsWithGlobals()));
    });
  const withAddresses = (command: Command): Command =>
    withCluster(command)
      .option(
        '--peer <address>',
        'host:port where the other nodes reach it (default: as the configuration says)',
      )
      .option('--client <address>', 'host:port where people and programs connect')
      .option('--http <address>', 'host:port of its HTTP');
  withAddresses(
    members
      .command('add')
      .description('add a node; it votes once it has copied everything')
      .argument('<id>', 'the id of the new node'),
  ).action(async (id: string, _options: unknown, command: Command) =>
    ends((await import('./change-cluster.ts')).addMember(id, command.optsWithGlobals())),
  );
  withCluster(members.command('remove'))
    .description('remove a node permanently')
    .argument('<id>', 'the id of the node')
    .action(async (id: string, _options: unknown, command: Command) =>
      ends((await import('./change-cluster.ts')).removeMember(id, command.optsWithGlobals())),
    );
  withAddresses(
    members
      .command('replace')
      .description('add a node, and remove the old one once the new one votes')
      .argument('<old>', 'the node to remove')
      .argument('<new>', 'the node to add'),
  ).action(async (old: string, id: string, _options: unknown, command: Command) =>
    ends((await import('./change-cluster.ts')).replaceMember(old, id, command.optsWithGlobals())),
  );
}

/** Adds what saves a whole chat, and what begins a cluster with one. */
function addBackupCommands(program: Command, ends: Ends): void {
  program
    .command('backup')
    .description('save the whole chat of a running cluster in a file')
    .argument('<file>', 'the file to write')
    .option('--verify', 'check a backup instead of making one')
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .action(async (file: string, given: BackupOptions) =>
      ends((await import('./backup.ts')).backupCommand(file, given)),
    );
  program
    .command('restore')
    .description('start a new cluster with the chat of a backup; nodes must be stopped')
    .argument('<file>', 'the backup')
    .option('--node <id>', 'the node to start it with (default: the first one on this machine)')
    .option(...CONFIG_OPTION)
    .option(...DATA_OPTION)
    .action(async (file: string, given: StartOptions & { node?: string }) =>
      ends((await import('./restore.ts')).restoreCommand(file, given)),
    );
  program
    .command('recover')
    .description('start a new cluster from one surviving node, if most nodes have lost their data for good')
    .argument('[id]', 'the node whose data to use (default: the one on this machine that has most)')
    .option('--yes', 'do it; without this, only say what would be missing')
    .option(
      '--without <ids>',
      'give up these nodes, although they could not be asked whether they still have the data',
    )
    .option(...CONFIG_OPTION)
    .option(...DATA_OPTION)
    .action(async (id: string | undefined, given: RecoverOptions) =>
      ends((await import('./restore.ts')).recoverCommand(id, given)),
    );
}

/** Adds what brings a chat here from elsewhere, and what takes it there. */
function addMoving(program: Command, ends: Ends): void {
  program
    .command('import')
    .description('import a Slack or Mattermost export (a dry run without --yes)')
    .argument('<file>', 'the export: a zip file, an unpacked folder, or a .jsonl file')
    .option('--yes', 'run the import or the undo')
    .option(
      '--same <names>',
      'existing accounts that belong to the same people as in the export, comma-separated',
    )
    .option('--guests <names>', 'guests and external people who get an account, comma-separated, or "all"')
    .option('--take-names', 'keep the names of imported rooms; rename existing rooms to NAME.old')
    .option('--no-files', 'do not download linked files; messages show their names instead')
    .option(
      '--restrict <rooms>',
      'close imported rooms and remove their members as the export says, comma-separated',
    )
    .option('--undo', 'remove the rooms of an earlier import (a dry run without --yes)')
    .option('--read-mb <n>', 'size limit for one JSON file or line of the export, in MB', wholeNumber, 100)
    .option(...CONFIG_OPTION)
    .option(...NODES_DATA_OPTION)
    .option(...ASK_OPTION)
    .action(async (file: string, options: ImportOptions) =>
      ends((await import('./moving/import-command.ts')).importCommand(file, options)),
    );
  program
    .command('export')
    .description("convert a backup to Mattermost's bulk import format")
    .argument('<backup>', 'the backup file; its files folder must be next to it')
    .argument('<file>', 'the zip file to write')
    .action(async (backup: string, file: string) =>
      ends((await import('./moving/export-command.ts')).exportCommand(backup, file)),
    );
}

/** Adds the commands about the cluster's secret and its operators' keys: `init`, `secret` and `keys`. */
function addKeysCommands(program: Command, ends: Ends): void {
  program
    .command('init')
    .description('write the configuration and the secret of a new cluster on several machines')
    .argument('[hosts...]', 'the address or host name of each machine')
    .option(
      '--cert <file>',
      'a certificate in PEM, at this path on every machine: people may connect with TLS',
    )
    .option('--key <file>', 'its private key')
    .option('--data <folder>', 'where the nodes store data, on every machine (default: ./data)')
    .option('--start', 'copy both files to the other machines with ssh, and start all nodes')
    .action(async (hosts: string[], options: InitOptions) =>
      ends((await import('./init.ts')).initCommand(hosts, options)),
    );
  const secret = program.command('secret').description('show or change the secret of the cluster');
  const secrets = () => import('./keys.ts');
  secret
    .command('show', { isDefault: true })
    .description('say which secret is in use, not what it is (the default)')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) => ends(secrets().then(({ showSecret }) => showSecret(options))));
  secret
    .command('new')
    .description('give the cluster its first secret, or another one; it goes on working meanwhile')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) => ends(secrets().then(({ makeSecret }) => makeSecret(options))));
  secret
    .command('finish')
    .description('when all nodes have the new secret: take nothing else any more')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) =>
      ends(secrets().then(({ finishSecret }) => finishSecret(options))),
    );
  const keys = program
    .command('keys')
    .description('list, add or revoke the keys of operators, who may change the cluster from anywhere');
  const operators = () => import('./keys.ts');
  keys
    .command('list', { isDefault: true })
    .description('list who has a key (the default)')
    .option(...CONFIG_OPTION)
    .action(async (options: SecretOptions) => ends(operators().then(({ listKeys }) => listKeys(options))));
  keys
    .command('add')
    .description('make a key for an operator')
    .argument('<name>', "the operator's name, as the logs show it")
    .option(...CONFIG_OPTION)
    .action(async (name: string, options: SecretOptions) =>
      ends(operators().then(({ addKey }) => addKey(name, options))),
    );
  keys
    .command('revoke')
    .description('make the key of an operator useless')
    .argument('<name>', 'whose')
    .option(...CONFIG_OPTION)
    .action(async (name: string, options: SecretOptions) =>
      ends(operators().then(({ revokeKey }) => revokeKey(name, options))),
    );
}

const show = () => import('./people.ts');

/**
 * Adds `conclave people` and what belongs to it. `orders`: what operators may order; they are loaded only for this group. `withCluster` adds the options by
 * which each finds its cluster.
 */
function addPeople(
  program: Command,
  ends: Ends,
  withCluster: (command: Command) => Command,
  orders: readonly OrderKind[],
): void {
  const group = program
    .command('people')
    .description('look after accounts: list, reset passwords, ban, delete, and say who may create one');
  const add = (name: string, description: string): Command =>
    withCluster(group.command(name)).description(description);

  add('list', 'list accounts')
    .argument('[text]', 'only those whose names contain this', '')
    .option('--json', 'print one JSON object a line')
    .action(async (text: string, options) => ends((await show()).listPeople(text, options)));
  add('show', 'show what is known of an account')
    .argument('<name>')
    .action(async (name: string, options) => ends((await show()).showPerson(name, options)));
  for (const order of orders) if (order.since <= NEWEST) addOrder(order, add, ends);
  add('invitations', 'list the invitations that are still good').action(async (options) =>
    ends((await show()).showInvitations(options)),
  );
  add('hooks', 'list the webhooks at which other programs post into rooms, or turn all of them on or off')
    .addArgument(
      new Argument('[on-or-off]', 'off: they take no posts, and keep their addresses').choices(['on', 'off']),
    )
    .option('--json', 'print one JSON object a line')
    .action(async (state: 'on' | 'off' | undefined, options) =>
      ends(
        state === undefined
          ? (await show()).showHooks(options)
          : (await import('./people.ts')).turnHooks(state, options),
      ),
    );
  add('journal', 'show what operators did')
    .option('--json', 'print one JSON object a line')
    .action(async (options) => ends((await show()).showJournal(options)));
}

/** Adds an order: arguments in its words, such as `<name>` or `[reason]`, and options for what else may be given. */
function addOrder(order: OrderKind, add: (name: string, description: string) => Command, ends: Ends): void {
  const [name = '', ...places] = order.words.split(' ');
  const { given = {} } = order;
  const command = add(name, order.help);
  const names = places.map((place) => place.slice(1, -1));
  for (const [i, place] of places.entries()) {
    const name = names[i] ?? '';
    const it = given[name];
    command.argument(place.replace(name, it?.called ?? name), it?.about ?? '', it?.usual);
  }
  for (const [option, { type, about }] of Object.entries(given)) {
    const typed = type === 'secret' ? '-file <file>' : type === 'number' ? ' <n>' : ' <text>';
    if (!names.includes(option)) command.option(`--${option}${typed}`, about);
  }
  // A reason is typed as it is said: ban spammer too loud.
  const isSaid = places.at(-1)?.startsWith('[') === true && given[names.at(-1) ?? '']?.type === 'note';
  command.allowExcessArguments(isSaid).action(async (...all: readonly unknown[]) => {
    const options = all.at(-2) as ClusterOptions & Typed;
    const typed = {
      ...options,
      ...Object.fromEntries(names.map((it, i) => [it, all[i] as string | undefined])),
      ...(isSaid &&
        command.args.length > names.length && {
          [names.at(-1) ?? '']: command.args.slice(names.length - 1).join(' '),
        }),
    };
    await ends((await import('./people.ts')).giveOrder(order, typed, options));
  });
}

function wholeNumber(text: string): number {
  if (!/^[1-9][0-9]{0,6}$/.test(text))
    throw new InvalidArgumentError('It is a whole number from 1 to 9999999.');
  return Number(text);
}

function ownVersion(): string {
  return (JSON.parse(readFileSync(programFile('package.json'), 'utf8')) as { version: string }).version;
}
