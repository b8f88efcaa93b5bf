/* `nearestKey` finds the valid key for a "did you mean" hint, or undefined if none is similar. */

import { describe, expect, it } from 'vitest';
import { nearestKey } from '../../src/config/check-cluster.ts';

describe('nearestKey', () => {
  it.each([
    ['hartbeatMs', 'heartbeatMs'],
    ['heartbeatMS', 'heartbeatMs'],
    ['heartbeat', 'heartbeatMs'],
    ['tikMs', 'tickMs'],
    ['ids', 'id'],
    ['zz', undefined],
    ['somethingElse', undefined],
  ])('for the typo %s suggests %s', (typed, suggestion) => {
    expect(nearestKey(typed, ['tickMs', 'heartbeatMs', 'electionTimeoutMs', 'id'])).toBe(suggestion);
  });
});
