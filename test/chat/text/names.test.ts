import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { namePrefixes, nameResolver } from '../../../src/chat/text/names.ts';
import { randomRuns } from '../../support/test-depth.ts';

const resolve = nameResolver([
  { name: 'ben', displayName: 'Ben Yılmaz' },
  { name: 'ben.k', displayName: 'Ben Koç' },
  { name: 'anna.muller', displayName: 'Anna Müller' },
  { name: 'anna2', displayName: 'Anna Muller' },
  { name: 'anna3', displayName: 'Anna Müller' },
  { name: 'zoe', displayName: '' },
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

  const word = fc.string({ unit: fc.constantFrom(...'abIÉéßñЖжΣςあ한7'), minLength: 1, maxLength: 6 });
  const title = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join(' '));

  it('finds a display name in any case and Unicode form', () => {
    fc.assert(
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
      { numRuns: randomRuns(300) },
    );
  });

  it('prefers an address to any display name, and reports all people with one display name', () => {
    fc.assert(
      fc.property(fc.stringMatching(/^[c-h]{1,8}$/), title, (address, displayName) => {
        const known = [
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
      { numRuns: randomRuns(300) },
    );
  });
});

describe('namePrefixes', () => {
  it('finds each name that starts the first line', () => {
    expect(namePrefixes('#Sales Leads hi', resolve, () => true)).toEqual([
      { end: 6, names: ['#sales'] },
      { end: 12, names: ['#leads'] },
    ]);
    expect(namePrefixes('#Sales\nLeads', resolve, () => true)).toEqual([{ end: 6, names: ['#sales'] }]);
    expect(namePrefixes('#Sales Leads', resolve, (end) => end > 6)).toEqual([{ end: 12, names: ['#leads'] }]);
  });

  it('makes a bounded number of lookups in a long text', () => {
    const lookups: string[] = [];
    namePrefixes(
      'a\u0301'.repeat(1e6),
      (typed) => (lookups.push(typed), []),
      () => true,
    );
    expect(lookups).toHaveLength(256);
  });
});
