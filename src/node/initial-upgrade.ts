import { isDeepStrictEqual } from 'node:util';
import type { ChatMachine } from '../chat/chat-machine.ts';
import { DEFAULT_CONVERSATION_LIMITS } from '../chat/state/conversation.ts';
import type { ClusterNode } from '../raft/driver/cluster-node.ts';

/** The retry interval. Retries are likely, because a new cluster has only just elected its first leader. */
const RETRY_MS = 200;

/**
 * Raises a new cluster to the newest version of the data format and the chat's rules. Every cluster starts at
 * version 1, which any release can read. A cluster created while this process runs has no node with an older
 * release, so its leader raises the version immediately.
 * After raising it, that leader applies the conversation limits from its configuration file (`onRaised`). The
 * other nodes take a change of those limits as the sign that the upgrade is done.
 */
export class InitialUpgrade {
  readonly #node: Pick<ClusterNode<unknown>, 'core' | 'administer'>;
  readonly #onRaised: () => void;
  /** Starts as `done`, because there is nothing to do unless `onBootstrap` is called. */
  #phase: 'due' | 'requested' | 'done' = 'done';
  #requestedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * The conversation limits at the last poll. While they are the same object, no deep comparison is needed.
   */
  #seenLimits = DEFAULT_CONVERSATION_LIMITS;

  /** `onRaised` is called when this node, as the leader, has raised the version. */
  constructor(node: Pick<ClusterNode<unknown>, 'core' | 'administer'>, onRaised: () => void) {
    this.#node = node;
    this.#onRaised = onRaised;
  }

  /** Call this when the cluster has been bootstrapped. */
  onBootstrap(): void {
    this.#phase = 'due';
  }

  /** Call this whenever the node is active. */
  poll(nowMs: number, machine: ChatMachine): void {
    if (this.#phase !== 'due') return;

    // Stop if another leader has done the upgrade. Repeating it would replace any limits that an operator has
    // set since with those in the file.
    const limits = machine.conversations()?.limits ?? this.#seenLimits;
    const haveLimitsChanged = limits !== this.#seenLimits && !isDeepStrictEqual(limits, this.#seenLimits);
    if (haveLimitsChanged) this.#phase = 'done';
    this.#seenLimits = limits;

    if (this.#phase === 'done' || this.#node.core?.role !== 'leader') return;
    if (nowMs - this.#requestedAtMs < RETRY_MS) return;

    this.#requestedAtMs = nowMs;
    this.#phase = 'requested';
    this.#node.administer({ kind: 'raise-version' }, ({ kind }) => {
      this.#phase = kind === 'done' ? 'done' : 'due';
      if (kind === 'done') this.#onRaised();
    });
  }
}
