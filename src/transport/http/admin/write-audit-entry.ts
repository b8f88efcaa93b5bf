import type { AdminSource } from './admin-source.ts';
import type { AuditNote } from './audit-notes.ts';
import { PeopleRequests } from './people-requests.ts';

/**
 * Records an action in the audit log. A failure does not stop the action, because a backup is needed most
 * when the cluster cannot write.
 * @returns the warning for the operator, which is also logged, or null if no entry was lost.
 */
export async function writeAuditEntry(source: AdminSource, note: AuditNote): Promise<string | null> {
  const result = await new PeopleRequests(source.people, source).submit(note.operator, note.command);
  if (!('code' in result)) return null;

  const lacks = result.code === 'unknown' ? 'may have' : 'has';
  const warning = `the audit log ${lacks} no entry for this ${note.subject}. The attempt to add one ended with "${result.message}"`;
  source.logWarning(note.operator, warning);
  return warning;
}

/** Like `writeAuditEntry`, for an action that failed midway. Its entry would claim too much. */
export function omitAuditEntry(source: AdminSource, note: AuditNote): string {
  const warning = `the audit log has no entry for this ${note.subject}, although some of it may have taken effect.`;
  source.logWarning(note.operator, warning);
  return warning;
}
