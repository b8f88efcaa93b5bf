import { observedStateOf, type CoreStep } from '../../../src/raft/checker/core-facts.ts';
import type { Input } from '../../../src/raft/core/input.ts';
import type { Raft } from '../../../src/raft/core/raft.ts';

/**
 * From now on `takes` hears of every input of this core before it is taken, and `stepped`, if there is one, of every step before
 * anything that it asks for is carried out.
 */
export function tapCore(
  core: Raft,
  takes: (input: Input) => void,
  stepped: ((step: CoreStep) => void) | null,
): void {
  const step = core.step.bind(core);
  core.step = (input) => {
    takes(input);
    const effects = step(input);
    stepped?.({ input, effects, after: observedStateOf(core) });
    return effects;
  };
}
