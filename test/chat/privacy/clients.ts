/* The open connections of one user: a device, a plain connection as with `nc`, and an IRC client. */

import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { CAPABILITIES } from '../../../src/transport/irc/ircv3.ts';
import { clientKeyOf } from '../../../src/transport/pipe/secret-hashes.ts';
import { SimulatedIrcClient } from '../../transport/irc/simulated-irc-client.ts';
import type { PipeHarness, SimulatedConnection } from '../../transport/pipe/pipe-harness.ts';
import { PASSWORD, type Client } from './run.ts';

/** Receives what a client was sent. */
export type Recorder = (channel: string, lines: readonly string[]) => void;

interface ClientsParts {
  readonly name: string;
  readonly harness: PipeHarness;
  /** What all IRC sessions of the node share, such as caches. */
  readonly irc: Partial<IrcContext>;
  /** Runs the node until it is idle. */
  readonly settle: () => void;
  readonly record: Recorder;
}

export class Clients {
  readonly #parts: ClientsParts;
  #plain: SimulatedConnection | null = null;
  /** `number` is the device's next request number, and `received` the ID of its newest line. */
  #device: { readonly connection: SimulatedConnection; number: number; received: number } | null = null;
  /** `read` counts the characters that `collect` has already recorded. */
  #irc: { readonly client: SimulatedIrcClient; read: number } | null = null;

  constructor(parts: ClientsParts) {
    this.#parts = parts;
  }

  /** The protocol line that logs this user in. */
  get #login(): string {
    return `0|${this.#parts.name}123|${PASSWORD}`;
  }

  /** Opens a connection, and closes the previous one of that kind. */
  connect(client: Client): void {
    if (client === 'plain') this.#connectPlain();
    else if (client === 'device') this.#connectDevice();
    else this.#connectIrc(client);
    this.#parts.settle();
  }

  #connectPlain(): void {
    this.#plain?.drop();
    this.#plain = this.#parts.harness.connect();
    // The first query starts the lines of rooms.
    this.#plain.sendRaw(`${this.#login}\nwho|on\n`);
  }

  #connectDevice(): void {
    const { harness, name, settle } = this.#parts;
    // Acknowledge (command 6) what the previous connection has received.
    if (this.#device !== null) {
      this.#sendFromDevice(`6|${Math.max(1, this.#device.received)}`);
      this.#device.connection.drop();
    }

    // The same client ID resumes the device, with the request number that the chat expects next.
    const clientId = `the-device-of-${name}`.padEnd(24, '-');
    const number = harness.cluster.machine.client(clientKeyOf(clientId))?.next ?? 1;
    this.#device = { connection: harness.connect(), number, received: 0 };
    this.#device.connection.sendRaw(`#h|hello|${clientId}|${number}|device\n#f|flags|on\n`);
    settle();
    for (const line of [this.#login, 'who|on', 'activity|watch']) this.#sendFromDevice(line);
  }

  #sendFromDevice(line: string): void {
    if (this.#device === null) return;
    this.#device.connection.sendRaw(`#${this.#device.number++}|${line}\n`);
    this.#parts.settle();
  }

  #connectIrc(kind: Client): void {
    this.#irc?.client.disconnect();
    const client = new SimulatedIrcClient(this.#parts.harness);
    Object.assign(client.session.context, this.#parts.irc);
    const capabilities = Object.keys(CAPABILITIES).filter(
      (it) => !it.includes('implicit') && (kind === 'IRCv3 with history' || it !== 'draft/chathistory'),
    );
    if (kind !== 'old IRC') client.send(`CAP REQ :${capabilities.join(' ')}`);
    this.#irc = { client: client.logIn(this.#parts.name), read: 0 };
  }

  disconnect(): void {
    this.#plain?.drop();
    this.#device?.connection.drop();
    this.#irc?.client.disconnect();
    this.#plain = this.#device = this.#irc = null;
  }

  /** Sends a line on the plain connection, after a new login if necessary. Returns the reply. */
  request(line: string, isLoggedIn: boolean): readonly string[] {
    if (this.#plain === null || !isLoggedIn) this.connect('plain');
    this.collect();
    this.#plain!.sendRaw(`${line}\n`);
    this.#parts.settle();
    return this.#plain!.read();
  }

  sendIrc(line: string): void {
    if (this.#irc === null) this.connect('old IRC');
    this.#irc!.client.send(line);
    this.#parts.settle();
  }

  /** Lets the IRC session work. Returns whether it did anything. */
  turn(): boolean {
    if (this.#irc === null) return false;
    const { client } = this.#irc;
    client.deliver();
    return client.session.work(Infinity) > 0;
  }

  /** Records what has arrived without a request, and confirms it. */
  collect(): void {
    const { record } = this.#parts;
    record('plain connection', this.#plain?.read() ?? []);

    if (this.#device !== null) {
      const lines = this.#device.connection.read();
      // The order between pushed lines and other notices depends on timing, so each kind is a channel.
      for (const kind of new Set(lines.map(kindOf).toSorted()))
        record(
          `device ${kind}`,
          lines.filter((line) => kindOf(line) === kind),
        );
      const last = lines.findLast((line) => kindOf(line) === 'line');
      if (last !== undefined) this.#device.received = Number.parseInt(last.slice(1), 10);
    }

    if (this.#irc !== null) {
      const { client, read } = this.#irc;
      const lines = client.received.slice(read).split('\r\n').slice(0, -1);
      this.#irc.read = client.received.length;
      record('IRC', lines);
      // Answer pings, so that the session stays open.
      for (const line of lines) {
        const [, token] = /^(?::\S+ )?PING (.*)$/.exec(line) ?? [];
        if (token !== undefined) client.send(`PONG ${token}`);
      }
    }
  }
}

/** A pushed line begins with `@`, and a notice with a word such as `!read`. */
function kindOf(line: string): string {
  if (line.startsWith('!')) return line.split('|', 1)[0]!;
  return line.startsWith('@') ? 'line' : 'reply';
}
