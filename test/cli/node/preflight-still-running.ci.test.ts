/* Tests the advice that a user gets for starting nodes that are already running. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { howToStop, stillRunning } from '../../../src/cli/node/preflight.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { statusWith } from '../../transport/http/stub-status.ts';

it("howToStop lists the running nodes' pids and the kill command", () => {
  expect(howToStop([{ id: 'n2', pid: 71 }])).toBe(
    'n2 is still running (process 71), perhaps in another terminal. To stop it, press Ctrl-C there, or run: kill 71',
  );
  expect(
    howToStop([
      { id: 'n1', pid: 70 },
      { id: 'n2', pid: 71 },
      { id: 'n3', pid: 72 },
    ]),
  ).toBe(
    'n1, n2 and n3 are still running (processes 70, 71 and 72), perhaps in another terminal. To stop them, press Ctrl-C there, or run: kill 70 71 72',
  );
});

it('howToStop suggests systemctl for a node that systemd runs', () => {
  expect(howToStop([{ id: 'n2', pid: 71, unit: 'conclave@n2.service' }])).toBe(
    'n2 is still running. To stop it, run: systemctl stop conclave@n2',
  );
});

/**
 * Configures one responding node for each host, and returns "ID PID" for those that `stillRunning` considers
 * local.
 */
async function runningLocally(hosts: readonly string[]): Promise<readonly string[]> {
  const servers = hosts.map((_, index) =>
    createServer((_request, reply) =>
      reply.end(JSON.stringify(statusWith({ node: `n${index + 1}`, pid: 70 }))),
    ),
  );
  const ports: number[] = [];
  for (const server of servers) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    ports.push((server.address() as AddressInfo).port);
  }
  const nodes = hosts.map((host, index) => ({
    id: `n${index + 1}`,
    peer: `${host}:7001`,
    client: `${host}:6666`,
    http: `127.0.0.1:${ports[index]}`,
  }));
  const config = resolveConfig(JSON.stringify({ nodes }), '/c.json');
  const running = await stillRunning(config.nodes);
  for (const server of servers) server.close();
  return running.map(({ id, pid }) => `${id} ${pid}`);
}

it('stillRunning ignores nodes on other machines, whose pids mean nothing here', async () => {
  expect(await runningLocally(['127.0.0.1', '192.0.2.12'])).toEqual(['n1 70']);
});

it.each(['0.0.0.0', '[::]', '127.0.0.2'])('stillRunning treats a node on %s as local', async (host) => {
  expect(await runningLocally([host])).toEqual(['n1 70']);
});
