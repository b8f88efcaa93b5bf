/*
 * App passwords: additional passwords of an account, one for each program such as an IRC client. `app`
 * creates one, `unapp` revokes one, `apps` lists them, and `logInApp` logs in with one. The log holds only a
 * digest (`key`) of the password.
 */

import { changeNothing, defineCommand, done, defineInternalCommand, refuse } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { logIn, refuseIfAppPassword } from '../../rules/logins.ts';
import { digest, messageOrNone, text } from '../../schema/field.ts';
import { fault, firstField } from '../../schema/line.ts';
import { wallTimeNow } from '../../state/conversation-tables.ts';
import { accountWithId, appKey, MAX_APPS } from '../../state/people.ts';
import { normalText, profileFault } from '../../text/visible-text.ts';
import { appLine } from '../../views/format-lines.ts';
import { listAnswer, defineQuery } from '../../views/query.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { revokeAppPassword } from '../../rules/end-logins.ts';
import { refuseWithoutRecentSignIn } from '../../rules/recent-sign-in.ts';

/**
 * The code is typed in place of a password, so it must not contain `|` or `:`, which end a password in some
 * protocols.
 */
const APP_PASSWORD_PATTERN = /^[A-Za-z0-9_-]{16,128}$/;

/**
 * Creates an app password. The caller chooses its value, which the protocol line calls `code`. A client can
 * log in with it, but cannot manage the account.
 */
export const app = defineCommand('app', {
  code: 75,
  /** `name` names the program, and `key` is a digest of the password. */
  fields: { name: text, key: digest },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.loginSettings,
  decide(state, account, { name, key }, source) {
    const refusal = refuseIfAppPassword(source) ?? refuseIfFull(state);
    if (refusal !== null) return refusal;

    // Repeating the command changes nothing. Another code for the same name replaces the old password.
    const existing = state.apps.get(appKey({ account: account.index, name }));
    if (existing?.key === key) return done('app-made', { subject: existing.name }, []);

    // An app password needs no code and never expires, so an unattended browser must not create one.
    const signInRefusal = refuseWithoutRecentSignIn(state, source, 'app');
    if (signInRefusal !== null) return signInRefusal;
    if (existing === undefined && state.appsOf.count(account.index) >= MAX_APPS)
      return refuse('too-many-apps', '', MAX_APPS);

    return done('app-made', { subject: name }, [
      ...(existing === undefined ? [] : revokeAppPassword(state, account, name)),
      { kind: 'addAppPassword', app: { account: account.index, name, key, createdMs: wallTimeNow(state) } },
    ]);
  },

  syntax: 'app|name|code',
  holdsSecret: true,
  parse(rest) {
    const [typed, code] = firstField(rest);
    const name = normalText(typed);
    const nameError = profileFault('name', name);
    if (nameError !== null) return fault(nameError);

    return name !== '' && code !== null && APP_PASSWORD_PATTERN.test(code.trim())
      ? { name, code: code.trim() }
      : fault(
          'app takes the name of a program, and a code of your own that nobody can guess, of 16 to 128 letters, digits, _ and -',
        );
  },
  help: 'let a program log in with a password of its own; apps lists them, unapp|name ends one',
  slashCommand: {
    usage: '/app NAME',
    line: 'app|NAME|CODE',
    help: 'create an app password for a client such as irssi',
    helpPage: 'people',
  },
  replies: {
    'app-made': '{subject} may log in with this code as its password, and do nothing else to your account',
  },
  scope: 'account',
});

/** Revokes an app password, and ends every login that used it. */
export const unapp = defineCommand('unapp', {
  code: 76,
  fields: { name: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.loginSettings,
  decide(state, account, { name }, source) {
    const refusal = refuseIfAppPassword(source);
    if (refusal !== null) return refusal;

    const app = state.apps.get(appKey({ account: account.index, name }));
    return app === undefined
      ? refuse('no-app', name)
      : done('app-ended', { subject: app.name }, revokeAppPassword(state, account, name));
  },

  syntax: 'unapp|name',
  help: { coveredBy: 'app|name|code' },
  slashCommand: {
    usage: '/unapp NAME',
    line: 'unapp|NAME',
    help: 'revoke an app password',
    helpPage: 'people',
  },
  replies: { 'app-ended': '{subject} is logged out, and its password is good for nothing' },
  scope: 'account',
});

/** Lists the account's app passwords. */
export const apps = defineQuery('apps', {
  syntax: 'apps',
  forGuests: 'allowed',
  help: { coveredBy: 'app|name|code' },
  slashCommand: { usage: '/apps', line: 'apps', help: 'list your app passwords', helpPage: 'people' },
  answer: ({ views, account, reader }) =>
    listAnswer(views.apps(account), '', (it) => appLine(it, reader), 'app password'),
});

/**
 * Logs in with an app password. A node derives it from the login line `0|id|code`. `after` is the message
 * after which a new device starts reading (see `attach`).
 */
export const logInApp = defineInternalCommand('log-in-app', {
  code: 81,
  fields: { id: text, key: digest, after: messageOrNone },
  sender: 'anyone',
  sinceVersion: VERSION_WITH.loginSettings,
  decide(state, source, { id, key, after }) {
    const account = accountWithId(state, id);
    if (account === undefined) return changeNothing({ kind: 'not-recognized', id });

    const app = state.appsOf.of(account.index).find((it) => it.key === key);
    // The app password was revoked after the node matched it, so the node must check the typed password
    // again.
    if (app === undefined) return changeNothing({ kind: 'check-again' });

    const { result, changes } = logIn(state, source, account, app.name);
    return {
      result,
      changes: changes.map((it) => (it.kind === 'beginDeviceLogin' ? { ...it, after } : it)),
    };
  },
});
