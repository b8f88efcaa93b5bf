/* Requests that arrive before a cluster has the version of the rules that they need. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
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

describe("a request that needs a version above the cluster's", () => {
  const CLOSE = '#x|close|ben|1';

  /** No command needs more than the floor, so `close` and the version before it stand in for such a pair. */
  function connect({ isStarting }: { readonly isStarting: boolean }) {
    const pipe = newCluster({ isStarting: () => isStarting });
    pipe.cluster.machine.behaviourChanged(FLOOR - 1);
    const gate = vi.spyOn(pipe.n1.service, 'isBelowFloor', 'get').mockReturnValue(false);
    onTestFinished(() => gate.mockRestore());
    return { pipe, connection: pipe.connect() };
  }

  it('is refused like an unknown command', () => {
    const { connection } = connect({ isStarting: false });
    expect(connection.send(CLOSE)).toEqual([expect.stringMatching(/^#x\|invalid\|.*"close" is no command/)]);
  });

  it('is refused only for the moment while the cluster starts', () => {
    const { connection } = connect({ isStarting: true });
    expect(connection.send(CLOSE)).toEqual([expect.stringMatching(/^#x\|unavailable\|.*still starting/)]);
  });

  it('runs if a linearizable read shows that the node had missed the upgrade', () => {
    const { pipe, connection } = connect({ isStarting: false });
    connection.sendRaw(`${CLOSE}\n`);
    pipe.n1.turn();

    pipe.cluster.machine.behaviourChanged(FLOOR);
    // Only the command's own rule asks for a login.
    expect(connection.send()).toEqual([expect.stringMatching(/^#x\|denied\|/)]);
  });
});
