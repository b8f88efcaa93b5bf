/*
 * Generates the steps of a run. A step is only a kind and a seed. Its details are drawn when it is played,
 * from what the chat holds then, so a run stays valid when other steps are removed.
 */

import * as fc from 'fast-check';
import { LOGGED_COMMANDS, type CommandBody } from '../../../../src/chat/commands/index.ts';
import { Dice } from '../../../chat/privacy/dice.ts';
import { ACTIONS, type ActionName } from './actions.ts';

export type StepKind = CommandBody['kind'] | ActionName;

export interface Step {
  readonly kind: StepKind;
  readonly seed: number;
}

export interface Plan {
  /** Decides the start of the chat, and the sizes of the node's pages. */
  readonly seed: number;
  readonly steps: readonly Step[];
}

/** Every command that the log may hold, and every action. */
export const STEP_KINDS: readonly StepKind[] = [
  ...LOGGED_COMMANDS.map(({ kind }) => kind as CommandBody['kind']),
  ...(Object.keys(ACTIONS) as ActionName[]),
];

/** How often a kind is drawn. One that is not listed has the weight 1. */
const WEIGHTS: Readonly<Partial<Record<StepKind, number>>> = {
  send: 14,
  reply: 8,
  comment: 8,
  edit: 8,
  erase: 7,
  react: 8,
  unreact: 4,
  pin: 5,
  unpin: 2,
  file: 5,
  files: 4,
  join: 6,
  leave: 3,
  remove: 2,
  rank: 2,
  'hand-on': 2,
  topic: 2,
  room: 5,
  read: 5,
  unread: 3,
  star: 3,
  notify: 3,
  mute: 2,
  follow: 4,
  'activity-read': 2,
  'thread-read': 2,
  close: 3,
  block: 3,
  unblock: 3,
  profile: 5,
  found: 2,
  invite: 4,
  add: 5,
  bring: 2,
  'import in batches': 3,
  'change a shown message': 6,
  'post and edit': 4,
  'delete an account': 3,
  delivered: 3,
  search: 3,
  operate: 6,
  'open a conversation': 7,
  'open a room': 3,
  'leave as a message arrives': 2,
  'open Activity': 3,
  'open a thread': 5,
  'follow a link': 3,
  scroll: 2,
  write: 8,
  'begin a reply': 5,
  'send a command': 10,
  'mark as read': 2,
  'read threads': 3,
  'mute a thread': 2,
  'switch windows': 4,
  'delete by date': 2,
  'purge an account': 2,
  'rename a room': 4,
  flood: 2,
  disconnect: 5,
  stall: 2,
  'go silent': 2,
  reconnect: 8,
  'load a snapshot': 2,
  wait: 4,
};

/** These make the page load everything again, or take long. They are not drawn as calm steps. */
const TURBULENT: readonly StepKind[] = [
  'disconnect',
  'stall',
  'go silent',
  'write on a bad link',
  'slow down',
  'reconnect',
  'wait',
  'reload',
  'load a snapshot',
  'flood',
  'jump far back',
  'race with replies',
  'read threads',
  'check',
  'compare',
];
/** No kind is more frequent than this in a calm stretch, so that each gets its turn. */
const MAX_CALM_WEIGHT = 5;

/**
 * A run has this many rounds. Each begins with calm steps, after each of which the page is checked. Then come
 * a race, writing on a bad link, steps that overlap, and a comparison with a new page.
 */
const ROUNDS = 3;
const CALM_STEPS = 16;
const OVERLAPPING_STEPS = 24;
/** How the overlapping steps begin. On a slow network, they may meet a page that is still loading. */
const BUSY_STARTS: readonly (readonly StepKind[])[] = [
  [],
  [],
  ['slow down'],
  ['slow down', 'reload'],
  ['slow down', 'disconnect', 'reconnect'],
];
/** A run makes one kind in eight this many times as frequent, so that rare kinds meet each other. */
const FAVOURED = 6;

const weightsBy = (weightOf: (kind: StepKind) => number): Record<StepKind, number> =>
  Object.fromEntries(STEP_KINDS.map((kind) => [kind, weightOf(kind)])) as Record<StepKind, number>;

function drawPlan(seed: number): Plan {
  const dice = new Dice(seed);
  const usual = (kind: StepKind): number => WEIGHTS[kind] ?? 1;
  const calm = weightsBy((kind) => (TURBULENT.includes(kind) ? 0 : Math.min(usual(kind), MAX_CALM_WEIGHT)));
  const overlapping = weightsBy((kind) => usual(kind) * (kind !== 'compare' && dice.oneIn(8) ? FAVOURED : 1));

  // The page misses some calm steps, because it is disconnected.
  const drawCalm = (): readonly StepKind[] => {
    const kind = dice.oneIn(6) ? 'change a shown message' : dice.weighted(calm);
    return dice.oneIn(6) ? ['disconnect', kind, 'check'] : [kind, 'check'];
  };
  const drawRound = (): readonly StepKind[] => [
    ...Array.from({ length: CALM_STEPS }, drawCalm).flat(),
    'race with replies',
    'write on a bad link',
    ...dice.among(BUSY_STARTS)!,
    ...Array.from({ length: OVERLAPPING_STEPS }, () => dice.weighted(overlapping)),
    'compare',
  ];
  // The world makes the last comparison itself, so that shrinking cannot remove it.
  const kinds = Array.from({ length: ROUNDS }, drawRound).flat().slice(0, -1);
  return { seed, steps: kinds.map((kind) => ({ kind, seed: dice.below(2 ** 30) })) };
}

/** How far shrinking has got. It removes the `size` steps before `end`, and then tries earlier ones. */
interface Progress {
  readonly size: number;
  readonly end: number;
}

function* smallerPlans(plan: Plan, { size, end }: Progress): Generator<fc.Value<Plan>> {
  for (; size >= 1; size >>= 1, end = plan.steps.length) {
    for (; end > 0; end -= size) {
      const start = Math.max(0, end - size);
      yield new fc.Value({ ...plan, steps: plan.steps.toSpliced(start, end - start) }, { size, end: start });
    }
  }
}

/** Generates plans, and shrinks them by removing ever smaller groups of steps. */
class PlanArbitrary extends fc.Arbitrary<Plan> {
  generate(random: fc.Random): fc.Value<Plan> {
    return new fc.Value(drawPlan(random.nextInt(0, 2 ** 31 - 1)), undefined);
  }

  canShrinkWithoutContext(_value: unknown): _value is Plan {
    return false;
  }

  shrink(plan: Plan, progress: unknown): IteratorObject<fc.Value<Plan>> {
    const { length } = plan.steps;
    return smallerPlans(
      plan,
      (progress as Progress | undefined) ?? { size: Math.ceil(length / 2), end: length },
    );
  }
}

export const plans: fc.Arbitrary<Plan> = new PlanArbitrary();
