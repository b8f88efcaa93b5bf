/*
 * Turns the replayed steps of a node's Raft core into the sentences and arrow labels of the replay page. A
 * step is one input (a message, a timer tick or a finished disk write), with the effects that it caused and
 * the core's state `before` and `after`. In that state, `log` is the last log index, `durable` the last one
 * on disk, and `commit` the commit index.
 */

import type { Effect } from '../../raft/core/effect.ts';
import type { NodeId } from '../../raft/core/ids.ts';
import type { Input } from '../../raft/core/input.ts';
import type { Message } from '../../raft/core/messages.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import { refusalsOf } from './refusals.ts';
import type { Divergence, Step } from './replay-recording.ts';

export type Phase = 'silence' | 'pre-vote' | 'vote' | 'leading' | 'last-steps' | 'divergence';

/** The explanation of a step, for readers who do not know the Raft paper. */
export interface StepExplanation {
  readonly phase: Phase;
  /** The heading, which states what happened. */
  readonly what: string;
  /** The reason, in whole sentences. */
  readonly why: string;
  /**
   * The source of the rule, such as `§5.2` (Raft paper) or `D §9.6` (Ongaro's dissertation). Empty if there
   * is none.
   */
  readonly section: string;
}

type MessageOfKind<Kind extends Message['kind']> = Extract<Message, { kind: Kind }>;
type RoleChange = Extract<Effect, { kind: 'role-changed' }>;

/** Returns the node ID within a server ID, by which the core identifies a peer, or `nobody` for null. */
export const nodeLabel = (server: NodeId | null): string => (server === null ? 'nobody' : nodeOf(server));

export const roleChangeOf = ({ effects }: Step): RoleChange | undefined =>
  effects.findLast((effect) => effect.kind === 'role-changed');

/** Returns the first message of this kind that the step sent. */
const sentMessage = <Kind extends Message['kind']>(
  { effects }: Step,
  kind: Kind,
): MessageOfKind<Kind> | undefined =>
  effects.flatMap((effect) =>
    effect.kind === 'send' && effect.message.kind === kind ? [effect.message as MessageOfKind<Kind>] : [],
  )[0];

const explanation = (phase: Phase, section: string, what: string, why: string): StepExplanation => ({
  phase,
  section,
  what,
  why,
});

/**
 * Explains a step of an election; null for any other step. `noopIndex` is the log index of the empty entry
 * that the new leader appends first. The election is complete once that entry is committed.
 */
export function explain(step: Step, noopIndex: number): StepExplanation | null {
  const { input, before, after } = step;

  // The first explanation wins: a change of role, then the input, then the commit that ends the election.
  const change = roleChangeOf(step);
  const byRoleChange = change === undefined ? null : explainRoleChange(step, change);
  if (byRoleChange !== null) return byRoleChange;

  let byInput: StepExplanation | null = null;
  if (input.kind === 'persisted') byInput = explainPersist(step, noopIndex);
  if (input.kind === 'receive') byInput = explainReceive(step, input.from, input.message);
  if (byInput !== null) return byInput;

  const commitsNoop = before.commit < noopIndex && after.commit >= noopIndex;
  return commitsNoop ? explainCommit(step, noopIndex) : null;
}

function explainRoleChange(
  { node, input, before, after }: Step,
  { role, reason }: RoleChange,
): StepExplanation | null {
  const majorityText = `${Math.floor(after.voters.length / 2) + 1} of ${after.voters.length}`;
  const oldLeader = nodeLabel(before.leader);

  if (role === 'leader')
    return explanation(
      'leading',
      '§5.2',
      `${node} has ${majorityText} votes, and leads term ${after.term}`,
      `It appends an empty entry, number ${after.log}, and sends it to all. That also tells them who the leader is.`,
    );

  if (reason === 'asked-to-take-over')
    return explanation(
      'vote',
      'D §3.10',
      `${oldLeader} asks ${node} to take over, so it campaigns in term ${after.term}`,
      'It has the whole log, so it skips the pre-vote.',
    );

  if (role === 'candidate')
    return explanation(
      'vote',
      '§5.2',
      `${node} can win, so it campaigns in term ${after.term}`,
      `${majorityText} would vote for it, itself included. It writes its own vote to disk before it asks the others.`,
    );

  if (role === 'pre-candidate') {
    const harmless = `The question changes no term and no vote.`;
    if (input.kind === 'leader-suspected')
      return explanation(
        'pre-vote',
        'D §9.6',
        `${node} sees that ${oldLeader} is gone, and asks: would you vote for me?`,
        `The connection broke and a new one was refused, so it need not wait for its timer. ${harmless}`,
      );
    const cause =
      reason === 'leader-lost'
        ? `It has not heard ${oldLeader} for an election timeout.`
        : 'Its timer ran out, and it knows no leader.';
    return explanation('pre-vote', 'D §9.6', `${node} asks: would you vote for me?`, `${cause} ${harmless}`);
  }

  // The node has become a follower. That gets a row here only if a leader steps down of its own accord.
  const stepDown = STEP_DOWN_REASONS[reason];
  if (before.role !== 'leader' || stepDown === undefined) return null;
  const [section, why] = stepDown;
  return explanation('silence', section, `${node} steps down`, why);
}

const STEP_DOWN_REASONS: Partial<Record<RoleChange['reason'], readonly [section: string, why: string]>> = {
  'quorum-lost': ['D §6.2', 'It has not heard a majority for an election timeout.'],
  'disk-stalled': ['', 'Its disk has not answered for two election timeouts.'],
  removed: ['D §4.2.2', 'Its removal from the cluster is committed.'],
};

/** Explains a finished disk write by the message that was waiting for it. */
function explainPersist(step: Step, noopIndex: number): StepExplanation | null {
  const { node, before, after } = step;
  if (sentMessage(step, 'request-vote') !== undefined)
    return explanation(
      'vote',
      '§5.2',
      `${node} requests votes in term ${after.term}`,
      'Its own vote is on disk now, so even after a crash it cannot vote twice in this term.',
    );

  if (sentMessage(step, 'request-vote-response')?.granted === true)
    return explanation(
      'vote',
      '§5.2',
      `${node} sends its vote to ${nodeLabel(after.vote)}`,
      'The vote is on disk now.',
    );

  // An answer to a pre-vote waits until the node's term is on disk, and is then decided again.
  for (const effect of step.effects) {
    if (effect.kind !== 'send' || effect.message.kind !== 'pre-vote-response') continue;
    if (!effect.message.granted && after.leader !== null && after.leader !== effect.to)
      return explanation(
        'pre-vote',
        'D §4.2.3',
        `${node} would not vote for ${nodeLabel(effect.to)}`,
        `Its answer waited for the disk, and it now knows that ${nodeLabel(after.leader)} leads.`,
      );
  }

  // Of a follower's confirmations, only the first that covers the new leader's empty entry gets a row.
  const confirmedIndex = sentMessage(step, 'append-entries-accepted')?.matchIndex ?? 0;
  const hadNoopOnDisk = before.durable >= noopIndex;
  if (confirmedIndex < noopIndex || hadNoopOnDisk) return null;
  return explanation(
    'leading',
    '§5.3',
    `${node} has entry ${noopIndex} on disk, and confirms it`,
    "Its log matches the leader's up to there.",
  );
}

function explainCommit({ node, before, after }: Step, noopIndex: number): StepExplanation {
  if (after.role !== 'leader')
    return explanation(
      'leading',
      '§5.3',
      `${node} learns that entry ${noopIndex} is committed`,
      'It can now apply everything up to there.',
    );

  // The entries of earlier terms that lie between the previous commit index and the empty entry.
  const older = noopIndex - before.commit - 1;
  const olderText = older === 1 ? 'entry' : `${older} entries`;
  const suffix = older === 0 ? '' : ` This also commits the ${olderText} before it.`;
  return explanation(
    'leading',
    '§5.4.2',
    `Entry ${noopIndex} is committed, and ${node} serves clients`,
    `A majority has it on disk, so no later leader can lack it.${suffix}`,
  );
}

/**
 * Explains a received pre-vote, vote request, or first message from the new leader. Null for other messages.
 */
function explainReceive(step: Step, sender: NodeId, message: Message): StepExplanation | null {
  const { node, before, after } = step;
  const from = nodeLabel(sender);
  const upToDate = `the log of ${from} is at least as up-to-date as its own`;
  const refusal = explainRefusal(step);
  if (refusal !== null) return refusal;

  if (message.kind === 'pre-vote') {
    const yieldText =
      before.role === 'pre-candidate' && after.role === 'follower' ? ` It lets ${from} go first.` : '';
    return explanation(
      'pre-vote',
      'D §9.6',
      `${node} would vote for ${from}`,
      `It hears no leader either, and ${upToDate}.${yieldText}`,
    );
  }

  if (message.kind === 'request-vote') {
    // A repeated request changes nothing, and gets no row.
    if (before.vote === after.vote && before.term === after.term) return null;
    return explanation(
      'vote',
      '§5.4.1',
      `${node} votes for ${from}`,
      `It has not voted in term ${after.term}, and ${upToDate}. The vote goes to disk first.`,
    );
  }

  if (after.leader === null || roleChangeOf(step)?.reason !== 'leader-found') return null;
  const what =
    before.role === 'leader' ? `${node} steps down, and follows ${from}` : `${node} follows ${from}`;
  return explanation(
    'leading',
    '§5.2',
    what,
    `Only the winner of the election sends entries and heartbeats in term ${after.term}.`,
  );
}

/** Explains why a step refuses a vote or pre-vote. Null for any other step. */
function explainRefusal(step: Step): StepExplanation | null {
  const { node, input } = step;
  if (input.kind !== 'receive') return null;
  const { from, message } = input;
  if (message.kind !== 'pre-vote' && message.kind !== 'request-vote') return null;

  const refusals = refusalsOf(step, from, message);
  const [first] = refusals;
  if (first === undefined) return null;
  const why = refusals.map((refusal) => refusal.why).join(' ');
  if (message.kind === 'request-vote')
    return explanation('vote', first.section, `${node} does not vote for ${nodeLabel(from)}`, why);
  // Say "yet" if the only reason is that the node still hears a leader, because that passes by itself.
  const yet = refusals.length === 1 && step.hasLiveLeader ? ' yet' : '';
  return explanation('pre-vote', first.section, `${node} would not vote for ${nodeLabel(from)}${yet}`, why);
}

/** Describes any step by its raw input and effects. */
export function describeStep(step: Step): StepExplanation {
  const [what, details] = describeInput(step.node, step.input);
  const parts = [details, describeEffects(step.effects)].filter((part) => part !== '');
  const refusal = explainRefusal(step);
  const why = refusal === null ? '' : `. ${refusal.why}`;
  return explanation('last-steps', refusal?.section ?? '', what, parts.join(' → ') + why);
}

/** Describes the point at which a node differs from the replayed core, and what that core does there. */
export function describeDivergence(node: string, { why, step }: Divergence): StepExplanation {
  if (step === null) return explanation('divergence', '', `${node} differs from the core`, `Here ${why}.`);
  const [what, details] = describeInput(node, step.input);
  const correct =
    step.effects === null ? '' : ` A correct core does this: ${describeEffects(step.effects) || 'nothing'}.`;
  const input = details === '' ? '' : `Input: ${details}. `;
  return explanation('divergence', '', what, `${input}Here ${why}.${correct}`);
}

const describeInput = (node: string, input: Input): readonly [what: string, details: string] =>
  input.kind === 'receive'
    ? [`${node} receives ${input.message.kind} from ${nodeLabel(input.from)}`, formatFields(input.message)]
    : [`${node} handles ${input.kind}`, formatFields(input)];

const describeEffects = (effects: readonly Effect[]): string =>
  effects
    .map((effect) =>
      effect.kind === 'send'
        ? `send ${effect.message.kind} to ${nodeLabel(effect.to)} (${formatFields(effect.message)})`
        : `${effect.kind} (${formatFields(effect)})`,
    )
    .join('; ');

/** The fields that hold a server ID, which is shown as a node ID. */
const SERVER_FIELDS = new Set(['to', 'from', 'leader', 'votedFor']);
/** The fields that are left out, because they tell the reader nothing or because a recording lacks them. */
const HIDDEN_FIELDS = new Set(['kind', 'standing', 'clusterTimeMs']);

/** Lists an object's fields, without empty ones and payloads. A list is shown by its length. */
function formatFields(value: object): string {
  const parts: string[] = [];
  for (const [name, field] of Object.entries(value) as [string, unknown][]) {
    if (HIDDEN_FIELDS.has(name) || field === null || field instanceof Uint8Array) continue;

    if (Array.isArray(field)) parts.push(`${name} ${field.length}`);
    else if (typeof field === 'object') parts.push(`${name} {${formatFields(field)}}`);
    else if (typeof field !== 'string') parts.push(`${name} ${JSON.stringify(field)}`);
    else parts.push(`${name} ${SERVER_FIELDS.has(name) ? nodeOf(field as NodeId) : field}`);
  }
  return parts.join(', ');
}

/** Returns the label of a message's arrow. */
export function arrowLabel(message: Message): string {
  switch (message.kind) {
    case 'pre-vote':
      return 'would you?';
    case 'pre-vote-response':
      return message.granted ? 'yes' : 'no';
    case 'request-vote':
      return 'your vote?';
    case 'request-vote-response':
      return message.granted ? 'my vote' : 'no';
    case 'append-entries':
      return message.entries.length === 0
        ? 'compare'
        : `entry ${message.prevLogIndex + message.entries.length}`;
    case 'append-entries-accepted':
      return 'stored';
    case 'append-entries-rejected':
      return 'differs';
    case 'heartbeat':
      return `committed: ${message.commitIndex}`;
    case 'heartbeat-response':
      return 'heard';
    case 'read-index-request':
    case 'read-index-response':
      return 'read';
    case 'timeout-now':
      return 'take over';
    default:
      return message satisfies never;
  }
}
