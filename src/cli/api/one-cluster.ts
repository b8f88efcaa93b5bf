/*
 * Keeps a backup or a change of members within one cluster. Nodes with the right names and addresses may
 * still belong to another one, such as a node that has founded its own. Only the cluster ID tells them apart.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import type { Address } from '../../config/address.ts';
import { PLAIN, type Credentials } from '../../secrets/cluster-keys.ts';
import type { NodeStatus } from '../../status/node-status.ts';
import { CliError } from '../output.ts';
import type { ClusterAnswers } from './query-cluster.ts';
import { membersOf, queryAddress, type NodeAnswer } from './query-node.ts';

/** The status of each node that responded. */
export const runningNodes = ({ answers }: Pick<ClusterAnswers, 'answers'>): readonly NodeStatus[] =>
  answers.flatMap((answer) => (answer.kind === 'up' ? [answer.status] : []));

/** Whether the node belongs to a cluster, and that is not the given one. */
export const isForeign = (status: Pick<NodeStatus, 'clusterId'>, clusterId: string | null): boolean =>
  clusterId !== null && status.clusterId !== null && status.clusterId !== clusterId;

/** The error for a node that cannot become a member, because it has the data of another cluster. */
export const foreignNodeError = (node: string): CliError =>
  new CliError(
    `${node} belongs to another cluster. Stop it, and move its data folder away. Before it starts again, list the nodes of the right cluster in its configuration too.`,
  );

/** Returns the answers with every node of another cluster counted as down. */
export function withinCluster(cluster: ClusterAnswers, clusterId: string | null): ClusterAnswers {
  const answers = cluster.answers.map((answer): NodeAnswer =>
    answer.kind === 'up' && isForeign(answer.status, clusterId)
      ? { kind: 'down', node: answer.node, why: 'belongs to another cluster' }
      : answer,
  );
  return { ...cluster, answers, members: membersOf(answers) };
}

/**
 * Returns the ID of the cluster that these nodes form; null if none of them belongs to one.
 * @throws {CliError} if it is not clear which cluster is meant.
 */
export function clusterIdOf(cluster: ClusterAnswers): string | null {
  const nodes = runningNodes(cluster).filter(({ clusterId }) => clusterId !== null);
  const main = nodes.find(({ role }) => role === 'leader') ?? nodes[0];
  if (main === undefined) return null;

  // After a restore, a member may still run with its old folder, and so report the old cluster's ID. If the
  // leader lists it and it does not lead, it is no rival, so that the operator can still remove it.
  const isOutdatedMember = ({ node, role }: NodeStatus): boolean =>
    main.role === 'leader' && role !== 'leader' && main.members.some(({ id }) => id === node);
  const rivals = nodes.filter((status) => isForeign(status, main.clusterId) && !isOutdatedMember(status));
  if (rivals.length === 0) return main.clusterId;

  throw new CliError(
    `nothing was done, because ${joinWithAnd(rivals.map(({ node }) => node))} and ${main.node} belong to different clusters. Find the cluster that has your chat, and stop the nodes of the other one.`,
  );
}

/** Fetches the status at an address, even from a node with another secret. Null if no node responds. */
export async function statusAt(
  http: Address,
  credentials: readonly Credentials[],
): Promise<NodeStatus | null> {
  let answer = await queryAddress(http, credentials);
  const hasRejectedKey = answer.kind === 'down' && answer.isUnproved === true;
  // `PLAIN` sends no key.
  if (hasRejectedKey) answer = await queryAddress(http, PLAIN);

  return answer.kind === 'answered' ? answer.status : null;
}
