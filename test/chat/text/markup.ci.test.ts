/*
 * `markup` parses the Markdown-like formatting of a message, and `plainText` strips it. The tables in upper
 * case come from sample-texts.ts. The tests of linear time use `stepsOf`, which counts the branches and loop
 * iterations that a function runs for each text, so that they do not depend on a clock.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { draw } from '../../support/draw.ts';
import { randomRuns } from '../../support/test-depth.ts';
import { stepsOf } from '../../support/count-steps.ts';
import { ADDRESSES, AROUND_ADDRESSES, LINKED_TEXTS, MARKED_TEXTS, PLAIN_TEXTS } from './sample-texts.ts';
import type { Markup } from '../../../src/chat/text/inline-markup.ts';
import { markup, plainText } from '../../../src/chat/text/markup.ts';

/**
 * Renders parsed markup compactly, with each styled part as `type(content)`. A table shows the alignment of
 * its columns, then its rows separated by "/" and their cells by "¦".
 */
const render = (parts: readonly Markup[]): string =>
  parts
    .map((part) => {
      if ('text' in part) return part.type === 'words' ? part.text : `${part.type}(${part.text})`;
      if (part.type === 'link') return `link(${part.url})`;
      if ('content' in part) return `${part.type}(${render(part.content)})`;
      if (part.type === 'list')
        return `list(${part.items.map(({ number, content }) => `${number ?? '•'} ${render(content)}`).join(', ')})`;
      if (part.type === 'table')
        return `table(${part.columns.join()}: ${part.rows.map((row) => row.map(render).join('¦')).join(' / ')})`;
      return `${part.type}(${part.name})`;
    })
    .join('');

it.each(MARKED_TEXTS)('markup parses %j as %s', (text, expected) => {
  expect(render(markup(text))).toBe(expected);
});

it.each([
  ['| a | b |\n|---|--:|\n| 1 | **2** |', 'table(start,end: a¦b / 1¦bold(2))'],
  ['before\na|b|c\n:-|:-:|-\n1||3\nafter', 'beforetable(start,center,start: a¦b¦c / 1¦¦3)after'],
  ['|a|b|\n|-|-|\n|`x|y`|p\\|q|`z`|\n|1|', 'table(start,start: a¦b / code(x|y)¦p|q¦code(z) / 1)'],
  ['|a|\n|-|\n|`ls \\| wc`|', 'table(start: a / code(ls | wc))'],
  [
    '|**`a\\|b\\|c`**|\n|-|\n`grep a\\b`, and\n`x\\|y`',
    'table(start: bold(code(a|b|c)))code(grep a\\b), and\ncode(x\\|y)',
  ],
  ['# | name\n- | -\n1 | ann', 'table(start,start: #¦name / 1¦ann)'],
  ['# a | b\n1 | 2', 'heading(a | b)1 | 2'],
  ['> |a|\n> |-|\n> |@ann|', 'quote(table(start: a / mention(@ann)))'],
  ['a|b\n-|-|-', 'a|b\n-|-|-'],
  ['ls | wc\nps | wc', 'ls | wc\nps | wc'],
  ['|\n|', '|\n|'],
  ['```\n|a|\n|-|\n```', 'block(|a|\n|-|)'],
])('markup parses the possible table %j as %j', (text, expected) => {
  expect(render(markup(text))).toBe(expected);
});

it.each(PLAIN_TEXTS)('markup leaves %s as plain text', (text) => {
  // Names count as plain text here, because they become links only if the user or room exists.
  const parts = markup(text).map((part) => ('name' in part ? part.name : part.type === 'words' && part.text));
  expect(parts.join('')).toBe(text);
});

const linksIn = (parts: readonly Markup[]): readonly string[] =>
  parts.flatMap((part) =>
    part.type === 'link' ? [part.url] : 'content' in part ? linksIn(part.content) : [],
  );

it.each(LINKED_TEXTS)('markup finds in %s the links %j', (text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it("plainText reveals the real host when a link's label imitates another", () => {
  const words = (text: string): string => plainText(text);
  expect(words('[bank.example.com](https://evil.example/x)')).toBe('bank.example.com (evil.example)');
  expect(words('[https://bank.example](https://evil.example)')).not.toBe('https://bank.example');
  expect(words('[README.md](https://example.com/README.md)')).toBe('README.md (example.com)');
});

it.each([
  ['bank.com', 'https://bank.com.evil.example', 'bank.com (bank.com.evil.example)'],
  ['bank.com', 'https://evilbank.com', 'bank.com (evilbank.com)'],
  ['bank.com', 'https://evil.example/bank.com', 'bank.com (evil.example)'],
  ['bank.com', 'https://evil.example/?bank.com', 'bank.com (evil.example)'],
  ['https://bank.md', 'https://evil.example/bank.md', 'https://bank.md (evil.example)'],
  ['bank.com.py', 'https://evil.example/bank.com.py', 'bank.com.py (evil.example)'],
  ['bank.com', 'https://www.bank.com/login', 'bank.com'],
  ['bank.com/terms.odt', 'https://bank.com/terms.odt', 'bank.com/terms.odt'],
])('plainText shows the label %s of a link to %s as "%s"', (label, url, shown) => {
  expect(plainText(`[${label}](${url})`)).toBe(shown);
});

it.each(AROUND_ADDRESSES)('markup excludes the surrounding %s…%s from a URL', (before, after) => {
  for (const address of ADDRESSES) {
    const text = before + address + after;
    expect(linksIn(markup(text))).toEqual([address]);
    expect(linksIn(markup(`a ${text} b ${address}`))).toEqual([address, address]);
  }
});

it.each([
  ['https://a.example/find?q=*', 'link(https://a.example/find?q=*)'],
  ['see https://a.example/find?q=*.', 'see link(https://a.example/find?q=*).'],
  ['<https://a.example/find?q=*>', '<link(https://a.example/find?q=*)>'],
  ['(www.a.example/?q=err*)', '(link(http://www.a.example/?q=err*))'],
  ['https://a.example/?q=*:*, or', 'link(https://a.example/?q=*:*), or'],
  ['https://a.example/#/?q=.*', 'link(https://a.example/#/?q=.*)'],
  ['https://a.example/web/*', 'link(https://a.example/web/*)'],
  ['https://a.example/logs-*', 'link(https://a.example/logs-*)'],
  ['**see https://a.example/?q=* now**', 'bold(see link(https://a.example/?q=*) now)'],
  ['*https://a.example/?q=a*', 'italic(link(https://a.example/?q=a))'],
  ['**https://a.example/?q=a**', 'bold(link(https://a.example/?q=a))'],
  ['https://a.example/?q=a**', 'link(https://a.example/?q=a)**'],
  ['https://a.example/prices*', 'link(https://a.example/prices)*'],
])('markup keeps a final star in a link only if it is a wildcard: %s', (text, expected) => {
  expect(render(markup(text))).toBe(expected);
});

it.each([
  ['see https://example.com/a?b=1#c.', ['https://example.com/a?b=1#c']],
  ['**https://example.com/a_b_c**', ['https://example.com/a_b_c']],
  [
    '(https://example.com/a_(b)), or HTTP://EXAMPLE.COM!',
    ['https://example.com/a_(b)', 'HTTP://EXAMPLE.COM'],
  ],
  ['www.example.com/a, WWW.example.com', ['http://www.example.com/a', 'http://WWW.example.com']],
  ['<a href="https://example.com">x</a>', ['https://example.com']],
  [
    '请看https://example.com/a，然后（https://example.com/b）再说。',
    ['https://example.com/a', 'https://example.com/b'],
  ],
  [
    '「https://example.com/日本」を見て。https://example.com/佐々木！本当',
    ['https://example.com/日本', 'https://example.com/佐々木'],
  ],
  ['“https://example.com”是 «https://example.com/é»', ['https://example.com', 'https://example.com/é']],
  [
    'انظر https://example.com/ا، ثم https://example.com/ب؟ देखो https://example.com/क।',
    ['https://example.com/ا', 'https://example.com/ب', 'https://example.com/क'],
  ],
  [
    'https://example.com/a/ https://example.com/?q=50%',
    ['https://example.com/a/', 'https://example.com/?q=50%'],
  ],
])('markup finds in %s the URLs %j', (text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it.each([
  ['closing brackets', `https://example.com/${')'.repeat(7_800)}`, ['https://example.com/']],
  ['broken addresses', `${'http://['.repeat(300)}${'!'.repeat(5_000)}`, []],
])('markup handles a URL with thousands of %s', (_, text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it("plainText shows a file's name without treating it as markup", () => {
  const address = `/files/${'a'.repeat(32)}/_old_%20*x*.png?bytes=1`;
  expect(plainText(address)).toBe('_old_ _x_.png');
  expect(plainText(`*look* ${address}`)).toBe('look (_old_ _x_.png)');
});

/** Fragments to repeat up to the maximum message length. */
const FRAGMENTS = [
  ...Array.from("*_~`[]()@#>+1\\:|'\n aé好😀.-\u200b\u0301"),
  ...'~~ ]( - http:// https://a.b/ www. a@b.cd 0171 ``` > 1. #'.split(' '),
  '> ',
  '- ',
  '1. ',
  '# ',
  '0171 ',
];
const MAX_MESSAGE_LENGTH = 8_000;
const MAX_STEPS_PER_CHARACTER = 100;

it.each([
  ['markup.ts', 'markup'],
  ['mentions.ts', 'splitProse'],
])('%s takes linear time on repeated fragments', async (file, name) => {
  const repeated = fc.array(fc.constantFrom(...FRAGMENTS), { minLength: 1, maxLength: 6 });
  const drawn = draw(repeated, { numRuns: randomRuns(1_200) });
  const patterns = [...new Set([...FRAGMENTS, ...drawn.map((fragments) => fragments.join(''))])];
  const texts = patterns.map((pattern) => pattern.repeat(MAX_MESSAGE_LENGTH / pattern.length));

  const module = new URL(`../../../src/chat/text/${file}`, import.meta.url);
  const steps = await stepsOf(module, name, texts);
  for (const [position, text] of texts.entries())
    expect((steps[position] ?? Infinity) / text.length, patterns[position]).toBeLessThan(
      MAX_STEPS_PER_CHARACTER,
    );
});

it('markup takes linear time on worst-case tables, with fewer cells than characters', async () => {
  const wide = `${'|a'.repeat(1_000)}\n${'|-'.repeat(1_000)}\n`;
  const texts = [
    wide + '|\n'.repeat(2_000),
    `|a\n|-\n${'|'.repeat(MAX_MESSAGE_LENGTH)}`,
    `|a\n|-\n${'|*a'.repeat(MAX_MESSAGE_LENGTH / 3)}`,
    '|a\n|-\n\n'.repeat(MAX_MESSAGE_LENGTH / 7),
    '|-\n|-|-\n'.repeat(MAX_MESSAGE_LENGTH / 8),
    `|a\n|${'-'.repeat(MAX_MESSAGE_LENGTH)}x`,
    `|a\n|-\n${'\\|'.repeat(MAX_MESSAGE_LENGTH / 2)}`,
  ];

  const steps = await stepsOf(new URL('../../../src/chat/text/markup.ts', import.meta.url), 'markup', texts);
  for (const [position, text] of texts.entries()) {
    expect((steps[position] ?? Infinity) / text.length, text.slice(0, 12)).toBeLessThan(
      MAX_STEPS_PER_CHARACTER,
    );
    const cells = markup(text).flatMap((part) => (part.type === 'table' ? part.rows.flat() : []));
    expect(cells.length).toBeLessThan(text.length);
  }
});
