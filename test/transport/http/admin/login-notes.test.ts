/* What operators are told about second factors, `loginDays` and `sso require all`. */

import { describe, expect, it } from 'vitest';
import { NO_PASSWORD } from '../../../../src/chat/state/settings-and-hooks.ts';
import { watchConsequences } from '../../../../src/transport/http/admin/consequences.ts';
import { n1 } from '../../../chat/harness.ts';
import { SEED, codeAt } from '../../../support/authenticator.ts';
import { operatedChat } from './operated-chat.ts';

const PROVIDER = { issuer: 'https://login.example.com', client: 'chat', only: 'everyone' };

/** ann has a second factor and an address, and ben only a password. */
function startNode() {
  const node = operatedChat();
  const { chat, operate, request } = node;
  const factor = { use: 'enrol', seed: SEED, code: codeAt(0), wallTimeMs: 0 } as const;
  chat.do(chat.connect(), { kind: 'create', name: 'ann', passwordHash: 'hash', factor });
  operate({ kind: 'address', name: 'ann', mail: 'ann@example.com' });

  const post = async (url: string, body = {}): Promise<string> => (await request('POST', url, body)).message;
  return { ...node, post, ben: chat.createUser('ben', n1, 'hash') };
}

describe('the reply to settings', () => {
  it('names the accounts without a factor, except banned ones and the bots of webhooks', async () => {
    const { chat, post, ben } = startNode();
    await post('/login', PROVIDER);
    chat.do(chat.connect(), { kind: 'vouch', company: 'lee', name: 'lee', mail: '', displayName: '' });
    for (const name of ['guest', 'eve']) chat.createUser(name);
    await post('/people/eve/ban');
    chat.do(ben, { kind: 'found', room: '#ops', entry: 'open', shows: 'all' });
    await post('/webhooks', { room: 'ops', name: 'ci' });
    expect(chat.names()).toContain('ci-bot');

    expect((await post('/settings', { secondFactor: 'all' })).split('\n').slice(2, -1)).toEqual([
      expect.stringContaining('The first person to enter it'),
      'No second factor: ben.',
      'No second factor, but linked to single sign-on: lee.',
      'Shut out, because they have no password: guest.',
      expect.stringContaining('reset-password NAME'),
      expect.stringContaining('bots and IRC clients'),
    ]);
  });

  it('names only the accounts that the setting covers, and at most 20', async () => {
    const { chat, post } = startNode();
    for (let n = 1; n <= 21; n += 1) chat.createUser(`user${n}`, n1, 'hash');
    for (const name of ['ann', 'ben']) await post(`/people/${name}/admin`);

    expect(await post('/settings', { secondFactor: 'administrators' })).toContain('factor: ben.\n');
    expect(await post('/settings', { secondFactor: 'all' })).toContain('user19 and 2 more');
  });

  it('says whose logins loginDays ends, and warns of nothing when both are switched off', async () => {
    const { post } = startNode();
    expect(await post('/settings', { loginDays: 30 })).toMatch(/30 days after.*\n.* bots /);
    expect((await post('/settings', { loginDays: 0, secondFactor: null })).split('\n')).toHaveLength(3);
  });
});

describe('the reply to grant-admin', () => {
  it('reports a logout only for a user who lacks a required factor', async () => {
    const { post, request } = startNode();
    expect(await post('/people/ben/admin')).not.toContain('logged out');
    await request('DELETE', '/people/ben/admin');

    await post('/settings', { secondFactor: 'administrators' });
    expect(await post('/people/ann/admin')).not.toContain('logged out');
    expect(await post('/people/ben/admin')).toContain('is logged out');
    expect(await request('GET', '/people/ben')).toMatchObject({ logins: 0 });
  });
});

describe('the reply to reset-password', () => {
  it.each([
    [{}, /^The second factor remains.*\nOther ways .* ann@example.com together with a code\.\n/],
    [{ removesFactor: true }, /^Removed the second factor\.\nThe email address \S+ cannot open.*$/],
    [{ revokesAll: true }, /^Removed the second factor\.$/],
  ])('says what %j does to the factor and the address', async (flags, reply) => {
    // This bypasses the route, whose password hash is slow.
    const { chat, operate } = startNode();
    const command = { kind: 'reset', name: 'ann', passwordHash: 'other', forMs: 1_000, ...flags } as const;
    const consequences = watchConsequences(command, chat.machine.people());
    operate(command);

    expect((await consequences(chat.machine.people())).join('\n')).toMatch(reply);
  });
});

describe("an account's JSON", () => {
  it('says whether it has a factor, without its seed or other internal fields', async () => {
    const { request } = startNode();
    const { people } = await request('GET', '/people');
    const { records } = await request('POST', '/people/ann/export');

    expect(people).toMatchObject([{ secondFactor: true }, { secondFactor: false }]);
    expect(records[0]).toMatchObject({ kind: 'account', secondFactor: true });
    expect(JSON.stringify([people, records])).not.toMatch(new RegExp(`${SEED}|signIn|hasLostFactor`, 'i'));
  });
});

describe('GET /login/missing-factors', () => {
  function startAndAsk() {
    const node = startNode();
    const problems = async (): Promise<unknown> =>
      (await node.request('GET', '/login/missing-factors')).problems;
    return { ...node, problems };
  }

  it('names the accounts without a factor while one is required of them, with what to do', async () => {
    const { chat, post, problems } = startAndAsk();
    chat.createUser('guest');
    expect(await problems()).toEqual([]);

    await post('/settings', { secondFactor: 'administrators' });
    expect(await problems()).toEqual([]);

    await post('/settings', { secondFactor: 'all' });
    expect(await problems()).toEqual([
      expect.stringMatching(/: ben\. .* users ban NAME$/),
      expect.stringMatching(/: guest\. .* users reset-password NAME$/),
    ]);

    for (const name of ['ben', 'guest']) await post(`/people/${name}/ban`);
    expect(await problems()).toEqual([]);
  });

  it('names a user of single sign-on only while a password works', async () => {
    const { chat, post, problems, ben } = startAndAsk();
    await post('/login', PROVIDER);
    chat.do(chat.connect(), { kind: 'vouch', company: 'lee', name: 'lee', mail: '', displayName: '' });
    chat.do(ben, { kind: 'vouch', company: 'ben', name: 'ben', mail: '', displayName: '' });
    await post('/settings', { secondFactor: 'all' });
    expect(await problems()).toEqual([expect.stringMatching(/sign-on: ben\. .* sso require on$/)]);

    await post('/login/required', { required: 'on' });
    expect(await problems()).toEqual([]);
  });
});

describe('an account without a usable password or a link', () => {
  it('lacks neither a factor nor a link, until it has an address', async () => {
    const { chat, post, request, operate } = startNode();
    chat.createUser('echo', n1, NO_PASSWORD);
    await post('/login', PROVIDER);
    await post('/login/required', { required: 'on' });
    const lists = async (): Promise<readonly string[]> => [
      await post('/settings', { secondFactor: 'all' }),
      JSON.stringify(await request('GET', '/login/missing-factors')),
      JSON.stringify(await request('GET', '/login/unlinked')),
    ];

    for (const list of await lists()) expect(list).not.toContain('echo');

    operate({ kind: 'address', name: 'echo', mail: 'echo@example.com' });
    for (const list of await lists()) expect(list).toContain('echo');
  });
});

describe('GET /login/unlinked', () => {
  it('says that the accounts must link under sso require all', async () => {
    const { post, request } = startNode();
    await post('/login', PROVIDER);
    await post('/login/required', { required: 'all' });

    expect(await request('GET', '/login/unlinked')).toEqual({
      count: 2,
      names: ['ann', 'ben'],
      mustLink: true,
    });
  });
});
