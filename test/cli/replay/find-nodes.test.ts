import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { isTimedOut } from '../../../src/cli/api/query-node.ts';
import { missingReason } from '../../../src/cli/replay/find-nodes.ts';

describe('a failed request', () => {
  it.each([
    ['timeout', 'is slow', 'it did not answer in time'],
    ['refused', 'is closed', 'it is down'],
    ['other', 'does not answer', 'does not answer'],
    ['other', 'refuses connections', 'refuses connections'],
  ] as const)('is judged by its kind %s, and not by the words "%s"', (failure, why, reason) => {
    expect(missingReason({ failure, why })).toContain(reason);
    expect(isTimedOut({ kind: 'down', node: nodeId('n1'), failure, why })).toBe(failure === 'timeout');
  });
});
