import { connect, type Socket } from 'node:net';
import type { ColdStore } from '../../../src/base/cold-store.ts';
import { IrcCounts } from '../../../src/transport/irc/irc-counts.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';
import { IrcServer } from '../../../src/transport/irc/irc-server.ts';
import { within } from '../../support/until.ts';
import { CLOCK, serveChat, type ServedChat } from '../../support/served-chat.ts';
import { noOtherNodes, newId } from './simulated-irc-client.ts';

/** The IRC server's clock. */
interface TestClock {
  /** How far `advance` has moved it. */
  offsetMs: number;
  stoppedAtMs: number | null;
}

/** A chat on real sockets, with an IRC port and a pipe protocol port. */
export class IrcChat {
  readonly port: number;
  readonly ircServer: IrcServer;
  readonly #chat: ServedChat;
  readonly #clients: IrcClient[] = [];
  readonly #clock: TestClock;

  private constructor(chat: ServedChat, ircServer: IrcServer, port: number, clock: TestClock) {
    this.#clock = clock;
    this.#chat = chat;
    this.ircServer = ircServer;
    this.port = port;
  }

  /** @param version of the chat's rules. The default is the newest released version. */
  static async start(version?: number, cold?: ColdStore): Promise<IrcChat> {
    const chat = await serveChat(version, undefined, cold);
    const clock: TestClock = { offsetMs: 0, stoppedAtMs: null };
    const ircServer = new IrcServer({
      context: {
        chat: chat.machine,
        isCurrent: () => true,
        catchUp: (callback) => callback(),
        newId,
        clock: { ...CLOCK, nowMs: () => (clock.stoppedAtMs ?? CLOCK.nowMs()) + clock.offsetMs },
        server: 'n1.conclave',
        version: '1',
        startedAtMs: Date.now(),
        page: null,
        site: 'http://chat.example:8001',
        records: new IrcRecords(),
        topics: new TopicSetters(),
        readMarks: new ReadMarks(),
        localClients: new LocalClients(),
        otherNodes: noOtherNodes(),
        counts: new IrcCounts(),
        failed: (error) => chat.service.exceptions.contain(error, 'IRC'),
      },
      pipe: chat.server,
      openAccounts: 'loopback',
      isLeader: () => true,
    });
    const { port } = await ircServer.listen({ host: '127.0.0.1', port: 0 }, ['127.0.0.1'], 'loopback');
    return new IrcChat(chat, ircServer, port, clock);
  }

  /** Advances the IRC server's clock only. */
  advance(ms: number): void {
    this.#clock.offsetMs += ms;
  }

  /** Stops the IRC server's clock, so that only `advance` moves it. */
  stopClock(): void {
    this.#clock.stoppedAtMs = CLOCK.nowMs();
  }

  pauseLog(): () => void {
    return this.#chat.pauseLog();
  }

  /** How many sockets count against the limit of connections. */
  get openSockets(): number {
    return this.#chat.server.meter.open;
  }

  get machine(): ServedChat['machine'] {
    return this.#chat.machine;
  }

  /** Submits the node's own commands and operator commands. */
  get node(): ServedChat['service']['nodeCommands'] {
    return this.#chat.service.nodeCommands;
  }

  get pipePort(): number {
    return this.#chat.port;
  }

  /** Connects a client that has sent nothing yet. */
  async connect(): Promise<IrcClient> {
    const client = await IrcClient.connect(this.port);
    this.#clients.push(client);
    return client;
  }

  /** Connects and registers a client, with a temporary account unless a password is given. */
  async logIn(nick: string, { password = '', capabilities = '' } = {}): Promise<IrcClient> {
    const client = await this.connect();
    if (capabilities !== '') client.send(`CAP REQ :${capabilities}`);
    if (password !== '') client.send(`PASS ${password}`);
    client.send(`NICK ${nick}`, `USER ${nick} 0 * :${nick}`, ...(capabilities === '' ? [] : ['CAP END']));
    // Registration ends with the message of the day (376), or with the reply that there is none (422).
    await client.until(/ (376|422) /);
    return client;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.drop();
    await this.#chat.stop();
  }
}

/** Matches a line whose last parameter is a single word with a colon before it. */
const SINGLE_WORD = /^((?:@\S+ )?(?::\S+ )?(?:(?! :).)+) :([^ :]\S*)$/;

/** A line-based IRC client on a real socket. It replies to `PING`. */
export class IrcClient {
  readonly #socket: Socket;
  /** All lines received, except `PING`. The optional colon before a one-word last parameter is removed. */
  readonly lines: string[] = [];
  #read = 0;
  #rest = '';
  #onLine: () => void = () => undefined;
  answersPings = true;
  isClosed = false;
  /** How many `PING`s it has received. */
  pings = 0;
  /** The ID of the last message that it has confirmed with a `PONG`. */
  confirmedUpTo = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('utf8');
    socket.on('data', (text: string) => {
      const lines = (this.#rest + text).split('\r\n');
      this.#rest = lines.pop() ?? '';
      for (const line of lines) {
        const ping = /^(?::\S+ )?PING (.*)$/.exec(line);
        if (ping !== null) {
          this.pings += 1;
          if (!this.answersPings) continue;
          this.send(`PONG ${ping[1]}`);
          this.confirmedUpTo = Number(/upto-(\d+)/.exec(line)?.[1] ?? this.confirmedUpTo);
        } else this.lines.push(line.replace(SINGLE_WORD, '$1 $2'));
      }
      this.#onLine();
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.isClosed = true;
      this.#onLine();
    });
  }

  static async connect(port: number): Promise<IrcClient> {
    const socket = connect(port, '127.0.0.1');
    await new Promise((resolve) => socket.once('connect', resolve));
    return new IrcClient(socket);
  }

  send(...lines: readonly string[]): void {
    this.#socket.write(lines.map((line) => `${line}\r\n`).join(''));
  }

  /** Waits for the next matching line, and skips all lines before it. Fails the test if none comes. */
  until(pattern: RegExp): Promise<string> {
    return within(`a line matches ${pattern}`, this.#next(pattern)).catch((cause: unknown) => {
      // The last lines received explain a failure better than the timeout does.
      throw new Error(`${String(cause)}\n${this.lines.slice(-20).join('\n')}`);
    });
  }

  async #next(pattern: RegExp): Promise<string> {
    for (;;) {
      while (this.#read < this.lines.length) {
        const line = this.lines[this.#read] ?? '';
        this.#read += 1;
        if (pattern.test(line)) return line;
      }
      if (this.isClosed) throw new Error(`closed before ${pattern}:\n${this.lines.join('\n')}`);
      await new Promise<void>((resolve) => {
        this.#onLine = resolve;
      });
    }
  }

  drop(): void {
    this.#socket.destroy();
  }

  /** Closes the sending side, and continues to read. */
  endInput(): void {
    this.#socket.end();
  }

  stopReading(): void {
    this.#socket.pause();
  }

  /** Bytes written that neither the kernel nor the node has accepted yet. */
  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  async closed(): Promise<void> {
    while (!this.isClosed)
      await new Promise<void>((resolve) => {
        this.#onLine = resolve;
      });
  }
}
