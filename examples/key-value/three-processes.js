// Starts three processes of the key-value store in a temporary folder. Four clients increment one counter
// with compare-and-set, while the leader is killed and restarted. Run it: node three-processes.js
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Client } from './client.js';

const NODES = ['n1', 'n2', 'n3'];
const CLIENTS = 4;
const INCREMENTS = 25;

async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

const ports = await freePorts(2 * NODES.length);
const peers = Object.fromEntries(NODES.map((id, at) => [id, `127.0.0.1:${ports[NODES.length + at]}`]));
const portOf = (id) => ports[NODES.indexOf(id)];
const folder = mkdtempSync(join(tmpdir(), 'key-value-'));
const processes = new Map();

function start(id) {
  const program = fileURLToPath(new URL('server.js', import.meta.url));
  const env = { ...process.env, KV_PEERS: JSON.stringify(peers) };
  const child = spawn(process.execPath, [program, id, portOf(id)], { cwd: folder, env, stdio: 'inherit' });
  processes.set(id, { child, exited: once(child, 'exit') });
}

async function kill(id) {
  const { child, exited } = processes.get(id);
  child.kill('SIGKILL');
  await exited;
}

async function request(id, path, command) {
  const options = command === undefined ? {} : { method: 'POST', body: JSON.stringify(command) };
  const signal = AbortSignal.timeout(5_000);
  const response = await fetch(`http://127.0.0.1:${portOf(id)}${path}`, { ...options, signal });
  const body = await response.json();
  if (response.status === 503) throw new Error(body.message);
  return body;
}

let done = 0;
let hasEnded = false;

/** Returns a client that prefers one node, and tries the next after each failure. */
const clientAt = (first) =>
  new Client(async (command, attempt) => {
    if (attempt > 1) await sleep(200);
    return request(NODES[(first + attempt) % NODES.length], '/', command);
  });

/** Resolves with the leader's name, once a node knows it. */
async function findLeader() {
  for (let attempt = 0; attempt < 600; attempt += 1) {
    const status = await request(NODES[attempt % NODES.length], '/').catch(() => null);
    if (status?.ready === true && status.leader !== null) return status.leader;
    await sleep(200);
  }
  throw new Error('The nodes elected no leader.');
}

async function killLeader() {
  const leader = await findLeader();
  console.log(`Killing ${leader} at ${done}.`);
  await kill(leader);
  if (!hasEnded) start(leader);
}

async function increment(client) {
  for (let count = 0, expected = null; count < INCREMENTS;) {
    const { ok, previous } = await client.compareAndSet('counter', expected, (expected ?? 0) + 1);
    expected = ok ? (expected ?? 0) + 1 : previous;
    if (!ok) continue;
    count += 1;
    done += 1;
    if (done === INCREMENTS) await killLeader();
  }
}

try {
  for (const id of NODES) start(id);
  await findLeader();
  await Promise.all(Array.from({ length: CLIENTS }, (_, at) => increment(clientAt(at))));
  // An increment that was applied twice, or lost, would show here.
  const { previous } = await clientAt(0).set('counter', null);
  assert.equal(previous, CLIENTS * INCREMENTS);
  console.log(`${done} increments were acknowledged, and the counter is ${previous}.`);
} finally {
  hasEnded = true;
  await Promise.all(NODES.map(kill));
  rmSync(folder, { recursive: true });
}
