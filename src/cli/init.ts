import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { isIP } from 'node:net';
import { formatAddress, formatHost, mendedAddress, parseAddress } from '../config/address.ts';
import { resolveConfig } from '../config/load-config.ts';
import { adoptPath } from '../files/durable-files.ts';
import { SECRET_FILE_NAME, writeSecretFile } from '../keys/secret-file.ts';
import { newSecret } from '../keys/cluster-keys.ts';
import { CliError, EXIT, say, shellQuote, unitOfNodes } from './output.ts';
import { copyCommands, steps } from './keys.ts';
import { isThisMachine } from './preflight.ts';
import type { NodeConfig } from '../config/cluster-config.ts';
import { clusterJsonSchema } from '../config/cluster-schema.ts';

export interface InitOptions {
  /** Where the nodes store data, on every machine. */
  readonly data?: string;
  /** Paths of a certificate and its private key, the same on every machine: then people may connect with TLS. */
  readonly cert?: string;
  readonly key?: string;
  /** Types the commands itself that it would print. */
  readonly start?: boolean;
}

const CONFIG_FILE = 'cluster.config.json';

/** `conclave init HOST…`: writes one configuration and one secret for the machines of a new cluster, and says what to type next. */
export async function initCommand(hosts: readonly string[], options: InitOptions): Promise<number> {
  const unit = unitOfNodes();
  if (options.start === true && unit === null)
    throw new CliError('--start needs the systemd unit of Conclave on every machine.');
  const [configFile, secretFile] = [resolve(CONFIG_FILE), resolve(SECRET_FILE_NAME)];
  for (const file of [configFile, secretFile])
    if (existsSync(file))
      throw new CliError(
        `${file} exists already, and is left as it is. Type this in another folder; to give the cluster of that file a secret: npx conclave secret new.`,
      );
  const written = configFor(hosts.length > 0 ? hosts : await askForHosts(), options);
  const text = `${JSON.stringify(written, null, 2)}\n`;
  // Whatever cannot be used is found before anything is written.
  const config = resolveConfig(text, configFile);
  writeSecretFile(secretFile, { secrets: [newSecret()], plainPeers: 'refused', operators: [] });
  writeFileSync(configFile, text, { flag: 'wx' });
  adoptPath(configFile);
  if (options.start === true) return startAll(config.nodes, [configFile, secretFile]);
  const starts = config.nodes.map(
    ({ id, peer }) =>
      (unit === null ? `npx conclave node ${id}` : `systemctl enable --now ${unit}${id}`).padEnd(36) +
      `# on ${peer.host}`,
  );
  const [first] = config.nodes;
  const lines = [
    `Made ${CONFIG_FILE}, and ${SECRET_FILE_NAME}, which only you may read. Now:`,
    '',
    ...steps([
      [
        'Copy both files to the other machines. If the folder has another name there, change it here:',
        copyCommands(config.nodes, [configFile, secretFile]),
      ],
      ...(options.cert === undefined || options.key === undefined
        ? []
        : [certificateStep(options.cert, options.key)]),
      [`Start the node of each machine${unit === null ? ', in the folder of the files' : ''}:`, starts],
      ['See how they are, from any of the machines:', ['npx conclave status']],
    ]),
    '',
    ...adviceOn(config.nodes.length),
    `People connect to port ${first?.client.port ?? 0} of any machine${first?.clientTls === undefined ? '' : `, or with TLS to port ${first.clientTls.port}`}: npx conclave chat --nodes ${config.nodes.map(({ client, clientTls }) => (clientTls === undefined ? formatAddress(client) : `tls://${formatAddress(clientTls)}`)).join(' ')}`,
  ];
  say(...lines);
  return EXIT.ok;
}

/** With the keys and questions of `ssh`: nothing is decided here that the person would not be asked by hand. */
function startAll(nodes: readonly NodeConfig[], files: readonly string[]): number {
  const starts = nodes.map(
    ({ id, peer: { host } }) =>
      `${isThisMachine(host) ? '' : `ssh ${host} `}systemctl enable --now ${unitOfNodes()}${id}`,
  );
  for (const command of [...copyCommands(nodes, files), ...starts]) {
    say(command);
    if (spawnSync('sh', ['-c', command], { stdio: 'inherit' }).status !== 0)
      throw new CliError('that failed. Both files are made: type this command, and what is left, by hand.');
  }
  say('', 'See how they are: npx conclave status');
  return EXIT.ok;
}

/** The majority of an even number grows, and what it survives does not. */
function adviceOn(nodes: number): readonly string[] {
  if (nodes % 2 === 1) return [];
  const survives =
    nodes === 2 ? 'no failure: when one machine dies, the chat stops' : `no more failures than ${nodes - 1}`;
  return [
    `${nodes} nodes survive ${survives}. Better name ${nodes + 1} machines, before you start them.`,
    '',
  ];
}

/** It is not copied: each machine may have its own. */
const certificateStep = (cert: string, key: string): readonly [string, readonly string[]] => [
  'See that every machine has a certificate and its key in these places, and that the user who runs the node may read them:',
  [`ls -l ${shellQuote(resolve(cert))} ${shellQuote(resolve(key))}`],
];

async function askForHosts(): Promise<readonly string[]> {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY)
    throw new CliError(
      'name the machines of the cluster: npx conclave init 192.0.2.11 192.0.2.12 192.0.2.13',
    );
  const terminal = createInterface({ input: stdin, output: stdout });
  try {
    const answer = await terminal.question(
      'Addresses or host names of the machines, best three, as they reach each other:\n> ',
    );
    return answer.split(/[\s,]+/).filter((host) => host !== '');
  } finally {
    terminal.close();
  }
}

const PORTS = { peer: 7001, client: 6666, http: 8001, clientTls: 6696, https: 8443, ircTls: 6697 } as const;
/** IRC clients look for this port, and for 6697 with TLS. */
const IRC_ON_THIS_MACHINE = '127.0.0.1:6667';
const MAX_NODES = 7;

/**
 * The configuration of a new cluster with a node on each of these machines.
 * @throws {CliError} if a host is none, or named twice.
 */
export function configFor(
  hosts: readonly string[],
  { cert, key, data = './data' }: InitOptions,
): Readonly<Record<string, unknown>> {
  if (hosts.length === 0 || hosts.length > MAX_NODES)
    throw new CliError(`a cluster has 1 to ${MAX_NODES} machines, best three; these are ${hosts.length}.`);
  if ((cert === undefined) !== (key === undefined))
    throw new CliError('--cert and --key go together: the certificate, and its private key.');
  const plain = hosts.map(checkedHost);
  const twice = plain.find((host, place) => plain.indexOf(host) !== place);
  if (twice !== undefined)
    throw new CliError(
      `${twice} is named twice. Each machine runs one node; to try several on one machine: npx conclave up`,
    );
  const endpoints =
    cert === undefined
      ? (['peer', 'client', 'http'] as const)
      : (Object.keys(PORTS) as (keyof typeof PORTS)[]);
  return {
    dataDir: data,
    nodes: plain.map((host, place) => ({
      id: `n${place + 1}`,
      ...Object.fromEntries(endpoints.map((endpoint) => [endpoint, `${host}:${PORTS[endpoint]}`])),
      irc: IRC_ON_THIS_MACHINE,
    })),
    secretFile: './cluster.secret.json',
    ...(cert === undefined ? {} : { tls: { certFile: cert, keyFile: key } }),
  };
}

/** A name or an address, with brackets if it needs them. */
function checkedHost(text: string): string {
  const plain = text.replace(/^\[|\]$/g, '').toLowerCase();
  const isPort = plain.includes(':') && isIP(plain) === 0;
  // A name with a dot behind it, or with letters beyond ASCII, is written as it is looked up.
  const address = parseAddress(mendedAddress(`${formatHost(plain)}:1`).text);
  if (!isPort && address !== undefined) return formatHost(address.host);
  throw new CliError(`${text}: must be an IP address or a host name, without a port.`);
}

/** `conclave schema`: prints the JSON Schema of the configuration file. */
export function schemaCommand(): number {
  process.stdout.write(`${JSON.stringify(clusterJsonSchema(), null, 2)}\n`);
  return EXIT.ok;
}
