/* The configuration with which the data of every release was recorded. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Below the range of free ports that tests use, so that an address in the stored data never belongs to
 * another test's node.
 */
const FIRST_PORT = 19_101;
const HOST = '127.0.0.1';

export const CLIENTS_PER_ACCOUNT = 2;

export interface RecordedNode {
  readonly id: string;
  readonly peer: string;
  readonly client: string;
  readonly http: string;
}

export const RECORDED_NODES: readonly RecordedNode[] = ['n1', 'n2', 'n3'].map((id, index) => {
  const at = (endpoint: number): string => `${HOST}:${FIRST_PORT + 3 * index + endpoint}`;
  return { id, peer: at(0), client: at(1), http: at(2) };
});

const SETTINGS = {
  // Long timeouts, so that none expires on a busy machine.
  timings: { electionTimeoutMs: 5_000, nodeSilenceMs: 60_000, commandTimeoutMs: 60_000 },
  limits: { clientsPerAccount: CLIENTS_PER_ACCOUNT, whenFull: 'delete-oldest' },
  // The smallest allowed segment size, because each segment is preallocated in full.
  storage: { segmentBytes: 65_536, trailingBytes: 0 },
};

/** Writes `cluster.config.json` into the folder that has the nodes' `data`. */
export function writeConfiguration(folder: string, nodes = RECORDED_NODES): void {
  writeFileSync(join(folder, 'cluster.config.json'), `${JSON.stringify({ nodes, ...SETTINGS }, null, 2)}\n`);
}
