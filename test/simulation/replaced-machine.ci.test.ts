import { describe, expect, it } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import type { Fault } from './faults/plan.ts';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';

describe('a replaced machine in a simulated cluster', () => {
  it('is refused, also while its successor is down', () => {
    const node = nodeId('n3');
    const loss = { of: 'process', keep: 100 } as const;
    const faults: readonly Fault[] = [
      { id: 1, atMs: 400, kind: 'damage', node, how: 'replaced', downMs: 50 },
      { id: 2, atMs: 1_800, kind: 'crash', node, moment: 'at-once', loss, downMs: 400 },
    ];

    expect(runAndCheck(planWithFaults(1, 'within', faults))['replacedMachinesRefused']).toBeGreaterThan(0);
  });
});
