/*
 * Executes what is typed in the terminal chat. `readTypedLine` parses the input, and `TypedChat` sends the
 * resulting protocol commands and prints their replies.
 *
 * The input comes from a person or a script (`output.mode`). The client is a `device`, unless its state file
 * is a `program`'s. A conversation's "lines" are its messages and events, and its
 * "read mark" is the last line that the account has read.
 */

import { basename } from 'node:path';
import { NO_MESSAGE } from '../../chat/ids.ts';
import { ID_SUFFIX, idOfName, nameOfId } from '../../chat/text/account-ids.ts';
import { nameInLogin, namesInList } from '../../chat/text/read-replies.ts';
import { escapeText, safeLine } from '../../chat/text/visible-text.ts';
import type { ClientReply } from '../client-types.ts';
import type { CommandClient } from '../create-client.ts';
import { pendingEdit } from '../pending-edit.ts';
import { historyLine, requestLine } from '../request-lines.ts';
import { ClientError, assertOk } from '../requests.ts';
import { fileMethods } from '../file-methods.ts';
import type { Change } from '../notices.ts';
import { parseFields, readChat, readRoom, type Chat } from '../rooms.ts';
import { parseConversationLine } from '../server-line.ts';
import { Coalescer } from './coalescer.ts';
import { fileToSend, resolveTypedPaths } from './file-to-send.ts';
import { nextSearchLine, withFullPage } from './search-pages.ts';
import { requestWithCode, signInAdvice } from './second-factor.ts';
import { escapeTextField, helpFor } from './slash-commands.ts';
import {
  isAnswered,
  formatGuestNotice,
  formatReplyFields,
  formatPlainReply,
  quoted,
  sentId,
  wentToMailbox,
  type LineContext,
} from './format.ts';
import {
  formatDelivery,
  isSameName,
  fetchLineContext,
  parseLines,
  formatReply,
  Conversations,
  withoutChanges,
} from './conversations.ts';
import { readTypedLine, type TypedLine } from './typed-line.ts';
import { withAddresses } from './typed-names.ts';
import type { ChatOutput } from './chat-output.ts';

/** The result of running one typed line. */
export type LineOutcome =
  | 'answered'
  /** The cluster refused the command. */
  | 'refused'
  /** The outcome is unknown, or the command was given up. */
  | 'unanswered'
  /** The line was invalid, and was not sent. */
  | 'not-sent'
  | 'quit';

/**
 * The part of a client that `TypedChat` needs. A client whose `as` is `device` supports rooms and history.
 * `as` is missing in clients that never do.
 */
export type LineSender = Pick<CommandClient, 'send' | 'login'> &
  Partial<Pick<CommandClient, 'as' | 'connectionCount'>>;

/** How many recent lines to show when the user opens a conversation. */
const CONTEXT_LINES = 10;
/** How many lines to fetch when the opened conversation has unread messages. */
const UNREAD_LINES = 100;
const ACCOUNT_NAME = /^[\w.-]{1,35}$/;
/** Requests whose replies contain conversation lines or their IDs. */
const SHOWS_LINES = /^(?:thread|pins|reactions)\|/;
/** Matches the fields before the text of a message that is sent, such as `3|ann|` or `file|ann|ID|`. */
const BEFORE_TEXT = /^\s*(?:(?:3|reply|comment|notice)\s*|(?:files?|answer)\s*\|[^|]*)\|[^|]*\|?/i;

/**
 * Runs typed lines. The protocol's numbered commands are `0` (log in), `1` (create an account), `2` (list
 * accounts), `3` (send a message) and `5` (delete an account).
 */
export class TypedChat {
  readonly conversations: Conversations;
  readonly #client: LineSender;
  readonly #output: ChatOutput;
  /** Runs named background tasks, and merges requests for one that is already running. */
  readonly #background = new Coalescer();
  /** The account whose deletion the next line can confirm. */
  #deletionToConfirm: string | null = null;
  #previousLine = '';
  /** The recipient of the last message, if they were offline. */
  #offlineRecipient: string | null = null;
  /** The notice about guests that was last printed for the open room. */
  #shownGuests = '';

  constructor(client: LineSender, output: ChatOutput, conversations = new Conversations()) {
    this.#client = client;
    this.#output = output;
    this.conversations = conversations;
  }

  /** The conversation that receives plain text. */
  get currentConversation(): string | null {
    return this.conversations.currentName;
  }

  /** Runs one typed line. Resolves when its reply has been printed. */
  async enter(typed: string): Promise<LineOutcome> {
    const { mode } = this.#output;
    const isRepeated = typed.trim() === this.#previousLine;
    this.#previousLine = typed.trim();
    const deletionToConfirm = this.#deletionToConfirm;
    this.#deletionToConfirm = null;

    // A person may type display names, which `withAddresses` turns into the names of accounts and rooms. A
    // script may not, because its lines must not change their meaning when a user picks a display name.
    const mayHaveDisplayNames = mode === 'person' && this.#client.as === 'device' && typed.startsWith('/');
    const line = mayHaveDisplayNames ? await withAddresses(typed, (it) => this.#request(it)) : typed;
    if (typeof line !== 'string') return this.#execute({ kind: 'explain', text: line.explain }, null);

    const parsed = readTypedLine(line, {
      mode,
      currentConversation: this.currentConversation,
      login: this.#client.login,
      last: this.conversations.lastSent,
      isRepeated,
      // A script may refer to messages that were never displayed here.
      ...(mode === 'script' ? {} : { find: (word, by) => this.conversations.find(word, by, this.#ownName) }),
    });
    return this.#execute(parsed, deletionToConfirm);
  }

  /** Sends a text of several lines to the current conversation, as one message. */
  sendPasted(text: string): Promise<LineOutcome> {
    if (this.currentConversation !== null)
      return this.#send(requestLine('send', this.currentConversation, text), 'delivery');
    this.conversations.lastSent = { id: NO_MESSAGE, text };
    this.#output.printError(
      'The pasted text was not sent, because no conversation is open. Type /to NAME first.',
    );
    return Promise.resolve('not-sent');
  }

  async #execute(parsed: TypedLine, deletionToConfirm: string | null): Promise<LineOutcome> {
    switch (parsed.kind) {
      case 'nothing':
        return 'answered';
      case 'help':
        this.#output.print(helpFor(parsed.page));
        return 'answered';
      case 'quit':
        return 'quit';
      case 'explain':
        this.#output.printError(parsed.text);
        return 'not-sent';
      case 'partner':
        return this.#openConversation(parsed);
      case 'create':
        return this.#create(parsed.name);
      case 'login':
        return this.#login(parsed.id, parsed.password);
      case 'delete':
        return this.#delete(parsed.id, deletionToConfirm);
      case 'history':
        return this.#history(parsed.conversation, parsed.count);
      case 'rewrite':
        return this.#editOrDeleteLast(parsed.line, parsed.text);
      case 'file':
        return this.#sendFiles(parsed.typed);
      case 'raw':
        return this.#sendRaw(parsed.line);
      case 'send':
        return parsed.line.startsWith('search|')
          ? this.#search(parsed.line)
          : this.#send(parsed.line, parsed.show);
      default:
        return parsed satisfies never;
    }
  }

  /**
   * Opens a conversation, after an optional command such as joining the room. Shows its recent lines, and
   * sends `text` if there is one.
   */
  async #openConversation({
    name,
    text,
    first: setupCommand,
  }: Extract<TypedLine, { kind: 'partner' }>): Promise<LineOutcome> {
    // If the conversation cannot be opened, `/undo` must not take an earlier message for this one.
    if (text !== '') this.conversations.lastSent = { id: NO_MESSAGE, text };

    if (setupCommand !== null) {
      const outcome = await this.#send(setupCommand, 'reply');
      if (outcome === 'refused' && setupCommand.startsWith('join|') && this.#client.as === 'device')
        this.#output.printHint(`/rooms lists the rooms that you can join; /create ${name} creates this one`);
      if (outcome !== 'answered') return outcome;
    }

    if (!(await this.#exists(name))) {
      this.#output.printError(`Unknown user ${name}. /list shows all accounts.`);
      return 'not-sent';
    }

    if (this.#client.as === 'device') {
      const refusal = await this.#showRecentLines(name);
      if (refusal !== null) return this.#printReply(refusal, 'reply');
      this.conversations.clearUnread(name);
    }

    this.conversations.currentName = name;
    this.#shownGuests = '';
    // After a join or create, the reply has already named the room.
    if (setupCommand === null) this.#output.printHint(`you are talking to ${await this.#describeUser(name)}`);
    await this.#showGuests();
    return text === '' ? 'answered' : this.#send(requestLine('send', name, text), 'delivery');
  }

  /**
   * Shows a person the guests of the open room, unless they are known already. In a direct
   * conversation, `#describeUser` marks a guest.
   */
  async #showGuests(): Promise<void> {
    const name = this.currentConversation;
    if (name?.startsWith('#') !== true || this.#output.mode !== 'person' || this.#client.as !== 'device')
      return;

    // The user may open another conversation meanwhile.
    const reply = await this.#request(requestLine('rooms', name));
    const [fields] = reply?.code === 'ok' ? reply.lines : [];
    if (fields === undefined || !isSameName(name, this.currentConversation)) return;

    const notice = formatGuestNotice(name, readRoom(fields));
    if (notice !== this.#shownGuests) this.#output.print(notice || `${name} has no guests now`);
    this.#shownGuests = notice;
  }

  /** Returns the name with the user's profile, such as an away message. */
  async #describeUser(name: string): Promise<string> {
    if (name.startsWith('#') || this.#client.as !== 'device') return name;
    const reply = await this.#request(requestLine('people', `@${name}`));
    if (reply?.code !== 'ok' || reply.lines.length !== 1) return name;
    return formatReplyFields(reply) ?? name;
  }

  async #sendFiles(typed: string): Promise<LineOutcome> {
    for (const path of await resolveTypedPaths(typed)) {
      const outcome = await this.#sendFile(path);
      if (outcome !== 'answered') return outcome;
    }
    return 'answered';
  }

  async #sendFile(path: string): Promise<LineOutcome> {
    const to = this.currentConversation ?? '';
    const runCommand = async (line: string): Promise<ClientReply> => assertOk(await this.#client.send(line));

    // The file is the last message even if it fails, so that `/undo` leaves the one before it alone.
    const name = basename(path);
    this.conversations.lastSent = { id: NO_MESSAGE, text: name };
    try {
      const file = await fileToSend(path);
      const { connectionCount } = this.#client;
      const { id } = await fileMethods({ runCommand, escapeField: escapeText, connectionCount }).sendFile(
        to,
        file,
      );
      this.conversations.recordSent(id);
      this.conversations.lastSent = { id, text: name };
      this.#printDelivery(`${name} was sent to ${to}`);
      return 'answered';
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      this.#output.printError(error.message);
      return error.code === 'IN_DOUBT' ? 'unanswered' : 'not-sent';
    }
  }

  /** Checks a recipient's name, so that a typo is noticed before a long message is written. */
  async #exists(name: string): Promise<boolean> {
    // Rooms are checked later, and deleted accounts are called name~number.
    if (this.#output.mode === 'script' || /^#|~\d+$/.test(name)) return true;
    if (!ACCOUNT_NAME.test(name)) return false;
    return (await this.#lookUpName(name))?.code !== 'not-found';
  }

  /**
   * Returns the ID of the account with this name or ID; null if there is none, undefined if the lookup fails.
   */
  async accountId(name: string): Promise<string | null | undefined> {
    const reply = await this.#lookUpName(name);
    if (reply?.code !== 'ok') return reply?.code === 'not-found' ? null : undefined;

    // `ann123` can be one account's name and another's ID. The name wins.
    const ids = namesInList(reply.text).map(idOfName);
    return ids.find((id) => isSameName(id, idOfName(name))) ?? ids.find((id) => isSameName(id, name)) ?? null;
  }

  /** Lists the accounts that have this name or ID, ignoring case. */
  #lookUpName(name: string): Promise<ClientReply | null> {
    // For `ann` or `ann123`, the pattern is `(?i)ann(123)?`, because `ann123` may be a name too.
    const escapedName = nameOfId(name).replaceAll('.', '\\.');
    return this.#request(requestLine('list-accounts', `(?i)${escapedName}(${ID_SUFFIX})?`));
  }

  /**
   * Shows the latest lines and the unread ones, unless they are on the screen. Returns the refusal if the
   * user is not in the room.
   */
  async #showRecentLines(name: string): Promise<ClientReply | null> {
    const firstUnread = await this.#firstUnreadId(name);
    const reply = await this.#request(
      requestLine('history', name, firstUnread === NO_MESSAGE ? CONTEXT_LINES : UNREAD_LINES),
    );
    if (reply !== null && reply.code !== 'ok' && name.startsWith('#')) return reply;
    if (reply?.code !== 'ok') return null;

    // Start at the first unread line, or earlier if that would show fewer than `CONTEXT_LINES`.
    // Of 100 lines with 30 unread, the last 30 are shown. With 3 unread, the last 10 are.
    const unreadAt = parseLines(reply).findIndex(({ id }) => id >= firstUnread);
    const from = Math.min(Math.max(0, unreadAt), Math.max(0, reply.lines.length - CONTEXT_LINES));
    const page = { ...reply, lines: reply.lines.slice(from) };
    const [first] = parseLines(page);
    if (first === undefined) return null;

    // Print those that are not on the screen yet.
    const context = await this.#loadContext(page, 'hidden');
    const lines = withoutChanges(page).lines.filter((fields) => {
      const line = parseConversationLine(fields);
      return line === undefined || !this.conversations.wasOnScreen(line);
    });
    if (lines.length > 0) this.#output.print(formatReplyFields({ ...page, lines }, context) ?? '');

    // Record both names, because the typed one may be an account ID or the former name of a room.
    for (const alias of new Set([name, first.conversation])) {
      this.#recordPage(alias, page);
      this.conversations.recordOpened(alias, firstUnread);
    }

    // `seenUpTo` is `NO_MESSAGE` if the first unread line is older than this page.
    if (this.conversations.seenUpTo(name) === NO_MESSAGE)
      this.#output.printHint('earlier messages are still unread; /history shows them');
    this.markRead(name, 'opened');
    return null;
  }

  /**
   * The ID of the first unread line, or `NO_MESSAGE` if none is unread. A message that the user marked as
   * unread (`unreadFrom`) comes before the read mark.
   */
  async #firstUnreadId(name: string): Promise<number> {
    const chat = (await this.#fetchChats()).find(
      (it) => isSameName(it.name, name) || isSameName(idOfName(it.name), name),
    );
    if (chat === undefined || chat.unread === 0) return NO_MESSAGE;
    if (chat.unreadFrom !== NO_MESSAGE) return chat.unreadFrom;
    const reply = await this.#request(requestLine('history', name, 'after', chat.readUpTo, 1));
    if (reply?.code !== 'ok') return NO_MESSAGE;
    return parseLines(reply)[0]?.id ?? NO_MESSAGE;
  }

  /**
   * Moves the account's read mark, but never past a line that was not on the screen. `received` means that a
   * line arrived in the open conversation. `opened` adds `seen`, which also ends a "mark as unread".
   */
  markRead(name: string, reason: 'opened' | 'received' = 'received'): void {
    void this.#background.run(`${reason} ${name}`, async () => {
      const upTo = this.conversations.seenUpTo(name);
      const seen = reason === 'opened' ? 'seen' : undefined;
      if (upTo > NO_MESSAGE) await this.#request(requestLine('read', name, upTo, seen));
    });
  }

  /**
   * Shows the next page of older lines. Moves the read mark if that brings the first unread line to the
   * screen.
   */
  async #history(name: string, count: number): Promise<LineOutcome> {
    const oldest = this.conversations.oldestShownId(name);
    const from = oldest === NO_MESSAGE ? undefined : oldest;
    const reply = await this.#request(historyLine(name, 'before', from, count));
    const context = await this.#loadContext(reply, 'shown');

    // Only a person gets a context. Their page leaves out the lines about edits and deletions.
    const shown = context === undefined || reply === null ? reply : withoutChanges(reply);
    const outcome = this.#printReply(shown, 'reply', context);

    // `seenUpTo` is `NO_MESSAGE` while an unread line has not been shown. If this page shows it, the read
    // mark can move at last.
    const hadUnread = oldest !== NO_MESSAGE && this.conversations.seenUpTo(name) === NO_MESSAGE;
    if (reply !== null) this.#recordPage(name, reply);
    if (hadUnread) this.markRead(name, 'opened');
    return outcome;
  }

  #recordPage(name: string, reply: ClientReply): void {
    this.conversations.extendShownRange(
      name,
      parseLines(reply).map(({ id }) => id),
    );
  }

  /**
   * Fetches the context for showing lines to a person, who may need their IDs to reply. Scripts get the lines
   * without it.
   */
  async #loadContext(
    reply: ClientReply | null,
    numbers: LineContext['numbers'],
  ): Promise<LineContext | undefined> {
    if (reply?.code !== 'ok' || this.#output.mode !== 'person' || this.#client.as !== 'device')
      return undefined;
    const context = await fetchLineContext(reply, numbers, this.conversations, (line) => this.#request(line));
    return { ...context, style: await this.#output.styleFor?.(parseLines(reply).map(({ from }) => from)) };
  }

  /** Handles a change of reactions, read marks or notification levels. */
  onChange(change: Change): void {
    if (change.kind === 'read') this.conversations.clearUnread(change.conversation, change.upTo);
    if (change.kind === 'chats') {
      void this.#background.run('chats', () => this.#fetchChats());
      void this.#background.run('guests', () => this.#showGuests());
    }
    if (change.kind === 'gap') {
      this.conversations.resetShownRange(null);
      this.#output.printHint(
        'older room messages were skipped; /chats lists unread ones, /history shows them',
      );
    }
    if (change.kind !== 'reactions') return;

    const { message, reactions, conversation } = change;
    const text = this.conversations.textOf(message);
    const newReactions = this.conversations.updateReactions(message, reactions, this.#ownName);
    if (newReactions.length > 0 && text !== undefined && isSameName(conversation, this.currentConversation))
      this.#output.printHint(`${newReactions.join(', ')} on ${quoted(text)}`);
  }

  /**
   * Updates the name of the current room after it was renamed. The old name still finds the room, and its
   * lines carry the new one.
   */
  refreshRoomName(): Promise<void> {
    return this.#background.run('room', () => this.#refreshRoomName());
  }

  async #refreshRoomName(): Promise<void> {
    const name = this.currentConversation;
    if (name?.startsWith('#') !== true) return;
    const reply = await this.#request(requestLine('history', name, 1));
    const [line] = reply?.code === 'ok' ? parseLines(reply) : [];
    if (line !== undefined && this.currentConversation === name)
      this.conversations.currentName = line.conversation;
  }

  get #ownName(): string | null {
    const { login } = this.#client;
    return login === null ? null : nameOfId(login);
  }

  /** Edits the last message that was sent here, and keeps its file. Deletes the message if `text` is null. */
  async #editOrDeleteLast(line: string, text: string | null): Promise<LineOutcome> {
    const { lastSent } = this.conversations;
    const field = (typed: string): string => (this.#client.as === 'device' ? escapeText(typed) : typed);

    const isEdit = text !== null && lastSent !== null;
    const reply = await this.#request(isEdit ? pendingEdit(lastSent.id, field(text)) : line);
    if (reply?.code !== 'ok') return this.#printReply(reply, 'reply');
    this.conversations.recordSent(sentId(reply));
    this.conversations.lastSent = text === null || lastSent === null ? null : { ...lastSent, text };
    this.#output.printHint(`${text === null ? 'deleted' : 'changed'}: "${safeLine(lastSent?.text ?? '')}"`);
    return 'answered';
  }

  /** Creates an account. The password is read at a hidden prompt, never from the typed line. */
  async #create(name: string): Promise<LineOutcome> {
    const password = await this.#output.askPassword(`Password for ${name} (Enter: none): `);
    if (password === null) {
      this.#output.printError('No account was created.');
      return 'not-sent';
    }

    const outcome = await this.#send(requestLine('create-account', name, password || undefined), 'reply');
    if (outcome === 'answered' && this.#output.mode === 'person' && this.#client.as === 'device')
      await this.#welcome();
    return outcome;
  }

  /** Joins the default rooms for new users. */
  async #welcome(): Promise<void> {
    if ((await this.#request(requestLine('welcome')))?.code !== 'ok') return;

    const joined = await this.openOnlyRoom();
    if (joined.length > 1)
      this.#output.printHint(`you are in ${joined.join(', ')}; type /to ${joined[0]} to start`);
  }

  /**
   * Opens the user's room if there is only one, and no conversation is open. Group conversations do not count
   * as rooms. Returns the names of the user's rooms.
   */
  async openOnlyRoom(): Promise<readonly string[]> {
    const reply = await this.#request(requestLine('rooms'));
    const joined = (reply?.code === 'ok' ? reply.lines : [])
      .map(readRoom)
      .filter(({ role, talk }) => (role === 'owner' || role === 'member') && talk === null)
      .map(({ name }) => name);

    const [name] = joined;
    if (name !== undefined && joined.length === 1 && this.currentConversation === null)
      await this.#openConversation({ kind: 'partner', name, text: '', first: null });
    return joined;
  }

  async #login(id: string, password: string): Promise<LineOutcome> {
    const isPerson = this.#output.mode === 'person';
    const name = nameOfId(id);
    const typed = isPerson
      ? await this.#output.askPassword(`Password for ${name} (Enter: none): `)
      : password;
    if (typed === null) {
      this.#output.printError('Login canceled.');
      return 'not-sent';
    }

    const reply = await this.#requestWithCode(requestLine('log-in', id, typed || undefined));
    if (isPerson && reply?.code === 'not-found') {
      this.#output.printError(`Wrong password, or there is no account ${name}.`);
      return 'refused';
    }

    const outcome = this.#printReply(reply, 'reply');
    if (outcome !== 'answered') return outcome;
    this.conversations.accountName = nameInLogin(reply?.text ?? '') ?? name;
    if (isPerson && this.#client.as === 'device') {
      await this.openOnlyRoom();
      await this.#printUnread();
    }
    return outcome;
  }

  /**
   * Prints the unread counts. They include messages that another device has received but the account has not
   * read.
   */
  async #printUnread(): Promise<void> {
    const unread = (await this.#fetchChats())
      .filter((it) => it.unread > 0 && it.notify !== 'none')
      .map(({ name, unread }) => `${name} ${unread}`);
    if (unread.length > 0) this.#output.printHint(`unread: ${unread.join(', ')}`);
  }

  /** Fetches the account's conversations, and records which are muted. */
  async #fetchChats(): Promise<readonly Chat[]> {
    const reply = await this.#request(requestLine('chats'));
    if (reply?.code !== 'ok') return [];
    const chats = reply.lines.map(readChat);
    this.conversations.setMuted(chats.filter(({ notify }) => notify === 'none').map(({ name }) => name));
    return chats;
  }

  /** Deletes an account. A person must type the command twice in a row. */
  async #delete(id: string, awaitingConfirmation: string | null): Promise<LineOutcome> {
    if (this.#output.mode === 'script' || id === awaitingConfirmation)
      return this.#send(requestLine('delete-account', id), 'reply');
    this.#deletionToConfirm = id;
    this.#output.printError(`This permanently deletes the account ${id}. To confirm, repeat /delete ${id}`);
    return 'not-sent';
  }

  /**
   * Sends a protocol line and prints its reply, or only the delivery status. Then updates what depends on the
   * command: the user's last message, and the open conversation.
   */
  async #send(line: string, show: 'reply' | 'delivery'): Promise<LineOutcome> {
    const reply = await this.#requestEscaped(line);
    if (reply !== null) this.conversations.recordSent(sentId(reply));
    this.#updateLastSent(line, reply);

    const context = SHOWS_LINES.test(line) ? await this.#loadContext(reply, 'shown') : undefined;
    const outcome = this.#printReply(reply, line.startsWith('reply|') ? 'delivery' : show, context);

    // `talk` creates a group conversation, which is then opened.
    if (line.startsWith('talk|')) {
      const name = parseFields(reply?.lines[0] ?? '').get('room');
      if (name !== undefined) return this.#openConversation({ kind: 'partner', name, text: '', first: null });
    }

    const leavesOpenRoom =
      line.startsWith('leave|') && isSameName(line.slice('leave|'.length), this.currentConversation);
    if (outcome === 'answered' && leavesOpenRoom) this.conversations.currentName = null;

    const looksLikeCommand = /^(help|quit|exit|bye)$/i.test(this.conversations.lastSent?.text ?? '');
    if (show === 'delivery' && this.#output.mode === 'person' && looksLikeCommand)
      this.#output.printHint(
        'that was sent as a message; commands start with a slash, as in /help and /quit',
      );
    return outcome;
  }

  /** Prints a page of results. A search that needs further requests delays no person's next line. */
  async #search(line: string): Promise<LineOutcome> {
    const first = await this.#request(line);
    const finish = async (): Promise<LineOutcome> => {
      const reply = await withFullPage(first, (it) => this.#request(it));
      return this.#printReply(reply, 'reply', await this.#loadContext(reply, 'shown'));
    };
    if (this.#output.mode === 'script' || nextSearchLine(first) === null) return finish();

    void this.#background.run(line, finish);
    return 'answered';
  }

  async #sendRaw(line: string): Promise<LineOutcome> {
    const reply = await this.#requestWithCode(line);
    this.#updateLastSent(line, reply);
    const outcome = this.#printReply(reply, 'reply');

    // A guest's invitation has put them into a room.
    const hasSignedUp = outcome === 'answered' && line.startsWith('register|');
    if (hasSignedUp && this.#output.mode === 'person' && this.#client.as === 'device')
      await this.openOnlyRoom();
    return outcome;
  }

  /** If the command sends a message, makes that the one for `/edit` and `/undo`, even if it has failed. */
  #updateLastSent(line: string, reply: ClientReply | null): void {
    if (!BEFORE_TEXT.test(line)) return;
    const id = reply === null ? NO_MESSAGE : sentId(reply);
    this.conversations.lastSent = { id, text: line.replace(BEFORE_TEXT, '') };
  }

  #requestEscaped(line: string): Promise<ClientReply | null> {
    return this.#request(this.#client.as === 'device' ? escapeTextField(line) : line);
  }

  #requestWithCode(line: string): Promise<ClientReply | null> {
    return requestWithCode(line, (it) => this.#request(it), this.#output);
  }

  /** Sends a protocol line. If the client rejects it, prints why and returns null. */
  async #request(line: string): Promise<ClientReply | null> {
    try {
      return await this.#client.send(line);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      this.#output.printError(error.message);
      return null;
    }
  }

  #printReply(reply: ClientReply | null, show: 'reply' | 'delivery', context?: LineContext): LineOutcome {
    if (reply === null) return 'not-sent';
    // A successful message gets only a short delivery status, or none.
    if (show !== 'delivery' || reply.code !== 'ok')
      this.#output.print(formatReplyFields(reply, context) ?? this.#formatText(reply));
    else if (this.#shouldShowDelivery(reply)) this.#printDelivery(formatDelivery(reply, this.conversations));

    const advice = signInAdvice(reply, this.#ownName);
    if (advice !== null) this.#output.printHint(advice);

    if (!isAnswered(reply)) return 'unanswered';
    return reply.code === 'ok' ? 'answered' : 'refused';
  }

  /**
   * Whether to print a delivery status. A person sees it only for thread replies, and once when the recipient
   * is offline.
   */
  #shouldShowDelivery(delivery: ClientReply): boolean {
    const [word, to = ''] = delivery.line.split('|', 2);
    if (this.#output.mode === 'script' || word === 'reply') return true;
    const previousOfflineRecipient = this.#offlineRecipient;
    this.#offlineRecipient = wentToMailbox(delivery) ? to : null;
    return this.#offlineRecipient !== null && !isSameName(to, previousOfflineRecipient);
  }

  #formatText(reply: ClientReply): string {
    // Only this client has the secret of a new webhook or app password, so scripts need it printed too.
    const needsFormatting = this.#output.mode === 'person' || /^(?:hook|app)\|/.test(reply.line);
    return needsFormatting ? formatReply(reply, this.conversations) : formatPlainReply(reply);
  }

  #printDelivery(text: string): void {
    if (this.#output.mode === 'script') this.#output.print(text);
    else this.#output.printHint(text);
  }
}
