import type { NodeId } from '../../ordered-log/index.ts';
import type { RoleName } from '../../raft/core/effect.ts';
import { nodeOf } from '../../raft/driver/node-core.ts';
import { explain, inShort, type Explained } from './explain.ts';
import type { Judgement } from './judge.ts';
import type { Step } from './run-again.ts';
import type { Delivery, TimeLine } from './time-line.ts';

/** What the page draws. */
export interface Story {
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly isRecorded: boolean;
    /** Before the first row. */
    readonly role: RoleName;
  }[];
  readonly isHandOver: boolean;
  readonly rows: readonly Row[];
  readonly arrows: readonly Arrow[];
  readonly before: { readonly leader: NodeId | null; readonly term: number };
  readonly after: { readonly leader: NodeId; readonly term: number };
  /** From the last that was heard of the old leader to the first entry that the new one committed. */
  readonly tookMs: number;
}

interface Row extends Explained {
  readonly node: number;
  readonly atMs: number;
  readonly role: RoleName;
  readonly term: number;
  /** Term, role, vote and commit index after the step, and which of them it changed. */
  readonly facts: readonly (readonly [name: string, value: string, isNew: boolean])[];
  readonly verdict: 'legal' | 'illegal' | 'not judged';
}

interface Arrow {
  readonly from: number;
  readonly to: number;
  /** Rows; null: that step has none. */
  readonly sent: number | null;
  readonly arrived: number | null;
  readonly kind: string;
  readonly text: string;
}

/** The last election; null if none is recorded. */
export function lastElection(
  { steps, deliveries }: TimeLine,
  { legal, rejected }: Judgement,
  members: readonly NodeId[],
): Story | null {
  const all = [...steps.keys()];
  const won = all.findLast(({ effects }) =>
    effects.some((effect) => effect.kind === 'role-changed' && effect.reason === 'election-won'),
  );
  if (won === undefined) return null;
  const noop = won.after.log;
  const arrivals = new Map(deliveries.map((delivery) => [delivery.arrived, delivery]));
  const earlier = all.slice(0, all.indexOf(won));
  // Where the winner enters its term.
  const stands = earlier.findLastIndex(
    (step) => step.node === won.node && step.after.term > step.before.term,
  );
  const isHandOver = reasonOf(all[stands]) === 'asked-to-take-over';
  const isSign = (step: Step): boolean => isWordOfLeader(arrivals.get(step), won.after.term);
  const lastSign = earlier.findLast(isSign);
  const old = (lastSign === undefined ? null : arrivals.get(lastSign)?.from) ?? null;
  // What each of the others heard of the old leader last.
  const signs = members
    .filter((node) => node !== old && !isHandOver)
    .flatMap(
      (node) =>
        earlier.findLast((step) => step.node === node && isSign(step) && arrivals.get(step)?.from === old) ??
        [],
    )
    .toSorted((a, b) => all.indexOf(a) - all.indexOf(b));
  const begin = signs[0] === undefined ? Math.max(0, stands) : all.indexOf(signs[0]);
  // Who came back later has no part in it.
  const there = new Set(earlier.map(({ node }) => node));
  const told = all.slice(begin).flatMap((step, at) => {
    if (signs.includes(step)) return step === signs.at(-1) ? [{ step, explained: silence(signs, old) }] : [];
    const explained = explain(step, noop);
    // Questions that another one still asks, or is answered, lead to nothing once somebody stands for election.
    const isIdle = explained?.phase === 'asking' && (begin + at > stands || isForAnother(step, won.node));
    if (explained === null || isIdle || !there.has(step.node)) return [];
    const isOver = begin + at > earlier.length;
    return [{ step, explained: isOver ? { ...explained, phase: 'leading' as const } : explained }];
  });
  const place = new Map(told.map(({ step }, row) => [step, row]));
  for (const sign of signs) place.set(sign, 0);
  const end = told.findLast(({ step }) => step.node === won.node && step.after.commit >= noop)?.step ?? won;
  const startMs = steps.get(signs.at(-1) ?? all[begin] ?? won) ?? 0;
  const roleAtFirst = (node: NodeId): RoleName =>
    all.slice(0, begin).findLast((step) => step.node === node)?.after.role ?? 'follower';
  const verdictOf = (step: Step): Row['verdict'] =>
    legal.has(step) ? 'legal' : rejected?.step === step ? 'illegal' : 'not judged';
  return {
    nodes: members.map((id) => ({ id, isRecorded: there.has(id), role: roleAtFirst(id) })),
    rows: told.map(({ step, explained }) => ({
      ...explained,
      node: members.indexOf(step.node),
      atMs: (steps.get(step) ?? 0) - startMs,
      role: step.after.role,
      term: step.after.term,
      facts: factsOf(step),
      verdict: verdictOf(step),
    })),
    arrows: arrowsOf(deliveries, place, members),
    isHandOver,
    before: { leader: old, term: signs[0]?.after.term ?? won.before.term },
    after: { leader: won.node, term: won.after.term },
    tookMs: (steps.get(end) ?? 0) - startMs,
  };
}

const reasonOf = (step: Step | undefined): string | undefined =>
  step?.effects.flatMap((effect) => (effect.kind === 'role-changed' ? [effect.reason] : []))[0];

const isWordOfLeader = (delivery: Delivery | undefined, term: number): boolean =>
  delivery !== undefined &&
  (delivery.message.kind === 'append-entries' || delivery.message.kind === 'heartbeat') &&
  delivery.message.term < term;

const silence = (signs: readonly Step[], old: NodeId | null): Explained => ({
  phase: 'silence',
  what: `${old} leads term ${signs[0]?.after.term}, and is heard for the last time`,
  why: `A leader speaks to everybody several times in each election timeout, even if there is nothing new. ${signs.map(({ node }) => node).join(' and ')} wait for its next word.`,
  section: '§5.2',
});

/** It promises its vote to somebody who did not win. */
const isForAnother = ({ input, effects }: Step, winner: NodeId): boolean =>
  input.kind === 'receive' &&
  nodeOf(input.from) !== winner &&
  effects.some(({ kind }) => kind === 'send') &&
  effects.every(({ kind }) => kind !== 'role-changed');

function factsOf({ before, after }: Step): Row['facts'] {
  return [
    ['term', `${after.term}`, after.term !== before.term],
    ['role', after.role, after.role !== before.role],
    ['vote', after.vote ?? 'nobody', after.vote !== before.vote],
    ['commit', `${after.commit} of ${after.log}`, after.commit !== before.commit],
  ];
}

/** Messages that led to a row, and answers that were one of several. */
const arrowsOf = (
  deliveries: readonly Delivery[],
  place: ReadonlyMap<Step, number>,
  members: readonly NodeId[],
): readonly Arrow[] =>
  deliveries.flatMap(({ from, to, message, sent, arrived }) => {
    const row = place.get(arrived);
    const origin = sent === null ? undefined : place.get(sent);
    if (row === undefined && (origin === undefined || message.kind !== 'append-entries-accepted')) return [];
    return [
      {
        from: members.indexOf(from),
        to: members.indexOf(to),
        sent: origin ?? null,
        arrived: row ?? null,
        kind: message.kind,
        text: inShort(message),
      },
    ];
  });
