/* Tests the dates of messages after a wrong clock is corrected, and the views that find lines by time. */

import { describe, expect, it } from 'vitest';
import { DAY_MS } from '../../../src/base/units.ts';
import { withoutYielding } from '../../../src/base/work.ts';
import { MAX_SETBACKS } from '../../../src/chat/state/time-runs.ts';
import { oldestFirst, type TimePosition } from '../../../src/chat/text/time-position.ts';
import { VERSION_WITH } from '../../../src/chat/version-table.ts';
import { totalOf } from '../../../src/chat/views/authored-lines.ts';
import type { TimeSearchQuery } from '../../../src/chat/views/search-views.ts';
import { copyOf } from '../snapshot/snapshot-helpers.ts';
import { NamedUsers } from './named-users.ts';

const day = (number: number): number => 1_800_000_000_000 + number * DAY_MS;

/** Ann sends one message at each of these times, which her node's clock shows. */
function chatWith(times: readonly number[], to = '#hall', version = VERSION_WITH.correctedClocks) {
  const users = new NamedUsers(['ann', 'bob'], { version, limits: { storedMessages: 10_000 } });
  users.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });
  const results = times.map((wallTimeMs) => users.do('ann', { kind: 'send', to, text: 'tea', wallTimeMs }));

  const lines = users.history('ann', to).filter(({ kind }) => kind === 'text');
  const restored = copyOf(users.chat.machine);
  return { results, lines, restored, views: restored.conversations(), ann: users.account('ann') };
}

describe('a message after a corrected clock', () => {
  it.each(['#hall', 'bob'])('gets the right date in %s, and in its acknowledgement', (to) => {
    const times = [day(0), day(365), day(1), day(2)];
    const { lines, results } = chatWith(times, to);

    expect(lines.map((it) => it.wallTimeMs)).toEqual(times);
    expect(results).toMatchObject(times.map((wallTimeMs) => ({ wallTimeMs })));
  });

  it('follows the previous message if that is only seconds ahead', () => {
    expect(chatWith([day(0), day(0) - 30_000]).lines[1]?.wallTimeMs).toBe(day(0) + 1);
  });

  it('follows the wrong date under version 8', () => {
    expect(chatWith([day(365), day(1)], '#hall', 8).lines[1]?.wallTimeMs).toBe(day(365) + 1);
  });
});

describe('a conversation with the most setbacks', () => {
  const fallingTimes = Array.from({ length: MAX_SETBACKS + 3 }, (_, at) => day(-at));

  it.each(['#hall', 'bob'])('dates further messages to %s after the previous one', (to) => {
    const { lines, results } = chatWith(fallingTimes, to);

    expect(lines.slice(-3).map((it) => it.wallTimeMs - day(-MAX_SETBACKS))).toEqual([0, 1, 2]);
    expect(results).toMatchObject(lines.map(({ wallTimeMs }) => ({ wallTimeMs })));
  });

  it('follows the clock as long as the lines of old runs expire', () => {
    const users = new NamedUsers(['ann'], {
      version: VERSION_WITH.correctedClocks,
      limits: { storedMessages: 40 },
    });
    users.do('ann', { kind: 'found', room: '#hall', entry: 'open', shows: 'all' });

    for (const wallTimeMs of fallingTimes)
      expect(users.do('ann', { kind: 'send', to: '#hall', text: 'tea', wallTimeMs })).toMatchObject({
        wallTimeMs,
      });
  });
});

describe.each([
  ['three times', [0, 20.25, -5.5, 300, 10.75], 40],
  ['more often than it records', Array.from({ length: 2 * MAX_SETBACKS }, (_, at) => 40 - at * 1.0078125), 4],
])('a conversation whose clock went back %s', (_, startDays, length) => {
  // The runs overlap, and fill several pages of a search.
  const times = startDays.flatMap((start) => Array.from({ length }, (__, at) => day(start + at)));
  const { lines, views, restored, ann } = chatWith(times);

  describe.each([
    [0, Infinity],
    [day(15), day(22)],
    [day(30), Infinity],
    [0, day(25)],
  ])('searched from %d to %d', (sinceMs, untilMs) => {
    const terms = { words: ['tea'], from: [], hasFile: false, sinceMs, untilMs };
    const matches = lines.filter(({ wallTimeMs }) => wallTimeMs >= sinceMs && wallTimeMs < untilMs);

    it('returns each match once, by time', () => {
      const found = [];
      let before: TimePosition | null = null;
      do {
        const query: TimeSearchQuery = { terms, conversation: null, hasLink: false, before };
        const page = withoutYielding(views.searchByTime(ann, query));
        if (typeof page === 'string') throw new Error(page);
        found.push(...page.found);
        expect(found.length).toBeLessThanOrEqual(matches.length);
        before = page.next;
      } while (before !== null);

      expect(found).toEqual(matches.toSorted(oldestFirst).toReversed());
    });

    it('returns each match once, by ID', () => {
      const found = [];
      for (let below = Infinity; below > 0;) {
        const page = withoutYielding(views.search(ann, { terms, conversation: null, below }));
        if (typeof page === 'string') throw new Error(page);
        found.push(...page.found);
        below = page.below;
      }

      expect(found).toEqual(matches.toReversed());
    });
  });

  it("continues at a line when IRC pages by that line's time", () => {
    for (const { id, wallTimeMs } of lines)
      expect([0, 1].map((ms) => views.firstSince(ann, '#hall', wallTimeMs + ms))).toEqual([id, id + 1]);
  });

  it('offers the old messages of all runs to a deletion by date', () => {
    const found = withoutYielding(restored.people().writtenBy({ beforeMs: day(25) }));
    expect(totalOf(found).texts).toBe(times.filter((it) => it < day(25)).length);
  });
});
