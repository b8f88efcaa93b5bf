/*
 * A direct message stays "in flight" until the cluster learns that it has arrived. Clients that sent `hello`
 * acknowledge messages themselves. For other ("plain") connections the node does it, with the `delivered`
 * commands that this file submits. It also delays a login that would overtake such a report.
 */

import type { AccountIndex } from '../../chat/ids.ts';
import { sameConnection } from '../../chat/state/records.ts';
import { wait, type Connection, type PendingRequest, type Steps } from './connection.ts';
import type { PipeService } from './pipe-service.ts';

/**
 * The longest delay of a login that replaces another. A node with 10,000 connections needs almost this long
 * to report a delivery.
 */
const TAKEOVER_WAIT_MS = 500;

/** A login that waits for the deliveries of the connection that it replaces. */
interface Takeover {
  readonly connection: Connection;
  /** Whether the previous connection has no messages in flight any more. */
  readonly isConfirmed: () => boolean;
  readonly dueAtMs: number;
  readonly resume: () => void;
}

/**
 * Reports to the cluster which messages have arrived at plain connections. A report is one number, `upTo`:
 * the ordinal (sequence number on that connection) of the last message that arrived. Each report is delayed
 * by `deliveredAfterMs`. The delay batches messages, and leaves time for the TCP reset that follows if the
 * client exits with unread data.
 */
export class Deliveries {
  readonly #service: PipeService;
  /** Pending reports, ordered by due time. */
  readonly #pendingReports = new Map<Connection, { readonly upTo: number; readonly dueAtMs: number }>();
  readonly #takeovers = new Set<Takeover>();

  constructor(service: PipeService) {
    this.#service = service;
  }

  /** Whether any report is pending. */
  get areWaiting(): boolean {
    return this.#pendingReports.size > 0;
  }

  /** Schedules a report if messages have arrived at the client since the last one. */
  scheduleReport(connection: Connection): void {
    const upTo = connection.outbox.arrivedOrdinal;
    if (!hasUnreportedDelivery(connection, upTo)) return;

    const { clock, options } = this.#service.context;
    const nowMs = clock.nowMs();
    const dueAtMs = this.#pendingReports.get(connection)?.dueAtMs ?? nowMs + options.deliveredAfterMs;
    // A pending report keeps its due time, and takes in further messages during the first half of its delay.
    // Later ones wait for the next report, so that each message is delayed by at least that half.
    if (dueAtMs - nowMs >= options.deliveredAfterMs / 2)
      this.#pendingReports.set(connection, { upTo, dueAtMs });
  }

  /**
   * Delays a login while the account's previous connection has messages in flight, because the login returns
   * those to the mailbox. Without the delay, it could overtake the delivery report that another node submits
   * after a `bye`. The user would then read the messages twice.
   */
  *beforeTakeover(pending: PendingRequest, account: AccountIndex): Steps<void> {
    const { views, node, clock } = this.#service.context;
    const { connection } = pending;
    const previous = connection.isDevice ? null : views.plainLoginOf(account);
    if (previous === null || sameConnection(previous, { node, number: connection.number })) return;

    // The wait is over once the previous connection has lost this account's login, or has no message in
    // flight. `inFlightAfter(0, 1)` returns at most one message, the first.
    const isConfirmed = (): boolean => {
      const view = views.connection(previous.node, previous.number);
      return view?.account?.index !== account || view.inFlightAfter(0, 1).length === 0;
    };
    if (isConfirmed()) return;

    // The wait does not count towards the request's timeout.
    const dueAtMs = clock.nowMs() + TAKEOVER_WAIT_MS;
    pending.progress = { kind: 'preparing' };
    connection.queue.setDeadlineFrom(pending.dueAtMs + TAKEOVER_WAIT_MS, pending);
    yield* wait<void>((resume) => this.#takeovers.add({ connection, isConfirmed, dueAtMs, resume }));
  }

  /** Resumes the logins that no longer have to wait. */
  resumeTakeovers(): void {
    for (const takeover of this.#takeovers) {
      if (!takeover.isConfirmed() && this.#service.context.clock.nowMs() < takeover.dueAtMs) continue;
      this.#takeovers.delete(takeover);
      takeover.resume();
      this.#service.flow.advance(takeover.connection);
    }
  }

  tick(): void {
    this.resumeTakeovers();
    if (this.#pendingReports.size === 0) return;
    const nowMs = this.#service.context.clock.nowMs();
    for (const [connection, { upTo, dueAtMs }] of this.#pendingReports) {
      if (dueAtMs > nowMs) return;
      this.#submit(connection, upTo);
    }
  }

  /**
   * Reports without delay. Called before a command that ends the login, which returns unreported messages to
   * the mailbox.
   */
  submitNow(connection: Connection): void {
    this.#submit(connection, connection.outbox.arrivedOrdinal);
  }

  #submit(connection: Connection, upTo: number): void {
    if (!hasUnreportedDelivery(connection, upTo)) {
      this.#pendingReports.delete(connection);
      return;
    }

    const answer = this.#service.submissions.submit(
      { connection: connection.number, request: null, body: { kind: 'delivered', upTo } },
      { kind: 'delivered', connection },
    );
    // If the log refuses the command, a pending report stays pending, and `tick` tries it again.
    if (answer.kind === 'refused') return;

    this.#pendingReports.delete(connection);
    connection.deliveredOrdinal = upTo;
    this.scheduleReport(connection);
  }

  /** Schedules the report again, because its command was not executed. */
  failed(connection: Connection): void {
    if (connection.phase.kind === 'gone') return;
    // Forget what was reported, so that everything that has arrived counts as unreported.
    connection.deliveredOrdinal = 0;
    this.scheduleReport(connection);
  }

  forget(connection: Connection): void {
    this.#pendingReports.delete(connection);
  }
}

/**
 * Whether there is a delivery to report. There is none once the socket has closed (`isAbandoned`), because it
 * is unknown whether the latest messages were read.
 */
const hasUnreportedDelivery = ({ deliveredOrdinal, outbox, role }: Connection, upTo: number): boolean =>
  upTo > deliveredOrdinal && !outbox.isAbandoned && role.kind !== 'client';
