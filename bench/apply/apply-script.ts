import { encodeCommand } from '../../src/chat/command-codec.ts';
import type { CommandBody } from '../../src/chat/commands/index.ts';
import type { ClientRequest } from '../../src/chat/rules/command.ts';
import { clientKey, connectionNumber } from '../../src/chat/ids.ts';

/**
 * The workloads: messages stored for offline recipients, delivered at once to online ones, or sent with
 * request numbers.
 */
export const APPLY_KINDS = ['kept', 'online', 'numbered'] as const;
export type ApplyKind = (typeof APPLY_KINDS)[number];

const SENDERS = 16;
const RECIPIENTS = 256;
const TEXT = 'x'.repeat(100);
/**
 * A client that numbers its requests raises its floor (the lowest number that it may retry) after this many.
 */
const REQUESTS_PER_FLOOR = 256;

/**
 * Generates the commands of one node's connections. The first create the accounts, and any number of messages
 * follow.
 */
export class ApplyScript {
  readonly #kind: ApplyKind;
  readonly #numbers = new Map<number, number>();
  #sent = 0;

  constructor(kind: ApplyKind) {
    this.#kind = kind;
  }

  /** Creates the senders on connections 1 and up, and the recipients on 101 and up. */
  *opening(): Generator<Uint8Array> {
    for (let index = 0; index < SENDERS; index += 1) {
      if (this.#kind === 'numbered')
        yield command(1 + index, { kind: 'hello', client: keyOf(index), floor: 1 });
      yield this.#senderCommand(index, { kind: 'create', name: `sender${index}`, passwordHash: null });
    }
    for (let index = 0; index < RECIPIENTS; index += 1) {
      yield command(101 + index, { kind: 'create', name: `recipient${index}`, passwordHash: null });
      if (this.#kind !== 'online') yield command(101 + index, { kind: 'logout' });
    }
  }

  /** The next messages, with the delivery receipts or floor updates that follow them. */
  *messages(count: number): Generator<Uint8Array> {
    for (let i = 0; i < count; i += 1) {
      this.#sent += 1;
      const sender = this.#sent % SENDERS;
      const recipient = this.#sent % RECIPIENTS;
      yield this.#senderCommand(sender, {
        kind: 'send',
        to: `recipient${recipient}`,
        text: TEXT,
        wallTimeMs: 1_700_000_000_000 + this.#sent,
      });
      yield* this.#followUps(sender, recipient);
    }
  }

  *#followUps(sender: number, recipient: number): Generator<Uint8Array> {
    const rounds = Math.floor(this.#sent / RECIPIENTS);
    if (this.#kind === 'online' && rounds % 16 === 0) {
      yield command(101 + recipient, { kind: 'delivered', upTo: rounds });
    }
    const number = this.#numbers.get(sender) ?? 0;
    if (this.#kind === 'numbered' && number % REQUESTS_PER_FLOOR === 0) {
      yield command(1 + sender, {
        kind: 'hello',
        client: keyOf(sender),
        floor: number - REQUESTS_PER_FLOOR / 2,
      });
    }
  }

  #senderCommand(index: number, body: CommandBody): Uint8Array {
    if (this.#kind !== 'numbered') return command(1 + index, body);
    const number = (this.#numbers.get(index) ?? 0) + 1;
    this.#numbers.set(index, number);
    const fingerprint = (index * 2 ** 32 + number).toString(16).padStart(32, '0');
    return command(1 + index, body, { number, fingerprint });
  }
}

const keyOf = (index: number) => clientKey(index.toString(16).padStart(32, '7'));

const command = (connection: number, body: CommandBody, request: ClientRequest | null = null): Uint8Array =>
  encodeCommand({ connection: connectionNumber(connection), request, body });
