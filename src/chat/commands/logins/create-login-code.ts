import { MINUTE_MS } from '../../../base/units.ts';
import { defineCommand, done, refuse } from '../../rules/command.ts';
import { refuseIfAppPassword, signInOf } from '../../rules/logins.ts';
import { digest } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { isTooOld } from '../../state/login-lifetime.ts';

/** Long enough for another device, or another page of the same browser, to log in. */
const CODE_VALID_MS = MINUTE_MS;
/** The shortest code that a client may choose. */
const MIN_CHARACTERS = 16;

/**
 * Creates a one-time login code, with which another device can log in (see `enter`). It replaces the
 * account's previous code. The protocol and the log call such a code a `pass`.
 */
export const createLoginCode = defineCommand('make-pass', {
  code: 30,
  /** `key`: a digest of the code. */
  fields: { key: digest },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.people,
  decide(state, account, { key }, source) {
    const refusal = refuseIfAppPassword(source);
    if (refusal !== null) return refusal;

    // A connection without `hello` outlasts `loginDays`, but the code would not work.
    const loginCodeSignIn = signInOf(source);
    if (isTooOld(state, loginCodeSignIn)) return refuse('sign-in-too-old', '');

    const loginCode = { key, untilMs: state.atMs + CODE_VALID_MS };
    const person = { ...state.people.personOf(account.index), loginCode, loginCodeSignIn };
    return done('pass-made', { subject: account.name }, [{ kind: 'setPerson', person }]);
  },

  syntax: 'pass|code',
  holdsSecret: true,
  parse: (rest) =>
    rest === null || rest.length < MIN_CHARACTERS || rest.includes('|')
      ? fault(`pass takes a code of your own that nobody can guess, of ${MIN_CHARACTERS} characters or more`)
      : { code: rest },
  help: 'let another device of yours log in with enter|id|code, within a minute',
  slashCommand: null,
  replies: { 'pass-made': 'whoever has this code may log in as {subject} once, within a minute' },
  scope: 'account',
});
