/*
 * The email address that a user entered at sign-up. It counts only once they have opened the link that is
 * emailed to it. The invitation proves nothing, because the administrator sees its link too.
 */

import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { say } from '../i18n/say.ts';
import type { ChatProps } from '../session/chat-session.ts';
import { addressReminder } from '../session/sign-up.ts';
import { useStore } from '../session/store.ts';
import { announce } from '../ui/announce.ts';
import { Icon } from '../ui/elements.tsx';

/** Reminds the new user to open that link, until the account has an address. */
export function AddressReminder({ state }: Pick<ChatProps, 'state'>): JSX.Element | null {
  const shown = useStore(addressReminder);
  const isDue = shown !== null && shown.account === state.account?.name && state.ownAccount.mail === '';
  useEffect(() => {
    if (isDue) announce(shown.text);
  }, [shown]);
  if (!isDue) return null;

  return (
    <button class="notice closes" type="button" onClick={() => addressReminder.change(() => null)}>
      {shown.text}
      <Icon name="close" />
      <span class="for-readers">{say('close')}</span>
    </button>
  );
}
