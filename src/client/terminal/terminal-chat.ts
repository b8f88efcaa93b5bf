/*
 * `conclave chat`, in two modes: `interactiveChat` for a person at a terminal, and `pipedChat` for a script.
 * Both connect a client to the input and output, and leave running each typed line to `TypedChat`. The
 * printing of connection status, which they share, is at the end.
 *
 * A `ConversationLine` is a received message or event.
 */

import type { ReadStream, WriteStream } from 'node:tty';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { idOfName, nameOfId } from '../../chat/text/account-ids.ts';
import { readEntriesIn } from '../../chat/text/entry-marks.ts';
import { roomEventIn } from '../../chat/text/room-events.ts';
import {
  createCommandClient,
  type ClientOptions,
  type CommandClient,
  type CommandClientOptions,
} from '../create-client.ts';
import { readChange, logoutReasonText } from '../notices.ts';
import { isSignInForm } from '../outbox.ts';
import { requestLine } from '../request-lines.ts';
import { isConversationLine, type ConversationLine, type PushedMessage } from '../server-line.ts';
import { ScriptSender, isForScript } from './script-sender.ts';
import { isCode } from './second-factor.ts';
import { WELCOME, completions } from './slash-commands.ts';
import { TypedChat, type LineOutcome } from './typed-chat.ts';
import type { ChatOutput } from './chat-output.ts';
import { Coalescer } from './coalescer.ts';
import { Keyboard, type KeyboardListener } from './keyboard.ts';
import { DisplayNames } from './display-names.ts';
import {
  withDisplayName,
  formatMessage,
  formatPlainReply,
  formatConversationLine,
  formatMessageTime,
  type LineStyle,
} from './format.ts';
import type { Paint } from './styled-text.ts';
import { Conversations, isSameName } from './conversations.ts';
import { passwordPromptFor } from './typed-line.ts';
import { accountName, nameFault, visibleText } from '../../chat/text/visible-text.ts';
import { SLOW_ROUND_TRIP_MS, type ClientStatus } from '../client-types.ts';

const CLOSE_WAIT_MS = 3_000;
const NAME_PROMPT = 'Your name: ';

type ChatOptions = Pick<ClientOptions, 'nodes' | 'stateFile'>;

export interface Terminal {
  readonly input: ReadStream;
  readonly output: WriteStream;
  /** Dims a text; does nothing where colours are off. */
  readonly dim: (text: string) => string;
  /** Makes a text bold; does nothing where colours are off. */
  readonly bold: (text: string) => string;
  /** Renders markup. Missing where colours are off. */
  readonly paint?: Paint | undefined;
}

/**
 * Chats with a person at a terminal, until they leave.
 * @returns true if nothing was left unanswered.
 */
export async function interactiveChat(options: ChatOptions, terminal: Terminal): Promise<boolean> {
  const chat = new InteractiveChat(options, terminal);
  await chat.untilQuit();
  return chat.close();
}

/** Whether a line belongs to the open conversation. */
type Where = 'here' | 'elsewhere';

/** Connects a keyboard to a client. Its methods for typed lines come first, then those for received ones. */
class InteractiveChat {
  readonly #terminal: Terminal;
  readonly #keyboard: Keyboard;
  readonly #chatOutput: ChatOutput;
  readonly #client: CommandClient;
  readonly #chat: TypedChat;
  readonly #style: LineStyle;
  /** The style of a line that mentions the user or replies to them. */
  readonly #highlighted: LineStyle;
  readonly #conversations = new Conversations();
  readonly #displayNames = new DisplayNames((line) => this.#client.send(line));
  /** Runs named background tasks, and merges requests for one that is already running. */
  readonly #background = new Coalescer();
  readonly #quit = new AbortController();

  /** The typed lines that are queued or running, and a promise for the end of the last one. */
  #pendingTypedLines = 0;
  #queueTail: Promise<unknown> = Promise.resolve();
  #previousLine = '';
  #hasConnected = false;
  /**
   * The input at the latest password prompt. It is read before the line is queued, and `askPassword` returns
   * it when the line runs.
   */
  #password: string | null = null;
  #codePromptCount = 0;
  /**
   * The account's own messages, which the cluster echoes to all its devices. While a typed line is pending,
   * they are held until its reply shows whether they were typed here, and so are already on the screen.
   */
  readonly #heldOwnLines: { readonly line: ConversationLine; readonly where: Where }[] = [];

  constructor(options: ChatOptions, terminal: Terminal) {
    const { output, dim, bold, paint } = terminal;
    this.#terminal = terminal;

    const author = (name: string): string => withDisplayName(name, this.#displayNames.get(name));
    this.#style = { paint, dim, author };
    this.#highlighted = {
      paint,
      dim,
      author: (name) => bold(paint?.('yellow', author(name)) ?? author(name)),
    };

    // The output comes before the client, which may report its status at once.
    output.write(`${WELCOME}\n`);
    this.#keyboard = this.#openKeyboard();
    this.#chatOutput = this.#createOutput();
    this.#client = this.#connect(options);
    this.#chat = new TypedChat(this.#client, this.#chatOutput, this.#conversations);
    this.#showPrompt();
  }

  untilQuit(): Promise<void> {
    return new Promise((resolve) =>
      this.#quit.signal.addEventListener('abort', () => resolve(), { once: true }),
    );
  }

  /** Waits briefly for outstanding replies, and restores the terminal. Returns whether all arrived. */
  async close(): Promise<boolean> {
    const unanswered = this.#client.unanswered;
    const isAllAnswered = (await this.#client.close(CLOSE_WAIT_MS)) === 'all-answered';

    this.#displayNames.flush();
    this.#keyboard.close();
    this.#terminal.output.write(
      isAllAnswered ? '\nGoodbye\n' : `\nGoodbye; ${unanswered} of your commands got no reply.\n`,
    );
    return isAllAnswered;
  }

  #openKeyboard(): Keyboard {
    const listener: KeyboardListener = {
      line: (typed) => void this.#afterLine(this.#onLine(typed)),
      pasted: (text) => void this.#afterLine(this.#enqueue(() => this.#chat.sendPasted(text))),
      complete: (line) =>
        completions(line, this.#conversations.currentName, (command) => this.#client.send(command)),
      end: () => this.#quit.abort(),
    };
    return new Keyboard(this.#terminal.input, this.#terminal.output, listener, NAME_PROMPT);
  }

  #createOutput(): ChatOutput {
    const { dim } = this.#terminal;
    return {
      mode: 'person',
      print: (text) => this.#keyboard.print(text),
      printHint: (text) => this.#keyboard.print(dim(text)),
      printError: (text) => this.#keyboard.print(text),
      askPassword: () => Promise.resolve(this.#password),
      askCode: (prompt) => this.#askCode(prompt),
      styleFor: (authors) =>
        new Promise((resolve) => this.#displayNames.whenKnown(authors, () => resolve(this.#style))),
    };
  }

  async #askCode(prompt: string): Promise<string | null> {
    // The user may have quit while the password was being checked.
    if (this.#quit.signal.aborted) return null;

    this.#codePromptCount += 1;
    return await this.#keyboard.askHidden(prompt);
  }

  /** Creates the client. Each of its events is first printed, if it needs that, and then handled here. */
  #connect(options: ChatOptions): CommandClient {
    const printers = statusPrinters(this.#chatOutput);
    return createCommandClient({
      ...options,
      as: 'device',
      flags: true,
      agent: 'conclave chat',
      beats: true,
      limits: { maxInFlight: 1, maxRoundTripMs: SLOW_ROUND_TRIP_MS },
      ...printers,
      onNotice: (name, text) => {
        printers.onNotice?.(name, text);
        this.#onNotice(name, text);
      },
      onStatus: (status) => {
        printers.onStatus?.(status);
        if (status.kind === 'connected') this.#onConnected();
      },
      onExpired: (expiry) => {
        this.#conversations.clear();
        printers.onExpired?.(expiry);
        this.#showPrompt();
      },
      onMessage: (message) => {
        const authors = isConversationLine(message) ? [message.from] : [];
        this.#displayNames.whenKnown(authors, () => this.#showMessage(message));
      },
    });
  }

  /** The account's name, in its original case if that is known; null before a login. */
  get #ownName(): string | null {
    const { accountName: original } = this.#conversations;
    const id = this.#client.login;
    const login = id === null ? null : nameOfId(id);
    return login !== null && isSameName(login, original) ? original : login;
  }

  #showPrompt(): void {
    if (this.#quit.signal.aborted) return;
    const name = this.#ownName;
    this.#keyboard.setPrompt(
      name === null ? NAME_PROMPT : this.#conversations.prompt(name, this.#keyboard.columns),
    );
  }

  async #onLine(typed: string): Promise<LineOutcome> {
    const isRepeated = typed.trim() === this.#previousLine;
    this.#previousLine = typed.trim();

    // Help and quitting need no node, so they do not wait for earlier lines.
    if (/^\/(help|quit|exit|bye)\s*$/i.test(typed)) return this.#chat.enter(typed);

    // Before a login, a line without a slash is the user's name.
    const { login } = this.#client;
    const expectsName = login === null && this.#pendingTypedLines === 0;
    const isName = expectsName && /^\s*[^\s/]/.test(typed);
    if (isName) return this.#onName(typed.trim());

    const passwordPrompt = passwordPromptFor(typed, { login, isRepeated });
    if (passwordPrompt === null) return this.#enqueueLine(typed);

    // Hide input immediately, so that the password cannot be sent as a message.
    const password = await this.#keyboard.askHidden(passwordPrompt);
    return this.#enqueue(() => {
      this.#password = password;
      return this.#chat.enter(typed);
    });
  }

  /** Queues a line. A code that was typed ahead of its prompt is dropped, or it would become a message. */
  #enqueueLine(typed: string): Promise<LineOutcome> {
    const promptsBefore = this.#codePromptCount;
    return this.#enqueue(() => {
      const isEarlyCode = this.#codePromptCount > promptsBefore && isCode(typed);
      return isEarlyCode ? Promise.resolve('not-sent') : this.#chat.enter(typed);
    });
  }

  /** Logs in, or creates the account if there is none. */
  async #onName(name: string): Promise<LineOutcome> {
    if (/^(help|quit|exit|bye)$/i.test(name)) return this.#chat.enter(`/${name}`);

    // The error about an invalid name would quote the line's secrets.
    if (isSignInForm(name)) {
      this.#keyboard.print('Type only your name. Prompts for the password and the code follow.');
      return 'not-sent';
    }

    const nameError = nameFault(name);
    if (nameError !== null) {
      // Derives a valid name from the typed one, or else uses `user`. No name counts as taken.
      const suggestion = accountName([name, 'user'], () => false);
      this.#keyboard.print(`${nameError}\nTry ${suggestion}. /name sets a display name later.`);
      return 'not-sent';
    }

    // Input is hidden at once, and the prompt follows when the lookup has shown whether the account exists.
    // The lookup yields its ID, null if there is no such account, or undefined if it fails.
    const idLookup = this.#chat.accountId(name);
    const prompt = idLookup.then((id) =>
      id === null
        ? `${name} is a new account. Choose a password (Enter: none, Ctrl-C: back): `
        : `Password for ${name} (Enter: none): `,
    );
    const password = await this.#keyboard.askHidden(prompt);
    if (password === null) return 'not-sent';

    return this.#enqueue(async () => {
      const id = await idLookup;
      this.#password = password;
      if (id === null) return await this.#chat.enter(`/create ${name}`);
      if (id !== undefined) return await this.#chat.enter(`/login ${id}`);

      // The lookup has failed, so assume that the account exists.
      const outcome = await this.#chat.enter(`/login ${idOfName(name)}`);
      if (outcome === 'refused') this.#chatOutput.printHint(`to sign up, type /create ${name}`);
      return outcome;
    });
  }

  /**
   * Runs an action after all earlier ones, because the meaning of a line depends on the outcome of earlier
   * lines.
   */
  #enqueue(action: () => Promise<LineOutcome>): Promise<LineOutcome> {
    this.#pendingTypedLines += 1;
    const outcome = this.#queueTail.then(action).finally(() => (this.#pendingTypedLines -= 1));
    this.#queueTail = outcome.catch(() => undefined);
    return outcome;
  }

  async #afterLine(outcome: Promise<LineOutcome>): Promise<void> {
    if ((await outcome) === 'quit') this.#quit.abort();

    if (this.#pendingTypedLines === 0)
      for (const { line, where } of this.#heldOwnLines.splice(0)) this.#showLine(line, where);
    this.#markShownMentions();
    this.#showPrompt();
  }

  /** Reloads the display names and conversations, because nodes do not repeat missed notices. */
  #onConnected(): void {
    this.#displayNames.reset();
    const isFirst = !this.#hasConnected;
    this.#hasConnected = true;
    if (this.#client.login === null) return;

    this.#chat.onChange({ kind: 'chats' });
    // A login at the first connection comes from the state file.
    if (isFirst && this.#client.as === 'device')
      void this.#afterLine(this.#enqueue(() => this.#chat.openOnlyRoom().then(() => 'answered')));
  }

  #onNotice(name: string, text: string): void {
    const change = readChange(name, text);
    if (change?.kind === 'profile') this.#displayNames.forget(change.name);
    if (change?.kind === 'activity-marks') this.#conversations.readEntries = readEntriesIn(change);
    if (change !== null) this.#chat.onChange(change);
    this.#showPrompt();
  }

  #showMessage(message: PushedMessage): void {
    if (isConversationLine(message)) return this.#receiveLine(message);

    // A client that is not a device gets only plain direct messages.
    const { dim } = this.#terminal;
    this.#keyboard.print(`${dim(formatMessageTime(message))} ${formatMessage(message)}`);
  }

  #receiveLine(line: ConversationLine): void {
    const conversations = this.#conversations;
    const isOwn = isSameName(line.from, this.#ownName);

    // The text of a `removal` names the room from which the user was removed.
    if (line.kind === 'removal' && !isOwn && isSameName(line.text, conversations.currentName))
      conversations.currentName = null;

    const where = conversations.recordIncoming(line, this.#ownName);
    if (isOwn && this.#pendingTypedLines > 0) this.#heldOwnLines.push({ line, where });
    else this.#showLine(line, where);

    if (where === 'here' && !isOwn) this.#chat.markRead(line.conversation);
    // A `room` event may be a rename.
    if (line.kind === 'room') void this.#chat.refreshRoomName().then(() => this.#showPrompt());
    this.#showPrompt();
  }

  /** Prints a line, unless it was typed here and so is on the screen already. */
  #showLine(line: ConversationLine, where: Where): void {
    const conversations = this.#conversations;
    const isMuted = where === 'elsewhere' && conversations.isMuted(line.conversation);
    // The line is not printed, so what is on the screen of its conversation now has a gap.
    if (isMuted) return conversations.resetShownRange(line.conversation);

    // Skip the events for the user's own joins and for their removals of others. The reply to a join has
    // confirmed it, and a removal also appears in the room.
    const isJoin =
      line.kind === 'joined' || (line.kind === 'room' && roomEventIn(line.text)?.kind === 'guest');
    const isAlreadyReported = (isJoin || line.kind === 'removal') && isSameName(line.from, this.#ownName);
    const isOnScreen = conversations.wasSentHere(line.id) || isAlreadyReported;
    if (!isOnScreen) {
      const style = conversations.addressesUser(line, this.#ownName) ? this.#highlighted : this.#style;
      const place = where === 'here' ? 'here' : 'anywhere';
      this.#keyboard.print(formatConversationLine(line, place, conversations.textOf(line.about), style));
    }

    conversations.recordDisplayed([line]);
    this.#markShownMentions();
    conversations.extendShownRange(line.conversation, [line.id]);
  }

  /**
   * Marks the displayed mentions in threads as read, which a room's read mark does not cover. It sends one
   * command at a time, so that typed lines wait for at most one.
   */
  #markShownMentions(): void {
    void this.#background.run('mentions', async () => {
      if (this.#quit.signal.aborted) return;
      const id = this.#conversations.takeShownMention(this.#ownName);
      if (id === undefined) return;

      await this.#client.send(requestLine('activity-read', id, 'only')).catch(() => undefined);
      this.#markShownMentions();
    });
  }
}

const SCRIPT_CLOSE_WAIT_MS = 10_000;

/** How long a script waits before it gives up. */
export interface Timeouts {
  /** The wait for the first available node. Nothing is sent until there is one. */
  readonly serveMs: number;
  /** The wait for one reply, including failovers. */
  readonly answerMs: number;
}

const TIMEOUTS: Timeouts = { serveMs: 20_000, answerMs: 60_000 };

export interface Streams {
  readonly input: Readable;
  /** Replies and messages, as plain lines. */
  readonly output: Writable;
  /** Everything else. */
  readonly errors: Writable;
}

/**
 * Runs the chat for a script. Each input line is a command, and is sent after the previous reply. At the
 * first command without a reply, it stops and reports that the remaining lines were not sent.
 * @returns true if all lines were sent and succeeded.
 */
export async function pipedChat(
  options: ChatOptions,
  { input, output, errors }: Streams,
  timeouts: Timeouts = TIMEOUTS,
): Promise<boolean> {
  const chatOutput: ChatOutput = {
    mode: 'script',
    print: (text) => void output.write(`${text}\n`),
    printHint: (text) => void errors.write(`${text}\n`),
    printError: (text) => void errors.write(`${text}\n`),
    askPassword: () => Promise.resolve(null),
  };

  const statusHandlers = statusPrinters(chatOutput);
  const connectedNodes = new Set<string>();
  const client = createCommandClient({
    ...options,
    as: 'device',
    giveUpAfterMs: timeouts.answerMs,
    limits: { maxInFlight: 1 },
    ...statusHandlers,
    onStatus(status) {
      if (status.kind === 'connected') connectedNodes.add(status.node.id);
      statusHandlers.onStatus?.(status);
    },
    onExpired(expiry) {
      // An expiry is not reported if the sender logs in again, and no command is in doubt.
      const willLogInAgain = sender.onExpired(expiry.wasLoggedInAs);
      if (!willLogInAgain || expiry.uncertain.length > 0) statusHandlers.onExpired?.(expiry);
    },
    // A message that cannot be written, as after `| head -1`, stays in the mailbox.
    acknowledge: 'when-read',
    onMessage(message) {
      if (!isForScript(message)) return client.read(message.id);
      output.write(`${formatMessage(message)}\n`, (error) => {
        if (!error) client.read(message.id);
      });
    },
  });
  const sender = new ScriptSender(client);
  const chat = new TypedChat(sender, chatOutput);

  // If no node was ever reached, closing the client gives the line up, so that the script does not hang.
  const enter = async (line: string): Promise<LineOutcome> => {
    const timer = setTimeout(() => {
      if (connectedNodes.size === 0) void client.close(0);
    }, timeouts.serveMs);
    const outcome = await chat.enter(line);
    clearTimeout(timer);
    return outcome;
  };

  const lines = createInterface({ input, crlfDelay: Infinity });
  // The reader of the output has exited, so there is no reason to continue.
  output.on('error', () => lines.close());
  const outcome = await readAll(lines, enter);
  lines.close();

  if (outcome === 'unanswered') {
    const why =
      connectedNodes.size > 0
        ? 'This command got no reply'
        : `No node was available within ${timeouts.serveMs / 1_000} s`;
    chatOutput.printHint(`${why}. The remaining lines were not sent.`);
  }

  return (await client.close(SCRIPT_CLOSE_WAIT_MS)) === 'all-answered' && outcome === 'answered';
}

type ReadOutcome = Exclude<LineOutcome, 'quit'>;

/** Runs the lines until one quits or gets no reply. Returns `answered` only if all succeeded. */
async function readAll(
  lines: AsyncIterable<string>,
  enter: (line: string) => Promise<LineOutcome>,
): Promise<ReadOutcome> {
  let lastFailure: ReadOutcome = 'answered';
  for await (const line of lines) {
    const outcome = await enter(line);
    if (outcome === 'quit') break;
    if (outcome === 'unanswered') return outcome;
    if (outcome !== 'answered') lastFailure = outcome;
  }
  return lastFailure;
}

/** The delay before a lost node is reported. Most failovers end before a user notices. */
const REPORT_LOSS_AFTER_MS = 1_500;

/** Returns handlers that print a client's status events. Messages are handled by the caller. */
function statusPrinters(
  chatOutput: Pick<ChatOutput, 'print' | 'printHint' | 'printError'>,
): Pick<CommandClientOptions, 'onFallback' | 'onStatus' | 'onNotice' | 'onExpired' | 'onLateReply'> {
  let reporter = new StatusReporter();
  let lossTimer: NodeJS.Timeout | undefined;
  const printIfAny = (line: string | null): void => {
    if (line !== null) chatOutput.printHint(line);
  };

  return {
    onFallback: (warning) => chatOutput.printError(warning),
    onStatus(status) {
      printIfAny(reporter.report(status));
      if (status.kind === 'connecting') return;
      clearTimeout(lossTimer);
      if (status.kind === 'lost')
        lossTimer = setTimeout(() => printIfAny(reporter.stillLooking()), REPORT_LOSS_AFTER_MS);
    },
    onNotice(name, why) {
      if (name === 'logged-out') chatOutput.printHint(`you have been logged out: ${logoutReasonText(why)}`);
    },
    onExpired({ uncertain, wasLoggedInAs }) {
      // The next connection must not be reported with "nothing was lost".
      reporter = new StatusReporter();

      const pendingText =
        uncertain.length === 0
          ? 'no command was pending'
          : `${uncertain.length} commands may or may not have run`;
      const loginHint = wasLoggedInAs === null ? '' : `; log in again: /login ${wasLoggedInAs}`;
      chatOutput.printHint(`the session has expired; ${pendingText}${loginHint}`);
    },
    onLateReply(reply) {
      chatOutput.print(formatPlainReply(reply));
    },
  };
}

/** Turns changes of the connection status into short lines. Most changes produce none. */
export class StatusReporter {
  /** The node that went away, until another one is found. */
  #lostNode: string | null = null;
  /** How the node was lost, as a phrase for the message. */
  #lossPhrase = '';
  /** The node of the last connection; null before the first. */
  #previousNode: string | null = null;
  /** Whether "no node is available" has been printed since the last connection. */
  #hasReportedOutage = false;

  /** The line to show, or null. */
  report(status: ClientStatus): string | null {
    switch (status.kind) {
      case 'connecting':
      case 'resting':
        return null;
      case 'connected':
        return this.#connected(status.node.id);
      case 'lost':
        this.#lostNode = status.node.id;
        this.#lossPhrase = status.isUp === true ? 'is cut off from the others' : 'is gone';
        return null;
      case 'waiting':
        return this.#waiting(status.why);
      case 'held':
        return `your command is waiting, and will be retried: ${visibleText(status.text)}`;
      case 'stopped':
        return status.why === 'closed' ? null : `stopped: ${status.why}`;
      default:
        return status satisfies never;
    }
  }

  /** Returns the line to show when finding another node takes a while; null if none is needed. */
  stillLooking(): string | null {
    return this.#lostNode === null || this.#hasReportedOutage
      ? null
      : `${this.#lostNode} ${this.#lossPhrase}; looking for another node`;
  }

  #connected(node: string): string | null {
    const lostNode = this.#lostNode;
    const previousNode = this.#previousNode;
    const followsOutage = this.#hasReportedOutage;
    this.#lostNode = null;
    this.#previousNode = node;
    this.#hasReportedOutage = false;

    if (previousNode === null) return `connected to ${node}`;
    if (lostNode === null) return followsOutage ? `connected to ${node}, nothing was lost` : null;
    if (lostNode === node) return `${node} is back, nothing was lost`;
    return `${lostNode} ${this.#lossPhrase}; connected to ${node}, nothing was lost`;
  }

  #waiting(why: string): string | null {
    if (this.#hasReportedOutage) return null;
    this.#hasReportedOutage = true;
    return `no node is available (${visibleText(why)}); retrying, and your messages will be sent later`;
  }
}
