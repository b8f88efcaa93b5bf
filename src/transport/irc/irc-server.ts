/*
 * Accepts IRC connections, and shares the node's time and memory among them. `IrcServer` runs the connections
 * in rotation, and `IrcConnection` joins one socket to its session, with backpressure. `session.ts` holds one
 * client's protocol state, and `commands/` has the command handlers.
 * A session does its work through the "pipe service", the server of the chat's own line protocol.
 */

import { Socket, createServer, type Server } from 'node:net';
import { TLSSocket } from 'node:tls';
import { duplexPair, type Duplex } from 'node:stream';
import type { QueueMeter } from '../../base/meters.ts';
import { idOfName } from '../../chat/text/account-ids.ts';
import { requestLine } from '../../client/request-lines.ts';
import type { Address } from '../../config/address.ts';
import { listen } from '../listen.ts';
import type { PipeListener } from '../pipe/pipe-context.ts';
import type { PipeServer } from '../pipe/pipe-server.ts';
import type { ChatListener, OpenChat } from './chat-link.ts';
import type { IrcContext } from './irc-context.ts';
import { POLL_EVERY_MS, AbandonedAccounts } from './abandoned-accounts.ts';
import { LOGIN_TIMEOUT_MS } from './registration.ts';
import { IrcSession } from './session.ts';
import type { CloseTiming, SessionOutput } from './session-output.ts';

const TICK_EVERY_MS = 100;
/** The most output bytes buffered for one client. Above that, its session is paused. */
const MAX_OUTPUT_BYTES = 64 * 1_024;
/**
 * The most bytes buffered for all clients, input included. Above that, the connections with the most are
 * closed.
 */
const MAX_TOTAL_BUFFERED_BYTES = 128 * 1_024 * 1_024;
/** A client that reads none of its pending output for this long is disconnected. */
const STALLED_AFTER_MS = 120_000;
/** The most lines processed for all clients in one turn of the event loop. They take a few milliseconds. */
const LINES_PER_TURN = 512;
/** The most lines processed for one client before the next client is served. */
const LINES_AT_A_TIME = 64;
/** The time budget of one turn. It is needed because one line can take a millisecond in a large chat. */
const TURN_MS = 5;
/** How long an ended connection may take to read its last output. */
const LINGER_MS = 2_000;
/** How long an ended connection may wait for its last commands to the chat, which need a leader. */
const LAST_COMMANDS_MS = 2_000;
/** Some clients never reconnect if a connection ends this soon after its login. */
const MIN_CONNECTION_AGE_MS = 6_000;
/**
 * The pause between closing two connections when the node stops. Each client reconnects to another node,
 * which needs time to check its password.
 */
const CLOSE_INTERVAL_MS = 100;

export interface IrcServerParts {
  readonly context: IrcContext;
  readonly pipe: PipeServer;
  /** Where temporary accounts are allowed, by the setting for accounts without a password. It may change. */
  readonly openAccounts: 'loopback' | 'everywhere' | 'nowhere';
  /** Whether this node is the leader, which deletes the abandoned temporary accounts of all nodes. */
  readonly isLeader: () => boolean;
}

/** An incoming connection. */
export interface IrcAccepted {
  readonly stream: Duplex;
  readonly tcp: Socket;
  /** Whether the client counts as local or remote. The value may change during the connection. */
  readonly reach: 'loopback' | 'network';
  readonly remoteAddress: string;
  /**
   * Returns the client's current address, for per-address limits. Set if the client may be behind a proxy.
   */
  readonly from?: () => string;
}

/**
 * Owns the IRC sockets and timer. Each IRC connection has an in-process connection to the pipe service, whose
 * limits apply to both.
 */
export class IrcServer {
  readonly #parts: IrcServerParts;
  readonly #connections = new Set<IrcConnection>();
  /** The run queue of connections with work. */
  readonly #runQueue = new Set<IrcConnection>();
  #isRunScheduled = false;
  readonly #servers: Server[] = [];
  #timer: NodeJS.Timeout | null = null;
  readonly #abandonedAccounts: AbandonedAccounts;
  readonly #cleanupTimer: NodeJS.Timeout;
  /** How many clients were disconnected, because they stalled or buffered too much. */
  #droppedCount = 0;

  constructor(parts: IrcServerParts) {
    this.#parts = parts;
    this.#abandonedAccounts = new AbandonedAccounts(parts.context.chat);
    this.#cleanupTimer = setInterval(() => this.deleteAbandonedAccounts(), POLL_EVERY_MS).unref();
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** The bytes of input and output buffered for all clients. */
  get heldBytes(): number {
    return Array.from(this.#connections, (each) => each.heldBytes).reduce((sum, bytes) => sum + bytes, 0);
  }

  get meter(): QueueMeter {
    return { bytes: this.heldBytes, limitBytes: MAX_TOTAL_BUFFERED_BYTES, dropped: this.#droppedCount };
  }

  /** Listens, and returns the address with the actual port. @throws {ListenError} that names the address. */
  async listen(address: Address, hosts: readonly string[], reach: 'loopback' | 'network'): Promise<Address> {
    let { port } = address;
    for (const host of hosts) {
      const server = createServer({ noDelay: true, allowHalfOpen: true }, (tcp) =>
        this.accept({ stream: tcp, tcp, reach, remoteAddress: tcp.remoteAddress ?? 'unknown' }),
      );
      this.#servers.push(server);
      port = await listen(server, { host, port }, { ...address, port });
    }
    return { host: address.host, port };
  }

  /** Serves a new connection, from a TCP or TLS port or a WebSocket. */
  accept(accepted: IrcAccepted): void {
    const { stream, tcp, remoteAddress } = accepted;
    const { context, pipe } = this.#parts;

    // Keep TLS records small. Some clients, such as the bot Limnoria, read 1,024 bytes and then wait on the
    // socket, even if the rest of a larger record is already in their buffer.
    if (stream instanceof TLSSocket) stream.setMaxSendFragment(1_024);

    // The pipe service treats the session's connection to it as if it came from the client's own socket.
    const listener = pipeListenerOf(accepted);
    const connectToChat = (onClose: () => void): Duplex => {
      const [toChat, serviceSide] = duplexPair();
      // Destroying one side of a `duplexPair` does not notify the other.
      serviceSide.on('close', onClose);
      pipe.accept({ stream: serviceSide, tcp, listener, remoteAddress });
      return toChat;
    };

    const temporaryPolicy = (): 'welcome' | 'refused' =>
      this.#allowsTemporary(accepted) ? 'welcome' : 'refused';
    const connection = new IrcConnection(context, stream, connectToChat, temporaryPolicy, () =>
      this.#wake(connection),
    );
    this.#connections.add(connection);
    this.#timer ??= setInterval(() => this.#tick(), TICK_EVERY_MS);
    stream.on('close', () => this.#forget(connection));
  }

  #allowsTemporary(accepted: IrcAccepted): boolean {
    const { openAccounts } = this.#parts;
    return openAccounts === 'everywhere' || (openAccounts === 'loopback' && accepted.reach === 'loopback');
  }

  /** Removes a closed connection. The timer stops with the last one. */
  #forget(connection: IrcConnection): void {
    this.#connections.delete(connection);
    this.#runQueue.delete(connection);
    if (this.#connections.size > 0 || this.#timer === null) return;

    clearInterval(this.#timer);
    this.#timer = null;
  }

  /** Stops accepting connections, and closes the existing ones one by one, oldest first. */
  async close(): Promise<void> {
    clearInterval(this.#cleanupTimer);
    for (const server of this.#servers) server.close();
    this.#parts.context.otherNodes.close();

    const sessions = Array.from(this.#connections, ({ session }) => session);
    for (const session of sessions.toSorted((one, other) => one.openedAtMs - other.openedAtMs)) {
      if (session.state === 'ended') continue;
      // A logged-in client is closed after the usual pause, or later if its connection is still too young.
      const ageMs = this.#parts.context.clock.nowMs() - session.openedAtMs;
      const waitMs =
        session.state === 'open' ? Math.max(CLOSE_INTERVAL_MS, MIN_CONNECTION_AGE_MS - ageMs) : 0;
      await new Promise((resolve) => setTimeout(resolve, waitMs));
      session.closeGracefully('this node is restarting, please reconnect');
    }

    while (sessions.some(({ state }) => state !== 'ended'))
      await new Promise((resolve) => setTimeout(resolve, TICK_EVERY_MS));
  }

  /** Deletes the temporary accounts that their disconnected clients have left behind. */
  deleteAbandonedAccounts(): void {
    const { context, pipe, isLeader } = this.#parts;
    if (!isLeader() || !context.isCurrent()) return;
    const names = this.#abandonedAccounts.scan(context.clock.nowMs());
    if (names.length === 0) return;

    const [toChat, serviceSide] = duplexPair();
    const listener = { reach: 'loopback', framing: 'lines', by: 'irc', isInternal: true } as const;
    // This connection has no real socket.
    const tcp = new Socket();
    serviceSide.once('close', () => tcp.destroy());
    pipe.accept({ stream: serviceSide, tcp, listener, remoteAddress: 'this node' });
    toChat.on('error', () => undefined).resume();

    // Only an account without undelivered messages can be deleted, so these are read first.
    for (const id of names.map(idOfName))
      toChat.write(`${requestLine('read-mailbox', id)}\n${requestLine('delete-account', id)}\n`);
    toChat.end();
  }

  #tick(): void {
    const { clock, counts, chat } = this.#parts.context;
    const nowMs = clock.nowMs();
    counts.recordOnline(chat.conversations().onlineCount);

    for (const connection of this.#connections)
      if (connection.tick(nowMs) === 'stalled') this.#drop(connection);

    // A limit per client is not enough, because thousands of clients may stop reading.
    let excessBytes = this.heldBytes - MAX_TOTAL_BUFFERED_BYTES;
    if (excessBytes <= 0) return;

    const sizes = Array.from(this.#connections, (connection) => ({
      connection,
      bytes: connection.heldBytes,
    }));
    for (const { connection, bytes } of sizes.sort((one, other) => other.bytes - one.bytes)) {
      if (excessBytes <= 0) return;
      excessBytes -= bytes;
      this.#drop(connection);
    }
  }

  #drop(connection: IrcConnection): void {
    this.#droppedCount += 1;
    connection.destroy();
    this.#forget(connection);
  }

  /**
   * Queues a connection that has work. Connections run in rotation, with the node's other work in between.
   */
  #wake(connection: IrcConnection): void {
    this.#runQueue.add(connection);
    if (this.#isRunScheduled) return;
    this.#isRunScheduled = true;
    setImmediate(() => {
      this.#isRunScheduled = false;
      this.#processRunQueue();
    });
  }

  #processRunQueue(): void {
    let linesLeft = LINES_PER_TURN;
    const untilMs = performance.now() + TURN_MS;
    const hasTime = (): boolean => performance.now() < untilMs;

    // A connection with more work goes to the back of the queue.
    for (const connection of this.#runQueue) {
      if (linesLeft <= 0 || !hasTime()) break;
      this.#runQueue.delete(connection);
      linesLeft -= connection.work(LINES_AT_A_TIME, hasTime);
    }

    const [next] = this.#runQueue;
    if (next !== undefined) this.#wake(next);
  }
}

/** Describes an IRC connection to the pipe service. `reach` is a getter, because it may change. */
const pipeListenerOf = (accepted: IrcAccepted): PipeListener => ({
  get reach() {
    return accepted.reach;
  },
  framing: 'lines',
  by: 'irc',
  passwordWithinMs: LOGIN_TIMEOUT_MS,
  ...(accepted.from === undefined ? {} : { from: accepted.from }),
});

/** One client: its socket, its session, and the session's connections to the chat. */
class IrcConnection implements SessionOutput {
  readonly session: IrcSession;
  readonly #stream: Duplex;
  readonly #connectToChat: (onClose: () => void) => Duplex;
  /** The session's open connections to the chat, each with the receiver of its output. */
  readonly #chatStreams = new Map<Duplex, ChatListener>();
  /** The connections to the chat that the pipe service has not ended, because it may still run commands. */
  readonly #unfinishedChats = new Set<Duplex>();
  /** Set while the socket of an ended session waits for those. It closes at this time at the latest. */
  #closeByMs: number | null = null;
  /** Puts this connection into the server's run queue, from which `work` is called. */
  readonly #onWork: () => void;
  readonly #onError: (error: unknown) => void;
  readonly #temporaryPolicy: () => 'welcome' | 'refused';
  #isCorked = false;
  /** The number of unsent bytes at the last tick. */
  #unsentBytes = 0;
  /** The time since which the client has read none of its output. */
  #stalledSinceMs: number;

  constructor(
    context: IrcContext,
    stream: Duplex,
    connectToChat: (onClose: () => void) => Duplex,
    temporaryAccounts: () => 'welcome' | 'refused',
    onWork: () => void,
  ) {
    this.#temporaryPolicy = temporaryAccounts;
    this.#stream = stream;
    this.#connectToChat = connectToChat;
    this.#onWork = onWork;
    this.#onError = (error) => context.failed(error);
    this.#stalledSinceMs = context.clock.nowMs();
    this.session = new IrcSession(context, this);

    const { session } = this;
    stream.on('data', (bytes: Buffer) => {
      this.#safely(() => session.received(bytes));
      this.#applyBackpressure();
    });
    stream.on('drain', () => this.#applyBackpressure());
    // An error is followed by `close`.
    stream.on('error', () => undefined);
    stream.on('end', () => {
      this.#safely(() => session.inputEnded());
      this.#applyBackpressure();
    });
    stream.on('close', () => this.#safely(() => session.clientEnded()));
  }

  /** Processes up to `maxLines` lines. @returns how many were processed. */
  work(maxLines: number, hasTime: () => boolean): number {
    let linesDone = 0;
    this.#safely(() => {
      do linesDone += this.session.work(1);
      while (linesDone < maxLines && this.session.hasWork && hasTime());
    });
    this.#applyBackpressure();
    return linesDone;
  }

  /** Closes only this connection on an exception, so that one client cannot crash the node. */
  #safely(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#onError(error);
      this.destroy();
    }
  }

  /** Runs the timers. Returns whether the client has read nothing for too long. */
  tick(nowMs: number): 'stalled' | 'reading' {
    this.#safely(() => this.session.tick());
    if (this.#closeByMs !== null && nowMs >= this.#closeByMs) this.#closeStream();

    // The client is reading if no output is pending, or less than at the last tick.
    const unsent = this.#stream.writableLength;
    if (unsent === 0 || unsent < this.#unsentBytes) this.#stalledSinceMs = nowMs;
    this.#unsentBytes = unsent;
    if (nowMs - this.#stalledSinceMs > STALLED_AFTER_MS) return 'stalled';

    this.#applyBackpressure();
    return 'reading';
  }

  /** The bytes of input and output buffered for this client. */
  get heldBytes(): number {
    return this.#stream.readableLength + this.#stream.writableLength + this.session.heldBytes;
  }

  destroy(): void {
    this.#stream.destroy();
  }

  // ---- calls from the session ----

  wake(): void {
    this.#applyBackpressure();
  }

  get isFull(): boolean {
    return this.#stream.writableLength > MAX_OUTPUT_BYTES;
  }

  get temporaryAccounts(): 'welcome' | 'refused' {
    return this.#temporaryPolicy();
  }

  /** Corks the stream, so that lines written in the same tick go out together. */
  toClient(text: string): void {
    if (!this.#isCorked) {
      this.#isCorked = true;
      this.#stream.cork();
      process.nextTick(() => {
        this.#isCorked = false;
        this.#stream.uncork();
      });
    }

    // A socket counts a text in `writableLength` by its characters, which is right only for ASCII.
    this.#stream.write(Buffer.byteLength(text) === text.length ? text : Buffer.from(text));
  }

  readonly openChat: OpenChat = (listener) => {
    const ended = (): void => {
      listener.ended();
      this.#applyBackpressure();
      this.#unfinishedChats.delete(toChat);
      if (this.#closeByMs !== null && this.#unfinishedChats.size === 0) this.#closeStream();
    };
    const toChat = this.#connectToChat(ended);
    this.#unfinishedChats.add(toChat);
    this.#chatStreams.set(toChat, listener);

    toChat.setEncoding('utf8');
    toChat.on('error', () => undefined);
    toChat.on('data', (text: string) => {
      listener.received(text);
      this.#applyBackpressure();
    });
    toChat.on('end', ended);

    return {
      write: (text) => toChat.write(text),
      end: () => {
        this.#chatStreams.delete(toChat);
        toChat.end();
        // The pipe service waits until its output has been read.
        toChat.resume();
      },
    };
  };

  end(timing: CloseTiming): void {
    // Read and discard further input. Closing a socket with unread bytes would lose the last lines.
    this.#stream.resume();
    if (timing === 'at-once' || this.#unfinishedChats.size === 0) {
      this.#closeStream();
      return;
    }

    // Some clients reconnect as soon as they read the `ERROR` line. It was written in this tick, and so is
    // still corked. One more `cork` holds it back until the stream ends.
    this.#stream.cork();
    this.#closeByMs = this.session.context.clock.nowMs() + LAST_COMMANDS_MS;
  }

  /** Sends the pending output, and gives the client some time to read it. */
  #closeStream(): void {
    this.#closeByMs = null;
    this.#stream.end();
    if (this.#stream.destroyed) return;

    // The timer ends with the socket, because it would keep the whole session in memory.
    const linger = setTimeout(() => this.#stream.destroy(), LINGER_MS).unref();
    this.#stream.once('close', () => clearTimeout(linger));
  }

  /** Applies backpressure to the client and the pipe service, and schedules pending work. */
  #applyBackpressure(): void {
    const { session } = this;
    if (session.state === 'ended') return;
    pauseIfBusy(this.#stream, session.isBusyWith('client'));
    for (const [toChat, listener] of this.#chatStreams) pauseIfBusy(toChat, listener.isBusy);
    if (session.hasWork) this.#onWork();
  }
}

function pauseIfBusy(side: Duplex, isBusy: boolean): void {
  if (isBusy && !side.isPaused()) side.pause();
  else if (!isBusy && side.isPaused()) side.resume();
}
