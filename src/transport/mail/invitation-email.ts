/* Writes the email of an invitation to sign up. It names the sender and the team, so that it is trusted. */

import { fillPlaceholders, mailTextsFor, preventAutolink } from './mail-texts.ts';
import type { Email } from './mailer.ts';

export interface InvitationFacts {
  /** The administrator who invites; null for an operator. */
  readonly sender: { readonly name: string; readonly displayName: string } | null;
  /** For how many days the invitation is valid. */
  readonly days: number;
}

interface EmailFacts extends InvitationFacts {
  readonly link: string;
  /** Empty if the team has no name. */
  readonly teamName: string;
}

/** @param languages the `accept-language` of the sender's browser. */
export function invitationEmail(to: string, facts: EmailFacts, languages?: string): Email {
  const { sender, days, link, teamName } = facts;
  const texts = mailTextsFor(languages);

  // Users choose their display names, so the text has the unique account name too.
  const shortName = sender === null ? texts.anOperator : sender.displayName || sender.name;
  const fullName = sender === null || shortName === sender.name ? shortName : `${shortName} (${sender.name})`;

  const text = fillPlaceholders(texts.invitationText, {
    sender: preventAutolink(fullName),
    team: preventAutolink(teamName || new URL(link).host),
    time: days === 1 ? texts.oneDay : fillPlaceholders(texts.days, { days: `${days}` }),
    link,
  });
  return { to, subject: fillPlaceholders(texts.invitationSubject, { sender: shortName }), text };
}
