import { describe, expect, it } from 'vitest';
import { unlessStopped } from '../../src/base/unless-stopped.ts';
import { collectGarbage } from '../support/heap.ts';

describe('unlessStopped', () => {
  it('rejects the current step and later ones after the stop', async () => {
    let stop!: (reason: Error) => void;
    const run = unlessStopped(new Promise<never>((_, reject) => (stop = reject)));
    expect(await run(Promise.resolve(1))).toBe(1);
    const stalled = run(new Promise(() => undefined));
    stop(new Error('aborted'));
    await expect(stalled).rejects.toThrow('aborted');
    await expect(run(new Promise(() => undefined))).rejects.toThrow('aborted');
  });

  it('keeps no earlier result in memory', async () => {
    const neverStopped = new Promise<never>(() => undefined);
    const run = unlessStopped(neverStopped);
    const chunks: WeakRef<object>[] = [];
    for (let i = 0; i < 10; i++) chunks.push(new WeakRef(await run(Promise.resolve({ i }))));
    await collectGarbage();
    expect([neverStopped, chunks.slice(0, 5).filter((it) => it.deref())]).toEqual([neverStopped, []]);
  });
});
