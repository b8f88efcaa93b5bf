/*
 * `FailedNodes` collects the client's failed connection attempts, and `why` summarizes them for the user. The
 * nodes n1, n2 and n3 have the ports 1, 2 and 3.
 */

import { describe, expect, it } from 'vitest';
import { FailedNodes } from '../../src/client/nodes.ts';
import { threeNodes } from './driven-client.ts';

const [n1, n2, n3] = threeNodes as [(typeof threeNodes)[0], (typeof threeNodes)[0], (typeof threeNodes)[0]];

describe('FailedNodes.why', () => {
  it('groups unreachable addresses by their error', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'not-reached', 'connection refused');
    failed.record(n2, 'not-reached', 'it cannot be reached');
    failed.record(n3, 'not-reached', 'connection refused');
    expect(failed.why).toBe(
      '127.0.0.1:1, 127.0.0.1:3: connection refused; 127.0.0.1:2: it cannot be reached',
    );
  });

  it('prefers the refusal of a reachable node to later connection errors', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'refused', 'no leader could be reached within 5 s');
    failed.record(n2, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:1: no leader could be reached within 5 s');
    failed.record(n1, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:1, 127.0.0.1:2: connection refused');
  });

  it('forgets earlier failures after clear()', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'refused', 'it is shutting down');
    failed.clear();
    failed.record(n2, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:2: connection refused');
  });
});
