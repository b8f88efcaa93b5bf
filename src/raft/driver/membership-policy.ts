/*
 * Decides how a leader changes the cluster's membership. `MembershipPolicy` picks the next change, and pure
 * functions compute the membership for each kind of request. `NewFolders` tracks voters that lost their data,
 * and `CatchUpTracker` decides when a learner (a non-voting member) may vote.
 *
 * A *folder* is a node's data folder. Its ID changes if it is wiped, so a member with a new folder has lost
 * its log. "Dissertation" is Diego Ongaro's "Consensus: Bridging Theory and Practice".
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { ClusterMember, MemberAddresses, MembersPayload } from './members-payload.ts';
import type { ChangeRefusal } from '../core/effect.ts';
import { OPEN_GATE, type MembershipGate } from './membership-gate.ts';
import { nodeNameProblem } from './node-name.ts';
import { movedMembers } from './peers.ts';

/**
 * A node to add to the cluster. `folderId` identifies its data folder. If it is null, the ID is learned when
 * the node connects.
 */
export interface NewMember extends MemberAddresses {
  readonly folderId: string | null;
}

/** A requested membership change. The public API calls this type `MembersWish`. */
export type MembershipRequest =
  /**
   * The node joins as a learner, and votes once it has caught up. With `voter: false` it stays a learner
   * until a later `add-member` promotes it.
   */
  | { readonly kind: 'add-member'; readonly member: NewMember; readonly voter?: boolean }
  | { readonly kind: 'remove-member'; readonly id: NodeId }
  /** The new node joins as a learner. Once it votes, the old one is removed. */
  | { readonly kind: 'replace-member'; readonly old: NodeId; readonly member: NewMember };

/**
 * An operator's request to a node. All but `take-snapshot` must go to the leader. The public API calls this
 * type `AdminWish`.
 */
export type AdminRequest =
  | MembershipRequest
  /** Transfer leadership to `to`, or with null to the first voter that is up to date. */
  | { readonly kind: 'transfer'; readonly to: NodeId | null }
  /** Switch the cluster to the newest format and rules that this release supports. This cannot be undone. */
  | { readonly kind: 'raise-version' }
  /**
   * Take a snapshot of this node's own state now. `dropLogUpTo`: then drop the log up to this index, even if
   * it would be kept for slow followers.
   */
  | { readonly kind: 'take-snapshot'; readonly dropLogUpTo?: number };

/** The outcome of an operator's request. `what` and `why` are messages for the operator. */
export type AdminAnswer =
  | { readonly kind: 'done'; readonly what: string }
  /**
   * With `inDoubt`, the request's entry is in a log and may still be committed. With `notYet`, the
   * application wants the member to stay for now, and the same request may succeed later.
   */
  | { readonly kind: 'refused'; readonly why: string; readonly inDoubt?: true; readonly notYet?: true }
  | { readonly kind: 'not-leader'; readonly leader: NodeId | null };

export type AdminDone = (answer: AdminAnswer) => void;

/** The leader's state, as input for `MembershipPolicy`. */
export interface PolicyInput {
  readonly self: NodeId;
  /** The membership in force. */
  readonly members: MembersPayload;
  /** Whether `members` is committed. */
  readonly committed: boolean;
  readonly lastIndex: number;
  /** Each follower's match index. */
  readonly matchIndexes: ReadonlyMap<NodeId, number>;
  /** The folder ID of this node and of each connected peer. */
  readonly folders: ReadonlyMap<NodeId, string>;
  /** The addresses that the members announce. */
  readonly addresses: ReadonlyMap<NodeId, MemberAddresses>;
  /**
   * Voters that came back with a new folder, and whose old folder keeps its vote for now. See `NewFolders`.
   */
  readonly stillCopying?: ReadonlySet<NodeId>;
  /** Followers that have not responded for an election timeout. Their connections may still be open. */
  readonly unresponsive?: ReadonlySet<NodeId>;
}

interface PendingRequest {
  readonly request: MembershipRequest;
  readonly done: AdminDone;
}

/** The limit of queued requests. Each takes a round trip, or waits as long as there is no majority. */
const MAX_WAITING_REQUESTS = 64;

/**
 * Messages for the refusals that fail a request. All other refusals are transient, and the change is retried.
 */
const FINAL_REFUSALS: ReadonlyMap<ChangeRefusal, string> = new Map([
  ['too-many-at-once', 'only one voter can be added or removed at a time'],
  ['nobody-left', 'no voter would be left'],
  ['too-few-would-count', 'a majority of the remaining voters must be reachable; start one of them first'],
]);

/**
 * Chooses the leader's next membership change, one at a time (dissertation §4.1). In order of priority:
 * members with a new data folder, operators' requests, promotion of learners, removal of replaced members,
 * and new addresses. The core refuses unsafe changes, which are then retried later. The application can
 * object through a `MembershipGate`. One instance lasts for one leadership.
 */
export class MembershipPolicy {
  /** One election timeout. A refused change waits this long, and new addresses must be stable this long. */
  readonly #retryTicks: number;
  readonly #catchUp: CatchUpTracker;
  readonly #gate: MembershipGate;
  /**
   * The operators' requests, oldest first. A request passes three stages:
   * - It waits in this queue.
   * - `tick` returns its change. It is now also `#proposed`, but stays first in the queue in case the core
   *   refuses.
   * - The core appends the change. It leaves the queue, and is `#uncommitted` until it is committed.
   */
  readonly #queue: PendingRequest[] = [];
  #uncommitted: PendingRequest | null = null;
  #proposed: PendingRequest | null = null;
  /** Ticks until the next proposal, after a refusal. */
  #ticksUntilRetry = 0;
  /** The pending address changes, serialized as `key`, and for how many ticks they have stayed the same. */
  #addressChanges = { key: '', ticks: 0 };

  constructor(electionTicks: number, gate: MembershipGate = OPEN_GATE) {
    this.#retryTicks = electionTicks;
    this.#gate = gate;
    this.#catchUp = new CatchUpTracker(electionTicks);
  }

  /**
   * Learners that used up their catch-up rounds. They are not promoted, because they would slow the cluster
   * down (dissertation §4.2.1).
   */
  laggingLearners({ members }: MembersPayload): readonly NodeId[] {
    const learners = members.filter(({ role, promote }) => role === 'learner' && promote);
    return learners.map(({ id }) => id).filter((id) => this.#catchUp.lagging.has(id));
  }

  request(request: MembershipRequest, done: AdminDone): void {
    if (this.#queue.length < MAX_WAITING_REQUESTS) this.#queue.push({ request, done });
    else done({ kind: 'refused', why: 'too many membership changes are pending; try again later' });
  }

  /** True if no change is queued, uncommitted or waiting for a retry. */
  get isIdle(): boolean {
    return this.#queue.length === 0 && this.#uncommitted === null && this.#ticksUntilRetry === 0;
  }

  /**
   * Called once per tick. Returns the membership to propose, or null. The caller reports the outcome with
   * `appended` or `refused`.
   */
  tick(input: PolicyInput): MembersPayload | null {
    // Finding a promotion and finding new addresses both count ticks, so they run even when no change can be
    // proposed.
    const promoted = this.#promotion(input);
    const moved = this.#relocation(input);
    if (this.#ticksUntilRetry > 0) this.#ticksUntilRetry -= 1;

    // One change at a time: the last one must be committed, and a refusal delays the next.
    if (!input.committed) return null;
    this.committed();
    if (this.#ticksUntilRetry > 0) return null;

    // The first kind of change that has something to do wins.
    this.#proposed = null;
    return (
      this.#demotion(input) ??
      this.#requestedChange(input) ??
      promoted ??
      withoutReplaced(input.members, this.#gate) ??
      moved
    );
  }

  /** Called when the last proposal was appended to the log. */
  appended(): void {
    if (this.#proposed === null) return;
    this.#uncommitted = this.#proposed;
    this.#queue.shift();
    this.#proposed = null;
  }

  /**
   * Called when the last proposal was refused. Most reasons are transient, and the change is proposed again.
   */
  refused(reason: ChangeRefusal): void {
    this.#ticksUntilRetry = this.#retryTicks;
    const proposed = this.#proposed;
    this.#proposed = null;

    // A request stays first in the queue, unless the refusal is final.
    const why = FINAL_REFUSALS.get(reason);
    if (proposed === null || why === undefined) return;
    this.#queue.shift();
    proposed.done({ kind: 'refused', why });
  }

  /** Fails all pending requests when the leadership ends. */
  end(leader: NodeId | null): void {
    this.#uncommitted?.done({
      kind: 'refused',
      why: 'the leader changed before the change was committed, so its outcome is unknown; check the status and try again',
      inDoubt: true,
    });
    for (const { done } of this.#queue) done({ kind: 'not-leader', leader });

    this.#uncommitted = null;
    this.#queue.length = 0;
  }

  /** Completes the request whose change has been committed. */
  committed(): void {
    const completed = this.#uncommitted;
    this.#uncommitted = null;
    completed?.done({ kind: 'done', what: successMessage(completed.request) });
  }

  /** Returns the membership for the oldest valid request. Refuses the invalid requests before it. */
  #requestedChange({ members }: PolicyInput): MembersPayload | null {
    for (let [first] = this.#queue; first !== undefined; [first] = this.#queue) {
      const change = gatedChangeFor(first.request, members, this.#gate);
      if (change.kind === 'change') {
        // The node may have caught up as an earlier member, which says nothing about its log now.
        if (first.request.kind !== 'remove-member') this.#catchUp.forget(first.request.member.id);
        this.#proposed = first;
        return change.members;
      }

      this.#queue.shift();
      first.done(change);
    }
    return null;
  }

  /**
   * Demotes a member that reconnected with a different data folder to a learner, one member at a time. It has
   * lost its log, so Raft must treat it as a new node. The cluster loses no usable vote, because the old
   * folder is gone anyway. A voter in `stillCopying` is demoted only after its new folder has copied the log.
   */
  #demotion({ members, folders, addresses, stillCopying }: PolicyInput): MembersPayload | null {
    const withNewFolder = members.members.filter(
      (member) => hasNewFolder(member, folders) && stillCopying?.has(member.id) !== true,
    );

    // A learner goes first. Recording its new folder leaves the voters as they are.
    const demoted = withNewFolder.find(({ role }) => role === 'learner') ?? withNewFolder[0];
    if (demoted === undefined) return null;

    // Forget the member's catch-up progress, which was made with the old folder. A former voter is promoted
    // again once it has caught up.
    this.#catchUp.forget(demoted.id);

    // A successor's addresses are recorded with its folder, because they tell it from the replaced machine.
    const isFirstFolder = demoted.folderId === '';
    const [moved] = isFirstFolder ? [] : movedMembers([demoted], addresses);
    const learner: ClusterMember = {
      ...(moved ?? demoted),
      folderId: folders.get(demoted.id) ?? demoted.folderId,
      role: 'learner',
      promote: demoted.promote || demoted.role === 'voter',
    };
    return withMembers(
      members,
      members.members.map((member) => (member === demoted ? learner : member)),
    );
  }

  /** Promotes a learner that has caught up (dissertation §4.2.1). */
  #promotion(input: PolicyInput): MembersPayload | null {
    const { members } = input.members;
    const hasEvenVoters = members.filter(({ role }) => role === 'voter').length % 2 === 0;

    // All candidates are checked, because that advances their catch-up rounds. Only one is promoted.
    const candidates = members.filter(({ role, promote }) => role === 'learner' && promote);
    const ready = candidates.filter((learner) =>
      this.#mayVote(learner, this.#tickCatchUp(learner, input), hasEvenVoters),
    );
    const first = ready.find(({ id }) => input.unresponsive?.has(id) !== true);
    if (first === undefined) return null;

    const voter: ClusterMember = { ...first, role: 'voter', promote: false };
    return withMembers(
      input.members,
      members.map((member) => (member === first ? voter : member)),
    );
  }

  /** Whether to promote this learner now. One that has not caught up is promoted only where that helps. */
  #mayVote({ id, replaces }: ClusterMember, status: CatchUpStatus, hasEvenVoters: boolean): boolean {
    if (status === 'caught-up') return true;

    // With an odd number of voters, one more raises the majority, as from 2 of 3 to 3 of 4. A slow voter
    // could then delay commits.
    if (!hasEvenVoters) return false;

    // With an even number, the majority stays, as from 2 of 2 to 2 of 3, and the cluster survives one more
    // failure. So even a slow learner is promoted.
    if (status === 'lagging') return true;

    // The learner is still catching up. Since its promotion does no harm, it waits only one election timeout,
    // however far behind it is. The exception is a replacement, whose promotion removes a node that has the
    // whole log.
    return replaces === null && this.#catchUp.hasWaitedOneTimeout(id);
  }

  /**
   * Updates the addresses of members that have moved, once the addresses have been stable for a while. Two
   * processes with copies of one folder would otherwise take turns changing them.
   */
  #relocation({ members, folders, addresses }: PolicyInput): MembersPayload | null {
    // Only a node that is connected with its recorded folder may change its addresses. `moved` has those that
    // announce other addresses than the log has, each with its new ones.
    const known = members.members.filter(({ id, folderId }) => folders.get(id) === folderId);
    const moved = movedMembers(known, addresses);

    // Any difference from the last tick's changes restarts the wait.
    const key = moved.map(({ id, peer, client, http }) => [id, peer, client, http].join()).join(' ');
    const stableTicks = key === this.#addressChanges.key ? this.#addressChanges.ticks + 1 : 0;
    this.#addressChanges = { key, ticks: stableTicks };
    if (moved.length === 0 || stableTicks < this.#retryTicks) return null;

    return withMembers(
      members,
      members.members.map((member) => moved.find(({ id }) => id === member.id) ?? member),
    );
  }

  /**
   * Advances a learner's catch-up by one tick, and returns its status. A learner that is not connected with
   * its recorded folder starts over, because the log may grow by any amount before it returns.
   */
  #tickCatchUp(
    { id, folderId }: ClusterMember,
    { matchIndexes, lastIndex, folders }: PolicyInput,
  ): CatchUpStatus {
    const matchIndex = matchIndexes.get(id);
    if (matchIndex === undefined || folders.get(id) !== folderId) {
      this.#catchUp.forget(id);
      return 'catching-up';
    }
    return this.#catchUp.tick(id, matchIndex, lastIndex);
  }
}

/** Whether the member is connected with another folder than the one in the log. */
function hasNewFolder({ id, folderId }: ClusterMember, folders: ReadonlyMap<NodeId, string>): boolean {
  const connectedFolder = folders.get(id);
  return connectedFolder !== undefined && connectedFolder !== folderId;
}

/**
 * Returns the membership without the first member whose replacement is a voter, and which the gate lets go.
 * Null if there is none.
 */
function withoutReplaced(current: MembersPayload, gate: MembershipGate): MembersPayload | null {
  // Find a voter that is to replace another member, where that member is still there and may be removed.
  const successor = current.members.find(
    ({ role, replaces }) =>
      role === 'voter' &&
      replaces !== null &&
      current.members.some(({ id }) => id === replaces) &&
      gate.objectionToRemoval(current.members, replaces, 'replaced') === null,
  );
  const removed = current.members.find(({ id }) => id === successor?.replaces);
  return removed === undefined ? null : withMembers(current, withoutMember(current.members, removed));
}

/**
 * Removes a member. Those that were to replace it take over its own pending replacement, if it has one.
 *
 * Suppose that n4 replaces n1, and n5 replaces n4. n1 is still there, because n4 never started or the gate
 * keeps n1. Only n4's record says that n1 is to go. So when n4 is removed, n5 inherits that duty.
 */
function withoutMember(members: readonly ClusterMember[], removed: ClusterMember): readonly ClusterMember[] {
  const inherited = removed.replaces;
  const withInheritance = (member: ClusterMember): ClusterMember => {
    if (member.replaces !== removed.id) return member;
    const wouldReplaceItself = inherited === member.id;
    return { ...member, replaces: wouldReplaceItself ? null : inherited };
  };

  return members.filter((member) => member !== removed).map(withInheritance);
}

/** The result of applying a request to the current membership. */
type MembersChange =
  | { readonly kind: 'change'; readonly members: MembersPayload }
  | { readonly kind: 'refused'; readonly why: string; readonly notYet?: true };

/** Like `changeFor`, but refuses a valid change to which the gate objects. */
function gatedChangeFor(
  request: MembershipRequest,
  current: MembersPayload,
  gate: MembershipGate,
): MembersChange {
  const change = changeFor(request, current);
  if (change.kind === 'refused') return change;

  if (request.kind === 'remove-member') {
    const why = gate.objectionToRemoval(current.members, request.id, 'requested');
    return why === null ? change : { kind: 'refused', why, notYet: true };
  }

  const why = gate.objectionToAddition(current.members, change.members.members);
  return why === null ? change : { kind: 'refused', why };
}

/** Computes the membership that a request asks for. Pure. The core decides when a change is safe. */
function changeFor(request: MembershipRequest, current: MembersPayload): MembersChange {
  switch (request.kind) {
    case 'add-member':
      return request.voter === false
        ? addition(request.member, current, { replaces: null, promote: false })
        : promotionOrAddition(request.member, current);
    case 'replace-member':
      return replacement(request.old, request.member, current);
    case 'remove-member':
      return removal(request.id, current);
    default:
      return request satisfies never;
  }
}

/** The success message for the operator. */
function successMessage(request: MembershipRequest): string {
  switch (request.kind) {
    case 'add-member':
      if (request.voter === false) return `${request.member.id} is now a non-voting member`;
      return `${request.member.id} is now a learner; it becomes a voter once it has caught up`;
    case 'replace-member':
      return `${request.member.id} is now a learner; once it becomes a voter, ${request.old} is removed`;
    case 'remove-member':
      return `${request.id} is no longer a member of this cluster`;
    default:
      return request satisfies never;
  }
}

function withMembers(current: MembersPayload, members: readonly ClusterMember[]): MembersPayload {
  return { clusterId: current.clusterId, members, genesis: new Uint8Array() };
}

/** Marks an existing non-voting member for promotion, or else adds the node. */
function promotionOrAddition(member: NewMember, current: MembersPayload): MembersChange {
  const nonVoter = current.members.find(
    ({ id, role, promote }) => id === member.id && role === 'learner' && !promote,
  );
  if (nonVoter === undefined) return addition(member, current, { replaces: null, promote: true });

  const members = current.members.map((one) => (one === nonVoter ? { ...one, promote: true } : one));
  return { kind: 'change', members: withMembers(current, members) };
}

/**
 * Adds a learner. `replaces` is the member to remove once it votes. Without `promote`, it stays a learner.
 */
function addition(
  member: NewMember,
  current: MembersPayload,
  { replaces, promote }: Pick<ClusterMember, 'replaces' | 'promote'>,
): MembersChange {
  if (current.members.some(({ id }) => id === member.id)) {
    return { kind: 'refused', why: `${member.id} is already a member; choose another name for the new node` };
  }
  const nameProblem = nodeNameProblem(member.id);
  if (nameProblem !== null) return { kind: 'refused', why: nameProblem };

  // A replacement may reuse the address of the member that it replaces.
  const sameAddress = current.members.find(
    ({ id, peer }) => id !== replaces && peer !== '' && peer === member.peer,
  );
  if (sameAddress !== undefined) {
    const why = `${sameAddress.id} already uses the peer address ${member.peer}; give ${member.id} another one`;
    return { kind: 'refused', why };
  }

  const learner: ClusterMember = {
    ...member,
    folderId: member.folderId ?? '',
    role: 'learner',
    promote,
    replaces,
  };
  return { kind: 'change', members: withMembers(current, [...current.members, learner]) };
}

function replacement(old: NodeId, member: NewMember, current: MembersPayload): MembersChange {
  if (member.id === old) {
    return {
      kind: 'refused',
      why: `a node cannot replace itself under the same name: move the data folder of ${old} away and start it, and it rejoins`,
    };
  }
  if (!current.members.some(({ id }) => id === old)) return notAMember(old, current);

  return addition(member, current, { replaces: old, promote: true });
}

function removal(id: NodeId, current: MembersPayload): MembersChange {
  const removed = current.members.find((member) => member.id === id);
  if (removed === undefined) return notAMember(id, current);

  const rest = withoutMember(current.members, removed);
  if (rest.every(({ role }) => role === 'learner'))
    return { kind: 'refused', why: `${id} is the last voter, and cannot be removed` };
  return { kind: 'change', members: withMembers(current, rest) };
}

const notAMember = (id: NodeId, { members }: MembersPayload): MembersChange => ({
  kind: 'refused',
  why: `${id} is not a member of this cluster (${members.map((member) => member.id).join(', ')})`,
});

/** A voter's new folder, which receives the log before it replaces the old folder. */
interface CopyingFolder {
  readonly folderId: string;
  /** The leader's last index when the new folder appeared. */
  readonly upTo: number;
}

/** The leader's view of its followers. */
interface Followers {
  readonly members: readonly ClusterMember[];
  /** The folder ID of each connected node. */
  readonly folders: ReadonlyMap<NodeId, string>;
  /** The match index of each guest. A guest is a node that receives the log without being a member. */
  readonly copied: ReadonlyMap<NodeId, number>;
  readonly lastIndex: number;
}

/**
 * Tracks voters that reconnected with a different data folder, and delays their demotion to learners.
 *
 * With an even number of voters there is no delay, because demoting one lowers the majority, as from 3 of 4
 * to 2 of 3. With an odd number it gains nothing: 2 of 3 becomes 2 of 2. So the old folder stays a voter
 * until the new one has copied the log as a guest. Meanwhile the old folder may return, for example if its
 * volume only failed to mount.
 */
export class NewFolders {
  readonly #copying = new Map<NodeId, CopyingFolder>();

  /** The nodes that receive the log as guests. */
  get guests(): readonly NodeId[] {
    return [...this.#copying.keys()];
  }

  /** Called once per tick. Returns the nodes whose new folder is still copying the log. */
  tick({ members, folders, copied, lastIndex }: Followers): ReadonlySet<NodeId> {
    const voters = members.filter(({ role }) => role === 'voter');
    const withNewFolder = voters.filter((voter) => hasNewFolder(voter, folders));
    const delayed = voters.length % 2 === 0 ? [] : withNewFolder;

    // Track exactly the delayed voters. One that returns with yet another folder starts over.
    for (const id of this.#copying.keys())
      if (!delayed.some((member) => member.id === id)) this.#copying.delete(id);
    for (const { id } of delayed) {
      const folderId = folders.get(id) ?? '';
      if (this.#copying.get(id)?.folderId !== folderId) this.#copying.set(id, { folderId, upTo: lastIndex });
    }

    const isStillCopying = ([id, { upTo }]: readonly [NodeId, CopyingFolder]): boolean =>
      (copied.get(id) ?? 0) < upTo;
    return new Set([...this.#copying].filter(isStillCopying).map(([id]) => id));
  }
}

/**
 * Slow rounds after which a learner counts as lagging (dissertation §4.2.1: "a fixed number of rounds (such
 * as 10)").
 */
export const MAX_CATCH_UP_ROUNDS = 10;

/**
 * - `catching-up`: the learner has rounds left.
 * - `caught-up`: it finished a round within an election timeout. This holds until `forget`.
 * - `lagging`: all its rounds took longer. A later round that is fast enough makes it `caught-up`.
 */
type CatchUpStatus = 'catching-up' | 'caught-up' | 'lagging';

/** A round of catching up (dissertation §4.2.1). */
interface Round {
  /** The end of the leader's log when the round began. */
  readonly end: number;
  readonly number: number;
  ticks: number;
}

/**
 * Decides whether a learner has caught up (dissertation §4.2.1). Entries are replicated in rounds, each up to
 * the leader's last index at the start of the round. A learner that finishes a round within an election
 * timeout would not slow the cluster down as a voter.
 */
export class CatchUpTracker {
  readonly #electionTicks: number;
  readonly #rounds = new Map<NodeId, Round>();
  readonly #caughtUp = new Set<NodeId>();
  readonly #lagging = new Set<NodeId>();

  constructor(electionTicks: number) {
    this.#electionTicks = electionTicks;
  }

  get lagging(): ReadonlySet<NodeId> {
    return this.#lagging;
  }

  /**
   * Whether the learner has been catching up for an election timeout. That is certain in its second round,
   * which begins only after a first one that took longer.
   */
  hasWaitedOneTimeout(id: NodeId): boolean {
    const round = this.#rounds.get(id);
    return round !== undefined && (round.number > 1 || round.ticks >= this.#electionTicks);
  }

  /** Advances the learner's round by one tick, and returns its status. */
  tick(id: NodeId, matchIndex: number, lastIndex: number): CatchUpStatus {
    if (this.#caughtUp.has(id)) return 'caught-up';

    const round = this.#rounds.get(id) ?? { end: lastIndex, number: 1, ticks: 0 };
    this.#rounds.set(id, round);
    round.ticks += 1;
    if (matchIndex >= round.end) this.#finish(id, round, lastIndex);

    if (this.#caughtUp.has(id)) return 'caught-up';
    return this.#lagging.has(id) ? 'lagging' : 'catching-up';
  }

  /** Ends a round. The learner has caught up if the round was fast, and otherwise begins another. */
  #finish(id: NodeId, { number, ticks }: Round, lastIndex: number): void {
    if (ticks <= this.#electionTicks) {
      this.#caughtUp.add(id);
      this.#lagging.delete(id);
      return;
    }

    if (number >= MAX_CATCH_UP_ROUNDS) this.#lagging.add(id);
    this.#rounds.set(id, { end: lastIndex, number: number + 1, ticks: 0 });
  }

  forget(id: NodeId): void {
    this.#rounds.delete(id);
    this.#caughtUp.delete(id);
    this.#lagging.delete(id);
  }
}
