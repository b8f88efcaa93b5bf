import { backoffMs } from './nodes.ts';
import {
  defaultLimits,
  type ClientEvent,
  type ClientMachineOptions,
  type ClientReply,
  type CommandInput,
} from './client-types.ts';
import { IdRenewal, LOGIN_CHECK, type RenewalStep } from './id-renewal.ts';
import { idInReply } from './requests.ts';
import {
  Outbox,
  changesLogin,
  createsAccount,
  isSignInForm,
  loginEffect,
  needsConfirmedReplies,
  readsMailbox,
  validateLine,
  type NumberedCommand,
  type WaitingCommand,
} from './outbox.ts';
import { afterLookup, lookupFor } from './pending-edit.ts';
import { isQuery, nextQuery, nextWrite, unansweredWrite, type HelloState } from './query-pipelining.ts';
import { isConversationLine, type PushedMessage, verdictOf } from './server-line.ts';
import { ShownMessages, type LoginOutcome } from './shown-messages.ts';

/** What the connection must do after a reply. */
export type LinkAction =
  | { readonly kind: 'none' }
  /** Open a new connection. Messages that are pushed again on it certainly belong to the current login. */
  | { readonly kind: 'reconnect' }
  | { readonly kind: 'expired' }
  /** `bye` was answered, and the node closes the connection. */
  | { readonly kind: 'said-bye' }
  | { readonly kind: 'replaced' }
  /** This node could not run a command, but another one may. */
  | { readonly kind: 'try-another'; readonly why: string }
  /** Disconnect from this node, because its output cannot be trusted. */
  | { readonly kind: 'disconnect'; readonly why: string };

/**
 * A `hello` carries a "floor", which confirms the replies to all commands with lower numbers. If the cluster
 * does not know a client, a floor of 1 means that it is new, and a higher one that it was evicted. So after
 * the first reply, the next ping raises the floor to 2.
 */
const FLOOR_OF_USED_CLIENT = 2;

/**
 * What the reply to a pipelined query counts towards `helloAfterReplies`. The cluster does not store it, but
 * accepts only writes whose number is within 1,024 of the floor.
 */
const QUERY_REPLY_WEIGHT = 1 / 8;

const NO_ACTION: LinkAction = { kind: 'none' };
const GAVE_UP_NOT_RUN = 'Gave up: the service is unavailable. The command did not run.';
const GAVE_UP_IN_DOUBT = 'Gave up waiting for the reply. The command may have run.';

/**
 * The part of `ClientMachine` that outlives a connection. It decides when commands are sent and retried
 * (`Outbox` holds them), and which messages are shown to the user (`ShownMessages` tracks them).
 *
 * The client reports two kinds of receipt to the cluster:
 * - It *confirms replies* with a `hello` line. Commands are numbered, and the cluster stores each reply, so
 *   that a resent command does not run twice. Once confirmed, the stored replies are discarded.
 * - It *acknowledges pushed messages* with a command of its own, so that they are not delivered again.
 *
 * Each receipt is an entry in the cluster's log. So the client sends one soon only if somebody waits for it.
 *
 * The login is "uncertain" while a command that may change it is unanswered. A command is "in doubt" if it
 * may have run, although no reply says so.
 */
export class ClientSession {
  readonly #options: ClientMachineOptions;
  readonly #emit: (event: ClientEvent) => void;
  readonly #outbox: Outbox;
  readonly #shown: ShownMessages;
  readonly #renewal: IdRenewal;
  /**
   * Pushed messages and events of conversations, held back because they arrived while the login was
   * uncertain.
   */
  #deferredLines: PushedMessage[] = [];
  /** The earliest deadline of a command; Infinity if none has one. */
  #firstDeadlineMs = Infinity;
  /**
   * Shown messages are acknowledged before a command that changes the login. This is the waiting command for
   * which that was last done, so that newly arriving messages cannot keep delaying it.
   */
  #acknowledgedBefore: WaitingCommand | null = null;
  /** The number of replies that no `hello` has confirmed yet. See also `#forceHello`. */
  #repliesSinceHello = 0;
  /** A ping confirms only the replies below this number. See `pingFloor`. */
  #confirmBelow = FLOOR_OF_USED_CLIENT;
  /** Whether this connection has reported a logout. */
  #hasLogoutNotice = false;

  constructor(options: ClientMachineOptions, emit: (event: ClientEvent) => void) {
    this.#options = options;
    this.#emit = emit;
    this.#outbox = new Outbox(options.maxWaiting);
    this.#renewal = new IdRenewal(options, this.#outbox);
    this.#shown = new ShownMessages(
      options.saved ?? { shown: [], login: null },
      // With this callback, a message counts as read only after `markRead`.
      options.acknowledge === 'when-read' ? (ids) => emit({ kind: 'withdrawn', ids }) : undefined,
    );
    if (options.saved !== null) this.#outbox.restore(options.saved);
    if (this.#outbox.isChangingLogin) this.#shown.loginBecomesUncertain();
  }

  get outbox(): Outbox {
    return this.#outbox;
  }

  get shown(): ShownMessages {
    return this.#shown;
  }

  /**
   * Whether to send a hello that confirms the replies received. It is sent periodically, or because the next
   * command needs it.
   */
  helloIsDue(nowMs: number): boolean {
    if (this.#repliesSinceHello === 0) return false;
    return (
      this.#repliesSinceHello >= this.#options.helloAfterReplies || this.#nextNeedsConfirmedReplies(nowMs)
    );
  }

  /**
   * Whether the client must take a new ID now, for the sign-in that waits. The replies under the old ID are
   * confirmed first, because the cluster holds the mailbox messages in them until then.
   */
  get needsNewId(): boolean {
    return this.#repliesSinceHello === 0 && this.#renewalStep === 'take-new-id';
  }

  get #renewalStep(): RenewalStep {
    return this.#renewal.nextStep(this.#shown.login);
  }

  /** Returns the floor for a `hello` that confirms all replies so far. The caller must send it. */
  confirmReplies(): number {
    this.#repliesSinceHello = 0;
    this.#confirmBelow = Math.max(this.#confirmBelow, this.#floor);
    return this.#floor;
  }

  /**
   * The highest floor that a `hello` may have. Nodes answer a query whatever its number is. So a pipelined
   * one does not hold the floor below the writes that have overtaken it.
   */
  get #floor(): number {
    const outbox = this.#outbox;
    if (this.#options.pipelining !== 'queries') return outbox.lowestUnanswered;
    return unansweredWrite(outbox)?.number ?? outbox.nextNumber;
  }

  /**
   * The floor for a ping. Usually it repeats the last one, because a node logs a `hello` that raises it. It
   * rises only for replies that should not wait for `helloIsDue`.
   */
  get pingFloor(): number {
    return Math.min(this.#confirmBelow, this.#floor);
  }

  /** Makes a `hello` due at once, by raising the count of unconfirmed replies to its limit. */
  #forceHello(): void {
    this.#repliesSinceHello = this.#options.helloAfterReplies;
  }

  /** Has the pings confirm this command, as soon as all earlier ones are answered too. */
  #confirmSoon({ number }: NumberedCommand): void {
    this.#confirmBelow = Math.max(this.#confirmBelow, number + 1);
  }

  /** Validates a user's command and queues it, or emits `refused`. Events call the request ID `ticket`. */
  enqueue(command: CommandInput): 'accepted' | 'refused' {
    const { requestId, line } = command;
    const problem = validateLine(line, this.#options.maxCommandBytes);
    if (problem !== undefined) {
      this.#emit({ kind: 'refused', ticket: requestId, reason: 'invalid', text: problem });
      return 'refused';
    }
    if (this.#outbox.add(command) === 'full') {
      const text = `Too many pending commands (${this.#options.maxWaiting}). Wait for some replies, then try again.`;
      this.#emit({ kind: 'refused', ticket: requestId, reason: 'outbox-full', text });
      return 'refused';
    }
    this.#firstDeadlineMs = Math.min(this.#firstDeadlineMs, command.deadlineMs ?? Infinity);
    return 'accepted';
  }

  /** Returns the lines that may be sent now, in order, and marks them as sent. */
  linesToSend(hello: HelloState, nowMs: number): readonly string[] {
    const takeNext = (): NumberedCommand | undefined => {
      const step = this.#renewalStep;
      if (step === 'take-new-id') return undefined;
      if (step === 'check-login') return this.#outbox.numberLoginCheck(LOGIN_CHECK);

      if (this.#options.pipelining === 'queries') return this.#nextWriteOrQuery(hello, nowMs);
      return this.#nextToSend(nowMs);
    };

    this.#renewal.onReady();
    const lines: string[] = [];
    for (let next = takeNext(); next !== undefined; next = takeNext()) {
      this.#outbox.markSent(next);
      if (changesLogin(next.line)) this.#shown.loginBecomesUncertain();
      lines.push(`#${next.number}|${next.line}`);
    }
    return lines;
  }

  isPipelinedQuery(line: string): boolean {
    return this.#options.pipelining === 'queries' && isQuery(line);
  }

  onReplyLine(number: number, text: string): LinkAction {
    const command = this.#outbox.get(number);
    if (command === undefined) return NO_ACTION;
    command.replyLength += text.length;
    if (command.replyLength > this.#options.maxReplyBytes)
      return { kind: 'disconnect', why: 'its reply exceeded the size limit' };
    command.replyLines.push(text);
    return NO_ACTION;
  }

  /**
   * Handles the last line of a reply. Its code is final, or asks for a retry at another node (`in-doubt`,
   * `not-here`) or at this one (`not-now`).
   */
  onReplyEnd(number: number, code: string, text: string, nowMs: number): LinkAction {
    const command = this.#outbox.get(number);
    if (command === undefined) return NO_ACTION;

    const verdict = verdictOf(code);
    switch (verdict) {
      case 'final':
        return this.#onFinalReply(command, code, text, nowMs);
      case 'in-doubt':
      case 'not-here':
        if (verdict === 'in-doubt') command.doubt = 'possible';
        this.#scheduleRetry(command, code, text, nowMs);
        return { kind: 'try-another', why: text };
      case 'not-now':
        this.#scheduleRetry(command, code, text, nowMs);
        return NO_ACTION;
      case 'replaced':
      case 'expired':
        return { kind: verdict };
      default:
        return verdict satisfies never;
    }
  }

  /** Emits a pushed message, unless it is a duplicate or must wait until the login is certain. */
  onPush(message: PushedMessage, nowMs: number): void {
    const { id } = message;
    if (isConversationLine(message) && this.#shown.isLoginUncertain) {
      this.#deferredLines.push(message);
      return;
    }

    this.#shown.checkTime(id, Date.parse(message.time));
    const novelty = isConversationLine(message)
      ? this.#shown.recordDevicePush(id, nowMs, message.conversation.startsWith('#') ? 'room' : 'direct')
      : this.#shown.recordPush(id, nowMs);
    if (novelty === 'new') this.#emit({ kind: 'message', message });
  }

  onLogoutNotice(): void {
    this.#hasLogoutNotice = true;
    this.#shown.loggedOut();
  }

  connectionLost(): void {
    this.#hasLogoutNotice = false;
    this.#deferredLines = [];
    this.#outbox.connectionLost();
    this.#shown.connectionLost();
    this.#renewal.onConnectionLost();
  }

  /**
   * Resets the session after it expired in the cluster. Reports the commands in doubt, and requeues those
   * that certainly did not run.
   */
  resetSession(nowMs: number): void {
    const wasLoggedInAs = this.#shown.login;
    const inDoubt = this.#outbox.resetSession();
    const text = "The client's session has expired. The command may have run, and will not be retried.";
    for (const command of inDoubt) this.#replyToUser(command, 'expired', text);
    this.#settleLogin({ kind: 'changed', login: null }, nowMs);
    this.#shown.sessionExpired();
    this.#emit({ kind: 'expired', uncertain: inDoubt.map(({ line }) => line), wasLoggedInAs });
  }

  /** Starts over under a new client ID. No command may have a number. The shown messages are remembered. */
  onNewId(): void {
    this.#outbox.resetSession();
    this.#confirmBelow = FLOOR_OF_USED_CLIENT;
    this.#renewal.onNewId();
  }

  /** Gives up commands that have reached their deadline. */
  giveUpDue(nowMs: number): LinkAction {
    if (nowMs < this.#firstDeadlineMs) return NO_ACTION;
    const action = this.#giveUpMatching(({ deadlineMs }) => (deadlineMs ?? Infinity) <= nowMs, nowMs);
    this.#firstDeadlineMs = this.#earliestDeadlineMs();
    return action;
  }

  /** Gives up the command with this request ID, if it is unanswered. */
  giveUp(requestId: number, nowMs: number): LinkAction {
    return this.#giveUpMatching((command) => command.requestId === requestId, nowMs);
  }

  /** Gives up the commands that were never sent, or only those that match. */
  giveUpUnsent(matches: (command: WaitingCommand) => boolean = () => true): void {
    const waiting = this.#outbox.waiting.filter(matches);
    this.#outbox.dropWaiting(new Set(waiting));
    for (const command of waiting) this.#emitReply(command, null, 'unavailable', [], GAVE_UP_NOT_RUN);
  }

  /** Reports the unanswered commands when the client closes. */
  close(): void {
    if (this.#options.atClose === 'keep') return this.#reportSavedCommands();
    for (const command of this.#outbox.numbered) this.#replyToUser(command, ...giveUpReply(command));
    for (const command of this.#outbox.waiting)
      this.#emitReply(command, null, 'unavailable', [], GAVE_UP_NOT_RUN);
    this.#outbox.resetSession();
    this.#outbox.dropWaiting(new Set(this.#outbox.waiting));
    this.#firstDeadlineMs = Infinity;
  }

  /**
   * Returns the next time at which to act without an input; Infinity if none. Past times are ignored, because
   * overdue work is waiting for the connection or a reply.
   */
  wakeAtMs(nowMs: number): number {
    const times = [this.#firstDeadlineMs, this.#acknowledgeAtMs, this.#outbox.nextRetryMs(nowMs)];
    return Math.min(...times.filter((atMs) => atMs > nowMs));
  }

  /**
   * Returns the next command that may be sent. Resends go before new commands. Nothing is sent behind a login
   * change that is in flight, or while an earlier command waits for the time of its retry (`blocked`).
   */
  #nextToSend(nowMs: number): NumberedCommand | undefined {
    const freeSlots = this.#options.maxInFlight - this.#outbox.inFlight;
    if (freeSlots <= 0 || (this.#outbox.inFlight > 0 && this.#loginChangeInFlight())) return undefined;
    const resend = this.#outbox.nextToResend(nowMs);
    if (resend.kind === 'blocked') return undefined;
    if (resend.kind === 'command') return this.#maySend(resend.command.line) ? resend.command : undefined;

    const first = this.#outbox.waiting[0];
    const acknowledgement = this.#nextAcknowledgement(first, nowMs);
    if (acknowledgement !== undefined) return acknowledgement;
    if (first === undefined) return undefined;

    if (lookupFor(first.line) !== null) return this.#outbox.numberLookup();
    return this.#maySend(first.line) ? this.#outbox.number(first) : undefined;
  }

  /** Returns the next command that a client with `pipelining: 'queries'` may send. */
  #nextWriteOrQuery(hello: HelloState, nowMs: number): NumberedCommand | undefined {
    const outbox = this.#outbox;
    const withNumber = (command: NumberedCommand | WaitingCommand): NumberedCommand =>
      'number' in command ? command : outbox.number(command);

    // An acknowledgement is a write too.
    if (hello === 'answered' && unansweredWrite(outbox) === undefined) {
      const acknowledgement = this.#nextAcknowledgement(outbox.waiting[0], nowMs);
      if (acknowledgement !== undefined) return acknowledgement;
    }

    const write = nextWrite(outbox, hello, nowMs);
    if (write !== undefined && this.#maySend(write.line)) return withNumber(write);

    const query = outbox.inFlight < this.#options.maxInFlight ? nextQuery(outbox, nowMs) : undefined;
    return query && withNumber(query);
  }

  /** Numbers and returns an acknowledgement, if one is due before the `first` waiting command. */
  #nextAcknowledgement(first: WaitingCommand | undefined, nowMs: number): NumberedCommand | undefined {
    // Acknowledge shown messages before the login may change, because that is impossible afterwards.
    const acknowledgeFirst =
      first !== undefined &&
      changesLogin(first.line) &&
      this.#acknowledgedBefore !== first &&
      !this.#outbox.isAcknowledging;
    if (acknowledgeFirst || this.#acknowledgementIsDue(nowMs)) {
      if (acknowledgeFirst) this.#acknowledgedBefore = first;
      const acknowledgement = this.#shown.queue.next();
      if (acknowledgement !== null) return this.#outbox.numberAcknowledgement(acknowledgement);
    }
    return undefined;
  }

  /**
   * A login change waits until nothing is in flight. Deleting an account and `bye` also wait until all
   * replies are confirmed.
   */
  #maySend(line: string): boolean {
    if (needsConfirmedReplies(line) && this.#repliesSinceHello > 0) return false;
    return !changesLogin(line) || this.#outbox.inFlight === 0;
  }

  #nextNeedsConfirmedReplies(nowMs: number): boolean {
    if (this.#outbox.inFlight > 0) return false;
    if (this.#renewalStep === 'take-new-id') return true;

    const resend = this.#outbox.nextToResend(nowMs);
    if (resend.kind === 'blocked') return false;
    const line = resend.kind === 'command' ? resend.command.line : this.#outbox.waiting[0]?.line;
    return line !== undefined && needsConfirmedReplies(line);
  }

  #loginChangeInFlight(): boolean {
    return this.#outbox.numbered.some(
      ({ sendState, line }) => sendState.kind === 'sent' && changesLogin(line),
    );
  }

  #acknowledgementIsDue(nowMs: number): boolean {
    const { waitingSinceMs, readCount, isUrgent } = this.#shown.queue.status;
    if (waitingSinceMs === null || this.#outbox.isAcknowledging) return false;

    const { ackAfterMessages, ackAfterRoomLines = defaultLimits.ackAfterRoomLines } = this.#options;
    const maxUnacknowledged = isUrgent ? ackAfterMessages : ackAfterRoomLines;
    return readCount >= maxUnacknowledged || nowMs >= this.#acknowledgeAtMs;
  }

  /** When an acknowledgement is due without further messages. Lines of rooms wait for any length of time. */
  get #acknowledgeAtMs(): number {
    const { waitingSinceMs, isUrgent } = this.#shown.queue.status;
    return waitingSinceMs !== null && isUrgent ? waitingSinceMs + this.#options.ackAfterMs : Infinity;
  }

  #scheduleRetry(command: NumberedCommand, code: string, text: string, nowMs: number): void {
    const { retryMinMs: minMs, retryMaxMs: maxMs, random } = this.#options;
    this.#outbox.retryAt(command, nowMs + backoffMs({ minMs, maxMs, random }, command.refusedTries + 1));
    // `busy` may mean that the cluster stores too many replies. A hello lets it discard them.
    this.#forceHello();
    // Tell the user of the delay only at the command's first refusal, which `retryAt` has just counted.
    if (command.refusedTries === 1 && command.purpose.kind === 'user')
      this.#emit({ kind: 'status', status: { kind: 'held', code, text } });
  }

  #onFinalReply(command: NumberedCommand, code: string, text: string, nowMs: number): LinkAction {
    this.#repliesSinceHello += this.isPipelinedQuery(command.line) ? QUERY_REPLY_WEIGHT : 1;
    this.#outbox.settle(command);
    if (readsMailbox(command.line)) this.#confirmSoon(command);

    // The cluster does not store every refusal. An earlier attempt that travels behind a late `hello` could
    // then still run, until the floor has passed it.
    const mayRunLate = code !== 'ok' && command.doubt === 'possible' && !isQuery(command.line);
    if (mayRunLate && this.#options.pipelining === 'queries') this.#forceHello();

    if (command.purpose.kind === 'acknowledge') {
      const acknowledgement = command.purpose.what;
      const reply = command.doubt === 'possible' ? 'stored' : 'fresh';
      // A refused acknowledgement is not repeated, and its IDs are kept.
      if (code === 'ok') this.#shown.acknowledged(acknowledgement, nowMs, reply);
      else this.#shown.queue.remove(acknowledgement.covers, nowMs);
      return NO_ACTION;
    }

    if (command.purpose.kind === 'login-check') {
      if (code === 'denied') this.#shown.loggedOut();
      this.#renewal.onLoginChecked();
      return NO_ACTION;
    }

    if (command.purpose.kind === 'lookup') this.#onLookupReply(command, code, text);
    this.#replyToUser(command, code, text);
    return changesLogin(command.line) ? this.#onLoginReply(command, code, text, nowMs) : NO_ACTION;
  }

  /** Advances the pending edits that wait for this lookup. */
  #onLookupReply({ line: lookup, replyLines }: NumberedCommand, code: string, text: string): void {
    for (const edit of this.#outbox.waitingForThisLogin.filter(({ line }) => lookupFor(line) === lookup)) {
      const line = afterLookup(edit.line, code, replyLines);

      // With the address, the line may be too long.
      const problem = line === null ? text : validateLine(line, this.#options.maxCommandBytes);
      if (line !== null && problem === undefined) {
        this.#outbox.rewrite(edit, line);
        continue;
      }

      this.#outbox.dropWaiting(new Set([edit]));
      this.#emitReply(edit, null, line === null ? code : 'invalid', [], problem ?? text);
    }
  }

  /**
   * Applies the reply to a command that may have changed the login: a login, the deletion of an account, or
   * `bye`.
   */
  #onLoginReply({ line, doubt }: NumberedCommand, code: string, text: string, nowMs: number): LinkAction {
    const effect = loginEffect(line);
    const previousLogin = this.#shown.login;

    const deletesOwnAccount =
      effect.kind === 'delete' && effect.id.toLowerCase() === previousLogin?.toLowerCase();
    let outcome: LoginOutcome = { kind: 'unchanged' };
    // The ID is empty for a login in which only the reply names the account.
    if (code === 'ok' && effect.kind === 'login')
      outcome = { kind: createsAccount(line) ? 'created' : 'changed', login: effect.id || idInReply(text) };
    if (code === 'ok' && deletesOwnAccount) outcome = { kind: 'changed', login: null };
    const ownership = this.#settleLogin(outcome, nowMs);

    if (effect.kind === 'bye' && code === 'ok') return { kind: 'said-bye' };

    // The reply to a resent login may be a stored one, and the notice of a logout may be newer. A new
    // connection repeats that notice if it still holds.
    const mayHaveEnded =
      code === 'ok' && effect.kind === 'login' && doubt === 'possible' && this.#hasLogoutNotice;
    return ownership === 'unclear' || mayHaveEnded ? { kind: 'reconnect' } : NO_ACTION;
  }

  /**
   * Ends the uncertainty about the login, and shows the deferred lines. Returns `unclear` if they could
   * belong to either the old or the new account. The caller then reconnects, and the new connection delivers
   * them again.
   */
  #settleLogin(outcome: LoginOutcome, nowMs: number): 'clear' | 'unclear' {
    const previousLogin = this.#shown.login;
    const lines = this.#deferredLines;
    this.#deferredLines = [];

    this.#renewal.onLoginSettled();
    const ownership = this.#shown.loginSettled(outcome, nowMs);
    if (lines.length === 0) return ownership;
    // If an account's login has ended, the lines are dropped. After a logout, nobody is left to show them to.
    // After a switch to another account, they could belong to either.
    if (outcome.kind !== 'unchanged' && previousLogin !== null)
      return outcome.login === null ? 'clear' : 'unclear';
    for (const line of lines) this.onPush(line, nowMs);
    return ownership;
  }

  /** Gives up the user's commands that match. Reconnects if that leaves the login in doubt. */
  #giveUpMatching(matches: (command: WaitingCommand) => boolean, nowMs: number): LinkAction {
    let action = NO_ACTION;
    for (const command of this.#outbox.numbered) {
      if (command.purpose.kind !== 'user' || !matches(command.purpose.command)) continue;
      if (this.#giveUpSent(command, nowMs) === 'login-in-doubt') action = { kind: 'reconnect' };
    }

    this.giveUpUnsent(matches);
    return action;
  }

  #giveUpSent(command: NumberedCommand, nowMs: number): 'login-in-doubt' | 'done' {
    const [code, text] = giveUpReply(command);
    this.#outbox.settle(command);
    this.#replyToUser(command, code, text);
    // The `hello` confirms this command's number, and the cluster will never execute the command after that.
    this.#forceHello();
    this.#confirmSoon(command);

    if (!changesLogin(command.line)) return 'done';

    // A repeated login leaves the client in the same account, whether or not it has run.
    const effect = loginEffect(command.line);
    const isRepeated =
      effect.kind === 'login' && effect.id.toLowerCase() === this.#shown.login?.toLowerCase();
    const inDoubt = code === 'unknown';
    const isKnown = !inDoubt || isRepeated;
    this.#settleLogin(isKnown ? { kind: 'unchanged' } : { kind: 'changed', login: null }, nowMs);
    return inDoubt ? 'login-in-doubt' : 'done';
  }

  /** Reports the commands that are saved for the next run with the code `kept`, and gives up the others. */
  #reportSavedCommands(): void {
    const text = 'No reply yet. The command is saved, and will be retried at the next start.';
    for (const command of this.#outbox.numbered)
      if (isSignInForm(command.line)) this.#replyToUser(command, ...giveUpReply(command));
      else this.#replyToUser(command, 'kept', text);

    this.giveUpUnsent(({ line }) => isSignInForm(line));
    for (const command of this.#outbox.waiting) this.#emitReply(command, null, 'kept', [], text);
  }

  #replyToUser(command: NumberedCommand, code: string, text: string): void {
    if (command.purpose.kind !== 'user') return;
    this.#emitReply(command.purpose.command, command.number, code, command.replyLines, text);
  }

  #emitReply(
    { requestId, line }: WaitingCommand,
    number: ClientReply['number'],
    code: string,
    lines: readonly string[],
    text: string,
  ): void {
    this.#emit({ kind: 'reply', reply: { ticket: requestId, number, line, code, lines, text } });
  }

  #earliestDeadlineMs(): number {
    let earliest = Infinity;
    for (const { deadlineMs } of this.#outbox.waiting) earliest = Math.min(earliest, deadlineMs ?? Infinity);
    for (const { purpose } of this.#outbox.numbered) {
      if (purpose.kind === 'user') earliest = Math.min(earliest, purpose.command.deadlineMs ?? Infinity);
    }
    return earliest;
  }
}

/** The final code and text for a command that is given up, depending on whether it may have run. */
function giveUpReply({ doubt, sendState }: NumberedCommand): readonly [code: string, text: string] {
  return doubt === 'possible' || sendState.kind === 'sent'
    ? ['unknown', GAVE_UP_IN_DOUBT]
    : ['unavailable', GAVE_UP_NOT_RUN];
}
