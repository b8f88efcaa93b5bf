/*
 * `ReplicaStatus`, the result of a replica's `status()`, and how it is built from the status of the
 * underlying `ClusterNode`. Despite its name, the type of that status, `NodeSnapshot`, is no snapshot of the
 * state.
 */

import type { RoleName } from '../core/effect.ts';
import { isRefusalOfNonMember } from '../driver/bootstrap.ts';
import type { ClusterNode } from '../driver/cluster-node.ts';
import type { ClusterMember } from '../driver/members-payload.ts';
import type { NodeSnapshot } from '../driver/node-status.ts';
import { otherClusterMessage } from '../driver/other-clusters.ts';
import type { LinkProblem } from '../driver/peers.ts';
import { describeLink, isReady, waitingFor, type RunState } from './waiting-for.ts';

/** A replica's view of itself and its cluster, at one moment. */
export interface ReplicaStatus {
  /** This replica's name. */
  readonly id: string;
  /** The random ID of the cluster. Null until the replica has bootstrapped or joined one. */
  readonly clusterId: string | null;
  readonly role: RoleName;
  readonly term: number;
  /** The candidate that it voted for in this term. */
  readonly votedFor: string | null;
  /** The leader of this term, or null if it knows none. */
  readonly leader: string | null;
  /** On a leader, the target of the leadership transfer in progress. Otherwise null. */
  readonly transferTarget: string | null;
  /**
   * Whether it has applied the log since it started, and can send commands. False once it is removed, is
   * stopped or has failed.
   */
  readonly ready: boolean;
  /** The highest index that it knows to be committed. */
  readonly commitIndex: number;
  /** The highest index that the state machine has applied completely. */
  readonly appliedIndex: number;
  /** The first index of its log. Earlier entries are only in the snapshot. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The highest index that is synced to its disk. */
  readonly durableIndex: number;
  /**
   * A hash of the replicated state at `appliedIndex`, which includes the machine's `stateHash`. It is null
   * while the next entry, a batch of commands, is partly applied, or if the machine's hash is unusable,
   * such as a promise.
   */
  readonly stateHash: string | null;
  /** The newest snapshot on its disk. */
  readonly lastSnapshot: { readonly index: number; readonly bytes: number } | null;
  /** The latest membership in its log, which may not be committed yet. */
  readonly members: readonly MemberStatus[];
  readonly membershipCommitted: boolean;
  /** Whether the cluster has removed it. */
  readonly removed: boolean;
  /** What it waits for and why, whenever it is not `ready` or knows no leader. Otherwise null. */
  readonly waitingFor: string | null;
  /**
   * One message for each problem: its failure, lost or damaged data, two processes with one name, a member
   * that refuses it, a leader that it cannot reach, or a node of another cluster.
   */
  readonly problems: readonly string[];
}

/** A member of the cluster, as one replica sees it. */
export interface MemberStatus {
  readonly id: string;
  /** A learner receives the log, but does not vote. */
  readonly role: 'voter' | 'learner';
  /** `host:port`, or null if the network has no addresses. */
  readonly address: string | null;
  /** Whether this replica has a connection to it. True for the replica itself. */
  readonly connected: boolean;
  /** True for a learner that becomes a voter once it has caught up. */
  readonly awaitsPromotion: boolean;
  /** The member that is removed once this one votes. */
  readonly replaces: string | null;
  /** The highest index known to be on its disk. Null unless this replica leads. */
  readonly matchIndex: number | null;
  /** True for a learner that is too slow to be promoted. Only a leader knows this. */
  readonly lagging: boolean;
  readonly diskFull: boolean;
}

/** The parts of a status that the node does not know. */
interface StatusSources {
  readonly state: RunState;
  /** Null if the machine's hash is unusable, or no longer belongs to this status. */
  readonly machineHash: () => string | null;
  readonly addressOf: (id: string) => string | undefined;
}

/** Builds the status. `machineHash` is called only when `stateHash` is read, because it may be slow. */
export function lazyStatus<Result>(node: ClusterNode<Result>, sources: StatusSources): ReplicaStatus {
  const own = node.status();
  const links = node.linkProblems;
  const { clusterId, role, term, votedFor, leader, membershipCommitted, removed } = own;
  const { commitIndex, appliedIndex, firstIndex, lastIndex, durableIndex } = own;

  // In the library, the node's own hash leaves out the state machine, so the two are joined here.
  let machineHash: string | null = null;
  const stateHash = (): string | null => {
    if (!node.isMidEntry) machineHash ??= sources.machineHash();
    return machineHash === null ? null : machineHash + own.stateHash;
  };

  return {
    id: own.node,
    clusterId,
    role,
    term,
    votedFor,
    leader,
    transferTarget: node.core?.transferTarget ?? null,
    ready: isReady(own, sources.state),
    commitIndex,
    appliedIndex,
    firstIndex,
    lastIndex,
    durableIndex,
    get stateHash() {
      return stateHash();
    },
    lastSnapshot: own.snapshot,
    members: own.members.map((member) => memberStatus(own, member, sources.addressOf(member.id))),
    membershipCommitted,
    removed,
    waitingFor: waitingFor(own, sources.state, links),
    problems: problemsOf(own, sources.state, links),
  };
}

/** `address` is the one at which the network reaches the member. It defaults to the one in the log. */
function memberStatus(own: NodeSnapshot, member: ClusterMember, address = member.peer): MemberStatus {
  const { id, role, promote, replaces } = member;
  const isSelf = id === own.node;
  const peer = own.peers.find((it) => it.id === id);

  // A leader is not among its own peers. Its match index is what its own disk has.
  const isLeaderItself = isSelf && own.role === 'leader';
  const matchIndex = isLeaderItself ? own.durableIndex : (peer?.matchIndex ?? null);

  return {
    id,
    role,
    address: address === '' ? null : address,
    connected: isSelf || peer?.connected === true,
    awaitsPromotion: promote,
    replaces,
    matchIndex,
    lagging: own.lagging.includes(id),
    // `shortOfRoom` lists the nodes whose disks are full.
    diskFull: own.shortOfRoom.includes(id),
  };
}

/** One message for each peer that refuses this replica. */
export const refusalMessages = (links: readonly LinkProblem[]): readonly string[] =>
  links.filter(({ kind, why }) => kind === 'refused' && !isRefusalOfNonMember(why)).map(describeLink);

function problemsOf(own: NodeSnapshot, state: RunState, links: readonly LinkProblem[]): readonly string[] {
  const { doubt: dataLoss, twins: duplicateProcesses, damagedSnapshotAt, unreadableLogAt } = own;
  const otherCluster = otherClusterMessage(links);
  const problems: string[] = [];

  if (state.kind === 'failed') problems.push(`it has failed: ${state.error.message}`);
  if (otherCluster !== null) problems.push(otherCluster);
  if (dataLoss !== null) problems.push(dataLoss);
  if (damagedSnapshotAt !== null) problems.push(`the snapshot at index ${damagedSnapshotAt} is damaged`);
  if (unreadableLogAt !== null) problems.push(`a log entry up to index ${unreadableLogAt} could not be read`);

  // A follower that hears its leader stays `ready`, although no command can leave it.
  const toLeader = links.find(({ kind, peer }) => kind === 'unreachable' && peer === own.leader);
  if (toLeader !== undefined) problems.push(`its leader ${describeLink(toLeader)}`);

  return [...problems, ...duplicateProcesses, ...refusalMessages(links)];
}
