import { describe, expect, it } from 'vitest';
import { mentionMatcher, mentions } from '../../../src/chat/text/links.ts';

describe('a mention', () => {
  it.each([
    '@ann',
    'hi @Ann!',
    '(@ann)',
    '@ann.',
    '@ann...',
    '@ann-',
    '@bob,@ann',
    '@all',
    '@ALL: lunch',
    'ü@ann',
  ])('is in %s', (text) => {
    expect(mentions(text, 'ann')).toBe(true);
  });

  it.each(['ann', '@anna', '@ann.b', '@ann-1', 'mail@ann', 'x.@ann', '@ann_', '@allan', '@ ann', '@axn'])(
    'is not in %s',
    (text) => {
      expect(mentions(text, 'ann')).toBe(false);
    },
  );

  it.each([
    '`@ann`',
    'run `git log @ann` first',
    '```\n@ann\n```',
    '> ```\n> @ann\n> ```',
    '``a ` @ann``',
    'https://example.com/@ann',
    'see www.example.com/@ann.',
  ])('is not in %j, which nobody says', (text) => {
    expect(mentions(text, 'ann')).toBe(false);
    expect(mentions(`${text} @ann`, 'ann')).toBe(true);
  });

  it.each(['I`m @ann, it`s', '` @ann', '``` @ann', '`a` @ann `b`', '`a`@ann', 'https://example.com @ann'])(
    'is in %j, which is no code',
    (text) => {
      expect(mentions(text, 'ann')).toBe(true);
    },
  );

  it('takes the letters of a name as they are', () => {
    expect(mentions('@a.n', 'a.n')).toBe(true);
    expect(mentions('@axn', 'a.n')).toBe(false);
  });

  it('does not mean bots where it means all', () => {
    expect(mentionMatcher('robot', true)('@all')).toBe(false);
    expect(mentionMatcher('robot', true)('@robot')).toBe(true);
  });
});
