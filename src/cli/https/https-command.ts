/*
 * `conclave https --name NAME` gives a running cluster a "site": one host name under which all nodes serve
 * HTTPS. It checks the machines, restarts them with the site (`switch-site.ts`), and then gets the
 * certificate (`start-https.ts`). Without `--name`, it only changes the certificate, which needs no ssh.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import { parseAddress } from '../../config/address.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import type { SharedValues } from '../../config/shared-settings.ts';
import { SITE_PORTS, type Site } from '../../config/site.ts';
import { isTrial, needsSecretText } from '../../config/trial.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { publicUrls } from '../../transport/http/http-gate.ts';
import { hasTlsPort } from '../../transport/plain-ports.ts';
import { readAsOperator } from '../admin/people.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { queryCluster, type ClusterAnswers } from '../api/query-cluster.ts';
import { judgeCluster } from '../diagnose/cluster-health.ts';
import { CliError, printLines } from '../output.ts';
import { checkMachines, type Machine } from '../setup/check-machines.ts';
import { closingLines } from '../setup/first-visit.ts';
import { NIGHTLY_NOTE, startNightlyBackupsOn } from '../setup/nightly-timer.ts';
import { requireUnit, resumable } from '../setup/system.ts';
import {
  NEEDS_CERTIFICATE,
  certificateSourceOf,
  nameOf,
  planHttps,
  siteOf,
  type CurrentHttps,
  type HttpsOptions,
  type HttpsPlan,
} from './https-plan.ts';
import { changesTlsPorts } from './site-edit.ts';
import { setCertificate, startHttps, untilCertified } from './start-https.ts';
import { configOn, switchSite } from './switch-site.ts';

export interface HttpsCommandOptions extends HttpsOptions {
  readonly config?: string;
  /** Confirms that users and bots must change their addresses. */
  readonly yes?: boolean;
}

interface MemberMachine extends Machine {
  readonly status: NodeStatus;
}

export async function httpsCommand(options: HttpsCommandOptions): Promise<number> {
  const config = loadConfig(configFilePath(options.config, process.cwd()));
  if (isTrial(config)) throw new CliError(needsSecretText('other machines could then reach the chat'));

  const { name } = options;
  return resumable(() =>
    name === undefined ? changeCertificate(config, options) : setUp(config, { ...options, name }),
  );
}

async function changeCertificate({ site, file }: ClusterConfig, options: HttpsOptions): Promise<void> {
  if (site === undefined || (options.address ?? options.proxy) !== undefined)
    throw new CliError("add the chat's host name, such as --name chat.example.com.");

  const current = currentHttpsOf(await queryCluster({ config: file }), site);
  const source = certificateSourceOf(options, site.name, current);
  if (source === null) throw new CliError('add --cert and --key, or --accept-terms to order a certificate.');

  await setCertificate(source, { config: file });
  const summary = await untilCertified({ config: file });

  const { answers } = await queryCluster({ config: file });
  const down = answers.filter(({ kind }) => kind === 'down').map(({ node }) => node);
  printLines(summary, ...down.map((node) => `${node} is down, and fetches the certificate when it returns.`));
}

async function setUp(config: ClusterConfig, options: HttpsCommandOptions & { name: string }): Promise<void> {
  requireUnit('https --name', 'Without it, see docs/guides/installation.md#without-systemd.');
  const target = { config: config.file };
  const cluster = await queryCluster(target);
  const members = membersOf(cluster);
  const hosts = members.map(({ peer }) => peer.host);

  const plan = planHttps(options, hosts, currentHttpsOf(cluster, config.site));
  if (plan.kind === 'site' && plan.certificate === null && !keepsCertificate(cluster, config, plan.site))
    throw new CliError(NEEDS_CERTIFICATE);
  if (options.yes !== true) await refuseChangedAddresses(config, plan);

  const machines = members.map(({ peer: { host }, status }) => ({
    host,
    status,
    config: configOn(host, config.file),
  }));

  // The check refuses a floating address that already responds, unless a machine is configured with it.
  const newSite = siteOf(plan);
  const configuredSite = machines.map((it) => it.config.site).find((it) => it?.address === newSite?.address);
  await checkMachines(members, plan, configuredSite);

  const summary = await switchSite(machines, newSite, () => startHttps(plan, hosts, target));

  const withoutBackups = members.filter(({ status }) => status.nightlyBackup === null);
  startNightlyBackupsOn(withoutBackups.map(({ peer }) => peer.host));
  printLines(
    '',
    ...summary,
    ...(newSite !== undefined && config.site === undefined ? [plainPortsNote(newSite)] : []),
    ...(withoutBackups.length === 0 ? [] : NIGHTLY_NOTE),
    ...(await closingLines(config, `https://${nameOf(plan)}`)),
  );
}

const currentHttpsOf = (cluster: ClusterAnswers, site: Site | undefined): CurrentHttps => ({
  address: site?.address,
  directory: runningNodes(cluster).flatMap(({ siteCertificate }) => siteCertificate?.directory ?? [])[0],
});

const plainPortsNote = ({ name }: Site): string =>
  `The ports without TLS now refuse other machines. Move bots to tls://${name}:${SITE_PORTS.clientTls}, and webhooks to https://${name}`;

/** @throws {CliError} unless all members run, because each must restart. */
function membersOf(cluster: ClusterAnswers): readonly MemberMachine[] {
  const { healthy, line } = judgeCluster(cluster.answers);
  const unready = (why: string): CliError =>
    new CliError(`all nodes must run first (${why}). To check: npx --no conclave status`);
  if (!healthy) throw unready(line);

  return cluster.members.map((member) => {
    const status = runningNodes(cluster).find(({ node }) => node === member.id);
    const [peer, http] = [member.peer, member.http].map(parseAddress);
    if (status === undefined || peer === undefined || http === undefined)
      throw unready(`${member.id} is down`);
    return { status, peer, http, listens: [] };
  });
}

/** Whether the cluster has a valid certificate for the site, or will order one. */
const keepsCertificate = (cluster: ClusterAnswers, { site }: ClusterConfig, { name }: Site): boolean =>
  runningNodes(cluster).some(
    ({ siteCertificate }) =>
      siteCertificate?.source === 'acme' || (siteCertificate?.isValid === true && site?.name === name),
  );

/** @throws {CliError} if the plan ends a URL or a TLS address that may be in use. */
async function refuseChangedAddresses(config: ClusterConfig, plan: HttpsPlan): Promise<void> {
  const target = { config: config.file };
  const { shared } = await readAsOperator<{ readonly shared: SharedValues }>(target, '/settings?shared');

  const urls = [...publicUrls({ ...config, shared }).values()];
  const oldUrls = new Set(urls.filter((url) => url !== `https://${nameOf(plan)}`));
  const endsTlsPorts = config.nodes.some(hasTlsPort) && changesTlsPorts(config.site, siteOf(plan));
  const ended = [...oldUrls, ...(endsTlsPorts ? ["the nodes' present TLS addresses"] : [])];
  if (ended.length === 0) return;

  throw new CliError(
    `this replaces ${joinWithAnd(ended)}. Bots, webhooks and IRC clients must then use ${nameOf(plan)}, and "sso setup" and "email setup" must be run again. To continue, add --yes.`,
  );
}
