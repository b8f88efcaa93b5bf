/*
 * The load generator of `conclave bench`. `ChatLoad` creates the accounts and connections, using a
 * `LineConnection` for the setup. A `LoadSender` then drives each connection, and `ReplyLines` classifies
 * what comes back.
 * It speaks the chat's line protocol directly: `1|name` creates an account, and `3|recipient|text` sends a
 * direct message. A mailbox holds an offline user's messages, and a push is a message delivered to an online
 * one.
 */

import { randomBytes } from 'node:crypto';
import { LineSplitter } from '../../base/line-splitter.ts';
import { connect, type Socket } from 'node:net';
import { MIB } from '../../base/units.ts';
import { formatAddress, type Address } from '../../config/address.ts';
import { CliError } from '../output.ts';
import { GREETING } from '../../chat/protocol/replies.ts';
import { NO_OPEN_ACCOUNTS } from '../../base/released-phrases.ts';
import { REASON_PREFIX } from '../../chat/text/refusals.ts';

interface ChatLoadOptions {
  /** The nodes that senders connect to, round-robin. The rotation continues across runs. */
  readonly nodes: readonly Address[];
  /**
   * `offline`: all messages go to mailboxes. `online`: each sender has its own recipient, logged in at the
   * next node.
   */
  readonly recipients: 'offline' | 'online';
  /** The number of offline recipients, which get messages round-robin. */
  readonly mailboxes: number;
  /** The length of a message in characters; at least 40. */
  readonly textLength: number;
  /** The code with which the accounts sign up, if the cluster needs one. */
  readonly invitation?: string | undefined;
}

/**
 * Classifies the replies to command `3`, which sends a direct message. A successful reply starts with one of
 * the first two prefixes. The empty prefix matches all other lines.
 */
const classifyReply = classifyByPrefix([
  ['message from ', 'acknowledged'],
  ['Sender ', 'acknowledged'],
  ['', 'refused'],
]);

/** The number of connections that create offline recipients in parallel. */
const SETUP_WORKERS = 16;
/**
 * The number of such connections if accounts need passwords. A node hashes two at a time, and refuses those
 * that wait too long.
 */
const HASHING_WORKERS = 2;
/** How many times a password is sent to a node that is too busy to hash it. */
const PASSWORD_ATTEMPTS = 5;

const FILLER_TEXT =
  'the quick brown fox jumps over the lazy dog and then types one more line of chat to the other user ';

/**
 * Creates the accounts and connections of a benchmark. Account names have a random prefix, so runs do not
 * collide.
 */
export class ChatLoad {
  readonly #options: ChatLoadOptions;
  /** The prefix of all its account names. */
  readonly prefix = `b${randomBytes(4).toString('hex')}`;
  /** Recognizes a delivered benchmark message, which starts with its sender's name, as `acknowledged`. */
  readonly #classifyPush = classifyByPrefix([[this.prefix, 'acknowledged']]);
  #senderCount = 0;

  constructor(options: ChatLoadOptions) {
    this.#options = options;
  }

  /**
   * Creates the offline recipients. Call it once before `open`, unless the recipients are online.
   * @param onPasswords called if the cluster requires passwords, which makes this slow.
   */
  async prepare(onPasswords?: () => void): Promise<void> {
    if (this.#options.mailboxes === 0) return;

    // Recipient 0 shows whether accounts need passwords. The workers share the others, from number 1 on.
    const connection = await LineConnection.open(this.#nodeAddress(0));
    const hasPassword =
      (await connection.createAccount(this.#offlineRecipientName(0), this.#options.invitation)) ===
      'with-password';
    connection.close();
    if (hasPassword) onPasswords?.();

    const workers = hasPassword ? HASHING_WORKERS : SETUP_WORKERS;
    await Promise.all(
      Array.from({ length: workers }, (_, worker) => this.#createOfflineRecipients(worker + 1, workers)),
    );
  }

  /** Creates one worker's share of the offline recipients, in sequence on one connection. */
  async #createOfflineRecipients(first: number, step: number): Promise<void> {
    const { mailboxes } = this.#options;
    if (first >= mailboxes) return;
    const connection = await LineConnection.open(this.#nodeAddress(0));
    for (let index = first; index < mailboxes; index += step)
      await connection.createAccount(this.#offlineRecipientName(index), this.#options.invitation);
    connection.close();
  }

  /** Opens a sender's connection, logged in to a new account. */
  async open(): Promise<SenderConnection> {
    // Senders are numbered from 1. Sender 1 connects to node 0, and its online recipient to node 1.
    this.#senderCount += 1;
    const sender = this.#senderCount;
    const name = this.#accountName(sender, 't');
    const listener = this.#options.recipients === 'online' ? await this.#openOnlineRecipient(sender) : null;
    const connection = await LineConnection.open(this.#nodeAddress(sender - 1));
    await connection.createAccount(name, this.#options.invitation);

    const { mailboxes, textLength } = this.#options;
    let serial = 0;
    const nextLine = (): string => {
      serial += 1;
      const recipient =
        listener === null ? this.#offlineRecipientName((sender + serial) % mailboxes) : listener.name;
      const head = `${name} ${serial} `;
      return `3|${recipient}|${head}${paddingOf(textLength - head.length)}\n`;
    };
    return { socket: connection.release(), classify: classifyReply, nextLine, listener };
  }

  async #openOnlineRecipient(sender: number) {
    const name = this.#accountName(sender, 'l');
    const connection = await LineConnection.open(this.#nodeAddress(sender));
    await connection.createAccount(name, this.#options.invitation);
    return { name, socket: connection.release(), classify: this.#classifyPush };
  }

  #offlineRecipientName(index: number): string {
    return this.#accountName(index, 'm');
  }

  /**
   * Returns an account name. Its last letter is `t` for a sender, `l` for an online recipient, and `m` for an
   * offline one. The name must not end in a digit: an account's ID is its name followed by `123`, so the name
   * `x1123` would collide with the ID of `x1`.
   */
  #accountName(index: number, role: 't' | 'l' | 'm'): string {
    return `${this.prefix}n${index}${role}`;
  }

  #nodeAddress(index: number): Address {
    const { nodes } = this.#options;
    const node = nodes[index % nodes.length];
    if (node === undefined) throw new CliError('there is no node to send to.');
    return node;
  }
}

/** Filler texts, cached by length. */
const paddings = new Map<number, string>();

function paddingOf(length: number): string {
  const cached = paddings.get(length);
  if (cached !== undefined) return cached;
  const padding = FILLER_TEXT.repeat(Math.ceil(Math.max(0, length) / FILLER_TEXT.length)).slice(
    0,
    Math.max(0, length),
  );
  paddings.set(length, padding);
  return padding;
}

/** A sender's connection. Each message is one line, and gets one reply line, in order. */
export interface SenderConnection {
  readonly socket: Socket;
  readonly classify: LineClassifier;
  /** The next message, with its newline. No two are equal. */
  readonly nextLine: () => string;
  /** The recipient's connection, which receives the messages in order; null if the recipients are offline. */
  readonly listener: { readonly socket: Socket; readonly classify: LineClassifier } | null;
}

/** Callbacks for each reply and each delivery. Times are from `performance.now`. */
interface SenderEvents {
  onReply(meaning: 'acknowledged' | 'refused', sentAtMs: number, atMs: number): void;
  onDelivery(sentAtMs: number, atMs: number): void;
}

/** The delay before the next message after a refusal, so that a busy node is not made busier. */
const DELAY_AFTER_REFUSAL_MS = 5;

/**
 * One sender of a closed-loop benchmark. It keeps a fixed number of messages in flight. For each chunk of
 * replies, it sends as many new messages in one write.
 */
export class LoadSender {
  readonly #connection: SenderConnection;
  readonly #events: SenderEvents;
  /** A ring buffer with the send time of each message, by its number. */
  readonly #sentAtMs: Float64Array;
  /**
   * How many messages were sent, answered by the node, and delivered to the online recipient. All three
   * happen in order, so each count is also the number of the next message to which it will happen.
   */
  #sent = 0;
  #answered = 0;
  #delivered = 0;
  #running = true;
  #isClosed = false;

  constructor(connection: SenderConnection, maxInFlight: number, events: SenderEvents) {
    this.#connection = connection;
    this.#events = events;
    // Oversized, so that the recipient can lag without the buffer having to grow. The size is a power of two,
    // so that `&` wraps an index.
    this.#sentAtMs = new Float64Array(2 ** Math.ceil(Math.log2(Math.max(4_096, maxInFlight * 64))));

    const replies = new ReplyLines(connection.classify);
    connection.socket.on('data', (chunk: Buffer) => this.#readReplies(replies, chunk));
    connection.socket.on('error', () => undefined).on('close', () => (this.#isClosed = true));

    const { listener } = connection;
    if (listener === null) return;
    const pushes = new ReplyLines(listener.classify);
    listener.socket.on('error', () => undefined);
    listener.socket.on('data', (chunk: Buffer) => this.#readPushes(pushes, chunk));
  }

  /** The number of messages that still await a reply, or delivery to an online recipient. */
  get outstanding(): number {
    const hasOnlineRecipient = this.#connection.listener !== null;
    return this.#sent - (hasOnlineRecipient ? Math.min(this.#answered, this.#delivered) : this.#answered);
  }

  /** Whether the connection is closed. Its outstanding messages will get no reply. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  send(count: number): void {
    if (!this.#running || this.#isClosed || count === 0) return;
    const nowMs = performance.now();
    let text = '';
    for (let index = 0; index < count; index += 1) {
      text += this.#connection.nextLine();
      this.#sentAtMs[this.#sent & (this.#sentAtMs.length - 1)] = nowMs;
      this.#sent += 1;
    }
    this.#connection.socket.write(text, 'latin1');
  }

  /** Stops sending. Outstanding replies are still read. */
  stop(): void {
    this.#running = false;
  }

  close(): void {
    this.#connection.socket.destroy();
    this.#connection.listener?.socket.destroy();
  }

  #readReplies(replies: ReplyLines, chunk: Buffer): void {
    const nowMs = performance.now();
    const answeredBefore = this.#answered;
    let refused = 0;

    replies.push(chunk, (meaning: LineMeaning) => {
      if (meaning === 'other') return;
      if (meaning === 'refused') refused += 1;
      this.#events.onReply(meaning, this.#sendTime(this.#answered), nowMs);
      this.#answered += 1;
    });
    // Replace each answered message: the acknowledged ones at once, and the refused ones after a delay.
    this.send(this.#answered - answeredBefore - refused);
    if (refused > 0) setTimeout(() => this.send(refused), DELAY_AFTER_REFUSAL_MS);
  }

  #readPushes(pushes: ReplyLines, chunk: Buffer): void {
    const nowMs = performance.now();
    pushes.push(chunk, (meaning) => {
      if (meaning !== 'acknowledged') return;
      this.#events.onDelivery(this.#sendTime(this.#delivered), nowMs);
      this.#delivered += 1;
    });
  }

  #sendTime(message: number): number {
    return this.#sentAtMs[message & (this.#sentAtMs.length - 1)] ?? 0;
  }
}

/** The class of a received line: the message was stored, it was refused, or the line is not a reply. */
export type LineMeaning = 'acknowledged' | 'refused' | 'other';

/** Classifies the line from `start` to `end`, without its newline. */
type LineClassifier = (bytes: Uint8Array, start: number, end: number) => LineMeaning;

/** The limit for one line. Nodes never exceed it, so a longer line comes from another program. */
const MAX_LINE_BYTES = 16 * MIB;

/** Classifies the lines of a socket without decoding them, because the load generator must cost little. */
export class ReplyLines {
  readonly #classify: LineClassifier;
  readonly #splitter = new LineSplitter(MAX_LINE_BYTES);

  constructor(classify: LineClassifier) {
    this.#classify = classify;
  }

  push(chunk: Uint8Array, onLine: (meaning: LineMeaning) => void): void {
    this.#splitter.push(chunk);
    for (let line = this.#splitter.next(); line !== null; line = this.#splitter.next())
      onLine(this.#classify(line.bytes, 0, line.bytes.length));
  }
}

/** Returns a classifier that uses the first matching prefix. A line that matches none is `other`. */
export function classifyByPrefix(meanings: readonly (readonly [string, LineMeaning])[]): LineClassifier {
  const prefixes = meanings.map(([text, meaning]) => ({ text: Buffer.from(text, 'latin1'), meaning }));
  return (bytes, start, end) => {
    for (const { text, meaning } of prefixes) if (beginsWith(bytes, start, end, text)) return meaning;
    return 'other';
  };
}

function beginsWith(bytes: Uint8Array, start: number, end: number, text: Uint8Array): boolean {
  if (end - start < text.length) return false;
  for (let i = 0; i < text.length; i += 1) if (bytes[start + i] !== text[i]) return false;
  return true;
}

/** A simple request-and-reply connection, used during setup. */
export class LineConnection {
  readonly #socket: Socket;
  readonly #waiting: { readonly resolve: (line: string) => void; readonly reject: (error: Error) => void }[] =
    [];
  readonly #splitter = new LineSplitter(MAX_LINE_BYTES);
  #closeError: Error | null = null;

  private constructor(socket: Socket, address: string) {
    this.#socket = socket;
    socket.on('data', this.#onData);
    const end = (why: string): void => this.#end(new CliError(`${address} ${why}.`));
    socket.once('error', (error) =>
      end(`cannot be reached (${(error as NodeJS.ErrnoException).code ?? error.message})`),
    );
    socket.once('close', () => end('closed the connection'));
  }

  /** Connects, and reads the greeting. Rejects with a `CliError` that names the address. */
  static async open(address: Address): Promise<LineConnection> {
    const socket = connect({ ...address, noDelay: true });
    const connection = new LineConnection(socket, formatAddress(address));
    const greeting = await connection.#nextLine();
    if (greeting !== GREETING) {
      socket.destroy();
      throw new CliError(`${formatAddress(address)} is not a Conclave node. It sent: "${greeting}".`);
    }
    return connection;
  }

  /** Sends a line and resolves with the line that answers it. */
  request(line: string): Promise<string> {
    const answer = this.#nextLine();
    this.#socket.write(`${line}\n`);
    return answer;
  }

  /**
   * Creates an account and logs in to it. It sets a password only if the cluster requires one, because
   * hashing is slow.
   */
  async createAccount(name: string, invitation?: string): Promise<'open' | 'with-password'> {
    const signUp = invitation === undefined ? `1|${name}` : `register|${invitation}|${name}`;
    let answer = await this.request(signUp);
    const needsPassword = answer.includes(NO_OPEN_ACCOUNTS);

    // The loop runs only if that attempt was refused for lack of a password.
    for (let attemptsLeft = needsPassword ? PASSWORD_ATTEMPTS : 0; attemptsLeft > 0; attemptsLeft -= 1) {
      answer = await this.request(`${signUp}|${randomBytes(16).toString('hex')}`);
      // Retry only if the node was too busy to hash the password.
      if (!answer.includes(REASON_PREFIX.unavailable)) break;
    }

    if (!answer.startsWith('Success ')) throw new CliError(`cannot create a test account: ${answer}`);
    return needsPassword ? 'with-password' : 'open';
  }

  /** Stops reading, and hands the socket over to the caller. */
  release(): Socket {
    this.#socket.off('data', this.#onData);
    return this.#socket;
  }

  close(): void {
    this.#socket.destroy();
  }

  readonly #onData = (bytes: Buffer): void => {
    this.#splitter.push(bytes);
    for (let line = this.#splitter.next(); line !== null; line = this.#splitter.next())
      this.#waiting.shift()?.resolve(Buffer.from(line.bytes).toString('latin1'));
  };

  #nextLine(): Promise<string> {
    if (this.#closeError !== null) return Promise.reject(this.#closeError);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  #end(error: Error): void {
    this.#closeError ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#closeError);
  }
}
