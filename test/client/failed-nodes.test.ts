import { describe, expect, it } from 'vitest';
import { FailedNodes } from '../../src/client/nodes.ts';
import { threeNodes } from './driven-client.ts';

const [n1, n2, n3] = threeNodes as [(typeof threeNodes)[0], (typeof threeNodes)[0], (typeof threeNodes)[0]];

describe('why no node serves', () => {
  it('is told with the addresses at which nobody was reached', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'not-reached', 'connection refused');
    failed.record(n2, 'not-reached', 'it cannot be reached');
    failed.record(n3, 'not-reached', 'connection refused');
    expect(failed.why).toBe(
      '127.0.0.1:1, 127.0.0.1:3: connection refused; 127.0.0.1:2: it cannot be reached',
    );
  });

  it('is what a node says that was reached, whichever was tried last', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'refused', 'no leader could be reached within 5 s');
    failed.record(n2, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:1: no leader could be reached within 5 s');
    failed.record(n1, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:1, 127.0.0.1:2: connection refused');
  });

  it('begins anew when a node has served', () => {
    const failed = new FailedNodes();
    failed.record(n1, 'refused', 'it is shutting down');
    failed.clear();
    failed.record(n2, 'not-reached', 'connection refused');
    expect(failed.why).toBe('127.0.0.1:2: connection refused');
  });
});
