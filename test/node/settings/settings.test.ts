import { describe, expect, it } from 'vitest';
import { resolveConfig } from '../../../src/config/load-config.ts';
import { chatLimits, validateMemoryLimit } from '../../../src/node/settings/settings.ts';
import { nodeId } from '../../../src/base/ordered-log.ts';
import { soundFile } from '../../config/config-files.ts';

describe('the limits of a new cluster', () => {
  it('turn the share of the heap into bytes', () => {
    const file = { ...soundFile(), limits: { stateHeapPercent: 25 } };
    const config = resolveConfig(JSON.stringify(file), '/x/c.json');
    expect(chatLimits(config, 4_000_000_001).stateBytes).toBe(1_000_000_000);
  });
});

describe('more memory for the chat', () => {
  const MEGABYTE = 2 ** 20;
  const heaps = { n2: 4_000, n3: 1_000 };
  const objection = (megabytes: number, silent: readonly string[] = []) =>
    validateMemoryLimit(megabytes * MEGABYTE, {
      self: nodeId('n1'),
      ownBytes: 2_000 * MEGABYTE,
      members: [{ id: 'n1' }, { id: 'n2' }, { id: 'n3' }],
      heapOf: (id) =>
        silent.includes(id)
          ? Promise.reject(new Error('away'))
          : Promise.resolve((heaps[id as keyof typeof heaps] ?? 0) * MEGABYTE),
    });

  it('is what the smallest node can hold twice', async () => {
    expect(await objection(450)).toBeNull();
    expect(await objection(451)).toMatch(
      /^a node holds the chat twice .* n3 can hold only 450 MB\. .*--max-old-space-size=1003, or choose a lower limit$/,
    );
  });

  it('needs the word of every node: the one that is away may be the smallest', async () => {
    expect(await objection(1, ['n2', 'n3'])).toContain('n2 and n3 did not report how much is available');
  });
});
