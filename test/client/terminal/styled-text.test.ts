/*
 * `styledText` renders a message's Markdown for the terminal. The `tagged` painter writes styles as tags,
 * such as `<bold>…</>`, in place of escape sequences.
 */

import { expect, it } from 'vitest';
import { styledText } from '../../../src/client/terminal/styled-text.ts';
import { tagged } from './fake-terminal.ts';

const FILE = `/files/${'a'.repeat(32)}/_draft_`;

it.each([
  ['2 * 3 * 4, snake_case_name', '2 * 3 * 4, snake_case_name'],
  ['**a** *b* ~~c~~ `**d**`', '<bold>a</> <italic>b</> ~~<strikethrough>c</>~~ <cyan>**d**</>'],
  ['**very *much* so**', '<bold>very </><italic><bold>much</></><bold> so</>'],
  ['rm \u034f*tmp* @\u034fann', 'rm *tmp* @ann'],
  ['@ann in #den', '<bold>@ann</> in <bold>#den</>'],
  ['see https://example.com/a_b_', 'see <underline>https://example.com/a_b_</>'],
  ['[your bank](https://example.com/)', 'your bank (<underline>https://example.com/</>)'],
  ['buy\n- tea\n- milk\nthanks', 'buy\n• tea\n• milk\nthanks'],
  ['| what | kg |\n|---|--:|\n| *tea* | 100 |', '\n<bold>what</>   <bold>kg</>\n<italic>tea</>   100'],
  ['1. tea\n2. milk', '\n1. tea\n2. milk'],
  ['> one\n> two\nyes', '\n<dim>│ </>one\n<dim>│ </>two\nyes'],
  ['run\n```\na\n  b\n```\nthen', 'run\n<cyan>a</>\n<cyan>  b</>\nthen'],
  [`*new* ${FILE}?bytes=5`, `<italic>new</> _draft_ (5 bytes) ${FILE}`],
])('renders %j as %j', (text, shown) => {
  expect(styledText(text, tagged)).toBe(shown);
});

it.each([
  'X',
  '**aXb**',
  '`X`',
  '```\nX\n```',
  '> X',
  '- X\n- b',
  '[X](https://example.com/X)',
  `X ${FILE}?bytes=5`,
])('escapes control characters at the X in %j', (form) => {
  const text = form.replaceAll('X', '\u001b[2J\u009b\r\u202eabc\u0007');
  expect(styledText(text, tagged).replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Bidi_Control}]/u);
});
