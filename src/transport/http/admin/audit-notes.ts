/*
 * Audit log entries for backups and limit changes. The state machine defines no such entries, and its
 * released behavior cannot change. So each entry is stored as an invitation with no uses, and the operator's
 * name gets the suffix `, backup` or `, limits`, which no real name can contain. `shownAuditEntry` decodes it
 * again. Earlier releases show the entry as an invitation.
 */

import { randomBytes } from 'node:crypto';
import type { OperatorCommand } from '../../../chat/operator/index.ts';
import type { AuditEntry } from '../../../chat/state/people.ts';
import { invitationKeyOf } from '../../pipe/secret-hashes.ts';

const SUFFIXED_OPERATOR = /^(.*), (backup|limits)$/s;
const NOTE_PREFIX = 'no invitation: ';

type Action = 'backup' | 'limits';

/** The operator command that writes an audit entry, and the suffixed operator name to submit it under. */
export interface AuditNote {
  readonly operator: string;
  readonly command: OperatorCommand;
}

const encodeAsInvitation = (operator: string, action: Action, text: string): AuditNote => ({
  operator: `${operator}, ${action}`,
  command: {
    kind: 'invite',
    key: invitationKeyOf(randomBytes(16).toString('hex')),
    uses: 0,
    forMs: 0,
    note: `${NOTE_PREFIX}${text}`,
  },
});

export const backupAuditEntry = (operator: string): AuditNote =>
  encodeAsInvitation(operator, 'backup', 'the whole chat was read for a backup');

/** The entry for a change of limits. @param changes such as `historyDays=30`. */
export const limitsAuditEntry = (operator: string, changes: string): AuditNote =>
  encodeAsInvitation(operator, 'limits', changes);

/**
 * Converts an audit entry for display, decoding the entries written by this file. In an entry, `by` is the
 * operator and `what` is the action.
 */
export function shownAuditEntry(
  entry: AuditEntry,
): Omit<AuditEntry, 'what'> & { readonly what: AuditEntry['what'] | Action } {
  const [, by, action] = SUFFIXED_OPERATOR.exec(entry.by) ?? [];
  if (entry.what !== 'invite' || by === undefined) return entry;
  const note = action === 'limits' ? entry.note.slice(NOTE_PREFIX.length) : '';
  return { ...entry, by, what: action as Action, subject: 'the whole chat', note };
}
