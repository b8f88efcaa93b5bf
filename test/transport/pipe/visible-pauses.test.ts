/*
 * Others see that a user's notifications are paused now, and nothing else of the pause. `people|@ann` returns
 * ann's profile, and `who|on` subscribes to notices about people.
 *
 * A `Team`'s devices connect to n2.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readPerson } from '../../../src/client/people.ts';
import { ACCOUNTS_PER_CHECK } from '../../../src/transport/pipe/visible-pauses.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { Team } from './team.ts';

const MINUTE_MS = 60_000;
/** The time at which a `Team` begins. */
const NOON_MS = Date.parse('2026-01-31T12:00Z');

/** A team in which a device of ben watches people. `setMinute` moves the wall clocks to a time after noon. */
function watchedTeam() {
  const team = new Team();
  const { device } = team.device('ben');
  device.send('#2|who|on');

  const setMinute = (minute: number): void => {
    for (const { service } of [team.chat.n1, team.chat.n2])
      Object.assign(service.context.clock, { wallTimeMs: () => NOON_MS + minute * MINUTE_MS });
    team.chat.advance(10);
  };
  const isAnnPaused = (): boolean =>
    readPerson(team.request(team.ben, 'people|@ann')[0] ?? '').isPaused === true;
  return { team, device, setMinute, isAnnPaused };
}

describe('a pause of notifications', () => {
  it('shows at once, and ends by the clock of the node', () => {
    const { team, device, setMinute, isAnnPaused } = watchedTeam();
    team.ann.send('profile|quiet|2026-01-31T12:05Z');
    expect([device.read(), isAnnPaused()]).toEqual([['!paused|ann|yes'], true]);
    expect(team.ben.send('people|@ann')[0]).toBe('[ann, online, notifications paused]');

    setMinute(4);
    expect([device.read(), isAnnPaused()]).toEqual([[], true]);
    setMinute(5);
    expect([device.read(), isAnnPaused()]).toEqual([['!paused|ann|no'], false]);
  });

  it('begins and ends with quiet hours in their time zone', () => {
    const { team, device, setMinute } = watchedTeam();
    team.ann.send('profile|hours|13:30-14:00 Europe/Berlin');

    const notices = [29, 30, 59, 60].map((minute) => {
      setMinute(minute);
      return device.read().join();
    });
    expect(notices).toEqual(['', '!paused|ann|yes', '', '!paused|ann|no']);
  });

  it('does not pass to the next user with the name', () => {
    const { team, isAnnPaused } = watchedTeam();
    team.ann.send('profile|quiet|2026-02-01', '5|ann123');
    team.chat.createUser('ann');
    expect(team.account('ann')).toBeGreaterThan(team.account('cleo'));
    expect(isAnnPaused()).toBe(false);
  });

  it('ends in a chat with more accounts than one tick checks', () => {
    const { team, setMinute, isAnnPaused } = watchedTeam();
    const others = team.chat.connect();
    for (let count = 0; count < ACCOUNTS_PER_CHECK; count += 1) others.send(`1|user${count}x`);
    team.ann.send('profile|quiet|2026-01-31T12:01Z');

    // The oldest accounts come last in a round.
    setMinute(1);
    expect(isAnnPaused()).toBe(true);
    team.chat.advance(10);
    expect(isAnnPaused()).toBe(false);
  });
});

describe('twin chats that differ only in the end, the hours or the time zone of pauses', () => {
  /** The observer watches from noon until this minute. */
  const LAST_MINUTE = 30;
  /** With their offsets from UTC in January, in minutes. */
  const ZONES = [
    ['UTC', 0],
    ['Europe/Berlin', 60],
    ['Asia/Kolkata', 330],
    ['America/Los_Angeles', -480],
  ] as const;

  const isoTime = (minute: number): string => new Date(NOON_MS + minute * MINUTE_MS).toISOString();
  const hours = (from: number, to: number, [zone, offset]: (typeof ZONES)[number]): string =>
    `profile|hours|${isoTime(from + offset).slice(11, 16)}-${isoTime(to + offset).slice(11, 16)} ${zone}`;

  const earlier = fc.integer({ min: -600, max: -1 });
  const later = fc.integer({ min: LAST_MINUTE + 1, max: 600 });
  const zone = fc.constantFrom(...ZONES);
  const endAt = (minute: fc.Arbitrary<number>) => minute.map((it) => `profile|quiet|${isoTime(it)}`);

  // Each list sets both the end and the hours. The first command of `pausing` is the one that pauses, so that
  // the flag changes at the same command in both twins.
  const coveringHours = fc.tuple(earlier, later, zone).map((it) => hours(...it));
  const laterHours = fc.tuple(later, zone).map(([from, it]) => hours(from, from + 60, it));
  const pausing = fc.oneof(
    fc.tuple(endAt(later), fc.oneof(coveringHours, laterHours)),
    fc.tuple(coveringHours, endAt(fc.oneof(earlier, later))),
  );
  const notPausing = fc.tuple(endAt(earlier), laterHours);

  /** Everything that ben receives, by minute, while ann changes her settings twice. */
  function observe(settings: readonly (readonly string[])[]): readonly (readonly string[])[] {
    const { team, device, setMinute } = watchedTeam();
    team.ben.send('who|on');

    return Array.from({ length: LAST_MINUTE / 5 + 1 }, (_, step) => {
      setMinute(5 * step);
      const byClock = device.read();
      const byCommands = (settings[step] ?? []).flatMap((command) => {
        team.ann.send(command);
        return ['after a command:', ...device.read()];
      });
      const replies = ['people|', 'people|@ann', 'members|#hall', 'who', 'chats'].flatMap((query) => [
        ...team.ben.send(query),
        ...team.request(team.ben, query),
      ]);
      return [...byClock, ...byCommands, ...replies];
    });
  }

  it.each([
    ['paused', pausing, true],
    ['not paused', notPausing, false],
  ] as const)('look the same to another user while both are %s', async (_, setting, isPaused) => {
    const twin = fc.tuple(setting, setting);
    await fc.assert(
      fc.property(twin, twin, (one, other) => {
        const seen = observe(one);
        expect(seen).toEqual(observe(other));
        expect(seen.at(-1)?.join().includes('paused=yes')).toBe(isPaused);
      }),
      { numRuns: randomRuns(40) },
    );
  });
});
