/*
 * Connects the Raft core to the disk and the network. The core is a deterministic state machine without I/O:
 * it takes inputs, and returns *effects* such as "send this" or "persist that". A command is *evicted* when
 * it is dropped from memory and remains only on disk.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import { MIB } from '../../base/units.ts';
import type { Effect } from '../core/effect.ts';
import type { Entry } from '../core/entry.ts';
import type { Input } from '../core/input.ts';
import type { LogIndex } from '../core/ids.ts';
import type { Message } from '../core/messages.ts';
import type { Backlog } from './backlog.ts';
import { DiskBackedSends } from './disk-backed-sends.ts';
import { nodeOf } from './node-core.ts';
import { Outbox, type Frame } from './frames.ts';
import type { ReplicaParts } from './make-replica.ts';
import { PersistBatcher, type Persist } from './persist-batcher.ts';
import type { Replica } from './replica.ts';

/**
 * How long a leader waits for its fastest followers before it sends to all. A majority usually responds
 * several times sooner.
 */
const HEDGE_AFTER_MS = 1;

/** Copying this many bytes can take 10 ms, which is long enough to delay heartbeats. */
const LONG_COPY_BYTES = 8 * MIB;

/** The effects that `Replica` carries out, because they need more than the disk and the network. */
export type OtherEffect = Exclude<Effect, { kind: 'send' | 'persist' | 'commit' }>;

/**
 * Passes inputs to the Raft core and carries out its effects. It collects the writes and messages of a turn
 * (one pass over the queued inputs), and `Replica` ends each turn with `flush` and `persist`. So a turn costs
 * one disk batch and one socket write per peer.
 */
export class CoreRunner<Result> {
  readonly #replica: Replica<Result>;
  readonly #parts: ReplicaParts<Result>;
  readonly #outbox = new Outbox();
  readonly #batcher = new PersistBatcher();
  readonly #diskBackedSends: DiskBackedSends;
  /** The sequence numbers of the last write passed to the store, and of the last one that it confirmed. */
  #requestedWriteSeq = 0;
  #confirmedWriteSeq = 0;
  #hasWrittenSinceTick = false;
  /** Followers whose clients wait for what this turn has applied. They are sent the commit index at once. */
  readonly #nodesToNotify = new Set<NodeId>();
  /**
   * When a commit beyond `commitIndex` is overdue. Null if no follower has deferred entries.
   */
  #hedgeDeadline: { readonly commitIndex: LogIndex; readonly endsAtMs: number } | null = null;
  /**
   * Memory of evicted commands, up to the entry `oldestKept`, that waits to be reused. It is freed once the
   * write `afterSeq` is confirmed, because writes up to that one may still read from it.
   */
  #pendingFree: { readonly oldestKept: Entry; readonly afterSeq: number } | null = null;

  constructor(replica: Replica<Result>, parts: ReplicaParts<Result>) {
    this.#replica = replica;
    this.#parts = parts;

    // A disk read ends outside any turn, so its message needs a new turn to be flushed.
    const send = (to: NodeId, message: Message): void => {
      this.#send(to, message);
      parts.schedule();
    };
    this.#diskBackedSends = new DiskBackedSends(parts.store, send, (upTo) =>
      replica.snapshots.replaceUnreadableLog(upTo),
    );
  }

  /** Passes one input to the core, and carries out or collects its effects. */
  step(input: Input): void {
    for (const effect of this.#parts.core.step(input)) this.#perform(effect);
  }

  /** Queues a frame until `flush`. */
  send(to: NodeId, frame: Frame): void {
    this.#outbox.add(to, frame);
  }

  /** Sends the turn's frames. */
  flush(): void {
    this.#outbox.flush(this.#parts.network);
  }

  /**
   * Resends a leader's heartbeats if `bytes` is large. A large command is copied several times within one
   * turn, and no tick passes meanwhile.
   */
  heartbeatIfLargeCopy(bytes: number): void {
    const { core, network, settings } = this.#parts;
    const { longCopyBytes = LONG_COPY_BYTES } = settings;
    if (bytes >= longCopyBytes && core.role === 'leader') this.#outbox.repeatHeartbeats(network, core.term);
  }

  /** Drops the frames queued for this peer, which may have reconnected with another data folder. */
  forget(peer: NodeId): void {
    this.#outbox.forget(peer);
    this.#diskBackedSends.forget(peer);
  }

  /**
   * Evicts old commands from memory once it holds twice `keptLogBytes`, as far as the backlog of unapplied
   * entries allows. A later call frees their memory for reuse.
   */
  evictCommands(backlog: Pick<Backlog, 'evictableUpTo'>): void {
    const { core, store, keptLogBytes, memory } = this.#parts;

    // Free the memory of the last eviction, once no write can still read from it.
    if (this.#pendingFree !== null && this.#pendingFree.afterSeq <= this.#confirmedWriteSeq) {
      memory?.freeBefore(this.#pendingFree.oldestKept.bytes);
      this.#pendingFree = null;
    }

    // Evict only if the store can read entries back, and only after the last eviction has been freed.
    if (store.readEntries === undefined || core.bytesInMemory < 2 * keptLogBytes) return;
    if (this.#pendingFree !== null) return;
    const oldestKept = core.release(backlog.evictableUpTo(), keptLogBytes);
    if (oldestKept !== null && memory !== null)
      this.#pendingFree = { oldestKept, afterSeq: this.#requestedWriteSeq };
  }

  tick(): void {
    this.#outbox.tick();
    this.#hasWrittenSinceTick = false;
    const { core, settings } = this.#parts;
    this.#diskBackedSends.tick(core, settings.electionTicks, () => this.step({ kind: 'log-reads-stalled' }));
  }

  /**
   * Whether the next tick has work: frames are held back, or a write happened. After a write, the replica's
   * tick records how far the log is durable, and updates its estimate of the cluster's clock.
   */
  get waitsForTick(): boolean {
    return this.#hasWrittenSinceTick || this.#outbox.hasHeldBack;
  }

  /**
   * Hedges against a slow follower. A leader sends new entries first to the followers that formed the last
   * majority, and defers ("puts off") the others. If nothing is committed within `HEDGE_AFTER_MS`, this sends
   * the deferred entries too.
   */
  sendDeferredIfOverdue(): void {
    const { core, nowMs, scheduleLater } = this.#parts;
    if (!core.hasPutOff) {
      this.#hedgeDeadline = null;
      return;
    }

    // Each commit restarts the wait.
    if (this.#hedgeDeadline?.commitIndex !== core.commitIndex)
      this.#hedgeDeadline = { commitIndex: core.commitIndex, endsAtMs: nowMs() + HEDGE_AFTER_MS };

    // The input `hurry` makes the core send its deferred entries, and `to: null` means to all followers.
    if (nowMs() < this.#hedgeDeadline.endsAtMs) scheduleLater();
    else this.step({ kind: 'hurry', to: null });
  }

  /**
   * Marks a node that must learn of this turn's commits at once, because they include its commands or updates
   * for its connections.
   */
  notifyAfterApply(node: NodeId): void {
    if (node !== this.#parts.id) this.#nodesToNotify.add(node);
  }

  /** On the leader, sends the commit index at once to the nodes marked by `notifyAfterApply`. */
  sendCommitNotifications(): void {
    if (this.#nodesToNotify.size === 0) return;

    const { core, network } = this.#parts;
    if (core.role === 'leader')
      for (const to of this.#nodesToNotify) {
        this.step({ kind: 'hurry', to });
        this.#outbox.release(network, to);
      }
    this.#nodesToNotify.clear();
  }

  /** Passes the turn's batch to the store, if there is one. */
  persist(): void {
    const gathered = this.#batcher.take();
    if (gathered === null) return;

    const { store, observer, nowMs } = this.#parts;
    const { batch, ticket: seq } = gathered;
    const startedMs = nowMs();
    this.#requestedWriteSeq = seq;
    this.#hasWrittenSinceTick = true;

    store.append(batch, () => {
      this.#confirmedWriteSeq = seq;
      observer({ kind: 'persisted', entries: batch.entries.length, tookMs: nowMs() - startedMs });
      this.#replica.persisted(seq);
    });
  }

  #send(to: NodeId, message: Message): void {
    this.#parts.observer({ kind: 'sent', to, message });
    this.#outbox.add(to, { kind: 'raft', message });
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'send':
        if (!this.#diskBackedSends.queueIfNeeded(effect.to, effect.message))
          this.#send(effect.to, effect.message);
        return;
      case 'persist':
        this.#parts.observer(withNodeName(effect));
        this.#batcher.add(effect);
        for (const { bytes } of effect.entries) this.heartbeatIfLargeCopy(bytes.byteLength);
        return;
      case 'commit':
        // `ApplyTurn` applies the committed entries later in this turn.
        this.#parts.observer(effect);
        return;
      case 'role-changed':
        // Messages that still wait for the disk belong to a leadership that has ended.
        this.#diskBackedSends.forgetAll();
        this.#replica.perform(effect);
        return;
      default:
        this.#replica.perform(effect);
    }
  }
}

/**
 * Replaces the core's server ID in `votedFor`, such as `n1@0c1f…`, with the node name that observers expect.
 */
function withNodeName(effect: Persist): Persist {
  const { hardState } = effect;
  if (hardState === null || hardState.votedFor === null) return effect;
  return { ...effect, hardState: { ...hardState, votedFor: nodeOf(hardState.votedFor) } };
}
