import { setTimeout as sleep } from 'node:timers/promises';
import { LineConnection } from '../../src/cli/local/chat-load.ts';
import type { Address } from '../../src/config/address.ts';

const EVERY_MS = 10;

/** Somebody who goes on chatting at one node: writes to himself, and notes how long each message takes. */
export class Talker {
  #tookMs: number[] = [];
  readonly #end = new AbortController();
  readonly #talking: Promise<void>;

  private constructor(connection: LineConnection, name: string) {
    this.#talking = this.#talk(connection, name);
  }

  static async at(node: Address, name: string): Promise<Talker> {
    const connection = await LineConnection.open(node);
    await connection.create(`${name}-post`);
    await connection.create(name);
    return new Talker(connection, name);
  }

  /** What all messages since the last call took. */
  take(): readonly number[] {
    return this.#tookMs.splice(0);
  }

  async end(): Promise<void> {
    this.#end.abort();
    await this.#talking;
  }

  async #talk(connection: LineConnection, name: string): Promise<void> {
    while (!this.#end.signal.aborted) {
      const beganMs = performance.now();
      await connection.request(`3|${name}-post|hello`);
      this.#tookMs.push(performance.now() - beganMs);
      await sleep(EVERY_MS);
    }
    connection.close();
  }
}
