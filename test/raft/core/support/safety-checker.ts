import type { Effect } from '../../../../src/raft/core/effect.ts';
import type { Entry } from '../../../../src/raft/core/entry.ts';
import { logIndex, type LogIndex, type NodeId, type Term } from '../../../../src/raft/core/ids.ts';
import { votersOf } from '../../../../src/raft/core/membership.ts';
import { majorityOf } from '../../../../src/raft/core/quorum.ts';
import type { Raft } from '../../../../src/raft/core/raft.ts';
import type { Cluster } from './cluster.ts';

/**
 * The five properties that Raft guarantees at all times (Figure 3):
 * - Election Safety: a term has at most one leader.
 * - Leader Append-Only: a leader only adds to its log.
 * - Log Matching: two logs with the same term at an index agree up to that index.
 * - Leader Completeness: the leaders of all later terms have a committed entry.
 * - State Machine Safety: no two nodes commit different entries at one index.
 */
export const SAFETY_PROPERTIES = [
  'Election Safety',
  'Leader Append-Only',
  'Log Matching',
  'Leader Completeness',
  'State Machine Safety',
] as const;

function violated(property: (typeof SAFETY_PROPERTIES)[number], evidence: string): never {
  throw new Error(`${property} is violated: ${evidence}`);
}

/** Watches a cluster, and throws when one of the `SAFETY_PROPERTIES` is violated or a read is stale. */
export class SafetyChecker {
  readonly #cluster: Cluster;
  readonly #leaders = new Map<Term, NodeId>();
  /** The latest term that each node has led. */
  readonly #lastLedTerm = new Map<NodeId, Term>();
  /** The log of each term's leader, as of the last check. */
  readonly #leaderLogs = new Map<Term, readonly Entry[]>();
  readonly #committed: Entry[] = [];
  /** For each entry of `#committed`, the term of the leader that committed it. */
  readonly #committedInTerm: number[] = [];
  readonly #reads = new Map<number, LogIndex>();
  #effectsRead = 0;
  readsServed = 0;
  snapshotsInstalled = 0;
  membershipsCommitted = 0;
  /**
   * False once a disk has lost acknowledged writes. Committed entries are then no longer required to be on a
   * majority of disks.
   */
  disksIntact = true;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  get leaderCount(): number {
    return this.#leaders.size;
  }

  get committedCount(): number {
    return this.#committed.length;
  }

  /** The entries that any node has committed so far, in log order. */
  get committed(): readonly Entry[] {
    return this.#committed;
  }

  /** Records the start of a read. Its read index must cover every entry that is committed now. */
  readBegan(id: number): void {
    this.#reads.set(id, logIndex(this.#committed.length));
  }

  /** Call this after every step. */
  check(): void {
    const { effects } = this.#cluster;
    for (; this.#effectsRead < effects.length; this.#effectsRead += 1) {
      const emitted = effects[this.#effectsRead];
      if (emitted !== undefined) this.#checkEffect(emitted.node, emitted.effect);
    }

    for (const leader of this.#cluster.leaders) this.#checkLeaderAppendOnly(leader);
    this.#checkLogMatching();
  }

  #checkEffect(node: NodeId, effect: Effect): void {
    if (effect.kind === 'role-changed' && effect.role === 'leader') this.#checkElection(node, effect.term);
    if (effect.kind === 'commit') this.#checkCommit(node, effect.index);
    if (effect.kind === 'install-snapshot') {
      this.snapshotsInstalled += 1;
      this.#checkAgainstCommitted(node, effect.meta.index, effect.meta.term);
    }
    if (effect.kind === 'membership-changed' && effect.committed) this.membershipsCommitted += 1;
    if (effect.kind === 'read-ready') {
      const floor = this.#reads.get(effect.id) ?? 0;
      if (effect.index < floor) throw new Error(`stale read ${effect.id}: ${effect.index} < ${floor}`);
      this.readsServed += 1;
    }
  }

  /**
   * Checks Election Safety and Leader Completeness. A commit that follows a later term's election is left to
   * the trace checker (`Cluster.checkSteps`).
   */
  #checkElection(node: NodeId, term: Term): void {
    const other = this.#leaders.get(term);
    if (other !== undefined) violated('Election Safety', `${other} and ${node} both led term ${term}`);
    this.#leaders.set(term, node);
    this.#lastLedTerm.set(node, term);

    for (const entry of this.#committed) this.#checkLeaderHas(node, term, entry);
  }

  /**
   * A leader needs the entries that were committed in earlier terms. A late vote can still elect a leader for
   * term 4 after the leader of term 5 has committed. That leader may lack the entry, and can commit nothing.
   */
  #checkLeaderHas(leader: NodeId, term: Term, entry: Entry): void {
    const { log } = this.#cluster.core(leader);
    const committedInTerm = this.#committedInTerm[entry.index - 1] ?? 0;
    if (committedInTerm >= term || entry.index <= log.baseIndex) return;

    if (log.termAt(entry.index) !== entry.term)
      violated('Leader Completeness', `leader ${leader} of term ${term} lacks committed ${entry.index}`);
  }

  /** Checks State Machine Safety, and that each newly committed entry is on the disks of a majority. */
  #checkCommit(node: NodeId, upTo: LogIndex): void {
    const core = this.#cluster.core(node);
    const { log } = core;
    this.#checkAgainstCommitted(node, log.baseIndex, log.baseTerm);
    for (let index = log.firstIndex; index <= upTo && index <= log.lastIndex; index = logIndex(index + 1)) {
      const entry = log.entryAt(index);
      const before = this.#committed[index - 1];
      if (before === undefined) {
        if (this.disksIntact) this.#checkHolders(core, entry);
        this.#committed.push(entry);
        this.#committedInTerm.push(this.#lastLedTerm.get(node) ?? 0);
      } else if (before !== entry)
        violated('State Machine Safety', `${node} committed another entry at ${index}`);
    }
  }

  #checkHolders(core: Raft, entry: Entry): void {
    const voters = votersOf(core.membership);
    const holders = voters.filter((id) => this.#cluster.holds(id, entry));
    if (holders.length < majorityOf(voters.length)) {
      throw new Error(`${core.id} committed ${entry.index}, which only ${holders.join(', ')} have on disk`);
    }
  }

  /** Checks that a snapshot ends at a committed entry. */
  #checkAgainstCommitted(node: NodeId, index: LogIndex, term: Term): void {
    if (index === 0) return;
    const entry = this.#committed[index - 1];
    if (entry?.term !== term)
      violated(
        'State Machine Safety',
        `${node} dropped its log up to ${index} of term ${term}; committed there: ${entry?.term}`,
      );
  }

  /** Checks Leader Append-Only: during its term, a leader never overwrites or deletes an entry of its log. */
  #checkLeaderAppendOnly(leader: NodeId): void {
    const { term, log } = this.#cluster.core(leader);

    for (const entry of this.#leaderLogs.get(term) ?? []) {
      const isInSnapshot = entry.index <= log.baseIndex;
      if (isInSnapshot) continue;

      if (entry.index > log.lastIndex)
        violated('Leader Append-Only', `leader ${leader} deleted entry ${entry.index}`);
      if (log.entryAt(entry.index) !== entry)
        violated('Leader Append-Only', `leader ${leader} overwrote entry ${entry.index}`);
    }

    const length = log.lastIndex - log.baseIndex;
    const entries = Array.from({ length }, (_, at) => log.entryAt(logIndex(log.firstIndex + at)));
    this.#leaderLogs.set(term, entries);
  }

  /** Checks Log Matching: two logs with the same term at an index are identical up to that index. */
  #checkLogMatching(): void {
    const logs = this.#cluster.ids.map((id) => this.#cluster.core(id).log);
    for (const [at, a] of logs.entries()) {
      for (const b of logs.slice(at + 1)) {
        let same = false;
        const from = Math.max(a.baseIndex, b.baseIndex);
        for (let index = Math.min(a.lastIndex, b.lastIndex); index > from; index -= 1) {
          const [left, right] = [a.entryAt(logIndex(index)), b.entryAt(logIndex(index))];
          if (same && left !== right)
            violated('Log Matching', `logs differ at ${index}, below an entry that they share`);
          same ||= left.term === right.term;
        }
      }
    }
  }
}
