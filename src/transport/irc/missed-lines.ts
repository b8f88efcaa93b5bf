/*
 * Finds the lines (messages and events) that an IRC client has missed, and chooses those to show. Line IDs
 * increase across the whole chat. The mailbox holds the direct messages that the account has not received.
 *
 * A long absence must not cost unlimited work, so only the newest 100,000 IDs are scanned. For a client
 * that has the lines up to 1,000, while the chat is at 500,000:
 * - From 1,001 to 400,000, only the messages in the mailbox are found.
 * - From 400,001 to 500,000, all messages and invitations are found.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { MessageId } from '../../chat/ids.ts';
import { roomEventIn } from '../../chat/text/room-events.ts';
import type { Line } from '../../chat/views/conversation-types.ts';
import { readView } from './commands/command.ts';
import type { IrcSession } from './session.ts';

/** How many lines are loaded from history at a time. */
const PAGE = 100;
/** If more messages were missed, only the last ones of each conversation are shown. */
const MAX_MISSED = 5_000;
/** The minimum number of missed messages shown for each conversation. */
const MIN_PER_CONVERSATION = 50;
/** Missed messages are searched for only among this many of the chat's latest IDs. */
const MAX_SCANNED_IDS = 100_000;
/** The cost of examining one line against the client's rate limit. It includes reading the line's text. */
const WORK_PER_LINE = 10;

/** A range of line IDs. `after` is exclusive, and `upTo` inclusive. */
export interface Range {
  readonly after: number;
  readonly upTo: number;
}

/** The IDs of what a client has missed. */
class MissedLines {
  /** The IDs of the messages, oldest first, by the name of their conversation. */
  readonly byConversation = new Map<string, MessageId[]>();
  /** The IDs of the lines that invite the user to a room, or report who added them to one. */
  readonly invitations: MessageId[] = [];
  readonly #mailbox: ReadonlySet<MessageId>;
  readonly #isWholeRangeScanned: boolean;
  #messageCount = 0;

  constructor(mailbox: ReadonlySet<MessageId>, isWholeRangeScanned: boolean) {
    this.#mailbox = mailbox;
    this.#isWholeRangeScanned = isWholeRangeScanned;
  }

  addMessage(conversation: string, id: MessageId): void {
    this.byConversation.getOrInsert(conversation, []).push(id);
    this.#messageCount += 1;
  }

  /** Whether all missed messages were found, and are few enough to be shown. */
  get isComplete(): boolean {
    return this.#isWholeRangeScanned && this.#messageCount <= MAX_MISSED;
  }

  /** Chooses the messages to show among those of one conversation. */
  toShow(ids: readonly MessageId[]): readonly MessageId[] {
    if (this.isComplete) return ids;

    // Each conversation gets an equal share of the limit, for its latest messages. Those in the mailbox are
    // always shown, because the client's acknowledgment removes them from there.
    const share = Math.max(MIN_PER_CONVERSATION, Math.floor(MAX_MISSED / this.byConversation.size));
    return ids.filter((id, index) => index >= ids.length - share || this.#mailbox.has(id));
  }
}

/** Collects what the session's user has missed in this range. It yields to let other clients run. */
export function* findMissedLines(session: IrcSession, { after, upTo }: Range): Pausing<MissedLines> {
  const { views, account } = session;
  const scanAfter = Math.max(after, upTo - MAX_SCANNED_IDS);
  const mailbox = new Set(views.unreceived(account));
  const missed = new MissedLines(mailbox, scanAfter === after);

  // Take the mailbox's messages from the part of the range that is not scanned.
  for (const id of mailbox) {
    if (id <= after || id > scanAfter) continue;
    const line = yield* readView(session, () => findLine(session, id));
    if (line === null) continue;
    missed.addMessage(line.conversation, id);
    yield;
  }

  // Scan the rest page by page. The last page may reach beyond the range.
  let from = scanAfter;
  while (from < upTo) {
    const { lines } = yield* views.linesAfter(account, from, { max: PAGE, of: 'all', scanBudget: Infinity });
    session.chargeWork(WORK_PER_LINE * lines.length);

    for (const { id, conversation, kind, about, text } of lines) {
      if (id > upTo) continue;
      // A scanned message already has its edited text, so only edits of older messages (`about`) are shown.
      const editsOlderMessage = kind === 'edit' && about <= scanAfter;
      const event = kind === 'room' ? roomEventIn(text) : null;
      const addsUser = event?.kind === 'added' && session.isMe(event.name);
      if (kind === 'invitation' || addsUser) missed.invitations.push(id);
      else if (isMessage(kind) || editsOlderMessage) missed.addMessage(conversation, id);
    }

    const isLastPage = lines.length < PAGE;
    from = isLastPage ? upTo : (lines.at(-1)?.id ?? upTo);
    yield;
  }
  return missed;
}

/**
 * Looks up a line in history, then in the mailbox. A message from before the cluster stored history (version
 * 2 of its rules) is only in the mailbox.
 */
export function findLine({ views, account }: IrcSession, id: MessageId): Line | null {
  return views.line(account, id) ?? views.unreceivedLines(account, id - 1, id, 1)[0] ?? null;
}

/** Whether a line of this kind is a message that a user wrote, as opposed to an event. */
export const isMessage = (kind: Line['kind']): boolean =>
  kind === 'text' || kind === 'edited' || kind === 'notice';
