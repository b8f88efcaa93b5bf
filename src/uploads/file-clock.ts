/*
 * The time of uploaded files. Within a process, ages and deadlines use the monotonic clock, so a jump of the
 * date changes none of them. Dates only carry an age across a restart, and are read once the date is settled.
 * Until then, an age counts from the start of the process, so a wrong clock at boot deletes nothing.
 */

import { MINUTE_MS } from '../base/units.ts';

export interface FileClock {
  monotonicMs(): number;
  /** The date on which the nodes agree, in milliseconds since 1970. Upload tickets expire by it. */
  dateMs(): number;
  /** `dateMs`, or null while that date may be wrong. */
  settledMs(): number | null;
  /** The date to store. It is later than `dateMs` if that is evidently behind, which would age a file. */
  dateToStoreMs(): number;
}

/** Whether a stored date lies ahead by more than synchronized clocks differ. It then gives no age. */
export const isInFuture = (storedMs: number, dateMs: number): boolean => storedMs > dateMs + MINUTE_MS;
