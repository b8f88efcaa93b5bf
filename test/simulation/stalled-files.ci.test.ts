/*
 * Simulated runs in which one file of a node stalls while its other files work, and runs in which a node
 * restarts on a long log. `runAndCheck` fails if a run breaks an invariant or the cluster does not recover,
 * and returns its counters. Its second argument sees each event of the run as a `happening`.
 *
 * `planWithFaults(seed, budget, faults)` builds a run with only these faults, and `drawPlan` one with the
 * random faults of a theme. The budget 'within' means that the cluster must recover. In a plan, clients
 * send commands for `forMs`, and `thinkMs` is the mean time between the commands of one client.
 */

import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { drawPlan } from './faults/draw-plan.ts';
import type { Fault, Plan } from './faults/plan.ts';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];

const planOfTheme = (theme: string, seed: number): Plan =>
  drawPlan(seed, { nodes: null, steps: 8_000, budget: 'within', theme });

describe('simulated node with a stalled file', () => {
  /** Stalls the writes to a file of the follower n2, and counts its log writes meanwhile. */
  function logWritesDuringStall(file: 'log' | 'snapshot'): number {
    const stallMs = 200;
    // Whichever node was elected, it hands the leadership to n1 before the stall.
    const faults: readonly Fault[] = [
      { id: 0, atMs: 100, kind: 'transfer', node: n2, to: n1 },
      { id: 1, atMs: 100, kind: 'transfer', node: n3, to: n1 },
      { id: 2, atMs: 150, kind: 'stall-file', node: n2, file, access: ['writes'], forMs: stallMs },
    ];
    const plan = { ...planWithFaults(1, 'within', faults), forMs: 400, thinkMs: 8 };

    // A 'durable' event is a completed log write. None counts before the stall sets `stallEndUs`.
    let stallEndUs = 0;
    let writes = 0;
    const counts = runAndCheck(plan, ({ atUs, happening }) => {
      if (happening.kind === 'fault' && happening.what.startsWith('stall-file'))
        stallEndUs = atUs + stallMs * 1_000;
      if (happening.kind === 'durable' && happening.node === n2 && atUs < stallEndUs) writes += 1;
    });

    // `heldCalls` counts the disk calls that a stall held back.
    expect(counts['heldCalls']).toBeGreaterThan(0);
    return writes;
  }

  it('completes no log write while its log stalls', () => {
    expect(logWritesDuringStall('log')).toBe(0);
  });

  it('keeps writing its log while its snapshot stalls', () => {
    // The exact number depends on the clients. More than ten writes show that the log was not held up.
    expect(logWritesDuringStall('snapshot')).toBeGreaterThan(10);
  });
});

describe('simulated node with a long log', () => {
  it('starts with its commands only on disk, and holds all invariants', () => {
    // Only the process dies, so the disk keeps all that was written.
    const loss = { of: 'process', keep: 100 } as const;
    const faults = [
      { id: 1, atMs: 400, kind: 'crash', node: n2, moment: 'at-once', loss, downMs: 20 },
    ] as const;
    // The theme has small log segments and no snapshots, so the log is long by the time of the crash.
    const plan = { ...planOfTheme('long logs', 1), steps: null, forMs: 500, thinkMs: 8, faults };

    // `longStarts` counts the starts that left their commands on disk. The restart of n2 is the only one.
    expect(runAndCheck(plan)['longStarts']).toBe(1);
  });
});
