import { randomBytes } from 'node:crypto';
import { LineConnection, ReplyLines, classifyByPrefix } from '../../src/cli/local/chat-load.ts';
import type { Address } from '../../src/config/address.ts';
import { SilenceMeter } from './silence-meter.ts';

/** One message to every node this often. */
export const PROBE_EVERY_MS = 5;

/** Classifies replies to the send command (`3`). A "refused" message may still have been stored. */
const classifyReply = classifyByPrefix([
  ['message from ', 'acknowledged'],
  ['', 'refused'],
]);

/** Continuously sends small messages to all nodes, and records when each is acknowledged. */
export class Prober {
  readonly meter = new SilenceMeter();
  readonly #connections: readonly ProbeConnection[];
  readonly #timer: NodeJS.Timeout;

  private constructor(addresses: readonly Address[], mailbox: string) {
    this.#connections = addresses.map((address) => new ProbeConnection(address, mailbox, this.meter));
    this.#timer = setInterval(() => {
      for (const connection of this.#connections) connection.probe();
    }, PROBE_EVERY_MS);
  }

  static async start(addresses: readonly Address[]): Promise<Prober> {
    const [first] = addresses;
    if (first === undefined) throw new Error('there is nobody to probe');
    const mailbox = `probe${randomBytes(4).toString('hex')}`;
    const chat = await LineConnection.open(first);
    await chat.createAccount(mailbox);
    chat.close();
    return new Prober(addresses, mailbox);
  }

  stop(): void {
    clearInterval(this.#timer);
    for (const connection of this.#connections) connection.close();
  }
}

/** The prober's connection to one node. It reconnects as soon as it can. */
class ProbeConnection {
  readonly #address: Address;
  readonly #mailbox: string;
  readonly #meter: SilenceMeter;
  #state: 'closed' | 'opening' | 'over' = 'closed';
  #send: ((line: string) => void) | null = null;
  #close: () => void = () => undefined;
  #count = 0;

  constructor(address: Address, mailbox: string, meter: SilenceMeter) {
    this.#address = address;
    this.#mailbox = mailbox;
    this.#meter = meter;
  }

  probe(): void {
    if (this.#send === null) return void this.#open();
    this.#count += 1;
    this.#send(`3|${this.#mailbox}|probe ${this.#count}\n`);
  }

  close(): void {
    this.#state = 'over';
    this.#close();
  }

  async #open(): Promise<void> {
    if (this.#state !== 'closed') return;
    this.#state = 'opening';
    try {
      const chat = await LineConnection.open(this.#address);
      this.#close = () => chat.close();
      await chat.createAccount(`prober${randomBytes(6).toString('hex')}`);
      this.#startProbing(chat);
    } catch {
      this.#closed();
    }
  }

  #startProbing(chat: LineConnection): void {
    const socket = chat.release();
    const replies = new ReplyLines(classifyReply);
    const sentAtMs: number[] = [];
    this.#send = (line) => {
      sentAtMs.push(performance.now());
      this.#meter.sent();
      socket.write(line);
    };
    socket.on('data', (bytes: Buffer) => {
      replies.push(bytes, (meaning) => {
        const sentAt = sentAtMs.shift();
        if (sentAt === undefined) return;
        if (meaning === 'acknowledged') this.#meter.acknowledged(sentAt, performance.now());
        else this.#meter.notAcknowledged();
      });
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      for (let open = sentAtMs.length; open > 0; open -= 1) this.#meter.notAcknowledged();
      this.#closed();
    });
  }

  #closed(): void {
    this.#send = null;
    if (this.#state !== 'over') this.#state = 'closed';
  }
}
