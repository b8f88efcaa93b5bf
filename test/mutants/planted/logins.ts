import { plantedByUs, type Mutant } from '../mutant.ts';

const APP_PASSWORDS_TEST = 'test/chat/people/app-passwords.test.ts';
const SSO_LOGIN_TEST = 'test/chat/people/sso-login.test.ts';
const EMAIL_TEST = 'test/chat/people/email.test.ts';
const SSO_TRANSPORT_TEST = 'test/transport/sso/single-sign-on.ci.test.ts';

/** Planted bugs that allow unauthorized logins through app passwords, single sign-on or emailed links. */
export const loginBugs: readonly Mutant[] = [
  {
    name: 'new-issuer-creates-accounts',
    origin: plantedByUs,
    breaks: 'A banned user gets a new account between the setup of a new issuer and the unlinking.',
    file: 'src/chat/rules/sso-matching.ts',
    find: "if (formerIssuerOf(state) !== null) return refuse('issuer-changed', '');",
    replace: '',
    heldBy: 'test/chat/people/sso-unlinking.test.ts',
  },
  {
    name: 'ban-leaves-received-invitations',
    origin: plantedByUs,
    breaks: 'A banned user signs up again with a code that was sent to their address.',
    file: 'src/chat/operator/ban.ts',
    find: '...revokeInvitationsFor(state, person),',
    replace: '',
    heldBy: 'test/chat/people/invited-addresses.test.ts',
  },
  {
    name: 'app-password-makes-logins',
    origin: plantedByUs,
    breaks:
      'An app password may create new credentials, so a thief can make a login that survives its revocation.',
    file: 'src/chat/rules/logins.ts',
    find: "appPasswordOf(source) === '' ? null : refuse('only-logs-in', appPasswordOf(source));",
    replace:
      "appPasswordOf(source) === appPasswordOf(source) ? null : refuse('only-logs-in', appPasswordOf(source));",
    heldBy: APP_PASSWORDS_TEST,
  },
  {
    name: 'app-password-inherits-rights',
    origin: plantedByUs,
    breaks:
      'An app password is not recorded on a client that was already logged in, so the client keeps full rights.',
    file: 'src/chat/rules/logins.ts',
    find: 'app === recorded ?',
    replace: 'app === appPasswordOf(source) || source.login === account ?',
    heldBy: APP_PASSWORDS_TEST,
  },
  {
    name: 'ended-app-stays-logged-in',
    origin: plantedByUs,
    breaks:
      'Revoking an app password does not log out the devices that use it, so a stolen laptop can keep reading.',
    file: 'src/chat/rules/logins.ts',
    find: 'devices.filter((client) => usesAppPassword(state.clients.get(client), name))',
    replace: "devices.filter((client) => usesAppPassword(state.clients.get(client), ''))",
    heldBy: APP_PASSWORDS_TEST,
  },
  {
    name: 'app-passwords-outlive-a-new-one',
    origin: plantedByUs,
    breaks: 'Changing the password keeps the app passwords, so a thief can log in again with one of them.',
    file: 'src/chat/rules/logins.ts',
    find: "    { kind: 'dropAppPasswords', account: index },\n",
    replace: '',
    heldBy: APP_PASSWORDS_TEST,
  },
  {
    name: 'mail-of-its-owner-opens-an-account',
    origin: plantedByUs,
    breaks:
      "Single sign-on matches email addresses that users set themselves, so a user can capture another person's login.",
    file: 'src/chat/rules/sso-matching.ts',
    find: ' && (isFoundByAddress(state, it) || hasSameSubject(it))',
    replace: '',
    heldBy: SSO_LOGIN_TEST,
  },
  {
    name: 'mail-opens-an-account-again',
    origin: plantedByUs,
    breaks:
      'Single sign-on matches already linked accounts by email, so the next owner of an address gets the old account.',
    file: 'src/chat/rules/sso-matching.ts',
    find: '!isLinked(state, it) && ',
    replace: '',
    heldBy: SSO_LOGIN_TEST,
  },
  {
    name: 'company-lets-banned-people-in',
    origin: plantedByUs,
    breaks: 'Single sign-on skips the ban check, so a banned user can log in through the identity provider.',
    file: 'src/chat/commands/logins/sso-login.ts',
    find: "  if (person.ban !== null) return refuse('banned', person.ban);\n",
    replace: '',
    heldBy: SSO_LOGIN_TEST,
  },
  {
    name: 'who-left-comes-back-with-a-password',
    origin: plantedByUs,
    breaks:
      'Logins ignore an expired single sign-on, so a former employee can still use a password or app password.',
    file: 'src/chat/rules/logins.ts',
    find: "  if (isSsoExpired(state, person)) return refuse('rests', providerOf(state)?.name ?? '');\n",
    replace: '',
    heldBy: SSO_LOGIN_TEST,
  },
  {
    name: 'open-account-stays-open',
    origin: plantedByUs,
    breaks:
      'Linking an account without a password to single sign-on leaves it open, so anyone can still log in to it.',
    file: 'src/chat/commands/logins/sso-login.ts',
    find: 'if (hadNoPassword || person.oneTimePasswordUntilMs !== null)',
    replace: 'if (person.oneTimePasswordUntilMs !== null)',
    heldBy: SSO_LOGIN_TEST,
  },
  {
    name: 'mailed-link-serves-again',
    origin: plantedByUs,
    breaks:
      'A password reset link stays valid after the password changes, so anyone who finds the old email can use it.',
    file: 'src/chat/commands/notifications/mail.ts',
    find: 'account === undefined || account.credentialVersion !== credentialVersion',
    replace: 'account === undefined',
    heldBy: EMAIL_TEST,
  },
  {
    name: 'ticket-good-in-every-tab',
    origin: plantedByUs,
    breaks:
      "A login ticket is not bound to its browser tab, so a link with another user's ticket logs the reader in as that user.",
    file: 'src/transport/sso/single-sign-on.ts',
    find: 'payload === null || payload.for !== hashOf(code)',
    replace: 'payload === null',
    heldBy: SSO_TRANSPORT_TEST,
  },
  {
    name: 'ticket-good-for-ever',
    origin: plantedByUs,
    breaks:
      'Login tickets never expire, so one from the browser history logs in the next person who uses the open tab.',
    file: 'src/transport/sso/single-sign-on.ts',
    find: 'nowMs < (value as Expiring).untilMs ? value : null',
    replace: 'nowMs < Infinity ? value : null',
    heldBy: SSO_TRANSPORT_TEST,
  },
  {
    name: 'everybody-at-the-provider-comes-in',
    origin: plantedByUs,
    breaks: 'The admission rule is ignored, so any account at a public identity provider can log in.',
    file: 'src/transport/sso/provider.ts',
    find: '  if (!isAdmitted(provider.only, claims))\n',
    replace: "  if (!isAdmitted('', claims))\n",
    heldBy: SSO_TRANSPORT_TEST,
  },
  {
    name: 'unchecked-mail-counts',
    origin: plantedByUs,
    breaks:
      'Unverified email addresses from the identity provider are trusted, so a user can take over another account.',
    file: 'src/transport/sso/claims.ts',
    find: "mail === 'trusted' || DIFFERENCES.verifiedValue.variants.some((value) => value === flag)",
    replace: 'true',
    heldBy: SSO_TRANSPORT_TEST,
  },
  {
    name: 'app-password-sets-mail-address',
    origin: plantedByUs,
    breaks:
      'An app password may change the email address, so a thief can have a password reset link sent to themselves.',
    file: 'src/transport/pipe/passwords/passwords.ts',
    find: "  if (app !== '') return conversationReply(",
    replace: "  if (app === '|') return conversationReply(",
    heldBy: 'test/transport/mail/account-mail.test.ts',
  },
];
