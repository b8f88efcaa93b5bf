/*
 * What a signed-in user gets for an invitation's link, which can only create an account. Anybody can write
 * such a link, so it neither ends the login nor sends a command.
 */

import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { Button } from '../../shared/controls.tsx';
import { say } from '../i18n/say.ts';
import type { ChatState } from '../model/chat-state.ts';
import { conversationAddress, keyOf } from '../model/conversation.ts';
import { isMemberOf } from '../model/membership.ts';
import { forgetInvitation, invitationLink } from '../session/page-parameters.ts';
import { useStore } from '../session/store.ts';
import { Dialog } from '../ui/elements.tsx';
import { isSigningIn } from './sign-in-state.ts';

export function UnusedInvitation({ state }: { readonly state: ChatState }): JSX.Element | null {
  const link = useStore(invitationLink);
  // The chat appears before a sign-up has ended. And until it has loaded, the login may turn out to be over.
  const isUnused = !useStore(isSigningIn) && state.isLoaded && link !== null;

  // Guests come back through the email that has invited them.
  const guestRoom = link?.guestRoom ?? '';
  const isInRoom = isUnused && isMemberOf(state.rooms.get(keyOf(guestRoom)));
  useEffect(() => {
    if (!isInRoom) return;
    forgetInvitation();
    location.replace(conversationAddress(guestRoom));
  }, [isInRoom]);

  if (!isUnused || isInRoom) return null;

  const name = state.account?.name ?? '';
  return (
    <Dialog title={say('signedInAlready', { name })} onClose={forgetInvitation}>
      <p>{guestRoom === '' ? say('linkNotNeeded') : say('linkCreatesAccount', { room: guestRoom })}</p>
      <div class="form-actions">
        <Button variant="primary" onClick={forgetInvitation}>
          {say('continueAs', { name })}
        </Button>
      </div>
    </Dialog>
  );
}
