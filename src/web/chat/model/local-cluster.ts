/* What the chat page can tell about the nodes of `conclave up`, from their `/status`. */

import {
  findLeader,
  followersOf,
  quorumOf,
  survivesKill,
  type ProgressReport,
} from '../../../status/verdict.ts';

/** The fields of `/status` that the page reads. */
export interface NodeReport extends ProgressReport {
  readonly pid: number;
  readonly members: readonly { readonly id: string; readonly role: string }[];
  readonly peers: readonly { readonly id: string; readonly connected: boolean }[];
}

export interface ClusterSummary {
  /** The members whose processes are gone. */
  readonly down: readonly string[];
  /** The members that were down, and follow the leader again. */
  readonly back: readonly string[];
  /** The last `down` that was not empty. */
  readonly missed: readonly string[];
  /** The nodes that have responded since the page was loaded. Only these are known to have died. */
  readonly seen: readonly string[];
  /** Null unless a majority follows one. */
  readonly leader: string | null;
  /** Whether so many voters are down that the rest cannot elect a leader. */
  readonly lacksMajority: boolean;
  /** The leader's process, if the chat would survive its death; otherwise null. */
  readonly pidToKill: number | null;
}

/**
 * Sums up one round of requests. Pure.
 * @param failed the nodes whose request failed. A timeout does not count, because a paused node is not dead.
 */
export function assessCluster(
  before: ClusterSummary | null,
  reports: readonly NodeReport[],
  failed: readonly string[],
): ClusterSummary {
  // A browser that is offline has no reports. It then knows of no members, and so claims nothing.
  const leader = findLeader(reports);
  const members = (leader ?? reports[0])?.members ?? [];
  const voters = members.filter(({ role }) => role === 'voter').map(({ id }) => id);
  const voterReports = reports.filter(({ node }) => voters.includes(node));
  const majority = quorumOf(voters.length);

  // A request can also fail because of the browser, so the other nodes must have lost the node too.
  const connected = reports.flatMap(({ peers }) =>
    peers.filter((peer) => peer.connected).map(({ id }) => id),
  );
  const down = members.map(({ id }) => id).filter((id) => failed.includes(id) && !connected.includes(id));
  const missed = down.length > 0 ? down : (before?.missed ?? []);

  return {
    down,
    missed,
    back: followersOf(leader, reports)
      .map(({ node }) => node)
      .filter((id) => missed.includes(id)),
    seen: [...new Set([...(before?.seen ?? []), ...reports.map(({ node }) => node)])],
    leader: leader !== null && followersOf(leader, voterReports).length >= majority ? leader.node : null,
    lacksMajority: down.length > 0 && voters.filter((id) => !down.includes(id)).length < majority,
    pidToKill: leader !== null && survivesKill(voterReports, voters.length) ? leader.pid : null,
  };
}
