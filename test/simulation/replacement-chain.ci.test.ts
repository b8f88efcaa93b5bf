import { describe, expect, it } from 'vitest';
import { planWithFaults, runAndCheck } from './scenario-helpers.ts';

describe('a chain of replacements in a simulated cluster', () => {
  it('removes both the old member and its unreachable successor', () => {
    const fault = { id: 1, atMs: 400, kind: 'members', change: 'replace-twice', luck: 2 } as const;
    const spares = 2;

    // Each of the four reachable nodes reports both removals.
    expect(runAndCheck(planWithFaults(1, 'within', [fault], spares))['removed']).toBe(4 * 2);
  });
});
