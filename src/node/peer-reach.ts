import type { NodeId } from '../base/ordered-log.ts';

/** A peer that takes longer to respond counts as silent. */
const TIMEOUT_MS = 500;

interface Peers {
  others(): readonly NodeId[];
  /** Resolves when the peer has answered any request. */
  request(peer: NodeId): Promise<unknown>;
}

/**
 * Returns a function that checks whether a peer responds now. Raft's links cannot show that, because two
 * followers exchange almost nothing. Any client can cause a check, so all within one timeout share a request.
 */
export function peerReach(peers: Peers): (name: string) => Promise<boolean> {
  const checks = new Map<NodeId, Promise<boolean>>();

  const check = (peer: NodeId): Promise<boolean> =>
    new Promise((resolve) => {
      peers.request(peer).then(
        () => resolve(true),
        () => resolve(false),
      );
      setTimeout(() => {
        checks.delete(peer);
        resolve(false);
      }, TIMEOUT_MS).unref();
    });

  return (name) => {
    const peer = peers.others().find((id) => id === name);
    if (peer === undefined) return Promise.resolve(false);

    return checks.getOrInsertComputed(peer, () => check(peer));
  };
}
