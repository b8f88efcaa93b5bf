/* Finds the expired records of a table. Every command asks for them, so the earliest expiry is cached. */

import { MINUTE_MS } from '../../../base/units.ts';
import type { StoredTable } from './stored-tables.ts';

/** The most records that one command removes. */
const MAX_DROPS = 64;

/** An index of a table's records by the minute of cluster time in which they expire. */
export class ExpiryIndex<K extends string | number, V> {
  readonly #byMinute;
  /** The earliest minute in the index, as of this version of the index. */
  #earliest = { version: 0, minute: 0 };

  constructor(table: StoredTable<K, V>, untilMsOf: (record: V) => number) {
    this.#byMinute = table.indexedBy((it) => Math.ceil(untilMsOf(it) / MINUTE_MS));
  }

  hasExpired(atMs: number): boolean {
    return this.#byMinute.size > 0 && this.#earliestMinute() * MINUTE_MS <= atMs;
  }

  /** As many expired records as one command may remove, from the earliest minute. */
  expired(atMs: number): readonly V[] {
    return this.hasExpired(atMs) ? this.#byMinute.of(this.#earliestMinute()).slice(0, MAX_DROPS) : [];
  }

  #earliestMinute(): number {
    // The earliest minute can change in two ways. The index gains a minute, which raises its version, or the
    // earliest minute loses its last record.
    const { version } = this.#byMinute;
    const isStale = this.#earliest.version !== version || this.#byMinute.count(this.#earliest.minute) === 0;
    if (isStale)
      this.#earliest = { version, minute: this.#byMinute.fields().reduce((a, b) => Math.min(a, b)) };
    return this.#earliest.minute;
  }
}
