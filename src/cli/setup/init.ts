/*
 * `conclave init` prepares a new cluster with one node on each of several machines. It writes the
 * configuration and the secret, and prints the commands that copy them and start the nodes. With `--start`,
 * it checks the machines first, and `start-cluster.ts` does the rest.
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { conclaveCommand, shellCommand } from '../../base/shell-command.ts';
import { formatAddress, formatHost } from '../../config/address.ts';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { clusterJsonSchema } from '../../config/cluster-schema.ts';
import { MAX_NODES } from '../../config/cluster-size.ts';
import { programFile } from '../../config/folders.ts';
import { loadConfig, resolveConfig } from '../../config/load-config.ts';
import { withoutSitePorts, type Site } from '../../config/site.ts';
import { IDENTITY_FILE } from '../../disk/disk.ts';
import { adoptPath, makeFolder } from '../../disk/durable-files.ts';
import { grownMarkerOf } from '../../node/lone-founder.ts';
import { SECRET_FILE_NAME, readSecretFile, writeSecretFile } from '../../secrets/secret-file.ts';
import { newSecret } from '../../secrets/cluster-keys.ts';
import { invitationKeyOf } from '../../transport/pipe/secret-hashes.ts';
import {
  NEEDS_CERTIFICATE,
  planHttps,
  siteOf,
  type HttpsOptions,
  type HttpsPlan,
} from '../https/https-plan.ts';
import { checkMachines, type Machine } from './check-machines.ts';
import { checkedHost } from './checked-host.ts';
import { DOCTOR_STEP, firstInvitationCode, firstPageUrl, loopbackAdvice, signUpStep } from './first-visit.ts';
import { NIGHTLY_COMMANDS, NIGHTLY_NOTE } from './nightly-timer.ts';
import { startCluster } from './start-cluster.ts';
import { isHere, requireUnit, resumable, ssh } from './system.ts';
import { CliError, EXIT, inFolder, printLines, shellPath, systemdTemplate } from '../output.ts';
import { copyCommands, formatSteps } from '../admin/keys.ts';

/** Without `name`, `cert` and `key` are paths on every machine, and give each node TLS ports of its own. */
export interface InitOptions extends HttpsOptions {
  /** Where the nodes store data, on every machine. */
  readonly data?: string;
  /** Runs the commands instead of printing them. */
  readonly start?: boolean;
}

interface ConfigOptions extends Pick<InitOptions, 'data' | 'cert' | 'key'> {
  readonly site?: Site | undefined;
}

const CONFIG_FILE = 'cluster.config.json';
/** Release 1.2 asked for this at the prompt for the hosts. It is now the default, and is ignored. */
const INVITE_ONLY = '--invite-only';
const SUBFOLDER = 'cluster';
const NIGHTLY_STEP = 'Turn on nightly backups on each machine:';

export async function initCommand(hostArguments: readonly string[], options: InitOptions): Promise<number> {
  const { start = false } = options;
  if (start) requireUnit('--start', 'Run init without --start.');

  const folder = folderFor(options);
  const configFile = join(folder, CONFIG_FILE);
  const secretFile = join(folder, SECRET_FILE_NAME);
  const files = [configFile, secretFile];

  // With `--start`, both files may be those of an interrupted run.
  const existing = files.find((file) => existsSync(file));
  const isResumed = start && files.every((file) => existsSync(file));
  if (existing !== undefined && !isResumed)
    throw new CliError(`${existing} already exists. ${newClusterAdvice()}`);

  const hosts = hostArguments.length > 0 ? hostArguments : await askForHosts();
  const plan = httpsPlanOf(options, hosts);
  const [secret = newSecret()] = isResumed ? readSecretFile(secretFile).secrets : [];
  const invitationCode = firstInvitationCode(secret);

  // Validate before anything is written.
  const configOptions = configOptionsOf(options, folder, plan);
  const text = `${JSON.stringify(configFor(hosts, configOptions, invitationCode), null, 2)}\n`;
  if (isResumed && readFileSync(configFile, 'utf8') !== text) throw otherClusterError(loadConfig(configFile));
  const config = resolveConfig(text, configFile);
  const { nodes } = config;

  if (start) {
    const toCheck = nodes.map((node) => machineToCheck(node, config));
    await checkMachines(toCheck, plan, isResumed ? config.site : undefined);
    for (const { peer } of nodes) refuseOtherFiles(peer.host, files);
  }
  if (!isResumed) writeFiles(configFile, text, secretFile, secret);

  const advice = [...nodeCountAdvice(nodes.length), ...(await loopbackAdvice(nodes, configFile))];
  if (start) return resumable(() => startCluster(config, files, plan, advice));

  printNextSteps(config, options, invitationCode, advice);
  return EXIT.ok;
}

/** With systemd, init always writes to /etc/conclave, so the advice to use another folder would not work. */
const newClusterAdvice = (): string =>
  systemdTemplate() === null
    ? 'For a new cluster, move it away or run init in another folder.'
    : 'For a new cluster, see docs/guides/installation.md#starting-over';

function otherClusterError({ file, nodes, site }: ClusterConfig): CliError {
  const values = [
    ...(site === undefined ? [] : [`--name ${site.name}`]),
    ...(site?.address === undefined ? [] : [`--address ${site.address}`]),
    ...nodes.map(({ peer }) => peer.host),
  ];
  return new CliError(
    [
      `${file} already exists, and differs from what this command would write. It has: ${values.join(' ')}`,
      'To resume, give init the same values, in this order.',
      'To change the name or the address of a running cluster, use: npx --no conclave https',
      newClusterAdvice(),
    ].join('\n'),
  );
}

/** Returns null if the options ask for no HTTPS under one name. @throws {CliError} */
function httpsPlanOf(options: InitOptions, hosts: readonly string[]): HttpsPlan | null {
  const { name, address, acceptTerms, acmeDirectory, proxy } = options;
  if (name === undefined) {
    if ((address ?? acceptTerms ?? acmeDirectory ?? proxy) === undefined) return null;
    throw new CliError("add the chat's host name, such as --name chat.example.com.");
  }
  if (options.start !== true) throw new CliError('--name needs --start.');

  const plan = planHttps({ ...options, name }, hosts.map(checkedHost));
  if (plan.kind === 'site' && plan.certificate === null) throw new CliError(NEEDS_CERTIFICATE);
  return plan;
}

function configOptionsOf(options: InitOptions, folder: string, plan: HttpsPlan | null): ConfigOptions {
  const paths = folder === process.cwd() ? options : withFullPaths(options);
  if (plan === null) return paths;

  // With `--name`, the nodes store the certificate themselves, so its paths stay out of the configuration.
  return { ...(paths.data && { data: paths.data }), site: siteOf(plan) };
}

function machineToCheck(node: NodeConfig, { tls }: ClusterConfig): Machine {
  const own = withoutSitePorts(node);
  const listens = ENDPOINTS.flatMap((endpoint) => own[endpoint] ?? []);
  return { peer: node.peer, http: node.http, tls, listens };
}

function writeFiles(configFile: string, text: string, secretFile: string, secret: string): void {
  makeFolder(dirname(configFile));
  writeSecretFile(secretFile, { secrets: [secret], plainPeers: 'refused', operators: [] });
  writeFileSync(configFile, text, { flag: 'wx' });
  adoptPath(configFile);

  // An earlier cluster's marker that it has grown would make a single new node wait for that cluster's nodes.
  rmSync(grownMarkerOf(configFile), { force: true });
}

/** Prints the commands with which the operator copies the files and starts the nodes. */
function printNextSteps(
  { file: configFile, nodes }: ClusterConfig,
  { cert, key }: InitOptions,
  invitationCode: string,
  advice: readonly string[],
): void {
  const folder = dirname(configFile);
  const secretFile = join(folder, SECRET_FILE_NAME);

  // Null unless Conclave was installed with a systemd unit, such as `conclave@`.
  const unit = systemdTemplate();
  // A new shell on another machine opens in another folder.
  const inClusterFolder = (command: string): string => (unit === null ? inFolder(folder, command) : command);
  const start = (id: string): string =>
    unit === null
      ? inClusterFolder(conclaveCommand('node', [id]))
      : shellCommand('systemctl enable --now', [`${unit}${id}`]);

  const installStep = `Install Conclave on the other machines as it is here${unit === null ? `, in ${process.cwd()}` : ''}.`;
  const toCopy = folder === process.cwd() ? [configFile, secretFile] : [folder];
  const [signUpText, signUpLine] = signUpStep(firstPageUrl(nodes), invitationCode);
  const steps = formatSteps([
    [`${installStep} Then copy both files to them:`, copyCommands(nodes, toCopy)],
    ...(cert === undefined || key === undefined ? [] : [certificateStep(cert, key)]),
    [
      'Start the node on each machine:',
      nodes.flatMap(({ id, peer }) => [`On ${peer.host}:`, `  ${start(id)}`]),
    ],
    ['Check the cluster from any of the machines:', [inClusterFolder('npx --no conclave status')]],
    ...(unit === null ? [] : [[NIGHTLY_STEP, NIGHTLY_COMMANDS] as const]),
    [signUpText, [signUpLine]],
    [DOCTOR_STEP.text, [inClusterFolder(DOCTOR_STEP.command)]],
  ]);

  const shown = (file: string): string => shellPath(file, process.cwd());
  const clients = nodes.map(({ client, clientTls }) =>
    clientTls === undefined ? formatAddress(client) : `tls://${formatAddress(clientTls)}`,
  );
  printLines(
    `Created ${shown(configFile)} and ${shown(secretFile)}, which only you can read. Next:`,
    '',
    ...steps,
    '',
    ...(unit === null ? [] : [...NIGHTLY_NOTE, '']),
    ...advice,
    `To chat, open ${firstPageUrl(nodes)}/, or run: ${conclaveCommand('chat', [], { nodes: clients })}`,
  );
}

/**
 * Returns the current folder, or a subfolder if it holds the trial cluster of `npm start` (a clone's
 * configuration, or nodes in `./data`).
 */
function folderFor({ data }: InitOptions): string {
  const isClone = resolve(CONFIG_FILE) === programFile(CONFIG_FILE);
  const hasTrialData =
    data === undefined && !existsSync(CONFIG_FILE) && existsSync(join('data', 'n1', IDENTITY_FILE));
  return isClone || hasTrialData ? resolve(SUBFOLDER) : process.cwd();
}

/**
 * Makes paths absolute, unless they start with `~` or a variable. On the command line they are relative to
 * the current folder, but in a configuration they are relative to the file.
 */
function withFullPaths({ data, cert, key }: InitOptions): InitOptions {
  const fullPath = (path: string): string => (/^[~$]/.test(path) ? path : resolve(path));
  const given = Object.entries({ data, cert, key }).flatMap(([name, path]) =>
    path === undefined ? [] : [[name, fullPath(path)] as const],
  );
  return Object.fromEntries(given);
}

/** @throws {CliError} if copying would overwrite a file on another machine that differs from this one's. */
function refuseOtherFiles(host: string, files: readonly string[]): void {
  if (isHere(host)) return;

  // Prints a line for each file that exists. It ends in `true`, so only ssh can fail.
  const output = ssh(host, `${shellCommand('sha256sum', files)} 2> /dev/null; true`);
  if (output === null) throw new CliError(`cannot log in to ${host} with ssh. Let root log in with a key.`);

  const hashOf = (file: string): string => createHash('sha256').update(readFileSync(file)).digest('hex');
  for (const file of files) {
    const line = output.split('\n').find((it) => it.endsWith(file));
    if (line !== undefined && !(existsSync(file) && line.startsWith(hashOf(file))))
      throw new CliError(`${file} already exists on ${host}. ${newClusterAdvice()}`);
  }
}

/** Warns about one node, and about an even number, whose larger majority tolerates no more failures. */
function nodeCountAdvice(nodeCount: number): readonly string[] {
  if (nodeCount === 1)
    return [
      'A single node survives no dead machine. To add two more later, see docs/guides/installation.md.',
      '',
    ];
  if (nodeCount % 2 === 1) return [];

  const tolerated =
    nodeCount === 2
      ? 'no failures, so the chat stops when either machine dies'
      : `no more failures than ${nodeCount - 1}`;
  return [
    `${nodeCount} nodes tolerate ${tolerated}. Consider running init again with ${nodeCount + 1} machines.`,
    '',
  ];
}

/** The step that checks the certificate. It is not copied, because each machine may have its own. */
const certificateStep = (cert: string, key: string): readonly [string, readonly string[]] => [
  "Check that the node's user can read the certificate and its key on every machine:",
  [shellCommand('ls -l', [resolve(cert), resolve(key)])],
];

async function askForHosts(): Promise<readonly string[]> {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY)
    throw new CliError(
      'init needs the addresses of the machines, for example: npx --no conclave init 192.0.2.11 192.0.2.12 192.0.2.13',
    );

  const terminal = createInterface({ input: stdin, output: stdout });
  try {
    const answer = await terminal.question(
      'Addresses or host names by which the machines reach each other (three are recommended):\n> ',
    );
    const words = answer.split(/[\s,]+/).filter((word) => word !== '');
    // A misspelled option must not become a machine.
    const unknown = words.find((word) => /^(-|invite-only$)/.test(word) && word !== INVITE_ONLY);
    if (unknown !== undefined) throw new CliError(`${unknown}: expected an address or a host name.`);

    return words.filter((word) => word !== INVITE_ONLY);
  } finally {
    terminal.close();
  }
}

const PORTS = { peer: 7001, client: 6666, http: 8001, clientTls: 6696, https: 8443, ircTls: 6697 } as const;
const PLAIN_IRC_PORT = 6667;
/** Matches `127.x.y.z` and `[::1]`. */
const LOOPBACK_HOST = /^127(\.\d+){3}$|^\[::1\]$/;

/** A new cluster's configuration, with one node on each host. @throws {CliError} for invalid options. */
export function configFor(
  hosts: readonly string[],
  { cert, key, site, data = './data' }: ConfigOptions,
  invitationCode: string,
): Readonly<Record<string, unknown>> {
  if (hosts.length === 0 || hosts.length > MAX_NODES)
    throw new CliError(
      `a cluster needs 1 to ${MAX_NODES} machines (three are recommended), not ${hosts.length}.`,
    );
  if ((cert === undefined) !== (key === undefined))
    throw new CliError('--cert and --key must be used together.');

  const normalizedHosts = hosts.map(checkedHost).map(formatHost);
  const duplicate = normalizedHosts.find((host, index) => normalizedHosts.indexOf(host) !== index);
  if (duplicate !== undefined)
    throw new CliError(
      `${duplicate} is named twice, but each machine runs one node. To try several nodes on one machine: npx --no conclave up`,
    );

  const endpoints =
    cert === undefined
      ? (['peer', 'client', 'http'] as const)
      : (Object.keys(PORTS) as (keyof typeof PORTS)[]);
  return {
    dataDir: data,
    nodes: normalizedHosts.map((host, index) => ({
      id: `n${index + 1}`,
      ...Object.fromEntries(endpoints.map((endpoint) => [endpoint, `${host}:${PORTS[endpoint]}`])),
      // The IRC port without TLS is for local clients only. Nodes on loopback addresses share one machine, so
      // each keeps its own address.
      irc: LOOPBACK_HOST.test(host) ? `${host}:${PLAIN_IRC_PORT}` : `127.0.0.1:${PLAIN_IRC_PORT}`,
    })),
    firstInvitationHash: invitationKeyOf(invitationCode),
    secretFile: './cluster.secret.json',
    ...(cert === undefined ? {} : { tls: { certFile: cert, keyFile: key } }),
    ...(site === undefined ? {} : { site }),
  };
}

/** `conclave schema`: prints the JSON Schema of the configuration file. */
export function schemaCommand(): number {
  process.stdout.write(`${JSON.stringify(clusterJsonSchema(), null, 2)}\n`);
  return EXIT.ok;
}
