/*
 * `conclave demo` shows that the chat survives the loss of its leader. The file has the command and its
 * script (`runDemo`), then the check that compares sent and received messages, then the simulated users. They
 * send the chat protocol's commands: `0|ID` logs in, `1|name` creates an account, and `3|recipient|text`
 * sends a message.
 */

import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { shellCommand } from '../../base/shell-command.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import { requestLine } from '../../client/request-lines.ts';
import { EXIT, coloursFor, withoutColours } from '../output.ts';
import { formatLogLine } from '../node/node-log.ts';
import { onStopSignals } from '../process-end.ts';
import { LocalCluster, type NodeProcess } from './local-cluster.ts';
import type { ClientNode } from '../../client/client-types.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { createCommandClient, type CommandClient } from '../../client/create-client.ts';
import { loadConfig } from '../../config/load-config.ts';
import { findFreePorts } from '../node/preflight.ts';

const TIMEOUT_MS = 180_000;
/** How many recent log lines of the nodes are kept, to be printed if the demo fails. */
const MAX_LOG_LINES = 40;

/** What happens to the leader. A silenced process is frozen, and its connections stay open. */
type Fault = 'kill' | 'silence';

/**
 * `conclave demo`: kills or silences the leader of a cluster under load, and checks that no acknowledged
 * message was lost or duplicated. It removes the cluster afterwards.
 * @returns the exit code: 0 if the check passed, else 1.
 */
export async function demoCommand(fault: Fault): Promise<number> {
  const paint = coloursFor(process.stdout);
  const print = (sentence: string): void => void process.stdout.write(`${sentence}\n`);

  const folder = await makeDemoFolder();
  const recentLogLines: string[] = [];
  const cluster = new LocalCluster({
    config: folder.config,
    onLine(node, line) {
      recentLogLines.push(`${node} | ${formatLogLine(line, withoutColours)}`);
      if (recentLogLines.length > MAX_LOG_LINES) recentLogLines.shift();
    },
    onExit: () => undefined,
  });

  const abort = new AbortController();
  const stopListening = onStopSignals({
    stop: () => abort.abort(new Stopped()),
    stopNow: () => cluster.kill(),
  });
  const timer = setTimeout(
    () => abort.abort(new Error(`timed out after ${TIMEOUT_MS / 1_000} s`)),
    TIMEOUT_MS,
  );

  try {
    print(`Starting a three-node cluster in ${folder.path}.`);
    const demo = runDemo({ config: folder.config, cluster, fault, say: print, signal: abort.signal });
    const passed = await Promise.race([demo, aborted(abort.signal)]);
    print(
      passed
        ? paint('green', 'Passed: no acknowledged message was lost or duplicated.')
        : paint('red', 'Failed: see the lost, duplicated or unexpected messages above.'),
    );
    if (!passed) process.stderr.write(`${recentLogLines.join('\n')}\n`);
    return passed ? EXIT.ok : EXIT.failed;
  } catch (error) {
    if (abort.signal.reason instanceof Stopped) {
      print('Stopped, and deleted the temporary cluster.');
      return EXIT.failed;
    }

    process.stderr.write(
      `${recentLogLines.join('\n')}\nconclave: the demo failed: ${reasonOf(error, abort.signal)}\n`,
    );
    return EXIT.failed;
  } finally {
    clearTimeout(timer);
    // SIGKILL also ends a frozen process.
    cluster.kill();
    await Promise.all(cluster.processes.map((child) => child.exited));
    stopListening();
    folder.remove();
  }
}

/** The demo was stopped before its end. */
class Stopped extends Error {
  override readonly name = 'Stopped';
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
  });
}

function reasonOf(error: unknown, signal: AbortSignal): string {
  const reason: unknown = signal.aborted ? signal.reason : error;
  return reason instanceof Error ? reason.message : String(reason);
}

const READER = 'dora';
const SENDERS = ['ann', 'ben', 'cat'];
const SEND_BEFORE_FAULT_MS = 2_000;
const SEND_AFTER_FAULT_MS = 3_000;

interface DemoContext {
  readonly config: ClusterConfig;
  readonly cluster: LocalCluster;
  readonly fault: Fault;
  /** Prints one sentence. */
  readonly say: (sentence: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Starts the cluster, sends messages, takes the leader down, sends more, brings it back, and verifies the
 * messages.
 * @returns whether no acknowledged message was lost or duplicated.
 */
async function runDemo({ config, cluster, fault, say: print, signal }: DemoContext): Promise<boolean> {
  cluster.startAll();
  await failIfAnyExits(cluster, cluster.untilReady(signal));
  const leader = await leaderProcess(config, cluster);
  const pids = cluster.processes.map((process) => `${process.node} is process ${process.pid}`).join(', ');
  print(`Three nodes are up: ${pids}. ${leader.node} is the leader.`);

  const senders = await createUsers(config);
  print(
    `${SENDERS.join(', ')} each connect to a different node and send messages to ${READER}, who is offline.`,
  );
  for (const sender of senders) sender.startSending();
  await sleep(SEND_BEFORE_FAULT_MS, undefined, { signal });

  const acknowledgedBeforeFault = countAcknowledged(senders);
  const action =
    fault === 'kill'
      ? `Killing the leader: ${shellCommand('kill -9', [leader.pid])}`
      : `Silencing the leader: ${shellCommand('kill -STOP', [leader.pid])}`;
  print(`${acknowledgedBeforeFault} messages acknowledged so far. ${action}.`);
  const faultAt = performance.now();
  leader.signal(fault === 'kill' ? 'SIGKILL' : 'SIGSTOP');
  if (fault === 'kill') await leader.exited;
  await sleep(SEND_AFTER_FAULT_MS, undefined, { signal });
  await Promise.all(senders.map((sender) => sender.stopSending()));

  const pauseMs = longestGap(
    senders.flatMap((sender) => sender.acknowledgedAt),
    faultAt,
  );
  // `verdict` returns the cluster's health, which names the current leader.
  const successor = (await cluster.verdict()).leader ?? 'no node';
  print(
    `The chat paused for ${Math.round(pauseMs)} ms. Then ${successor} took over, and ${countAcknowledged(senders) - acknowledgedBeforeFault} more messages were acknowledged.`,
  );

  if (fault === 'kill') cluster.start(leaderConfig(config, leader.node));
  else {
    const waitMs = Math.max(...senders.map((sender) => longestGap(sender.acknowledgedAt, faultAt)));
    print(
      `The user of ${leader.node} moved to another node, and waited ${Math.round(waitMs)} ms. Resuming ${leader.node}: ${shellCommand('kill -CONT', [leader.pid])}.`,
    );
    leader.signal('SIGCONT');
  }
  await failIfAnyExits(cluster, cluster.untilReady(signal));
  print(
    `${leader.node} has ${fault === 'kill' ? 'restarted' : 'resumed'} and caught up. ${READER} connects to ${leader.node} and reads all messages.`,
  );
  const report = await verifyDelivery(senders, addressesFrom(config, leader.node));
  for (const sender of senders) await sender.close();
  return printReport(report, senders, print);
}

/** Creates the recipient, who then goes offline, and one sender for each node. */
async function createUsers(config: ClusterConfig): Promise<readonly DemoSender[]> {
  const reader = new Reader(READER, addressesFrom(config));
  await reader.signUp();
  await reader.close();
  const senders = SENDERS.map(
    (name, index) => new DemoSender(name, READER, addressesFrom(config, config.nodes[index]?.id)),
  );
  for (const sender of senders) await sender.signUp();
  return senders;
}

/**
 * Sends a final marker message, reads the recipient's mailbox up to it, and compares the result with what was
 * sent.
 */
async function verifyDelivery(
  senders: readonly DemoSender[],
  nodes: readonly ClientNode[],
): Promise<DeliveryReport> {
  const markerSender = new DemoSender('the-end', READER, nodes);
  await markerSender.signUp();
  const markerText = await markerSender.sendOnce('that was all');
  await markerSender.close();

  const reader = new Reader(READER, nodes);
  await reader.readUntil(markerText);
  await reader.close();

  const unionOf = (pick: (sender: DemoSender) => ReadonlySet<string>): ReadonlySet<string> =>
    new Set([markerText, ...senders.flatMap((sender) => [...pick(sender)])]);
  return compareMessages(
    unionOf((sender) => sender.sent),
    unionOf((sender) => sender.acknowledged),
    reader.received,
  );
}

function printReport(
  report: DeliveryReport,
  senders: readonly DemoSender[],
  print: (sentence: string) => void,
): boolean {
  const acknowledged = countAcknowledged(senders);
  const unexpectedReplies = senders.flatMap((sender) => sender.unexpectedReplies);
  print(
    `${acknowledged} messages were acknowledged: ${report.lost.length} lost, ${report.doubled.length} duplicated.`,
  );
  for (const text of report.lost.slice(0, 5)) print(`lost: ${text}`);
  for (const text of report.doubled.slice(0, 5)) print(`doubled: ${text}`);
  for (const text of report.invented.slice(0, 5)) print(`received, but never sent: ${text}`);
  for (const answer of unexpectedReplies.slice(0, 5)) print(`unexpected reply: ${answer}`);
  return isClean(report) && unexpectedReplies.length === 0;
}

function countAcknowledged(senders: readonly DemoSender[]): number {
  return senders.reduce((sum, sender) => sum + sender.acknowledged.size, 0);
}

async function leaderProcess(config: ClusterConfig, cluster: LocalCluster): Promise<NodeProcess> {
  const { leader } = await cluster.verdict();
  const process = cluster.process(leaderConfig(config, leader ?? '').id);
  if (process === undefined) throw new Error('the leader has already exited');
  return process;
}

/** Returns the configuration of the leader with this ID. Throws for an unknown ID, such as `''` for none. */
function leaderConfig(config: ClusterConfig, id: string): NodeConfig {
  const node = config.nodes.find((candidate) => candidate.id === id);
  if (node === undefined) throw new Error(`the cluster has no leader at the moment`);
  return node;
}

/** Returns all client addresses, rotated to start at the given node. */
function addressesFrom(config: ClusterConfig, first?: string): readonly ClientNode[] {
  const index = Math.max(
    0,
    config.nodes.findIndex((node) => node.id === first),
  );
  return [...config.nodes.slice(index), ...config.nodes.slice(0, index)].map(({ id, client }) => ({
    id,
    ...client,
  }));
}

/** Awaits a promise, but rejects if a node exits first. */
async function failIfAnyExits<T>(cluster: LocalCluster, wait: Promise<T>): Promise<T> {
  const running = cluster.processes.filter((process) => !process.hasExited);
  const exits = running.map(async (process) => {
    await process.exited;
    throw new Error(`${process.node} exited: ${process.failure?.sentence ?? 'no reason given'}`);
  });
  return Promise.race([wait, ...exits]);
}

const NODES = ['n1', 'n2', 'n3'];
const PORTS_PER_NODE = 3;

/** A temporary folder with the configuration of three nodes on free ports. */
interface DemoFolder {
  readonly path: string;
  readonly config: ClusterConfig;
  remove(): void;
}

async function makeDemoFolder(): Promise<DemoFolder> {
  const ports = await findFreePorts(NODES.length * PORTS_PER_NODE);
  const addressOf = (index: number): string => `127.0.0.1:${ports[index] ?? 0}`;
  const nodes = NODES.map((id, index) => {
    const first = index * PORTS_PER_NODE;
    return { id, peer: addressOf(first), client: addressOf(first + 1), http: addressOf(first + 2) };
  });

  const path = mkdtempSync(join(tmpdir(), 'conclave-demo-'));
  const file = join(path, 'cluster.config.json');
  writeFileSync(
    file,
    JSON.stringify({ dataDir: './data', nodes, limits: { mailboxMessages: 100_000 } }, null, 2),
  );
  return {
    path,
    config: loadConfig(file),
    remove: () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }),
  };
}

/** A message as the reader received it. */
interface ReceivedMessage {
  /** The message's ID. A repeated push of one message has the same ID. */
  readonly id: number;
  readonly text: string;
}

/** The result of verifying the demo's messages. Each message has a unique text. */
export interface DeliveryReport {
  /** Acknowledged, and never received: must be empty. */
  readonly lost: readonly string[];
  /** Received as more than one message: must be empty. */
  readonly doubled: readonly string[];
  /** Received, though it was never sent: must be empty. */
  readonly invented: readonly string[];
  /** The number of distinct texts received. */
  readonly received: number;
}

/**
 * Compares the acknowledged messages with the received ones. `sent` holds all texts, whether acknowledged or
 * not. Pure.
 */
export function compareMessages(
  sent: ReadonlySet<string>,
  acknowledged: ReadonlySet<string>,
  received: readonly ReceivedMessage[],
): DeliveryReport {
  const idsByText = new Map<string, Set<number>>();
  for (const { id, text } of received) idsByText.set(text, (idsByText.get(text) ?? new Set()).add(id));
  return {
    lost: [...acknowledged].filter((text) => !idsByText.has(text)),
    doubled: [...idsByText].filter(([, ids]) => ids.size > 1).map(([text]) => text),
    invented: [...idsByText.keys()].filter((text) => !sent.has(text)),
    received: idsByText.size,
  };
}

/** Whether no message was lost, duplicated, or received without being sent. */
export function isClean(report: DeliveryReport): boolean {
  return report.lost.length + report.doubled.length + report.invented.length === 0;
}

/**
 * Returns the longest time without an acknowledgement since `startMs`, including the wait for the first one.
 * Infinity if there was none.
 */
export function longestGap(acknowledgedAt: readonly number[], startMs: number): number {
  const later = acknowledgedAt.filter((time) => time >= startMs).sort((a, b) => a - b);
  if (later.length === 0) return Infinity;

  return later.reduce(
    (longestMs, atMs, index) => Math.max(longestMs, atMs - (later[index - 1] ?? startMs)),
    0,
  );
}

const MAX_MESSAGES = 20_000;

/** A user who sends one message after the other, each as soon as the one before is acknowledged. */
export class DemoSender {
  readonly name: string;
  readonly sent = new Set<string>();
  readonly acknowledged = new Set<string>();
  /** When each acknowledgement came, in milliseconds of the monotonic clock. */
  readonly acknowledgedAt: number[] = [];
  /** Replies that were not acknowledgements. Must be empty. */
  readonly unexpectedReplies: string[] = [];
  readonly #client: CommandClient;
  readonly #recipient: string;
  #sending: Promise<void> | null = null;
  #isStopping = false;

  constructor(name: string, recipient: string, nodes: readonly ClientNode[]) {
    this.name = name;
    this.#recipient = recipient;
    // `with-the-first` connects to the first listed node, so that each sender starts at a different one.
    this.#client = createCommandClient({ nodes, begin: 'with-the-first', beats: true });
  }

  /**
   * Creates the account.
   * @throws if the cluster refuses.
   */
  async signUp(): Promise<void> {
    const { code, text } = await this.#client.send(requestLine('create-account', this.name));
    if (code !== 'ok') throw new Error(`${this.name} cannot join: ${text}`);
  }

  /** Sends one direct message. Resolves with its text once it is acknowledged. */
  async sendOnce(text: string): Promise<string> {
    const answer = await this.#client.send(requestLine('send', this.#recipient, text));
    if (answer.code !== 'ok') throw new Error(`${this.name} cannot send: ${answer.text}`);
    return text;
  }

  startSending(): void {
    this.#sending = this.#sendLoop();
  }

  /** Stops sending. Resolves once the message in flight is acknowledged. */
  async stopSending(): Promise<void> {
    this.#isStopping = true;
    await this.#sending;
  }

  async close(): Promise<void> {
    this.#isStopping = true;
    await this.#client.close();
  }

  async #sendLoop(): Promise<void> {
    for (let count = 1; count <= MAX_MESSAGES && !this.#isStopping; count += 1) {
      const text = `message ${count} of ${this.name}`;
      this.sent.add(text);
      const answer = await this.#client.send(requestLine('send', this.#recipient, text));
      if (answer.code === 'ok') {
        this.acknowledged.add(text);
        this.acknowledgedAt.push(performance.now());
      } else this.unexpectedReplies.push(`${answer.code}: ${answer.text}`);
    }
  }
}

/** The offline recipient, who logs in at the end and reads all messages. */
export class Reader {
  readonly received: ReceivedMessage[] = [];
  readonly #name: string;
  readonly #client: CommandClient;
  #onReceived: () => void = () => undefined;

  constructor(name: string, nodes: readonly ClientNode[]) {
    this.#name = name;
    this.#client = createCommandClient({
      nodes,
      begin: 'with-the-first',
      onMessage: ({ id, text }) => {
        this.received.push({ id, text });
        this.#onReceived();
      },
    });
  }

  /** Creates the account. @throws if the cluster refuses. */
  async signUp(): Promise<void> {
    await this.#sendOrThrow(requestLine('create-account', this.#name));
  }

  /** Logs in, and resolves once the last sent message, which has this text, is received. */
  async readUntil(lastText: string): Promise<void> {
    await this.#sendOrThrow(requestLine('log-in', idOfName(this.#name)));
    await new Promise<void>((resolve) => {
      this.#onReceived = () => {
        if (this.received.some(({ text }) => text === lastText)) resolve();
      };
      this.#onReceived();
    });
  }

  async close(): Promise<void> {
    await this.#client.close();
  }

  async #sendOrThrow(command: string): Promise<void> {
    const { code, text } = await this.#client.send(command);
    if (code !== 'ok')
      throw new Error(`${this.#name} cannot ${command.startsWith('1') ? 'join' : 'log in'}: ${text}`);
  }
}
