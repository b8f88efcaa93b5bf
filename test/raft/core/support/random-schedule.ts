import { readId } from '../../../../src/base/ordered-log.ts';
import type { NodeId, Term } from '../../../../src/raft/core/ids.ts';
import { votersOf, type Member, type Membership } from '../../../../src/raft/core/membership.ts';
import { Cluster } from './cluster.ts';
import { BYTES_PER_COMMAND } from './entries.ts';
import { learner, membersEntry, readMembership, voter } from './memberships.ts';
import { SafetyChecker } from './safety-checker.ts';

/** The number of event kinds; see `#runEvent`. */
export const EVENT_KINDS = 84;
/** The kinds below this number exclude compaction, membership changes and lost disks. */
export const BASIC_EVENT_KINDS = 65;

const LIMITS = {
  maxAppendBytes: 2 * BYTES_PER_COMMAND,
  maxInflightBytes: 5 * BYTES_PER_COMMAND,
  putOffBytes: 3 * BYTES_PER_COMMAND,
};

/**
 * How many disks may lose data.
 * - `none`: no disk; the cluster may then shrink to one voter.
 * - `bearable`: a minority of the voters at a time.
 * - `any`: any number; the cluster may become unavailable, but must stay safe.
 */
type DiskLossBudget = 'none' | 'bearable' | 'any';

/**
 * Drives a simulated cluster through a schedule of events: lost and reordered messages, crashes, compaction,
 * membership changes and lost disks. Safety is checked after each event. A schedule is a list of numbers,
 * each of which picks one event that is valid in any state, so fast-check can shrink the list freely.
 */
export class RandomSchedule {
  readonly cluster: Cluster;
  readonly safety: SafetyChecker;
  readonly #budget: DiskLossBudget;
  /**
   * Statistics of `#resize`: each committed number of voters, and how often a member was removed and re-added
   * at once.
   */
  readonly resized = { sizes: [] as number[], readded: 0 };
  #reads = 0;
  #commands = 0;

  /** `joiners` start with empty data folders, and may be added to the cluster later. */
  constructor(
    initialVoters: readonly NodeId[],
    joiners: readonly NodeId[],
    budget: DiskLossBudget = 'bearable',
  ) {
    this.#budget = budget;
    const bootstrapEntry = membersEntry(
      1,
      1,
      initialVoters.map((id) => voter(id)),
    );
    this.cluster = new Cluster([...initialVoters, ...joiners], (id) =>
      initialVoters.includes(id)
        ? { log: [bootstrapEntry], snapshot: null, options: LIMITS }
        : { snapshot: null, options: LIMITS },
    );
    this.cluster.autoCompleteWrites = false;
    this.cluster.checkSteps();
    this.safety = new SafetyChecker(this.cluster);
  }

  play(choices: readonly number[]): void {
    for (const choice of choices) this.#playChoice(choice);
  }

  /**
   * Ends all faults. Throws unless every member then becomes a voter, a new command commits everywhere, and a
   * read is served.
   */
  heal(): void {
    const { cluster, safety } = this;
    for (const id of cluster.ids) if (!cluster.isUp(id)) cluster.restart(id);
    cluster.autoCompleteWrites = true;
    for (const id of cluster.ids) cluster.save(id);
    const settled = this.#tickUntil(
      400,
      (leader) =>
        this.#readmit(leader) &&
        cluster.core(leader).transferTarget === null &&
        this.#members(leader).every(({ id }) => cluster.core(id).standing === 'voting'),
    );
    if (settled === undefined) throw new Error(`not all came back: ${this.#describe()}`);
    const { readsServed } = safety;
    let proposedInTerm: Term | null = null;
    const equal = this.#tickUntil(100, (leader) => {
      const { log, term } = cluster.core(leader);
      // A node that was isolated may have a later term, and so cause another election. The command and the
      // read may then be lost, so they are sent again in each term.
      if (proposedInTerm !== term) {
        proposedInTerm = term;
        cluster.propose(leader);
        this.#read(leader);
        return false;
      }
      const isEqual = this.#members(leader).every(({ id }) => cluster.core(id).commitIndex === log.lastIndex);
      const isMember = ({ id }: { readonly id: NodeId }): boolean =>
        this.#members(leader).some((one) => one.id === id);
      const isAnyLeaving = cluster.core(leader).peers.some((peer) => peer.leaving && isMember(peer));
      return isEqual && !isAnyLeaving && safety.readsServed > readsServed;
    });
    if (equal === undefined) throw new Error(`not all are equal: ${this.#describe()}`);
  }

  /**
   * Ticks until `isDone` holds for the newest leader, and returns that leader. Returns undefined if time runs
   * out.
   */
  #tickUntil(ticks: number, isDone: (leader: NodeId) => boolean): NodeId | undefined {
    for (let n = 0; n < ticks; n += 1) {
      this.cluster.advance(1);
      this.safety.check();
      const { leaders } = this.cluster;
      const leader = leaders.toSorted((a, b) => this.cluster.core(b).term - this.cluster.core(a).term)[0];
      if (leader !== undefined && isDone(leader)) return leader;
    }
    return undefined;
  }

  #playChoice(choice: number): void {
    this.#runEvent(choice % EVENT_KINDS, Math.floor(choice / EVENT_KINDS));
    this.safety.check();
  }

  /**
   * Runs one event. Each event has a range of `kind`, whose width is its weight. `argument` picks the node
   * and any further parameter.
   */
  #runEvent(kind: number, argument: number): void {
    const { cluster } = this;
    const { ids } = cluster;
    const node = ids[argument % ids.length];
    if (node === undefined) return;
    const parameter = Math.floor(argument / ids.length);
    if (kind < 34) this.#deliverMessages(argument, kind);
    else if (kind < 46) cluster.save(node, kind === 34 ? 1 : undefined);
    else if (kind < 52) cluster.tick(node, 2);
    else if (kind < 54) cluster.tick(node, 12);
    else if (kind < 58) cluster.propose(node, (this.#commands += 1) % 256);
    else if (kind < 60) this.#read(node);
    else if (kind === 60) cluster.step(node, { kind: 'transfer', to: null });
    else if (kind === 61) cluster.crash(node);
    else if (kind < BASIC_EVENT_KINDS) this.#restart(node);
    else if (kind < 69) this.#compact(node, parameter % 4);
    else if (kind < 72) this.#changeOneMember(node, parameter);
    else if (kind < 75) this.#readmit(node);
    else if (kind === 75) this.#loseDisk(node, () => cluster.wipeDisk(node));
    else if (kind < 78) this.#loseDisk(node, () => cluster.loseLogTail(node, parameter % 6));
    else if (kind < 80) this.#suspectLeader(node);
    else if (kind < 82) cluster.step(node, { kind: 'arriving', from: ids[parameter % ids.length] ?? node });
    else if (this.#budget === 'none') this.#resize(kind === 82 ? 'shrink' : 'grow', argument);
  }

  /**
   * Makes the leader change the voters several times in a row, at most one round trip apart. Some removed
   * members have just crashed while a read waits for them, and some are re-added at once.
   */
  #resize(direction: 'shrink' | 'grow', argument: number): void {
    const { cluster, safety } = this;
    const leader = cluster.leaders[0];
    if (leader === undefined) return;
    const change = (members: readonly Member[]): boolean =>
      cluster.changeMembers(leader, members).some(({ kind }) => kind === 'persist');
    const roundTrip = (): void => {
      for (const _ of [1, 2, 3]) {
        for (const id of cluster.ids) cluster.save(id);
        safety.check();
        for (const envelope of cluster.inTransit.splice(0)) {
          cluster.deliver(envelope);
          safety.check();
        }
      }
      const core = cluster.core(leader);
      if (core.membershipCommitted) this.resized.sizes.push(votersOf(core.membership).length);
    };
    roundTrip();
    for (const [position, id] of cluster.ids.entries()) {
      const members = this.#members(leader);
      const others = members.filter((one) => one.id !== id);
      const variant = (argument >> position) % 8;
      if (id === leader || !cluster.isUp(leader)) continue;
      if (direction === 'grow') change([...others, voter(id)]);
      else {
        if (variant < 2) cluster.crash(id);
        this.#read(leader);
        const isRemoved = others.length < members.length && change(others);
        if (isRemoved && variant === 7) {
          cluster.delivers = ({ to }) => to !== id;
          roundTrip();
          cluster.heal();
          if (change(members)) this.resized.readded += 1;
        }
      }
      roundTrip();
    }
  }

  /**
   * Delivers the three oldest messages or a random one. For kind 32 the message is duplicated, and for kind
   * 33 it is lost.
   */
  #deliverMessages(argument: number, kind: number): void {
    const { inTransit } = this.cluster;
    for (let count = kind < 24 ? 3 : 1; count > 0 && inTransit.length > 0; count -= 1) {
      const [envelope] = inTransit.splice(kind < 24 ? 0 : argument % inTransit.length, 1);
      if (envelope === undefined) return;
      if (kind === 33) this.cluster.lose(envelope);
      else {
        if (kind === 32) inTransit.push(envelope);
        this.cluster.deliver(envelope);
      }
    }
  }

  #read(node: NodeId): void {
    if (!this.cluster.isUp(node)) return;
    this.#reads += 1;
    this.safety.readBegan(this.#reads);
    const effects = this.cluster.step(node, { kind: 'read', id: readId(this.#reads) });
    const { role, membership } = this.cluster.core(node);
    const isAlone = role === 'leader' && votersOf(membership).join() === node;
    if (isAlone && !effects.some(({ kind }) => kind === 'read-ready'))
      throw new Error(`${node} is the only voter, and its read waits`);
  }

  #restart(node: NodeId): void {
    if (!this.cluster.isUp(node)) this.cluster.restart(node);
  }

  #compact(node: NodeId, trailing: number): void {
    const { commitIndex } = this.cluster.core(node);
    const members = this.safety.committed.slice(0, commitIndex).findLast(({ kind }) => kind === 'members');
    if (this.cluster.isUp(node) && members !== undefined)
      this.cluster.compact(node, members.payload, trailing);
  }

  /**
   * Asks a leader for one membership change, as an operator or the driver would: add a learner, promote it,
   * or remove a voter.
   */
  #changeOneMember(node: NodeId, parameter: number): void {
    const core = this.cluster.core(node);
    if (!this.cluster.isUp(node) || core.role !== 'leader') return;
    const members = this.#members(node);
    const id = this.cluster.ids[parameter % this.cluster.ids.length];
    if (id === undefined) return;
    const member = members.find((one) => one.id === id);
    const others = members.filter((one) => one.id !== id);
    const hasAll = core.peers.some((peer) => peer.id === id && peer.matchIndex >= core.commitIndex);
    if (member === undefined)
      this.cluster.changeMembers(node, [...members, learner(id, this.cluster.folderId(id))]);
    else if (member.role === 'learner' && hasAll)
      this.cluster.changeMembers(node, [...others, { ...member, role: 'voter' }]);
    else if (member.role === 'voter' && this.#mayRemove(id)) this.cluster.changeMembers(node, others);
  }

  /**
   * A member that returns with another data folder is a new server. The leader replaces the old member with a
   * learner, and promotes it once it has caught up. Returns true if nothing is left to do.
   */
  #readmit(node: NodeId): boolean {
    const { cluster } = this;
    const core = cluster.core(node);
    if (!cluster.isUp(node) || core.role !== 'leader') return false;
    const members = this.#members(node);
    const returned = members.find(({ id, folderId }) => folderId !== cluster.folderId(id));
    const ready = members.find(
      ({ id, role }) =>
        role === 'learner' &&
        core.peers.some((peer) => peer.id === id && peer.matchIndex >= core.commitIndex),
    );
    const one = returned ?? ready;
    if (one === undefined) return core.membershipCommitted;
    const replacement =
      returned === undefined ? voter(one.id, one.folderId) : learner(one.id, cluster.folderId(one.id));
    cluster.changeMembers(
      node,
      members.map((member) => (member === one ? replacement : member)),
    );
    return false;
  }

  /** Whether enough intact voters would remain to commit the removal of `id`. */
  #mayRemove(id: NodeId): boolean {
    const otherLostVoters = this.#lostVoters().filter((one) => one !== id);
    return (
      this.#budget === 'none' ||
      (this.#minVoterCount() > 3 && otherLostVoters.length <= (this.#minVoterCount() - 2) / 2)
    );
  }

  /**
   * Crashes the node and makes its disk lose data, if the budget allows. It counts as a different server
   * afterwards.
   */
  #loseDisk(node: NodeId, lose: () => void): void {
    if (this.#budget === 'none') return;
    if (this.#budget === 'bearable' && !this.#mayLoseDisks([...this.#lostVoters(), node])) return;
    this.safety.disksIntact = false;
    this.cluster.crash(node);
    lose();
  }

  #suspectLeader(node: NodeId): void {
    const { leader } = this.cluster.core(node);
    if (leader !== null) this.cluster.step(node, { kind: 'leader-suspected', leader });
  }

  /** Whether these nodes are a minority even of the smallest possible membership. */
  #mayLoseDisks(nodes: readonly NodeId[]): boolean {
    return new Set(nodes).size <= (this.#minVoterCount() - 1) / 2;
  }

  /** The number of voters in the smallest possible membership. */
  #minVoterCount(): number {
    return Math.min(...this.#possibleMemberships().map((membership) => votersOf(membership).length));
  }

  /**
   * Every membership that could decide an election: the one in force on each node and, since those can be
   * rolled back, the last committed one.
   */
  #possibleMemberships(): readonly Membership[] {
    const inForce = this.cluster.ids.map((id) => this.cluster.core(id).membership);
    const committed = this.safety.committed.findLast(({ kind }) => kind === 'members');
    const all = committed === undefined ? inForce : [...inForce, readMembership(committed.payload)];
    return all.filter(({ members }) => members.length > 0);
  }

  /** The voters of any possible membership whose data folder has since been lost. */
  #lostVoters(): readonly NodeId[] {
    const voters = this.#possibleMemberships().flatMap(({ members }) =>
      members.filter(({ role }) => role === 'voter'),
    );
    const gone = voters.filter(({ id, folderId }) => folderId !== this.cluster.folderId(id));
    return [...new Set(gone.map(({ id }) => id))];
  }

  #members(node: NodeId): readonly Member[] {
    return this.cluster.core(node).membership.members;
  }

  #describe(): string {
    return this.cluster.ids
      .map((id) => {
        const { role, term, standing, commitIndex, log, membership } = this.cluster.core(id);
        const members = membership.members
          .map((member) => `${member.id}:${member.role}:${member.folderId}`)
          .join(',');
        return `\n${id} (${this.cluster.folderId(id)}): ${role} in term ${term}, ${standing}, log ${log.firstIndex} to ${log.lastIndex}, committed ${commitIndex}; members ${members}`;
      })
      .join('');
  }
}
