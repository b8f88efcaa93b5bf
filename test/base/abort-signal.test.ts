import { describe, expect, it } from 'vitest';
import { isAbortSignal, whenAborted } from '../../src/base/arguments.ts';

describe('an abort signal', () => {
  it('is told from other things', () => {
    expect(isAbortSignal(new AbortController().signal)).toBe(true);
    expect([undefined, null, 'signal', {}, new AbortController()].some(isAbortSignal)).toBe(false);
  });

  it('acts once when it is aborted, and not at all if nobody listens any more', () => {
    const controller = new AbortController();
    let acted = 0;
    whenAborted(controller.signal, () => (acted += 1));
    whenAborted(controller.signal, () => (acted += 100))();
    whenAborted(undefined, () => (acted += 100));
    controller.abort();
    expect(acted).toBe(1);
  });
});
