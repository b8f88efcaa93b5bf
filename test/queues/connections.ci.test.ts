/*
 * Each connection that a real node has accepted counts against exactly one limit, whatever its client does.
 * A run opens a few connections of generated kinds, floods the node with one kind from one address, and then
 * connects a bystander. Node itself reports the accepted sockets, so the meters are compared with the truth.
 *
 * Only the deep run has clients with TLS, and reaches the higher limits. `TEST_SEED` selects other runs.
 */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { GREETING } from '../../src/chat/protocol/replies.ts';
import { resolveConfig } from '../../src/config/load-config.ts';
import type { ConnectionLimitName } from '../../src/node/monitoring/node-meters.ts';
import { THIS_RELEASE } from '../../src/node/release.ts';
import { startNode, type RunningNode } from '../../src/node/start-node.ts';
import { ReservedPorts } from '../support/reserved-ports.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { until } from '../support/until.ts';
import { UPGRADE_HEADERS } from './memory-socket.ts';
import { SEED } from '../support/seed.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const PORT_NAMES = ['client', 'http', 'peer', 'irc', 'clientTls', 'https', 'ircTls'] as const;
type PortName = (typeof PORT_NAMES)[number];

/** What a client does. It never closes its connection, not even after the node has ended its side. */
interface Kind {
  readonly port: PortName;
  readonly usesTls?: true;
  readonly writesToDisk?: true;
  readonly sends?: string | (() => string);
  /** What a client gets that is served. */
  readonly gets?: string;
  /** Set if the node soon closes most such connections, so that a flood need not reach the limit. */
  readonly isEndedSoon?: true;
}

const request = (line: string, headers = ''): string =>
  `${line} HTTP/1.1\r\nhost: localhost\r\n${headers}\r\n`;
const upgrade = (path: string): string => request(`GET ${path}`, UPGRADE_HEADERS);
/** A text frame of a client, with a mask of zeros. */
const frame = (text: string): string => `\x81${String.fromCharCode(0x80 | text.length)}\0\0\0\0${text}`;

/** The paths with which one user may upload. */
let uploadPaths: readonly string[] = [];
let uploadCount = 0;
const beginUpload = (): string =>
  `${request(`POST ${uploadPaths[uploadCount++ % uploadPaths.length]}`, 'content-length: 9\r\n')}half`;

/**
 * The kinds of client, by the limit that they count against. A new limit does not compile without one.
 * `peer-connections.ci.test.ts` covers the limit `peers`, and `redirect-server.test.ts` covers `redirects`.
 */
const KINDS: Readonly<
  Record<Exclude<ConnectionLimitName, 'peers' | 'redirects'>, Readonly<Record<string, Kind>>>
> = {
  chat: {
    'idle chat clients': { port: 'client', gets: GREETING },
    'chat clients that say bye': { port: 'client', sends: 'bye\n', gets: GREETING, isEndedSoon: true },
    'chat clients with TLS': { port: 'clientTls', usesTls: true, gets: GREETING },
    'chat clients with a WebSocket': { port: 'http', sends: upgrade('/pipe'), gets: GREETING },
    'chat clients with a secure WebSocket': {
      port: 'https',
      usesTls: true,
      sends: upgrade('/pipe'),
      gets: GREETING,
    },
    'IRC clients that quit': { port: 'irc', sends: 'PING a\r\nQUIT\r\n', gets: 'PONG', isEndedSoon: true },
    'IRC clients with TLS': { port: 'ircTls', usesTls: true, sends: 'PING a\r\n', gets: 'PONG' },
    'IRC clients with a WebSocket': { port: 'http', sends: upgrade('/irc') + frame('PING a'), gets: 'PONG' },
  },
  http: {
    'HTTP clients': { port: 'http', sends: request('GET /healthz'), gets: 'alive' },
    'HTTPS clients': { port: 'https', usesTls: true, sends: request('GET /healthz'), gets: 'alive' },
    'finished uploads': {
      port: 'http',
      sends: () => `${beginUpload()} more`,
      gets: 'HTTP',
      writesToDisk: true,
    },
    'refused WebSockets': { port: 'http', sends: upgrade('/nothing'), gets: '404', isEndedSoon: true },
    'readers of /events': { port: 'http', sends: request('GET /events'), gets: 'about', isEndedSoon: true },
  },
  uploads: { 'unfinished uploads': { port: 'http', sends: beginUpload } },
  'event-websockets': { 'WebSockets of /events': { port: 'http', sends: upgrade('/events'), gets: 'about' } },
  'tls-handshakes': { 'silent clients of a TLS port': { port: 'https' } },
  'peer-handshakes': { 'silent clients of the peer port': { port: 'peer' } },
  'peer-http': {
    'HTTP clients of the peer port': { port: 'peer', sends: request('GET /heap'), gets: '403' },
  },
};

const ALL_KINDS = Object.entries(KINDS)
  .flatMap(([limit, kinds]) => Object.entries(kinds).map(([name, kind]) => ({ name, limit, kind })))
  .filter(({ kind }) => IS_DEEP || !kind.usesTls);

const reserved = new ReservedPorts();
let node: RunningNode;
const folder = temporaryFolder();
let ports: Record<PortName, number>;
/** The node's ends of the connections that it has accepted, and the clients' ends. */
const accepted: Socket[] = [];
const clients: Socket[] = [];

function onAccepted(message: unknown): void {
  const { socket } = message as { socket: Socket };

  // A socket that the node has refused at once no longer has a port.
  if (socket.destroyed || Object.values(ports).includes(socket.localPort ?? 0)) accepted.push(socket);

  // The peer port closes an idle HTTP connection within seconds. On a busy machine, a flood would then lose
  // connections as fast as it opens them, and never reach the limit.
  if (socket.localPort === ports.peer) socket.setTimeout = () => socket;
}

beforeAll(async () => {
  const free = await reserved.take(PORT_NAMES.length);
  ports = Object.fromEntries(PORT_NAMES.map((name, at) => [name, free[at]])) as typeof ports;
  const addresses = Object.fromEntries(PORT_NAMES.map((name) => [name, `127.0.0.1:${ports[name]}`]));
  const certificate = (name: string) =>
    fileURLToPath(new URL(`../support/certificates/${name}`, import.meta.url));
  const settings = {
    nodes: [{ id: 'n1', ...addresses }],
    tls: { certFile: certificate('first.pem'), keyFile: certificate('first.key.pem') },
    limits: { connections: 12, connectionsPerAddress: 3 },
    timings: { commandTimeoutMs: 60_000 },
  };

  const config = resolveConfig(JSON.stringify(settings), join(folder, 'cluster.config.json'));
  subscribe('net.server.socket', onAccepted);
  node = await startNode({
    config,
    nodeId: nodeId('n1'),
    logger: pino({ level: 'silent' }),
    release: THIS_RELEASE,
  });
  uploadPaths = await requestUploads();
});

afterAll(async () => {
  unsubscribe('net.server.socket', onAccepted);
  for (const socket of clients) socket.destroy();
  await node?.stop();
  reserved.release();
});

/** More than the uploads that may be in progress. */
const TICKET_COUNT = 80;

/** Gets upload tickets. A new cluster refuses them until it has upgraded itself, and has a key. */
async function requestUploads(): Promise<readonly string[]> {
  const user = open({ port: 'client', sends: '1|ann\n' }, 1);
  const paths = (): readonly string[] => user.received.match(/\/files\?ticket=[\w.-]+(?=\n)/g) ?? [];
  await until('the node issues a ticket', () => user.socket.write('#1|upload|9\n') && paths().length > 0);

  user.socket.write('#1|upload|9\n'.repeat(TICKET_COUNT));
  await until('the node has issued all tickets', () => paths().length >= TICKET_COUNT);
  await closeAll();
  return paths();
}

/** Connects from the address 127.0.0.`host`. */
function open({ port, usesTls, sends = '' }: Kind, host: number) {
  const tcp = connect({
    host: '127.0.0.1',
    port: ports[port],
    localAddress: `127.0.0.${host}`,
    allowHalfOpen: true,
  });
  const socket = usesTls ? connectTls({ socket: tcp, rejectUnauthorized: false }) : tcp;
  const client = { socket, received: '', hasEnded: false };
  clients.push(socket);

  const onEnd = (): void => void (client.hasEnded = true);
  socket.on('data', (bytes: Buffer) => (client.received += bytes.toString('latin1')));
  socket.on('end', onEnd).on('error', onEnd).on('close', onEnd);
  socket.write(typeof sends === 'string' ? sends : sends(), 'latin1');
  return client;
}

const countedSockets = (): number =>
  Object.values(node.meters().connections).reduce((sum, it) => sum + it.open, 0);
const liveSockets = (): number => accepted.filter(({ destroyed }) => !destroyed).length;

/** A socket with TLS takes some turns of the event loop to close. A socket that lingers takes seconds. */
const TURNS_TO_CLOSE = 20;

/** Throws if a limit is exceeded, or if a socket counts nowhere. */
async function checkCounts(): Promise<void> {
  for (const [name, { open: count, limit }] of Object.entries(node.meters().connections))
    if (count > limit) throw new Error(`${count} connections count against the limit ${name} of ${limit}`);

  for (let turn = 0; liveSockets() > countedSockets(); turn += 1) {
    if (turn === TURNS_TO_CLOSE)
      throw new Error(`${liveSockets()} sockets are open, and ${countedSockets()} count`);
    await nextTurn();
  }
}

/** Far longer than the node takes to answer on a very busy machine. */
const HANG_MS = 300_000;
const QUICK_CHECKS = 10;

/** Opens connections, and checks the counts until the node has handled them all. */
async function openMany(kind: Kind, host: number, count: number) {
  const acceptedCount = accepted.length + count;
  const opened = Array.from({ length: count }, () => open(kind, host));
  const isHandled = ({ received, hasEnded }: (typeof opened)[number]): boolean =>
    kind.gets === undefined || hasEnded || received !== '';

  // The first checks follow each other at once, because a socket that counts nowhere may do so only briefly.
  const hangsAtMs = performance.now() + HANG_MS;
  let checks = 0;
  do {
    if (performance.now() > hangsAtMs) throw new Error('the node neither answers nor closes a connection');
    checks += 1;
    await (checks <= QUICK_CHECKS ? nextTurn() : sleep(2));
    await checkCounts();
  } while (accepted.length < acceptedCount || !opened.every(isHandled));
  return opened;
}

async function closeAll(): Promise<void> {
  for (const socket of clients.splice(0)) socket.destroy();
  await until(
    'no connection is open or counted',
    () => liveSockets() + countedSockets() + node.status().connections === 0,
  );
  accepted.length = 0;
}

/** The flood is this many connections above its limit, and is opened in batches that the kernel queues. */
const EXCESS = 6;
const BATCH = 40;
const [FLOODER, BYSTANDER] = [100, 200];

async function flood({ limit: name, kind }: (typeof ALL_KINDS)[number]): Promise<void> {
  const meter = () => node.meters().connections[name]!;
  const { limit, dropped: droppedBefore } = meter();
  const isCheap = !kind.usesTls && !kind.writesToDisk;

  // At the default depth, only the chat's clients without a WebSocket reach its limit.
  const isChatWebSocket = name === 'chat' && kind.port === 'http';
  const reachesLimit = limit < 100 ? IS_DEEP || (isCheap && !isChatWebSocket) : IS_DEEP && isCheap;

  for (let left = reachesLimit ? limit + EXCESS : EXCESS; left > 0; left -= BATCH)
    await openMany(kind, FLOODER, Math.min(left, BATCH));

  if (!reachesLimit || kind.isEndedSoon) return;

  // On a busy machine, timeouts may have closed some connections meanwhile, so it may take more.
  for (let more = 0; meter().dropped === droppedBefore; more += 1) {
    if (more === limit) throw new Error(`no drop was counted at the limit ${name}`);
    await openMany(kind, FLOODER, 1);
  }
}

/** On a very busy machine, the node's timeout for silent clients may pass before one gets to send. */
const BYSTANDER_ATTEMPTS = 3;

async function answerToBystander(kind: Kind, attempts = BYSTANDER_ATTEMPTS): Promise<string> {
  const [client] = await openMany(kind, BYSTANDER, 1);
  await until(
    'the bystander has its answer',
    () => client!.received.includes(kind.gets ?? '') || client!.hasEnded,
  );

  const hasTimedOut = kind.port === 'peer' && client!.hasEnded && client!.received === '';
  return hasTimedOut && attempts > 1 ? answerToBystander(kind, attempts - 1) : client!.received;
}

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
describe("a node's connections", () => {
  it.each(ALL_KINDS)(
    'each count once, and a bystander is served during a flood of $name',
    async (flooding) => {
      const others = fc.array(fc.constantFrom(...ALL_KINDS.map(({ name }) => name)), {
        minLength: 2,
        maxLength: 5,
      });

      const property = fc.property(others, async (names) => {
        try {
          for (const [at, name] of names.entries())
            await openMany(ALL_KINDS.find((it) => it.name === name)!.kind, 2 + at, 1);
          await flood(flooding);

          const { gets = '' } = flooding.kind;
          expect(await answerToBystander(flooding.kind)).toContain(gets);

          await checkCounts();
          await until('no socket counts twice', () => countedSockets() === liveSockets());
        } finally {
          await closeAll();
        }
      });

      const seed = SEED * 1_000 + ALL_KINDS.indexOf(flooding);
      await fc.assert(property, { seed, numRuns: 1, endOnFailure: true });
    },
  );

  it('are in /metrics with their drops, and so are its queues and tables', async () => {
    const scrape = open({ port: 'http', sends: request('GET /metrics', 'connection: close\r\n') }, 1);
    await until('the response has ended', () => scrape.hasEnded);

    const { queues, tables, connections } = node.meters();
    expect(Object.entries(tables).filter(([, { limitBytes }]) => limitBytes === 0)).toEqual([]);
    for (const [name, { dropped }] of Object.entries({ ...queues, ...tables }))
      expect(scrape.received).toContain(`\nconclave_queue_dropped_total{queue="${name}"} ${dropped}\n`);
    for (const [name, { dropped }] of Object.entries(connections))
      expect(scrape.received).toContain(`\nconclave_connections_dropped_total{limit="${name}"} ${dropped}\n`);
  });
});
