import { expect } from 'vitest';
import { recomputeBytes } from '../../../src/chat/state/chat-state.ts';
import { NEXT_RULES } from '../../support/next-rules.ts';
import { applyStep, type RawStep } from '../random-log.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { checkConversations } from './conversation-invariants.ts';
import type { ModelCheckedChat } from './random-conversations.ts';

/** Plays the log, and checks that a replica restored before the step `splitAt` ends in the same state. */
export function expectSameAfterSnapshot(
  run: ModelCheckedChat,
  log: readonly RawStep[],
  splitAt: number,
): void {
  run.play(log.slice(0, splitAt));
  const { machine } = run.chat;
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  expect(recomputeBytes(machine.freeze())).toBe(machine.memoryUse().usedBytes);

  const restored = run.chat.withMachine(copyOf(machine, NEXT_RULES));
  expect(restored.machine.stateHash()).toBe(machine.stateHash());

  const stepsBeforeSnapshot = run.steps.length;
  run.play(log.slice(splitAt));
  for (const step of run.steps.slice(stepsBeforeSnapshot)) applyStep(restored, step);

  expect(restored.machine.stateHash()).toBe(machine.stateHash());
  expect(restored.machine.memoryUse()).toEqual(machine.memoryUse());
  expect(machine.recomputeHash()).toBe(machine.stateHash());
  checkConversations(restored.machine, run.checker.model.state.conversations!.pins);
}
