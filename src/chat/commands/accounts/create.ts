import { defineCommand, refuse, type Decision, type CommandSource } from '../../rules/command.ts';
import { createAccount, createPerson, refuseNameAll, type NewAccount } from '../../rules/logins.ts';
import { optional, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { nameFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';

/** Creates an account, and logs the connection in. */
export const create = defineCommand('create', {
  code: 1,
  fields: { name: text, passwordHash: optional(text) },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.reservedNameAll,
  decide: (state, source, account) => refuseNameAll(createIfRegistrationOpen(state, source, account)),
  olderRules: {
    [VERSION_WITH.accounts]: createAccount,
    [VERSION_WITH.registration]: createIfRegistrationOpen,
  },

  syntax: '1|name|password',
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
  scope: 'account',
  runsAlone: 'if-logged-in',
  bindsConnectionTo: 'login',
});

/** Creates the account if registration is open to everybody. */
function createIfRegistrationOpen(
  state: ChatState,
  source: CommandSource,
  account: NewAccount,
): Decision<never> {
  const { registration } = state.people;
  if (registration === 'invited') return refuse('invitation-needed', '');
  if (registration === 'closed') return refuse('registration-closed', '');
  return createPerson(state, source, account);
}
