/**
 * What `GET /events` sends, one JSON object a server-sent event. Everything in it is what this node believes. It holds no text of a message, no name of an
 * account and no secret: it is as public as `/status`.
 *
 * Times (`atMs`) are milliseconds since 1970 by the node's own monotonic clock, with fractions.
 */
export type StreamMessage = About | Happened | Sample;

/** The node and its cluster. The first message of a stream, repeated when the members have changed. */
export interface About {
  readonly kind: 'about';
  readonly node: string;
  /** The version of the program, such as `0.5.0`. */
  readonly version: string;
  readonly pid: number;
  /** When its process began: with `pid`, it tells two lives of a node apart. */
  readonly startedAtMs: number;
  readonly atMs: number;
  readonly members: readonly StreamMember[];
}

export interface StreamMember {
  readonly id: string;
  readonly role: 'voter' | 'learner';
  /** `host:port`, where its stream can be read; empty if unknown. */
  readonly http: string;
}

/** Something that happens seldom, told at once. A new stream begins with the latest of them. */
export interface Happened {
  readonly kind: 'happened';
  readonly node: string;
  /** Counts up from 1 in each life of a node. */
  readonly seq: number;
  readonly atMs: number;
  readonly what: Happening;
}

export type Happening =
  /** A role, a term or the known leader changed (§5.1). */
  | {
      readonly kind: 'role';
      readonly role: RaftRole;
      readonly term: number;
      readonly leader: string | null;
      readonly reason: string;
      /** When this node last heard its previous leader; null if the stream had no readers then, or there was no leader. */
      readonly leaderHeardAtMs: number | null;
      /** When its commit index last grew; null if the stream had no readers then. */
      readonly committedAtMs: number | null;
    }
  /** A message of an election was sent (§5.2, dissertation §9.6). */
  | { readonly kind: 'vote'; readonly to: string; readonly term: number; readonly what: VoteMessage }
  /** A new leader has committed the first entry of its term, and with it everything before (§5.4.2, §8). */
  | { readonly kind: 'first-commit'; readonly term: number; readonly index: number }
  | { readonly kind: 'peer'; readonly peer: string; readonly what: 'connected' | 'disconnected' }
  | {
      readonly kind: 'snapshot';
      readonly what: 'taken' | 'sent' | 'installed';
      readonly index: number;
      readonly bytes: number;
      readonly tookMs: number;
    }
  | { readonly kind: 'member'; readonly member: string; readonly what: 'added' | 'removed' | 'promoted' }
  /** This node has been readmitted, or must recover: a `recovering` one neither votes nor counts. */
  | { readonly kind: 'standing'; readonly standing: 'voting' | 'recovering' };

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export type VoteMessage =
  | 'pre-vote'
  | 'pre-vote-granted'
  | 'pre-vote-refused'
  | 'request-vote'
  | 'granted'
  | 'refused'
  | 'timeout-now';

/** How the node stands, several times a second. A reader that is too slow misses some of them. */
export interface Sample {
  readonly kind: 'sample';
  readonly node: string;
  readonly atMs: number;
  readonly role: RaftRole | 'starting';
  /** A `recovering` node neither votes nor counts. */
  readonly standing: 'voting' | 'recovering';
  readonly term: number;
  readonly votedFor: string | null;
  readonly leader: string | null;
  /** Until its election timeout; of a leader, until its next heartbeat. null before it belongs to a cluster. */
  readonly timer: { readonly elapsedMs: number; readonly timeoutMs: number } | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly firstIndex: number;
  /** The newest snapshot on its disk reaches up to here; null if there is none. */
  readonly snapshotIndex: number | null;
  /** The last entries of its log, the newest last. */
  readonly logEnd: readonly StreamEntry[];
  readonly peers: readonly StreamPeer[];
  /** Connections of clients. */
  readonly connections: number;
  /** What it sent to the others since the sample before, apart from elections. */
  readonly sent: readonly StreamTraffic[];
  readonly meters: StreamMeters;
  /** The files that messages brought. Release 0.4.0 does not say this. */
  readonly files?: FilesStatus;
}

export interface StreamEntry {
  readonly term: number;
  /** `noop`, `commands`, `incarnation`, `members` or `version`. */
  readonly kind: string;
}

export interface StreamPeer {
  readonly id: string;
  /** How long ago anything was heard from it; null if nothing was since the stream has readers. */
  readonly heardMs: number | null;
  /** Of a leader: what it knows this peer to hold, and what it sends next. null elsewhere. */
  readonly matchIndex: number | null;
  readonly nextIndex: number | null;
}

export interface StreamTraffic {
  readonly to: string;
  readonly what: 'heartbeat' | 'append' | 'answer' | 'rejected' | 'other';
  readonly messages: number;
  /** Entries in all these messages together. */
  readonly entries: number;
}

/** Measured since the sample before. */
export interface StreamMeters {
  readonly overMs: number;
  /** Commands of clients in the entries that were appended here. */
  readonly commands: number;
  /** By how much the commit index grew. */
  readonly committed: number;
  /** Of a leader: from appending an entry until it was committed. null if none was. */
  readonly commitMs: Spread | null;
  /** What a write to its disk took, `fdatasync` included. null if there was none. */
  readonly syncMs: Spread | null;
}

/** How long something took, in milliseconds. */
export interface Spread {
  readonly median: number;
  readonly most: number;
}

/** The files that messages brought, as one node has them. A part of `/status`, and of the samples in `/events`. */
export interface FilesStatus {
  readonly count: number;
  readonly bytes: number;
  /** Files that are not on the disk of this node. */
  readonly missing: number;
  /** How many bytes all files may take. */
  readonly mostBytes?: number;
  /** Files of `missing` that were sent more than a minute ago, and that another node may have. Release 0.4.0 does not say this, nor the following. */
  readonly overdue?: number;
  /** Files of `missing` that no other node has, either: each has said so. */
  readonly lost?: number;
  /** Files of `count` that were sent within the last minute. */
  readonly recent?: number;
  /** The node has not yet heard of all files that were sent before it was started. */
  readonly isCatchingUp?: boolean;
}

/** A node that is up and has its data folder. */
interface FileHolder {
  readonly node: string;
  readonly appliedIndex: number;
  /** Null: it does not say. */
  readonly files: FilesStatus | null;
}

/** What the nodes say together of the copies of files. */
export interface Copies {
  /** How many nodes can certainly be lost before a file is. Null: there are no files, as far as is known. */
  readonly spare: number | null;
  /** Nodes that do not have every file, and how many they lack; 0: a node that catches up cannot tell yet. */
  readonly lacking: readonly { readonly node: string; readonly files: number }[];
  /** Files that no node has. */
  readonly lost: number;
}

/**
 * Counts the nodes that have every file: no more can be said for certain, as a node tells how many files it lacks, and not which. Files that no node has do
 * not count. Nor do those of the last minute: a majority had them when they were sent, and they are on their way to the others. But as soon as a node lacks
 * older files, it may have been one of that majority, and have lost its disk since. Pure.
 */
export function judgeCopies(holders: readonly FileHolder[]): Copies {
  const known = holders.flatMap(({ node, appliedIndex, files }) =>
    files === null ? [] : [{ node, appliedIndex, ...files }],
  );
  const [first] = known;
  if (first === undefined || known.every(({ count }) => count === 0))
    return { spare: null, lacking: [], lost: 0 };
  const newest = known.reduce((one, other) => (other.appliedIndex > one.appliedIndex ? other : one), first);
  // A node that is far behind has not even heard of some files.
  const unheardBy = ({ count }: FilesStatus): number =>
    Math.max(0, newest.count - (newest.recent ?? 0) - count);
  // A file that one node has is not lost, even if the others do not know of that copy yet.
  const lost = Math.min(
    Math.max(...known.map((files) => files.lost ?? 0)),
    ...known.filter(({ isCatchingUp }) => isCatchingUp !== true).map(({ missing }) => missing),
  );
  const lackOf = (files: FilesStatus, missing: number): number =>
    Math.max(0, missing - lost) + unheardBy(files);
  const isSettled = known.every((files) => {
    const { missing, overdue = missing, lost: lostHere = 0 } = files;
    return files.isCatchingUp !== true && lackOf(files, Math.min(missing, overdue + lostHere)) === 0;
  });
  const lacking = isSettled
    ? []
    : known
        .filter((files) => files.isCatchingUp === true || lackOf(files, files.missing) > 0)
        .map((files) => ({
          node: files.node,
          files: files.isCatchingUp === true ? 0 : lackOf(files, files.missing),
        }));
  return { spare: Math.max(0, known.length - lacking.length - 1), lacking, lost };
}

/** `n1 still lacks 1,203 files, n2 still lacks 12 files` */
export const lackingText = ({ lacking }: Copies): string =>
  lacking
    .map(
      ({ node, files }) =>
        `${node} ${files === 0 ? 'is still catching up' : `still lacks ${filesText(files)}`}`,
    )
    .join(', ');

/** `1,203 files` */
export const filesText = (count: number): string =>
  count === 1 ? '1 file' : `${count.toLocaleString('en')} files`;

/**
 * What `conclave up` adds to the streams of the nodes that it passes on to its own page: what can be done to each node there, and which streams are broken.
 * Nodes themselves never send these.
 */
export type ControlsMessage = Controls | Link;

/** Sent first, and whenever something has changed. */
export interface Controls {
  readonly kind: 'controls';
  readonly nodes: readonly ControlledNode[];
}

/** The newest process that `up` has started for a node. */
export interface ControlledNode {
  readonly id: string;
  readonly pid: number;
  readonly state: ProcessState;
}

export type ProcessState = 'running' | 'paused' | 'cut-off' | 'ended';

/** The state of the stream between a node and `conclave up`. */
export interface Link {
  readonly kind: 'link';
  readonly node: string;
  readonly state: 'open' | 'closed';
}

/** The buttons. `bring-back` undoes whatever was done to a node. */
export type ControlAction = 'kill' | 'pause' | 'cut-off' | 'bring-back';

/** The same at run time. */
export const CONTROL_ACTIONS: readonly ControlAction[] = ['kill', 'pause', 'cut-off', 'bring-back'];
