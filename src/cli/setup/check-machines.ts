/* Checks ssh, DNS, ports and interfaces, before `init --start` or `https` changes anything. */

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { shellCommand } from '../../base/shell-command.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import { ownVersion } from '../../config/folders.ts';
import { SITE_PORTS, type Site } from '../../config/site.ts';
import { authorityProblems } from '../https/check-authority.ts';
import { addressesOfName, judgeDns, type DnsFindings } from '../https/check-dns.ts';
import { siteOf, type HttpsPlan } from '../https/https-plan.ts';
import { CliError, printError, printLines } from '../output.ts';
import { MachineReport, responds, type MachineNeeds } from './machine-check.ts';
import { runOn } from './system.ts';

/** A machine to check. If its node runs already, `listens` is empty and `tls` is missing. */
export type Machine = Pick<NodeConfig, 'peer' | 'http'> & Pick<MachineNeeds, 'listens' | 'tls'>;

/**
 * @param current the site that the cluster already has, if any.
 * @throws {CliError} that lists all problems, so that one round of repairs is enough.
 */
export async function checkMachines(
  machines: readonly Machine[],
  plan: HttpsPlan | null,
  current: Site | undefined,
): Promise<void> {
  const hosts = machines.map(({ peer }) => peer.host);
  printLines(`Checking ${hosts.join(', ')}`);

  // Refuse the machines without a report first. If one is down, the others would blame its firewall.
  const results = machines.map((machine) => reportOf(machine.peer.host, needsOf(machine, machines, plan)));
  refuseAny(results.filter((result) => typeof result === 'string'));
  const reports = results.filter((result) => typeof result !== 'string');

  const ownAddresses = reports.flatMap(({ addresses }) => addresses);
  const dns = await checkDns(plan, hosts[0] ?? '', ownAddresses);
  const floating = siteOf(plan)?.address;
  const certificate = plan?.kind === 'site' ? plan.certificate : null;

  refuseAny([
    ...reports.flatMap(({ problems }) => problems),
    ...(await repeatedMachines(hosts)),
    ...dns.problems,
    ...(floating === undefined ? [] : await mixedIpVersions(floating, hosts)),
    ...(floating === undefined || floating === current?.address ? [] : await addressInUse(floating)),
    ...(certificate?.source === 'acme' ? await authorityProblems(certificate.directory) : []),
  ]);
  for (const warning of dns.warnings) printError(`warning: ${warning}`);
}

function refuseAny(problems: readonly string[]): void {
  if (problems.length === 0) return;

  const list = problems.map((problem) => `- ${problem}`).join('\n');
  throw new CliError(`nothing was changed. Fix the following, then run this again:\n${list}`);
}

function needsOf(machine: Machine, all: readonly Machine[], plan: HttpsPlan | null): MachineNeeds {
  const others = all.filter((other) => other !== machine);
  const reaches = others.flatMap(({ peer, http }) => [
    peer,
    http,
    ...publicPortsOf(plan).map((port) => ({ host: peer.host, port })),
  ]);
  return { listens: machine.listens, tls: machine.tls, reaches, site: siteOf(plan) };
}

/** The ports that must be open to everyone, and so to the other machines too. */
function publicPortsOf(plan: HttpsPlan | null): readonly number[] {
  if (plan?.kind !== 'site') return [];
  return plan.certificate?.source === 'acme' ? [SITE_PORTS.redirect, SITE_PORTS.https] : [SITE_PORTS.https];
}

/** Runs `machine-check.ts` on a machine. Returns its report, or a sentence that says why there is none. */
function reportOf(host: string, needs: MachineNeeds): MachineReport | string {
  // The command ends in `true`, so only ssh can fail.
  const check = shellCommand('conclave check-machine', [JSON.stringify(needs)]);
  const output = runOn(host, `command -v conclave && ${check}; true`);
  if (output === null)
    return `cannot log in to ${host} with ssh. Check that machine and its address, and let root log in with a key.`;

  // A login script may print other lines.
  const lines = output.split('\n');
  if (!lines.some((line) => line.endsWith('/conclave'))) return `Conclave is not installed on ${host}.`;

  const json = lines.findLast((line) => line.startsWith('{"version"')) ?? 'null';
  const report = MachineReport.safeParse(JSON.parse(json)).data;
  if (report?.version !== ownVersion())
    return `${host} could not be checked. Install Conclave ${ownVersion()} there, and run this as root.`;
  return { ...report, problems: report.problems.map((problem) => `${host}: ${problem}`) };
}

/** Finds a machine that is listed both by its name and by its address, or by two names. */
async function repeatedMachines(hosts: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(hosts.map((host) => lookup(host).catch(() => ({ address: host }))));

  return hosts.flatMap((host, index) => {
    const first = found.findIndex(({ address }) => address === found[index]?.address);
    return first === index ? [] : `${hosts[first]} and ${host} are the same machine. Name it once.`;
  });
}

async function checkDns(
  plan: HttpsPlan | null,
  firstHost: string,
  own: readonly string[],
): Promise<DnsFindings> {
  if (plan === null) return { problems: [], warnings: [] };

  // A balancer is often created after its machines, and its addresses are unknown here.
  if (plan.kind === 'proxy') {
    const isMissing = (await addressesOfName(plan.name)).length === 0;
    const warning = `DNS has no address for ${plan.name} yet. Point it at the balancer.`;
    return { problems: [], warnings: isMissing ? [warning] : [] };
  }

  const { name, address } = plan.site;
  // Without a floating address, the cluster has only one machine.
  const expected = address === undefined ? [...(await addressesOfName(firstHost)), ...own] : [address];
  return judgeDns(name, await addressesOfName(name), expected);
}

/** keepalived reaches its peers by the IP version of the floating address. */
async function mixedIpVersions(floating: string, hosts: readonly string[]): Promise<readonly string[]> {
  const family = isIP(floating);
  const found = await Promise.all(hosts.map((host) => lookup(host, { family }).catch(() => null)));
  if (found.every((it) => it?.family === family)) return [];

  return [`${floating} is an IPv${family} address, so name all machines by IPv${family} addresses too.`];
}

async function addressInUse(floating: string): Promise<readonly string[]> {
  if (!(await responds(floating, SITE_PORTS.https))) return [];
  return [
    `${floating} is in use. Choose an unused address. If your own keepalived has it, run on each machine: systemctl disable --now keepalived`,
  ];
}
