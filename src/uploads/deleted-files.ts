import { readFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { QueueMeter } from '../base/meters.ts';
import { unlessFailed } from '../base/unless-failed.ts';
import { isInFuture, type FileClock } from './file-clock.ts';
import { syncFolder, writeAtomically, type FileFolder } from './file-folder.ts';
import { KEEP_UNREFERENCED_MS } from './file-keeper.ts';
import { isFileId, rethrowAsFolderError } from './upload.ts';

/** The most deletions that are remembered. Beyond that, the oldest are dropped. */
export const MAX_DELETED = 50_000;
/** The memory of one deletion. */
const ENTRY_BYTES = 200;

interface Deletion {
  /** When this node saw it, as stored in the list. */
  readonly dateMs: number;
  /** The same moment by the monotonic clock. Null after a restart, until `restoreAges`. */
  atMs: number | null;
}

/**
 * The IDs of the uploaded files that were deleted within the last day (`KEEP_UNREFERENCED_MS`). Without this
 * list, an old upload ticket (a signed permission to upload under an ID) or a leftover copy could restore a
 * deleted file. The replicated state lacks the IDs of imported files, so each node keeps its own list on
 * disk, with one `ID TIME` line each.
 */
export class DeletedFiles {
  readonly #folder: FileFolder;
  readonly #path: string;
  readonly #clock: FileClock;
  /** Oldest first. */
  readonly #deletions = new Map<string, Deletion>();
  readonly #openedAtMs: number;
  #linesOnDisk = 0;
  /** How many deletions were forgotten before they had expired. */
  #droppedCount = 0;

  /** Reads the list at once, because uploads can arrive as soon as the node listens. */
  constructor(folder: FileFolder, clock: FileClock) {
    this.#folder = folder;
    this.#path = join(folder.path, 'deleted');
    this.#clock = clock;
    this.#openedAtMs = clock.monotonicMs();

    for (const line of readLines(this.#path)) {
      const [id, date] = line.split(' ');
      // A torn line has no date, and gets a new one like those from the future.
      if (isFileId(id)) this.#append(id, { dateMs: Number(date) || Number.MAX_SAFE_INTEGER, atMs: null });
      this.#linesOnDisk += 1;
    }
    this.#prune();
  }

  get meter(): QueueMeter {
    const bytes = this.#deletions.size * ENTRY_BYTES;
    return { bytes, limitBytes: MAX_DELETED * ENTRY_BYTES, dropped: this.#droppedCount };
  }

  has(id: string): boolean {
    const deletion = this.#deletions.get(id);
    if (deletion === undefined) return false;
    return this.#clock.monotonicMs() - (deletion.atMs ?? this.#openedAtMs) < KEEP_UNREFERENCED_MS;
  }

  /**
   * Whether the list has every deletion since this date. If not, an upload ticket from that time may already
   * have been used.
   */
  isCompleteSince(sinceMs: number): boolean {
    const nowMs = this.#clock.dateMs();
    if (nowMs - sinceMs >= KEEP_UNREFERENCED_MS) return false;
    if (this.#deletions.size < MAX_DELETED) return true;

    // A full list may have dropped deletions from before its oldest entry with a credible date.
    for (const { dateMs } of this.#deletions.values())
      if (!isInFuture(dateMs, nowMs)) return sinceMs > dateMs;
    return true;
  }

  /** Records deletions. They reach the disk before any removal that is queued after this call. */
  async add(ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;

    const deletion = { dateMs: this.#clock.dateToStoreMs(), atMs: this.#clock.monotonicMs() };
    for (const id of ids) this.#append(id, deletion);
    this.#prune();

    // Usually append. Rewrite the whole list if it is new, or if most of its lines are obsolete.
    const isCompacting = this.#linesOnDisk === 0 || this.#linesOnDisk > 2 * this.#deletions.size;
    const entries = isCompacting ? [...this.#deletions] : ids.map((id) => [id, deletion] as const);
    this.#linesOnDisk = (isCompacting ? 0 : this.#linesOnDisk) + entries.length;

    // The line break comes first, so that a torn line does not spoil the next one.
    const text = entries.map(([id, { dateMs }]) => `\n${id} ${dateMs}`).join('');

    await this.#folder.writeQueue
      .run(async () => {
        await this.#folder.make();
        if (isCompacting) await writeAtomically(this.#path, text);
        else await appendFile(this.#path, text, { mode: 0o600, flush: true });
        // After a failed rewrite, even an append may have created the file.
        await syncFolder(this.#folder.path);
      })
      .catch(rethrowAsFolderError);
  }

  /** Gives the stored deletions their ages at once. Those from the future are recorded again, as of now. */
  restoreAges(settledMs: number): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const misdated: string[] = [];
    for (const [id, deletion] of this.#deletions) {
      if (deletion.atMs !== null) continue;
      if (isInFuture(deletion.dateMs, settledMs)) misdated.push(id);
      else deletion.atMs = nowMs - (settledMs - deletion.dateMs);
    }

    this.#prune();
    return this.add(misdated);
  }

  /** Deleting first moves a known ID to the end, which keeps the map sorted by time. */
  #append(id: string, deletion: Deletion): void {
    this.#deletions.delete(id);
    this.#deletions.set(id, deletion);
  }

  /** Drops the oldest entries while they have expired or the list is too long. */
  #prune(): void {
    for (const id of this.#deletions.keys()) {
      if (this.#deletions.size <= MAX_DELETED && this.has(id)) return;
      if (this.has(id)) this.#droppedCount += 1;
      this.#deletions.delete(id);
    }
  }
}

/**
 * Returns no lines for a missing or unreadable list, which must not stop the node. The other nodes still have
 * theirs.
 */
function readLines(path: string): readonly string[] {
  return unlessFailed(() => readFileSync(path, 'latin1').split('\n')) ?? [];
}
