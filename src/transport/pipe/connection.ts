import { Deque } from '../../base/deque.ts';
import type { ConnectionNumber, MessageId } from '../../chat/ids.ts';
import { LineFramer, type FramerOptions } from '../../chat/pipe/line-framer.ts';
import type { Pieces, Reply } from '../../chat/pipe/replies.ts';
import type { ParsedLine, Request } from '../../chat/pipe/requests.ts';
import type { LoggedOutBecause } from '../../chat/state/records.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import type { ReadId, SubmissionId } from '../../base/ordered-log.ts';
import { Outbox } from './outbox.ts';
import type { PasswordJobId, PipeListener, SocketId } from './pipe-context.ts';
import type { Feed } from './feeds.ts';
import { TokenBucket, placeOf, type Pace, type Quota } from './rate-limits.ts';
import { isCostly } from './request-traits.ts';

/** The identity of a connection, as far as its own commands have shown it. */
export type Role =
  | { readonly kind: 'plain' }
  | { readonly kind: 'client'; readonly clientId: string; readonly as: 'program' | 'device' }
  /** Its hello failed. Nothing that it sends is executed until another hello succeeds: it may be a repetition. */
  | { readonly kind: 'refused-client'; readonly reply: Reply };

/** Where a connection is in its life. */
type Phase =
  | { readonly kind: 'open' }
  /** No more input, because the client has ended it or the node takes none. Commands that arrived are executed and answered; then it signs off. */
  | { readonly kind: 'finishing'; readonly by: 'client' | 'node' }
  /** Everything is answered. Waits until its socket has taken the replies, at most until `dueAtMs`. */
  | { readonly kind: 'draining'; readonly farewell: string; readonly dueAtMs: number }
  /** Waits until the cluster knows that it is gone, and at most until `dueAtMs`. */
  | { readonly kind: 'logging-out'; readonly farewell: string; readonly dueAtMs: number }
  | { readonly kind: 'gone' };

/** About what a request that waits for its answer takes in memory, however short it is. */
const REQUEST_BYTES = 512;

/** What all connections share. It may change while they are open. */
export interface ConnectionRules {
  /** Of connections that end every line, and of those whose lines may end with a silence. */
  readonly lines: FramerOptions;
  readonly guesses: FramerOptions;
  /** How many commands each may send. */
  readonly pace: Pace;
}

/** Everything the service knows of one connection. Its parts change it; this file only says what there is. */
export class Connection {
  readonly socket: SocketId;
  readonly number: ConnectionNumber;
  readonly listener: PipeListener;
  /** Where it comes from, for logs; and what of that counts as one address for limits. Only `comesFrom` changes them. */
  address: string;
  place: string;
  readonly openedAtMs: number;
  readonly framer: LineFramer;
  readonly bucket: TokenBucket;
  /** The shared limits of its address; null: none. */
  quota: Quota | null;
  readonly queue = new RequestQueue();
  readonly outbox = new Outbox();

  role: Role = { kind: 'plain' };
  phase: Phase = { kind: 'open' };
  socketReading: 'on' | 'paused' = 'on';
  /** The request that blocks the next one; null: none. */
  gate: PendingRequest | null = null;

  /** Logins and hellos whose outcome is open, or will never be known. */
  openBindings = 0;
  /** Whether a login or hello has succeeded. Then, or while one is open, the cluster must be told when the connection ends. */
  isBound = false;

  /** Everything in flight up to this ordinal was written, by a push or by a reply. */
  pushedOrdinal = 0;
  /** The last of these that the reply to a collect carried. */
  collectedOrdinal = 0;
  /** Collects whose reply was not written yet: what they took is not pushed. */
  openCollects = 0;
  /** Messages that the reply to a collect carried. */
  readonly carriedByReply = new Set<MessageId>();
  /** What the last delivered command said. */
  deliveredOrdinal = 0;
  /** What came of the last password that it gave. A new account's is right. */
  lastPassword: 'none' | 'right' | 'wrong' = 'none';
  loggedOutBecause: LoggedOutBecause = null;
  /** The app password by which it was logged in when it was last looked at; empty: another way. */
  app = '';
  /** How far the lines of its account's conversations were written. */
  feed: Feed | null = null;
  /** How many more of these lines its device accepts; null: any number. */
  lineCredit: number | null = null;
  /** Whether its device wants all lines instead of a gap. */
  wantsAllLines = false;
  /** Whether the kinds of its lines carry their flags. Older clients would skip such lines. */
  wantsFlags = false;
  /** Set once a person has typed a command about rooms here: they get what is said in rooms after this message. */
  readsRoomsFrom: number | null = null;
  /** Whether it is told who comes and goes. */
  watchesPeople = false;
  /** It is sent `!activity` notices. */
  watchesActivity = false;
  /** Whether its client waits until its password is checked, and is told its place among those that wait; and the best place that it was told. */
  wantsPlace = false;
  toldPlace = Infinity;
  /** How much of an answer waits because its socket has no room for it yet. */
  answerCharacters = 0;
  /** The work that its lists have taken so far, in steps of `NameWalk`. */
  searchSteps = 0;
  /** Its socket is closed. Lines that arrived before are still processed. */
  readsUntilMs = Number.POSITIVE_INFINITY;
  /** Something was gathered for its socket, and goes out when the turn ends. */
  waitsForFlush = false;
  /** Some of its commands were applied in this turn: it moves along once, however many those were. */
  waitsForReplies = false;

  constructor(
    socket: SocketId,
    number: ConnectionNumber,
    listener: PipeListener,
    address: string,
    quota: Quota | null,
    { lines, guesses, pace }: ConnectionRules,
    nowMs: number,
  ) {
    this.socket = socket;
    this.number = number;
    this.listener = listener;
    this.address = address;
    this.place = placeOf(address);
    this.quota = quota;
    this.openedAtMs = nowMs;
    this.framer = new LineFramer(listener.framing === 'guess' ? guesses : lines);
    this.bucket = new TokenBucket(pace, nowMs);
  }

  /** A proxy is trusted from now on, or no more: it is another's. */
  comesFrom(address: string, quota: Quota | null): void {
    this.address = address;
    this.place = placeOf(address);
    this.quota = quota;
  }

  /** Whether it, or its address, has reached its rate limit. */
  isTooFast(nowMs: number): boolean {
    return this.bucket.isEmpty(nowMs) || this.quota?.commands.isEmpty(nowMs) === true;
  }

  get isDevice(): boolean {
    return this.role.kind === 'client' && this.role.as === 'device';
  }

  /** Whether a reply is being written. Nothing else may be written meanwhile. */
  get isMidReply(): boolean {
    return this.queue.front?.progress.kind === 'streaming';
  }

  /** Whether lines or requests can continue once its socket has taken what was written. */
  get waitsForRoom(): boolean {
    return this.framer.hasBacklog || this.queue.nextToStart !== undefined;
  }

  /** Whether it is open, and nothing of it waits: neither for this node nor for a time. */
  get isQuiet(): boolean {
    const { phase, queue, outbox, framer } = this;
    const isRead = !framer.hasBacklog && framer.pauseEndsAtMs() === null;
    const isTaken = outbox.bufferedBytes === 0 && !this.hasOpenMail;
    return phase.kind === 'open' && queue.length === 0 && isTaken && isRead;
  }

  /** Whether mail was written to it that may not have arrived yet. Clients say themselves what they have received. */
  get hasOpenMail(): boolean {
    return this.role.kind !== 'client' && this.outbox.holdsOpenMail;
  }

  /** Whether it belongs to a known account or client. */
  get isLoggedIn(): boolean {
    return this.needsLogout && this.loggedOutBecause === null;
  }

  /** About what waits for it in memory: lines to be read, requests, and answers that its socket has not taken. */
  get heldBytes(): number {
    const { framer, queue, outbox } = this;
    const requests = queue.length * REQUEST_BYTES + queue.characters;
    return framer.heldBytes + requests + outbox.bufferedBytes + this.answerCharacters;
  }

  /** Whether the cluster knows of the connection, or may know of it. */
  get needsLogout(): boolean {
    return this.isBound || this.openBindings > 0;
  }
}

/** How far a request has come. */
type Progress =
  /** Nothing was done for it yet. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'hashing'; readonly job: PasswordJobId }
  | { readonly kind: 'submitted'; readonly id: SubmissionId }
  /** Its pattern is being compiled, or it is to ask for a safe read again. */
  | { readonly kind: 'preparing' }
  | { readonly kind: 'reading'; readonly read: ReadId }
  /** Its list is being made, from a frozen version of the names. `listing` has written nothing yet. */
  | { readonly kind: 'listing' }
  | { readonly kind: 'streaming' }
  | { readonly kind: 'answered'; readonly reply: Reply }
  /** The same, with a reply that is made as it is written: `streaming` comes next. */
  | { readonly kind: 'answered-at-length'; readonly reply: Pieces }
  /** Its reply was written as it was made. */
  | { readonly kind: 'written' };

const WAITING: Progress = { kind: 'waiting' };

/** Begins something that takes time, and calls back once with its outcome. */
type Wait = (done: (outcome: never) => void) => void;

/** What a request does, from its line to its reply: the reply, or the result that makes it. */
export type Steps<Outcome = Reply | ChatResult> = Generator<Wait, Outcome, never>;

/** The outcome of something that takes time. A request that is answered meanwhile is not continued. */
export function* wait<Outcome>(begin: (done: (outcome: Outcome) => void) => void): Steps<Outcome> {
  return yield begin as Wait;
}

/** One request of a connection, from its line to its reply. */
export class PendingRequest {
  readonly kind = 'request';
  readonly connection: Connection;
  readonly tag: string | null;
  /** The line without its tag. */
  readonly command: string;
  readonly request: Request;
  /** When it is answered, whatever became of it. */
  dueAtMs: number;
  progress: Progress = WAITING;
  /** What a submitted collect took, for its reply to carry: nothing as long as it is not known. Null for all other requests. */
  carries: readonly MessageId[] | null = null;
  /** Goes on with the result of the command that it submitted; null: the result is its reply. */
  onResult: ((result: ChatResult) => void) | null = null;

  constructor(connection: Connection, line: ParsedLine, dueAtMs: number) {
    this.connection = connection;
    this.tag = line.tag;
    this.command = line.command;
    this.request = line.request;
    this.dueAtMs = dueAtMs;
  }

  get isSettled(): boolean {
    const { kind } = this.progress;
    return kind === 'answered' || kind === 'answered-at-length' || kind === 'written';
  }

  /** Settles the request. Later results are ignored. */
  answer(reply: Reply): void {
    if (!this.isSettled) this.progress = { kind: 'answered', reply };
  }
}

/** A larger ring is freed when the queue is empty. */
const KEPT_CAPACITY = 64;

/** The requests of one connection in the order of their lines: answered from the front, started in order behind it. */
export class RequestQueue {
  readonly #requests = new Deque<PendingRequest>();
  /** How many requests at the front were started. */
  #started = 0;
  /** How many requests have left the queue. */
  #removed = 0;
  #characters = 0;
  #costly = 0;

  /** The length of all its commands together. */
  get characters(): number {
    return this.#characters;
  }

  /** How many of its commands have a cost that grows with the state. */
  get costly(): number {
    return this.#costly;
  }

  get length(): number {
    return this.#requests.length;
  }

  get front(): PendingRequest | undefined {
    return this.#requests.at(0);
  }

  /** The first request that was not started. */
  get nextToStart(): PendingRequest | undefined {
    return this.#requests.at(this.#started);
  }

  push(request: PendingRequest): void {
    this.#requests.push(request);
    this.#characters += request.command.length;
    if (isCostly(request.request)) this.#costly += 1;
  }

  started(): void {
    this.#started += 1;
  }

  /** Removes the front. */
  shift(): void {
    const front = this.#requests.shift();
    if (front === undefined) return;
    this.#characters -= front.command.length;
    if (isCostly(front.request)) this.#costly -= 1;
    if (this.#started > 0) this.#started -= 1;
    this.#removed += 1;
    if (this.length === 0 && this.#requests.capacity > KEPT_CAPACITY) this.#requests.clear();
  }

  /** The requests that were not answered yet, oldest first. The caller may remove requests while it iterates. */
  *unsettled(): Iterable<PendingRequest> {
    for (let number = this.#removed; number < this.#removed + this.length; number += 1) {
      const item = this.#requests.at(number - this.#removed);
      if (item !== undefined && !item.isSettled) yield item;
    }
  }

  /** Sets the deadline of this request and all after it. */
  allowUntil(dueAtMs: number, first: PendingRequest): void {
    let isReached = false;
    for (const item of this.unsettled()) {
      isReached ||= item === first;
      if (isReached) item.dueAtMs = dueAtMs;
    }
  }
}
