/*
 * Background work on a node's history file, which stores old ("cold") messages in blocks called slabs.
 * - A sweep runs periodically, and frees the file's space that the state no longer uses.
 * - An erasure pass rewrites each slab that contains deleted text.
 * - In idle time, searches are prepared by computing each slab's search text.
 */

import { MIB } from '../../base/units.ts';
import type { ColdMessages, PrepareSearch } from '../../chat/state/messages/cold-messages.ts';
import type { HistoryFile } from '../../disk/history-file.ts';

/**
 * An erasure pass starts once in this many sweeps. It writes new copies of slabs. The old copies, which still
 * have the deleted text, are overwritten at most seven sweeps later.
 */
const SWEEPS_BETWEEN_ERASURES = 6;
/** Background work pauses while more than this many bytes wait in memory to be written to the file. */
const MAX_UNWRITTEN_BYTES = 2 * MIB;

export interface HistoryKeeperParts {
  readonly file: Pick<HistoryFile, 'retry' | 'sweep' | 'status'>;
  /** Returns the messages in the history file. It is a function because a snapshot can replace the state. */
  readonly messages: () => ColdMessages;
  /** Computes a slab's search text, which is its messages' text in the form that searches scan. */
  readonly prepare: PrepareSearch;
  readonly sweepEveryMs: number;
  /**
   * Whether a snapshot is being taken or loaded. Sweeps wait meanwhile, because the snapshot may need bytes
   * that the current state no longer uses.
   */
  readonly isSnapshotOpen?: () => boolean;
}

/** Schedules the sweeps, the erasures and the preparation of searches, and retries failed writes. */
export class HistoryKeeper {
  readonly #parts: HistoryKeeperParts;
  #sweptAtMs: number | null = null;
  #sweeps = 0;
  /** The number of the slab up to which deleted text is erased in this pass; null between passes. */
  #erasedUpTo: number | null = null;
  /** True while a slab is being erased or prepared. Only one is at a time. */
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
      // Mark what is still in use, and then free the rest.
      messages().retain();
      file.sweep();

      this.#sweeps += 1;
      // Start an erasure pass from the first slab, unless one is running.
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
    // Both calls return false if no slab needs them. Otherwise their callback continues with the next slab.
    if (this.#erasedUpTo !== null && messages().eraseAfter(this.#erasedUpTo, onErased)) return true;

    this.#erasedUpTo = null;
    return this.#load === 'idle' && messages().prepareSearch(prepare, () => this.#work());
  }
}
