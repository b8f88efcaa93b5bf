/*
 * Finds out whether an upgrade would lock browsers out. Up to release 1.2.0, a node with TLS ports still
 * served its page unencrypted to all machines. `PlainPorts` ends that.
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
import { settingsOfNodes, sharedSettings } from '../diagnose/compare-settings.ts';

const WOULD_CLOSE = `${DO_NOT_RESTART}, because the new release would close its page to other machines. Beside TLS ports, the http port serves only the cluster and its trusted proxies.`;

/** Returns the warning against restarting this node with `config`, or null if no browser loses the page. */
export async function closedPageWarning(
  own: NodeAnswer,
  cluster: ClusterAnswers,
  config: ClusterConfig,
): Promise<string | null> {
  // `rulesSwitch` came with the same release as the closed ports.
  const servesEverybody = own.kind === 'up' && own.status.rulesSwitch === undefined;
  if (!servesEverybody) return null;

  const shared = (await settingsOfNodes(cluster, config)).map(sharedSettings).find(Boolean);
  const { nodes } = withShared(config, shared === undefined ? null : validOnly(shared));
  const node = nodes.find(({ id }) => id === own.node);
  if (node === undefined || !hasTlsPort(node) || isLoopbackHost(node.http.host)) return null;

  if (node.https === undefined && !/^https:/i.test(node.publicUrl ?? ''))
    return `${WOULD_CLOSE} Give ${node.id} an https address in ${config.file}, or set your proxy's URL: npx --no conclave settings publicUrl=https://HOST`;

  // Only its requests reveal a proxy, and it may have sent them all to another node so far.
  const ownHosts = nodes.flatMap(({ peer, client, http }) => [peer.host, client.host, http.host]);
  const proxyAlarm = runningNodes(cluster)
    .flatMap(({ alarms }) => alarms)
    .find((it) => it.includes(UNLISTED_PROXY) && !ownHosts.some((host) => it.includes(` ${host} `)));
  return proxyAlarm === undefined ? null : `${WOULD_CLOSE} A node warns that ${proxyAlarm}`;
}
