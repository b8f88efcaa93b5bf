/* Tests the names of emoji. Slack uses those of `iamcal`, and Rocket.Chat those of JoyPixels. */

import github from 'emojibase-data/en/shortcodes/github.json' with { type: 'json' };
import iamcal from 'emojibase-data/en/shortcodes/iamcal.json' with { type: 'json' };
import joypixels from 'emojibase-data/en/shortcodes/joypixels.json' with { type: 'json' };
import { describe, expect, it } from 'vitest';
import { emojiByName } from '../../../src/chat/text/emoji-names.ts';
import { normalizeEmoji } from '../../../src/chat/text/letters.ts';

/** The hexadecimal code points of an emoji, without the variation selectors. */
const codesOf = (emoji = ''): string =>
  Array.from(emoji.replaceAll('\ufe0f', ''), (it) => it.codePointAt(0)?.toString(16).padStart(4, '0'))
    .join('-')
    .toUpperCase();

const namesIn = (shortcodes: Record<string, string | string[]>): readonly (readonly [string, string])[] =>
  Object.entries(shortcodes).flatMap(([codes, names]) =>
    [names].flat().map((name) => [name, codes.replaceAll('-FE0F', '')] as const),
  );

describe('emojiByName', () => {
  it("keeps the meaning of Slack's and GitHub's names where JoyPixels gives them another", () => {
    const expected = new Map([...namesIn(github), ...namesIn(iamcal)]);
    expect([...expected].filter(([name, codes]) => codesOf(emojiByName(name)) !== codes)).toEqual([]);
    expect(['umbrella', 'satellite', 'om'].map(emojiByName)).toEqual(['☂️', '🛰️', '🕉️']);
  });

  it('gives a valid emoji for the first name of every emoji of JoyPixels', () => {
    const names = Object.values(joypixels).map((it) => [it].flat()[0] ?? '');
    const invalid = names.filter((name) => normalizeEmoji(emojiByName(name) ?? '') === undefined);
    expect(invalid.filter((name) => !/^(?:regional_indicator_|tone\d)/.test(name))).toEqual([]);
  });

  it("ignores JoyPixels' country codes, which are also words and bytes", () => {
    expect(['no', 'in', 'bb', 'de', 'flag_bb'].map(emojiByName)).toEqual([
      undefined,
      undefined,
      undefined,
      '🇩🇪',
      '🇧🇧',
    ]);
  });
});
