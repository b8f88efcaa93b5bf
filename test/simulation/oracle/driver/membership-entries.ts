/*
 * Checks that a leader has a reason for each membership that it appends. There are five:
 * - An operator has requested exactly this change.
 * - A member has come back with another folder.
 * - A member has another address.
 * - A learner that is meant to vote has caught up.
 * - The member that replaces another one votes.
 *
 * So a *non-voter*, which is a learner that is not meant to vote, stays one until an operator says otherwise.
 * The gate must have allowed each addition and removal.
 */

import type { NodeId } from '../../../../src/base/ordered-log.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import { decodeMembers, type ClusterMember } from '../../../../src/raft/driver/members-payload.ts';
import type { MembershipRequest } from '../../../../src/raft/driver/membership-policy.ts';
import type { RaftEvent } from '../../../../src/raft/driver/node-status.ts';
import type { SimulatedGate } from '../../world/gate.ts';
import type { AdminRequests } from './admin-requests.ts';
import type { DriverCheck, Watched } from './driver-check.ts';

type Members = readonly ClusterMember[];

interface Sources {
  readonly requests: AdminRequests;
  readonly gate: SimulatedGate | null;
}

export const isNonVoter = ({ role, promote }: ClusterMember): boolean => role === 'learner' && !promote;

const memberOf = (members: Members, id: NodeId): ClusterMember | undefined =>
  members.find((member) => member.id === id);

/** The facts by which memberships are compared, apart from addresses. */
const describe = (members: Members): string =>
  members
    .map(({ id, folderId, role, promote, replaces }) => {
      const facts = [role, promote && 'to be promoted', replaces !== null && `replaces ${replaces}`];
      return `${id}@${folderId.slice(0, 6)} (${facts.filter(Boolean).join(', ')})`;
    })
    .join(' ');

const withChanged = (members: Members, id: NodeId, change: Partial<ClusterMember>): Members =>
  members.map((member) => (member.id === id ? { ...member, ...change } : member));

export class MembershipEntries implements DriverCheck {
  readonly #watched: Watched;
  readonly #sources: Sources;

  constructor(watched: Watched, sources: Sources) {
    this.#watched = watched;
    this.#sources = sources;
  }

  onEvent(event: RaftEvent): void {
    if (event.kind !== 'persist') return;
    const { core } = this.#watched.process.node;
    if (core?.role !== 'leader') return;
    for (const entry of event.entries) if (entry.kind === 'members') this.#check(entry, core);
  }

  #check(entry: Entry, core: Raft): void {
    // A leader changes only a committed membership. A deposed one does not know the latest.
    const { memberships } = this.#watched.world.checker.history;
    const known = memberships.filter(({ index }) => index <= core.commitIndex && index < entry.index);
    const before = known.at(-1)?.members ?? [];
    const after = decodeMembers(entry.payload).members;
    this.#assertGateAllowed(before, after);
    const leadsTo = (expected: Members | null): boolean =>
      expected !== null && describe(expected) === describe(after);

    const open = this.#sources.requests.nextChange;
    if (open !== undefined && leadsTo(afterRequest(before, open.request))) {
      open.entry = entry;
      const { request } = open;
      if (request.kind === 'add-member' && after.length === before.length)
        this.#watched.counts.nonVotersPromoted += 1;
      return;
    }

    const hasMoved = before.some(({ id, peer }) => memberOf(after, id)?.peer !== peer);
    if (hasMoved && leadsTo(before)) return;

    for (const member of before) {
      if (leadsTo(afterReplacement(before, member))) return;
      if (leadsTo(afterNewFolder(before, member, memberOf(after, member.id)?.folderId))) {
        if (isNonVoter(member) && member.folderId !== '') this.#watched.counts.nonVotersWithNewFolders += 1;
        return;
      }
      if (leadsTo(afterPromotion(before, member))) return this.#assertCaughtUp(member, known, core);
    }

    this.#watched.fail(
      'A Membership Changes For A Reason',
      `changes ${describe(before)} to ${describe(after)}, and the next request is ${JSON.stringify(open?.request)}`,
    );
  }

  #assertGateAllowed(before: Members, after: Members): void {
    const { gate } = this.#sources;
    if (gate === null) return;

    // Each answer of the gate allows one change.
    const added = after.filter(({ id }) => memberOf(before, id) === undefined);
    const removed = before.filter(({ id }) => memberOf(after, id) === undefined);
    const [forbidden] = [
      ...added.filter(({ id }) => !gate.mayJoin.delete(id)),
      ...removed.filter(({ id }) => !gate.mayLeave.delete(id)),
    ];
    if (forbidden !== undefined)
      this.#watched.fail('The Gate Is Obeyed', `adds or removes ${forbidden.id} without the gate's consent`);
  }

  /**
   * A promotion from an odd number of voters raises the majority, so the learner must have caught up. It then
   * has at least the entry that made it a member with its folder.
   */
  #assertCaughtUp(
    { id, folderId }: ClusterMember,
    memberships: readonly { readonly index: number; readonly members: Members }[],
    core: Raft,
  ): void {
    const voters = memberships.at(-1)?.members.filter(({ role }) => role === 'voter') ?? [];
    if (voters.length % 2 === 0) return;

    const lastWithout = memberships.findLastIndex(
      ({ members }) => memberOf(members, id)?.folderId !== folderId,
    );
    const joinedIndex = memberships[lastWithout + 1]?.index ?? 0;
    const matchIndex = core.peers.find((peer) => peer.id === id)?.matchIndex ?? 0;
    if (matchIndex < joinedIndex)
      this.#watched.fail(
        'A Learner Catches Up Before It Votes',
        `promotes ${id}, which joined in entry ${joinedIndex} and has only ${matchIndex} entries`,
      );
  }
}

/** The membership that a request asks for. Null if the request is invalid. */
function afterRequest(before: Members, request: MembershipRequest): Members | null {
  if (request.kind === 'remove-member') {
    const removed = memberOf(before, request.id);
    return removed === undefined ? null : without(before, removed.id, removed.replaces);
  }

  const { member } = request;
  const promote = request.kind === 'replace-member' || request.voter !== false;
  const replaces = request.kind === 'replace-member' ? request.old : null;
  if (replaces !== null && memberOf(before, replaces) === undefined) return null;

  const existing = memberOf(before, member.id);
  if (existing === undefined)
    return [...before, { ...member, folderId: member.folderId ?? '', role: 'learner', promote, replaces }];

  // Adding a non-voter again, as a voter, promotes it.
  const promotesNonVoter = isNonVoter(existing) && promote && replaces === null;
  return promotesNonVoter ? withChanged(before, member.id, { promote }) : null;
}

/** A member with another folder is a learner. It is promoted again only if it voted, or was meant to. */
function afterNewFolder(
  before: Members,
  member: ClusterMember,
  folderId: string | undefined,
): Members | null {
  if (folderId === undefined || folderId === member.folderId) return null;
  return withChanged(before, member.id, { folderId, role: 'learner', promote: !isNonVoter(member) });
}

const afterPromotion = (before: Members, { id, role, promote }: ClusterMember): Members | null =>
  role === 'learner' && promote ? withChanged(before, id, { role: 'voter', promote: false }) : null;

/** A replaced member that was to replace a third member passes that duty on to its own successor. */
function afterReplacement(before: Members, old: ClusterMember): Members | null {
  const isReplaced = before.some(({ role, replaces }) => role === 'voter' && replaces === old.id);
  return isReplaced ? without(before, old.id, old.replaces) : null;
}

/** Removes a member. Those that were to replace it now replace `inherited`, unless that is themselves. */
const without = (members: Members, id: NodeId, inherited: NodeId | null): Members =>
  members
    .filter((member) => member.id !== id)
    .map((member) =>
      member.replaces === id ? { ...member, replaces: inherited === member.id ? null : inherited } : member,
    );
