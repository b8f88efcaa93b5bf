/* Requests that arrive before a cluster has reached the floor of the rules. */

import { expect, it, vi } from 'vitest';
import { ChatMachine } from '../../../src/chat/chat-machine.ts';
import { FLOOR } from '../../../src/chat/version-table.ts';
import { RULES } from '../../../src/chat/versions.ts';
import type { PipeContext } from '../../../src/transport/pipe/pipe-context.ts';
import { PipeHarness } from './pipe-harness.ts';

/** A chat whose rules are not raised yet. */
function newCluster(services: Partial<PipeContext>): PipeHarness {
  const upgrade = vi.spyOn(ChatMachine.prototype, 'behaviourChanged').mockReturnValueOnce();
  const pipe = new PipeHarness({}, {}, RULES, undefined, [], services);
  upgrade.mockRestore();
  return pipe;
}

it('a new cluster dates an account that is requested below the floor, and created after the rise', () => {
  const clock = { nowMs: () => 0, wallTimeMs: () => Date.UTC(2027, 4, 1) };
  const pipe = newCluster({ clock });

  pipe.n1.connect().sendRaw('1|ann\n');
  pipe.n1.turn();
  pipe.cluster.machine.behaviourChanged(FLOOR);
  pipe.settle();

  expect(pipe.cluster.machine.people().byName('ann')).toMatchObject({ createdMs: clock.wallTimeMs() });
});
