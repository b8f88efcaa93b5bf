/*
 * Builds audit entries for actions that the state machine has no command for, such as a backup. Its released
 * behavior cannot change, so each entry is written by a harmless command, such as an invitation with no uses.
 * A suffix on the operator's name (`ann, backup`) marks it for `chat/views/audit-entries.ts` to decode.
 */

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

/** The command that stores `setting`, the list of emailed password links. Its entry names the recipients. */
export function emailedLinksAuditEntry(
  operator: string,
  names: readonly string[],
  setting: { readonly name: string; readonly value: string },
): Omit<AuditNote, 'subject'> {
  // The entry lists the changed settings. So deleting `to ann, ben`, which cannot exist, adds the names.
  const recipients = names.length > MAX_NAMED ? `${names.length} people` : names.join(', ');
  const values = [{ name: `to ${recipients}`, value: null }, setting];
  return { operator: operator + LINKS_SUFFIX, command: { kind: 'settings', values } };
}
