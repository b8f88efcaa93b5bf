import { randomBytes } from 'node:crypto';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { conclaveCommand, shellCommand } from '../../base/shell-command.ts';
import { formatAddress, formatHost, parseAddress } from '../../config/address.ts';
import { readText } from '../../config/config-error.ts';
import { adoptPath, replaceFile } from '../../disk/durable-files.ts';
import {
  newSecret,
  operatorKey,
  secretId,
  type ClusterKeys,
  type Operator,
} from '../../secrets/cluster-keys.ts';
import {
  OPERATOR_NAME,
  SECRET_FILE_NAME,
  readSecretFile,
  writeSecretFile,
} from '../../secrets/secret-file.ts';
import { withValue } from '../edit-config.ts';
import { CliError, EXIT, alignTable, printLines, shellPath, shortPath } from '../output.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import { queryCluster, queryFromSeeds } from '../api/query-cluster.ts';
import { isTimedOut, type NodeAnswer } from '../api/query-node.ts';
import { keysStatusOf } from '../../node/node-keys.ts';
import { isThisMachine } from '../node/preflight.ts';
import { programFile } from '../../config/folders.ts';
import { joinWithAnd } from '../../base/join-with-and.ts';

/*
 * The commands that edit the secret file, which every machine of a cluster has a copy of:
 * - `conclave keys` lists, adds and revokes operator keys, which are derived from the cluster's secret.
 * - `conclave secret` creates or rotates that secret in two steps: `new` adds it, and `finish` requires it.
 * Each edits the local copy, and prints how to copy it to the other machines. The helpers for that come last.
 * The file's `plainPeers` field says whether nodes without a secret may connect: `taken` means yes.
 */
const KEY_FILE_DESCRIPTION =
  'An operator key for a Conclave cluster. Anyone who has this file can administer the cluster remotely. To use it, set CONCLAVE_KEY to its path.';

/** `conclave keys`: lists the operators who have a key. */
export function listKeys({ config }: SecretOptions): number {
  const { operators } = loadLocalKeys(config).keys;
  const rows = operators.map(({ name, since }) => [name, since]);
  const lines =
    rows.length === 0
      ? ['There are no keys yet. To create one: npx --no conclave keys add NAME']
      : alignTable(['NAME', 'SINCE'], rows, new Set());
  printLines(...lines);
  return EXIT.ok;
}

/** `conclave keys add NAME`: writes a key file with which an operator can administer the cluster remotely. */
export async function addKey(name: string, options: SecretOptions): Promise<number> {
  if (!OPERATOR_NAME.test(name))
    throw new CliError(
      `${name}: a name must be 1 to 32 of the characters a-z, 0-9, ".", "_" and "-", and start with a letter or digit.`,
    );

  const local = loadLocalKeys(options.config);
  const { config, keys } = local;
  if (keys.operators.some((operator) => operator.name === name))
    throw new CliError(
      `${name} already has a key. To replace it, revoke it first: ${conclaveCommand('keys revoke', [name], { everywhere: true })}`,
    );

  // The key is derived from the newest secret and this record, so the secret file needs only the record.
  const operator: Operator = {
    name,
    id: randomBytes(8).toString('hex'),
    since: new Date().toISOString().slice(0, 10),
  };
  const { identity, key } = operatorKey(keys.secrets[0] ?? '', operator);

  const file = resolve(`${name}.key.json`);
  if (existsSync(file)) throw new CliError(`${file} already exists. Move it away and try again.`);
  const addresses = await memberAddresses(config);
  const nodes = addresses
    .filter(({ http }) => http.port !== UNKNOWN_ADDRESS.port)
    .map(({ http }) => formatAddress(http));
  const contents = { about: KEY_FILE_DESCRIPTION, identity, key: key.toString('base64url'), nodes };
  replaceFile(file, `${JSON.stringify(contents, null, 2)}\n`);

  saveOperators(local, addresses, [...keys.operators, operator], `Created ${name}'s key in ${file}.`, [
    `Send the key to ${name} over a secure channel. To use it:`,
    [`CONCLAVE_KEY=${shellPath(file, process.cwd())} npx --no conclave members`],
  ]);
  return EXIT.ok;
}

export const noSuchKey = (name: string): CliError =>
  new CliError(`${name} has no key. To list the keys: npx --no conclave keys`);

/** `conclave keys revoke NAME`: removes the operator's key from the secret file. */
export async function revokeKey(name: string, options: SecretOptions): Promise<number> {
  const local = loadLocalKeys(options.config);
  const others = local.keys.operators.filter((operator) => operator.name !== name);
  if (others.length === local.keys.operators.length) throw noSuchKey(name);

  const addresses = await memberAddresses(local.config);
  saveOperators(local, addresses, others, `Revoked ${name}'s key on this machine.`);
  return EXIT.ok;
}

/**
 * Writes the secret file with these operators. Prints `summary`, the commands that copy the file, and the
 * `next` steps.
 */
function saveOperators(
  { file, keys }: LocalKeys,
  nodes: readonly MemberAddresses[],
  operators: readonly Operator[],
  summary: string,
  ...next: readonly Step[]
): void {
  writeSecretFile(file, { ...keys, operators });
  const copies = copyCommands(nodes, [file]);
  const sentence =
    'Copy the updated secret file to the other machines. Running nodes reload it within seconds:';
  const lines = [summary, '', ...formatSteps([[sentence, copies], ...next])];
  printLines(lines.join('\n').trimEnd());
}

/** An instruction for the operator, with the shell commands that carry it out. */
type Step = readonly [sentence: string, commands: readonly string[]];

const acceptsPlainPeers = (keys: ClusterKeys): boolean => keys.plainPeers === 'taken';

export interface SecretOptions {
  readonly config?: string;
  /** For `finish`: the comma-separated nodes that need not respond. */
  readonly without?: string;
}

/** Prints the lines, and returns the exit code for success. */
const succeed = (...lines: readonly string[]): number => {
  printLines(...lines);
  return EXIT.ok;
};

/** `conclave secret`: prints the IDs of the secrets in use, but never the secrets. */
export function showSecret({ config }: SecretOptions): number {
  const { file, keys } = loadLocalKeys(config);
  const [newest = '', ...older] = keys.secrets.map(secretId);
  return succeed(
    `${file} contains the secret ${newest}${older.length === 0 ? '' : `, and still accepts ${joinWithAnd(older)}`}.`,
    acceptsPlainPeers(keys)
      ? 'Nodes without a secret can still connect. Once all nodes have it, run: npx --no conclave secret finish'
      : 'Nodes without it cannot connect.',
  );
}

/**
 * `conclave secret new`: creates the cluster's first secret, or rotates it. Nodes accept the previous
 * credentials until `finish`.
 */
export async function makeSecret(options: SecretOptions): Promise<number> {
  const config = loadLocalConfig(options.config);
  await refuseIfSecretLost(config);
  const nodes = await memberAddresses(config);
  return config.secretFile === null || config.secretFile === undefined
    ? createFirstSecret(config, nodes)
    : rotateSecret(config, config.secretFile, nodes);
}

/**
 * Throws if the secret file is missing but nodes still use it. A new secret would cut this machine off from
 * them.
 */
async function refuseIfSecretLost({ secretFile, nodes }: ClusterConfig): Promise<void> {
  if (!secretFile || existsSync(secretFile)) return;
  const { answers } = await queryFromSeeds(nodes);
  const usedOn = answers.filter((it) => it.kind === 'up' && it.status.keys).map(({ node }) => node);
  if (usedOn.length > 0)
    throw new CliError(
      `${secretFile} is missing, but the secret is in use on ${joinWithAnd(usedOn)}. Copy the file from another machine. If no machine has it, stop all nodes and run this again.`,
    );
}

/** Adds a secret to a cluster that has none. Nodes without it may still connect until `finish`. */
function createFirstSecret(config: ClusterConfig, nodes: readonly MemberAddresses[]): number {
  const file = join(dirname(config.file), SECRET_FILE_NAME);
  const newText = withValue(readText(config.file), ['secretFile'], `./${SECRET_FILE_NAME}`);

  // An existing file was copied from another machine, or left by an earlier attempt. It is kept, and is read
  // only to throw if it is invalid.
  if (existsSync(file)) readSecretFile(file);
  else {
    writeSecretFile(file, { secrets: [newSecret()], plainPeers: 'taken', operators: [] });
    // The node must be able to read the file, so give it the data folder's owner.
    if (existsSync(config.dataDir)) adoptPath(file, statSync(config.dataDir));
  }

  // Write in place, so that the file keeps its owner and permissions. Loading it verifies the edit.
  writeFileSync(config.file, newText);
  loadConfig(config.file);

  return succeed(
    `Created ${file} and added it to ${config.file}. Nodes with that file now require passwords, and use the secret after a restart. Next:`,
    '',
    ...formatSteps([
      [
        'Copy both files to the configuration folder on the other machines:',
        copyCommands(nodes, [config.file, file]),
      ],
      [
        'Start any stopped node. Restart the others one at a time, and wait until each is a follower again. status shows the commands:',
        ['npx --no conclave status'],
      ],
      ['Once all nodes have restarted, require encrypted connections:', ['npx --no conclave secret finish']],
    ]),
  );
}

/** Creates the secret file that the configuration already refers to. */
function createMissingSecret(config: ClusterConfig, file: string, nodes: readonly MemberAddresses[]): number {
  writeSecretFile(file, { secrets: [newSecret()], plainPeers: 'refused', operators: [] });
  if (existsSync(config.dataDir)) adoptPath(file, statSync(config.dataDir));
  return succeed(
    `Created ${file}. If the cluster already has a secret, replace this file with a copy from another machine.`,
    '',
    ...formatSteps([
      ['Copy the file to the other machines before you start their nodes:', copyCommands(nodes, [file])],
    ]),
  );
}

/** Puts a new secret first in the file. The old one stays valid until `finish`. */
function rotateSecret(config: ClusterConfig, file: string, nodes: readonly MemberAddresses[]): number {
  if (!existsSync(file)) return createMissingSecret(config, file, nodes);
  const keys = readSecretFile(file);
  if (keys.secrets.length > 1 || acceptsPlainPeers(keys))
    throw new CliError(
      'a secret change is already in progress. Complete it first: npx --no conclave secret finish',
    );

  const secrets = [newSecret(), ...keys.secrets];
  writeSecretFile(file, { ...keys, secrets });

  return succeed(
    `Added a new secret to ${file}. The old one is still accepted. Next:`,
    '',
    ...formatSteps([
      [
        'Copy the file to the other machines. Running nodes reload it within seconds:',
        copyCommands(nodes, [file]),
      ],
      [
        'Once all machines have it, revoke the old secret. This also revokes all operator keys:',
        ['npx --no conclave secret finish'],
      ],
    ]),
  );
}

/**
 * `conclave secret finish`: makes the newest secret the only valid one, and requires it of all nodes.
 * @throws {CliError} if a running node would be cut off.
 */
export async function finishSecret(options: SecretOptions): Promise<number> {
  const { config, file, keys } = loadLocalKeys(options.config);
  const [newest = '', ...older] = keys.secrets;
  if (older.length === 0 && keys.plainPeers === 'refused')
    return succeed(`Nothing to do: ${file} contains one secret, and nodes without it cannot connect.`);

  // A running node that has not loaded the new file would be cut off, so check them all first.
  const nodes = await memberAddresses(config);
  const answers = await queryWithRetries(config, options.without?.split(',') ?? []);
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  // In a node's status, `keys.file` is a fingerprint of the secret file that it has loaded.
  const { file: fingerprint } = keysStatusOf(keys);
  const outdated = up.filter((status) => status.keys?.file !== fingerprint).map(({ node }) => node);
  if (up.length === 0) throw new CliError('no node responds. Start the nodes first.');
  if (outdated.length > 0)
    throw new CliError(
      `not all nodes have the new secret yet: ${file} is not in use on ${joinWithAnd(outdated)}. For the next step: npx --no conclave status`,
    );

  // Operator keys are derived from the old secret, so they are revoked with it.
  const isRotation = older.length > 0;
  const operators = isRotation ? [] : keys.operators;
  writeSecretFile(file, { secrets: [newest], plainPeers: 'refused', operators });

  const lines = [`The nodes on this machine now accept only the new secret in ${file}.`];
  if (operators.length < keys.operators.length)
    lines.push('Operators need new keys: npx --no conclave keys add NAME');
  const down = answers.flatMap((answer) => (answer.kind === 'down' ? [answer.node] : []));
  if (down.length > 0)
    lines.push(`${joinWithAnd(down)} did not respond. Copy the file there before the next start.`);
  return succeed(
    ...lines,
    '',
    ...formatSteps([['Copy the file to the other machines:', copyCommands(nodes, [file])]]),
  );
}

/** The number of status requests before giving up. Each times out after a second. */
const MAX_ATTEMPTS = 10;

/**
 * Fetches the nodes' status, and retries while a node times out, because it may be running with the old
 * secret.
 * @param without the nodes whose timeouts the operator has accepted with `--without`.
 */
async function queryWithRetries(
  { file }: ClusterConfig,
  without: readonly string[],
): Promise<readonly NodeAnswer[]> {
  for (let attempt = 1; ; attempt += 1) {
    const { answers } = await queryCluster({ config: file });

    const timedOut = answers
      .filter((answer) => isTimedOut(answer) && !without.includes(answer.node))
      .map(({ node }) => node);
    if (timedOut.length === 0) return answers;
    if (attempt === MAX_ATTEMPTS)
      throw new CliError(
        `${joinWithAnd(timedOut)} did not respond in time. A node that still has the old secret would be cut off, so try again. If the machine is down, run: ${conclaveCommand('secret finish', [], { without: [...without, ...timedOut].join() })}`,
      );
  }
}

/** Formats numbered steps. Steps without commands are left out. */
export function formatSteps(all: readonly Step[]): readonly string[] {
  const withCommands = all.filter(([, commands]) => commands.length > 0);
  const isOne = withCommands.length === 1;
  return withCommands
    .flatMap(([sentence, commands], index) => [
      isOne ? sentence : `${index + 1}. ${sentence}`,
      '',
      ...commands.map((command) => `       ${command}`),
      '',
    ])
    .slice(0, -1);
}

/** This machine's copy of the secret file, and the configuration that names it. */
interface LocalKeys {
  readonly config: ClusterConfig;
  readonly file: string;
  readonly keys: ClusterKeys;
}

/**
 * Loads the operator's own configuration, and not the built-in one.
 * @throws {CliError} if there is none here.
 */
function loadLocalConfig(option: string | undefined): ClusterConfig {
  const file = configFilePath(option, process.cwd());
  // The built-in file counts as the operator's own if the command runs in its folder, as in a clone.
  const isBuiltIn = option === undefined && file === programFile('cluster.config.json');
  if (isBuiltIn && !isDirectlyIn(process.cwd(), file))
    throw new CliError(
      'there is no cluster.config.json in this folder. Run this on a machine of the cluster, in its configuration folder or with --config FILE.',
    );
  return loadConfig(file);
}

const isDirectlyIn = (folder: string, file: string): boolean => existsSync(file) && dirname(file) === folder;

/**
 * Loads the configuration and its secret file.
 * @throws {CliError} if the cluster has no secret, {ConfigError} if its file cannot be used.
 */
export function loadLocalKeys(option: string | undefined): LocalKeys {
  const config = loadLocalConfig(option);
  const { secretFile = null } = config;
  if (secretFile === null)
    throw new CliError(
      `the cluster has no secret yet (${config.file} sets no secretFile). To create one: npx --no conclave secret new`,
    );
  return { config, file: secretFile, keys: readSecretFile(secretFile) };
}

/** The addresses of a node. */
type MemberAddresses = Pick<NodeConfig, 'peer' | 'http'>;

/** Stands for an HTTP address that neither the cluster nor the configuration has. */
const UNKNOWN_ADDRESS = { host: '', port: 0 } as const;

/**
 * Returns the members' addresses. It prefers the running cluster's list, because the configuration may list a
 * replaced machine. Call it before changing the secret file, from which the query takes its credentials.
 */
export async function memberAddresses(config: ClusterConfig): Promise<readonly MemberAddresses[]> {
  const { members } = await queryCluster({ config: config.file });
  if (members.length === 0) return config.nodes;
  return members.flatMap(({ id, ...member }) => {
    const configured = config.nodes.find((node) => node.id === id);
    const peer = parseAddress(member.peer) ?? configured?.peer;
    const http = parseAddress(member.http) ?? configured?.http ?? UNKNOWN_ADDRESS;
    return peer === undefined ? [] : [{ peer, http }];
  });
}

/** Returns shell commands that copy these files to the same folder on the other machines. */
export function copyCommands(nodes: readonly MemberAddresses[], files: readonly string[]): readonly string[] {
  const hosts = new Set(nodes.map(({ peer }) => peer.host).filter((host) => !isThisMachine(host)));
  const paths = files.map((file) => shortPath(file, process.cwd()));
  const folder = dirname(files[0] ?? '.');

  if (!files.some(isOwnedByAnotherUser))
    return [...hosts].map((host) =>
      shellCommand(files.some(isFolder) ? 'scp -rp' : 'scp -p', [...paths, `${formatHost(host)}:${folder}/`]),
    );

  // When root unpacks an archive, `tar` keeps the owner of each file.
  const pack = shellCommand('tar', [], { C: folder, c: files.map((file) => basename(file)) });
  const unpack = shellCommand('tar', [], { C: folder, x: true });
  return [...hosts].map((host) => `${pack} | ${shellCommand('ssh', [host, unpack])}`);
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/**
 * Whether root is copying another user's file. `scp` would make root its owner, and the node could not read
 * it.
 */
const isOwnedByAnotherUser = (file: string): boolean =>
  existsSync(file) && process.getuid?.() === 0 && statSync(file).uid !== 0;
