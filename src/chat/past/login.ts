import type { Login } from '../commands/logins/login.ts';
import { changeNothing, type Decision, type CommandSource } from '../rules/command.ts';
import { checkProof, loginChanges } from '../rules/logins.ts';
import type { ChatState } from '../state/chat-state.ts';
import { accountWithId } from '../state/people.ts';

/** Replays `login` under old rules. A correct password was enough, and the login's time was not recorded. */
export function loginBeforeVersion3(
  state: ChatState,
  source: CommandSource,
  { id, proof }: Login,
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'not-recognized', id });

  const verdict = checkProof(account, proof);
  if (verdict === 'not-checked') return changeNothing({ kind: 'check-again' });
  if (verdict === 'refused') return changeNothing({ kind: 'not-recognized', id });

  return {
    result: { kind: 'logged-in', name: account.name },
    changes: loginChanges(state, source, account.index),
  };
}
