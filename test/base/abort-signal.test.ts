import { describe, expect, it } from 'vitest';
import { isAbortSignal, whenAborted } from '../../src/base/arguments.ts';

describe('isAbortSignal and whenAborted', () => {
  it('recognizes an AbortSignal and rejects other values', () => {
    expect(isAbortSignal(new AbortController().signal)).toBe(true);
    expect([undefined, null, 'signal', {}, new AbortController()].some(isAbortSignal)).toBe(false);
  });

  it('calls a listener once on abort, unless it was removed', () => {
    const controller = new AbortController();
    let calls = 0;
    whenAborted(controller.signal, () => (calls += 1));
    whenAborted(controller.signal, () => (calls += 100))(); // Calling the result removes the listener.
    whenAborted(undefined, () => (calls += 100));
    controller.abort();
    expect(calls).toBe(1);
  });
});
