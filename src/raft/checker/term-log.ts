/** Consecutive entries of one term, with the index of the last one. */
type Run = readonly [term: number, upTo: number];

/**
 * The trace checker's model of a Raft log, which holds only the terms of the entries from `base` on. It is
 * immutable, and run-length encoded, so its size grows only with the number of terms.
 *
 * For example, entries 1 to 5 with the terms 1, 1, 3, 3, 3 have the runs [0, 0], [1, 2] and [3, 5]. The first
 * of these stands for the base, which is index 0 in term 0.
 */
export class TermLog {
  /** Terms before this index are not known. */
  readonly base: number;
  /** The runs in log order. The first run includes `base`. */
  readonly runs: readonly Run[];

  private constructor(base: number, runs: readonly Run[]) {
    this.base = base;
    this.runs = runs;
  }

  /** Returns an empty log that follows the entry with this index and term. */
  static after(index: number, term: number): TermLog {
    return new TermLog(index, [[term, index]]);
  }

  get lastIndex(): number {
    const [, upTo = 0] = this.runs.at(-1) ?? [];
    return upTo;
  }

  get lastTerm(): number {
    const [term = 0] = this.runs.at(-1) ?? [];
    return term;
  }

  termAt(index: number): number | undefined {
    if (index < this.base) return undefined;
    const [term] = this.runs.find(([, upTo]) => upTo >= index) ?? [];
    return term;
  }

  /** Returns a new log that keeps the entries up to `keep`, followed by entries of these terms. */
  truncatedAndAppended(keep: number, terms: readonly number[]): TermLog {
    // Keep the runs that end before `keep`, and cut the next one there.
    const runs = this.runs.filter(([, upTo]) => upTo < keep);
    runs.push([this.termAt(keep) ?? 0, keep]);

    // Each new entry extends the last run if it has the same term, and otherwise begins a run.
    for (const [position, term] of terms.entries()) {
      if (runs.at(-1)?.[0] === term) runs.pop();
      runs.push([term, keep + position + 1]);
    }
    return new TermLog(this.base, runs);
  }

  /** Whether both logs end at the same index, and have the same terms wherever both are known. */
  isSameAs(other: TermLog): boolean {
    const from = Math.max(this.base, other.base);
    const knownRuns = ({ runs }: TermLog): string => runs.filter(([, upTo]) => upTo >= from).join(' ');
    return this === other || knownRuns(this) === knownRuns(other);
  }

  toString(): string {
    return this.runs
      .slice(-3)
      .map(([term, upTo]) => `term ${term} up to ${upTo}`)
      .join(', ');
  }
}
