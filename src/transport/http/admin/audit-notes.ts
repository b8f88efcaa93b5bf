/* Builds the audit entries that the rules do not define. `chat/views/audit-entries.ts` has their format. */

import { randomBytes } from 'node:crypto';
import type { OperatorCommand } from '../../../chat/operator/index.ts';
import { LINKS_SUFFIX, NOTE_PREFIX, type EncodedAction } from '../../../chat/views/audit-entries.ts';
import { invitationKeyOf } from '../../pipe/secret-hashes.ts';

/** The operator command that writes an audit entry, and the suffixed operator name to submit it under. */
export interface AuditNote {
  readonly operator: string;
  readonly command: OperatorCommand;
  /** Names the action in the warning that its entry was lost. */
  readonly subject: string;
}

const encodeAsInvitation = (operator: string, action: EncodedAction, text: string): AuditNote => ({
  operator: `${operator}, ${action}`,
  subject: action === 'limits' ? `change of limits (${text})` : action,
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

/** The entry for a choice of the certificate's source. @param choice such as `given`. */
export const certificateAuditEntry = (operator: string, choice: string): AuditNote =>
  encodeAsInvitation(operator, 'certificate', choice);

/** More names than this may not fit an entry's note. */
const MAX_NAMED = 10;

/** The command that stores the record of emailed password links. Its entry names their recipients. */
export function emailedLinksAuditEntry(
  operator: string,
  names: readonly string[],
  record: { readonly name: string; readonly value: string },
): Omit<AuditNote, 'subject'> {
  // Deleting a setting that cannot exist, because its name has a space, only adds that name to the note.
  const recipients = names.length > MAX_NAMED ? `${names.length} people` : names.join(', ');
  const values = [{ name: `to ${recipients}`, value: null }, record];
  return { operator: operator + LINKS_SUFFIX, command: { kind: 'settings', values } };
}
