import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/raft/core/random.ts';
import type { ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { IrcCounts } from '../../../src/transport/irc/irc-counts.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { GuestList } from '../../../src/transport/irc/guest-list.ts';
import { IrcSession } from '../../../src/transport/irc/session.ts';
import { randomRuns } from '../../support/random-runs.ts';
import { PipeHarness, type Person } from '../pipe/pipe-harness.ts';
import { noOtherNodes, newId } from './irc-machine.ts';

const STEPS = 120;
/** A client that is further behind is shown what it missed from history. */
const MAX_BEHIND = 15;
const BUFFERED = 500;

type Dice = (sides: number) => number;

/** An IRC client that counts what it reads. Bytes travel when the test lets them, and are lost with their connection. */
class Reader {
  readonly #harness: PipeHarness;
  readonly #roll: Dice;
  readonly #book = new GuestList();
  #session: IrcSession | null = null;
  #pipe: Person | null = null;
  #toChat: string[] = [];
  #fromChat: ChatListener | null = null;
  #down = '';
  #up = '';
  #first = true;
  /** The highest number read, and the highest whose receipt has reached the node. */
  #read = 0;
  #receipts: { readonly pong: string; readonly read: number }[] = [];
  #confirmed = 0;

  constructor(harness: PipeHarness, roll: Dice) {
    this.#harness = harness;
    this.#roll = roll;
  }

  get isConnected(): boolean {
    return this.#session !== null && this.#session.state !== 'ended';
  }

  /** Has it ever been welcome? What was said before then is for its user to fetch. */
  get isKnown(): boolean {
    return this.#session?.state === 'open';
  }

  get read(): number {
    return this.#read;
  }

  connect(): void {
    const { nodes, cluster } = this.#harness;
    const node = nodes[this.#roll(nodes.length)]!;
    const pipe = node.knock({ framing: 'lines', by: 'irc' });
    this.#pipe = pipe;
    this.#down = '';
    this.#toChat = [];
    this.#receipts = [];
    this.#first = true;
    const isFull = (): boolean => this.#down.length > BUFFERED;
    this.#session = new IrcSession(
      {
        chat: cluster.machine,
        isCurrent: () => true,
        newId,
        clock: { nowMs: () => this.#harness.nowMs, wallTimeMs: () => 1_769_860_800_000 },
        server: 'n1.conclave',
        version: '1',
        startedAtMs: 0,
        page: null,
        site: null,
        guestList: this.#book,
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
        toClient: (text) => (this.#down += text),
        openChat: (listener) => {
          this.#fromChat = listener;
          return { write: (text) => this.#toChat.push(text), end: () => undefined };
        },
        end: () => undefined,
        guests: 'refused',
        get isFull() {
          return isFull();
        },
      },
    );
    this.#up = 'PASS secret\r\nNICK zoe\r\nUSER zoe 0 * zoe\r\n';
  }

  /** The connection is cut, or the node has lost its client and does not know yet: then the next one takes another place. */
  breaks(): void {
    if (this.#roll(3) > 0) {
      this.#session?.clientEnded();
      this.#pipe?.vanishes();
    }
    this.#session = null;
  }

  /** Something travels: a part of what is under way to the client, or all of what it says. */
  step(): void {
    const session = this.#session;
    if (session === null) return;
    if (this.#roll(2) === 0) {
      const said = this.#up;
      this.#up = '';
      session.received(Buffer.from(said));
      for (const { pong, read } of this.#receipts.splice(0))
        if (said.includes(pong)) this.#confirmed = Math.max(this.#confirmed, read);
    } else this.#take(this.#roll(this.#down.length + 1));
    session.tick();
    this.#exchange(session);
  }

  /** The client takes so many bytes, and reads the lines that are whole. */
  #take(bytes: number): void {
    const end = this.#down.lastIndexOf('\n', bytes) + 1;
    const lines = this.#down.slice(0, end).split('\r\n').slice(0, -1);
    this.#down = this.#down.slice(end);
    for (const line of lines) {
      const [, number] = / PRIVMSG #all :(\d+)$/.exec(line) ?? [];
      if (number !== undefined) this.#reads(Number(number));
      const [, text] = /^PING (\S+)$/.exec(line) ?? [];
      if (text === undefined) continue;
      this.#up += `PONG ${text}\r\n`;
      this.#receipts.push({ pong: `PONG ${text}\r\n`, read: this.#read });
    }
  }

  #reads(number: number): void {
    if (this.#first) {
      expect(number, 'nothing comes again that was confirmed').toBeGreaterThan(this.#confirmed);
      expect(number, 'nothing is left out between two connections').toBeLessThanOrEqual(this.#read + 1);
    } else expect(number, 'each line follows the one before').toBe(this.#read + 1);
    this.#first = false;
    this.#read = number;
  }

  /** The session and its connection to the pipe service talk until both have said everything. */
  #exchange(session: IrcSession): void {
    for (;;) {
      for (const text of this.#toChat.splice(0)) this.#pipe?.sends(text);
      this.#harness.settle();
      const heard = this.#pipe?.readRaw() ?? '';
      if (heard !== '') this.#fromChat?.received(heard);
      if (session.work(1 + this.#roll(20)) === 0 && this.#toChat.length === 0) return;
    }
  }
}

function run(seed: number): void {
  const random = seededRandom(seed);
  const roll: Dice = (sides) => random.below(sides);
  const harness = new PipeHarness({ mostLinesBehind: MAX_BEHIND });
  const zoe = harness.n1.connect();
  zoe.says('1|zoe|secret', '0|zoe123|secret', 'create|#all', 'bye');
  const ann = harness.person('ann', harness.n2);
  ann.says('0|ann123', 'join|#all');
  const reader = new Reader(harness, roll);
  reader.connect();
  while (!reader.isKnown) reader.step();
  let said = 0;
  for (let step = 0; step < STEPS || reader.read < said; step += 1) {
    if (step > 50 * STEPS) throw new Error(`the client has read ${reader.read} of ${said} lines`);
    if (!reader.isConnected) reader.connect();
    if (step < STEPS && roll(3) === 0)
      for (let more = roll(step % 40 === 0 ? 3 * MAX_BEHIND : 4); more > 0; more -= 1) {
        said += 1;
        ann.says(`3|#all|${said}`);
      }
    if (step < STEPS && roll(12) === 0) reader.breaks();
    harness.nowMs += 100;
    reader.step();
  }
  expect(reader.read).toBe(said);
}

test('a client whose connections break at any moment reads every line in order, and none again that it confirmed', () => {
  for (let seed = 1; seed <= randomRuns(144); seed += 1)
    try {
      run(seed);
    } catch (cause) {
      throw new Error(`with seed ${seed}`, { cause });
    }
});
