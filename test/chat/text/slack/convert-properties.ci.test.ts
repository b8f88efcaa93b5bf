/*
 * Generates messages from awkward pieces, for each of which it is known what Slack shows. The chat's own
 * parsers then read the converted text. They must find all text and code, and exactly the real mentions.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../../../src/base/work.ts';
import { mentions } from '../../../../src/chat/text/mentions.ts';
import { convertSlackMessages } from '../../../../src/chat/text/slack/convert.ts';
import type { Source } from '../../../../src/chat/text/slack/dialects.ts';
import { splitText } from '../../../../src/chat/text/split-text.ts';
import { shown } from './shown.ts';

const NAMES = { person: (id: string) => (id === 'U1' ? 'ann' : undefined), room: () => 'dev' };
const RUNS = { numRuns: 500 };

const convert = (message: object, source: Source): string =>
  withoutYielding(convertSlackMessages([message], source, NAMES, 40_000));

const WORDS = [
  'a',
  'é',
  '日',
  '😀',
  ' ',
  ' ',
  '.',
  ':',
  '!',
  '/',
  '"',
  '\\',
  '(',
  ')',
  '[',
  ']',
  '|',
  '&',
  '<b>',
];
const NAMES_AND_URLS = ['@all', '@bob', '@', ' https://a.example/b ', '](https://a.example) '];
const MARKS = ['*', '**', '_', '~', '~~', '`', '```'];
const LINE_STARTS = ['\n', '\n# ', '\n- ', '\n* ', '\n1) ', '\n-|-\n'];

const textOf = (...lists: readonly (readonly string[])[]): fc.Arbitrary<string> =>
  fc.array(fc.constantFrom(...lists.flat()), { minLength: 1, maxLength: 6 }).map((all) => all.join(''));

const URLS = ['https://b.example/a_(b)', 'https://b.example/*a*/?@all', 'https://b.example/'];

/** An element of rich text or a part of a text, and what Slack shows for it. */
interface Part<Sent> {
  readonly sent: Sent;
  readonly text: string;
  readonly code?: string;
  readonly url?: string;
  readonly mention?: string;
}

const anyText = textOf(WORDS, NAMES_AND_URLS, MARKS, LINE_STARTS, ['\n> ']);
const anyCode = anyText.filter((code) => code.trim() !== '');
const style = fc.record(
  { bold: fc.boolean(), italic: fc.boolean(), strike: fc.boolean() },
  { requiredKeys: [] },
);

const element: fc.Arbitrary<Part<object>> = style.chain((flags) =>
  fc.oneof(
    { weight: 4, arbitrary: anyText.map((text) => ({ sent: { type: 'text', text, style: flags }, text })) },
    anyCode.map((text) => ({
      sent: { type: 'text', text, style: { ...flags, code: true } },
      text,
      code: text,
    })),
    fc.tuple(fc.constantFrom(...URLS), textOf(WORDS, MARKS, ['@all'])).map(([url, label]) => ({
      sent: { type: 'link', url, text: `l${label}`, style: flags },
      text: `l${label}`,
      url,
    })),
    fc.constantFrom<Part<object>>(
      ...URLS.map((url) => ({ sent: { type: 'link', url, style: flags }, text: url, url })),
      { sent: { type: 'user', user_id: 'U1', style: flags }, text: '@ann', mention: 'ann' },
      { sent: { type: 'user', user_id: 'U2', style: flags }, text: '@U2' },
      { sent: { type: 'channel', channel_id: 'C1', style: flags }, text: '#dev' },
    ),
  ),
);

const escaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

const REFERENCES: readonly Part<string>[] = [
  { sent: '<@U1>', text: '@ann', mention: 'ann' },
  { sent: '<@U2|all>', text: '@all' },
  { sent: '<!subteam^S1|@bob>', text: '@bob' },
  { sent: '<tel:123|1.23>', text: '1.23' },
  ...URLS.map((url) => ({ sent: `<${url}|[@all] x>`, text: '[@all] x', url })),
];
const typed = (text: string): Part<string> => ({ sent: escaped(text), text });

/** A part of a text in Slack's markup. Its marks and backticks come in pairs, so their meaning is known. */
const mrkdwnPart: fc.Arbitrary<Part<string>> = fc.oneof(
  textOf(WORDS, NAMES_AND_URLS, ['\n', '\n# ', '\n- ', '\n1) ', '\n-|-\n', ' ** ', ' a_b ']).map(typed),
  fc.constantFrom(...REFERENCES),
  fc
    .tuple(fc.constantFrom('*', '_', '~'), textOf(WORDS, ['@all']))
    .map(([mark, text]) => ({ sent: ` ${mark}s${escaped(text)}s${mark} `, text: `s${text}s` })),
  textOf(WORDS, NAMES_AND_URLS, ['*a*', ':tada:']).map((code) => ({
    sent: ` \`c${escaped(code)}\` `,
    text: `c${code}`,
    code: `c${code}`,
  })),
  textOf(WORDS, NAMES_AND_URLS, LINE_STARTS, ['`a', '*a*']).map((code) => ({
    sent: `\`\`\`c ${escaped(code)} c\`\`\` `,
    text: `c ${code} c`,
    code: `c ${code} c`,
  })),
);

/** Checks a converted text against what Slack shows, apart from white space. */
function expectSame(text: string, parts: readonly Part<unknown>[]): void {
  const seen = shown(text);

  // A label that cannot stand in brackets is followed by its URL, and one like `a.bc` by its host.
  const comparable = (all: string): string =>
    URLS.reduce(
      (rest, url) => rest.replaceAll(`(${url})`, '').replaceAll(url, ''),
      all.replaceAll(/\s|\(b\.example\)/g, ''),
    );
  expect(comparable(seen.text)).toBe(comparable(parts.map((part) => part.text).join('')));
  expect(seen.code.join('')).toBe(parts.map(({ code }) => code ?? '').join(''));
  expect(seen.urls.filter((url) => URLS.includes(url))).toEqual(parts.flatMap(({ url }) => url ?? []));
  expectMentions(text, parts);
}

/** Only Ann is ever meant. That holds for the page's highlights, for notifications, and after splitting. */
function expectMentions(text: string, parts: readonly Part<unknown>[]): void {
  const meant = parts.flatMap(({ mention }) => (mention === undefined ? [] : `@${mention}`));
  expect(shown(text).mentions).toEqual(meant);
  expect(mentions(text, 'ann')).toBe(meant.length > 0);
  for (const part of [text, ...splitText(text, 80)])
    for (const name of ['bob', 'U2']) expect(mentions(part, name)).toBe(false);
}

describe('convertSlackMessages keeps all text and code, and only the real mentions', () => {
  it('of rich text', async () => {
    await fc.assert(
      fc.property(fc.array(element), fc.boolean(), (parts, isQuote) => {
        const type = isQuote ? 'rich_text_quote' : 'rich_text_section';
        const blocks = [{ type: 'rich_text', elements: [{ type, elements: parts.map(({ sent }) => sent) }] }];
        expectSame(convert({ blocks }, 'slack-export'), parts);
      }),
      RUNS,
    );
  });

  it('of the text in an export', async () => {
    await fc.assert(
      fc.property(fc.array(mrkdwnPart), (parts) => {
        expectSame(convert({ text: parts.map(({ sent }) => sent).join('') }, 'slack-export'), parts);
      }),
      RUNS,
    );
  });

  it('of a post with mrkdwn and link_names off', async () => {
    await fc.assert(
      fc.property(fc.array(anyText.map(typed)), (parts) => {
        const text = `${parts.map(({ sent }) => sent).join('')} <@U1>`;
        const message = { text, mrkdwn: false, link_names: false };
        expectSame(convert(message, 'webhook'), [...parts, { sent: '', text: '@ann', mention: 'ann' }]);
      }),
      RUNS,
    );
  });

  it('of a post without flags, in which a typed name counts in each place but code', async () => {
    const places = fc.constantFrom<(text: string) => object>(
      (text) => ({ text }),
      (text) => ({ attachments: [{ color: 'good', fields: [{ title: 'field', value: text }] }] }),
      (text) => ({ blocks: [{ type: 'context', elements: [{ type: 'mrkdwn', text }] }] }),
      (text) => ({ blocks: [{ type: 'section', fields: [{ type: 'mrkdwn', text }] }] }),
    );
    const ann = fc.constantFrom(
      '@ann',
      '*@ann*',
      '~to @ann!~',
      '<@U1>',
      '_<@U1>_',
      '<@ann>',
      '<@U2|ann>',
      '<!subteam^S1|@ann>',
      '<https://a.example|@ann>',
    );
    const words = textOf(WORDS, LINE_STARTS, ['*', '**', '_', '~', ' `@bob` ', ' ```\n@bob\n``` ']);
    const manyMarks = fc.oneof({ weight: 20, arbitrary: fc.constant('') }, fc.constant('* '.repeat(2_500)));

    await fc.assert(
      fc.property(places, manyMarks, words, ann, words, (place, marks, before, name, after) => {
        const parts = splitText(
          convert(place(`${marks}${escaped(before)} ${name} ${escaped(after)}`), 'webhook'),
        );
        expect(parts.flatMap((part) => shown(part).mentions)).toEqual(['@ann']);
        expect(parts.some((part) => mentions(part, 'ann'))).toBe(true);
        expect(parts.some((part) => mentions(part, 'bob'))).toBe(false);
      }),
      RUNS,
    );
  });

  it('of a post with link_names off, whatever its markup', async () => {
    const texts = fc.array(
      fc.oneof(anyText, fc.constantFrom(...REFERENCES.slice(1).map(({ sent }) => sent))),
    );
    const letters = (text: string): string => text.replaceAll(/[^é日😀]/gu, '');

    await fc.assert(
      fc.property(texts, texts, (first, second) => {
        const [text, value] = [first.join(''), second.join('')];
        const message = { text, attachments: [{ fields: [{ title: 'field', value }] }], link_names: 0 };
        const converted = convert(message, 'webhook');

        expect(letters(shown(converted).text)).toBe(letters(text + value));
        expectMentions(converted, []);
      }),
      RUNS,
    );
  });
});
