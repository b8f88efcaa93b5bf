/* The chat's own parsers judge the parts: together they must have the code and the mentions of the whole. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { codeIn } from '../../../src/chat/text/code-spans.ts';
import { withoutLiteralMarks } from '../../../src/chat/text/literal-mark.ts';
import { markup } from '../../../src/chat/text/markup.ts';
import { mentions, mentionsIn } from '../../../src/chat/text/mentions.ts';
import {
  MAX_PART_BYTES,
  splitText,
  truncateRoughly,
  truncateText,
} from '../../../src/chat/text/split-text.ts';

const LOG = Array.from({ length: 900 }, (_, line) => `  line ${line} @all *0* \`\`\``);
const namesIn = (text: string): readonly string[] => mentionsIn(text).map(({ name }) => name);
const codeOf = (text: string): readonly string[] => codeIn(text).map((code) => code.text);

describe('splitText', () => {
  it.each(['', 'short', 'é'.repeat(4_000)])('leaves a text that fits in one part (%#)', (text) => {
    expect(splitText(text)).toEqual([text]);
  });

  it.each([
    ['on its own', '', ''],
    ['in a quote', '> ', '> '],
    ['in a list', '- ', '  '],
  ])('closes and reopens a block %s, with its fence and language', (_, first, margin) => {
    const block = [`${first}\`\`\`\`js`, ...[...LOG, '````'].map((line) => margin + line)].join('\n');
    const parts = splitText(`${block}\n@ann please look`);

    const codes = parts.flatMap(codeIn);
    expect(codes.length).toBeGreaterThan(2);
    expect(codes.map(({ text }) => text).join('\n')).toBe(LOG.join('\n'));
    expect(new Set(codes.map(({ language }) => language))).toEqual(new Set(['js']));
    expect(parts.flatMap(namesIn)).toEqual(['ann']);
  });

  it.each(['`a @all b`', '[the [first] log](https://a.example/a_(b))', '@all (here)', '👩🏽‍🚀'])(
    'moves %s to the next part in one piece',
    (whole) => {
      for (let space = 1; space < Buffer.byteLength(whole); space += 1)
        expect(splitText(`${'x'.repeat(99 - space)} ${whole}`, 100).at(-1)).toContain(whole);
    },
  );

  it('creates no mention by cutting a word', () => {
    const parts = splitText(`${'x'.repeat(100)}@all`, 100);
    expect(parts.map(withoutLiteralMarks)).toEqual(['x'.repeat(100), '@all']);
    expect(parts.flatMap(namesIn)).toEqual([]);
  });

  it('creates no heading by cutting a line', () => {
    const [, second = ''] = splitText(`${'x'.repeat(100)} # 1`, 100);
    expect(markup(second)).toMatchObject([{ type: 'words' }]);
  });

  it('creates no mention in code whose fence is too long to repeat', () => {
    const fence = '`'.repeat(9_000);
    const parts = splitText(`${fence}\n${'@a '.repeat(9_000)}\n${fence}`);
    expect(parts.flatMap(namesIn)).toEqual([]);
    for (const part of parts) expect(Buffer.byteLength(part)).toBeLessThanOrEqual(MAX_PART_BYTES);
  });

  it('keeps the limit, the mentions and the code of any text', async () => {
    const pieces = ['`', '``', '```', '\n```js\n', '\n', ' ', 'wörd', '@all', '@ann', '😀', 'é', '日本'];
    const more = ['https://a.example/?', '[a](https://a.example)', 'ж'.repeat(35)];

    // Half of the texts have no quote, because only their code is compared.
    const texts = fc
      .constantFrom<readonly string[]>([], ['\n> '])
      .chain((quote) => fc.array(fc.constantFrom(...pieces, ...more, ...quote), { size: 'large' }))
      .map((all) => all.join(''));
    const letters = (all: readonly string[]): string => all.join('').replaceAll(/[js\s`>]|\u034f/g, '');

    await fc.assert(
      fc.property(texts, (text) => {
        const parts = splitText(text, 200);
        for (const part of parts) expect(Buffer.from(part).toString('utf8', 0, 200)).toBe(part);
        expect(letters(parts)).toBe(letters([text]));
        for (const name of ['all', 'ann'])
          if (parts.some((part) => mentions(part, name))) expect(mentions(text, name)).toBe(true);

        // A fence that the end of its quote left open can find a partner once its line is cut.
        if (!text.includes('>')) expect(letters(parts.flatMap(codeOf))).toBe(letters(codeOf(text)));
      }),
      { numRuns: 300 },
    );
  });
});

describe.each([
  ['truncateText', truncateText],
  ['truncateRoughly', truncateRoughly],
])('%s', (_, truncate) => {
  it('counts characters, and not bytes or UTF-16 units', () => {
    expect(truncate('😀'.repeat(100), 100)).toBe('😀'.repeat(100));
    expect(truncate('😀'.repeat(101), 100)).toBe(`${'😀'.repeat(99)}…`);
  });

  it('closes a block whose closing fence is far beyond the limit', () => {
    const text = truncate(`\`\`\`\`\n${LOG.join('\n')}\n\`\`\`\``, 1_000);
    expect(text.length).toBeLessThanOrEqual(1_000);
    expect(markup(text)).toMatchObject([{ type: 'block' }, { text: '…' }]);
  });

  it('closes a block that is cut behind a backtick', () => {
    const text = truncate(`\`\`\`\n${'`@all` '.repeat(100)}\n\`\`\``, 100);
    expect(markup(text)).toMatchObject([{ type: 'block' }, { text: '…' }]);
  });

  it('does not shorten a name to another', () => {
    expect(namesIn(truncate(`${'日'.repeat(95)}@allison`, 100))).toEqual([]);
  });
});
