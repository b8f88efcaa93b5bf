import { auditChange } from '../../rules/audit.ts';
import { defineCommand, refuse, type Decision, type CommandSource } from '../../rules/command.ts';
import { createPerson, refuseNameAll, type NewAccount } from '../../rules/logins.ts';
import { digest, optional, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import type { Invitation } from '../../state/people.ts';
import { nameFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Creates an account with an invitation. If registration is open, a valid code is not needed, but is still
 * used up.
 */
export const register = defineCommand('register', {
  code: 28,
  /** `invitation` is a digest of the invitation's code. */
  fields: { invitation: digest, name: text, passwordHash: optional(text) },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.reservedNameAll,
  decide: (state, source, body) => refuseNameAll(registerInvited(state, source, body)),
  olderRules: { [VERSION_WITH.registration]: registerInvited },

  syntax: 'register|code|name|password',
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

function registerInvited(
  state: ChatState,
  source: CommandSource,
  { invitation: key, name, passwordHash }: NewAccount & { readonly invitation: string },
): Decision<never> {
  const { registration, invitations } = state.people;
  if (registration === 'closed') return refuse('registration-closed', '');

  const invitation = invitations
    .ascending()
    .find((it) => it.key === key && it.uses > 0 && it.untilMs >= state.atMs && !isInviterGone(state, it));
  if (invitation === undefined) return refuse('no-invitation', '');

  const decision = createPerson(state, source, { name, passwordHash });
  if (decision.result.kind !== 'created') return decision;

  // Records the inviter in the new account.
  const changes = decision.changes.map((it): Change =>
    it.kind === 'setPerson' && it.person.account === state.nextAccount
      ? { ...it, person: { ...it.person, invitedBy: invitation.inviter } }
      : it,
  );
  return { result: decision.result, changes: [...changes, ...recordUse(state, invitation, name)] };
}

/**
 * The changes that count a use of the invitation. The new account does not get the invitation's address,
 * because whoever created the invitation knows its code too.
 */
function recordUse(state: ChatState, invitation: Invitation, name: string): readonly Change[] {
  const { number, mail } = invitation;
  // An invitation with an address has one use. It is dropped at once, so that the address is not kept.
  const use: Change =
    mail === undefined
      ? { kind: 'setInvitation', invitation: { ...invitation, uses: invitation.uses - 1 } }
      : { kind: 'dropInvitation', number };
  if (state.rules < VERSION_WITH.teamInvitations) return [use];

  const entry = { by: name, what: 'invite', subject: `${number}`, note: '', isSignUp: true } as const;
  return [use, auditChange(state, entry)];
}

/**
 * A user's invitations stop working when that user is banned or deleted. An operator's invitation has the
 * inviter 0.
 */
const isInviterGone = ({ accounts, people }: ChatState, { inviter }: Invitation): boolean =>
  inviter !== 0 && (accounts.get(inviter) === undefined || people.personOf(inviter).ban !== null);
