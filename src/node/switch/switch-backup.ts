/*
 * The backup that a leader saves before it switches the rules. It is in the node's data folder, the one place
 * that every installation lets a node write to. Verifying a backup loads the whole chat, so a child process
 * does the work (`cli/admin/backup-before-switch.ts`), and the node keeps serving.
 */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { HOUR_MS, wholeMB } from '../../base/units.ts';
import { programFile } from '../../config/folders.ts';
import type { BackupFailure } from '../../status/rules-switch.ts';

/** The backup's snapshot. Its folder holds nothing but the backup's parts. */
export const switchBackupPath = (nodeFolder: string): string =>
  join(nodeFolder, 'before-switch', 'chat.backup');

/** The exit code of the child process if the disk has too little space. */
export const EXIT_NO_SPACE = 3;

const TIMEOUT_MS = 6 * HOUR_MS;

interface SwitchBackupParts {
  readonly nodeFolder: string;
  /** This node's HTTP address. */
  readonly address: () => string;
  readonly secretFile: string | null;
  /** The size of the newest snapshot, which is about the memory that a backup needs. */
  readonly snapshotBytes: () => number;
}

/** `why` is for the log only, because it may name a user's file. */
type Outcome =
  | { readonly kind: 'saved' }
  | { readonly kind: 'failed'; readonly failure: BackupFailure; readonly why: string };

export class SwitchBackup {
  readonly #parts: SwitchBackupParts;
  readonly #path: string;
  readonly #closed = new AbortController();

  constructor(parts: SwitchBackupParts) {
    this.#parts = parts;
    this.#path = switchBackupPath(parts.nodeFolder);
  }

  /** Null unless a complete backup is there. */
  get path(): string | null {
    return existsSync(this.#path) ? this.#path : null;
  }

  /** Whether anything is stored, even if only the remains of an interrupted backup. */
  get isStored(): boolean {
    return existsSync(dirname(this.#path));
  }

  /** Replaces the stored backup with a new, verified one. If the child process fails, none is left. */
  async save(): Promise<Outcome> {
    // If the child process runs out of memory, the system may kill the node too, so check first.
    const limitBytes = process.constrainedMemory() || Infinity; // It is 0 or huge if there is no limit.
    const spareBytes = Math.min(totalmem(), limitBytes) - process.memoryUsage.rss();
    const neededBytes = this.#parts.snapshotBytes();
    if (neededBytes > spareBytes)
      return { kind: 'failed', failure: 'memory', why: `it needs ${wholeMB(neededBytes)} MB of memory` };

    await this.remove();
    const outcome = await this.#runChild();
    if (outcome.kind === 'failed') await this.remove();
    return outcome;
  }

  /** Never throws. A backup that cannot be deleted stays `isStored`, so the caller can try again later. */
  async remove(): Promise<void> {
    await rm(dirname(this.#path), { recursive: true, force: true }).catch(() => undefined);
  }

  /** Ends a backup that is being saved. */
  close(): void {
    this.#closed.abort();
  }

  #runChild(): Promise<Outcome> {
    const { nodeFolder, address, secretFile } = this.#parts;
    const args = [programFile('bin/conclave.js'), 'backup-before-switch', nodeFolder, address()];
    if (secretFile !== null) args.push(secretFile);
    const options = { timeout: TIMEOUT_MS, signal: this.#closed.signal };

    return new Promise((resolve) => {
      execFile(process.execPath, args, options, (error, _, stderr) => {
        if (error === null) return resolve({ kind: 'saved' });

        const failure = error.code === EXIT_NO_SPACE ? 'disk' : 'other';
        const why = stderr.trim() || `its process ended with ${error.signal ?? error.code}`;
        resolve({ kind: 'failed', failure, why });
      });
    });
  }
}
