import { CUT_OFF_BEAT } from '../chat/text/beats.ts';
import { refusalIn } from '../chat/text/refusals.ts';
import type {
  ClientEffect,
  ClientEvent,
  ClientInput,
  ClientMachineOptions,
  ClientNode,
  ClientStatus,
  CommandInput,
} from './client-types.ts';
import { ClientSession, type LinkAction } from './client-session.ts';
import { LineCredit } from './line-credit.ts';
import { attemptOf, dueAtMs, type Link, type ReadyLink } from './link-state.ts';
import { LinkTimeouts } from './link-timeouts.ts';
import { FailedNodes, NodeRotation, parseNodesNotice } from './nodes.ts';
import { requestLine, type RequestLine } from './request-lines.ts';
import { LineDecoder, shouldFailOver, parseServerLine, type ServerLine } from './server-line.ts';
import type { HelloState } from './query-pipelining.ts';
import type { SavedState } from './saved-state.ts';

/**
 * The longest backoff while some node refuses the client. The link works then, and service may be an election
 * or a proxy's health check away. Chromium delays no WebSocket for this, because such connections do open.
 */
const REFUSED_PAUSE_MS = 2_000;

/** Why the client leaves a node whose beat reports that it is cut off. */
export const HAS_NO_LEADER = 'it has no leader';

/**
 * The client side of the protocol's exactly-once delivery (docs/reference/protocol.md, part 2), as a state
 * machine without I/O that turns inputs into effects. `ClientShell` runs it. It keeps one connection, and
 * fails over when its node dies. It then resends unanswered commands in order under the same numbers, so
 * every command takes effect once and every message is shown once.
 *
 * This class manages the connection (the "link"), which goes from `connecting` through `greeting` (the
 * `hello` handshake) to `ready`. It is `waiting` during a backoff, and `resting` while no connection is
 * needed. Commands and messages outlive a connection, and are managed by `ClientSession`.
 */
export class ClientMachine {
  readonly #options: ClientMachineOptions;
  readonly #rotation: NodeRotation;
  readonly #session: ClientSession;
  readonly #timeouts: LinkTimeouts;
  readonly #failedNodes = new FailedNodes();
  /** Flow control: how many more lines the node may push, given the backlog that the user has not taken. */
  readonly #credit = new LineCredit();
  #clientId: string;
  /** The ID that the client has given up for a sign-in, until a node has accepted the new one. */
  #previousId: string | null = null;
  #clientKind: 'program' | 'device';
  #link: Link = { kind: 'resting' };
  /** The number of connection attempts, which is also the ID of the latest. */
  #attempts = 0;
  /** How often a node has sent `replaced` (see `#onReplaced`) since the last stable connection. */
  #replacedCount = 0;
  #nowMs = 0;
  /** What the current input has caused so far. `#takeEffects` returns both lists, and empties them. */
  #events: ClientEvent[] = [];
  #networkEffects: ClientEffect[] = [];

  /** @throws {RangeError} if there is no node. */
  constructor(options: ClientMachineOptions) {
    const { backoffMinMs: minMs, backoffMaxMs: maxMs, random } = options;
    this.#options = options;
    this.#rotation = new NodeRotation(options.nodes, { minMs, maxMs, random }, options.begin);
    this.#timeouts = new LinkTimeouts(options);
    this.#session = new ClientSession(options, (event) => this.#events.push(event));
    this.#clientId = options.saved?.clientId ?? options.newClientId();
    this.#clientKind = initialKind(options);
  }

  /** Handles one input. `nowMs` must never decrease. */
  handle(input: ClientInput, nowMs: number): readonly ClientEffect[] {
    this.#nowMs = nowMs;
    this.#resetFailuresIfStable();
    this.#dispatch(input);
    this.#applyAction(this.#session.giveUpDue(nowMs));
    this.#checkTimeouts();
    this.#send();
    return this.#takeEffects(input);
  }

  /**
   * When `handle` must be called with a `tick` if nothing else happens before; null if there is no such time.
   */
  wakeAtMs(): number | null {
    if (this.#link.kind === 'stopped') return null;
    const at = Math.min(this.#linkDueAtMs(), this.#session.wakeAtMs(this.#nowMs));
    return Number.isFinite(at) ? at : null;
  }

  /**
   * How the client identifies itself to the cluster. A device receives the lines of all its account's
   * conversations, and a program only direct messages.
   */
  get as(): 'program' | 'device' {
    return this.#clientKind;
  }

  /** The number of user commands without a final reply. */
  get unanswered(): number {
    return this.#session.outbox.unanswered;
  }

  /** Whether a command that was temporarily refused still has no final reply. */
  get isRetrying(): boolean {
    return this.#session.outbox.isRetrying;
  }

  /** The latest connection's round trip, up to `maxRoundTripMs`. */
  get roundTripMs(): number {
    return this.#timeouts.roundTripMs;
  }

  /** How long the client waits for a reply on the latest connection. */
  get silenceMs(): number {
    return this.#timeouts.silenceMs;
  }

  /** All nodes, beginning with the next and ending with the current one. */
  get nodesInTurn(): readonly ClientNode[] {
    return this.#rotation.inTurn;
  }

  /** Whether the connection is ready for commands. */
  get isConnected(): boolean {
    return this.#link.kind === 'ready';
  }

  /** The last known ID of the account that the client is logged in as. */
  get login(): string | null {
    return this.#session.shown.login;
  }

  /** The state that a later run needs to resume. Contains secrets. */
  savedState(): SavedState {
    const { outbox, shown } = this.#session;
    const isKept = ({ line }: { readonly line: string }): boolean => !this.#session.isPipelinedQuery(line);
    const numbered = outbox.numbered.filter(({ purpose }) => purpose.kind !== 'login-check');
    return {
      version: 1,
      clientId: this.#clientId,
      nextNumber: outbox.nextNumber,
      unanswered: numbered.filter(isKept).map(({ number, line }) => ({ number, line })),
      waiting: outbox.waiting.filter(isKept).map(({ line }) => line),
      shown: [...shown.remembered],
      login: shown.login,
      ...(this.#clientKind === 'device' ? { device: true } : {}),
    };
  }

  #dispatch(input: ClientInput): void {
    switch (input.kind) {
      case 'start':
        if (this.#link.kind === 'resting') this.#connect();
        return;
      case 'command':
        return this.#acceptCommand(input);
      case 'give-up':
        return this.#applyAction(this.#session.giveUp(input.requestId, this.#nowMs));
      case 'give-up-unsent':
        return this.#session.giveUpUnsent();
      case 'read':
        return this.#session.shown.markRead(input.id, this.#nowMs);
      case 'backlog':
        this.#credit.backlog = input.messages;
        return;
      case 'connected':
        if (this.#link.kind === 'connecting' && this.#link.attempt === input.attempt)
          this.#startHandshake(this.#link);
        return;
      case 'bytes':
        return this.#receive(input.attempt, input.bytes);
      case 'disconnected':
        if (attemptOf(this.#link) === input.attempt) this.#failOver(input.why, 'closed-already');
        return;
      case 'silent':
        if (attemptOf(this.#link) !== input.attempt) return;
        this.#rotation.prefer(input.next.id);
        return this.#failOver('it stopped responding', 'close');
      case 'nodes':
        return this.#rotation.learn(input.nodes);
      case 'tick':
        return;
      case 'close':
        return this.#stop('closed');
      default:
        return input satisfies never;
    }
  }

  #acceptCommand(input: CommandInput): void {
    if (this.#link.kind === 'stopped') {
      const text = 'The client is closed.';
      this.#events.push({ kind: 'refused', ticket: input.requestId, reason: 'closed', text });
      return;
    }
    // `answers` is the ID of a received message, which counts as read once the answer to it is queued.
    if (this.#session.enqueue(input) === 'accepted' && input.answers !== undefined)
      this.#session.shown.markRead(input.answers, this.#nowMs);
    if (this.#link.kind === 'resting' && this.#session.outbox.unanswered > 0) this.#connect();
  }

  #connect(): void {
    this.#attempts += 1;
    const node = this.#rotation.current;
    const untilMs = this.#nowMs + this.#timeouts.startAttempt(this.#rotation.size, this.#nowMs);
    this.#link = { kind: 'connecting', attempt: this.#attempts, node, untilMs };
    this.#emitStatus({ kind: 'connecting', node });
    this.#networkEffects.push({ kind: 'connect', attempt: this.#attempts, node });
  }

  #startHandshake({ attempt, node }: { readonly attempt: number; readonly node: ReadyLink['node'] }): void {
    this.#timeouts.opened(this.#nowMs);
    this.#timeouts.requested(this.#nowMs);

    const splitter = new LineDecoder(this.#options.maxLineBytes);
    this.#link = {
      kind: 'greeting',
      attempt,
      node,
      splitter,
      untilMs: this.#nowMs + this.#timeouts.silenceMs,
    };

    const { lastLogin, isLoginUncertain } = this.#session.shown;
    const isNew = this.#options.saved === null && lastLogin === null;

    if (this.#usesCredit) {
      // A returning device asks for every line that it missed. A new one lets the node skip old lines.
      this.#networkEffects.push({
        kind: 'write',
        attempt,
        text: this.#credit.open(isNew ? 'new' : 'returning'),
      });
    }

    if (this.#options.flags === true) this.#writeLine(attempt, requestLine('flags', 'on'));
    if (this.#options.agent !== undefined)
      this.#writeLine(attempt, requestLine('agent', this.#options.agent));

    if (this.#previousId !== null) this.#writeLine(attempt, requestLine('replaces', this.#previousId));

    // A copy of the client ID may have logged in to another account, which must not get the waiting commands.
    // A state that was saved after a logout names no account, so the client then expects none.
    if (!isNew && !isLoginUncertain) this.#writeLine(attempt, requestLine('expect', lastLogin ?? ''));

    this.#sendHello(attempt, this.#session.confirmReplies());
  }

  /** Whether the client uses flow control (`credit`). */
  get #usesCredit(): boolean {
    return this.#options.catchUp === 'all' && this.#options.as === 'device';
  }

  /**
   * Sends `hello`, which identifies the client and confirms the replies to all commands below the number
   * `floor`. On an open connection, it also serves as a ping.
   */
  #sendHello(attempt: number, floor: number): void {
    const kind = this.#clientKind === 'device' ? 'device' : undefined;
    this.#writeLine(attempt, requestLine('hello', this.#clientId, floor, kind));
  }

  #writeLine(attempt: number, line: RequestLine): void {
    this.#networkEffects.push({ kind: 'write', attempt, text: `${line}\n` });
  }

  #receive(attempt: number, bytes: Uint8Array): void {
    const link = this.#link;
    if ((link.kind !== 'greeting' && link.kind !== 'ready') || link.attempt !== attempt) return;
    const split = link.splitter.push(bytes);
    if (split.kind === 'too-long') return this.#failOver('it sent a line above the size limit', 'close');

    for (const line of split.lines) {
      this.#onLine(parseServerLine(line, this.#clientKind));
      // The line may have made the client drop this connection. Its remaining lines are then ignored.
      if (attemptOf(this.#link) !== attempt) return;
    }
  }

  #onLine(line: ServerLine): void {
    // Such a reply is for a command behind a rejected `hello`. That command is sent again.
    if (this.#link.kind === 'greeting' && (line.kind === 'reply-line' || line.kind === 'reply-end')) return;

    switch (line.kind) {
      case 'reply-line':
        this.#resetReplyTimeout();
        return this.#applyAction(this.#session.onReplyLine(line.number, line.text));
      case 'reply-end':
        this.#resetReplyTimeout();
        return this.#applyAction(this.#session.onReplyEnd(line.number, line.code, line.text, this.#nowMs));
      case 'message':
        this.#credit.received();
        return this.#session.onPush(line.message, this.#nowMs);
      case 'hello-answer':
        this.#resetReplyTimeout();
        return this.#onHelloReply(line.code, line.text);
      case 'notice':
        return this.#onNotice(line.name, line.text);
      case 'other':
        return;
      default:
        return line satisfies never;
    }
  }

  #resetReplyTimeout(): void {
    this.#timeouts.replied(this.#nowMs);
    if (this.#link.kind !== 'ready') return;
    this.#link.silentSinceMs = this.#nowMs;
    this.#link.lastReplyMs = this.#nowMs;
  }

  #onHelloReply(code: string, text: string): void {
    const link = this.#link;
    if (code === 'expired') return this.#applyAction({ kind: 'expired' });

    // On a ready connection, `hello` serves as a ping.
    if (link.kind === 'ready') {
      link.helloPending = 'no';
      // Without this, a client that only reads would not notice that its node is cut off.
      if (shouldFailOver(code)) this.#tryAnother(text);
    }
    if (link.kind !== 'greeting') return;

    // This is the handshake. A saved state may be a program's although the cluster knows the client as a
    // device. The node then replies `conflict`.
    if (code === 'conflict' && this.#clientKind === 'program' && this.#options.as === 'device') {
      this.#clientKind = 'device';
      this.#session.outbox.connectionLost();
      return this.#sendHello(link.attempt, this.#session.confirmReplies());
    }
    if (code !== 'ok')
      return this.#failOver(text === '' ? `it answered hello with ${code}` : text, 'close', 'up');

    const { attempt, node, splitter } = link;
    const times = { sinceMs: this.#nowMs, lastReplyMs: this.#nowMs, silentSinceMs: this.#nowMs };
    this.#link = { kind: 'ready', attempt, node, splitter, helloPending: 'no', ...times };
    const resent = this.#session.outbox.numbered.filter(({ purpose }) => purpose.kind === 'user').length;
    this.#failedNodes.clear();
    this.#previousId = null;
    this.#emitStatus({ kind: 'connected', node, resent });

    // Asks a busy node to queue password checks.
    if (this.#options.passwords === 'in-queue') this.#writeLine(attempt, requestLine('queue', 'on'));
  }

  #onNotice(name: string, text: string): void {
    // Every event causes a save, which an ordinary beat is not worth.
    if (name === 'beat') {
      if (text === CUT_OFF_BEAT) this.#failOver(HAS_NO_LEADER, 'close', 'up');
      return;
    }

    this.#events.push({ kind: 'notice', name, text });
    switch (name) {
      case 'leader':
        return this.#rotation.prefer(text);
      case 'nodes':
        return this.#rotation.learn(this.#options.learnNodes === 'never' ? [] : parseNodesNotice(text));
      case 'shutdown':
        return this.#failOver('it is shutting down', 'close');
      case 'gap':
        return this.#session.shown.linesSkipped();
      case 'logged-out':
        return this.#session.onLogoutNotice();
      case 'replaced':
        // With the text `forgotten`, no other connection has taken over: the cluster has dropped the client.
        return this.#applyAction({ kind: text === 'forgotten' ? 'expired' : 'replaced' });
      case 'place':
        // The node reports the position of a login in its queue of password checks. The reply is still to
        // come, so keep waiting.
        return this.#resetReplyTimeout();
      default:
        return;
    }
  }

  #applyAction(action: LinkAction): void {
    switch (action.kind) {
      case 'none':
        return;
      case 'reconnect':
        return this.#reconnectToSameNode();
      case 'expired':
        this.#session.resetSession(this.#nowMs);
        this.#takeNewId();
        return this.#failOver("the client's session has expired", 'close');
      case 'said-bye':
        return this.#afterBye();
      case 'replaced':
        return this.#onReplaced();
      case 'try-another':
        return this.#tryAnother(action.why);
      case 'disconnect':
        return this.#failOver(action.why, 'close');
      default:
        return action satisfies never;
    }
  }

  /**
   * Switches to another node, because a connection can stay up while its node is cut off or removed. If all
   * nodes have been tried in a row, the whole cluster is down, and the client keeps this connection.
   * A single address may be a proxy's, and lead to another node next time. That is worth a try only if this
   * one has no leader, because a node with full disks still answers queries.
   */
  #tryAnother(why: string): void {
    const mayBeProxy = this.#rotation.size === 1 && refusalIn(why)?.reason === 'no-leader';
    if (this.#link.kind === 'ready' && (this.#rotation.hasUntried || mayBeProxy))
      this.#failOver(why, 'close', 'up');
  }

  /**
   * Handles `replaced`, which means that another connection uses this client ID. That can be an abandoned
   * attempt of this client that connected late. If it happens repeatedly, it is another program.
   */
  #onReplaced(): void {
    this.#replacedCount += 1;
    if (this.#replacedCount > this.#options.maxReplaced)
      return this.#stop('another program uses the same client state');
    this.#failOver('another connection replaced this one', 'close');
  }

  /** The caller must reconnect, because a connection serves one client. */
  #takeNewId(): void {
    this.#clientId = this.#options.newClientId();
    this.#session.onNewId();
  }

  #reconnectToSameNode(): void {
    if (this.#link.kind !== 'ready') return;
    this.#disconnect();
    this.#connect();
  }

  /** Disconnects after `bye`, and reconnects at once if commands are still unanswered. */
  #afterBye(): void {
    this.#disconnect();
    if (this.#session.outbox.unanswered > 0) return this.#connect();
    this.#link = { kind: 'resting' };
    this.#emitStatus({ kind: 'resting' });
  }

  /**
   * Drops the connection and moves to the next node.
   * @param socket whether the connection still has to be closed.
   * @param nodeState `up` if the current node has replied that it cannot run commands. `why` is that reply.
   */
  #failOver(why: string, socket: 'close' | 'closed-already', nodeState: 'gone' | 'up' = 'gone'): void {
    const link = this.#link;
    if (link.kind !== 'connecting' && link.kind !== 'greeting' && link.kind !== 'ready') return;

    if (socket === 'close') this.#disconnect();
    this.#session.connectionLost();
    if (link.kind === 'ready')
      this.#emitStatus({ kind: 'lost', node: link.node, why, ...(nodeState === 'up' ? { isUp: true } : {}) });

    // A node that was reached but did not serve the client explains an outage better than a silent one.
    const withoutReply = link.kind === 'greeting' ? 'reached' : 'not-reached';
    this.#failedNodes.record(link.node, nodeState === 'up' ? 'refused' : withoutReply, why);

    const { why: summary, refusal } = this.#failedNodes;
    const delayMs = this.#rotation.advanceAfterFailure(refusal === undefined ? Infinity : REFUSED_PAUSE_MS);
    if (delayMs === 0) return this.#connect();
    this.#link = { kind: 'waiting', untilMs: this.#nowMs + delayMs };
    this.#emitStatus({
      kind: 'waiting',
      delayMs,
      why: summary,
      ...(refusal === undefined ? {} : { refusal }),
    });
  }

  #stop(why: string): void {
    if (this.#link.kind === 'stopped') return;
    this.#disconnect();
    this.#link = { kind: 'stopped' };
    this.#session.close();
    this.#emitStatus({ kind: 'stopped', why });
  }

  /** Closes the connection, and drops the writes that were still queued for it. */
  #disconnect(): void {
    const attempt = attemptOf(this.#link);
    if (attempt === null) return;
    this.#networkEffects = this.#networkEffects.filter((effect) => effect.kind !== 'write');
    this.#networkEffects.push({ kind: 'disconnect', attempt });
    this.#session.connectionLost();
  }

  /** Acts on the link's deadline. On an idle connection that is the time for a ping, which `#send` sends. */
  #checkTimeouts(): void {
    if (this.#nowMs < this.#linkDueAtMs()) return;
    const link = this.#link;
    if (link.kind === 'connecting') this.#timeouts.attemptTimedOut();

    if (link.kind === 'waiting') this.#connect();
    else if (link.kind !== 'ready') this.#failOver('it did not respond', 'close');
    else if (this.#awaitsReply(link)) this.#failOver('it stopped responding', 'close');
  }

  /** Resets the failure counters once a connection has lasted `stableMs`. */
  #resetFailuresIfStable(): void {
    if (this.#link.kind !== 'ready' || this.#nowMs < this.#link.sinceMs + this.#options.stableMs) return;
    this.#rotation.resetFailures();
    this.#replacedCount = 0;
  }

  #awaitsReply(link: ReadyLink): boolean {
    return link.helloPending === 'yes' || this.#session.outbox.inFlight > 0;
  }

  /**
   * Sends what is due: a ping, a confirmation of replies, and commands.
   * Commands wait while a `hello` is unanswered. The cluster assigns a client to the connection of its latest
   * `hello`, so one that arrives late on an abandoned connection takes the client back there. Commands sent
   * behind that `hello` would then run before older ones that the node had refused.
   * That cannot happen with only one write in flight, so a client that pipelines only queries does not wait.
   */
  #send(): void {
    const link = this.#link;
    const waitsForHello = this.#options.pipelining !== 'queries';

    // Only a client that the cluster knows may use up numbers, or its next floor would mark it as expired.
    if (link.kind === 'greeting' && !waitsForHello && this.login !== null)
      this.#sendCommands(link.attempt, 'pending');
    if (link.kind !== 'ready') return;

    if (link.helloPending === 'no' && this.#session.needsNewId) {
      this.#previousId = this.#clientId;
      this.#takeNewId();
      return this.#reconnectToSameNode();
    }

    // While nothing is outstanding, keep moving the start of the reply timeout forward.
    const isIdle = !this.#awaitsReply(link);
    if (isIdle) {
      link.silentSinceMs = this.#nowMs;
      this.#timeouts.requested(this.#nowMs);
    }

    if (link.helloPending === 'no') {
      if (this.#session.helloIsDue(this.#nowMs)) this.#sendHelloAgain(link, this.#session.confirmReplies());
      else if (isIdle && this.#nowMs >= link.lastReplyMs + this.#options.pingMs)
        this.#sendHelloAgain(link, this.#session.pingFloor);
    }

    if (link.helloPending === 'no') this.#sendCommands(link.attempt, 'answered');
    else if (!waitsForHello) this.#sendCommands(link.attempt, 'pending');
  }

  #sendCommands(attempt: number, hello: HelloState): void {
    const commands = this.#session.linesToSend(hello, this.#nowMs).map((line) => `${line}\n`);
    const text = commands.join('') + (this.#usesCredit ? this.#credit.renew() : '');
    if (text !== '') this.#networkEffects.push({ kind: 'write', attempt, text });
  }

  #sendHelloAgain(link: ReadyLink, floor: number): void {
    link.helloPending = 'yes';
    this.#sendHello(link.attempt, floor);
  }

  #linkDueAtMs(): number {
    const link = this.#link;
    const limits = { silenceMs: this.#timeouts.silenceMs, pingMs: this.#options.pingMs };
    return dueAtMs(link, link.kind === 'ready' && this.#awaitsReply(link), limits);
  }

  #emitStatus(status: ClientStatus): void {
    this.#events.push({ kind: 'status', status });
  }

  /**
   * Returns the effects in order: events, the save, then network effects. A save must not record an
   * undelivered event, and must precede any send. A stopped client no longer saves, so that the next run can
   * resume its unanswered commands.
   */
  #takeEffects(input: ClientInput): readonly ClientEffect[] {
    const events = this.#events.map((event): ClientEffect => ({ kind: 'event', event }));
    const networkEffects = this.#networkEffects;
    this.#events = [];
    this.#networkEffects = [];
    const changed =
      events.length > 0 || networkEffects.length > 0 || input.kind === 'command' || input.kind === 'read';
    return changed && this.#link.kind !== 'stopped'
      ? [...events, { kind: 'save' }, ...networkEffects]
      : [...events, ...networkEffects];
  }
}

type ClientKind = 'program' | 'device';

/** The kind of client to start as. A client that was a program in an earlier run stays one. */
const initialKind = ({ as = 'program', saved }: ClientMachineOptions): ClientKind =>
  saved !== null && saved.device !== true ? 'program' : as;
