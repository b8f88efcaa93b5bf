/*
 * Delivers the lines (messages and events) of a user's conversations to one IRC client. Line IDs increase
 * across the whole chat.
 * New lines are pushed by the "pipe service", the server of the chat's own line protocol. Missed lines are
 * read from history. The mailbox holds the direct messages that the account has not received yet, until they
 * are acknowledged. A client with the IRCv3 capability `chathistory` fetches missed lines itself.
 *
 * `Receipts` acknowledges lines once the client has answered a PING that followed them. The feed informs it:
 * - `recordSent(id, …)`: all lines up to this ID were sent or left out, and so can be acknowledged.
 * - `recordShown(line)`: the client gets this message. A mention in a thread is then marked as read.
 */

import { roomEventIn } from '../../chat/text/room-events.ts';
import { NO_MESSAGE, messageId, type MessageId } from '../../chat/ids.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import { requestLine } from '../../client/request-lines.ts';
import { parseConversationLine } from '../../client/server-line.ts';
import { withoutYielding } from '../../base/work.ts';
import { profileOf, conversationLines } from './conversation-lines.ts';
import type { ServerLine } from './irc-line.ts';
import { readView, type IrcJob } from './commands/command.ts';
import { findLine, findMissedLines, isMessage, type Range } from './missed-lines.ts';
import { Receipts } from './receipts.ts';
import type { IrcSession } from './session.ts';

/** The most hidden lines to skip in the search for the line at a read mark. */
const READ_MARK_SCAN_BUDGET = 100;
/** The limit of characters buffered while the feed is paused. */
const MAX_BUFFERED_CHARACTERS = 64 * 1_024;

/**
 * How long a client with `chathistory` has to fetch the messages in its mailbox. After that they are sent
 * anyway.
 */
const FETCH_WITHIN_MS = 10_000;

/**
 * Sends an IRC client its lines in ID order, beginning with those that it missed. `hold` pauses the feed, and
 * `release` resumes it. Long work runs as jobs, which yield to other clients.
 */
export class Feed {
  readonly #session: IrcSession;
  /** Lines buffered until the client has been sent its rooms, or while its own message is being submitted. */
  #buffered: string[] = [];
  #bufferedCharacters = 0;
  /** Lines that did not fit into the buffer. They are read from history later. */
  #overflow: Range | null = null;
  /** The number of `hold` calls without a `release`. The feed starts paused, until `open`. */
  #holdCount = 1;
  /**
   * The IDs of lines that this client wrote on this connection. They are echoed in the reply to its command,
   * if at all, so the feed skips them.
   */
  readonly #ownIds = new Set<number>();
  /** The ID of the last line that was sent or left out. Pushed lines up to it are ignored. */
  #sentUpTo = NO_MESSAGE;
  /**
   * Messages in the mailbox that a client with `chathistory` has not fetched yet, and when they are sent
   * anyway.
   */
  #unfetched: { readonly ids: Set<MessageId>; readonly dueAtMs: number } | null = null;
  readonly receipts: Receipts;

  constructor(session: IrcSession) {
    this.#session = session;
    this.receipts = new Receipts(session);
  }

  /** Starts the feed once the client has been sent its rooms. */
  open(): void {
    const { capabilities, registration, views } = this.#session;

    // The feed begins after what the user has already received. But a client with `chathistory` requests
    // missed messages itself, so its feed begins after the chat's newest line, `views.last`.
    const fetchesMissed = capabilities.has('draft/chathistory');
    const after = fetchesMissed ? views.last : registration.receivedUpTo;
    this.#sentUpTo = after;
    this.receipts.begin(after);
    if (fetchesMissed) this.#awaitFetch(after);

    const upTo = this.#session.views.last;
    if (upTo > after) this.#session.startJob(this.#showMissed({ after, upTo }));
    this.release();
  }

  /**
   * Gives the client time to fetch the messages in its mailbox, which are not acknowledged meanwhile. If the
   * mailbox has none, acknowledges everything up to `upTo` at once.
   */
  #awaitFetch(upTo: number): void {
    const session = this.#session;
    const ids = session.views.unreceived(session.account).filter((id) => id <= upTo);
    const [first] = ids;
    if (first === undefined) return session.requestInBackground(requestLine('acknowledge', upTo));

    this.#unfetched = { ids: new Set(ids), dueAtMs: session.context.clock.nowMs() + FETCH_WITHIN_MS };
    // An acknowledgement covers all earlier lines. So none may reach `first` until `#showUnfetched` ends.
    this.receipts.holdFrom(first);
  }

  /** Records that the client was sent these lines in reply to `CHATHISTORY`. */
  fetched(ids: readonly MessageId[]): void {
    for (const id of ids) {
      this.#unfetched?.ids.delete(id);
      const line = this.#session.views.line(this.#session.account, id);
      if (line !== null && isMessage(line.kind)) this.receipts.recordShown(line);
    }
  }

  tick(nowMs: number): void {
    const unfetched = this.#unfetched;
    if (unfetched !== null && (unfetched.ids.size === 0 || nowMs >= unfetched.dueAtMs)) {
      this.#unfetched = null;
      this.#session.startJob(this.#showUnfetched([...unfetched.ids]));
    }
    this.receipts.tick(nowMs);
  }

  *#showUnfetched(ids: readonly MessageId[]): IrcJob {
    for (const id of ids) {
      const line = findLine(this.#session, id);
      if (line !== null) this.#write(line);
      yield;
    }
    this.receipts.release();
  }

  /** The size of the lines that wait while the feed is paused. */
  get bufferedCharacters(): number {
    return this.#bufferedCharacters;
  }

  /** Whether the feed is paused for an operation that must not be interleaved with other lines. */
  get isHeld(): boolean {
    return this.#holdCount > 0;
  }

  hold(): void {
    this.#holdCount += 1;
  }

  release(): void {
    this.#holdCount -= 1;
    if (this.#holdCount === 0 && (this.#buffered.length > 0 || this.#overflow !== null))
      this.#session.startJob(this.#flushBuffer());
  }

  /** Drops the buffered lines. After `release`, those that the account may see are read from history. */
  discardBuffered(): void {
    if (this.#buffered.length === 0) return;

    this.#buffered = [];
    this.#bufferedCharacters = 0;
    this.#overflow = { after: this.#sentUpTo, upTo: this.#session.views.last };
  }

  /** Echoes the line that a command of this connection has added. `NO_MESSAGE` means none. */
  echoOwn(id: number): void {
    const session = this.#session;
    const line = id === NO_MESSAGE ? null : session.views.line(session.account, id as Line['id']);
    if (line === null) return;

    // The feed will skip this line, unless it is a message to oneself, which is also shown as received.
    if (!session.isMe(line.conversation)) this.#ownIds.add(id);
    if (isMessage(line.kind) && !session.capabilities.has('echo-message')) return;
    for (const ircLine of this.#linesOf(line)) session.answer(ircLine);
  }

  /** Handles a line that the pipe service has pushed. */
  onLine(text: string): void {
    if (this.#holdCount === 0) this.#show(text);
    else if (this.#overflow === null && this.#bufferedCharacters < MAX_BUFFERED_CHARACTERS) {
      this.#buffered.push(text);
      this.#bufferedCharacters += text.length;
    } else {
      // The buffer is full, so the line is only added to the range of IDs that is read from history later.
      // A pushed line begins with its ID.
      const id = Number.parseInt(text, 10);
      this.#overflow = { after: this.#overflow?.after ?? id - 1, upTo: id };
    }
  }

  /**
   * Reads the lines that the pipe service has skipped from history. This is not needed for clients with
   * `chathistory`, or before `open`, which sends all missed lines.
   */
  onGap({ after, upTo }: { readonly after: number; readonly upTo: number }): void {
    if (this.#session.state !== 'open' || this.#session.capabilities.has('draft/chathistory')) return;
    if (this.#holdCount === 0) this.#session.startJob(this.#showMissed({ after, upTo }));
    else this.#overflow = { after: Math.min(after, this.#overflow?.after ?? after), upTo };
  }

  /**
   * Returns the time of the line at the account's read mark in this conversation, or 0 if it has read
   * nothing.
   */
  readTimeOf(conversation: string): number {
    const { views, account } = this.#session;
    const readUpTo = views.readUpTo(account, conversation) ?? NO_MESSAGE;
    if (readUpTo === NO_MESSAGE) return 0;

    // `from` is exclusive, so this finds the line at the mark, or else the last visible one before it.
    const query = { direction: 'before', from: readUpTo + 1, max: 1 } as const;
    const page = withoutYielding(views.page(account, conversation, query, READ_MARK_SCAN_BUDGET));
    // A string is a refusal to read the conversation.
    const line = typeof page === 'string' ? undefined : page.lines.at(-1);
    if (line === undefined) return 0;

    // Joining puts the read mark at the join line, although nothing has been read.
    const isOwnJoin = line.kind === 'joined' && this.#session.isMe(line.from);
    return isOwnJoin ? 0 : line.wallTimeMs;
  }

  /** Handles a read mark that another device of the account has moved. */
  readElsewhere(conversation: string): void {
    if (this.#session.state !== 'open' || !this.#session.capabilities.has('draft/read-marker')) return;
    this.#session.rooms.pushReadMark(conversation);
  }

  *#flushBuffer(): IrcJob {
    while (this.#holdCount === 0) {
      const text = this.#buffered.shift();
      if (text === undefined) break;
      this.#bufferedCharacters -= text.length;
      this.#show(text);
      yield;
    }

    // Stop if the feed was paused again meanwhile. The next `release` continues.
    const overflow = this.#overflow;
    if (this.#holdCount > 0 || overflow === null) return;
    this.#overflow = null;
    yield* this.#showMissed(overflow);
  }

  #show(text: string): void {
    const pushed = parseConversationLine(text);
    if (pushed === undefined) return;
    const line = { ...pushed, id: messageId(pushed.id), wallTimeMs: Date.parse(pushed.time) } as Line;

    const isOwn = this.#ownIds.delete(line.id);
    if (line.id <= this.#sentUpTo) return;
    this.#sentUpTo = line.id;
    if (!isOwn) this.#write(line);

    // `Receipts` asks for proof of delivery soonest for direct messages.
    const isRoomLine = line.conversation.startsWith('#');
    const senderKind = isRoomLine ? 'others' : 'direct';
    this.receipts.recordSent(line.id, this.#session.isMe(line.from) ? 'own' : senderKind, isRoomLine);
  }

  #write(line: Line): void {
    for (const ircLine of this.#linesOf(line)) this.#session.write(ircLine);
  }

  /**
   * Converts a line to IRC messages, and updates the client's room list. Omits what the client was already
   * sent in a reply or another line.
   */
  #linesOf(line: Line): readonly ServerLine[] {
    const session = this.#session;
    const { rooms } = session;
    const { kind, conversation, from, text } = line;
    const lines = conversationLines(session, line);
    if (isMessage(kind)) this.receipts.recordShown(line);

    switch (kind) {
      case 'text':
      case 'edited':
      case 'notice':
      case 'edit':
        if (!this.#canShowMessage(line)) return [];
        session.guestNotices.beforeMessage(conversation);
        return lines;

      case 'removal':
        // This user was removed from the room in `text`, by the room operator in `from`.
        if (conversation === from) rooms.left(text, { name: from, line: line.id });
        return lines;

      case 'joined':
        if (session.isMe(from)) {
          rooms.joined(conversation);
          return [];
        }
        rooms.forgetQuit(from);
        return [...lines, ...this.#awayLines(from)];

      case 'left':
        // A departure may become a QUIT or get a reason, and may leave the room with a new owner.
        return [...rooms.departureLines(line, lines), ...rooms.newOwnerLines(conversation)];

      case 'topic':
        session.context.topics.record(session, line.id);
        return lines;

      case 'owner':
        // Only records the new owner, because `lines` already has the `MODE +o`.
        rooms.newOwnerLines(conversation);
        return lines;

      case 'room': {
        const roomEvent = roomEventIn(text);
        if (roomEvent?.kind !== 'renamed') return lines;
        // `renamed` sends its own lines.
        rooms.renamed(roomEvent.from, { name: from, line: line.id });
        return [];
      }

      default:
        return lines;
    }
  }

  /** The user's own direct messages from other devices are left out for clients that cannot show them. */
  #canShowMessage({ conversation, from }: Line): boolean {
    const session = this.#session;
    const isToAnotherUser = !conversation.startsWith('#') && !session.isMe(conversation);
    const isOwnDirectMessage = isToAnotherUser && session.isMe(from);
    return !isOwnDirectMessage || session.capabilities.has('echo-message');
  }

  /** With `away-notify`, the JOIN of a user who has set an away message is followed by that message. */
  #awayLines(name: string): readonly ServerLine[] {
    const session = this.#session;
    const profile = session.capabilities.has('away-notify') ? profileOf(session, name) : null;
    if (profile === null || profile.away === '') return [];
    return [{ source: session.maskOf(name), command: 'AWAY', params: [profile.away] }];
  }

  /** Sends the messages that this client missed, grouped by conversation, and then its invitations. */
  *#showMissed({ after, upTo }: Range): IrcJob {
    const session = this.#session;
    const { views, account } = session;

    // The range may begin before lines that the client has already been sent.
    const sentUpTo = Math.max(after, this.#sentUpTo);
    const missed = yield* findMissedLines(session, { after: sentUpTo, upTo });

    for (const [conversation, ids] of missed.byConversation)
      yield* this.#showAsHistory(conversation, missed.toShow(ids));
    for (const id of missed.invitations) {
      const line = views.line(account, id);
      if (line !== null) this.#write(line);
    }

    // The range may have had direct messages, so it needs the most urgent kind of receipt.
    this.#sentUpTo = Math.max(this.#sentUpTo, upTo);
    this.receipts.recordSent(this.#sentUpTo, 'direct');
    if (!missed.isComplete) session.write({ command: 'NOTICE', params: [session.nick, MISSED_TOO_MANY] });
  }

  /**
   * Sends messages of one conversation in a `chathistory` batch, if the client supports batches. Bots skip
   * such a batch, so that they do not run old commands.
   */
  *#showAsHistory(conversation: string, ids: readonly MessageId[]): IrcJob {
    const session = this.#session;
    const batch = session.capabilities.has('batch') ? session.responses.newBatch() : null;
    if (batch !== null)
      session.write({ command: 'BATCH', params: [`+${batch}`, 'chathistory', conversation] });

    for (const id of ids) {
      const isOwn = this.#ownIds.delete(id);
      const line = isOwn ? null : yield* readView(session, () => findLine(session, id));
      const ircLines = line === null ? [] : this.#linesOf(line);
      for (const ircLine of ircLines)
        session.write(batch === null ? ircLine : { ...ircLine, tags: { batch, ...ircLine.tags } });
      yield;
    }

    if (batch !== null) session.write({ command: 'BATCH', params: [`-${batch}`] });
  }
}

const MISSED_TOO_MANY =
  'You missed too many messages to show them all. The rest is in the history of your rooms.';
