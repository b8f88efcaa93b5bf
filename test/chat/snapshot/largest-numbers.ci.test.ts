/*
 * Plays commands of every kind, in which some numbers are the largest that the log can hold. A rule that adds
 * to such a number must not store a sum that a snapshot cannot hold.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { NEWEST } from '../../../src/chat/version-table.ts';
import { NEXT, NEXT_RULES } from '../../support/next-rules.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { AllCommands, kindOf } from '../all-commands.ts';
import { NODE, inspectedChat, isSuccess } from '../inspected-chat.ts';
import { Dice } from '../privacy/dice.ts';
import { applyStep, type Step } from '../random-log.ts';
import { Situations } from '../situations.ts';
import { themedSteps } from '../themed-steps.ts';
import { copyOf } from './snapshot-helpers.ts';

const STEPS = 300;
/** The commands that add a duration or a clock's offset to a time. They get one step in ten. */
const WITH_SUMS = ['operate add', 'operate reset', 'operate invite', 'operate invite-team', 'clock'] as const;

/** Copies a value, and replaces about half of the numbers in it. `replaced` collects their fields' names. */
function withLargest<Value>(value: Value, dice: Dice, replaced: string[], field = ''): Value {
  if (Array.isArray(value)) return value.map((item) => withLargest(item, dice, replaced, field)) as Value;
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value).map(([key, item]) => [key, withLargest(item, dice, replaced, key)]);
    return Object.fromEntries(entries) as Value;
  }
  // The generator counts a client's requests up from its `floor`, and the log could not hold those numbers.
  if (typeof value !== 'number' || field === 'floor' || dice.oneIn(2)) return value;

  replaced.push(field);
  return (Number.MAX_SAFE_INTEGER - dice.below(2)) as Value;
}

it('a state survives a snapshot after commands with the largest numbers', async () => {
  const reached = new Situations();
  await reached.assert(
    fc.property(fc.noBias(fc.nat()), (seed) => {
      const dice = new Dice(seed);
      const { chat, state } = inspectedChat({ storedMessages: 400 }, dice.pick(NEWEST, NEXT));
      chat.advanceTime(1_000);
      const steps = themedSteps(chat, state, dice);
      const commands = new AllCommands(chat, dice, new Set());

      for (let at = 0; at < STEPS; at += 1) {
        const step: Step = dice.oneIn(10)
          ? { kind: 'command', connection: NODE, number: null, body: commands.make(dice.pick(...WITH_SUMS)) }
          : steps.next().value;
        if (step.kind !== 'command' || dice.oneIn(3)) {
          applyStep(chat, step);
          continue;
        }

        const replaced: string[] = [];
        const body = withLargest(step.body, dice, replaced);
        if (!isSuccess(applyStep(chat, { ...step, body })) || replaced.length === 0) continue;

        reached.addAll(replaced.map((field) => `${kindOf(body)}: ${field}`));
        expect(copyOf(chat.machine, NEXT_RULES).stateHash()).toBe(chat.machine.stateHash());
      }
    }),
    randomRuns(60),
    [
      ...['add', 'reset', 'invite', 'invite-team'].map((kind) => `operate ${kind}: forMs`),
      'clock: wallTimeMs',
      'send: wallTimeMs',
    ],
  );
});
