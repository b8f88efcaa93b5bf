/*
 * The types of a node's `/status` response. Field names are released and cannot change, so each comment gives
 * the meaning. "Rules" are the versioned code that decides the chat's commands.
 */

import type { HistoryStats } from '../chat/views/history-stats.ts';
import type { LimitUsage } from '../chat/views/limit-usage.ts';
import type { WhenFull } from '../chat/state/when-full.ts';
import type { FilesStatus } from './cluster-events.ts';
import type { NightlyBackupStatus } from './nightly-backup.ts';
import type { SwitchStatus } from './rules-switch.ts';
import type { SiteCertificateStatus } from './site-certificate-status.ts';

/** The steps for a cluster below the floor of the rules. Warnings and commands refer to them. */
export const UPGRADE_GUIDE = 'docs/guides/upgrading.md#from-a-release-before-12';

/** What a node reports about itself at `/status`. All of it is the view of this node at this moment. */
export interface NodeStatus {
  readonly node: string;
  /** Version of the program. */
  readonly version: string;
  /** The Node.js version. Only operators receive it. */
  readonly nodeJs?: string;
  readonly pid: number;
  /** The systemd unit that runs it, if there is one: `conclave@n1.service`. */
  readonly unit?: string;
  /** When the process started, ISO 8601. */
  readonly startedAt: string;
  /** The time that this node stamps on messages, ISO 8601. It is the median of the cluster's clocks. */
  readonly time: string;
  /** False while `time` may be wrong: after a jump, and until the node has caught up. */
  readonly isDateSettled: boolean;
  /** Nodes whose clocks are far from `time`. `aheadMs` is negative for a clock that is behind. */
  readonly wrongClocks: readonly { readonly node: string; readonly aheadMs: number }[];
  /** 32 hex digits; null while there is no cluster yet. */
  readonly clusterId: string | null;
  /** The Raft role in the current term; `starting` before the node takes part. */
  readonly role: 'starting' | 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  /**
   * Whether the node's data is complete. Only a `voting` node votes and counts toward a majority.
   * - `recovering`: it may have lost data, and waits for the others to readmit it.
   * - `starting`: its folder belongs to no cluster yet, because none exists or the folder was emptied.
   */
  readonly standing: 'voting' | 'recovering' | 'starting';
  /** Why the node is recovering, or what its disk may have lost; otherwise null. */
  readonly doubt: string | null;
  readonly term: number;
  readonly votedFor: string | null;
  /** The leader, which may be this node; null if unknown. */
  readonly leader: string | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The last index that is stored on this node's disk. */
  readonly durableIndex: number;
  /** The first entry still in the log. Earlier ones are in the snapshot. */
  readonly firstIndex: number;
  /** The newest snapshot on its disk; null if there is none. */
  readonly snapshot: SnapshotStatus | null;
  /** The cluster's storage format and rules versions, and the highest that this release supports. */
  readonly versions: VersionStatus;
  /**
   * The hash of the chat state at `appliedIndex`, equal on all nodes at that index. Empty unless the caller
   * is an operator.
   */
  readonly stateHash: string;
  /** The number that the log assigned to this run of the node; null while it has none. */
  readonly incarnation: number | null;
  /** The cluster's members according to this node's log; empty while it has no cluster. */
  readonly members: readonly MemberStatus[];
  /** Whether the latest membership change is committed. */
  readonly membershipCommitted: boolean;
  /** How this node's configuration file differs from the cluster's log; null if they agree. */
  readonly disagreement: string | null;
  /**
   * Peers that this node has failed to connect to for several seconds. `why` is a sentence with the address
   * and the error.
   */
  readonly unreached: readonly { readonly node: string; readonly why: string }[];
  readonly peers: readonly PeerStatus[];
  /** Open connections of chat clients. */
  readonly connections: number;
  /** How many of the connections are IRC clients. */
  readonly ircConnections: number;
  readonly accounts: number;
  readonly messages: number;
  /**
   * The memory that the chat uses, and its limit. Both are calculated from the replicated state, so they are
   * equal on all nodes.
   */
  readonly room: { readonly usedBytes: number; readonly limitBytes: number };
  /**
   * The memory of this node's indexes and caches, which `room` does not count, and the sum of their bounds.
   */
  readonly caches: { readonly usedBytes: number; readonly limitBytes: number };
  /** The disk is full, so the node stores no new entries and does not count toward their majority. */
  readonly diskFull: boolean;
  /**
   * The disk hangs: a write has waited five seconds. The node then counts as down, and serves no clients.
   * Release 1.2.0 lacks this field.
   */
  readonly diskStalled?: boolean;
  /**
   * The data folder is no longer at its path, so stored data may be lost when the node stops. A warning in
   * `alarms` explains the fix.
   */
  readonly folderGone: boolean;
  /**
   * The longest time for which the event loop was blocked in the last one to two minutes, in milliseconds.
   */
  readonly longestPauseMs: number;
  /** What a starting node waits for, as a sentence; null when it waits for nothing. */
  readonly waitingFor: string | null;
  /** Files in its data folder that were set aside during a repair, and may be removed by hand. */
  readonly setAside: { readonly files: number; readonly bytes: number };
  /** The state of the cluster's secret; null if it has none. */
  readonly keys: KeysStatus | null;
  /** Disk space; null if unknown. */
  readonly disk: DiskStatus | null;
  /**
   * The 99th percentile of the time to store a batch of entries, over the last minutes. Null if there were
   * too few batches.
   */
  readonly slowSyncMs: number | null;
  /** When the certificate for clients expires, ISO 8601. Null if the node has none. */
  readonly certificateEndsAt: string | null;
  /** Why clients may reject that certificate, depending on the authorities that they trust. */
  readonly certificateDoubt: string | null;
  /** The certificate that the cluster holds. Present if the configuration has a `site`. */
  readonly siteCertificate?: SiteCertificateStatus;
  /** Why the cluster's certificate was not renewed. Present after three days, or if it expires soon. */
  readonly renewalFailure?: string;
  /**
   * The open-file limit (null if unlimited or unknown), and the number of client connections that it allows.
   */
  readonly openFiles: { readonly limit: number | null; readonly clients: number };
  /** Present if the site has a floating address. `isChecked` means that this machine's keepalived runs. */
  readonly floatingAddress?: {
    readonly address: string;
    readonly isHeld: boolean;
    readonly isChecked: boolean;
  };
  /** Advice for operators that is no warning, such as how to undo the switch to a safe default. */
  readonly notices?: readonly string[];
  /** Present while no operator has turned push notifications on or off. */
  readonly pushUndecided?: true;
  /** When this node last sent a complete backup, ISO 8601. Null if it has no record of one. */
  readonly backupAt: string | null;
  /** When the record of backups begins, ISO 8601. */
  readonly backupsKnownSince: string;
  /** The last nightly backup on this node's machine. Null if none has run there. */
  readonly nightlyBackup: NightlyBackupStatus | null;
  /** Whether a disk is mounted at the node's own folder, where `restore` and `recover` cannot work. */
  readonly folderIsMountPoint: boolean;
  readonly files: FilesStatus;
  /** The process's heap limit, and the largest chat that fits into it. */
  readonly heap: { readonly limitBytes: number; readonly maxChatBytes: number };
  /** Whether `versions` may be about to rise by itself, because the node or its cluster has just started. */
  readonly isStarting: boolean;
  /** This node's part in the automatic switch to newer rules. Release 1.2.0 lacks it. */
  readonly rulesSwitch?: SwitchStatus;
  /** On the leader, the members that stay until their files are copied. */
  readonly postponedRemovals: readonly PostponedRemoval[];
  /** Null below the floor of the rules. */
  readonly history: HistoryStatus | null;
  /** What a full chat does. Null below the floor of the rules. */
  readonly whenFull: WhenFull | null;
  /** How much of each limit is in use. */
  readonly limitUsage: readonly LimitUsage[];
  /** Settings in the configuration file that take effect at the next restart. */
  readonly waitingSettings: readonly WaitingSetting[];
  /** Warnings for the operator, one sentence each. */
  readonly alarms: readonly string[];
}

/** A member that is to be removed, once the remaining voters have its files. */
export interface PostponedRemoval {
  readonly node: string;
  /** What the removal waits for, as a sentence. */
  readonly why: string;
  /** Files that too few of the remaining voters have. Null while the leader does not know. */
  readonly files: number | null;
  /** The bytes of those files that the remaining voters still lack. Null while the leader does not know. */
  readonly missingBytes: number | null;
  /** The bytes that the remaining voters must still verify. Present while the removal waits for that. */
  readonly unverifiedBytes?: number;
  /**
   * The number of files whose last copy the member may have. Present while it is unreachable, and is kept for
   * them until it returns or an operator removes it.
   */
  readonly lastCopies?: number;
}

/** A setting whose value in the file is not in effect yet. The values are JSON, or null if not set. */
export interface WaitingSetting {
  readonly key: string;
  readonly inForce: string | null;
  readonly inFile: string | null;
}

/**
 * The size of the chat's history, and of the file in which this node stores old messages. In a large chat the
 * figures may be a second old.
 */
export interface HistoryStatus extends HistoryStats {
  /** The size of the file. It is unlinked, so `df` counts it and `du` does not. */
  readonly fileBytes: number;
  /** Bytes that stay in memory because they are not written to disk yet. */
  readonly unwrittenBytes: number;
  /** Bytes of messages that searches must still scan one by one, for example after a start. */
  readonly unpreparedBytes: number;
  /**
   * At most how many lines the index of Activity lacks, for example after a start. It is 0 once requests need
   * not wait for the index.
   */
  readonly unindexedLines: number;
  /** Reads of single messages since the start. `blockingReads` counts all that blocked the event loop. */
  readonly reads: number;
  readonly blockingReads: number;
}

/** The space on a disk, and its trend. */
export interface DiskStatus {
  /** The space available to this process. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** How much the free space has shrunk over `inMs`, which is at most a day. Negative if it has grown. */
  readonly shrunk: { readonly bytes: number; readonly inMs: number };
}

/** Describes the cluster's secret without revealing it. */
export interface KeysStatus {
  /** A fingerprint of the secret file, 8 hex digits. It is equal on nodes with the same file. */
  readonly file: string;
  /** The number of accepted secrets, more than one during a rotation. */
  readonly secrets: number;
  /** Whether other nodes may still connect without a secret. `taken` means accepted. */
  readonly plainPeers: 'taken' | 'refused';
}

interface SnapshotStatus {
  /** The last entry that the snapshot covers. */
  readonly index: number;
  readonly bytes: number;
  /** When this process took or received it, ISO 8601; null if it predates the process. */
  readonly at: string | null;
}

interface VersionStatus {
  /** The data format that the cluster writes. */
  readonly writes: number;
  /** The version of the chat's rules that the cluster uses. */
  readonly behaviour: number;
  /** The newest data format that this node's release can read. */
  readonly highestReadable: number;
}

/** A member of the cluster according to the log. Addresses are `host:port`, or empty if unknown. */
export interface MemberStatus {
  readonly id: string;
  readonly role: 'voter' | 'learner';
  /** The ID of its data folder; empty until a newly added node first connects. */
  readonly folderId: string;
  readonly peer: string;
  readonly client: string;
  readonly http: string;
  /** A learner that becomes a voter once it has caught up. */
  readonly promote: boolean;
  /** The member that is removed once this one is a voter; null if there is none. */
  readonly replaces: string | null;
}

interface PeerStatus {
  readonly id: string;
  readonly connected: boolean;
  /** On the leader, the last index known to be replicated on this peer. Null on other nodes. */
  readonly matchIndex: number | null;
  /** Milliseconds since its last message; null if there was none. */
  readonly lastContactMs: number | null;
}

/** Provides the HTTP server with the node's status. Called for each request. */
export interface StatusSource {
  status(): NodeStatus;
  /**
   * Whether the node has a leader and has caught up. `why` describes the state in either case.
   * @param election with `ok`, the node stays ready for as long as an election can take.
   */
  ready(election?: 'ok'): { readonly ready: boolean; readonly why: string };
}
