/*
 * Random simulated runs. Each seed determines the cluster size, the client workload and the faults. A run
 * fails if it breaks a Raft invariant, disagrees with the reference model of the chat, or does not recover.
 * The budget `within` destroys at most a minority of the disks; `over` destroys more. The simulated operator
 * repairs only a disk that returns wrong bits, and empties a folder that is another cluster's or that blocks
 * a start.
 *
 * A run has one, three, or five nodes and their clients in one process. Raft, the log, the chat, the pipe
 * service, and the client are real. Time, network, disks, and crashes are simulated.
 *
 * The settings start from a real node's defaults (`world/real-settings.ts`), and most sizes and times are
 * then made smaller. Nodes open their folders as the product does. Segments are small, so a node often starts
 * on a long log and leaves its commands on disk. Most runs have a membership gate, which objects to additions
 * and postpones removals.
 *
 * Every cluster begins at version 1 of the rules, and its first leader raises it to the floor. Clients and
 * faults do not wait for that. Some runs are upgraded further, to a made-up version (`world/releases.ts`).
 * About half of the runs with rooms have a guest. `faults/draw-plan.ts` has the shares.
 *
 * A run checks these properties:
 * - Raft's invariants (`invariants/`) hold after every event.
 * - The driver gives each request one true answer (`driver.ci.test.ts`).
 * - Users see the same messages, in the same order, as in the reference model. Nothing that was reported as
 *   not done happens.
 * - Below the floor, no command is decided, and a node tells its clients nothing about the chat.
 * - A guest learns of no stranger and of no other room (`oracle/guest-checks.ts`).
 * - Every result and state matches a state machine that applies the same log without faults.
 * - With a majority of the disks intact, nothing acknowledged is lost, and the cluster recovers after the
 *   faults. It elects a leader within a fixed number of ticks, a write and a read succeed, and all members
 *   converge.
 * - With fewer, as in about one run in eight, no client gets a wrong result. A node that refuses to start
 *   reports why, and leaves its disk unchanged.
 * - A ping is answered with `ok` only after a read that a majority has confirmed, and only if the client's
 *   floor, the number below which it has confirmed all results, is in the log. Runs vary how often clients
 *   ping, and after how many room lines they acknowledge.
 * - Imports and email keep the guarantees in `oracle/import-and-email-checks.ts`.
 * - After the faults stop, every node's queue of commands drains, and deleted accounts leave their rooms.
 *
 * A failing run is shrunk, and saved in `regressions/`, which the deep run replays. The file holds its whole
 * plan, so later changes to the simulator don't alter its faults or settings. `trace/README.md` describes a
 * run's trace for other tools.
 *
 * Uploaded files have their own simulator in `files/`, and `replacement-restarts.ci.test.ts` checks that
 * replacing a node loses none.
 */

import { describe, it } from 'vitest';
import { randomRuns } from '../support/test-depth.ts';
import { expectNoFailure, seedRanges } from './expect-passes.ts';

/** For longer runs, use `npm run simulate -- --for 8h`. */
const RUNS = randomRuns(48);
const RUNS_OVER_BUDGET = randomRuns(16);

describe('simulated cluster under random faults', () => {
  it.each(seedRanges(RUNS))('holds all invariants, seeds %i to %i', (first, last) => {
    expectNoFailure(first, last, 'within');
  });
});

describe('simulated cluster that loses a majority of its disks', () => {
  it.each(seedRanges(RUNS_OVER_BUDGET))(
    'gives no wrong answers, refuses with a clear error and deletes nothing, seeds %i to %i',
    (first, last) => {
      expectNoFailure(first, last, 'over');
    },
  );
});
