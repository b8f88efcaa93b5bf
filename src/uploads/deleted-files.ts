import { readFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { QueueMeter } from '../base/meters.ts';
import { writeAtomically, type FileFolder } from './file-folder.ts';
import { KEEP_UNREFERENCED_MS } from './file-keeper.ts';
import { isFileId, rethrowAsFolderError } from './upload.ts';

/** The most deletions that are remembered. Beyond that, the oldest are dropped. */
export const MAX_DELETED = 50_000;
/** The memory of one deletion. */
const ENTRY_BYTES = 200;

/**
 * The IDs of the uploaded files that were deleted within the last day (`KEEP_UNREFERENCED_MS`). Without this
 * list, an old upload ticket (a signed permission to upload under an ID) or a leftover copy could restore a
 * deleted file. The replicated state has no such IDs before version 7 of the chat's rules, and never those of
 * imports. So each node keeps its own list on disk, with one `ID TIME` line each.
 */
export class DeletedFiles {
  readonly #folder: FileFolder;
  readonly #path: string;
  /** When this node saw each deletion, oldest first. */
  readonly #deletedAtMs = new Map<string, number>();
  #linesOnDisk = 0;
  /** How many deletions were forgotten before they had expired. */
  #droppedCount = 0;

  /** Reads the list at once, because uploads can arrive as soon as the node listens. */
  constructor(folder: FileFolder) {
    this.#folder = folder;
    this.#path = join(folder.path, 'deleted');
    for (const line of readLines(this.#path)) {
      const [id, atMs] = line.split(' ');
      if (isFileId(id)) this.#deletedAtMs.set(id, Number(atMs) || Date.now());
      this.#linesOnDisk += 1;
    }
    this.#prune();
  }

  get meter(): QueueMeter {
    const bytes = this.#deletedAtMs.size * ENTRY_BYTES;
    return { bytes, limitBytes: MAX_DELETED * ENTRY_BYTES, dropped: this.#droppedCount };
  }

  has(id: string): boolean {
    return (this.#deletedAtMs.get(id) ?? 0) > Date.now() - KEEP_UNREFERENCED_MS;
  }

  /**
   * Whether the list has every deletion since this time. If not, an upload ticket from that time may already
   * have been used.
   */
  isCompleteSince(sinceMs: number): boolean {
    // A full list may have dropped deletions from before its oldest entry. A shorter list has dropped only
    // those older than a day, so `oldestMs` is 0 for it.
    const [oldestMs = 0] = this.#deletedAtMs.size < MAX_DELETED ? [] : this.#deletedAtMs.values();
    return sinceMs > Math.max(oldestMs, Date.now() - KEEP_UNREFERENCED_MS);
  }

  /** Records deletions. They reach the disk before any removal that is queued after this call. */
  async add(ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;

    const added = ids.map((id) => [id, Date.now()] as const);
    for (const [id, atMs] of added) {
      // Deleting first moves the ID to the end, which keeps the map sorted by time.
      this.#deletedAtMs.delete(id);
      this.#deletedAtMs.set(id, atMs);
    }
    this.#prune();

    // Usually append. Rewrite the whole list if it is new, or if most of its lines are obsolete.
    const isCompacting = this.#linesOnDisk === 0 || this.#linesOnDisk > 2 * this.#deletedAtMs.size;
    const entries = isCompacting ? [...this.#deletedAtMs] : added;
    this.#linesOnDisk = (isCompacting ? 0 : this.#linesOnDisk) + entries.length;

    // The line break comes first, so that a torn line does not spoil the next one.
    const text = entries.map(([id, atMs]) => `\n${id} ${atMs}`).join('');

    await this.#folder.writeQueue
      .run(async () => {
        await this.#folder.make();
        if (isCompacting) await writeAtomically(this.#path, text);
        else await appendFile(this.#path, text, { mode: 0o600, flush: true });
      })
      .catch(rethrowAsFolderError);
  }

  /** Drops the oldest entries while they have expired or the list is too long. */
  #prune(): void {
    for (const id of this.#deletedAtMs.keys()) {
      if (this.#deletedAtMs.size <= MAX_DELETED && this.has(id)) return;
      if (this.has(id)) this.#droppedCount += 1;
      this.#deletedAtMs.delete(id);
    }
  }
}

/**
 * Returns no lines for a missing or unreadable list, which must not stop the node. The other nodes still have
 * theirs.
 */
function readLines(path: string): readonly string[] {
  try {
    return readFileSync(path, 'latin1').split('\n');
  } catch {
    return [];
  }
}
