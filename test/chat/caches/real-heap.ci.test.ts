import { describe, expect, it } from 'vitest';
import { draw } from '../../support/draw.ts';
import { IS_DEEP } from '../../support/test-depth.ts';
import { shapes } from '../fairness/hostile-chats.ts';
import type { Growth } from './heap-probe.ts';
import { MIXED_SHAPES } from './metered-chat.ts';
import { measure } from './run-probe.ts';

/** V8's own tables grow by less than this between two measurements. */
const NOISE_BYTES = 80_000;

describe('the meters of indexes and caches', () => {
  it('count all memory that requests leave behind in a hostile chat', async () => {
    const drawn = draw(shapes, { seed: 1, numRuns: IS_DEEP ? 20 : 0 });
    const growths = await measure<Growth>({ kind: 'meters', shapes: [...MIXED_SHAPES, ...drawn] });
    expect(growths.filter((it) => it.realBytes > it.meteredBytes + NOISE_BYTES)).toEqual([]);
    expect(growths.filter((it) => it.meteredBytes > 2 * it.realBytes + NOISE_BYTES)).toEqual([]);
  });
});
