import { describe, expect, it } from 'vitest';
import { uploadName } from '../../../src/transport/http/upload-names.ts';

describe('uploadName', () => {
  it.each([
    ['Base64', '=?utf-8?B?w5xiZXJzaWNodCBNw6Ryei5jc3Y=?=', 'Übersicht März.csv'],
    ['Base64 with a slash', '=?UTF-8?b?R3LDvMO/LmNzdg==?=', 'Grüÿ.csv'],
    ['quoted-printable in another charset', '=?windows-1252?Q?5_=80_M=E4rz.csv?=', '5 € März.csv'],
    ['two words that cut a character', '=?utf-8?Q?M=C3?= =?utf-8?Q?=A4rz.csv?=', 'März.csv'],
  ])('decodes %s', (_, sent, name) => {
    expect(uploadName(sent)).toBe(name);
  });

  it.each([
    ['a path', String.raw`C:\reports/a.csv`, 'a.csv'],
    ['an encoded path and line break', '=?utf-8?Q?..=2F..=2Fa=0A.csv?=', 'a.csv'],
    ['an unknown charset', '=?none?Q?a?=', '=_none_Q_a_='],
    ['a word within other text', '=?utf-8?Q?a?= b.csv', '=_utf-8_Q_a_= b.csv'],
  ])('sanitizes %s', (_, sent, name) => {
    expect(uploadName(sent)).toBe(name);
  });
});

it.each([
  ['... and more.txt', 'and more.txt'],
  [`${'x'.repeat(99)} y`, 'x'.repeat(99)],
])('uploadName stores %j under the name that clients request', (sent, stored) => {
  expect(uploadName(sent)).toBe(stored);
});
