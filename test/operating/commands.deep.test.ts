/*
 * An operator's command that succeeds has told the truth, and one that fails has lost nothing and names the
 * cause. `TEST_SEED` and `OPERATING_RUNS` select other runs.
 *
 * A plan decides its whole run, including the elections, because `host/` replaces time, threads and chance.
 *
 * The test runs `backup`, `backup --verify`, `backup --nightly`, `restore`, `recover`, `join`,
 * `members replace`, `members remove`, `restart`, `snapshot`, `import`, `export`, and `users export` in
 * random order. A chat starts with one node, or with three on one, two, or three machines. A model records
 * what was acknowledged. Each command gets a "round" with the steps below.
 *
 * 1. A user posts messages and files, and deletes some.
 * 2. Troubles begin, such as a dead node, a partition, a full disk, a damaged file, or a jump of a clock.
 *    `plan.ts` lists them.
 * 3. The command runs repeatedly, and is interrupted at different steps: by a kill, a full or failing disk, a
 *    stalled or full output, or a post. `backup --verify`, `export`, and `import` also get damaged inputs.
 * 4. After exit code 0, the command's output must match the model and the disks. Its files must be synced.
 * 5. After a failure, nothing may be lost, and the message must name a cause that exists. Once the troubles
 *    end, the command must succeed.
 *
 * A partition leaves a stale minority, or a deposed leader with a longer log of an older term. `recover` must
 * keep every acknowledged post and file that is still on its machine, unless the operator names a stale node.
 * In some rounds, it is killed before each of its renames. `situations.ts` lists what the runs must reach. A
 * cluster of three or more also gets a rolling restart, with `restart` on all machines at once.
 *
 * Nodes, commands, folders, and sockets are real, and share one process. Only systemd and `ssh` are
 * stand-ins. `host/` gives each node and command its own machine, and can kill it. Its clock jumps ahead
 * whenever everything waits, so the product keeps its real timeouts, and the test doesn't sit through them. A
 * trouble may block a command for over a minute, so for such a command the clock speeds up after seven
 * seconds. The work of threads runs in the main one, and all random values come from the seed.
 *
 * A failure prints the seed, the round's commands with their output, and the plan without the rounds that it
 * doesn't need. With the same sources and Node.js, a seed repeats a run.
 */

import process from 'node:process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SEED } from '../support/seed.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import type { Plan } from './plan.ts';
import { Planner } from './planner.ts';
import { PlayerProcess } from './player-process.ts';
import { commandsFor, requiredSituations, stillMissing } from './situations.ts';

const RUNS = Number(process.env['OPERATING_RUNS'] ?? (IS_DEEP ? 12 : 4));
/** If this many further runs miss a situation, the generator no longer produces it. */
const MAX_EXTRA_RUNS = 30;

describe("the operator's commands", () => {
  let player: PlayerProcess;

  beforeAll(async () => {
    player = new PlayerProcess();
    await player.build();
  });
  afterAll(() => player.close());

  /** Leaves out each round without which the plan still fails, and reports the last failure. */
  async function shrink(plan: Plan, failure: string): Promise<string> {
    let smallest = { plan, failure };

    // `npm run mutants` needs only the verdict.
    for (const round of process.env['TEST_SHRINKING'] === 'off' ? [] : plan.rounds.toReversed()) {
      const shorter = { ...plan, rounds: smallest.plan.rounds.filter((other) => other !== round) };
      const played = await player.play(shorter);
      if (played.failure !== null) smallest = { plan: shorter, failure: played.failure };
    }
    return `${smallest.failure}\n\nThe plan: ${JSON.stringify(smallest.plan)}`;
  }

  it('tell the truth when they succeed, and lose nothing and name the cause when they fail', async () => {
    const planner = new Planner(SEED);
    let missing = await requiredSituations();

    for (let run = 1; run <= RUNS || (missing.length > 0 && run <= RUNS + MAX_EXTRA_RUNS); run += 1) {
      // A further run has only the commands that still miss a situation.
      const plan = run <= RUNS ? planner.next(missing) : planner.next(missing, commandsFor(missing));
      const { failure, reached } = await player.play(plan);
      if (failure !== null) expect.fail(`TEST_SEED=${SEED}, run ${run}: ${await shrink(plan, failure)}`);

      missing = stillMissing(missing, reached);
    }

    expect(missing, 'no run has reached these situations').toEqual([]);
  });

  it('refuse a restart after a full disk has kept another node from returning', async () => {
    const round = {
      command: 'restart',
      choices: { isEverywhere: true },
      node: 0,
      traffic: [],
      troubles: [{ kind: 'full-disk', node: null, file: 0, damage: 'emptied', spared: 1 }],
      laterTraffic: [],
      interruptions: [{ kind: 'traffic', gap: 0, node: 1, traffic: { kind: 'deletion', post: 9 } }],
    } as const;

    const { failure } = await player.play({ seed: 1_669_378_028, layout: 'aba', rounds: [round] });
    expect(failure).toBeNull();
  });

  it('save a backup that lacks a lost file, while a follower is a few entries behind', async () => {
    // The restore loses a file for good. A message then arrives just before the backup's snapshot.
    const plan: Plan = {
      seed: -1802104487,
      layout: 'aaa',
      rounds: [
        {
          command: 'restore',
          choices: { name: 'mon', namesNode: false, damages: [{ part: 'file', file: 3, damage: 'cut-off' }] },
          node: 7,
          traffic: [{ kind: 'file', bytes: 100000 }],
          troubles: [
            { kind: 'leader-deposed', node: null, file: 0, damage: 'emptied', spared: 2 },
            { kind: 'damaged-copies', node: 5, file: 7, damage: 'emptied', spared: 0 },
          ],
          laterTraffic: [],
          interruptions: [],
        },
        {
          command: 'backup',
          choices: { name: 'tue', asks: true, damages: [] },
          node: 7,
          traffic: [{ kind: 'deletion', post: 6 }],
          troubles: [{ kind: 'uneven-snapshots', node: 0, file: 9, damage: 'cut-off', spared: 1 }],
          laterTraffic: [{ kind: 'message' }],
          interruptions: [{ kind: 'traffic', gap: 0, node: 3, traffic: { kind: 'message' } }],
        },
      ],
    };

    expect((await player.play(plan)).failure).toBeNull();
  });
});
