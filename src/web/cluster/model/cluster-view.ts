/*
 * The model of the cluster page, which shows Raft at work. It has four parts:
 * - `applyMessage` folds the nodes' event streams into one `ClusterView`, correcting for their clocks.
 * - `presenceOf` and `liveScene` derive the state of each node.
 * - `Flights` selects the Raft messages that the diagram animates.
 * - The page's formats for durations and counts.
 */

import { HOUR_MS, MINUTE_MS } from '../../../base/units.ts';
import {
  namesLeader,
  type NodeInfoMessage,
  type ControlledNode,
  type ControlsMessage,
  type NodeEventMessage,
  type NodeEventDetails,
  type RaftRole,
  type Sample,
  type StreamMessage,
  type StreamTraffic,
  type VoteMessage,
} from '../../../status/cluster-events.ts';

/** The page's state of the cluster. Times are on the page's clock, in milliseconds since 1970. */
export interface ClusterView {
  /** Sorted by name. */
  readonly nodes: readonly NodeView[];
  /** The events of all nodes, oldest first. */
  readonly events: readonly ClusterEvent[];
  /**
   * The process state of each node. Only the page of `conclave up`, which runs a local cluster and has
   * buttons to stop its nodes, gets this; elsewhere it is null.
   */
  readonly controls: readonly ControlledNode[] | null;
  /**
   * The time since which the page has been running without a stall. Nodes are not blamed for silence before
   * it.
   */
  readonly awakeSinceMs: number;
}

export interface NodeView {
  readonly id: string;
  readonly member: 'voter' | 'learner';
  /** The state of the node's event stream. */
  readonly link: 'opening' | 'open' | 'closed';
  /** When the page last received a message from the node; null if never. */
  readonly heardAtMs: number | null;
  /** The message that describes the node's process and lists the cluster's members. */
  readonly info: NodeInfoMessage | null;
  /** The node's latest periodic report of its Raft state and metrics. */
  readonly sample: Sample | null;
  /** The offset of the node's clock from the page's, with which its timestamps are corrected. */
  readonly clock: Clock;
}

export interface ClusterEvent {
  readonly node: string;
  readonly atMs: number;
  readonly what: NodeEventDetails;
  /** The process that reported the event, which reveals a restart of the node. */
  readonly pid: number;
  /** Unique per event. */
  readonly key: string;
}

export type PageMessage = StreamMessage | ControlsMessage;

export const EMPTY_VIEW: ClusterView = { nodes: [], events: [], controls: null, awakeSinceMs: 0 };

/** Beyond this limit, the oldest events are dropped. */
const MAX_EVENTS = 2_000;

/**
 * Returns the view updated with one message. `about` describes a node and lists the members, `sample` is a
 * periodic report, `happened` is a Raft event, `controls` has the states of the processes, and `link` is a
 * change of the stream's own state.
 */
export function applyMessage(view: ClusterView, message: PageMessage, nowMs: number): ClusterView {
  switch (message.kind) {
    case 'about':
      return applyNodeInfo(view, message, nowMs);
    case 'sample':
      return updateNode(withClockReading(view, message, nowMs), message.node, (node) => ({
        ...node,
        link: 'open',
        heardAtMs: nowMs,
        sample: message,
      }));
    case 'happened':
      return { ...view, events: withEvent(view, message) };
    case 'controls':
      return { ...view, controls: message.nodes };
    case 'link':
      return updateNode(ensureNode(view, message.node), message.node, (node) => ({
        ...node,
        link: message.state,
      }));
    default:
      return message satisfies never;
  }
}

/** Updates the list of nodes from the message: adds new members and removes former ones. */
function applyNodeInfo(view: ClusterView, info: NodeInfoMessage, nowMs: number): ClusterView {
  const known = new Map(view.nodes.map((node) => [node.id, node]));
  const nodes = info.members.map(({ id, role }): NodeView => {
    const node = known.get(id) ?? newNode(id);
    return { ...node, member: role };
  });

  const updated = updateNode({ ...view, nodes: sorted(nodes) }, info.node, (node) => ({
    ...node,
    link: 'open',
    heardAtMs: nowMs,
    info,
    // The clock estimate is reset when the process restarts.
    clock: node.info?.pid === info.pid ? node.clock : UNKNOWN_CLOCK,
  }));
  return withClockReading(updated, info, nowMs);
}

const newNode = (id: string): NodeView => ({
  id,
  member: 'voter',
  link: 'opening',
  heardAtMs: null,
  info: null,
  sample: null,
  clock: UNKNOWN_CLOCK,
});

const sorted = (nodes: readonly NodeView[]): readonly NodeView[] =>
  [...nodes].sort((a, b) => a.id.localeCompare(b.id, 'en', { numeric: true }));

/** Adds an unknown node if no stream has listed the members yet, so that its broken stream can be shown. */
const ensureNode = (view: ClusterView, id: string): ClusterView =>
  view.nodes.some((node) => node.id === id || node.info !== null)
    ? view
    : { ...view, nodes: sorted([...view.nodes, newNode(id)]) };

/** Updates one node. Unknown IDs are ignored, because a removed node may continue to send. */
const updateNode = (view: ClusterView, id: string, update: (node: NodeView) => NodeView): ClusterView => ({
  ...view,
  nodes: view.nodes.map((node) => (node.id === id ? update(node) : node)),
});

/**
 * Inserts an event in time order. Duplicates are skipped, because a reopened stream repeats earlier events.
 */
function withEvent(
  view: ClusterView,
  { node: id, seq, atMs, what }: NodeEventMessage,
): readonly ClusterEvent[] {
  // Each process numbers its events in `seq`, so the key includes the process.
  const node = view.nodes.find((candidate) => candidate.id === id);
  const pid = node?.info?.pid ?? 0;
  const key = `${id} ${pid} ${seq}`;
  const { events } = view;
  if (events.some((other) => other.key === key)) return events;

  const added = shifted({ node: id, atMs, what, pid, key }, correctionMsOf(node?.clock ?? UNKNOWN_CLOCK));
  const index = events.findLastIndex((other) => other.atMs <= added.atMs) + 1;
  const all = [...events.slice(0, index), added, ...events.slice(index)];
  if (all.length <= MAX_EVENTS) return all;

  // The oldest event is dropped. Those that name a leader are spared, until they fill half of the list.
  const dropped = all.slice(0, MAX_EVENTS / 2).find((event) => !namesLeader(event.what)) ?? all[0];
  return all.filter((event) => event !== dropped);
}

/** Adds `byMs` to every time in an event. */
function shifted(event: ClusterEvent, byMs: number): ClusterEvent {
  const { what } = event;
  const atMs = event.atMs + byMs;
  if (what.kind !== 'role') return { ...event, atMs };

  const shift = (ms: number | null): number | null => (ms === null ? null : ms + byMs);
  const times = { leaderHeardAtMs: shift(what.leaderHeardAtMs), committedAtMs: shift(what.committedAtMs) };
  return { ...event, atMs, what: { ...what, ...times } };
}

/** How far a node's clock is behind the page's; null while unknown. */
type Clock = { readonly behindMs: number } | null;

const UNKNOWN_CLOCK: Clock = null;

/**
 * Smaller clock offsets are ignored. On one machine they only mean that a busy page received messages late.
 */
const MIN_CLOCK_OFFSET_MS = 500;

/**
 * Updates the estimate of a node's clock offset. It keeps the smallest difference seen, which includes the
 * least network delay.
 */
function withClockReading(view: ClusterView, message: NodeInfoMessage | Sample, nowMs: number): ClusterView {
  const node = view.nodes.find(({ id }) => id === message.node);
  if (node === undefined) return view;

  const clock = { behindMs: Math.min(node.clock?.behindMs ?? Infinity, nowMs - message.atMs) };
  const updated = updateNode(view, node.id, () => ({ ...node, clock }));
  const changeMs = correctionMsOf(clock) - correctionMsOf(node.clock);
  if (changeMs === 0) return updated;

  // Past events arrive while the page is busy loading, when the estimate is at its worst. Unless they are
  // corrected, the page's own delay counts as part of a failover.
  const events = view.events
    .map((event) =>
      event.node === node.id && event.pid === node.info?.pid ? shifted(event, changeMs) : event,
    )
    .sort((a, b) => a.atMs - b.atMs);
  return { ...updated, events };
}

/** What to add to a node's timestamp to get the time on the page's clock. */
function correctionMsOf(clock: Clock): number {
  return clock === null || Math.abs(clock.behindMs) < MIN_CLOCK_OFFSET_MS ? 0 : clock.behindMs;
}

/**
 * The state of a node, as the page sees it. `opening`: nothing has been received yet. `silent`: the stream is
 * open, but no messages arrive. `cut-off` and `paused`: a button has disconnected or frozen it. `starting`: a
 * new process runs, but its stream is not open yet.
 */
type Presence = 'opening' | 'starting' | 'up' | 'silent' | 'cut-off' | 'paused' | 'down';

/** Samples come every 100 ms, later on a busy machine. */
const SILENT_AFTER_MS = 900;

/** Derives a node's presence from its event stream and, under `conclave up`, from its process state. */
export function presenceOf(view: ClusterView, node: NodeView, nowMs: number): Presence {
  // The process state applies only if the node's last messages came from the same process, and not from one
  // before a restart.
  const latest = view.controls?.find(({ id }) => id === node.id);
  const isSameProcess = latest?.pid === node.info?.pid;
  const state = isSameProcess ? latest?.state : undefined;

  if (!isSameProcess && latest?.state === 'running' && node.link === 'closed') return 'starting';
  if (state === 'ended' || node.link === 'closed') return 'down';
  if (state === 'paused' || state === 'cut-off') return state;
  if (node.heardAtMs === null || node.sample === null) return 'opening';

  // Silence is counted only since the browser's last stall, because messages from that time may still be
  // queued.
  return nowMs - Math.max(node.heardAtMs, view.awakeSinceMs) > SILENT_AFTER_MS ? 'silent' : 'up';
}

/** A node as the diagram draws it. */
export interface DiagramNode {
  readonly id: string;
  readonly presence: Presence;
  readonly role: RaftRole | 'starting';
  readonly term: number;
  /**
   * The elapsed fraction of the election timeout, from 0 to 1; null for a leader or a node that is not
   * running.
   */
  readonly timer: number | null;
  readonly isDiskStalled?: true;
}

/** How far a node's election timer has run, from 0 to 1. Null for a leader, or if it is unknown. */
function elapsedShareOfTimer({ sample }: NodeView): number | null {
  if (sample === null || sample.timer === null || sample.role === 'leader') return null;
  return Math.min(1, sample.timer.elapsedMs / sample.timer.timeoutMs);
}

/** Returns the current state of each node for the diagram. */
export function liveScene(view: ClusterView, nowMs: number): readonly DiagramNode[] {
  return view.nodes.map((node) => {
    const { id, sample } = node;
    const presence = presenceOf(view, node, nowMs);
    const isRunning = presence === 'up' || presence === 'cut-off';
    const timer = isRunning ? elapsedShareOfTimer(node) : null;
    const disk = sample?.diskStalled === true && { isDiskStalled: true as const };
    return { id, presence, role: sample?.role ?? 'starting', term: sample?.term ?? 0, timer, ...disk };
  });
}

/** Returns a node's label: its role if it is up, otherwise its presence. */
export function stateLabel({
  presence,
  role,
  isDiskStalled,
}: Pick<DiagramNode, 'presence' | 'role' | 'isDiskStalled'>): string {
  switch (presence) {
    case 'down':
      return 'down';
    case 'starting':
      return 'starting';
    case 'paused':
      return 'paused';
    case 'silent':
      return 'silent';
    case 'opening':
      return 'no response yet';
    case 'cut-off':
      return 'cut off';
    case 'up':
      return isDiskStalled === true ? 'disk hangs' : role;
    default:
      return presence satisfies never;
  }
}

/**
 * The shape of an animated message. Each kind has its own shape, so they can be told apart without colour.
 */
export type FlightShape = 'heartbeat' | 'entries' | 'answer' | 'request' | 'yes' | 'no';

/** An animated message from one node to another. It may stand for several that were sent together. */
export interface Flight {
  readonly key: string;
  readonly from: string;
  readonly to: string;
  readonly shape: FlightShape;
  /** The number of log entries that it carries. */
  readonly count: number;
  readonly startMs: number;
  readonly endMs: number;
}

/** Duration of the animation. Real messages arrive within a millisecond, too fast to be seen. */
const FLIGHT_MS = 600;
const VOTE_FLIGHT_MS = 900;
/** The minimum interval between animated messages of one kind from one node to another. */
const MIN_INTERVAL_MS: Readonly<Record<FlightShape, number>> = {
  heartbeat: 600,
  answer: 600,
  entries: 250,
  request: 0,
  yes: 0,
  no: 0,
};

const TRAFFIC_SHAPE: Readonly<Record<StreamTraffic['what'], FlightShape>> = {
  heartbeat: 'heartbeat',
  append: 'entries',
  answer: 'answer',
  rejected: 'no',
  other: 'answer',
};

export const VOTE_SHAPE: Readonly<Record<VoteMessage, FlightShape>> = {
  'pre-vote': 'request',
  'request-vote': 'request',
  'timeout-now': 'request',
  'pre-vote-granted': 'yes',
  granted: 'yes',
  'pre-vote-refused': 'no',
  refused: 'no',
};

/** The messages that are being animated. They are a sample, because there may be thousands a second. */
export class Flights {
  #flights: readonly Flight[] = [];
  readonly #lastStartMs = new Map<string, number>();
  #count = 0;

  /** Starts animations for the Raft messages that a node reports. */
  receive(message: PageMessage, nowMs: number): void {
    if (message.kind === 'sample')
      for (const { to, what, entries } of message.sent) {
        const shape = what === 'append' && entries === 0 ? 'heartbeat' : TRAFFIC_SHAPE[what];
        this.#start({ from: message.node, to, shape, count: entries }, nowMs, FLIGHT_MS);
      }

    // Skips votes older than a second, which were sent before the page was loaded.
    if (message.kind === 'happened' && message.what.kind === 'vote' && nowMs - message.atMs < 1_000) {
      const { to, what } = message.what;
      this.#start({ from: message.node, to, shape: VOTE_SHAPE[what], count: 0 }, nowMs, VOTE_FLIGHT_MS);
    }
  }

  /** Drops the finished animations, and returns the others. */
  activeAt(nowMs: number): readonly Flight[] {
    this.#flights = this.#flights.filter(({ endMs }) => endMs > nowMs);
    return this.#flights;
  }

  #start(flight: Pick<Flight, 'from' | 'to' | 'shape' | 'count'>, nowMs: number, durationMs: number): void {
    const route = `${flight.from} ${flight.to} ${flight.shape}`;
    if (nowMs - (this.#lastStartMs.get(route) ?? 0) < MIN_INTERVAL_MS[flight.shape]) return;

    this.#lastStartMs.set(route, nowMs);
    this.#count += 1;
    const added = { ...flight, key: `${this.#count}`, startMs: nowMs, endMs: nowMs + durationMs };
    this.#flights = [...this.#flights, added];
  }
}

const SECOND_MS = 1_000;

/** Formats a duration, as in `40 ms`, `2.4 s` or `3 min`. */
export function formatDuration(ms: number): string {
  if (ms < SECOND_MS) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 10 * SECOND_MS) return `${(ms / SECOND_MS).toFixed(1)} s`;
  if (ms < 2 * MINUTE_MS) return `${Math.round(ms / SECOND_MS)} s`;
  return ms < 2 * HOUR_MS ? `${Math.round(ms / MINUTE_MS)} min` : `${Math.round(ms / HOUR_MS)} h`;
}

/** Formats a number, as in `12,345`. */
export const formatCount = (count: number): string => count.toLocaleString('en');
