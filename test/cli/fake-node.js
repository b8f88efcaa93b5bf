// A fake node for tests of starting and stopping processes. `behaviour.json`, next to the configuration, maps
// node IDs to a case of the switch below. The default is `run`. A `removed` node is missing from every node's
// member list.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';

const [, , , id, , configFile] = process.argv;
const folder = dirname(configFile);
const behaviours = JSON.parse(readFileSync(join(folder, 'behaviour.json'), 'utf8'));
const behaviour = behaviours[id] ?? 'run';
const config = JSON.parse(readFileSync(configFile, 'utf8'));
const node = config.nodes.find((candidate) => candidate.id === id);
const address = (text) => ({ host: '127.0.0.1', port: Number(text.split(':')[1]) });
const leader = config.nodes[0].id;
const members = config.nodes
  .filter((candidate) => behaviours[candidate.id] !== 'removed')
  .map((candidate) => ({ ...candidate, role: 'voter', folderId: 'f', promote: false, replaces: null }));

function log(level, msg) {
  process.stdout.write(`${JSON.stringify({ level, time: 0, node: id, msg })}\n`);
}

function run() {
  const status = {
    node: id,
    role: id === leader ? 'leader' : 'follower',
    term: 1,
    leader: behaviour === 'removed' ? null : leader,
    members,
    standing: 'voting',
    doubt: null,
    disagreement: null,
    diskFull: false,
    versions: { writes: 99, behaviour: 99, highestReadable: 99 },
    files: { count: 0, bytes: 0, missing: 0 },
    commitIndex: 1,
    waitingFor: null,
    alarms: [],
    keys: null,
    wrongClocks: [],
    unreached: [],
    folderGone: false,
    history: null,
    limitUsage: [],
    waitingSettings: [],
    postponedRemovals: [],
    clusterId: 'c',
    appliedIndex: 1,
    stateHash: 'h',
  };
  const { host, port } = address(node.http);
  createServer((request, reply) => {
    reply
      .writeHead(behaviour === 'removed' && request.url === '/readyz' ? 503 : 200, { connection: 'close' })
      .end(JSON.stringify(request.url === '/status' ? status : { ready: true, why: '' }));
  }).listen(port, host, () => {
    log(30, 'listening');
    process.send({
      kind: 'started',
      addresses: { peer: address(node.peer), client: address(node.client), http: address(node.http) },
    });
  });
  process.on('disconnect', () => process.exit(0));
  process.on('SIGTERM', () => {
    log(30, 'stopping');
    process.exit(0);
  });
}

function fail(sentence, exitCode) {
  process.send({ kind: 'failed', sentence, exitCode }, undefined, {}, () => process.exit(exitCode));
}

switch (behaviour) {
  case 'run':
    run();
    break;
  case 'warns':
    log(30, 'reading the log');
    log(40, 'the disk is slow');
    run();
    break;
  case 'removed':
    log(30, `is process ${process.pid}`);
    run();
    break;
  case 'cannot-start':
    log(30, 'reading the log');
    fail('nodes[1].client in /x/cluster.config.json: 127.0.0.1:6667 is in use.', 2);
    break;
  case 'disk-fails':
    run();
    process.on('SIGUSR2', () => fail('the disk failed', 1));
    break;
  case 'ignores-sigterm':
    run();
    process.removeAllListeners('SIGTERM');
    process.on('SIGTERM', () => log(40, 'will not stop'));
    break;
  default:
    throw new Error(behaviour);
}
