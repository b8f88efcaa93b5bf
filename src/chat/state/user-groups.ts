/*
 * A user group is a name, such as `@oncall`, that mentions several users. Only its members are stored, so it
 * exists while it has one. A ban ends an account's memberships, so that no unlisted member can occupy a name
 * or count against a limit.
 */

import type { AccountIndex } from '../ids.ts';
import { account, messageOrNone, text, type ValueOf } from '../schema/field.ts';
import { record } from '../schema/record.ts';
import type { ChatState } from './chat-state.ts';
import { nameKey } from './people.ts';

export type UserGroupMember = ValueOf<typeof UserGroupMember>;
export const UserGroupMember = record(
  'userGroupMember',
  { item: 44, fact: 52, bytes: 300 },
  {
    account,
    /** The user group's name, without `@`. All members have the same spelling. */
    name: text,
    /** The chat's newest message when the account joined. Only later ones mention it. */
    since: messageOrNone,
  },
);

type MemberRef = Pick<UserGroupMember, 'account' | 'name'>;

export const userGroupMemberKey = ({ account, name }: MemberRef): string => `${account} ${nameKey(name)}`;

const NONE: readonly UserGroupMember[] = [];

/** The account's memberships, by name. Views ask for each message, so having none allocates nothing. */
export const userGroupsOf = (
  { userGroupsByAccount }: ChatState,
  index: AccountIndex,
): readonly UserGroupMember[] =>
  userGroupsByAccount.count(index) === 0 ? NONE : userGroupsByAccount.of(index);

export function joinUserGroup(state: ChatState, { member }: { member: UserGroupMember }): void {
  state.userGroupMembers.set(member);
  state.pendingChanges.userGroups();
}

export function leaveUserGroup(state: ChatState, member: MemberRef): void {
  state.userGroupMembers.delete(userGroupMemberKey(member));
  state.pendingChanges.userGroups();

  // The account's conversations may have fewer unread mentions now.
  state.pendingChanges.listChanged(member.account);
}
