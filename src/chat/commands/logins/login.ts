/*
 * Logging in: `0|ann123|secret`. The node that receives this line checks the password against its own
 * replica, so only the outcome, the "proof", enters the log. Every replica then runs `decideLogin`.
 */

import { changeNothing, defineCommand, type Decision, type CommandSource } from '../../rules/command.ts';
import {
  checkProof,
  loginProof,
  NO_APP_PASSWORD,
  loginChanges,
  recordAppPassword,
  recordLogin,
  refuseIfLockedOut,
  refuseIfSsoRequired,
  type LoginProof,
} from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { accountWithId } from '../../state/people.ts';
import { VERSION_WITH } from '../../version-table.ts';
import {
  FACTOR_EXTENSION,
  MOVE_EXTENSION,
  UNSETTLED_EXTENSION,
  factorFields,
} from '../../rules/second-factors.ts';

export interface Login {
  /** The account's name, followed by `123`. */
  readonly id: string;
  readonly proof: LoginProof;
}

/** Logs the connection in to an account. */
export function decideLogin(state: ChatState, source: CommandSource, { id, proof }: Login): Decision<never> {
  const account = accountWithId(state, id);
  if (account === undefined) return changeNothing({ kind: 'not-recognized', id });

  // The password may have changed since the node checked it. The node must then check it again.
  const verdict = checkProof(account, proof);
  if (verdict === 'not-checked') return changeNothing({ kind: 'check-again' });
  if (verdict === 'refused') return changeNothing({ kind: 'not-recognized', id });

  // A correct password is not always enough. A banned user, for example, is locked out.
  const person = state.people.personOf(account.index);
  const refusal = refuseIfSsoRequired(state, person) ?? refuseIfLockedOut(state, account);
  if (refusal !== null) return refusal;

  return {
    result: { kind: 'logged-in', name: account.name },
    changes: [
      ...loginChanges(state, source, account.index),
      // If the connection was logged in with an app password, it now gets the account's full rights.
      ...recordAppPassword(source, account.index, NO_APP_PASSWORD),
      recordLogin(state, person),
    ],
  };
}

export const login = defineCommand('login', {
  // The log numbers commands independently of the protocol, in which a login is `0`.
  code: 2,
  fields: { id: text, proof: loginProof, ...factorFields },
  sender: 'anyone',
  forGuests: 'allowed',
  extensions: [
    MOVE_EXTENSION,
    {
      ...FACTOR_EXTENSION,
      helpRow: { line: 'otp|code|0|id|password', help: 'log in with a code from your authenticator app' },
    },
    UNSETTLED_EXTENSION,
  ],
  sinceVersion: VERSION_WITH.accounts,
  decide: decideLogin,

  syntax: '0|id|password',
  holdsSecret: true,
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

  // Logging in does not subscribe the connection to the messages of rooms.
  scope: 'account',
  // Earlier commands must finish first, because they may create the account or change its password.
  runsAlone: 'always',
  // This replaces the connection's earlier login, and the cluster must learn when the connection closes.
  bindsConnectionTo: 'login',
});
