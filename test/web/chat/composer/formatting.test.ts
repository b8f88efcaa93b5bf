/* In these texts, `‹` and `›` stand for the ends of the selection. */

import { describe, expect, it } from 'vitest';
import {
  toggleBlock,
  toggleLink,
  toggleMark,
  togglePrefix,
  type Replacement,
  type Selected,
} from '../../../../src/web/chat/composer/formatting.ts';
import { lineBreakInFence } from '../../../../src/web/chat/composer/open-fence.ts';

function applied(marked: string, edit: (selected: Selected) => Replacement): string {
  const text = marked.replaceAll(/[‹›]/g, '');
  const { start, end, parts } = edit({ text, start: marked.indexOf('‹'), end: marked.indexOf('›') - 1 });
  return `${text.slice(0, start)}${parts[0]}‹${parts[1]}›${parts[2]}${text.slice(end)}`;
}

describe('formatting', () => {
  it.each([
    ['**', 'a ‹b› c', 'a **‹b›** c'],
    ['**', 'a ‹›', 'a **‹›**'],
    ['*', '**‹b›**', '***‹b›***'],
    ['`', '‹ls -l›', '`‹ls -l›`'],
    ['~~', '‹- a\n\n- b›', '‹- ~~a~~\n\n- ~~b~~›'],
  ])('%s is added to %j, and removed again', (mark, before, after) => {
    const toggle = (selected: Selected): Replacement => toggleMark(selected, mark);
    expect(applied(before, toggle)).toBe(after);
    expect(applied(after, toggle).replaceAll(/[‹›]/g, '')).toBe(before.replaceAll(/[‹›]/g, ''));
  });

  it.each([
    ['leaves out spaces', '‹a ›b', '**‹a›** b'],
    ['covers a whole word', 'un‹believ›able', '**‹unbelievable›**'],
    ['is removed from several spans', '‹**a** and **b**›', '‹a and b›'],
    ['ends at the caret after typing', '**a‹›**', '**a**‹›'],
  ])('bold %s', (_, before, after) => {
    expect(applied(before, (selected) => toggleMark(selected, '**'))).toBe(after);
  });

  it('italic does not step between the two stars that end bold text', () => {
    expect(applied('**a‹›**', (selected) => toggleMark(selected, '*'))).toBe('**a*‹›***');
  });

  it.each([
    ['‹›', '> ‹›'],
    ['a\nb‹b\nc\n›d', 'a\n‹> bb\n> c›\nd'],
    ['> a‹›', 'a‹›'],
  ])('a quote turns %j into %j', (before, after) => {
    expect(applied(before, (selected) => togglePrefix(selected, '> '))).toBe(after);
  });

  it.each([
    ['see ‹a\nb› ok', 'see \n```\n‹a\nb›\n```\n ok'],
    ['```js\na‹›\n```', '‹a›'],
    ['‹›', '```\n‹›\n```'],
    ['```\n‹›\n```', '‹›'],
  ])('a block turns %j into %j', (before, after) => {
    expect(applied(before, toggleBlock)).toBe(after);
  });

  it.each([
    ['‹docs›', '[docs](‹https://›)'],
    ['[docs](‹https://›)', '‹docs›'],
    ['‹https://example.com›', '[‹›](https://example.com)'],
  ])('a link turns %j into %j', (before, after) => {
    expect(applied(before, toggleLink)).toBe(after);
  });
});

it.each([
  ['```js‹', '\n'],
  ['see ```\na‹', '\n'],
  ['```\na‹\n```', '\n'],
  ['````\n```\na\n```‹', '\n'],
  ['```\n> a‹', '\n'],
  ['> ```\n> a‹', '\n> '],
  ['```\na\n```‹', null],
  ['```a``` b‹', null],
  ['` ``` ` b‹', null],
  ['> ```\nb‹', null],
  ['a‹ ```', null],
])('lineBreakInFence at the caret in %j is %j', (marked, expected) => {
  expect(lineBreakInFence(marked.replace('‹', ''), marked.indexOf('‹'))).toBe(expected);
});
