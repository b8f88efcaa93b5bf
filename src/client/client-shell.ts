/*
 * The I/O shell around `ClientMachine`, the client's pure state machine. The machine takes inputs and returns
 * effects. The shell performs those effects through a `ClientPlatform` (Node.js or a browser).
 */

import {
  defaultLimits,
  type ClientEffect,
  type ClientEvent,
  type ClientInput,
  type ClientLimits,
  type ClientMachineOptions,
  type ClientNode,
  type ClientReply,
  type ClientStatus,
  type RefusalReason,
} from './client-types.ts';
import { whenAborted, type AbortSignalLike } from '../base/arguments.ts';
import { requestLine } from './request-lines.ts';
import { ClientError, type ClientErrorCode } from './requests.ts';
import { newSecretCode, type SavedState } from './saved-state.ts';
import { ClientMachine, HAS_NO_LEADER } from './client-machine.ts';
import { SilenceWatch } from './silence-watch.ts';

/**
 * What a client needs from its platform: connections, and perhaps storage. Clocks and randomness exist
 * everywhere.
 */
export interface ClientPlatform {
  /** A `probe` is a short connection beside the client's own; see `silence-watch.ts`. */
  connect(node: ClientNode, listener: ConnectionListener, purpose?: 'probe'): Connection;
  /** The saved state of an earlier run; null for a new client. */
  readonly saved: SavedState | null;
  /**
   * Saves the state synchronously; null to keep everything in memory. Throws `ClientError` on failure. The
   * client then stops, because commands must be saved before they are sent.
   */
  readonly save: ((state: SavedState) => void) | null;
  /** Called once if a client that should be a device has connected as a program. */
  readonly onFallback?: () => void;
  /** Called when the connected machine is gone or cut off, so that other connections to it are stuck too. */
  readonly onSilentNode?: () => void;
}

/** A connection to a node: bytes in, text out. */
export interface Connection {
  write(text: string): void;
  /** Closes the connection without sending `bye`. */
  abandon(): void;
}

/** Events of a connection. `ended` comes once, at the end. Nothing comes after it, or after `abandon`. */
export interface ConnectionListener {
  opened(): void;
  received(bytes: Uint8Array): void;
  ended(why: string): void;
}

const DEFAULT_CLOSE_WAIT_MS = 5_000;
/** The longest delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** The options of the same names in `ClientMachineOptions` are documented there. */
export interface ShellOptions {
  readonly nodes: readonly ClientNode[];
  readonly giveUpAfterMs?: number | undefined;
  readonly limits?: Partial<ClientLimits> | undefined;
  readonly acknowledge: NonNullable<ClientMachineOptions['acknowledge']>;
  readonly as?: ClientMachineOptions['as'];
  readonly learnNodes?: 'from-notices' | 'never';
  readonly begin?: 'anywhere' | 'with-the-first';
  readonly passwords?: ClientMachineOptions['passwords'];
  readonly catchUp?: ClientMachineOptions['catchUp'];
  readonly pipelining?: ClientMachineOptions['pipelining'];
  readonly flags?: boolean | undefined;
  readonly agent?: ClientMachineOptions['agent'];
  readonly newIdAtSignIn?: boolean;
  /** Whether the client requests beats, and so notices a silent node early; see `silence-watch.ts`. */
  readonly beats?: boolean | undefined;
}

export interface RequestOptions {
  readonly signal?: AbortSignalLike | undefined;
  /** ID of the message that the command responds to. */
  readonly answers?: number | undefined;
}

/** Whether every command had its reply when the client closed. */
export type CloseOutcome = 'all-answered' | 'some-unanswered';

interface PendingRequest {
  readonly resolve: (reply: ClientReply) => void;
  readonly reject: (error: ClientError) => void;
  readonly stopListening: () => void;
}

/**
 * Runs a `ClientMachine`, and performs its I/O: connections, a timer and storage. Each command gets a
 * promise. Works in Node and in browsers.
 */
export class ClientShell {
  readonly #options: ShellOptions;
  readonly #platform: ClientPlatform;
  readonly #emit: (event: ClientEvent) => void;
  readonly #machine: ClientMachine;
  readonly #pendingRequests = new Map<number, PendingRequest>();
  /** The input that is being handled, followed by those that its callbacks have raised. */
  readonly #inputs: ClientInput[] = [];
  #connection: { readonly attempt: number; readonly connection: Connection } | null = null;
  /** Null unless the client has the option `beats`, and an open connection. */
  #watch: SilenceWatch | null = null;
  #beats: 'on' | 'off' = 'on';
  #timer: ReturnType<typeof setTimeout> | undefined;
  #lastRequestId = 0;
  /** Whether a message was read after `close` sent `bye`. A second `bye` then has to acknowledge it. */
  #hasReadSinceBye = false;
  #closing: Promise<CloseOutcome> | null = null;
  /** The error of a failed save, which has stopped the client for good. */
  #failure: ClientError | null = null;
  /** Wakes `close` when no command is unanswered any more. */
  #onAllAnswered: (() => void) | null = null;
  #lastError: string | null = null;
  #hasReportedFallback = false;
  #connectionCount = 0;

  /**
   * @param emit receives all events except the replies to `request`. An error that it throws becomes an
   * uncaught exception, and does not stop the client.
   */
  constructor(options: ShellOptions, platform: ClientPlatform, emit: (event: ClientEvent) => void) {
    this.#options = options;
    this.#platform = platform;
    this.#emit = emit;

    this.#machine = new ClientMachine({
      ...defaultLimits,
      ...options.limits,
      nodes: options.nodes,
      newClientId: newSecretCode,
      random: Math.random,
      saved: platform.saved,
      atClose: platform.save === null ? 'give-up' : 'keep',
      acknowledge: options.acknowledge,
      as: options.as ?? 'program',
      learnNodes: options.learnNodes ?? 'from-notices',
      begin: options.begin ?? 'anywhere',
      passwords: options.passwords ?? 'again-and-again',
      catchUp: options.catchUp ?? 'with-gap',
      pipelining: options.pipelining ?? 'all',
      flags: options.flags ?? false,
      agent: options.agent,
      newIdAtSignIn: options.newIdAtSignIn ?? true,
    });
  }

  /** Connects. Not part of the constructor, because it may cause events at once. */
  start(): void {
    this.#handle({ kind: 'start' });
  }

  get unanswered(): number {
    return this.#machine.unanswered;
  }

  /**
   * Whether the client is a `device`, which receives all its account's conversations, or a `program`, which
   * receives only direct messages.
   */
  get as(): 'program' | 'device' {
    return this.#machine.as;
  }

  /** The ID of the account that the client is logged in as, if any. */
  get login(): string | null {
    return this.#machine.login;
  }

  /** Whether a command that was temporarily refused still has no final reply. */
  get isRetrying(): boolean {
    return this.#machine.isRetrying;
  }

  /** The latest connection's round trip, up to `maxRoundTripMs`. */
  get roundTripMs(): number {
    return this.#machine.roundTripMs;
  }

  /** How often the client has connected. */
  get connectionCount(): number {
    return this.#connectionCount;
  }

  /** A readable reason why no node is serving this client; null if one is, or if that is not known yet. */
  get lastError(): string | null {
    return this.#lastError;
  }

  /**
   * Resolves with the reply, even if it is a refusal. Rejects with `ClientError` if the client did not accept
   * the command, or if the signal aborted. After an abort, the code is `NOT_DONE` or `IN_DOUBT`, and the
   * cause is the signal's reason.
   */
  request(line: string, options: RequestOptions = {}): Promise<ClientReply> {
    const { signal } = options;
    if (this.#closing !== null) return Promise.reject(new ClientError('CLOSED', 'The client is closing.'));
    if (signal?.aborted === true)
      return Promise.reject(
        new ClientError('NOT_DONE', 'The signal was already aborted, so the command was not sent.', {
          cause: signal.reason,
        }),
      );
    return this.#request(line, options);
  }

  /** Gives up the commands that were never sent. Their replies have the code `unavailable`. */
  giveUpUnsent(): void {
    this.#handle({ kind: 'give-up-unsent' });
  }

  /** Marks a message as handled by the user. */
  markRead(id: number): void {
    this.#hasReadSinceBye = true;
    this.#handle({ kind: 'read', id });
  }

  /** Reports how many messages the user has not taken yet. */
  setBacklog(messages: number): void {
    this.#handle({ kind: 'backlog', messages });
  }

  /** Sets the node addresses, for a client that does not learn them from notices. */
  setNodes(nodes: readonly ClientNode[]): void {
    this.#handle({ kind: 'nodes', nodes });
  }

  /** Connects to the next node. With only one address, a proxy may choose another node behind it. */
  leaveNode(): void {
    const [next] = this.#machine.nodesInTurn;
    if (this.#connection === null || next === undefined) return;
    this.#handle({ kind: 'silent', attempt: this.#connection.attempt, next });
  }

  /** Pauses or resumes the beats of a client that has the option `beats`. */
  setBeats(beats: 'on' | 'off'): void {
    this.#beats = beats;
    this.#watch?.setBeats(beats);
  }

  close(waitMs: number = DEFAULT_CLOSE_WAIT_MS): Promise<CloseOutcome> {
    this.#closing ??= this.#close(waitMs);
    return this.#closing;
  }

  /** Like `request`, but also works while the client is closing. */
  #request(line: string, { signal, answers }: RequestOptions = {}): Promise<ClientReply> {
    if (this.#failure !== null) return Promise.reject(this.#failure);

    const { giveUpAfterMs } = this.#options;
    const deadlineMs = giveUpAfterMs === undefined ? null : performance.now() + giveUpAfterMs;
    this.#lastRequestId += 1;
    const requestId = this.#lastRequestId;

    return new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => {
        // The `give-up` input below produces a reply that tells whether the command ran. Replace the
        // callbacks, so that this reply rejects the promise, while a real reply that has just arrived still
        // resolves it.
        this.#pendingRequests.set(requestId, {
          resolve: (reply) => {
            if (isGivenUp(reply)) reject(abortError(reply, signal?.reason, this.#lastError));
            else resolve(reply);
          },
          reject,
          stopListening: () => undefined,
        });
        this.#handle({ kind: 'give-up', requestId });
      });

      this.#pendingRequests.set(requestId, { resolve, reject, stopListening });
      this.#handle({ kind: 'command', requestId, line, deadlineMs, answers });
    });
  }

  async #close(waitMs: number): Promise<CloseOutcome> {
    const timeout = AbortSignal.timeout(waitMs);
    await this.#allAnswered(timeout);

    const sayBye = async (): Promise<void> => {
      if (this.unanswered > 0 || timeout.aborted) return;
      this.#hasReadSinceBye = false;
      // Sending `bye` also acknowledges the messages that were read. It does not matter if it fails.
      this.#request(requestLine('bye')).catch(() => undefined);
      await this.#allAnswered(timeout);
    };

    if (this.#machine.isConnected) {
      await sayBye();
      // A device's backlog can arrive between `bye` and its reply.
      if (this.#hasReadSinceBye) await sayBye();
    }

    const outcome = this.unanswered === 0 ? 'all-answered' : 'some-unanswered';
    this.#handle({ kind: 'close' });
    return outcome;
  }

  #allAnswered(timeout: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      this.#onAllAnswered = resolve;
      timeout.addEventListener('abort', () => resolve(), { once: true });
      this.#checkAnswered();
    });
  }

  /**
   * Queues the input, so that one raised by a callback is handled after all effects of the previous input.
   */
  #handle(input: ClientInput): void {
    this.#inputs.push(input);
    // An input stays in the queue while it is handled. If there is another, the loop already runs.
    if (this.#inputs.length > 1) return;

    for (let next = this.#inputs[0]; next !== undefined; next = this.#inputs[0]) {
      this.#step(next);
      this.#inputs.shift();
    }

    this.#setTimer();
    this.#checkAnswered();
  }

  #step(input: ClientInput): void {
    if (this.#failure !== null && input.kind !== 'close') return;
    if (input.kind === 'connected' && input.attempt === this.#connection?.attempt) this.#startWatch();

    try {
      for (const effect of this.#machine.handle(input, performance.now())) this.#perform(effect);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      this.#fail(error);
    }
  }

  #perform(effect: ClientEffect): void {
    switch (effect.kind) {
      case 'event':
        return this.#onEvent(effect.event);
      case 'save':
        return this.#platform.save?.(this.#machine.savedState());
      case 'connect':
        return this.#connect(effect.attempt, effect.node);
      case 'disconnect':
        return this.#disconnect(effect.attempt);
      case 'write':
        if (this.#connection?.attempt === effect.attempt) this.#connection.connection.write(effect.text);
        return;
      default:
        return effect satisfies never;
    }
  }

  #connect(attempt: number, node: ClientNode): void {
    const connection = this.#platform.connect(node, {
      opened: () => this.#handle({ kind: 'connected', attempt }),
      received: (bytes) => {
        this.#watch?.onBytes();
        this.#handle({ kind: 'bytes', attempt, bytes });
      },
      ended: (why) => {
        this.#watch?.onEnded();
        this.#handle({ kind: 'disconnected', attempt, why });
      },
    });
    this.#connection = { attempt, connection };
  }

  #disconnect(attempt: number): void {
    if (this.#connection?.attempt !== attempt) return;
    this.#connection.connection.abandon();
    this.#connection = null;
  }

  /** A connection is watched from its opening, because its node can fail before it answers `hello`. */
  #startWatch(): void {
    if (this.#options.beats !== true || this.#connection === null) return;

    const { attempt, connection } = this.#connection;
    this.#watch = new SilenceWatch({
      machine: this.#machine,
      write: (text) => connection.write(text),
      openProbe: (node, listener) => this.#platform.connect(node, listener, 'probe'),
      onGone: () => this.#platform.onSilentNode?.(),
      moveTo: (next) => this.#handle({ kind: 'silent', attempt, next }),
    });
    this.#watch.setBeats(this.#beats);
  }

  /** Ends the watch if this status shows that its connection is over. */
  #endWatchAt(status: ClientStatus): void {
    if (status.kind === 'connected' || status.kind === 'held') return;
    this.#watch?.cancel();
    this.#watch = null;

    if (status.kind === 'lost' && status.why === HAS_NO_LEADER) this.#platform.onSilentNode?.();
  }

  #onEvent(event: ClientEvent): void {
    if (event.kind === 'notice' && event.name === 'beats') return this.#watch?.onReply(event.text);
    if (event.kind === 'status') this.#endWatchAt(event.status);

    if (event.kind === 'reply' && !isGivenUp(event.reply)) this.#lastError = null;
    // In the public events, the request ID is called `ticket`.
    if (event.kind === 'reply' && event.reply.ticket !== null)
      return this.#takePendingRequest(event.reply.ticket)?.resolve(event.reply);
    if (event.kind === 'refused')
      return this.#takePendingRequest(event.ticket)?.reject(
        new ClientError(ERROR_CODE_BY_REFUSAL[event.reason], event.text),
      );
    if (event.kind === 'status') this.#updateLastError(event.status);
    if (event.kind === 'status' && event.status.kind === 'connected') {
      this.#connectionCount += 1;
      this.#reportFallback();
    }
    this.#emitSafely(event);
  }

  #reportFallback(): void {
    if (this.#options.as !== 'device' || this.as === 'device' || this.#hasReportedFallback) return;
    this.#hasReportedFallback = true;
    this.#platform.onFallback?.();
  }

  #updateLastError(status: ClientStatus): void {
    if (status.kind === 'waiting') this.#lastError = status.why;
    if (status.kind === 'held') this.#lastError = status.text;
    if (status.kind === 'connected') this.#lastError = null;
  }

  /** An error in a callback must not stop the client half-way, so it becomes an uncaught exception. */
  #emitSafely(event: ClientEvent): void {
    try {
      this.#emit(event);
    } catch (error) {
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  /** Removes and returns the promise callbacks of a request. */
  #takePendingRequest(requestId: number): PendingRequest | undefined {
    const pending = this.#pendingRequests.get(requestId);
    this.#pendingRequests.delete(requestId);
    pending?.stopListening();
    return pending;
  }

  /** Stops the client after a failed save, because commands must be saved before they are sent. */
  #fail(error: ClientError): void {
    this.#failure = error;
    this.#endWatchAt({ kind: 'stopped', why: error.message });
    this.#connection?.connection.abandon();
    this.#connection = null;
    for (const requestId of this.#pendingRequests.keys()) this.#takePendingRequest(requestId)?.reject(error);
    this.#emitSafely({ kind: 'status', status: { kind: 'stopped', why: error.message } });
  }

  #setTimer(): void {
    clearTimeout(this.#timer);
    const wakeAtMs = this.#failure === null ? this.#machine.wakeAtMs() : null;
    if (wakeAtMs === null) return;
    const delayMs = Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(wakeAtMs - performance.now())));
    this.#timer = setTimeout(() => this.#handle({ kind: 'tick' }), delayMs);
  }

  #checkAnswered(): void {
    if (this.#machine.unanswered === 0 || this.#failure !== null) this.#onAllAnswered?.();
  }
}

/**
 * Whether the client gave the command up. With `unavailable` it did not run, and with `unknown` it may have.
 */
const isGivenUp = ({ code }: ClientReply): boolean => code === 'unavailable' || code === 'unknown';

function abortError({ code }: ClientReply, cause: unknown, lastError: string | null): ClientError {
  const why = lastError === null ? '' : ` Last error: ${lastError}`;
  const [errorCode, outcome] =
    code === 'unavailable'
      ? (['NOT_DONE', 'The command did not run'] as const)
      : (['IN_DOUBT', 'The command may have run'] as const);
  return new ClientError(errorCode, `Aborted. ${outcome}.${why}`, { cause });
}

const ERROR_CODE_BY_REFUSAL: Readonly<Record<RefusalReason, ClientErrorCode>> = {
  invalid: 'INVALID_COMMAND',
  'outbox-full': 'OUTBOX_FULL',
  closed: 'CLOSED',
};
