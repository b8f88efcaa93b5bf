import { describe, expect, it } from 'vitest';
import { untilSteady } from '../../bench/steady-rate.ts';

/** Warms up a system that acknowledges `countIn(window)` writes in each window, counted from 0. */
function warmUp(countIn: (window: number) => number) {
  let windows = 0;
  let writes = 0;
  const passWindow = () => {
    writes += countIn(windows++);
    return Promise.resolve();
  };
  return untilSteady(() => writes, 1_000, passWindow);
}

describe('the warm-up of a benchmark', () => {
  it('ends after six windows if the rate is high and constant', async () => {
    expect(await warmUp(() => 10_000)).toEqual({ counts: Array(6).fill(10_000), isSteady: true });
  });

  it('continues while the rate rises, also after one slow window', async () => {
    const rising = [10, 20, 30, 40, 50, 1, 70, 80, 90];
    const { counts } = await warmUp((window) => 1_000 * (rising[window] ?? 100));

    expect(counts.slice(-5)).toEqual(Array(5).fill(100_000));
  });

  it('continues through an early plateau of a slow system', async () => {
    const { counts } = await warmUp((window) => (window < 20 ? 300 : 600));

    expect(counts.at(-1)).toBe(600);
  });

  it.each([
    ['keeps getting faster', (window: number) => 10_000 * 1.1 ** window],
    ['acknowledges nothing', () => 0],
  ])('gives up on a system that %s', async (_, countIn) => {
    expect(await warmUp(countIn)).toMatchObject({ isSteady: false });
  });
});
