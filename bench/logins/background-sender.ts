import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import type { Address } from '../../src/config/address.ts';

const EVERY_MS = 10;

/** A user who keeps sending messages through one node, and records the latency of each. */
export class BackgroundSender {
  #tookMs: number[] = [];
  readonly #end = new AbortController();
  readonly #sending: Promise<void>;

  private constructor(connection: LineConnection, name: string) {
    this.#sending = this.#sendUntilEnded(connection, name);
  }

  static async at(node: Address, name: string): Promise<BackgroundSender> {
    const connection = await LineConnection.open(node);
    await connection.createAccount(`${name}-post`);
    await connection.createAccount(name);
    return new BackgroundSender(connection, name);
  }

  /** Returns the latencies recorded since the last call. */
  take(): readonly number[] {
    return this.#tookMs.splice(0);
  }

  async end(): Promise<void> {
    this.#end.abort();
    await this.#sending;
  }

  async #sendUntilEnded(connection: LineConnection, name: string): Promise<void> {
    while (!this.#end.signal.aborted) {
      const beganMs = performance.now();
      await connection.request(`3|${name}-post|hello`);
      this.#tookMs.push(performance.now() - beganMs);
      await sleep(EVERY_MS);
    }
    connection.close();
  }
}
