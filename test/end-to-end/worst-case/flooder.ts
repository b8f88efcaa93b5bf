import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import type { Address } from '../../../src/config/address.ts';
import { within } from '../../support/until.ts';

/** A connection that writes many lines at once, and discards any line that arrives between exchanges. */
abstract class Flooder {
  readonly #socket: Socket;
  #rest = '';
  #onLine: (line: string) => void = () => undefined;
  #onClose: () => void = () => undefined;

  constructor({ host, port }: Address) {
    this.#socket = connect({ host, port, noDelay: true }).setEncoding('utf8');
    this.#socket.on('error', () => undefined).on('close', () => this.#onClose());
    this.#socket.on('data', (text: string) => {
      const lines = (this.#rest + text).split('\n');
      this.#rest = lines.pop() ?? '';
      for (const line of lines) {
        if (line.startsWith('PING ')) this.#socket.write(`PONG ${line.slice(5)}\n`);
        else this.#onLine(line);
      }
    });
  }

  /**
   * Writes the lines. Resolves with the lines received until `isLast` matches, or until the connection
   * closes.
   */
  protected async exchange(lines: readonly string[], isLast: (line: string) => boolean): Promise<string[]> {
    if (this.#socket.destroyed) throw new Error(`the connection was closed before ${lines[0]}`);
    const received: string[] = [];
    const over = new Promise<void>((resolve) => {
      this.#onClose = resolve;
      this.#onLine = (line) => {
        received.push(line);
        if (isLast(line)) resolve();
      };
    });
    this.#socket.write(`${lines.join('\n')}\n`);
    await within(`${lines[0]?.slice(0, 80)} was answered`, over);
    this.#onLine = () => undefined;
    return received;
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** Whether a line ends a reply. Its tag is then followed by a code such as `ok`, instead of `+`. */
const isLastReplyLine = (line: string): boolean => /^#\d+\|[a-z]/.test(line);

export class PipeFlooder extends Flooder {
  #clientId: string | null = null;
  #next = 1;

  /** Logs in as a device, which receives the messages of all the account's conversations. */
  async asDevice(name: string, password = ''): Promise<this> {
    this.#clientId = randomBytes(18).toString('base64url');
    await this.send([`0|${name}123${password && `|${password}`}`]);
    return this;
  }

  /** Logs in as a device with the longest label, which takes over the position of the other one. */
  async replace(other: PipeFlooder, name: string): Promise<this> {
    const lines = [`agent|${'a'.repeat(7_000)}`, `replaces|${other.#clientId}`];
    let left = lines.length;
    await this.exchange(lines, () => --left === 0);
    return this.asDevice(name);
  }

  /** Resolves with the last line of each reply, without its tag. */
  async send(commands: readonly string[]): Promise<readonly string[]> {
    const received = await this.lines(...commands);
    return received.filter(isLastReplyLine).map((line) => line.slice(line.indexOf('|') + 1, 200));
  }

  /** Resolves with all lines up to the end of the last reply. */
  lines(...commands: readonly string[]): Promise<readonly string[]> {
    const hello = this.#clientId === null ? [] : [`hello|${this.#clientId}|${this.#next}|device`];
    const tagged = commands.map((command) => `#${this.#next++}|${command}`);
    const last = `#${this.#next - 1}|`;
    return this.exchange([...hello, ...tagged], (line) => line.startsWith(last) && isLastReplyLine(line));
  }
}

export class IrcFlooder extends Flooder {
  /**
   * Logs in, and waits for the end of the member list (366) of this many rooms. Resolves with the last lines
   * received.
   */
  async logIn(name: string, password: string, rooms: number): Promise<readonly string[]> {
    const capabilities =
      'batch labeled-response message-tags echo-message server-time draft/chathistory away-notify';
    const lines = [
      `CAP REQ :${capabilities}`,
      `PASS ${password}`,
      `NICK ${name}`,
      'USER a 0 * :a',
      'CAP END',
    ];
    let left = rooms;
    const received = await this.exchange(lines, (line) => line.includes(' 366 ') && --left === 0);
    // Other lines may follow the last room in the same packet.
    return left > 0 ? received.slice(-3) : received.filter((line) => line.includes(' 366 ')).slice(-1);
  }

  /**
   * Resolves with the lines up to the end of the last reply. A label marks that reply, because a trailing
   * `PING` would wait for the rate limit.
   */
  send(commands: readonly string[]): Promise<readonly string[]> {
    const last = commands.at(-1)!;
    const labelled = last.startsWith('@') ? `@label=last;${last.slice(1)}` : `@label=last ${last}`;

    // The labelled reply is a single line, or a batch that ends with `BATCH -ID`.
    let batch: string | undefined;
    return this.exchange([...commands.slice(0, -1), labelled], (line) => {
      if (batch !== undefined) return new RegExp(`BATCH :?-${batch}\\s*$`).test(line);
      if (!line.includes('label=last')) return false;
      batch = /BATCH \+(\S+)/.exec(line)?.[1];
      return batch === undefined;
    });
  }
}
