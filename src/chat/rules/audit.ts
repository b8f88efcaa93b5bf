import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import type { AuditEntry } from '../state/people.ts';

/**
 * The change that records an operator's action in the audit log, with the next number and the current time.
 */
export const auditChange = (state: ChatState, entry: Omit<AuditEntry, 'number' | 'atMs'>): Change => ({
  kind: 'appendAudit',
  entry: { number: state.people.auditEntryCount + 1, atMs: wallTimeNow(state), ...entry },
});
