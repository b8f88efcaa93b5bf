import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Order } from '../../src/chat/operator/index.ts';
import { SingleSignOn, hashOf } from '../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../src/transport/sso/provider.ts';
import { AccountMail } from '../../src/transport/mail/mail.ts';
import { CLIENT, LoginBrowser, OddProvider } from '../support/company-provider.ts';
import { NEXT_RULES } from '../support/next-rules.ts';
import { PipeHarness, type Person } from '../transport/pipe/pipe-harness.ts';

const SITE = 'https://chat.example.com';
const DAY_MS = 86_400_000;
const TAB = 'the-code-of-a-tab';

let company: OddProvider;
let chat: PipeHarness;
let logins: SingleSignOn;
let desk: AccountMail;
let nowMs: number;
const letters: string[] = [];

beforeEach(async () => {
  nowMs = Date.now();
  letters.length = 0;
  company = await OddProvider.open();
  chat = new PipeHarness({ freeGuesses: Infinity }, {}, NEXT_RULES, undefined, undefined, {
    sso: { verifyTicket: (ticket, code) => logins.verifyTicket(ticket, code) },
    accountMail: {
      confirm: (account, mail) => desk.confirm(account, mail),
      requestPasswordReset: (mail, place) => desk.requestPasswordReset(mail, place),
      verifyResetTicket: (ticket) => desk.verifyResetTicket(ticket),
    },
  });
  const { machine } = chat.cluster;
  const shared = { key: () => 'a key of all nodes', site: () => SITE, nowMs: () => nowMs };
  logins = new SingleSignOn({
    ...shared,
    provider: () => machine.people()?.provider ?? null,
    client: new ProviderClient(company.ca),
  });
  desk = new AccountMail({
    ...shared,
    views: machine,
    server: () => machine.people()?.mailServer ?? null,
    mailer: { send: async (_server, { text }) => void letters.push(text) },
    warn: () => undefined,
  });
  orders(providerIs(''));
  orders({ kind: 'mail', mail: 'on', server: 'smtp://a.example', from: 'a@b', user: '', password: '' });
});
afterEach(() => company.close());

const providerIs = (only: string): Order => ({
  kind: 'login',
  login: 'on',
  issuer: company.issuer,
  ...CLIENT,
  name: 'Example Ltd',
  only,
  mail: 'verified',
  days: 30,
});

function orders(order: Order): void {
  chat.n1.service.nodeCommands.operate('root', order, () => undefined);
  chat.settle();
}

interface Login {
  readonly query: string;
  readonly cookie: string;
}

async function goesThere(claims: object = {}, code = TAB): Promise<Login> {
  for (const name of Object.keys(company.claims)) delete company.claims[name];
  Object.assign(company.claims, { sub: '42', preferred_username: 'ann' }, claims);
  const { url, cookie } = await logins.begin(hashOf(code));
  const back = await new LoginBrowser(company.ca).visit(url, SITE);
  return { query: new URL(back).search.slice(1), cookie };
}

const ticketOf = async ({ query, cookie }: Login): Promise<string> =>
  logins.finish(query, cookie).catch(() => 'no.ticket');

/** The name of the account as which somebody is logged in; null: nobody. */
function enters(ticket: string, code = TAB, at: Person = chat.connect()): string | null {
  const [answer = ''] = at.says(`vouch|${ticket}|${code}`);
  return (
    /^user : (\S+) is now|new Account ID: (\S+)123$/
      .exec(answer)
      ?.slice(1)
      .find((it) => it !== undefined) ?? null
  );
}

const comes = async (claims?: object): Promise<string | null> =>
  enters(await ticketOf(await goesThere(claims)));

/** In the last letter that went out. */
const linkIn = (name: string): string => new RegExp(`/#${name}=(\\S+)`).exec(letters.pop() ?? '')?.[1] ?? '';

const makes = (name: string): void => void chat.connect().says(`1|${name}|secret`, 'bye');
const gives = (name: string, mail: string): void => orders({ kind: 'address', name, mail });

const ROWS: Readonly<Record<string, () => Promise<string | null>>> = {
  async 'an employee with an account here'() {
    await comes();
    return (await comes({ preferred_username: 'married' })) === 'ann' ? 'yes' : null;
  },
  'an employee who is new here': async () => ((await comes()) === 'ann' ? 'new' : null),
  async 'an employee whose email address an operator gave to an account'() {
    makes('anna');
    gives('anna', 'ann@example.com');
    const mail = { email: 'ann@example.com', email_verified: true };
    const first = await comes(mail);
    return first === 'anna' && (await comes({ sub: '43', ...mail })) === 'ann' ? 'once' : null;
  },
  async 'a new employee with the name of a former one'() {
    makes('ann');
    return (await comes()) === 'ann2' ? 'new' : null;
  },
  async "an employee who claims another user's email address"() {
    makes('boss');
    gives('boss', 'boss@example.com');
    return (await comes({ email: 'boss@example.com' })) === 'ann' ? 'new' : null;
  },
  async 'an employee whose address another user entered for their own account'() {
    const eve = chat.connect();
    eve.says('1|eve|secret');
    eve.says('mail|boss@example.com');
    const { account, mail: given } = desk.verifyAddressTicket(
      /ticket=(\S+)/.exec(letters.pop() ?? '')?.[1] ?? '',
    )!;
    chat.n1.service.nodeCommands.submit({ kind: 'set-mail', account, mail: given }, () => undefined);
    chat.settle();
    expect(chat.cluster.machine.people()?.withMail(given)?.name).toBe('eve');
    const mail = { email: 'boss@example.com', email_verified: true };
    return (await comes({ ...mail, preferred_username: 'boss' })) === 'boss' ? 'new' : null;
  },
  async 'an employee outside the required group'() {
    orders(providerIs('groups=chat'));
    return comes({ groups: ['staff'] });
  },
  async 'an employee who is banned here'() {
    await comes();
    orders({ kind: 'ban', name: 'ann', note: 'has left' });
    return comes();
  },
  async 'a user whose last single sign-on was 30 days ago'() {
    const ann = chat.connect();
    ann.says('1|ann|secret');
    enters(await ticketOf(await goesThere()), TAB, ann);
    chat.cluster.timeMs = 30 * DAY_MS;
    chat.n1.service.nodeCommands.submit({ kind: 'rest' }, () => undefined);
    chat.settle();
    expect(ann.read().join()).toContain('logged out');
    const [answer = ''] = chat.connect().says('0|ann123|secret');
    expect(answer).toContain('sign in with Example Ltd');
    return answer.startsWith('user : ') ? 'yes' : null;
  },
  'a user with a token from another provider': () => comes({ iss: 'https://evil.example' }),
  'a user with a token for another application': () => comes({ aud: 'another' }),
  async 'a user with a token that is two minutes old'() {
    company.skewS = -181;
    return comes();
  },
  async 'a user with the response to another login'() {
    const [ann, eve] = [await goesThere(), await goesThere()];
    return enters(await ticketOf({ query: ann.query, cookie: eve.cookie }));
  },
  async "a user who opens a login's URL a second time"() {
    const login = await goesThere();
    expect(enters(await ticketOf(login))).toBe('ann');
    return enters(await ticketOf(login));
  },
  async "a user who opens a link with another user's ticket"() {
    const ticket = await ticketOf(await goesThere());
    return enters(ticket, 'the-code-of-their-own-tab');
  },
  async "another site that starts a login in a user's browser"() {
    // It has chosen the code, but the ticket goes to the page of the chat, which has another one.
    const ticket = await ticketOf(await goesThere({}, 'a-code-of-the-other-site'));
    return enters(ticket);
  },
  async 'a user with a ticket that is a minute old'() {
    const ticket = await ticketOf(await goesThere());
    nowMs += 60_000;
    return enters(ticket);
  },
  async 'a user with a used or expired password reset link'() {
    makes('ann');
    gives('ann', 'ann@example.com');
    const linked = (): string => {
      chat.connect().says('mail|ann@example.com');
      return decodeURIComponent(linkIn('password')).slice('ann|'.length);
    };
    const [used, old] = [linked(), linked()];
    expect(chat.connect().says(`0|ann123|${used}|another`)[0]).toMatch(/^user : ann/);
    const [again = ''] = chat.connect().says(`0|ann123|${used}|a third`);
    nowMs += 3_600_000;
    const [late = ''] = chat.connect().says(`0|ann123|${old}|a third`);
    return [again, late].some((it) => it.startsWith('user : ')) ? 'yes' : null;
  },
};

const SAYS: Readonly<Record<string, RegExp>> = {
  yes: /^yes$/,
  new: /^yes, with a new account$/,
  once: /^yes, once$/,
};

const TABLE = readFileSync(join(import.meta.dirname, '../../SECURITY.md'), 'utf8')
  .split('## Single sign-on\n')[1]!
  .split('\n## ')[0]!
  .split('\n')
  .filter((line) => /^\| (?!who logs in|-)/.test(line))
  .map((line) => line.split('|').map((cell) => cell.trim()))
  .map(([, who = '', result = '']) => ({ who, result }));

it('the table of SECURITY.md has a row for each case that is tried here', () => {
  expect(TABLE.map(({ who }) => who)).toEqual(Object.keys(ROWS));
});

it.each(TABLE)('$who gets in: $result', async ({ who, result }) => {
  const came = await ROWS[who]!();
  if (came === null) expect(result).toMatch(/^no\b/);
  else expect(result).toMatch(SAYS[came] ?? /^$/);
});
