/*
 * The failover benchmark disables the leader while it keeps sending messages. `SilenceMeter` measures for how
 * long no message is acknowledged.
 */

import { describe, expect, it } from 'vitest';
import { histogram } from '../../bench/failover/failover-report.ts';
import { SilenceMeter } from '../../bench/failover/silence-meter.ts';

/**
 * A meter that saw a leader fault at `faultAtMs`, then these messages, each as
 * `[sentAtMs, acknowledgedAtMs]`.
 */
function meterAfter(faultAtMs: number, acknowledged: readonly (readonly [number, number])[]): SilenceMeter {
  const meter = new SilenceMeter();
  meter.markFault(faultAtMs);
  for (const [sentAtMs, atMs] of acknowledged) {
    meter.sent();
    meter.acknowledged(sentAtMs, atMs);
  }
  return meter;
}

describe('SilenceMeter', () => {
  it('measures from the fault to the first acknowledgement of a message sent after it', () => {
    const meter = meterAfter(100, [
      [99, 105],
      [101, 140],
      [102, 141],
    ]);

    // The first message was sent before the fault at 100 ms, so the silence ends with the second, at 140 ms.
    expect(meter.firstAfterMs).toBe(40);
    expect(meter.longestMs).toBe(40);
    expect(meter.acknowledgedCount).toBe(3);
  });

  it('reports the longest gap when acknowledgements stop again', () => {
    const meter = meterAfter(100, [
      [101, 103],
      [102, 190],
      [150, 200],
    ]);

    // The first acknowledgement comes at 103 ms, and the next only at 190 ms.
    expect(meter.firstAfterMs).toBe(3);
    expect(meter.longestMs).toBe(87);
  });

  it('reports no first acknowledgement while the only message is unanswered', () => {
    const meter = meterAfter(100, []);
    meter.sent();
    expect(meter.firstAfterMs).toBeNull();
    expect(meter.open).toBe(1);
  });

  it('counts each gap once in the histogram of the report', () => {
    const lines = histogram([5, 12, 14, 31, 5_000]);
    // Each line ends with its count and a bar.
    const counts = lines.map((line) => Number(/ (\d+) █*$/.exec(line)?.[1] ?? Number.NaN));
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(5);
    expect(lines[0]).toContain('< 10 ms');
    expect(lines.at(-1)).toContain('longer');
  });
});
