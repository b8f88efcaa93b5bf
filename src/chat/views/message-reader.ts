/*
 * The one gate between views and stored messages. A `MessageReader` is bound to an account, and returns only
 * what `visibility.ts` lets that account see. The linter keeps all other views away from the store, except
 * for those named in test/package/layers.ci.test.ts.
 *
 * A "line" is one item of a conversation's history, and a "text" is a line that is a message. The IDs of a
 * conversation's lines are not secret, so views take them from `state.conversations.lines`. A line's "head"
 * is its kind, conversation, sender, flags and `about`, the message that it replies to or edits. A `Viewer`
 * holds one account's rights in one conversation.
 */

import type { Pausing } from '../../base/cold-store.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import { isRefusal } from '../rules/command.ts';
import { refuseIfNoSpaceForLine } from '../rules/limits.ts';
import { addMember, roomToJoin } from '../rules/rooms.ts';
import { firstLineSince } from '../state/time-runs.ts';
import type { ChatState } from '../state/chat-state.ts';
import { blocksOf, firstReadable, memberOf, type Room } from '../state/conversation.ts';
import { knowsOfRoom } from '../state/conversation-tables.ts';
import { isConfined, isOpenTo } from '../state/guests.ts';
import type { Reaction } from '../state/message-metadata.ts';
import { decodeText, type LineHead, type TextOrigin } from '../state/messages/message-codec.ts';
import type { Candidate, Clue } from '../state/messages/search-texts.ts';
import type { SlabSearch } from '../state/messages/slab-search.ts';
import { unreceivedBy } from '../state/presence.ts';
import type { Connection } from '../state/records.ts';
import type { Message } from '../state/result.ts';
import { parseFileText, type FileAddress } from '../text/file-address.ts';
import { Turn, budgets } from '../state/budgets.ts';
import { countEntries } from '../../base/work.ts';
import type { Line, ReactionPage } from './conversation-types.ts';
import { mapInSteps } from './in-steps.ts';
import { lastEditsOf } from './last-edits.ts';
import {
  sees,
  seesText,
  seesTextBy,
  viewerIn,
  visibleLine,
  withFileStatus,
  type Viewer,
} from './visibility.ts';

/** What an account may read in one conversation. */
export type Access = Omit<Viewer, 'state' | 'edits'>;

/**
 * The conversations that a reader covers. `with-open-rooms` adds the open rooms that show their history and
 * that the account could join. Only the query `preview` and the checks of files ask for it.
 */
export type ReadScope = 'own' | 'with-open-rooms';

/** `none` also stands for a message that does not exist, or that another account wrote. */
export type AttachedFile =
  | { readonly kind: 'file'; readonly file: FileAddress }
  | { readonly kind: 'none' }
  | { readonly kind: 'not-a-member'; readonly room: string };

/**
 * Reads messages as one account. It always applies the current rights, so a query may keep it across yields.
 */
export class MessageReader {
  readonly state: ChatState;
  readonly account: AccountIndex;
  /** Tells the query that uses this reader when it has done enough work, and must yield to the event loop. */
  readonly turn = new Turn();
  readonly #scope: ReadScope;
  /** Caches the account's rights in each conversation. */
  readonly #viewers = new Map<ConversationIndex, Viewer | null>();
  /** The head that was read last, because a view asks several things about one line. */
  #last: { readonly id: MessageId; readonly head: LineHead | undefined } | null = null;
  /** The state's revision for which the two caches above are valid. Every change of the state raises it. */
  #revision: number;
  /**
   * The state's revision when the reader was made. While the state still has it, nothing that was read is
   * stale.
   */
  readonly #firstRevision: number;

  constructor(state: ChatState, account: AccountIndex, scope: ReadScope = 'own') {
    this.state = state;
    this.account = account;
    this.#scope = scope;
    this.#revision = this.#firstRevision = state.revision;
  }

  /** The conversations that the reader covers. Access to each must be checked again after a yield. */
  *conversations(): Pausing<readonly ConversationIndex[]> {
    const { conversations } = this.state;
    const own = conversations.of(this.account);
    if (this.#scope === 'own') return own;

    // The readable rooms include the account's own, so only its direct conversations are taken from `own`.
    const direct = yield* mapInSteps(own, (index) => (conversations.isPair(index) ? index : null));
    const rooms = yield* mapInSteps(conversations.roomIndexes(), (index) =>
      this.accessTo(index) === null ? null : index,
    );
    return direct.concat(rooms);
  }

  /** Null if the account may not read the conversation. */
  accessTo(conversation: ConversationIndex): Access | null {
    return this.#viewerIn(conversation);
  }

  /** The line's fields without its text. Undefined if it is hidden or gone. */
  head(id: MessageId): LineHead | undefined {
    const head = this.#storedHead(id);
    const viewer = head && this.#viewerIn(head.conversation);
    return head && viewer && sees(viewer, id, head) ? head : undefined;
  }

  /** The line as the account sees it. Null if it is hidden or gone. */
  line(id: MessageId): Line | null {
    const head = this.head(id);
    const viewer = head && this.#viewerIn(head.conversation);
    return viewer ? visibleLine(viewer, id) : null;
  }

  /** The visible lines among these. Yields while they load, and at the end of each turn. */
  *lines(ids: readonly MessageId[]): Pausing<readonly Line[]> {
    const lines: Line[] = [];
    for (const [at, id] of ids.entries()) {
      const beginsBatch = at % budgets.batchLines === 0;
      if (beginsBatch) yield* this.loadWithParents(ids.slice(at, at + budgets.batchLines));

      while (this.turn.isOver()) yield;
      const line = this.line(id);
      if (line !== null) lines.push(line);
    }
    return yield* this.refreshed(lines);
  }

  /**
   * Updates a page of lines that were read in earlier turns, and drops those that are hidden or gone now. A
   * query ends with this, because its client may have been pushed an edit or a deletion meanwhile.
   */
  *refreshed<Read extends Line>(lines: readonly Read[]): Pausing<readonly Read[]> {
    if (this.state.revision === this.#firstRevision) return lines;
    return yield* readWithoutBlocking(this.state, () =>
      lines.flatMap((line) => {
        // A line of the kind `text` was never edited.
        if (this.head(line.id)?.kind === 'text') return [line];
        const current = this.line(line.id);
        // A deleted notice loses its mark, which `current` then omits.
        const { isEdited: _earlierMark, ...unmarked } = line;
        return current === null ? [] : [{ ...unmarked, ...current } as Read];
      }),
    );
  }

  /** Drops the reactions to which the account has lost its access since they were read. */
  refreshedReactions(conversation: ConversationIndex, page: ReactionPage): ReactionPage {
    const readsFrom = this.accessTo(conversation)?.readsFrom ?? Infinity;
    return { ...page, messages: page.messages.filter(({ id }) => id >= readsFrom) };
  }

  /** Whether the line is a message whose current text the account may read. */
  seesText(id: MessageId): boolean {
    const head = this.#storedHead(id);
    const viewer = head && this.#viewerIn(head.conversation);
    return head && viewer ? seesText(viewer, id, head) : false;
  }

  /** Only the text of a message. Null unless `seesText`. */
  text(id: MessageId): string | null {
    const bytes = this.seesText(id) ? this.state.messages.bytesOf(id) : undefined;
    const head = this.#storedHead(id);
    return bytes && head ? withFileStatus(this.state, id, head, decodeText(bytes)) : null;
  }

  /** The stored reactions to a message. Null unless `seesText`. */
  reactions(id: MessageId): readonly Reaction[] | null {
    if (!this.seesText(id)) return null;
    const reactions = this.state.messageMetadata.get(id)?.reactions ?? [];
    for (const { by } of reactions) countEntries(by.length);
    return reactions;
  }

  /** The file of the account's own message. An author may edit one that rejoining its room has hidden. */
  attachedFile(id: MessageId): AttachedFile {
    const { messages, messageMetadata, conversations } = this.state;
    const stored = messageMetadata.get(id)?.file ?? null;
    const line =
      stored !== null && this.#storedHead(id)?.sender === this.account ? messages.line(id) : undefined;
    const conversation = line && conversations.table.get(line.conversation);
    if (stored === null || line === undefined || conversation === undefined) return { kind: 'none' };

    if (conversation.kind === 'room' && memberOf(conversation, this.account) === null)
      return fileInLostRoom(this.state, this.account, conversation);

    // Only the text has a picture's dimensions.
    const [address = ''] = line.text.slice(line.text.lastIndexOf(`/files/${stored.id}/`)).split(/\s/, 1);
    const { width = null, height = null } = parseFileText(address)?.file ?? {};
    const { name, type, bytes } = stored;
    return { kind: 'file', file: { id: stored.id, name, type, bytes, width, height, isGone: false } };
  }

  /** False if a message certainly has no reactions. That saves reading it from the disk. */
  mayHaveReactions(id: MessageId): boolean {
    return this.state.messageMetadata.has(id);
  }

  /** Like `seesText`, for an index that knows where and by whom a text was written. Reads no message. */
  mayRead(id: MessageId, { conversation, sender }: TextOrigin): boolean {
    const viewer = this.#viewerIn(conversation);
    return viewer !== null && seesTextBy(viewer, id, sender);
  }

  /**
   * The kind, author and parent of a line in one of the account's conversations, even if it is hidden. A
   * chain of replies can lead through such a line, so the shape of threads is not secret.
   */
  link(id: MessageId): Pick<LineHead, 'kind' | 'sender' | 'about'> | undefined {
    const head = this.#storedHead(id);
    return head && this.#viewerIn(head.conversation) ? head : undefined;
  }

  /** Whether a line is still stored. */
  isStored(id: MessageId): boolean {
    return this.state.messages.has(id);
  }

  /** Whether a direct message still waits for its recipient. */
  isWaiting(id: MessageId): boolean {
    return this.state.messages.isWaiting(id);
  }

  /** A message to the account from before conversations existed. Null once the account has received it. */
  legacyMessage(id: MessageId): Message | null {
    const { state, account } = this;
    // The mailbox is checked first, because it nearly always has the message, and is quicker to search.
    const isOwn = state.accounts.get(account)?.mailbox.has(id) || unreceivedBy(state, account).includes(id);
    return isOwn ? (state.messages.get(id) ?? null) : null;
  }

  /** The conversation's first line at or after this time, even if it is hidden. Above all IDs if none is. */
  firstSince(conversation: ConversationIndex, wallTimeMs: number): number {
    return this.#viewerIn(conversation) === null
      ? this.state.nextMessage
      : firstLineSince(this.state, conversation, wallTimeMs);
  }

  /** Loads lines from the disk, so that reading them does not block. Does not yield if they are in memory. */
  *load(ids: readonly MessageId[]): Pausing<void> {
    yield* this.state.messages.cold.load(ids);
  }

  /** Like `load`, and also loads the messages that the lines reply to or edit. */
  loadWithParents(ids: readonly MessageId[]): Pausing<void> {
    return loadWithParents(this.state, ids);
  }

  /** Begins a search for the readable and covered texts that may have one of these clues. */
  searchSlabs(clues: readonly Clue[], isCovered: (candidate: Candidate) => boolean): Pausing<SlabSearch> {
    const isWanted = (it: Candidate): boolean => isCovered(it) && this.mayRead(it.id, it);
    return this.state.messages.cold.search({ clues, isWanted, turn: this.turn });
  }

  #dropStaleCaches(): void {
    if (this.#revision === this.state.revision) return;
    this.#revision = this.state.revision;
    this.#viewers.clear();
    this.#last = null;
  }

  #storedHead(id: MessageId): LineHead | undefined {
    this.#dropStaleCaches();
    if (this.#last?.id !== id) this.#last = { id, head: this.state.messages.lineHead(id) };
    return this.#last.head;
  }

  #viewerIn(conversation: ConversationIndex): Viewer | null {
    this.#dropStaleCaches();
    const cached = this.#viewers.get(conversation);
    if (cached !== undefined) return cached;

    const { state, account } = this;
    let viewer = viewerIn(state, lastEditsOf(state), account, conversation);
    if (viewer === null && this.#scope === 'with-open-rooms')
      viewer = newcomerIn(state, account, conversation);

    this.#viewers.set(conversation, viewer);
    return viewer;
  }
}

/**
 * `none` would be wrong for an account that may join again before it edits. A guest gets it anyway, because
 * they must not learn whether the room still exists. A hidden room's name may have changed, so it is omitted.
 */
function fileInLostRoom(state: ChatState, account: AccountIndex, room: Readonly<Room>): AttachedFile {
  const isKnown = knowsOfRoom(state, account, room);
  if (room.members === 0 || (!isKnown && isConfined(state, account))) return { kind: 'none' };

  return { kind: 'not-a-member', room: isKnown ? room.name : 'that room' };
}

/**
 * The view that the account would have of an open room after joining it. Null if the room hides its history,
 * or `join` would be refused.
 */
function newcomerIn(state: ChatState, account: AccountIndex, index: ConversationIndex): Viewer | null {
  const room = state.conversations.table.get(index);
  if (room?.kind !== 'room' || !isOpenTo(state, room, account) || room.shows !== 'all') return null;

  const caller = state.accounts.get(account);
  if (caller === undefined || refuseIfNoSpaceForLine(state) !== null) return null;
  // A deleted room stays in the table until its lines are gone, and another room may have taken its name.
  const joined = roomToJoin(state, caller, room.name);
  if (isRefusal(joined) || joined.index !== index) return null;

  // `addMember` only describes the change. Nothing is applied.
  const { membership } = addMember(state, index, account);
  return {
    state,
    edits: lastEditsOf(state),
    account,
    conversation: room,
    readsFrom: firstReadable(room, membership),
    shownFrom: membership.since,
    blocks: blocksOf(state, account),
  };
}

/** Loads lines, and the messages that they reply to or edit, from the history file into the cache. */
export function* loadWithParents({ messages }: ChatState, ids: readonly MessageId[]): Pausing<void> {
  if (messages.cold.isEmpty) return;
  yield* messages.cold.load(ids);

  // A line that is gone, or whose `about` is `NO_MESSAGE`, adds nothing to the list.
  const parents = ids.flatMap((id) => messages.lineHead(id)?.about || []);
  yield* messages.cold.load(parents);
}

/**
 * Runs a synchronous view. If it needs messages from the disk, this yields while they load, and runs it
 * again.
 */
export const readWithoutBlocking = <Result>(state: ChatState, view: () => Result): Pausing<Result> =>
  state.messages.cold.read(view);

/** A message that is being delivered to a connection, and is not yet acknowledged. */
export interface InFlight {
  /** The sequence number among all deliveries to this connection, from 1. */
  readonly ordinal: number;
  /**
   * `push`: the node sends the message unasked. `collect`: it is in the reply to the command that reads the
   * mailbox.
   */
  readonly by: 'push' | 'collect';
  readonly message: Message;
}

/** Reads the messages in flight to a connection. A command has already decided that it receives them. */
export function messagesInFlight(
  { messages }: ChatState,
  { inFlight }: Readonly<Connection>,
  afterOrdinal: number,
  max: number,
): readonly InFlight[] {
  const found: InFlight[] = [];
  for (const { ordinal, by, message: id } of inFlight.after(afterOrdinal, max)) {
    const message = messages.get(id);
    if (message !== undefined) found.push({ ordinal, by, message });
  }
  return found;
}
