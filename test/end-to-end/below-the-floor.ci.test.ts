/*
 * A cluster stays below the floor while a node of 1.2.0 leads it. Here n1 and n2 run that release on the data
 * of 1.1.0, and n3 runs the current one. The tests run in order.
 */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { FLOOR } from '../../src/chat/version-table.ts';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import { formatAddress } from '../../src/config/address.ts';
import { Dialogue } from '../releases/dialogue.ts';
import { expectStoredData } from '../releases/expect-stored-data.ts';
import { contentsOf } from '../releases/stored-release.ts';
import { Command } from '../support/command.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';
import { IrcClient } from '../transport/irc/irc-harness.ts';
import {
  prepareStoredCluster,
  removeStoredCluster,
  siteOf,
  transferLeadership,
  unpackPreviousProgram,
  type StoredCluster,
} from './stored-cluster.ts';

let stored: StoredCluster;
let cluster: RealCluster;

beforeAll(async () => {
  stored = await prepareStoredCluster('1.1.0', {
    irc: true,
    limits: { clientsPerAccount: 37 },
    timings: { commandTimeoutMs: 5_000 },
  });
  ({ cluster } = stored);
  const previous = unpackPreviousProgram(cluster);
  for (const id of ['n1', 'n2']) cluster.start(id, previous);
  await cluster.untilReady();

  cluster.start('n3');
  await until('n3 has caught up', async () => (await cluster.status('n3'))?.incarnation);
});

afterAll(() => removeStoredCluster(stored));

describe('a node below the floor', () => {
  it('replicates, but is not ready, and its status gives the reason', async () => {
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    expect((await cluster.status('n3'))?.waitingFor).toContain(`from data format 11 to ${FLOOR}`);
    for (const path of ['/readyz', '/readyz?election=ok'])
      expect((await fetch(`${siteOf(cluster, 'n3')}${path}`)).status).toBe(503);
  });

  it('refuses every listener with an error that clients retry, and submits nothing', async () => {
    const askChat = async (line: string) => {
      const client = await cluster.connect('n3');
      const first = await client.ask(`#q|${line}`);
      // A refused `hello` first gets the addresses of the other nodes.
      return first.startsWith('!nodes') ? client.nextLine() : first;
    };
    const askHttp = async (request: string) => {
      const [method = '', path] = request.split(' ');
      const response = await fetch(`${siteOf(cluster, 'n3')}${path}`, { method, redirect: 'manual' });
      return [request, response.status, response.headers.get('retry-after')];
    };
    const routes = [
      'POST /hooks/code-of-the-stored-data',
      'POST /api/chat.postMessage',
      `GET /files/${'a'.repeat(32)}/a.gif`,
      'GET /login',
      'GET /limits',
    ];
    const irc = await IrcClient.connect(cluster.node('n3').irc!.port);
    onTestFinished(() => irc.drop());
    irc.send('NICK newcomer', 'USER newcomer 0 * :Newcomer');

    const lines = ['1|newcomer', '0|wayne123', '2', 'rooms', `hello|${'c'.repeat(32)}|1|device`];
    const [replies, responses, toOperator] = await Promise.all([
      Promise.all(lines.map(askChat)),
      Promise.all(routes.map(askHttp)),
      requestHttp(formatAddress(cluster.node('n3').http), '/limits', {
        method: 'POST',
        body: {},
        credentials: cluster.credentials,
        timeoutMs: 60_000,
      }),
    ]);

    expect(replies).toEqual(lines.map(() => expect.stringMatching(/^#q\|unavailable\|/)));
    expect(responses).toEqual(routes.map((route) => [route, 503, '1']));
    expect([toOperator.status, toOperator.json()]).toMatchObject([503, { code: 'no-leader' }]);
    expect(irc.lines.filter((line) => / 001 /.test(line))).toEqual([]);
    expect(await (await fetch(`${siteOf(cluster, 'n3')}/metrics`)).text()).not.toMatch(
      /^conclave_pipe_commands_total\{.*\} [1-9]/m,
    );
  });

  it('makes `conclave restart` print the steps, and stop nothing', async () => {
    const variables = { CONCLAVE_UNIT: 'conclave@', PATH: cluster.folder };
    const { code, stdout, stderr } = await Command.run(['restart', 'n1'], cluster.folder, '', variables);

    // The command prints each call of `systemctl`.
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toMatch(
      /uses data format 11[^]*systemctl stop conclave@n3[^]*systemctl start conclave@n1/,
    );
  });

  it('raises the cluster once it leads, and the nodes of 1.2.0 follow', async () => {
    await transferLeadership(cluster, 'n3');
    await cluster.untilNewestRules();
    await cluster.untilReady();

    // Only a node at the floor compares its file with the log.
    await cluster.untilLogged('n3', 'limits.clientsPerAccount is');
    expect(new Set(await cluster.hashesAtOneIndex()).size).toBe(1);
    await expectStoredData(contentsOf('1.1.0'), async () => new Dialogue(await cluster.connect('n3')));
  });
});
