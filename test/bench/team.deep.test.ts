/* Tests the benchmark `team`, and counts with its counters what real nodes write for pings. */

import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { countedBetween, readCounters, type Counters } from '../../bench/team/node-counters.ts';
import type { TeamDay } from '../../bench/team/team-day.ts';
import type { LineClient } from '../support/line-client.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';

const BENCH = join(import.meta.dirname, '../../bench/bench.js');
const CAN_COUNT_BYTES = existsSync('/proc/self/io');
const PINGS_PER_NODE = 20;

async function sayHello(client: LineClient, index: number): Promise<void> {
  let line = await client.ask(`hello|the-secret-id-of-client-${index}|1|device`);
  // Notices may come before the reply.
  while (!line.startsWith('!hello|')) line = await client.nextLine();
  expect(line).toContain('|ok|');
}

describe.runIf(CAN_COUNT_BYTES)('three real nodes', () => {
  it('write no entry and no byte for the pings of their clients', async () => {
    const cluster = await RealCluster.launch();
    onTestFinished(() => cluster.remove());
    const nodes = {
      http: cluster.config.nodes.map(({ http }) => http),
      pids: cluster.ids.map((id) => cluster.process(id).pid),
      folder: cluster.folder,
    };
    const clients = await Promise.all(cluster.ids.map((id) => cluster.connect(id)));

    const countHellos = async (rounds: number): Promise<Counters> => {
      const before = await readCounters(nodes);
      for (let round = 0; round < rounds; round += 1)
        for (const [index, client] of clients.entries()) await sayHello(client, index);
      return countedBetween(before, await readCounters(nodes));
    };

    // A client's first `hello` registers it, which shows that the counters move.
    const first = await countHellos(1);
    expect(first.entries).toBeGreaterThanOrEqual(clients.length);
    expect(first.syncs).toBeGreaterThanOrEqual(clients.length);

    // The nodes may still be writing for their start or for an election, so it takes one quiet attempt.
    await until('the nodes write nothing during the pings', async () => {
      const { entries, syncs, dirtiedBytes } = await countHellos(PINGS_PER_NODE);
      return entries === 0 && syncs === 0 && dirtiedBytes === 0;
    });
  });
});

describe.runIf(CAN_COUNT_BYTES)('npm run bench -- team', () => {
  it('reports each phase, with a latency for every recipient of every message', async () => {
    const folder = temporaryFolder();
    const json = join(folder, 'team.json');

    const sizes = '--pages 4 --viewers 2 --lines 5 --direct 2 --missed 3 --visits 1';
    const times = '--idle-ms 1 --pace-ms 1 --rest-ms 1 --heartbeat-ms 250 --latency 20';
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [BENCH, 'team', ...`${sizes} ${times}`.split(' '), '--json', json],
      { env: { ...process.env, CONCLAVE_BENCH_BUSY: '1' } },
    );

    const { phases, visits } = (JSON.parse(readFileSync(json, 'utf8')) as { data: TeamDay }).data;
    expect(phases.map(({ name, latenciesMs }) => [name, latenciesMs.length])).toEqual([
      ['idle', 0],
      ['room', 5 * 3],
      ['direct messages', 2],
      ['room with 2 viewers', 5 * 3],
      ['morning', 4],
    ]);
    for (const { counted } of phases.slice(1)) expect(counted.entries).toBeGreaterThan(0);
    expect(stdout).toContain('| line: room with 2 viewers');

    expect(visits.map((visit) => Object.keys(visit).length)).toEqual([5]);
    expect(stdout).toContain('| the page rests after a load');
  });
});
