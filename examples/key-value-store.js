// A replicated key-value store, and a test of it under faults. Run it: node key-value-store.js
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { bodyOf } from 'conclave/raft';
import { TestCluster } from 'conclave/raft/testing';

const encode = (value) => new TextEncoder().encode(JSON.stringify(value));
const decode = (bytes) => JSON.parse(new TextDecoder().decode(bytes));

/** The `machine` for `startReplica`. */
class Store {
  values = new Map();

  /** Sets a key, or deletes it if there is no value. Returns the value that it had. */
  apply(command) {
    const { key, value } = decode(bodyOf(command));
    const before = this.values.get(key);
    if (value === undefined) this.values.delete(key);
    else this.values.set(key, value);
    return before;
  }

  /** `settle` compares this between replicas. A large store would update its hash in `apply`. */
  stateHash() {
    return createHash('sha256')
      .update(encode([...this.values]))
      .digest('hex');
  }

  /** One piece for each key, from a copy: commands are applied while the pieces are written. */
  *takeSnapshot() {
    for (const entry of Array.from(this.values)) yield encode(entry);
  }

  beginRestore() {
    const values = new Map();
    return { add: (piece) => values.set(...decode(piece)), finish: () => (this.values = values) };
  }
}

const cluster = await TestCluster.start({ machine: () => new Store(), snapshotEveryBytes: 1_000 });
const set = (id, key, value) => cluster.until(cluster.replica(id).propose(encode({ key, value })));
async function get(id, key) {
  await cluster.until(cluster.replica(id).read());
  return cluster.machine(id).values.get(key);
}

cluster.network.loss = 0.1;
for (let round = 0; round < 20; round += 1) {
  const victim = cluster.leader ?? 'n1';
  const [writer, reader] = cluster.running.filter((id) => id !== victim);
  await cluster.crash(victim);
  await set(writer, `key ${round}`, round);
  assert.equal(await get(reader, `key ${round}`), round);
  await cluster.restart(victim);
  await cluster.settle();
}

await cluster.wipe('n2');
await cluster.restart('n2');
await cluster.settle();
console.log(`After 20 crashes and a lost disk, n2 has ${cluster.machine('n2').values.size} keys.`);
