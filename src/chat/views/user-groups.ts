import type { Pausing } from '../../base/cold-store.ts';
import { countEntries } from '../../base/work.ts';
import type { AccountIndex } from '../ids.ts';
import type { ChatState } from '../state/chat-state.ts';
import { nameKey } from '../state/people.ts';
import { mapInSteps } from './in-steps.ts';
import { isConfined } from '../state/guests.ts';

export interface UserGroupSummary {
  readonly name: string;
  /** Messages above this ID mention the account that asks. Undefined unless it is a member. */
  readonly since: number | undefined;
  readonly members: readonly string[];
}

/** All user groups and their members, both sorted by name. A guest sees none. */
export function userGroupsFor(state: ChatState, account: AccountIndex): Pausing<readonly UserGroupSummary[]> {
  const { accounts, userGroupsByName } = state;
  const keys = isConfined(state, account) ? [] : userGroupsByName.fields().toSorted();
  return mapInSteps(keys, (key) => {
    // The last member may have left while this view was paused.
    const members = userGroupsByName.of(key);
    if (members[0] === undefined) return null;
    countEntries(members.length);

    const names = members.flatMap((it) => accounts.get(it.account)?.name ?? []);
    return {
      name: members[0].name,
      since: members.find((it) => it.account === account)?.since,
      members: names.sort((a, b) => (nameKey(a) < nameKey(b) ? -1 : 1)),
    };
  });
}
