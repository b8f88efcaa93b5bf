import { changeNothing, defineCommand, done, refuse } from '../../rules/command.ts';
import { checkProof, loginProof, refuseIfAppPassword } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { endLogins } from '../../rules/end-logins.ts';

/**
 * Changes the account's own password. All its other logins end, as one of them may be an intruder. `proof` is
 * the result of the node's check of the current password.
 */
export const changePassword = defineCommand('change-password', {
  code: 26,
  fields: { proof: loginProof, passwordHash: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.passwordChanges,
  decide(state, account, { proof, passwordHash }, source) {
    const refusal = refuseIfAppPassword(source);
    if (refusal !== null) return refusal;

    // If a password was checked although this account has none, it belonged to an earlier account of this
    // name.
    const isProofOfEarlierAccount = account.passwordHash === null && proof.kind !== 'none';
    const verdict = isProofOfEarlierAccount ? 'not-checked' : checkProof(account, proof);
    // The node then checks the typed password again, against the current account.
    if (verdict === 'not-checked') return changeNothing({ kind: 'check-again' });
    if (verdict === 'refused') return refuse('wrong-password', account.name);

    return done('password-changed', { subject: account.name }, [
      { kind: 'setPassword', account: account.index, passwordHash },
      ...endLogins(state, account, 'password', source),
    ]);
  },

  syntax: 'password|old|new',
  holdsSecret: true,
  /** `typed` is the current password and the new one, separated by `|`. */
  parse(rest) {
    // At least one character must follow a `|`.
    const hasNewPassword = rest !== null && /\|./su.test(rest);
    if (!hasNewPassword)
      return fault('password takes your present password and the new one, as in password|old|new');
    return { typed: rest };
  },
  help: 'change your password',
  slashCommand: null,
  replies: { 'password-changed': 'your password is changed, and you are logged out everywhere else' },
  scope: 'account',
  runsAlone: 'always',
});
