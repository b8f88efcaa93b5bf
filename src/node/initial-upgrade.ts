import { isDeepStrictEqual } from 'node:util';
import type { ChatMachine } from '../chat/chat-machine.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../chat/state/conversation.ts';
import type { ClusterNode } from '../raft/driver/cluster-node.ts';

/** The retry interval. Retries are likely, because a new cluster has only just elected its first leader. */
const RETRY_MS = 200;

/**
 * Raises a new cluster to the newest version. Every cluster starts at version 1, which any release can read.
 * A cluster created while this process runs has no node with an older release, so its leader raises the
 * version immediately.
 */
export class InitialUpgrade {
  readonly #node: Pick<ClusterNode<unknown>, 'core' | 'administer'>;
  readonly #onRaised: () => void;
  #phase: 'to-be-raised' | 'asked' | 'settled' = 'settled';
  #askedAtMs = Number.NEGATIVE_INFINITY;
  /** Kept so that most turns compare only references. */
  #seenLimits = DEFAULT_CONVERSATION_LIMITS;

  /** `onRaised` is called when this node, as the leader, has raised the version. */
  constructor(node: Pick<ClusterNode<unknown>, 'core' | 'administer'>, onRaised: () => void) {
    this.#node = node;
    this.#onRaised = onRaised;
  }

  founded(): void {
    this.#phase = 'to-be-raised';
  }

  /** Call this whenever the node is active. */
  poll(nowMs: number, machine: ChatMachine): void {
    if (this.#phase !== 'to-be-raised') return;
    // Another leader has done it. Repeating it would replace the operator's limits with those in the file.
    const limits = machine.conversations()?.limits ?? this.#seenLimits;
    if (limits !== this.#seenLimits && !isDeepStrictEqual(limits, this.#seenLimits)) this.#phase = 'settled';
    this.#seenLimits = limits;
    if (this.#phase === 'settled' || this.#node.core?.role !== 'leader') return;
    if (nowMs - this.#askedAtMs < RETRY_MS) return;
    this.#askedAtMs = nowMs;
    this.#phase = 'asked';
    this.#node.administer({ kind: 'raise-version' }, ({ kind }) => {
      this.#phase = kind === 'done' ? 'settled' : 'to-be-raised';
      if (kind === 'done') this.#onRaised();
    });
  }
}
