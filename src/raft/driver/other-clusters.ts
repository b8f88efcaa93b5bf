/*
 * How a node reports that it has met a node of another cluster. Often only one of the two dials, because a
 * cluster of one has no peers. So the accepting node learns it from the greeting (the handshake), and the
 * dialling node from the text of the refusal.
 */

import { joinWithAnd } from '../../base/join-with-and.ts';
import type { NodeId } from '../../base/ordered-log.ts';
import { CodecError } from '../codec/bytes.ts';
import { decodeEntry } from '../codec/entries-and-messages.ts';
import { decodeFrame, namesCluster } from './frames.ts';
import { decodeMembers } from './members-payload.ts';
import type { LinkProblem } from './peers.ts';
import { OF_ANOTHER_CLUSTER } from '../../base/released-phrases.ts';

/**
 * The sender's cluster ID, if this frame holds it. Nothing else shows the cluster of a peer that greeted with
 * an empty folder.
 */
export function clusterIdIn(bytes: Uint8Array): string | null {
  if (!namesCluster(bytes)) return null;

  try {
    const frame = decodeFrame(bytes);
    if (frame.kind === 'cluster') return decodeMembers(frame.report.members).clusterId;

    const entry = frame.kind === 'first-entry' ? decodeEntry(frame.entry, 0) : null;
    return entry?.kind === 'members' ? decodeMembers(entry.payload).clusterId : null;
  } catch (error) {
    // The frame's handler reports a malformed one.
    if (error instanceof CodecError) return null;
    throw error;
  }
}

/** Whether a peer gave this reason because its cluster is not that of `self`. */
export const isRefusalOfOtherCluster = (self: NodeId, why: string): boolean =>
  why.startsWith(`${self} ${OF_ANOTHER_CLUSTER}`);

/** The message for the operator, or null if no other cluster was met. Neither side knows which is right. */
export function otherClusterMessage(links: readonly LinkProblem[]): string | null {
  const peers = links.filter(({ kind }) => kind === 'other-cluster').map(({ peer }) => peer);
  if (peers.length === 0) return null;

  const subject = peers.length === 1 ? peers.join() : `each of ${joinWithAnd(peers)}`;
  return (
    `${subject} ${OF_ANOTHER_CLUSTER} than this node, so their data differs. ` +
    'Find the cluster that has your data. Stop the nodes of the other, move their data folders away, and let them join'
  );
}

/** A refused node redials about once a second, so one that is silent for this long has gone. */
const REMEMBER_MS = 10_000;
/** No cluster is this large. */
const MAX_CALLERS = 16;

/** The nodes of other clusters that have recently contacted this node. */
export class ForeignCallers {
  readonly #nowMs: () => number;
  readonly #heardAtMs = new Map<NodeId, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get names(): readonly NodeId[] {
    this.#expire();
    return [...this.#heardAtMs.keys()];
  }

  record(peer: NodeId): void {
    this.#expire();
    const hasRoom = this.#heardAtMs.has(peer) || this.#heardAtMs.size < MAX_CALLERS;
    if (hasRoom) this.#heardAtMs.set(peer, this.#nowMs());
  }

  forget(peer: NodeId): void {
    this.#heardAtMs.delete(peer);
  }

  #expire(): void {
    for (const [peer, atMs] of this.#heardAtMs) if (this.#nowMs() - atMs > REMEMBER_MS) this.forget(peer);
  }
}
