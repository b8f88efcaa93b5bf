import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { Address } from '../../src/config/address.ts';

/**
 * A device's connection to an account without a password. It reports each received line with its arrival
 * time.
 */
export class DeviceConnection {
  readonly #socket: Socket;
  readonly #onLine: (line: string, atMs: number) => void;
  readonly #awaited = new Map<string, (atMs: number) => void>();
  #rest = '';

  private constructor(socket: Socket, onLine: (line: string, atMs: number) => void) {
    this.#socket = socket;
    this.#onLine = onLine;
    socket.on('data', (bytes: Buffer) => this.#read(bytes));
  }

  static async open(
    address: Address,
    account: string,
    onLine: (line: string, atMs: number) => void,
  ): Promise<DeviceConnection> {
    const socket = connect({ ...address, noDelay: true });
    await once(socket, 'connect');
    const device = new DeviceConnection(socket, onLine);
    device.#socket.write(`hello|${randomBytes(18).toString('base64url')}|1|device\n`);
    const answer = device.answered('1');
    device.#socket.write(`#1|0|${account}123\n`);
    await answer;
    return device;
  }

  /** Sends commands at once. Resolves with the arrival time of the last line of the last reply. */
  async ask(commands: readonly (readonly [number: string, command: string])[]): Promise<number> {
    const last = commands.at(-1)?.[0] ?? '';
    const answer = this.answered(last);
    this.#socket.write(commands.map(([number, command]) => `#${number}|${command}\n`).join(''));
    return answer;
  }

  answered(number: string): Promise<number> {
    return new Promise((resolve) => this.#awaited.set(number, resolve));
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(bytes: Buffer): void {
    const atMs = performance.now();
    const lines = (this.#rest + bytes.toString('latin1')).split('\n');
    this.#rest = lines.pop() ?? '';
    for (const line of lines) {
      this.#onLine(line, atMs);
      const [, number = '', code] = /^#(\d+)\|([^|]*)\|/.exec(line) ?? [];
      if (code === undefined || code === '+') continue;
      this.#awaited.get(number)?.(atMs);
      this.#awaited.delete(number);
    }
  }
}
