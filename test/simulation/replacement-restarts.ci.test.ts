/*
 * Nodes stop, start and change leaders while n1 is being replaced. `ReplacementWorld` checks that its removal
 * loses no file. This file checks that the replacement ends, or else says what it waits for. Only a possible
 * last copy of a file may need an operator. The Raft driver, the removal guard and the file keeper are real.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../src/base/ordered-log.ts';
import { assertCoveringAsync } from '../support/assert-covering.ts';
import { randomRuns } from '../support/test-depth.ts';
import { OLD, ReplacementWorld, type Copy } from './files/replacement-world.ts';

/** Enough for a node to ask all others for each file that it lacks. */
const ROUND_STEPS = 15;
/** Enough for an election, and for several of the longest pauses between two fetches. */
const FINAL_STEPS = 300;

interface Event {
  readonly kind: 'stop-old' | 'start-old' | 'stop' | 'start' | 'restart-all' | 'transfer' | 'toggle-copying';
  /** Chooses the node, for the kinds that need one. */
  readonly node: number;
  /** The steps until the next event. */
  readonly steps: number;
}

const events: fc.Arbitrary<Event> = fc.record({
  kind: fc.constantFrom(
    'stop-old',
    'start-old',
    'stop',
    'start',
    'restart-all',
    'transfer',
    'toggle-copying',
  ),
  node: fc.nat(11),
  steps: fc.nat(15),
});

const anyCopy = fc.constantFrom<Copy>('intact', 'damaged', 'absent');
const badCopy = fc.constantFrom<Copy>('damaged', 'absent');

/** One file's copies. Half of the files are intact on the old node at most. */
function copiesOn(size: number): fc.Arbitrary<readonly Copy[]> {
  const withOthers = (other: fc.Arbitrary<Copy>) =>
    fc.tuple(anyCopy, ...Array.from({ length: size - 1 }, () => other));
  return fc.oneof(withOthers(anyCopy), withOthers(badCopy));
}

const plans = fc.constantFrom(1, 2, 3, 3, 5).chain((size) =>
  fc.record({
    size: fc.constant(size),
    files: fc.array(copiesOn(size), { minLength: 1, maxLength: 3 }),
    events: fc.array(events, { maxLength: 8 }),
    // In a smaller cluster, the others are no majority before the new node votes.
    diesForGood: size < 3 ? fc.constant(false) : fc.boolean(),
  }),
);

const reached = {
  'the old node returns with a last copy': false,
  'all nodes restart during the wait': false,
  'the leader changes while the old node is down with a last copy': false,
  'a dead node is replaced without an operator': false,
  'a dead node is replaced although a file was lost before': false,
  'an operator gives up a last copy': false,
};

/** Plays the event, and returns the nodes that it has stopped. */
async function play(world: ReplacementWorld, { kind, node, steps }: Event): Promise<readonly NodeId[]> {
  const { nodes, leader, postponed } = world;
  const target = kind.endsWith('-old') ? OLD : nodes[node % nodes.length]!;
  const targets = kind === 'restart-all' ? nodes : [target];
  const stopped = kind === 'restart-all' || kind.startsWith('stop') ? targets : [];
  const started = kind === 'restart-all' || kind.startsWith('start') ? targets : [];

  for (const id of stopped) world.stop(id);
  for (const id of started) world.start(id);
  if (kind === 'transfer') world.transferTo(target);
  if (kind === 'toggle-copying') world.canCopy = !world.canCopy;
  await world.run(steps);

  if (postponed !== undefined && kind === 'restart-all') reached['all nodes restart during the wait'] = true;
  if (postponed?.lastCopies !== undefined && started.includes(OLD))
    reached['the old node returns with a last copy'] = true;
  if (postponed !== undefined && world.postponed?.lastCopies !== undefined && world.leader !== leader)
    reached['the leader changes while the old node is down with a last copy'] = true;
  return stopped;
}

/** @param wasSeenLost whether a running node must know that the file with this index has no intact copy. */
async function finishWithoutOld(
  world: ReplacementWorld,
  wasSeenLost: (file: number) => boolean,
): Promise<void> {
  world.stop(OLD);
  const isInDoubt = world.holders.some((holders, file) =>
    holders.length === 0 ? !wasSeenLost(file) : holders.every((node) => node === OLD),
  );

  if (!isInDoubt) {
    await world.run(FINAL_STEPS);
    reached['a dead node is replaced without an operator'] = true;
    if (world.holders.some((holders) => holders.length === 0))
      reached['a dead node is replaced although a file was lost before'] = true;
    return;
  }

  const asksOperator = (): boolean => world.postponed?.why.includes(`members remove ${OLD}`) === true;
  await world.run(FINAL_STEPS, asksOperator);
  // The nodes may have noticed a loss during the events.
  if (world.isRemoved) return;
  expect(asksOperator(), world.postponed?.why).toBe(true);

  // The pause lets the leader survey the nodes that have just started.
  await world.run(ROUND_STEPS);
  for (let step = 0; step < FINAL_STEPS && !world.isRemoved; step += 1) {
    world.requestRemoval();
    await world.run(1);
    reached['an operator gives up a last copy'] = true;
  }
}

describe('a replacement during which nodes restart', () => {
  it('loses no file, and needs an operator only if a dead node may have a last copy', async () => {
    const property = fc.property(plans, async (plan) => {
      const world = new ReplacementWorld(plan.size, plan.files);
      await world.run(ROUND_STEPS);
      await world.beginReplacement();

      const stopped = new Set([OLD]);
      for (const event of plan.events) {
        for (const node of await play(world, event)) stopped.add(node);
        if (world.isRemoved) return;
      }

      // A node that lacked a file from the start has asked all others for it, and knows until it restarts.
      const wasSeenLost = (file: number): boolean =>
        plan.files[file]!.some((copy, at) => copy === 'absent' && !stopped.has(world.nodes[at]!));

      world.canCopy = true;
      for (const node of world.nodes) world.start(node);
      await (plan.diesForGood ? finishWithoutOld(world, wasSeenLost) : world.run(FINAL_STEPS));
      expect(world.isRemoved, world.postponed?.why).toBe(true);
    });

    await assertCoveringAsync(property, randomRuns(1_200), () => reached);
  });
});
