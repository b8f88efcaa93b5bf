import { readId } from '../../../../src/base/ordered-log.ts';
import type { NodeId, Term } from '../../../../src/raft/core/ids.ts';
import { votersOf, type Member, type Membership } from '../../../../src/raft/core/membership.ts';
import { Cluster } from './cluster.ts';
import { BYTES_PER_COMMAND } from './entries.ts';
import { learner, membersEntry, readMembership, voter } from './memberships.ts';
import { Promises } from './promises.ts';

/** How many kinds of choice there are; the first ones are loss, disorder, crashes and slow disks. */
export const CHOICES = 84;
export const PLAIN_CHOICES = 65;

const LIMITS = {
  maxAppendBytes: 2 * BYTES_PER_COMMAND,
  maxInflightBytes: 5 * BYTES_PER_COMMAND,
  putOffBytes: 3 * BYTES_PER_COMMAND,
};

/** How many disks may forget. With `none`, the cluster may shrink to one voter. With `any`, it may wait for ever, and must break no promise. */
type Budget = 'none' | 'bearable' | 'any';

/**
 * A schedule in which, beside loss, disorder and crashes, logs are compacted, members come and go, and disks forget. A
 * list of small numbers, each read as a choice among what is possible at that moment, so that every shortened list is a
 * schedule too.
 */
export class ChangingSchedule {
  readonly cluster: Cluster;
  readonly promises: Promises;
  readonly #budget: Budget;
  /** Numbers of voters that were committed while a leader resized the cluster, and how often a member was removed and added at once. */
  readonly resized = { sizes: [] as number[], readded: 0 };
  #reads = 0;
  #commands = 0;

  /** The founders are voters from the start; the others have empty folders, and may be let in. */
  constructor(founders: readonly NodeId[], joiners: readonly NodeId[], budget: Budget = 'bearable') {
    this.#budget = budget;
    const birth = membersEntry(
      1,
      1,
      founders.map((id) => voter(id)),
    );
    this.cluster = new Cluster([...founders, ...joiners], (id) =>
      founders.includes(id)
        ? { log: [birth], snapshot: null, options: LIMITS }
        : { snapshot: null, options: LIMITS },
    );
    this.cluster.disksAnswer = false;
    this.cluster.checkSteps();
    this.promises = new Promises(this.cluster);
  }

  play(choices: readonly number[]): void {
    for (const choice of choices) this.#carryOut(choice);
  }

  /** Everything works again: every member counts, a new command commits everywhere, and a read is served. */
  heal(): void {
    const { cluster, promises } = this;
    for (const id of cluster.ids) if (!cluster.isUp(id)) cluster.restart(id);
    cluster.disksAnswer = true;
    for (const id of cluster.ids) cluster.save(id);
    const settled = this.#pass(
      400,
      (leader) =>
        this.#readmit(leader) &&
        cluster.core(leader).transferTarget === null &&
        this.#members(leader).every(({ id }) => cluster.core(id).standing === 'voting'),
    );
    if (settled === undefined) throw new Error(`not all came back: ${this.#describe()}`);
    const { served } = promises;
    let asked: Term | null = null;
    const equal = this.#pass(100, (leader) => {
      const { log, term } = cluster.core(leader);
      // Another leader may follow, because a node that was alone is in a later term. Then the command and the read may be lost, and are sent again.
      if (asked !== term) {
        asked = term;
        cluster.propose(leader);
        this.#read(leader);
        return false;
      }
      const isEqual = this.#members(leader).every(({ id }) => cluster.core(id).commitIndex === log.lastIndex);
      const isMember = ({ id }: { readonly id: NodeId }): boolean =>
        this.#members(leader).some((one) => one.id === id);
      const isAnyLeaving = cluster.core(leader).peers.some((peer) => peer.leaving && isMember(peer));
      return isEqual && !isAnyLeaving && promises.served > served;
    });
    if (equal === undefined) throw new Error(`not all are equal: ${this.#describe()}`);
  }

  /** Time passes until a leader says that it is well; undefined if that does not come. */
  #pass(ticks: number, isWell: (leader: NodeId) => boolean): NodeId | undefined {
    for (let n = 0; n < ticks; n += 1) {
      this.cluster.pass(1);
      this.promises.check();
      const { leaders } = this.cluster;
      const leader = leaders.toSorted((a, b) => this.cluster.core(b).term - this.cluster.core(a).term)[0];
      if (leader !== undefined && isWell(leader)) return leader;
    }
    return undefined;
  }

  #carryOut(choice: number): void {
    this.#choose(choice % CHOICES, Math.floor(choice / CHOICES));
    this.promises.check();
  }

  #choose(what: number, which: number): void {
    const { cluster } = this;
    const { ids } = cluster;
    const node = ids[which % ids.length];
    if (node === undefined) return;
    const more = Math.floor(which / ids.length);
    if (what < 34) this.#post(which, what);
    else if (what < 46) cluster.save(node, what === 34 ? 1 : undefined);
    else if (what < 52) cluster.tick(node, 2);
    else if (what < 54) cluster.tick(node, 12);
    else if (what < 58) cluster.propose(node, (this.#commands += 1) % 256);
    else if (what < 60) this.#read(node);
    else if (what === 60) cluster.step(node, { kind: 'transfer', to: null });
    else if (what === 61) cluster.crash(node);
    else if (what < PLAIN_CHOICES) this.#restart(node);
    else if (what < 69) this.#compact(node, more % 4);
    else if (what < 72) this.#administer(node, more);
    else if (what < 75) this.#readmit(node);
    else if (what === 75) this.#forget(node, () => cluster.empty(node));
    else if (what < 78) this.#forget(node, () => cluster.cut(node, more % 6));
    else if (what < 80) this.#suspectLeader(node);
    else if (what < 82) cluster.step(node, { kind: 'arriving', from: ids[more % ids.length] ?? node });
    else if (this.#budget === 'none') this.#resize(what === 82 ? 'shrink' : 'grow', which);
  }

  /**
   * The leader changes the voters several times in a row, with only a round trip or less between the changes. Some of those that it
   * removes have just died, with a read waiting for them; some it adds again at once.
   */
  #resize(way: 'shrink' | 'grow', which: number): void {
    const { cluster, promises } = this;
    const leader = cluster.leaders[0];
    if (leader === undefined) return;
    const change = (members: readonly Member[]): boolean =>
      cluster.changeMembers(leader, members).some(({ kind }) => kind === 'persist');
    const roundTrip = (): void => {
      for (const _ of [1, 2, 3]) {
        for (const id of cluster.ids) cluster.save(id);
        promises.check();
        for (const letter of cluster.letters.splice(0)) {
          cluster.deliver(letter);
          promises.check();
        }
      }
      const core = cluster.core(leader);
      if (core.membershipCommitted) this.resized.sizes.push(votersOf(core.membership).length);
    };
    roundTrip();
    for (const [place, id] of cluster.ids.entries()) {
      const members = this.#members(leader);
      const others = members.filter((one) => one.id !== id);
      const mood = (which >> place) % 8;
      if (id === leader || !cluster.isUp(leader)) continue;
      if (way === 'grow') change([...others, voter(id)]);
      else {
        if (mood < 2) cluster.crash(id);
        this.#read(leader);
        const isRemoved = others.length < members.length && change(others);
        if (isRemoved && mood === 7) {
          cluster.carries = ({ to }) => to !== id;
          roundTrip();
          cluster.heal();
          if (change(members)) this.resized.readded += 1;
        }
      }
      roundTrip();
    }
  }

  /** A letter, any of them, arrives; now and then it is lost, or arrives and comes again later. */
  #post(which: number, what: number): void {
    const { letters } = this.cluster;
    for (let count = what < 24 ? 3 : 1; count > 0 && letters.length > 0; count -= 1) {
      const [letter] = letters.splice(what < 24 ? 0 : which % letters.length, 1);
      if (letter === undefined) return;
      if (what === 33) this.cluster.lose(letter);
      else {
        if (what === 32) letters.push(letter);
        this.cluster.deliver(letter);
      }
    }
  }

  #read(node: NodeId): void {
    if (!this.cluster.isUp(node)) return;
    this.#reads += 1;
    this.promises.readBegan(this.#reads);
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
    const members = this.promises.committed.slice(0, commitIndex).findLast(({ kind }) => kind === 'members');
    if (this.cluster.isUp(node) && members !== undefined)
      this.cluster.compact(node, members.payload, trailing);
  }

  /** What an operator or the driver may wish for, at a leader: one comes, one goes, one is promoted. */
  #administer(node: NodeId, more: number): void {
    const core = this.cluster.core(node);
    if (!this.cluster.isUp(node) || core.role !== 'leader') return;
    const members = this.#members(node);
    const id = this.cluster.ids[more % this.cluster.ids.length];
    if (id === undefined) return;
    const member = members.find((one) => one.id === id);
    const others = members.filter((one) => one.id !== id);
    const hasAll = core.peers.some((peer) => peer.id === id && peer.matchIndex >= core.commitIndex);
    if (member === undefined)
      this.cluster.changeMembers(node, [...members, learner(id, this.cluster.folderId(id))]);
    else if (member.role === 'learner' && hasAll)
      this.cluster.changeMembers(node, [...others, { ...member, role: 'voter' }]);
    else if (member.role === 'voter' && this.#mayGo(id)) this.cluster.changeMembers(node, others);
  }

  /**
   * Members that came back with another folder are new servers: the leader has each learn in place of the one that is gone, and vote again when it has
   * everything. True if there is nothing to be done.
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
    const now =
      returned === undefined ? voter(one.id, one.folderId) : learner(one.id, cluster.folderId(one.id));
    cluster.changeMembers(
      node,
      members.map((member) => (member === one ? now : member)),
    );
    return false;
  }

  /** An operator removes nobody while that leaves too few that could agree to it. */
  #mayGo(id: NodeId): boolean {
    const unsound = this.#unsound().filter((one) => one !== id);
    return this.#budget === 'none' || (this.#smallest() > 3 && unsound.length <= (this.#smallest() - 2) / 2);
  }

  /** Its disk loses something, and it is another server from then on. */
  #forget(node: NodeId, lose: () => void): void {
    if (this.#budget === 'none') return;
    if (this.#budget === 'bearable' && !this.#mayForget([...this.#unsound(), node])) return;
    this.promises.disksRemember = false;
    this.cluster.crash(node);
    lose();
  }

  #suspectLeader(node: NodeId): void {
    const { leader } = this.cluster.core(node);
    if (leader !== null) this.cluster.step(node, { kind: 'leader-suspected', leader });
  }

  /** As many disks may forget at a time as may fail: fewer than half of the smallest membership that anybody knows. */
  #mayForget(forgetful: readonly NodeId[]): boolean {
    return new Set(forgetful).size <= (this.#smallest() - 1) / 2;
  }

  /** Of the smallest membership that may count. */
  #smallest(): number {
    return Math.min(...this.#electorates().map((membership) => votersOf(membership).length));
  }

  /** Each membership that may count: those that somebody goes by, which may be rolled back again, so the one that was committed last, too. */
  #electorates(): readonly Membership[] {
    const inForce = this.cluster.ids.map((id) => this.cluster.core(id).membership);
    const committed = this.promises.committed.findLast(({ kind }) => kind === 'members');
    const all = committed === undefined ? inForce : [...inForce, readMembership(committed.payload)];
    return all.filter(({ members }) => members.length > 0);
  }

  /** Voters of any membership that may count which are gone, though their names are not. */
  #unsound(): readonly NodeId[] {
    const voters = this.#electorates().flatMap(({ members }) =>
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
