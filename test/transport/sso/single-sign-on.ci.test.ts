/*
 * Tests OpenID Connect sign-in against two local providers: a standard one, and `oddProvider`, which tests
 * can make misbehave. In a verified login ticket, `company` is the user's ID at the identity provider.
 *
 * `begin` returns the provider's URL and a cookie. `finish` takes the callback's query and that cookie, and
 * returns a signed login ticket.
 */

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { SingleSignOn, hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import {
  CLIENT,
  CertifiedProvider,
  LoginBrowser,
  ConfigurableProvider,
} from '../../support/identity-providers.ts';
import { RIGHT_CLOCK } from '../../support/right-clock.ts';

const SITE = 'https://chat.example.com';
const REDIRECT_URI = `${SITE}/login/done`;
/** A secret of the browser tab that starts a sign-in. The login ticket is valid only together with it. */
const TAB_CODE = 'the code of a tab';
/** Far from the real time, so that tests fail if the code uses the system clock instead of the cluster's. */
const NOON = 1_769_860_800_000;

let nowMs = NOON;
let standardProvider: CertifiedProvider;
let oddProvider: ConfigurableProvider;

const openProviders: { close(): void }[] = [];
beforeEach(async () => {
  nowMs = NOON;
  standardProvider = await CertifiedProvider.open([REDIRECT_URI]);
  oddProvider = await ConfigurableProvider.open();
  openProviders.push(standardProvider, oddProvider);
});
afterEach(() => {
  for (const provider of openProviders.splice(0)) provider.close();
});

const providerAt = (issuer: string, overrides: Partial<Provider> = {}): Provider => ({
  issuer,
  ...CLIENT,
  name: 'Example Ltd',
  only: '',
  mail: 'verified',
  days: '30',
  ...overrides,
});

/** The `SingleSignOn` of one node. Nodes share nothing but the key. */
const createSso = (
  provider: Provider | null,
  key = 'a key of all nodes',
  site = SITE,
  asks = false,
): SingleSignOn =>
  new SingleSignOn({
    mayGetSecondAccount: () => Promise.resolve(asks),
    provider: () => provider,
    key: () => key,
    site: () => site,
    client: new ProviderClient(RIGHT_CLOCK, standardProvider.ca),
    nowMs: () => nowMs,
  });

interface Callback {
  /** The query string with which the provider redirects the browser back. */
  readonly query: string;
  readonly cookie: string;
}

/** Begins a sign-in, and follows the provider's redirects up to the callback. */
async function visitProvider(sso: SingleSignOn, code = TAB_CODE): Promise<Callback> {
  const { url, cookie } = await sso.begin(hashOf(code));
  const back = await new LoginBrowser(standardProvider.ca).visit(url, REDIRECT_URI);
  return { query: new URL(back).search.slice(1), cookie };
}

/** Resolves to `code: message` of the rejection, or to "let in" on success. */
const outcomeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'let in',
    (error: Error & { code: string }) => `${error.code}: ${error.message}`,
  );

describe('SingleSignOn flow', () => {
  it('finishes on any node, and any node can verify the login ticket', async () => {
    const provider = providerAt(standardProvider.issuer);
    const [one, other, third] = [createSso(provider), createSso(provider), createSso(provider)];
    const { query, cookie } = await visitProvider(one);
    const loginTicket = await other.finish(query, cookie);
    expect(third.verifyLoginTicket(loginTicket, TAB_CODE)).toEqual({
      company: expect.stringMatching(/^[0-9a-f]{32}$/),
      mail: 'ann@example.com',
      name: 'ann',
      displayName: 'Anna Müller',
      isSessionReused: true,
    });
    expect(cookie.length + loginTicket.length, 'both fit in a cookie and a URL').toBeLessThan(2_000);
  });

  it('refuses a login ticket once its issuer is replaced', async () => {
    const sso = createSso(providerAt(standardProvider.issuer));
    const { query, cookie } = await visitProvider(sso);
    const loginTicket = await sso.finish(query, cookie);
    expect(createSso(providerAt(oddProvider.issuer)).verifyLoginTicket(loginTicket, TAB_CODE)).toBeNull();
  });

  it('derives a stable ID from the subject, regardless of the name', async () => {
    const sso = createSso(providerAt(standardProvider.issuer));
    const signedInId = async (): Promise<string | undefined> => {
      const { query, cookie } = await visitProvider(sso);
      return sso.verifyLoginTicket(await sso.finish(query, cookie), TAB_CODE)?.company;
    };
    // The subject (`sub`) is the provider's own ID of a user. ann's is 42, and her name is Anna Müller.
    const ann = await signedInId();
    standardProvider.currentUser = { sub: '42', name: 'Anna Schmidt' };
    expect(await signedInId()).toBe(ann);
    standardProvider.currentUser = { sub: '43', name: 'Anna Müller' };
    expect(await signedInId()).not.toBe(ann);
  });

  it('rejects a stolen or replayed callback, and a foreign, altered or expired login ticket', async () => {
    const sso = createSso(providerAt(standardProvider.issuer));
    const [ann, eve] = [await visitProvider(sso), await visitProvider(sso, 'the code of another tab')];
    expect(await outcomeOf(sso.finish(ann.query, '')), 'a forwarded callback URL').toMatch(
      /^refused: .*another browser/,
    );
    expect(await outcomeOf(sso.finish(ann.query, eve.cookie)), 'the state of another login').toMatch(
      /^refused: /,
    );

    const loginTicket = await sso.finish(ann.query, ann.cookie);
    expect(await outcomeOf(sso.finish(ann.query, ann.cookie)), 'a replayed callback').toMatch(/^refused: /);

    expect(sso.verifyLoginTicket(loginTicket, 'the code of another tab')).toBe(null);
    expect(
      createSso(sso.provider, 'the key of another cluster').verifyLoginTicket(loginTicket, TAB_CODE),
    ).toBe(null);
    expect(sso.verifyLoginTicket(`${loginTicket}x`, TAB_CODE)).toBe(null);
    nowMs += 60_000;
    expect(sso.verifyLoginTicket(loginTicket, TAB_CODE), 'a minute later').toBe(null);
  });

  it('gives a user five minutes to say whether they have an account', async () => {
    const sso = createSso(providerAt(standardProvider.issuer), undefined, undefined, true);
    const { query, cookie } = await visitProvider(sso);
    const loginTicket = await sso.finish(query, cookie);

    nowMs += 300_000;
    expect(sso.verifyLoginTicket(loginTicket, TAB_CODE)).not.toBe(null);
    nowMs += 60_000;
    expect(sso.verifyLoginTicket(loginTicket, TAB_CODE)).toBe(null);
  });

  it('rejects a sign-in after ten minutes, or if the provider has changed', async () => {
    const sso = createSso(providerAt(standardProvider.issuer));
    const { query, cookie } = await visitProvider(sso);
    expect(await outcomeOf(createSso(providerAt(oddProvider.issuer)).finish(query, cookie))).toMatch(
      /^refused: the provider has/,
    );
    nowMs += 600_000;
    expect(await outcomeOf(sso.finish(query, cookie))).toMatch(/^refused: .*ten minutes/);
  });

  it('check() detects an unregistered redirect URI and an unreachable provider', async () => {
    const provider = providerAt(standardProvider.issuer);
    expect(await outcomeOf(createSso(provider).check())).toBe('let in');
    expect(await outcomeOf(createSso(provider, 'a key', 'https://other.example').check())).toContain(
      'the redirect URI https://other.example/login/done',
    );
    standardProvider.close();
    expect(await outcomeOf(createSso(provider).check())).toContain('cannot be reached');
  });

  it('reports a wrong client secret in check() and at sign-in', async () => {
    expect(await outcomeOf(createSso(providerAt(standardProvider.issuer)).check())).toBe('let in');
    const wrong = createSso(providerAt(standardProvider.issuer, { secret: 'wrong' }));
    expect(await outcomeOf(wrong.check())).toBe('refused: the provider rejected the client secret');
    const { query, cookie } = await visitProvider(wrong);
    expect(await outcomeOf(wrong.finish(query, cookie))).toMatch(/^refused: the provider reported: .*client/);
  });

  it('refuses to begin if no provider is configured', async () => {
    expect(await outcomeOf(createSso(null).begin(hashOf(TAB_CODE)))).toMatch(/^refused: /);
  });
});

describe('SingleSignOn with an unusual provider', () => {
  const loginAt = async (overrides: Partial<Provider> = {}) => {
    const sso = createSso(providerAt(oddProvider.issuer, overrides));
    const { query, cookie } = await visitProvider(sso);
    return sso.verifyLoginTicket(await sso.finish(query, cookie), TAB_CODE);
  };

  it.each([45, -45])('tolerates a clock skew of %i seconds', async (skewS) => {
    oddProvider.skewS = skewS;
    // The provider sends no name, so the account gets the default one.
    expect(await loginAt()).toMatchObject({ name: 'member' });
  });

  it("validates tokens by the cluster's clock if the local clock is wrong", async () => {
    oddProvider.skewS = 600;
    const provider = providerAt(oddProvider.issuer);
    const sso = new SingleSignOn({
      provider: () => provider,
      key: () => 'a key of all nodes',
      site: () => SITE,
      client: new ProviderClient({ nowMs: () => Date.now() + 600_000, skewMs: 600_000 }, standardProvider.ca),
      nowMs: () => nowMs,
    });
    const { query, cookie } = await visitProvider(sso);
    // Any signed login ticket contains a dot.
    expect(await sso.finish(query, cookie)).toContain('.');
  });

  // Each row has the case, the provider's changed settings, and the changed claims of its ID token.
  it.each([
    ['a clock that is two minutes late', { skewS: -130 }, {}],
    ['a wrong issuer', {}, { iss: 'https://evil.example' }],
    ['a wrong audience', {}, { aud: 'another' }],
    ['a wrong nonce', {}, { nonce: 'another' }],
  ])('refuses a sign-in with %s', async (_, overrides, claims) => {
    Object.assign(oddProvider, overrides);
    Object.assign(oddProvider.claims, claims);
    expect(await outcomeOf(loginAt())).toMatch(/^refused: /);
  });

  it('accepts an email address only if it is well-formed, and verified or trusted', async () => {
    Object.assign(oddProvider.claims, { email: 'boss@example.com' });
    expect(await loginAt()).toMatchObject({ mail: '', name: 'boss' });
    expect(await loginAt({ mail: 'trusted' })).toMatchObject({ mail: 'boss@example.com' });
    Object.assign(oddProvider.claims, { email_verified: true });
    expect(await loginAt()).toMatchObject({ mail: 'boss@example.com' });
    Object.assign(oddProvider.claims, { email: 'boss@example.com|x\nBcc: all@example.com' });
    expect(await loginAt()).toMatchObject({ mail: '' });
  });

  it('admits only users with the claim that `only` requires', async () => {
    expect(await outcomeOf(loginAt({ only: 'groups=chat' }))).toMatch(/^refused: .*groups=chat/);
    Object.assign(oddProvider.claims, { groups: ['chatter'] });
    expect(await outcomeOf(loginAt({ only: 'groups=chat' }))).toMatch(/^refused: /);
    Object.assign(oddProvider.claims, { groups: ['staff', 'chat'] });
    expect(await loginAt({ only: 'groups=chat' })).not.toBe(null);
    Object.assign(oddProvider.claims, { hd: 'example.com' });
    expect(await loginAt({ only: 'hd=example.com' })).not.toBe(null);
  });

  // Each row has the claims `preferred_username`, `email` and `name`, and the expected account name.
  it.each([
    ['admin', 'admin@example.com', 'Root', 'member'],
    ['ann@example.com', '', '', 'ann'],
    ['', '', 'Zoë Weiß', 'Zoe.Weiss'],
    ['<script>', '', '\u202e', 'script'],
  ])('derives a valid account name from the username %j', async (login, email, name, accountName) => {
    Object.assign(oddProvider.claims, { preferred_username: login, email, name });
    const identity = await loginAt();
    expect(identity?.name).toBe(accountName);
    expect(identity?.displayName).not.toMatch(/[\u202e|]/);
  });

  it('retries discovery at most once a minute while the provider is down', async () => {
    let [atMs, requestCount] = [0, 0];
    const client = new ProviderClient(RIGHT_CLOCK, standardProvider.ca, () => atMs);
    const begin = () => client.begin(providerAt(oddProvider.issuer), REDIRECT_URI);
    await begin();
    oddProvider.overrideHandler = (_request, reply) => {
      requestCount += 1;
      reply.writeHead(503).end();
    };

    // The cached discovery document expires after an hour, and is still used while its refresh fails.
    atMs = 3_600_000;
    for (let i = 0; i < 5; i += 1) await begin();
    expect(requestCount).toBe(1);

    atMs += 60_000;
    await begin();
    expect(requestCount).toBe(2);
  });

  it.each([101, 205, 304, 999])(
    'treats the unexpected status %i as unreachable, without crashing',
    async (status) => {
      oddProvider.overrideHandler = (_request, reply) => void reply.writeHead(status).end();
      const sso = createSso(providerAt(oddProvider.issuer));
      expect(await outcomeOf(sso.begin(hashOf(TAB_CODE)))).toMatch(/^unreachable: localhost:\d+ /);
    },
  );

  it('fails on an oversized response, a redirect, invalid JSON or a closed port', async () => {
    const sso = createSso(providerAt(oddProvider.issuer));
    oddProvider.overrideHandler = (_request, reply) => void reply.end('x'.repeat(100_000));
    expect(await outcomeOf(sso.begin(hashOf(TAB_CODE)))).toMatch(
      /^unreachable: localhost:\d+ sent a response that is too large/,
    );
    oddProvider.overrideHandler = (_request, reply) =>
      void reply.writeHead(302, { location: standardProvider.issuer }).end();
    expect(await outcomeOf(sso.begin(hashOf(TAB_CODE)))).toMatch(/^refused: /);
    oddProvider.overrideHandler = (_request, reply) => void reply.end('<p>hello');
    expect(await outcomeOf(sso.begin(hashOf(TAB_CODE)))).toMatch(/^refused: /);
    oddProvider.close();
    expect(await outcomeOf(sso.begin(hashOf(TAB_CODE)))).toMatch(
      /^unreachable: localhost:\d+ cannot be reached/,
    );
  });
});
