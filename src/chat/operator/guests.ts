/* The operator commands that turn a member into a guest (`state/guests.ts`), and back. */

import { accountIndex, type AccountIndex, type ConversationIndex } from '../ids.ts';
import { changeNothing, refuse, type Decision } from '../rules/command.ts';
import { endLogins } from '../rules/end-logins.ts';
import { refuseIfSignUpIsOpen, refuseIfWelcomeRoom } from '../rules/guests.ts';
import { afterInvitation, guestLine, leaveChanges, nextOwnerOf } from '../rules/rooms.ts';
import { leaveAllUserGroups } from '../rules/user-groups.ts';
import { text } from '../schema/field.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { revokeInvitationsFor } from '../state/invited-addresses.ts';
import { isAppOnlyBot } from '../state/login-and-mail.ts';
import { isPostingBot } from '../state/posting-bots.ts';
import type { Account } from '../state/records.ts';
import { operatorResult } from '../state/result.ts';
import { VERSION_WITH } from '../version-table.ts';
import { revokeInvitationsBy } from './invite.ts';
import { defineOperatorCommand, webhookReminder, withAccount } from './operator-command.ts';

/** The search for new owners visits at most about this many memberships. Further rooms get no owner. */
const MAX_SEARCHED = 10_000;

export const makeGuest = defineOperatorCommand('make-guest', {
  sinceVersion: VERSION_WITH.guests,
  fields: { name: text },
  decide: withAccount((state, account) => {
    const { index, name } = account;
    const before = state.people.personOf(index);
    if (before.isGuest) return changeNothing(operatorResult(name, 0));

    const refusal = refuseAsGuest(state, account) ?? refuseIfSignUpIsOpen(state);
    if (refusal !== null) return refusal;

    // A higher `liftedBans` voids the room invitations that the user has sent, without a scan of all rooms.
    const person = { ...before, isGuest: true, isBot: false, liftedBans: before.liftedBans + 1 };
    return {
      count: 1,
      changes: [
        { kind: 'setPerson', person },
        ...endLogins(state, account, 'operator', null),
        ...revokeInvitationsBy(state, index),
        ...revokeInvitationsFor(state, before),
        ...leaveAllUserGroups(state, index),
        ...endRightsInRooms(state, index),
        ...state.conversations
          .joinedRooms(index)
          .toSorted((a, b) => a - b)
          .flatMap((room) => stayOrLeave(state, room, account)),
      ],
    };
  }),

  method: 'POST',
  path: '/people/:name/guest',
  usage: 'users make-guest <name>',
  help: 'make a member a guest, who sees only their rooms and the people in them',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject, count, webhooks }) =>
    count === 0
      ? `${subject} is already a guest.`
      : `${subject} is a guest, and is logged out everywhere. Their app passwords, invitations, ranks and user groups have ended.` +
        webhookReminder(subject, webhooks),
});

/** A new guest leaves the welcome rooms, and is announced in the others. */
function stayOrLeave(
  state: ChatState,
  index: ConversationIndex,
  guest: Readonly<Account>,
): readonly Change[] {
  const room = state.conversations.table.get(index);
  const mustLeave = room?.kind === 'room' && refuseIfWelcomeRoom(state, room) !== null;
  return mustLeave ? leaveChanges(state, room, guest) : [guestLine(index, guest)];
}

function refuseAsGuest(state: ChatState, account: Readonly<Account>): Decision<never> | null {
  const { index, name, passwordHash } = account;
  const person = state.people.personOf(index);

  // The flag `isBot` does not count, because any user could set it to stay a member.
  if (isPostingBot(state, index) || isAppOnlyBot(state, person)) return refuse('bot-stays', name);
  if (person.isAdministrator) return refuse('administrator-is-member', name);
  return passwordHash === null ? refuse('has-no-credential', name) : null;
}

/**
 * Ends the account's ownerships and ranks. It also withdraws the invitations that the account has received,
 * because any member may have sent them, and only a room operator may admit a guest.
 */
function endRightsInRooms(state: ChatState, account: AccountIndex): readonly Change[] {
  const changes: Change[] = [];
  let searched = 0;

  for (const index of state.conversations.ascendingOf(account)) {
    const room = state.conversations.isPair(index) ? undefined : state.conversations.table.get(index);
    if (room?.kind !== 'room') continue;

    const before = room.memberships.get(account);
    const change = { kind: 'setMembership', room: index, account } as const;
    if (before?.kind === 'invited') changes.push({ ...change, membership: afterInvitation(state, before) });
    if (before?.kind === 'member' && (before.rank !== 'member' || before.speaks))
      changes.push({ ...change, membership: { ...before, rank: 'member', speaks: false } });

    if (room.owner !== account) continue;
    const heir = searched < MAX_SEARCHED ? nextOwnerOf(state, room) : null;
    searched += room.memberships.size;
    changes.push({ kind: 'setOwner', room: index, owner: heir ?? accountIndex(0) });
  }
  return changes;
}

export const makeMember = defineOperatorCommand('make-member', {
  sinceVersion: VERSION_WITH.guests,
  fields: { name: text },
  decide: withAccount((state, { index, name }) => {
    const person = state.people.personOf(index);
    if (!person.isGuest) return changeNothing(operatorResult(name, 0));
    return { changes: [{ kind: 'setPerson', person: { ...person, isGuest: false } }], count: 1 };
  }),

  method: 'DELETE',
  path: '/people/:name/guest',
  usage: 'users make-member <name>',
  help: 'make a guest a member, who sees all people and open rooms',
  toFields: ({ name }) => ({ name }),
  formatReply: ({ subject, count }) =>
    count === 0
      ? `${subject} is not a guest.`
      : `${subject} is a member, who sees all people and can join every open room.`,
});
