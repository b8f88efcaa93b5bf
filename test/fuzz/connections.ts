/* Clients of the two line protocols, over TCP or WebSocket. They throw if a request gets no proper reply. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { WebSocket } from 'ws';
import { formatAddress } from '../../src/config/address.ts';
import type { RunningNode } from '../../src/node/start-node.ts';
import { CAPABILITIES } from '../../src/transport/irc/ircv3.ts';

export const TRANSPORTS = ['TCP', 'WebSocket'] as const;
export type Transport = (typeof TRANSPORTS)[number];

export interface Reply {
  readonly isAccepted: boolean;
  readonly text: string;
}

abstract class Connection {
  isClosed = false;
  readonly close: () => void;
  protected lastNumber = 0;
  readonly #write: (line: string) => void;
  readonly #opened: Promise<unknown>;
  readonly #lines: string[] = [];
  #unfinished = '';
  #wakeReader = (): void => undefined;

  constructor(
    { client, irc, http }: RunningNode['addresses'],
    protocol: 'pipe' | 'irc',
    transport: Transport,
  ) {
    const onClose = (): void => {
      this.isClosed = true;
      this.#wakeReader();
    };

    if (transport === 'TCP') {
      const socket = connect({ ...(protocol === 'pipe' ? client : irc!), noDelay: true });
      socket.setEncoding('utf8').on('data', (text: string) => this.#receive(text));
      this.#opened = once(socket.on('error', onClose).on('close', onClose), 'connect');
      this.#write = (line) => socket.write(`${line}\n`);
      this.close = () => socket.destroy();
      return;
    }

    // Each of IRC's WebSocket messages is one line, without its end.
    const socket = new WebSocket(`ws://${formatAddress(http)}/${protocol}`);
    socket.on('message', (data: Buffer) => this.#receive(data.toString() + (protocol === 'irc' ? '\n' : '')));
    this.#opened = once(socket.on('error', onClose).on('close', onClose), 'open');
    this.#write = (line) => socket.send(line);
    this.close = () => socket.terminate();
  }

  /** Sends the lines, and returns all that arrive up to one that matches `last`, or until the node closes. */
  protected async exchange(lines: readonly string[], last: RegExp): Promise<readonly string[]> {
    await this.#opened;
    for (const line of lines) this.#write(line.replaceAll('\n', ''));

    for (;;) {
      const at = this.#lines.findIndex((line) => last.test(line));
      if (at !== -1) return this.#lines.splice(0, at + 1);
      if (this.isClosed) return this.#lines.splice(0);
      await new Promise<void>((resolve) => (this.#wakeReader = resolve));
    }
  }

  #receive(text: string): void {
    const lines = (this.#unfinished + text).split(/\r?\n/);
    this.#unfinished = lines.pop() ?? '';
    this.#lines.push(...lines);
    this.#wakeReader();
  }
}

/** The protocol's codes except `unavailable` and `unknown`, for which a healthy node has no reason. */
const CODES = 'ok|invalid|taken|not-found|denied|not-empty|full|busy|conflict|below-floor|expired|replaced';

export class PipeConnection extends Connection {
  constructor(addresses: RunningNode['addresses'], transport: Transport) {
    super(addresses, 'pipe', transport);
  }

  /** Sends the lines with tags, and returns their replies. */
  async ask(...lines: readonly string[]): Promise<readonly Reply[]> {
    const tags = lines.map(() => `#${++this.lastNumber}`);
    const tagged = lines.map((line, at) => `${tags[at]}|${line}`);
    const received = await this.exchange(tagged, new RegExp(`^${tags.at(-1)}\\|[a-z]`));

    return tags.map((tag, at) => {
      const reply = received.filter((line) => line.startsWith(`${tag}|`));
      const code = reply.at(-1)?.split('|')[1] ?? '';
      if (!CODES.split('|').includes(code))
        throw new Error(`${lines[at]?.slice(0, 200)} got no final reply, but: ${received.join('\n')}`);
      return { isAccepted: code === 'ok', text: reply.join('\n') };
    });
  }

  /** Sends lines that must succeed, and returns the last reply. */
  async run(...lines: readonly string[]): Promise<string> {
    const replies = await this.ask(...lines);
    const refusal = replies.find(({ isAccepted }) => !isAccepted);
    if (refusal !== undefined) throw new Error(`One of ${lines.join(', ')} got ${refusal.text}`);
    return replies.at(-1)!.text;
  }

  /** Sends the lines without tags, so that the node formats their replies for people. */
  async type(...lines: readonly string[]): Promise<void> {
    // An empty command with a tag marks the end.
    const received = await this.exchange([...lines, '#end|'], /^#end\|/);
    if (received.length <= lines.length) throw new Error(`Too few replies: ${received.join('\n')}`);
  }
}

/** Optional tags, an optional source, and a command or a numeric reply. */
const IRC_LINE = /^(?:@[^ ]+ )?(?::[^ ]+ )?([A-Z]+|\d{3})(?: [^\r]*)?$/;
/** Errors are 400 to 599, except that 422 only says that there is no message of the day. 904 is SASL's. */
const IRC_REFUSAL = /^(?:FAIL|(?!422)[45]\d\d|904)$/;

export class IrcConnection extends Connection {
  constructor(addresses: RunningNode['addresses'], transport: Transport) {
    super(addresses, 'irc', transport);
  }

  /** Logs in with all capabilities. Without a password, it gets a temporary account. */
  async logIn(nick: string, password: string | null): Promise<this> {
    const login =
      password === null ? [] : [`CAP REQ :${Object.keys(CAPABILITIES).join(' ')}`, `PASS ${password}`];
    const lines = [...login, `NICK ${nick}`, `USER ${nick} 0 * :${nick}`, 'CAP END'];

    const received = await this.exchange(lines, / (?:376|422) /);
    if (this.isClosed) throw new Error(`${nick} cannot log in: ${received.join('\n')}`);
    return this;
  }

  /** Many commands have no reply, so a `PING` follows. The node must answer it, or say why it closes. */
  async ask(...lines: readonly string[]): Promise<Reply> {
    const token = `end-${++this.lastNumber}`;
    const received = await this.exchange([...lines, `PING ${token}`], new RegExp(`PONG .*${token}$`));
    const text = received.join('\n');

    const commands = received.map((line) => IRC_LINE.exec(line)?.[1] ?? '');
    if (commands.includes('') || text.includes('\0')) throw new Error(`Not IRC: ${JSON.stringify(text)}`);
    if (commands.at(-1) !== 'PONG' && !commands.includes('ERROR')) throw new Error(`Closed after: ${text}`);
    return { isAccepted: !commands.some((command) => IRC_REFUSAL.test(command)), text };
  }
}
