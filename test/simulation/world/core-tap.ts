import type { Effect } from '../../../src/raft/core/effect.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';

/**
 * Wraps the core's `step`. `onInput` runs before each input is processed. `onStep` runs after each step,
 * before its effects are carried out.
 */
export function tapCore(
  core: Raft,
  onInput: (input: Input) => void,
  onStep: (input: Input, effects: readonly Effect[]) => void,
): void {
  const step = core.step.bind(core);
  core.step = (input) => {
    onInput(input);
    const effects = step(input);
    onStep(input, effects);
    return effects;
  };
}
