import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { unlessFailed } from '../../base/unless-failed.ts';
import { NOTES_FOLDER } from '../../disk/disk.ts';
import { TEMP_SUFFIX, adoptPath } from '../../disk/durable-files.ts';

const FILE = 'backups.json';

const Notes = z.object({ since: z.iso.datetime(), lastAt: z.iso.datetime().nullable() });

/**
 * Records in the data folder when a backup from this node was last completed, so that `conclave doctor` can
 * warn about a missing one.
 */
export class BackupNotes {
  readonly #folder: string;
  readonly #wallTimeMs: () => number;
  #notes: z.output<typeof Notes>;
  #pendingWrites: Promise<void>;
  #hasWriteFailed = false;

  /** @param dataFolder the node's data folder, which must exist. */
  constructor(dataFolder: string, wallTimeMs: () => number) {
    this.#wallTimeMs = wallTimeMs;
    this.#folder = join(dataFolder, NOTES_FOLDER);
    const saved = readNotes(join(this.#folder, FILE));
    this.#notes = saved ?? { since: new Date(wallTimeMs()).toISOString(), lastAt: null };
    this.#pendingWrites = saved === null ? this.#write() : Promise.resolve();
  }

  /** ISO 8601; null if there was no backup since the record began. */
  get lastAt(): string | null {
    return this.#notes.lastAt;
  }

  /** When the record began, ISO 8601. */
  get since(): string {
    return this.#notes.since;
  }

  /** Records a backup at the current time. */
  add(): void {
    this.#notes = { ...this.#notes, lastAt: new Date(this.#wallTimeMs()).toISOString() };
    this.#pendingWrites = this.#pendingWrites.then(() => this.#write());
  }

  /** Waits for pending writes, and repeats the last one if it failed. Never throws. */
  async close(): Promise<void> {
    await this.#pendingWrites;
    if (this.#hasWriteFailed) await this.#write();
  }

  async #write(): Promise<void> {
    const file = join(this.#folder, FILE);
    try {
      if (!existsSync(this.#folder)) {
        // Not recursive, so that a deleted data folder is not recreated.
        mkdirSync(this.#folder, { mode: 0o700 });
        adoptPath(this.#folder);
      }

      // Write under a temporary name and then rename, so that a crash leaves a complete file.
      await writeFile(`${file}${TEMP_SUFFIX}`, `${JSON.stringify(this.#notes)}\n`, {
        mode: 0o600,
        flush: true,
      });
      adoptPath(`${file}${TEMP_SUFFIX}`);
      await rename(`${file}${TEMP_SUFFIX}`, file);
      this.#hasWriteFailed = false;
    } catch {
      // A failing disk has its own warning. The value stays in memory.
      this.#hasWriteFailed = true;
    }
  }
}

/** Null if the file is missing or corrupt, which starts a new record. */
function readNotes(file: string): z.output<typeof Notes> | null {
  return unlessFailed(() => Notes.parse(JSON.parse(readFileSync(file, 'utf8'))));
}
