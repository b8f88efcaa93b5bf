/*
 * Selects the replayed steps that the replay page shows, and lays them out as a sequence diagram. The diagram
 * has a lane for each node, a row for each step, and an arrow for each message.
 * A node's recording holds the recent inputs of its Raft core. A step is one such input, with its effects and
 * the core's state `before` and `after`. A stretch is a run of one node's consecutive steps. The core
 * identifies peers by server ID, which `nodeOf` turns into a node ID.
 */

import type { NodeId } from '../../base/ordered-log.ts';
import type { RoleName } from '../../raft/core/effect.ts';
import type { Message } from '../../raft/core/messages.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import {
  describeDivergence,
  describeStep,
  explain,
  arrowLabel,
  nodeLabel,
  roleChangeOf,
  type StepExplanation,
} from './explain.ts';
import type { CheckResult } from './check-steps.ts';
import { foldRounds, type ExplainedStep } from './fold-rounds.ts';
import type { Divergence, ReplayedRecording, Step, Stretch } from './replay-recording.ts';
import { buildTimeLine, type TimeLine } from './time-line.ts';

/** The content of the replay page. */
export interface Diagram {
  readonly title: string;
  readonly lanes: readonly Lane[];
  readonly rows: readonly Row[];
  readonly arrows: readonly Arrow[];
  readonly notes: readonly string[];
}

/** A node's vertical line in the diagram. A node without a recording is known only by its messages. */
interface Lane {
  readonly id: NodeId;
  /** The node's role before the first row. */
  readonly role: RoleName | 'unrecorded' | 'unrecorded-old-leader' | 'unrecorded-winner';
}

export interface Row extends StepExplanation {
  readonly lane: number;
  readonly atMs: number;
  /** The node's role after the step. It is unknown from a divergence on. */
  readonly role: RoleName | 'unknown';
  /** How many later steps that changed nothing were folded into this row. */
  readonly repeats: number;
  /** Term, role, vote and commit index after the step, and whether it changed each. */
  readonly facts: readonly (readonly [text: string, isNew: boolean])[];
  readonly verdict: 'legal' | 'illegal' | 'mismatch' | 'unverified';
}

/**
 * A message in the diagram. `from` and `to` are lane indexes. `sent` and `arrived` are row indexes, or null
 * if that step is not shown.
 */
interface Arrow {
  readonly from: number;
  readonly to: number;
  readonly sent: number | null;
  readonly arrived: number | null;
  readonly kind: string;
  /** Whether it grants a vote or pre-vote. Undefined for other messages. */
  readonly granted: boolean | undefined;
  readonly text: string;
}

/** A long election shows only its first and last rows. */
const FIRST_ROWS = 10;
const LAST_ROWS = 40;
const STEPS_BEFORE_FAILURE = 12;

/**
 * Selects what to show: the last steps of a node that differs from its core, failed or broke a rule, or else
 * the last election. Null if there is none of these.
 */
export function buildDiagram(
  replays: readonly ReplayedRecording[],
  checkResult: CheckResult,
): Diagram | null {
  const stretches = replays.flatMap((replayed) => replayed.stretches);
  // The earliest mismatch may have caused the later ones.
  const [mismatch] = replays
    .flatMap((replayed) =>
      replayed.verdict === 'mismatch' ? replayed.divergences.map((at) => ({ replayed, at })) : [],
    )
    .toSorted((a, b) => a.at.atMs - b.at.atMs);
  if (mismatch !== undefined) return untilDivergence(mismatch.replayed, mismatch.at, stretches, checkResult);

  for (const { node, verdict, failure, stretches: ownStretches } of replays) {
    if (failure === null) continue;
    const { step, error } = failure;
    const steps = [...(ownStretches.at(-1)?.steps ?? []), ...(step === null ? [] : [step])];
    const fatal = step === null || verdict === 'unverified' ? [] : [{ node, step, why: error }];
    return lastSteps(`${node} stopped: ${error}.`, steps, stretches, {
      ...checkResult,
      illegal: [...checkResult.illegal, ...fatal],
    });
  }

  for (const { node, step } of checkResult.illegal) {
    const steps = stretches.find((stretch) => step !== null && stretch.steps.includes(step))?.steps;
    if (steps !== undefined && step !== null)
      return lastSteps(
        `${node} broke a rule of Raft.`,
        steps.slice(0, steps.indexOf(step) + 1),
        stretches,
        checkResult,
      );
  }

  return lastElection(stretches, checkResult);
}

/**
 * Builds the diagram of a node's last steps before it differed from its core. The last row has no arrows and
 * no state, because the node's own are not known.
 */
function untilDivergence(
  { node, stretches: ownStretches }: ReplayedRecording,
  divergence: Divergence,
  stretches: readonly Stretch[],
  checkResult: CheckResult,
): Diagram {
  const title = `Mismatch: ${node} did not do what a correct Raft core does.`;
  const diagram = lastSteps(title, ownStretches.at(-1)?.steps ?? [], stretches, checkResult, divergence.atMs);

  const lanes: readonly Lane[] = diagram.lanes.some(({ id }) => id === node)
    ? diagram.lanes
    : [...diagram.lanes, { id: node, role: 'unrecorded' }];
  const row: Row = {
    ...describeDivergence(node, divergence),
    lane: lanes.findIndex(({ id }) => id === node),
    atMs: 0,
    role: 'unknown',
    repeats: 0,
    facts: [],
    verdict: 'mismatch',
  };

  return { ...diagram, lanes, rows: [...diagram.rows, row] };
}

/** Builds the diagram of one node's last steps. Times are measured from `endMs`. */
function lastSteps(
  title: string,
  steps: readonly Step[],
  stretches: readonly Stretch[],
  checkResult: CheckResult,
  endMs = steps.at(-1)?.atMs ?? 0,
): Diagram {
  const shown = steps
    .filter(({ input, effects }) => input.kind !== 'tick' || effects.length > 0)
    .slice(-STEPS_BEFORE_FAILURE);
  const explainedSteps = shown.map((step) => ({ step, explained: describeStep(step) }));

  const ids = nodesIn(stretches, shown);
  const lanes = ids.map((id): Lane => ({
    id,
    role: id === shown[0]?.node ? shown[0].before.role : 'unrecorded',
  }));
  const arrows = shown.flatMap(({ node, input, effects }, row) => [
    ...(input.kind === 'receive' ? [arrowOf(ids, nodeOf(input.from), node, input.message, null, row)] : []),
    ...effects.flatMap((effect) =>
      effect.kind === 'send' ? arrowOf(ids, node, nodeOf(effect.to), effect.message, row, null) : [],
    ),
  ]);

  return {
    title,
    lanes,
    rows: buildRows(explainedSteps, ids, ({ atMs }) => atMs - endMs, checkResult),
    arrows,
    notes: [],
  };
}

/** Finds the latest election that had a winner, and in which a recorded node took part. */
function lastTermWon(
  stretches: readonly Stretch[],
): { readonly term: number; readonly winner: NodeId } | null {
  const steps = stretches.flatMap((stretch) => stretch.steps);
  const contested = new Set<number>();
  for (const { input, after } of steps) {
    if (after.role === 'candidate') contested.add(after.term);
    if (input.kind === 'receive' && input.message.kind === 'request-vote') contested.add(input.message.term);
  }

  let election = null;
  for (const { term, leader } of steps.map(({ after }) => after))
    if (leader !== null && contested.has(term) && term > (election?.term ?? 0))
      election = { term, winner: nodeOf(leader) };
  return election;
}

/**
 * Builds the diagram of the last election that had a winner, from the old leader's last message to the new
 * leader's first commit. It merges the nodes' steps into one time line, finds the election's milestones in
 * it, explains the steps between them, and lays out the result.
 */
function lastElection(allStretches: readonly Stretch[], checkResult: CheckResult): Diagram | null {
  const election = lastTermWon(allStretches);
  if (election === null) return null;
  const { term, winner } = election;
  // Keep the stretches that took part in the vote, or that began under an earlier leader and reached this
  // term. That leaves out stretches from long after the election, and nodes that were down during it.
  const takesPart = ({ input, after }: Step): boolean =>
    (after.role === 'candidate' && after.term === term) ||
    (input.kind === 'receive' && input.message.kind === 'request-vote' && input.message.term === term);
  const stretches = allStretches.filter(
    ({ start, steps }) =>
      steps.some(takesPart) ||
      (start.observed.leader !== null &&
        start.observed.term < term &&
        steps.some(({ after }) => after.term === term)),
  );
  const timeLine = buildTimeLine(stretches);
  const orderedSteps = [...timeLine.steps.keys()];
  const timeOf = (step: Step): number => timeLine.steps.get(step) ?? 0;
  // The milestones. `campaignIndex` and `electedIndex` are positions in `orderedSteps`. `noopIndex` is the
  // log index of the empty entry that a new leader appends first.
  const campaignIndex = orderedSteps.findIndex(takesPart);
  const wasTransfer = orderedSteps.some((step) => takesPart(step) && isTransfer(step));
  const electedIndex = orderedSteps.findIndex(({ after }) => after.term === term && after.leader !== null);
  const noopIndex = firstIndexOf(orderedSteps, term);

  // Find the previous leader.
  const stepsBeforeCampaign = orderedSteps.slice(0, campaignIndex);
  const lastStepWithLeader = stepsBeforeCampaign
    .filter(({ after }) => after.leader !== null)
    .toSorted((a, b) => a.after.term - b.after.term)
    .at(-1);
  const oldServer = lastStepWithLeader?.after.leader ?? null;
  const oldLeader = oldServer === null ? null : nodeOf(oldServer);
  // The steps in which a node received a message from the old leader.
  const contacts = stepsBeforeCampaign.filter(
    (step) => !wasTransfer && oldLeader !== null && acceptedLeaderIn(step) === oldLeader,
  );
  const lastContacts = [...new Map(contacts.map((step) => [step.node, step])).values()].toSorted(
    (a, b) => timeOf(a) - timeOf(b),
  );
  const lastContact = lastContacts.at(-1);
  // The step from which all times are measured.
  const baseStep = wasTransfer
    ? orderedSteps[campaignIndex]
    : (lastContact ?? lastStepWithLeader ?? orderedSteps[0]);
  if (baseStep === undefined) return null;
  // The winner may have lost contact with the leader before the others did.
  const beginIndex = orderedSteps.indexOf(lastContacts.find(({ node }) => node === winner) ?? baseStep);

  // Explain each step from there on, and drop those that have no explanation.
  const allExplained = orderedSteps.slice(beginIndex).flatMap((step, i): ExplainedStep[] => {
    const explained = step.after.term > term ? null : explain(step, noopIndex);
    // Skip pre-votes after the campaign has begun, which have no effect, and all steps after the first
    // commit.
    const isIrrelevant =
      (explained?.phase === 'pre-vote' && beginIndex + i > campaignIndex) || step.before.commit >= noopIndex;
    if (explained === null || isIrrelevant) return [];
    return [
      { step, explained: beginIndex + i < electedIndex ? explained : { ...explained, phase: 'leading' } },
    ];
  });
  let explainedSteps = foldRounds(allExplained);
  // The first row is then the old leader's last message.
  if (baseStep === lastContact)
    explainedSteps.unshift({ step: baseStep, explained: explainSilence(baseStep, oldLeader) });
  const notes = [clockNote(timeLine, timeOf(baseStep))];
  const omitted = explainedSteps.length - FIRST_ROWS - LAST_ROWS;
  if (omitted > 0) {
    explainedSteps = [...explainedSteps.slice(0, FIRST_ROWS), ...explainedSteps.slice(-LAST_ROWS)];
    notes.push(`${omitted} steps after the first ${FIRST_ROWS} are not shown.`);
  }

  // Lay out the diagram.
  const ids = nodesIn(stretches, orderedSteps.slice(campaignIndex, campaignIndex + 1), [
    winner,
    ...(oldLeader === null ? [] : [oldLeader]),
  ]);
  const lanes = ids.map((id): Lane => {
    const role = orderedSteps.slice(beginIndex).find(({ node }) => node === id)?.before.role;
    if (role !== undefined) return { id, role };
    if (id === winner) return { id, role: 'unrecorded-winner' };
    return { id, role: id === oldLeader ? 'unrecorded-old-leader' : 'unrecorded' };
  });
  // Every node's last message from the old leader is drawn as arriving in row 0.
  const rowByStep = new Map([
    ...lastContacts.map((step) => [step, 0] as const),
    ...explainedSteps.map(({ step }, row) => [step, row] as const),
  ]);
  // The title states how long it took until the first commit of the new term.
  const firstCommitStep = orderedSteps.find(({ after }) => after.term === term && after.commit >= noopIndex);
  const durationText =
    firstCommitStep === undefined ? '' : ` in ${Math.round(timeOf(firstCommitStep) - timeOf(baseStep))} ms`;
  const takeover = wasTransfer
    ? `${oldLeader} handed over to ${winner}${durationText}.`
    : `${oldLeader} fell silent. ${winner} took over${durationText}.`;
  const title =
    oldLeader === null || oldLeader === winner ? `${winner} was elected for term ${term}.` : takeover;
  const rows = buildRows(explainedSteps, ids, (step) => timeOf(step) - timeOf(baseStep), checkResult);
  return { title, lanes, rows, arrows: buildArrows(timeLine, rowByStep, lanes), notes };
}

const isTransfer = (step: Step): boolean =>
  roleChangeOf(step)?.reason === 'asked-to-take-over' ||
  (step.input.kind === 'receive' &&
    step.input.message.kind === 'request-vote' &&
    step.input.message.reason === 'transfer');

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

/** Explains the first row, in which the old leader's last message arrives. */
const explainSilence = ({ after }: Step, oldLeader: NodeId | null): StepExplanation => ({
  phase: 'silence',
  what: `${oldLeader} leads term ${after.term}, and is heard for the last time`,
  why: 'A leader sends entries or heartbeats several times in each election timeout. The followers wait for the next one.',
  section: '§5.2',
});

/**
 * Returns the footnote on how exactly the nodes' clocks were aligned. The error is infinite if they could not
 * be.
 */
function clockNote({ offsets }: TimeLine, startMs: number): string {
  const errorMs = Math.max(...[...offsets.values()].map((offset) => offset.errorMs));
  const time = new Date(startMs).toJSON() as string | null;
  const clocks = Number.isFinite(errorMs)
    ? `The nodes' clocks were aligned by their messages, to ${errorMs.toFixed(2)} ms.`
    : "Times are by each node's own clock.";
  return `The first step was at ${time}. ${clocks}`;
}

/** Returns the IDs of the recorded nodes, of the nodes that vote or take part in `steps`, and `extraIds`. */
function nodesIn(
  stretches: readonly Stretch[],
  steps: readonly Step[],
  extraIds: readonly NodeId[] = [],
): readonly NodeId[] {
  const servers = steps.flatMap(({ input, effects, after }) => [
    ...after.voters,
    ...(input.kind === 'receive' ? [input.from] : []),
    ...effects.flatMap((effect) => (effect.kind === 'send' ? [effect.to] : [])),
  ]);
  return [...new Set([...stretches.map(({ node }) => node), ...servers.map(nodeOf), ...extraIds])].toSorted();
}

const buildRows = (
  explainedSteps: readonly ExplainedStep[],
  ids: readonly NodeId[],
  timeOf: (step: Step) => number,
  { legal, illegal }: CheckResult,
): readonly Row[] =>
  explainedSteps.map(({ step, explained, repeats = 0 }) => {
    const { before, after } = step;
    const otherVerdict = illegal.some((violation) => violation.step === step) ? 'illegal' : 'unverified';
    return {
      ...explained,
      lane: ids.indexOf(step.node),
      atMs: timeOf(step),
      role: after.role,
      repeats,
      facts: [
        [`term ${after.term}`, after.term !== before.term],
        [after.role, after.role !== before.role],
        [`voted for ${nodeLabel(after.vote)}`, after.vote !== before.vote],
        [`committed ${after.commit} of ${after.log}`, after.commit !== before.commit],
      ],
      verdict: legal.has(step) ? 'legal' : otherVerdict,
    };
  });

function arrowOf(
  ids: readonly NodeId[],
  from: NodeId,
  to: NodeId,
  message: Message,
  sent: number | null,
  arrived: number | null,
): Arrow {
  return {
    from: ids.indexOf(from),
    to: ids.indexOf(to),
    sent,
    arrived,
    kind: message.kind,
    granted: 'granted' in message ? message.granted : undefined,
    text: arrowLabel(message),
  };
}

/**
 * Returns the arrows to draw: messages that led to a row, responses that a row sent, and vote messages to
 * nodes without a recording.
 */
function buildArrows(
  { deliveries }: TimeLine,
  rowByStep: ReadonlyMap<Step, number>,
  lanes: readonly Lane[],
): readonly Arrow[] {
  const ids = lanes.map(({ id }) => id);
  const recorded = deliveries.flatMap(({ from, to, message, sent, arrived }) => {
    const arrivalRow = rowByStep.get(arrived) ?? null;
    const sendRow = (sent === null ? null : rowByStep.get(sent)) ?? null;
    const isShown =
      arrivalRow !== null ||
      (sendRow !== null &&
        (message.kind === 'append-entries-accepted' || message.kind.endsWith('vote-response')));
    return isShown ? arrowOf(ids, from, to, message, sendRow, arrivalRow) : [];
  });

  const unrecorded = new Set(
    lanes.filter(({ role }) => role === 'unrecorded' || role === 'unrecorded-winner').map(({ id }) => id),
  );
  const unanswered = [...rowByStep].flatMap(([{ node, effects }, arrivalRow]) =>
    effects.flatMap((effect) =>
      effect.kind === 'send' && unrecorded.has(nodeOf(effect.to)) && effect.message.kind.includes('vote')
        ? arrowOf(ids, node, nodeOf(effect.to), effect.message, arrivalRow, null)
        : [],
    ),
  );

  // Drop the arrows of nodes that have no lane, whose index is -1.
  return [...recorded, ...unanswered].filter(({ from, to }) => from !== -1 && to !== -1);
}
