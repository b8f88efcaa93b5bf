/*
 * How a typed name is resolved to a person or a room. Each has a unique `name`, also called its address, such
 * as `ben` or `#sales`, and may have a free-form `displayName`. A resolver returns the addresses that the
 * text may mean: none, one, or several if it is ambiguous. `\u200d` is an invisible character.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { namePrefixes, nameResolver, readLeadingName } from '../../../src/chat/text/names.ts';
import { lookAlikes } from '../../../src/chat/text/unclear-names.ts';

const resolve = nameResolver([
  { name: 'ben', displayName: 'Ben Yılmaz' },
  { name: 'ben.k', displayName: 'Ben Koç' },
  { name: 'anna.muller', displayName: 'Anna Müller' },
  { name: 'anna2', displayName: 'Anna Muller' },
  { name: 'anna3', displayName: 'Anna Müller' },
  { name: 'zoe', displayName: '' },
  { name: 'mj', displayName: "Mary O'Neil" },
  { name: 'wang', displayName: '王芳' },
  { name: 'eve', displayName: '#sales' },
  { name: '#sales' },
  { name: '#leads', displayName: 'Sales Leads', formerName: '#prospects' },
  { name: '#a', displayName: 'Отдел' },
  { name: '#b', displayName: 'отдел' },
  { name: '#c', displayName: 'sales\u200d' },
  { name: '#d', displayName: 'Straße İzmir' },
]);

describe('nameResolver', () => {
  it.each([
    ['Ben Yılmaz', ['ben']],
    ['ben yilmaz', ['ben']],
    ['  Ben   Koç ', ['ben.k']],
    ['ben koc', ['ben.k']],
    ['@BEN', ['ben']],
    ['Zoe', ['zoe']],
    ['Mary O’Neil', ['mj']],
    ['王芳', ['wang']],
    ['王芳 (wang)', ['wang']],
    ['Anna Muller', ['anna2']],
    ['Anna Müller', ['anna.muller', 'anna3']],
    ['Anna Müller (anna3)', ['anna3']],
    ['#SALES', ['#sales']],
    ['#ｓａｌｅｓ', ['#sales']],
    ['@#sales', ['eve']],
    ['#sales leads', ['#leads']],
    ['#Prospects', ['#leads']],
    ['#STRASSE izmir', ['#d']],
    ['#Отдел', ['#a']],
    ['#отдел', ['#b']],
    ['#ОТДЕЛ', ['#a', '#b']],
    ['#sales\u200d', ['#c']],
    ['sales', []],
    ['#ben', []],
    ['Bob', []],
    ['', []],
    ['\u200d', []],
  ])('resolves %j to %j', (typed, names) => {
    expect(resolve(typed)).toEqual(names);
  });

  const word = fc.string({
    unit: fc.constantFrom(...Array.from('abIÉéßñЖжΣςあ한7')),
    minLength: 1,
    maxLength: 6,
  });
  /** A display name of one to three words, in letters whose case or Unicode form can vary. */
  const title = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join(' '));

  it('finds a display name in any case and Unicode form', async () => {
    await fc.assert(
      fc.property(
        title,
        fc.constantFrom('#', ''),
        fc.constantFrom('NFC', 'NFD', 'NFKC', 'NFKD'),
        fc.constantFrom('toUpperCase', 'toLowerCase', 'toString'),
        (displayName, sign, form, recase) => {
          const typed = sign + displayName[recase]().normalize(form);
          expect(nameResolver([{ name: `${sign}x`, displayName }])(typed)).toEqual([`${sign}x`]);
        },
      ),
      { numRuns: 300 },
    );
  });

  it('prefers an address to any display name, and reports all people with one display name', async () => {
    await fc.assert(
      fc.property(fc.stringMatching(/^[c-h]{1,8}$/), title, (address, displayName) => {
        const known = [
          // Both x and #x are shown as the address of another, and y has the display name of another.
          { name: 'x', displayName: address },
          { name: '#x', displayName: address.toUpperCase() },
          { name: address, displayName },
          { name: `#${address}` },
          { name: 'y', displayName: displayName.toUpperCase() },
        ];
        const find = nameResolver(known);

        expect([find(address), find(`#${address}`)]).toEqual([[address], [`#${address}`]]);
        expect(find(displayName)).toEqual([address, 'y']);
      }),
      { numRuns: 300 },
    );
  });
});

describe('namePrefixes', () => {
  const anywhere = (): boolean => true;

  it('finds each name that starts the first line', () => {
    expect(namePrefixes('#Sales Leads hi', resolve, anywhere)).toEqual([
      { end: 6, names: ['#sales'] },
      { end: 12, names: ['#leads'] },
    ]);
    expect(namePrefixes('#Sales\nLeads', resolve, anywhere)).toEqual([{ end: 6, names: ['#sales'] }]);

    const afterFirstWord = (end: number): boolean => end > '#Sales'.length;
    expect(namePrefixes('#Sales Leads', resolve, afterFirstWord)).toEqual([{ end: 12, names: ['#leads'] }]);
  });

  it('makes a bounded number of lookups in a long text', () => {
    const lookups: string[] = [];
    const findNothing = (typed: string): string[] => {
      lookups.push(typed);
      return [];
    };

    namePrefixes('a\u0301'.repeat(1e6), findNothing, anywhere);

    // One for each length that a name can have.
    expect(lookups).toHaveLength(256);
  });
});

describe('readLeadingName', () => {
  it.each([
    ['ben Yılmaz is late', 'text', 'Yılmaz is late'],
    ['@ben yılmaz is late', 'text', 'yılmaz is late'],
    ['Ben Yılmaz is late', 'text', 'is late'],
    ['ben yılmaz zoe', 'names', 'zoe'],
  ] as const)('reads %j, with %s after the name, as ben and %j', (text, next, rest) => {
    expect(readLeadingName(text, resolve, next)).toEqual({ kind: 'name', name: 'ben', rest });
  });

  it('returns the room whose name starts the text, or all candidates, and never another room', async () => {
    const phrase = fc.array(fc.constantFrom('sales', 'Büro', 'süd', '日本'), { minLength: 1, maxLength: 3 });

    await fc.assert(
      fc.property(fc.uniqueArray(phrase, { selector: String, minLength: 1 }), phrase, (titles, words) => {
        const rooms = titles.map((title, at) => ({ name: `#r${at}`, displayName: title.join(' ') }));
        // The text starts with the name of #r0. With the words after it, it may also start with other names.
        const text = `${rooms[0]?.displayName} ${words.join(' ')}`;
        const meant = rooms.filter((it) => `${text} `.startsWith(`${it.displayName} `)).map((it) => it.name);

        const found = readLeadingName(`#${text.toUpperCase()}`, nameResolver(rooms));

        if (found?.kind === 'ambiguous') {
          expect(found.candidates.toSorted()).toEqual(meant.toSorted());
        } else {
          expect(found).toEqual({ kind: 'name', name: '#r0', rest: words.join(' ').toUpperCase() });
          expect(meant).toEqual(['#r0']);
        }
      }),
      { numRuns: 600 },
    );
  });
});

describe('lookAlikes', () => {
  /** Ways to write each letter of "general". */
  const SHAPES = [
    'g\u0261ｇ𝗀',
    'e\u0435ｅ',
    'n\u0578',
    'e\u0435',
    'rｒ',
    'a\u0430\u03b1\u0251',
    'lI1\u04cf\u01c0',
  ];
  const invisible = fc.constantFrom('', '', '\u200d', '\u200c', '\ufe0f', '\u2800');
  /** A text that looks like "general", with invisible characters between its letters. */
  const imitation = fc
    .tuple(...SHAPES.flatMap((letters) => [fc.constantFrom(...Array.from(letters)), invisible]))
    .map((parts) => parts.join(''));

  it('marks each imitation of an address or of a display name, and no other name', async () => {
    await fc.assert(
      fc.property(imitation, imitation, fc.constantFrom('#', ''), (first, second, sign) => {
        const [x, y] = [
          { name: `${sign}x`, displayName: first },
          { name: `${sign}y`, displayName: second },
        ];
        const other = { name: `${sign}z`, displayName: `${first}s` };

        expect([...lookAlikes([{ name: `${sign}general` }, x, other])]).toEqual([x.name]);
        expect([...lookAlikes([x, y, other])]).toEqual([x.name, y.name]);
      }),
      { numRuns: 600 },
    );
  });

  it('does not mark a display name that resembles only its own address', () => {
    expect(lookAlikes([{ name: 'ian', displayName: 'Ian' }, { name: 'ben' }]).size).toBe(0);
  });
});
