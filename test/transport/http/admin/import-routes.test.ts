/*
 * `conclave import` reads the chat's current users and rooms from `GET /import`, and posts another chat's
 * history in batches. `adminSourceWith` is a stub node that refuses all commands. `secretReaderKey` is the
 * TLS key of an operator who has the cluster secret.
 */

import { fastify } from 'fastify';
import { expect, it } from 'vitest';
import { requestHttp } from '../../../../src/cli/api/query-node.ts';
import {
  secretReaderKey,
  newSecret,
  operatorFinder,
  credentialsFor,
} from '../../../../src/secrets/cluster-keys.ts';
import { startHttpServer } from '../../../../src/transport/http/http-server.ts';
import { addImportRoutes } from '../../../../src/transport/http/admin/import-routes.ts';
import { Chat, n1 } from '../../../chat/harness.ts';
import { adminSourceWith } from './stub-admin-source.ts';
import { statusWith } from '../stub-status.ts';

it('GET /import answers 503 until the node is up to date', async () => {
  const secret = newSecret();
  let isCurrent = false;
  const { imports } = adminSourceWith();
  const server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith({ imports: { ...imports, isCurrentWithin: async () => isCurrent } }),
    findOperator: operatorFinder({ secrets: [secret], plainPeers: 'refused', operators: [] }),
    maxConnections: 8,
  });
  const credentials = credentialsFor([secretReaderKey(secret, 'root', 'oslo')], 'refused');
  const getImport = () =>
    requestHttp(`127.0.0.1:${server.address.port}`, '/import', { timeoutMs: 10_000, credentials });
  const whileBehind = await getImport();
  expect([whileBehind.status, whileBehind.json()]).toMatchObject([503, { code: 'no-leader' }]);
  isCurrent = true;
  const whenCurrent = await getImport();
  expect([whenCurrent.status, whenCurrent.json()]).toMatchObject([200, { people: [], rooms: [] }]);
  await server.close();
});

/** An empty first batch, which would create the room #old from the Slack channel C1. */
const BATCH = {
  origin: 'slack C1',
  beginning: { kind: 'room', name: '#old', topic: '', aside: '' },
  after: 0,
  authors: [],
  lines: [],
  opening: null,
};

it('POST /import answers 503 on a node that has not applied its log yet', async () => {
  const app = fastify();
  const source = adminSourceWith();
  addImportRoutes(app, { ...source.imports, isCurrentWithin: async () => false }, source);

  expect((await app.inject({ method: 'POST', url: '/import', body: BATCH })).statusCode).toBe(503);
  await app.close();
});

it('POST /import?files=required refuses a batch whose file the rules would drop', async () => {
  const app = fastify();
  const source = adminSourceWith();
  const views = new Chat().machine.exportViews();
  addImportRoutes(app, { ...source.imports, exportViews: () => views }, source);

  const file = {
    id: 'a'.repeat(32),
    name: 'a',
    type: '',
    bytes: views.facts().limits.files + 1,
    checksum: '',
  };
  const line = {
    by: 0,
    laterMs: 1,
    answersBeforeMs: 0,
    kind: 'text',
    text: '',
    reactions: [],
    isPinned: false,
  };
  const body = { ...BATCH, lines: [{ ...line, file }] };
  const answer = await app.inject({ method: 'POST', url: '/import?files=required', body });
  await app.close();
  expect(answer.json()).toMatchObject({ why: 'full', message: expect.stringContaining('filesMB') });
});

it('POST /import/people refuses guests while sign-up is open, and names the fix', async () => {
  const app = fastify().decorateRequest('operator', 'root');
  const source = adminSourceWith();
  const chat = new Chat();
  const imports: typeof source.imports = {
    ...source.imports,
    exportViews: () => chat.machine.exportViews(),
    importBatch: (command, done) => done('done', chat.do({ node: n1, number: 0 }, command)),
  };
  addImportRoutes(app, imports, source);

  const body = { from: 'slack', people: [], asGuests: true };
  const answer = await app.inject({ method: 'POST', url: '/import/people', body });
  await app.close();
  expect([answer.statusCode, answer.body]).toEqual([409, expect.stringContaining('registration invited')]);
});

it('POST /import validates a batch in a later event loop turn than it parses it', async () => {
  const app = fastify();
  const events: string[] = [];
  app.addHook('preHandler', (request, _reply, done) => {
    setImmediate(() => events.push('the turn has ended'));

    // Validation is the first step that reads the body.
    const get = (): readonly never[] => {
      events.push('validated');
      return [];
    };
    Object.defineProperty(request.body, 'lines', { get });
    done();
  });
  const source = adminSourceWith();
  addImportRoutes(app, source.imports, source);
  await app.inject({ method: 'POST', url: '/import', body: BATCH });
  await app.close();
  expect(events.slice(0, 2)).toEqual(['the turn has ended', 'validated']);
});

// The status 400 means that the body is invalid, and 503 that it was submitted.
it.each([
  ['/import', BATCH, 503],
  ['/import', { ...BATCH, displayName: 'Büro', isLate: true, comments: [0] }, 503],
  ['/import', { ...BATCH, displayName: 'ann-ben~17' }, 400],
  ['/import', { ...BATCH, oldName: 'ops' }, 503],
  ['/import', { ...BATCH, oldName: 'x'.repeat(161) }, 400],
  ['/import/revoke', { origin: 'slack C1', members: [], closes: true, archives: false }, 503],
  ['/import/people', { from: 'slack', people: [] }, 503],
  ['/import/people', { from: 'slack', people: [], asGuests: true }, 503],
])('submits only valid imports: %s %j', async (path, body, status) => {
  const secret = newSecret();
  const server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith(),
    findOperator: operatorFinder({ secrets: [secret], plainPeers: 'refused', operators: [] }),
    maxConnections: 8,
  });
  const credentials = credentialsFor([secretReaderKey(secret, 'root', 'oslo')], 'refused');
  const options = { method: 'POST', body, timeoutMs: 10_000, credentials } as const;
  const answer = await requestHttp(`127.0.0.1:${server.address.port}`, path, options);
  await server.close();
  // This node has no majority, so 503 means that it submitted the command.
  expect(answer.status).toBe(status);
});
