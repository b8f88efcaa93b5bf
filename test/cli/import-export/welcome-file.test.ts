/* An import writes welcome.csv, which lists the new accounts with their one-time passwords. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { csvField, welcomeText, writeWelcome } from '../../../src/cli/import-export/import-cluster.ts';
import { ScratchFolder } from '../../import-export/export-fixtures.ts';

const HEADINGS = 'mail,name,account,one-time password,page';
const ANN = 'ann@example.org,"Lee, Ann",ann,aaaa-2222-bbbb,http://127.0.0.1:8001';
const BEN = ',,ben,cccc-3333-dddd,';

it('welcomeText has one row for each account, with its newest password', () => {
  const first = welcomeText('', [ANN, BEN]);
  expect(first).toBe(`${HEADINGS}\n${ANN}\n${BEN}\n`);
  const again = ANN.replace('aaaa', 'eeee');
  expect(welcomeText(first, [again])).toBe(`${HEADINGS}\n${BEN}\n${again}\n`);
});

it.each([
  ['Jörg', 'Jörg'],
  ['Lee, "Ann"', '"Lee, ""Ann"""'],
  ['\u001b[2Jann\nben', String.raw`\u{1b}[2Jann\u{a}ben`],
  [' =1+1', "' =1+1"],
  ['ann;=1+1', `"ann;'=1+1"`],
])('csvField writes %j without control characters or formulas', (text, written) => {
  expect(csvField(text)).toBe(written);
});

describe('writeWelcome', () => {
  const MARA = `${HEADINGS}\r\nmara@example.org,Müller,mara,xysz-sppf-tws9,\r\n`;

  function folderWith(welcome: Buffer): string {
    const scratch = new ScratchFolder();
    onTestFinished(() => scratch.remove());
    return scratch.unpacked('here', { 'welcome.csv': welcome });
  }

  it.each([
    ['semicolons in Windows-1252', Buffer.from(MARA.replaceAll(',', ';'), 'latin1')],
    ['semicolons in UTF-8', Buffer.from(`\ufeff${MARA.replaceAll(',', ';')}`)],
    ['commas in Windows-1252', Buffer.from(MARA, 'latin1')],
    ['UTF-16', Buffer.from(`\ufeff${MARA}`, 'utf16le')],
    ['another column', Buffer.from(MARA.replace('page', 'page,sent'))],
  ])('writes a second file instead of changing one that was saved with %s', async (_, saved) => {
    const folder = folderWith(saved);
    for (const row of [ANN, BEN]) expect(await writeWelcome([row], folder)).toBe('welcome-2.csv');
    expect(readFileSync(join(folder, 'welcome.csv'))).toEqual(saved);
    expect(readFileSync(join(folder, 'welcome-2.csv'), 'utf8')).toBe(`\ufeff${HEADINGS}\n${ANN}\n${BEN}\n`);
  });

  it('appends to an existing file that is still in the original format', async () => {
    const folder = folderWith(Buffer.from(`\ufeff${MARA}`));
    expect(await writeWelcome([BEN], folder)).toBe('welcome.csv');
    expect(readFileSync(join(folder, 'welcome.csv'), 'utf8')).toMatch(/Müller.*\n,,ben,/);
  });
});
