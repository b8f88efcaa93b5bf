/*
 * Records which stored data a replica was processing when an error was thrown. The error is neither wrapped
 * nor changed, because the library hands a state machine's errors to the application as they are.
 */

import type { LogIndex } from '../core/ids.ts';

/** The entry that was being applied, or the snapshot that was being loaded, which ends at `index`. */
export interface FailureSite {
  readonly kind: 'entry' | 'snapshot';
  readonly index: LogIndex;
}

const sites = new WeakMap<Error, FailureSite>();

/** Records the site, and returns the error for the caller to throw again. */
export function withFailureSite(error: unknown, site: FailureSite): unknown {
  if (error instanceof Error) sites.set(error, site);
  return error;
}

/** Returns null for an error that came neither from applying an entry nor from loading a snapshot. */
export function failureSiteOf(error: unknown): FailureSite | null {
  return error instanceof Error ? (sites.get(error) ?? null) : null;
}
