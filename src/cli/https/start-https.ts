/*
 * The last steps of `conclave init --start` and `conclave https`, once the nodes run with their host name.
 * They start the floating address, get the certificate, and store the settings. Each step can be repeated,
 * and waits until it has seen its effect.
 */

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { joinWithAnd } from '../../base/join-with-and.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { valueText, type SharedValues } from '../../config/shared-settings.ts';
import { ADDRESS_UNIT, SITE_PORTS, type Site } from '../../config/site.ts';
import { isPublicUrlSetting } from '../../config/trial.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { readAsOperator, sendOperatorCommand } from '../admin/people.ts';
import type { AdminRequest } from '../api/admin-request.ts';
import { runningNodes } from '../api/one-cluster.ts';
import { queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { addressProblems, holdersIn } from '../diagnose/address-holders.ts';
import { printError, printLines } from '../output.ts';
import { StepError, runStep } from '../setup/system.ts';
import { HTTP_PROXIES, type CertificateSource, type HttpsPlan } from './https-plan.ts';

const POLL_EVERY_MS = 250;
const SETTLE_TIMEOUT_MS = 30_000;
const ORDER_TIMEOUT_MS = 300_000;
const HANDSHAKE_TIMEOUT_MS = 2_000;
/** How long exactly one machine must have the address. A cut-off machine would claim it too by then. */
const ALONE_FOR_MS = 2_000;

const CAUSES = { dns: 'DNS', 'port-80': 'port 80', authority: 'the certificate authority' } as const;

/** @returns the lines that tell the operator what runs now. @throws {StepError} */
export async function startHttps(
  plan: HttpsPlan,
  hosts: readonly string[],
  cluster: ClusterOptions,
): Promise<readonly string[]> {
  if (plan.kind === 'proxy') {
    await storeSettings(plan, cluster);
    return [
      `Give the balancer a certificate for ${plan.name}, and port 8001 of each machine as its targets. Its health check is /readyz?election=ok`,
    ];
  }

  const { site, certificate } = plan;
  const holder = site.address === undefined ? [] : [await startAddress(site.address, hosts, cluster)];
  if (certificate !== null) await setCertificate(certificate, cluster);
  const summary = await untilCertified(cluster);
  await untilServed(site, site.address ?? hosts[0] ?? '', cluster);

  // The old URLs stay until the new one works, in case the cluster must return to them.
  await storeSettings(plan, cluster);
  return [summary, ...holder];
}

/** Erases the stored public URLs, which would override the new name. For a proxy, it stores its URL. */
async function storeSettings(plan: HttpsPlan, cluster: ClusterOptions): Promise<void> {
  const { shared } = await readAsOperator<{ readonly shared: SharedValues }>(cluster, '/settings?shared');

  const urls = Object.keys(shared).filter(isPublicUrlSetting);
  const wanted: SharedValues = {
    ...Object.fromEntries(urls.map((name) => [name, null])),
    ...(plan.kind === 'proxy' && { publicUrl: `https://${plan.name}`, [HTTP_PROXIES]: plan.networks }),
  };
  const changes = Object.entries(wanted).filter(
    ([name, value]) => valueText(value) !== valueText(shared[name]),
  );
  if (changes.length === 0) return;

  await send(cluster, { method: 'POST', path: '/settings', body: Object.fromEntries(changes) });
}

/** Starts keepalived on all machines. @returns a sentence that names the holder. */
async function startAddress(address: string, hosts: readonly string[], cluster: ClusterOptions) {
  const unit = `${ADDRESS_UNIT}${address}`;
  for (const host of hosts) runStep(host, shellCommand('systemctl enable --now', [unit]));

  const readLog = shellCommand('journalctl', [], { u: unit });
  let aloneSinceMs: number | null = null;

  const obstacleIn = (nodes: readonly NodeStatus[]): string | null => {
    const [problem] = keepalivedProblems(nodes, readLog);
    if (problem !== undefined) {
      aloneSinceMs = null;
      return problem;
    }

    aloneSinceMs ??= performance.now();
    if (performance.now() - aloneSinceMs >= ALONE_FOR_MS) return null;
    return `${address} keeps moving between the machines. To see why: ${readLog}`;
  };
  const nodes = await untilNodes(cluster, SETTLE_TIMEOUT_MS, obstacleIn);
  return `${joinWithAnd(holdersIn(nodes))} has the address ${address}, and another machine takes it over after a failure.`;
}

function keepalivedProblems(nodes: readonly NodeStatus[], readLog: string): readonly string[] {
  const stopped = namesOf(nodes.filter(({ floatingAddress }) => floatingAddress?.isChecked !== true));
  if (stopped.length === 0) return addressProblems(nodes);
  return [`keepalived does not run on ${joinWithAnd(stopped)}. Read its log there: ${readLog}`];
}

export async function setCertificate(source: CertificateSource, cluster: ClusterOptions): Promise<void> {
  printLines(
    source.source === 'acme'
      ? `Ordering a certificate from ${new URL(source.directory).host}`
      : 'Giving the certificate to the nodes',
  );
  await send(cluster, { method: 'POST', path: '/certificate', body: source });
}

/** Waits until all running nodes serve the same valid certificate. @returns a sentence about it. */
export async function untilCertified(cluster: ClusterOptions): Promise<string> {
  const [first] = await untilNodes(cluster, ORDER_TIMEOUT_MS, (nodes) => {
    const orders = nodes.flatMap(({ siteCertificate }) => siteCertificate?.order ?? []);
    if (orders.some(({ state }) => state === 'running')) return 'the certificate authority has not finished.';

    const failed = orders.find((order) => order.state === 'failed');
    if (failed !== undefined)
      throw new StepError(`no certificate was issued. The cause is ${CAUSES[failed.cause]}: ${failed.why}`);

    const lacking = namesOf(nodes.filter(({ siteCertificate }) => siteCertificate?.isValid !== true));
    if (lacking.length > 0) return `there is no valid certificate on ${joinWithAnd(lacking)}.`;

    const fingerprints = new Set(nodes.map(({ siteCertificate }) => siteCertificate?.fingerprint));
    return fingerprints.size === 1 ? null : 'the nodes have different certificates.';
  });

  if (first?.certificateDoubt) printError(`warning: ${first.certificateDoubt}.`);

  const validity = `The certificate is valid until ${first?.certificateEndsAt?.slice(0, 10)}`;
  return first?.siteCertificate?.source === 'acme'
    ? `${validity}, and the cluster renews it.`
    : `${validity}, and does not renew itself. To replace it: npx --no conclave https --cert FILE --key FILE`;
}

/**
 * Waits until port 443 serves the cluster's certificate. It connects by address, because the name may lead to
 * a router that forwards only traffic from outside.
 */
async function untilServed({ name }: Site, host: string, cluster: ClusterOptions): Promise<void> {
  await untilNodes(cluster, SETTLE_TIMEOUT_MS, async (nodes) => {
    // Only the fingerprint is compared, because this machine need not trust the authority.
    const socket = connect({ host, port: SITE_PORTS.https, servername: name, rejectUnauthorized: false });
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS) });
      const { fingerprint256 } = socket.getPeerCertificate();
      const isOurs = nodes.some(({ siteCertificate }) => siteCertificate?.fingerprint === fingerprint256);
      return isOurs ? null : `another program answers on port 443 of ${host}.`;
    } catch {
      return `port 443 of ${host} does not respond. Open it in the firewall.`;
    } finally {
      socket.destroy();
    }
  });
}

/**
 * Polls the running nodes until `obstacleIn` returns null, and resolves with their status.
 * @throws {StepError} with the last obstacle, once the time is over.
 */
async function untilNodes(
  cluster: ClusterOptions,
  timeoutMs: number,
  obstacleIn: (nodes: readonly NodeStatus[]) => Promise<string | null> | string | null,
): Promise<readonly NodeStatus[]> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const nodes = runningNodes(await queryCluster(cluster));
    const obstacle = nodes.length === 0 ? 'no node responds.' : await obstacleIn(nodes);
    if (obstacle === null) return nodes;
    if (performance.now() > deadlineMs) throw new StepError(obstacle);
    await sleep(POLL_EVERY_MS);
  }
}

async function send(cluster: ClusterOptions, request: AdminRequest): Promise<void> {
  const { code, message } = await sendOperatorCommand(cluster, request);
  if (code !== 'done') throw new StepError(message);
}

const namesOf = (nodes: readonly NodeStatus[]): readonly string[] => nodes.map(({ node }) => node);
