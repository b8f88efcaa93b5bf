/* Checks the shortcut for plain prose against the converter that it bypasses. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withoutYielding } from '../../src/base/work.ts';
import { emojiByName } from '../../src/chat/text/emoji-names.ts';
import { convertSlackMessages } from '../../src/chat/text/slack/convert.ts';
import { NO_NAMES } from '../../src/chat/text/slack/dialects.ts';
import { MAX_CHARACTERS, type Fields } from '../../src/import-export/archive.ts';
import { plainProseOf } from '../../src/import-export/slack-prose.ts';
import { assertCovering } from '../support/assert-covering.ts';
import { IS_DEEP } from '../support/test-depth.ts';

const PROSE = ['a', 'Hi', 'büro', '日本', '🎉', '7', ' ', ' ', '\n', '.', ', ', ': ', '…', 'www.', 'button'];
const MARKUP = ['*a*', '_a_', '~a~', '`a`', '<@U1>', '&amp;', '@ann', ':tada:', '[a](http', '\n:-|-\n'];
const LINE_STARTS = ['/me a', '# a', '> a', '- a\n- b', '1) a\n2) b', '01. a\n02. b', '• # a', '\n # a'];
const INVISIBLE = [
  '\r',
  '\t',
  '\0',
  '\u001b[31m',
  '\u0085',
  '\u00a0',
  '\u034f',
  '\u2028',
  '\ufeff',
  '\ud83c',
];

const part = fc.oneof(
  { weight: 8, arbitrary: fc.constantFrom(...PROSE) },
  { weight: 1, arbitrary: fc.constantFrom(...MARKUP, ...LINE_STARTS, ...INVISIBLE) },
  { weight: 1, arbitrary: fc.string({ maxLength: 2 }) },
);

const richText = (elements: readonly Fields[], paragraph: Fields = {}): Fields => ({
  blocks: [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements, ...paragraph }] }],
});

/** What a message with this text may have besides. */
const otherFields = (text: string): readonly Fields[] => [
  {},
  { mrkdwn: false },
  { attachments: [{ text: 'more' }] },
  { props: { card: 'more' } },
  { priority: { priority: 'urgent' } },
  richText([{ type: 'text', text }]),
  richText([{ text }]),
  richText([{ text: `${text} more` }]),
  richText([{ text }, { text: ' more' }]),
  richText([{ text, style: { bold: true } }]),
  richText([{ type: 'link', text, url: 'https://example.com' }]),
  richText([{ text }], { border: 1 }),
  richText([{ text }], { type: 'rich_text_preformatted' }),
];

function converted(message: Fields): string {
  const names = { ...NO_NAMES, emoji: emojiByName };
  return withoutYielding(convertSlackMessages([message], 'slack-export', names, MAX_CHARACTERS));
}

describe('plainProseOf', () => {
  it('returns a text only if the converter returns the same', async () => {
    const reached = { richText: false, severalLines: false };
    const property = fc.property(fc.string({ unit: part, maxLength: 8 }), (text) => {
      for (const fields of otherFields(text)) {
        const message = { text, ...fields };
        const plain = plainProseOf(message);
        if (plain === null) continue;

        expect(plain).toBe(converted(message));
        reached.richText ||= 'blocks' in fields;
        reached.severalLines ||= text.includes('\n');
      }
    });
    await assertCovering(property, IS_DEEP ? 20_000 : 1_000, () => reached);
  });
});
