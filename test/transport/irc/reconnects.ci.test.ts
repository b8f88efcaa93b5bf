/*
 * A randomized test of delivery across reconnects. Ann posts the numbers 1, 2, 3… to #all, while zoe reads
 * them over IRC, loses her connection and reconnects to a random node. The server sends a PING after
 * messages, and the client's PONG is a receipt for them. A new connection may repeat only unconfirmed
 * messages.
 */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/raft/core/random.ts';
import type { ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { IrcCounts } from '../../../src/transport/irc/irc-counts.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';
import { IrcSession } from '../../../src/transport/irc/session.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { PipeHarness, type SimulatedConnection } from '../pipe/pipe-harness.ts';
import { noOtherNodes, newId } from './simulated-irc-client.ts';
import { Situations } from '../../support/generated-runs.ts';
import { assertCovering } from '../../support/assert-covering.ts';

const STEPS = 120;
/** A client that is further behind gets its missed messages from the history. */
const MAX_BEHIND = 15;
/** The client's socket counts as full above this many unread characters. */
const MAX_BUFFERED = 500;

const situations = new Situations(
  'a break that the node does not notice',
  'a break with a receipt on its way',
  'a break with a full socket',
  'a reconnect from far behind',
  'a repeated unconfirmed message',
);

/** Returns a random whole number from 0 to `sides - 1`. */
type Dice = (sides: number) => number;

/**
 * An IRC client that checks the order of the numbered messages it reads. Bytes move only in `step`, and are
 * lost when the connection breaks.
 */
class Reader {
  readonly #harness: PipeHarness;
  readonly #roll: Dice;
  readonly #records = new IrcRecords();
  #session: IrcSession | null = null;
  #pipe: SimulatedConnection | null = null;
  /** The session's commands that have not reached the chat yet. */
  #toChat: string[] = [];
  #fromChat: ChatListener | null = null;
  /** The text in transit on the IRC connection, in each direction. */
  #toClient = '';
  #toNode = '';
  #isFirstOfConnection = true;
  /** The number of the last message read. */
  #read = 0;
  /** The PONGs on their way to the node, each with the number of the last message that it confirms. */
  #receipts: { readonly pong: string; readonly read: number }[] = [];
  /** The highest message number whose receipt has reached the node. */
  #confirmed = 0;

  constructor(harness: PipeHarness, roll: Dice) {
    this.#harness = harness;
    this.#roll = roll;
  }

  get isConnected(): boolean {
    return this.#session !== null && this.#session.state !== 'ended';
  }

  /** Whether registration is complete. Messages from before the first login are not replayed. */
  get isRegistered(): boolean {
    return this.#session?.state === 'open';
  }

  get read(): number {
    return this.#read;
  }

  connect(): void {
    const { nodes, cluster } = this.#harness;
    const node = nodes[this.#roll(nodes.length)]!;
    const pipe = node.connectRaw({ framing: 'lines', by: 'irc' });
    this.#pipe = pipe;
    this.#toClient = '';
    this.#toChat = [];
    this.#receipts = [];
    this.#isFirstOfConnection = true;
    const isFull = (): boolean => this.#toClient.length > MAX_BUFFERED;
    this.#session = new IrcSession(
      {
        chat: cluster.machine,
        isCurrent: () => true,
        catchUp: (callback) => callback(),
        newId,
        clock: { nowMs: () => this.#harness.nowMs, wallTimeMs: () => 1_769_860_800_000 },
        server: 'n1.conclave',
        version: '1',
        startedAtMs: 0,
        page: null,
        site: null,
        records: this.#records,
        topics: new TopicSetters(),
        readMarks: new ReadMarks(),
        localClients: new LocalClients(),
        otherNodes: noOtherNodes(),
        counts: new IrcCounts(),
        failed: (error) => {
          throw error;
        },
      },
      {
        toClient: (text) => (this.#toClient += text),
        openChat: (listener) => {
          this.#fromChat = listener;
          return { write: (text) => this.#toChat.push(text), end: () => undefined };
        },
        end: () => undefined,
        temporaryAccounts: 'refused',
        get isFull() {
          return isFull();
        },
      },
    );
    this.#toNode = 'PASS secret\r\nNICK zoe\r\nUSER zoe 0 * zoe\r\n';
  }

  /**
   * Breaks the connection. One time in three the node does not notice, so the old connection stays open
   * there.
   */
  breakConnection(): void {
    situations.note('a break with a receipt on its way', this.#receipts.length > 0);
    situations.note('a break with a full socket', this.#toClient.length > MAX_BUFFERED);

    if (this.#roll(3) === 0) situations.note('a break that the node does not notice');
    else {
      this.#session?.clientEnded();
      this.#pipe?.drop();
    }
    this.#session = null;
  }

  /**
   * At random, delivers all of the client's output to the node, or a part of the node's output to the client.
   */
  step(): void {
    const session = this.#session;
    if (session === null) return;
    if (this.#roll(2) === 0) {
      const sent = this.#toNode;
      this.#toNode = '';
      session.received(Buffer.from(sent));
      for (const { pong, read } of this.#receipts.splice(0))
        if (sent.includes(pong)) this.#confirmed = Math.max(this.#confirmed, read);
    } else this.#readBytes(this.#roll(this.#toClient.length + 1));
    session.tick();
    this.#exchange(session);
  }

  /** Reads the complete lines within the next `bytes` bytes. */
  #readBytes(bytes: number): void {
    const end = this.#toClient.lastIndexOf('\n', bytes) + 1;
    const lines = this.#toClient.slice(0, end).split('\r\n').slice(0, -1);
    this.#toClient = this.#toClient.slice(end);
    for (const line of lines) {
      const [, number] = / PRIVMSG #all :(\d+)$/.exec(line) ?? [];
      if (number !== undefined) this.#checkOrder(Number(number));
      const [, text] = /^PING (\S+)$/.exec(line) ?? [];
      if (text === undefined) continue;
      this.#toNode += `PONG ${text}\r\n`;
      this.#receipts.push({ pong: `PONG ${text}\r\n`, read: this.#read });
    }
  }

  #checkOrder(number: number): void {
    if (this.#isFirstOfConnection) {
      situations.note('a repeated unconfirmed message', number <= this.#read);
      expect(number, 'no confirmed message is repeated').toBeGreaterThan(this.#confirmed);
      expect(number, 'no message is skipped after a reconnect').toBeLessThanOrEqual(this.#read + 1);
    } else expect(number, 'each line follows the one before').toBe(this.#read + 1);
    this.#isFirstOfConnection = false;
    this.#read = number;
  }

  /** Passes data between the session and the pipe service until both are idle. */
  #exchange(session: IrcSession): void {
    for (;;) {
      for (const text of this.#toChat.splice(0)) this.#pipe?.sendRaw(text);
      this.#harness.settle();
      const received = this.#pipe?.readRaw() ?? '';
      if (received !== '') this.#fromChat?.received(received);
      if (session.work(1 + this.#roll(20)) === 0 && this.#toChat.length === 0) return;
    }
  }
}

function run(seed: number): void {
  const random = seededRandom(seed);
  const roll: Dice = (sides) => random.below(sides);
  const harness = new PipeHarness({ maxLinesBehind: MAX_BEHIND });
  const zoe = harness.n1.connect();
  zoe.send('1|zoe|secret', '0|zoe123|secret', 'create|#all', 'bye');
  const ann = harness.createUser('ann', harness.n2);
  ann.send('0|ann123', 'join|#all');

  const reader = new Reader(harness, roll);
  reader.connect();
  while (!reader.isRegistered) reader.step();

  let sent = 0;
  // Post and break connections for `STEPS` steps, then continue until the client has read everything.
  for (let step = 0; step < STEPS || reader.read < sent; step += 1) {
    if (step > 50 * STEPS) throw new Error(`the client has read ${reader.read} of ${sent} lines`);
    if (!reader.isConnected) {
      situations.note('a reconnect from far behind', sent - reader.read > MAX_BEHIND);
      reader.connect();
    }
    // Post a few messages. Every 40th step may post a burst that puts the client more than `MAX_BEHIND`
    // behind.
    if (step < STEPS && roll(3) === 0)
      for (let remaining = roll(step % 40 === 0 ? 3 * MAX_BEHIND : 4); remaining > 0; remaining -= 1) {
        sent += 1;
        ann.send(`3|#all|${sent}`);
      }
    if (step < STEPS && roll(12) === 0) reader.breakConnection();
    harness.nowMs += 100;
    reader.step();
  }
  expect(reader.read).toBe(sent);
}

test('a client with random disconnects reads every message in order, and no confirmed one twice', async () => {
  await assertCovering(fc.property(fc.noBias(fc.nat()), run), randomRuns(600), situations.reached);
});
