/*
 * Decodes audit entries for display. Released rules cannot store new kinds of entries, so a newer action is
 * stored as an older kind. It is marked with a flag, or with a suffix that no real operator's name can have.
 * For example, a backup or a change of limits is stored as an invitation with no uses:
 *
 *     stored:  by "ann, limits"   what "invite"   note "no invitation: CHANGES"
 *     shown:   by "ann"           what "limits"   note "CHANGES"
 *
 * The rules recognize the suffix `, backup` too (`auditClassOf`), so it must never change.
 */

import { signedOnName } from '../state/first-invitation.ts';
import type { AuditEntry } from '../state/people.ts';

const SUFFIXED_OPERATOR = /^(.*), (backup|limits|certificate)$/s;
export const NOTE_PREFIX = 'no invitation: ';

/** The audit log's name for a node that switches a chat to the safe defaults (`node/safe-defaults.ts`). */
export const SAFE_DEFAULTS = 'safe defaults';

/** Whether the entry only settles which node applies the safe defaults. Such an entry is not shown. */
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
    // The recipients are stored as the name of a made-up setting, so the note begins with `to ann, ben=`.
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
