import type { ConversationIndex, MessageId } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';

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
