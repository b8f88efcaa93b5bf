/* Tests emoji search and `:code:` expansion, with the real emoji data that the build generates. */

import { expect, it } from 'vitest';
import {
  findEmoji,
  readEmoji,
  expandEmojiCodes,
  type EmojiFile,
} from '../../../../src/web/chat/composer/emoji.tsx';
import { expandCodesFrom } from '../../../../src/web/chat/composer/typed-emoji.ts';

const { emojiFile } = (await import(new URL('../../../../bin/build/emoji.js', import.meta.url).href)) as {
  readonly emojiFile: (language?: string) => { readonly bytes: Buffer };
};
const english = readEmoji(JSON.parse(emojiFile().bytes.toString('utf8')) as EmojiFile);

it('findEmoji ranks an exact name first, and also matches keywords', () => {
  const found = (word: string): readonly string[] => findEmoji(english, word, 200).map(({ emoji }) => emoji);
  expect(found('tada')).toEqual(['🎉']);
  expect(found('heart')[0]).toBe('❤️');
  expect(found('party')).toContain('🎉');
  expect(found('no such emoji')).toEqual([]);
});

it('findEmoji matches German labels and keywords, and still matches the English codes', () => {
  const german = readEmoji(JSON.parse(emojiFile('de').bytes.toString('utf8')) as EmojiFile);
  const found = (word: string): readonly string[] => findEmoji(german, word, 200).map(({ emoji }) => emoji);
  expect(found('konfettib')[0]).toBe('🎉');
  expect(found('tada')).toEqual(['🎉']);
  expect(found('juhu')).toContain('🎉');
  // A label that equals the English code has no translation.
  const untranslated = german.flatMap((group) => group.all.filter(({ label, names }) => label === names[0]));
  expect(untranslated.map(({ emoji }) => emoji)).toEqual(['🕉️']);
});

it.each([
  ['done :tada:, :+1:', 'done 🎉, 👍'],
  [':nothing: at 10:30:15', ':nothing: at 10:30:15'],
  ['(:tada:)! :tada::+1: 好:tada:好', '(🎉)! 🎉👍 好🎉好'],
  ['user:key:value 1:100:3 std::key::x', 'user:key:value 1:100:3 std::key::x'],
  ['https://example.com/:key:/ I`m :tada: it`s', 'https://example.com/:key:/ I`m 🎉 it`s'],
  ['`:tada:` and ```\n:tada:\n``` :TADA:', '`:tada:` and ```\n:tada:\n``` 🎉'],
  ['**\u034f:fire: Down :fire:\u034f**', '**\u034f🔥 Down 🔥\u034f**'],
  [':\u034ffire:', ':\u034ffire:'],
])('expandEmojiCodes turns %j into %j', (typed, sent) => {
  expect(expandEmojiCodes(typed, english)).toBe(sent);
});

it.each([
  ['ok :+1:', { start: 3, text: '👍' }],
  ['pasted :tada: :+1:', { start: 14, text: '👍' }],
  ['pasted :tada: :nothing:', null],
  ['pasted :tada: key:+1:', null],
  ['pasted :tada: ', null],
])('typing the last character of %j expands only a known code that it completes', (typed, last) => {
  expect(expandCodesFrom(typed, typed.length - 1, english)).toEqual(last);
});

it('inserting a text expands all its codes, except those in code, and no earlier ones', () => {
  const inserted = expandCodesFrom(':key: then :+1: `:+1:` :tada: ok', ':key: then '.length, english);
  expect(inserted).toEqual({ start: 11, text: '👍 `:+1:` 🎉 ok' });
});

it("expandEmojiCodes expands Slack's codes, which webhooks send", () => {
  expect(expandEmojiCodes(':large_green_circle: up :robot_face: :+1::skin-tone-4: :own_logo:', english)).toBe(
    '🟢 up 🤖 👍🏽 :own_logo:',
  );
});
