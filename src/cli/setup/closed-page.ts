/*
 * Finds out for `conclave restart` whether an upgrade would lock browsers out. Up to release 1.2.0, a node
 * with TLS ports also served its page unencrypted to all machines. Now it refuses that (`plain-ports.ts`).
 */

import { UNLISTED_PROXY } from '../../base/released-phrases.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import { isLoopbackHost } from '../../config/ip-address.ts';
import { validOnly, withShared } from '../../config/shared-settings.ts';
import { DO_NOT_RESTART } from '../../node/settings/start-check.ts';
import { hasTlsPort } from '../../transport/plain-ports.ts';
import { runningNodes } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import type { NodeAnswer } from '../api/query-node.ts';
import { settingsOfNodes, sharedSettingsIn } from '../diagnose/compare-settings.ts';

const WOULD_CLOSE = `${DO_NOT_RESTART}, because the new release would close its page to other machines. Beside TLS ports, the http port serves only the cluster and its trusted proxies.`;

/** Returns the warning against restarting this node with `config`, or null if no browser loses the page. */
export async function closedPageWarning(
  restarting: NodeAnswer,
  cluster: ClusterAnswers,
  config: ClusterConfig,
): Promise<string | null> {
  // Only the status of release 1.2.0 and earlier lacks `rulesSwitch`.
  const runsOldRelease = restarting.kind === 'up' && restarting.status.rulesSwitch === undefined;
  if (!runsOldRelease) return null;

  const shared = sharedSettingsIn(await settingsOfNodes(cluster, config));
  const { nodes } = withShared(config, shared === undefined ? null : validOnly(shared));
  const node = nodes.find(({ id }) => id === restarting.node);
  if (node === undefined || !hasTlsPort(node) || isLoopbackHost(node.http.host)) return null;

  if (node.https === undefined && !/^https:/i.test(node.publicUrl ?? ''))
    return `${WOULD_CLOSE} Give ${node.id} an https address in ${config.file}, or set your proxy's URL: npx --no conclave settings publicUrl=https://HOST`;

  // Browsers may come through a proxy that is not trusted, which would be refused too. Any node that has seen
  // one has an alarm with its address. Ignore the cluster's own machines, because they are still served.
  const clusterHosts = nodes.flatMap(({ peer, client, http }) => [peer.host, client.host, http.host]);
  const isAboutCluster = (alarm: string): boolean => clusterHosts.some((host) => alarm.includes(` ${host} `));
  const alarms = runningNodes(cluster).flatMap((status) => status.alarms);
  const proxyAlarm = alarms.find((alarm) => alarm.includes(UNLISTED_PROXY) && !isAboutCluster(alarm));
  return proxyAlarm === undefined ? null : `${WOULD_CLOSE} A node warns that ${proxyAlarm}`;
}
