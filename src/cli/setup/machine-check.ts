/*
 * `conclave check-machine JSON` examines the machine that it runs on, and changes nothing. `init --start` and
 * `https` run it on every machine before their first change (`check-machines.ts`), and `join` on its own.
 */

import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { z } from 'zod';
import type { Address } from '../../config/address.ts';
import { ENDPOINTS } from '../../config/check-cluster.ts';
import type { CertificateFiles } from '../../config/cluster-config.ts';
import { ownVersion } from '../../config/folders.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import { ADDRESS_UNIT, SITE_PORTS, SiteSchema, type Site } from '../../config/site.ts';
import { tryToListen } from '../../node/settings/start-check.ts';
import { checkCertificate } from '../../secrets/certificate.ts';
import type { ListenError } from '../../transport/listen-error.ts';
import { localAddresses, ownAddressInSubnetOf } from '../https/local-network.ts';
import { stillRunning } from '../node/preflight.ts';
import { EXIT, printLines } from '../output.ts';

const AddressSchema = z.object({ host: z.string(), port: z.number() });

const MachineNeeds = z.object({
  /** The addresses on which a new node will listen, besides the site's. */
  listens: z.array(AddressSchema),
  /** The ports of the other machines that it must reach. */
  reaches: z.array(AddressSchema),
  /** The certificate of its own that a new node will read. */
  tls: z.object({ certFile: z.string(), keyFile: z.string() }).nullish(),
  site: SiteSchema.optional(),
});
export type MachineNeeds = z.output<typeof MachineNeeds>;

export const MachineReport = z.object({
  version: z.string(),
  problems: z.array(z.string()),
  /** Its IP addresses, without loopback. */
  addresses: z.array(z.string()),
});
export type MachineReport = z.output<typeof MachineReport>;

/** Longer than the three seconds after which Linux reports that nobody in the subnet has an address. */
const CONNECT_TIMEOUT_MS = 5_000;

export async function checkMachineCommand(json: string): Promise<number> {
  const problems = await problemsOfThisMachine(MachineNeeds.parse(JSON.parse(json)));
  const addresses = localAddresses().map(({ address }) => address);
  const report: MachineReport = { version: ownVersion(), problems, addresses };
  printLines(JSON.stringify(report));
  return EXIT.ok;
}

/** Returns one sentence with its fix for each need that is not met. */
export async function problemsOfThisMachine(needs: MachineNeeds): Promise<string[]> {
  const { listens, reaches, tls, site } = needs;
  const problems = [
    ...(await busyPorts(listens, site)),
    ...(await Promise.all(reaches.map(unreachablePort))).flat(),
  ];
  if (tls) problems.push(...unusableCertificate(tls));
  if (site !== undefined) problems.push(...outdatedUnits());
  if (site?.address !== undefined) problems.push(...floatingAddressProblems(site.address));
  return problems;
}

async function unreachablePort({ host, port }: Address): Promise<readonly string[]> {
  if (await responds(host, port)) return [];
  return [`port ${port} of ${host} does not respond. Open it in the firewall.`];
}

/** Whether a machine accepts or refuses a connection. A firewall that drops it looks like no machine. */
export async function responds(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
  } finally {
    socket.destroy();
  }
}

async function busyPorts(listens: MachineNeeds['listens'], site: Site | undefined): Promise<string[]> {
  const sitePorts = site === undefined ? [] : Object.values(SITE_PORTS);
  const ownPorts = await portsOfRunningNode();
  const problems: string[] = [];

  for (const address of listens.filter(({ port }) => !ownPorts.has(port)))
    await tryToListen(address).catch(({ message }: ListenError) => problems.push(message));

  for (const port of sitePorts.filter((it) => !ownPorts.has(it))) {
    const advice = port < 1_024 ? ', for example with: systemctl disable --now nginx' : '.';
    await tryToListen({ host: '', port, listensEverywhere: true }).catch(({ code, message }: ListenError) => {
      if (code === 'ADDRESS_IN_USE') problems.push(`port ${port} is in use. Stop its program${advice}`);
      // Without a host, the message begins like ":443 may not be used".
      else problems.push(message.replace(/^:/, 'port '));
    });
  }
  return problems;
}

/** A node that already runs here frees its ports when it restarts. */
async function portsOfRunningNode(): Promise<ReadonlySet<number>> {
  const file = configFilePath(undefined, process.cwd());
  const nodes = existsSync(file) ? loadConfig(file).nodes : [];

  const runningIds = (await stillRunning(nodes)).map(({ id }) => id);
  const running = nodes.filter(({ id }) => runningIds.includes(id));
  return new Set(running.flatMap((node) => ENDPOINTS.flatMap((endpoint) => node[endpoint]?.port ?? [])));
}

function unusableCertificate(files: CertificateFiles): readonly string[] {
  try {
    checkCertificate(files);
    return [];
  } catch (error) {
    return [`${(error as Error).message} Without --name, every machine needs its own certificate there.`];
  }
}

/**
 * A site needs the unit for keepalived, and a node's unit that allows ports below 1024. An installation with
 * npm may lack them, because its units are copies that an upgrade does not replace.
 */
function outdatedUnits(): readonly string[] {
  const unitText = (unit: string): string =>
    spawnSync('systemctl', ['cat', `${unit}.service`], { encoding: 'utf8' }).stdout ?? '';

  const isCurrent = unitText('conclave@').includes('CAP_NET_BIND_SERVICE') && unitText(ADDRESS_UNIT) !== '';
  return isCurrent
    ? []
    : ['its systemd units are missing or outdated. See docs/guides/installation.md#installing-with-npm'];
}

function floatingAddressProblems(floating: string): readonly string[] {
  const problems: string[] = [];
  if (spawnSync('keepalived', ['--version']).error !== undefined || !existsSync('/usr/bin/curl'))
    problems.push('the floating address needs keepalived and curl. Run there: apt install keepalived curl');

  // Without this right, keepalived would claim the address and never have it.
  if (!mayChangeAddresses())
    problems.push('root may not change its addresses. Give this container the capability NET_ADMIN.');

  if (ownAddressInSubnetOf(floating) === undefined) {
    const subnets = localAddresses().map(({ interfaceName, subnet }) => `${interfaceName} has ${subnet}`);
    problems.push(
      `no interface has ${floating} in its subnet (${subnets.join(', ')}). Use an unused address in a subnet that all machines share.`,
    );
  }
  return problems;
}

const CAP_NET_ADMIN = 1n << 12n;

function mayChangeAddresses(): boolean {
  // The line `CapBnd: 000001ffffffffff` has a bit for each capability that this process can ever get.
  const [, mask = '0'] = /^CapBnd:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return (BigInt(`0x${mask}`) & CAP_NET_ADMIN) !== 0n;
}
