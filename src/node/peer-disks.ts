/* Lets a node whose disk is slow ask whether a peer's is not. Shared storage can slow down all at once. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../base/ordered-log.ts';
import type { StallWatch } from '../disk/stall-watch.ts';
import type { NodeFiles } from './node-files.ts';

const DISK_PATH = '/disk';
const PROMPT = 'prompt';
const TIMEOUT_MS = 1_000;

export function compareDisks(watch: StallWatch, others: () => readonly NodeId[], files: NodeFiles): void {
  files.peerServer.queryHandlers.set(DISK_PATH, () => (watch.isPrompt ? PROMPT : 'slow'));

  const requirePrompt = async (peer: NodeId): Promise<true> => {
    if ((await files.peers.query(peer, DISK_PATH)) !== PROMPT) throw new Error(`the disk of ${peer} is slow`);
    return true;
  };
  watch.askPeers = () =>
    Promise.race([
      Promise.any(others().map(requirePrompt)).catch(() => false),
      sleep(TIMEOUT_MS, false, { ref: false }),
    ]);
}
