/*
 * Simulated runs in which reads of log entries fail or hang. `runAndCheck` fails if a run breaks an invariant
 * or the cluster does not recover.
 *
 * `planWithFaults(seed, budget, faults)` builds a run with only these faults, and `drawPlan` one with random
 * faults. The budget 'within' means that the cluster must recover.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';
import { drawPlan, nodeIds } from './faults/draw-plan.ts';
import type { Fault } from './faults/plan.ts';
import { seedsOfRuns } from '../support/generated-runs.ts';

const [n1, n2, n3, n4] = [nodeId('n1'), nodeId('n2'), nodeId('n3'), nodeId('n4')];

const crash = (id: number, atMs: number, node: typeof n1, downMs: number): Fault => ({
  id,
  atMs,
  kind: 'crash',
  node,
  moment: 'at-once',
  loss: { of: 'process', keep: 100 },
  downMs,
});

describe('simulated cluster with unreadable logs', () => {
  it.each(seedsOfRuns(4))('holds all invariants under random read faults, seed %i', (seed) => {
    runAndCheck(drawPlan(seed, { nodes: null, steps: 6_000, budget: 'within', theme: 'unreadable logs' }));
  });

  it.each(['fail', 'hang'] as const)(
    'replaces a leader whose log reads %s while the majority needs those entries',
    (how) => {
      // n1 becomes the leader, and n2 and n3 fall behind. Once n4 is down, a majority needs one of them to
      // catch up from n1's disk.
      const plan = planWithFaults(1, 'within', [
        ...nodeIds(5).map((node, n): Fault => ({ id: 10 + n, atMs: 100, kind: 'transfer', node, to: n1 })),
        crash(1, 200, n2, 200),
        crash(2, 200, n3, 200),
        { id: 3, atMs: 350, kind: 'stall-reads', node: n1, how, restarts: false, forMs: 400 },
        crash(4, 420, n4, 300),
      ]);

      // Without snapshots, and with no log kept in memory, n1 must read what n2 and n3 lack from its disk.
      const { raft } = plan.settings;
      const snapshots = { ...raft.snapshots, everyLogBytes: 1_000_000_000 };
      const settings = { ...plan.settings, raft: { ...raft, snapshots, keptLogBytes: 0 } };

      // Run with five nodes, and collect the leaders that step down because of their disks.
      const stalledLeaders: string[] = [];
      runAndCheck({ ...plan, nodes: 5, thinkMs: 8, settings }, ({ happening }) => {
        if (happening.kind === 'role' && happening.reason === 'disk-stalled')
          stalledLeaders.push(happening.node);
      });

      expect(stalledLeaders).toEqual([n1]);
    },
  );
});
