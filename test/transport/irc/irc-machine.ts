import type { ChatViews } from '../../../src/chat/views/chat-views.ts';
import { OtherNodes } from '../../../src/transport/irc/other-nodes.ts';
import { IrcCounts } from '../../../src/transport/irc/irc-counts.ts';
import { LocalClients } from '../../../src/transport/irc/local-clients.ts';
import { TopicSetters } from '../../../src/transport/irc/topic-setters.ts';
import { ReadMarks } from '../../../src/transport/irc/read-marks.ts';
import { GuestList } from '../../../src/transport/irc/guest-list.ts';
import type { ChatListener } from '../../../src/transport/irc/chat-link.ts';
import { LOGIN_TIMEOUT_MS } from '../../../src/transport/irc/registration.ts';
import { IrcSession } from '../../../src/transport/irc/session.ts';
import type { PipeHarness } from '../pipe/pipe-harness.ts';

let ids = 0;
/** For clients that need one of their own. */
export const newId = (): string => {
  ids += 1;
  return `a-client-of-some-irc-test-${ids}`;
};

/** Of a node without others. */
export const noOtherNodes = (): OtherNodes =>
  new OtherNodes({ others: () => [], send: () => Promise.resolve(), nowMs: () => 0 });

/** So much fits between the session and a client that does not read. */
const BUFFERED = 10_000;

/** An IRC client without sockets or timers, on a simulated node. */
export class IrcMachine {
  readonly session: IrcSession;
  readonly #harness: PipeHarness;
  /** The client's connections to the chat. */
  readonly #pipes = new Map<ReturnType<PipeHarness['n1']['knock']>, ChatListener>();
  /** Whether the node knows all that is stored. */
  isCurrent = true;
  /** Whether accounts without a password may be created. */
  guests: 'welcome' | 'refused' = 'refused';
  /** The last receipt that it has sent. */
  confirmed = '';
  #heard = '';

  /** What waits for a client that reads nothing any more; null: it reads everything at once. */
  #unread: number | null = null;

  constructor(harness: PipeHarness, node = harness.n1, chat: ChatViews = harness.cluster.machine) {
    this.#harness = harness;
    const isFull = (): boolean => this.#unread !== null && this.#unread > BUFFERED;
    const guests = (): 'welcome' | 'refused' => this.guests;
    this.session = new IrcSession(
      {
        chat,
        isCurrent: () => this.isCurrent,
        newId,
        clock: { nowMs: () => harness.nowMs, wallTimeMs: () => 1_769_860_800_000 },
        server: 'n1.conclave',
        version: '1',
        startedAtMs: 0,
        page: null,
        site: null,
        guestList: new GuestList(),
        topics: new TopicSetters(),
        readMarks: new ReadMarks(),
        localClients: new LocalClients(),
        otherNodes: noOtherNodes(),
        counts: new IrcCounts(),
        failed: (error) => {
          throw error;
        },
      },
      {
        toClient: (text) => {
          this.#heard += text;
          if (this.#unread !== null) this.#unread += text.length;
        },
        openChat: (listener) => {
          const pipe = node.knock({ framing: 'lines', by: 'irc', passwordWithinMs: LOGIN_TIMEOUT_MS });
          this.#pipes.set(pipe, listener);
          return { write: (text) => pipe.sends(text), end: () => undefined };
        },
        end: () => undefined,
        get guests() {
          return guests();
        },
        get isFull() {
          return isFull();
        },
      },
    );
  }

  /** Sends the answer to a question whether lines have arrived. */
  confirms(line: string): void {
    this.confirmed = line;
    this.says(line);
  }

  leaves(): void {
    this.session.clientEnded();
    for (const pipe of this.#pipes.keys()) pipe.vanishes();
  }

  /** Its node dies, which cannot do anything more for it. */
  losesNode(): void {
    for (const pipe of this.#pipes.keys()) pipe.vanishes();
  }

  stopsReading(): void {
    this.#unread = 0;
  }

  /** Everything since it connected. */
  get heard(): string {
    return this.#heard;
  }

  says(...lines: readonly string[]): void {
    this.session.received(Buffer.from(lines.map((line) => `${line}\r\n`).join('')));
  }

  /** SASL, with the password `secret`. */
  logsIn(nick: string): this {
    const secret = Buffer.from(`\0${nick}\0secret`).toString('base64');
    this.says('CAP REQ sasl', `NICK ${nick}`, `USER ${nick} 0 * ${nick}`, 'AUTHENTICATE PLAIN');
    this.says(`AUTHENTICATE ${secret}`, 'CAP END');
    return this;
  }

  /** What is under way to the chat and back arrives. */
  turn(): void {
    this.arrive();
    this.session.work(Number.POSITIVE_INFINITY);
  }

  /** The same, but the session does nothing yet. */
  arrive(): void {
    this.#harness.settle();
    for (const [pipe, listener] of this.#pipes) listener.received(pipe.readRaw());
    this.session.tick();
  }
}
