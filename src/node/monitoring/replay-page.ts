import { execFile } from 'node:child_process';
import { MIB } from '../../base/units.ts';
import { programFile } from '../../config/folders.ts';
import type { ClusterConfig } from '../../config/cluster-config.ts';

const TIMEOUT_MS = 60_000;
const MAX_BYTES = 64 * MIB;

/**
 * Runs `conclave replay` with this node's configuration, and resolves with its HTML page about the last
 * election. It runs in a child process, because rerunning the nodes' recorded Raft inputs would block the
 * node for longer than an election timeout.
 */
export function replayPage({ file, dataDir }: ClusterConfig): Promise<string> {
  const args = [programFile('bin/conclave.js'), 'replay', '-', '--config', file, '--data', dataDir];
  // An empty `CONCLAVE_KEY` makes the child use this configuration, and not an inherited operator key.
  const options = { timeout: TIMEOUT_MS, maxBuffer: MAX_BYTES, env: { ...process.env, CONCLAVE_KEY: '' } };

  return new Promise((resolve, reject) => {
    execFile(process.execPath, args, options, (error, page, stderr) => {
      // The command exits with an error if a recorded step violates Raft's rules, but still prints a page
      // that shows the step.
      if (page.endsWith('</html>\n')) resolve(page);
      else
        reject(
          new Error(stderr || 'The replay did not finish. Run "conclave replay" in a terminal.', {
            cause: error,
          }),
        );
    });
  });
}
