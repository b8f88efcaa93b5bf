import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '../../base/units.ts';
import { unlessFailed } from '../../base/unless-failed.ts';
import { NOTES_FOLDER } from '../../disk/disk.ts';
import { adoptPath } from '../../disk/durable-files.ts';

const WARN_FOR_MS = 7 * DAY_MS;

/**
 * Records failed reads of the history file, in which a node stores old messages. Such a failure stops the
 * node, so the record is kept in the data folder, and the node warns about it after its restart.
 */
export class HistoryFailures {
  /** The file, which has the time of one failure on each line. */
  readonly #path: string;
  #times: readonly string[];

  constructor(dataFolder: string) {
    this.#path = join(dataFolder, NOTES_FOLDER, 'history-failures.txt');
    this.#times = this.#read();
  }

  record(nowMs: number): void {
    try {
      appendFileSync(this.#path, `${new Date(nowMs).toISOString()}\n`, { mode: 0o600, flush: true });
      adoptPath(this.#path);
    } catch {
      // The node must stop even if its disk accepts no writes.
    }
  }

  /** Returns a warning about recent failures, unless the operator has deleted the record. */
  warnings(nowMs: number): readonly string[] {
    // A failure stops the node, so the record cannot grow while it runs. Once it is empty, it is not read
    // again.
    if (this.#times.length > 0)
      this.#times = this.#read().filter((time) => nowMs - Date.parse(time) < WARN_FOR_MS);
    const { length } = this.#times;
    if (length === 0) return [];

    return [
      `this node stopped ${length === 1 ? 'once' : `${length} times`} in the last 7 days because it could not read its history file (last at ${this.#times.at(-1)}). Nothing was lost. Check the disk, and replace it if this repeats. To clear this warning, delete ${this.#path}`,
    ];
  }

  #read(): readonly string[] {
    return unlessFailed(() => readFileSync(this.#path, 'utf8').split('\n')) ?? [];
  }
}
