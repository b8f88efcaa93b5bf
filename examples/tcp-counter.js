// A counter on three machines, or in three terminals. Any replica can add, all agree on the sum, and one of
// the three may fail.
// Run it three times, with n1, n2 and n3, and type numbers: node examples/tcp-counter.js n1
import { createInterface } from 'node:readline';
import { bodyOf, startReplica } from 'conclave/raft';
import { tcpNetwork } from 'conclave/raft/tcp';

const id = process.argv[2] ?? 'n1';
const addresses = { n1: '127.0.0.1:7001', n2: '127.0.0.1:7002', n3: '127.0.0.1:7003' };
const encode = (text) => new TextEncoder().encode(text);
const decode = (bytes) => new TextDecoder().decode(bytes);

let value = 0;
const machine = {
  // Must be deterministic, so it uses no clock, randomness or outside input.
  apply: (command) => (value += Number(decode(bodyOf(command)))),
  takeSnapshot: () => [encode(String(value))].values(),
  beginRestore() {
    let restored = 0;
    return { add: (piece) => (restored = Number(decode(piece))), finish: () => (value = restored) };
  },
};

const replica = await startReplica({
  id,
  nodes: Object.keys(addresses),
  network: tcpNetwork(addresses),
  folder: `counter-data/${id}`,
  machine,
});
void replica.failed.then((error) => {
  console.error(`This replica had to stop: ${error.message}`);
  process.exit(1);
});

for await (const line of createInterface({ input: process.stdin })) {
  const number = Number(line);
  if (!Number.isFinite(number)) continue;
  try {
    const sum = await replica.propose(encode(String(number)), { signal: AbortSignal.timeout(5_000) });
    console.log(`The counter stands at ${sum}.`);
  } catch (error) {
    console.log(`${error.code}: ${error.message}`);
  }
}
await replica.stop();
