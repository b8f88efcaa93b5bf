/*
 * The operator commands for single sign-on (`login`, `require-sso`), the mail server (`mail`), and the email
 * address of an account (`address`).
 *
 * The first argument of `login` and `mail` is a URL, `off` or `on`. `toFields` splits it into two fields: a
 * switch, which is `off` or `on`, and the URL, which is empty unless one was given. `switchService` returns
 * the changes that store these. For `on` without a URL it reuses the stored settings, or returns null if
 * there are none.
 */

import { NO_MESSAGE } from '../ids.ts';
import { refuse } from '../rules/command.ts';
import { endLinksToOtherAddresses } from '../rules/end-logins.ts';
import { refusePostingBot } from '../rules/rooms.ts';
import { text, whole, word } from '../schema/field.ts';
import { EVERYONE, SSO_REQUIRED, claimFor, switchService, isOn } from '../state/login-and-mail.ts';
import { asciiAddress, isMailAddress } from '../text/mail-addresses.ts';
import {
  withAccount,
  type Parameter,
  optionalText,
  number,
  oneOfWords,
  defineOperatorCommand,
  secretInFile,
} from './operator-command.ts';
import { checkNewIssuer } from './provider-checks.ts';
import { mailKey } from '../state/people.ts';
import { trackIssuer } from '../state/sso-links.ts';
import { VERSION_WITH } from '../version-table.ts';

const STATES = ['on', 'off'] as const;
/** An https URL without credentials, query or fragment. */
const ISSUER = /^https:\/\/[^\s/?#@]+(?:\/[^\s?#]*)?$/;
/** The slashes at the end of a URL. The lookbehind keeps the match linear. */
const END_SLASHES = /(?<!\/)\/+$/;
export const CLAIM = /^[^=]+=./;
const MAX_DAYS = 365;
/** Which email addresses from the provider are accepted: only `verified` ones, or all (`trusted`). */
const MAIL_TRUST = ['verified', 'trusted'] as const;

export const ONLY_HELP = `a claim that users must have, such as groups=chat or hd=example.com, or ${EVERYONE} for all users of the provider`;

const issuerParameter: Parameter<string> = {
  type: 'note',
  description: "the provider's issuer URL, such as https://login.example.com/realms/staff",
};

/** The provider's name on the sign-in button and in refusals. Defaults to the issuer's host. */
const providerName = ({ issuer, name }: { readonly issuer: string; readonly name: string }): string =>
  name.trim() || (/^https:\/\/([^/:]+)/.exec(issuer)?.[1] ?? '');

/** The URL in a first argument, without slashes at its end. Empty for `on` and `off`. */
const urlIn = (argument: string): string =>
  argument === 'off' || argument === 'on' ? '' : argument.replace(END_SLASHES, '');

/** What the audit log shows for a service that is switched: its new URL, or else `on` or `off`. */
const auditSubject = (switchTo: 'on' | 'off', url: string): string =>
  switchTo === 'on' && url !== '' ? url : switchTo;

/** Tells the operator which redirect URLs the provider must allow. Empty if no page has a URL. */
function redirectAdvice(pages: readonly string[]): string {
  if (pages.length === 0) return '';

  const urls = pages.map((page) => `  ${page}/login/done`).join('\n');
  return ` At the provider, allow exactly ${pages.length === 1 ? 'this redirect URL' : 'these redirect URLs'}:\n${urls}`;
}

/**
 * Turns single sign-on on or off. `login` is the switch, `issuer` the provider's URL, and `client` the client
 * ID. `only` is a claim that users must have, and `mail` says which of the provider's email addresses are
 * accepted. The client secret is stored in the replicated state, like the secrets for push notifications.
 */
export const login = defineOperatorCommand('login', {
  sinceVersion: VERSION_WITH.loginSettings,
  fields: {
    login: word(...STATES),
    issuer: text,
    client: text,
    secret: text,
    name: text,
    only: text,
    mail: word(...MAIL_TRUST),
    days: whole,
  },
  decide(state, { login, days, ...options }) {
    const { issuer } = options;
    if (issuer !== '' && !ISSUER.test(issuer)) return refuse('no-such-provider', issuer);

    const details = issuer === '' ? null : { ...options, days: `${days}` };
    const changes = switchService(state, 'login', login, details);
    if (changes === null) return refuse('no-such-provider', '');

    const issuerChanges =
      issuer === '' ? [] : [...trackIssuer(state, issuer), ...checkNewIssuer(state, issuer)];
    return { subject: auditSubject(login, issuer), changes: [...changes, ...issuerChanges] };
  },

  validate({ issuer, client, only }) {
    if (issuer === '') return null;
    if (client === '') return '--client is required: the client ID from the provider';
    return CLAIM.test(only) ? null : `--only is required: ${ONLY_HELP}`;
  },

  method: 'POST',
  path: '/login',
  usage: 'sso setup <issuer>',
  help: 'set up single sign-on (OpenID Connect)',
  switches: { on: 'turn single sign-on on, with its previous settings', off: 'turn single sign-on off' },
  parameters: {
    issuer: issuerParameter,
    client: optionalText('the client ID from the provider; required for setup'),
    secret: secretInFile('a file that contains the client secret'),
    name: optionalText('the provider\'s name on the sign-in button, such as "Example Ltd"'),
    only: optionalText(`${ONLY_HELP}; required for setup`),
    mail: {
      ...oneOfWords(
        MAIL_TRUST,
        'trusted: accept email addresses that the provider does not mark as verified',
      ),
      defaultValue: 'verified' as const,
    },
    days: number(MAX_DAYS, 30, 'how many days a sign-in is valid'),
  },
  toFields: ({ issuer, ...options }) => ({
    ...options,
    name: providerName({ issuer, ...options }),
    only: claimFor(options.only, options.client),
    login: issuer === 'off' ? ('off' as const) : ('on' as const),
    issuer: urlIn(issuer),
  }),
  formatReply: ({ pages, provider }, { issuer }) =>
    issuer === 'off'
      ? 'Single sign-on is off. People who are signed in stay signed in.' +
        '\nWhile it is off, logins do not expire, and the passwords of expired accounts work again.' +
        '\nTo keep out a user who has left: npx --no conclave users ban NAME'
      : `People can sign in with ${provider || 'the provider'} now.` +
        redirectAdvice(pages) +
        '\nTo test it: npx --no conclave doctor',
});

const REQUIREMENTS = [...STATES, 'all'] as const;

const REQUIREMENT_REPLIES: Readonly<Record<(typeof REQUIREMENTS)[number], string>> = {
  off: 'Linked accounts can log in with a password again.',
  on:
    'Linked accounts must use single sign-on or an app password. Current logins continue.' +
    '\nTo end those of one account: npx --no conclave users logout NAME' +
    '\nTo list the accounts that are not linked: npx --no conclave doctor',
  all:
    'All accounts must use single sign-on or an app password. Current logins continue.' +
    '\nThe password of an account that is not linked only links it, on the web page.' +
    '\nShut out: users whom the provider does not admit, accounts without a password, and bots and IRC clients without an app password. Invitations and password links no longer work.' +
    '\nTo list the accounts that are not linked: npx --no conclave doctor',
};

/** Sets which accounts may not log in with a password: none, the linked ones (`on`), or all. */
export const requireSso = defineOperatorCommand('require-sso', {
  sinceVersion: VERSION_WITH.requiredSso,
  fields: { required: word(...REQUIREMENTS) },
  decide(state, { required }) {
    if (required !== 'off' && !isOn(state, 'login')) return refuse('no-such-provider', '');

    return {
      subject: required,
      changes: [{ kind: 'setSetting', setting: { name: SSO_REQUIRED, value: required } }],
    };
  },

  method: 'POST',
  path: '/login/required',
  usage: 'sso require <required>',
  help: 'refuse password logins for accounts that are linked to the provider',
  parameters: {
    required: {
      ...oneOfWords(
        REQUIREMENTS,
        'on: refuse them; off: allow them; all: refuse those of unlinked accounts too',
      ),
      displayName: 'mode',
    },
  },
  toFields: ({ required }) => ({ required }),
  formatReply: (_done, { required }) => REQUIREMENT_REPLIES[required],
});

/** An smtp or smtps URL that consists of a host and an optional port. */
const SERVER = /^smtps?:\/\/[^\s/?#@]+$/;

const serverParameter: Parameter<string> = {
  type: 'note',
  description: 'the SMTP server, such as smtp://mail.example.com:587',
};

/** Sets the mail server that nodes use, or turns email off. */
export const mail = defineOperatorCommand('mail', {
  sinceVersion: VERSION_WITH.loginSettings,
  fields: { mail: word(...STATES), server: text, from: text, user: text, password: text },
  decide(state, { mail, ...details }) {
    const { server, from } = details;
    if (server !== '' && !SERVER.test(server)) return refuse('no-such-server', server);
    if (server !== '' && !isMailAddress(from)) return refuse('no-mail-address', from);

    const changes = switchService(state, 'mail', mail, server === '' ? null : details);
    if (changes === null) return refuse('no-such-server', '');
    return { subject: auditSubject(mail, server), changes };
  },

  validate: ({ server, from, user, password }) => {
    if (server === '') return null;
    if (from === '') return "--from is required: the sender's email address";
    return user !== '' && password === '' ? '--user needs a --password-file that is not empty' : null;
  },

  method: 'POST',
  path: '/mail',
  usage: 'email setup <server>',
  help: 'set up the mail server',
  switches: { on: 'turn email on, with its previous settings', off: 'turn email off' },
  parameters: {
    server: serverParameter,
    from: optionalText("the sender's email address; required for setup"),
    user: optionalText('the SMTP user name, if the server requires one'),
    password: secretInFile('a file that contains the SMTP password'),
  },
  toFields: ({ server, ...options }) => ({
    ...options,
    from: asciiAddress(options.from),
    mail: server === 'off' ? ('off' as const) : ('on' as const),
    server: urlIn(server),
  }),
  formatReply: (_done, { server }) =>
    server === 'off'
      ? 'Email is off.'
      : 'Email is on. To test it: npx --no conclave doctor --mail-to ADDRESS',
});

/** Assigns an email address to an account. The first single sign-on with this address gets the account. */
export const address = defineOperatorCommand('address', {
  sinceVersion: VERSION_WITH.loginSettings,
  fields: { name: text, mail: text },
  decide: withAccount((state, account, { mail }) => {
    const { index } = account;
    const botRefusal = refusePostingBot(state, account);
    if (botRefusal !== null) return botRefusal;
    if (mail !== '' && !isMailAddress(mail)) return refuse('no-mail-address', mail);
    const others = mail === '' ? [] : state.people.byMail.of(mailKey(mail));
    if (others.some((it) => it.account !== index)) return refuse('mail-taken', mail);

    const person = {
      ...state.people.personOf(index),
      mail,
      isMailFromOperator: mail !== '',
      isUnsubscribed: false,
      mailedUpTo: NO_MESSAGE,
    } as const;
    return {
      changes: [{ kind: 'setPerson', person }, ...endLinksToOtherAddresses(state, index)],
      note: mail,
    };
  }),

  method: 'POST',
  path: '/people/:name/address',
  usage: 'users set-email <name> [mail]',
  help: 'set the email address of an account, or remove it',
  parameters: {
    mail: {
      ...optionalText(
        'the address (omit it to remove it); single sign-on with this address opens the account',
      ),
      displayName: 'address',
    },
  },
  toFields: ({ name, mail }) => ({ name, mail: asciiAddress(mail) }),
  formatReply: ({ subject }, { mail }) =>
    mail === '' ? `Removed the email address of ${subject}.` : `Email for ${subject} now goes to ${mail}.`,
});
