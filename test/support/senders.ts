/*
 * Clients that keep sending messages to a cluster during a test, and record the outcome of each.
 * delivery-check.ts compares the outcomes with what arrived.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { createCommandClient, type CommandClient } from '../../src/client/create-client.ts';
import { ConnectionEndedError, LineClient } from './line-client.ts';
import type { RealCluster } from './real-cluster.ts';
import { until, within } from './until.ts';

/** The pause between a sender's messages. It leaves a small machine enough processor time to start nodes. */
const SEND_INTERVAL_MS = 5;

export interface SentMessage {
  readonly to: string;
  readonly text: string;
}

/** The outcomes of one sender's messages. Each message has a unique text. */
export class SendOutcomes {
  readonly acknowledged: SentMessage[] = [];
  /** The node replied that nothing was done. */
  readonly refused: SentMessage[] = [];
  /** The outcome is unknown. */
  readonly inDoubt: SentMessage[] = [];
  /** Unexpected replies. */
  readonly surprises: string[] = [];
  /** The number of messages sent so far. `newestAcknowledged` is the number of the last acknowledged one. */
  begun = 0;
  newestAcknowledged = 0;
}

export interface TestSender {
  readonly name: string;
  readonly outcomes: SendOutcomes;
  /** Sends messages until `stop` is called. */
  run(): Promise<void>;
  /** Stops after the message in flight. */
  stop(): void;
  /** Pauses after the message in flight, until `resume` is called. */
  pause(): void;
  resume(): void;
}

/** Sends one message after the other, alternating between the recipients. */
abstract class BaseSender implements TestSender {
  readonly name: string;
  readonly outcomes = new SendOutcomes();
  protected isStopped = false;
  #paused: Promise<void> | null = null;
  #wake: () => void = () => undefined;
  readonly #recipients: readonly string[];

  constructor(name: string, recipients: readonly string[]) {
    this.name = name;
    this.#recipients = recipients;
  }

  abstract run(): Promise<void>;

  stop(): void {
    this.isStopped = true;
    this.resume();
  }

  pause(): void {
    this.#paused ??= new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  resume(): void {
    this.#wake();
    this.#paused = null;
  }

  /** Waits for the send interval, and for as long as the sender is paused. */
  protected async waitBetweenMessages(): Promise<void> {
    await pause(SEND_INTERVAL_MS);
    await this.#paused;
  }

  protected next(): SentMessage {
    this.outcomes.begun += 1;
    const count = this.outcomes.begun;
    return { to: this.#recipients[count % this.#recipients.length] ?? '', text: `${this.name} ${count}` };
  }

  protected acknowledge(message: SentMessage): void {
    this.outcomes.acknowledged.push(message);
    this.outcomes.newestAcknowledged = this.outcomes.begun;
  }
}

/**
 * Uses the client library, which numbers its requests and fails over between nodes. Every message is
 * eventually acknowledged.
 */
export class NumberedSender extends BaseSender {
  readonly #client: CommandClient;

  constructor(name: string, recipients: readonly string[], cluster: RealCluster, firstNode: string) {
    super(name, recipients);
    this.#client = createCommandClient({
      nodes: cluster.clientNodes(firstNode),
      limits: { maxInFlight: 1, silenceMs: 8_000 },
    });
  }

  async createAccount(): Promise<void> {
    const { code, text } = await this.#client.send(`1|${this.name}`);
    if (code !== 'ok') throw new Error(text);
  }

  async run(): Promise<void> {
    while (!this.isStopped) {
      await this.send(this.next());
      await this.waitBetweenMessages();
    }
  }

  async send(message: SentMessage): Promise<void> {
    const { code, text } = await this.#client.send(`3|${message.to}|${message.text}`);
    if (code === 'ok') this.acknowledge(message);
    else this.outcomes.surprises.push(`${code}: ${text}`);
  }

  close(waitMs?: number): Promise<unknown> {
    return this.#client.close(waitMs);
  }
}

const DONE = /^(Sender \S+ sends a new message |message from \S+ has been delivered to )/;
const NOT_DONE = 'The service is unavailable, nothing was done: ';
const MAYBE_DONE = 'The service is unavailable, the command may still be carried out: ';

/**
 * Acts like a user with `nc`, who stays with one node. When the node dies, it waits for the restart and logs
 * in again.
 */
export class PlainSender extends BaseSender {
  readonly #cluster: RealCluster;
  readonly #node: string;

  constructor(name: string, recipients: readonly string[], cluster: RealCluster, node: string) {
    super(name, recipients);
    this.#cluster = cluster;
    this.#node = node;
  }

  async createAccount(): Promise<void> {
    const client = await this.#cluster.connect(this.#node);
    await client.ask(`1|${this.name}`);
    client.destroy();
  }

  async run(): Promise<void> {
    while (!this.isStopped) {
      const client = await until<LineClient | 'enough'>(`${this.name} is connected`, () =>
        this.isStopped ? 'enough' : this.#connect(),
      );
      if (client !== 'enough') await this.#sendOn(client);
    }
  }

  async #connect(): Promise<LineClient | undefined> {
    try {
      return await LineClient.connect(this.#cluster.node(this.#node).client);
    } catch (error) {
      if (error instanceof ConnectionEndedError) return undefined;
      throw error;
    }
  }

  /** Logs in, and sends until the sender is stopped or the connection closes. */
  async #sendOn(client: LineClient): Promise<void> {
    let inFlight: SentMessage | undefined;
    try {
      const login = `user : ${this.name} is now logged in`;
      while ((await client.ask(`0|${this.name}123`)) !== login) await pause(SEND_INTERVAL_MS);
      while (!this.isStopped) {
        inFlight = this.next();
        const reply = await client.ask(`3|${inFlight.to}|${inFlight.text}`);
        this.#recordOutcome(inFlight, reply);
        inFlight = undefined;
        await this.waitBetweenMessages();
      }
    } catch (error) {
      if (!(error instanceof ConnectionEndedError)) throw error;
      if (inFlight !== undefined) this.outcomes.inDoubt.push(inFlight);
    } finally {
      client.destroy();
    }
  }

  #recordOutcome(message: SentMessage, reply: string): void {
    if (DONE.test(reply)) this.acknowledge(message);
    else if (reply.startsWith(NOT_DONE)) this.outcomes.refused.push(message);
    else if (reply.startsWith(MAYBE_DONE)) this.outcomes.inDoubt.push(message);
    else this.outcomes.surprises.push(reply);
  }
}

/** Waits until a message that was sent after this call is acknowledged. */
export async function untilNextAcknowledged(senders: readonly TestSender[]): Promise<void> {
  const begunBefore = new Map(senders.map((sender) => [sender, sender.outcomes.begun]));
  await until('a new message is acknowledged', () =>
    [...begunBefore].some(([{ outcomes }, begun]) => outcomes.newestAcknowledged > begun),
  );
}

/** Pauses the senders while `act` runs. */
export async function whilePaused(senders: readonly TestSender[], act: () => Promise<void>): Promise<void> {
  for (const sender of senders) sender.pause();
  await act();
  for (const sender of senders) sender.resume();
}

/**
 * Starts a node, and waits until it listens or has exited. The senders pause for that long, because the node
 * takes no part in the cluster before. It then rejoins and catches up under load.
 */
export function startUnderLoad(
  senders: readonly TestSender[],
  cluster: RealCluster,
  id: string,
  program?: string,
): Promise<void> {
  return whilePaused(senders, async () => {
    const { started, exited } = cluster.start(id, program);
    await within(`${id} listens`, Promise.race([started, exited]));
  });
}
