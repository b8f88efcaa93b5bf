import {
  blocksAgainst,
  blocksOf,
  firstReadable,
  isHidden,
  memberOf,
  sideOf,
  type Block,
  type Conversation,
} from '../state/conversation.ts';
import { nameFor } from '../state/conversation-tables.ts';
import { isText, type LineHead, type MayRead } from '../state/messages/message-codec.ts';
import type { Line } from './conversation-types.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { parseFileText, withFileGone } from '../text/file-address.ts';

/**
 * Decides which lines (the messages and events of a conversation's history) an account sees. Everything that
 * shows messages uses it: pushes, history, search, unread counts and reactions. So do the "rules", the
 * versioned code that decides commands, to check who may reply, react or pin.
 *
 * 1. Membership: the line is in the account's direct messages (a `pair`), or in a room that it is in and
 *    within the history that it may read there.
 * 2. Blocks, in rooms: the account was not blocking the author when the message was written, or last edited.
 *    An edit that hides a message looks like a deletion.
 * 3. Subject: an edit, a deletion, a reaction or a pin is visible if the message that it refers to (`about`)
 *    is. Its own ID does not matter.
 */

/** One account's view of one conversation. */
export interface Viewer {
  readonly state: ChatState;
  /**
   * The node's cache of old edits. Null when a command is being decided, because its result must not depend
   * on a cache.
   */
  readonly edits: LastEdits | null;
  readonly account: AccountIndex;
  readonly conversation: Readonly<Conversation>;
  /** The first message that the account may read. */
  readonly readsFrom: number;
  /** The first line that is pushed to the account's clients. Earlier history must be requested. */
  readonly shownFrom: number;
  /** The account's blocks, which may hide lines here. */
  readonly blocks: readonly Block[];
}

const NO_BLOCKS: readonly Block[] = [];

/** Builds the account's `Viewer`. Returns null if the account does not take part in the conversation. */
export function viewerOf(
  state: ChatState,
  edits: LastEdits | null,
  account: AccountIndex,
  conversation: Readonly<Conversation>,
): Viewer | null {
  if (conversation.kind === 'pair')
    return sideOf(conversation, account) === null
      ? null
      : {
          state,
          edits,
          account,
          conversation,
          readsFrom: 0,
          shownFrom: conversation.shownFrom,
          blocks: NO_BLOCKS,
        };
  const membership = memberOf(conversation, account);
  if (membership === null) return null;
  const readsFrom = firstReadable(conversation, membership);
  const shownFrom = Math.max(membership.since, conversation.shownFrom);
  return { state, edits, account, conversation, readsFrom, shownFrom, blocks: blocksOf(state, account) };
}

/** Like `viewerOf`, but takes the conversation's index. */
export function viewerIn(
  state: ChatState,
  edits: LastEdits | null,
  account: AccountIndex,
  index: ConversationIndex,
): Viewer | null {
  const conversation = state.conversations.table.get(index);
  return conversation === undefined ? null : viewerOf(state, edits, account, conversation);
}

/**
 * `hidden-by-edit` means that the message was edited while its author was blocked, so it appears as deleted.
 */
type Visibility = 'whole' | 'hidden-by-edit' | 'unseen';

/** Returns how much the viewer sees of a message's current text. */
function visibilityOf(viewer: Viewer, message: MessageId, sender: AccountIndex): Visibility {
  const { blocks } = viewer;
  if (!wasVisibleTo(viewer, message, sender)) return 'unseen';
  // Without blocks, the time of an edit does not matter. That is the usual case.
  if (blocksAgainst(blocks, sender).length === 0) return 'whole';
  const lastEdit = lastEditOf(viewer, message);
  return lastEdit !== 0 && isHidden(blocks, sender, lastEdit) ? 'hidden-by-edit' : 'whole';
}

/**
 * Returns the ID of a message's last edit, or 0 if it is unedited. Messages from the ID `metadataFrom` on
 * have it in their metadata. For older ones, and while `metadataFrom` is 0, the `edit` lines are scanned.
 */
function lastEditOf({ state, edits, conversation }: Viewer, message: MessageId): MessageId | 0 {
  const { metadataFrom } = state.conversations;
  const edit = state.messageMetadata.get(message)?.edit ?? 0;
  if (edit !== 0 || edits === null || (metadataFrom !== 0 && message >= metadataFrom)) return edit;
  return edits.of(state, conversation.index, message);
}

/**
 * Whether the viewer was shown the message when it was written, or may look it up. This never changes while
 * the viewer stays in the conversation.
 */
export const wasVisibleTo = (
  { readsFrom, blocks }: Viewer,
  message: MessageId,
  sender: AccountIndex,
): boolean => message >= readsFrom && !isHidden(blocks, sender, message);

export { isText };

/** The kinds of lines that hold their sender's words, or remnants of them. */
const AUTHORED_KINDS: ReadonlySet<LineHead['kind']> = new Set([
  'text',
  'edited',
  'deleted',
  'notice',
  'edit',
  'deletion',
  'topic',
]);

/** Whether the line holds this author's words, so that a purge of the author's messages removes it. */
export const isAuthoredBy = (head: LineHead, author: AccountIndex): boolean =>
  head.sender === author && AUTHORED_KINDS.has(head.kind);

/** Whether the viewer can see the current text of this message. */
export const seesText = (viewer: Viewer, id: MessageId, { kind, sender }: LineHead): boolean =>
  isText(kind) && visibilityOf(viewer, id, sender) === 'whole';

/**
 * Returns a predicate for whether the account may read a message. A search must apply it before it loads or
 * counts a match, or its cursor would reveal hidden text.
 */
export const mayRead =
  (state: ChatState, edits: LastEdits, account: AccountIndex): MayRead =>
  (id, { conversation, sender }) => {
    const viewer = viewerIn(state, edits, account, conversation);
    return viewer !== null && state.messages.has(id) && visibilityOf(viewer, id, sender) === 'whole';
  };

/** Whether the viewer can see any of the line. */
export function sees(viewer: Viewer, id: MessageId, { kind, sender, about }: LineHead): boolean {
  // A reply has an `about` too, but is a message of its own.
  if (about === 0 || isText(kind) || kind === 'deleted') return wasVisibleTo(viewer, id, sender);
  // An edit line shows the message's current text, and is hidden if the message was removed.
  return wasVisibleTo(viewer, about, sender) && (kind !== 'edit' || viewer.state.messages.has(about));
}

/** Like `sees`, for a line of the viewer's conversation that may have been removed. */
export function seesLine(viewer: Viewer, id: MessageId): boolean {
  const head = viewer.state.messages.lineHead(id);
  return head !== undefined && sees(viewer, id, head);
}

/** Returns the line as the viewer sees it, or null if it is hidden. */
export function visibleLine(viewer: Viewer, id: MessageId): Line | null {
  const { state, account, conversation, blocks } = viewer;
  const line = state.messages.line(id);
  if (line === undefined || !sees(viewer, id, line)) return null;
  const { from, wallTimeMs, sender, about, flags } = line;
  const lineAs = (kind: Line['kind'], text: string): Line => {
    const result = {
      id,
      conversation: nameFor(state, account, conversation),
      from,
      wallTimeMs,
      kind,
      about,
      text,
    };
    return flags === 0 ? result : { ...result, flags };
  };
  switch (line.kind) {
    case 'text':
    case 'edited':
    case 'notice':
      return visibilityOf(viewer, id, sender) === 'whole'
        ? lineAs(line.kind, withFileStatus(state, line.text))
        : lineAs('deleted', '');
    case 'edit': {
      if (about === 0) return null;
      if (isHidden(blocks, sender, id)) return lineAs('deletion', '');
      const currentText =
        visibilityOf(viewer, about, sender) === 'whole' ? state.messages.line(about)?.text : '';
      return lineAs('edit', currentText ?? '');
    }
    default:
      return lineAs(line.kind, line.text);
  }
}

/** Marks the file address in a text as gone if the file was removed to free space. */
export function withFileStatus(state: ChatState, text: string): string {
  // Few texts have a file.
  if (!text.includes('/files/')) return text;
  const found = parseFileText(text);
  // The address may have been copied from another message, so look the file up by its ID.
  if (found === null || found.file.isGone || state.files.messageWith(found.file.id) !== undefined)
    return text;
  return withFileGone(text, found.file);
}

/** Lines scanned in one batch. */
const LINES_PER_BATCH = 256;
/** The most cached conversations. Beyond that, the cache is cleared. */
const MAX_CONVERSATIONS = 1_000;

/** The edited messages that have been found in a conversation so far. */
interface CachedEdits {
  /** All lines up to this one were scanned. */
  upTo: number;
  /** For each message, the line that changed it last. */
  readonly edits: Map<MessageId, MessageId>;
}

/**
 * Caches the line of each message's last edit, by scanning `edit` lines on demand. It is not part of the
 * state, and replicas may have scanned different parts. From version 4 of the rules on, message metadata
 * records edits, so only earlier ones are looked up here.
 */
export class LastEdits {
  readonly #cache = new Map<ConversationIndex, CachedEdits>();

  /** Returns the line of the message's last edit, or 0 if it is unedited. */
  of(state: ChatState, conversation: ConversationIndex, message: MessageId): MessageId | 0 {
    return this.#scan(state, conversation).edits.get(message) ?? 0;
  }

  #scan(state: ChatState, conversation: ConversationIndex): CachedEdits {
    const lines = state.conversations.lines.of(conversation);
    const cached = this.#cache.get(conversation) ?? this.#createEntry(conversation);
    const { metadataFrom } = state.conversations;
    const last = Math.min(lines.last ?? 0, metadataFrom === 0 ? Infinity : metadataFrom - 1);
    while (cached.upTo < last) {
      for (const id of lines.after(cached.upTo, LINES_PER_BATCH)) {
        const head = state.messages.lineHead(id);
        if (head?.kind === 'edit' && head.about !== 0) cached.edits.set(head.about, id);
        cached.upTo = id;
      }
    }
    // Drop the entries of removed messages once they outnumber the lines.
    if (cached.edits.size > lines.size)
      for (const message of cached.edits.keys())
        if (!state.messages.has(message)) cached.edits.delete(message);
    return cached;
  }

  #createEntry(conversation: ConversationIndex): CachedEdits {
    if (this.#cache.size >= MAX_CONVERSATIONS) this.#cache.clear();
    const cached = { upTo: 0, edits: new Map<MessageId, MessageId>() };
    this.#cache.set(conversation, cached);
    return cached;
  }
}
