/* Worst-case steps (see walk.ts) for user groups. */

import { FEW, MANY, OK, asDevice, victim, type Step } from './steps.ts';
import { OWN_USER_GROUPS, USER_GROUPS, times, userGroupName } from './worst-chat.ts';

/** A text of almost 8 kB. It has names that nearly match, then all user groups, with the actors' last. */
export const ALL_USER_GROUPS = times(USER_GROUPS + 130, (at) => `@${userGroupName(at)}`)
  .toReversed()
  .join(' ');

/** In the order in which they run. */
export const USER_GROUP_STEPS: Readonly<Record<string, Step>> = {
  'user-groups': asDevice(FEW, () => 'user-groups', new RegExp(`^ok\\|.*${USER_GROUPS}`)),
  'mentions of all user groups': asDevice(MANY, () => `3|#big|${ALL_USER_GROUPS}`),
  'Activity with mentions of all user groups': {
    // The actor's own messages do not mention the actor.
    run: async (attempt) =>
      (await attempt.connect().asDevice(victim(1, attempt))).send(['chats', 'activity']),
    expects: OK,
  },
  // Each change alters which messages mention the actor.
  'user-group': asDevice(
    OWN_USER_GROUPS,
    (at, { name }) => ['no', 'yes'].map((choice) => `user-group|${userGroupName(at)}|${name}|${choice}`),
    /is in the user group/,
  ),
  'Activity after a change of user groups': asDevice(1, () => ['chats', 'activity']),
};
