import { refuse, type Decision, type CommandSource } from '../rules/command.ts';
import { loginChanges } from '../rules/logins.ts';
import { newPerson, refuseNewAccount, signUpChanges, type NewAccount } from '../rules/new-accounts.ts';
import type { ChatState } from '../state/chat-state.ts';

/** Replays a sign-up without an invitation under old rules, which did not reserve the name `all`. */
export function createInVersion3(
  state: ChatState,
  source: CommandSource,
  account: NewAccount,
): Decision<never> {
  const { registration } = state.people;
  if (registration === 'invited') return refuse('invitation-needed', '');
  if (registration === 'closed') return refuse('registration-closed', '');

  const { name } = account;
  const refusal = refuseNewAccount(state, name);
  if (refusal !== null) return refusal;

  return {
    result: { kind: 'created', name },
    changes: signUpChanges(state, source, account, newPerson(state)),
  };
}

/** Replays a sign-up under the oldest rules. Anybody could sign up, and accounts had no `Person` record. */
export function createBeforeVersion3(
  state: ChatState,
  source: CommandSource,
  { name, passwordHash }: NewAccount,
): Decision<never> {
  const refusal = refuseNewAccount(state, name);
  if (refusal !== null) return refusal;

  return {
    result: { kind: 'created', name },
    changes: [
      { kind: 'createAccount', name, passwordHash },
      ...loginChanges(state, source, state.nextAccount),
    ],
  };
}
