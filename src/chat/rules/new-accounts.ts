/* What the commands that create an account share. `commands/accounts/create.ts` is the simplest of them. */

import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { wallTimeNow } from '../state/conversation-tables.ts';
// oxlint-disable-next-line no-restricted-imports -- the user has no account yet
import { Person, findAccount, isTaken, nameKey, type Invitation } from '../state/people.ts';
import { isReservedForAccount } from '../state/reserved-names.ts';
import { changeNothing, type Decision, type CommandSource } from './command.ts';
import { refuseIfNoSpaceForAccount } from './limits.ts';
import { loginChanges } from './logins.ts';

export interface NewAccount {
  readonly name: string;
  /**
   * A self-describing scrypt string with its salt and parameters, or null for an account without a password.
   */
  readonly passwordHash: string | null;
}

/** The refusal if the name is in use, or if the cluster has no space for another account; otherwise null. */
export const refuseNewAccount = (state: ChatState, name: string): Decision<never> | null =>
  isTaken(state, name) ? changeNothing({ kind: 'name-taken', name }) : refuseIfNoSpaceForAccount(state);

/** Whether the invitation admits somebody at this cluster time. */
export const isValidInvitation = (state: ChatState, invitation: Invitation, nowMs = state.atMs): boolean =>
  invitation.uses > 0 && invitation.untilMs >= nowMs && !isInviterGone(state, invitation);

/**
 * A user's invitations stop working when that user is banned or deleted. An operator's invitation has the
 * inviter 0.
 */
const isInviterGone = ({ accounts, people }: ChatState, { inviter }: Invitation): boolean =>
  inviter !== 0 && (accounts.get(inviter) === undefined || people.personOf(inviter).ban !== null);

/** The `Person` record of a user who signs up now. It has what is known about them beyond their login. */
export function newPerson(state: ChatState): Person {
  const now = wallTimeNow(state);
  return { ...Person.create({ account: state.nextAccount }), createdMs: now, loginMs: now };
}

/** The changes that create an account, and log the caller in to it. */
export const signUpChanges = (
  state: ChatState,
  source: CommandSource,
  { name, passwordHash }: NewAccount,
  person: Person,
): readonly Change[] => [
  { kind: 'createAccount', name, passwordHash },
  ...loginChanges(state, source, person.account),
  { kind: 'setPerson', person },
];

/**
 * Returns the display name that an import or a provider supplied for a new account. Returns '' if it is the
 * name or ID of an existing account.
 */
export const displayNameFor = (state: ChatState, displayName: string): string =>
  findAccount(state, displayName) === undefined ? displayName : '';

/** `@all` mentions everyone, so no new account can have this name from version 4 of the rules on. */
export const isMentionAllName = (name: string): boolean => nameKey(name) === 'all';

const MAX_NAME_LENGTH = 32;

/** Returns the first free name among `ann`, `ann2`, `ann3` and so on. */
export function freeName(state: ChatState, preferred: string): string {
  const isFree = (it: string): boolean =>
    !isTaken(state, it) && !isReservedForAccount(state, it) && !isMentionAllName(it);

  let name = preferred;
  for (let number = 2; !isFree(name); number += 1) {
    const suffix = String(number);
    name = preferred.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
  }
  return name;
}
