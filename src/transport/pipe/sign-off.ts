/*
 * Ends connections and requests: the graceful close (`SignOff`), and timeouts and memory limits
 * (`Deadlines`). A closing connection goes through the phases `draining`, `logging-out` and `gone`. Its
 * outbox "is abandoned" if the socket is already closed.
 */

import type { Connection } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/**
 * Closes connections gracefully. It waits for the replies and messages to arrive, submits the delivery report
 * and the logout, and only then closes the socket. So after the close the account is offline, and no message
 * is delivered twice. Without a majority, the socket is closed after a timeout.
 */
export class SignOff {
  readonly #service: PipeService;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Starts closing a connection whose requests are all answered. `farewell` is written last. */
  begin(connection: Connection, farewell: string): void {
    if (connection.phase.kind !== 'open' && connection.phase.kind !== 'finishing') return;
    connection.phase = { kind: 'draining', farewell, dueAtMs: this.#dueAtMs() };
    connection.framer.discard();
    this.#service.deliveries.submitNow(connection);
    if (connection.hasUnconfirmedMessages) this.#service.writes.checkArrival(connection);
    this.proceed(connection);
  }

  /** Advances the closing as far as possible. */
  proceed(connection: Connection): void {
    const { phase, outbox, needsLogout } = connection;

    // `needsLogout` means that the cluster may have a record of the connection. If so, the logout waits until
    // the output has arrived, or the time is up. Any other connection closes at once.
    if (phase.kind === 'draining') {
      const hasOutputArrived =
        outbox.isAbandoned || (outbox.bufferedBytes === 0 && !connection.hasUnconfirmedMessages);
      if (needsLogout && !hasOutputArrived && !this.#isDue(phase.dueAtMs)) return;
      if (!needsLogout) {
        this.#finish(connection, phase.farewell);
        return;
      }

      // The logout returns unreported messages to the mailbox, so the delivery report must precede it.
      this.#service.deliveries.submitNow(connection);
      this.#service.logouts.submit(connection.number);
      connection.phase = { kind: 'logging-out', farewell: phase.farewell, dueAtMs: this.#dueAtMs() };
    }

    // Usually `loggedOut` ends this phase. It is cut short if the socket has closed, or the time is up.
    if (connection.phase.kind !== 'logging-out') return;
    if (outbox.isAbandoned || this.#isDue(connection.phase.dueAtMs))
      this.#finish(connection, connection.phase.farewell);
  }

  /** Finishes the closing once the cluster has applied the logout. */
  loggedOut(connection: Connection): void {
    if (connection.phase.kind === 'logging-out') this.#finish(connection, connection.phase.farewell);
  }

  #finish(connection: Connection, farewell: string): void {
    const { writes, context } = this.#service;
    writes.write(connection, farewell);
    writes.flushOne(connection);
    connection.phase = { kind: 'gone' };
    if (!connection.outbox.isAbandoned) context.output.end(connection.socket);
    this.#service.forget(connection);
  }

  #dueAtMs(): number {
    const { clock, options } = this.#service.context;
    return clock.nowMs() + options.commandTimeoutMs;
  }

  #isDue(dueAtMs: number): boolean {
    return this.#service.context.clock.nowMs() >= dueAtMs;
  }
}

/** The shortest interval between two sweeps of all connections. */
const SWEEP_EVERY_MS = 50;

/** Handles timeouts for pending commands, unterminated lines and stalled sockets. */
export class Deadlines {
  readonly #service: PipeService;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(service: PipeService) {
    this.#service = service;
  }

  /**
   * Checks all deadlines. Returns the pace of further ticks: `quiet` if a sweep found nothing pending on any
   * connection, and otherwise `usual`.
   */
  tick(): 'usual' | 'quiet' {
    const nowMs = this.#service.context.clock.nowMs();
    this.#service.flow.tick(nowMs);
    this.#service.passwords.tick(nowMs);

    if (nowMs - this.#sweptAtMs < SWEEP_EVERY_MS) return 'usual';
    this.#sweptAtMs = nowMs;

    let pace: 'usual' | 'quiet' = 'quiet';
    let heldBytes = 0;
    // There is a reason while this node cannot serve clients, because it is catching up or is no member.
    const redirectReason = this.#service.redirect.reason;
    for (const connection of this.#service.all) {
      if (redirectReason !== null) this.#redirectHello(connection, redirectReason);
      this.#sweep(connection, nowMs);
      if (!connection.outbox.isAbandoned) heldBytes += connection.heldBytes;
      if (!connection.isQuiet) pace = 'usual';
    }

    // Above the memory limit, close the slowest readers.
    const { maxHeldBytes } = this.#service.context.options;
    if (heldBytes <= maxHeldBytes) return pace;
    for (const connection of slowestReaders(this.#service.all, heldBytes, maxHeldBytes, nowMs)) {
      connection.framer.discard();
      this.#service.problems.note('slow-readers', nowMs);
      this.#service.dropSlowReader(connection);
    }
    return 'usual';
  }

  /** Refuses a pending `hello` (a client's handshake) at once, so that the client tries another node. */
  #redirectHello(connection: Connection, why: string): void {
    const { front } = connection.queue;
    if (front?.request.kind !== 'hello' || front.isSettled) return;
    this.#service.runner.expire(connection, front, why);
    this.#service.flow.advance(connection);
  }

  /** Checks the deadlines of one connection. */
  #sweep(connection: Connection, nowMs: number): void {
    const { context, flow, signOff } = this.#service;
    if (connection.outbox.stalledMs(nowMs) >= context.options.stalledAfterMs) {
      this.#service.dropSlowReader(connection);
      return;
    }

    // Drop the input that a closed connection left behind, once its time is up.
    if (connection.readsUntilMs <= nowMs && connection.framer.hasBacklog) {
      connection.framer.discard();
      flow.advance(connection);
    }

    // The oldest request has the earliest deadline.
    const front = connection.queue.front;
    if (front !== undefined && front.dueAtMs <= nowMs) {
      if (connection.outbox.isAbandoned) {
        // The socket is closed, and its oldest request has run out of time. Give up the later requests and
        // the unparsed input too, so that they do not delay other connections.
        connection.framer.discard();
        connection.queue.setDeadlineFrom(front.dueAtMs, front);
      }
      this.#expireDue(connection, nowMs);
      flow.advance(connection);
    }

    signOff.proceed(connection);
  }

  /**
   * Expires the requests that are due. They are at the front of the queue, because all requests of a
   * connection get the same timeout.
   */
  #expireDue(connection: Connection, nowMs: number): void {
    for (const pending of connection.queue.unsettled()) {
      if (pending.dueAtMs > nowMs) return;
      // A partly written reply continues, and `bye` is always answered.
      if (pending.progress.kind === 'streaming' || pending.request.kind === 'bye') continue;
      if (this.#service.answers.expire(pending) === 'not-handled')
        this.#service.runner.expire(connection, pending);
    }
  }
}

/** Memory is reduced to this share of the limit, so that the next few bytes do not trigger another search. */
const TARGET_SHARE_OF_LIMIT = 3 / 4;
/**
 * Connections without a login are closed sooner by this factor, because they have less to lose and are more
 * likely to be attackers.
 */
const ANONYMOUS_WEIGHT = 4;

/**
 * Chooses which connections to close to bring total memory below the limit. Those that have held the most
 * bytes for the longest go first. `heldBytes` is the current total.
 */
function slowestReaders(
  connections: Iterable<Connection>,
  heldBytes: number,
  limitBytes: number,
  nowMs: number,
): readonly Connection[] {
  const bySlowness = [...connections]
    .filter(({ outbox, heldBytes: bytes }) => !outbox.isAbandoned && bytes > 0)
    .map((connection) => ({ connection, slowness: slownessOf(connection, nowMs) }))
    .toSorted((one, other) => other.slowness - one.slowness);

  const chosen: Connection[] = [];
  let remainingBytes = heldBytes;
  for (const { connection } of bySlowness) {
    if (remainingBytes <= limitBytes * TARGET_SHARE_OF_LIMIT) break;
    chosen.push(connection);
    remainingBytes -= connection.heldBytes;
  }
  return chosen;
}

/**
 * A score: the bytes held, times the time stalled. The added second makes the bytes count even without a
 * stall.
 */
const slownessOf = (connection: Connection, nowMs: number): number =>
  connection.heldBytes *
  (1_000 + connection.outbox.stalledMs(nowMs)) *
  (connection.isLoggedIn ? 1 : ANONYMOUS_WEIGHT);
