/*
 * n1 bootstraps a one-node cluster, which n2 and n3 then join. n1's configuration still lists only n1, so
 * after losing data it must not bootstrap a second cluster.
 */

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { formatAddress } from '../../src/config/address.ts';
import { Command } from '../support/command.ts';
import { ExtraNode } from '../support/extra-node.ts';
import { overwrite, readLogFile, storedVoters } from '../support/log-file.ts';
import { RealCluster } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

const GARBAGE = new Uint8Array(16).fill(0xa5);

let cluster: RealCluster;
let others: readonly ExtraNode[] = [];

beforeAll(async () => {
  cluster = await RealCluster.launch({ nodes: 1, timings: { commandTimeoutMs: 500 } });
  await addTwoNodes();
});

afterAll(async () => {
  await Promise.all(others.map((other) => other.kill()));
  await cluster?.remove();
});

/** Creates an account, then lets n2 and n3 join as voters. */
async function addTwoNodes(): Promise<void> {
  const client = await cluster.connect('n1');
  await client.ask('1|wayne');
  for (const id of ['n2', 'n3']) {
    const other = await ExtraNode.prepare(cluster, id);
    others = [...others, other];
    other.start('--join', formatAddress(cluster.node('n1').http), ...other.addresses);
    await other.untilMember('voter');
  }
  // The others may commit n3's promotion before n1 has stored it. With the older membership, n1 could not be
  // repaired.
  await until('n1 has stored n3 as a voter', () => storedVoters(cluster.dataDir('n1')).includes('n3'));
}

async function untilAllVote(): Promise<void> {
  for (const other of others)
    await until(`${other.id} knows three voters`, async () =>
      (await other.status())?.members.every(({ role }) => role === 'voter'),
    );
}

/** Checks that n1 votes, has the account from before, and belongs to the three-node cluster. */
async function expectN1Recovered(): Promise<void> {
  await cluster.untilVoting('n1');
  const client = await cluster.connect('n1');
  await until('n1 has the account again', async () => (await client.ask('2')).includes('wayne'));
  expect((await cluster.status('n1'))?.members.map(({ id }) => id).toSorted()).toEqual(['n1', 'n2', 'n3']);
}

it('the first node of a grown cluster is repaired by the others when its log is damaged', async () => {
  await cluster.kill('n1');
  const { path, batches } = await readLogFile(cluster.dataDir('n1'));
  // Damages a batch from before the joins, so the rest of the log mentions no other node.
  overwrite(path, batches[1]?.start ?? 0, GARBAGE);
  cluster.start('n1');
  await cluster.untilLogged('n1', 'The log is damaged');
  await expectN1Recovered();
});

it('the first node waits for the others if it restarts with an empty folder while they are down', async () => {
  await untilAllVote();
  await Promise.all([cluster.kill('n1'), ...others.map((other) => other.kill())]);
  rmSync(cluster.dataDir('n1'), { recursive: true });

  cluster.start('n1');
  await cluster.untilLogged('n1', 'waiting for the other nodes of its cluster');
  for (const other of others) other.start();
  await expectN1Recovered();
});

it('the first node rejoins the running cluster if only its configuration is left', async () => {
  await untilAllVote();
  await cluster.kill('n1');
  rmSync(cluster.dataDir('n1'), { recursive: true });
  rmSync(`${cluster.config.file}.grown`);

  const node = new Command(['node', 'n1', '--config', cluster.config.file], cluster.folder);
  try {
    await node.untilPrinted(/this node has caught up and is now a voter/);
  } finally {
    node.kill();
    await node.ended;
  }

  cluster.start('n1');
  await expectN1Recovered();
});

it('the first node never bootstraps again once it has started with --join on an empty folder', async () => {
  await cluster.kill('n1');
  const folder = cluster.dataDir('n1');
  rmSync(folder, { recursive: true });
  const joinAddress = others.map(({ http }) => formatAddress(http))[0] ?? '';
  const joining = new Command(
    ['node', 'n1', '--config', cluster.config.file, '--join', joinAddress],
    cluster.folder,
  );
  try {
    await joining.untilPrinted(/this node has caught up and is now a voter/);
  } finally {
    joining.kill();
    await joining.ended;
  }

  // Keeps only the record of the join, as if the node had died before receiving any data.
  for (const name of readdirSync(folder))
    if (name !== 'joined.json') rmSync(join(folder, name), { recursive: true });
  cluster.start('n1');
  await expectN1Recovered();
});
