import type { ChatViews } from '../../../src/chat/views/chat-views.ts';
import { OtherNodes } from '../../../src/transport/irc/other-nodes.ts';
import { IrcCounts } from '../../../src/transport/irc/irc-counts.ts';
import type { IrcContext } from '../../../src/transport/irc/irc-context.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { IrcRecords } from '../../../src/transport/irc/irc-records.ts';
import type { ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { LOGIN_TIMEOUT_MS } from '../../../src/transport/irc/registration.ts';
import { IrcSession } from '../../../src/transport/irc/session.ts';
import type { PipeHarness } from '../pipe/pipe-harness.ts';

let ids = 0;
/** Returns a unique client ID. */
export const newId = (): string => {
  ids += 1;
  return `a-client-of-some-irc-test-${ids}`;
};

/** The peers of a single-node cluster. */
export const noOtherNodes = (): OtherNodes =>
  new OtherNodes({ others: () => [], send: () => Promise.resolve(), nowMs: () => 0 });

/** How many characters can be buffered for a client that does not read. */
const MAX_BUFFERED = 10_000;

/** An IRC client without sockets or timers, on a simulated node. */
export class SimulatedIrcClient {
  readonly session: IrcSession;
  readonly #harness: PipeHarness;
  /** The session's pipe protocol connections to the chat. */
  readonly #pipes = new Map<ReturnType<PipeHarness['n1']['connectRaw']>, ChatListener>();
  /** Whether the node has caught up with the log. */
  isCurrent = true;
  /** Whether accounts without a password may be created. */
  temporaryAccounts: 'welcome' | 'refused' = 'refused';
  /** The last receipt (`PONG` line) that the client has sent. */
  lastReceipt = '';
  #received = '';

  /** Characters buffered since `stopReading`, or null while the client reads. */
  #unread: number | null = null;

  /** @param shared the parts of the context that this client shares with others, as on one node. */
  constructor(
    harness: PipeHarness,
    node = harness.n1,
    chat: ChatViews = harness.cluster.machine,
    shared: Partial<IrcContext> = {},
  ) {
    this.#harness = harness;
    const isFull = (): boolean => this.#unread !== null && this.#unread > MAX_BUFFERED;
    const temporaryAccounts = (): 'welcome' | 'refused' => this.temporaryAccounts;
    this.session = new IrcSession(
      {
        chat,
        isCurrent: () => this.isCurrent,
        catchUp: (callback) => callback(),
        newId,
        clock: { nowMs: () => harness.nowMs, wallTimeMs: () => 1_769_860_800_000 },
        server: 'n1.conclave',
        version: '1',
        startedAtMs: 0,
        page: null,
        site: null,
        records: new IrcRecords(),
        topics: new TopicSetters(),
        readMarks: new ReadMarks(),
        localClients: new LocalClients(),
        otherNodes: noOtherNodes(),
        counts: new IrcCounts(),
        failed: (error) => {
          throw error;
        },
        ...shared,
      },
      {
        toClient: (text) => {
          this.#received += text;
          if (this.#unread !== null) this.#unread += text.length;
        },
        openChat: (listener) => {
          const pipe = node.connectRaw({ framing: 'lines', by: 'irc', passwordWithinMs: LOGIN_TIMEOUT_MS });
          this.#pipes.set(pipe, listener);
          return { write: (text) => pipe.sendRaw(text), end: () => undefined };
        },
        end: () => undefined,
        get temporaryAccounts() {
          return temporaryAccounts();
        },
        get isFull() {
          return isFull();
        },
      },
    );
  }

  /** Sends a `PONG`, which confirms that the lines before its `PING` have arrived. */
  sendReceipt(line: string): void {
    this.lastReceipt = line;
    this.send(line);
  }

  disconnect(): void {
    this.session.clientEnded();
    for (const pipe of this.#pipes.keys()) pipe.drop();
  }

  /** Drops the chat connections without any cleanup by the session, as a crash of the node would. */
  crashNode(): void {
    for (const pipe of this.#pipes.keys()) pipe.drop();
  }

  stopReading(): void {
    this.#unread = 0;
  }

  /** All text received since the client connected. */
  get received(): string {
    return this.#received;
  }

  send(...lines: readonly string[]): void {
    this.session.received(Buffer.from(lines.map((line) => `${line}\r\n`).join('')));
  }

  /** Logs in with SASL and the password `secret`. */
  logIn(nick: string): this {
    const secret = Buffer.from(`\0${nick}\0secret`).toString('base64');
    this.send('CAP REQ sasl', `NICK ${nick}`, `USER ${nick} 0 * ${nick}`, 'AUTHENTICATE PLAIN');
    this.send(`AUTHENTICATE ${secret}`, 'CAP END');
    return this;
  }

  /** Delivers pending traffic between the session and the chat, then lets the session do all its work. */
  turn(): void {
    this.deliver();
    this.session.work(Number.POSITIVE_INFINITY);
  }

  /** Delivers pending traffic between the session and the chat, but leaves the session's work queued. */
  deliver(): void {
    this.#harness.settle();
    for (const [pipe, listener] of this.#pipes) listener.received(pipe.readRaw());
    this.session.tick();
  }
}
