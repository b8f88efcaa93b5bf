import { NO_MESSAGE, type ConnectionNumber, type MessageId } from '../../chat/ids.ts';
import { GREETING, SHUTDOWN_NOTICE, leaderNotice } from '../../chat/protocol/replies.ts';
import type { ChatResult } from '../../chat/state/result.ts';
import { FLOOR } from '../../chat/version-table.ts';
import type { QueueMeter } from '../../base/meters.ts';
import type { Incarnation, LogListener, NodeId, ReadId, SubmissionId } from '../../base/ordered-log.ts';
import { ConnectionLimits } from './admission.ts';
import { Answers } from './answers.ts';
import { Beats } from './beats.ts';
import { LeaderContact } from './leader-contact.ts';
import { LinearizableReads } from './linearizable-reads.ts';
import type { Connection } from './connection.ts';
import { Deliveries } from './deliveries.ts';
import { Writes } from './outbox.ts';
import { PasswordRequests } from './passwords/passwords.ts';
import type { PasswordAnswer, PasswordJobId, PipeContext, PipeListener, SocketId } from './pipe-context.ts';
import { ChangeNotices, Pushes } from './pushes.ts';
import { Problems, type Problem } from './abuse-limits.ts';
import { Reports } from './reports.ts';
import { KnownNodes, Redirect, type ReachableNode } from './redirect.ts';
import { RequestFlow, type Turn } from './request-flow.ts';
import { RequestRunner } from './request-runner.ts';
import { Deadlines, SignOff } from './sign-off.ts';
import { Logouts, NodeCommands, Submissions } from './submissions.ts';
import { RequestExceptions } from '../request-exceptions.ts';

/**
 * The service of one node for the pipe protocol (the chat's line protocol), as a state machine without I/O.
 * Its inputs are socket bytes, events of the replicated log, password results and time. Its outputs are bytes
 * and submissions to the log. After an input the service calls `wake`, and the server calls `flush` when the
 * turn of the event loop ends.
 *
 * This class routes each input to the components that handle it. An "incarnation" is one run of this node as
 * the log records it, and its connections end with it. A "client" is a connection that has sent `hello`.
 * A "push" writes a direct message to a connection unasked. The message counts as delivered once TCP has
 * acknowledged it, and this node has reported that to the cluster. Otherwise it returns to the mailbox.
 */
export class PipeService implements LogListener<ChatResult> {
  readonly #bySocket = new Map<SocketId, Connection>();
  readonly #byNumber = new Map<ConnectionNumber, Connection>();
  readonly #connectionLimits: ConnectionLimits;
  readonly #deadlines: Deadlines;
  /** Connections whose commands were just applied. `caughtUp` writes their replies. */
  #withNewResults: Connection[] = [];
  #leader: NodeId | null = null;

  /* The service's components. They share its lifetime, and reach each other through these fields. */

  readonly context: PipeContext;
  readonly exceptions: RequestExceptions;

  // The path of a request: `flow` parses lines and orders their replies, and `runner` executes them.
  readonly flow: RequestFlow;
  readonly runner: RequestRunner;
  readonly passwords: PasswordRequests;

  // Queries, which this node answers from its own state.
  readonly reads: LinearizableReads;
  readonly answers: Answers;

  // Commands for the log. `submissions` tracks all pending ones, and the other three submit the node's own.
  readonly submissions: Submissions;
  readonly deliveries: Deliveries;
  readonly logouts: Logouts;
  readonly nodeCommands: NodeCommands;

  // Output. `signOff` closes a connection once its output has arrived and its logout is applied.
  readonly writes: Writes;
  readonly pushes: Pushes;
  readonly notices: ChangeNotices;
  readonly beats = new Beats(this);
  readonly signOff: SignOff;

  // The other nodes, and whether clients should use one of those.
  readonly knownNodes: KnownNodes;
  readonly contact: LeaderContact;
  readonly redirect: Redirect;

  // What operators see in the node's log, status and metrics.
  readonly reports: Reports;
  readonly problems = new Problems();
  readonly counts = new PipeCounts();

  constructor(context: PipeContext) {
    this.exceptions = context.exceptions ?? new RequestExceptions();
    this.context = { ...context, log: this.exceptions.watch(context.log) };
    this.submissions = new Submissions(this.context.log, this.counts);
    this.deliveries = new Deliveries(this);
    this.logouts = new Logouts(this);
    this.nodeCommands = new NodeCommands(this);
    this.writes = new Writes(this);
    this.pushes = new Pushes(this);
    this.notices = new ChangeNotices(this);
    this.reads = new LinearizableReads(this);
    this.answers = new Answers(this);
    this.flow = new RequestFlow(this);
    this.passwords = new PasswordRequests(this);
    this.runner = new RequestRunner(this);
    this.signOff = new SignOff(this);
    this.knownNodes = new KnownNodes(context.nodes ?? []);
    this.contact = new LeaderContact(this.context);
    this.redirect = new Redirect(context.node, context.log, context.clock, this.contact);
    this.reports = new Reports(context.report ?? (() => undefined));
    this.#connectionLimits = new ConnectionLimits(this);
    this.#deadlines = new Deadlines(this);

    // Otherwise a new connection would have the login of the dead process's connection with its number.
    context.views.hideConnections(context.node, true);
  }

  /**
   * Whether the state's rules are older than those that this release serves. That is so while the node
   * replays its log from the start, and until the leader has raised a new or older cluster. Meanwhile no
   * linearizable read succeeds, requests wait for one, and the node submits no command of its own. The
   * safe defaults for sign-up and history count as part of the floor.
   */
  get isBelowFloor(): boolean {
    return this.context.views.rulesVersion < FLOOR || this.context.lacksSafeDefaults?.() === true;
  }

  /** All connections, including closed ones that are not logged out yet. */
  get all(): Iterable<Connection> {
    return this.#byNumber.values();
  }

  /** The number of connections whose socket is still open. */
  get connections(): number {
    return this.#bySocket.size;
  }

  /** The input, requests and output that all connections hold. */
  get meter(): QueueMeter {
    let bytes = 0;
    for (const connection of this.all) bytes += connection.heldBytes;
    return { bytes, limitBytes: this.context.options.maxHeldBytes, dropped: this.counts.slowReaders };
  }

  /** Whether the problem has recently occurred often enough to warn an operator. */
  hasProblem(problem: Problem): boolean {
    return this.problems.has(problem, this.context.clock.nowMs());
  }

  /** Calls back after a linearizable read, unless `isDropped` is true by then. */
  whenCurrent(isDropped: () => boolean, onSafe: () => void): void {
    this.reads.wait(isDropped, onSafe);
  }

  /** Whether all connections have ended and the log has accepted their logouts. */
  get isIdle(): boolean {
    return this.#byNumber.size === 0 && !this.logouts.areWaiting;
  }

  // ---- sockets ----

  /** A socket has connected. */
  opened(socket: SocketId, listener: PipeListener, remoteAddress: string): void {
    this.counts.connections += 1;
    this.#connectionLimits.opened(socket, listener, remoteAddress);
  }

  /** The list of trusted proxies has changed. */
  proxiesChanged(): void {
    for (const connection of this.all) this.#connectionLimits.refreshAddress(connection);
  }

  /** Registers an admitted connection and greets it. */
  register(connection: Connection): void {
    this.#bySocket.set(connection.socket, connection);
    this.#byNumber.set(connection.number, connection);
    this.writes.write(connection, `${GREETING}\n`);
  }

  /** Records that a connection found no free slot. */
  countRefusal(): void {
    this.counts.refusedConnections += 1;
    this.problems.note('crowded', this.context.clock.nowMs());
  }

  /** Handles bytes from a socket. The service keeps the buffer, so the caller must not change it. */
  received(socket: SocketId, bytes: Uint8Array): void {
    const connection = this.#bySocket.get(socket);
    if (connection !== undefined) {
      if (connection.phase.kind === 'open') this.flow.received(connection, bytes);
      return;
    }

    // The socket is not admitted yet, because it comes from a proxy whose header is incomplete.
    const afterProxyHeader = this.#connectionLimits.received(socket, bytes);
    if (afterProxyHeader !== null && afterProxyHeader.length > 0) this.received(socket, afterProxyHeader);
  }

  /** Handles a half-close. The client sends nothing more, but may still be reading. */
  ended(socket: SocketId): void {
    // A proxy has ended its input before its PROXY header was complete, so the socket has no connection.
    if (this.#connectionLimits.forget(socket)) {
      this.context.output.end(socket);
      return;
    }

    const connection = this.#bySocket.get(socket);
    if (connection === undefined || connection.phase.kind !== 'open') return;
    connection.framer.end();
    connection.phase = { kind: 'finishing', by: 'client' };

    this.#settleDeliveries(connection);
    this.flow.finish(connection);
  }

  /** Decides which messages count as delivered to a connection whose input has just ended. */
  #settleDeliveries(connection: Connection): void {
    // The input ended at some time after the sockets were last read. The user may have left then, so stop
    // tracking every message that was written since.
    connection.outbox.ignoreDeliveriesSince(this.flow.readUpToMs);

    // That may have dropped too many. A script can ask for its mailbox, end its input, and then read the
    // reply. So track the messages up to the last one of that reply again.
    this.writes.markWrittenUpTo(connection, connection.collectedOrdinal);

    // Report the arrived messages before the logout returns them to the mailbox. Ask TCP about the others.
    this.deliveries.submitNow(connection);
    if (connection.hasUnconfirmedMessages) this.writes.checkArrival(connection);
  }

  /** Handles a closed socket. Its earlier commands are still executed, and the replies are dropped. */
  closed(socket: SocketId): void {
    this.#connectionLimits.forget(socket);
    const connection = this.#bySocket.get(socket);
    if (connection === undefined) return;

    const { clock, options } = this.context;
    connection.outbox.abandon();
    connection.readsUntilMs = clock.nowMs() + options.commandTimeoutMs;
    this.passwords.closed(connection);
    this.#bySocket.delete(socket);
    if (connection.phase.kind === 'open') connection.phase = { kind: 'finishing', by: 'client' };

    // Nobody can read a name list or the rest of a long reply now, so that work ends here.
    for (const pending of connection.queue.unsettled()) {
      if (pending.request.kind === 'list' || pending.progress.kind === 'streaming')
        pending.progress = { kind: 'written' };
    }

    this.flow.finish(connection);
    this.signOff.proceed(connection);
  }

  /** Called when the socket has accepted `bytes` more bytes of output. */
  taken(socket: SocketId, bytes: number): void {
    const connection = this.#bySocket.get(socket);
    if (connection === undefined) return;
    this.writes.taken(connection, bytes);
    this.pushes.onDrain(connection);
    this.notices.onDrain(connection);
    this.answers.onDrain(connection);
    if (connection.hasWaitingRequests) this.flow.advance(connection);
    this.signOff.proceed(connection);
  }

  /**
   * Called with the total number of bytes that the client has acknowledged over TCP. `input` is `ended` if
   * the kernel has received the end of its input.
   */
  arrived(socket: SocketId, bytes: number, input: 'open' | 'ended'): void {
    const connection = this.#bySocket.get(socket);
    if (connection === undefined) return;

    const { phase } = connection;
    // If the kernel has seen the end of the input while the connection is still `open`, record nothing.
    // `ended` is about to be called, and decides which messages count as delivered.
    if (phase.kind !== 'open' || input === 'open') connection.outbox.arrived(bytes);

    // Reports are batched while the connection is open. One that is ending must report before its logout.
    if (phase.kind === 'open') this.deliveries.scheduleReport(connection);
    else this.deliveries.submitNow(connection);
    if (connection.hasUnconfirmedMessages) this.context.output.checkArrival(socket, 'soon');

    // A request that ends the login, or the closing of the connection, may have waited for this arrival.
    if (connection.hasWaitingRequests) this.flow.advance(connection);
    this.signOff.proceed(connection);
  }

  passwordAnswered(job: PasswordJobId, answer: PasswordAnswer): void {
    if (answer.kind === 'checked' && !answer.matches) this.counts.wrongPasswords += 1;
    const connection = this.passwords.answered(job, answer);
    if (connection !== null) this.flow.advance(connection);
  }

  // ---- time and turns ----

  /**
   * Runs the timers, and returns the pace at which to call it. `usual` is every few milliseconds. `quiet`
   * means that nothing is pending, and once a second is enough until the next input, output or beat.
   */
  tick(): 'usual' | 'quiet' {
    const pace = this.#deadlines.tick();
    this.deliveries.tick();
    this.logouts.tick();
    this.reads.tick();
    this.nodeCommands.tick();
    this.notices.checkPauses();
    this.beats.tick();
    const isWaiting = this.deliveries.areWaiting || this.logouts.areWaiting || this.notices.pauses.areWaiting;
    return isWaiting ? 'usual' : pace;
  }

  /** Whether answers, notices or pushes wait for the next turn's time budget. */
  get hasBacklog(): boolean {
    return this.answers.areWaiting || this.notices.areWaiting || this.pushes.areWaiting;
  }

  /**
   * Does a slice of long work, such as lists and mailboxes. Returns whether more remains; other work should
   * get its turn first. A `new` turn renews the time budget.
   */
  work(turn: Turn = 'new'): 'more' | 'idle' {
    const { answers, flow, notices, pushes, runner } = this;
    const hasMoreAnswers = answers.work(turn) === 'more';
    const hasMoreRequests = runner.work() === 'more';
    const waitsForFlush = flow.areLinesWaiting || notices.areWaiting || pushes.areWaiting;
    return hasMoreAnswers || hasMoreRequests || waitsForFlush ? 'more' : 'idle';
  }

  /**
   * Ends the turn. Processes waiting lines, notices and pushes, and sends the collected output of each socket
   * as one write.
   */
  flush(turn: Turn = 'new'): void {
    this.flow.processWaitingLines(turn);
    this.notices.catchUp(turn);
    // `catchUp` returns the connections whose client was replaced or forgotten. They close with no last text.
    for (const connection of this.pushes.catchUp(turn)) this.signOff.begin(connection, '');
    this.writes.flush();
  }

  /**
   * Refuses new connections and commands, finishes the accepted commands, and closes all connections.
   * Complete when `isIdle` is true.
   */
  shutdown(): void {
    this.#connectionLimits.close();
    this.#redirectClients();
    for (const connection of this.#byNumber.values()) {
      this.#stopInput(connection);
      this.flow.advance(connection);
    }
  }

  /** Sends clients the shutdown notice, which makes them reconnect to another node. */
  #redirectClients(): void {
    for (const connection of this.#byNumber.values()) {
      if (connection.role.kind !== 'client' || connection.phase.kind !== 'open') continue;
      if (!connection.isMidReply) this.writes.write(connection, SHUTDOWN_NOTICE);
      this.#stopInput(connection);
      this.flow.advance(connection);
    }
  }

  // ---- the log ----

  /** A command that this node submitted was applied. Passes its result to whoever submitted it. */
  applied(id: SubmissionId, _index: number, result: ChatResult): void {
    this.contact.confirm();
    if (!RESULTS_WITHOUT_METRICS.has(result.kind)) this.counts.result(result.kind);
    const submission = this.submissions.settle(id);
    if (submission === undefined) return;

    const addedId = messageIdOf(result);
    if (addedId !== null) this.context.onMessage?.(addedId);

    switch (submission.kind) {
      case 'request':
        this.runner.applied(submission.connection, submission, result);
        this.scheduleAdvance(submission.connection);
        return;
      case 'logout': {
        const connection = this.#byNumber.get(submission.number);
        if (connection !== undefined) this.signOff.loggedOut(connection);
        return;
      }
      case 'node-command':
        submission.done?.('done', result);
        return;
      case 'delivered':
        return;
    }
  }

  /** Writes the replies of the connection once the current batch of entries is applied. */
  scheduleAdvance(connection: Connection): void {
    if (connection.waitsForReplies) return;
    connection.waitsForReplies = true;
    this.#withNewResults.push(connection);
  }

  /** A command was not executed, and never will be. */
  voided(id: SubmissionId): void {
    this.counts.result('not-done');
    this.#failed(id, 'voided');
  }

  /** A command may have been executed, but this node did not see its result. */
  lost(id: SubmissionId): void {
    this.counts.result('in-doubt');
    this.#failed(id, 'lost');
  }

  #failed(id: SubmissionId, how: 'voided' | 'lost'): void {
    const submission = this.submissions.settle(id);
    if (submission === undefined) return;

    switch (submission.kind) {
      case 'request':
        this.runner[how](submission.connection, submission);
        // The incarnation may have ended, which the log reports next. A request that started now would find
        // no login, and get a final refusal.
        this.scheduleAdvance(submission.connection);
        return;
      case 'logout':
        this.logouts.failed(submission);
        return;
      case 'delivered':
        this.deliveries.failed(submission.connection);
        return;
      case 'node-command':
        submission.done?.(how === 'voided' ? 'refused' : 'in-doubt');
        return;
    }
  }

  /** The replica is now recent enough for this linearizable read. */
  readSafe(id: ReadId): void {
    this.contact.confirm();
    if (this.isBelowFloor) this.reads.readFailed(id);
    else this.reads.readSafe(id);
  }

  /** The read is retried at the next tick, until its request times out. */
  readFailed(id: ReadId, _reason: string): void {
    this.reads.readFailed(id);
  }

  incarnationBegan(incarnation: Incarnation): void {
    // Connection numbers are not reset. The log numbers the commands that were submitted meanwhile.
    this.redirect.incarnation('began');
    this.nodeCommands.incarnationBegan();

    const { views, node, clock } = this.context;
    views.hideConnections(node, false);
    views.watchAccounts(node, {
      incarnation,
      onEvent: (event, number) => this.reports.accountEvent(event, this.#byNumber.get(number), clock.nowMs()),
    });
  }

  /** The cluster has ended this node's incarnation, and forgotten its connections. Closes them all. */
  incarnationEnded(): void {
    this.redirect.incarnation('ended');
    this.context.views.hideConnections(this.context.node, true);
    this.logouts.incarnationEnded();

    // The cluster has no record of these connections any more, so none waits for its logout to be applied.
    for (const connection of this.#byNumber.values()) {
      connection.isBound = false;
      this.#stopInput(connection);
      for (const pending of connection.queue.unsettled()) this.runner.cutOff(connection, pending);
      this.flow.advance(connection);
      this.signOff.proceed(connection);
      this.signOff.loggedOut(connection);
    }
  }

  /**
   * A batch of log entries was applied. Writes the replies, and schedules the pushes and notices that follow
   * from it.
   */
  caughtUp(_index: number): void {
    const connections = this.#withNewResults;
    this.#withNewResults = [];
    for (const connection of connections) {
      connection.waitsForReplies = false;
      this.flow.advance(connection);
    }

    // Each connection whose record in the state has changed is checked for pushes at the end of the turn.
    for (const number of this.context.views.takeChangedConnections(this.context.node)) {
      const connection = this.#byNumber.get(number);
      if (connection !== undefined) this.pushes.markStale(connection);
    }

    this.notices.queueChanges();
    this.deliveries.resumeTakeovers();
  }

  leaderChanged(leader: NodeId | null): void {
    if (leader === null || leader === this.#leader) return;
    this.#leader = leader;
    this.nodeCommands.leaderChanged();
    this.#notifyClients(() => leaderNotice(leader));
  }

  /**
   * Sends clients the new membership, so that they can find the cluster after all their initial nodes are
   * gone.
   */
  nodesChanged(nodes: readonly ReachableNode[]): void {
    if (this.knownNodes.change(nodes) === 'nothing-new') return;
    this.#notifyClients(({ listener }) => this.knownNodes.noticeFor(listener) ?? '');
    // `left` means that this node itself was removed from the cluster.
    if (this.redirect.setMembers(nodes.map(({ id }) => id)) === 'left') this.#redirectClients();
  }

  #notifyClients(noticeFor: (connection: Connection) => string): void {
    for (const connection of this.#byNumber.values()) {
      if (connection.role.kind === 'client' && !connection.isMidReply)
        this.writes.write(connection, noticeFor(connection));
    }
  }

  // ---- closing connections ----

  #stopInput(connection: Connection): void {
    if (connection.phase.kind === 'open') connection.phase = { kind: 'finishing', by: 'node' };
    connection.framer.discard();
  }

  /**
   * Closes a connection whose socket has stalled, or that is among the slowest readers when the memory limit
   * is exceeded.
   */
  dropSlowReader(connection: Connection): void {
    this.counts.slowReaders += 1;
    this.context.output.destroy(connection.socket);
    this.closed(connection.socket);
  }

  /** Removes a connection that has ended from all components. */
  forget(connection: Connection): void {
    this.#bySocket.delete(connection.socket);
    this.#byNumber.delete(connection.number);
    this.#connectionLimits.leave(connection);
    this.deliveries.forget(connection);
    this.pushes.forget(connection);
    this.beats.forget(connection);
    this.answers.forget(connection);
    this.runner.forget(connection);
  }
}

/** Counts of client activity since the process started, for metrics. */
export class PipeCounts {
  connections = 0;
  refusedConnections = 0;
  /** The connections that were closed, because they did not read their output. */
  slowReaders = 0;
  wrongPasswords = 0;
  /** Counts commands by result kind. The kinds are fixed in the code, so clients cannot add any. */
  readonly results = new Map<string, number>();

  result(kind: string): void {
    this.results.set(kind, (this.results.get(kind) ?? 0) + 1);
  }
}

/** Results of the service's own commands and retries, which the metrics leave out. */
const RESULTS_WITHOUT_METRICS: ReadonlySet<ChatResult['kind']> = new Set([
  'noted',
  'check-again',
  'logged-out',
]);

/** The outcomes of commands that add a message: a post, a reply and a notice. */
const MESSAGE_OUTCOMES: ReadonlySet<string> = new Set(['said', 'replied', 'noticed']);

/** Returns the ID of the user message that a command added, or null. */
function messageIdOf(result: ChatResult): MessageId | null {
  if (result.kind === 'sent') return result.id;
  if (result.kind !== 'done' || result.id === NO_MESSAGE) return null;
  return MESSAGE_OUTCOMES.has(result.action) ? result.id : null;
}
