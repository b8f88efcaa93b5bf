// Tests the store in key-value/ under simulated crashes, partitions and a lost disk.
// Run it, with an optional seed: node key-value-store.js 7
import assert from 'node:assert/strict';
import { TestCluster } from 'conclave/raft/testing';
import { Client } from './key-value/client.js';
import { Store, encode } from './key-value/store.js';

const ROUNDS = 20;
const CLIENTS = 3;
const INCREMENTS = 3;

const seed = Number(process.argv[2] ?? 1);
const cluster = await TestCluster.start({ machine: () => new Store(), seed, snapshotEveryBytes: 1_000 });
Object.assign(cluster.network, { loss: 0.05, duplication: 0.05, jitterMs: 5 });
const anyNode = () => cluster.running[cluster.random.below(cluster.running.length)];

let doubts = 0;
async function send(command) {
  try {
    return await cluster.replica(anyNode()).propose(encode(command), { signal: cluster.clock.timeout(300) });
  } catch (error) {
    if (error.code === 'IN_DOUBT') doubts += 1;
    throw error;
  }
}
const clients = Array.from({ length: CLIENTS }, () => new Client(send));

/** Adds to a counter. A retry that was applied twice would make the sum too large. */
async function increment(client, key) {
  for (let count = 0, expected = null; count < INCREMENTS;) {
    const { ok, previous } = await client.compareAndSet(key, expected, (expected ?? 0) + 1);
    expected = ok ? (expected ?? 0) + 1 : previous;
    if (ok) count += 1;
  }
}

for (let round = 0; round < ROUNDS; round += 1) {
  const key = `counter ${round}`;
  const writes = Promise.all(clients.map((client) => increment(client, key)));
  await cluster.advance(cluster.random.below(50));
  const victim = cluster.leader ?? anyNode();
  if (round % 2 === 0) cluster.network.isolate(victim);
  await cluster.advance(cluster.random.below(50));
  await cluster.crash(victim);
  await cluster.until(writes);
  cluster.network.heal({ onlyPartitions: true });
  await cluster.restart(victim);
  await cluster.until(cluster.replica(victim).read());
  assert.equal(cluster.machine(victim).get(key), CLIENTS * INCREMENTS);
  await cluster.settle();
}

await cluster.wipe('n2');
await cluster.restart('n2');
await cluster.settle();
console.log(`${doubts} commands were in doubt and retried, and none was applied twice.`);
console.log(`After ${ROUNDS} crashes and a lost disk, n2 has ${cluster.machine('n2').size} keys.`);
