/* Tests which cluster `conclave backup` saves. Stand-ins for two nodes answer with a status. */

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findNodes } from '../../../src/cli/admin/backup.ts';
import type { NodeStatus } from '../../../src/status/node-status.ts';
import { statusWith } from '../../transport/http/stub-status.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { memberOf } from './member-fixtures.ts';

/** n1 leads a cluster with this many messages. n2 has another chat, without a leader. */
async function findAmong(messages: number) {
  const statuses: NodeStatus[] = [];
  const addresses: string[] = [];
  for (const at of [0, 1]) {
    const server = createServer((_request, response) => response.end(JSON.stringify(statuses[at])));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    addresses.push(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  }

  const members = addresses.map((http, at) => ({ ...memberOf(at + 1), http }));
  statuses.push(
    statusWith({ node: 'n1', role: 'leader', clusterId: 'new', members, messages }),
    statusWith({ node: 'n2', role: 'pre-candidate', clusterId: 'old', members, messages: 677 }),
  );

  const folder = temporaryFolder();
  const config = join(folder, 'cluster.config.json');
  const nodes = members.map(({ id, http }, at) => ({
    id,
    http,
    peer: `127.0.0.1:${1 + at}`,
    client: `127.0.0.1:${3 + at}`,
  }));
  writeFileSync(config, JSON.stringify({ nodes }));
  return findNodes({ config });
}

it('backup refuses an empty cluster while a node without a leader has a chat', async () => {
  await expect(findAmong(0)).rejects.toThrow(/nothing was saved.*677 messages/);
});

it('backup saves a cluster with messages, although a restore has left a node behind', async () => {
  expect((await findAmong(5)).statuses).toMatchObject([{ node: 'n1' }]);
});
