import { expect, it } from 'vitest';
import {
  findEmoji,
  lastEmoji,
  readEmoji,
  expandEmojiCodes,
  type EmojiFile,
} from '../../../../src/web/chat/composer/emoji.tsx';
import { RecentEmoji, MemoryStorage } from '../../../../src/web/chat/session/device-storage.ts';

const { emojiFile } = (await import(new URL('../../../../bin/build/emoji.js', import.meta.url).href)) as {
  readonly emojiFile: (language?: string) => { readonly bytes: Buffer };
};
const all = readEmoji(JSON.parse(emojiFile().bytes.toString('utf8')) as EmojiFile);

it('a name finds its emoji first, then longer names, then other words', () => {
  const found = (word: string): readonly string[] => findEmoji(all, word, 200).map(({ emoji }) => emoji);
  expect(found('tada')).toEqual(['🎉']);
  expect(found('heart')[0]).toBe('❤️');
  expect(found('party')).toContain('🎉');
  expect(found('no such emoji')).toEqual([]);
});

it('emoji are found by what they are called in the language of the page, and still by their names', () => {
  const german = readEmoji(JSON.parse(emojiFile('de').bytes.toString('utf8')) as EmojiFile);
  const found = (word: string): readonly string[] => findEmoji(german, word, 200).map(({ emoji }) => emoji);
  expect(found('konfettib')[0]).toBe('🎉');
  expect(found('tada')).toEqual(['🎉']);
  expect(found('juhu')).toContain('🎉');
  const same = german.flatMap(({ all: some }) =>
    some.filter(({ label: called, names }) => called === names[0]),
  );
  expect(same.map(({ emoji }) => emoji)).toEqual(['🕉️']);
});

it.each([
  ['done :tada:, :+1:', 'done 🎉, 👍'],
  [':nothing: at 10:30:15', ':nothing: at 10:30:15'],
  ['(:tada:)! :tada::+1: 好:tada:好', '(🎉)! 🎉👍 好🎉好'],
  ['user:key:value 1:100:3 std::key::x', 'user:key:value 1:100:3 std::key::x'],
  ['https://example.com/:key:/ I`m :tada: it`s', 'https://example.com/:key:/ I`m 🎉 it`s'],
  ['`:tada:` and ```\n:tada:\n``` :TADA:', '`:tada:` and ```\n:tada:\n``` 🎉'],
])('%j is sent as %j', (typed, sent) => {
  expect(expandEmojiCodes(typed, all)).toBe(sent);
});

it('remembers which emoji somebody uses, the last one first', () => {
  const recentEmoji = new RecentEmoji(new MemoryStorage());
  const first = recentEmoji.last;
  recentEmoji.use('🦉');
  recentEmoji.use('👍');
  expect(recentEmoji.last.slice(0, 2)).toEqual(['👍', '🦉']);
  expect(recentEmoji.last).toHaveLength(first.length + 1);
});

it.each([
  ['ok :+1:', { start: 3, emoji: '👍' }],
  ['pasted :tada: :+1:', { start: 14, emoji: '👍' }],
  ['pasted :tada: :nothing:', null],
  ['pasted :tada: key:+1:', null],
  ['pasted :tada: ', null],
])('typing the end of %j replaces only the last name', (typed, last) => {
  expect(lastEmoji(typed, all)).toEqual(last);
});

it("expands Slack's codes, which webhooks send", () => {
  expect(expandEmojiCodes(':large_green_circle: up :robot_face: :+1::skin-tone-4: :own_logo:', all)).toBe(
    '🟢 up 🤖 👍🏽 :own_logo:',
  );
});
