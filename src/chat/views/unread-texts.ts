import type { Block, Marks } from '../state/conversation.ts';
import type { LineHead } from '../state/message-codec.ts';
import type { AccountIndex, ConversationIndex, MessageId } from '../ids.ts';
import { isText, wasVisibleTo, sees, seesText, type Viewer } from './who-sees.ts';
import type { ChatState } from '../state/chat-state.ts';
import { activityMarksOf } from '../state/personal.ts';
import { mentionMatcher, withoutHere } from '../text/links.ts';

/** Unread texts are counted up to this number. */
export const MAX_UNREAD_COUNT = 100;
/** Lines read from a conversation in one batch. */
const BATCH = 32;
/** The most cached counts, one per account and conversation, each with up to 100 texts. Evicted ones are counted again. */
const MAX_CACHED = 100_000;

/** An account's unread counts in one conversation. */
interface Unread {
  readonly texts: number;
  /** How many of them mention the account, or reply to it. */
  readonly mentions: number;
  /** The last line that the account can see, or 0. */
  readonly last: MessageId | 0;
}

/** The inputs of an unread count. The cached count is valid while they are unchanged. */
interface CountInputs {
  readonly lastLine: number;
  readonly lines: number;
  /** Counts edits and deletions, because their own lines may have been removed already. */
  readonly rewrites: number;
  readonly readUpTo: number;
  /** The message from which the account marked the conversation as unread, or 0. */
  readonly unreadFrom: number;
  readonly readsFrom: number;
  readonly name: string;
  /** `@all` does not include bots. */
  readonly isBot: boolean;
  /** Whether mentions are counted: from version 4 of the rules on. */
  readonly hasMentions: boolean;
  /** The account's muted threads. */
  readonly muted: readonly MessageId[];
}

/** The cached count of one account in one conversation. */
interface CachedCount {
  readonly inputs: CountInputs;
  readonly unread: Unread;
  /** Blocks hide lines permanently, so a change of blocks invalidates the count. */
  readonly blocks: readonly Block[];
  /** The newest line that was scanned. The scan went down only as far as needed. */
  readonly upTo: number;
  /** Unread texts of others, the newest first. */
  readonly texts: readonly MessageId[];
  /** `more` means that the scan stopped early, so there may be unread texts older than the last of `texts`. */
  readonly below: 'more' | 'nothing';
  /** The account's own last text. While it exists, nothing below it is unread. 0 if the scan stopped at the read mark or at `MAX_UNREAD_COUNT`. */
  readonly ownLastText: MessageId | 0;
}

/**
 * Counts each account's unread texts. Counts are cached, so only new lines are scanned, however many older ones are hidden or are not texts. The
 * cache is not part of the state.
 */
export class UnreadTexts {
  /** In least-recently-used order, with the most recent account last. */
  readonly #cache = new Map<AccountIndex, Map<ConversationIndex, CachedCount>>();
  readonly #capacity: number;
  #size = 0;

  constructor(capacity = MAX_CACHED) {
    this.#capacity = capacity;
  }

  /**
   * Counts other users' texts after both the read mark and the account's own last text. If the account marked a message as unread, it counts from
   * there. Also returns the last visible line.
   */
  count(viewer: Viewer, marks: Marks): Unread {
    const { state, account, conversation, blocks } = viewer;
    const ofAccount = this.#of(account);
    const cached = ofAccount.get(conversation.index);
    const before = cached !== undefined && isReusable(cached, viewer) ? cached : undefined;
    const inputs = inputsOf(viewer, marks);
    if (before !== undefined && isSame(before.inputs, inputs)) return before.unread;
    // A scan for another unread mark cannot be reused.
    const known = before?.inputs.unreadFrom === marks.unreadFrom ? before : undefined;
    const { unread: texts, ...counted } = scanUnread(viewer, marks, known);
    const unread = {
      texts: texts.length,
      mentions: inputs.hasMentions ? countMentions(state, account, texts) : 0,
      last: lastVisible(viewer, before),
    };
    ofAccount.set(conversation.index, { ...counted, inputs, blocks, unread });
    if (cached === undefined) this.#size += 1;
    return unread;
  }

  /** Returns the account's cached counts and marks them as recently used. Evicts the least recently used accounts while the cache is full. */
  #of(account: AccountIndex): Map<ConversationIndex, CachedCount> {
    const known = this.#cache.get(account) ?? new Map<ConversationIndex, CachedCount>();
    this.#cache.delete(account);
    this.#cache.set(account, known);
    for (const [oldest, counts] of this.#cache) {
      if (this.#size < this.#capacity) break;
      this.#size -= counts.size;
      counts.clear();
      if (oldest !== account) this.#cache.delete(oldest);
    }
    return known;
  }
}

const inputsOf = (
  { state, account, conversation, readsFrom }: Viewer,
  { readUpTo, unreadFrom }: Marks,
): CountInputs => ({
  lastLine: state.conversations.lines.lastId(conversation.index),
  lines: state.conversations.lines.size(conversation.index),
  rewrites: state.conversations.rewrites.get(conversation.index) ?? 0,
  readUpTo,
  unreadFrom,
  readsFrom,
  name: state.accounts.get(account)?.name ?? '',
  isBot: state.people.personOf(account).isBot,
  hasMentions: state.conversations.marginsFrom !== 0,
  muted: activityMarksOf(state, account).muted,
});

const isSame = (one: CountInputs, other: CountInputs): boolean =>
  one.lastLine === other.lastLine &&
  one.lines === other.lines &&
  one.rewrites === other.rewrites &&
  one.readUpTo === other.readUpTo &&
  one.unreadFrom === other.unreadFrom &&
  one.readsFrom === other.readsFrom &&
  one.name === other.name &&
  one.isBot === other.isBot &&
  one.muted === other.muted &&
  one.hasMentions === other.hasMentions;

const isReusable = ({ blocks, ownLastText }: CachedCount, viewer: Viewer): boolean =>
  blocks === viewer.blocks && (ownLastText === 0 || viewer.state.messages.has(ownLastText));

/** Scans from the newest line down to the first one that is read, or until `MAX_UNREAD_COUNT` is reached. Reuses the previous scan, `before`. */
function scanUnread(
  viewer: Viewer,
  { readUpTo: mark, unreadFrom }: Marks,
  before: CachedCount | undefined,
): Pick<CachedCount, 'upTo' | 'texts' | 'below' | 'ownLastText'> & { readonly unread: readonly MessageId[] } {
  const { state, conversation, account } = viewer;
  const readUpTo = unreadFrom === 0 ? mark : unreadFrom - 1;
  // `texts` is cached for the next scan. `unread` is the part of it whose text the viewer can see now.
  const texts: MessageId[] = [];
  const unread: MessageId[] = [];
  let ownLastText: MessageId | 0 = 0;
  const take = (id: MessageId, head: LineHead): void => {
    texts.push(id);
    if (seesText(viewer, id, head)) unread.push(id);
  };
  /** Collects the unread texts between two IDs, both exclusive. Returns whether older ones may exist. */
  const scan = (from: number, downTo: number): CachedCount['below'] => {
    for (const id of linesBelow(viewer, from, Math.max(downTo, readUpTo))) {
      const head = state.messages.lineHead(id);
      if (head === undefined || !isTextOrDeleted(head)) continue;
      if (head.sender === account) {
        // Writing counts as reading. Replying does not: the author may have seen only the thread.
        if (unreadFrom !== 0 || head.about !== 0) continue;
        ownLastText = id;
        return 'nothing';
      }
      // Thread-only replies do not count, and neither do the lines that carry a message's additional files.
      if (head.flags !== 0) continue;
      if (head.kind !== 'deleted' && wasVisibleTo(viewer, id, head.sender)) take(id, head);
      if (unread.length === MAX_UNREAD_COUNT) return 'more';
    }
    return downTo > readUpTo ? 'more' : 'nothing';
  };
  // Scan the new lines first, then recheck the cached texts, and scan older lines only if the count is still incomplete.
  let below = scan(Infinity, before?.upTo ?? 0);
  if (before !== undefined && below === 'more' && unread.length < MAX_UNREAD_COUNT) {
    for (const id of before.texts) {
      const head = id > readUpTo ? state.messages.lineHead(id) : undefined;
      if (head !== undefined) take(id, head);
      if (unread.length === MAX_UNREAD_COUNT) break;
    }
    const lowest = before.texts.at(-1) ?? 0;
    if (unread.length < MAX_UNREAD_COUNT) {
      ownLastText = before.ownLastText;
      below = before.below === 'more' ? scan(lowest, 0) : 'nothing';
    }
  }
  const upTo = state.conversations.lines.lastId(conversation.index);
  return { upTo, texts, below, ownLastText, unread };
}

/** Returns the newest line that the viewer can see, or 0. */
function lastVisible(viewer: Viewer, before: CachedCount | undefined): MessageId | 0 {
  const isVisible = (id: MessageId): boolean => {
    const head = viewer.state.messages.lineHead(id);
    return head !== undefined && sees(viewer, id, head);
  };
  for (const id of linesBelow(viewer, Infinity, before?.upTo ?? 0)) if (isVisible(id)) return id;
  // Messages may have been removed since.
  if (before !== undefined)
    for (const id of linesBelow(viewer, before.unread.last + 1, 0)) if (isVisible(id)) return id;
  return 0;
}

const isTextOrDeleted = ({ kind }: LineHead): boolean => isText(kind) || kind === 'deleted';

/** The conversation's lines below one ID and above another, descending. */
function* linesBelow({ state, conversation }: Viewer, from: number, downTo: number): Generator<MessageId> {
  const lines = state.conversations.lines.of(conversation.index);
  for (let at = from; ;) {
    const some = lines.before(at, BATCH);
    for (const id of some) {
      if (id <= downTo) return;
      yield id;
    }
    const lowest = some.at(-1);
    if (lowest === undefined) return;
    at = lowest;
  }
}

/**
 * Counts the texts that mention the account by name or `@all`, or reply to its messages. Computed from the texts, never stored.
 * @param ignoresHere whether to leave out `@here`, as emails and push notifications do.
 */
export function countMentions(
  state: ChatState,
  account: AccountIndex,
  texts: readonly MessageId[],
  ignoresHere = false,
): number {
  const { accounts, people, messages } = state;
  const name = accounts.get(account)?.name;
  if (name === undefined || texts.length === 0) return 0;
  const isMentionedIn = mentionMatcher(name, people.personOf(account).isBot);
  const { muted } = activityMarksOf(state, account);
  const countsAsMention = (id: MessageId): boolean => {
    const line = messages.line(id);
    if (line === undefined) return false;
    const parentLine = line.about === 0 ? undefined : messages.lineHead(line.about);
    // Most replies are at most two steps from the start of their thread.
    const isReply =
      parentLine?.sender === account && !muted.some((it) => it === line.about || it === parentLine.about);
    return isReply || isMentionedIn(ignoresHere ? withoutHere(line.text) : line.text);
  };
  return texts.filter(countsAsMention).length;
}
