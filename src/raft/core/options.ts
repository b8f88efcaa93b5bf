import type { Entry, SealEntry } from './entry.ts';
import type { HardState } from './effect.ts';
import type { NodeId } from './ids.ts';
import type { ReadMembership } from './membership.ts';
import type { Random } from './random.ts';
import type { LogPosition, SnapshotMeta } from './snapshot-meta.ts';
import type { Input } from './input.ts';
import type { StateCopy } from './state.ts';

/** What a core is made of. Times are in ticks. */
export interface RaftOptions {
  /**
   * The name of this server. It stands for what is on its disk: one whose disk has lost anything that was confirmed must come back under
   * another name, and be made a member like any new server.
   */
  readonly id: NodeId;
  /** An election timeout is drawn from [electionTicks, 2 * electionTicks) (§5.2). At least 3 * heartbeatTicks. */
  readonly electionTicks: number;
  /** A leader speaks to every follower at least so often (§5.2). */
  readonly heartbeatTicks: number;
  /** The core's only source of chance: `seededRandom`. */
  readonly random: Random;
  /** `sealEntry`, unless entries are encoded by a program of your own. */
  readonly seal: SealEntry;
  /** Reads the `members` entries that were proposed. */
  readonly readMembership: ReadMembership;
  /** What was found on disk. Who the members are is said by the log and the snapshot, and by nothing else. */
  readonly hardState: HardState;
  /** The newest snapshot, if there is one; the state machine is loaded from it before the core is made. */
  readonly snapshot: SnapshotMeta | null;
  /** The place before the first entry of `log`: index 0 in term 0, unless a snapshot covers it. Entries above it have no gap. */
  readonly base: LogPosition;
  /** The entries after `base`, as found on disk. */
  readonly log: readonly Entry[];
  /** Goes on from this state, as `Raft.copy` gave it. `log`, `base`, `snapshot` and `hardState` are to be its own. */
  readonly copy?: StateCopy;
  /** Told of each input before it is taken. */
  readonly hears?: (input: Input) => void;
  /** Given every number that depends on the sizes of entries; the core uses what it returns. A recording keeps these, and a replay supplies them. */
  readonly measured?: (value: number) => number;
  /** Uncommitted bytes above which a leader refuses proposals. */
  readonly maxUncommittedBytes: number;
  /** Entries' bytes in one AppendEntries; at least one entry is sent however large. */
  readonly maxAppendBytes: number;
  /** Entries' bytes sent to one follower and not yet acknowledged. */
  readonly maxInflightBytes: number;
  /** Entries' bytes that a follower may lack until the next tick, as long as a majority does not need it. 0 unless given: every follower is sent everything at once. */
  readonly putOffBytes?: number;
}
