/*
 * Moves a connection's requests from its socket to their replies. `RequestFlow.advance` is the main loop: it
 * parses lines, starts requests, and writes finished replies in order.
 *
 * The rest of the file shares each turn of the event loop fairly. `LineScheduler` gives each connection a
 * "share" of the turn's budget of input lines, in which costly lines have a higher "weight". `TimeBudget`
 * limits the work of other components.
 */

import { workDone } from '../../base/work.ts';
import { formatAsNotice, formatReply, type NoticeRequest, type Reply } from '../../chat/protocol/replies.ts';
import type { FramedLine } from '../../chat/protocol/line-framer.ts';
import { parseLine, unparsedLine, unreadableLine, type ParsedLine } from '../../chat/protocol/requests.ts';
import { parseInternalLine } from './device-logins.ts';
import { PendingRequest, type Connection } from './connection.ts';
import type { PipeClock } from './pipe-context.ts';
import type { PipeService } from './pipe-service.ts';
import { HIT_A_BUG } from './failure-reasons.ts';

/**
 * The most characters in one connection's unanswered commands, so that a sender of many long texts does not
 * delay all others.
 */
const MAX_PENDING_CHARACTERS = 64 * 1024;
/**
 * The most unanswered commands of one connection whose cost grows with the state. Each may take a
 * millisecond, and delays everything after it in the log.
 */
const MAX_PENDING_COSTLY = 32;

/** Parses a connection's lines into requests, and writes the replies in the same order. */
export class RequestFlow {
  readonly #service: PipeService;
  readonly #scheduler = new LineScheduler();
  /** Connections that have reached their rate limit. Their sockets are not read for the moment. */
  readonly #rateLimited = new Set<Connection>();
  /**
   * Connections with a line that has no newline yet. It becomes a command if the input pauses for long
   * enough.
   */
  #awaitingPause = new Set<Connection>();
  #lastTickMs = Number.NEGATIVE_INFINITY;
  /**
   * All input that arrived before this time has been read. Pauses are measured up to this time, not until
   * now, because the rest of a line may still be in the kernel's buffer.
   */
  #readUpToMs = Number.NEGATIVE_INFINITY;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Everything that arrived before this time has been read. */
  get readUpToMs(): number {
    return this.#readUpToMs;
  }

  /**
   * Resumes the connections that are below their rate limit again, and those whose unfinished line has become
   * a command.
   */
  tick(nowMs: number): void {
    // All unpaused sockets are read between two ticks, so whatever arrived before the last one has been read.
    this.#readUpToMs = this.#lastTickMs;
    this.#lastTickMs = nowMs;

    for (const connection of this.#rateLimited) {
      if (isActive(connection) && connection.isRateLimited(nowMs)) continue;
      this.#rateLimited.delete(connection);
      this.advance(connection, nowMs);
    }

    // Continue the connections whose unfinished line has been followed by a long enough pause.
    if (this.#awaitingPause.size === 0) return;
    const connections = this.#awaitingPause;
    this.#awaitingPause = new Set();
    for (const connection of connections) {
      const endsAtMs = connection.framer.pauseEndsAtMs();
      if (endsAtMs === null) continue;
      if (this.#readUpToMs < endsAtMs) this.#awaitingPause.add(connection);
      else this.advance(connection, nowMs);
    }
  }

  /** Whether waiting lines could be processed at once. */
  get areLinesWaiting(): boolean {
    return this.#scheduler.areWaiting;
  }

  /** Processes lines that had to wait for others, as many as fit into one turn of the event loop. */
  processWaitingLines(turn: Turn): void {
    if (turn === 'new') this.#scheduler.begin();
    for (let next = this.#scheduler.next(); next !== undefined; next = this.#scheduler.next())
      this.advance(next);
  }

  /** Handles bytes from the connection's socket. */
  received(connection: Connection, bytes: Uint8Array): void {
    const nowMs = this.#service.context.clock.nowMs();
    connection.framer.push(bytes);
    this.advance(connection, nowMs);
  }

  /**
   * Handles the end of input. Thousands of connections may end at once when a network fails, so this work is
   * also spread over turns.
   */
  finish(connection: Connection): void {
    if (this.#scheduler.shareOf(connection) > 0) this.advance(connection);
    else this.#waitForTurn(connection);
  }

  /**
   * Parses lines, starts requests and writes replies as far as possible. `knownNowMs` is the current time, if
   * the caller has it already.
   */
  advance(connection: Connection, knownNowMs: number | null = null): void {
    // A written reply may let further lines be parsed and started, so repeat until no reply is ready.
    let outcome: 'again' | 'waits' = 'again';
    let share = this.#scheduler.shareOf(connection);
    while (outcome === 'again' && isActive(connection)) {
      if (share > 0 && connection.framer.mayHaveLine)
        share -= this.#parseLines(connection, share, knownNowMs ?? this.#service.context.clock.nowMs());
      this.#service.runner.startNext(connection);
      outcome = this.#writeReplies(connection);
    }

    // If lines are left (`hasBacklog`) only because the share is used up, they continue in a later turn.
    if (share <= 0 && isActive(connection) && connection.framer.hasBacklog && this.#hasRoom(connection))
      this.#waitForTurn(connection);

    if (isFinished(connection)) this.#beginClosing(connection);

    this.#applyBackpressure(connection);
    if (connection.phase.kind === 'open' && connection.framer.pauseEndsAtMs() !== null)
      this.#awaitingPause.add(connection);
  }

  /**
   * Sends the last pushes, and starts closing unless more follow. The turn's budget is charged for this by
   * `workDone`, a running count of the work that reads of the chat's state have done.
   */
  #beginClosing(connection: Connection): void {
    const workBefore = workDone();
    if (this.#service.pushes.mayClose(connection)) this.#service.signOff.begin(connection, '');
    this.#scheduler.spend(CLOSE_WEIGHT + (workDone() - workBefore) / CLOSING_UNITS_PER_LINE);
  }

  #waitForTurn(connection: Connection): void {
    this.#scheduler.wait(connection);
    this.#service.writes.wake();
  }

  /** Processes lines up to the weight `share`, but at least one. Returns their weight. */
  #parseLines(connection: Connection, share: number, nowMs: number): number {
    const { commandTimeoutMs } = this.#service.context.options;
    let weight = 0;
    while (weight < share && this.#hasRoom(connection)) {
      if (connection.isRateLimited(nowMs)) {
        this.#rateLimited.add(connection);
        break;
      }
      const line = this.#nextLine(connection, nowMs);
      if (line === null) break;

      // The line counts against the rate limits of both the connection and its address.
      connection.bucket.take();
      connection.quota?.commands.take();

      const pending = this.#requestOf(line, connection, nowMs + commandTimeoutMs);
      connection.queue.push(pending);
      weight += pending.request.kind === 'help' ? HELP_WEIGHT : lineWeight(pending.command.length);
    }

    this.#scheduler.spend(weight);
    return weight;
  }

  /**
   * Whether further requests of the connection may start, given its unanswered requests and unread replies.
   * None follows a `help` whose reply waits for earlier ones. Otherwise thousands of these long replies could
   * gather behind a slow request, and be written at once.
   */
  #hasRoom({ queue, outbox }: Connection): boolean {
    const { pipelinedPerConnection, outputBytesPerConnection } = this.#service.context.options;
    return (
      queue.length < pipelinedPerConnection &&
      queue.characters < MAX_PENDING_CHARACTERS &&
      queue.costly < MAX_PENDING_COSTLY &&
      queue.back?.request.kind !== 'help' &&
      outbox.bufferedBytes < outputBytesPerConnection
    );
  }

  /** If the framer throws, the start of the next line is unknown, so the connection ends. */
  #nextLine(connection: Connection, nowMs: number): FramedLine | null {
    try {
      return connection.framer.next(nowMs, this.#readUpToMs);
    } catch (error) {
      this.#service.exceptions.contain(error, 'the framing of lines');
      connection.framer.discard();
      if (connection.phase.kind === 'open') connection.phase = { kind: 'finishing', by: 'client' };
      return null;
    }
  }

  /** Makes a request of a line. If the parser throws, the request is answered already. */
  #requestOf(line: FramedLine, connection: Connection, dueAtMs: number): PendingRequest {
    try {
      return new PendingRequest(connection, this.#parse(line, connection), dueAtMs);
    } catch (error) {
      const text = line.kind === 'line' ? line.text : line.head;
      const pending = new PendingRequest(connection, unparsedLine(text, HIT_A_BUG), dueAtMs);
      this.#service.runner.fail(pending, error);
      return pending;
    }
  }

  #parse(line: FramedLine, connection: Connection): ParsedLine {
    const { listener } = connection;
    const { options } = this.#service.context;
    switch (line.kind) {
      case 'line': {
        const internal = listener.by === 'irc' ? parseInternalLine(line.text, connection) : null;
        const parsed = internal ?? parseLine(line.text, options);
        // A line with a tag (`#7|`) comes from a program, and programs always send the newline. So this line
        // was truncated, and its prefix could be a different command.
        const isCut = line.endedBy === 'end-of-input' && parsed.tag !== null;
        return isCut ? unreadableLine(line.text, 'the line was cut off, its newline is missing') : parsed;
      }
      case 'too-long':
        return unreadableLine(line.head, `the line is longer than ${options.maxLineBytes} bytes`);
      case 'not-utf8':
        return unreadableLine(line.head, 'the line is not valid UTF-8');
      default:
        return line satisfies never;
    }
  }

  /**
   * Writes the replies that are next in order. Returns `again` if it wrote any, because further requests may
   * start then.
   */
  #writeReplies(connection: Connection): 'again' | 'waits' {
    const { queue } = connection;
    let outcome: 'again' | 'waits' = 'waits';
    for (let pending = queue.front; pending?.isSettled === true; pending = queue.front) {
      // A long reply is streamed, and the request is unsettled again until that is complete.
      if (pending.progress.kind === 'answered-at-length')
        this.#service.answers.begin(connection, pending, pending.progress.reply);
      if (!pending.isSettled) break;

      outcome = 'again';
      queue.shift();
      if (connection.blockingRequest === pending) connection.blockingRequest = null;
      this.#writeReply(connection, pending);
      // If the cluster has forgotten the client, a check of its pushes closes it after the last reply.
      if (connection.isClientEvicted) this.#service.pushes.markStale(connection);
    }
    return outcome;
  }

  #writeReply(connection: Connection, pending: PendingRequest): void {
    const { pushes } = this.#service;
    if (pending.progress.kind === 'answered') {
      try {
        this.#writeShortReply(connection, pending, pending.progress.reply);
      } catch (error) {
        this.#writeShortReply(connection, pending, this.#service.runner.replyToException(pending, error));
      }
    } else {
      // The reply was streamed, which held back pushes.
      pushes.markStale(connection);
    }

    // The rest concerns a "collect", the request that reads the mailbox. `carries` lists the messages in its
    // reply, which must not be pushed again.
    if (pending.carries === null) return;
    connection.openCollects -= 1;
    for (const message of pending.carries) connection.carriedByReply.add(message);
    // This check records the messages as written. It must come at once, because a login that is next in the
    // queue has to wait for their arrival.
    pushes.checkNow(connection);
  }

  /** Writes a reply that is not streamed. The reply to a `hello` may come with the nodes' addresses. */
  #writeShortReply(connection: Connection, pending: PendingRequest, reply: Reply): void {
    const { knownNodes, writes } = this.#service;
    const noticeName = noticeNameOf(connection, pending);
    const isNotice = noticeName !== null && pending.tag === null;
    const text = isNotice ? formatAsNotice(noticeName, reply) : formatReply(pending.tag, reply);

    // A refused client disconnects after this reply, so it needs the other nodes' addresses first.
    const nodes = noticeName === 'hello' ? knownNodes.noticeFor(connection.listener, reply.code) : null;
    if (nodes !== null && reply.code !== 'ok') writes.write(connection, nodes);
    writes.write(connection, text);
    if (nodes !== null && reply.code === 'ok') writes.write(connection, nodes);
  }

  /** Applies backpressure by pausing the socket while unprocessed lines are waiting. */
  #applyBackpressure(connection: Connection): void {
    const desired = isActive(connection) && connection.framer.hasBacklog ? 'paused' : 'on';
    const isClosed = connection.phase.kind === 'gone' || connection.outbox.isAbandoned;
    if (desired === connection.socketReading || isClosed) return;

    connection.socketReading = desired;
    if (desired === 'paused') this.#service.context.output.pauseReading(connection.socket);
    else this.#service.context.output.resumeReading(connection.socket);
  }
}

/**
 * Returns the request's name if it is one that clients send without a command number. Without a tag, its
 * reply is a notice of that name.
 */
function noticeNameOf({ role }: Connection, { request }: PendingRequest): NoticeRequest | null {
  if (request.kind === 'hello' || (request.kind === 'invalid' && request.asked === 'hello')) return 'hello';
  if (request.kind === 'beats') return 'beats';
  return request.kind === 'queue' && role.kind !== 'plain' ? 'queue' : null;
}

const isActive = (connection: Connection): boolean =>
  connection.phase.kind === 'open' || connection.phase.kind === 'finishing';

/** Whether the connection's input has ended, and all its requests are answered. */
const isFinished = ({ phase, queue, framer }: Connection): boolean =>
  phase.kind === 'finishing' && queue.length === 0 && !framer.hasBacklog;

/** `new` if the event loop has polled its sockets since the budgets were last reset, which renews them. */
export type Turn = 'new' | 'same';

/**
 * Limits one kind of work in a turn of the event loop, by both time and number of steps. The step limit is
 * needed because a simulated clock stands still.
 */
export class TimeBudget {
  readonly #clock: PipeClock;
  readonly #maxMs: number;
  readonly #maxSteps: number;
  #spentMs = 0;
  #steps = 0;
  /** The duration of the last step. */
  lastMs = 0;

  constructor(clock: PipeClock, maxMs: number, maxSteps: number) {
    this.#clock = clock;
    this.#maxMs = maxMs;
    this.#maxSteps = maxSteps;
  }

  /** Resets the budget for a new turn. */
  begin(turn: Turn): void {
    if (turn === 'same') return;
    this.#spentMs = 0;
    this.#steps = 0;
  }

  get hasRemaining(): boolean {
    return this.#spentMs < this.#maxMs && this.#steps < this.#maxSteps;
  }

  /** Runs one step and charges it to the budget. */
  spend<Outcome>(step: () => Outcome): Outcome {
    const beganMs = this.#clock.nowMs();
    const outcome = step();
    this.lastMs = this.#clock.nowMs() - beganMs;
    this.#spentMs += this.lastMs;
    this.#steps += 1;
    return outcome;
  }
}

/**
 * The budget of all connections in one turn of the event loop, in lines. It amounts to a few milliseconds.
 */
const LINES_PER_TURN = 2_048;
/** The most lines of one connection that are processed at a time while others wait. */
const LINES_AT_A_TIME = 64;
/** A long line counts as one extra line for every 512 characters. */
const CHARACTERS_PER_LINE = 512;

/** The cost of closing a connection, in lines. */
const CLOSE_WEIGHT = 16;
/** This many units of work for a closing connection's last pushes count as one line. */
const CLOSING_UNITS_PER_LINE = 32;

/** The weight of `help`, which is answered at once with a line for each command. */
const HELP_WEIGHT = 64;

/** The weight of a line of this length. */
const lineWeight = (characters: number): number => 1 + Math.floor(characters / CHARACTERS_PER_LINE);

/**
 * Decides whose lines are processed next. Bursts are processed in small portions, one connection after the
 * other, with other work in between. So a burst delays no other connection, and no heartbeat.
 */
class LineScheduler {
  /** Connections with more lines to process. The next one is first. */
  readonly #waiting = new Set<Connection>();
  #linesLeft = LINES_PER_TURN;

  get areWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  /** Resets the budget for a new turn of the event loop. */
  begin(): void {
    this.#linesLeft = LINES_PER_TURN;
  }

  /**
   * How many lines of the connection may be processed now. While none waits, it may use all that is left of
   * the turn. Otherwise it gets a small portion, or nothing if it is in the queue and must wait for `next`.
   */
  shareOf(connection: Connection): number {
    if (this.#waiting.size === 0) return this.#linesLeft;
    return this.#waiting.has(connection) ? 0 : Math.min(this.#linesLeft, LINES_AT_A_TIME);
  }

  spend(lines: number): void {
    this.#linesLeft -= lines;
  }

  /** Queues a connection that has more lines. */
  wait(connection: Connection): void {
    this.#waiting.add(connection);
  }

  /** Dequeues the next connection; undefined if none waits or the turn's budget is used up. */
  next(): Connection | undefined {
    if (this.#linesLeft <= 0) return undefined;
    const [connection] = this.#waiting;
    if (connection !== undefined) this.#waiting.delete(connection);
    return connection;
  }
}
