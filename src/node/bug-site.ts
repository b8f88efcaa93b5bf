/* Recognizes bugs that stored data triggers. They affect every process that reads the same data. */

import { failureSiteOf, type FailureSite } from '../raft/driver/failure-site.ts';

/** These errors mean a failing disk or a release that is too old. No data needs to be given up for them. */
const OTHER_CAUSES: ReadonlySet<unknown> = new Set([
  'HISTORY_UNREADABLE',
  'VERSION_NOT_READABLE',
  'CHAT_UNKNOWN_RULES',
]);

/** Returns the entry or snapshot that triggered a bug, or null if the error has another cause. */
export function bugSiteOf(error: unknown): FailureSite | null {
  return OTHER_CAUSES.has(Object(error).code) ? null : failureSiteOf(error);
}
