/* Parses the reply to the query `user-groups`. */

import { fieldReader } from './rooms.ts';

/** A name such as `@oncall` that mentions several users. */
export interface UserGroup {
  /** Without `@`. */
  readonly name: string;
  /** Messages above this ID, which may be 0, mention the account. Missing unless it is a member. */
  readonly since?: number;
  readonly members: readonly string[];
}

/** Parses `oncall|since=17|ann,bob`. */
export function readUserGroup(fields: string): UserGroup {
  const [name = '', attributes = '', members = ''] = fields.split('|', 3);
  const since = fieldReader(attributes)('since');
  return { name, ...(since !== '' && { since: Number(since) }), members: members.split(',') };
}
