/*
 * A node's `/events` stream, which the cluster page (a live view of the cluster in a browser) reads. It has
 * three kinds of messages:
 * - `about` describes the node and the cluster's members.
 * - `happened` reports one infrequent Raft event, such as a vote. Its `what` field has the details.
 * - `sample` has the node's current state, and measurements since the previous sample.
 */

import type { Raft } from '../../raft/core/raft.ts';
import type { RaftEvent } from '../../raft/driver/node-status.ts';
import {
  namesLeader,
  type FilesStatus,
  type NodeEventMessage,
  type NodeEventDetails,
  type Sample,
  type StreamEntry,
  type StreamMember,
  type StreamMessage,
  type StreamMeters,
  type StreamPeer,
  type StreamTraffic,
  type VoteMessage,
} from '../../status/cluster-events.ts';
import type { EventStream, StreamListener } from '../../transport/http/event-routes.ts';
import { HAS_NOT_READ } from '../../transport/peers/outgoing-connection.ts';
import { EventAggregator } from './event-aggregator.ts';
import type { Message } from '../../raft/core/messages.ts';
import { logIndex } from '../../raft/core/ids.ts';

interface ClusterEventsParts {
  readonly node: string;
  /** The version of the program, such as `0.5.0`. */
  readonly version: string;
  readonly tickMs: number;
  /** The milliseconds of elapsed ticks that the core has not processed yet. */
  readonly uncountedMs: () => number;
  /** Counts the commands in an entry's payload. */
  readonly countCommands: (payload: Uint8Array) => number;
  /** null before the node belongs to a cluster. */
  readonly core: () => Raft | null;
  readonly appliedIndex: () => number;
  /** The number of connected clients. */
  readonly connections: () => number;
  readonly files: () => FilesStatus;
  readonly isDiskStalled?: () => boolean;
  /** The members in the log, or those in the configuration while the log has none. */
  readonly members: () => readonly StreamMember[];
  /** Milliseconds since 1970, by a clock that never goes back. */
  readonly nowMs: () => number;
}

const SAMPLE_EVERY_MS = 100;

/**
 * Turns Raft events into the stream's messages. Recent events are kept for new subscribers. Samples are sent
 * ten times a second while there are subscribers.
 */
export class ClusterEvents implements EventStream {
  readonly #parts: ClusterEventsParts;
  readonly #startedAtMs: number;
  readonly #recent = new RecentEvents();
  readonly #subscribers = new Set<StreamListener>();
  /** Null while there are no subscribers. */
  #sampling: { readonly aggregator: EventAggregator; readonly timer: NodeJS.Timeout } | null = null;
  #seq = 0;
  /**
   * The last known leader. An event about a role change needs the previous leader, which the Raft core has
   * already forgotten by then.
   */
  #leader: string | null = null;
  /** Whether the next commit is the first of this leader's term. */
  #awaitsFirstCommit = false;
  /** Whether the members have changed since subscribers last received them in an `about` message. */
  #haveMembersChanged = false;

  constructor(parts: ClusterEventsParts) {
    this.#parts = parts;
    this.#startedAtMs = parts.nowMs();
  }

  subscribe(listener: StreamListener): () => void {
    this.#sampling ??= this.#startSampling();
    this.#subscribers.add(listener);

    listener(JSON.stringify(this.#nodeInfo()), 'needed');
    for (const message of this.#recent.all) listener(JSON.stringify(message), 'needed');

    // Sampling stops with the last subscriber.
    return () => {
      this.#subscribers.delete(listener);
      if (this.#subscribers.size > 0) return;
      clearInterval(this.#sampling?.timer);
      this.#sampling = null;
    };
  }

  /** Handles an event from the Raft observer. */
  onEvent(event: RaftEvent): void {
    this.#sampling?.aggregator.measure(event);
    const details = toStreamEvent(event, () => this.#lastActivity());
    if (details !== null) this.#publish(details);

    // Remember what later messages need. The first commit has no Raft event of its own, and is derived here.
    switch (event.kind) {
      case 'role-changed':
        this.#leader = event.leader ?? this.#leader;
        this.#awaitsFirstCommit = event.role === 'leader';
        return;
      case 'commit':
        if (!this.#awaitsFirstCommit) return;
        this.#awaitsFirstCommit = false;
        return this.#publish({
          kind: 'first-commit',
          term: this.#parts.core()?.term ?? 0,
          index: event.index,
        });
      case 'membership-changed':
        this.#haveMembersChanged = true;
        return;
      default:
    }
  }

  #startSampling() {
    const { nowMs, core, appliedIndex, countCommands } = this.#parts;
    this.#haveMembersChanged = false;
    const aggregator = new EventAggregator({ nowMs, core, appliedIndex: appliedIndex(), countCommands });
    return { aggregator, timer: setInterval(() => this.#sample(aggregator), SAMPLE_EVERY_MS) };
  }

  #lastActivity(): LastActivity {
    const aggregator = this.#sampling?.aggregator;
    const leaderHeardAtMs = this.#leader === null ? undefined : aggregator?.heardAtMs.get(this.#leader);
    return {
      leaderHeardAtMs: leaderHeardAtMs ?? null,
      committedAtMs: aggregator?.committedAtMs ?? null,
    };
  }

  #publish(details: NodeEventDetails): void {
    this.#seq += 1;
    const { node, nowMs } = this.#parts;
    const message = { kind: 'happened', node, seq: this.#seq, atMs: nowMs(), what: details } as const;
    this.#recent.add(message);
    this.#send(message, 'needed');
  }

  #sample(aggregator: EventAggregator): void {
    if (this.#haveMembersChanged) this.#send(this.#nodeInfo(), 'needed');
    this.#haveMembersChanged = false;

    const { node, tickMs, uncountedMs, core, connections, files, nowMs } = this.#parts;
    const atMs = nowMs();
    const { appliedIndex, heardAtMs, traffic, meters } = aggregator;
    const measured = { appliedIndex, heardAtMs, sent: traffic.take(), meters: meters.take(atMs) };
    const timing = { tickMs, uncountedMs: uncountedMs() };

    this.#send(
      buildSample({
        node,
        atMs,
        core: core(),
        connections: connections(),
        files: files(),
        diskStalled: this.#parts.isDiskStalled?.() === true,
        ...timing,
        ...measured,
      }),
      'replaceable',
    );
  }

  /**
   * Sends a message to all subscribers. A slow subscriber may miss `replaceable` messages. Those are the
   * samples, because the next one supersedes them.
   */
  #send(message: StreamMessage, priority: 'needed' | 'replaceable'): void {
    if (this.#subscribers.size === 0) return;
    const json = JSON.stringify(message);
    for (const listener of this.#subscribers) listener(json, priority);
  }

  #nodeInfo(): StreamMessage {
    const { node, version, members, nowMs } = this.#parts;
    const { pid } = process;
    return {
      kind: 'about',
      node,
      version,
      pid,
      startedAtMs: this.#startedAtMs,
      atMs: nowMs(),
      members: members(),
    };
  }
}

/**
 * How many events are kept. Votes have their own limit, because a node without a majority requests them
 * endlessly, which would evict all other events. So do the events that name a leader, so that snapshots and
 * reconnections do not erase a failover.
 */
const MAX_EVENTS = { votes: 200, leaders: 100, others: 300 } as const;
type EventGroup = keyof typeof MAX_EVENTS;

function groupOf({ what }: NodeEventMessage): EventGroup {
  if (what.kind === 'vote') return 'votes';
  return namesLeader(what) ? 'leaders' : 'others';
}

/** The most recent events, for new subscribers. */
export class RecentEvents {
  readonly #groups: Record<EventGroup, NodeEventMessage[]> = { votes: [], leaders: [], others: [] };

  add(message: NodeEventMessage): void {
    const group = groupOf(message);
    const list = this.#groups[group];
    list.push(message);
    if (list.length > MAX_EVENTS[group]) list.shift();
  }

  get all(): readonly NodeEventMessage[] {
    return Object.values(this.#groups)
      .flat()
      .sort((a, b) => a.seq - b.seq);
  }
}

/**
 * The times of the last leader message and the last commit, which are tracked only while there are
 * subscribers.
 */
interface LastActivity {
  readonly leaderHeardAtMs: number | null;
  readonly committedAtMs: number | null;
}

/** Converts a Raft event to a stream event; null if it is too frequent or irrelevant to the cluster. Pure. */
function toStreamEvent(event: RaftEvent, lastActivity: () => LastActivity): NodeEventDetails | null {
  switch (event.kind) {
    case 'role-changed': {
      const { role, term, leader, reason } = event;
      return { kind: 'role', role, term, leader, reason, ...lastActivity() };
    }
    case 'sent': {
      const what = voteMessageOf(event.message);
      return what === null ? null : { kind: 'vote', to: event.to, term: electionTermOf(event.message), what };
    }
    case 'peer-connected':
      return { kind: 'peer', peer: event.peer, what: 'connected' };
    case 'peer-disconnected': {
      const isTimeout = event.why.startsWith(HAS_NOT_READ);
      return { kind: 'peer', peer: event.peer, what: 'disconnected', ...(isTimeout && { isTimeout }) };
    }
    case 'snapshot-taken':
      return { kind: 'snapshot', what: 'taken', ...snapshotOf(event) };
    case 'snapshot-sent':
      return { kind: 'snapshot', what: 'sent', ...snapshotOf(event) };
    case 'snapshot-installed':
      return { kind: 'snapshot', what: 'installed', ...snapshotOf(event) };
    case 'member-added':
      return { kind: 'member', member: event.node, what: 'added' };
    case 'member-removed':
      return { kind: 'member', member: event.node, what: 'removed' };
    case 'member-promoted':
      return { kind: 'member', member: event.node, what: 'promoted' };
    // A node's `standing` says whether it votes. It does not while it recovers from lost data.
    case 'recovering':
      return { kind: 'standing', standing: 'recovering' };
    case 'readmitted':
      return { kind: 'standing', standing: 'voting' };
    default:
      return null;
  }
}

function snapshotOf({ index, bytes, tookMs }: { index: number; bytes: number; tookMs: number }) {
  return { index, bytes, tookMs };
}

function voteMessageOf(message: Message): VoteMessage | null {
  switch (message.kind) {
    case 'pre-vote':
    case 'request-vote':
    case 'timeout-now':
      return message.kind;
    case 'pre-vote-response':
      return message.granted ? 'pre-vote-granted' : 'pre-vote-refused';
    case 'request-vote-response':
      return message.granted ? 'granted' : 'refused';
    default:
      return null;
  }
}

/** The term that an election message is about. For a pre-vote, that is the next term. */
function electionTermOf(message: Message): number {
  return message.kind === 'pre-vote' || message.kind === 'pre-vote-response'
    ? message.nextTerm
    : message.term;
}

/** How many of the last log entries a sample includes. */
const LOG_TAIL_LENGTH = 20;

interface SampleSources {
  readonly node: string;
  readonly atMs: number;
  /** null before the node belongs to a cluster. */
  readonly core: Raft | null;
  readonly appliedIndex: number;
  readonly connections: number;
  readonly tickMs: number;
  /** The milliseconds of elapsed ticks that the core has not processed yet. */
  readonly uncountedMs: number;
  /** The time of each peer's last message, by the clock of `atMs`. */
  readonly heardAtMs: ReadonlyMap<string, number>;
  readonly sent: readonly StreamTraffic[];
  readonly meters: StreamMeters;
  readonly files: FilesStatus;
  readonly diskStalled: boolean;
}

/** Builds a sample of the node's current state. Pure. */
function buildSample(sources: SampleSources): Sample {
  const { node, atMs, core, appliedIndex, connections, tickMs, uncountedMs, sent, meters, files } = sources;
  const common = {
    kind: 'sample',
    node,
    atMs,
    connections,
    sent,
    meters,
    files,
    diskStalled: sources.diskStalled,
  } as const;

  if (core === null)
    return {
      ...common,
      role: 'starting',
      standing: 'voting',
      term: 0,
      votedFor: null,
      leader: null,
      timer: null,
      commitIndex: 0,
      appliedIndex: 0,
      lastIndex: 0,
      firstIndex: 1,
      snapshotIndex: null,
      logEnd: [],
      peers: [],
    };

  const { elapsedTicks, timeoutTicks } = core.timer;
  return {
    ...common,
    role: core.role,
    standing: core.standing,
    term: core.term,
    votedFor: core.votedFor,
    leader: core.leader,
    timer: { elapsedMs: Math.round(elapsedTicks * tickMs + uncountedMs), timeoutMs: timeoutTicks * tickMs },
    commitIndex: core.commitIndex,
    appliedIndex,
    lastIndex: core.log.lastIndex,
    firstIndex: core.log.firstIndex,
    snapshotIndex: core.snapshot?.index ?? null,
    logEnd: logTailOf(core),
    peers: peersOf(core, sources),
  };
}

function logTailOf({ log }: Raft): readonly StreamEntry[] {
  const firstIndex = Math.max(log.firstIndex, log.lastIndex - LOG_TAIL_LENGTH + 1);
  return Array.from({ length: log.lastIndex - firstIndex + 1 }, (_, index) => {
    const { term, kind } = log.entryAt(logIndex(firstIndex + index));
    return { term, kind };
  });
}

function peersOf(core: Raft, { node, atMs, heardAtMs }: SampleSources): readonly StreamPeer[] {
  const progress = new Map(core.peers.map((peer) => [peer.id, peer]));
  return core.membership.members
    .filter(({ id }) => id !== node)
    .map(({ id }) => {
      const heardMs = heardAtMs.get(id);
      const { matchIndex = null, nextIndex = null } = progress.get(id) ?? {};
      return {
        id,
        heardMs: heardMs === undefined ? null : Math.round(atMs - heardMs),
        matchIndex,
        nextIndex,
      };
    });
}
