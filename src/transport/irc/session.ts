/*
 * One IRC client's session. It reads the client's lines, runs them as commands one at a time, and writes the
 * replies. Commands become requests to "the chat", over in-process connections (`links`) that use the chat's
 * own line protocol. The parts in the session's fields do the specific work. For example, `registration` logs
 * the client in, and `feed` delivers messages.
 */

import { countBytes } from '../../base/work.ts';
import type { ConversationViews } from '../../chat/views/conversation-views.ts';
import { NO_MESSAGE, type AccountIndex } from '../../chat/ids.ts';
import { TokenBucket } from '../rate-limits.ts';
import { recordQuit } from './accounts.ts';
import { Reactions } from './conversation-lines.ts';
import { Capabilities, MultilineInput, Responses } from './ircv3.ts';
import { ChatLinks, handlePush, type ChatReply } from './chat-link.ts';
import { dispatch } from './commands/index.ts';
import { Feed } from './feed.ts';
import { GuestNotices } from './guest-notices.ts';
import { temporaryAccountNamed } from './irc-records.ts';
import { HOST, isSameName, type IrcContext } from './irc-context.ts';
import type { IrcEvent } from './irc-events.ts';
import {
  LineReader,
  formatIrcLine,
  parseIrcLine,
  type IrcLine,
  type ReadLine,
  type ServerLine,
} from './irc-line.ts';
import { Jobs, type IrcJob } from './commands/command.ts';
import { Registration } from './registration.ts';
import { RoomList, PresenceWatch } from './room-list.ts';
import type { CloseTiming, SessionOutput } from './session-output.ts';
import { parseFields } from '../../client/rooms.ts';
import { HIT_A_BUG } from '../pipe/failure-reasons.ts';

/**
 * The rate limit for commands. Floods are throttled instead of disconnected, because a reconnecting client
 * sends several commands for each room.
 */
const RATE_LIMIT = { perSecond: 10, atOnce: 60 };
/** The rate-limit cost, in commands, of each line that is sent in a reply or only examined. */
const COST_OF_LINE = 1 / 100;
/** The most input bytes to buffer. Above that, the socket is not read. */
const MAX_INPUT_BYTES = 16 * 1_024;
/** How long a new client may take for IRC's handshake, which ends with the welcome. */
const REGISTER_WITHIN_MS = 30_000;
/** How long a welcomed client may take to log in, which allows for typing the password. */
const IDENTIFY_WITHIN_MS = 120_000;
/** The most commands queued before a login. */
const MAX_POSTPONED = 30;
/** The memory of a text that the session keeps, besides its characters. */
const TEXT_OVERHEAD_BYTES = 32;
/** How long a closing session waits for the client to confirm the last lines. */
const CLOSE_TIMEOUT_MS = 1_000;
/** A client that is idle for this long gets a `PING`. After twice this time, it is disconnected. */
const IDLE_PING_MS = 120_000;

/** The logged-in user. */
export interface Person {
  readonly name: string;
  readonly index: AccountIndex;
  /** A temporary account has no password, and is deleted when the connection ends. */
  readonly isTemporary: boolean;
}

/**
 * The state of one IRC connection, without I/O. Input from the client and the chat is buffered until `work`
 * processes it. That happens a few lines at a time, so that no client delays others, and pauses while the
 * client does not read its output.
 */
export class IrcSession {
  readonly context: IrcContext;
  readonly capabilities = new Capabilities();
  readonly responses: Responses;
  readonly registration: Registration;
  readonly rooms: RoomList;
  readonly feed: Feed;
  readonly watch: PresenceWatch;
  readonly reactions: Reactions;
  readonly guestNotices = new GuestNotices(this);
  readonly #multiline = new MultilineInput(this);
  readonly openedAtMs: number;
  person: Person | null = null;
  /** The temporary account on the older chat connection, while the client switches to another account. */
  formerPerson: Person | null = null;
  /** Whether the client has replied or reacted to a message by its ID. */
  hasReplied = false;
  /**
   * `registering` lasts until the welcome, and `open` means logged in. `unauthenticated` means that the
   * client was welcomed without a login, so that it can identify to NickServ.
   */
  state: 'registering' | 'unauthenticated' | 'open' | 'ended' = 'registering';
  readonly #output: SessionOutput;
  readonly links: ChatLinks;
  readonly #reader = new LineReader();
  readonly #bucket: TokenBucket;
  readonly #jobs = new Jobs();
  /** Lines written or examined in the current step. */
  #linesInStep = 0;
  /**
   * How many operations the current command waits for, such as replies of the chat. The client's next command
   * starts only when none is left.
   */
  #pendingOperations = 0;
  /** How many chat commands the current command has sent. */
  #chatRequestCount = 0;
  /** The client's command whose first step is running. Jobs that start meanwhile belong to it. */
  #startingCommand: string | null = null;
  /** Set while `closeGracefully` waits for the client's last PONG. */
  #closing: { readonly why: string; readonly quitMessage: string; readonly untilMs: number } | null = null;
  #input: 'open' | 'ended' = 'open';
  /** Commands received before the login, to run after it. */
  #postponed: IrcLine[] = [];
  /** Callbacks that `tick` runs once their time has come. Each counts as a pending operation until then. */
  #delayed: { readonly atMs: number; readonly run: () => void }[] = [];
  #lastInputAtMs: number;
  /** The login deadline. Time spent waiting for the chat does not count. */
  #loginDueAtMs: number;
  /** Whether the client was sent a `PING` since its last input. */
  #isPinged = false;

  constructor(context: IrcContext, output: SessionOutput) {
    this.context = context;
    this.#output = output;
    this.openedAtMs = context.clock.nowMs();
    this.#lastInputAtMs = this.openedAtMs;
    this.#loginDueAtMs = this.openedAtMs + REGISTER_WITHIN_MS;
    this.#bucket = new TokenBucket(RATE_LIMIT, this.openedAtMs);
    this.links = new ChatLinks(output.openChat, (push) => handlePush(this, push));
    this.responses = new Responses((line) => this.write(line));
    this.registration = new Registration(this);
    this.rooms = new RoomList(this);
    this.feed = new Feed(this);
    this.watch = new PresenceWatch(this);
    this.reactions = new Reactions(this);
  }

  // ---- input ----

  /** Buffers bytes from the client. */
  received(bytes: Buffer): void {
    if (this.state === 'ended') return;
    this.#lastInputAtMs = this.context.clock.nowMs();
    this.#isPinged = false;
    this.#reader.push(bytes);
    this.#handleReceiptPong();

    // Count for the metrics that this input has to wait only because of the rate limit.
    if (this.#pendingOperations === 0 && this.#bucket.isEmpty(this.#lastInputAtMs))
      this.context.counts.slowed += 1;
  }

  /**
   * Handles a PONG that confirms delivered messages at once, because the connection may end before the
   * client's other lines are processed.
   */
  #handleReceiptPong(): void {
    if (this.state === 'open' && this.feed.receipts.isPingPending && this.#reader.begins('PONG ')) {
      const line = this.#reader.next();
      if (line?.kind === 'line')
        this.feed.receipts.onPong(parseIrcLine(line.text)?.params.at(-1) ?? '', this.#lastInputAtMs);
    }
  }

  /** Runs the session's timers. */
  tick(): void {
    if (this.state === 'ended') return;

    const nowMs = this.context.clock.nowMs();
    const isLoginOverdue =
      this.state !== 'open' && this.#pendingOperations === 0 && nowMs > this.#loginDueAtMs;
    if (isLoginOverdue) {
      this.close('login timed out');
      return;
    }

    if (this.#closing !== null && nowMs >= this.#closing.untilMs) this.#finishClosing();
    this.#runDelayed(nowMs);
    this.#checkSilence(nowMs);

    // The feed is held (paused) while the client switches accounts, among other times. The next two ticks
    // must wait then, because their commands would use up command numbers on the new chat connection.
    if (!this.feed.isHeld) {
      if (this.state === 'open') this.rooms.tick(nowMs);
      this.feed.tick(nowMs);
    }
    this.watch.tick();
  }

  /** Sends a `PING` to a client that has been silent for long, and closes the session if it stays silent. */
  #checkSilence(nowMs: number): void {
    // A client whose lines are still queued does not count as silent.
    if (this.#reader.hasLine) this.#lastInputAtMs = nowMs;

    const silentMs = nowMs - this.#lastInputAtMs;
    if (silentMs > 2 * IDLE_PING_MS) this.close('ping timeout');
    else if (silentMs > IDLE_PING_MS && !this.#isPinged) {
      this.#isPinged = true;
      this.write({ command: 'PING', params: [this.context.server] });
    }
  }

  /** Whether so much input from `side` is buffered that reading should pause. */
  isBusyWith(side: 'client' | 'chat'): boolean {
    return side === 'client' ? this.#reader.heldBytes > MAX_INPUT_BYTES : this.links.isBusy;
  }

  /** The size of the buffered input from the client and from the chat, and of what is kept of commands. */
  get heldBytes(): number {
    let bytes = this.#reader.heldBytes + this.links.bufferedCharacters + this.feed.bufferedCharacters;
    for (const texts of [this.watch.names, ...this.#postponed.map(({ params }) => params)])
      for (const { length } of texts) bytes += TEXT_OVERHEAD_BYTES + length;
    return bytes;
  }

  /** Whether accounts without a password may be created here. */
  get temporaryAccounts(): 'welcome' | 'refused' {
    return this.#output.temporaryAccounts;
  }

  #handleEndedLink(): void {
    // A client that switches accounts has a second chat connection. If only that one was lost, the client
    // keeps its temporary account.
    if (this.links.failEndedLink() === 'all') this.close('this node is restarting or unavailable');
  }

  /** Handles the end of the client's input. Commands already received are still run. */
  inputEnded(): void {
    this.#input = 'ended';
    if (!this.#reader.hasLine && this.#pendingOperations === 0 && this.#jobs.isIdle) this.clientEnded();
  }

  /** Ends the session because the client has disconnected. */
  clientEnded(): void {
    this.#teardown('connection closed', 'at-once');
  }

  #finishClosing(): void {
    if (this.#closing !== null) this.close(this.#closing.why, this.#closing.quitMessage);
  }

  // ---- scheduling ----

  /** Whether `work` can make progress now. */
  get hasWork(): boolean {
    if (this.state === 'ended') return false;
    // With a full output, only the end of a chat connection is handled. Otherwise a client that reads nothing
    // could keep a node from stopping.
    if (this.#output.isFull) return this.links.hasEnded;
    if (this.#jobs.isLoading) return false;
    return !this.#jobs.isIdle || this.links.hasLine || this.links.hasEnded || this.#canRunCommand;
  }

  /** Works until about `lines` lines were written or examined. @returns the actual number. */
  work(lines: number): number {
    let linesDone = 0;
    while (linesDone < lines && this.hasWork) {
      // A step counts as one line, plus those that it writes or examines.
      this.#linesInStep = 1;
      this.#step();
      this.#endReplyIfDone();
      // A graceful close waits only for the PONG that confirms the last lines.
      if (!this.feed.receipts.isPingPending) this.#finishClosing();
      linesDone += this.#linesInStep;
    }
    if (this.#input === 'ended') this.inputEnded();
    return linesDone;
  }

  /** Starts a job, which runs before any further input is processed. */
  startJob(job: IrcJob): void {
    this.#jobs.begin(this.#startingCommand === null ? job : this.#attemptJob(this.#startingCommand, job));
  }

  /**
   * Charges the current step and the rate limit for items that were examined but not sent, such as members of
   * a room. Ten items cost as much as one line that is sent.
   */
  chargeWork(items: number): void {
    const lines = items / 10;
    this.#linesInStep += lines;
    this.#bucket.take(lines * COST_OF_LINE);
  }

  /**
   * Does the most urgent piece of work: a running job, then output of the chat, then the client's next
   * command. With a full output, `hasWork` is true only if a chat connection has ended.
   */
  #step(): void {
    if (this.#output.isFull) this.#handleEndedLink();
    else if (!this.#jobs.isIdle) this.#jobs.step(() => this.#output.wake?.());
    else if (this.links.hasLine) this.links.processLine();
    else if (this.links.hasEnded) this.#handleEndedLink();
    else if (this.state === 'open' && this.#postponed.length > 0) this.#execute(this.#postponed.shift());
    else this.#readCommand();
  }

  /** Takes the client's next line, charges it to the rate limit, and handles it. */
  #readCommand(): void {
    const line = this.#reader.next();
    if (line === null) return;

    this.context.counts.countLine('in');
    this.#bucket.take();
    this.#chatRequestCount = 0;
    this.#attempt('*', () => this.#handleLine(line));
  }

  get #canRunCommand(): boolean {
    const isWithinRateLimit = this.#closing !== null || !this.#bucket.isEmpty(this.context.clock.nowMs());
    const hasCommand = this.#reader.hasLine || (this.state === 'open' && this.#postponed.length > 0);
    return this.#pendingOperations === 0 && hasCommand && isWithinRateLimit;
  }

  /** Ends the reply to the current command if nothing is pending. */
  #endReplyIfDone(): void {
    if (this.#pendingOperations === 0 && this.#jobs.isIdle) this.responses.end();
  }

  // ---- output ----

  /** Sends a line that belongs to no reply, such as a message from another user. */
  write(line: ServerLine): void {
    if (this.state === 'ended') return;
    this.#linesInStep += 1;
    this.context.counts.countLine('out');
    const text = formatIrcLine(line, this.context.server);
    countBytes(text.length);
    this.#output.toClient(text);
  }

  /** Sends a line as part of the reply to the current command. */
  answer(line: ServerLine): void {
    this.#bucket.take(COST_OF_LINE);
    this.responses.add(line);
  }

  /** Sends a numeric reply, with the client's nick as the first parameter. */
  reply(numeric: string, ...params: readonly string[]): void {
    this.answer({ command: numeric, params: [this.nick, ...params] });
  }

  /** Sends a machine-readable error (IRCv3 standard replies). */
  fail(command: string, code: string, ...params: readonly string[]): void {
    this.answer({ command: 'FAIL', params: [command, code, ...params] });
  }

  /** Sends a command to the chat. The client's next command waits for the answer. */
  request(command: string, callback: (reply: ChatReply) => void): void {
    this.#pendingOperations += 1;
    this.#chatRequestCount += 1;
    // `JOIN #a,#b,#c` costs as much as three commands.
    if (this.#chatRequestCount > 1) this.#bucket.take();
    this.links.first.request(command, (reply) => {
      this.#pendingOperations -= 1;
      this.#resetLoginDeadline();
      if (this.state !== 'ended') callback(reply);
    });
  }

  #resetLoginDeadline(): void {
    const ms = this.state === 'unauthenticated' ? IDENTIFY_WITHIN_MS : REGISTER_WITHIN_MS;
    this.#loginDueAtMs = this.context.clock.nowMs() + ms;
  }

  /** Marks the client as welcomed but not logged in. */
  markUnauthenticated(): void {
    this.state = 'unauthenticated';
    this.#resetLoginDeadline();
  }

  /**
   * Sends a chat command that adds a line to a conversation. The client gets that line in the reply, and not
   * again from the feed.
   */
  requestAndEcho(
    command: string,
    onRefused: (reply: ChatReply) => void,
    done: () => void = () => undefined,
  ): void {
    this.feed.hold();
    this.request(command, (reply) => {
      if (reply.code === 'ok') {
        this.feed.echoOwn(Number(parseFields(reply.lines[0] ?? '').get('id') ?? NO_MESSAGE));
        done();
      } else onRefused(reply);
      this.feed.release();
    });
  }

  /** Runs a callback after a delay. The client's next command waits for it. */
  runAfter(ms: number, run: () => void): void {
    this.#pendingOperations += 1;
    this.#delayed.push({ atMs: this.context.clock.nowMs() + ms, run });
  }

  #runDelayed(nowMs: number): void {
    const due = this.#delayed.filter(({ atMs }) => atMs <= nowMs);
    if (due.length === 0) return;
    this.#delayed = this.#delayed.filter((entry) => !due.includes(entry));
    for (const { run } of due) {
      this.#pendingOperations -= 1;
      run();
    }
    this.#endReplyIfDone();
  }

  /** Sends a command to the chat without blocking the client's next command. */
  requestInBackground(command: string, callback: (reply: ChatReply) => void = () => undefined): void {
    this.links.first.request(command, callback);
  }

  /**
   * Closes the session after the client has confirmed the lines it was sent, or after a timeout. Its next
   * connection would get unconfirmed lines again.
   */
  closeGracefully(why: string, quitMessage = why): void {
    // A temporary account has no next connection, and a client that reads nothing would not see the PING.
    const hasAccount = this.state === 'open' && this.person?.isTemporary === false;
    if (!hasAccount || this.feed.receipts.isAllConfirmed || this.#output.isFull) {
      this.close(why, quitMessage);
      return;
    }

    const nowMs = this.context.clock.nowMs();
    this.#closing = { why, quitMessage, untilMs: nowMs + CLOSE_TIMEOUT_MS };
    this.feed.receipts.sendPing(nowMs);
  }

  /** Closes the session at the client's request. */
  quit(why: string, quitMessage: string): void {
    // The client may reconnect as soon as the connection closes, so a temporary account must be gone then.
    if (this.person?.isTemporary === true) this.close(why, quitMessage, 'after-chat');
    else this.closeGracefully(why, quitMessage);
  }

  /** Closes the session. `why` goes to the client, and `quitMessage` is the quit message that others see. */
  close(why: string, quitMessage = why, timing: CloseTiming = 'at-once'): void {
    if (this.state === 'ended') return;
    this.responses.end();
    this.write({ command: 'ERROR', params: [`Closing link: ${why}`] });
    this.#teardown(quitMessage, timing);
  }

  /**
   * Ends the session, announces the quit, and closes the chat connections. During a switch of accounts there
   * can be two temporary accounts to delete, `person` and `formerPerson`.
   */
  #teardown(why: string, timing: CloseTiming): void {
    if (this.state === 'ended') return;
    this.state = 'ended';
    this.#jobs.drop();
    const { person, formerPerson, context } = this;
    context.localClients.close(this);

    if (person?.isTemporary === false) {
      this.feed.receipts.acknowledgePostponed();
      recordQuit(this, person, why);
    }

    // Until the login of a switch has succeeded, `person` and `formerPerson` are the same account.
    const temporaryAccounts: Person[] = [];
    if (person?.isTemporary === true) temporaryAccounts.push(person);
    if (formerPerson?.isTemporary === true && formerPerson !== person) temporaryAccounts.push(formerPerson);

    // Deleting a temporary account shows as its QUIT, so the other nodes need the quit messages first. That
    // is why `endLinks`, which deletes the accounts, runs only once the last quit has been broadcast.
    const endLinks = (): void => {
      if (this.formerPerson !== null) this.links.endTemporary(this.formerPerson.name);
      if (person?.isTemporary === true && person !== formerPerson) this.links.first.endTemporary(person.name);
      this.links.end();
    };
    if (temporaryAccounts.length === 0) endLinks();
    for (const temporary of temporaryAccounts)
      recordQuit(this, temporary, why, temporary === temporaryAccounts.at(-1) ? endLinks : undefined);

    this.#output.end(timing);
  }

  /** Deletes the client's former temporary account. The client's next command waits for that. */
  endTemporary(temporary: Person, why: string, callback: () => void): void {
    this.#pendingOperations += 1;
    recordQuit(this, temporary, why, () => {
      // Clear this first, because another client may take the name a moment later.
      this.formerPerson = null;
      this.links.endTemporary(temporary.name, () => {
        this.#pendingOperations -= 1;
        callback();
      });
    });
  }

  // ---- identity ----

  get nick(): string {
    return this.person?.name ?? this.registration.nick ?? '*';
  }

  get mask(): string {
    return this.maskOf(this.nick);
  }

  /** Notifies the other nodes, and then calls back. The client's next command waits. */
  notifyOtherNodes(ircEvent: IrcEvent, callback: () => void): void {
    this.waitFor((done) => this.context.otherNodes.broadcast(ircEvent, done), callback);
  }

  /** Starts an operation outside the session, and calls back when it is done. The next command waits. */
  waitFor(start: (done: () => void) => void, callback: () => void): void {
    // An operation with nothing to wait for is done synchronously. A later callback goes through `#delayed`,
    // so that it runs in the session's next tick.
    let isSynchronous = true;
    this.#pendingOperations += 1;
    start(() => {
      if (isSynchronous) {
        this.#pendingOperations -= 1;
        callback();
      } else this.#delayed.push({ atMs: 0, run: callback });
    });
    isSynchronous = false;
  }

  /**
   * Returns a hostmask such as `ann!ann@conclave`. All nodes agree on it, as bots recognize their owner by
   * it. A name with a space, such as `an operator`, is no nick and maps to the server's name.
   */
  maskOf(name: string): string {
    return name.includes(' ') ? this.context.server : `${name}!${this.userOf(name)}@${HOST}`;
  }

  /**
   * The `user` part of a hostmask. It comes from `USER` for a temporary account, and is otherwise the nick.
   */
  userOf(name: string): string {
    return temporaryAccountNamed(this.context, name)?.user ?? name;
  }

  isMe(name: string): boolean {
    return this.person !== null && isSameName(this.person.name, name);
  }

  /** Read-only access to the conversations. */
  get views(): ConversationViews {
    return this.context.chat.conversations();
  }

  get account(): AccountIndex {
    if (this.person === null) throw new Error('nobody is logged in');
    return this.person.index;
  }

  // ---- commands ----

  #handleLine(line: ReadLine): void {
    if (line.kind === 'too-long') {
      this.reply('417', 'Input line was too long');
      return;
    }
    if (line.kind === 'not-utf8') {
      const command = parseIrcLine(line.head)?.command ?? '*';
      this.fail(command, 'INVALID_UTF8', 'Your line was not sent, because it is not valid UTF-8');
      return;
    }

    const parsed = parseIrcLine(line.text);
    const combined = parsed === null ? null : this.#multiline.take(parsed);
    if (combined !== null) this.#execute(combined);
  }

  /** Returns the command's `labeled-response` label, or null if there is none. */
  labelOf(tags: IrcLine['tags']): string | null {
    return (this.capabilities.has('labeled-response') ? tags.get('label') : undefined) ?? null;
  }

  #execute(line: IrcLine | undefined): void {
    // While the session is closing, only the PONG that confirms the last lines is processed.
    if (line === undefined || (this.#closing !== null && line.command !== 'PONG')) return;
    this.responses.begin(this.labelOf(line.tags));
    this.#attempt(line.command, () => {
      const job = dispatch(this, line);
      if (job !== undefined) this.startJob(job);
    });
  }

  /** Runs the first step of a client's command. `command` is `*` while its line is not parsed yet. */
  #attempt(command: string, step: () => void): void {
    this.#startingCommand = command;
    try {
      step();
    } catch (error) {
      this.#failCommand(command, error);
    } finally {
      this.#startingCommand = null;
    }
  }

  *#attemptJob(command: string, job: IrcJob): IrcJob {
    try {
      yield* job;
    } catch (error) {
      this.#failCommand(command, error);
    }
  }

  /** Refuses a command that has thrown. If it may still take effect, the server closes the connection. */
  #failCommand(command: string, error: unknown): void {
    const mayTakeEffect = this.#chatRequestCount > 0 || this.#pendingOperations > 0;
    if (mayTakeEffect) throw error;

    this.context.failed(error);
    this.fail(command, 'INTERNAL_ERROR', HIT_A_BUG);
  }

  /** Queues a command until after the login. @returns `full` if the queue has no room. */
  postpone(line: IrcLine): 'postponed' | 'full' {
    if (this.#postponed.length >= MAX_POSTPONED) return 'full';

    // A copy of a parameter does not keep the rest of its line in memory.
    this.#postponed.push({ ...line, params: structuredClone(line.params) });
    return 'postponed';
  }
}
