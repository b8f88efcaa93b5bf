import type { Entry, SealEntry } from './entry.ts';
import type { HardState } from './effect.ts';
import type { NodeId } from './ids.ts';
import type { ReadMembership } from './membership.ts';
import type { Random } from './random.ts';
import type { LogPosition, SnapshotMeta } from './snapshot-meta.ts';
import type { Input } from './input.ts';
import type { StateCopy } from './state.ts';

/** The settings and initial state of a Raft core. Times are in ticks of the caller's clock. */
export interface RaftOptions {
  /**
   * The ID of this server, which is tied to the contents of its disk. A server that has lost any confirmed
   * data must return under a new ID, and be added like any new server.
   */
  readonly id: NodeId;
  /**
   * An election timeout is drawn from [electionTicks, 2 * electionTicks) (§5.2). At least 3 * heartbeatTicks.
   */
  readonly electionTicks: number;
  /** The longest interval between a leader's heartbeats (§5.2). */
  readonly heartbeatTicks: number;
  /** The core's only source of randomness, usually `seededRandom`. */
  readonly random: Random;
  /** Builds an encoded log entry from a proposal. Pass `sealEntry`, unless you encode entries yourself. */
  readonly seal: SealEntry;
  /** Decodes the payload of a `members` entry. */
  readonly readMembership: ReadMembership;
  /** The term and vote found on disk. The membership comes only from the log and the snapshot. */
  readonly hardState: HardState;
  /** The newest snapshot, if there is one; the state machine is loaded from it before the core is made. */
  readonly snapshot: SnapshotMeta | null;
  /**
   * The position before the first entry of `log`. It is index 0 in term 0, unless a snapshot covers it. The
   * entries follow without a gap.
   */
  readonly base: LogPosition;
  /** The entries after `base`, as found on disk. */
  readonly log: readonly Entry[];
  /**
   * Resumes from this serialized state, the parsed result of `Raft.copy`, in order to replay a recorded run.
   * `log`, `base`, `snapshot` and `hardState` must match it.
   */
  readonly copy?: StateCopy;
  /** An input listener, for recording a run. It is called with each input before the core processes it. */
  readonly hears?: (input: Input) => void;
  /**
   * A hook for recording and replaying a run, which stores no entry contents. It is called with every number
   * that depends on entry sizes, and the core uses the returned value. A recorder saves the number and
   * returns it, and a replay returns the saved one.
   */
  readonly measured?: (value: number) => number;
  /** Uncommitted bytes above which a leader refuses proposals. */
  readonly maxUncommittedBytes: number;
  /** The limit for entry bytes in one AppendEntries. At least one entry is sent, however large. */
  readonly maxAppendBytes: number;
  /** The limit for entry bytes sent to one follower and not yet acknowledged. */
  readonly maxInflightBytes: number;
  /**
   * How many bytes of entries a leader may defer ("put off") until the next tick, for a follower that it does
   * not need for a majority. The default, 0, defers nothing.
   */
  readonly putOffBytes?: number;
}
