/* The reference model of version 7's administrators, required single sign-on, and withdrawn invitations. */

import type { ChatMachine } from '../../../src/chat/chat-machine.ts';
import type { CommandBody } from '../../../src/chat/commands/index.ts';
import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { ChatResult } from '../../../src/chat/state/result.ts';
import { NO_PASSWORD } from '../../../src/chat/state/settings-and-hooks.ts';
import { BrokenInvariant } from '../invariants/invariant.ts';
import type { ReferenceConversations } from './reference-conversations.ts';
import { addRoomLine, refused, voidInvitations } from './reference-rooms.ts';
import type { RefAccount, ReferenceState } from './reference-state.ts';

type Action = Extract<CommandBody, { readonly kind: 'administer' }>['action'];

/**
 * The refusal that the role's limits demand; null if they allow the action. `app` is the caller's app
 * password. The real machine may refuse for other reasons, such as a missing invitation.
 */
export function administratorRefusal(
  state: ReferenceState,
  conversations: ReferenceConversations,
  sender: RefAccount,
  app: string,
  action: Action,
): ChatResult | null {
  if (!sender.isAdministrator) return refused('not-an-administrator', '');
  if (app !== '') return refused('only-logs-in', app);
  if (action.kind === 'invite-team') return null;
  if (action.kind === 'invite' || action.kind === 'revoke' || action.kind === 'unhook') return null;
  if (action.kind === 'owner') {
    const owner = state.accounts.get(conversations.roomCalled(action.room)?.owner ?? 0);
    if (owner?.bannedBy === null) return refused('no-ownerless-room', action.room);
  }
  const target = state.accountCalled(action.name);
  if (target === undefined) return refused('no-person', action.name);
  if (target.isAdministrator) return refused('is-administrator', target.name);
  if (action.kind === 'unban')
    return target.bannedBy === 'administrator' ? null : refused('banned-by-operator', target.name);
  if (target.bannedBy !== null) return refused('is-deactivated', target.name);
  return action.kind === 'password-link' && target.usesSso ? refused('uses-sso', target.name) : null;
}

/**
 * Applies what a successful command does to roles, bans and owners. Returns a refusal if it should not have
 * succeeded, and otherwise null.
 */
export function changeRights(
  conversations: ReferenceConversations,
  account: RefAccount,
  command: OperatorCommand,
  by: 'operator' | 'administrator',
): ChatResult | null {
  const { index, name, passwordHash, usesSso, bannedBy } = account;
  switch (command.kind) {
    case 'grant-admin':
      if (bannedBy !== null) return refused('is-deactivated', name);
      if (passwordHash === null || (passwordHash === NO_PASSWORD && !usesSso))
        return refused('has-no-credential', name);
      account.isAdministrator = true;
      return null;
    case 'revoke-admin':
      account.isAdministrator = false;
      return null;
    case 'ban':
      account.isAdministrator = false;
      account.bannedBy = by;
      if (bannedBy === null) conversations.hooks.lockOut(index);
      voidInvitations(conversations, index);
      return null;
    case 'unban':
      account.bannedBy = null;
      // Earlier rules keep no trace of a lifted ban.
      if (!conversations.hasVersion7) conversations.hooks.everLockedOut.delete(index);
      return null;
    case 'owner': {
      const room = conversations.roomCalled(command.room);
      if (room?.memberships.get(index)?.kind !== 'member' || bannedBy !== null)
        return refused('no-member', name);
      room.owner = index;
      addRoomLine(conversations, room, account, 'owner', name);
      return null;
    }
    default:
      return null;
  }
}

/** Throws unless the machine has the same administrators as the model. */
export function checkRoles(state: ReferenceState, machine: ChatMachine): void {
  for (const { index, name, isAdministrator } of state.accounts.values())
    if ((machine.people().at(index)?.isAdministrator ?? false) !== isAdministrator)
      throw new BrokenInvariant(
        'A Role Lasts From Grant To Ban',
        `the model disagrees on the role of ${name}`,
      );
}

/** The refusal for a login by password, if the account must use single sign-on. */
export const passwordRefusal = ({ provider, isSsoRequired }: ReferenceState, { usesSso }: RefAccount) =>
  usesSso && provider.isOn && isSsoRequired ? refused('sso-required', '') : null;
