/*
 * A replica on a real folder applies a burst of slow commands. They are proposed together, so they share one
 * log entry. The replica applies that entry in parts, and yields to the event loop between them. A *turn* is
 * one pass of the event loop.
 *
 * `ListMachine` appends each command to a list, and returns the list's length.
 */

import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startReplica, type CommittedCommand } from '../../../src/raft/index.ts';
import { ListMachine } from '../testing/list-machine.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const COMMANDS = 200;
const COMMAND_MS = 2;
/** The start of the replica's hash after the whole burst: the machine's own, `200:`. */
const HASH_AFTER_BURST = new RegExp(`^${COMMANDS}:`);

/** Each command advances the process's clock, so that the test does not depend on the machine's speed. */
class SlowMachine extends ListMachine {
  /** How often `stateHash` was called. */
  hashes = 0;
  spentMs = 0;
  onApply = (): void => undefined;

  override apply(command: CommittedCommand): number {
    this.spentMs += COMMAND_MS;
    this.onApply();
    return super.apply(command);
  }

  /** The number of applied commands, and a colon. */
  override stateHash(): string {
    this.hashes += 1;
    return `${this.items.length}:`;
  }
}

/**
 * Starts a cluster of one node, and proposes the burst. `before` is the status before it. `first` resolves
 * when its first command is applied, and `all` when every command is.
 */
async function startBurst() {
  const machine = new SlowMachine();
  const realNow = performance.now.bind(performance);
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + machine.spentMs);

  const replica = await startReplica({
    id: 'n1',
    nodes: ['n1'],
    folder: join(temporaryFolder(), 'n1'),
    machine,
    network: () => ({ send: () => undefined, setPeers: () => undefined }),
    electionTimeoutMs: 600,
  });
  onTestFinished(async () => {
    await replica.kill();
    clock.mockRestore();
  });

  const before = await replica.waitFor(({ ready }) => ready);
  const results = Array.from({ length: COMMANDS }, () => replica.propose(Uint8Array.of(1)));
  return { machine, replica, before, first: results[0]!, all: Promise.all(results) };
}

describe('a burst of commands', () => {
  it('yields to the event loop after a few of them, and applies each once and in order', async () => {
    const { machine, all } = await startBurst();

    // A microtask runs only after the replica has returned, which ends a run of commands.
    let commandsInRun = 0;
    let longestRun = 0;
    const endRun = (): void => {
      commandsInRun = 0;
    };
    machine.onApply = () => {
      if (commandsInRun === 0) queueMicrotask(endRun);
      commandsInRun += 1;
      longestRun = Math.max(longestRun, commandsInRun);
    };

    expect(await all).toEqual(Array.from({ length: COMMANDS }, (_, at) => at + 1));
    // A run ends after a few milliseconds, and each command takes two.
    expect(longestRun).toBeLessThanOrEqual(5);
  });

  it('does not call stateHash, which may be slow', async () => {
    const { machine, all } = await startBurst();
    machine.hashes = 0;
    await all;
    expect(machine.hashes).toBe(0);
  });

  it('has no hash in the status while its entry is partly applied', async () => {
    const { replica, before, first, all } = await startBurst();

    await first;
    expect(replica.status()).toMatchObject({ appliedIndex: before.appliedIndex, stateHash: null });

    await all;
    expect(replica.status().stateHash).toMatch(HASH_AFTER_BURST);
  });
});
