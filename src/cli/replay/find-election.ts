/*
 * Finds the last election in the replayed steps of several nodes, and its milestones. A step is one input to
 * a node's Raft core, with the state `before` and `after`. A stretch is a run of one node's consecutive
 * steps.
 * After a leader has died, the milestones come in this order:
 * 1. Each follower hears the old leader for the last time (`lastContacts`).
 * 2. After the pre-votes, a node campaigns in the new term (`positions.campaign`).
 * 3. It wins (`positions.elected`), and appends an empty entry (`noopIndex`).
 * 4. That entry is committed, which ends the election.
 * A transfer of leadership has no silence, and begins with the campaign.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import { roleChangeOf } from './explain.ts';
import type { Step, Stretch } from './replay-recording.ts';
import { buildTimeLine, type TimeLine } from './time-line.ts';

export interface Election {
  readonly term: number;
  readonly winner: NodeId;
  /** Null if no recorded node knew a leader before the campaign. */
  readonly oldLeader: NodeId | null;
  /** Whether the old leader asked a node to take over. */
  readonly wasTransfer: boolean;
  /** The stretches that witnessed the election. */
  readonly stretches: readonly Stretch[];
  readonly timeLine: TimeLine;
  /** The steps of those stretches, in the order of the time line. */
  readonly steps: readonly Step[];
  /** Positions in `steps`: the first to show, the first of the vote, and the first with the new leader. */
  readonly positions: Readonly<Record<'begin' | 'campaign' | 'elected', number>>;
  /** The log index of the empty entry that the winner appends first; infinite if no recorded node has it. */
  readonly noopIndex: number;
  /** For each node, the last step in which it heard the old leader, earliest first. Empty for a transfer. */
  readonly lastContacts: readonly Step[];
  /** The step from which all times are measured. */
  readonly baseStep: Step;
}

/** Returns the latest election that had a winner, and in which a recorded node took part; null if none. */
export function findLastElection(allStretches: readonly Stretch[]): Election | null {
  const won = lastTermWon(allStretches);
  if (won === null) return null;
  const { term, winner } = won;

  const stretches = allStretches.filter((stretch) => witnesses(stretch, term));
  const timeLine = buildTimeLine(stretches);
  const steps = [...timeLine.steps.keys()];

  const campaign = steps.findIndex((step) => takesPart(step, term));
  const elected = steps.findIndex(({ after }) => after.term === term && after.leader !== null);
  const wasTransfer = steps.some((step) => takesPart(step, term) && isTransfer(step));

  const stepsBeforeCampaign = steps.slice(0, campaign);
  const lastStepWithLeader = lastUnderNewestLeader(stepsBeforeCampaign);
  const oldServer = lastStepWithLeader?.after.leader ?? null;
  const oldLeader = oldServer === null ? null : nodeOf(oldServer);
  const fellSilent = oldLeader !== null && !wasTransfer;
  const lastContacts = fellSilent ? lastContactsWith(oldLeader, stepsBeforeCampaign, timeLine) : [];

  // A failover is timed from the old leader's last message. If none is recorded, the last step under that
  // leader stands in for it, or else the first step of all.
  const baseStep = wasTransfer ? steps[campaign] : (lastContacts.at(-1) ?? lastStepWithLeader ?? steps[0]);
  if (baseStep === undefined) return null;
  // The winner may have lost contact with the leader before the others did.
  const begin = steps.indexOf(lastContacts.find(({ node }) => node === winner) ?? baseStep);

  return {
    term,
    winner,
    oldLeader,
    wasTransfer,
    stretches,
    timeLine,
    steps,
    positions: { begin, campaign, elected },
    noopIndex: firstIndexOf(steps, term),
    lastContacts,
    baseStep,
  };
}

function lastTermWon(
  stretches: readonly Stretch[],
): { readonly term: number; readonly winner: NodeId } | null {
  const steps = stretches.flatMap((stretch) => stretch.steps);

  // The terms in which a recorded node campaigned, or was asked for its vote.
  const contested = new Set<number>();
  for (const { input, after } of steps) {
    if (after.role === 'candidate') contested.add(after.term);
    if (input.kind === 'receive' && input.message.kind === 'request-vote') contested.add(input.message.term);
  }

  // The highest of them in which any node came to know a leader.
  let election = null;
  for (const { term, leader } of steps.map(({ after }) => after))
    if (leader !== null && contested.has(term) && term > (election?.term ?? 0))
      election = { term, winner: nodeOf(leader) };
  return election;
}

/** Whether the node is a candidate in this term, or is asked for its vote in it. */
const takesPart = ({ input, after }: Step, term: number): boolean =>
  (after.role === 'candidate' && after.term === term) ||
  (input.kind === 'receive' && input.message.kind === 'request-vote' && input.message.term === term);

/**
 * Whether a stretch took part in the vote, or began under an earlier leader and reached this term. That
 * leaves out stretches from long after the election, and nodes that were down during it.
 */
function witnesses({ start, steps }: Stretch, term: number): boolean {
  if (steps.some((step) => takesPart(step, term))) return true;

  const beganUnderEarlierLeader = start.observed.leader !== null && start.observed.term < term;
  return beganUnderEarlierLeader && steps.some(({ after }) => after.term === term);
}

const isTransfer = (step: Step): boolean =>
  roleChangeOf(step)?.reason === 'asked-to-take-over' ||
  (step.input.kind === 'receive' &&
    step.input.message.kind === 'request-vote' &&
    step.input.message.reason === 'transfer');

/**
 * Of the steps that know a leader, returns the last in the highest term. A later step may belong to a lagging
 * node, which still follows an older leader.
 */
const lastUnderNewestLeader = (steps: readonly Step[]): Step | undefined =>
  steps
    .filter(({ after }) => after.leader !== null)
    .toSorted((a, b) => a.after.term - b.after.term)
    .at(-1);

/** Returns each node's last step that accepts a message from this leader, earliest first. */
function lastContactsWith(leader: NodeId, steps: readonly Step[], timeLine: TimeLine): readonly Step[] {
  const lastByNode = new Map<NodeId, Step>();
  for (const step of steps) if (acceptedLeaderIn(step) === leader) lastByNode.set(step.node, step);

  const timeOf = (step: Step): number => timeLine.steps.get(step) ?? 0;
  return [...lastByNode.values()].toSorted((a, b) => timeOf(a) - timeOf(b));
}

/** The leader whose message a follower accepts in this step. */
function acceptedLeaderIn({ input, after }: Step): NodeId | null {
  if (input.kind !== 'receive' || input.from !== after.leader) return null;
  return input.message.kind === 'append-entries' || input.message.kind === 'heartbeat'
    ? nodeOf(input.from)
    : null;
}

/** The index of the first entry of a term; infinite if no recorded node has appended it. */
function firstIndexOf(steps: readonly Step[], term: number): number {
  for (const { effects } of steps)
    for (const effect of effects) {
      const entry = effect.kind === 'persist' ? effect.entries.find((one) => one.term === term) : undefined;
      if (entry !== undefined) return entry.index;
    }
  return Infinity;
}
