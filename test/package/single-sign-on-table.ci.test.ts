/*
 * Checks the table under "Single sign-on" in docs/reference/security.md. Each row is a login attempt, which
 * runs here against a fake identity provider and a simulated chat cluster. After the provider's callback, the
 * browser gets a short-lived login ticket. `vouch|TICKET|CODE` exchanges it for a login.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { OperatorCommand } from '../../src/chat/operator/index.ts';
import { SingleSignOn, hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../src/transport/sso/provider.ts';
import { AccountMail } from '../../src/transport/mail/mail.ts';
import { EVERYONE, claimFor } from '../../src/chat/state/login-and-mail.ts';
import { RULES } from '../../src/chat/versions.ts';
import { CLIENT, LoginBrowser, ConfigurableProvider } from '../support/identity-providers.ts';
import { PipeHarness, type SimulatedConnection } from '../transport/pipe/pipe-harness.ts';
import { RIGHT_CLOCK } from '../support/right-clock.ts';

const SITE = 'https://chat.example.com';
const DAY_MS = 86_400_000;
/** The random code that ties a login to the browser tab that started it. */
const TAB_CODE = 'the-code-of-a-tab';

let provider: ConfigurableProvider;
let chat: PipeHarness;
let logins: SingleSignOn;
let accountMail: AccountMail;
let nowMs: number;
const emails: string[] = [];

beforeEach(async () => {
  nowMs = Date.now();
  emails.length = 0;
  provider = await ConfigurableProvider.open();
  // `freeGuesses` turns off the delays after wrong passwords. The last argument connects the chat to `logins`
  // and `accountMail`.
  chat = new PipeHarness({ freeGuesses: Infinity }, {}, RULES, undefined, undefined, {
    sso: { verifyLoginTicket: (loginTicket, code) => logins.verifyLoginTicket(loginTicket, code) },
    accountMail: {
      confirm: (account, mail) => accountMail.confirm(account, mail),
      requestPasswordReset: (mail, addressKey) => accountMail.requestPasswordReset(mail, addressKey),
      invite: (...all) => accountMail.invite(...all),
      verifyResetTicket: (resetTicket) => accountMail.verifyResetTicket(resetTicket),
    },
  });
  const { machine } = chat.cluster;
  const shared = { key: () => 'a key of all nodes', site: () => SITE, nowMs: () => nowMs };
  logins = new SingleSignOn({
    ...shared,
    provider: () => machine.people().provider ?? null,
    client: new ProviderClient(RIGHT_CLOCK, provider.ca),
  });
  accountMail = new AccountMail({
    ...shared,
    views: machine,
    server: () => machine.people().mailServer ?? null,
    mailer: { send: async (_server, { text }) => void emails.push(text) },
    warn: () => undefined,
  });
  runOperatorCommand(enableSso(EVERYONE));
  runOperatorCommand({
    kind: 'mail',
    mail: 'on',
    server: 'smtp://a.example',
    from: 'a@b',
    user: '',
    password: '',
  });
});
afterEach(() => provider.close());

/**
 * The operator command that turns single sign-on on, for logins of 30 days. `only` is a required claim, or
 * `everyone`.
 */
const enableSso = (only: string): OperatorCommand => ({
  kind: 'login',
  login: 'on',
  issuer: provider.issuer,
  ...CLIENT,
  name: 'Example Ltd',
  only: claimFor(only, CLIENT.client),
  mail: 'verified',
  days: 30,
});

function runOperatorCommand(command: OperatorCommand): void {
  chat.n1.service.nodeCommands.operate('root', command, () => undefined);
  chat.settle();
}

interface Login {
  readonly query: string;
  readonly cookie: string;
}

/**
 * Visits the identity provider as a user with these claims. By default, that is the user with the ID (`sub`)
 * 42 and the name ann. Returns the callback's query and the login's cookie.
 */
async function visitProvider(claims: object = {}, code = TAB_CODE): Promise<Login> {
  for (const name of Object.keys(provider.claims)) delete provider.claims[name];
  Object.assign(provider.claims, { sub: '42', preferred_username: 'ann' }, claims);
  const { url, cookie } = await logins.begin(hashOf(code));
  const callbackUrl = await new LoginBrowser(provider.ca).visit(url, SITE);
  return { query: new URL(callbackUrl).search.slice(1), cookie };
}

/**
 * Handles the provider's callback. Returns the login ticket, or an invalid one if the callback is rejected.
 */
const finishLogin = async ({ query, cookie }: Login): Promise<string> =>
  logins.finish(query, cookie).catch(() => 'no.ticket');

/** Logs in with a login ticket. Returns the account's name, or null if the login is refused. */
function logInWithTicket(
  loginTicket: string,
  code = TAB_CODE,
  connection: SimulatedConnection = chat.connect(),
): string | null {
  const [answer = ''] = connection.send(`vouch|${loginTicket}|${code}`);
  // The reply is that of a login, or that of a new account.
  return (
    /^user : (\S+) is now|new Account ID: (\S+)123$/
      .exec(answer)
      ?.slice(1)
      .find((name) => name !== undefined) ?? null
  );
}

const logInBySso = async (claims?: object): Promise<string | null> =>
  logInWithTicket(await finishLogin(await visitProvider(claims)));

/** The value of the link parameter `name` in the last email sent. */
const lastEmailLink = (name: string): string =>
  new RegExp(`/#${name}=(\\S+)`).exec(emails.pop() ?? '')?.[1] ?? '';

const createAccount = (name: string): void => void chat.connect().send(`1|${name}|secret`, 'bye');
const setEmail = (name: string, mail: string): void => runOperatorCommand({ kind: 'address', name, mail });

/**
 * One scenario for each row of the table. It returns a key of `EXPECTED_CELLS`, or null if the login is
 * refused.
 */
const SCENARIOS: Readonly<Record<string, () => Promise<string | null>>> = {
  async 'an employee with an account here'() {
    await logInBySso();
    // The user's name at the provider has changed, but the ID is the same.
    return (await logInBySso({ preferred_username: 'married' })) === 'ann' ? 'yes' : null;
  },
  'an employee who is new here': async () => ((await logInBySso()) === 'ann' ? 'new' : null),
  async 'an employee whose email address an operator gave to an account'() {
    createAccount('anna');
    setEmail('anna', 'ann@example.com');
    const mail = { email: 'ann@example.com', email_verified: true };
    const first = await logInBySso(mail);
    // Another user with the same address does not get that account, but a new one.
    return first === 'anna' && (await logInBySso({ sub: '43', ...mail })) === 'ann' ? 'once' : null;
  },
  async 'a new employee with the name of a former one'() {
    createAccount('ann');
    return (await logInBySso()) === 'ann2' ? 'new' : null;
  },
  async "an employee who claims another user's email address"() {
    createAccount('boss');
    setEmail('boss', 'boss@example.com');
    // The address is not marked as verified.
    return (await logInBySso({ email: 'boss@example.com' })) === 'ann' ? 'new' : null;
  },
  async 'an employee whose address another user entered for their own account'() {
    // eve enters the boss's address, and confirms it with the link from the email.
    const eve = chat.connect();
    eve.send('1|eve|secret');
    eve.send('mail|boss@example.com');
    const { account, mail: address } = accountMail.verifyAddressTicket(
      /ticket=(\S+)/.exec(emails.pop() ?? '')?.[1] ?? '',
    )!;
    chat.n1.service.nodeCommands.submit({ kind: 'set-mail', account, mail: address }, () => undefined);
    chat.settle();
    expect(chat.cluster.machine.people().withMail(address)?.name).toBe('eve');

    const mail = { email: 'boss@example.com', email_verified: true };
    return (await logInBySso({ ...mail, preferred_username: 'boss' })) === 'boss' ? 'new' : null;
  },
  async 'an employee outside the required group'() {
    runOperatorCommand(enableSso('groups=chat'));
    return logInBySso({ groups: ['staff'] });
  },
  async 'an employee who is banned here'() {
    await logInBySso();
    runOperatorCommand({ kind: 'ban', name: 'ann', note: 'has left' });
    return logInBySso();
  },
  async 'a user whose last single sign-on was 30 days ago'() {
    // ann links her account to the provider, by using a login ticket while she is logged in.
    const ann = chat.connect();
    ann.send('1|ann|secret');
    logInWithTicket(await finishLogin(await visitProvider()), TAB_CODE, ann);

    chat.cluster.timeMs = 30 * DAY_MS;
    // Any command lets the cluster notice that the time has passed.
    chat.n1.service.nodeCommands.submit({ kind: 'rest' }, () => undefined);
    chat.settle();
    expect(ann.read().join()).toContain('logged out');

    // Her password does not get her back in.
    const [answer = ''] = chat.connect().send('0|ann123|secret');
    expect(answer).toContain('sign in with Example Ltd');
    return answer.startsWith('user : ') ? 'yes' : null;
  },
  'a user with a token from another provider': () => logInBySso({ iss: 'https://evil.example' }),
  'a user with a token for another application': () => logInBySso({ aud: 'another' }),
  async 'a user with a token that is two minutes old'() {
    // The provider's tokens are valid for 60 seconds, so this one expired 121 seconds ago.
    provider.skewS = -181;
    return logInBySso();
  },
  async 'a user with the response to another login'() {
    const [ann, eve] = [await visitProvider(), await visitProvider()];
    return logInWithTicket(await finishLogin({ query: ann.query, cookie: eve.cookie }));
  },
  async "a user who opens a login's URL a second time"() {
    const login = await visitProvider();
    expect(logInWithTicket(await finishLogin(login))).toBe('ann');
    return logInWithTicket(await finishLogin(login));
  },
  async "a user who opens a link with another user's ticket"() {
    const loginTicket = await finishLogin(await visitProvider());
    return logInWithTicket(loginTicket, 'the-code-of-their-own-tab');
  },
  async "another site that starts a login in a user's browser"() {
    // The other site chose the code, but the login ticket goes to the chat page, which has a different code.
    const loginTicket = await finishLogin(await visitProvider({}, 'a-code-of-the-other-site'));
    return logInWithTicket(loginTicket);
  },
  async 'a user with a ticket that is a minute old'() {
    const loginTicket = await finishLogin(await visitProvider());
    nowMs += 60_000;
    return logInWithTicket(loginTicket);
  },
  async 'a user with a used or expired password reset link'() {
    createAccount('ann');
    setEmail('ann', 'ann@example.com');
    const requestResetLink = (): string => {
      chat.connect().send('mail|ann@example.com');
      return decodeURIComponent(lastEmailLink('password')).slice('ann|'.length);
    };
    const [used, old] = [requestResetLink(), requestResetLink()];

    // A link has a ticket, which serves as a one-time password. The first one works once.
    expect(chat.connect().send(`0|ann123|${used}|another`)[0]).toMatch(/^user : ann/);
    const [again = ''] = chat.connect().send(`0|ann123|${used}|a third`);

    // The second link is tried an hour later.
    nowMs += 3_600_000;
    const [late = ''] = chat.connect().send(`0|ann123|${old}|a third`);
    return [again, late].some((reply) => reply.startsWith('user : ')) ? 'yes' : null;
  },
};

/** For each outcome of a scenario, the text that the table's result column must have. */
const EXPECTED_CELLS: Readonly<Record<string, RegExp>> = {
  yes: /^yes$/,
  new: /^yes, with a new account$/,
  once: /^yes, once$/,
};

/** The rows of the table, without its header. */
const TABLE = readFileSync(join(import.meta.dirname, '../../docs/reference/security.md'), 'utf8')
  .split('## Single sign-on\n')[1]!
  .split('\n## ')[0]!
  .split('\n')
  .filter((line) => /^\| (?!who logs in|-)/.test(line))
  .map((line) => line.split('|').map((cell) => cell.trim()))
  .map(([, who = '', result = '']) => ({ who, result }));

it('the single sign-on table in docs/reference/security.md lists exactly the cases tested here', () => {
  expect(TABLE.map(({ who }) => who)).toEqual(Object.keys(SCENARIOS));
});

it.each(TABLE)('login by $who has the documented result ($result)', async ({ who, result }) => {
  const outcome = await SCENARIOS[who]!();
  if (outcome === null) expect(result).toMatch(/^no\b/);
  else expect(result).toMatch(EXPECTED_CELLS[outcome] ?? /^$/);
});
