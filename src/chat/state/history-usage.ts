import { copyIntoLarger } from '../../base/memory.ts';
import type { ConversationIndex } from '../ids.ts';
import { ShareUsage } from './share-usage.ts';
import type { Share } from './shares.ts';

const INITIAL_CAPACITY = 4_096;

/**
 * Counts the messages and bytes of history, in total, per conversation and per share, so that retention can
 * enforce its limits. History is every stored line (message or event) that is not waiting for its recipient.
 * A share is an account, or all webhooks of one user. The counts are derived from the messages.
 */
export class HistoryUsage {
  readonly linesByShare = new ShareUsage();
  /**
   * Excludes the messages' metadata. Otherwise other users' reactions could make an author count as a
   * flooder, whose lines are removed first.
   */
  readonly bytesByShare = new ShareUsage();
  #messages = 0;
  #bytes = 0;
  #lineBytes = 0;
  /** How many conversations have history. */
  #conversationCount = 0;
  /** The number of history lines of each conversation, and their bytes. */
  #messagesOf = new Uint32Array(INITIAL_CAPACITY);
  #bytesOf = new Float64Array(INITIAL_CAPACITY);

  get messages(): number {
    return this.#messages;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** `bytes` without the messages' metadata. */
  get lineBytes(): number {
    return this.#lineBytes;
  }

  /** Counts a change in the size of a line's metadata. `bytes` may be negative. */
  changeBy(conversation: ConversationIndex, bytes: number): void {
    if (conversation >= this.#messagesOf.length) this.#grow(2 * conversation);
    this.#bytesOf[conversation] = (this.#bytesOf[conversation] ?? 0) + bytes;
    this.#bytes += bytes;
  }

  add(conversation: ConversationIndex, share: Share, bytes: number): void {
    if (conversation >= this.#messagesOf.length) this.#grow(2 * conversation);

    const before = this.#messagesOf[conversation] ?? 0;
    if (before === 0) this.#conversationCount += 1;
    this.#messagesOf[conversation] = before + 1;
    this.#bytesOf[conversation] = (this.#bytesOf[conversation] ?? 0) + bytes;

    this.#messages += 1;
    this.#bytes += bytes;
    this.#lineBytes += bytes;

    this.linesByShare.add(share, 1);
    this.bytesByShare.add(share, bytes);
  }

  remove(conversation: ConversationIndex, share: Share, bytes: number): void {
    const left = (this.#messagesOf[conversation] ?? 0) - 1;
    if (left === 0) this.#conversationCount -= 1;
    this.#messagesOf[conversation] = left;
    this.#bytesOf[conversation] = (this.#bytesOf[conversation] ?? 0) - bytes;

    this.#messages -= 1;
    this.#bytes -= bytes;
    this.#lineBytes -= bytes;

    this.linesByShare.add(share, -1);
    this.bytesByShare.add(share, -bytes);
  }

  /** Whether this conversation takes more than the average of all conversations with history. */
  isAboveAverage(conversation: ConversationIndex, measure: 'messages' | 'bytes'): boolean {
    const usage = measure === 'messages' ? this.#messagesOf[conversation] : this.#bytesOf[conversation];
    const total = measure === 'messages' ? this.#messages : this.#bytes;
    return (usage ?? 0) * this.#conversationCount > total;
  }

  #grow(size: number): void {
    this.#messagesOf = copyIntoLarger(this.#messagesOf, new Uint32Array(size));
    this.#bytesOf = copyIntoLarger(this.#bytesOf, new Float64Array(size));
  }
}
