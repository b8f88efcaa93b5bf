import type { Entry } from './entry.ts';
import type { LogOutline } from './copy.ts';
import { EntryChunks } from './entry-chunks.ts';
import { invariantViolated } from './errors.ts';
import { logIndex, NO_INDEX, NO_TERM, term, type LogIndex, type Term } from './ids.ts';
import type { LogView } from './log-view.ts';
import type { LogPosition } from './snapshot-meta.ts';

/** The base of a log that was never compacted. */
export const ORIGIN: LogPosition = { index: NO_INDEX, term: NO_TERM };

/**
 * The in-memory log (§5.3). Indexes have no gaps, and terms never decrease. It starts after its base, which
 * is index 0 in term 0, or the last entry that was dropped because a snapshot covers it (§7). The base's
 * index and term are kept.
 */
export class Log implements LogView {
  #base: LogPosition;
  #baseTimeMs: number;
  #entries: EntryChunks;
  readonly #recordOrReplay: (value: number) => number;

  /**
   * @param baseTimeMs the cluster time (the leader's timestamp) of the entry at the base.
   * @param recordOrReplay is a hook for recording a run and replaying it. The log passes it every result that
   * depends on entry sizes, and uses what it returns. Normally that is the same number. A replay has no entry
   * contents, so there the hook returns the recorded number.
   */
  constructor(
    entries: readonly Entry[],
    base: LogPosition = ORIGIN,
    baseTimeMs = 0,
    recordOrReplay = (value: number): number => value,
  ) {
    this.#recordOrReplay = recordOrReplay;
    this.#base = base;
    this.#baseTimeMs = baseTimeMs;
    this.#entries = new EntryChunks(base.index);
    this.append(entries);
  }

  /** Summarizes the log as its base and the last index of each term. It walks back one term at a time. */
  outline(): LogOutline {
    const terms: [Term, LogIndex][] = [];
    let upTo = this.lastIndex;
    while (upTo > this.#base.index) {
      const { term } = this.entryAt(upTo);
      terms.unshift([term, upTo]);
      upTo = logIndex(this.firstIndexFromTerm(term) - 1);
    }
    return { base: this.#base, terms };
  }

  get base(): LogPosition {
    return this.#base;
  }

  get baseIndex(): LogIndex {
    return this.#base.index;
  }

  get baseTerm(): Term {
    return this.#base.term;
  }

  get firstIndex(): LogIndex {
    return logIndex(this.#base.index + 1);
  }

  get lastIndex(): LogIndex {
    return this.#lastEntry?.index ?? this.#base.index;
  }

  get lastTerm(): Term {
    return this.#lastEntry?.term ?? this.#base.term;
  }

  get lastClusterTimeMs(): number {
    return this.#lastEntry?.clusterTimeMs ?? this.#baseTimeMs;
  }

  termAt(index: LogIndex): Term | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries.at(index)?.term;
  }

  entryAt(index: LogIndex): Entry {
    return this.#entries.at(index) ?? invariantViolated(`no entry at ${index}: ${this.#describeRange()}`);
  }

  /** Returns the entries `from` to `to` inclusive: as many as fit into `maxBytes`, but at least one. */
  slice(from: LogIndex, to: LogIndex, maxBytes: number): readonly Entry[] {
    if (from > to) return [];
    if (from <= this.#base.index || to > this.lastIndex)
      invariantViolated(`no entries ${from} to ${to}: ${this.#describeRange()}`);

    // Binary search for the last entry that fits into `maxBytes`.
    let last: number = from;
    let high: number = to;
    while (last < high) {
      const middle = Math.ceil((last + high) / 2);
      if (this.#entries.bytesBetween(from - 1, middle) <= maxBytes) last = middle;
      else high = middle - 1;
    }
    last = this.#recordOrReplay(last);

    const slice: Entry[] = [];
    for (let next: number = from; next <= last; next += 1) slice.push(this.entryAt(logIndex(next)));
    return slice;
  }

  /** Returns the total size of the entries in (after, upTo], whether or not they are in memory. */
  bytesBetween(after: LogIndex, upTo: LogIndex): number {
    return this.#recordOrReplay(this.#entries.bytesBetween(after, upTo));
  }

  /** Bytes of the entries that are in memory. */
  get bytesInMemory(): number {
    return this.bytesBetween(logIndex(this.#entries.released), this.lastIndex);
  }

  /**
   * Frees ("releases") the memory of the command entries up to and including `upTo`, but keeps at least the
   * last `keepBytes` of that range. A released entry stays in the log with its index, term and size, and its
   * content is only on disk.
   * @returns the oldest command entry that is still in memory.
   */
  release(upTo: LogIndex, keepBytes: number): Entry | null {
    // Binary search for the highest index that leaves `keepBytes` after it.
    let low = this.#entries.released;
    let high: number = upTo;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.#entries.bytesBetween(middle, upTo) >= keepBytes) low = middle;
      else high = middle - 1;
    }

    this.#entries.release(low);
    return this.#entries.oldestCommandEntry();
  }

  append(entries: readonly Entry[]): void {
    let index = this.lastIndex;
    let term = this.lastTerm;
    for (const entry of entries) {
      if (entry.index !== index + 1) invariantViolated(`entry ${entry.index} cannot follow ${index}`);
      if (entry.term < term) invariantViolated(`entry ${entry.index}: term ${entry.term} after ${term}`);
      this.#entries.push(entry);
      index = entry.index;
      term = entry.term;
    }
  }

  /** Drops every entry from `from` on. What is committed is never dropped (§5.4). */
  truncateFrom(from: LogIndex, commitIndex: LogIndex): void {
    if (from <= commitIndex)
      invariantViolated(`entry ${from} is to be dropped, but ${commitIndex} is committed`);
    this.#entries.dropAbove(from - 1);
  }

  /** Drops every entry up to and including `index`, which a snapshot covers (§7). */
  dropUpTo(index: LogIndex): void {
    if (index <= this.#base.index) return;
    const { term, clusterTimeMs } = this.entryAt(index);
    this.#entries.dropUpTo(index);
    this.#base = { index, term };
    this.#baseTimeMs = clusterTimeMs;
  }

  /** Drops all entries. The log continues after `base`, which a snapshot covers (Figure 13, step 7). */
  reset(base: LogPosition, baseTimeMs: number): void {
    this.#base = base;
    this.#baseTimeMs = baseTimeMs;
    this.#entries = new EntryChunks(base.index);
  }

  /**
   * Returns the index of the first given entry that this log lacks or has with a different term, or null if
   * it has them all. Entries covered by a snapshot count as matching, because they are committed.
   */
  findConflict(entries: readonly Entry[]): LogIndex | null {
    const differs = ({ index, term }: Entry): boolean =>
      index > this.#base.index && this.#entries.at(index)?.term !== term;
    return entries.find(differs)?.index ?? null;
  }

  /** Whether a log with this last term and index is at least as up-to-date as this one (§5.4.1). */
  isOutdatedOrEqualTo(lastTerm: Term, lastIndex: LogIndex): boolean {
    return lastTerm === this.lastTerm ? lastIndex >= this.lastIndex : lastTerm > this.lastTerm;
  }

  /**
   * The first index above the base whose term is not below this one; last index + 1 if there is none. Terms
   * never decrease along the log, so a binary search finds it.
   */
  firstIndexFromTerm(term: Term): LogIndex {
    let low: number = this.#base.index + 1;
    let high = this.lastIndex + 1;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.entryAt(logIndex(middle)).term >= term) high = middle;
      else low = middle + 1;
    }
    return logIndex(low);
  }

  /** Returns the last index, including the base, whose term is exactly `wanted`, or null. */
  lastIndexOfTerm(wanted: Term): LogIndex | null {
    // The only candidate is the index just before the later terms begin.
    const index = logIndex(this.firstIndexFromTerm(term(wanted + 1)) - 1);
    return index !== NO_INDEX && this.termAt(index) === wanted ? index : null;
  }

  get #lastEntry(): Entry | undefined {
    return this.#entries.at(this.#entries.last);
  }

  #describeRange(): string {
    return `the log goes from ${this.#base.index + 1} to ${this.lastIndex}`;
  }
}
