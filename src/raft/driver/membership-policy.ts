import type { NodeId } from '../../base/ordered-log.ts';
import type { ClusterMember, MemberAddresses, MembersPayload } from './payloads.ts';
import type { ChangeRefusal } from '../core/effect.ts';
import { movedMembers } from './peers.ts';

/** A node to be taken into the cluster. `folderId`: of its data folder, or null if it is not known yet; the node then says so itself. */
export interface NewMember extends MemberAddresses {
  readonly folderId: string | null;
}

/** A change of who belongs to the cluster. */
export type MembersWish =
  /** It joins as a learner, and votes once it has caught up. With `voter: false` it stays a learner, until it is added again without that. */
  | { readonly kind: 'add-member'; readonly member: NewMember; readonly voter?: boolean }
  | { readonly kind: 'remove-member'; readonly id: NodeId }
  /** The new one joins as above; when it votes the old one is removed. */
  | { readonly kind: 'replace-member'; readonly old: NodeId; readonly member: NewMember };

/** What an operator may ask of a node. All but `take-snapshot` are the leader's to do. */
export type AdminWish =
  | MembersWish
  /** Hand leadership to this node, or with null to the first that has everything. */
  | { readonly kind: 'transfer'; readonly to: NodeId | null }
  /** Write, from now on, the newest version that this program knows, and behave by its rules. There is no way back. */
  | { readonly kind: 'raise-version' }
  /** Take a snapshot of this node's own state now. `dropLogUpTo`: then drop the log up to this index, even if it would be kept for slow followers. */
  | { readonly kind: 'take-snapshot'; readonly dropLogUpTo?: number };

/** Sentences for an operator. */
export type AdminAnswer =
  | { readonly kind: 'done'; readonly what: string }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'not-leader'; readonly leader: NodeId | null };

export type AdminDone = (answer: AdminAnswer) => void;

/** What the leader knows when the policy is asked. */
export interface PolicyFacts {
  readonly self: NodeId;
  /** The membership in force, and whether it is committed. */
  readonly members: MembersPayload;
  readonly committed: boolean;
  readonly lastIndex: number;
  /** Up to where each follower's log matches this one. */
  readonly matchIndexes: ReadonlyMap<NodeId, number>;
  /** Of this node and of those that are connected: the folder with which each one came. */
  readonly folders: ReadonlyMap<NodeId, string>;
  /** The addresses that the members give themselves. */
  readonly places: ReadonlyMap<NodeId, MemberAddresses>;
  /** Voters that came back with another folder, and whose old one keeps its vote for now: see `NewFolders`. */
  readonly filling?: ReadonlySet<NodeId>;
}

interface Request {
  readonly wish: MembersWish;
  readonly done: AdminDone;
}

/** Wishes that may wait for their turn: each takes a round trip, or as long as a quorum is missing. */
const MAX_WAITING = 64;

/** Why a change that was asked for is not tried again, in words. The other reasons pass by themselves. */
const FINAL_REFUSALS: ReadonlyMap<ChangeRefusal, string> = new Map([
  ['too-many-at-once', 'only one voter can be added or removed at a time'],
  ['nobody-left', 'no voter would be left'],
  ['too-few-would-count', 'a majority of the remaining voters must be reachable; start one of them first'],
]);

/**
 * What the leader wants changed about who belongs to the cluster: new servers in place of members whose data folders are gone, what an
 * operator asked for, promotion of learners, removal of who was replaced, new addresses. One change at a time (dissertation §4.1). All policy;
 * the core refuses what would not be safe, and then it is asked again later. Made with the leadership, and dies with it.
 */
export class MembershipPolicy {
  readonly #retryTicks: number;
  readonly #catchingUp: CatchingUp;
  readonly #waiting: Request[] = [];
  /** The request whose change is in the log and not committed yet. */
  #underWay: Request | null = null;
  /** The request whose change was handed out last. */
  #asked: Request | null = null;
  #holdTicks = 0;
  /** Who has moved, and for how many ticks it has been the same. */
  #moved = { who: '', ticks: 0 };

  constructor(electionTicks: number) {
    this.#retryTicks = electionTicks;
    this.#catchingUp = new CatchingUp(electionTicks);
  }

  /** Learners that are not made voters, because they would hold the others up: they have had all their rounds (dissertation §4.2.1). */
  laggingOf({ members }: MembersPayload): readonly NodeId[] {
    const learners = members.filter(({ role, promote }) => role === 'learner' && promote);
    return learners.map(({ id }) => id).filter((id) => this.#catchingUp.lagging.has(id));
  }

  request(wish: MembersWish, done: AdminDone): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push({ wish, done });
    else done({ kind: 'refused', why: 'too many membership changes are pending; try again later' });
  }

  /** No change is waiting, under way or held back. */
  get isAtRest(): boolean {
    return this.#waiting.length === 0 && this.#underWay === null && this.#holdTicks === 0;
  }

  /** Asked once a tick: the membership to propose now, or null. Answered by `appended` or `refused`. */
  tick(facts: PolicyFacts): MembersPayload | null {
    const promoted = this.#promotion(facts);
    const moved = this.#relocation(facts);
    if (this.#holdTicks > 0) this.#holdTicks -= 1;
    if (!facts.committed) return null;
    this.committed();
    if (this.#holdTicks > 0) return null;
    this.#asked = null;
    return (
      this.#returned(facts) ?? this.#requested(facts) ?? promoted ?? withoutReplaced(facts.members) ?? moved
    );
  }

  /** What was proposed last is in the log. */
  appended(): void {
    if (this.#asked === null) return;
    this.#underWay = this.#asked;
    this.#waiting.shift();
    this.#asked = null;
  }

  /** What was proposed last is not, and never will be. Most reasons pass: it is proposed again. */
  refused(reason: ChangeRefusal): void {
    this.#holdTicks = this.#retryTicks;
    const asked = this.#asked;
    this.#asked = null;
    const why = FINAL_REFUSALS.get(reason);
    if (asked === null || why === undefined) return;
    this.#waiting.shift();
    asked.done({ kind: 'refused', why });
  }

  /** The leadership is over. */
  end(leader: NodeId | null): void {
    this.#underWay?.done({
      kind: 'refused',
      why: 'the leader changed before the change was committed, so its outcome is unknown; check the status and try again',
    });
    for (const { done } of this.#waiting) done({ kind: 'not-leader', leader });
    this.#underWay = null;
    this.#waiting.length = 0;
  }

  /** The change that was under way is committed. */
  committed(): void {
    const settled = this.#underWay;
    this.#underWay = null;
    settled?.done({ kind: 'done', what: wordsFor(settled.wish) });
  }

  #requested({ members }: PolicyFacts): MembersPayload | null {
    for (let [first] = this.#waiting; first !== undefined; [first] = this.#waiting) {
      const change = changeFor(first.wish, members);
      if (change.kind === 'change') {
        this.#asked = first;
        return change.members;
      }
      this.#waiting.shift();
      first.done(change);
    }
    return null;
  }

  /**
   * A node that came back with another folder is a new server: the one of that name which the log knows is removed, and the new one learns. One voter
   * at a time. To have lost it costs a majority nothing, for it is not there.
   */
  #returned({ members, folders, filling }: PolicyFacts): MembersPayload | null {
    const returned = members.members.filter(
      ({ id, folderId }) => (folders.get(id) ?? folderId) !== folderId && filling?.has(id) !== true,
    );
    const one = returned.find(({ role }) => role === 'learner') ?? returned[0];
    if (one === undefined) return null;
    this.#catchingUp.forget(one.id);
    const learner: ClusterMember = {
      ...one,
      folderId: folders.get(one.id) ?? one.folderId,
      role: 'learner',
      promote: one.promote || one.role === 'voter',
    };
    return withMembers(
      members,
      members.members.map((member) => (member === one ? learner : member)),
    );
  }

  /**
   * A learner that is to vote, and keeps up well enough (dissertation §4.2.1). If the number of voters is even, one more does not raise the majority, and the cluster
   * can lose one more node: then the learner votes once it has stayed for an election timeout, however much it lacks. One that replaces another node waits, because
   * the other still has everything.
   */
  #promotion(facts: PolicyFacts): MembersPayload | null {
    const { members } = facts.members;
    const isEven = members.filter(({ role }) => role === 'voter').length % 2 === 0;
    const mayVote = (pace: Pace, { id, replaces }: ClusterMember): boolean =>
      pace === 'caught-up' ||
      (isEven && (pace === 'lagging' || (replaces === null && this.#catchingUp.hasStayed(id))));
    const ready = members.filter(
      (member) =>
        member.role === 'learner' &&
        member.promote &&
        facts.folders.get(member.id) === member.folderId &&
        mayVote(this.#paceOf(member.id, facts), member),
    );
    const [first] = ready;
    if (first === undefined) return null;
    const voter: ClusterMember = { ...first, role: 'voter', promote: false };
    return withMembers(
      facts.members,
      members.map((member) => (member === first ? voter : member)),
    );
  }

  /**
   * Members that are elsewhere than the log says. Once they have said so for a while: of two processes with copies of one folder each would say
   * another place, by turns.
   */
  #relocation({ members, folders, places }: PolicyFacts): MembersPayload | null {
    const known = members.members.filter(({ id, folderId }) => folders.get(id) === folderId);
    const moved = movedMembers(known, places);
    const who = moved.map(({ id, peer, client, http }) => [id, peer, client, http].join()).join(' ');
    this.#moved = { who, ticks: who === this.#moved.who ? this.#moved.ticks + 1 : 0 };
    if (moved.length === 0 || this.#moved.ticks < this.#retryTicks) return null;
    return withMembers(
      members,
      members.members.map((member) => moved.find(({ id }) => id === member.id) ?? member),
    );
  }

  #paceOf(id: NodeId, { matchIndexes, lastIndex, folders }: PolicyFacts): Pace {
    const matchIndex = matchIndexes.get(id);
    if (matchIndex === undefined || !folders.has(id)) {
      this.#catchingUp.forget(id);
      return 'catching-up';
    }
    return this.#catchingUp.tick(id, matchIndex, lastIndex);
  }
}

/** The membership without the first one whose replacement votes; null if there is none. */
function withoutReplaced(now: MembersPayload): MembersPayload | null {
  const successor = now.members.find(
    ({ role, replaces }) =>
      role === 'voter' && replaces !== null && now.members.some(({ id }) => id === replaces),
  );
  if (successor === undefined) return null;
  const rest = now.members
    .filter(({ id }) => id !== successor.replaces)
    // Another that was to take the same place need not wait for it any more.
    .map((member) => (member.replaces === successor.replaces ? { ...member, replaces: null } : member));
  return withMembers(now, rest);
}

/** What a wish comes to in the present membership. */
type MembersChange =
  | { readonly kind: 'change'; readonly members: MembersPayload }
  | { readonly kind: 'refused'; readonly why: string };

/** The membership that fulfils a wish. Pure; what may be changed at which moment is the core's to say. */
function changeFor(wish: MembersWish, now: MembersPayload): MembersChange {
  switch (wish.kind) {
    case 'add-member':
      return wish.voter === false
        ? addition(wish.member, null, now, false)
        : promotionOrAddition(wish.member, now);
    case 'replace-member':
      return replacement(wish.old, wish.member, now);
    case 'remove-member':
      return removal(wish.id, now);
    default:
      return wish satisfies never;
  }
}

/** What an operator reads once a change is done. */
function wordsFor(wish: MembersWish): string {
  switch (wish.kind) {
    case 'add-member':
      if (wish.voter === false) return `${wish.member.id} is now a non-voting member`;
      return `${wish.member.id} is now a learner; it becomes a voter once it has caught up`;
    case 'replace-member':
      return `${wish.member.id} is now a learner; once it becomes a voter, ${wish.old} is removed`;
    case 'remove-member':
      return `${wish.id} is no longer a member of this cluster`;
    default:
      return wish satisfies never;
  }
}

function withMembers(now: MembersPayload, members: readonly ClusterMember[]): MembersPayload {
  return { clusterId: now.clusterId, members, genesis: new Uint8Array() };
}

function promotionOrAddition(member: NewMember, now: MembersPayload): MembersChange {
  const known = now.members.find(
    ({ id, role, promote }) => id === member.id && role === 'learner' && !promote,
  );
  if (known === undefined) return addition(member, null, now);
  const members = now.members.map((one) => (one === known ? { ...one, promote: true } : one));
  return { kind: 'change', members: withMembers(now, members) };
}

function addition(
  member: NewMember,
  replaces: NodeId | null,
  now: MembersPayload,
  promote = true,
): MembersChange {
  if (now.members.some(({ id }) => id === member.id)) {
    return { kind: 'refused', why: `${member.id} is already a member; choose another name for the new node` };
  }
  // The one that it replaces may have given its place away.
  const there = now.members.find(({ id, peer }) => id !== replaces && peer !== '' && peer === member.peer);
  if (there !== undefined) {
    const why = `${there.id} already uses the peer address ${member.peer}; give ${member.id} another one`;
    return { kind: 'refused', why };
  }
  const learner: ClusterMember = {
    ...member,
    folderId: member.folderId ?? '',
    role: 'learner',
    promote,
    replaces,
  };
  return { kind: 'change', members: withMembers(now, [...now.members, learner]) };
}

function replacement(old: NodeId, member: NewMember, now: MembersPayload): MembersChange {
  if (member.id === old) {
    return {
      kind: 'refused',
      why: `a node cannot replace itself under the same name: start ${old} with an empty data folder, and it rejoins`,
    };
  }
  if (!now.members.some(({ id }) => id === old)) return stranger(old, now);
  return addition(member, old, now);
}

function removal(id: NodeId, now: MembersPayload): MembersChange {
  if (!now.members.some((member) => member.id === id)) return stranger(id, now);
  // A node that was to replace it need not wait any more, and must not remove it again when it is added again.
  const rest = now.members
    .filter((member) => member.id !== id)
    .map((member) => (member.replaces === id ? { ...member, replaces: null } : member));
  if (rest.every(({ role }) => role === 'learner'))
    return { kind: 'refused', why: `${id} is the last voter, and cannot be removed` };
  return { kind: 'change', members: withMembers(now, rest) };
}

const stranger = (id: NodeId, { members }: MembersPayload): MembersChange => ({
  kind: 'refused',
  why: `${id} is not a member of this cluster (${members.map((member) => member.id).join(', ')})`,
});

/** A new folder of a voter that is sent the log before it takes the old one's place. */
interface Filling {
  readonly folderId: string;
  /** Where the leader's log ended when the new folder came. */
  readonly upTo: number;
}

/** What the leader knows of its followers, by name. */
interface Followers {
  readonly members: readonly ClusterMember[];
  /** The folder with which each connected node runs. */
  readonly folders: ReadonlyMap<NodeId, string>;
  /** Up to where each guest has the log. */
  readonly copied: ReadonlyMap<NodeId, number>;
  readonly lastIndex: number;
}

/**
 * Voters that came back with another data folder. To strike the old one off gains something only if the number of voters is even: then a smaller majority is enough.
 * If it is odd, the old folder keeps its vote until the new one has copied everything: a volume that was not mounted at one start may be back before.
 */
export class NewFolders {
  readonly #filling = new Map<NodeId, Filling>();

  /** Who is to be sent the log as a guest. */
  get guests(): readonly NodeId[] {
    return [...this.#filling.keys()];
  }

  /** Once a tick. Returns whose new folder is not full yet. */
  tick({ members, folders, copied, lastIndex }: Followers): ReadonlySet<NodeId> {
    const voters = members.filter(({ role }) => role === 'voter');
    const returned = voters.filter(({ id, folderId }) => (folders.get(id) ?? folderId) !== folderId);
    const waiting = voters.length % 2 === 0 ? [] : returned;
    for (const id of this.#filling.keys())
      if (!waiting.some((member) => member.id === id)) this.#filling.delete(id);
    for (const { id } of waiting) {
      const folderId = folders.get(id) ?? '';
      if (this.#filling.get(id)?.folderId !== folderId) this.#filling.set(id, { folderId, upTo: lastIndex });
    }
    const lacks = ([id, { upTo }]: readonly [NodeId, Filling]): boolean => (copied.get(id) ?? 0) < upTo;
    return new Set([...this.#filling].filter(lacks).map(([id]) => id));
  }
}

/** Rounds after which the leader has seen enough (dissertation §4.2.1: "a fixed number of rounds (such as 10)"). */
export const ROUNDS = 10;

/**
 * - `catching-up`: it may still come to it.
 * - `caught-up`: it finished a round within an election timeout. It stays so until it is forgotten.
 * - `lagging`: it has had all its rounds, and each took longer. One that is quick enough later mends it.
 */
type Pace = 'catching-up' | 'caught-up' | 'lagging';

/** A round of catching up (dissertation §4.2.1). */
interface Round {
  /** The end of the leader's log when the round began. */
  readonly end: number;
  readonly number: number;
  ticks: number;
}

/**
 * Whether a server that was far behind has caught up (dissertation §4.2.1): entries are replicated to it in rounds, each up to where
 * the leader's log ended when the round began. A server that finishes a round within an election timeout would not hold up the cluster as a voter.
 */
export class CatchingUp {
  readonly #electionTicks: number;
  readonly #rounds = new Map<NodeId, Round>();
  readonly #done = new Set<NodeId>();
  readonly #lagging = new Set<NodeId>();

  constructor(electionTicks: number) {
    this.#electionTicks = electionTicks;
  }

  /** Who is lagging. */
  get lagging(): ReadonlySet<NodeId> {
    return this.#lagging;
  }

  /** Whether it has been here for an election timeout, however slow it is. */
  hasStayed(id: NodeId): boolean {
    const round = this.#rounds.get(id);
    return round !== undefined && (round.number > 1 || round.ticks >= this.#electionTicks);
  }

  /** One tick has passed. */
  tick(id: NodeId, matchIndex: number, lastIndex: number): Pace {
    if (this.#done.has(id)) return 'caught-up';
    const round = this.#rounds.get(id) ?? { end: lastIndex, number: 1, ticks: 0 };
    this.#rounds.set(id, round);
    round.ticks += 1;
    if (matchIndex >= round.end) this.#finish(id, round, lastIndex);
    if (this.#done.has(id)) return 'caught-up';
    return this.#lagging.has(id) ? 'lagging' : 'catching-up';
  }

  #finish(id: NodeId, { number, ticks }: Round, lastIndex: number): void {
    if (ticks <= this.#electionTicks) {
      this.#done.add(id);
      this.#lagging.delete(id);
      return;
    }
    if (number >= ROUNDS) this.#lagging.add(id);
    this.#rounds.set(id, { end: lastIndex, number: number + 1, ticks: 0 });
  }

  forget(id: NodeId): void {
    this.#rounds.delete(id);
    this.#done.delete(id);
    this.#lagging.delete(id);
  }
}
