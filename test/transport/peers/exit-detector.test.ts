/*
 * `ExitDetector` reports that a peer's process has probably exited: a connection ended (`begin`), and nothing
 * listens on its port any more.
 *
 * `dialFailed` takes the reason why a redial failed, and returns when to dial next. `refused` and
 * `refused-by` are rejected handshakes, by this node and by the peer, so the peer is still running.
 */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ExitDetector } from '../../../src/transport/peers/peer-links.ts';

let reportCount = 0;
let detector: ExitDetector;

beforeEach(() => {
  vi.useFakeTimers();
  reportCount = 0;
  detector = new ExitDetector(() => {
    reportCount += 1;
  });
});

afterEach(() => vi.useRealTimers());

/** Advances time past any delay before a report. */
function passDelay(): void {
  vi.advanceTimersByTime(1_000);
}

describe('ExitDetector', () => {
  it('reports once, after a few milliseconds, if a connection ends and nothing is listening', () => {
    detector.begin();
    expect(detector.dialFailed('not-listening')).toBe('dial-later');
    expect(reportCount).toBe(0);
    vi.advanceTimersByTime(8);
    expect(reportCount).toBe(1);
    detector.dialFailed('not-listening');
    passDelay();
    expect(reportCount).toBe(1);
  });

  it('does not report a peer that was never connected', () => {
    detector.dialFailed('not-listening');
    passDelay();
    expect(reportCount).toBe(0);
  });

  it('does not report if it is cleared during the delay', () => {
    detector.begin();
    detector.dialFailed('not-listening');
    detector.clear();
    passDelay();
    expect(reportCount).toBe(0);
  });

  it.each(['unreachable', 'refused', 'refused-by'] as const)(
    'does not report if the first redial ends as %s, which does not prove an exit',
    (failure) => {
      detector.begin();
      detector.dialFailed(failure);
      detector.dialFailed('not-listening');
      passDelay();
      expect(reportCount).toBe(0);
    },
  );

  it('redials at once up to three times if the connection breaks off, as during an exit', () => {
    detector.begin();
    expect(detector.dialFailed('broken-off')).toBe('dial-at-once');
    expect(detector.dialFailed('broken-off')).toBe('dial-at-once');
    expect(detector.dialFailed('broken-off')).toBe('dial-at-once');
    expect(detector.dialFailed('broken-off')).toBe('dial-later');

    // The next lost connection gets new attempts.
    detector.begin();
    expect(detector.dialFailed('broken-off')).toBe('dial-at-once');
    detector.dialFailed('not-listening');
    passDelay();
    expect(reportCount).toBe(1);
  });

  it('reports once when both connections to a peer end', () => {
    detector.begin();
    detector.begin();
    detector.dialFailed('not-listening');
    detector.begin();
    passDelay();
    expect(reportCount).toBe(1);
  });
});
