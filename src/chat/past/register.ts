import { countUse, findValidInvitation, type Register } from '../commands/accounts/register.ts';
import { refuse, type Decision, type CommandSource } from '../rules/command.ts';
import { newPerson, refuseNewAccount, signUpChanges } from '../rules/new-accounts.ts';
import type { ChatState } from '../state/chat-state.ts';

/** Replays a sign-up with an invitation under old rules, which did not reserve the name `all`. */
export function registerInVersion3(state: ChatState, source: CommandSource, body: Register): Decision<never> {
  if (state.people.registration === 'closed') return refuse('registration-closed', '');
  const invitation = findValidInvitation(state, body.invitation);
  if (invitation === undefined) return refuse('no-invitation', '');

  const { name } = body;
  const refusal = refuseNewAccount(state, name);
  if (refusal !== null) return refusal;

  const person = { ...newPerson(state), invitedBy: invitation.inviter };
  return {
    result: { kind: 'created', name },
    changes: [...signUpChanges(state, source, body, person), countUse(invitation)],
  };
}
