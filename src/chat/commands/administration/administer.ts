/*
 * The command with which an administrator runs one of a few operator commands. An administrator is a user
 * with a role, while an operator runs the cluster and has no account. This file adds the checks that keep an
 * administrator from becoming another user, or from reading more than before (SECURITY.md).
 */

import { parsePositive } from '../../../base/whole-number.ts';
import { withRoomPrefix } from '../../operator/hook.ts';
import { OPERATOR_COMMANDS, decideOperatorCommand, type OperatorCommand } from '../../operator/index.ts';
import { DAY_MS } from '../../operator/operator-command.ts';
import { auditChange } from '../../rules/audit.ts';
import {
  defineCommand,
  done,
  isRefusal,
  refuse,
  type CommandSource,
  type Decision,
} from '../../rules/command.ts';
import { refuseIfFull } from '../../rules/limits.ts';
import { refuseIfAppPassword } from '../../rules/logins.ts';
import { findRoom, refuseHookBot } from '../../rules/rooms.ts';
import { MAX_USER_INVITATIONS, inviteAll, invitees } from '../../rules/team-invitations.ts';
import { text, type Codec, type ValueOf } from '../../schema/field.ts';
import { oneOf } from '../../schema/group.ts';
import { fault, firstField, type Fault } from '../../schema/line.ts';
import type { Change } from '../../state/changes/change.ts';
import type { ChatState } from '../../state/chat-state.ts';
import { lacksActiveOwner } from '../../state/conversation.ts';
import { wallTimeNow } from '../../state/conversation-tables.ts';
import { isOn } from '../../state/login-and-mail.ts';
import { findAccount } from '../../state/people.ts';
import type { Account } from '../../state/records.ts';
import { operatorResult } from '../../state/result.ts';
import { MAX_INVITEES, addressCandidatesIn, addressesIn, isMailAddress } from '../../text/mail-addresses.ts';
import { refusalText } from '../../text/refusals.ts';
import { VERSION_WITH } from '../../version-table.ts';
import { CODE_PATTERN, VALID_MS, invitationsOfUsers } from '../accounts/invitation.ts';

/** The operator commands that an administrator may send. Their order is stored. */
export const ADMINISTRATOR_COMMANDS = ['invite', 'revoke', 'ban', 'unban', 'unhook', 'owner'] as const;

type AllowedCommand = Extract<OperatorCommand, { readonly kind: (typeof ADMINISTRATOR_COMMANDS)[number] }>;
/** What an administrator can do. The last two run no operator command, and are decided in this file. */
type Action =
  | AllowedCommand
  | { readonly kind: 'password-link'; readonly name: string }
  | { readonly kind: 'invite-team'; readonly invitees: ValueOf<typeof invitees> };

/**
 * An action as it was typed. The node replaces an invitation's code with its digest. From `seed`, it derives
 * a code for each address.
 */
type TypedAction =
  | Exclude<Action, { readonly kind: 'invite' | 'invite-team' }>
  | { readonly kind: 'invite'; readonly code: string; readonly note: string }
  | { readonly kind: 'invite-team'; readonly seed: string; readonly addresses: readonly string[] };

const actionCodec = oneOf('administratorAction', {
  ...Object.fromEntries(ADMINISTRATOR_COMMANDS.map((kind) => [kind, OPERATOR_COMMANDS[kind].fields])),
  'password-link': { name: text },
  'invite-team': { invitees },
}) as unknown as Codec<Action>;

/** Limits one administrator's audit entries, so that they cannot push earlier ones out of the log. */
const MAX_ACTIONS_PER_DAY = 100;
const MAX_NOTE_LENGTH = 200;

const USAGE =
  'admin takes invite|CODE|note, revoke|7, ban|name|reason, unban|name, unhook|#room|name, owner|#room|name ' +
  'or password-link|name; CODE is 16 to 128 random letters and digits';

/** Runs an action for an administrator. The result's `subject` is that of the audit entry. */
export const administer = defineCommand('administer', {
  code: 97,
  fields: { action: actionCodec },
  sender: 'account',
  sinceVersion: VERSION_WITH.administrators,
  decide(state, caller, { action }, source) {
    if (!state.people.personOf(caller.index).isAdministrator) return refuse('not-an-administrator', '');
    const refusal =
      refuseIfAppPassword(source) ?? refuseOverDailyLimit(state, caller) ?? refuseAction(state, action);
    if (refusal !== null) return refusal;

    const decision = decideAction(state, caller, action, source);

    // `ordered` is the result kind of a successful operator command. It becomes a reply for the user.
    const { result, changes } = decision;
    const hasSucceeded = result.kind === 'ordered';
    return hasSucceeded ? done(`admin-${action.kind}`, { subject: result.subject }, changes) : decision;
  },
  extensions: {
    sinceVersion: VERSION_WITH.teamInvitations,
    isUsedBy: ({ action }) => action.kind === 'invite-team',
    ifUnsupported: USAGE,
    helpRow: { line: 'admin|invite-team|SEED|addresses', help: 'invite up to 100 people by email' },
  },

  syntax: 'admin|ban|name|reason',
  parse(rest) {
    const action = parseAction(rest);
    return 'fault' in action ? action : { action };
  },
  help: 'for administrators; also invite, revoke, unban, unhook, owner and password-link',
  slashCommand: null,
  replies: {
    'admin-invite': 'one person can sign up with invitation {subject} within 7 days',
    // The node sends this instead of `admin-invite` if it emails the invitation.
    'admin-invite-emailed': 'invitation {subject} is on its way by email, and is valid for 7 days',
    'admin-invite-team': 'new invitations, each valid for 7 days: {subject}',
    'admin-revoke': 'invitation {subject} is revoked',
    'admin-ban': '{subject} is deactivated',
    'admin-unban': '{subject} can log in again',
    'admin-unhook': 'the webhook in {subject} is deleted',
    'admin-owner': '{subject} now owns the room',
    'admin-password-link': 'a link to a new password is on its way to {subject}',
  },
  scope: 'account',
});

function refuseOverDailyLimit(state: ChatState, { index }: Readonly<Account>): Decision<never> | null {
  const sinceMs = wallTimeNow(state) - DAY_MS;
  const recent = state.people.auditEntriesBy.of(index).filter(({ atMs }) => atMs > sinceMs);
  return recent.length < MAX_ACTIONS_PER_DAY
    ? null
    : refuse('too-many-admin-actions', '', MAX_ACTIONS_PER_DAY);
}

/** Returns a refusal for an action that only an operator may take. */
function refuseAction(state: ChatState, action: Action): Decision<never> | null {
  switch (action.kind) {
    case 'revoke':
    case 'unhook':
      return null;
    case 'invite':
      return refuseInvitation(state);
    case 'invite-team':
      return state.people.registration === 'closed' ? refuse('registration-closed', '') : refuseIfFull(state);
    case 'owner':
      return refuseUnlessOwnerless(state, action.room) ?? refuseUnlessActiveUser(state, action.name);
    case 'ban':
    case 'password-link':
      return refuseUnlessActiveUser(state, action.name);
    case 'unban':
      return refuseUnban(state, action.name);
    default:
      return action satisfies never;
  }
}

/** An administrator's invitations count among those of users, so that some remain for operators. */
function refuseInvitation(state: ChatState): Decision<never> | null {
  if (state.people.registration === 'closed') return refuse('registration-closed', '');
  if (invitationsOfUsers(state).length >= MAX_USER_INVITATIONS)
    return refuse('too-many-invitations', '', MAX_USER_INVITATIONS);
  return refuseIfFull(state);
}

/** A missing room and one with an active owner get the same refusal, so that it reveals no hidden room. */
function refuseUnlessOwnerless(state: ChatState, name: string): Decision<never> | null {
  const room = findRoom(state, name);
  return room === null || !lacksActiveOwner(state, room) ? refuse('no-ownerless-room', name) : null;
}

/** Refuses an account that is banned ("deactivated"), or that is a webhook's bot. */
function refuseUnlessActiveUser(state: ChatState, name: string): Decision<never> | null {
  const target = findTarget(state, name);
  if (isRefusal(target)) return target;

  if (state.people.personOf(target.index).ban !== null) return refuse('is-deactivated', target.name);
  return refuseHookBot(state, target);
}

/** An administrator may lift only a ban that an administrator imposed. */
function refuseUnban(state: ChatState, name: string): Decision<never> | null {
  const target = findTarget(state, name);
  if (isRefusal(target)) return target;

  const { ban, isBanByAdministrator } = state.people.personOf(target.index);
  if (ban === null) return refuse('not-deactivated', target.name);
  return isBanByAdministrator ? null : refuse('banned-by-operator', target.name);
}

/** Looks up the account that an action names. Only operators may act on an administrator. */
function findTarget(state: ChatState, name: string): Readonly<Account> | Decision<never> {
  const target = findAccount(state, name);
  if (target === undefined) return refuse('no-person', name);

  const { isAdministrator } = state.people.personOf(target.index);
  if (isAdministrator) return refuse('is-administrator', target.name);
  return target;
}

function decideAction(
  state: ChatState,
  caller: Readonly<Account>,
  action: Action,
  source: CommandSource,
): Decision<never> {
  if (action.kind === 'password-link') return recordPasswordLink(state, caller, action.name);
  if (action.kind === 'invite-team') return inviteTeam(state, caller, action.invitees);
  return runAsAdministrator(state, caller, action, source);
}

/** Decides the operator command, with the administrator in the operator's place in the audit entry. */
function runAsAdministrator(
  state: ChatState,
  { index, name }: Readonly<Account>,
  action: AllowedCommand,
  source: CommandSource,
): Decision<never> {
  // An administrator's invitation has the same terms as any user's: one account, within a week.
  const command = action.kind === 'invite' ? { ...action, uses: 1, forMs: VALID_MS, inviter: index } : action;
  const { result, changes } = decideOperatorCommand(state, null, { operator: name, command }, source, index);

  // Operators get `no-room` or `no-hook`, from which an administrator could learn that a private room exists.
  if (action.kind === 'unhook' && result.kind === 'refused') return refuse('no-hook', action.name);

  return { result, changes: action.kind === 'ban' ? changes.map(markBanByAdministrator) : changes };
}

/** Records that an administrator imposed the ban, so that an administrator may also lift it. */
const markBanByAdministrator = (change: Change): Change =>
  change.kind === 'setPerson'
    ? { ...change, person: { ...change.person, isBanByAdministrator: true } }
    : change;

/** Writes the audit entry for a password link. The submitting node emails the link afterwards. */
function recordPasswordLink(state: ChatState, caller: Readonly<Account>, name: string): Decision<never> {
  const target = findAccount(state, name);
  if (target === undefined) return refuse('no-person', name);

  const { ssoIdentity, mail } = state.people.personOf(target.index);
  if (ssoIdentity !== '') return refuse('uses-sso', target.name);
  if (!isOn(state, 'mail')) return refuse('no-mail-server', '');
  if (mail === '') return refuse('has-no-address', target.name);

  const entry = { by: caller.name, administrator: caller.index, subject: target.name };
  return {
    result: operatorResult(target.name, 0),
    changes: [auditChange(state, { ...entry, what: 'reset', note: 'link by email' })],
  };
}

/**
 * Invites a list of addresses. It is audited even if nobody needs an invitation, because the administrator
 * learns which of the addresses belong to an account.
 */
function inviteTeam(
  state: ChatState,
  { index, name }: Readonly<Account>,
  listed: ValueOf<typeof invitees>,
): Decision<never> {
  const invited = inviteAll(state, listed, { forMs: VALID_MS, note: '', inviter: index });
  if (isRefusal(invited)) return invited;

  const { subject, note, count, changes } = invited;
  const audit = auditChange(state, { by: name, administrator: index, what: 'invite-team', subject, note });
  return { result: operatorResult(subject, count), changes: [...changes, audit] };
}

/** Parses an action's word and its one or two arguments, as in `ban|ann|spam`. */
function parseAction(rest: string | null): TypedAction | Fault {
  const [word, fields] = firstField(rest);
  const [first, remainder] = firstField(fields);
  const second = remainder?.trim() ?? '';
  const kind = word.toLowerCase();
  if (kind === 'invite-team') return parseInviteTeam(first, second);
  if (second.length > MAX_NOTE_LENGTH)
    return fault(refusalText('too-long', { subject: 'the text', limit: MAX_NOTE_LENGTH }));

  if (kind === 'invite' && CODE_PATTERN.test(first)) return { kind, code: first, note: second };
  const invitation = parsePositive(first);
  if (kind === 'revoke' && invitation !== null) return { kind, invitation };
  if (kind === 'ban' && first !== '') return { kind, name: first, note: second };
  if ((kind === 'unban' || kind === 'password-link') && first !== '') return { kind, name: first };
  if ((kind === 'unhook' || kind === 'owner') && first !== '' && second !== '')
    return { kind, room: withRoomPrefix(first), name: second };

  return fault(USAGE);
}

/** One invalid address fails the whole list, so that nobody is left out unnoticed. */
function parseInviteTeam(seed: string, list: string): TypedAction | Fault {
  const addresses = addressesIn(list);
  const hasRightCount = addresses.length > 0 && addresses.length <= MAX_INVITEES;
  if (CODE_PATTERN.test(seed) && hasRightCount && addressCandidatesIn(list).every(isMailAddress))
    return { kind: 'invite-team', seed, addresses };

  const usage = `admin|invite-team takes 16 to 128 random letters and digits, and 1 to ${MAX_INVITEES} valid email addresses`;
  return { ...fault(usage), newer: { sinceVersion: VERSION_WITH.teamInvitations, ifUnsupported: USAGE } };
}
