import { defineCommand, refuse } from '../../rules/command.ts';
import { logIn } from '../../rules/logins.ts';
import { digest, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import { accountWithId } from '../../state/people.ts';
import { VERSION_WITH } from '../../version-table.ts';

/**
 * Logs in with a one-time login code (see `createLoginCode`), which the protocol calls a `pass`. `key` is the
 * code's digest. Like every login, it invalidates the code.
 */
export const enter = defineCommand('enter', {
  code: 31,
  fields: { id: text, key: digest },
  sender: 'anyone',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.people,
  decide(state, source, { id, key }) {
    const account = accountWithId(state, id);
    if (account === undefined) return refuse('no-pass', '');

    const { loginCode } = state.people.personOf(account.index);
    const isValid = loginCode !== null && loginCode.key === key && loginCode.untilMs >= state.atMs;
    return isValid ? logIn(state, source, account) : refuse('no-pass', '');
  },

  syntax: 'enter|id|code',
  holdsSecret: true,
  parse(rest) {
    const [id, code] = firstField(rest);
    return id === '' || code === null
      ? fault('enter takes an account ID and a code made with pass, as in enter|id|code')
      : { id, code };
  },
  help: { coveredBy: 'pass|code' },
  slashCommand: null,
  scope: 'account',
  runsAlone: 'always',
  bindsConnectionTo: 'login',
});
