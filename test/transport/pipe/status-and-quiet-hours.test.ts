/*
 * The parts of a profile that depend on the time: a status that expires, and daily quiet hours without
 * notifications. The simulated time is 2026-01-31 12:00 UTC.
 */

import { describe, expect, it } from 'vitest';
import { endOfQuietHours } from '../../../src/chat/text/quiet-hours.ts';
import { readPerson } from '../../../src/client/people.ts';
import type { SimulatedConnection } from './pipe-harness.ts';
import { Team } from './team.ts';

/** Ann's profile as `viewer` sees it. */
const profileOfAnn = (team: Team, viewer: SimulatedConnection = team.ben) =>
  readPerson(team.request(viewer, 'people|@ann')[0] ?? '');

describe('status with an expiry time', () => {
  it('shows the status and its expiry time until it expires', () => {
    const team = new Team();
    team.ann.send('profile|status|at lunch', 'profile|until|2026-01-31T13:00Z');
    expect(profileOfAnn(team)).toMatchObject({ status: 'at lunch', statusUntil: '2026-01-31T13:00:00.000Z' });

    team.ann.send('profile|until|2026-01-31T11:00Z');
    expect(profileOfAnn(team).status).toBe('');
    expect(profileOfAnn(team).statusUntil).toBeUndefined();
  });

  it('does not apply the expiry time to the next status', () => {
    const team = new Team();
    team.ann.send('profile|status|at lunch', 'profile|until|2026-01-31T11:00Z', 'profile|status|working');
    expect(profileOfAnn(team).status).toBe('working');
  });
});

describe('quiet hours', () => {
  const NIGHT = '22:00-07:00 Europe/Berlin';

  it.each([
    [NIGHT, '2026-01-31T20:59:59Z', null],
    [NIGHT, '2026-01-31T21:00:00Z', '2026-02-01T06:00Z'],
    [NIGHT, '2026-02-01T05:59:59Z', '2026-02-01T06:00Z'],
    [NIGHT, '2026-02-01T06:00:00Z', null],
    // The nights in which daylight saving time begins and ends.
    [NIGHT, '2026-03-28T22:00:00Z', '2026-03-29T05:00Z'],
    [NIGHT, '2026-10-24T22:00:00Z', '2026-10-25T06:00Z'],
    ['12:00-12:30 Asia/Kolkata', '2026-01-31T06:40:10Z', '2026-01-31T07:00Z'],
    ['00:00-23:30 UTC', '2026-01-31T00:10:00Z', '2026-01-31T23:30Z'],
    ['00:00-23:30 UTC', '2026-01-31T23:20:00Z', '2026-01-31T23:30Z'],
    ['00:00-23:00 Mars/Olympus', '2026-01-31T12:00:00Z', null],
  ])('endOfQuietHours(%s) at %s is %s', (hours, time, end) => {
    expect(endOfQuietHours(hours, Date.parse(time))).toBe(end === null ? 0 : Date.parse(end));
  });

  it('delays notifications, and shows the hours only to their owner', () => {
    const team = new Team();
    expect(team.ann.send(`profile|hours|${NIGHT}`)).toEqual([`[your quiet hours are ${NIGHT}]`]);

    const untilMs = team
      .restored()
      .integrations()
      ?.quietUntilMs(team.account('ann'), Date.parse('2026-01-31T23:00Z'));
    expect(untilMs).toBe(Date.parse('2026-02-01T06:00Z'));
    expect([profileOfAnn(team, team.ann).quietHours, profileOfAnn(team).quietHours]).toEqual([
      NIGHT,
      undefined,
    ]);

    team.ann.send('profile|hours|');
    expect(profileOfAnn(team, team.ann).quietHours).toBeUndefined();
  });

  it.each(['22:00-07:00', '24:00-07:00 UTC', '07:00-07:00 UTC', '22:00-07:00 Mars/Olympus'])(
    'rejects %s',
    (hours) => {
      const team = new Team();
      expect(team.outcome(team.ann, `profile|hours|${hours}`)).toMatch(/^invalid.*quiet hours are/);
    },
  );
});
