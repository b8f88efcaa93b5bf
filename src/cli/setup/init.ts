/*
 * `conclave init` prepares a new cluster with one node on each of several machines. It writes the
 * configuration and the secret, and prints the commands that copy them and start the nodes. With `--start`,
 * it runs those commands itself, through ssh and systemd.
 */

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatAddress, formatHost, correctedAddress, parseAddress } from '../../config/address.ts';
import { MAX_NODES } from '../../config/cluster-size.ts';
import { programFile } from '../../config/folders.ts';
import { resolveConfig } from '../../config/load-config.ts';
import { IDENTITY_FILE } from '../../disk/disk.ts';
import { adoptPath, makeFolder } from '../../disk/durable-files.ts';
import { grownMarkerOf } from '../../node/lone-founder.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../../secrets/secret-file.ts';
import { newSecret } from '../../secrets/cluster-keys.ts';
import { queryCluster } from '../api/query-cluster.ts';
import { invitationKeyOf } from '../../transport/pipe/secret-hashes.ts';
import { fetchWaysIn } from '../diagnose/exposure.ts';
import { firstSite, loopbackAdvice, signUpStep } from './first-visit.ts';
import { NIGHTLY_COMMANDS, NIGHTLY_NOTE, startNightlyBackupsOn } from './nightly-timer.ts';
import { requireUnit, ssh } from './system.ts';
import { judgeCluster } from '../diagnose/cluster-health.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { CliError, EXIT, printError, inFolder, printLines, shellPath, systemdTemplate } from '../output.ts';
import { copyCommands, formatSteps } from '../admin/keys.ts';
import { isThisMachine } from '../node/preflight.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import { clusterJsonSchema } from '../../config/cluster-schema.ts';

export interface InitOptions {
  /** Where the nodes store data, on every machine. */
  readonly data?: string;
  /**
   * The path of the TLS certificate, which is the same on every machine. With `key`, it enables TLS for
   * clients.
   */
  readonly cert?: string;
  readonly key?: string;
  /** Runs the commands instead of printing them. */
  readonly start?: boolean;
}

const CONFIG_FILE = 'cluster.config.json';
/** Scripts may still give this option in their answer, although it states the default. */
const INVITE_ONLY = '--invite-only';
const SUBFOLDER = 'cluster';
const NIGHTLY_STEP = 'Turn on nightly backups on each machine:';

/** What to do once the cluster runs. */
const LATER_STEPS: readonly (readonly [text: string, command: string])[] = [
  ['Once you have an account, make it an administrator:', 'npx --no conclave users grant-admin NAME'],
  [
    'Once the page has HTTPS, turn on push notifications for phones:',
    'npx --no conclave push on --contact you@example.com',
  ],
];

/**
 * `conclave init HOST…`: writes the configuration and the secret for a new cluster, and prints the next
 * steps.
 */
export async function initCommand(hosts: readonly string[], options: InitOptions): Promise<number> {
  if (options.start === true) requireUnit('--start', 'Run init without --start.');

  const folder = folderFor(options);
  const isCurrentFolder = folder === process.cwd();
  const configFile = join(folder, CONFIG_FILE);
  const secretFile = join(folder, SECRET_FILE_NAME);
  for (const file of [configFile, secretFile])
    if (existsSync(file))
      throw new CliError(
        `${file} already exists. For a new cluster, move it away or run init in another folder.`,
      );

  const machines = hosts.length > 0 ? hosts : await askForHosts();
  // Other users of the machine can read the code's hash, so the code is too long to be guessed from it.
  const invitationCode = randomBytes(16).toString('hex');

  const config = configFor(machines, isCurrentFolder ? options : withFullPaths(options), invitationCode);
  const text = `${JSON.stringify(config, null, 2)}\n`;
  // Validate before anything is written.
  const { nodes } = resolveConfig(text, configFile);
  if (options.start === true) checkMachines(nodes, [configFile, secretFile]);

  makeFolder(folder);
  writeSecretFile(secretFile, { secrets: [newSecret()], plainPeers: 'refused', operators: [] });
  writeFileSync(configFile, text, { flag: 'wx' });
  adoptPath(configFile);

  // An earlier cluster's marker would make the new node wait for nodes that don't have its secret.
  rmSync(grownMarkerOf(configFile), { force: true });

  const advice = [...nodeCountAdvice(nodes.length), ...(await loopbackAdvice(nodes, configFile))];
  const created = { nodes, folder, configFile, secretFile, invitationCode, advice };
  if (options.start === true) return startAll(created);

  printNextSteps(created, options);
  return EXIT.ok;
}

/** What `init` has written. */
interface CreatedFiles {
  readonly nodes: readonly NodeConfig[];
  readonly folder: string;
  readonly configFile: string;
  readonly secretFile: string;
  /** The code of the first invitation. */
  readonly invitationCode: string;
  /** Warnings about the chosen machines, as lines. */
  readonly advice: readonly string[];
}

/** Prints the commands with which the operator copies the files and starts the nodes. */
function printNextSteps(
  { nodes, folder, configFile, secretFile, invitationCode, advice }: CreatedFiles,
  { cert, key }: InitOptions,
): void {
  // Null unless Conclave was installed with a systemd unit, such as `conclave@`.
  const unit = systemdTemplate();
  // A new shell on another machine opens in another folder.
  const inClusterFolder = (command: string): string => (unit === null ? inFolder(folder, command) : command);
  const start = (id: string): string =>
    unit === null ? inClusterFolder(`npx --no conclave node ${id}`) : `systemctl enable --now ${unit}${id}`;

  const installStep = `Install Conclave on the other machines as it is here${unit === null ? `, in ${process.cwd()}` : ''}.`;
  const toCopy = folder === process.cwd() ? [configFile, secretFile] : [folder];
  const [signUpText, signUpLine] = signUpStep(nodes, invitationCode);
  const steps = formatSteps([
    [`${installStep} Then copy both files to them:`, copyCommands(nodes, toCopy)],
    ...(cert === undefined || key === undefined ? [] : [certificateStep(cert, key)]),
    ['Start the node on each machine:', nodes.map(({ id, peer }) => `${start(id)}   # on ${peer.host}`)],
    ['Check the cluster from any of the machines:', [inClusterFolder('npx --no conclave status')]],
    ...(unit === null ? [] : [[NIGHTLY_STEP, NIGHTLY_COMMANDS] as const]),
    [signUpText, [signUpLine]],
    ...LATER_STEPS.map(([text, command]) => [text, [inClusterFolder(command)]] as const),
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
    `To chat, open ${firstSite(nodes)}/, or run: npx --no conclave chat --nodes ${clients.join(' ')}`,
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

/**
 * Checks that the other machines are reachable, have Conclave, and have no cluster files that copying would
 * overwrite. @throws {CliError}
 */
function checkMachines(nodes: readonly NodeConfig[], files: readonly string[]): void {
  // Prints the path of `conclave` and of each file that exists. It ends in `true`, so only ssh can fail.
  const probeCommand = `command -v conclave; ls ${files.map(shellQuote).join(' ')} 2> /dev/null; true`;
  for (const host of nodes.map(({ peer }) => peer.host).filter((host) => !isThisMachine(host))) {
    const outputLines = ssh(host, probeCommand)?.split('\n');
    if (outputLines === undefined)
      throw new CliError(`cannot log in to ${host} with ssh. Fix that, or run init without --start.`);
    const existing = files.find((file) => outputLines.includes(file));
    if (existing !== undefined)
      throw new CliError(`${existing} already exists on ${host}. For a new cluster, move it away.`);
    if (!outputLines.some((line) => line.endsWith('/conclave')))
      throw new CliError(`Conclave is not installed on ${host}. Install it, then run this again.`);
  }
}

const STARTUP_TIMEOUT_MS = 60_000;
const POLL_EVERY_MS = 200;

/** Runs the commands that `init` would print, and waits until all nodes follow a leader. */
async function startAll({
  nodes,
  configFile,
  secretFile,
  invitationCode,
  advice,
}: CreatedFiles): Promise<number> {
  const starts = nodes.map(
    ({ id, peer: { host } }) =>
      `${isThisMachine(host) ? '' : `ssh ${host} `}systemctl enable --now ${systemdTemplate()}${id}`,
  );

  // The steps are also printed after a failure, because the invitation's code would be lost otherwise.
  const laterSteps = [signUpStep(nodes, invitationCode), ...LATER_STEPS].map((step) => step.join(' '));
  const stepsAfterFailure = [`${NIGHTLY_STEP} ${NIGHTLY_COMMANDS.join(' && ')}`, ...laterSteps];

  const commands = [...copyCommands(nodes, [configFile, secretFile]), ...starts];
  for (const [index, command] of commands.entries()) {
    printLines(command);
    if (spawnSync('sh', ['-c', command], { stdio: 'inherit' }).status !== 0)
      throw new CliError(
        `that command failed. Both files were created. Fix the cause, then run:\n${commands.slice(index).join('\n')}\n${stepsAfterFailure.join('\n')}`,
      );
  }

  const deadlineMs = performance.now() + STARTUP_TIMEOUT_MS;
  for (;;) {
    const { healthy, followers, line } = judgeCluster((await queryCluster({ config: configFile })).answers);
    // `followers` counts the leader too.
    const isComplete = healthy && followers === nodes.length;
    if (isComplete && (await fetchWaysIn({ config: configFile })).registration === 'invited') {
      startNightlyBackupsOn(nodes.map(({ peer }) => peer.host));
      printLines(
        '',
        `The cluster is running: ${line}`,
        ...advice,
        ...NIGHTLY_NOTE,
        ...laterSteps,
        `To chat, open ${firstSite(nodes)}/`,
      );
      return EXIT.ok;
    }
    if (performance.now() > deadlineMs) {
      printError(
        `conclave: the nodes have started, but the cluster is incomplete (${line}).`,
        `Check that ports ${PORTS.peer} and ${PORTS.http} are open between the machines, then run: npx --no conclave status`,
        ...stepsAfterFailure,
      );
      return EXIT.failed;
    }
    await sleep(POLL_EVERY_MS);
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
  [`ls -l ${shellQuote(resolve(cert))} ${shellQuote(resolve(key))}`],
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
/** The default port of IRC clients without TLS. */
const IRC_PORT = 6667;
/** Matches `127.x.y.z` and `[::1]`. */
const LOOPBACK_HOST = /^127(\.\d+){3}$|^\[::1\]$/;

/**
 * Returns the configuration of a new cluster with one node on each of these machines.
 * @param invitationCode the code of the first invitation.
 * @throws {CliError} if a host is invalid or listed twice.
 */
export function configFor(
  hosts: readonly string[],
  { cert, key, data = './data' }: InitOptions,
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
      irc: LOOPBACK_HOST.test(host) ? `${host}:${IRC_PORT}` : `127.0.0.1:${IRC_PORT}`,
    })),
    firstInvitationHash: invitationKeyOf(invitationCode),
    secretFile: './cluster.secret.json',
    ...(cert === undefined ? {} : { tls: { certFile: cert, keyFile: key } }),
  };
}

/**
 * Returns the host name or IP address, normalized and without brackets.
 * @throws {CliError} if it is neither.
 */
export function checkedHost(text: string): string {
  const host = text.replace(/^\[|\]$/g, '').toLowerCase();
  const hasPort = host.includes(':') && isIP(host) === 0;
  // Normalize a trailing dot and non-ASCII letters to the form used for lookups. The parser needs a port, so
  // add a dummy one.
  const address = parseAddress(correctedAddress(`${formatHost(host)}:1`).text);
  if (!hasPort && address !== undefined) return address.host;
  throw new CliError(`${text}: must be an IP address or a host name, without a port.`);
}

/** `conclave schema`: prints the JSON Schema of the configuration file. */
export function schemaCommand(): number {
  process.stdout.write(`${JSON.stringify(clusterJsonSchema(), null, 2)}\n`);
  return EXIT.ok;
}
