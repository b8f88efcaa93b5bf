import { join } from 'node:path';
import { vi } from 'vitest';
import { requestHttp } from '../../src/cli/api/query-node.ts';
import type { ChatState } from '../../src/chat/state/chat-state.ts';
import { formatAddress } from '../../src/config/address.ts';
import { piecesOf } from '../chat/snapshot/snapshot-helpers.ts';
import { openCopy } from '../releases/opened-state.ts';
import { stateOf } from '../releases/snapshot-contents.ts';
import { PREVIOUS_RELEASE, contentsOf, unpackData, unpackProgram } from '../releases/stored-release.ts';
import { MachineClocks } from '../support/machine-clocks.ts';
import { RealCluster, type RealClusterOptions } from '../support/real-cluster.ts';
import { until } from '../support/until.ts';

/**
 * A module that is preloaded into the nodes. It redirects the peer addresses in the stored data to this
 * test's ports.
 */
const MOVED_PEERS = new URL('../releases/moved-peers.js', import.meta.url).href;

/** Three nodes on the data that a release has stored (test/releases). */
export interface StoredCluster {
  readonly cluster: RealCluster;
  readonly clocks: MachineClocks;
  /** The chat in the stored data, before any node has run on it. */
  readonly storedChat: ChatState;
}

/** Unpacks the data, and starts no node. Call `removeStoredCluster` afterwards. */
export async function prepareStoredCluster(
  version: string,
  options: RealClusterOptions = {},
): Promise<StoredCluster> {
  const cluster = await RealCluster.prepare(options);
  unpackData(version, cluster.folder);
  const storedChat = stateOf(piecesOf((await openCopy(cluster.dataDir('n1'), 'n1', cluster.ids)).machine));

  const moved = contentsOf(version).nodes.map(({ id, peer }) => [peer, cluster.node(id).peer]);
  vi.stubEnv('NODE_OPTIONS', `--import ${MOVED_PEERS}`);
  vi.stubEnv('MOVED_PEERS', JSON.stringify(Object.fromEntries(moved)));
  return { cluster, clocks: new MachineClocks(cluster.folder), storedChat };
}

export async function removeStoredCluster(stored: StoredCluster | undefined): Promise<void> {
  vi.unstubAllEnvs();
  await stored?.cluster.remove();
}

/** Returns the file that runs the previous release. */
export const unpackPreviousProgram = ({ folder }: RealCluster): string =>
  unpackProgram(PREVIOUS_RELEASE, join(folder, 'previous'));

export const siteOf = (cluster: RealCluster, id: string): string =>
  `http://${formatAddress(cluster.node(id).http)}`;

/**
 * Makes a node the leader. The request goes to the leader's configured address, because the addresses in the
 * stored log are out of date.
 */
export async function transferLeadership(cluster: RealCluster, to: string): Promise<void> {
  await until(`${to} leads`, async () => {
    const leader = (await cluster.status(to))?.leader;
    if (leader === to) return true;
    if (leader !== null && leader !== undefined)
      await requestHttp(formatAddress(cluster.node(leader).http), '/transfer', {
        method: 'POST',
        body: { to },
        timeoutMs: 10_000,
        credentials: cluster.credentials,
      }).catch(() => undefined);
    return false;
  });
}
