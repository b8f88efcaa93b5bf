/*
 * The list of all accounts, which only administrators get. A line is
 * `ann|bot=no;created=TIME;login=never;address=none|Anna Müller`.
 */

import { readPerson, type Person } from '../../../client/people.ts';
import { fieldReader } from '../../../client/rooms.ts';
import type { ChatState } from '../model/chat-state.ts';
import { keyOf } from '../model/conversation.ts';

/** A profile, with what an administrator may know besides. These fields are missing if the list is. */
export interface Account extends Person {
  /** In ISO 8601. Empty if the account is older than that record. */
  readonly created?: string;
  readonly hasNeverSignedIn?: boolean;
  readonly lacksAddress?: boolean;
  /** Whether email is on, and the account has an address and no single sign-on. */
  readonly canGetPasswordLink?: boolean;
}

export function readAccount(line: string): Account {
  const field = fieldReader(line.split('|')[1] ?? '');
  return {
    ...readPerson(line),
    created: field('created'),
    hasNeverSignedIn: field('login') === 'never',
    lacksAddress: field('address') === 'none',
    canGetPasswordLink: field('link') === 'yes',
  };
}

/** The page's profiles, and the accounts whose profiles it has not loaded. */
export const withAccounts = (
  people: ChatState['people'],
  accounts: readonly Account[],
): ChatState['people'] => new Map([...accounts.map((it) => [keyOf(it.name), it] as const), ...people]);
