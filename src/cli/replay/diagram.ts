/*
 * Selects the replayed steps that the replay page shows, and lays them out as a sequence diagram. The diagram
 * has a lane for each node, a row for each step, and an arrow for each message.
 *
 * A node's recording holds the recent inputs of its Raft core. A step is one such input, with its effects and
 * the core's state `before` and `after`. A stretch is a run of one node's consecutive steps. The core
 * identifies peers by server ID, which `nodeOf` turns into a node ID.
 *
 * A replay runs a fresh core on the recorded inputs. A divergence is a point at which that core does
 * something else than the node did. It is a `mismatch` if both are of the same release, so that the node must
 * be faulty. Otherwise the recording is only `unverified`. `checkResult` lists the steps that keep Raft's
 * rules (`legal`), and those that break one (`illegal`).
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
  type StepExplanation,
} from './explain.ts';
import type { CheckResult } from './check-steps.ts';
import { findLastElection, type Election } from './find-election.ts';
import { foldRounds, type ExplainedStep } from './fold-rounds.ts';
import type { Divergence, ReplayedRecording, Step, Stretch } from './replay-recording.ts';
import type { TimeLine } from './time-line.ts';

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
 * Selects what to show. If a node has a mismatch, stopped with an error or broke a rule, those are its last
 * steps. Otherwise it is the last election. Null if there is none of these.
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

  // A node that stopped with an error. If its core threw that, the fatal step is the last row.
  for (const { node, verdict, failure, stretches: ownStretches } of replays) {
    if (failure === null) continue;

    const { step: fatalStep, error } = failure;
    const steps = [...(ownStretches.at(-1)?.steps ?? [])];
    const illegal = [...checkResult.illegal];
    if (fatalStep !== null) {
      steps.push(fatalStep);
      if (verdict !== 'unverified') illegal.push({ node, step: fatalStep, why: error });
    }
    return lastSteps(`${node} stopped: ${error}.`, steps, stretches, { ...checkResult, illegal });
  }

  // A step that broke a rule. An illegal initial state has no step to show.
  for (const { node, step } of checkResult.illegal) {
    if (step === null) continue;
    const steps = stretches.find((stretch) => stretch.steps.includes(step))?.steps;
    if (steps === undefined) continue;

    const untilViolation = steps.slice(0, steps.indexOf(step) + 1);
    return lastSteps(`${node} broke a rule of Raft.`, untilViolation, stretches, checkResult);
  }

  const election = findLastElection(stretches);
  return election === null ? null : electionDiagram(election, checkResult);
}

/**
 * Builds the diagram of a node's last steps before a divergence. The divergence is the last row. That row has
 * no arrows and no state, because what the node really sent and stored there is not known.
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

  // Times are measured from the divergence, so its own row is at 0.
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
  // Only this node's steps have rows, so the other end of each arrow has none (null).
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

/**
 * Builds the diagram of an election, from the old leader's last message to the new leader's first commit.
 * The functions below use these milestones of the `Election`:
 * - `lastContacts` has each follower's last step that heard the old leader, earliest first. It is empty if
 *   that leader handed over, or if no such step is recorded.
 * - `baseStep` is time zero. It is the latest of the `lastContacts`, if there are any.
 * - `positions` are indexes into `steps`: the first step to show (`begin`), the first of the vote that
 *   follows the pre-votes (`campaign`), and the first that knows the winner (`elected`).
 * - `noopIndex` is the log index of the empty entry that the winner appends first.
 */
function electionDiagram(election: Election, checkResult: CheckResult): Diagram {
  const { timeLine, baseStep, lastContacts } = election;
  const timeOf = (step: Step): number => timeLine.steps.get(step) ?? 0;
  const sinceBase = (step: Step): number => timeOf(step) - timeOf(baseStep);

  let explainedSteps = explainElection(election);
  const notes = [clockNote(timeLine, timeOf(baseStep))];
  const omitted = explainedSteps.length - FIRST_ROWS - LAST_ROWS;
  if (omitted > 0) {
    explainedSteps = [...explainedSteps.slice(0, FIRST_ROWS), ...explainedSteps.slice(-LAST_ROWS)];
    notes.push(`${omitted} steps after the first ${FIRST_ROWS} are not shown.`);
  }

  const lanes = electionLanes(election);
  const ids = lanes.map(({ id }) => id);
  const rows = buildRows(explainedSteps, ids, sinceBase, checkResult);

  // Every node's last message from the old leader is drawn as arriving in row 0.
  const rowByStep = new Map([
    ...lastContacts.map((step) => [step, 0] as const),
    ...explainedSteps.map(({ step }, row) => [step, row] as const),
  ]);
  const arrows = buildArrows(timeLine, rowByStep, lanes);

  return { title: electionTitle(election, sinceBase), lanes, rows, arrows, notes };
}

/** Returns the steps that get a row, each with its explanation. */
function explainElection(election: Election): ExplainedStep[] {
  const { term, steps, positions, noopIndex, baseStep, lastContacts, oldLeader } = election;

  const explainedSteps: ExplainedStep[] = [];
  for (const [position, step] of steps.entries()) {
    if (position < positions.begin || step.after.term > term) continue;
    const explained = explain(step, noopIndex);
    if (explained === null) continue;

    // A pre-vote has no effect once the campaign has begun. For each node, the election ends with the commit
    // of the new leader's empty entry.
    const isLatePreVote = explained.phase === 'pre-vote' && position > positions.campaign;
    const isAfterElection = step.before.commit >= noopIndex;
    if (isLatePreVote || isAfterElection) continue;

    // Once there is a winner, even a late vote belongs under the heading of the new leader.
    const phase = position < positions.elected ? explained.phase : 'leading';
    explainedSteps.push({ step, explained: { ...explained, phase } });
  }

  const rows = foldRounds(explainedSteps);
  // If time zero is the old leader's last message, that message gets the first row.
  const beginsWithSilence = baseStep === lastContacts.at(-1);
  if (beginsWithSilence) rows.unshift({ step: baseStep, explained: explainSilence(baseStep, oldLeader) });
  return rows;
}

/** Returns a lane for each recorded node, each voter, and both leaders. */
function electionLanes({ stretches, steps, positions, winner, oldLeader }: Election): readonly Lane[] {
  const campaignStep = steps.slice(positions.campaign, positions.campaign + 1);
  const leaders = oldLeader === null ? [winner] : [winner, oldLeader];
  const shownSteps = steps.slice(positions.begin);

  return nodesIn(stretches, campaignStep, leaders).map((id): Lane => {
    const firstStep = shownSteps.find(({ node }) => node === id);
    if (firstStep !== undefined) return { id, role: firstStep.before.role };
    if (id === winner) return { id, role: 'unrecorded-winner' };
    return { id, role: id === oldLeader ? 'unrecorded-old-leader' : 'unrecorded' };
  });
}

/** States who took over from whom, and how long it took until the first commit of the new term. */
function electionTitle(election: Election, sinceBase: (step: Step) => number): string {
  const { term, steps, noopIndex, winner, oldLeader, wasTransfer } = election;
  if (oldLeader === null || oldLeader === winner) return `${winner} was elected for term ${term}.`;

  const firstCommit = steps.find(({ after }) => after.term === term && after.commit >= noopIndex);
  const durationText = firstCommit === undefined ? '' : ` in ${Math.round(sinceBase(firstCommit))} ms`;
  if (wasTransfer) return `${oldLeader} handed over to ${winner}${durationText}.`;
  return `${oldLeader} fell silent. ${winner} took over${durationText}.`;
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
    const sendRow = sent === null ? null : (rowByStep.get(sent) ?? null);
    const isResponse = message.kind === 'append-entries-accepted' || message.kind.endsWith('vote-response');
    const isShown = arrivalRow !== null || (sendRow !== null && isResponse);
    return isShown ? [arrowOf(ids, from, to, message, sendRow, arrivalRow)] : [];
  });

  // A message to a node without a recording has no recorded arrival, so it is not among the deliveries.
  const unrecorded = new Set(
    lanes.filter(({ role }) => role === 'unrecorded' || role === 'unrecorded-winner').map(({ id }) => id),
  );
  const unanswered = [...rowByStep].flatMap(([{ node, effects }, sendRow]) =>
    effects.flatMap((effect) =>
      effect.kind === 'send' && unrecorded.has(nodeOf(effect.to)) && effect.message.kind.includes('vote')
        ? [arrowOf(ids, node, nodeOf(effect.to), effect.message, sendRow, null)]
        : [],
    ),
  );

  // Drop the arrows of nodes that have no lane, whose index is -1.
  return [...recorded, ...unanswered].filter(({ from, to }) => from !== -1 && to !== -1);
}
