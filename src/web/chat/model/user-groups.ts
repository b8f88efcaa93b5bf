/* A user group is a name such as `@oncall` for several users. Its mentions are stored as typed. */

import { mentions } from '../../../chat/text/mentions.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { keyOf } from './conversation.ts';

export const userGroupNamed = (userGroups: readonly UserGroup[], name: string): UserGroup | undefined =>
  userGroups.find((it) => keyOf(it.name) === keyOf(name));

/** The user groups that a text mentions. */
export const userGroupsIn = (userGroups: readonly UserGroup[], text: string): readonly UserGroup[] =>
  userGroups.filter(({ name }) => mentions(text, name, { all: false }));

/** The `keyOf` each member of the user groups that a text mentions. */
export const membersMentionedIn = (userGroups: readonly UserGroup[], text: string): readonly string[] => [
  ...new Set(userGroupsIn(userGroups, text).flatMap(({ members }) => members.map(keyOf))),
];

/** Whether the user is a member, and had joined before the message with this ID. */
export const wasMemberAt = ({ since = Infinity }: UserGroup, id: number): boolean => id > since;

/** A text that changes whenever the user joins or leaves a user group. */
export const membershipsKey = (userGroups: readonly UserGroup[]): string =>
  userGroups.flatMap(({ name, since }) => (since === undefined ? [] : `${name} ${since}`)).join();
