import type { Effect } from '../../raft/core/effect.ts';
import type { Input } from '../../raft/core/input.ts';
import type { Raft } from '../../raft/core/raft.ts';
import { revive } from '../../raft/core/revive.ts';
import type { Recording, Segment } from '../../raft/driver/flight-recorder.ts';
import { TapeReader } from '../../raft/driver/tape.ts';
import { nodeOf, serversIn } from '../../raft/driver/node-core.ts';
import { decodeMembers } from '../../raft/driver/payloads.ts';
import type { NodeId } from '../../ordered-log/index.ts';
import { factsOf, termsOf, type CoreFacts } from '../../raft/checker/core-facts.ts';

export interface Step {
  readonly node: NodeId;
  /** By the clock of this node. */
  readonly atMs: number;
  readonly input: Input;
  readonly effects: readonly Effect[];
  readonly before: CoreFacts;
  readonly after: CoreFacts;
}

export interface Settled {
  readonly facts: CoreFacts;
  /** Of the entries after `facts.base`. */
  readonly terms: readonly number[];
  /** Up to where it knows its log to be its leader's, or other logs to be its own. */
  readonly verified: number;
  readonly match: Readonly<Record<NodeId, number>>;
  /** The first step after it. */
  readonly next: Step | null;
}

/** What a node did without a gap. */
export interface Stretch {
  readonly node: NodeId;
  /** The first moment at which its disk had everything: from there on the steps can be judged. */
  readonly settled: Settled | null;
  readonly steps: readonly Step[];
  /** How many times the core was where the node had noted itself to be, and how many times it was somewhere else. */
  readonly same: number;
  readonly different: number;
}

/** Runs the core of a node again. The result has a stretch for each gap in the recording, and one more. */
export function runAgain(node: NodeId, { copy, ...recording }: Recording): readonly Stretch[] {
  const segments = recording.segments.toSorted((a, b) => a.number - b.number);
  const stretches: Stretch[] = [];
  for (const [place, segment] of segments.entries()) {
    const next = segments[place + 1];
    const isFollowed = next === undefined || next.number === segment.number + 1;
    const core = runSegment(node, segment);
    const isSame = core.end === (next?.copy ?? copy);
    const open = segments[place - 1]?.number === segment.number - 1 ? stretches.pop() : undefined;
    stretches.push({
      node,
      settled: open?.settled ?? core.settled,
      steps: [...(open?.steps ?? []), ...core.steps],
      same: (open?.same ?? 0) + (isFollowed && isSame ? 1 : 0),
      different: (open?.different ?? 0) + (isFollowed && !isSame ? 1 : 0),
    });
  }
  return stretches;
}

function runSegment(node: NodeId, { copy, told }: Segment) {
  const tape = new TapeReader(told);
  let isMade = false;
  const answer = (): number => (isMade ? tape.number() : 0);
  const core: Raft = revive(copy, {
    random: { below: answer },
    seal: (term, index, proposal) => ({ ...proposal, term, index, bytes: new Uint8Array(answer()) }),
    readMembership: (payload) => serversIn(decodeMembers(payload)),
  });
  isMade = true;
  const steps: Step[] = [];
  let before = namedFacts(core);
  let settled: Settled | null = null;
  for (let input = tape.input(); input !== null; input = tape.input()) {
    const isSettled = settled === null && before.durable === before.log;
    if (isSettled) settled = settledAt(core, before);
    const effects = core.step(input);
    const after = namedFacts(core);
    const step = { node, atMs: tape.atMs, input, effects, before, after };
    steps.push(step);
    if (isSettled && settled !== null) settled = { ...settled, next: step };
    before = after;
  }
  return { node, settled, steps, end: core.copy() };
}

/** To the core a server is a name and a folder; to people it is a name. */
function namedFacts(core: Raft): CoreFacts {
  const { vote, leader, voters, ...facts } = factsOf(core);
  const name = (id: NodeId | null): NodeId | null => (id === null ? null : nodeOf(id));
  return { ...facts, vote: name(vote), leader: name(leader), voters: voters.map(nodeOf) };
}

function settledAt(core: Raft, facts: CoreFacts): Settled {
  const { role } = JSON.parse(core.copy()) as { readonly role: { readonly comparedIndex?: number } };
  const match = Object.fromEntries(core.peers.map(({ id, matchIndex }) => [nodeOf(id), matchIndex]));
  return { facts, terms: termsOf(core), verified: role.comparedIndex ?? 0, match, next: null };
}
