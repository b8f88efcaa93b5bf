/*
 * Part of the trace checker (`TraceChecker`), which verifies recorded runs of Raft. A trace has one line for
 * each event, and `reject` throws for a line that breaks a rule. A node's log is modelled as `runs`, which
 * are pairs of a term and the index of its last entry. `log.base` is the first index whose term is known.
 */

import type { NodeModel } from './node-model.ts';
import type { TermLog } from './term-log.ts';
import { reject, type TraceEntry, type TraceLine, type TraceMessage } from './trace-file.ts';

/** Tracks the history of all nodes, and checks the safety properties in Figure 3 of the Raft paper. */
export class ClusterModel {
  readonly #leaders = new Map<number, string>();
  /** For each term, the log with which its leader was elected. */
  readonly #logsAtElection = new Map<number, TermLog>();
  /**
   * For each term, a description of the entry just before its first one, such as `after entry 7 of term 2`.
   */
  readonly #termStarts = new Map<number, string>();
  /** For each term, the range of its entries that is known to be committed. */
  readonly #committedRanges = new Map<number, { from: number; upTo: number }>();
  /** For each term, the last entry that a node committed while it was in that term. */
  readonly #lastCommittedInTerm = new Map<number, TraceEntry>();
  /**
   * Every message that was sent, to check that the network never invents one. The key is the message without
   * its entries. The value lists each sequence of entry terms that was sent with it (see `splitMessage`).
   */
  readonly #sentMessages = new Map<string, string[]>();
  #commit = 0;

  /** The highest commit index of any node. */
  get commit(): number {
    return this.#commit;
  }

  /** Records a term's leader, and checks Election Safety (at most one leader per term). */
  recordLeader(line: TraceLine, term: number, leader: string): void {
    const known = this.#leaders.getOrInsert(term, leader);
    if (known !== leader) reject(line, `Election Safety: both ${known} and ${leader} lead term ${term}`);
  }

  /**
   * Records an election, and checks Leader Completeness: the new leader has every entry that was committed in
   * an earlier term. `recordCommit` makes the same check from the other side, so it does not matter whether
   * the trace has the election or the commit first.
   */
  recordElection({ log, term }: NodeModel, line: TraceLine): void {
    this.#logsAtElection.set(term, log);
    for (const [inTerm, entry] of this.#lastCommittedInTerm)
      if (inTerm < term) assertLeaderHasEntry(line, term, log, entry);
  }

  /**
   * Checks Log Matching. One leader appends all entries of a term, so it is enough that each term starts at
   * the same position in all logs. The start of a log's first run is unknown, and is skipped.
   */
  checkLogMatching({ log }: NodeModel, line: TraceLine): void {
    for (const [position, [term]] of log.runs.entries()) {
      const previousRun = log.runs[position - 1];
      if (previousRun === undefined) continue;

      const [previousTerm, previousEnd] = previousRun;
      const start = `after entry ${previousEnd} of term ${previousTerm}`;
      const known = this.#termStarts.getOrInsert(term, start);
      if (known !== start) reject(line, `Log Matching: term ${term} begins ${start}, and elsewhere ${known}`);
    }
  }

  /**
   * Records the commit of the entries after `oldCommit` up to the node's commit index. Checks State
   * Machine Safety, and that all leaders of later terms have these entries (Leader Completeness). `inTerm` is
   * the term in which they were committed, or null if unknown.
   */
  recordCommit({ log, commit }: NodeModel, line: TraceLine, oldCommit: number, inTerm: number | null): void {
    // Split the newly committed entries into one range for each term.
    let from = Math.max(oldCommit + 1, log.base);
    for (const [term, end] of log.runs) {
      const upTo = Math.min(end, commit);
      if (upTo < from) continue;
      this.#recordCommittedRange(line, term, from, upTo);
      from = upTo + 1;
    }
    this.#commit = Math.max(this.#commit, commit);

    // Only a term's highest commit matters, because a log with that entry has all earlier ones.
    if (inTerm === null) return;
    const highestSoFar = this.#lastCommittedInTerm.get(inTerm)?.index ?? 0;
    if (commit <= highestSoFar) return;

    const entry = { index: commit, term: log.termAt(commit) ?? 0 };
    this.#lastCommittedInTerm.set(inTerm, entry);
    for (const [term, leaderLog] of this.#logsAtElection)
      if (term > inTerm) assertLeaderHasEntry(line, term, leaderLog, entry);
  }

  /**
   * Records that the entries `from` to `upTo` are committed with this term, and checks State Machine Safety.
   */
  #recordCommittedRange(line: TraceLine, term: number, from: number, upTo: number): void {
    // Terms never decrease along a log, so committed ranges of earlier terms must end before this one, and
    // later ones must start after it.
    for (const [otherTerm, other] of this.#committedRanges) {
      const endsTooLate = otherTerm < term && other.upTo >= from;
      const startsTooEarly = otherTerm > term && other.from <= upTo;
      if (endsTooLate || startsTooEarly)
        reject(
          line,
          `State Machine Safety: it commits entries ${from} to ${upTo} of term ${term}, where others committed term ${otherTerm}`,
        );
    }

    const known = this.#committedRanges.get(term) ?? { from, upTo };
    this.#committedRanges.set(term, { from: Math.min(known.from, from), upTo: Math.max(known.upTo, upTo) });
  }

  recordSent(message: TraceMessage): void {
    const [key, terms] = splitMessage(message);
    const sentTerms = this.#sentMessages.get(key) ?? [];
    if (!sentTerms.includes(terms)) this.#sentMessages.set(key, [...sentTerms, terms]);
  }

  /**
   * Whether the message was sent. A prefix of the sent entries also matches, because a receiver with a full
   * disk may accept only the first ones.
   */
  wasSent(message: TraceMessage): boolean {
    const [key, terms] = splitMessage(message);
    return this.#sentMessages.get(key)?.some((sent) => sent.startsWith(terms)) === true;
  }
}

/** Rejects a leader's log that lacks this committed entry. One before `log.base` is in its snapshot. */
function assertLeaderHasEntry(
  line: TraceLine,
  leaderTerm: number,
  log: TermLog,
  { index, term }: TraceEntry,
): void {
  if (index >= log.base && log.termAt(index) !== term)
    reject(
      line,
      `Leader Completeness: the leader of term ${leaderTerm} lacks the committed entry ${index} of term ${term}`,
    );
}

/** Splits a message into a key made of its other fields, and its entries' terms as text, such as `2,2,3,`. */
const splitMessage = ({ entries = [], ...rest }: TraceMessage): readonly [string, string] => [
  JSON.stringify(rest),
  entries.map(({ term }) => `${term},`).join(''),
];
