/* What operators are told about replaced settings and ways into an account, and the renewal of the secret. */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { operatedChat } from './operated-chat.ts';

const SETTINGS = {
  issuer: 'https://old.example',
  client: 'chat',
  secret: 'hush',
  name: 'Acme',
  only: 'groups=staff',
  mail: 'trusted',
  days: 5,
} as const;
const SETUP = { kind: 'login', login: 'on', ...SETTINGS } as const;

/** ann and eve have signed in through the provider. Only ann has an address. */
function startNode() {
  const node = operatedChat();
  node.operate(SETUP);
  for (const [name, mail] of Object.entries({ ann: 'ann@example.com', eve: '' }))
    node.chat.do(node.chat.connect(), { kind: 'vouch', company: name, name, mail, displayName: '' });

  const post = async (url: string, body = {}): Promise<string> =>
    (await node.request('POST', url, body)).message;
  return { ...node, post, people: node.chat.machine.people() };
}

describe('the reply to sso setup', () => {
  it('says who is admitted, and names each replaced value except the secret', async () => {
    const { post } = startNode();
    expect(await post('/login', SETTINGS)).toMatch(/\nAdmitted: only users with the claim groups=staff.\n/);

    const message = await post('/login', {
      issuer: SETTINGS.issuer,
      client: 'chat',
      name: 'Acme',
      only: 'everyone',
    });
    expect(message.split('\n').slice(2)).toEqual([
      'Admitted: everyone with an account at https://old.example.',
      expect.stringContaining('The signature check of ID tokens is on'),
      'Replaced --only: it was groups=staff, and is now everyone.',
      'Replaced --mail: it was trusted, and is now verified.',
      'Replaced --days: it was 5, and is now 30.',
      expect.stringContaining('Removed the client secret.'),
    ]);
    expect(message).not.toContain('hush');
  });

  it('lists the steps of a move to a new issuer', async () => {
    const { post } = startNode();
    await post('/people/eve/ban');

    const message = await post('/login', { ...SETTINGS, issuer: 'https://new.example' });
    expect(message).toMatch(/:\neve \(banned\):\n.* set-email eve ADDRESS\n.* sso unlink --all$/);
    for (const body of [{}, { name: 'ann', all: true }])
      expect(await post('/login/unlink', body)).toContain('either the name of an account, or --all');
    expect(await post('/login/unlink', { all: true })).toMatch(/^Unlinked 2 accounts[^]*set-email eve/);
  });
});

describe('expired accounts', () => {
  /** Ann and the banned eve last signed in 40 days ago, the administrator lee 10, and kim now. */
  function withExpired() {
    const node = startNode();
    const signIn = (name: string, daysLater: number): void => {
      node.chat.advanceTime(daysLater * DAY_MS);
      node.chat.do(node.chat.connect(), { kind: 'vouch', company: name, name, mail: '', displayName: '' });
    };
    signIn('lee', 30);
    signIn('kim', 10);
    node.chat.createUser('guest');
    node.operate({ kind: 'grant-admin', name: 'lee' });
    node.operate({ kind: 'ban', name: 'eve', note: '' });
    return node;
  }
  const toBan = (message: string) => Array.from(message.matchAll(/users ban ([a-z]+)/g), ([, name]) => name);

  it.each<[string, object, readonly string[]]>([
    ['sso off', { issuer: 'off' }, ['lee', 'ann']],
    ['a new issuer', { ...SETTINGS, issuer: 'https://new.example' }, ['lee', 'ann']],
    ['a new client', { ...SETTINGS, client: 'other' }, ['lee', 'ann']],
    ['another --only', { ...SETTINGS, only: 'everyone' }, ['lee', 'ann']],
    ['a larger --days', { ...SETTINGS, days: 30 }, ['lee']],
    ['a smaller --days', { ...SETTINGS, days: 1 }, []],
    ['a new name', { ...SETTINGS, name: 'Other' }, []],
    ['sso on', { issuer: 'on' }, []],
  ])('are named as far as %s reopens them', async (_, body, names) => {
    expect(toBan(await withExpired().post('/login', body))).toEqual(names);
  });

  it('are named when all addresses become trusted, and again during a move', async () => {
    const { post } = withExpired();
    expect(toBan(await post('/login', { ...SETTINGS, mail: 'verified' }))).toEqual([]);
    expect(toBan(await post('/login', SETTINGS))).toEqual(['lee', 'ann']);

    await post('/login', { ...SETTINGS, issuer: 'https://new.example' });
    expect(toBan(await post('/login', { issuer: 'on' }))).toEqual(['lee', 'ann']);
    expect(toBan(await post('/login/unlink', { all: true }))).toEqual(['lee', 'ann']);
  });

  it('are named when one is unlinked, and when it then gets an address', async () => {
    const { post } = withExpired();
    const setAddress = (name: string) => post(`/people/${name}/address`, { mail: `${name}@new.example` });
    expect(toBan(await setAddress('lee'))).toEqual([]);

    for (const [name, names] of Object.entries({ lee: ['lee'], kim: [], eve: [] })) {
      expect(toBan(await post('/login/unlink', { name }))).toEqual(names);
      expect(toBan(await setAddress(name))).toEqual(names);
    }
  });

  it('are listed by GET /login/expired, also while single sign-on is off', async () => {
    const { post, request } = withExpired();
    const listed = { count: 2, first: [{ name: 'lee', isAdministrator: true }, { name: 'ann' }] };
    expect(await request('GET', '/login/expired')).toMatchObject(listed);

    expect(await post('/login', { issuer: 'off' })).toContain(
      'lee (administrator, last single sign-on 1970-01-31):\n    npx --no conclave users ban lee\n',
    );
    expect(await request('GET', '/login/expired')).toMatchObject(listed);
    expect(await operatedChat().request('GET', '/login/expired')).toEqual({ count: 0, first: [] });
  });

  it('include those that have expired while the chat was idle', async () => {
    const { submit, request } = startNode();
    submit({ kind: 'clock', wallTimeMs: Date.now() - 6 * DAY_MS });
    expect((await request('GET', '/login/expired')).count).toBe(2);
  });

  it('are counted beyond the first 100', async () => {
    const { chat, post } = startNode();
    for (const name of Array.from({ length: 100 }, (_, n) => `u${n}x`))
      chat.do(chat.connect(), { kind: 'vouch', company: name, name, mail: '', displayName: '' });
    chat.advanceTime(5 * DAY_MS);

    expect(await post('/login', { issuer: 'off' })).toMatch(/ban u97x\n {2}and 2 more: .*users list --json$/);
  });
});

describe('POST /login/secret', () => {
  it('changes only the secret, also while the service is off', async () => {
    const { post, people } = startNode();
    const [before, stored] = [people.provider, people.access.storedProvider];
    expect(await post('/login/secret', { secret: '' })).toContain('must not be empty');
    expect(await post('/login/secret', { secret: 'second' })).toContain('Renewed');
    expect(people.provider).toEqual({ ...before, secret: 'second' });

    await post('/login', { issuer: 'off' });
    await post('/login/secret', { secret: 'third' });
    expect([people.provider, people.access.storedProvider]).toEqual([null, { ...stored, secret: 'third' }]);
  });

  it('is refused before the first setup', async () => {
    expect((await operatedChat().request('POST', '/login/secret', { secret: 'new' })).code).toBe('refused');
  });
});

describe('the reply to a password reset', () => {
  it('names the other ways in, and offers --revoke-all', async () => {
    const { post } = startNode();
    const message = await post('/people/ann/password');
    expect(message).toContain('the email address ann@example.com, and its link to single sign-on');
    expect(message).toContain('reset-password ann --revoke-all');
    expect(await post('/people/ann/password', { revokeAll: true })).toMatch(/\nNothing else opens .*$/);
  });
});

it('a list skips an address that --to has emailed, and a ban names the shared code that it ends', async () => {
  const { post } = startNode();
  await post('/mail', { server: 'smtp://mail.example', from: 'chat@example.com' });
  await post('/invitations', { to: 'Eve@example.com, bob@example.com' });
  expect(await post('/invitations/each', { to: 'eve@example.com' })).toContain('not invited again');

  await post('/people/eve/address', { mail: 'eve@example.com' });
  expect(await post('/people/eve/ban')).toContain('Revoked invitation 1,');
});

it('a ban revokes the open invitation with which the user signed up', async () => {
  const { post, operate, chat } = startNode();
  operate({ kind: 'invite', key: 'code', uses: 5, forMs: 60_000, note: '' });
  chat.do(chat.connect(), { kind: 'register', invitation: 'code', name: 'zoe', passwordHash: 'x' });
  expect(await post('/people/zoe/ban')).toContain('Revoked invitation 1,');
  expect(chat.machine.people().invitations).toEqual([]);
});

it('the reply to push services names those that it drops', async () => {
  const { post } = startNode();
  expect(await post('/push/services', { services: 'a.example:443 b.example:443' })).not.toContain('Dropped');
  expect(await post('/push/services', { services: 'B.example:443' })).toContain('list: a.example:443.');
});
