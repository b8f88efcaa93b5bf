/* Stores and deletes invitations to sign up. Rooms show a count of those for guests, so devices are told. */

import type { ChatState } from './chat-state.ts';
import type { Invitation } from './people.ts';

export function storeInvitation(state: ChatState, invitation: Invitation): void {
  state.people.invitations.set(invitation);
  reportToRoom(state, invitation);
}

export function deleteInvitation(state: ChatState, number: number): void {
  reportToRoom(state, state.people.invitations.get(number));
  state.people.invitations.delete(number);
}

function reportToRoom({ pendingChanges }: ChatState, invitation: Invitation | undefined): void {
  if (invitation?.guestRoom !== undefined) pendingChanges.roomSettings(invitation.guestRoom);
}
