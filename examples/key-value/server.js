// One node of the key-value store, with an HTTP interface on 127.0.0.1. Run it in three terminals:
//   node server.js n1 8001        node server.js n2 8002        node server.js n3 8003
// Then write through one node, and read through another:
//   curl 127.0.0.1:8001 -d '{"op":"cas","key":"a","expected":null,"value":1}'
//   curl '127.0.0.1:8002?key=a'
// KV_PEERS overrides the nodes' own addresses, as JSON.
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { startReplica } from 'conclave/raft';
import { tcpNetwork } from 'conclave/raft/tcp';
import { Store } from './store.js';

const MAX_COMMAND_BYTES = 64 * 1024;
const TIMEOUT_MS = 2_000;
const DEFAULT_PEERS = { n1: '127.0.0.1:7001', n2: '127.0.0.1:7002', n3: '127.0.0.1:7003' };

const [id = 'n1', port = '8001'] = process.argv.slice(2);
const peers = process.env.KV_PEERS === undefined ? DEFAULT_PEERS : JSON.parse(process.env.KV_PEERS);
const store = new Store();
const replica = await startReplica({
  id,
  nodes: Object.keys(peers),
  network: tcpNetwork(peers),
  folder: `key-value-data/${id}`,
  machine: store,
});
void replica.failed.then((error) => {
  console.error(`${id} failed: ${error.message}`);
  process.exit(1);
});

/** Returns the status code and the body of the response. */
async function handle(request) {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  if (request.method === 'POST') {
    if (!(Number(request.headers['content-length']) <= MAX_COMMAND_BYTES))
      return [413, { error: `Send a Content-Length of at most ${MAX_COMMAND_BYTES}.` }];
    const result = await replica.propose(await buffer(request), { signal });
    return [result.error === undefined ? 200 : 400, result];
  }
  if (request.method !== 'GET') return [405, { error: 'Use GET or POST.' }];
  const key = new URLSearchParams(request.url.split('?')[1]).get('key');
  if (key === null) return [200, replica.status()];
  await replica.read({ signal });
  return [200, { value: store.get(key) }];
}

const server = createServer((request, response) => {
  void handle(request)
    .catch((error) => [503, { error: error.code, message: error.message }])
    .then(([status, body]) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`),
    );
});
server.listen(Number(port), '127.0.0.1', () => console.log(`${id} listens on 127.0.0.1:${port}.`));

for (const name of ['SIGINT', 'SIGTERM'])
  process.once(name, () => void replica.stop().then(() => process.exit()));
