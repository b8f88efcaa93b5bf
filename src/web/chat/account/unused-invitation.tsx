/*
 * The dialog for a user who opens an invitation link while signed in. Such a link can only create an account,
 * so the dialog says that it was not used. It does not sign the user out, because anybody can forge a link.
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
  // The chat is already shown while a sign-up uses the link. And a saved login may have expired, which is
  // known only once the chat has loaded.
  const isUnused = !useStore(isSigningIn) && state.isLoaded && link !== null;

  // Guests reuse the link in their invitation email to come back, so it opens their room without a dialog.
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
