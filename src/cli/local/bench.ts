/*
 * `conclave bench` measures a running cluster with a closed loop: it keeps a fixed number of messages in
 * flight, and sends a new one for each reply. The file has the command, then the loop (`runClosedLoop`), then
 * its statistics. chat-load.ts provides the connections and the senders.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { ChatLoad, LoadSender, type SenderConnection } from './chat-load.ts';
import { configFilePath, loadConfig } from '../../config/load-config.ts';
import type { ClusterConfig, NodeConfig } from '../../config/cluster-config.ts';
import { dialAddress } from '../../config/address.ts';
import { CliError, EXIT, printError } from '../output.ts';
import { fetchWaysIn } from '../diagnose/exposure.ts';
import { sendToCluster } from '../api/admin-request.ts';
import { operatorCredentials, readerCredentials } from '../api/credentials.ts';
import { queryCluster } from '../api/query-cluster.ts';
import { queryNode } from '../api/query-node.ts';
import { judgeCluster } from '../diagnose/cluster-health.ts';

export interface BenchOptions {
  readonly config?: string;
  readonly inFlight: number;
  readonly connections: number;
  readonly seconds: number;
  readonly spread?: boolean;
  readonly online?: boolean;
  readonly json?: boolean;
}

const TEXT_LENGTH = 100;
const WARM_UP_MS = 1_000;
/**
 * The number of offline recipients. It spreads the messages, so that each mailbox stays well below the
 * default limit.
 */
const OFFLINE_RECIPIENTS = 256;

/**
 * `conclave bench`: puts load on a running cluster, and prints throughput and latency. The benchmark's
 * accounts and their stored messages stay in the cluster.
 * @returns the exit code: 0 if everything was acknowledged, else 1.
 */
export async function benchCommand(options: BenchOptions): Promise<number> {
  const config = loadConfig(configFilePath(options.config, process.cwd()));
  const load = new ChatLoad({
    nodes: (await nodesToLoad(config, options)).map(({ client }) => dialAddress(client)),
    recipients: options.online === true ? 'online' : 'offline',
    mailboxes: options.online === true ? 0 : OFFLINE_RECIPIENTS,
    textLength: TEXT_LENGTH,
    invitation: await invitationFor(options),
  });
  await load.prepare(() =>
    printError(`Creating ${OFFLINE_RECIPIENTS} accounts with passwords. This can take a few minutes.`),
  );

  const result = await runClosedLoop({
    inFlight: options.inFlight,
    connections: options.connections,
    warmMs: WARM_UP_MS,
    runMs: options.seconds * 1_000,
    open: () => load.open(),
  });

  process.stdout.write(
    `${options.json === true ? JSON.stringify(result) : formatResult(result, load.prefix)}\n`,
  );
  return result.refused + result.unanswered === 0 ? EXIT.ok : EXIT.failed;
}

/**
 * Returns the nodes to connect to: the leader, or with `--spread` all nodes, leader first. Throws a
 * `CliError` if there is no leader.
 */
async function nodesToLoad(config: ClusterConfig, options: BenchOptions): Promise<readonly NodeConfig[]> {
  const credentials = readerCredentials(options);
  const answers = await Promise.all(config.nodes.map(({ id, http }) => queryNode(id, http, credentials)));
  const { leader, line: summary } = judgeCluster(answers);
  const leaderIndex = config.nodes.findIndex(({ id }) => id === leader);
  if (leaderIndex === -1)
    throw new CliError(`the cluster in ${config.file} is not ready for a benchmark: ${summary}.`);

  const nodes = [...config.nodes.slice(leaderIndex), ...config.nodes.slice(0, leaderIndex)];
  return options.spread === true ? nodes : nodes.slice(0, 1);
}

/** Creates an invitation that the benchmark's accounts use up, if sign-up needs one. Returns its code. */
async function invitationFor(options: BenchOptions): Promise<string | undefined> {
  if ((await fetchWaysIn(options)).registration !== 'invited') return undefined;

  const senders = Math.min(options.connections, options.inFlight);
  const uses = senders + (options.online === true ? senders : OFFLINE_RECIPIENTS);
  const request = { method: 'POST', path: '/invitations', body: { uses, days: 1, note: 'bench' } } as const;

  const credentials = operatorCredentials(options);
  const reply = await sendToCluster(await queryCluster(options, credentials), request, credentials);
  if (!('secret' in reply) || typeof reply.secret !== 'string') throw new CliError(reply.message);
  return reply.secret;
}

function formatResult(result: LoadResult, accountPrefix: string): string {
  const { inFlight, connections, rate, acknowledged, pushed, refused, unanswered } = result;
  const formatQuantiles = ({ p50, p99, p999 }: typeof acknowledged): string =>
    `p50 ${p50.toFixed(2)}, p99 ${p99.toFixed(2)}, p99.9 ${p999.toFixed(2)} ms`;
  const messages = `${result.acknowledgedInAll} messages`;
  // Without online recipients (`pushed` is null), the messages stay in their mailboxes.
  const leftBehind =
    pushed === null ? `${messages} for them` : `${messages} between them where history is kept`;
  return [
    `${Math.round(rate)} messages per second acknowledged, ${inFlight} in flight over ${connections} connections`,
    `latency to the acknowledgement: ${formatQuantiles(acknowledged)}`,
    ...(pushed === null ? [] : [`latency to the recipient: ${formatQuantiles(pushed)}`]),
    ...(refused === 0 ? [] : [`${refused} were refused. Check whether the cluster has reached a limit.`]),
    ...(unanswered === 0 ? [] : [`${unanswered} were never answered`]),
    `left in the cluster: the benchmark accounts, whose names start with ${accountPrefix}, and ${leftBehind}`,
  ].join('\n');
}

interface LoadPlan {
  /** Messages that are outstanding at any time, over all connections. */
  readonly inFlight: number;
  readonly connections: number;
  /** The warm-up time, which is not measured. */
  readonly warmMs: number;
  /** Extends the warm-up until it resolves. `acknowledged` returns the number of messages so far. */
  readonly untilWarm?: (acknowledged: () => number) => Promise<void>;
  readonly runMs: number;
  /** How long to wait at the end for outstanding messages; 10 s by default. */
  readonly settleMs?: number;
  /** Opens the connection with this index, counted from 0. */
  readonly open: (index: number) => Promise<SenderConnection>;
  /** Called when the measurement begins. `onEnd` is called when it ends. */
  readonly onBegin?: () => void;
  readonly onEnd?: () => void;
  /** Waits for the warm-up, and then for the measurement. The default is a real sleep. */
  readonly wait?: (ms: number) => Promise<void>;
}

interface Quantiles {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

export interface LoadResult {
  readonly inFlight: number;
  readonly connections: number;
  readonly seconds: number;
  /** Messages acknowledged per second during the measurement. */
  readonly rate: number;
  /** The latency from send to acknowledgement during the measurement, in milliseconds. */
  readonly acknowledged: Quantiles;
  /** The latency from send to arrival at the recipient's connection; null if no recipient is online. */
  readonly pushed: Quantiles | null;
  readonly refused: number;
  /**
   * All acknowledged messages, including those outside the measurement. The cluster must hold all of them.
   */
  readonly acknowledgedInAll: number;
  /** Messages that got no reply. They may or may not be stored. */
  readonly unanswered: number;
}

const SETTLE_MS = 10_000;
const POLL_EVERY_MS = 10;

/** Keeps a number of messages outstanding over a number of connections, and measures what is acknowledged. */
export async function runClosedLoop(plan: LoadPlan): Promise<LoadResult> {
  const statistics = new RunStatistics();
  const connections = Math.min(plan.connections, plan.inFlight);
  const wait = plan.wait ?? sleep;
  const senders: LoadSender[] = [];
  try {
    for (let index = 0; index < connections; index += 1)
      senders.push(
        new LoadSender(await plan.open(index), Math.ceil(plan.inFlight / connections), statistics),
      );

    // Split the messages in flight as evenly as possible. Ten over four connections are 2, 2, 3 and 3.
    const shares = senders.map((_, index) => Math.floor((plan.inFlight + index) / connections));
    senders.forEach((sender, index) => sender.send(shares[index] ?? 0));

    await wait(plan.warmMs);
    await plan.untilWarm?.(() => statistics.acknowledgedInAll);

    statistics.begin();
    plan.onBegin?.();
    await wait(plan.runMs);
    plan.onEnd?.();
    const seconds = statistics.end();

    for (const sender of senders) sender.stop();
    await waitForReplies(senders, plan.settleMs ?? SETTLE_MS);
    const unanswered = senders.reduce((sum, sender) => sum + sender.outstanding, 0);

    const hasOnlineRecipients = statistics.pushed.count > 0;
    return {
      inFlight: plan.inFlight,
      connections,
      seconds,
      rate: statistics.acknowledged.count / seconds,
      acknowledged: quantilesOf(statistics.acknowledged),
      pushed: hasOnlineRecipients ? quantilesOf(statistics.pushed) : null,
      refused: statistics.refused,
      acknowledgedInAll: statistics.acknowledgedInAll,
      unanswered,
    };
  } finally {
    for (const sender of senders) sender.close();
  }
}

/**
 * Collects the counts and latencies of a run, which `LoadResult` explains. All but `acknowledgedInAll` count
 * only between `begin` and `end`.
 */
class RunStatistics {
  readonly acknowledged = new Latencies();
  readonly pushed = new Latencies();
  refused = 0;
  acknowledgedInAll = 0;
  #beganAtMs = 0;
  #measuring = false;

  begin(): void {
    this.#measuring = true;
    this.#beganAtMs = performance.now();
  }

  /** @returns how many seconds were measured. */
  end(): number {
    this.#measuring = false;
    return (performance.now() - this.#beganAtMs) / 1_000;
  }

  onReply(outcome: 'acknowledged' | 'refused', sentAtMs: number, atMs: number): void {
    if (outcome === 'acknowledged') this.acknowledgedInAll += 1;
    if (!this.#measuring) return;
    if (outcome === 'acknowledged') this.acknowledged.add(atMs - sentAtMs);
    else this.refused += 1;
  }

  onDelivery(sentAtMs: number, atMs: number): void {
    if (this.#measuring) this.pushed.add(atMs - sentAtMs);
  }
}

async function waitForReplies(senders: readonly LoadSender[], timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  const isWaiting = (sender: LoadSender): boolean => !sender.isClosed && sender.outstanding > 0;
  while (senders.some(isWaiting) && performance.now() < deadlineMs) await sleep(POLL_EVERY_MS);
}

function quantilesOf(latencies: Latencies): Quantiles {
  return {
    count: latencies.count,
    p50: latencies.quantile(0.5),
    p99: latencies.quantile(0.99),
    p999: latencies.quantile(0.999),
    max: latencies.quantile(1),
  };
}

const INITIAL_CAPACITY = 65_536;

/** Latencies in milliseconds. Every sample is kept, so quantiles are exact. */
export class Latencies {
  #samplesMs = new Float32Array(INITIAL_CAPACITY);
  #count = 0;
  #sorted = true;

  get count(): number {
    return this.#count;
  }

  add(ms: number): void {
    if (this.#count === this.#samplesMs.length) {
      const larger = new Float32Array(2 * this.#samplesMs.length);
      larger.set(this.#samplesMs);
      this.#samplesMs = larger;
    }
    this.#samplesMs[this.#count] = ms;
    this.#count += 1;
    this.#sorted = false;
  }

  /** Returns the latency at quantile `q` (0 to 1), in milliseconds. NaN if there are no samples. */
  quantile(q: number): number {
    if (this.#count === 0) return Number.NaN;
    if (!this.#sorted) this.#samplesMs.subarray(0, this.#count).sort();
    this.#sorted = true;
    // The nearest rank: of 200 sorted samples, quantile 0.99 is the 198th, which has the index 197.
    const index = Math.min(this.#count - 1, Math.max(0, Math.ceil(q * this.#count) - 1));
    return this.#samplesMs[index] ?? Number.NaN;
  }
}
