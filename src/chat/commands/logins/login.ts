import { changeNothing, defineCommand, type Decision, type CommandSource } from '../../rules/command.ts';
import { checkProof, logInByPassword, loginProof, type LoginProof } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import { logInWithoutPerson } from '../../rules/older-rules.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { accountWithId } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { VERSION_WITH } from '../../version-table.ts';

export interface Login {
  readonly id: string;
  readonly proof: LoginProof;
}

/**
 * Logs the connection in. `proof` is the result of the node's password check, so the password stays out of
 * the log.
 */
export const login = defineCommand('login', {
  code: 2,
  fields: { id: text, proof: loginProof },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.people,
  decide: (state, source, body) => decideLogin(state, source, body, logInByPassword),
  olderRules: {
    [VERSION_WITH.accounts]: (state, source, body) => decideLogin(state, source, body, logInWithoutPerson),
  },

  syntax: '0|id|password',
  parse(rest) {
    const [id, password] = firstField(rest);
    return id === '' ? fault('the account ID is missing, as in 0|id or 0|id|password') : { id, password };
  },
  help: 'log in',
  slashCommand: {
    usage: '/login NAME',
    line: '0|ACCOUNT|PASSWORD',
    action: 'login',
    help: 'log in',
    helpPage: 'talk',
  },
  scope: 'account',
  runsAlone: 'always',
  bindsConnectionTo: 'login',
});

/**
 * Evaluates the node's password check, and calls `onProven` if the password was correct. If the check was not
 * of the account's current password, `check-again` makes the node repeat it.
 */
export function decideLogin(
  state: ChatState,
  source: CommandSource,
  { id, proof }: Login,
  onProven: (state: ChatState, source: CommandSource, account: Readonly<Account>) => Decision<never>,
): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'not-recognized', id });
  const verdict = checkProof(account, proof);
  switch (verdict) {
    case 'refused':
      return changeNothing({ kind: 'not-recognized', id });
    case 'not-checked':
      return changeNothing({ kind: 'check-again' });
    case 'proven':
      return onProven(state, source, account);
    default:
      return verdict satisfies never;
  }
}
