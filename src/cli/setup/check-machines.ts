/* Checks ssh, DNS, ports and interfaces, before `init --start` or `https` changes anything. */

import { shellQuote } from '../../base/shell-quote.ts';
import type { NodeConfig } from '../../config/cluster-config.ts';
import { ownVersion } from '../../config/folders.ts';
import { SITE_PORTS, type Site } from '../../config/site.ts';
import { addressesOfName, judgeDns, type DnsFindings } from '../https/check-dns.ts';
import { siteOf, type HttpsPlan } from '../https/https-plan.ts';
import { CliError, printError, printLines } from '../output.ts';
import { MachineReport, responds, type MachineNeeds } from './machine-check.ts';
import { runOn } from './system.ts';

export type Machine = Pick<NodeConfig, 'peer' | 'http'> & {
  /** The addresses on which its node will listen, if that node is new. */
  readonly listens: MachineNeeds['listens'];
};

/**
 * @param current the site that the cluster already has, if any.
 * @throws {CliError} that lists all problems, so that one round of repairs is enough.
 */
export async function checkMachines(
  machines: readonly Machine[],
  plan: HttpsPlan | null,
  current: Site | undefined,
): Promise<void> {
  const site = siteOf(plan);
  printLines(`Checking ${machines.map(({ peer }) => peer.host).join(', ')}`);

  const reports = machines.map((machine) => {
    const others = machines.filter((it) => it !== machine);
    const reaches = others.flatMap(({ peer, http }) => [
      peer,
      http,
      ...publicPortsOf(plan).map((port) => ({ host: peer.host, port })),
    ]);
    return reportOf(machine.peer.host, { listens: machine.listens, reaches, site });
  });

  const [firstHost = ''] = machines.map(({ peer }) => peer.host);
  const ownAddresses = reports.flatMap(({ addresses }) => addresses);
  const dns = await checkDns(plan, firstHost, ownAddresses);

  const problems = [
    ...reports.flatMap((report) => report.problems),
    ...dns.problems,
    ...(site?.address === undefined || site.address === current?.address ? [] : await ifInUse(site.address)),
  ];
  if (problems.length > 0)
    throw new CliError(
      `nothing was changed. Fix the following, then run this again:\n${problems.map((it) => `- ${it}`).join('\n')}`,
    );
  for (const warning of dns.warnings) printError(`warning: ${warning}`);
}

/** The ports that must be open to everyone, and so to the other machines too. */
function publicPortsOf(plan: HttpsPlan | null): readonly number[] {
  if (plan?.kind !== 'site') return [];
  return plan.certificate?.source === 'acme' ? [SITE_PORTS.redirect, SITE_PORTS.https] : [SITE_PORTS.https];
}

/** Runs `machine-check.ts` on a machine. Its problems begin with the host. */
function reportOf(host: string, needs: MachineNeeds): Omit<MachineReport, 'version'> {
  const failure = (problem: string) => ({ problems: [problem], addresses: [] });

  // The command ends in `true`, so only ssh can fail.
  const check = `conclave check-machine ${shellQuote(JSON.stringify(needs))}`;
  const output = runOn(host, `command -v conclave && ${check}; true`);
  if (output === null) return failure(`cannot log in to ${host} with ssh. Let root log in with a key.`);

  // A login script may print other lines.
  const lines = output.split('\n');
  if (!lines.some((line) => line.endsWith('/conclave')))
    return failure(`Conclave is not installed on ${host}.`);

  const json = lines.findLast((line) => line.startsWith('{"version"')) ?? 'null';
  const report = MachineReport.safeParse(JSON.parse(json)).data;
  if (report?.version !== ownVersion())
    return failure(
      `${host} could not be checked. Install Conclave ${ownVersion()} there, and run this as root.`,
    );
  return { ...report, problems: report.problems.map((problem) => `${host}: ${problem}`) };
}

async function checkDns(plan: HttpsPlan | null, host: string, own: readonly string[]): Promise<DnsFindings> {
  if (plan === null) return { problems: [], warnings: [] };

  // A balancer is often created after its machines, and its addresses are unknown here.
  if (plan.kind === 'proxy') {
    const isMissing = (await addressesOfName(plan.name)).length === 0;
    const warning = `DNS has no address for ${plan.name} yet. Point it at the balancer.`;
    return { problems: [], warnings: isMissing ? [warning] : [] };
  }

  const { name, address } = plan.site;
  const expected = address === undefined ? [...(await addressesOfName(host)), ...own] : [address];
  return judgeDns(name, await addressesOfName(name), expected);
}

async function ifInUse(floating: string): Promise<readonly string[]> {
  if (!(await responds(floating, SITE_PORTS.https))) return [];
  return [
    `${floating} is in use. Choose an unused address. If your own keepalived has it, run on each machine: systemctl disable --now keepalived`,
  ];
}
