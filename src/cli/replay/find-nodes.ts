/*
 * Finds the nodes that `conclave replay` sends its requests to. The members come from `/status`, which has a
 * short timeout. After a failover all nodes may be too busy for that, so a node that timed out is still tried
 * at its configured address.
 */

import { dialAddress, formatAddress } from '../../config/address.ts';
import { loadLeniently } from '../../config/last-valid.ts';
import { configFilePath } from '../../config/load-config.ts';
import type { Credentials } from '../../secrets/cluster-keys.ts';
import { noNodeReason } from '../api/admin-request.ts';
import { keyFromEnvironment } from '../api/credentials.ts';
import { NoSeedError, queryCluster, type ClusterOptions } from '../api/query-cluster.ts';
import { isTimedOut, type NoAnswer, type NodeAnswer } from '../api/query-node.ts';

/** A node with its HTTP address, or the reason not to try it. `id` is the address if no name is known. */
export type FoundNode = { readonly id: string } & ({ readonly http: string } | { readonly why: string });

interface FoundNodes {
  readonly nodes: readonly FoundNode[];
  /** Whether a node has listed the members. If not, `whyNoMembers` has the reason. */
  readonly hasMembers: boolean;
  readonly whyNoMembers: string;
}

/** Words the failure of a request. Only a node whose port is closed is known to be down. */
export function missingReason({ failure, why }: NoAnswer): string {
  if (failure === 'refused') return 'it is down';
  return failure === 'timeout' ? 'it did not answer in time, and may be slow, paused or cut off' : why;
}

export async function findNodes(
  options: ClusterOptions,
  credentials: readonly Credentials[],
): Promise<FoundNodes> {
  try {
    const { answers, members } = await queryCluster(options, credentials);
    const locate = (answer: NodeAnswer): FoundNode => {
      const { node: id } = answer;
      const http = members.find((member) => member.id === id)?.http;
      if (http !== undefined) return { id, http };
      if (answer.kind === 'up') return { id, why: 'it is not a member' };

      // No node has listed it, and it did not answer. If it was only slow, it is worth a longer request.
      const configured = isTimedOut(answer) ? configuredAddress(id, options) : undefined;
      return configured === undefined ? { id, why: missingReason(answer) } : { id, http: configured };
    };

    return {
      nodes: answers.map(locate),
      hasMembers: members.length > 0,
      whyNoMembers: noNodeReason(answers),
    };
  } catch (error) {
    // `--ask` and an operator key give only addresses, and the query fails if none of them answers.
    if (!(error instanceof NoSeedError && error.isTimedOut)) throw error;
    const addresses = options.ask === undefined ? (keyFromEnvironment()?.nodes ?? []) : [options.ask];
    return {
      nodes: addresses.map((http) => ({ id: http, http })),
      hasMembers: false,
      whyNoMembers: error.message,
    };
  }
}

/**
 * Returns a node's HTTP address in the configuration. Undefined if `--ask` or an operator key locates the
 * cluster, because the file may then describe another one.
 */
function configuredAddress(id: string, { config, ask }: ClusterOptions): string | undefined {
  if (ask !== undefined) return undefined;
  const usesKeyAddresses = config === undefined && (keyFromEnvironment()?.nodes.length ?? 0) > 0;
  if (usesKeyAddresses) return undefined;

  // `queryCluster` has already reported any fault in the file.
  const { nodes } = loadLeniently(configFilePath(config, process.cwd()), () => undefined);
  const http = nodes.find((node) => node.id === id)?.http;
  return http === undefined ? undefined : formatAddress(dialAddress(http));
}
