/* The open connections of one user: numbered clients, a plain connection as with `nc`, and an IRC client. */

import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { CAPABILITIES } from '../../../src/transport/irc/ircv3.ts';
import { SimulatedIrcClient } from '../../transport/irc/simulated-irc-client.ts';
import type { PipeHarness, SimulatedConnection } from '../../transport/pipe/pipe-harness.ts';
import { NumberedClient } from './numbered-client.ts';
import { OBSERVER, OWNER, PASSWORD, type Client, type NumberedKind } from './run.ts';

/** Receives what a client was sent. */
export type Recorder = (channel: string, lines: readonly string[]) => void;

interface ClientsParts {
  /** An account's name, or `OWNER`. */
  readonly user: string;
  readonly harness: PipeHarness;
  /** What all IRC sessions of the node share, such as caches. */
  readonly irc: Partial<IrcContext>;
  /** Runs the node until it is idle. */
  readonly settle: () => void;
  readonly record: Recorder;
}

export class Clients {
  /** The password with which new connections log in. */
  password = PASSWORD;
  readonly #parts: ClientsParts;
  /** The name of the account. */
  readonly #name: string;
  #plain: SimulatedConnection | null = null;
  readonly #numbered = new Map<NumberedKind, NumberedClient>();
  /** `read` counts the characters that `collect` has already recorded. */
  #irc: { readonly client: SimulatedIrcClient; read: number } | null = null;

  constructor(parts: ClientsParts) {
    this.#parts = parts;
    this.#name = parts.user === OWNER ? OBSERVER : parts.user;
  }

  get isOnIrc(): boolean {
    return this.#irc?.client.session.state === 'open';
  }

  /** The protocol line that logs this user in. */
  get #login(): string {
    return `0|${this.#name}123|${this.password}`;
  }

  /** Opens a connection, and closes the previous one of that kind. */
  connect(client: Client): void {
    if (client === 'plain') this.#connectPlain();
    else if (client === 'device' || client === 'program') this.#connectNumbered(client);
    else this.#connectIrc(client);
    this.#parts.settle();
  }

  #connectPlain(): void {
    this.#plain?.drop();
    this.#plain = this.#parts.harness.connect();
    // The first query starts the lines of rooms.
    this.#plain.sendRaw(`${this.#login}\nwho|on\n`);
  }

  #connectNumbered(kind: NumberedKind): void {
    const { harness, user, settle } = this.#parts;
    const client = this.#numbered.get(kind) ?? new NumberedClient(kind, user, harness, settle);
    this.#numbered.set(kind, client);

    client.connect();
    for (const line of [this.#login, 'who|on', 'activity|watch']) client.send(line);
  }

  #connectIrc(kind: Client): void {
    this.#irc?.client.disconnect();
    const client = new SimulatedIrcClient(this.#parts.harness);
    Object.assign(client.session.context, this.#parts.irc);
    const capabilities = Object.keys(CAPABILITIES).filter(
      (it) => !it.includes('implicit') && (kind === 'IRCv3 with history' || it !== 'draft/chathistory'),
    );
    if (kind !== 'old IRC') client.send(`CAP REQ :${capabilities.join(' ')}`);

    // Log in with SASL.
    const name = this.#name;
    const credentials = Buffer.from(`\0${name}\0${this.password}`).toString('base64');
    client.send('CAP REQ sasl', `NICK ${name}`, `USER ${name} 0 * ${name}`, 'AUTHENTICATE PLAIN');
    client.send(`AUTHENTICATE ${credentials}`, 'CAP END');
    this.#irc = { client, read: 0 };
  }

  disconnect(): void {
    this.#plain?.drop();
    for (const client of this.#numbered.values()) client.disconnect();
    this.#irc?.client.disconnect();
    this.#plain = this.#irc = null;
  }

  /** Sends a line on the plain connection, after a new login if necessary. Returns the reply. */
  request(line: string, isLoggedIn: boolean): readonly string[] {
    if (this.#plain === null || !isLoggedIn) this.connect('plain');
    this.collect();
    this.#plain!.sendRaw(`${line}\n`);
    this.#parts.settle();
    return this.#plain!.read();
  }

  /** Sends a line if that connection is open, whether or not it is logged in. `collect` records the reply. */
  send(client: NumberedKind | 'plain', line: string): void {
    if (client !== 'plain') this.#numbered.get(client)?.send(line);
    else if (this.#plain?.isClosed === false) this.#plain.sendRaw(`${line}\n`);
    this.#parts.settle();
  }

  repeat(client: NumberedKind): void {
    this.#numbered.get(client)?.repeat();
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

    for (const [name, client] of this.#numbered) {
      const lines = client.read();
      // The order between pushed lines and other notices depends on timing, so each kind is a channel.
      for (const kind of new Set(lines.map(kindOf).toSorted()))
        record(
          `${name} ${kind}`,
          lines.filter((line) => kindOf(line) === kind),
        );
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
