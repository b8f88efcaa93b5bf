/*
 * Reconstructs leader changes from the nodes' Raft events, for the cluster page. It finds each `Failover`,
 * explains it as a list of steps, and computes its slow-motion replay. An event's details are in `what`.
 */

import { VOTE_SHAPE, type DiagramNode, type Flight, type ClusterEvent } from './cluster-view.ts';

/** The period in which one node was leader, starting at its election. */
export interface LeaderTerm {
  readonly leader: string;
  readonly term: number;
  readonly fromMs: number;
  /** When the leader was last heard from; null while it is still the leader. */
  readonly toMs: number | null;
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
   * missing if no page was reading a node's stream.
   */
  readonly startsWith: 'last-message' | 'broken-connection' | 'first-doubt';
  /**
   * When the new leader first committed an entry, and so could acknowledge commands; null if that has not
   * been seen.
   */
  readonly recoveredMs: number | null;
  /**
   * `died`: a connection to the old leader broke. `silent`: it only stopped responding. `planned`: it handed
   * over leadership.
   */
  readonly cause: 'died' | 'silent' | 'planned';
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

/** Every election that was won, once per term and oldest first. */
function electionsWon(events: readonly ClusterEvent[]): readonly RoleChange[] {
  const won = events.filter(isRoleChange).filter(({ what }) => what.role === 'leader');
  return won.filter(({ what }, index) => won.findIndex((other) => other.what.term === what.term) === index);
}

/** Returns the leader changes that the page has seen from their start, oldest first. Pure. */
export function failoversIn(events: readonly ClusterEvent[]): readonly Failover[] {
  const elections = electionsWon(events);
  return elections.slice(1).map((won, index) => buildFailover(won, elections[index] ?? won, events));
}

/**
 * Reconstructs a failover from the events between two elections that were won. It starts when the old leader
 * was last heard from, which must be inferred from the other nodes, and ends with the new leader's first
 * commit.
 */
function buildFailover(
  newElection: RoleChange,
  oldElection: RoleChange,
  events: readonly ClusterEvent[],
): Failover {
  const {
    node: leader,
    what: { term },
  } = newElection;
  const oldLeader = oldElection.node;
  const eventsBetween = events.filter(({ atMs }) => atMs > oldElection.atMs && atMs <= newElection.atMs);
  const roleChanges = eventsBetween.filter(isRoleChange);

  // `leaderLostMs` is when the first node stopped following the old leader. If that was not seen, it is when
  // the new leader first changed its role.
  const ownChanges = changesSinceFollowing(roleChanges, leader, oldLeader);
  const leaderLostMs = leaderLostAt(roleChanges, oldLeader) ?? ownChanges[0]?.atMs ?? newElection.atMs;

  // A node gives up on a leader only after a while, so the failover began earlier, at `startMs`. The evidence
  // for that time is in the events from shortly before `leaderLostMs` on.
  const recentEvents = eventsBetween.filter(({ atMs }) => atMs >= leaderLostMs - MAX_CONTACT_SPREAD_MS);
  const disconnection = recentEvents.find((event) => isConnectionLost(event, oldLeader, leader));
  const { startsWith, startMs } = startOf(
    contactTimesIn(recentEvents, oldLeader),
    disconnection,
    leaderLostMs,
  );

  const firstCommit = events.find(({ what }) => what.kind === 'first-commit' && what.term === term);
  const endMs = (firstCommit ?? newElection).atMs + AFTERMATH_MS;

  return {
    old: { leader: oldLeader, term: oldElection.what.term },
    leader,
    term,
    lastHeardMs: Math.min(startMs, leaderLostMs),
    startsWith,
    recoveredMs: firstCommit?.atMs ?? null,
    cause: causeOf(ownChanges, disconnection),
    events: events.filter(({ atMs }) => atMs >= startMs && atMs <= endMs),
  };
}

/** The role changes of `node` since it last followed the old leader. */
function changesSinceFollowing(
  roleChanges: readonly RoleChange[],
  node: string,
  oldLeader: string,
): readonly RoleChange[] {
  const own = roleChanges.filter((event) => event.node === node);
  return own.slice(own.findLastIndex(({ what }) => what.leader === oldLeader) + 1);
}

/** The times at which the other nodes last heard from the old leader. Each role change reports that. */
function contactTimesIn(events: readonly ClusterEvent[], oldLeader: string): readonly number[] {
  return events
    .filter(isRoleChange)
    .filter(({ node }) => node !== oldLeader)
    .flatMap(({ what }) => (what.leaderHeardAtMs === null ? [] : [what.leaderHeardAtMs]));
}

/** Whether an event reports a broken connection to the old leader. */
function isConnectionLost({ node, what }: ClusterEvent, oldLeader: string, newLeader: string): boolean {
  if (what.kind !== 'peer' || what.what !== 'disconnected') return false;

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
  if (disconnection !== undefined) return { startsWith: 'broken-connection', startMs: disconnection.atMs };
  return { startsWith: 'first-doubt', startMs: leaderLostMs };
}

function causeOf(
  newLeaderChanges: readonly RoleChange[],
  disconnection: ClusterEvent | undefined,
): Failover['cause'] {
  if (newLeaderChanges.some(({ what }) => what.reason === 'asked-to-take-over')) return 'planned';
  return disconnection === undefined ? 'silent' : 'died';
}

/**
 * Returns when the first node stopped following the old leader; undefined if that was not seen. It ignores
 * nodes that restarted (their `pid` changed), and nodes that lost the leader `MAX_CONTACT_SPREAD_MS` or more
 * before the last one did.
 */
function leaderLostAt(roleChanges: readonly RoleChange[], oldLeader: string): number | undefined {
  const nodes = new Set(roleChanges.map(({ node }) => node).filter((node) => node !== oldLeader));

  // Find each node's last report of following the old leader. It lost the leader at its next role change.
  const lostTimes = [...nodes].flatMap((node) => {
    const changes = roleChanges.filter((event) => event.node === node);
    const lastFollowedIndex = changes.findLastIndex(({ what }) => what.leader === oldLeader);
    const lastFollowed = changes[lastFollowedIndex];
    const next = changes[lastFollowedIndex + 1];
    if (lastFollowed === undefined || next === undefined || next.pid !== lastFollowed.pid) return [];
    return [next.atMs];
  });
  if (lostTimes.length === 0) return undefined;

  const lastMs = Math.max(...lostTimes);
  return Math.min(...lostTimes.filter((atMs) => atMs > lastMs - MAX_CONTACT_SPREAD_MS));
}

/** Returns the period of each leader. Pure. */
export function leaderTermsIn(events: readonly ClusterEvent[]): readonly LeaderTerm[] {
  // The failover at an election's index is the one that ended this election's term.
  const failovers = failoversIn(events);
  return electionsWon(events).map(({ node, what, atMs }, index) => ({
    leader: node,
    term: what.term,
    fromMs: atMs,
    toMs: failovers[index]?.lastHeardMs ?? null,
  }));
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
  { leader, term }: Failover,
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
  const isLost = nowMs >= replay.startedAtMs + LEAD_IN_MS && cause !== 'planned';
  const lostPresence = cause === 'died' ? 'down' : 'silent';

  return nodes.map((id): DiagramNode => {
    const lastRoleChange = happened
      .filter(({ node }) => node === id)
      .flatMap(({ what }) => (what.kind === 'role' ? [what] : []))
      .at(-1);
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
