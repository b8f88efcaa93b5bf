/* Decides which imported people are emailed a link to set their password, and writes that email. */

import { isMailAddress } from '../../chat/text/mail-addresses.ts';
import type { PeopleViews, PersonSummary } from '../../chat/views/people-views.ts';
import type { EmailedLinks } from './emailed-links.ts';
import { preventAutolink } from './mail-texts.ts';
import type { Email } from './mailer.ts';

export const IMPORT_LINK_DAYS = 30;

/** The most people in one request to email them. */
export const MAX_NAMES = 100;

/** Why a person gets no email. `emailed` means that they have a link that still works. */
export type SkipReason =
  | 'not-imported'
  | 'deactivated'
  | 'single-sign-on'
  | 'signed-in'
  | 'no-address'
  | 'shared-address'
  | 'emailed';

export const isImported = ({ origin }: PersonSummary): boolean => origin !== '';

/** Why the person gets no email; null if one is due. */
export function skipReasonOf(
  views: PeopleViews,
  person: PersonSummary,
  links: EmailedLinks,
): SkipReason | null {
  if (!isImported(person)) return 'not-imported';
  if (person.ban !== null) return 'deactivated';
  if (person.ssoIdentity !== '' || views.access.isSsoRequiredOfAll) return 'single-sign-on';

  // An import may have reused an account from before logins were recorded, so the password counts too.
  const hasLoggedIn = person.loginMs !== 0 || person.password !== 'to-choose';
  if (hasLoggedIn) return 'signed-in';

  // An import stores the export's addresses unchecked. Whoever reads a shared one could take either account.
  if (!isMailAddress(person.mail)) return 'no-address';
  if (views.access.accountsWithMail(person.mail) > 1) return 'shared-address';

  const version = views.access.credentialVersionOf(person.account);
  return links.get(person.account)?.credentialVersion === version ? 'emailed' : null;
}

/** The email is in English, because the chat does not know the person's language. */
export function importedAccountEmail({ name, mail }: PersonSummary, teamName: string, link: string): Email {
  const { origin, host } = new URL(link);
  return {
    to: mail,
    subject: 'Choose a password for your new chat account',
    text: [
      `The chat of ${preventAutolink(teamName || host)} has moved, and your account has moved with it. To choose your password, open this link within ${IMPORT_LINK_DAYS} days. It works once:`,
      link,
      `From then on, sign in at ${origin} with the name ${preventAutolink(name)}`,
      'Don’t forward this email, because its link opens your account. If the link has expired, click "Forgot your password?" on the sign-in page.',
    ].join('\n\n'),
  };
}
