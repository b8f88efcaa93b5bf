/*
 * Creating an account: `1|ann|secret`. The node that receives this line hashes the password, so only the hash
 * enters the log. Every replica then runs `decideCreate`, and applies the changes that it returns.
 */

import {
  defineCommand,
  refuse,
  changeNothing,
  type Decision,
  type CommandSource,
} from '../../rules/command.ts';
import { refuseIfNoSpaceForAccount } from '../../rules/limits.ts';
import { loginChanges } from '../../rules/logins.ts';
import { isMentionAllName, newPerson, type NewAccount } from '../../rules/new-accounts.ts';
import { optional, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { isTaken } from '../../state/people.ts';
import { nameFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { FACTOR_EXTENSIONS, factorFields } from '../../rules/second-factors.ts';
import { refuseSignUp } from '../../rules/reserved-names.ts';

/** Creates an account, and logs the connection in to it. */
function decideCreate(
  state: ChatState,
  source: CommandSource,
  { name, passwordHash }: NewAccount,
): Decision<never> {
  // Registration must be open to everybody. People with an invitation use `register`.
  const { registration } = state.people;
  if (registration === 'invited') return refuse('invitation-needed', '');
  if (registration === 'closed') return refuse('registration-closed', '');

  if (isTaken(state, name)) return changeNothing({ kind: 'name-taken', name });
  const refusal = refuseIfNoSpaceForAccount(state) ?? refuseSignUp(state, name);
  if (refusal !== null) return refusal;

  // The name `all` is reserved, because `@all` mentions everyone.
  if (isMentionAllName(name)) return changeNothing({ kind: 'name-taken', name });

  return {
    result: { kind: 'created', name },
    changes: [
      { kind: 'createAccount', name, passwordHash },
      // The account does not exist yet, but `nextAccount` is the index that it will get.
      ...loginChanges(state, source, state.nextAccount),
      // Its `Person` record holds the profile, and the times of its creation and last login.
      { kind: 'setPerson', person: newPerson(state) },
    ],
  };
}

export const create = defineCommand('create', {
  code: 1,
  fields: { name: text, passwordHash: optional(text), ...factorFields },
  sender: 'anyone',
  forGuests: 'allowed',
  extensions: FACTOR_EXTENSIONS,
  sinceVersion: VERSION_WITH.accounts,
  decide: decideCreate,

  syntax: '1|name|password',
  holdsSecret: true,
  parse(rest) {
    const [name, password] = firstField(rest);
    const nameError = nameFault(name);
    return nameError === null ? { name, password } : fault(nameError);
  },
  help: 'create an account and log in; the reply tells your account ID',
  slashCommand: {
    usage: '/create NAME',
    line: '1|NEW|PASSWORD',
    action: 'create',
    help: 'create an account; asks for a password',
    helpPage: 'talk',
  },

  // Signing up does not subscribe the connection to the messages of rooms.
  scope: 'account',
  // The new login replaces any earlier one, so the commands sent under that one must finish first.
  runsAlone: 'if-logged-in',
  // The cluster must learn when this connection closes, because the new account is logged in on it.
  bindsConnectionTo: 'login',
});
