/* Text files as desktops and shells write them. Each has a name, its bytes, and the text of its preview. */

const TEXT = 'Grüße aus Köln 🐱\nzweite Zeile';

const utf8 = (text: string): Buffer => Buffer.from(text);
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf32 = (text: string): Buffer =>
  Buffer.from(Uint32Array.from(text, (it) => it.codePointAt(0) ?? 0).buffer);
const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');

type Sample = readonly [name: string, bytes: Buffer, preview: string];
const plain = (name: string, text: string): Sample => [name, utf8(text), text];

export const TEXT_SAMPLES: readonly Sample[] = [
  ['powershell.txt', utf16(`\ufeff${TEXT.replace('\n', '\r\n')}`), TEXT],
  ['utf-16be.txt', utf16(`\ufeff${TEXT}`).swap16(), TEXT],
  ['notepad.txt', utf8(`\ufeff${TEXT}`), TEXT],
  ['excel-for-mac.csv', utf8('a,5%\rb,"x\ny"\rc,7%'), 'a,5%\nb,"x\ny"\nc,7%'],
  ['classic-mac.txt', utf8('one\rtwo'), 'one\ntwo'],
  ['colors.log', utf8('\x1b[1;32mPASS\x1b(B\x1b[m\x0f \x1b[38:5:9ma\x1b[K\x07'), 'PASS a'],
  ['links.log', utf8('\x1b]0;title\x07\x1b]8;;file:///a\x1b\\a.c\x1b]8;;\x1b\\: ok'), 'a.c: ok'],
  ['progress.log', utf8('start\n 10%\r 50%\r100%\r\r\ndone'), 'start\n100%\ndone'],
  ['pull.log', utf8('a: wait\nb: wait\n\x1b[2A\x1b[2K\ra: ok\n\x1b[1Bend'), 'a: wait\nb: wait\na: ok\nend'],
  ['fields.txt', utf8('a\x1fb\tc'), 'a b\tc'],
  plain('replaced.log', 'K\ufffdln'),
  ['counter.log', utf8('at 10%\b\b\b20%'), 'at 20%'],
  ['manual.txt', utf8('l\bls\bs _\ba'), 'ls a'],
  plain('cars.csv', 'BMW,320d,2019,diesel,blue,12000\nAudi,A4'),
  plain('countries.csv', 'MZ,Mozambique'),
  plain('tags.md', 'ID3 tags are missing in these songs'),
  plain('NOTES', 'GIF or video?'),
  plain('paper.tex', '%!TEX program = xelatex'),
  plain('packets.ts', `${'G'.padEnd(187, 'o')}\n`.repeat(3).trim()),
  plain('error-page.png', '404 Not Found'),
];

/** Texts with zeros near their start. Only their names show that they are texts. */
export const TEXTS_WITH_ZEROS: readonly Sample[] = [
  ['crash.log', utf8(`before\n${'\0'.repeat(4_000)}after`), 'before\nafter'],
  ['rotated.log.1', utf8(`${'\0'.repeat(4_000)}after it`), 'after it'],
];

/** Texts with bytes that are not UTF-8. They get no preview. */
export const UNDECODABLE_TEXTS: readonly (readonly [name: string, bytes: Buffer])[] = [
  ['windows-1251.txt', hex('cff0e8e2e5f22c20ece8f0')],
  ['cp866.txt', hex('8ee8a8a1aaa03a20e4a0a9ab20ada520ada0a9a4a5ad')],
  ['koi8-r.txt', hex('efdbc9c2cbc13a20c6c1cacc20cec520cec1cac4c5ce')],
  ['windows-1252.txt', hex('436166e920935a6feb943a20352080')],
  ['windows-1250.txt', hex('42b3b96420706fb3b9637a656e6961')],
  ['cp850.txt', hex('446174656e7472846765722c20477294e165')],
  ['shift_jis.txt', hex('837483408343838b82aa82a082e882dc82b982f1')],
  ['gbk.txt', hex('cedeb7a8b4f2bfaacec4bcfe')],
  ['euc-kr.txt', hex('c6c4c0cfc0cc20bef8bdc0b4cfb4d9')],
  ['quotes.txt', hex('9349926d94209369749273942093776592649420936865926c6c94')],
  ['prices.csv', hex('a3312ca3322ca3332ca3342ca3352ca3362ca3372ca338')],
  ['invalid-byte.log', Buffer.concat([utf8('Köln '), hex('fffe'), utf8(' ok')])],
  ['last-letter.txt', Buffer.from('Café', 'latin1')],
];

/** Texts in UTF-32, or in UTF-16 without a byte order mark. They get no preview either. */
export const WIDE_TEXTS: readonly (readonly [name: string, bytes: Buffer])[] = [
  ['utf-16le-unmarked', utf16('plain letters')],
  ['utf-16be-unmarked', utf16(TEXT).swap16()],
  ['utf-32le.txt', utf32(`\ufeff${TEXT}`)],
  ['utf-32be-unmarked.txt', utf32(TEXT).swap32()],
  ['appended.log', Buffer.concat([utf8('written by cmd\r\n'), utf16('and then by a shell')])],
];
