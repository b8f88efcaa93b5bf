import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { fetchImportFacts } from '../../../src/cli/import-export/import-command.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
});

/** Nodes of which the first one leads. Each gives the facts that are named here, or has no such route. */
async function nodesWith(facts: readonly (object | null)[]): Promise<string> {
  const made = facts.map(() => createServer());
  servers.push(...made);
  for (const server of made) await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const https = made.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  const members = https.map((http, at) => ({
    id: `n${at + 1}`,
    role: 'voter',
    http,
    peer: http,
    client: http,
  }));
  for (const [at, server] of made.entries())
    server.on('request', ({ method, url }, reply) => {
      const role = at === 0 ? 'leader' : 'follower';
      const known =
        url === '/status' ? { node: `n${at + 1}`, role, leader: 'n1', term: 1, members } : facts[at];
      const message = `There is no ${method} ${url}; there are the pages / and /cluster.`;
      reply.statusCode = known === null ? 404 : 200;
      reply.end(JSON.stringify(known ?? { code: 'not-found', message }));
    });
  return https[0] ?? '';
}

it('an import says what to do where all nodes run an earlier program', async () => {
  const ask = await nodesWith([null, null]);
  expect(await fetchImportFacts({ ask })).toMatch(/an older version.*conclave upgrade/);
});

it('an import asks a node that knows imports, whoever leads', async () => {
  const ask = await nodesWith([null, { takes: false }]);
  expect(await fetchImportFacts({ ask })).toEqual({ takes: false });
});
