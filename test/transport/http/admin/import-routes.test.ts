/*
 * `conclave import` reads the chat's current users and rooms from `GET /import`, and posts another chat's
 * history in batches. `adminSourceWith` is a stub node that refuses all commands. `secretReaderKey` is the
 * TLS key of an operator who has the cluster secret.
 */

import { fastify } from 'fastify';
import { expect, it } from 'vitest';
import { ChatMachine } from '../../../../src/chat/chat-machine.ts';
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
  const exportViews = () => new ChatMachine().exportViews();
  addImportRoutes(app, { ...source.imports, exportViews, isCurrentWithin: async () => false }, source);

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
  app.addHook('preHandler', (_request, _reply, done) => {
    setImmediate(() => events.push('the turn has ended'));
    done();
  });
  const source = adminSourceWith();
  // Validation is the first step that reads the state through `exportViews`.
  const exportViews = (): ReturnType<typeof source.imports.exportViews> => {
    events.push('validated');
    return source.imports.exportViews();
  };
  addImportRoutes(app, { ...source.imports, exportViews }, source);
  await app.inject({ method: 'POST', url: '/import', body: BATCH });
  await app.close();
  expect(events.slice(0, 2)).toEqual(['the turn has ended', 'validated']);
});

// Each row is the cluster's version, the path, the body and the status. 409 means that the body needs a newer
// version, 400 that it is invalid, and 503 that it was submitted.
it.each([
  [5, '/import', BATCH, 503],
  [5, '/import', { ...BATCH, isLate: true }, 409],
  [5, '/import', { ...BATCH, displayName: 'Büro' }, 409],
  [5, '/import', { ...BATCH, comments: [0] }, 409],
  [5, '/import/revoke', { origin: 'slack C1', members: [], closes: true, archives: false }, 409],
  [6, '/import', { ...BATCH, displayName: 'Büro', isLate: true, comments: [0] }, 503],
  [6, '/import', { ...BATCH, displayName: 'ann-ben~17' }, 400],
  [7, '/import', { ...BATCH, oldName: 'ops' }, 409],
  [8, '/import', { ...BATCH, oldName: 'ops' }, 503],
  [8, '/import', { ...BATCH, oldName: 'x'.repeat(161) }, 400],
  [11, '/import/people', { from: 'slack', people: [] }, 503],
  [11, '/import/people', { from: 'slack', people: [], asGuests: true }, 409],
])('submits only imports that cluster version %i supports: %s %j', async (version, path, body, status) => {
  const secret = newSecret();
  const machine = new ChatMachine();
  machine.behaviourChanged(version);
  const { imports } = adminSourceWith();
  const server = await startHttpServer({
    address: { host: '127.0.0.1', port: 0 },
    source: { status: () => statusWith({}), ready: () => ({ ready: true, why: '' }) },
    admin: adminSourceWith({ imports: { ...imports, exportViews: () => machine.exportViews() } }),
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
