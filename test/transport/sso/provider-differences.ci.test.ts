/*
 * Tests single sign-on against the quirks of real OpenID Connect providers, which `ConfigurableProvider`
 * imitates.
 *
 * `only` (the option `--only`) is a claim that users must have. `doctor` is the diagnostic command, which
 * calls `check` and `recentProblems`.
 */

import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { SingleSignOn, hashOf, type SignInRedirect } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient, type Prompt } from '../../../src/transport/sso/provider.ts';
import { ConnectProxy } from '../../support/connect-proxy.ts';
import { CLIENT, LoginBrowser, ConfigurableProvider } from '../../support/identity-providers.ts';
import { RIGHT_CLOCK } from '../../support/right-clock.ts';

const SITE = 'https://chat.example.com';
/**
 * A secret of the browser tab that starts a sign-in. The login ticket, which proves the sign-in, is valid
 * only together with it.
 */
const TAB_CODE = 'the code of a tab';
const MAIL = 'ann@example.com';

let provider: ConfigurableProvider;
let logged: string[];
let nowMs: number;
beforeEach(async () => {
  provider = await ConfigurableProvider.open();
  logged = [];
  nowMs = 0;
});
afterEach(() => provider.close());

function createSso(overrides: Partial<Provider> = {}): SingleSignOn {
  const settings = { name: 'Example', only: '', mail: 'verified', days: '30' } as const;
  return new SingleSignOn({
    provider: () => ({ issuer: provider.issuer, ...CLIENT, ...settings, ...overrides }),
    key: () => 'a key of all nodes',
    site: () => SITE,
    client: new ProviderClient(RIGHT_CLOCK, provider.ca),
    nowMs: () => nowMs,
    warn: (text) => logged.push(text),
  });
}

const callbackQuery = async ({ url }: SignInRedirect): Promise<string> =>
  new URL(await new LoginBrowser(provider.ca).visit(url, SITE)).search.slice(1);

/**
 * Runs a whole sign-in as the login routes do, including retries. Returns the verified login ticket's
 * content.
 */
async function signIn(sso: SingleSignOn = createSso(), prompt: Prompt | null = null) {
  for (let redirect = await sso.begin(hashOf(TAB_CODE), prompt); ;) {
    const query = await callbackQuery(redirect);
    const outcome = await sso.handleCallback(query, redirect.cookie);
    if (typeof outcome === 'string') return sso.verifyLoginTicket(outcome, TAB_CODE);
    redirect = outcome;
  }
}

describe('the issuer URL', () => {
  test('may end in a slash, which the stored URL lacks', async () => {
    provider.path = '/application/o/chat/';
    const sso = createSso({ issuer: `${provider.issuer}/application/o/chat` });
    await sso.check();
    expect(await signIn(sso)).not.toBe(null);
  });

  test('is rejected and named if it differs in any other way', async () => {
    provider.path = '/realms/other';
    await expect(signIn()).rejects.toThrow(
      `issuer is ${provider.issuer}/realms/other, not ${provider.issuer}`,
    );
  });
});

test.each(['client_secret_basic', 'client_secret_post', 'unencoded_basic'] as const)(
  'a client registered for %s signs in, and the node remembers the method',
  async (method) => {
    provider.metadata['token_endpoint_auth_methods_supported'] = [
      'client_secret_basic',
      'client_secret_post',
    ];
    provider.clientAuth = method;

    await createSso().check();

    // The first sign-in may try several methods. The second must use only the one that worked.
    const sso = createSso();
    await signIn(sso);
    provider.tokenRequests.length = 0;
    await signIn(sso);
    expect(provider.tokenRequests).toEqual([method]);
  },
);

describe('a sign-in after a sign-out', () => {
  /** Makes the provider reject each request that `refused` matches. Returns the requests' optional parts. */
  function refuse(refused: RegExp, error = 'invalid_request'): readonly string[] {
    const requests: string[] = [];
    provider.errorFor = (query) => {
      const optional = [...query].filter(([name]) => name === 'prompt' || name === 'max_age');
      requests.push(new URLSearchParams(optional).toString());
      return refused.test(requests.at(-1)!) ? error : null;
    };
    return requests;
  }

  test.each([
    ['select_account', 'prompt=login'],
    ['max_age', 'prompt=login'],
  ])('succeeds if the provider refuses %s', async (refused, accepted) => {
    const requests = refuse(new RegExp(refused));
    expect(await signIn(createSso(), 'select_account')).not.toBe(null);
    expect([requests[0], requests.at(-1)]).toEqual(['prompt=select_account&max_age=0', accepted]);
  });

  test.each(['access_denied', 'invalid_request', 'server_error', 'login_required'])(
    'keeps its prompt after %s',
    async (error) => {
      const requests = refuse(/prompt/, error);
      await expect(signIn(createSso(), 'select_account')).rejects.toThrow(error);
      expect(requests).not.toContain('');
    },
  );

  describe.each([0, -50, 50])("with the provider's clock %i s ahead", (skewS) => {
    const FIRST = 'prompt=select_account&max_age=0';

    test.each([
      [
        'asks once more for an old session, even if that stays',
        3_700,
        'select_account',
        [FIRST, 'prompt=login'],
      ],
      ['asks once more for a session of this hour', 30, 'select_account', [FIRST, 'prompt=login']],
      ['accepts a new session', 0, 'select_account', [FIRST]],
      ['accepts a token without auth_time', null, 'select_account', [FIRST]],
      ['accepts an old session without a prompt', 3_600, null, ['']],
    ] as const)('%s', async (_, sessionAgeS, prompt, expected) => {
      Object.assign(provider, { skewS, sessionAgeS });
      const requests = refuse(/nothing/);
      expect(await signIn(createSso(), prompt)).not.toBe(null);
      expect(requests).toEqual(expected);
      expect(logged).toEqual(
        sessionAgeS === 3_700 ? [expect.stringContaining('over an hour old despite prompt=login')] : [],
      );
    });

    test.each([
      [3_600, null, true],
      [30, null, true],
      // These two end with `prompt=login`, after which GitLab can still send a time of the last hour.
      [3_600, 'select_account', false],
      [3_602, 'select_account', true],
      [null, null, true],
      [0, null, false],
      [0, 'select_account', false],
      [null, 'select_account', false],
    ] as const)(
      'a session of %s s with the prompt %s is reused: %s',
      async (sessionAgeS, prompt, isReused) => {
        Object.assign(provider, { skewS, sessionAgeS });
        const identity = await signIn(createSso(), prompt);
        expect(identity!.isSessionReused === true).toBe(isReused);
      },
    );
  });

  test('accepts a session that began during a slow sign-in', async () => {
    provider.sessionAgeS = 200;
    provider.errorFor = () => {
      nowMs += 300_000;
      return null;
    };
    await signIn(createSso(), 'select_account');
    expect(provider.scopes).toHaveLength(1);
  });

  test.each(['chat', 'other'])(
    'signs in the next user, and not the last one of the group %s',
    async (group) => {
      provider.sessionAgeS = 3_600;
      provider.errorFor = (query) => {
        const user =
          query.get('prompt') === 'login'
            ? { name: 'Next', groups: ['chat'] }
            : { name: 'Last', groups: [group] };
        Object.assign(provider.claims, user);
        return null;
      };
      expect(await signIn(createSso({ only: 'groups=chat' }), 'select_account')).toMatchObject({
        displayName: 'Next',
      });
    },
  );

  test('leaves the sign-in without a prompt, if the provider keeps its session and refuses login', async () => {
    provider.sessionAgeS = 3_600;
    const requests = refuse(/login/);
    await expect(signIn(createSso(), 'select_account')).rejects.toThrow('invalid_request');
    expect(requests).toHaveLength(2);
    expect(await signIn()).not.toBe(null);
  });

  test('reports the error of a provider that refuses every request', async () => {
    const requests = refuse(/^/);
    await expect(signIn(createSso(), 'select_account')).rejects.toThrow('invalid_request');
    expect(requests).toHaveLength(2);
  });
});

describe('the scope groups', () => {
  beforeEach(() => {
    provider.claims['groups'] = ['chat'];
  });

  test('is requested only if --only needs it and the provider lists it', async () => {
    await signIn(createSso({ only: 'groups=chat' }));
    provider.metadata['scopes_supported'] = ['openid', 'groups'];
    await signIn();
    await signIn(createSso({ only: 'groups=chat' }));
    // The first sign-in lacks the listing, the second lacks `--only`, and the third has both.
    expect(provider.scopes.map((scope) => scope.includes('groups'))).toEqual([false, false, true]);
  });

  test('is dropped if the provider lists it, but denies it to this client', async () => {
    provider.metadata['scopes_supported'] = ['openid', 'groups'];
    provider.forbiddenScope = 'groups';
    await createSso({ only: 'groups=chat' }).check();
    expect(await signIn(createSso({ only: 'groups=chat' }))).not.toBe(null);
  });
});

describe('--only groups=chat', () => {
  test.each([[['chat']], [['/staff', '/chat']], ['chat']])('admits %j', async (groups) => {
    provider.claims['groups'] = groups;
    expect(await signIn(createSso({ only: 'groups=chat' }))).not.toBe(null);
  });

  test.each([
    [{ groups: ['/other/chat', '/chat/guests'] }, 'groups=["/other/chat","/chat/guests"]'],
    [{ groups: [['chat']] }, 'groups=[["chat"]]'],
    [{ roles: ['chat'] }, 'no claim "groups" (claims: aud, email, exp, iat, iss, nonce, roles, sub)'],
    [{ _claim_names: { groups: 'src1' } }, 'no groups, because the user has too many'],
  ])('refuses %j, and reports the claims to the user, the log and doctor', async (claims, sent) => {
    Object.assign(provider.claims, claims, { email: MAIL });
    const sso = createSso({ only: 'groups=chat' });
    const why = `for ${MAIL} the provider sent ${sent}`;
    await expect(signIn(sso)).rejects.toThrow(why);
    expect(logged).toEqual([expect.stringContaining(why)]);

    // `doctor` shows the problem for a day, whatever the date does.
    const failedAtMs = performance.now();
    const monotonic = vi.spyOn(performance, 'now').mockReturnValue(failedAtMs + 300_000);
    onTestFinished(() => monotonic.mockRestore());
    nowMs += 7 * 86_400_000;
    expect(sso.recentProblems()).toEqual([`5 min ago, ${logged[0]}`]);
    monotonic.mockReturnValue(failedAtMs + 86_400_000 + 1);
    expect(sso.recentProblems()).toEqual([]);
  });
});

describe('--only with a dot in the name of its claim', () => {
  test.each([
    ['realm_access.roles', { realm_access: { roles: ['staff', 'chat'] } }],
    [
      'resource_access.chat.example.roles',
      { resource_access: { chat: {}, 'chat.example': { roles: 'chat' } } },
    ],
    ['https://example.com/roles', { 'https://example.com/roles': ['chat'] }],
    ['https://example.com/claims.roles', { 'https://example.com/claims': { roles: ['chat'] } }],
    ['app.roles', { 'app.roles': ['chat'], app: { roles: ['other'] } }],
  ])('%s=chat admits %j', async (claim, claims) => {
    Object.assign(provider.claims, claims);
    expect(await signIn(createSso({ only: `${claim}=chat` }))).not.toBe(null);
  });

  test.each([
    [{ app: { roles: ['other'] } }, 'app.roles=["other"]'],
    [{ 'app.roles': ['other'], app: { roles: ['chat'] } }, 'app.roles=["other"]'],
    [{ app: null, roles: ['chat'] }, 'no claim "app.roles"'],
  ])('app.roles=chat refuses %j', async (claims, sent) => {
    Object.assign(provider.claims, claims);
    await expect(signIn(createSso({ only: 'app.roles=chat' }))).rejects.toThrow(`the provider sent ${sent}`);
  });

  test('takes a nested claim from UserInfo only if the ID token lacks it', async () => {
    const sso = createSso({ only: 'access.chat.roles=user' });
    provider.userInfo = { access: { chat: { roles: ['user'] } } };
    provider.claims['access'] = { wiki: { roles: ['user'] } };
    expect(await signIn(sso)).not.toBe(null);

    provider.claims['access'] = { chat: { roles: [] } };
    await expect(signIn(sso)).rejects.toThrow('the provider sent access.chat.roles=[]');
  });
});

describe('while UserInfo fails', () => {
  const GOOGLE = { email: MAIL, email_verified: true, name: 'Ann Lee', hd: 'example.com' };
  beforeEach(() => {
    provider.userInfo = 503;
  });

  test("an ID token like Google's is enough", async () => {
    Object.assign(provider.claims, GOOGLE);
    const user = await signIn(createSso({ only: 'hd=example.com' }));
    expect(user).toMatchObject({ mail: MAIL, name: 'ann', displayName: 'Ann Lee' });
  });

  test.each([
    ['has another value than --only requires', { hd: 'example.org' }, 'only admits users'],
    ['lacks the claim of --only', { hd: undefined }, 'status 503'],
    ['lacks the address, which may belong to an account', { email: undefined }, 'status 503'],
    [
      'lacks both a username and the verification of the address',
      { email_verified: undefined },
      'status 503',
    ],
  ])('a sign-in is refused if the ID token %s', async (_, claims, why) => {
    Object.assign(provider.claims, GOOGLE, claims);
    await expect(signIn(createSso({ only: 'hd=example.com' }))).rejects.toThrow(why);
  });
});

test('prefers the username from UserInfo, although the ID token would be enough', async () => {
  Object.assign(provider.claims, { email: MAIL, email_verified: true, name: 'Ann Lee' });
  provider.userInfo = { preferred_username: 'alee' };
  expect(await signIn()).toMatchObject({ name: 'alee' });
});

describe('with HTTPS_PROXY', () => {
  let proxy: ConnectProxy;
  beforeEach(async () => {
    proxy = await ConnectProxy.open();
    vi.stubEnv('https_proxy', proxy.url);
    vi.stubEnv('no_proxy', 'other.invalid');
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    proxy.close();
  });

  test("a sign-in goes through the proxy, even to an issuer's private address", async () => {
    expect(await signIn()).not.toBe(null);
    expect(new Set(proxy.targets)).toEqual(new Set([new URL(provider.issuer).host]));
  });

  test('a private address that only the discovery document names is not sent to the proxy', async () => {
    provider.metadata['token_endpoint'] = `https://127.0.0.1:${provider.port}/token`;
    await expect(signIn()).rejects.toThrow('127.0.0.1 is not a public address');
    expect(new Set(proxy.targets)).toEqual(new Set([new URL(provider.issuer).host]));

    vi.stubEnv('no_proxy', '127.0.0.1');
    expect(await signIn()).not.toBe(null);
  });
});

test('truncates an error description and strips its control characters before logging it', async () => {
  const sso = createSso();
  const { url, cookie } = await sso.begin(hashOf(TAB_CODE));
  const state = new URL(url).searchParams.get('state') ?? '';
  const query = new URLSearchParams({
    state,
    error: 'x',
    error_description: `\u001b[2J\n${'a'.repeat(5_000)}`,
  });
  await expect(sso.finish(`${query}`, cookie)).rejects.toThrow('the provider reported');
  // The log line has only printable ASCII, and far fewer than the 5,000 characters that were sent.
  expect(logged[0]).toMatch(/^[ -~]{100,800}$/);
});

describe('an email address', () => {
  // `xms_edov` is Microsoft's claim for a verified address. A number is an HTTP error of the UserInfo
  // endpoint, and '' means that no address is stored.
  test.each([
    [{ email_verified: 'true' }, null, MAIL],
    [{ email_verified: 'false' }, null, ''],
    [{ xms_edov: true }, null, MAIL],
    [{ xms_edov: '1' }, null, MAIL],
    [{ xms_edov: '0' }, null, ''],
    [{ xms_edov: 1 }, null, ''],
    [{ xms_edov: '1', email_verified: false }, null, ''],
    [{ email_verified: '1' }, null, ''],
    [{}, { email: 'other@example.com', xms_edov: '1' }, ''],
    [{ xms_edov: true, email_verified: false }, null, ''],
    [{}, { email: MAIL, email_verified: 'true' }, MAIL],
    [{}, { email: 'other@example.com', email_verified: true }, ''],
    [{}, 503, ''],
    [{ email: 'info@müller.de', email_verified: true }, null, 'info@xn--mller-kva.de'],
  ])('with the claims %j and the UserInfo %j is stored as %j', async (claims, userInfo, mail) => {
    Object.assign(provider.claims, { email: MAIL, name: 'Ann', preferred_username: 'ann' }, claims);
    provider.userInfo = userInfo;
    expect(await signIn()).toMatchObject({ mail });
    expect(logged).toEqual(mail === '' ? [expect.stringContaining('--mail trusted')] : []);
  });
});

test('builds the display name from given and family name, and the username from nickname', async () => {
  Object.assign(provider.claims, { given_name: 'Anna', family_name: 'Müller', nickname: 'amu' });
  expect(await signIn()).toMatchObject({ name: 'amu', displayName: 'Anna Müller' });
});

test('sign-ins in several tabs finish in any order, and the cookie stays small', async () => {
  const sso = createSso();
  const queries: string[] = [];
  let cookie = '';
  for (let tab = 0; tab < 6; tab += 1) {
    const redirect = await sso.begin(hashOf(`tab ${tab}`), null, cookie);
    queries.push(await callbackQuery(redirect));
    ({ cookie } = redirect);
  }
  // This is the node's limit for the cookie. Browsers keep about 4,000 bytes.
  expect(cookie.length).toBeLessThanOrEqual(2_400);

  // The cookie keeps only the last four sign-ins.
  for (const tab of [3, 5, 2, 4]) {
    const query = queries[tab] ?? '';
    expect(sso.verifyLoginTicket(await sso.finish(query, cookie), `tab ${tab}`)).not.toBe(null);
    ({ cookie } = sso.cookieWithout(query, cookie));
  }
  expect(cookie).toBe('');
});

describe('the provider check of `conclave doctor`', () => {
  test('reports an error that the provider sends to the redirect URI', async () => {
    provider.forbiddenScope = 'email';
    await expect(createSso().check()).rejects.toThrow('the provider reported: invalid_scope');
  });

  test('reports a token endpoint that is down', async () => {
    const closed = await ConfigurableProvider.open();
    provider.metadata['token_endpoint'] = `${closed.issuer}/token`;
    closed.overrideHandler = (_request, reply) => void reply.writeHead(502).end();
    await expect(createSso().check()).rejects.toThrow('its token endpoint responded with status 502');
    closed.close();
    await expect(createSso().check()).rejects.toThrow('cannot be reached');
  });

  test('reports a wrong clock, and accepts a large sign-in page', async () => {
    const page = await ConfigurableProvider.open();
    provider.metadata['authorization_endpoint'] = page.issuer;
    page.overrideHandler = (_request, reply) => void reply.end('x'.repeat(200_000));
    await createSso().check();
    page.overrideHandler = (_request, reply) =>
      void reply.writeHead(200, { date: new Date(0).toUTCString() }).end();
    await expect(createSso().check()).rejects.toThrow('clock differs');
    page.close();
  });

  test('reports a URL without a discovery document', async () => {
    provider.overrideHandler = (_request, reply) => void reply.writeHead(404).end();
    await expect(createSso().check()).rejects.toThrow('no OpenID Connect discovery document (status 404)');
  });
});
