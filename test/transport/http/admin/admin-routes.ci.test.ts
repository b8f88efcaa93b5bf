/*
 * The HTTP routes with which an operator changes the cluster. Each request becomes an admin request to a fake
 * node.
 */

import { describe, expect, it } from 'vitest';
import type { AdminAnswer, AdminRequest } from '../../../../src/raft/driver/membership-policy.ts';
import { buildHttpApp, type HttpServerOptions } from '../../../../src/transport/http/http-server.ts';
import { statusWith } from '../stub-status.ts';
import { sendAllAsOperator } from './as-operator.ts';
import { adminSourceWith } from './stub-admin-source.ts';

const n4 = { id: 'n4', peer: '192.0.2.14:7001', client: '192.0.2.14:6666', http: '192.0.2.14:8001' };

/** A fake node that records every admin request and always gives the same answer. */
function nodeThatAnswers(answer: AdminAnswer): {
  readonly adminRequests: AdminRequest[];
  readonly app: ReturnType<typeof buildHttpApp>;
} {
  const adminRequests: AdminRequest[] = [];
  const options: HttpServerOptions = {
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith({
      administer: (adminRequest, done) => {
        adminRequests.push(adminRequest);
        done(answer);
      },
      httpAddressOf: (node) => (node === 'n2' ? '127.0.0.1:8002' : null),
      settings: () => ({ openAccounts: 'loopback' }),
    }),
    maxConnections: 8,
  };
  return { adminRequests, app: buildHttpApp(options) };
}

const done: AdminAnswer = { kind: 'done', what: 'It is done.' };

describe('admin routes', () => {
  sendAllAsOperator();

  // Each row has the method, the path and the body, and the admin request that the node must get.
  it.each([
    ['POST', '/members', n4, { kind: 'add-member', member: { ...n4, folderId: null } }],
    [
      'POST',
      '/members',
      { ...n4, folderId: 'ab'.repeat(16) },
      { kind: 'add-member', member: { ...n4, folderId: 'ab'.repeat(16) } },
    ],
    ['DELETE', '/members/n3', undefined, { kind: 'remove-member', id: 'n3' }],
    [
      'POST',
      '/members/n3/replace',
      n4,
      { kind: 'replace-member', old: 'n3', member: { ...n4, folderId: null } },
    ],
    ['POST', '/transfer', undefined, { kind: 'transfer', to: null }],
    ['POST', '/transfer', { to: 'n2' }, { kind: 'transfer', to: 'n2' }],
    ['POST', '/upgrade', undefined, { kind: 'raise-version' }],
    ['POST', '/snapshot', {}, { kind: 'take-snapshot' }],
  ] as const)(
    'passes %s %s to the node and returns its answer',
    async (method, url, payload, adminRequest) => {
      const { app, adminRequests } = nodeThatAnswers(done);
      const reply = await app.inject({ method, url, ...(payload === undefined ? {} : { payload }) });
      expect([reply.statusCode, reply.json()]).toEqual([200, { code: 'done', message: 'It is done.' }]);
      expect(adminRequests).toEqual([adminRequest]);
    },
  );

  it('answers 409 with the reason if the node refuses', async () => {
    const { app } = nodeThatAnswers({ kind: 'refused', why: 'Another change is under way.' });
    const reply = await app.inject({ method: 'POST', url: '/members', payload: n4 });
    expect([reply.statusCode, reply.json()]).toEqual([
      409,
      { code: 'refused', message: 'Another change is under way.' },
    ]);
  });

  it('answers 504 if an upgrade may still take effect', async () => {
    const { app } = nodeThatAnswers({ kind: 'refused', why: 'the leader changed', inDoubt: true });
    const reply = await app.inject({ method: 'POST', url: '/upgrade' });
    expect([reply.statusCode, reply.json().code]).toEqual([504, 'unknown']);
  });

  it('redirects from a follower to the leader with 307', async () => {
    const { app } = nodeThatAnswers({ kind: 'not-leader', leader: 'n2' as never });
    const reply = await app.inject({ method: 'DELETE', url: '/members/n3' });
    expect(reply.statusCode).toBe(307);
    expect(reply.headers.location).toBe('http://127.0.0.1:8002/members/n3');
    expect(reply.json()).toMatchObject({ code: 'not-leader', leader: 'n2', http: '127.0.0.1:8002' });
  });

  it.each([null, 'n3'])(
    'answers 503 if the leader or its address is unknown (leader: %s)',
    async (leader) => {
      const { app } = nodeThatAnswers({ kind: 'not-leader', leader: leader as never });
      const reply = await app.inject({ method: 'POST', url: '/upgrade' });
      expect([reply.statusCode, reply.json().code]).toEqual([503, 'no-leader']);
      expect(reply.json().message).toMatch(/^Nothing was done: /);
    },
  );

  it.each([
    ['/members', { id: 'n4' }, 'peer must be host:port'],
    ['/members', { ...n4, id: 'N 4' }, 'id must be the id of a node'],
    ['/members', { ...n4, peer: '0.0.0.0:7001' }, 'peer must be a host that the other nodes can reach'],
    ['/members', { ...n4, http: '192.0.2.14:0' }, 'http must be host:port with a nonzero port'],
    ['/members', { ...n4, htpp: 'x' }, 'Unrecognized key: "htpp"'],
    ['/members', [], 'expected object'],
    ['/members/n_3/replace', n4, 'must be the id of a node'],
    ['/transfer', { to: 7 }, 'to must be the id of a node'],
  ])('answers 400 with the validation error for %s with %j', async (url, payload, why) => {
    const { app, adminRequests } = nodeThatAnswers(done);
    const reply = await app.inject({ method: 'POST', url, payload });
    expect([reply.statusCode, reply.json().code]).toEqual([400, 'bad-request']);
    expect(reply.json().message).toContain(why);
    expect(adminRequests).toEqual([]);
  });

  it('serves the settings for joining nodes at /settings', async () => {
    const { app } = nodeThatAnswers(done);
    expect((await app.inject('/settings')).json()).toEqual({ openAccounts: 'loopback' });
  });
});

it.each(['127.0.0.1', '::1', '192.0.2.7'])(
  'answers 403 to a caller at %s who has no key',
  async (remoteAddress) => {
    const { app, adminRequests } = nodeThatAnswers(done);
    const reply = await app.inject({ method: 'POST', url: '/members', payload: n4, remoteAddress });
    expect([reply.statusCode, reply.json().code]).toEqual([403, 'not-allowed']);
    expect(reply.json().message).toContain("read access to this node's data folder");
    expect(adminRequests).toEqual([]);
  },
);
