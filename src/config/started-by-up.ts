/*
 * How a node knows that it belongs to `conclave up`. Only the web pages differ then: they suggest a failover,
 * and say how to restart a dead node.
 *
 * The children of `up` learn it from their environment. A node that is restarted in another terminal finds a
 * note, which `up` keeps in the data folder while it runs.
 */

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { conclaveCommand } from '../base/shell-command.ts';

/** Stands for the node's ID in a restart command. The chat page replaces it. */
export const NODE_PLACEHOLDER = '%node%';

const noteFile = (dataDir: string): string => join(dataDir, '.up.json');

/** The environment variables that `conclave up` adds for its nodes. */
export const upVariables = (restartCommand: string): Readonly<Record<string, string>> => ({
  CONCLAVE_STARTED_BY: 'up',
  CONCLAVE_RESTART_COMMAND: restartCommand,
});

/** Leaves the note. Returns a function that removes it. */
export function leaveUpNote(dataDir: string, restartCommand: string): () => void {
  try {
    writeFileSync(noteFile(dataDir), JSON.stringify({ pid: process.pid, restartCommand }), { mode: 0o600 });
    return () => rmSync(noteFile(dataDir), { force: true });
  } catch {
    // Only the nodes' own folders have to be writable. The pages of a restarted node then give no tips.
    return () => undefined;
  }
}

/** Returns the command that restarts a node of `conclave up`; null if `up` does not run this cluster. */
export function restartCommandOfUp(dataDir: string, environment = process.env): string | null {
  if (environment['CONCLAVE_STARTED_BY'] === 'up')
    return environment['CONCLAVE_RESTART_COMMAND'] ?? conclaveCommand('node', [NODE_PLACEHOLDER]);

  try {
    const note = JSON.parse(readFileSync(noteFile(dataDir), 'utf8')) as {
      pid: number;
      restartCommand: unknown;
    };
    // A killed `up` leaves its note behind. Signal 0 sends nothing, but throws if the process is gone.
    process.kill(note.pid, 0);
    return typeof note.restartCommand === 'string' ? note.restartCommand : null;
  } catch {
    return null;
  }
}
