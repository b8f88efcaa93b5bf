import { expect, it } from 'vitest';
import { plainTextWithNames } from '../../../../src/web/chat/model/mentions.ts';

it('plainTextWithNames replaces mentions with display names, for previews and notifications', () => {
  const displayNameOf = (name: string): string => (name.toLowerCase() === 'ben.yilmaz' ? 'Ben Yılmaz' : name);
  expect(
    plainTextWithNames('**Ask** @ben.yilmaz. Or @Ben.Yilmaz, @eva, mail@ben.yilmaz', displayNameOf),
  ).toBe('Ask @Ben Yılmaz. Or @Ben Yılmaz, @eva, mail@ben.yilmaz');
});
