/*
 * `conclave chat`, in two modes: `interactiveChat` for a person at a terminal, and `pipedChat` for a script.
 * Both connect a client to the input and output, and leave running each typed line to `TypedChat`. The
 * printing of connection status, which they share, is at the end.
 *
 * A `ConversationLine` is a received message or event. An account's ID is its name followed by `123`.
 */

import type { ReadStream, WriteStream } from 'node:tty';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { createCommandClient, type ClientOptions } from '../create-client.ts';
import { readChange, logoutReasonText } from '../notices.ts';
import { isConversationLine, type ConversationLine, type PushedMessage } from '../server-line.ts';
import { ScriptSender, isForScript } from './script-sender.ts';
import { WELCOME, completions } from './slash-commands.ts';
import { TypedChat, type LineOutcome } from './typed-chat.ts';
import type { ChatOutput } from './chat-output.ts';
import { Coalescer } from './coalescer.ts';
import { Keyboard } from './keyboard.ts';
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
import type { ClientStatus } from '../client-types.ts';

const CLOSE_WAIT_MS = 3_000;
const NAME_PROMPT = 'Your name: ';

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
export async function interactiveChat(
  options: Pick<ClientOptions, 'nodes' | 'stateFile'>,
  { input, output, dim, bold, paint }: Terminal,
): Promise<boolean> {
  const quit = new AbortController();
  const conversations = new Conversations();
  /**
   * Callbacks that print the account's own messages. The cluster echoes these to all its devices. While a
   * typed line is pending, they are held until its reply shows whether they were typed here, and so are
   * already on the screen.
   */
  const heldOwnLines: (() => void)[] = [];
  const background = new Coalescer();
  let pendingTypedLines = 0;
  let queueTail: Promise<unknown> = Promise.resolve();
  /**
   * The input at the latest password prompt. It is read before the line is queued, and `askPassword` returns
   * it when the line runs.
   */
  let password: string | null = null;
  let previousLine = '';
  const displayNames = new DisplayNames((line) => client.send(line));
  const style: LineStyle = { paint, dim, author: (name) => withDisplayName(name, displayNames.get(name)) };
  /** The style of a line that mentions the user or replies to them. */
  const highlighted: LineStyle = {
    ...style,
    author: (name) => bold(paint?.('yellow', style.author(name)) ?? style.author(name)),
  };
  output.write(`${WELCOME}\n`);
  const keyboard = new Keyboard(
    input,
    output,
    {
      line: (typed) => void afterLine(onLine(typed)),
      pasted: (text) => void afterLine(enqueue(() => chat.sendPasted(text))),
      complete: (line) => completions(line, conversations.currentName, (command) => client.send(command)),
      end: () => quit.abort(),
    },
    NAME_PROMPT,
  );
  const chatOutput: ChatOutput = {
    mode: 'person',
    print: (text) => keyboard.print(text),
    printHint: (text) => keyboard.print(dim(text)),
    printError: (text) => keyboard.print(text),
    askPassword: () => Promise.resolve(password),
    styleFor: (authors) => new Promise((resolve) => displayNames.whenKnown(authors, () => resolve(style))),
  };
  const statusHandlers = statusPrinters(chatOutput);
  const client = createCommandClient({
    ...options,
    as: 'device',
    flags: true,
    limits: { maxInFlight: 1 },
    ...statusHandlers,
    onNotice(name, text) {
      statusHandlers.onNotice?.(name, text);
      const change = readChange(name, text);
      if (change?.kind === 'profile') displayNames.forget(change.name);
      if (change?.kind === 'activity-marks')
        conversations.readEntries = { upTo: change.readUpTo, also: change.opened };
      if (change !== null) chat.onChange(change);
      showPrompt();
    },
    onStatus(status) {
      statusHandlers.onStatus?.(status);
      // Nodes do not repeat the notices that a client missed, so reload the display names and conversations.
      if (status.kind === 'connected') displayNames.reset();
      if (status.kind === 'connected' && client.login !== null) chat.onChange({ kind: 'chats' });
    },
    onExpired(expiry) {
      statusHandlers.onExpired?.(expiry);
      showPrompt();
    },
    onMessage: (message) =>
      displayNames.whenKnown(isConversationLine(message) ? [message.from] : [], () => showMessage(message)),
  });
  const chat = new TypedChat(client, chatOutput, conversations);

  const ownName = (): string | null => {
    const login = client.login?.replace(/123$/, '') ?? null;
    return login !== null && isSameName(login, conversations.accountName) ? conversations.accountName : login;
  };

  showPrompt();

  /**
   * Runs an action after all earlier ones, because the meaning of a line depends on the outcome of earlier
   * lines.
   */
  function enqueue(action: () => Promise<LineOutcome>): Promise<LineOutcome> {
    pendingTypedLines += 1;
    const outcome = queueTail.then(action).finally(() => (pendingTypedLines -= 1));
    queueTail = outcome.catch(() => undefined);
    return outcome;
  }

  async function onLine(typed: string): Promise<LineOutcome> {
    const isRepeated = typed.trim() === previousLine;
    previousLine = typed.trim();
    if (/^\/(help|quit|exit|bye)\s*$/i.test(typed)) return chat.enter(typed);
    // Before a login, a line without a slash is the user's name.
    if (client.login === null && pendingTypedLines === 0 && /^\s*[^\s/]/.test(typed))
      return onName(typed.trim());
    const passwordPrompt = passwordPromptFor(typed, { login: client.login, isRepeated });
    if (passwordPrompt === null) return enqueue(() => chat.enter(typed));
    // Hide input immediately, so that the password cannot be sent as a message.
    const answer = await keyboard.askHidden(passwordPrompt);
    return enqueue(() => {
      password = answer;
      return chat.enter(typed);
    });
  }

  /** Logs in, or creates the account if there is none. */
  async function onName(name: string): Promise<LineOutcome> {
    if (/^(help|quit|exit|bye)$/i.test(name)) return chat.enter(`/${name}`);
    const nameError = nameFault(name);
    if (nameError !== null) {
      keyboard.print(
        `${nameError}\nTry ${accountName([name, 'user'], () => false)}. /name sets a display name later.`,
      );
      return 'not-sent';
    }
    // Resolves with the account's ID, with null if there is no such account, and with undefined if the lookup
    // fails.
    const idLookup = chat.accountId(name);
    const answer = await keyboard.askHidden(
      idLookup.then((id) =>
        id === null
          ? `${name} is a new account. Choose a password (Enter: none, Ctrl-C: back): `
          : `Password for ${name} (Enter: none): `,
      ),
    );
    if (answer === null) return 'not-sent';
    return enqueue(async () => {
      const id = await idLookup;
      password = answer;
      const outcome = await chat.enter(id === null ? `/create ${name}` : `/login ${id ?? `${name}123`}`);
      if (id === undefined && outcome === 'refused') chatOutput.printHint(`to sign up, type /create ${name}`);
      return outcome;
    });
  }

  function showPrompt(): void {
    if (quit.signal.aborted) return;
    keyboard.setPrompt(ownName() === null ? NAME_PROMPT : conversations.prompt(ownName(), keyboard.columns));
  }

  async function afterLine(outcome: Promise<LineOutcome>): Promise<void> {
    if ((await outcome) === 'quit') quit.abort();
    showHeldOwnLines();
    markShownMentions();
    showPrompt();
  }

  function showMessage(message: PushedMessage): void {
    if (isConversationLine(message)) receiveLine(message);
    else keyboard.print(`${dim(formatMessageTime(message))} ${formatMessage(message)}`);
  }

  function receiveLine(line: ConversationLine): void {
    const isOwn = isSameName(line.from, ownName());
    // The text of a `removal` names the room from which the user was removed.
    if (line.kind === 'removal' && !isOwn && isSameName(line.text, conversations.currentName))
      conversations.currentName = null;
    const where = conversations.recordIncoming(line, ownName());
    if (isOwn && pendingTypedLines > 0) heldOwnLines.push(() => showLine(line, where));
    else showLine(line, where);
    if (where === 'here' && !isOwn) chat.markRead(line.conversation);
    // A `room` event may be a rename.
    if (line.kind === 'room') void chat.refreshRoomName().then(showPrompt);
    showPrompt();
  }

  /** Prints a line, unless it was typed here and so is on the screen already. */
  function showLine(line: ConversationLine, where: 'here' | 'elsewhere'): void {
    // Skip the events for the user's own joins and for their removals of others. The reply to a join has
    // confirmed it, and a removal also appears in the room.
    const isAlreadyReported = ['removal', 'joined'].includes(line.kind) && isSameName(line.from, ownName());
    const isOnScreen = conversations.wasSentHere(line.id) || isAlreadyReported;
    const isMuted = where === 'elsewhere' && conversations.isMuted(line.conversation);
    if (isMuted) return conversations.resetShownRange(line.conversation);
    if (!isOnScreen) {
      const lineStyle = conversations.addressesUser(line, ownName()) ? highlighted : style;
      keyboard.print(
        formatConversationLine(
          line,
          where === 'here' ? 'here' : 'anywhere',
          conversations.textOf(line.about),
          lineStyle,
        ),
      );
    }
    conversations.recordDisplayed([line]);
    markShownMentions();
    conversations.extendShownRange(line.conversation, [line.id]);
  }

  /**
   * Marks the displayed mentions in threads as read, which a room's read mark does not cover. It sends one
   * command at a time, so that typed lines wait for at most one.
   */
  function markShownMentions(): void {
    void background.run('mentions', async () => {
      const id = quit.signal.aborted ? undefined : conversations.takeShownMention(ownName());
      if (id === undefined) return;
      await client.send(`activity-read|${id}|only`).catch(() => undefined);
      markShownMentions();
    });
  }

  function showHeldOwnLines(): void {
    if (pendingTypedLines === 0) for (const show of heldOwnLines.splice(0)) show();
  }

  await new Promise<void>((resolve) =>
    quit.signal.addEventListener('abort', () => resolve(), { once: true }),
  );
  const unanswered = client.unanswered;
  const outcome = await client.close(CLOSE_WAIT_MS);
  displayNames.flush();
  keyboard.close();
  output.write(
    outcome === 'all-answered' ? '\nGoodbye\n' : `\nGoodbye; ${unanswered} of your commands got no reply.\n`,
  );
  return outcome === 'all-answered';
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
  options: Pick<ClientOptions, 'nodes' | 'stateFile'>,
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
      if (!sender.onExpired(expiry.wasLoggedInAs) || expiry.uncertain.length > 0)
        statusHandlers.onExpired?.(expiry);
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
  chatOutput: Pick<ChatOutput, 'print' | 'printHint'>,
): Pick<ClientOptions, 'onStatus' | 'onNotice' | 'onExpired' | 'onLateReply'> {
  const reporter = new StatusReporter();
  let lossTimer: NodeJS.Timeout | undefined;
  const printIfAny = (line: string | null): void => {
    if (line !== null) chatOutput.printHint(line);
  };

  return {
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
  #previousNode: string | null = null;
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
    const waited = this.#hasReportedOutage;
    this.#lostNode = null;
    this.#previousNode = node;
    this.#hasReportedOutage = false;
    if (previousNode === null) return `connected to ${node}`;
    if (lostNode === null) return waited ? `connected to ${node}, nothing was lost` : null;
    if (lostNode === node) return `${node} is back, nothing was lost`;
    return `${lostNode} ${this.#lossPhrase}; connected to ${node}, nothing was lost`;
  }

  #waiting(why: string): string | null {
    if (this.#hasReportedOutage) return null;
    this.#hasReportedOutage = true;
    return `no node is available (${visibleText(why)}); retrying, and your messages will be sent later`;
  }
}
