import { changeNothing, defineInternalCommand, refuse } from '../../rules/command.ts';
import { checkProof, loginChanges, loginProof, recordLogin } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { isSsoExpired, providerOf } from '../../state/login-and-mail.ts';
import { accountWithId } from '../../state/people.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { FACTOR_EXTENSIONS, factorFields } from '../../rules/second-factors.ts';

/**
 * Logs in with a one-time password from an operator, and replaces it with a new password. A node derives it
 * from the login line `0|id|password|new`. `proof` is the result of that node's password check, and the
 * result `check-again` makes it repeat the check.
 */
export const choosePassword = defineInternalCommand('choose-password', {
  code: 27,
  fields: { id: text, proof: loginProof, passwordHash: text, ...factorFields },
  sender: 'anyone',
  extensions: FACTOR_EXTENSIONS,
  sinceVersion: VERSION_WITH.passwordChanges,
  decide(state, source, { id, proof, passwordHash }) {
    const account = accountWithId(state, id);
    if (account === undefined) return changeNothing({ kind: 'not-recognized', id });

    const verdict = checkProof(account, proof);
    if (verdict === 'not-checked') return changeNothing({ kind: 'check-again' });
    if (verdict === 'refused') return changeNothing({ kind: 'not-recognized', id });

    const person = state.people.personOf(account.index);
    if (person.ban !== null) return refuse('banned', person.ban);
    // The password is not one-time, so the line was a normal login with `|` in its password. The node must
    // check it again.
    if (person.oneTimePasswordUntilMs === null) return changeNothing({ kind: 'check-again' });
    if (person.oneTimePasswordUntilMs < state.atMs) return refuse('password-lapsed', account.name);
    // `rests` is the stored word for an expired single sign-on.
    if (isSsoExpired(state, person)) return refuse('rests', providerOf(state)?.name ?? '');

    return {
      result: { kind: 'logged-in', name: account.name },
      changes: [
        { kind: 'setPassword', account: account.index, passwordHash },
        recordLogin(state, { ...person, oneTimePasswordUntilMs: null }),
        ...loginChanges(state, source, account.index),
      ],
    };
  },
});
