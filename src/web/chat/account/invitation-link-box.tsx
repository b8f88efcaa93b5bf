import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import { Copyable } from '../ui/dialog-parts.tsx';

export interface NewInvitation {
  /** The link, or a table of addresses and their links. */
  readonly link: string;
  /** The title of a guest's room. Without it, the link is for a colleague. */
  readonly guestRoom?: string;
  /** The note, or the invited address. */
  readonly note?: string;
}

/**
 * Shows a new invitation link, under a heading that says whether it creates a full account or a guest's. The
 * links look alike, and a customer who got the wrong one would have a full account.
 */
export function InvitationLinkBox(props: NewInvitation & { readonly label?: string }): JSX.Element {
  const { link, guestRoom, note = '', label = say('oneTimeSignUpLink') } = props;
  const role = guestRoom === undefined ? say('fullAccount') : say('guestOf', { room: guestRoom });

  return (
    <div class="new-address" role="status">
      <p>
        <strong>{role}</strong>
        {note !== '' && ' · '}
        <bdi>{note}</bdi>
      </p>
      <Copyable label={label} text={link} />
    </div>
  );
}
