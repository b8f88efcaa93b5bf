/* The generator of `AllCommands` for user groups. */

import type { Random } from '../../src/raft/core/random.ts';

/** Accounts compete for the last name. */
const USER_GROUPS = ['oncall', 'OnCall', 'oncall', 'devs', 'devs', 'here', 'fay'];

export const userGroupMakers = (random: Random, name: () => string) => ({
  'user-group': () => ({
    userGroup: USER_GROUPS[random.below(USER_GROUPS.length)]!,
    name: name(),
    isMember: random.below(4) > 0,
  }),
});
