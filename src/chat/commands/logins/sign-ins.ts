/* `sign-ins` lists where the account is signed in, and `end-sign-in` signs one of those out. */

import { defineCommand, done, refuse } from '../../rules/command.ts';
import { endSignIn } from '../../rules/end-logins.ts';
import { refuseIfAppPassword } from '../../rules/logins.ts';
import { text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import { signInsOf } from '../../state/sign-in-list.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { signInLine } from '../../views/format-lines.ts';
import { defineQuery, listAnswer } from '../../views/query.ts';

/** The longest ID has the name of an app password. */
const MAX_ID_LENGTH = 200;

export const signIns = defineQuery('sign-ins', {
  syntax: 'sign-ins',
  forGuests: 'allowed',
  help: 'list where you are signed in; end-sign-in|id signs one out',
  slashCommand: null,
  answer: ({ views, account, appPassword = '', signInId, reader }) =>
    appPassword === ''
      ? listAnswer(views.signIns(account), '', (it) => signInLine(it, it.id === signInId, reader), 'sign-in')
      : { refused: 'only-logs-in', subject: appPassword },
});

export const signOutOne = defineCommand('end-sign-in', {
  code: 117,
  fields: { id: text },
  sender: 'account',
  forGuests: 'allowed',
  sinceVersion: VERSION_WITH.signInLists,
  decide(state, account, { id }, source) {
    const refusal = refuseIfAppPassword(source);
    if (refusal !== null) return refusal;

    const signIn = signInsOf(state, account.index).find((it) => it.id === id);
    if (signIn === undefined) return refuse('no-sign-in', '');
    return done('sign-in-ended', { subject: account.name }, endSignIn(state, account, signIn));
  },

  syntax: 'end-sign-in|id',
  parse(rest) {
    const id = rest?.trim() ?? '';
    const isId = id !== '' && id.length <= MAX_ID_LENGTH;
    return isId ? { id } : fault('end-sign-in takes an ID that sign-ins has listed');
  },
  help: { coveredBy: 'sign-ins' },
  slashCommand: null,
  replies: { 'sign-in-ended': 'that sign-in has ended' },
  scope: 'account',
  runsAlone: 'always',
});
