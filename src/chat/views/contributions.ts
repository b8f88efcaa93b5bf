/*
 * Finds what one account has contributed, for its export: its messages, topics, reactions and files. They are
 * its own even in rooms that it can no longer read, so this reads the store directly. It returns nothing that
 * another user wrote. A reply or a reaction has only the ID of the message that it refers to.
 */

import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import { NO_MESSAGE, messageId, type AccountIndex, type MessageId } from '../ids.ts';
import { Turn, budgets } from '../state/budgets.ts';
import type { ChatState } from '../state/chat-state.ts';
import { type Conversation } from '../state/conversation.ts';
import { knowsOfRoom, nameFor } from '../state/conversation-tables.ts';
import type { StoredFile } from '../state/message-metadata.ts';
import { isText } from '../state/messages/message-codec.ts';
import type { Line } from './conversation-types.ts';
import { visibleLine } from './visibility.ts';

export interface OwnFile extends StoredFile {
  /** Null for the profile picture. */
  readonly message: MessageId | null;
}

interface OwnReaction {
  readonly message: MessageId;
  readonly conversation: string;
  readonly emoji: string;
}

/** One page of an account's contributions. */
export interface Contributions {
  readonly lines: Line[];
  readonly reactions: OwnReaction[];
  readonly files: OwnFile[];
  /** Everything up to this ID was scanned. */
  readonly upTo: number;
}

type Found = Omit<Contributions, 'upTo'>;

/** A page ends once it has this many lines and reactions, or has scanned this many IDs. */
const MAX_FOUND = 200;
const MAX_SCANNED = 20_000;

/** Scans the IDs above `after`, at most up to `last`. There is no index by author. */
export function* contributionsOf(
  state: ChatState,
  account: AccountIndex,
  after: number,
  last: number,
): Pausing<Contributions> {
  const found: Found = { lines: [], reactions: [], files: [] };
  const picture = after === NO_MESSAGE ? state.pictures.get(account) : undefined;
  if (picture !== undefined) found.files.push({ message: null, ...picture.file });

  const turn = new Turn();
  let upTo = after;
  for (let scanned = 0; scanned < MAX_SCANNED; scanned += budgets.batchLines) {
    const batch = nextIds(state, upTo, last);
    yield* state.messages.cold.load(batch);

    for (const id of batch) {
      while (turn.isOver()) yield;
      collect(state, account, id, found);
      upTo = id;
      if (found.lines.length + found.reactions.length >= MAX_FOUND) return { ...found, upTo };
    }
    if (batch.length < budgets.batchLines) return { ...found, upTo: last };
  }
  return { ...found, upTo };
}

/**
 * The next batch of IDs that may be stored. It is short only at the end. `skipGap` crosses a long gap only if
 * it is asked for one page after the other, so this must not look ahead into the next batch.
 */
function nextIds({ messages }: ChatState, after: number, last: number): readonly MessageId[] {
  const ids: MessageId[] = [];
  while (ids.length < budgets.batchLines) {
    const id = messages.skipGap(messageId((ids.at(-1) ?? after) + 1));
    if (id > last) break;
    ids.push(id);
  }

  countEntries(ids.length);
  return ids;
}

/** Adds the account's part in one line to `found`. */
function collect(state: ChatState, account: AccountIndex, id: MessageId, found: Found): void {
  const head = state.messages.lineHead(id);
  const conversation = head && state.conversations.table.get(head.conversation);
  if (head === undefined || conversation === undefined) return;

  const { reactions = [], file = null } = state.messageMetadata.get(id) ?? {};
  for (const { emoji, by } of reactions) {
    countEntries(by.length);
    if (by.includes(account))
      found.reactions.push({ message: id, conversation: knownName(state, account, conversation), emoji });
  }

  const hasWords = isText(head.kind) || head.kind === 'topic';
  if (head.sender !== account || !hasWords) return;

  // The author reads this one line as a member who may read the whole history would.
  const author = { state, edits: null, account, conversation, readsFrom: 0, shownFrom: 0, blocks: [] };
  const line = visibleLine(author, id);
  if (line !== null) found.lines.push({ ...line, conversation: knownName(state, account, conversation) });
  if (file !== null) found.files.push({ message: id, ...file });
}

/** `import --take-names` gives a room such an ending, and clears its former name. */
const RENAMED_BY_IMPORT = /\.old\d*$/;

/**
 * A private room may have got its name after the account left it, so that the name is other people's hidden
 * text. Such a room is called by its number, as in `#~12`.
 */
function knownName(state: ChatState, account: AccountIndex, conversation: Readonly<Conversation>): string {
  if (conversation.kind === 'pair') return nameFor(state, account, conversation);

  const isVisible = knowsOfRoom(state, account, conversation);
  const { index, name, formerName, hadOtherName } = conversation;
  const wasRenamed = formerName !== '' || hadOtherName || RENAMED_BY_IMPORT.test(name);
  return isVisible || !wasRenamed ? name : `#~${index}`;
}
