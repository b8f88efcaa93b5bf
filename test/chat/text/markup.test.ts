import fc from 'fast-check';
import { expect, it } from 'vitest';
import { randomRuns } from '../../support/random-runs.ts';
import { stepsOf } from '../../support/steps.ts';
import { ADDRESSES, AROUND_ADDRESSES, LINKED_TEXTS, MARKED_TEXTS, PLAIN_TEXTS } from './typed-texts.ts';
import type { Markup } from '../../../src/chat/text/marks.ts';
import { markup, plainText } from '../../../src/chat/text/markup.ts';

/** What is shown, with a letter for how: `b(bold)`. */
const shown = (parts: readonly Markup[]): string =>
  parts
    .map((part) => {
      if ('text' in part) return part.type === 'words' ? part.text : `${part.type}(${part.text})`;
      if (part.type === 'link') return `link(${part.url})`;
      if ('content' in part) return `${part.type}(${shown(part.content)})`;
      if (part.type === 'list')
        return `list(${part.items.map(({ number, content }) => `${number ?? '•'} ${shown(content)}`).join(', ')})`;
      if (part.type === 'table')
        return `table(${part.columns.join()}: ${part.rows.map((row) => row.map(shown).join('¦')).join(' / ')})`;
      return `${part.type}(${part.name})`;
    })
    .join('');

it.each(MARKED_TEXTS)('%j is shown as %s', (text, expected) => {
  expect(shown(markup(text))).toBe(expected);
});

it.each([
  ['| a | b |\n|---|--:|\n| 1 | **2** |', 'table(start,end: a¦b / 1¦bold(2))'],
  ['before\na|b|c\n:-|:-:|-\n1||3\nafter', 'beforetable(start,center,start: a¦b¦c / 1¦¦3)after'],
  ['|a|b|\n|-|-|\n|`x|y`|p\\|q|`z`|\n|1|', 'table(start,start: a¦b / code(x|y)¦p|q¦code(z) / 1)'],
  ['> |a|\n> |-|\n> |@ann|', 'quote(table(start: a / mention(@ann)))'],
  ['a|b\n-|-|-', 'a|b\n-|-|-'],
  ['ls | wc\nps | wc', 'ls | wc\nps | wc'],
  ['|\n|', '|\n|'],
  ['```\n|a|\n|-|\n```', 'block(|a|\n|-|)'],
])('tables: %j is shown as %j', (text, expected) => {
  expect(shown(markup(text))).toBe(expected);
});

it.each(PLAIN_TEXTS)('%s stays as it was typed', (text) => {
  // Names are links only if there is such a person or room.
  const parts = markup(text).map((part) => ('name' in part ? part.name : part.type === 'words' && part.text));
  expect(parts.join('')).toBe(text);
});

const linksIn = (parts: readonly Markup[]): readonly string[] =>
  parts.flatMap((part) =>
    part.type === 'link' ? [part.url] : 'content' in part ? linksIn(part.content) : [],
  );

it.each(LINKED_TEXTS)('%s leads to %j', (text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it('words that name another site have the real one behind them', () => {
  const words = (text: string): string => plainText(text);
  expect(words('[bank.example.com](https://evil.example/x)')).toBe('bank.example.com (evil.example)');
  expect(words('[https://bank.example](https://evil.example)')).not.toBe('https://bank.example');
  expect(words('[README.md](https://example.com/README.md)')).toBe('README.md');
});

it.each(AROUND_ADDRESSES)('%s…%s around an address are no part of it', (before, behind) => {
  for (const address of ADDRESSES) {
    const text = before + address + behind;
    expect(linksIn(markup(text))).toEqual([address]);
    expect(linksIn(markup(`a ${text} b ${address}`))).toEqual([address, address]);
  }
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
])('in %s are the links %j', (text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it.each([
  ['closing brackets', `https://example.com/${')'.repeat(7_800)}`, ['https://example.com/']],
  ['broken addresses', `${'http://['.repeat(300)}${'!'.repeat(5_000)}`, []],
])('an address may be followed by thousands of %s', (_, text, links) => {
  expect(linksIn(markup(text))).toEqual(links);
});

it('previews call files by their names, whatever signs these have', () => {
  const address = `/files/${'a'.repeat(32)}/_old_%20*x*.png?bytes=1`;
  expect(plainText(address)).toBe('_old_ _x_.png');
  expect(plainText(`*look* ${address}`)).toBe('look (_old_ _x_.png)');
});

it('previews are one line without signs', () => {
  expect(plainText('**Hi** @ann:\n- a\n- `b`\n```\ncode\n```\n> said')).toBe('Hi @ann: • a • b code “said”');
});

it('previews show the cells of tables, and actions behind a star', () => {
  expect(plainText('|a|b|\n|-|-|\n|1|2|')).toBe('a, b; 1, 2');
  expect(plainText('/me waves **twice**')).toBe('* waves twice');
});

/** Signs that somebody may repeat to the end of a long message. */
const REPEATED = [
  ...Array.from("*_~`[]()@#>+1\\:|'\n aé好😀.-\u200b\u0301"),
  ...'~~ ]( - http:// https://a.b/ www. a@b.cd 0171 ``` > 1. #'.split(' '),
  '> ',
  '- ',
  '1. ',
  '# ',
  '0171 ',
];
const LONGEST = 8_000;
const MAX_STEPS = 100;

it.each([
  ['markup.ts', 'markup'],
  ['links.ts', 'splitProse'],
])('%s takes a bounded number of steps for each character, whatever is repeated', async (file, name) => {
  const repeated = fc.array(fc.constantFrom(...REPEATED), { minLength: 1, maxLength: 6 });
  const units = [
    ...REPEATED.map((it) => [it]),
    ...fc.sample(repeated, { numRuns: randomRuns(1_200), seed: 7 }),
  ];
  const texts = units.map((unit) => unit.join('').repeat(LONGEST / unit.join('').length));
  const module = new URL(`../../../src/chat/text/${file}`, import.meta.url);
  const steps = await stepsOf(module, name, texts);
  for (const [place, text] of texts.entries())
    expect((steps[place] ?? Infinity) / text.length, units[place]?.join('')).toBeLessThan(MAX_STEPS);
});

it('the worst tables take a bounded number of steps, and no more cells than characters', async () => {
  const wide = `${'|a'.repeat(1_000)}\n${'|-'.repeat(1_000)}\n`;
  const texts = [
    wide + '|\n'.repeat(2_000),
    `|a\n|-\n${'|'.repeat(LONGEST)}`,
    `|a\n|-\n${'|*a'.repeat(LONGEST / 3)}`,
    '|a\n|-\n\n'.repeat(LONGEST / 7),
    '|-\n|-|-\n'.repeat(LONGEST / 8),
    `|a\n|${'-'.repeat(LONGEST)}x`,
    `|a\n|-\n${'\\|'.repeat(LONGEST / 2)}`,
  ];
  const steps = await stepsOf(new URL('../../../src/chat/text/markup.ts', import.meta.url), 'markup', texts);
  for (const [place, text] of texts.entries()) {
    expect((steps[place] ?? Infinity) / text.length, text.slice(0, 12)).toBeLessThan(MAX_STEPS);
    const cells = markup(text).flatMap((part) => (part.type === 'table' ? part.rows.flat() : []));
    expect(cells.length).toBeLessThan(text.length);
  }
});
