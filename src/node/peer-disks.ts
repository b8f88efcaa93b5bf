/*
 * A node whose disk is slow sends its users away only if a peer's disk is "prompt" (not slow), because shared
 * storage can slow down all nodes at once. This file asks the peers, and answers them.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../base/ordered-log.ts';
import type { StallWatch } from '../disk/stall-watch.ts';
import type { NodeFiles } from './node-files.ts';

const DISK_PATH = '/disk';
const PROMPT = 'prompt';
const TIMEOUT_MS = 1_000;

export function compareDisks(watch: StallWatch, others: () => readonly NodeId[], files: NodeFiles): void {
  files.peerServer.queryHandlers.set(DISK_PATH, () => (watch.isPrompt ? PROMPT : 'slow'));

  const rejectUnlessPrompt = async (peer: NodeId): Promise<true> => {
    if ((await files.peers.query(peer, DISK_PATH)) !== PROMPT) throw new Error(`the disk of ${peer} is slow`);
    return true;
  };

  // True at the first prompt peer. False once all are slow or unreachable, or after the timeout.
  watch.askPeers = () =>
    Promise.race([
      Promise.any(others().map(rejectUnlessPrompt)).catch(() => false),
      sleep(TIMEOUT_MS, false, { ref: false }),
    ]);
}
