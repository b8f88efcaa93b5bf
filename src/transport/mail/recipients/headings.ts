/*
 * Recognizes the headings of a table of people, as Excel, Outlook and Google Contacts write them. A heading
 * must consist of known words only. Otherwise the row `Ben,no email` would pass for a header, and Ben would
 * be left out.
 */

/** What a column holds. A table's addresses are taken from the first kind in this order that it has. */
export const EMAIL_HEADINGS = ['email', 'work-email', 'address'] as const;

export type Heading = (typeof EMAIL_HEADINGS)[number] | 'name' | 'unknown';

/** Matches one of these words. A `.` stands for an accented letter, which a shell may have garbled. */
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

export function headingOf(cell: string): Heading {
  if (cell.length > MAX_HEADING_LENGTH || cell.includes('@')) return 'unknown';

  // `PrimarySmtpAddress` and `Email2` have several words.
  const spaced = cell.normalize().replaceAll(/(?<=\p{Ll})(?=[\p{Lu}\d])/gu, ' ');
  const words = (spaced.toLowerCase().match(/[\p{L}\d\ufffd]+/gu) ?? []).filter((word) => !FILLER.test(word));
  const has = (pattern: RegExp): boolean => words.some((word) => pattern.test(word));
  if (!words.every((word) => [EMAIL, ADDRESS, WORK, NAME].some((pattern) => pattern.test(word))))
    return 'unknown';

  // Microsoft 365 lists people by their "user principal name". Outlook's "E-mail Display Name" is a name.
  if (has(/^(?:upn|principal)$/) && !has(EMAIL)) return 'work-email';
  if (has(NAME)) return 'name';

  // A "contact email" may be a relative's, so any other email column comes first.
  if (has(/^(?:contacts?|kontakt)$/)) return 'address';
  if (has(EMAIL)) return has(WORK) ? 'work-email' : 'email';
  return has(ADDRESS) ? 'address' : 'unknown';
}
