/*
 * An import writes welcome.csv, which lists the new accounts with their one-time passwords. `welcomeText`
 * merges rows into the file's existing text. The operator may have saved the file from a spreadsheet since
 * the last import.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { csvField, welcomeText, writeWelcome } from '../../../src/cli/import-export/import-cluster.ts';
import { ScratchFolder } from '../../import-export/export-fixtures.ts';

const HEADINGS = 'mail,name,account,one-time password,page';
const ANN_ROW = 'ann@example.org,"Lee, Ann",ann,aaaa-2222-bbbb,http://127.0.0.1:8001';
const BEN_ROW = ',,ben,cccc-3333-dddd,';

it('welcomeText has one row for each account, with its newest password', () => {
  const first = welcomeText('', [ANN_ROW, BEN_ROW]);
  expect(first).toBe(`${HEADINGS}\n${ANN_ROW}\n${BEN_ROW}\n`);
  const annWithNewPassword = ANN_ROW.replace('aaaa', 'eeee');
  expect(welcomeText(first, [annWithNewPassword])).toBe(`${HEADINGS}\n${BEN_ROW}\n${annWithNewPassword}\n`);
});

it.each([
  ['Jörg', 'Jörg'],
  ['Lee, "Ann"', '"Lee, ""Ann"""'],
  ['\u001b[2Jann\nben', String.raw`\u{1b}[2Jann\u{a}ben`],
  // A spreadsheet would run a field that starts with `=`, so the field gets an apostrophe. It may also split
  // a row at a semicolon.
  [' =1+1', "' =1+1"],
  ['ann;=1+1', `"ann;'=1+1"`],
])('csvField writes %j without control characters or formulas', (text, written) => {
  expect(csvField(text)).toBe(written);
});

describe('writeWelcome', () => {
  const FILE_WITH_MARA = `${HEADINGS}\r\nmara@example.org,Müller,mara,xysz-sppf-tws9,\r\n`;

  function folderWith(welcome: Buffer): string {
    const scratch = new ScratchFolder();
    return scratch.unpacked('here', { 'welcome.csv': welcome });
  }

  it.each([
    ['semicolons in Windows-1252', Buffer.from(FILE_WITH_MARA.replaceAll(',', ';'), 'latin1')],
    ['semicolons in UTF-8', Buffer.from(`\ufeff${FILE_WITH_MARA.replaceAll(',', ';')}`)],
    ['commas in Windows-1252', Buffer.from(FILE_WITH_MARA, 'latin1')],
    ['UTF-16', Buffer.from(`\ufeff${FILE_WITH_MARA}`, 'utf16le')],
    ['another column', Buffer.from(FILE_WITH_MARA.replace('page', 'page,sent'))],
  ])('writes a second file instead of changing one that was saved with %s', async (_, saved) => {
    const folder = folderWith(saved);
    for (const row of [ANN_ROW, BEN_ROW]) expect(await writeWelcome([row], folder)).toBe('welcome-2.csv');
    expect(readFileSync(join(folder, 'welcome.csv'))).toEqual(saved);
    expect(readFileSync(join(folder, 'welcome-2.csv'), 'utf8')).toBe(
      `\ufeff${HEADINGS}\n${ANN_ROW}\n${BEN_ROW}\n`,
    );
  });

  it('appends to an existing file that is still in the original format', async () => {
    const folder = folderWith(Buffer.from(`\ufeff${FILE_WITH_MARA}`));
    expect(await writeWelcome([BEN_ROW], folder)).toBe('welcome.csv');
    expect(readFileSync(join(folder, 'welcome.csv'), 'utf8')).toMatch(/Müller.*\n,,ben,/);
  });
});
