/* The command and the query for user groups (`state/user-groups.ts`). */

import { auditChange } from '../../rules/audit.ts';
import { defineCommand, done, refuse, type Decision } from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { refuseDeactivated, refusePostingBot } from '../../rules/rooms.ts';
import { flag, text } from '../../schema/field.ts';
import { fault } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
// oxlint-disable-next-line no-restricted-imports -- guests are refused
import { findAccount, nameKey } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { userGroupMemberKey } from '../../state/user-groups.ts';
import { ALL_ALIASES } from '../../text/all-mentions.ts';
import { nameFault } from '../../text/visible-text.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { defineQuery, listAnswer } from '../../views/query.ts';
import type { UserGroupSummary } from '../../views/user-groups.ts';
import { refuseAsAdministrator } from '../administration/administer.ts';
import { BUILT_IN_NAME } from '../later/delivery.ts';
import { refuseGuest } from '../../rules/guests.ts';
import { refuseReservedName } from '../../rules/reserved-names.ts';

const MAX_USER_GROUPS = 100;
const MAX_MEMBERS = 50;
const MAX_USER_GROUPS_OF_ACCOUNT = 20;

/** Adds or removes a member. Users do that for themselves, and administrators for anybody. */
export const userGroup = defineCommand('user-group', {
  code: 114,
  fields: { userGroup: text, name: text, isMember: flag },
  sender: 'account',
  forGuests: 'refused',
  sinceVersion: VERSION_WITH.userGroups,
  decide(state, caller, { userGroup: typed, name: userName, isMember }, source) {
    const user = findAccount(state, userName);
    if (user === undefined) return refuse('no-person', userName);

    const isForOther = user.index !== caller.index;
    const denial = isForOther ? refuseAsAdministrator(state, caller, source) : null;
    if (denial !== null) return denial;

    // An existing user group keeps its spelling.
    const name = state.userGroupsByName.of(nameKey(typed))[0]?.name ?? typed;
    const member = { account: user.index, name };
    const action = isMember ? 'user-group-joined' : 'user-group-left';
    const names = { subject: name, name: user.name };

    // Joining again must keep `since`, or the member's mentions would vanish.
    if (state.userGroupMembers.has(userGroupMemberKey(member)) === isMember) return done(action, names, []);
    const refusal = isMember ? refuseJoining(state, user, name) : null;
    if (refusal !== null) return refusal;

    const change: Change = isMember
      ? { kind: 'joinUserGroup', member: { ...member, since: state.lastMessage } }
      : { kind: 'leaveUserGroup', ...member };
    if (!isForOther) return done(action, names, [change]);

    const entry = { by: caller.name, administrator: caller.index, subject: user.name, note: name };
    const audit = auditChange(state, { ...entry, what: isMember ? 'add' : 'revoke', isUserGroup: true });
    return done(action, names, [change, audit]);
  },

  syntax: 'user-group|oncall|name|yes',
  parse(rest) {
    const fields = (rest ?? '').split('|', 3).map((it) => it.trim());
    const [typed = '', name = ''] = fields.map((it) => it.replace(/^@/, ''));
    const choice = fields[2]?.toLowerCase();
    if (typed === '' || name === '' || (choice !== 'yes' && choice !== 'no'))
      return fault('user-group takes a user group, a user, and yes or no, as in user-group|oncall|ann|yes');

    const problem = nameFault(typed);
    return problem === null ? { userGroup: typed, name, isMember: choice === 'yes' } : fault(problem);
  },
  help: 'join the user group @oncall, or leave it with no; user-groups',
  slashCommand: null,
  replies: {
    'user-group-joined': '{name} is in the user group @{subject}',
    'user-group-left': '{name} is not in the user group @{subject}',
  },
  scope: 'account',
});

function refuseJoining(state: ChatState, user: Readonly<Account>, name: string): Decision<never> | null {
  const members = state.userGroupsByName.count(nameKey(name));
  const refusal =
    refusePostingBot(state, user) ??
    refuseDeactivated(state, user) ??
    refuseGuest(state, user) ??
    (members === 0 ? refuseNewUserGroup(state, name) : null);
  if (refusal !== null) return refusal;

  if (members >= MAX_MEMBERS) return refuse('user-group-full', name, MAX_MEMBERS);
  if (state.userGroupsByAccount.count(user.index) >= MAX_USER_GROUPS_OF_ACCOUNT)
    return refuse('in-too-many-user-groups', user.name, MAX_USER_GROUPS_OF_ACCOUNT);
  return refuseIfFull(state);
}

function refuseNewUserGroup(state: ChatState, name: string): Decision<never> | null {
  // A user group `ann.` would be mentioned by each sentence that ends with `@ann`.
  const key = nameKey(name);
  const isReserved =
    key === 'all' || key === nameKey(BUILT_IN_NAME) || ALL_ALIASES.has(key) || /[.-]$/.test(key);
  if (isReserved || nameFault(name) !== null) return refuse('user-group-name', name);
  if (findAccount(state, name) !== undefined) return refuse('name-of-another', name);

  if (state.userGroupsByName.size >= MAX_USER_GROUPS)
    return refuse('too-many-user-groups', '', MAX_USER_GROUPS);
  return refuseReservedName(state, name);
}

/** Lists all user groups with their members. */
export const userGroups = defineQuery('user-groups', {
  syntax: 'user-groups',
  forGuests: 'allowed',
  help: { coveredBy: 'user-group|oncall|name|yes' },
  slashCommand: null,
  *answer({ views, account, reader }) {
    const format = reader === 'person' ? readableLine : fieldsLine;
    return listAnswer(yield* views.userGroups(account), '', format, 'user group');
  },
});

const readableLine = ({ name, members }: UserGroupSummary): string => `[@${name}: ${members.join(', ')}]`;

const fieldsLine = ({ name, since, members }: UserGroupSummary): string =>
  `${name}|${since === undefined ? '' : `since=${since}`}|${members.join()}`;
