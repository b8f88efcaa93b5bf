import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { nodeId } from '../../src/base/ordered-log.ts';
import { peerReach } from '../../src/node/peer-reach.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const others = () => [nodeId('n2')];

describe('peerReach', () => {
  it.each([
    ['responds', () => Promise.resolve(), true],
    ['refuses', () => Promise.reject(new Error('refused')), false],
    ['is silent', () => new Promise(() => undefined), false],
  ])('sends one request per timeout to a peer that %s', async (_, respond, isReached) => {
    const request = vi.fn(respond);
    const reach = peerReach({ others, request });

    const first = reach('n2');
    await vi.advanceTimersByTimeAsync(499);
    const second = reach('n2');
    await vi.advanceTimersByTimeAsync(1);
    expect([await first, await second, request.mock.calls.length]).toEqual([isReached, isReached, 1]);

    void reach('n2');
    expect(request).toHaveBeenCalledTimes(2);
  });

  it('sends nothing for a name that is not a member', async () => {
    const request = vi.fn();
    expect(await peerReach({ others, request })('127.0.0.1:1')).toBe(false);
    expect(request).not.toHaveBeenCalled();
  });
});
