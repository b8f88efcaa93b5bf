import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import { Alarms } from '../../../src/node/monitoring/operator-log.ts';

describe('the warning about refused unencrypted requests', () => {
  let lines: string[];
  let alarms: Alarms;

  beforeEach(() => {
    vi.useFakeTimers();
    lines = [];
    alarms = new Alarms(pino({}, { write: (line) => void lines.push(line) }));
  });
  afterEach(() => void vi.useRealTimers());

  it('is logged once, and lasts until a day after the last refusal', () => {
    for (let hour = 0; hour < 48; hour += 1) {
      alarms.plainRequestRefused('192.0.2.50');
      vi.advanceTimersByTime(HOUR_MS);
    }
    expect(lines).toHaveLength(1);
    expect(alarms.list).toEqual([expect.stringContaining('192.0.2.50')]);

    vi.advanceTimersByTime(DAY_MS);
    expect(alarms.list).toEqual([]);
  });

  it('stays short with any number of senders', () => {
    for (let host = 1; host < 255; host += 1) alarms.plainRequestRefused(`192.0.2.${host}`);
    expect(lines).toHaveLength(9);
    expect(alarms.list).toEqual([expect.stringContaining('192.0.2.8 and other addresses')]);
  });

  it('ends when the trusted proxies change', () => {
    alarms.plainRequestRefused('192.0.2.10');
    alarms.proxiesChanged();
    expect(alarms.list).toEqual([]);
  });
});
