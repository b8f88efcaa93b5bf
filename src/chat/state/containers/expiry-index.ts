/* Finds the records of a table whose time is over. Every command asks for that, so the answer is cached. */

import { MINUTE_MS } from '../../../base/units.ts';
import type { StoredTable } from './stored-tables.ts';

/** The most records that one command removes. */
const MAX_DROPS = 64;

/** An index of a table's records by the minute of cluster time in which they expire. */
export class ExpiryIndex<K extends string | number, V> {
  readonly #byMinute;
  /** Caches the earliest minute. `version` is the version of the index for which it was computed. */
  #next = { version: 0, minute: 0 };

  constructor(table: StoredTable<K, V>, untilMsOf: (record: V) => number) {
    this.#byMinute = table.indexedBy((it) => Math.ceil(untilMsOf(it) / MINUTE_MS));
  }

  hasExpired(atMs: number): boolean {
    if (this.#byMinute.size === 0) return false;

    // The earliest minute can change in two ways. The index gains a minute, which raises its version, or the
    // earliest minute loses its last record.
    const { version } = this.#byMinute;
    const isStale = this.#next.version !== version || this.#byMinute.count(this.#next.minute) === 0;
    if (isStale) {
      const minute = this.#byMinute.fields().reduce((a, b) => Math.min(a, b));
      this.#next = { version, minute };
    }

    return this.#next.minute * MINUTE_MS <= atMs;
  }

  /** As many expired records as one command may remove, from the earliest minute. */
  expired(atMs: number): readonly V[] {
    return this.hasExpired(atMs) ? this.#byMinute.of(this.#next.minute).slice(0, MAX_DROPS) : [];
  }
}
