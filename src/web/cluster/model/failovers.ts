/*
 * Reconstructs leader changes from the nodes' Raft events, for the cluster page. It finds each `Failover`,
 * explains it as a list of steps, and computes its slow-motion replay. An event's details are in `what`.
 *
 * The events are incomplete, because a node keeps only recent ones, and loses them when it dies.
 */

import { VOTE_SHAPE, type DiagramNode, type Flight, type ClusterEvent } from './cluster-view.ts';

/** The period in which one node was leader, as far as the events show it. */
export interface LeaderTerm {
  readonly leader: string;
  readonly term: number;
  readonly fromMs: number;
  /** When the leader was last heard from; null while it is still the leader. */
  readonly toMs: number | null;
  /** False if the term may have gone on after `toMs`. */
  readonly isEndKnown: boolean;
}

/** One change of leader. */
export interface Failover {
  readonly old: { readonly leader: string; readonly term: number };
  readonly leader: string;
  readonly term: number;
  /** The last time at which the old leader could acknowledge commands. */
  readonly lastHeardMs: number;
  /**
   * The kind of event that `lastHeardMs` is taken from, best first: the old leader's last message, the first
   * broken connection to it, or the first node's loss of the leader (`first-doubt`). The better ones may be
   * missing if no page was reading a node's stream. With `unknown`, all are missing, and `lastHeardMs` is
   * only the time at which the new leader was first seen.
   */
  readonly startsWith: 'last-message' | 'broken-connection' | 'first-doubt' | 'unknown';
  /**
   * When the new leader first committed an entry, and so could acknowledge commands; null if that has not
   * been seen.
   */
  readonly recoveredMs: number | null;
  /**
   * `died`: a connection to the old leader broke. `silent`: it only stopped responding. `planned`: it handed
   * over leadership. `unknown`: the remaining events do not say.
   */
  readonly cause: 'died' | 'silent' | 'planned' | 'unknown';
  /** The events during the failover, oldest first. */
  readonly events: readonly ClusterEvent[];
}

/**
 * The largest expected difference between the times at which two nodes last heard from a leader. Evidence
 * that is further apart than this is taken to belong to another disturbance.
 */
const MAX_CONTACT_SPREAD_MS = 3_000;
/** Events up to this long after a failover still belong to it, such as the last votes and new followers. */
const AFTERMATH_MS = 100;

/**
 * A node's report of its role and term. `what.leader` is the leader that it follows from then on, and
 * `what.leaderHeardAtMs` is when it last heard from its previous one.
 */
type RoleChange = ClusterEvent & { readonly what: Extract<ClusterEvent['what'], { kind: 'role' }> };
const isRoleChange = (event: ClusterEvent): event is RoleChange => event.what.kind === 'role';

/** An election that was won. */
interface Election {
  readonly leader: string;
  readonly term: number;
  /** When the winner reported it or, if that event is gone, when the first follower did. */
  readonly atMs: number;
}

/** Every election whose winner some node has named, once per term and oldest first. */
function electionsWon(events: readonly ClusterEvent[]): readonly Election[] {
  const byTerm = new Map<number, Election>();
  for (const { what, atMs } of events.filter(isRoleChange)) {
    const { leader, term, role } = what;
    if (leader !== null && (role === 'leader' || !byTerm.has(term))) byTerm.set(term, { leader, term, atMs });
  }
  return [...byTerm.values()].sort((a, b) => a.term - b.term);
}

/** Returns the leader changes that the events show, oldest first. Pure. */
export function failoversIn(events: readonly ClusterEvent[]): readonly Failover[] {
  const elections = electionsWon(events);
  return elections.slice(1).map((won, index) => buildFailover(won, elections[index] ?? won, events));
}

/** How long a failover took; null unless both its start and its end were seen. */
export const outageMsOf = ({ startsWith, lastHeardMs, recoveredMs }: Failover): number | null =>
  startsWith === 'unknown' || recoveredMs === null ? null : recoveredMs - lastHeardMs;

/**
 * Reconstructs a failover from the events between two elections that were won. It starts when the old leader
 * was last heard from, which must be inferred from the other nodes, and ends with the new leader's first
 * commit.
 */
function buildFailover(
  newElection: Election,
  oldElection: Election,
  events: readonly ClusterEvent[],
): Failover {
  const { leader, term } = newElection;
  const old = { leader: oldElection.leader, term: oldElection.term };
  const firstCommit = events.find(({ what }) => what.kind === 'first-commit' && what.term === term);
  const outcome = { old, leader, term, recoveredMs: firstCommit?.atMs ?? null };

  const eventsBetween = events.filter(({ atMs }) => atMs >= oldElection.atMs && atMs <= newElection.atMs);
  const leaderLostMs = termEndIn(eventsBetween, oldElection);
  if (leaderLostMs === undefined)
    return { ...outcome, lastHeardMs: newElection.atMs, startsWith: 'unknown', cause: 'unknown', events: [] };

  // A node gives up on a leader only after a while, so the failover began earlier, at `startMs`. The evidence
  // for that time is in the events from shortly before `leaderLostMs` on.
  const recentEvents = eventsBetween.filter(({ atMs }) => atMs >= leaderLostMs - MAX_CONTACT_SPREAD_MS);
  const disconnection = recentEvents.find((event) => isConnectionLost(event, old.leader, leader));
  const { startsWith, startMs } = startOf(
    contactTimesIn(recentEvents, old.leader),
    disconnection,
    leaderLostMs,
  );

  const lastHeardMs = Math.min(startMs, leaderLostMs);
  const endMs = (firstCommit ?? newElection).atMs + AFTERMATH_MS;
  return {
    ...outcome,
    lastHeardMs,
    startsWith,
    cause: causeOf(recentEvents, term, disconnection),
    events: events.filter(({ atMs }) => atMs >= lastHeardMs && atMs <= endMs),
  };
}

/** The times at which the other nodes last heard from the old leader. A node without one reports that. */
function contactTimesIn(events: readonly ClusterEvent[], oldLeader: string): readonly number[] {
  return events
    .filter(isRoleChange)
    .filter(({ node, what }) => node !== oldLeader && what.leader === null)
    .flatMap(({ what }) => (what.leaderHeardAtMs === null ? [] : [what.leaderHeardAtMs]));
}

/** Whether an event reports a broken connection to the old leader. */
function isConnectionLost({ node, what }: ClusterEvent, oldLeader: string, newLeader: string): boolean {
  if (what.kind !== 'peer' || what.what !== 'disconnected') return false;

  // The connections to a silent leader time out too, which a long election timeout outlasts.
  if (what.isTimeout === true) return false;

  // If the old leader was re-elected, look for its own lost connections.
  if (oldLeader === newLeader) return node === oldLeader;
  return node !== oldLeader && what.peer === oldLeader;
}

/** Dates the start of a failover by the best evidence that the page has. */
function startOf(
  contactTimes: readonly number[],
  disconnection: ClusterEvent | undefined,
  leaderLostMs: number,
): { readonly startsWith: Failover['startsWith']; readonly startMs: number } {
  if (contactTimes.length > 0) return { startsWith: 'last-message', startMs: Math.max(...contactTimes) };
  if (disconnection !== undefined && disconnection.atMs <= leaderLostMs)
    return { startsWith: 'broken-connection', startMs: disconnection.atMs };
  return { startsWith: 'first-doubt', startMs: leaderLostMs };
}

/** A timeout is reported so by a leader's follower, by a node without a leader, and by the leader itself. */
const TIMEOUT_REASONS: readonly string[] = ['leader-lost', 'election-timeout', 'quorum-lost'];

/** Finds out from the events before the election of `term` why it was held. */
function causeOf(
  events: readonly ClusterEvent[],
  term: number,
  disconnection: ClusterEvent | undefined,
): Failover['cause'] {
  const changes = events.filter(isRoleChange).map(({ what }) => what);
  const isHandover = (reason: string): boolean => reason === 'asked-to-take-over' || reason === 'handed-over';

  if (changes.some((change) => change.term === term && isHandover(change.reason))) return 'planned';
  if (disconnection !== undefined) return 'died';
  return changes.some(({ reason }) => TIMEOUT_REASONS.includes(reason)) ? 'silent' : 'unknown';
}

/** When the other nodes lost a leader, or else when it stepped down; undefined if neither was seen. */
function termEndIn(events: readonly ClusterEvent[], election: Election): number | undefined {
  const roleChanges = events.filter(isRoleChange);
  const ofOthers = roleChanges.filter(({ node }) => node !== election.leader);
  return leaderLostAt(ofOthers, election) ?? leaderLostAt(roleChanges, election);
}

/**
 * Returns when the first node stopped following the old leader; undefined if that was not seen. It ignores
 * nodes that restarted (their `pid` changed), and nodes that lost the leader `MAX_CONTACT_SPREAD_MS` or more
 * before the last one did.
 */
function leaderLostAt(roleChanges: readonly RoleChange[], { leader, term }: Election): number | undefined {
  const nodes = new Set(roleChanges.map(({ node }) => node));

  // Find each node's last report of following the old leader. It lost the leader at its next role change.
  const lostTimes = [...nodes].flatMap((node) => {
    const changes = roleChanges.filter((event) => event.node === node);
    const lastFollowedIndex = changes.findLastIndex(
      ({ what }) => what.leader === leader && what.term === term,
    );
    const lastFollowed = changes[lastFollowedIndex];
    const next = changes[lastFollowedIndex + 1];
    if (lastFollowed === undefined || next === undefined || next.pid !== lastFollowed.pid) return [];

    // A node that goes straight to the next leader has missed the election, or has dropped its events.
    return next.what.leader === null ? [next.atMs] : [];
  });
  if (lostTimes.length === 0) return undefined;

  const lastMs = Math.max(...lostTimes);
  return Math.min(...lostTimes.filter((atMs) => atMs > lastMs - MAX_CONTACT_SPREAD_MS));
}

/** Returns the period of each leader. Pure. */
export function leaderTermsIn(events: readonly ClusterEvent[]): readonly LeaderTerm[] {
  // The failover at an election's index is the one that ended this election's term.
  const failovers = failoversIn(events);
  return electionsWon(events).map(({ leader, term, atMs }, index) => {
    const ending = failovers[index];
    const isEndKnown = ending?.startsWith !== 'unknown';
    return {
      leader,
      term,
      fromMs: atMs,
      toMs: isEndKnown ? (ending?.lastHeardMs ?? null) : atMs,
      isEndKnown,
    };
  });
}

/** When the latest leader was lost, for a page that was opened afterwards; null if the events do not say. */
export function lastLeaderLostAt(events: readonly ClusterEvent[]): number | null {
  const last = electionsWon(events).at(-1);
  return last === undefined ? null : (termEndIn(events, last) ?? null);
}

/** One line in the explanation of a failover, in the terms of the Raft paper. */
interface Step {
  /** Time since the old leader was last heard from. */
  readonly afterMs: number;
  readonly node: string;
  readonly text: string;
  /** The section of the paper or dissertation that has the rule. */
  readonly source: string;
}

/**
 * The steps from one leader to the next. Each text appears once, and events after the recovery are left out.
 */
export function stepsOf(failover: Failover): readonly Step[] {
  const { old, lastHeardMs, startsWith, recoveredMs, events } = failover;
  if (startsWith === 'unknown') return [];

  const text = {
    'last-message': `${old.leader}, the leader of term ${old.term}, sends its last message`,
    'broken-connection': `the connections to ${old.leader}, the leader of term ${old.term}, break`,
    'first-doubt': `${old.leader} leads term ${old.term}`,
  }[startsWith];
  const beginning: Step = { afterMs: 0, node: old.leader, text, source: '§5.2' };

  const seen = new Set<string>();
  const steps = events.flatMap((event) => {
    if (recoveredMs !== null && event.atMs > recoveredMs) return [];

    const description = describeEvent(event, failover);
    if (description === null || seen.has(description.text)) return [];
    seen.add(description.text);
    return [{ afterMs: Math.max(0, event.atMs - lastHeardMs), node: event.node, ...description }];
  });
  return [beginning, ...steps];
}

/**
 * Explains one event of a failover; null if it is left out. In a `vote` or `peer` event, `what.what` says
 * which message was sent, or what happened to the connection.
 */
function describeEvent(
  { node, what }: ClusterEvent,
  { leader, term, recoveredMs }: Failover,
): { readonly text: string; readonly source: string } | null {
  switch (what.kind) {
    case 'role':
      if (what.role === 'pre-candidate')
        return {
          text: `${node} has lost the leader, and checks whether it could win (pre-vote)`,
          source: 'dissertation §9.6',
        };
      if (what.role === 'candidate')
        return {
          text: `${node} becomes a candidate in term ${what.term}, votes for itself, and requests votes`,
          source: '§5.2',
        };
      if (what.role === 'leader')
        return { text: `${node} has the votes of a majority, and leads term ${what.term}`, source: '§5.2' };
      // Without the new leader's own events, its followers show how the election ended.
      if (what.leader === leader && recoveredMs === null)
        return { text: `${node} follows ${leader}, the leader of term ${what.term}`, source: '§5.2' };
      return null;
    case 'vote':
      if (what.term !== term || what.to !== leader) return null;
      if (what.what === 'granted') return { text: `${node} grants ${leader} its vote`, source: '§5.2' };
      if (what.what === 'refused') return { text: `${node} refuses ${leader} its vote`, source: '§5.4.1' };
      if (what.what === 'timeout-now')
        return {
          text: `${node} transfers leadership, so ${leader} doesn’t wait for its election timeout`,
          source: 'dissertation §3.10',
        };
      return null;
    case 'peer':
      // Reconnections are listed, because the election may have had to wait for them.
      return what.what === 'connected'
        ? { text: `${[node, what.peer].sort().join(' and ')} reach each other again`, source: '' }
        : null;
    case 'first-commit':
      return {
        text: `${node} commits its first entry of term ${what.term}, and clients get responses again`,
        source: '§8',
      };
    default:
      return null;
  }
}

/** The duration of a replay. The real failover takes a fraction of a second. */
const REPLAY_MS = 9_000;
/** How long the scene is shown before and after the replayed events. */
const LEAD_IN_MS = 800;
const LEAD_OUT_MS = 1_500;
const FLIGHT_MS = 900;

/** A slow-motion replay of a failover. */
export interface Replay {
  readonly failover: Failover;
  readonly startedAtMs: number;
}

/** Returns the real duration of a failover. */
const durationOf = ({ lastHeardMs, events }: Failover): number =>
  Math.max(1, (events.at(-1)?.atMs ?? lastHeardMs) - lastHeardMs);

/** The replay's slowdown factor. */
export const slowdownOf = (failover: Failover): number => REPLAY_MS / durationOf(failover);

/** Converts an event's time to the time at which the replay shows it. */
function replayTimeOf({ failover, startedAtMs }: Replay, atMs: number): number {
  return startedAtMs + LEAD_IN_MS + (atMs - failover.lastHeardMs) * slowdownOf(failover);
}

export const isOver = ({ startedAtMs }: Replay, nowMs: number): boolean =>
  nowMs > startedAtMs + LEAD_IN_MS + REPLAY_MS + LEAD_OUT_MS;

/** Returns the state of each node at a moment of the replay. Pure. */
export function replayScene(replay: Replay, nodes: readonly string[], nowMs: number): readonly DiagramNode[] {
  const { old, events, cause, term } = replay.failover;
  const happened = events.filter(({ atMs }) => replayTimeOf(replay, atMs) <= nowMs);

  // The old leader is drawn as lost from the end of the lead-in, unless it handed over.
  const isLost = nowMs >= replay.startedAtMs + LEAD_IN_MS && (cause === 'died' || cause === 'silent');
  const lostPresence = cause === 'died' ? 'down' : 'silent';

  return nodes.map((id): DiagramNode => {
    const lastRoleChange = happened
      .filter(({ node }) => node === id)
      .flatMap(({ what }) => (what.kind === 'role' ? [what] : []))
      .at(-1);
    const isFollowed = happened.some(
      ({ what }) => what.kind === 'role' && what.term === term && what.leader === id,
    );
    if (isFollowed) return { id, presence: 'up', role: 'leader', term, timer: null };

    const initialRole = id === old.leader ? 'leader' : 'follower';
    const presence = id === old.leader && isLost ? lostPresence : 'up';
    return {
      id,
      presence,
      role: lastRoleChange?.role ?? initialRole,
      term: lastRoleChange === undefined ? old.term : Math.min(term, lastRoleChange.term),
      timer: null,
    };
  });
}

/** Returns the vote messages in flight at a moment of the replay. Pure. */
export function replayFlights(replay: Replay, nowMs: number): readonly Flight[] {
  return replay.failover.events.flatMap(({ key, node, atMs, what }) => {
    const startMs = replayTimeOf(replay, atMs);
    if (what.kind !== 'vote' || nowMs < startMs || nowMs > startMs + FLIGHT_MS) return [];
    return [
      {
        key,
        from: node,
        to: what.to,
        shape: VOTE_SHAPE[what.what],
        count: 0,
        startMs,
        endMs: startMs + FLIGHT_MS,
      },
    ];
  });
}

/** Returns the last step that the replay has reached. Pure. */
export function replayStep(replay: Replay, nowMs: number): Step | undefined {
  const { lastHeardMs } = replay.failover;
  return stepsOf(replay.failover).findLast(
    ({ afterMs }) => replayTimeOf(replay, lastHeardMs + afterMs) <= nowMs,
  );
}
