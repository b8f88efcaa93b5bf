import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Provider } from '../../../src/chat/state/login-and-mail.ts';
import { buildHttpApp } from '../../../src/transport/http/http-server.ts';
import type { TaskOutcome } from '../../../src/transport/pipe/submissions.ts';
import { SingleSignOn, hashOf } from '../../../src/transport/sso/single-sign-on.ts';
import { ProviderClient } from '../../../src/transport/sso/provider.ts';
import { CLIENT, CompanyProvider, LoginBrowser } from '../../support/company-provider.ts';
import { adminSourceWith } from './admin/admin-source.ts';
import { statusWith } from './statuses.ts';

const SITE = 'https://chat.example.com';
const TAB = 'the code of a tab';

let company: CompanyProvider;
beforeEach(async () => {
  company = await CompanyProvider.open([`${SITE}/login/done`]);
});
afterEach(() => company.close());

/** One of several nodes behind one name. */
function node(provider: Partial<Provider> = {}, ended: TaskOutcome = 'done') {
  const { issuer } = company;
  const told: string[] = [];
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
    client: new ProviderClient(company.ca),
    nowMs: () => Date.now(),
  });
  const app = buildHttpApp({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    logins,
    mail: {
      resolveLink: (what, ticket) =>
        ticket === 'good'
          ? {
              question: `${what}?`,
              button: 'Yes <b>',
              done: 'Done.',
              body: { kind: 'mailed', account: 7 as never, upTo: 0 },
            }
          : null,
      submitLinkCommand: (body, done) => {
        told.push(body.kind);
        done(ended);
      },
    },
  });
  return { told, logins, get: (url: string, cookie = '') => app.inject({ url, headers: { cookie } }), app };
}

test('a browser goes to the company, and comes back to the page through another node', async () => {
  const [one, other] = [node(), node()];
  const begun = await one.get(`/login?for=${hashOf(TAB)}`);
  expect(begun.statusCode).toBe(302);
  const header = String(begun.headers['set-cookie']);
  expect(header).toMatch(
    /^conclave-login=[\w-]+; Path=\/login; Max-Age=600; HttpOnly; SameSite=Lax; Secure$/,
  );
  const back = await new LoginBrowser(company.ca).visit(String(begun.headers.location), SITE);
  const done = await other.get(back.slice(SITE.length), `theme=dark; ${header.split(';')[0]}`);
  expect(done.statusCode).toBe(302);
  const [, ticket = ''] = /^\/#entry=(.+)$/.exec(String(done.headers.location)) ?? [];
  expect(other.logins.verifyTicket(ticket, TAB)).toMatchObject({ name: 'ann' });
  expect(done.headers['referrer-policy']).toBe('no-referrer');
  const again = await one.get(back.slice(SITE.length), header.split(';')[0]);
  expect([again.statusCode, again.headers.location]).toEqual([403, undefined]);
});

test('two tabs that began a sign-in both finish it', async () => {
  const { get } = node();
  let cookie = '';
  const open = async (url: string): Promise<string> => {
    const { headers } = await get(url, cookie);
    [cookie = ''] = String(headers['set-cookie']).split(';');
    return String(headers.location);
  };
  for (const url of [await open(`/login?for=${hashOf('one')}`), await open(`/login?for=${hashOf('two')}`)]) {
    const back = await new LoginBrowser(company.ca).visit(url, SITE);
    expect(await open(back.slice(SITE.length))).toMatch(/^\/#entry=/);
  }
  expect(cookie).toBe('conclave-login=');
});

test('who was refused there is told why, as text', async () => {
  const { get } = node({ only: 'groups=<b>chat' });
  const begun = await get(`/login?for=${hashOf(TAB)}`);
  const back = await new LoginBrowser(company.ca).visit(String(begun.headers.location), SITE);
  const done = await get(back.slice(SITE.length), String(begun.headers['set-cookie']).split(';')[0]);
  expect(done.statusCode).toBe(403);
  expect(done.body).toContain('only admits users with groups=&lt;b&gt;chat');
  expect(done.headers['content-security-policy']).toContain("default-src 'none'");
});

test('while the company does not answer, people are told which ways are left', async () => {
  const { get } = node();
  company.close();
  const reply = await get(`/login?for=${hashOf(TAB)}`);
  expect(reply.statusCode).toBe(503);
  expect(reply.body).toMatch(
    /Sign-in with Example &amp; Sons is unavailable.*ask an operator for a password/,
  );
});

test.each(['/login', '/login?for=x', `/login?for=${'x'.repeat(44)}`, '/login?for=a&for=b'])(
  '%s does not begin a login',
  async (url) => {
    expect((await node().get(url)).statusCode).toBe(400);
  },
);

test('nobody calls the company again and again through a node', async () => {
  const { get } = node();
  const replies: number[] = [];
  for (let i = 0; i < 25; i += 1) replies.push((await get('/login/done?code=x&state=y')).statusCode);
  expect(replies.slice(0, 20)).toEqual(Array.from({ length: 20 }, () => 403));
  expect(replies.at(-1)).toBe(429);
});

test('all people of an office, who come from one address, can sign in at the same time', async () => {
  const { get } = node();
  for (let i = 0; i < 15; i += 1) {
    const begun = await get(`/login?for=${hashOf(TAB)}`);
    const back = await new LoginBrowser(company.ca).visit(String(begun.headers.location), SITE);
    const done = await get(back.slice(SITE.length), String(begun.headers['set-cookie']).split(';')[0]);
    expect(done.headers.location).toMatch(/^\/#entry=/);
  }
});

test('nobody fills the log of the nodes by saying yes again and again', async () => {
  const { app, told } = node();
  const says = async () => (await app.inject({ method: 'POST', url: '/mail/end?ticket=good' })).statusCode;
  const replies: number[] = [];
  for (let i = 0; i < 20; i += 1) replies.push(await says());
  expect(told).toHaveLength(10);
  expect(replies.at(-1)).toBe(429);
});

test.each(['confirm', 'end'])(
  'a link to /mail/%s does something only when somebody says so',
  async (what) => {
    const { app, get, told } = node();
    const asked = await get(`/mail/${what}?ticket=good`);
    expect(asked.body).toContain(`<p>${what}?</p><form method="post"><button>Yes &lt;b&gt;</button></form>`);
    expect(told).toEqual([]);
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    const payload = 'List-Unsubscribe=One-Click';
    const post = (url: string, to = app) => to.inject({ method: 'POST', url, payload, headers: form });
    expect((await post(`/mail/${what}?ticket=good`)).body).toContain('<p>Done.</p>');
    expect(told).toEqual(['mailed']);
    expect((await post(`/mail/${what}?ticket=good`, node({}, 'refused').app)).statusCode).toBe(503);
    for (const url of [`/mail/${what}`, `/mail/${what}?ticket=bad`]) {
      expect((await get(url)).statusCode).toBe(404);
      expect((await post(url)).statusCode).toBe(404);
    }
  },
);

test('a page to which a mail leads speaks the language of the browser', async () => {
  const { app } = node();
  const headers = { 'accept-language': 'fr-CH, fr;q=0.9' };
  const { body } = await app.inject({ url: '/mail/end?ticket=bad', headers });
  expect(body).toMatch(/<html lang="fr">.*Ce lien est invalide/);
});
