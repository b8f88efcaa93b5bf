/*
 * The rule that invites a list of email addresses, for operators and administrators. Each address gets an
 * invitation of its own, for one account. The same list can be sent again: no open invitation gets a second
 * email.
 */

import type { AccountIndex } from '../ids.ts';
import { digest, list, text, type ValueOf } from '../schema/field.ts';
import { group } from '../schema/group.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { addressedTo, isBannedInvitee } from '../state/invited-addresses.ts';
import { MAX_INVITATIONS, mailKey, type Invitation } from '../state/people.ts';
import { MAX_INVITEES, isMailAddress } from '../text/mail-addresses.ts';
import { changeNothing, refuse, type Decision } from './command.ts';
import { clampTime } from '../state/clamp-time.ts';

/** The addresses to invite. `key` is the digest of the secret code for that address. */
export const invitees = list(group('invitee', { mail: text, key: digest }));
type Invitees = ValueOf<typeof invitees>;

/** Users may create only half of all invitations. The other half is reserved for operators. */
export const MAX_USER_INVITATIONS = MAX_INVITATIONS / 2;

interface Terms {
  /** How long the invitations are valid. */
  readonly forMs: number;
  /** A note for the list of invitations, which shows it after each address. */
  readonly note: string;
  /** The administrator who invites; 0: an operator. */
  readonly inviter: AccountIndex | 0;
}

interface InvitedTeam {
  /** The numbers of the new invitations, such as `7-31`, or `none`. */
  readonly subject: string;
  /** For the audit log, which stores none of the addresses. */
  readonly note: string;
  readonly count: number;
  readonly changes: readonly Change[];
}

/** Invites the addresses that need an invitation. If those do not all fit, it invites none. */
export function inviteAll(state: ChatState, listed: Invitees, terms: Terms): InvitedTeam | Decision<never> {
  const { people, atMs } = state;
  if (!isValidList(listed)) return changeNothing({ kind: 'unreadable' });

  // An address needs no invitation if an account has it, or if its open invitation may have been emailed. A
  // node sets `emailClaim` just before it hands that email to the mail server.
  const isOpen = ({ uses, untilMs }: Invitation): boolean => uses > 0 && untilMs >= atMs;
  const all = people.invitations.ascending();
  const emailed = new Set(all.filter((it) => isOpen(it) && it.emailClaim !== undefined).map(addressOf));
  const emailedByInvite = all.filter((it) => isOpen(it) && it.wasEmailOn === true);
  const wanted = listed.filter(
    (it) =>
      !emailed.has(addressOf(it)) &&
      addressedTo(emailedByInvite, it.mail).length === 0 &&
      !isBannedInvitee(state, it.mail) &&
      people.byMail.of(addressOf(it)).length === 0,
  );

  // A new invitation replaces an earlier one for its address, whose code is not stored and so cannot be sent.
  const replaced = new Set(wanted.map(addressOf));
  const isKept = (it: Invitation): boolean => isOpen(it) && !replaced.has(addressOf(it));
  const refusal = refuseOverLimit(all.filter(isKept), wanted.length, terms);
  if (refusal !== null) return refusal;

  const created = wanted.map(({ mail, key }, at): Invitation => {
    const number = people.invitationsEver + 1 + at;
    const note = terms.note === '' ? mail : `${mail} (${terms.note})`;
    return {
      number,
      key,
      uses: 1,
      untilMs: clampTime(state, atMs + terms.forMs),
      note,
      inviter: terms.inviter,
      mail,
    };
  });
  return {
    subject: rangeOf(created),
    note: `addresses: ${listed.length}`,
    count: created.length,
    changes: [
      ...all.filter((it) => !isKept(it)).map(({ number }): Change => ({ kind: 'dropInvitation', number })),
      ...created.map((invitation): Change => ({ kind: 'setInvitation', invitation })),
    ],
  };
}

/** The lookup key of the address; empty for an invitation that has none. */
export const addressOf = ({ mail = '' }: Pick<Invitation, 'mail'>): string => mailKey(mail);

/** Nodes submit only valid, distinct addresses. */
const isValidList = (listed: Invitees): boolean =>
  listed.length <= MAX_INVITEES &&
  listed.every(({ mail }) => isMailAddress(mail)) &&
  new Set(listed.map(addressOf)).size === listed.length;

/** Refuses `count` new invitations that do not fit beside the `kept` ones. */
function refuseOverLimit(
  kept: readonly Invitation[],
  count: number,
  { inviter }: Terms,
): Decision<never> | null {
  const keptOfUsers = kept.filter((it) => it.inviter !== 0).length;
  if (inviter !== 0 && keptOfUsers + count > MAX_USER_INVITATIONS)
    return refuse('too-many-invitees', `${Math.max(0, MAX_USER_INVITATIONS - keptOfUsers)}`);
  if (kept.length + count > MAX_INVITATIONS)
    return refuse('too-many-invitees', `${MAX_INVITATIONS - kept.length}`);
  return null;
}

function rangeOf(created: readonly Invitation[]): string {
  const [first, last] = [created[0], created.at(-1)];
  if (first === undefined || last === undefined) return 'none';
  return first === last ? `${first.number}` : `${first.number}-${last.number}`;
}

/**
 * What is known of an invitation's email; undefined if it has no address. With `unsure`, a node has begun to
 * hand the email to the mail server, and has not recorded an answer.
 */
export function emailStatusOf(invitation: Invitation): 'none' | 'unsure' | 'sent' | undefined {
  if (invitation.mail === undefined) return undefined;
  if (invitation.isEmailed === true) return 'sent';
  return invitation.emailClaim === undefined ? 'none' : 'unsure';
}
