/*
 * Decodes the audit entries for backups, limits and the certificate. The state machine defines no such
 * entries, and its released behavior cannot change. So each is stored as an invitation with no uses, and the
 * operator's name gets a suffix such as `, limits`, which no real name can contain. Earlier releases show the
 * entry as an invitation. The rules recognize `, backup` too (`auditClassOf`), so it must never change.
 *
 *     stored:  by "ann, limits"   what "invite"   note "no invitation: CHANGES"
 *     shown:   by "ann"           what "limits"   note "CHANGES"
 */

import { signedOnName } from '../state/first-invitation.ts';
import type { AuditEntry } from '../state/people.ts';

const SUFFIXED_OPERATOR = /^(.*), (backup|limits|certificate)$/s;
export const NOTE_PREFIX = 'no invitation: ';

/** The audit log's name for a node that switches a chat to the safe defaults (`node/safe-defaults.ts`). */
export const SAFE_DEFAULTS = 'safe defaults';

/** Whether nodes wrote the entry only to agree on who switches. It records no change, and is not shown. */
export const isBookkeeping = ({ by, what }: AuditEntry): boolean =>
  by === SAFE_DEFAULTS && what === 'settings';

/** Follows the operator's name in a change of settings that records emailed password links. */
export const LINKS_SUFFIX = ', password links';

export type EncodedAction = 'backup' | 'limits' | 'certificate';
type ShownAction =
  | AuditEntry['what']
  | EncodedAction
  | 'sign-up'
  | 'password-link'
  | 'invite-guest'
  | 'user-group-add'
  | 'user-group-remove';

/** Converts an audit entry for display. In an entry, `by` is the operator and `what` is the action. */
export function shownAuditEntry(
  entry: AuditEntry,
): Omit<AuditEntry, 'what'> & { readonly what: ShownAction } {
  if (entry.isSignUp === true) return { ...entry, what: 'sign-up' };
  if (entry.guestRoom !== undefined) return { ...entry, what: 'invite-guest' };
  if (entry.isUserGroup === true)
    return { ...entry, what: entry.what === 'add' ? 'user-group-add' : 'user-group-remove' };

  const newUser = signedOnName(entry);
  if (newUser !== null) return { ...entry, by: newUser, what: 'sign-up' };

  if (entry.what === 'settings' && entry.by.endsWith(LINKS_SUFFIX)) {
    // The note is like `to ann, ben= emailedLinks=…`.
    const subject = entry.note.slice('to '.length, entry.note.indexOf('='));
    return {
      ...entry,
      by: entry.by.slice(0, -LINKS_SUFFIX.length),
      what: 'password-link',
      subject,
      note: '',
    };
  }

  const [, by, action] = SUFFIXED_OPERATOR.exec(entry.by) ?? [];
  if (entry.what !== 'invite' || by === undefined) return entry;

  const note = action === 'backup' ? '' : entry.note.slice(NOTE_PREFIX.length);
  return { ...entry, by, what: action as EncodedAction, subject: 'the whole chat', note };
}
