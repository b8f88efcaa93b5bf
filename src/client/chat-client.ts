/*
 * The public interface of the client library (`ChatClient`), its callbacks, and `ChatShell`, which implements
 * the methods for accounts and plain messages on top of the connection logic in `ClientShell`.
 *
 * A client is either a "program", which receives only direct messages, or a "device", which receives every
 * line (message or event) of all its account's conversations. An account's mailbox holds its undelivered
 * direct messages, and its ID is its name followed by `123`.
 */

/// <reference lib="esnext.disposable" preserve="true" />
import type { AbortSignalLike } from '../base/arguments.ts';
import { idOfName } from '../chat/text/account-ids.ts';
import { defaultLimits, type ClientEvent, type ClientReply, type ClientStatus } from './client-types.ts';
import { ClientShell, type ClientPlatform, type CloseOutcome, type ShellOptions } from './client-shell.ts';
import { requestLine } from './request-lines.ts';
import {
  ClientError,
  accountId,
  assertAccount,
  assertOk,
  assertMessage,
  assertSignal,
  assertText,
  assertWholeNumber,
  readMailbox,
  readLogin,
  readNames,
  readSent,
  type Account,
  type CommandSender,
  type CommandOptions,
  type KeptMessage,
  type SentMessage,
} from './requests.ts';
import type { FileClient, MessageClient } from './messages.ts';
import { readChange, logoutReasonText, type Change } from './notices.ts';
import type { PeopleClient } from './people.ts';
import type { RoomClient } from './room-methods.ts';
import {
  asConversationLine,
  withPlainAuthor,
  isConversationLine,
  type ConversationLine,
  type PushedMessage,
} from './server-line.ts';
import { escapeText } from '../chat/text/visible-text.ts';
import { loginEffect, validateLine } from './outbox.ts';
import { Inbox } from './inbox.ts';

/**
 * A client of the cluster, for programs. It connects to a node, fails over to another when that one dies, and
 * runs each command once, in order. A method waits for the cluster's reply indefinitely, unless a signal or
 * `giveUpAfterMs` ends the wait. Methods reject with `ClientError`, whose `code` gives the reason.
 */
export interface ChatClient extends AccountClient, RoomClient, MessageClient, PeopleClient, FileClient {}

/** Methods for accounts, plain messages and the connection. */
export interface AccountClient {
  /**
   * Creates an account and logs in as it. Without a password, or with an empty one, anyone who knows its ID
   * can log in.
   */
  createAccount(name: string, password?: string, options?: CommandOptions): Promise<Account>;
  /**
   * Logs in, and logs out of the previous account. The cluster then sends the messages in the mailbox (see
   * `messages`).
   * @param account its name, or its ID, which is the name followed by 123. Pass the ID if the name itself
   * ends in 123.
   */
  login(account: string, password?: string, options?: CommandOptions): Promise<Account>;
  /**
   * Sends a message to a room, or to an account by its name or ID. Only a device (`as: 'device'`) can send a
   * text with line breaks. Offline recipients find it in their mailbox.
   */
  send(to: string, text: string, options?: CommandOptions): Promise<SentMessage>;
  /** Sends a raw command, as `command` does. */
  send(line: string): Promise<ClientReply>;
  /**
   * Sends a raw line of the pipe protocol (docs/reference/protocol.md, part 1), such as `3|wayne|hello`.
   * Resolves with the reply, even if it is a refusal (see `ClientReply.code`).
   */
  command(line: string, options?: CommandOptions): Promise<ClientReply>;
  /**
   * Yields each message for this client once, starting with those in the mailbox:
   *
   *     for await (const { from, text } of client.messages()) await client.send(from, `You said: ${text}`);
   *
   * A message counts as read when the loop asks for the next one. Until then the cluster keeps it, and a
   * program that dies while handling it gets it again. After a `break`, the last message counts as read when
   * messages are asked for again, or at `close`.
   *
   * The loop ends when the signal is aborted or the client closed, and throws `ClientError` (`LOGGED_OUT`) if
   * another client logs in as this account. With several loops, each message goes to one of them. Cannot be
   * combined with `onMessage`.
   */
  messages(options?: MessagesOptions): AsyncIterableIterator<PushedMessage>;
  /**
   * Marks a message as read, so that it is not delivered again. Only needed with `acknowledge: 'by-hand'`.
   */
  acknowledge(message: Pick<PushedMessage, 'id'>): void;
  /**
   * The names of all accounts, in order of their creation, or of those that match.
   * @param pattern a regular expression in RE2 syntax for the whole name: `J.*`.
   */
  listAccounts(pattern?: string, options?: CommandOptions): Promise<readonly string[]>;
  /**
   * Takes the messages out of an account's mailbox. An account without a password needs no login. A logged-in
   * client gets its messages from `messages`.
   * @param account its ID or its name. Default: the client's own.
   */
  readMail(account?: string, options?: CommandOptions): Promise<readonly KeptMessage[]>;
  /**
   * Permanently deletes an account, by default the client's own. Rejects with `NOT_EMPTY` while it has unread
   * messages. An account with a password needs a `login` within the last ten minutes.
   */
  deleteAccount(account?: string, options?: CommandOptions): Promise<void>;
  /** The last known ID of the account that the client is logged in as. */
  readonly account: string | null;
  /** The number of commands without a final reply. */
  readonly unanswered: number;
  /**
   * Stops accepting commands, ends all loops over `messages`, waits up to `waitMs` (default 5,000) for
   * outstanding replies, sends `bye` and disconnects. Commands that are still unanswered are rejected, or
   * left in the state file for the next run.
   */
  close(waitMs?: number): Promise<CloseOutcome>;
  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * A client that is a device of its account, made with `as: 'device'`. Its messages are lines of
 * conversations: what others say to the account and in its rooms, and what happens there.
 *
 *     for await (const { kind, conversation, from } of client.messages())
 *       if (kind === 'joined') await client.send(conversation, `Welcome, ${from}`);
 */
export interface DeviceClient extends ChatClient {
  messages(options?: MessagesOptions): AsyncIterableIterator<ConversationLine>;
}

/** Options of `messages`. */
export interface MessagesOptions {
  /** Ends the loop when it next asks for a message. */
  readonly signal?: AbortSignalLike | undefined;
  /**
   * When a message counts as read: when the next one is asked for, or when `acknowledge` is called with it.
   */
  readonly acknowledge?: 'on-next' | 'by-hand' | undefined;
}

/** Events of a client. An error thrown by a callback becomes an uncaught exception. */
export interface ClientCallbacks {
  /** Called once for each message. The message then counts as read, even if the callback throws. */
  readonly onMessage?: (message: PushedMessage) => void;
  /** Called when the connection status changes. Useful for logging. */
  readonly onStatus?: (status: ClientStatus) => void;
  /** The cluster has forgotten this client; see `ClientEvent`. Log in again. */
  readonly onExpired?: (event: Extract<ClientEvent, { kind: 'expired' }>) => void;
  /**
   * The new state of reactions, pins, read marks, receipts and presence. Changes during a reconnect are not
   * repeated.
   */
  readonly onChange?: (change: Change) => void;
  /** Called for each `!name|text` notice from a node, such as `logged-out` with its reason. */
  readonly onNotice?: (name: string, text: string) => void;
  /** A reply to a command of an earlier run, found in the state file. */
  readonly onLateReply?: (reply: ClientReply) => void;
}

/** Passes an event to the matching callback. */
export function runCallbacks(callbacks: ClientCallbacks, event: ClientEvent): void {
  switch (event.kind) {
    case 'reply':
      return callbacks.onLateReply?.(event.reply);
    case 'message':
      return callbacks.onMessage?.(event.message);
    case 'status':
      return callbacks.onStatus?.(event.status);
    case 'notice': {
      callbacks.onNotice?.(event.name, event.text);
      const change = callbacks.onChange === undefined ? null : readChange(event.name, event.text);
      if (change !== null) callbacks.onChange?.(change);
      return;
    }
    case 'expired':
      return callbacks.onExpired?.(event);
    case 'refused':
    case 'withdrawn':
      return;
    default:
      return event satisfies never;
  }
}

/** The longest delay that `AbortSignal.timeout` accepts. */
const MAX_CLOSE_WAIT_MS = 2 ** 32 - 1;

export interface ChatShellOptions extends Omit<ShellOptions, 'acknowledge'> {
  /** Whether a device gets its own account's messages, from here and elsewhere. */
  readonly ownMessages?: boolean | undefined;
  /** Whether a device gets messages of the kind `notice`, which bots must not reply to. */
  readonly notices?: boolean | undefined;
  /** Whether the account is marked as a bot when the client logs in. */
  readonly bot?: boolean | undefined;
}

/**
 * Implements the methods for accounts and plain messages. Each builds a protocol line and parses the reply.
 * The protocol's numbered commands are `0` (log in), `1` (create an account), `2` (list accounts), `3` (send
 * a message), `4` (read the mailbox) and `5` (delete an account).
 */
export class ChatShell implements AccountClient {
  readonly #shell: ClientShell;
  readonly #callbacks: ClientCallbacks;
  readonly #inbox = new Inbox();
  readonly #showsOwnMessages: boolean;
  readonly #showsNotices: boolean;
  readonly #isBot: boolean;
  readonly #maxCommandBytes: number;
  readonly #requestedKind: 'program' | 'device';
  /**
   * Messages that were being handled when a loop over `messages` ended. They are acknowledged at the next
   * iteration, or at `close`.
   */
  #interruptedMessages: PushedMessage[] = [];

  constructor(
    { ownMessages = false, notices = false, bot = false, ...options }: ChatShellOptions,
    platform: ClientPlatform,
    callbacks: ClientCallbacks,
  ) {
    this.#callbacks = callbacks;
    this.#showsOwnMessages = ownMessages;
    this.#showsNotices = notices;
    this.#isBot = bot;
    this.#maxCommandBytes = { ...defaultLimits, ...options.limits }.maxCommandBytes;
    this.#requestedKind = options.as ?? 'program';
    // With `onMessage`, a message is acknowledged once it is passed on (`when-shown`). Otherwise it waits in
    // the inbox until `markRead` is called for it (`when-read`).
    const acknowledge = callbacks.onMessage === undefined ? 'when-read' : 'when-shown';
    this.#shell = new ClientShell(
      { ...options, acknowledge, catchUp: 'all', agent: 'client library' },
      platform,
      (event) => this.#onEvent(event),
    );
    this.#shell.start();
  }

  /**
   * The interface through which the methods in other files (rooms, messages, files, people) send commands.
   */
  get commandSender(): CommandSender {
    return {
      runCommand: (line, options) => this.#run(line, options),
      assertCommand: (line, options) => this.#assertCommand(line, options),
      escapeField: (text) => this.#escape(text),
      connectionCount: () => this.#shell.connectionCount,
    };
  }

  get account(): string | null {
    return this.#shell.login;
  }

  get unanswered(): number {
    return this.#shell.unanswered;
  }

  async createAccount(name: string, password = '', options: CommandOptions = {}): Promise<Account> {
    assertAccount('name', name);
    assertText('password', password);
    await this.#run(requestLine('create-account', name, password || undefined), options);
    return { name: name.trim(), id: idOfName(name.trim()) };
  }

  async login(account: string, password = '', options: CommandOptions = {}): Promise<Account> {
    assertAccount('account', account);
    assertText('password', password);
    const id = accountId(account.trim());
    return readLogin(await this.#run(requestLine('log-in', id, password || undefined), options), id);
  }

  send(line: string): Promise<ClientReply>;
  send(to: string, text: string, options?: CommandOptions): Promise<SentMessage>;
  async send(...args: readonly [string, string?, CommandOptions?]): Promise<ClientReply | SentMessage> {
    const [to, text, options = {}] = args;
    if (args.length === 1) return this.command(to);
    assertAccount('to', to);
    assertText('text', text);
    return readSent(await this.#run(requestLine('send', to, this.#escape(text ?? '')), options));
  }

  command(line: string, options: CommandOptions = {}): Promise<ClientReply> {
    return this.#command(line, options);
  }

  /** Other methods pass their own options on to this one, because `command` would warn of them. */
  async #command(line: string, options: CommandOptions): Promise<ClientReply> {
    this.#assertCommand(line, options);

    const { signal, answers } = options;
    const reply = await this.#shell.request(line, { signal, answers: answers?.id });
    // A logout interrupts the inbox. Reopen it, so that loops over `messages` work again after a new login.
    if (reply.code === 'ok' && this.account !== null) this.#inbox.open();
    if (reply.code === 'ok' && loginEffect(line).kind === 'login') this.#afterLogin();
    return reply;
  }

  messages(options: MessagesOptions = {}): AsyncIterableIterator<PushedMessage> {
    assertSignal(options);
    if (this.#callbacks.onMessage !== undefined)
      throw new ClientError(
        'BAD_ARGUMENT',
        'messages() cannot be used together with onMessage. Remove one of them.',
      );
    return this.#messages(options);
  }

  acknowledge(message: Pick<PushedMessage, 'id'>): void {
    assertMessage(message, 'needed');
    const { id } = message;
    this.#inbox.markFinished(id);
    this.#shell.markRead(id);
  }

  async listAccounts(pattern = '', options: CommandOptions = {}): Promise<readonly string[]> {
    assertText('pattern', pattern);
    const reply = await this.#command(requestLine('list-accounts', pattern || undefined), options);
    return reply.code === 'not-found' ? [] : readNames(assertOk(reply));
  }

  async readMail(account?: string, options: CommandOptions = {}): Promise<readonly KeptMessage[]> {
    return readMailbox(await this.#run(requestLine('read-mailbox', this.#idOf(account)), options));
  }

  async deleteAccount(account?: string, options: CommandOptions = {}): Promise<void> {
    await this.#run(requestLine('delete-account', this.#idOf(account)), options);
  }

  async close(waitMs?: number): Promise<CloseOutcome> {
    if (waitMs !== undefined) assertWholeNumber('waitMs', waitMs, 0, MAX_CLOSE_WAIT_MS);

    this.#acknowledgeInterrupted();
    this.#inbox.close();
    return this.#shell.close(waitMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Runs a command, and rejects with `ClientError` if it was refused. */
  async #run(line: string, options: CommandOptions): Promise<ClientReply> {
    return assertOk(await this.#command(line, options), this.#shell.lastError);
  }

  #assertCommand(line: string, options: CommandOptions): void {
    assertText('line', line);
    assertSignal(options);
    assertMessage(options.answers);

    const problem = validateLine(line, this.#maxCommandBytes);
    if (problem !== undefined) throw new ClientError('INVALID_COMMAND', problem);
  }

  #escape(text: string): string {
    // Devices escape with a backslash, so a backslash itself must be escaped.
    if (this.#shell.as === 'device') return escapeText(text);
    if (/[\r\n]/.test(text))
      throw new ClientError(
        'INVALID_COMMAND',
        "The text contains line breaks. To send them, create the client with as: 'device'.",
      );
    return text;
  }

  /** Sends the setup commands after a login, ahead of the program's own. */
  #afterLogin(): void {
    if (this.#isBot) this.#sendInBackground(requestLine('profile', 'bot', 'yes'));
    this.#subscribeToPresence();
  }

  /** Subscribes to presence. Nodes report it only to connections that have subscribed. */
  #subscribeToPresence(): void {
    if (this.#callbacks.onChange !== undefined && this.account !== null)
      this.#sendInBackground(requestLine('who', 'on'));
  }

  #sendInBackground(line: string): void {
    this.#shell.request(line).catch(() => undefined);
  }

  #idOf(account: string | undefined): string {
    if (account === undefined) {
      if (this.account !== null) return this.account;
      throw new ClientError('DENIED', 'Not logged in. Log in first, or pass an account name.');
    }
    assertAccount('account', account);
    return accountId(account.trim());
  }

  /**
   * The generator behind `messages`. If the caller leaves its loop, execution never gets past the `yield`, so
   * only `finally` can record that the message was being handled.
   */
  async *#messages({ signal, acknowledge = 'on-next' }: MessagesOptions): AsyncGenerator<PushedMessage> {
    for (;;) {
      this.#acknowledgeInterrupted();
      const message = await this.#inbox.next(signal);
      if (message === null) return;
      this.#shell.setBacklog(this.#inbox.size);
      let wasResumed = false;
      try {
        yield message;
        wasResumed = true;
      } finally {
        if (!wasResumed && acknowledge === 'on-next') this.#interruptedMessages.push(message);
      }
      if (acknowledge === 'on-next') this.acknowledge(message);
    }
  }

  #acknowledgeInterrupted(): void {
    const interrupted = this.#interruptedMessages;
    this.#interruptedMessages = [];
    for (const message of interrupted) this.acknowledge(message);
  }

  /** Updates the inbox and reports its size for flow control, then passes the event to the callbacks. */
  #onEvent(rawEvent: ClientEvent): void {
    // A client that should be a device gets every message as a conversation's line, even if it is a program.
    const event =
      rawEvent.kind === 'message' && this.#requestedKind === 'device'
        ? { ...rawEvent, message: withPlainAuthor(asConversationLine(rawEvent.message)) }
        : rawEvent;

    if (event.kind === 'message' && this.#isFilteredOut(event.message)) {
      this.#shell.markRead(event.message.id);
      return;
    }

    switch (event.kind) {
      case 'message':
        if (this.#callbacks.onMessage === undefined) this.#inbox.add(event.message);
        break;
      case 'withdrawn':
        this.#inbox.withdraw(event.ids);
        break;
      case 'notice':
        if (event.name === 'logged-out') this.#onLoggedOut(logoutReasonText(event.text));
        break;
      case 'expired':
        if (event.wasLoggedInAs !== null) this.#onLoggedOut("the client's session has expired");
        break;
      case 'status':
        if (event.status.kind === 'connected') this.#subscribeToPresence();
        if (event.status.kind === 'stopped')
          this.#inbox.interrupt(new ClientError('CLOSED', `The client has stopped: ${event.status.why}.`));
        break;
      default:
        break;
    }

    if (event.kind === 'message' || event.kind === 'withdrawn') this.#shell.setBacklog(this.#inbox.size);
    runCallbacks(this.#callbacks, event);
  }

  #isFilteredOut(message: PushedMessage): boolean {
    if (!this.#showsNotices && isConversationLine(message) && message.kind === 'notice') return true;
    return !this.#showsOwnMessages && isOwnLine(this.account, message);
  }

  #onLoggedOut(why: string): void {
    this.#inbox.interrupt(
      new ClientError('LOGGED_OUT', `Logged out: ${why}. Log in again to receive messages.`),
    );
  }
}

/**
 * Whether the account itself caused this line. Such lines are filtered out, or a bot would reply to itself
 * forever. A `left` line with a text means that another user removed the account, so it does not count.
 */
const isOwnLine = (account: string | null, message: PushedMessage): boolean =>
  isConversationLine(message) &&
  message.isAuthorGone !== true &&
  idOfName(message.from).toLowerCase() === account?.toLowerCase() &&
  (message.kind !== 'left' || message.text === '');
