import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { applyEdits, modify } from 'jsonc-parser';
import { formatAddress, formatHost, parseAddress } from '../config/address.ts';
import { adoptPath, replaceFile } from '../files/durable-files.ts';
import { newSecret, operatorKey, secretId, type ClusterKeys, type Operator } from '../keys/cluster-keys.ts';
import { OPERATOR_NAME, SECRET_FILE_NAME, readSecretFile, writeSecretFile } from '../keys/secret-file.ts';
import { CliError, EXIT, alignTable, say, shellPath, shellQuote } from './output.ts';
import type { ClusterConfig, NodeConfig } from '../config/cluster-config.ts';
import { configFilePath, loadConfig } from '../config/load-config.ts';
import { decodeText } from '../config/config-error.ts';
import { askCluster } from './ask-cluster.ts';
import { isThisMachine } from './preflight.ts';
import { programFile } from '../config/folders.ts';

const ABOUT =
  'The key of an operator of a Conclave cluster. Anyone who has this file can change the cluster, from anywhere. To use it, name it in the variable CONCLAVE_KEY.';

/** `conclave keys`: who may change the cluster. */
export function listKeys({ config }: SecretOptions): number {
  const { operators } = ownKeys(config).keys;
  const rows = operators.map(({ name, since }) => [name, since]);
  const lines =
    rows.length === 0
      ? ['There are no keys yet. To make one: npx --no conclave keys add NAME']
      : alignTable(['NAME', 'SINCE'], rows, new Set());
  say(...lines);
  return EXIT.ok;
}

/** `conclave keys add NAME`: writes a file for an operator, who can change the cluster with it from anywhere. */
export async function addKey(name: string, options: SecretOptions): Promise<number> {
  if (!OPERATOR_NAME.test(name))
    throw new CliError(
      `${name}: a name has 1 to 32 of a-z, 0-9, ".", "_" and "-", and begins with a letter or digit.`,
    );
  const own = ownKeys(options.config);
  const { config, keys } = own;
  if (keys.operators.some((operator) => operator.name === name))
    throw new CliError(
      `${name} has a key already. To make a new one, revoke that first: npx --no conclave keys revoke ${name}`,
    );
  const operator: Operator = {
    name,
    id: randomBytes(8).toString('hex'),
    since: new Date().toISOString().slice(0, 10),
  };
  const { identity, key } = operatorKey(keys.secrets[0] ?? '', operator);
  const file = resolve(`${name}.key.json`);
  if (existsSync(file)) throw new CliError(`${file} exists already: move it away, and type this again.`);
  const places = await placesOfMembers(config);
  const nodes = places.filter(({ http }) => http.port !== 0).map(({ http }) => formatAddress(http));
  const contents = { about: ABOUT, identity, key: key.toString('base64url'), nodes };
  replaceFile(file, `${JSON.stringify(contents, null, 2)}\n`);
  change(own, places, [...keys.operators, operator], `${file} is the key of ${name}.`, [
    `Give the key to ${name} in a way that nobody else can read. There, this uses it:`,
    [`CONCLAVE_KEY=${shellPath(file, process.cwd())} npx --no conclave members`],
  ]);
  return EXIT.ok;
}

/** `conclave keys revoke NAME`: that key no longer works from now on. */
export async function revokeKey(name: string, options: SecretOptions): Promise<number> {
  const own = ownKeys(options.config);
  const others = own.keys.operators.filter((operator) => operator.name !== name);
  if (others.length === own.keys.operators.length)
    throw new CliError(`${name} has no key; conclave keys lists who has one.`);
  const places = await placesOfMembers(own.config);
  change(own, places, others, `The key of ${name} opens nothing any more on this machine.`);
  return EXIT.ok;
}

function change(
  { file, keys }: OwnKeys,
  nodes: readonly NodePlace[],
  operators: readonly Operator[],
  what: string,
  ...next: readonly Parameters<typeof steps>[0][number][]
): void {
  writeSecretFile(file, { ...keys, operators });
  const copies = copyCommands(nodes, [file]);
  const sentence =
    'The other machines must know, too. Copy the list to them; running nodes notice within seconds:';
  const lines = [what, '', ...steps([[sentence, copies], ...next])];
  say(lines.join('\n').trimEnd());
}

export interface SecretOptions {
  readonly config?: string;
}

const answer = (...lines: readonly string[]): number => {
  say(...lines);
  return EXIT.ok;
};

/** `conclave secret`: says which secrets are in use, and never what they are. */
export function showSecret({ config }: SecretOptions): number {
  const { file, keys } = ownKeys(config);
  const [newest = '', ...older] = keys.secrets.map(secretId);
  return answer(
    `${file} holds the secret ${newest}${older.length === 0 ? '' : `, and still takes ${older.join(' and ')}`}.`,
    keys.plainPeers === 'taken'
      ? 'Nodes without a secret may still connect. When all have it: npx --no conclave secret finish'
      : 'Nodes without it cannot connect.',
  );
}

/** `conclave secret new`: gives a cluster its first secret, or another one. The nodes go on taking what they took before, until `finish`. */
export async function makeSecret(options: SecretOptions): Promise<number> {
  const config = ownConfig(options.config);
  const nodes = await placesOfMembers(config);
  return config.secretFile === null || config.secretFile === undefined
    ? takeUpFirst(config, nodes)
    : changeSecret(config, config.secretFile, nodes);
}

function takeUpFirst(config: ClusterConfig, nodes: readonly NodePlace[]): number {
  const file = join(dirname(config.file), SECRET_FILE_NAME);
  // One that is there already was copied from another machine, or made by an earlier try.
  if (existsSync(file)) readSecretFile(file);
  else {
    writeSecretFile(file, { secrets: [newSecret()], plainPeers: 'taken', operators: [] });
    // The node must read it, and its data are its own.
    if (existsSync(config.dataDir)) adoptPath(file, statSync(config.dataDir));
  }
  nameInConfig(config.file);
  return answer(
    `${file} is made, and ${config.file} names it. Nothing has changed yet. Now:`,
    '',
    ...steps([
      [
        'Copy both files to the other machines, into the folder of the configuration:',
        copyCommands(nodes, [config.file, file]),
      ],
      [
        'Restart the nodes, one after the other, each when the last one is a follower again. This says how:',
        ['npx --no conclave status'],
      ],
      ['When all run, encrypted connections become the only ones:', ['npx --no conclave secret finish']],
    ]),
  );
}

/** Adds one line to a file that a person may have written, and leaves the rest as it is. */
function nameInConfig(file: string): void {
  const text = decodeText(readFileSync(file));
  const formattingOptions = { insertSpaces: true, tabSize: 2 };
  const edits = modify(text, ['secretFile'], `./${SECRET_FILE_NAME}`, { formattingOptions });
  // In place: it keeps its owner and its rights.
  writeFileSync(file, applyEdits(text, edits));
  loadConfig(file);
}

/** The configuration names a file that is not there yet. */
function makeNamed(config: ClusterConfig, file: string, nodes: readonly NodePlace[]): number {
  writeSecretFile(file, { secrets: [newSecret()], plainPeers: 'refused', operators: [] });
  if (existsSync(config.dataDir)) adoptPath(file, statSync(config.dataDir));
  return answer(
    `${file} is made. If the cluster has a secret already, copy its file from another machine instead.`,
    '',
    ...steps([['All machines need the same file, before their nodes start:', copyCommands(nodes, [file])]]),
  );
}

function changeSecret(config: ClusterConfig, file: string, nodes: readonly NodePlace[]): number {
  if (!existsSync(file)) return makeNamed(config, file, nodes);
  const keys = readSecretFile(file);
  if (keys.secrets.length > 1 || keys.plainPeers === 'taken')
    throw new CliError(
      'the secret is being changed already: end that first, with npx --no conclave secret finish.',
    );
  const secrets = [newSecret(), ...keys.secrets];
  writeSecretFile(file, { ...keys, secrets });
  return answer(
    `${file} holds a new secret, and still takes the old one. Now:`,
    '',
    ...steps([
      [
        'Copy the file to the other machines. Running nodes notice within seconds:',
        copyCommands(nodes, [file]),
      ],
      [
        'When all have it, the old secret ends, and with it the keys of all operators:',
        ['npx --no conclave secret finish'],
      ],
    ]),
  );
}

/**
 * `conclave secret finish`: from now on only the newest secret counts, and no node connects without one.
 * @throws {CliError} if a node that runs would be left out.
 */
export async function finishSecret(options: SecretOptions): Promise<number> {
  const { config, file, keys } = ownKeys(options.config);
  const [newest = '', ...older] = keys.secrets;
  if (older.length === 0 && keys.plainPeers === 'refused')
    return answer(`Nothing to do: ${file} holds one secret, and nodes without it cannot connect.`);
  const nodes = await placesOfMembers(config);
  const { answers } = await askCluster({ config: config.file });
  const up = answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));
  const files = new Set(up.map((status) => status.keys?.file ?? null));
  if (up.length === 0) throw new CliError('nothing was done: no node answers. Start the nodes first.');
  if (files.size > 1 || files.has(null))
    throw new CliError(
      'nothing was done: not all nodes have the new secret yet. Type npx --no conclave status, which names them.',
    );
  const down = answers.flatMap((answer) => (answer.kind === 'down' ? [answer.node] : []));
  // Their keys were made of the old secret.
  const operators = older.length === 0 ? keys.operators : [];
  writeSecretFile(file, { secrets: [newest], plainPeers: 'refused', operators });
  return answer(
    `${file} holds one secret now, and the nodes here take nothing else.`,
    ...(operators.length < keys.operators.length
      ? ['Operators need new keys: npx --no conclave keys add NAME']
      : []),
    ...(down.length === 0
      ? []
      : [`${down.join(' and ')} did not answer: copy the file there before the next start.`]),
    '',
    ...steps([['Copy the file to the other machines:', copyCommands(nodes, [file])]]),
  );
}

/** What is to be typed, with a number and a sentence each. */
export function steps(all: readonly (readonly [string, readonly string[]])[]): readonly string[] {
  const left = all.filter(([, commands]) => commands.length > 0);
  const isOne = left.length === 1;
  return left
    .flatMap(([sentence, commands], place) => [
      isOne ? sentence : `${place + 1}. ${sentence}`,
      '',
      ...commands.map((command) => `       ${command}`),
      '',
    ])
    .slice(0, -1);
}

/** The cluster's secret as this machine has it. */
interface OwnKeys {
  readonly config: ClusterConfig;
  readonly file: string;
  readonly keys: ClusterKeys;
}

/**
 * The configuration of the cluster whose keys are to be changed: a person's own, not the one that comes with the program.
 * @throws {CliError} if there is none here.
 */
function ownConfig(option: string | undefined): ClusterConfig {
  const file = configFilePath(option, process.cwd());
  if (option === undefined && file === programFile('cluster.config.json') && !isIn(process.cwd(), file))
    throw new CliError(
      'there is no cluster.config.json here: type this on a machine of the cluster, in the folder of its configuration, or name the file with --config.',
    );
  return loadConfig(file);
}

const isIn = (folder: string, file: string): boolean => existsSync(file) && dirname(file) === folder;

/** @throws {CliError} if the cluster has no secret, {ConfigError} if its file cannot be used. */
function ownKeys(option: string | undefined): OwnKeys {
  const config = ownConfig(option);
  const { secretFile = null } = config;
  if (secretFile === null)
    throw new CliError(
      `${config.file} names no secretFile: the cluster has no secret yet. Type npx --no conclave secret new.`,
    );
  return { config, file: secretFile, keys: readSecretFile(secretFile) };
}

/** Where the nodes of the cluster are. */
type NodePlace = Pick<NodeConfig, 'peer' | 'http'>;

/** By what the cluster itself says, if it runs: the file may name a machine that was replaced. To be asked before its keys change. */
async function placesOfMembers(config: ClusterConfig): Promise<readonly NodePlace[]> {
  const { members } = await askCluster({ config: config.file });
  if (members.length === 0) return config.nodes;
  return members.flatMap(({ id, ...member }) => {
    const configured = config.nodes.find((node) => node.id === id);
    const peer = parseAddress(member.peer) ?? configured?.peer;
    const http = parseAddress(member.http) ?? configured?.http ?? { host: '', port: 0 };
    return peer === undefined ? [] : [{ peer, http }];
  });
}

/** What to type so that the other machines have these files, too: in the folder in which this one has them. */
export function copyCommands(nodes: readonly NodePlace[], files: readonly string[]): readonly string[] {
  const hosts = new Set(nodes.map(({ peer }) => peer.host).filter((host) => !isThisMachine(host)));
  const paths = files.map((file) => shellPath(file, process.cwd())).join(' ');
  const folder = dirname(files[0] ?? '.');
  if (!files.some(isOfAnotherUser))
    return [...hosts].map(
      (host) =>
        `scp ${files.some(isFolder) ? '-rp' : '-p'} ${paths} ${formatHost(host)}:${shellQuote(`${folder}/`)}`,
    );
  const names = files.map((file) => shellQuote(basename(file))).join(' ');
  const there = shellQuote(folder);
  return [...hosts].map((host) => `tar -C ${there} -c ${names} | ssh ${host} tar -C ${there} -x`);
}

const isFolder = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Root copies the file of the user that runs the node, who must be able to read it there, too: `scp` would give it to root. */
const isOfAnotherUser = (file: string): boolean =>
  existsSync(file) && process.getuid?.() === 0 && statSync(file).uid !== 0;
