/*
 * A node's reactions to changes of the membership. The *core* is the Raft algorithm. The *observer* receives
 * the node's events, for logs and metrics.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { MembershipReport } from './frames.ts';
import { decodeMembers, type MembersPayload } from './members-payload.ts';
import { CodecError } from '../codec/bytes.ts';
import type { CoreRunner } from './core-runner.ts';
import type { ReplicaParts } from './make-replica.ts';
import type { ClusterMembers, PeerAddress } from './peers.ts';
import type { Replica } from './replica.ts';
import type { VotingStatus } from '../core/membership.ts';

/** Reports membership changes to the network, the observer and removed nodes. */
export class MembershipNotifier<Result> {
  readonly #parts: ReplicaParts<Result>;
  readonly #runner: CoreRunner<Result>;
  readonly #members: ClusterMembers;
  /** The committed membership last reported to the observer. */
  #lastReported: MembersPayload | null = null;
  /** A membership that a peer reported from beyond this node's commit index. */
  #peerReport: { readonly commitIndex: number; readonly members: MembersPayload } | null = null;
  /** Removed members that stay connected so that they learn of their removal, with the ticks remaining. */
  readonly #leaving = new Map<NodeId, { readonly address: string; ticks: number }>();
  /** The members' peer addresses in the log when this process started. */
  readonly #addressesAtStart: ReadonlyMap<NodeId, string>;
  /** Whether this node has been a member at any time since this process started. */
  #wasMember: boolean;
  #hasSetPeers = false;
  #ticksSinceReminder = 0;

  constructor({ runner, members }: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#parts = parts;
    this.#runner = runner;
    this.#members = members;

    this.#lastReported = members.inForce;
    this.#addressesAtStart = new Map(members.inForce?.members.map(({ id, peer }) => [id, peer]));
    this.#wasMember = this.#addressesAtStart.has(parts.id);
    this.#updateNetwork();
  }

  /** True if this node is not a member, according to its own log or to a peer that is further ahead. */
  get isMissingFromMembership(): boolean {
    const { core, id } = this.#parts;
    const ownCommitted = core.membershipCommitted ? this.#members.inForce : null;
    const latest = this.#newerPeerMembership ?? ownCommitted;
    return latest !== null && latest.members.every((member) => member.id !== id);
  }

  /**
   * True if this node was removed, so its commands and reads will never be answered.
   *
   * To be missing from the membership does not show that. A node that joins or rejoins first copies older
   * memberships that lack it. But such a node has a leader, or has not been a member since it started.
   */
  get isRemovalComplete(): boolean {
    const { core, applier } = this.#parts;
    const isFullyApplied = applier.appliedIndex === core.commitIndex;
    return core.leader === null && this.#wasMember && isFullyApplied && this.isMissingFromMembership;
  }

  /**
   * The facts from which `recoveringReason` explains why this node does not vote. `standing` says whether it
   * is a member with its current folder, and `neverVotes` that it is a learner that is not to be promoted. A
   * joining node copies older memberships that lack it, but has a leader, so it does not count as removed.
   */
  get votingStatus(): {
    readonly standing: VotingStatus;
    readonly isRemoved: boolean;
    readonly neverVotes: boolean;
  } {
    const { core, id } = this.#parts;
    const own = this.#members.inForce?.members.find((member) => member.id === id);
    const neverVotes = own?.role === 'learner' && !own.promote;

    const isJoining = !this.#wasMember && core.leader !== null;
    return { standing: core.standing, isRemoved: this.isMissingFromMembership && !isJoining, neverVotes };
  }

  /** Called when the current membership changes or is committed. */
  changed(committed: boolean): void {
    this.#keepRemovedConnected();
    this.#updateNetwork();

    // Connections follow a membership at once, but it is reported only when committed.
    const members = this.#members.inForce;
    if (!committed || members === null) return;
    this.#wasMember ||= members.members.some(({ id }) => id === this.#parts.id);
    this.#reportChanges(this.#lastReported, members);
    this.#lastReported = members;
  }

  /**
   * Sends the committed membership to a connected non-member, which cannot learn of its removal from the log.
   */
  informPeer(peer: NodeId): void {
    const { core } = this.#parts;
    const { payload, inForce } = this.#members;
    if (payload === null || inForce === null || !core.membershipCommitted) return;
    if (inForce.members.some(({ id }) => id === peer)) return;

    this.#runner.send(peer, {
      kind: 'cluster',
      report: { commitIndex: core.commitIndex, members: payload },
    });
  }

  /**
   * Handles the committed membership that a peer sent with `informPeer`. Ignores it unless the peer's commit
   * index is ahead of this node's.
   */
  onReport(from: NodeId, { commitIndex, members }: MembershipReport): void {
    const { core, observer } = this.#parts;
    if (commitIndex <= core.commitIndex) return;

    try {
      this.#peerReport = { commitIndex, members: decodeMembers(members) };
      this.#updateNetwork();
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      observer({ kind: 'bad-frame', from, why: error.message });
    }
  }

  /** The membership reported by a peer, until this node's commit index catches up with it. */
  get #newerPeerMembership(): MembersPayload | null {
    const reported = this.#peerReport;
    return reported !== null && reported.commitIndex > this.#parts.core.commitIndex ? reported.members : null;
  }

  tick(): void {
    this.#remindRemoved();
    this.#disconnectRemoved();
  }

  /**
   * On the leader, informs the connected non-members again once per election timeout. A network may lose the
   * first report without a new connection. The removed node's commands and reads would then wait forever.
   */
  #remindRemoved(): void {
    const { core, peers, settings } = this.#parts;
    this.#ticksSinceReminder += 1;
    if (core.role !== 'leader' || this.#ticksSinceReminder < settings.electionTicks) return;

    this.#ticksSinceReminder = 0;
    for (const peer of peers.greetings.keys()) this.informPeer(peer);
  }

  /** Disconnects each removed node once its time is up, and the core no longer sends to it. */
  #disconnectRemoved(): void {
    for (const [id, leaving] of this.#leaving) {
      leaving.ticks -= 1;
      if (leaving.ticks > 0 || this.#parts.core.peers.some((peer) => peer.id === id)) continue;
      this.#leaving.delete(id);
      this.#updateNetwork();
    }
  }

  /** Tells the network whom to connect to: the newest known members, and the nodes that were just removed. */
  #updateNetwork(): void {
    const { id: self, network } = this.#parts;
    const members = (this.#newerPeerMembership ?? this.#members.inForce)?.members ?? [];

    const peers = new Map<NodeId, PeerAddress>();
    for (const [id, { address }] of this.#leaving) peers.set(id, { id, address });
    for (const { id, peer } of members) {
      if (id === self) continue;

      // The log may have no address for a node. The configured one is used then, if there is one.
      const candidates = this.#candidateAddresses(id, peer);
      const address = peer === '' ? (candidates[0] ?? '') : peer;
      peers.set(id, { id, address, places: candidates });
    }

    // If no address is known, the network may have been given the peers directly, so its list is left alone.
    // A cluster of one is the exception, because it really has no peers. Once the list has been replaced, it
    // must follow every change, or a cluster that grows from one node would never dial its new members.
    const isAnyKnown = [...peers.values()].some(({ address }) => address !== '');
    this.#hasSetPeers ||= isAnyKnown || members.length === 1;
    if (this.#hasSetPeers && (isAnyKnown || members.length > 0)) network.setPeers([...peers.values()]);
  }

  /**
   * Returns a peer's address in the log and its configured address, the likelier one first. Either may be
   * stale: the log if all nodes moved while stopped, and the configuration if it was not updated on this
   * node. The configured address goes first, unless the address in the log has changed since this process
   * started, and is therefore the newer.
   */
  #candidateAddresses(id: NodeId, inLog: string): readonly string[] {
    const configured = this.#parts.nodes.find((node) => node.id === id)?.peer ?? '';
    const hasChanged = this.#addressesAtStart.get(id) !== inLog;
    const candidates = hasChanged ? [inLog, configured] : [configured, inLog];
    return [...new Set(candidates)].filter((address) => address !== '');
  }

  /** Keeps the connections to removed nodes for a while, so that they learn of their removal. */
  #keepRemovedConnected(): void {
    const current = this.#members.inForce?.members ?? [];
    const ticks = 2 * this.#parts.settings.electionTicks;
    for (const { id, peer } of this.#lastReported?.members ?? []) {
      if (id === this.#parts.id || current.some((member) => member.id === id)) continue;
      this.#leaving.set(id, { address: peer, ticks });
    }

    // A node that was added again is no longer leaving.
    for (const { id } of current) this.#leaving.delete(id);
  }

  #reportChanges(before: MembersPayload | null, current: MembersPayload): void {
    if (before === null) return;
    const { observer } = this.#parts;

    const roleBefore = new Map(before.members.map(({ id, role }) => [id, role]));
    for (const { id, role } of current.members) {
      const previousRole = roleBefore.get(id);
      if (previousRole === undefined) observer({ kind: 'member-added', node: id });
      else if (previousRole === 'learner' && role === 'voter')
        observer({ kind: 'member-promoted', node: id });
    }

    for (const id of roleBefore.keys()) {
      if (current.members.some((member) => member.id === id)) continue;
      observer({ kind: 'member-removed', node: id });
      this.informPeer(id);
    }
  }
}
