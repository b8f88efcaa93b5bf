/*
 * `mentions(text, name)` is true if the text mentions that user, by @name or by @all.
 * `mentionMatcher(name, isBot)` returns the same check as a function of the text.
 */

import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { normalizeAllMentions } from '../../../src/chat/text/all-mentions.ts';
import type { Markup } from '../../../src/chat/text/inline-markup.ts';
import { markup } from '../../../src/chat/text/markup.ts';
import {
  mentionedNames,
  mentionMatcher,
  mentions,
  replaceMentions,
  splitProse,
} from '../../../src/chat/text/mentions.ts';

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
    '@annさん',
    'こんにちは@ann',
    'สวัสดี@ann',
    '❤️@ann',
    '@ann/@bob',
    '@bob/@ann',
    '@Tomáš/@ann',
    '@bobさん/@ann',
    '@ann/ @bob',
    '@ann’s',
    'lunch w/@ann',
    'cc/@ann',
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
    '@anné',
    '@ann\u0301',
    '@annа',
    '@ann-élise',
    'nos vemos @allí',
    'npm i @ann/ui',
    '@all/docs',
    'josé@ann',
    'jose\u0301@ann',
    'example.com/@ann',
    'x.co/@ann',
    'packages/ui/@ann',
  ])('finds no mention of ann inside the longer word or path %s', (text) => {
    expect(mentions(text, 'ann')).toBe(false);
  });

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

/** Names, and the characters that can begin, continue or end one, separated by bars. */
const PIECES = '@ann|@Ann|@all|@bob|@|ann|x|7| | |\n|.|-|/|,|(|)|é|\u0301|ж|λ|さん|王|ש|❤️|😀|\u2060|**|_|’';

/** Generates texts of up to ten of `PIECES` and `more`. */
const textsOf = (...more: readonly string[]): fc.Arbitrary<string> =>
  fc
    .array(fc.constantFrom(...PIECES.split('|'), ...more), { maxLength: 10 })
    .map((pieces) => pieces.join(''));

const mentionsInMarkup = (parts: readonly Markup[]): readonly string[] =>
  parts.flatMap((part) => {
    if (part.type === 'list') return part.items.flatMap(({ content }) => mentionsInMarkup(content));
    if ('content' in part) return mentionsInMarkup(part.content);
    return part.type === 'mention' ? [part.name] : [];
  });

/** The mentions that `replaceMentions` offers to replace. */
function replacedIn(text: string): readonly string[] {
  const found: string[] = [];
  replaceMentions(text, ({ name }) => void found.push(`@${name}`));
  return found;
}

describe('mention tokenizer', () => {
  const runs = { numRuns: 3_000 };
  const page = readFileSync(new URL('../../../docs/reference/protocol.md', import.meta.url), 'utf8');

  it('agrees with the examples in docs/reference/protocol.md', () => {
    const section = page.slice(page.indexOf('#### Mentions'), page.indexOf('#### Literal text'));
    const examples = [...section.matchAll(/^\| `(.+)` +\| (yes|no) /gm)].flatMap(([, texts = '', answer]) =>
      texts.split('`, `').map((text) => ({ text, isMention: answer === 'yes' })),
    );

    expect(examples).not.toEqual([]);
    expect(examples.map(({ text }) => ({ text, isMention: mentions(text, 'ann') }))).toEqual(examples);
  });

  it('agrees with the pattern in docs/reference/protocol.md', async () => {
    const [, source = '', flags] = /<!-- mention pattern -->\s+```text\n\/(.+)\/([a-z]+)\n/.exec(page) ?? [];
    const documented = new RegExp(source, flags);

    await fc.assert(
      fc.property(textsOf(), (text) => mentions(text, 'ann') === documented.test(text)),
      runs,
    );
  });

  it('finds the same mentions for markup, replacements and notifications', async () => {
    await fc.assert(
      fc.property(textsOf('`', ' https://example.com/@ann '), (text) => {
        const shown = mentionsInMarkup(markup(text));
        // An email address such as `ש@ann.ann` is shown as a link.
        fc.pre(!JSON.stringify(markup(text)).includes('mailto:'));
        expect(shown).toEqual(replacedIn(text));
        expect(mentions(text, 'ann')).toBe(shown.some((name) => /^@(?:ann|all)$/i.test(name)));
      }),
      runs,
    );
  });

  it('gives the Activity index every name that a text mentions', async () => {
    await fc.assert(
      fc.property(textsOf('`'), fc.constantFrom('ann', 'ann.', 'ann-', '.ann', '-'), (text, name) => {
        const isListed = [...mentionedNames(text)].includes(name);
        // The list may have too many names only if the text has code, which `splitProse` splits off.
        if (mentions(text, name, { all: false })) expect(isListed).toBe(true);
        else if (splitProse(text).length === 1) expect(isListed).toBe(false);
      }),
      runs,
    );
  });

  it('converts @channel exactly where @all would be a mention', async () => {
    await fc.assert(
      fc.property(textsOf('`'), textsOf('`'), (before, after) => {
        const text = `${before}@channel${after}`;
        const name = mentions(text, 'channel', { all: false }) ? '@all' : '@channel';
        expect(normalizeAllMentions(text, () => false)).toBe(before + name + after);
      }),
      runs,
    );
  });

  // A quadratic search would need hours for a text of this length.
  it.each([
    ['dots before an accent', `@a${'.'.repeat(1e6)}é`],
    ['a name before an accent', `@${'a'.repeat(1e6)}é`],
    ['slashes', `@a${'/.'.repeat(5e5)}é`],
    ['a long path', `${'a'.repeat(1e6)}/@ann`],
    ['many paths', 'src/@ann '.repeat(1e5)],
    ['marks', `a${'\u0301'.repeat(1e6)}@ann`],
    ['signs', '@'.repeat(1e6)],
  ])('reads a megabyte of %s', (_, text) => {
    expect(mentions(text, 'ann')).toBe(false);
    expect([...mentionedNames(text)]).toEqual([]);
  });
});
