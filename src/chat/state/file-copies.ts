/*
 * A message that was forwarded or saved repeats the addresses of the original's files. When such a file is
 * deleted, devices must load that "copy" again, although no line of its conversation has changed.
 *
 * The replicated state does not list copies. A node notes each one when it reads it for a user, which covers
 * all that its devices have: they load everything again after connecting, and after a snapshot. The notes are
 * a hint, and no rule reads them. They also show the node through which copy a user can open a file that
 * they forward again.
 */

import type { MessageId } from '../ids.ts';
import type { LineHead } from './messages/message-codec.ts';

/**
 * The copies that were read longest ago are forgotten beyond this number. Each has at most ten files. The
 * memory is not reported in `/status`, because the figure would depend on what hidden messages say.
 */
export const MAX_COPIES = 2_000;

interface Copy {
  readonly head: LineHead;
  /** The messages that own the files. */
  readonly originals: readonly MessageId[];
}

/** The copies that this node has read. */
export class FileCopies {
  /** In the order in which they were last read. */
  readonly #copies = new Map<MessageId, Copy>();
  readonly #byOriginal = new Map<MessageId, Set<MessageId>>();

  /** Notes that a message has the addresses of these other messages' files. */
  note(id: MessageId, line: LineHead, originals: readonly MessageId[]): void {
    this.forget(id);
    const [leastRecent] = this.#copies.keys();
    if (leastRecent !== undefined && this.#copies.size >= MAX_COPIES) this.forget(leastRecent);

    // The caller's line may have its text too, which must not stay in memory.
    const { kind, conversation, sender, share, about, flags } = line;
    this.#copies.set(id, { head: { kind, conversation, sender, share, about, flags }, originals });
    for (const original of originals)
      this.#byOriginal.set(original, (this.#byOriginal.get(original) ?? new Set<MessageId>()).add(id));
  }

  /** Forgets a message that was edited or deleted, so that no notice reveals what it said before. */
  forget(id: MessageId): void {
    const copy = this.#copies.get(id);
    if (copy === undefined) return;

    this.#copies.delete(id);
    for (const original of copy.originals) {
      const ids = this.#byOriginal.get(original);
      ids?.delete(id);
      if (ids?.size === 0) this.#byOriginal.delete(original);
    }
  }

  /** Yields the copies of this message's file. */
  *of(original: MessageId): Iterable<readonly [MessageId, LineHead]> {
    for (const id of this.#byOriginal.get(original) ?? []) {
      const copy = this.#copies.get(id);
      if (copy !== undefined) yield [id, copy.head];
    }
  }
}
