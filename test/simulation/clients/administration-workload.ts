/*
 * The workload of the theme `administrators`. Its rules need long sequences, such as an invitation, a ban of
 * its sender, the end of that ban, and a join. Blind choices rarely complete one, so these generators look
 * at the reference model and prefer the next step of a sequence.
 */

import type { OperatorCommand } from '../../../src/chat/operator/index.ts';
import type { RefRoom } from '../oracle/reference-conversations.ts';
import type { RefAccount, RefClient, ReferenceState } from '../oracle/reference-state.ts';
import type { Stream } from '../world/dice.ts';
import { HOOK_CODES, LOGIN_CODES, USER_CODES, wildAccount } from './workload.ts';

const ROOMS = ['#yard', '#shed'];
const [APP_PASSWORD] = LOGIN_CODES;

/** The name of a shared account. It usually passes the test, if any does. */
export function accountWhere(
  stream: Stream,
  { accounts }: ReferenceState,
  test: (account: RefAccount) => boolean,
): string {
  const fitting = [...accounts.values()].filter((it) => /^w\d$/.test(it.name) && test(it));
  return fitting.length > 0 && stream.chance(0.85) ? stream.pick(fitting).name : wildAccount(stream);
}

export const isMember = (room: RefRoom | undefined, { index }: RefAccount): boolean =>
  room?.memberships.get(index)?.kind === 'member';

const hasInvited = (room: RefRoom | undefined, { index }: RefAccount): boolean =>
  [...(room?.memberships.values() ?? [])].some((it) => it.kind === 'invited' && it.by === index);

const isBanned = ({ bannedBy }: RefAccount): boolean => bannedBy !== null;

/** Creates the account `own`, or logs in to it by any means that it has. */
export function ownLoginLine(stream: Stream, state: ReferenceState, own: string): string {
  const account = state.accountCalled(own);
  if (account === undefined) return stream.chance(0.9) ? `1|${own}|right` : `1|${own}`;
  if (stream.chance(account.usesSso ? 0.4 : 0.1)) return `vouch|${own}|any`;
  if (account.passwordHash === null) return `0|${own}123`;
  return `0|${own}123|${account.apps.size > 0 && stream.chance(0.4) ? APP_PASSWORD : 'right'}`;
}

/**
 * A request of a client that logs in to the account `own`: administrators' actions, every kind of login, and
 * invitations by users who are then removed or banned.
 */
export function administrationLine(
  stream: Stream,
  state: ReferenceState,
  own: string,
  client: RefClient | undefined,
): string {
  const sender = state.accounts.get(client?.account ?? 0);
  if (sender === undefined || stream.chance(0.12)) return ownLoginLine(stream, state, own);
  if (sender.apps.size === 0 && stream.chance(0.2)) return `app|bot|${APP_PASSWORD}`;
  if (stream.chance(0.02)) return `1|${wildAccount(stream)}`;
  const name = stream.pick(ROOMS);
  return stream.chance(sender.isAdministrator ? 0.5 : 0.04)
    ? `admin|${action(stream, state, name)}`
    : roomLine(stream, state, sender, name);
}

/** A random action of an administrator. `name` is the room that it may concern. */
function action(stream: Stream, state: ReferenceState, name: string): string {
  const room = state.conversations?.roomCalled(name);
  const where = (test: (account: RefAccount) => boolean): string => accountWhere(stream, state, test);
  const roll = stream.next();
  if (roll < 0.2) return `ban|${where((it) => hasInvited(room, it) || it.index === room?.owner)}|left`;
  if (roll < 0.5) return `unban|${where(isBanned)}`;
  if (roll < 0.8) return `owner|${name}|${where((it) => isMember(room, it) && !it.isAdministrator)}`;
  if (roll < 0.87)
    return `invite-team|${stream.pick(USER_CODES)}|new@example.com,${wildAccount(stream)}@example.com`;
  return stream.pick([
    `invite|${stream.pick(USER_CODES)}`,
    `revoke|${stream.between(1, 4)}`,
    `unhook|${name}|alerts`,
    `password-link|${wildAccount(stream)}`,
  ]);
}

function roomLine(stream: Stream, state: ReferenceState, sender: RefAccount, name: string): string {
  const room = state.conversations?.roomCalled(name);
  if (room === undefined) return `create|${name}${stream.pick(['', '|invited', '|invited'])}`;
  // Invitees often wait, so that their invitations are still open when the sender is removed.
  // The line `2` only lists the accounts.
  if (room.memberships.get(sender.index)?.kind === 'invited' && stream.chance(0.5)) return '2';
  if (!isMember(room, sender)) return `${stream.chance(0.9) ? 'join' : 'leave'}|${name}`;
  const where = (test: (account: RefAccount) => boolean): string => accountWhere(stream, state, test);
  const statusOf = ({ index }: RefAccount) => room.memberships.get(index)?.kind;
  const roll = stream.next();
  if (roll < 0.15) return `leave|${name}`;
  if (roll < 0.18) return `hook|${name}|alerts|${HOOK_CODES[0]}`;
  if (stream.chance(0.3)) {
    const hasLeft = ({ index }: RefAccount): boolean => room.leavers.has(index);
    return stream.pick([
      `add|${name}|${where((it) => !isMember(room, it))}`,
      `add|${name}|${where((it) => !isMember(room, it) && !hasLeft(it))}`,
      `rank|${name}|${where((it) => statusOf(it) === 'invited' && hasLeft(it))}|none`,
      `${stream.pick(['add', 'invite', 'owner'])}|${name}|${where(isBanned)}`,
    ]);
  }
  if (roll < 0.5 || room.owner !== sender.index)
    return `invite|${name}|${where((it) => statusOf(it) === undefined || statusOf(it) === 'barred')}`;
  const inviter = where((it) => it !== sender && isMember(room, it) && hasInvited(room, it));
  if (roll < 0.82) return `remove|${name}|${inviter}`;
  if (roll < 0.86) return `rank|${name}|${inviter}|banned`;
  return `rank|${name}|${where((it) => statusOf(it) === 'banned')}|none`;
}

/** An operator command: roles, owners, required single sign-on, and bans that administrators cannot lift. */
export function administrationCommand(stream: Stream, state: ReferenceState): OperatorCommand {
  const where = (test: (account: RefAccount) => boolean): string => accountWhere(stream, state, test);
  const room = stream.pick(ROOMS);
  const roll = stream.next();
  if (roll < 0.4) return { kind: 'unban', name: where(isBanned) };
  if (roll < 0.5) {
    const name = where((it) => it.isAdministrator || hasInvited(state.conversations?.roomCalled(room), it));
    return { kind: 'ban', name, note: 'spam' };
  }
  // Most accounts stay members, because no administrator can be a target.
  if (roll < 0.78) return { kind: 'grant-admin', name: where((it) => it.name < 'w2' && !it.isAdministrator) };
  if (roll < 0.85) return { kind: 'revoke-admin', name: where((it) => it.name >= 'w2') };
  if (roll < 0.93) return { kind: 'owner', room, name: wildAccount(stream) };
  return { kind: 'require-sso', required: stream.pick(['on', 'off']) };
}
