import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '../../../../src/base/units.ts';
import { WEEKDAYS, builtInText } from '../../../../src/chat/text/later.ts';
import { readLaterItem } from '../../../../src/client/later.ts';
import { readPerson } from '../../../../src/client/people.ts';
import { nextOccurrence } from '../../../../src/transport/pipe/timers.ts';
import { localText } from '../../../../src/web/chat/model/built-in-messages.ts';
import { emptyState } from '../../../../src/web/chat/model/chat-state.ts';
import {
  excessBytes,
  groupLater,
  hasZoneMismatch,
  postedText,
  quickChanges,
} from '../../../../src/web/chat/model/later.ts';
import { readSlashCommand } from '../../../../src/web/chat/model/slash-commands.ts';
import { formatWhen, initialWhen } from '../../../../src/web/chat/model/when.ts';

const DUE = '2027-03-01T09:00:17.000Z';
const REPEAT = 'mon,thu 09:00 Asia/Tokyo';
const post = (attributes: string) => readLaterItem(`1|kind=post;to=#ops;due=${DUE};${attributes}|hello`);

afterEach(() => vi.unstubAllEnvs());

describe('the list of Later', () => {
  it('begins with what needs attention, which includes a repeat that has failed once', () => {
    const [waiting, missed] = [post('status=waiting'), post(`status=waiting;repeat=${REPEAT};reason=missed`)];
    expect(groupLater([waiting, missed], 'all')).toEqual([
      { heading: 'needsAttention', items: [missed], rest: null },
      { heading: 'scheduledMessages', items: [waiting], rest: null },
    ]);
  });

  it('shows five items of each kind and all that are due, and with a filter all of one kind', () => {
    const items = [
      'saved;status=saved',
      'reminder;status=reminded',
      'reminder;status=waiting',
      'post;status=waiting',
    ]
      .flatMap((attributes) => Array.from({ length: 20 }, () => attributes))
      .map((attributes, at) => readLaterItem(`${at + 1}|kind=${attributes}|`));
    const sizes = (filter: 'all' | 'reminder') =>
      groupLater(items, filter).map((group) => [group.heading, group.items.length, group.rest]);

    expect(sizes('all')).toEqual([
      ['needsAttention', 20, null],
      ['savedForLater', 5, { filter: 'saved', total: 20 }],
      ['reminders', 5, { filter: 'reminder', total: 20 }],
      ['scheduledMessages', 5, { filter: 'post', total: 20 }],
    ]);
    expect(sizes('reminder')).toEqual([
      ['needsAttention', 20, null],
      ['reminders', 20, null],
    ]);
  });

  it('has posts with the same time in the order in which they were scheduled', () => {
    const posts = [1, 2].map((number) => ({ ...post('status=waiting'), number }));
    expect(groupLater(posts, 'all')).toMatchObject([{ heading: 'scheduledMessages', items: posts }]);
  });

  it.each([
    ['status=waiting', { sendNow: 'now' }],
    ['status=paused', { resume: DUE, sendNow: 'now' }],
    ['status=failed;reason=banned', { resume: DUE, sendNow: 'now' }],
    ['status=failed;gone=yes', {}],
    [`status=waiting;repeat=${REPEAT}`, {}],
    [`status=waiting;repeat=${REPEAT};reason=missed`, { dismiss: REPEAT }],
    [`status=failed;repeat=${REPEAT}`, { resume: REPEAT }],
  ])('offers for a post with %s: %j', (attributes, changes) => {
    expect(Object.fromEntries(quickChanges(post(attributes), 0))).toEqual(changes);
  });

  it('does not offer to resume a post whose time has passed', () => {
    expect(quickChanges(post('status=paused'), Date.parse(DUE) + 1)).toEqual([['sendNow', 'now']]);
    expect(quickChanges(post('status=failed'), Date.parse(DUE) + 1)).toEqual([['tryAgain', 'now']]);
  });
});

describe('the time of a timer', () => {
  it('is nine in the morning, local time, across a change to daylight saving', () => {
    vi.stubEnv('TZ', 'Europe/Berlin');
    const saturday = new Date('2027-03-27T12:00Z');
    expect(formatWhen(initialWhen('tomorrowAt'), undefined, saturday)).toBe('2027-03-28T07:00:00.000Z');
    expect(formatWhen(initialWhen('mondayAt'), undefined, saturday)).toBe('2027-03-29T07:00:00.000Z');
    expect(formatWhen(initialWhen('repeatWeekly'))).toBe('mon,tue,wed,thu,fri 09:00 Europe/Berlin');
  });

  it.each([
    ['2027-03-01T10:16', '2027-03-01T11:00'],
    ['2027-03-01T23:16', '2027-03-01T23:59'],
  ])('starts today as a custom time, at %s', (now, custom) => {
    expect(initialWhen('customTime', undefined, new Date(now)).custom).toBe(custom);
  });

  it('keeps its seconds and its time zone in an edit', () => {
    const item = post(`status=waiting;repeat=${REPEAT}`);
    expect(formatWhen(initialWhen('customTime', item), item)).toBe(DUE);
    expect(formatWhen(initialWhen('repeatWeekly', item), item)).toBe(REPEAT);
  });

  it('is incomplete without a date, or without a weekday', () => {
    const when = initialWhen('repeatWeekly');
    expect(formatWhen({ ...when, choice: 'customTime', custom: '' })).toBeNull();
    expect(formatWhen({ ...when, repeat: { ...when.repeat, days: [] } })).toBeNull();
  });
});

describe('the text of a timer', () => {
  it.each([
    ['/me waves', '', '/me waves'],
    ['//join #a', '', '/join #a'],
    ['/msg ben a secret', '', null],
    ['/msg ben a secret', 'hello', null],
    ['/join #b', '/join #a', '/join #b'],
  ])('%j in place of %j posts %j', (typed, stored, posted) => {
    expect(postedText(emptyState, typed, stored)).toBe(posted);
  });

  it('is limited in bytes', () => {
    expect(excessBytes('reminder', 'é'.repeat(501))).toBe(2);
    expect(excessBytes('post', 'é'.repeat(501))).toBeLessThan(0);
  });
});

it('/remind takes all its words as the note, even before the page has connected', () => {
  expect(readSlashCommand('/remind me at 5', 'ben', emptyState)).toEqual({ kind: 'remind', note: 'me at 5' });
});

it('only the messages of the built-in account are translated, whatever its name', () => {
  const people = new Map([
    ['remindserv', readPerson('RemindServ|bot=yes')],
    ['remindserv2', readPerson('RemindServ2|bot=yes;builtin=yes')],
  ]);
  const text = builtInText({ kind: 'failed', to: '#ops', reason: 'archived' });
  const textFrom = (from: string) => localText({ ...emptyState, people }, { from, text });

  expect(textFrom('RemindServ')).toBe(text);
  expect(textFrom('RemindServ2')).toBe(
    'Your scheduled message to #ops was not sent. That room was archived.',
  );
});

describe('hasZoneMismatch', () => {
  const NOW_MS = Date.parse('2024-01-01T00:00Z');
  const repeating = (time: string, due: string, status = 'waiting') =>
    readLaterItem(`1|kind=post;to=#ops;status=${status};due=${due};repeat=${WEEKDAYS.join()} ${time}|hello`);

  it.each([
    ['an hour late', '09:00 Europe/Berlin', '2024-02-01T09:00Z'],
    ['an hour early', '09:00 Europe/Berlin', '2024-02-01T07:00Z'],
    ['late across midnight', '23:30 Europe/Berlin', '2024-02-01T23:30Z'],
    ['from a node that lacks that day’s change to summer time', '09:00 Europe/Berlin', '2024-03-31T08:00Z'],
  ])('reports an occurrence that is %s', (_, time, due) => {
    expect(hasZoneMismatch(repeating(time, due), NOW_MS)).toBe(true);
  });

  it.each(['Europe/Berlin', 'America/Santiago', 'America/Nuuk', 'Australia/Lord_Howe', 'Antarctica/Troll'])(
    'accepts a node’s occurrences in %s, also at times that are skipped or come twice',
    (zone) => {
      const sundays = ['03-31', '04-07', '09-08', '10-06', '10-27'].map((day) => Date.parse(`2024-${day}`));
      for (const time of ['00:00', '01:00', '02:00', '02:15', '03:00', '23:30'])
        for (const afterMs of sundays.flatMap((ms) => [ms - DAY_MS, ms - DAY_MS / 2, ms])) {
          const due = new Date(nextOccurrence(`${WEEKDAYS.join()} ${time} ${zone}`, afterMs)).toISOString();
          expect(hasZoneMismatch(repeating(`${time} ${zone}`, due), NOW_MS), `${time} ${due}`).toBe(false);
        }
    },
  );

  it.each([
    ['an edited repeat whose earlier occurrence is due', repeating('09:00 UTC', '2023-12-31T23:59Z')],
    ['the same, if the browser’s clock is a little behind', repeating('09:00 UTC', '2024-01-01T00:02Z')],
    ['a paused repeat', repeating('09:00 UTC', '2024-02-01T10:00Z', 'paused')],
    ['a zone that the browser lacks', repeating('09:00 Mars/Olympus', '2024-02-01T10:00Z')],
    ['a single post', post('status=waiting')],
  ])('ignores %s', (_, item) => {
    expect(hasZoneMismatch(item, NOW_MS)).toBe(false);
  });
});
