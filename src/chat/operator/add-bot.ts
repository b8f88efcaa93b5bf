/*
 * The operator command that creates an account for a bot. Only its app password opens it. So it needs no
 * second factor, and nobody else can enrol one for it.
 */

import { changeNothing, refuse, type Decision } from '../rules/command.ts';
import { endLogins } from '../rules/end-logins.ts';
import { isMentionAllName, refuseNewAccount } from '../rules/new-accounts.ts';
import { refusePostingBot } from '../rules/rooms.ts';
import { stopScheduledPosts } from '../rules/stop-posts.ts';
import { digest, flag, text } from '../schema/field.ts';
import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
import { Person, findAccount, isUserGroup } from '../state/people.ts';
import { NO_PASSWORD } from '../state/settings-and-hooks.ts';
import { VERSION_WITH } from '../version-table.ts';
import { revokeInvitationsBy } from './invite.ts';
import {
  defineOperatorCommand,
  newName,
  optionalFlag,
  webhookReminder,
  withAccount,
  type OperatorOutcome,
} from './operator-command.ts';
import { refuseGuest } from '../rules/guests.ts';

const APP_NAME = 'bot';

interface Bot {
  readonly name: string;
  /** The digest of its app password. */
  readonly key: string;
}

export const addBot = defineOperatorCommand('add-bot', {
  sinceVersion: VERSION_WITH.botAccounts,
  fields: { name: text, key: digest, converts: flag },
  decide: (state, bot, source) => (bot.converts ? convert(state, bot, source) : create(state, bot)),

  method: 'POST',
  path: '/bots',
  usage: 'users create-bot <name>',
  help: 'create an account that only an app password opens, for a bot',
  parameters: {
    name: newName,
    convert: optionalFlag(
      'use an existing account: remove its password, second factor, email address and link to single sign-on, and end its logins',
    ),
  },
  secret: 'app',
  toFields: ({ name, convert: converts }, key) => ({ name, key, converts }),
  formatReply: ({ subject, secret, webhooks }, { convert: converts }) =>
    (converts
      ? `${subject} is logged out everywhere, and has no password, second factor, email address or link to single sign-on.`
      : `Created the account ${subject}.`) +
    `\nApp password for ${subject}, shown only once: ${secret}` +
    (converts ? webhookReminder(subject, webhooks) : ''),
});

const addAppPassword = (state: ChatState, account: AccountIndex, key: string): Change => ({
  kind: 'addAppPassword',
  app: { account, name: APP_NAME, key, createdMs: wallTimeNow(state) },
});

function create(state: ChatState, { name, key }: Bot): OperatorOutcome | Decision<never> {
  if (findAccount(state, name) !== undefined) return refuse('needs-convert', name);
  if (isUserGroup(state, name)) return refuse('name-of-user-group', name);
  if (isMentionAllName(name)) return changeNothing({ kind: 'name-taken', name });
  const refusal = refuseNewAccount(state, name);
  if (refusal !== null) return refusal;

  const account = state.nextAccount;
  const person = { ...Person.create({ account }), createdMs: wallTimeNow(state), isBot: true };
  return {
    subject: name,
    changes: [
      { kind: 'createAccount', name, passwordHash: NO_PASSWORD },
      { kind: 'setPerson', person },
      addAppPassword(state, account, key),
    ],
  };
}

const convert = withAccount<Bot>((state, account, { key }) => {
  const { index, name } = account;
  const before = state.people.personOf(index);

  const refusal = refusePostingBot(state, account) ?? refuseGuest(state, account);
  if (refusal !== null) return refusal;
  if (before.isAdministrator) return refuse('administrator-stays', name);
  // A banned user's identity must stay known, or it would get a new account.
  if (before.ban !== null) return refuse('is-deactivated', name);

  const person: Person = {
    ...before,
    oneTimePasswordUntilMs: null,
    hasLostFactor: false,
    mail: '',
    isMailFromOperator: false,
    isMailFromProvider: false,
    ssoIdentity: '',
    ssoLoginMs: 0,
    ssoGeneration: 0,
    isSsoUnlinked: false,
  };
  return {
    note: '--convert',
    changes: [
      { kind: 'setPassword', account: index, passwordHash: NO_PASSWORD },
      { kind: 'setPerson', person },
      { kind: 'setProfile', account: index, to: { isBot: true } },
      ...(state.secondFactors.has(index) ? [{ kind: 'dropSecondFactor', account: index } as const] : []),
      ...endLogins(state, account, 'operator', null),
      ...revokeInvitationsBy(state, index),
      ...stopScheduledPosts(state, index, 'reset'),
      addAppPassword(state, index, key),
    ],
  };
});
