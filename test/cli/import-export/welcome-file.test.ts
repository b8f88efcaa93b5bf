/*
 * An import writes welcome.csv, which lists the new accounts with their one-time passwords. The operator may
 * have edited the file since the last import, or saved it from a spreadsheet.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { writeWelcome, type WelcomeRow } from '../../../src/cli/import-export/welcome-file.ts';
import { replaceFile } from '../../../src/disk/durable-files.ts';
import { ScratchFolder } from '../../import-export/export-fixtures.ts';

vi.mock('../../../src/disk/durable-files.ts', { spy: true });

const HEADINGS = 'mail,name,account,one-time password,page';
const MARA = `${HEADINGS}\r\nmara@example.org,Müller,mara,xysz-sppf-tws9,\r\n`;

const rowOf = (account: string, password = 'aaaa-2222-bbbb'): WelcomeRow => ['', '', account, password, ''];
const folderWith = (welcome: Buffer | string): string =>
  new ScratchFolder().unpacked('here', { 'welcome.csv': welcome });
const textIn = (folder: string, name = 'welcome.csv'): string => readFileSync(join(folder, name), 'utf8');

describe('writeWelcome', () => {
  it('keeps the rows of accounts whose names need escaping', () => {
    const { folder } = new ScratchFolder();
    for (const account of ['-ann', '-ben']) writeWelcome([rowOf(account)], folder);
    expect(textIn(folder)).toBe(`\ufeff${HEADINGS}\n,,'-ann,aaaa-2222-bbbb,\n,,'-ben,aaaa-2222-bbbb,\n`);
  });

  it('keeps every row that an operator has added, with any line ending', async () => {
    const cell = fc.string({ unit: fc.constantFrom('ben', 'ü', ',', ';', '"', '\n', '\r\n', '=', ' ') });
    const rows = fc.array(fc.array(cell, { minLength: 1, maxLength: 7 }), { maxLength: 4 });
    const property = fc.property(
      rows,
      fc.constantFrom('\n', '\r\n', '\r'),
      fc.boolean(),
      (old, end, isEnded) => {
        const lines = old.map((row) => row.map((it) => `"${it.replaceAll('"', '""')}"`).join(','));
        const folder = folderWith([HEADINGS, ...lines].join(end) + (isEnded ? end : ''));

        expect(writeWelcome([rowOf('ben')], folder)).toBe('welcome.csv');
        expect(parse(textIn(folder), { relax_column_count: true }).slice(1)).toEqual([...old, rowOf('ben')]);
      },
    );
    await fc.assert(property, { numRuns: 20 });
  });

  it('replaces the row of an interrupted import, but no edited row and none of another cluster', () => {
    const kept = [
      ',,ben,aaaa-2222-bbbb,,sent',
      ',,ben,ask me,',
      ',,ben,aaaa-2222-bbbb,https://other.example',
    ];
    const folder = folderWith([HEADINGS, ',,ben,aaaa-2222-bbbb,', ...kept].join('\n'));

    writeWelcome([rowOf('ben', 'cccc-3333-dddd')], folder);
    expect(textIn(folder).split('\n').slice(1)).toEqual([...kept, ',,ben,cccc-3333-dddd,', '']);
  });

  it.each([
    ['semicolons in Windows-1252', Buffer.from(MARA.replaceAll(',', ';'), 'latin1')],
    ['semicolons in UTF-8', Buffer.from(`\ufeff${MARA.replaceAll(',', ';')}`)],
    ['commas in Windows-1252', Buffer.from(MARA, 'latin1')],
    ['UTF-16', Buffer.from(`\ufeff${MARA}`, 'utf16le')],
    ['another column', Buffer.from(MARA.replace('page', 'page,sent'))],
    ['an unclosed quote', Buffer.from(MARA.replace('Müller', '"Müller'))],
    ['a stray quote', Buffer.from(MARA.replace('Müller', 'Mara "M" Müller'))],
  ])('writes a second file instead of changing one that was saved with %s', (_, saved) => {
    const folder = folderWith(saved);
    for (const name of ['ann', 'ben']) expect(writeWelcome([rowOf(name)], folder)).toBe('welcome-2.csv');
    expect(readFileSync(join(folder, 'welcome.csv'))).toEqual(saved);
    expect(textIn(folder, 'welcome-2.csv')).toMatch(/^\ufeffmail,.*\n,,ann,.*\n,,ben,.*\n$/);
  });

  it.each([
    ['Jörg', 'Jörg'],
    ['Lee, "Ann"', '"Lee, ""Ann"""'],
    ['\u001b[2Jann\nben', String.raw`\u{1b}[2Jann\u{a}ben`],
    // A spreadsheet would run a field that starts with `=`, so the field gets an apostrophe. It may also
    // split a row at a semicolon.
    [' =1+1', "' =1+1"],
    ['ann;=1+1', `"ann;'=1+1"`],
  ])('writes %j without control characters or formulas', (name, written) => {
    const { folder } = new ScratchFolder();
    writeWelcome([['', name, 'ann', 'x', '']], folder);
    expect(textIn(folder)).toBe(`\ufeff${HEADINGS}\n,${written},ann,x,\n`);
  });

  // Permissions do not stop root, who may run the tests.
  it.each([
    ['EROFS', 'is read-only'],
    ['EACCES', 'is not writable for you'],
  ])('blames the folder for %s', (code, problem) => {
    const { folder } = new ScratchFolder();
    vi.mocked(replaceFile).mockImplementationOnce(() => {
      throw Object.assign(new Error(code), { code });
    });
    expect(() => writeWelcome([], folder)).toThrow(`the folder ${folder} ${problem}.`);
  });
});
