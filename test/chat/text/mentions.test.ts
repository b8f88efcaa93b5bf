/*
 * `mentions(text, name)` is true if the text mentions that user, by @name or by @all.
 * `mentionMatcher(name, isBot)` returns the same check as a function of the text.
 */

import { describe, expect, it } from 'vitest';
import { mentionMatcher, mentions } from '../../../src/chat/text/mentions.ts';

describe('mention detection', () => {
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
  ])('finds a mention of ann in %s', (text) => {
    expect(mentions(text, 'ann')).toBe(true);
  });

  it.each(['ann', '@anna', '@ann.b', '@ann-1', 'mail@ann', 'x.@ann', '@ann_', '@allan', '@ ann', '@axn'])(
    'finds no mention of ann in %s',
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
  ])('ignores the name in the code or URL %j', (text) => {
    expect(mentions(text, 'ann')).toBe(false);
    expect(mentions(`${text} @ann`, 'ann')).toBe(true);
  });

  it.each(['I`m @ann, it`s', '` @ann', '``` @ann', '`a` @ann `b`', '`a`@ann', 'https://example.com @ann'])(
    'finds the mention outside code and URLs in %j',
    (text) => {
      expect(mentions(text, 'ann')).toBe(true);
    },
  );

  it('matches a dot in a name literally', () => {
    expect(mentions('@a.n', 'a.n')).toBe(true);
    expect(mentions('@axn', 'a.n')).toBe(false);
  });

  it('excludes bots from @all', () => {
    expect(mentionMatcher('robot', true)('@all')).toBe(false);
    expect(mentionMatcher('robot', true)('@robot')).toBe(true);
  });
});
