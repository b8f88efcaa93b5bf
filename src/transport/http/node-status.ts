import type { HistoryFigures } from '../../chat/views/history-figures.ts';
import type { FilesStatus } from './stream-message.ts';

/** What a node reports about itself at `/status`. All of it is the view of this node at this moment. */
export interface NodeStatus {
  readonly node: string;
  /** Version of the program. */
  readonly version: string;
  /** Version of Node.js. Only operators are told, and not by earlier releases. */
  readonly nodeJs?: string;
  readonly pid: number;
  /** The systemd unit that runs it, if there is one: `conclave@n1.service`. */
  readonly unit?: string;
  /** When the process began, ISO 8601. */
  readonly startedAt: string;
  /** The time that it gives messages, ISO 8601: the median of the cluster's clocks. */
  readonly time: string;
  /** Nodes whose clocks are far from that, by how many milliseconds: ahead if it is more than 0. */
  readonly wrongClocks: readonly { readonly node: string; readonly aheadMs: number }[];
  /** 32 hex digits; null while there is no cluster yet. */
  readonly clusterId: string | null;
  /** What it is in its term; `starting` before it takes part. */
  readonly role: 'starting' | 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  /**
   * Whether its disk is complete. A `recovering` node neither votes nor counts until the others have readmitted it. Nor does a `starting` node, whose folder
   * belongs to no cluster yet, because there is none or because the folder was emptied.
   */
  readonly standing: 'voting' | 'recovering' | 'starting';
  /** Why it recovers, or what its disk may have lost; null: nothing. */
  readonly doubt: string | null;
  readonly term: number;
  readonly votedFor: string | null;
  /** The leader, which may be this node; null while it knows none. */
  readonly leader: string | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** Everything up to here is on its own disk. */
  readonly durableIndex: number;
  /** The first entry that its log still holds; what was before is in the snapshot. */
  readonly firstIndex: number;
  /** The newest snapshot on its disk; null if there is none. */
  readonly snapshot: SnapshotStatus | null;
  /** The cluster's versions of storage format and rules, and the highest that this program knows. */
  readonly versions: VersionStatus;
  /** Hash of the chat state at `appliedIndex`: equal on all nodes that have applied as much. Empty for those who are no operators. */
  readonly stateHash: string;
  /** The node's incarnation, which the log counts; null while it has none. */
  readonly incarnation: number | null;
  /** The members of the cluster, by this node's log; empty while it knows no cluster. */
  readonly members: readonly MemberStatus[];
  /** Whether the newest change of the members is committed. */
  readonly membershipCommitted: boolean;
  /** What this node's configuration file says otherwise than the cluster's log; null if they agree. */
  readonly disagreement: string | null;
  /** Other nodes that it tries to connect to for some seconds already; `why`: where, and what came of it, as a sentence. */
  readonly unreached: readonly { readonly node: string; readonly why: string }[];
  readonly peers: readonly PeerStatus[];
  /** Open pipe connections. */
  readonly connections: number;
  /** How many of them are of IRC clients. Absent on older nodes. */
  readonly ircConnections?: number;
  readonly accounts: number;
  readonly messages: number;
  /** The memory that the chat uses, and its limit, as the cluster calculates them: the same on all nodes. */
  readonly room: { readonly usedBytes: number; readonly limitBytes: number };
  /** Its disk is full: it takes nothing new, and counts for nothing that is new. */
  readonly diskFull: boolean;
  /** Its data folder is not where it should be: what it stores may be gone when it ends. An alarm says what to do. */
  readonly folderGone: boolean;
  /** The longest time in the last minute for which the event loop was blocked, in milliseconds. */
  readonly longestPauseMs: number;
  /** What a starting node waits for, as a sentence; null when it waits for nothing. */
  readonly waitingFor: string | null;
  /** Files in its data folder that were set aside during a repair, and may be removed by hand. */
  readonly setAside: { readonly files: number; readonly bytes: number };
  /** The secret that the cluster uses; null if it has none. Earlier releases do not say. */
  readonly keys?: KeysStatus | null;
  /** The room on its disk. Null if it is not known. Earlier releases do not say this, nor any of the following. */
  readonly disk?: DiskStatus | null;
  /** How long its disk takes to store new entries: 99 % of the last minutes' batches took at most so many milliseconds. Null while there were few. */
  readonly slowSyncMs?: number | null;
  /** When the certificate for clients ends, ISO 8601. Null if the node has none. */
  readonly certificateEndsAt?: string | null;
  /** Why clients may refuse that certificate, as a sentence, if it depends on which authorities they know. */
  readonly certificateDoubt?: string | null;
  /** How many files it may have open (null: no limit, or unknown), and how many connections of clients it takes because of that. */
  readonly openFiles?: { readonly limit: number | null; readonly clients: number };
  /** No operator has turned push notifications on or off yet. */
  readonly pushUndecided?: true;
  /** When this node last sent a whole backup, ISO 8601. Null if it does not know of any. */
  readonly backupAt?: string | null;
  /** Since when it would know, ISO 8601. Earlier releases know it since their start. */
  readonly backupsKnownSince?: string;
  readonly files?: FilesStatus;
  /** Null before the cluster has conversations. */
  readonly history?: HistoryStatus | null;
  /** What its configuration file says, and what it takes up when it is restarted. Earlier releases do not say. */
  readonly waitingSettings?: readonly WaitingSetting[];
  /** What an operator should look at, a sentence each. */
  readonly alarms: readonly string[];
}

/** A setting, by its key, whose value in the file is not yet in force. As in JSON; null: not set. */
export interface WaitingSetting {
  readonly key: string;
  readonly inForce: string | null;
  readonly inFile: string | null;
}

/** The history of the chat, and this node's history file. In a large chat the figures may be a minute old. */
export interface HistoryStatus extends HistoryFigures {
  /** The size of the file, which has no name: `df` counts it, and `du` does not. */
  readonly fileBytes: number;
  /** Bytes that stay in memory because the disk has not taken them yet. */
  readonly unwrittenBytes: number;
  /** Bytes of messages that searches still read one by one, as after a start. */
  readonly unpreparedBytes: number;
  /** Reads of the file since the start, and those among them during which the node did nothing else. */
  readonly reads: number;
  readonly blockingReads: number;
}

/** The room on a disk, and how it has changed. */
export interface DiskStatus {
  /** What this process may still write. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** By how much the free space has shrunk in that time, a day at most; less than 0 if it has grown. */
  readonly shrunk: { readonly bytes: number; readonly inMs: number };
}

/** Nothing of it is secret. */
export interface KeysStatus {
  /** The same on all nodes whose files are the same, 8 hex digits. */
  readonly file: string;
  /** How many secrets are taken: more than one while the cluster changes to another. */
  readonly secrets: number;
  /** Whether other nodes may still connect without a secret. */
  readonly plainPeers: 'taken' | 'refused';
}

interface SnapshotStatus {
  /** It stands for all entries up to here. */
  readonly index: number;
  readonly bytes: number;
  /** When this process took or received it, ISO 8601; null if it was there before. */
  readonly at: string | null;
}

interface VersionStatus {
  readonly writes: number;
  readonly behaviour: number;
  readonly highestReadable: number;
}

/** A member of the cluster, by the log. Addresses are `host:port`, or empty if unknown. */
export interface MemberStatus {
  readonly id: string;
  readonly role: 'voter' | 'learner';
  /** The data folder by which it is known; empty until a node that was added has come for the first time. */
  readonly folderId: string;
  readonly peer: string;
  readonly client: string;
  readonly http: string;
  /** A learner that becomes a voter once it has caught up. */
  readonly promote: boolean;
  /** The member that it replaces. */
  readonly replaces: string | null;
}

interface PeerStatus {
  readonly id: string;
  readonly connected: boolean;
  /** Of a leader: what it knows this peer to hold. null elsewhere. */
  readonly matchIndex: number | null;
  /** Milliseconds since anything was heard from it; null if never. */
  readonly lastContactMs: number | null;
}

/** Provides the HTTP server with the node's status. Called for each request. */
export interface StatusSource {
  status(): NodeStatus;
  /** Whether the node knows a leader and has caught up; `why` says what is missing, or that nothing is. */
  ready(): { readonly ready: boolean; readonly why: string };
}
