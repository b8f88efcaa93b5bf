import { expect, it } from 'vitest';
import { csvField, welcomeText } from '../../../src/cli/moving/import-cluster.ts';

const HEADINGS = 'mail,name,account,one-time password,page';
const ANN = 'ann@example.org,"Lee, Ann",ann,aaaa-2222-bbbb,http://127.0.0.1:8001';
const BEN = ',,ben,cccc-3333-dddd,';

it('has one line for each person, with the password that was made last', () => {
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
])('writes %j without control characters or formulas', (text, written) => {
  expect(csvField(text)).toBe(written);
});
