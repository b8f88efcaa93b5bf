import type { Input } from '../../../src/raft/core/input.ts';
import type { PeerProgress, Raft } from '../../../src/raft/core/raft.ts';
import type { Message } from '../../../src/raft/core/messages.ts';
import type { Frame } from '../../../src/raft/driver/frames.ts';
import type { RaftEvent } from '../../../src/raft/driver/node-status.ts';
import type { LogBatch, RecoveredLog } from '../../../src/raft/storage/stores.ts';
import type { NodeId } from '../../../src/base/ordered-log.ts';
import type { History } from './history.ts';
import type { NodeRecord } from './node-record.ts';

/**
 * Thrown when a run violates an invariant. `invariant` is its name, from the Raft literature where it has
 * one.
 */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant';
  readonly invariant: string;

  constructor(invariant: string, what: string, options?: ErrorOptions) {
    super(`${invariant}: ${what}`, options);
    this.invariant = invariant;
  }
}

/**
 * A property that must always hold. Each hook is called on its event and checks only what that event changed.
 * `record` still holds the previous state, because it is updated after all invariants have run.
 */
export interface Invariant {
  readonly name: string;
  /** A process has recovered its log, and has done nothing yet. */
  started?(history: History, record: NodeRecord, recovered: RecoveredLog): void;
  /** The driver has asked the disk to make this batch durable. */
  issued?(history: History, record: NodeRecord, batch: LogBatch): void;
  sent?(history: History, record: NodeRecord, to: NodeId, message: Message): void;
  /** A driver sends or receives a frame. */
  frameSent?(history: History, record: NodeRecord, to: NodeId, frame: Frame): void;
  frameReceived?(history: History, record: NodeRecord, from: NodeId, frame: Frame): void;
  /** A node's core is about to process a message. */
  onReceive?(history: History, record: NodeRecord, from: NodeId, message: Message): void;
  /** A node's core is about to process an input. */
  onInput?(history: History, record: NodeRecord, input: Input): void;
  /** A node's driver emitted an event. */
  onDriverEvent?(history: History, record: NodeRecord, event: RaftEvent): void;
  /** A node's core wants to send a message. `sent` follows when the message reaches the network. */
  onSendRequested?(history: History, record: NodeRecord, message: Message, to: NodeId): void;
  /** A node received a tick. */
  ticked?(history: History, record: NodeRecord): void;
  /** A node has processed one event. `peers` is a leader's `core.peers`, which is costly to compute. */
  stepped?(history: History, record: NodeRecord, core: Raft, peers: readonly PeerProgress[]): void;
  /** An entry was seen as committed for the first time, on any node. */
  committed?(history: History, index: number): void;
}
