/*
 * Before an import, `conclave import` fetches the "import facts" from a node. Older versions lack that route.
 * `ask` is the address given with --ask, and the fact `takes` says whether the cluster accepts imports.
 */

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

/**
 * Starts a fake node for each element, and returns the address of the first, the leader. A node responds with
 * its element as the import facts (what the cluster can import). Null stands for an older version without
 * that route.
 */
async function startFakeNodes(facts: readonly (object | null)[]): Promise<string> {
  const nodes = facts.map(() => createServer());
  servers.push(...nodes);
  for (const server of nodes) await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const addresses = nodes.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  const members = addresses.map((http, index) => ({
    id: `n${index + 1}`,
    role: 'voter',
    http,
    peer: http,
    client: http,
  }));
  for (const [index, server] of nodes.entries())
    server.on('request', ({ method, url }, reply) => {
      const role = index === 0 ? 'leader' : 'follower';
      const body =
        url === '/status' ? { node: `n${index + 1}`, role, leader: 'n1', term: 1, members } : facts[index];
      const message = `There is no ${method} ${url}; there are the pages / and /cluster.`;
      reply.statusCode = body === null ? 404 : 200;
      reply.end(JSON.stringify(body ?? { code: 'not-found', message }));
    });
  return addresses[0] ?? '';
}

it('advises an upgrade if all nodes run a version without imports', async () => {
  const ask = await startFakeNodes([null, null]);
  expect(await fetchImportFacts({ ask })).toMatch(/an older version.*conclave upgrade/);
});

it('fetches the import facts from a follower if the leader runs an older version', async () => {
  const ask = await startFakeNodes([null, { takes: false }]);
  expect(await fetchImportFacts({ ask })).toEqual({ takes: false });
});
