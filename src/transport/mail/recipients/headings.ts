/*
 * Recognizes the headings of a table of people, as Excel, Outlook and Google Contacts write them. A heading
 * must consist of known words only. Otherwise the row `Ben,no email` would pass for a header, and Ben would
 * be left out.
 */

/**
 * The kinds of column that can hold email addresses. A table's addresses are taken from the first kind in
 * this order that it has. `address` is a vague heading, such as "Address" or "Contact".
 */
export const EMAIL_HEADINGS = ['email', 'work-email', 'address'] as const;

export type Heading = (typeof EMAIL_HEADINGS)[number] | 'name' | 'unknown';

/** Matches one of these words. A `.` stands for an accented letter, which may have been garbled. */
const anyOf = (words: string): RegExp => new RegExp(`^(?:${words.replaceAll(' ', '|')})$`, 'u');

const EMAIL = anyOf(
  'e?mails? e?mail(?:add?ress?e?[ns]?|id) smtp courriels? messagerie m.l correos? correio posta? ' +
    'epost e?postadresse? s.hk.posti почта メール メールアドレス 邮箱 电子邮件 이메일',
);
const ADDRESS = anyOf(
  'add?ress?e?[ns]? direcci.n indirizzo endere.o contacts? kontakt recipients? invitees?',
);
const WORK = anyOf(
  'work business company corporate office employee staff user member your upn principal ' +
    'dienstlich gesch.ftlich professionnel(?:le)? trabajo',
);
const NAME = anyOf(
  'names? (?:first|last|full|sur|user|vor|nach)name person nom pr.nom nombre apellidos? nome naam namn navn',
);
/** Words that change nothing about a heading. */
const FILLER = anyOf(
  String.raw`\d+ e id value primary main first last full display required optional de del di .lectronique electr.nico elettronica`,
);

const MAX_HEADING_LENGTH = 60;

const KNOWN_WORDS = [EMAIL, ADDRESS, WORK, NAME];

/**
 * The meaningful words of a cell, in lower case. A capital or a digit after a small letter begins a new word,
 * so `PrimarySmtpAddress2` has `smtp` and `address`. `primary` and `2` are fillers.
 */
function wordsOf(cell: string): readonly string[] {
  const spaced = cell.normalize().replaceAll(/(?<=\p{Ll})(?=[\p{Lu}\d])/gu, ' ');
  const words = spaced.toLowerCase().match(/[\p{L}\d\ufffd]+/gu) ?? [];
  return words.filter((word) => !FILLER.test(word));
}

/** What the column below this cell holds, if the cell is a heading. */
export function headingOf(cell: string): Heading {
  if (cell.length > MAX_HEADING_LENGTH || cell.includes('@')) return 'unknown';

  const words = wordsOf(cell);
  const has = (pattern: RegExp): boolean => words.some((word) => pattern.test(word));
  const isKnown = (word: string): boolean => KNOWN_WORDS.some((pattern) => pattern.test(word));

  // A character that could not be decoded may also have been a dash or a no-break space.
  if (!words.every(isKnown))
    return cell.includes('\ufffd') ? headingOf(cell.replaceAll('\ufffd', ' ')) : 'unknown';

  // Microsoft 365 lists people by their "user principal name". Outlook's "E-mail Display Name" is a name.
  if (has(/^(?:upn|principal)$/) && !has(EMAIL)) return 'work-email';
  if (has(NAME)) return 'name';

  // A "contact email" may be a relative's, so any other email column comes first.
  if (has(/^(?:contacts?|kontakt)$/)) return 'address';
  if (has(EMAIL)) return has(WORK) ? 'work-email' : 'email';
  return has(ADDRESS) ? 'address' : 'unknown';
}

export const isHeading = (cell: string): boolean => headingOf(cell) !== 'unknown';
