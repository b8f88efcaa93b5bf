import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { SingleSignOn, hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { CLIENT, CompanyProvider, LoginBrowser, OddProvider } from '../../support/company-provider.ts';

const SITE = 'https://chat.example.com';
const BACK = `${SITE}/login/done`;
const TAB = 'the code of a tab';
/** Far enough from the truth that nobody takes the clock of the machine for that of the nodes. */
const NOON = 1_769_860_800_000;

let nowMs = NOON;
let company: CompanyProvider;
let odd: OddProvider;

const open: { close(): void }[] = [];
beforeEach(async () => {
  nowMs = NOON;
  company = await CompanyProvider.open([BACK]);
  odd = await OddProvider.open();
  open.push(company, odd);
});
afterEach(() => {
  for (const it of open.splice(0)) it.close();
});

const providerAt = (issuer: string, more: Partial<Provider> = {}): Provider => ({
  issuer,
  ...CLIENT,
  name: 'Example Ltd',
  only: '',
  mail: 'verified',
  days: '30',
  ...more,
});

/** A node. It shares nothing with others but the key. */
const node = (provider: Provider | null, key = 'a key of all nodes', site = SITE): SingleSignOn =>
  new SingleSignOn({
    provider: () => provider,
    key: () => key,
    site: () => site,
    client: new ProviderClient(company.ca),
    nowMs: () => nowMs,
  });

interface Way {
  /** What the browser brings back. */
  readonly query: string;
  readonly cookie: string;
}

async function go(at: SingleSignOn, code = TAB): Promise<Way> {
  const { url, cookie } = await at.begin(hashOf(code));
  const back = await new LoginBrowser(company.ca).visit(url, BACK);
  return { query: new URL(back).search.slice(1), cookie };
}

const whyNot = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'let in',
    (error: Error & { code: string }) => `${error.code}: ${error.message}`,
  );

describe('a login at the company', () => {
  it('is finished by any node, and its ticket is read by any', async () => {
    const provider = providerAt(company.issuer);
    const [one, other, third] = [node(provider), node(provider), node(provider)];
    const { query, cookie } = await go(one);
    const ticket = await other.finish(query, cookie);
    expect(third.verifyTicket(ticket, TAB)).toEqual({
      company: expect.stringMatching(/^[0-9a-f]{32}$/),
      mail: 'ann@example.com',
      name: 'ann',
      displayName: 'Anna Müller',
    });
    expect(cookie.length + ticket.length, 'both fit where they go').toBeLessThan(2_000);
  });

  it('says the same of the same person each time, and of another something else', async () => {
    const at = node(providerAt(company.issuer));
    const who = async (): Promise<string | undefined> => {
      const { query, cookie } = await go(at);
      return at.verifyTicket(await at.finish(query, cookie), TAB)?.company;
    };
    const ann = await who();
    company.atKeyboard = { sub: '42', name: 'Anna Schmidt' };
    expect(await who()).toBe(ann);
    company.atKeyboard = { sub: '43', name: 'Anna Müller' };
    expect(await who()).not.toBe(ann);
  });

  it('is of no use to anybody else', async () => {
    const at = node(providerAt(company.issuer));
    const [ann, eve] = [await go(at), await go(at, 'the code of another tab')];
    expect(await whyNot(at.finish(ann.query, '')), 'a link that was sent on').toMatch(
      /^refused: .*another browser/,
    );
    expect(await whyNot(at.finish(ann.query, eve.cookie)), 'the state of another login').toMatch(
      /^refused: /,
    );
    const ticket = await at.finish(ann.query, ann.cookie);
    expect(await whyNot(at.finish(ann.query, ann.cookie)), 'an address that is opened again').toMatch(
      /^refused: /,
    );
    expect(at.verifyTicket(ticket, 'the code of another tab')).toBe(null);
    expect(node(at.provider, 'the key of another cluster').verifyTicket(ticket, TAB)).toBe(null);
    expect(at.verifyTicket(`${ticket}x`, TAB)).toBe(null);
    nowMs += 60_000;
    expect(at.verifyTicket(ticket, TAB), 'a minute later').toBe(null);
  });

  it('must be finished within ten minutes, and with the provider that it began with', async () => {
    const at = node(providerAt(company.issuer));
    const { query, cookie } = await go(at);
    expect(await whyNot(node(providerAt(odd.issuer)).finish(query, cookie))).toMatch(
      /^refused: the provider has/,
    );
    nowMs += 600_000;
    expect(await whyNot(at.finish(query, cookie))).toMatch(/^refused: .*ten minutes/);
  });

  it('is checked from here to there and back', async () => {
    const provider = providerAt(company.issuer);
    expect(await whyNot(node(provider).check())).toBe('let in');
    expect(await whyNot(node(provider, 'a key', 'https://other.example').check())).toContain(
      'the redirect URI https://other.example/login/done',
    );
    company.close();
    expect(await whyNot(node(provider).check())).toContain('cannot be reached');
  });

  it('is checked with the password that the provider gave for the chat', async () => {
    expect(await whyNot(node(providerAt(company.issuer)).check())).toBe('let in');
    const wrong = node(providerAt(company.issuer, { secret: 'wrong' }));
    expect(await whyNot(wrong.check())).toBe('refused: the provider rejected the client secret');
    const { query, cookie } = await go(wrong);
    expect(await whyNot(wrong.finish(query, cookie))).toMatch(/^refused: the provider reported: .*client/);
  });

  it('is not begun while there is no provider', async () => {
    expect(await whyNot(node(null).begin(hashOf(TAB)))).toMatch(/^refused: /);
  });
});

describe('a provider', () => {
  const loginAt = async (more: Partial<Provider> = {}) => {
    const at = node(providerAt(odd.issuer, more));
    const { query, cookie } = await go(at);
    return at.verifyTicket(await at.finish(query, cookie), TAB);
  };

  it.each([45, -45])('may have a clock that is %i seconds off', async (skewS) => {
    odd.skewS = skewS;
    expect(await loginAt()).toMatchObject({ name: 'member' });
  });

  it('may know the time better than this node, if the others agree with it', async () => {
    odd.skewS = 600;
    const provider = providerAt(odd.issuer);
    const at = new SingleSignOn({
      provider: () => provider,
      key: () => 'a key of all nodes',
      site: () => SITE,
      client: new ProviderClient(company.ca, undefined, () => Date.now() + 600_000),
      nowMs: () => nowMs,
    });
    const { query, cookie } = await go(at);
    expect(await at.finish(query, cookie)).toContain('.');
  });

  it.each([
    ['a clock that is two minutes late', { skewS: -130 }, {}],
    ['the name of another', {}, { iss: 'https://evil.example' }],
    ['a token for another program', {}, { aud: 'another' }],
    ['a token of another login', {}, { nonce: 'another' }],
  ])('lets nobody in with %s', async (_, more, claims) => {
    Object.assign(odd, more);
    Object.assign(odd.claims, claims);
    expect(await whyNot(loginAt())).toMatch(/^refused: /);
  });

  it('is believed what it says of mail addresses only if it has checked them, or an operator trusts it', async () => {
    Object.assign(odd.claims, { email: 'boss@example.com' });
    expect(await loginAt()).toMatchObject({ mail: '', name: 'boss' });
    expect(await loginAt({ mail: 'trusted' })).toMatchObject({ mail: 'boss@example.com' });
    Object.assign(odd.claims, { email_verified: true });
    expect(await loginAt()).toMatchObject({ mail: 'boss@example.com' });
    Object.assign(odd.claims, { email: 'boss@example.com|x\nBcc: all@example.com' });
    expect(await loginAt()).toMatchObject({ mail: '' });
  });

  it('may let in more people than the chat does', async () => {
    expect(await whyNot(loginAt({ only: 'groups=chat' }))).toMatch(/^refused: .*groups=chat/);
    Object.assign(odd.claims, { groups: ['chatter'] });
    expect(await whyNot(loginAt({ only: 'groups=chat' }))).toMatch(/^refused: /);
    Object.assign(odd.claims, { groups: ['staff', 'chat'] });
    expect(await loginAt({ only: 'groups=chat' })).not.toBe(null);
    Object.assign(odd.claims, { hd: 'example.com' });
    expect(await loginAt({ only: 'hd=example.com' })).not.toBe(null);
  });

  it.each([
    ['admin', 'admin@example.com', 'Root', 'member'],
    ['ann@example.com', '', '', 'ann'],
    ['', '', 'Zoë Weiß', 'Zoe.Weiss'],
    ['<script>', '', '\u202e', 'script'],
  ])('that calls somebody %j gives them a name that they can have', async (login, email, name, made) => {
    Object.assign(odd.claims, { preferred_username: login, email, name });
    const seen = await loginAt();
    expect(seen?.name).toBe(made);
    expect(seen?.displayName).not.toMatch(/[\u202e|]/);
  });

  it('that does not answer any more is not asked again for each login', async () => {
    let [atMs, asked] = [0, 0];
    const client = new ProviderClient(company.ca, () => atMs);
    const begin = () => client.begin(providerAt(odd.issuer), BACK);
    await begin();
    odd.instead = (_request, reply) => {
      asked += 1;
      reply.writeHead(503).end();
    };
    atMs = 3_600_000;
    for (let i = 0; i < 5; i += 1) await begin();
    expect(asked).toBe(1);
    atMs += 60_000;
    await begin();
    expect(asked).toBe(2);
  });

  it.each([101, 205, 304, 999])('ends no node by the status %i', async (status) => {
    odd.instead = (_request, reply) => void reply.writeHead(status).end();
    const at = node(providerAt(odd.issuer));
    expect(await whyNot(at.begin(hashOf(TAB)))).toMatch(/^unreachable: localhost:\d+ /);
  });

  it('that does not answer, answers nonsense, or sends nodes elsewhere, lets nobody in', async () => {
    const at = node(providerAt(odd.issuer));
    odd.instead = (_request, reply) => void reply.end('x'.repeat(100_000));
    expect(await whyNot(at.begin(hashOf(TAB)))).toMatch(
      /^unreachable: localhost:\d+ sent a response that is too large/,
    );
    odd.instead = (_request, reply) => void reply.writeHead(302, { location: company.issuer }).end();
    expect(await whyNot(at.begin(hashOf(TAB)))).toMatch(/^refused: /);
    odd.instead = (_request, reply) => void reply.end('<p>hello');
    expect(await whyNot(at.begin(hashOf(TAB)))).toMatch(/^refused: /);
    odd.close();
    expect(await whyNot(at.begin(hashOf(TAB)))).toMatch(/^unreachable: localhost:\d+ cannot be reached/);
  });
});
