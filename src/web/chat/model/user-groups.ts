/* A user group is a name such as `@oncall` for several users. Its mentions are stored as typed. */

import { mentions } from '../../../chat/text/mentions.ts';
import type { UserGroup } from '../../../client/user-groups.ts';
import { formatList, say } from '../i18n/say.ts';
import type { ChatState } from './chat-state.ts';
import { keyOf } from './conversation.ts';
import { colleaguesFirst } from './people-order.ts';
import { isDeactivated, markedName } from './roles.ts';

export const userGroupNamed = (userGroups: readonly UserGroup[], name: string): UserGroup | undefined =>
  userGroups.find((it) => keyOf(it.name) === keyOf(name));

export interface ExpandedNames {
  /** The typed names, with account names in place of each user group. */
  readonly names: readonly string[];
  /** Sentences that name the people who were selected, for the user to confirm. */
  readonly report: string;
}

/**
 * Replaces each user group among typed names with its active members.
 * @param present the accounts that need not be added.
 * @returns null if none of the names is a user group.
 */
export function expandUserGroups(
  { people, userGroups }: Pick<ChatState, 'people' | 'userGroups'>,
  typedNames: readonly string[],
  present: readonly string[],
): ExpandedNames | null {
  const presentKeys = new Set(present.map(keyOf));
  const isMissing = (name: string): boolean => !presentKeys.has(keyOf(name)) && !isDeactivated(people, name);

  const sentences: string[] = [];
  const names = typedNames.flatMap((typed) => {
    const userGroup = userGroupNamed(userGroups, typed.replace(/^@/, ''));
    if (userGroup === undefined) return typed;

    const missing = colleaguesFirst(people, userGroup.members.filter(isMissing));
    const shown = formatList(missing.map((name) => markedName(people, name)));
    sentences.push(
      missing.length === 0
        ? say('Nobody in @{userGroup} is left to add.', { userGroup: userGroup.name })
        : say('Selected from @{userGroup}: {names}.', { userGroup: userGroup.name, names: shown }),
    );
    return missing;
  });
  if (sentences.length === 0) return null;

  // Somebody may be in two of the user groups.
  return {
    names: [...new Map(names.map((name) => [keyOf(name), name])).values()],
    report: sentences.join(' '),
  };
}

/** The second line of a user group in a list of suggestions. */
export const userGroupHint = ({ members }: UserGroup): string =>
  `${say('userGroup')} · ${say('members', { n: members.length })}`;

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
