import type { ColdMessages, PrepareSearch } from '../../chat/state/messages/cold-messages.ts';
import type { HistoryFile } from '../../disk/history-file.ts';

/**
 * Deleted text is erased by rewriting its slab (a block of messages), once in this many sweeps. The file
 * overwrites the old slab at most seven sweeps later.
 */
const SWEEPS_BETWEEN_ERASURES = 6;
const MAX_UNWRITTEN_BYTES = 2 * 2 ** 20;

export interface HistoryKeeperParts {
  readonly file: Pick<HistoryFile, 'retry' | 'sweep' | 'status'>;
  /**
   * Returns the cold messages, which are those stored in the history file. It is a function because a
   * snapshot can replace the state.
   */
  readonly messages: () => ColdMessages;
  readonly prepare: PrepareSearch;
  readonly sweepEveryMs: number;
  /** Sweeps wait for an open snapshot, which uses bytes that the current state does not retain. */
  readonly isSnapshotOpen?: () => boolean;
}

/**
 * Runs the background work on the history file. It retries writes, erases deleted text, and prepares
 * searches. It works on one slab (a block of messages) at a time. A periodic *sweep* frees the file's space
 * that the state no longer uses.
 */
export class HistoryKeeper {
  readonly #parts: HistoryKeeperParts;
  #sweptAtMs: number | null = null;
  #sweeps = 0;
  /** The number of the slab up to which deleted text is erased in this pass; null between passes. */
  #erasedUpTo: number | null = null;
  #isWorking = false;
  #load: 'idle' | 'busy' = 'idle';

  constructor(parts: HistoryKeeperParts) {
    this.#parts = parts;
  }

  /**
   * Call this about once a second. A busy node prepares no searches, because that would take CPU time from
   * messages.
   */
  poll(nowMs: number, load: 'idle' | 'busy'): void {
    const { file, messages, sweepEveryMs, isSnapshotOpen } = this.#parts;
    this.#load = load;
    file.retry();
    this.#sweptAtMs ??= nowMs;
    if (nowMs - this.#sweptAtMs >= sweepEveryMs && isSnapshotOpen?.() !== true) {
      this.#sweptAtMs = nowMs;
      messages().retain();
      file.sweep();
      this.#sweeps += 1;
      if (this.#sweeps % SWEEPS_BETWEEN_ERASURES === 0) this.#erasedUpTo ??= 0;
    }
    if (!this.#isWorking) this.#work();
  }

  #work(): void {
    this.#isWorking = true;
    if (!this.#startNextSlab()) this.#isWorking = false;
  }

  /** Begins the work on one slab. Returns false if there is none to do now. */
  #startNextSlab(): boolean {
    const { file, messages, prepare } = this.#parts;
    // Erasing and preparing searches both add bytes that stay in memory until they are written.
    const { writeError, unwrittenBytes } = file.status;
    if (writeError !== null || unwrittenBytes > MAX_UNWRITTEN_BYTES) return false;
    const onErased = (slabNumber: number): void => {
      this.#erasedUpTo = slabNumber;
      this.#work();
    };
    if (this.#erasedUpTo !== null && messages().eraseAfter(this.#erasedUpTo, onErased)) return true;
    this.#erasedUpTo = null;
    return this.#load === 'idle' && messages().prepareSearch(prepare, () => this.#work());
  }
}
