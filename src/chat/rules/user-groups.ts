import type { AccountIndex } from '../ids.ts';
import type { Change } from '../state/changes/change.ts';
import type { ChatState } from '../state/chat-state.ts';
import { userGroupsOf } from '../state/user-groups.ts';

/** The changes that remove an account from all its user groups. */
export const leaveAllUserGroups = (state: ChatState, account: AccountIndex): readonly Change[] =>
  userGroupsOf(state, account).map(({ name }) => ({ kind: 'leaveUserGroup', account, name }));
