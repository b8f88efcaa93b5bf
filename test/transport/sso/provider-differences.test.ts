/* Tests single sign-on against the quirks of real OpenID Connect providers, which `ConfigurableProvider` imitates. */

import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { SingleSignOn, hashOf, type SignInRedirect } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { CLIENT, LoginBrowser, ConfigurableProvider } from '../../support/identity-providers.ts';

const SITE = 'https://chat.example.com';
const TAB_CODE = 'the code of a tab';
const MAIL = 'ann@example.com';

let odd: ConfigurableProvider;
let logged: string[];
let nowMs: number;
beforeEach(async () => {
  odd = await ConfigurableProvider.open();
  logged = [];
  nowMs = 0;
});
afterEach(() => odd.close());

function node(overrides: Partial<Provider> = {}): SingleSignOn {
  const settings = { name: 'Example', only: '', mail: 'verified', days: '30' } as const;
  return new SingleSignOn({
    provider: () => ({ issuer: odd.issuer, ...CLIENT, ...settings, ...overrides }),
    key: () => 'a key of all nodes',
    site: () => SITE,
    client: new ProviderClient(odd.ca),
    nowMs: () => nowMs,
    warn: (text) => logged.push(text),
  });
}

const callbackQuery = async ({ url }: SignInRedirect): Promise<string> =>
  new URL(await new LoginBrowser(odd.ca).visit(url, SITE)).search.slice(1);

/**
 * Runs a whole sign-in as the login routes do, including retries. Returns the verified login ticket's
 * content.
 */
async function signIn(sso: SingleSignOn = node()) {
  for (let begun = await sso.begin(hashOf(TAB_CODE)); ;) {
    const query = await callbackQuery(begun);
    const again = await sso.retry(query, begun.cookie);
    if (again === null) return sso.verifyLoginTicket(await sso.finish(query, begun.cookie), TAB_CODE);
    begun = again;
  }
}

describe('the issuer URL', () => {
  test('may end in a slash, which the stored URL lacks', async () => {
    odd.path = '/application/o/chat/';
    const sso = node({ issuer: `${odd.issuer}/application/o/chat` });
    await sso.check();
    expect(await signIn(sso)).not.toBe(null);
  });

  test('is rejected and named if it differs in any other way', async () => {
    odd.path = '/realms/other';
    await expect(signIn()).rejects.toThrow(`issuer is ${odd.issuer}/realms/other, not ${odd.issuer}`);
  });
});

test.each(['client_secret_basic', 'client_secret_post', 'unencoded_basic'] as const)(
  'a client registered for %s signs in, and the node remembers the method',
  async (method) => {
    odd.metadata['token_endpoint_auth_methods_supported'] = ['client_secret_basic', 'client_secret_post'];
    odd.clientAuth = method;
    await node().check();
    const sso = node();
    await signIn(sso);
    odd.tokenRequests.length = 0;
    await signIn(sso);
    expect(odd.tokenRequests).toEqual([method]);
  },
);

describe('the scope groups', () => {
  beforeEach(() => {
    odd.claims['groups'] = ['chat'];
  });

  test('is requested only if --only needs it and the provider lists it', async () => {
    await signIn(node({ only: 'groups=chat' }));
    odd.metadata['scopes_supported'] = ['openid', 'groups'];
    await signIn();
    await signIn(node({ only: 'groups=chat' }));
    expect(odd.scopes.map((it) => it.includes('groups'))).toEqual([false, false, true]);
  });

  test('is dropped if the provider lists it, but denies it to this client', async () => {
    odd.metadata['scopes_supported'] = ['openid', 'groups'];
    odd.forbiddenScope = 'groups';
    await node({ only: 'groups=chat' }).check();
    expect(await signIn(node({ only: 'groups=chat' }))).not.toBe(null);
  });
});

describe('--only groups=chat', () => {
  test.each([[['chat']], [['/staff', '/chat']], ['chat']])('admits %j', async (groups) => {
    odd.claims['groups'] = groups;
    expect(await signIn(node({ only: 'groups=chat' }))).not.toBe(null);
  });

  test.each([
    [{ groups: ['/other/chat', '/chat/guests'] }, 'groups=["/other/chat","/chat/guests"]'],
    [{ groups: [['chat']] }, 'groups=[["chat"]]'],
    [{ roles: ['chat'] }, 'no claim "groups" (claims: aud, email, exp, iat, iss, nonce, roles, sub)'],
    [{ _claim_names: { groups: 'src1' } }, 'no groups, because the user has too many'],
  ])('refuses %j, and reports the claims to the user, the log and doctor', async (claims, sent) => {
    Object.assign(odd.claims, claims, { email: MAIL });
    const sso = node({ only: 'groups=chat' });
    const why = `for ${MAIL} the provider sent ${sent}`;
    await expect(signIn(sso)).rejects.toThrow(why);
    expect(logged).toEqual([expect.stringContaining(why)]);
    nowMs = 300_000;
    expect(sso.recentProblems()).toEqual([`5 min ago, ${logged[0]}`]);
    nowMs = 86_400_000;
    expect(sso.recentProblems()).toEqual([]);
  });
});

test('truncates an error description and strips its control characters before logging it', async () => {
  const sso = node();
  const { url, cookie } = await sso.begin(hashOf(TAB_CODE));
  const state = new URL(url).searchParams.get('state') ?? '';
  const query = new URLSearchParams({
    state,
    error: 'x',
    error_description: `\u001b[2J\n${'a'.repeat(5_000)}`,
  });
  await expect(sso.finish(`${query}`, cookie)).rejects.toThrow('the provider reported');
  expect(logged[0]).toMatch(/^[ -~]{100,800}$/);
});

describe('an email address', () => {
  test.each([
    [{ email_verified: 'true' }, null, MAIL],
    [{ email_verified: 'false' }, null, ''],
    [{ xms_edov: true }, null, MAIL],
    [{ xms_edov: true, email_verified: false }, null, ''],
    [{}, { email: MAIL, email_verified: 'true' }, MAIL],
    [{}, { email: 'other@example.com', email_verified: true }, ''],
    [{}, 503, ''],
    [{ email: 'info@müller.de', email_verified: true }, null, 'info@xn--mller-kva.de'],
  ])('with the claims %j and the UserInfo %j is stored as %j', async (claims, userInfo, mail) => {
    Object.assign(odd.claims, { email: MAIL, name: 'Ann', preferred_username: 'ann' }, claims);
    odd.userInfo = userInfo;
    expect(await signIn()).toMatchObject({ mail });
    expect(logged).toEqual(mail === '' ? [expect.stringContaining('--mail trusted')] : []);
  });
});

test('builds the display name from given and family name, and the username from nickname', async () => {
  Object.assign(odd.claims, { given_name: 'Anna', family_name: 'Müller', nickname: 'amu' });
  expect(await signIn()).toMatchObject({ name: 'amu', displayName: 'Anna Müller' });
});

test('sign-ins in several tabs finish in any order, and the cookie stays small', async () => {
  const sso = node();
  const queries: string[] = [];
  let cookie = '';
  for (let tab = 0; tab < 6; tab += 1) {
    const begun = await sso.begin(hashOf(`tab ${tab}`), null, cookie);
    queries.push(await callbackQuery(begun));
    ({ cookie } = begun);
  }
  expect(cookie.length).toBeLessThanOrEqual(2_400);
  for (const tab of [3, 5, 2, 4]) {
    const query = queries[tab] ?? '';
    expect(sso.verifyLoginTicket(await sso.finish(query, cookie), `tab ${tab}`)).not.toBe(null);
    ({ cookie } = sso.cookieWithout(query, cookie));
  }
  expect(cookie).toBe('');
});

describe('the provider check of `conclave doctor`', () => {
  test('reports an error that the provider sends to the redirect URI', async () => {
    odd.forbiddenScope = 'email';
    await expect(node().check()).rejects.toThrow('the provider reported: invalid_scope');
  });

  test('reports a token endpoint that is down', async () => {
    const closed = await ConfigurableProvider.open();
    odd.metadata['token_endpoint'] = `${closed.issuer}/token`;
    closed.overrideHandler = (_request, reply) => void reply.writeHead(502).end();
    await expect(node().check()).rejects.toThrow('its token endpoint responded with status 502');
    closed.close();
    await expect(node().check()).rejects.toThrow('cannot be reached');
  });

  test('reports a wrong clock, and accepts a large sign-in page', async () => {
    const page = await ConfigurableProvider.open();
    odd.metadata['authorization_endpoint'] = page.issuer;
    page.overrideHandler = (_request, reply) => void reply.end('x'.repeat(200_000));
    await node().check();
    page.overrideHandler = (_request, reply) =>
      void reply.writeHead(200, { date: new Date(0).toUTCString() }).end();
    await expect(node().check()).rejects.toThrow('clock differs');
    page.close();
  });

  test('reports a URL without a discovery document', async () => {
    odd.overrideHandler = (_request, reply) => void reply.writeHead(404).end();
    await expect(node().check()).rejects.toThrow('no OpenID Connect discovery document (status 404)');
  });
});
