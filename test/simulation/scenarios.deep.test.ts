/*
 * Specific fault scenarios on a simulated cluster. `planWithFaults` builds a run with a reliable network and
 * only the listed faults. `runAndCheck` fails if the run breaks an invariant, such as losing an acknowledged
 * write, and returns event counters. The budget `within` destroys at most a minority of the disks, and the
 * cluster must recover. `over` may destroy more, and the cluster must then stop instead of giving wrong
 * answers.
 *
 * A fault begins at `atMs`, and lasts `forMs` or keeps its node down for `downMs`. Its `id` and `luck` decide
 * its random choices, and `keep` is the percentage of unsynced data that survives a crash.
 *
 * Most counters count the events that they are named after. These need an explanation:
 * - `readmitted`: a node that had lost data was accepted as a member again.
 * - `doubts`: a starting node found its log suspect, which means that it may have lost data.
 * - `hints`: a node found that the leader's process was gone, without waiting for the election timeout.
 *
 * A listener, the second argument of `runAndCheck`, sees each event of the run as a `happening`. `IS_DEEP` is
 * set in the deep run.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { IS_DEEP } from '../support/test-depth.ts';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';
import { drawPlan } from './faults/draw-plan.ts';
import type { Fault, Plan } from './faults/plan.ts';
import { MADE_UP_VERSION } from './world/releases.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];

/**
 * All three nodes lose power at once. With `power-and-batch`, each disk also loses a batch that it had
 * confirmed.
 */
const powerCutOnAllNodes = (atMs: number, of: 'power' | 'power-and-batch'): Fault => ({
  id: 1,
  atMs,
  kind: 'crash-all',
  nodes: [n1, n2, n3],
  loss: { of, keep: 50 },
  downMs: 50,
});

/** Damages a node's data folder: `wipe` empties it, and `cut-short` removes up to a third of the log. */
const damage = (
  id: number,
  atMs: number,
  node: typeof n1,
  how: 'wipe' | 'cut-short',
  downMs = 20,
): Fault => ({
  id,
  atMs,
  kind: 'damage',
  node,
  how,
  downMs,
});

/** Gives the clients so little time between their commands that every disk is usually writing. */
const busy = (plan: Plan): Plan => ({ ...plan, thinkMs: 8 });

const SEEDS = [1];

describe('simulated three-node cluster', () => {
  it.each(SEEDS)('readmits a node with a wiped data folder by sending it a snapshot, seed %i', (seed) => {
    const downMs = 300;
    const wipe = damage(1, 500, n2, 'wipe', downMs);

    const counts = runAndCheck(planWithFaults(seed, 'within', [wipe]));

    expect(counts['readmitted']).toBe(1);
    expect(counts['snapshotsSent']).toBeGreaterThan(0);
  });

  it.each(SEEDS)(
    'loses no acknowledged write when one log is truncated, one node lags and one crashes, seed %i',
    (seed) => {
      // n3 lags because of its slow disk. So the entries that n2 loses at 600 ms may be only on n1, which
      // loses power 20 ms later.
      const slowDisk: Fault = { id: 1, atMs: 200, kind: 'slow-disk', node: n3, factor: 100, forMs: 1_000 };
      const truncation = damage(3, 600, n2, 'cut-short');
      const crash: Fault = {
        id: 2,
        atMs: 620,
        kind: 'crash',
        node: n1,
        moment: 'at-once',
        loss: { of: 'power', keep: 0 },
        downMs: 400,
      };

      const counts = runAndCheck(planWithFaults(seed, 'within', [slowDisk, truncation, crash]));

      // n2 found its loss and was readmitted. No other node lost durable data.
      expect(counts).toMatchObject({ doubts: 1, readmitted: 1, voters: 3 });
    },
  );

  it('finds no log suspect after all nodes lose power in the middle of a batch', () => {
    for (let index = 0; index < (IS_DEEP ? 3 : 1); index += 1) {
      const cut = powerCutOnAllNodes(300 + 10 * index, 'power');
      const counts = runAndCheck(busy(planWithFaults(index + 1, 'within', [cut])));
      expect(counts).toMatchObject({ crashesInMidBatch: 3, doubts: 0 });
    }
  });

  it('stays safe when all disks lose a batch that they had confirmed', () => {
    const runs = Array.from({ length: IS_DEEP ? 4 : 1 }, (_, index) => {
      const cut = powerCutOnAllNodes(300 + 10 * index, 'power-and-batch');
      return runAndCheck(busy(planWithFaults(index + 1, 'over', [cut])));
    });

    // By chance, a disk can be idle or its batch can survive. In some run, all three must have been writing,
    // and a node must have found that it had lost a batch.
    const isComplete = ({ crashesInMidBatch, doubts = 0 }: Record<string, number>): boolean =>
      crashesInMidBatch === 3 && doubts > 0;
    expect(runs.filter(isComplete).length).toBeGreaterThan(0);
  });

  it.each(SEEDS)('readmits no node when two of the three data folders are wiped, seed %i', (seed) => {
    const emptied = [damage(1, 500, n1, 'wipe'), damage(2, 505, n3, 'wipe')];
    const counts = runAndCheck(planWithFaults(seed, 'over', emptied));
    expect(counts).toMatchObject({ outages: 1, readmitted: 0 });
  });

  it.each(SEEDS)('keeps its leader while connections are reset every 10 ms, seed %i', (seed) => {
    const pairs = [
      [n1, n2],
      [n2, n3],
      [n3, n1],
    ] as const;
    // The three connections take turns, for 1.8 seconds.
    const resets = Array.from({ length: 180 }, (_, index): Fault => {
      const [a, b] = pairs[index % 3]!;
      return { id: index + 1, atMs: 100 + 10 * index, kind: 'reset-link', a, b };
    });

    let leaders = 0;
    let closedLinks = 0;
    const counts = runAndCheck(planWithFaults(seed, 'within', resets), ({ happening }) => {
      if (happening.kind === 'link' && happening.now === 'the connection was reset') closedLinks += 1;
      if (happening.kind === 'role' && happening.role === 'leader') leaders += 1;
    });

    // Each reset found both directions open again, and closed them.
    expect(closedLinks).toBe(2 * resets.length);
    // Only the first election took place, and no node mistook a reset for the leader's death.
    expect(leaders).toBe(1);
    expect(counts['hints']).toBe(0);
  });

  it.each(SEEDS)("notices that the leader's process is gone before the election timeout, seed %i", (seed) => {
    const crash: Fault = { id: 1, atMs: 700, kind: 'leader', suffers: 'crash', forMs: 500 };
    const counts = runAndCheck(planWithFaults(seed, 'within', [crash]));
    expect(counts['hints']).toBeGreaterThan(0);
    expect(counts['terms']).toBeGreaterThan(1);
  });

  it('stays safe when a leader with an unreplicated removal returns after its successor crashed', () => {
    // The test does not know which node leads or succeeds it. So it tries every pair of a node that
    // crashes (`successor`) and another node whose log is damaged.
    const nodes = [n1, n2, n3];
    const pairs = nodes.flatMap((successor) =>
      nodes.filter((one) => one !== successor).map((one) => [successor, one] as const),
    );

    const runs = pairs.map(([successor, damaged]) => {
      const crash: Fault = {
        id: 4,
        atMs: 610,
        kind: 'crash',
        node: successor,
        moment: 'at-once',
        loss: { of: 'process', keep: 100 },
        downMs: 1_500,
      };
      const faults: readonly Fault[] = [
        // The leader is asked once to remove a voter. `luck` is that voter's position in the list.
        { id: 1, atMs: 500, kind: 'members', change: 'remove-once', luck: nodes.indexOf(successor) },
        // The leader is isolated as it appends the removal. When it returns, the entries committed since
        // then exist only on the crashed node and on the disk that lost them.
        { id: 3, atMs: 500, kind: 'leader', suffers: 'isolation', forMs: 120 },
        crash,
        // The end of the log is lost, along with the marks that would reveal the loss.
        { id: 5, atMs: 610, kind: 'damage', node: damaged, how: 'unmarked', downMs: 1 },
      ];
      const plan = planWithFaults(1, 'within', faults);

      // A snapshot is due only after 1 MiB of log, so the entries stay in the logs.
      const { raft } = plan.settings;
      const snapshots = { ...raft.snapshots, everyLogBytes: 1 << 20 };
      const settings = { ...plan.settings, raft: { ...raft, snapshots } };
      return runAndCheck({ ...plan, settings });
    });

    // `terms` counts the terms that had a leader. In some run, a successor must really have been elected,
    // and the old leader must have lost its removal.
    const isComplete = ({ terms = 0, truncatedMemberships = 0 }: Record<string, number>): boolean =>
      terms > 1 && truncatedMemberships > 0;
    expect(runs.filter(isComplete).length).toBeGreaterThan(0);
  });

  // A `backlog` is a long frame (a message between nodes) that occupies the leader's connections. If it
  // `stalls`, its bytes stop arriving. The elections include the cluster's first one.
  it.each([
    [
      'keeps a leader whose heartbeats overtake a long frame that is still arriving',
      { stalls: false, elections: 1 },
    ],
    ['replaces a leader whose connections stall behind a long frame', { stalls: true, elections: 2 }],
  ] as const)('%s', (_, { stalls, elections }) => {
    const backlog: Fault = { id: 1, atMs: 300, kind: 'backlog', node: 'leader', stalls, forMs: 500 };

    let leaders = 0;
    const counts = runAndCheck(planWithFaults(1, 'within', [backlog]), ({ happening }) => {
      if (happening.kind === 'role' && happening.role === 'leader') leaders += 1;
    });

    expect(counts['overtakingFrames']).toBeGreaterThan(0);
    expect(leaders).toBe(elections);
  });

  it.each(SEEDS)('raises the version on every node after a rolling upgrade, seed %i', (seed) => {
    const rollingUpgrade: Fault = { id: 1, atMs: 400, kind: 'roll', everyMs: 150 };

    const counts = runAndCheck(planWithFaults(seed, 'within', [rollingUpgrade]));

    // Each of the three nodes reports that the version was raised.
    expect(counts['raised']).toBeGreaterThanOrEqual(3);
    expect(counts['rulesVersion']).toBe(MADE_UP_VERSION);
  });

  it.each(SEEDS)(
    'reports low disk space while two disks are full, and recovers afterwards, seed %i',
    (seed) => {
      const full: Fault = { id: 1, atMs: 300, kind: 'full-disks', nodes: [n1, n2], forMs: 1_500 };
      const counts = runAndCheck(planWithFaults(seed, 'within', [full]));
      // `short` counts the reports of low disk space.
      expect(counts['short']).toBeGreaterThan(0);
    },
  );
});

describe('simulated five-node cluster', () => {
  it.each([1, 2])('shrinks to one voter and grows back to five, seed %i', (seed) => {
    // The theme sets up five nodes. Its random faults are replaced by a single `shrink`, in which the
    // operator removes all members but one, and then adds those four again.
    const drawn = drawPlan(seed, { nodes: null, steps: null, budget: 'within', theme: 'shrunk to one' });
    const { gate: _, ...settings } = drawn.settings;
    const faults = [{ id: 1, atMs: 200, kind: 'shrink', luck: seed }] as const;

    let wasAlone = false;
    const counts = runAndCheck({ ...drawn, settings, forMs: 1_200, faults }, ({ happening }) => {
      wasAlone ||= happening.kind === 'operator' && happening.what === 'has one member left';
    });

    expect(wasAlone).toBe(true);
    expect(counts['voters']).toBe(5);
  });
});
