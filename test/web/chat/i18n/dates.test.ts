import { expect, it } from 'vitest';
import { dayName, shortDay } from '../../../../src/web/chat/i18n/dates.ts';

it.each([
  ['dayName', dayName],
  ['shortDay', shortDay],
])('%s shows the year unless it is the current one', (_, format) => {
  const now = new Date(2027, 0, 20);
  expect(format('2026-12-20T12:00:00Z', now)).toContain('2026');
  expect(format('2027-01-05T12:00:00Z', now)).not.toContain('2027');
});
