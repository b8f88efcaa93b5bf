/* The chat's state is held in the JavaScript heap, so its memory limit depends on the heap of each node. */

import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { chatLimits, validateMemoryLimit } from '../../../src/node/settings/settings.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { validConfigJson } from '../../config/valid-config.ts';

describe('chatLimits', () => {
  it('converts stateHeapPercent to bytes', () => {
    const file = { ...validConfigJson(), limits: { stateHeapPercent: 25 } };
    const config = resolveConfig(JSON.stringify(file), '/x/c.json');
    expect(chatLimits(config, 4_000_000_001).stateBytes).toBe(1_000_000_000);
  });
});

describe('validateMemoryLimit', () => {
  const MEGABYTE = 2 ** 20;
  const heapMegabytes = { n2: 4_000, n3: 1_000 };
  const errorFor = (megabytes: number, unreachable: readonly string[] = []) =>
    validateMemoryLimit(megabytes * MEGABYTE, {
      self: nodeId('n1'),
      ownBytes: 2_000 * MEGABYTE,
      members: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }],
      heapOf: (id) =>
        unreachable.includes(id)
          ? Promise.reject(new Error('away'))
          : Promise.resolve((heapMegabytes[id as keyof typeof heapMegabytes] ?? 0) * MEGABYTE),
    });

  it('rejects a limit that the smallest heap cannot hold twice', async () => {
    // n3 has the smallest heap, 1,000 MB, and the state may use 45% of it.
    expect((await errorFor(450))?.kind).toBe('warning');
    expect((await errorFor(451))?.kind).toBe('refusal');
    expect((await errorFor(451))?.text).toMatch(
      /^a node holds the chat twice .* n3 can hold only 450 MB\. .*--max-old-space-size=1289, or choose a lower limit$/,
    );
  });

  it('warns above 35% of the smallest heap, and names a safe heap and a safe limit', async () => {
    expect(await errorFor(350)).toBeNull();
    expect((await errorFor(351))?.text).toMatch(/35% of the heap of n3.*size=1003, or choose memoryMB=350$/);
  });

  it('rejects a limit unless every node reports its heap size', async () => {
    expect(await errorFor(1, ['n2', 'n3'])).toEqual({
      kind: 'refusal',
      text: expect.stringContaining('n2 and n3 did not report how much is available'),
    });
  });
});
