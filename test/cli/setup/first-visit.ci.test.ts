/* Name lookups are mocked: `debian` resolves to 127.0.1.1, and other names do not resolve. */

import { expect, it, vi } from 'vitest';
import { loopbackAdvice } from '../../../src/cli/setup/first-visit.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';

vi.mock('../../../src/transport/peers/outgoing-connection.ts', () => ({
  addressesOf: (name: string) =>
    Promise.resolve(name === 'debian' ? [{ address: '127.0.1.1', family: 4 }] : []),
}));

function adviceFor(hosts: string): Promise<readonly string[]> {
  const nodes = hosts
    .split(' ')
    .map((host, index) => ({ id: `n${index}`, peer: `${host}:1`, client: `${host}:2`, http: `${host}:3` }));
  return loopbackAdvice(resolveConfig(JSON.stringify({ nodes }), '/c.json').nodes, '/c.json');
}

it("init warns if a single node's name resolves only to loopback", async () => {
  expect((await adviceFor('debian'))[0]).toContain('debian resolves only to loopback here (127.0.1.1)');
});

it.each(['localhost', '127.0.0.1', '192.0.2.11', 'other', 'debian other'])(
  'init does not warn about loopback for %s',
  async (hosts) => {
    expect(await adviceFor(hosts)).toEqual([]);
  },
);
