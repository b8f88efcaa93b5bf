import { expect, it } from 'vitest';
import { dayAndTime, dayName, shortDay } from '../../../../src/web/chat/i18n/dates.ts';

it.each([
  ['dayName', dayName],
  ['shortDay', shortDay],
  ['dayAndTime', dayAndTime],
])('%s shows the year unless it is the current one', (_, format) => {
  const now = new Date(2027, 0, 20);
  expect(format('2026-12-20T12:00:00Z', now)).toContain('2026');
  expect(format('2027-01-05T12:00:00Z', now)).not.toContain('2027');
});

it.each([
  [19, 'Yesterday'],
  [20, 'Today'],
  [21, 'Tomorrow'],
  [22, 'Fri, Jan 22'],
  [18, 'Mon, Jan 18'],
])('dayAndTime, late on January 20, names January %i as %s', (day, name) => {
  const text = dayAndTime(new Date(2027, 0, day, 0, 16).toISOString(), new Date(2027, 0, 20, 23, 50));
  expect(text.replaceAll(/\s/g, ' ')).toBe(`${name}, 12:16 AM`);
});
