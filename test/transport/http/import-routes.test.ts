import { expect, it } from 'vitest';
import { askHttp } from '../../../src/cli/ask-node.ts';
import { holderKey, newSecret, operatorFinder, credentialsFor } from '../../../src/keys/cluster-keys.ts';
import { startHttpServer } from '../../../src/transport/http/http-server.ts';
import { adminSourceWith } from './admin-source.ts';
import { statusWith } from './statuses.ts';

it('an import hears what the cluster has only from a node that has all of it', async () => {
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
  const credentials = credentialsFor([holderKey(secret, 'root', 'oslo')], 'refused');
  const ask = () =>
    askHttp(`127.0.0.1:${server.address.port}`, '/import', { timeoutMs: 10_000, credentials });
  const behind = await ask();
  expect([behind.status, behind.json()]).toMatchObject([503, { code: 'no-leader' }]);
  isCurrent = true;
  const facts = await ask();
  expect([facts.status, facts.json()]).toMatchObject([200, { people: [], rooms: [] }]);
  await server.close();
});
