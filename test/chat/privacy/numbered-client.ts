/* A client that has sent `hello`. It numbers its commands, and can repeat them on a new connection. */

import { clientKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import type { PipeHarness, SimulatedConnection } from '../../transport/pipe/pipe-harness.ts';
import { parsed } from './queries.ts';
import type { NumberedKind } from './run.ts';

export class NumberedClient {
  readonly #kind: NumberedKind;
  readonly #clientId: string;
  readonly #harness: PipeHarness;
  readonly #settle: () => void;
  #connection: SimulatedConnection | null = null;
  /** The lowest number whose result the cluster still stores. */
  #floor = 1;
  #nextNumber = 1;
  /** The commands from the floor on, each with its number. */
  #commands: string[] = [];
  /** The ID of the newest line that the present connection has received. */
  #receivedUpTo = 0;

  /** @param settle runs the node until it is idle. */
  constructor(kind: NumberedKind, user: string, harness: PipeHarness, settle: () => void) {
    this.#kind = kind;
    this.#clientId = `the-${kind}-of-${user.replaceAll(/\W/g, '')}`.padEnd(24, '-');
    this.#harness = harness;
    this.#settle = settle;
  }

  /** Opens a new connection, and gives up the results of all earlier commands. */
  connect(): void {
    // Acknowledge (command 6) what the previous connection has received.
    this.send(`6|${Math.max(1, this.#receivedUpTo)}`);
    this.disconnect();

    // The same client ID resumes the client, with the request number that the chat expects next.
    this.#floor = this.#harness.cluster.machine.client(clientKeyOf(this.#clientId))?.next ?? 1;
    this.#nextNumber = this.#floor;
    this.#commands = [];
    this.#sayHello();
  }

  /** Sends its commands again on a new connection, as if all their replies had been lost. */
  repeat(): void {
    this.disconnect();
    this.#sayHello();
    for (const command of this.#commands) this.#write(command);
  }

  /** Sends a line under the next number. Does nothing without a connection. */
  send(line: string): void {
    if (this.#connection === null) return;

    const numbered = `#${this.#nextNumber++}|${line}`;
    if (parsed(line).kind !== 'query') this.#commands.push(numbered);
    this.#write(numbered);
  }

  /** Returns the lines that have arrived since the last call. */
  read(): readonly string[] {
    const lines = this.#connection?.read() ?? [];
    const last = lines.findLast((line) => line.startsWith('@'));
    if (last !== undefined) this.#receivedUpTo = Number.parseInt(last.slice(1), 10);
    return lines;
  }

  disconnect(): void {
    this.#connection?.drop();
    this.#connection = null;
    this.#receivedUpTo = 0;
  }

  #sayHello(): void {
    this.#connection = this.#harness.connect();
    const suffix = this.#kind === 'device' ? '|device' : '';
    this.#write(`#h|hello|${this.#clientId}|${this.#floor}${suffix}\n#f|flags|on`);
  }

  #write(line: string): void {
    if (this.#connection?.isClosed === false) this.#connection.sendRaw(`${line}\n`);
    this.#settle();
  }
}
