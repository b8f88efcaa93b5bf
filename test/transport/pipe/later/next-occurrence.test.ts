import { describe, expect, it } from 'vitest';
import { nextOccurrence } from '../../../../src/transport/pipe/timers.ts';

describe('nextOccurrence', () => {
  it.each([
    [
      'keeps the local time in spring',
      'mon,fri 09:00 Europe/Berlin',
      '03-26T07:59',
      '03-26T08:00',
      '03-29T07:00',
    ],
    [
      'keeps the local time in autumn',
      'mon 09:00 America/New_York',
      '10-30T00:00',
      '11-01T13:00',
      '11-08T14:00',
    ],
    [
      'moves a skipped time by an hour',
      'mon,sun 02:30 Europe/Berlin',
      '03-27T00:00',
      '03-28T01:30',
      '03-29T00:30',
    ],
    [
      'takes only the first of a repeated time',
      'mon,sun 02:30 Europe/Berlin',
      '10-30T00:00',
      '10-31T00:30',
      '11-01T01:30',
    ],
    [
      'follows a change by half an hour',
      'sun 01:45 Australia/Lord_Howe',
      '04-01T00:00',
      '04-03T14:45',
      '04-10T15:15',
    ],
    [
      'finds a time that moved past midnight',
      'sat 23:30 America/Nuuk',
      '03-28T01:10',
      '03-28T01:30',
      '04-04T00:30',
    ],
    ['uses the local weekday', 'mon 08:00 Pacific/Kiritimati', '01-15T00:00', '01-17T18:00', '01-24T18:00'],
  ])('%s', (_, repeat, ...times) => {
    const [start, first, second] = times.map((it) => Date.parse(`2027-${it}Z`));
    expect([nextOccurrence(repeat, start!), nextOccurrence(repeat, first!)]).toEqual([first, second]);
  });

  it.each(['', 'mon', 'mon 25:00 UTC', 'mon 09:00 local', 'mon 09:00 Mars/Olympus'])(
    'returns 0 for %j, instead of stopping the leader',
    (repeat) => {
      expect(nextOccurrence(repeat, 1.8e12)).toBe(0);
    },
  );
});
