import { connect, createServer, type Socket } from 'node:net';
import type { BareChat } from './bare-chat.ts';
import type { GroupLog } from './group-log.ts';
import { AckReader, encodeFrame } from './relay-frames.ts';

const NEWLINE = 10;

/** Messages of one connection that arrived together and are answered together. */
interface Batch {
  readonly socket: Socket;
  readonly lines: Buffer;
  readonly first: number;
  readonly last: number;
}

/**
 * Writes lines to its own and its followers' disks, and answers each once two of the three have it. The reply
 * is the line's number, or the chat's reply if there is a chat.
 */
export function startLeader(
  port: number,
  followerPorts: readonly number[],
  log: GroupLog,
  chat: BareChat | null,
): void {
  const relay = new Relay(followerPorts, log, chat === null ? countedAnswer : chatAnswer(chat));
  createServer({ noDelay: true }, (socket) => {
    let rest: Buffer | null = null;
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      const bytes = rest === null ? chunk : Buffer.concat([rest, chunk]);
      let lines = 0;
      let end = 0;
      for (let at = bytes.indexOf(NEWLINE); at !== -1; at = bytes.indexOf(NEWLINE, end)) {
        lines += 1;
        end = at + 1;
      }
      rest = end === bytes.length ? null : bytes.subarray(end);
      if (lines > 0) relay.take(socket, bytes.subarray(0, end), lines);
    });
  }).listen(port, '127.0.0.1');
}

/** Returns one reply line for each message of the batch. */
type Answer = (batch: Batch) => string;

const countedAnswer: Answer = ({ first, last }) => {
  let text = '';
  for (let message = first; message <= last; message += 1) text += `OK ${message}\n`;
  return text;
};

const chatAnswer =
  (chat: BareChat): Answer =>
  ({ lines }) => {
    let text = '';
    chat.keep(lines, (recipient) => {
      text += `OK message has been delivered to ${recipient}'s mailbox\n`;
    });
    return text;
  };

class Relay {
  readonly #log: GroupLog;
  readonly #answerTo: Answer;
  readonly #followers: readonly Socket[];
  /** The last durable message on each disk. The leader's disk is first. */
  readonly #durable: number[];
  #gathered: Buffer[] = [];
  #gatheredBytes = 0;
  #gatheredCount = 0;
  #lastMessage = 0;
  #answered = 0;
  #pending: Batch[] = [];

  constructor(followerPorts: readonly number[], log: GroupLog, answerTo: Answer) {
    this.#log = log;
    this.#answerTo = answerTo;
    this.#durable = [0, ...followerPorts.map(() => 0)];
    log.onDurable = (upTo) => this.#reached(0, upTo);
    this.#followers = followerPorts.map((port, index) => {
      const acks = new AckReader();
      return connect({ port, host: '127.0.0.1', noDelay: true }).on('data', (chunk: Buffer) => {
        const upTo = acks.push(chunk);
        if (upTo !== null) this.#reached(index + 1, upTo);
      });
    });
  }

  take(socket: Socket, bytes: Buffer, lines: number): void {
    if (this.#gathered.length === 0) setImmediate(() => this.#ship());
    this.#gathered.push(bytes);
    this.#gatheredBytes += bytes.length;
    this.#gatheredCount += lines;
    this.#pending.push({
      socket,
      lines: bytes,
      first: this.#lastMessage + 1,
      last: this.#lastMessage + lines,
    });
    this.#lastMessage += lines;
  }

  /** Sends and logs everything from one turn of the event loop as one frame. */
  #ship(): void {
    const frame = encodeFrame(this.#gathered, this.#gatheredBytes, this.#gatheredCount);
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#gatheredCount = 0;
    for (const follower of this.#followers) follower.write(frame);
    this.#log.append(frame, this.#lastMessage);
  }

  #reached(disk: number, upTo: number): void {
    this.#durable[disk] = upTo;
    const onMajority = this.#durable.toSorted((a, b) => b - a)[this.#durable.length >> 1] ?? 0;
    if (onMajority > this.#answered) this.#answer(onMajority);
  }

  /** One write to each socket. */
  #answer(upTo: number): void {
    this.#answered = upTo;
    const texts = new Map<Socket, string>();
    let done = 0;
    for (const batch of this.#pending) {
      if (batch.last > upTo) break;
      done += 1;
      texts.set(batch.socket, (texts.get(batch.socket) ?? '') + this.#answerTo(batch));
    }
    this.#pending = this.#pending.slice(done);
    for (const [socket, text] of texts) socket.write(text, 'latin1');
  }
}
