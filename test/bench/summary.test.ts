/*
 * The load benchmark measures each contender (a system under test) once in each round. The contender "relay"
 * is the baseline without Raft, and `ofRelay` is another contender's rate as a share of the relay's.
 */

import { describe, expect, it } from 'vitest';
import { levelName, parseLevels } from '../../bench/levels.ts';
import type { Sample } from '../../bench/load/run-load.ts';
import { median, summarize } from '../../bench/load/summary.ts';
import type { Measurement } from '../../bench/measure.ts';
import { loadPicture } from '../../bench/report/load-picture.ts';

const ANY_LATENCIES = { count: 1, p50: 1, p99: 2, p999: 3, max: 4 };
const measurement = (rate: number): Measurement => ({
  inFlight: 1,
  connections: 1,
  seconds: 1,
  rate,
  acknowledged: ANY_LATENCIES,
  pushed: null,
  refused: 0,
  acknowledgedInAll: rate,
  unanswered: 0,
  serverCpuUs: 10,
  clientCpuUs: 1,
  otherCores: 0,
  residentBytes: 1024 ** 2,
});
const sample = (contender: string, round: number, rate: number): Sample => ({
  contender,
  level: { inFlight: 64, connections: 16 },
  round,
  measurement: measurement(rate),
});

describe('load benchmark summary', () => {
  it('takes medians over the rounds, and compares with the relay of the same round', () => {
    const rows = summarize([
      sample('relay', 1, 100),
      sample('leader', 1, 80),
      sample('relay', 2, 400),
      sample('leader', 2, 200),
      sample('relay', 3, 200),
      sample('leader', 3, 180),
    ]);

    // The leader's shares in the three rounds are 0.8, 0.5 and 0.9, and 0.8 is their median.
    expect(rows).toMatchObject([
      { contender: 'relay', rate: 200, ofRelay: null, rounds: 3 },
      { contender: 'leader', rate: 180, lowestRate: 80, highestRate: 200, ofRelay: 0.8 },
    ]);

    // The picture is an SVG that names both contenders.
    expect(loadPicture(rows)).toMatch(/^<svg [^]*relay[^]*leader[^]*<\/svg>\n$/);
  });

  it('averages the two middle values for an even count, and gives NaN for no values', () => {
    expect(median([4, 1, 3, 2])).toBe(2.5);
    expect(median([])).toBeNaN();
  });
});

describe('parseLevels', () => {
  it('parses messages in flight with an optional number of connections', () => {
    // The default is 16 connections, but never more than there are messages in flight.
    const levels = parseLevels('1,64,256/256');
    expect(levels).toEqual([
      { inFlight: 1, connections: 1 },
      { inFlight: 64, connections: 16 },
      { inFlight: 256, connections: 256 },
    ]);
    expect(levels.map(levelName)).toEqual(['1', '64', '256 over 256']);
  });

  it.each(['', 'many', '0', '16/'])('rejects "%s"', (text) => {
    expect(() => parseLevels(text)).toThrow('in flight');
  });
});
