/*
 * Tests the routes for single sign-on (`/login`) and for links in emails (`/mail`).
 *
 * A sign-in starts at `/login?for=HASH`, goes to the identity provider (a real OpenID Connect server in this
 * process), and returns to `/login/done`. That redirects to `/#entry=TICKET`, with a signed login ticket.
 * `/mail/confirm` confirms an email address, and `/mail/end` unsubscribes.
 *
 * `LoginBrowser.visit(url, prefix)` signs in at the provider as ann, and returns the URL to which the
 * provider sends the browser back.
 */

import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import type { TaskOutcome } from '../../../src/transport/pipe/submissions.ts';
import { SingleSignOn, hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { CLIENT, CertifiedProvider, LoginBrowser } from '../../support/identity-providers.ts';
import { adminSourceWith } from './admin/stub-admin-source.ts';
import { statusWith } from './stub-status.ts';
import { RIGHT_CLOCK } from '../../support/right-clock.ts';

const SITE = 'https://chat.example.com';
/** A secret of the browser tab that starts a sign-in. The login ticket is valid only together with it. */
const TAB_CODE = 'the code of a tab';

let identityProvider: CertifiedProvider;
beforeEach(async () => {
  identityProvider = await CertifiedProvider.open([`${SITE}/login/done`]);
});
afterEach(() => identityProvider.close());

/** Builds one of several nodes that share a public URL. Commands from email links end with `outcome`. */
function createNode(provider: Partial<Provider> = {}, outcome: TaskOutcome = 'done') {
  const { issuer } = identityProvider;
  const submitted: string[] = [];
  const logins = new SingleSignOn({
    provider: () => ({
      issuer,
      ...CLIENT,
      name: 'Example & Sons',
      only: '',
      mail: 'verified',
      days: '30',
      ...provider,
    }),
    key: () => 'a key of all nodes',
    site: () => SITE,
    client: new ProviderClient(RIGHT_CLOCK, identityProvider.ca),
    nowMs: () => Date.now(),
  });
  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    logins,
    mail: {
      // Only the ticket `good` is valid. Its link submits the command `mailed`.
      resolveLink: (action, loginTicket) =>
        loginTicket === 'good'
          ? {
              confirmText: `${action}?`,
              button: 'Yes <b>',
              doneText: 'Done.',
              body: { kind: 'mailed', account: 7 as never, upTo: 0 },
            }
          : null,
      submitLinkCommand: (body, done) => {
        submitted.push(body.kind);
        done(outcome);
      },
    },
  });
  return {
    submitted,
    logins,
    get: (url: string, cookie = '') => app.inject({ url, headers: { cookie } }),
    app,
  };
}

test('redirects to the identity provider, and completes the sign-in once on any node', async () => {
  const [one, other] = [createNode(), createNode()];
  const redirect = await one.get(`/login?for=${hashOf(TAB_CODE)}`);
  expect(redirect.statusCode).toBe(302);
  const setCookie = String(redirect.headers['set-cookie']);
  expect(setCookie).toMatch(
    /^conclave-login=[\w-]+; Path=\/login; Max-Age=600; HttpOnly; SameSite=Lax; Secure$/,
  );

  // The browser returns to another node, with the cookie of the first.
  const callbackUrl = await new LoginBrowser(identityProvider.ca).visit(
    String(redirect.headers.location),
    SITE,
  );
  const done = await other.get(callbackUrl.slice(SITE.length), `theme=dark; ${setCookie.split(';')[0]}`);
  expect(done.statusCode).toBe(302);
  const [, loginTicket = ''] = /^\/#entry=(.+)$/.exec(String(done.headers.location)) ?? [];
  expect(other.logins.verifyLoginTicket(loginTicket, TAB_CODE)).toMatchObject({ name: 'ann' });
  expect(done.headers['referrer-policy']).toBe('no-referrer');

  // The same callback is refused the second time.
  const again = await one.get(callbackUrl.slice(SITE.length), setCookie.split(';')[0]);
  expect([again.statusCode, again.headers.location]).toEqual([403, undefined]);
});

test('completes concurrent sign-ins from two tabs', async () => {
  const { get } = createNode();
  let cookie = '';
  /** Requests a URL with the cookie that the tabs share, stores the new one, and returns the redirect. */
  const open = async (url: string): Promise<string> => {
    const { headers } = await get(url, cookie);
    [cookie = ''] = String(headers['set-cookie']).split(';');
    return String(headers.location);
  };
  for (const url of [await open(`/login?for=${hashOf('one')}`), await open(`/login?for=${hashOf('two')}`)]) {
    const callbackUrl = await new LoginBrowser(identityProvider.ca).visit(url, SITE);
    expect(await open(callbackUrl.slice(SITE.length))).toMatch(/^\/#entry=/);
  }
  // No sign-in is pending, so the cookie is empty.
  expect(cookie).toBe('conclave-login=');
});

test('shows a refused user the reason, with HTML escaped', async () => {
  const { get } = createNode({ only: 'groups=<b>chat' });
  const redirect = await get(`/login?for=${hashOf(TAB_CODE)}`);
  const callbackUrl = await new LoginBrowser(identityProvider.ca).visit(
    String(redirect.headers.location),
    SITE,
  );
  const done = await get(
    callbackUrl.slice(SITE.length),
    String(redirect.headers['set-cookie']).split(';')[0],
  );
  expect(done.statusCode).toBe(403);
  expect(done.body).toContain('only admits users with groups=&lt;b&gt;chat');
  expect(done.headers['content-security-policy']).toContain("default-src 'none'");
});

test('answers 503 with alternatives while the identity provider is down', async () => {
  const { get } = createNode();
  identityProvider.close();
  const reply = await get(`/login?for=${hashOf(TAB_CODE)}`);
  expect(reply.statusCode).toBe(503);
  expect(reply.body).toMatch(
    /Sign-in with Example &amp; Sons is unavailable.*ask an operator for a password/,
  );
});

test.each(['/login', '/login?for=x', `/login?for=${'x'.repeat(44)}`, '/login?for=a&for=b'])(
  'answers 400 to %s',
  async (url) => {
    expect((await createNode().get(url)).statusCode).toBe(400);
  },
);

test('rate-limits failed callbacks to /login/done', async () => {
  const { get } = createNode();
  const replies: number[] = [];
  for (let i = 0; i < 25; i += 1) replies.push((await get('/login/done?code=x&state=y')).statusCode);
  // An address may make 20 attempts at once.
  expect(replies.slice(0, 20)).toEqual(Array.from({ length: 20 }, () => 403));
  expect(replies.at(-1)).toBe(429);
});

test('allows many successful sign-ins from one address', async () => {
  const { get } = createNode();
  // Each sign-in takes two requests. That makes 30, more than the 20 attempts that an address has.
  for (let i = 0; i < 15; i += 1) {
    const redirect = await get(`/login?for=${hashOf(TAB_CODE)}`);
    const callbackUrl = await new LoginBrowser(identityProvider.ca).visit(
      String(redirect.headers.location),
      SITE,
    );
    const done = await get(
      callbackUrl.slice(SITE.length),
      String(redirect.headers['set-cookie']).split(';')[0],
    );
    expect(done.headers.location).toMatch(/^\/#entry=/);
  }
});

test('rate-limits the commands submitted through an email link', async () => {
  const { app, submitted } = createNode();
  const confirm = async () => (await app.inject({ method: 'POST', url: '/mail/end?ticket=good' })).statusCode;
  const replies: number[] = [];
  for (let i = 0; i < 20; i += 1) replies.push(await confirm());
  // A link may be used ten times at once.
  expect(submitted).toHaveLength(10);
  expect(replies.at(-1)).toBe(429);
});

test.each(['confirm', 'end'])(
  '/mail/%s asks for confirmation on GET, and acts only on POST',
  async (action) => {
    const { app, get, submitted } = createNode();
    const confirmPage = await get(`/mail/${action}?ticket=good`);
    expect(confirmPage.body).toContain(
      `<p>${action}?</p><form method="post"><button>Yes &lt;b&gt;</button></form>`,
    );
    expect(submitted).toEqual([]);

    // This is the request with which a mail client unsubscribes in one click.
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    const payload = 'List-Unsubscribe=One-Click';
    const post = (url: string, to = app) => to.inject({ method: 'POST', url, payload, headers: form });
    expect((await post(`/mail/${action}?ticket=good`)).body).toContain('<p>Done.</p>');
    expect(submitted).toEqual(['mailed']);

    // A node that cannot submit the command answers 503, and a missing or wrong ticket gets 404.
    expect((await post(`/mail/${action}?ticket=good`, createNode({}, 'refused').app)).statusCode).toBe(503);
    for (const url of [`/mail/${action}`, `/mail/${action}?ticket=bad`]) {
      expect((await get(url)).statusCode).toBe(404);
      expect((await post(url)).statusCode).toBe(404);
    }
  },
);

test('shows the page of an email link in the language of the browser', async () => {
  const { app } = createNode();
  const headers = { 'accept-language': 'fr-CH, fr;q=0.9' };
  const { body } = await app.inject({ url: '/mail/end?ticket=bad', headers });
  expect(body).toMatch(/<html lang="fr">.*Ce lien est invalide/);
});
