import type { AdminSource } from './admin-source.ts';
import type { AuditNote } from './audit-notes.ts';
import { PeopleRequests } from './people-requests.ts';

/**
 * Records an action in the audit log. Ignores failures, because a backup is needed most when the cluster
 * cannot write. The node logs the action in any case.
 */
export async function writeAuditEntry(
  { people, ...source }: AdminSource,
  { operator, command }: AuditNote,
): Promise<void> {
  // Before version 3 of the chat rules, the cluster has no views of people, and no audit log.
  if (people.views() === null) return;

  await new PeopleRequests(people, source).submit(operator, command);
}
