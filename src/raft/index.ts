/**
 * Raft for Node: a replicated state machine over a log on disk. Imports nothing beyond Node. Begin with
 * `startReplica`; build on `ClusterNode` for versions and limits of your own, or on `Raft` for the bare
 * algorithm. See docs/reference/raft-library.md.
 *
 * An export with `as` keeps the name under which it was released.
 */
export { startReplica } from './library/start-replica.ts';
export type { RunningReplica } from './library/start-replica.ts';
export { bootstrapCluster as foundCluster, recoverReplica } from './library/new-cluster.ts';
export type { RecoverOptions, RecoveredReplica } from './library/new-cluster.ts';
export type { ReplicaCounters } from './library/monitor.ts';
export type { MemberStatus, ReplicaStatus } from './library/replica-status.ts';
export { PromisedLog, ProposalError } from './library/promises.ts';
export type { After, ProposalErrorCode, WaitOptions } from './library/promises.ts';
export { AdminError } from './library/administration.ts';
export type { AdminErrorCode, MemberOptions, ReplicaAdmin } from './library/administration.ts';
export { WaitError } from './library/conditions.ts';
export type { WaitErrorCode } from './library/conditions.ts';
export { ReplicaOptionsError, replicaSettings } from './library/replica-options.ts';
export type { ReplicaMachine, ReplicaNetwork, ReplicaOptions } from './library/replica-options.ts';
export type { ReplicaWarning } from './library/warnings.ts';
export type { DiskAlarm, RaftFolder, RaftFolderOptions } from './runtime/raft-folder.ts';
export type { AbortSignalLike } from '../base/arguments.ts';
export { openRaftFolder } from './library/open-folder.ts';
export { ClusterNode } from './driver/cluster-node.ts';
export { Raft } from './core/raft.ts';
export type { Effect } from './core/effect.ts';
export type { RaftOptions } from './core/options.ts';
export { Ticker, Turns } from './runtime/ticks-and-turns.ts';
export type { ClusterNodeParts, RaftSettings } from './driver/cluster-node.ts';
export type {
  AdminAnswer,
  AdminDone,
  AdminRequest as AdminWish,
  NewMember,
} from './driver/membership-policy.ts';
export type { ClusterMember, MemberAddresses } from './driver/members-payload.ts';
export type { SupportedVersions as Program } from './driver/versions.ts';
export { BatchFormats, FIRST_BATCH_FORMAT } from './driver/command-batch.ts';
export { DEFAULT_SUPPORTED_VERSIONS as PROGRAM, VersionError } from './driver/versions.ts';
export type { SnapshotSettings } from './driver/snapshots.ts';
export type { NodeSnapshot, Observer, PeerSnapshot, RaftEvent } from './driver/node-status.ts';
export type { Greeting, PeerAddress, PeerNetwork, PeerNetworkListener } from './driver/peers.ts';
export type { Input } from './core/input.ts';
export type { HardState, RoleChangeReason, RoleName } from './core/effect.ts';
export type { Message } from './core/messages.ts';
export type { Entry, EntryKind, Proposal } from './core/entry.ts';
export { NO_INDEX, NO_TERM, logIndex, term, writeSeq as ticket } from './core/ids.ts';
export type { LogIndex, Term, WriteSeq as Ticket } from './core/ids.ts';
export type { Member, Membership, VotingStatus as Standing } from './core/membership.ts';
export { seededRandom } from './core/random.ts';
export type { Random } from './core/random.ts';
export type { LogPosition, SnapshotMeta } from './core/snapshot-meta.ts';
export { DiskForgotError, RaftInvariantError } from './core/errors.ts';
export { sealEntry } from './codec/entries-and-messages.ts';
export { openLog } from './storage/log-writer.ts';
export type { Disk, DiskDone, DiskErrorCode } from '../disk/disk.ts';
export { DiskError } from '../disk/disk.ts';
export { NodeDisk } from '../disk/node-disk.ts';
export {
  IdentityError,
  LogDamagedError,
  LogForeignError,
  LogFormatError,
  LogSuspectError,
} from './storage/stores.ts';
export { bodyOf, nodeId, readId } from '../base/ordered-log.ts';
export type {
  CommittedCommand,
  Incarnation,
  IncarnationChange,
  LogListener,
  NodeId,
  OrderedLog,
  ReadId,
  StateMachine,
  StateRestore,
  SubmissionId,
  SubmitAnswer,
} from '../base/ordered-log.ts';

/* Types that appear in the signatures above, exported so that users can name them. */
export type { ChangeRefusal, ProposalRefusal, ReadFailure } from './core/effect.ts';
export type { SealEntry } from './core/entry.ts';
export type { LogView } from './core/log-view.ts';
export type { ReadMembership } from './core/membership.ts';
export type {
  AppendEntries,
  AppendEntriesAccepted,
  AppendEntriesRejected,
  Heartbeat,
  HeartbeatResponse,
  PreVote,
  PreVoteResponse,
  ReadIndexRequest,
  ReadIndexResponse,
  RequestVote,
  RequestVoteResponse,
  TimeoutNow,
} from './core/messages.ts';
export type { Progress } from './core/progress.ts';
export type { PeerProgress } from './core/raft.ts';
export type { MembershipRequest as MembersWish } from './driver/membership-policy.ts';
export type { BatchLimits, SubmitterLimits } from './driver/submitter.ts';
export type { Admission } from './driver/bootstrap.ts';
export type { DiskSpaceStatus as Room } from './driver/frames.ts';
export type { BatchFormat, CommandBatch } from './driver/command-batch.ts';
export type { MembersPayload } from './driver/members-payload.ts';
export type { Versions } from './driver/versions.ts';
export type { LinkProblem, VersionRange } from './driver/peers.ts';
export type { ReplicaStore, ReplicaTimings } from './driver/make-replica.ts';
export type { OptionalMethod } from './library/replica-options.ts';
export type { AsideFiles, Doubt, DoubtKind, ForgottenLog } from './storage/folder-identity.ts';
export type { DiskReadDone, FilePart, Lack } from '../disk/disk.ts';
export type {
  DiskFailure,
  DiskLogStore,
  LogBatch,
  LogOptions,
  LogLocation as LogPlace,
  LogStore,
  LogStoreAlarm,
  PiecesDone,
  RecoveredLog,
  SnapshotFile,
  SnapshotFileId,
  SnapshotReader,
  SnapshotReceiver,
  SnapshotStore,
  SnapshotWriter,
  StoredSnapshot,
} from './storage/stores.ts';
export type { FolderOptions, OpenedFolder } from './storage/open-folder.ts';
export type { Mark } from './storage/segments.ts';
export type { NodeSelf } from './driver/bootstrap.ts';
export type { OpenedLog } from './storage/log-writer.ts';
