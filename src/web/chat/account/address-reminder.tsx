/*
 * The email address that a user entered at sign-up. It counts only once they have opened the link that is
 * emailed to it. The invitation proves nothing, because the administrator sees its link too.
 */

import type { JSX } from 'preact';
import { say } from '../i18n/say.ts';
import type { ChatProps, ChatSession } from '../session/chat-session.ts';
import { Store, useStore } from '../session/store.ts';
import { announce } from '../ui/announce.ts';
import { Icon } from '../ui/elements.tsx';

/** What the new account is told about its address; null if there is nothing, or it was dismissed. */
const reminder = new Store<{ readonly account: string | undefined; readonly text: string } | null>(null);

/** Asks for the confirmation link for the account that has just been created. */
export async function confirmAddress(session: ChatSession, mail: string): Promise<void> {
  const account = session.state.value.account?.name;
  const { kind } = await session.command(`mail|${mail}`);
  const text = say(kind === 'done' ? 'confirmYourAddress' : 'addressNotSaved', { mail });
  reminder.change(() => ({ account, text }));
  announce(text);
}

/** Reminds the new user to open that link, until the account has an address. */
export function AddressReminder({ state }: Pick<ChatProps, 'state'>): JSX.Element | null {
  const shown = useStore(reminder);
  const isDue = shown !== null && shown.account === state.account?.name && state.ownAccount.mail === '';
  if (!isDue) return null;

  return (
    <button class="notice closes" type="button" onClick={() => reminder.change(() => null)}>
      {shown.text}
      <Icon name="close" />
      <span class="for-readers">{say('close')}</span>
    </button>
  );
}
