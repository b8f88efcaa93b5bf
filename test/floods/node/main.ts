/*
 * The entry point of the worker thread in which a flooded node runs. It installs the stand-ins for the clock
 * and the machine, starts the real node, and answers the calls of `MeteredNode`.
 */

import { subscribe } from 'node:diagnostics_channel';
import { dirname } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { workerData, type MessagePort } from 'node:worker_threads';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import pino from 'pino';
import { allMeters } from '../../../src/base/caches.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { THIS_RELEASE } from '../../../src/node/release.ts';
import { startNode } from '../../../src/node/start-node.ts';
import { routesOf } from '../../../src/transport/http/http-server.ts';
import { loadHttpsLibrary } from '../../../src/transport/outgoing/outgoing-https.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import {
  installClock,
  installHeadersTimeout,
  jump,
  realPause,
  throttledMs,
  watchThrottles,
} from './clock.ts';
import { $register, censusBytes, countComponents, takeCensus } from './counters.ts';
import { installMachine, openFilesIn, setDisk, trustAuthority } from './machine.ts';
import { ENTRY_HEADER, type Reading } from './reading.ts';
import { Sockets } from './sockets.ts';
import { uncounted, unitsDone, watchTurns } from './turns.ts';

export interface NodeOptions {
  /** The text of the configuration, and the path from which it counts as read. */
  readonly config: string;
  readonly configFile: string;
  /** The authority of the outside services' certificates. */
  readonly ca: string;
  /** The newest version of the rules that the node has, which may be the unreleased one. */
  readonly version: number;
  /** The limit for HTTP connections. */
  readonly httpConnections: number;
}

const { config, configFile, ca, version, httpConnections, port } = workerData as NodeOptions & {
  readonly port: MessagePort;
};

installClock();
watchThrottles();
await installMachine(httpConnections);
trustAuthority(ca);
// The library's code would otherwise count as memory that the first flood has left behind.
await loadHttpsLibrary();
const sockets = new Sockets();

// ---- what happens between two readings ----

const noEvents = () => ({
  errors: [] as string[],
  accepted: [] as string[],
  maxUnanswered: {} as Record<string, number>,
  logLines: 0,
  accountEventLines: 0,
});
let events = noEvents();

const LOG_LEVEL_OF_ERRORS = pino.levels.values['error']!;
const ACCOUNT_EVENT = /"event":"(login|(password|email)-(changed|removed)|account-deleted|\w+-created)"/;

function onLogLine(line: string): void {
  if (ACCOUNT_EVENT.test(line)) events.accountEventLines += 1;
  else events.logLines += 1;

  // An alarm is advice for the operator, such as about a proxy's headers.
  const { level, alarm } = JSON.parse(line) as { readonly level: number; readonly alarm?: string };
  if (level >= LOG_LEVEL_OF_ERRORS && alarm === undefined) events.errors.push(`the node logged ${line}`);
}

// Node closes a forgotten file when it collects its handle, so a count of open files can miss it.
process.on('warning', ({ message }) => {
  if (message.includes('on garbage collection')) events.errors.push(`Node has warned: ${message}`);
});

/** By entry point, the HTTP requests whose route has not begun a response. */
const unanswered: Record<string, number> = {};

/** The entry point that a flood's request names; undefined for any other request. */
function entryOf({ raw: { rawHeaders } }: FastifyRequest): string | undefined {
  const at = rawHeaders.indexOf(ENTRY_HEADER);
  return at === -1 ? undefined : rawHeaders[at + 1];
}

function countUnanswered(request: FastifyRequest, change: 1 | -1): void {
  const entry = entryOf(request);
  if (entry === undefined) return;

  const count = (unanswered[entry] ?? 0) + change;
  unanswered[entry] = count;
  events.maxUnanswered[entry] = Math.max(events.maxUnanswered[entry] ?? 0, count);
}

const apps: FastifyInstance[] = [];
subscribe('fastify.initialization', (message) => {
  const { fastify: app } = message as { readonly fastify: FastifyInstance };
  apps.push(app);
  installHeadersTimeout(app.server);
  app.server.on('request', (request) => $register('HTTP requests', request));

  app.addHook('onRequest', (request, _reply, done) => {
    countUnanswered(request, 1);
    done();
  });

  const thrown = new WeakMap<object, Error>();
  app.addHook('onError', (request, _reply, error, done) => {
    thrown.set(request, error);
    done();
  });

  // This sees the responses that no client reads, too.
  app.addHook('onSend', (request, { statusCode }, payload, done) => {
    countUnanswered(request, -1);

    const entry = entryOf(request);
    const isSlackRefusal = typeof payload === 'string' && payload.startsWith('{"ok":false');
    const isAccepted = statusCode < 400 && !isSlackRefusal && entry !== undefined;
    if (isAccepted && !events.accepted.includes(entry)) events.accepted.push(entry);

    // Reading a body fails if the client has gone, but then nobody gets a response.
    if (statusCode === 500 && !request.raw.socket.destroyed)
      events.errors.push(
        `${request.method} ${request.url.slice(0, 200)} got 500: ${thrown.get(request)?.stack}`,
      );
    done(null, payload);
  });
});

const applied = { commands: 0, bytes: 0 };
const apply = Reflect.get(ChatMachine.prototype, 'apply');
ChatMachine.prototype.apply = function (this: ChatMachine, command) {
  applied.commands += 1;
  applied.bytes += command.end - command.start;
  return apply.call(this, command);
};

// ---- the node ----

const node = await startNode({
  config: resolveConfig(config, configFile),
  nodeId: nodeId('n1'),
  logger: pino({}, { write: onLogLine }),
  release: {
    ...THIS_RELEASE,
    program: { ...THIS_RELEASE.program, reads: { lowest: 1, highest: version }, behaviour: version },
    rules: NEXT_RULES.slice(0, version),
  },
});
void node.failed.then((error) => events.errors.push(`the node halted: ${error.stack}`));
const takeLongestTurn = watchTurns();

/** The operations in progress that end without a client's help, and without the clock. */
const BUSY = /^(Immediate|FSReq|CloseReq|GetAddrInfo|Connect)/;

/** Waits until the node has nothing left to do. Returns whether it has done anything meanwhile. */
async function settle(): Promise<boolean> {
  const activity = (): number => unitsDone() + sockets.activity;
  const atStart = activity();

  for (let before = atStart; ; before = activity()) {
    await realPause();
    const isBusy = process.getActiveResourcesInfo().some((kind) => BUSY.test(kind));
    if (!isBusy && activity() === before) return before !== atStart;
  }
}

/** Compiled code grows whenever a function gets hot, whatever the node retains. */
const codeBytes = (): number =>
  getHeapSpaceStatistics()
    .filter(({ space_name }) => /code|trusted/.test(space_name))
    .reduce((bytes, { space_used_size }) => bytes + space_used_size, 0);

setFlagsFromString('--expose-gc');
const gc = runInNewContext('gc') as (options?: { readonly type: 'minor' }) => void;

/** The bytes of the heap and of all buffers. An estimate is much cheaper, and includes old garbage. */
async function usedBytes(memory: 'exact' | 'estimated'): Promise<number> {
  // A `WeakRef` holds its target until the next turn.
  await setImmediate();
  if (memory === 'exact') gc();

  // Buffers are freed in the background, and a further collection waits for that.
  gc({ type: 'minor' });
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

async function read(memory: 'exact' | 'estimated'): Promise<Reading> {
  // A collection would close the files that nothing refers to.
  const openFiles = openFilesIn(dirname(configFile));
  const retainedBytes = (await usedBytes(memory)) - codeBytes() - censusBytes();

  const reading = {
    retainedBytes,
    acceptedSockets: sockets.accepted,
    outgoingSockets: sockets.outgoingPorts.length,
    openFiles,
    ...uncounted(() => ({ ...node.meters(), stateBytes: node.status().room.usedBytes })),
    caches: allMeters(),
    applied,
    census: memory === 'exact' ? takeCensus() : {},
    components: countComponents(),
    longestTurn: takeLongestTurn(),
    ...events,
  };
  events = noEvents();
  return reading;
}

const calls = {
  routes: () => apps.flatMap(routesOf),
  settle,
  read,
  setDisk,
  throttledMs,
  /** The parts of a reading that need no garbage collection. */
  glance: () => ({
    acceptedNames: sockets.acceptedNames,
    outgoingPorts: sockets.outgoingPorts,
    queues: node.meters().queues,
    commands: applied.commands,
  }),
  stallReaders: (prefix: string | null) => sockets.stallReaders(prefix),
  setLatency: (ms: number) => void (sockets.latencyMs = ms),

  async pass(ms: number): Promise<void> {
    await jump(ms);
    await settle();
  },

  /** Blocks this thread from when it has set the flag to 1 until another thread changes it. */
  block(flag: Int32Array): void {
    Atomics.store(flag, 0, 1);
    Atomics.notify(flag, 0);
    Atomics.wait(flag, 0, 1);
  },
};

export type Calls = typeof calls;

port.on('message', ([id, name, argument]: [number, keyof Calls, never]) => {
  // A rejection ends the thread, like any other error that the node does not handle.
  void Promise.resolve(calls[name](argument)).then((result) => port.postMessage([id, result], []));
});
