/*
 * Finds out which cluster `conclave join HOST` means. The configuration cannot decide that, because a file
 * that was already on this machine may describe another cluster, such as one that this machine has founded.
 */

import { lookup } from 'node:dns/promises';
import type { ClusterConfig } from '../../config/cluster-config.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { clusterIdOf, runningNodes, statusAt } from '../api/one-cluster.ts';
import type { ClusterAnswers } from '../api/query-cluster.ts';
import { countsOf, countsText } from '../diagnose/split-clusters.ts';
import { canListenOn, isThisMachine } from '../node/preflight.ts';
import { CliError } from '../output.ts';
import { isLocal } from './new-node.ts';

/**
 * Refuses a cluster that only its own machine can reach, such as that of `conclave init 127.0.0.1`. Its
 * addresses would lead to this machine instead of `host`, so that its nodes would seem to be down.
 * @throws {CliError}
 */
export function requireReachable(host: string, { file, nodes }: ClusterConfig): void {
  const isLoopbackOnly = nodes.every(({ peer, http }) => isLocal(peer.host) || isLocal(http.host));
  if (!isLoopbackOnly || isThisMachine(host)) return;

  throw new CliError(
    `${file} gives every node a loopback address, which other machines cannot reach. In that file on ${host}, put the machine's own address into peer, client and http, and run conclave restart there. Then run this again, without an old copy of the file on this machine.`,
  );
}

/**
 * Returns the ID of the cluster that the configuration leads to.
 * @param ownId the ID of this machine's node.
 * @throws {CliError} if the node on `host` belongs to another cluster, or this machine is alone in its own.
 */
export async function requireClusterOf(
  host: string,
  config: ClusterConfig,
  cluster: ClusterAnswers,
  ownId: string,
): Promise<string | null> {
  const clusterId = clusterIdOf(cluster);
  const hostNodes = await nodesOn(host, config, cluster, ownId);
  if (hostNodes.some((it) => it.clusterId === clusterId)) return clusterId;

  // HOST gives no ID if its node is down, or if only ssh knows that name. The file is then accepted
  // if its cluster has a running node other than this machine's.
  const hasOtherNodes = runningNodes(cluster).some((it) => it.node !== ownId && it.clusterId === clusterId);
  if (hostNodes.length === 0 && hasOtherNodes) return clusterId;

  if (hostNodes.length === 0 && (await canListenOn(host)))
    throw new CliError(
      `${ownId} on this machine has a cluster of its own, and ${host} is this machine. Run the command on the new machine.`,
    );

  // The command may have been typed on the machine that has the chat, so neither side is assumed to be right.
  const ownCounts = countsText(countsOf(runningNodes(cluster).filter((it) => it.clusterId === clusterId)));
  const problem =
    hostNodes.length === 0
      ? `${ownId} on this machine has a cluster of its own (${ownCounts}), and no node responds on ${host}`
      : `${config.file} leads to another cluster (${ownCounts}) than the one on ${host} (${countsText(countsOf(hostNodes))})`;
  throw new CliError(
    `${problem}. If your chat is here, run join on the new machine, with the address of this one. If it is on ${host}, keep the data there. Then stop any node on this machine, and move its data folder, configuration and secret away.`,
  );
}

/** The other nodes that report a cluster at `host`, on any of the configured HTTP ports. */
async function nodesOn(
  host: string,
  { nodes }: ClusterConfig,
  cluster: ClusterAnswers,
  ownId: string,
): Promise<readonly NodeStatus[]> {
  // Ask by IP address, because a node refuses requests under a host name that it does not know.
  const addresses = await lookup(host, { all: true }).catch(() => []);
  const ports = [...new Set(nodes.map(({ http }) => http.port))].filter((port) => port !== 0);
  const statuses = await Promise.all(
    addresses.flatMap(({ address }) =>
      ports.map((port) => statusAt({ host: address, port }, cluster.credentials)),
    ),
  );

  // Two machines that have each run `init` both have a node n1, so the name alone does not identify this one.
  const own = runningNodes(cluster).find(({ node }) => node === ownId);
  const isOwnNode = ({ node, startedAt }: NodeStatus): boolean =>
    node === ownId && startedAt === own?.startedAt;
  const others = statuses.filter((status) => status !== null).filter((status) => !isOwnNode(status));
  return others.filter(({ clusterId }) => clusterId !== null);
}
