/*
 * The column headings that a table of people may have. `table.ts` tries the groups below in their order, to
 * choose the column with the addresses. A cell must match a heading as a whole. Otherwise the row
 * `Ben,no email` would pass for a header, and Ben would be left out.
 */

/** All that is not a letter, and accented letters, which are garbled in a file that is not UTF-8. */
const IGNORED = /\P{L}|[à-ÿ]/gu;

/** The form in which headings are compared. `E-mail 2 Address` and `EmailAddress` become `emailaddress`. */
const keyOf = (cell: string): string => cell.normalize().toLowerCase().replaceAll(IGNORED, '');

function oneOf(headings: string): (cell: string) => boolean {
  const keys = new Set(headings.split(',').map(keyOf));
  return (cell) => keys.has(keyOf(cell));
}

export const isEmail = oneOf(`Email, Emails, Mail, Email address, Email addresses, Mail address, Email ID,
  E-mail 1 - Value, Primary email, Primary SMTP address, Email (required), Email address (required),
  E-Mail-Adresse, E-Mail-Adressen, Mailadresse, Courriel, Mél, Adresse courriel, Adresse e-mail, Adresse mail,
  Adresse électronique, Adresse de messagerie, Courrier électronique, Correo, Correo electrónico,
  Dirección de correo, Dirección de correo electrónico, Dirección del correo electrónico, E-mailadres,
  Indirizzo e-mail, Posta elettronica, Endereço de e-mail, E-post, E-postadress, E-postadresse, Sähköposti,
  Indirizzo posta elettronica, Почта, メール, メールアドレス, 邮箱, 电子邮件, 이메일`);

export const isWorkEmail = oneOf(`Work email, Work email address, Email (work), Business email, Company email,
  Corporate email, Employee email, Staff email, User email, Member email, Your email, Your email address,
  User principal name, E-Mail (dienstlich), E-Mail (geschäftlich), E-mail professionnel,
  Courriel professionnel, Correo de trabajo`);

export const isVague = oneOf(`Address, Addresses, Recipient, Recipients, Invitees, Contact, Contacts,
  Contact email, Kontakt, Adresse, Adressen, Dirección`);

export const isName = oneOf(`Name, Names, First name, Last name, Full name, Surname, Display name,
  Vorname, Nachname, Nom, Prénom, Nombre, Apellido, Apellidos, Nome, Naam, Namn, Navn`);

export const isHeading = (cell: string): boolean =>
  !cell.includes('@') && [isEmail, isWorkEmail, isVague, isName].some((is) => is(cell));

/**
 * Whether a column is numbered, as address books do for one person's further addresses: `E-mail 2 Address`.
 * A plain `Email 2` does not count, because it may belong to a second person.
 */
export const isSpare = (cell: string): boolean => /\d/.test(cell) && keyOf(cell) !== 'email';
