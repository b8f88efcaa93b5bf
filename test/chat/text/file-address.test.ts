/*
 * A message with a file is stored as text: an optional caption, followed by the file's address, as in
 * /files/ID/NAME?bytes=N. `isGone` marks a file that has been deleted.
 */

import { describe, expect, it } from 'vitest';
import { formatSize } from '../../../src/base/size-text.ts';
import {
  withAbsoluteFileAddress,
  parseFileText,
  sanitizeFileName,
  plainFileText,
  textWithFile,
} from '../../../src/chat/text/file-address.ts';

const ID = '568090a7a37d8a95b227c0304fface95';
const SITE = 'http://192.0.2.11:8001';
const photo = {
  id: ID,
  name: 'صورة (2) 🐱.jpg',
  bytes: 81_234,
  type: 'image/jpeg',
  width: 800,
  height: 600,
  isGone: false,
};

describe('a message text with a file address', () => {
  it.each(['', 'look', 'two\nlines', 'see /files/ there'])(
    'round-trips the file and the caption %j',
    (caption) => {
      const text = textWithFile(caption, photo);
      expect(parseFileText(text)).toEqual({ caption, site: null, file: photo });
      expect(parseFileText(withAbsoluteFileAddress(text, SITE))).toEqual({
        caption,
        site: SITE,
        file: photo,
      });
      // An address that has a site already keeps it.
      expect(withAbsoluteFileAddress(withAbsoluteFileAddress(text, SITE), 'http://elsewhere')).toContain(
        SITE,
      );
    },
  );

  it('has a readable plain-text form', () => {
    const text = withAbsoluteFileAddress(textWithFile('look', { ...photo, name: 'a b.jpg' }), SITE);
    expect(plainFileText(text)).toBe(`look a b.jpg (81 kB) ${SITE}/files/${ID}/a%20b.jpg`);
    expect(plainFileText(textWithFile('', { ...photo, name: 'a.jpg', isGone: true }))).toBe(
      'a.jpg (81 kB) is gone',
    );
  });

  it.each([
    'hello',
    `/files/${ID}/a.jpg`,
    `/files/${ID}/a.jpg?bytes=1 and more`,
    `x/files/${ID}/a.jpg?bytes=1`,
    `/files/${ID}/%E0%A4%A?bytes=1`,
  ])('is not detected in %s', (text) => {
    expect(parseFileText(text)).toBeNull();
    expect(plainFileText(text)).toBe(text);
  });
});

it.each([
  ['../../etc/passwd', 'passwd'],
  ['C:\\Users\\ann\\photo.jpg', 'photo.jpg'],
  ['.htaccess', 'htaccess'],
  ['a\u202egnp.exe', 'agnp.exe'],
  ['a|b\n<c>.txt', 'a_b_c_.txt'],
  ['', 'file'],
  ['..', 'file'],
  [`${'x'.repeat(300)}.jpeg`, `${'x'.repeat(95)}.jpeg`],
])('sanitizeFileName turns %j into %j', (given, name) => {
  expect(sanitizeFileName(given)).toBe(name);
});

it.each([
  [0, '0 bytes'],
  [1, '1 byte'],
  [999, '999 bytes'],
  [81_234, '81 kB'],
  [999_700, '1.0 MB'],
  [3_400_000, '3.4 MB'],
  [120_000_000, '120 MB'],
])('formatSize formats %d as %s', (bytes, expected) => {
  expect(formatSize(bytes)).toBe(expected);
});
