/*
 * Creating an account with an invitation: `register|CODE|ann|secret`. The code must be valid even while
 * registration is open. People without one can then use `create`, which needs none.
 */

import { auditChange } from '../../rules/audit.ts';
import {
  defineCommand,
  isRefusal,
  refuse,
  changeNothing,
  type Decision,
  type CommandSource,
} from '../../rules/command.ts';
import {
  isMentionAllName,
  isValidInvitation,
  newPerson,
  refuseNewAccount,
  signUpChanges,
  type NewAccount,
} from '../../rules/new-accounts.ts';
import { mayInviteGuest, refuseIfSignUpIsOpen, refuseIfWelcomeRoom } from '../../rules/guests.ts';
import { refuseIfNoSpaceForLine } from '../../rules/limits.ts';
import { addMember, guestLine, roomLine } from '../../rules/rooms.ts';
import { digest, optional, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { inviteeFields, revokeDuplicatesOf } from '../../state/invited-addresses.ts';
import type { Invitation } from '../../state/people.ts';
import { nameFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { FACTOR_EXTENSIONS, factorFields } from '../../rules/second-factors.ts';
import { refuseSignUp } from '../../rules/reserved-names.ts';

export interface Register extends NewAccount {
  /** The digest of the invitation's code. */
  readonly invitation: string;
}

/** Creates an account, logs the connection in to it, and counts one use of the invitation. */
function decideRegister(state: ChatState, source: CommandSource, body: Register): Decision<never> {
  if (state.people.registration === 'closed') return refuse('registration-closed', '');
  const invitation = findValidInvitation(state, body.invitation);
  if (invitation === undefined) return refuse('no-invitation', '');

  const { name } = body;
  const refusal = refuseNewAccount(state, name) ?? refuseSignUp(state, name);
  if (refusal !== null) return refusal;
  if (isMentionAllName(name)) return changeNothing({ kind: 'name-taken', name });

  const admission = admitGuest(state, invitation, body);
  if (isRefusal(admission)) return admission;

  // The account does not get the email address that the invitation was sent to. The inviter knows the code
  // too, so using it does not prove that one owns the address.
  const isGuest = invitation.guestRoom !== undefined;
  const person = {
    ...newPerson(state),
    isGuest,
    invitedBy: invitation.inviter,
    ...inviteeFields(state, invitation),
  };
  return {
    result: { kind: 'created', name },
    changes: [
      ...signUpChanges(state, source, body, person),
      ...admission,
      countUse(invitation),
      ...revokeDuplicatesOf(state, invitation),
      ...auditSignUp(state, invitation, name),
    ],
  };
}

/** The changes that put a new guest into the invitation's room. A member's invitation has none. */
function admitGuest(
  state: ChatState,
  { guestRoom, inviter }: Invitation,
  { name, passwordHash }: NewAccount,
): readonly Change[] | Decision<never> {
  if (guestRoom === undefined) return [];

  // The room may be gone by now, or have become a welcome room.
  const room = state.conversations.table.get(guestRoom);
  if (room?.kind !== 'room' || !mayInviteGuest(room, inviter)) return refuse('no-invitation', '');
  if (refuseIfWelcomeRoom(state, room) !== null) return refuse('no-invitation', '');

  const { roomMembers } = state.conversations.limits;
  if (room.members >= roomMembers) return refuse('room-full', room.name, roomMembers);
  if (passwordHash === null) return refuse('needs-password', '');
  const refusal = refuseIfSignUpIsOpen(state) ?? refuseIfNoSpaceForLine(state);
  if (refusal !== null) return refusal;

  const guest = { index: state.nextAccount, name };
  return [
    addMember(state, room.index, guest.index),
    roomLine(room.index, guest, 'joined', ''),
    guestLine(room.index, guest),
  ];
}

export const findValidInvitation = (state: ChatState, key: string): Invitation | undefined =>
  state.people.invitations.ascending().find((it) => it.key === key && isValidInvitation(state, it));

export function countUse(invitation: Invitation): Change {
  // An invitation for an email address has one use. It is dropped at once, so that the address is not kept.
  if (invitation.mail !== undefined) return { kind: 'dropInvitation', number: invitation.number };
  return { kind: 'setInvitation', invitation: { ...invitation, uses: invitation.uses - 1 } };
}

/** Records in the audit log who used the invitation, from version 8 on. */
function auditSignUp(state: ChatState, invitation: Invitation, name: string): readonly Change[] {
  if (state.rules < VERSION_WITH.teamInvitations) return [];

  const subject = `${invitation.number}`;
  return [auditChange(state, { by: name, what: 'invite', subject, note: '', isSignUp: true })];
}

export const register = defineCommand('register', {
  code: 28,
  fields: { invitation: digest, name: text, passwordHash: optional(text), ...factorFields },
  sender: 'anyone',
  forGuests: 'allowed',
  extensions: FACTOR_EXTENSIONS,
  sinceVersion: VERSION_WITH.registration,
  decide: decideRegister,

  syntax: 'register|code|name|password',
  holdsSecret: true,
  parse(rest) {
    const [code, nameAndPassword] = firstField(rest);
    if (code === '' || nameAndPassword === null)
      return fault('register takes an invitation, a name and a password, as in register|code|name|password');
    const [name, password] = firstField(nameAndPassword);
    const nameError = nameFault(name);
    return nameError === null ? { code, name, password } : fault(nameError);
  },
  help: null,
  slashCommand: null,
  scope: 'account',
  runsAlone: 'if-logged-in',
  bindsConnectionTo: 'login',
});
