import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NOTES_FOLDER } from '../../disk/disk.ts';

export const RECENT_LINES = 300;
const MAX_LINE_LENGTH = 8_000;

const savedLogFile = (nodeFolder: string): string => join(nodeFolder, NOTES_FOLDER, 'last-log.jsonl');

/**
 * Whether a JSON log line is at `info` (level 30) or above, and has no `event` field. Event lines contain
 * clients' names and addresses, and any client can cause any number of them.
 */
export const isAboutNode = (line: string): boolean =>
  /^\{"level":[3-6]0,/.test(line) && !line.includes('"event":"');

/** The last lines of a node's log, from `info` up, for `conclave doctor --bundle`. */
export class RecentLog {
  readonly lines: string[] = [];

  add(line: string): void {
    if (line.length > MAX_LINE_LENGTH || !isAboutNode(line)) return;
    this.lines.push(line.trimEnd());
    if (this.lines.length > RECENT_LINES) this.lines.shift();
  }

  /** Saves the lines in the node's data folder. Call it when the node exits. */
  save(nodeFolder: string): void {
    try {
      // The existing file may belong to another user.
      rmSync(savedLogFile(nodeFolder), { force: true });
      writeFileSync(savedLogFile(nodeFolder), this.lines.join('\n'), { mode: 0o600 });
    } catch {
      // A full or missing disk must not change how the node exits.
    }
  }
}

/** Returns the lines that a node saved at its last exit. Throws if there is no such file. */
export const savedLog = (nodeFolder: string): readonly string[] =>
  readFileSync(savedLogFile(nodeFolder), 'utf8').split('\n');
